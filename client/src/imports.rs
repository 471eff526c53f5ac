//! Operator calls that import the history of another messenger.

use hansard_proto::v1::{
    EndImportRequest, EndImportResponse, GetUserMatchesRequest, GetUserMatchesResponse, Import, ImportItemsRequest,
    ImportItemsResponse, ImportManifest, ImportRoomRequest, ImportRoomResponse, ImportUsersRequest,
    ImportUsersResponse, ImportedUser, ListImportedMessagesRequest, ListImportedMessagesResponse, ListImportsRequest,
    ListImportsResponse, MatchUsersRequest, MatchUsersResponse, MatchedUser, PreviewImportRoomRequest,
    PreviewImportRoomResponse, RequestImportRequest, RequestImportResponse, RequestWithdrawalRequest,
    RequestWithdrawalResponse, UserMatch, WithdrawImportRequest, WithdrawImportResponse,
};

use crate::{Client, ClientError, rooms::required};

impl Client {
    /// For operators: requests an import. A second operator approves it by passing its number to
    /// [`Client::confirm_act`].
    pub async fn request_import(&self, manifest: ImportManifest) -> Result<Import, ClientError> {
        let request = RequestImportRequest { request_id: self.request_id().to_string(), manifest: Some(manifest) };
        let response: RequestImportResponse =
            self.call("hansard.v1.ImportService/RequestImport", &request, Some(&request.request_id)).await?;
        required(response.import, "import")
    }

    /// Returns a page of imports, newest first.
    pub async fn imports(&self, page_size: i32, page_token: &str) -> Result<ListImportsResponse, ClientError> {
        let request = ListImportsRequest { page_size, page_token: page_token.to_owned() };
        self.call("hansard.v1.ImportService/ListImports", &request, None).await
    }

    /// Creates locked accounts for up to 100 authors, and returns their ids in the same order. It is safe to repeat.
    pub async fn import_users(&self, import_number: u64, users: Vec<ImportedUser>) -> Result<Vec<String>, ClientError> {
        let request = ImportUsersRequest { import_number, users };
        let response: ImportUsersResponse = self.call("hansard.v1.ImportService/ImportUsers", &request, None).await?;
        if response.people.len() != request.users.len() {
            return Err(ClientError::Protocol("the response does not have one account for each user".into()));
        }
        Ok(response.people)
    }

    /// Creates the room for a conversation, or adds members to it. It is safe to repeat.
    pub async fn import_room(&self, request: &ImportRoomRequest) -> Result<ImportRoomResponse, ClientError> {
        self.call("hansard.v1.ImportService/ImportRoom", request, None).await
    }

    /// Appends items to an imported room. It is safe to repeat. To keep the items in order, wait for each call's
    /// outcome before the next call for the same room.
    pub async fn import_items(&self, request: &ImportItemsRequest) -> Result<ImportItemsResponse, ClientError> {
        self.call("hansard.v1.ImportService/ImportItems", request, None).await
    }

    /// Returns the accounts that imports have matched up to 100 users to, in the same order.
    pub async fn user_matches(&self, request: &GetUserMatchesRequest) -> Result<Vec<UserMatch>, ClientError> {
        let response: GetUserMatchesResponse =
            self.call("hansard.v1.ImportService/GetUserMatches", request, None).await?;
        Ok(response.matches)
    }

    /// Records the accounts of up to 100 users, and returns their ids in the same order. It is safe to repeat.
    pub async fn match_users(&self, import_number: u64, users: Vec<MatchedUser>) -> Result<Vec<String>, ClientError> {
        let request = MatchUsersRequest { import_number, users };
        let response: MatchUsersResponse = self.call("hansard.v1.ImportService/MatchUsers", &request, None).await?;
        Ok(response.people)
    }

    /// Describes the room of a conversation, and predicts whom [`Client::import_room`] would leave out.
    pub async fn preview_import_room(
        &self,
        request: &PreviewImportRoomRequest,
    ) -> Result<PreviewImportRoomResponse, ClientError> {
        self.call("hansard.v1.ImportService/PreviewImportRoom", request, None).await
    }

    /// Returns a page of the messages that the imports of this import's workspace have added to a room.
    pub async fn imported_messages(
        &self,
        import_number: u64,
        room: &str,
        page_token: &str,
    ) -> Result<ListImportedMessagesResponse, ClientError> {
        let (room, page_token) = (room.to_owned(), page_token.to_owned());
        let request = ListImportedMessagesRequest { import_number, room, page_token };
        self.call("hansard.v1.ImportService/ListImportedMessages", &request, None).await
    }

    /// Requests the withdrawal of an import, and returns the number of the approval request.
    pub async fn request_withdrawal(&self, import_number: u64) -> Result<String, ClientError> {
        let request = RequestWithdrawalRequest { request_id: self.request_id().to_string(), import_number };
        let response: RequestWithdrawalResponse =
            self.call("hansard.v1.ImportService/RequestWithdrawal", &request, Some(&request.request_id)).await?;
        Ok(response.approval_request)
    }

    /// Runs one step of an approved withdrawal. It is safe to repeat.
    pub async fn withdraw_import(
        &self,
        import_number: u64,
        page_token: &str,
    ) -> Result<WithdrawImportResponse, ClientError> {
        let request = WithdrawImportRequest { import_number, page_token: page_token.to_owned() };
        self.call("hansard.v1.ImportService/WithdrawImport", &request, None).await
    }

    /// Finishes or cancels an import. The request id is filled in automatically.
    pub async fn end_import(&self, end: EndImportRequest) -> Result<Import, ClientError> {
        let request = EndImportRequest { request_id: self.request_id().to_string(), ..end };
        let response: EndImportResponse =
            self.call("hansard.v1.ImportService/EndImport", &request, Some(&request.request_id)).await?;
        required(response.import, "import")
    }
}
