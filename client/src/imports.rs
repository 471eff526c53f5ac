//! Operator calls that import the history of another messenger.

use hansard_proto::v1::{
    EndImportRequest, EndImportResponse, Import, ImportItemsRequest, ImportItemsResponse, ImportManifest,
    ImportRoomRequest, ImportRoomResponse, ImportUsersRequest, ImportUsersResponse, ImportedUser, ListImportsRequest,
    ListImportsResponse, RequestImportRequest, RequestImportResponse,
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

    /// Finishes or cancels an import. The request id is filled in automatically.
    pub async fn end_import(&self, end: EndImportRequest) -> Result<Import, ClientError> {
        let request = EndImportRequest { request_id: self.request_id().to_string(), ..end };
        let response: EndImportResponse =
            self.call("hansard.v1.ImportService/EndImport", &request, Some(&request.request_id)).await?;
        required(response.import, "import")
    }
}
