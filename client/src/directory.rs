//! Calls for the user directory, avatars, custom groups and custom emoji.

use hansard_proto::v1::{
    AddEmojiRequest, AddEmojiResponse, ChangeCustomGroupMembersRequest, ChangeCustomGroupMembersResponse,
    CreateCustomGroupRequest, CreateCustomGroupResponse, EndCustomGroupRequest, EndCustomGroupResponse,
    GetPicturesRequest, GetPicturesResponse, ListCustomGroupsRequest, ListCustomGroupsResponse, ListDirectoryRequest,
    ListDirectoryResponse, ListEmojiRequest, ListEmojiResponse, Person, Picture, RemoveEmojiRequest,
    RemoveEmojiResponse, RemoveFaceRequest, RemoveFaceResponse, RenameCustomGroupRequest, RenameCustomGroupResponse,
    SetFaceRequest, SetFaceResponse,
};

use crate::{Client, ClientError, rooms::required};

impl Client {
    /// Returns a page of active users, sorted by name. The words of `query` match word prefixes of the name, title,
    /// office or department.
    pub async fn directory(
        &self,
        query: &str,
        page_size: i32,
        page_token: &str,
    ) -> Result<ListDirectoryResponse, ClientError> {
        let request = ListDirectoryRequest { query: query.to_owned(), page_size, page_token: page_token.to_owned() };
        self.call("hansard.v1.PersonService/ListDirectory", &request, None).await
    }

    /// Sets the current user's avatar: PNG, JPEG, GIF or WebP, in a request of at most 64 KiB.
    pub async fn set_face(&self, picture: Vec<u8>) -> Result<Person, ClientError> {
        let request = SetFaceRequest { request_id: self.request_id().to_string(), picture: picture.into() };
        let response: SetFaceResponse =
            self.call("hansard.v1.PersonService/SetFace", &request, Some(&request.request_id)).await?;
        required(response.person, "person")
    }

    /// Removes an avatar. An empty `person` means the current user. Operators can remove any user's avatar.
    pub async fn remove_face(&self, person: &str) -> Result<Person, ClientError> {
        let request = RemoveFaceRequest { request_id: self.request_id().to_string(), person: person.to_owned() };
        let response: RemoveFaceResponse =
            self.call("hansard.v1.PersonService/RemoveFace", &request, Some(&request.request_id)).await?;
        required(response.person, "person")
    }

    /// Returns up to 50 avatars and custom emoji pictures. Pictures that the current user may not see are omitted.
    pub async fn pictures(&self, people: &[String], emoji: &[String]) -> Result<Vec<Picture>, ClientError> {
        let request = GetPicturesRequest { people: people.to_vec(), emoji: emoji.to_vec() };
        let response: GetPicturesResponse = self.call("hansard.v1.PersonService/GetPictures", &request, None).await?;
        Ok(response.pictures)
    }

    /// Creates a group for mentions, and returns its id. The current user is a member only if listed in `members`.
    pub async fn create_custom_group(&self, name: &str, members: &[String]) -> Result<String, ClientError> {
        let request = CreateCustomGroupRequest {
            request_id: self.request_id().to_string(),
            name: name.to_owned(),
            members: members.to_vec(),
        };
        let response: CreateCustomGroupResponse =
            self.call("hansard.v1.PersonService/CreateCustomGroup", &request, Some(&request.request_id)).await?;
        Ok(response.group)
    }

    /// For its creator and operators: renames a custom group.
    pub async fn rename_custom_group(&self, group: &str, name: &str) -> Result<(), ClientError> {
        let request = RenameCustomGroupRequest {
            request_id: self.request_id().to_string(),
            group: group.to_owned(),
            name: name.to_owned(),
        };
        let _: RenameCustomGroupResponse =
            self.call("hansard.v1.PersonService/RenameCustomGroup", &request, Some(&request.request_id)).await?;
        Ok(())
    }

    /// For its creator, its members and operators: adds and removes members of a custom group.
    pub async fn change_custom_group(&self, group: &str, add: &[String], remove: &[String]) -> Result<(), ClientError> {
        let request = ChangeCustomGroupMembersRequest {
            request_id: self.request_id().to_string(),
            group: group.to_owned(),
            add: add.to_vec(),
            remove: remove.to_vec(),
        };
        let _: ChangeCustomGroupMembersResponse =
            self.call("hansard.v1.PersonService/ChangeCustomGroupMembers", &request, Some(&request.request_id)).await?;
        Ok(())
    }

    /// For its creator and operators: deletes a custom group.
    pub async fn end_custom_group(&self, group: &str) -> Result<(), ClientError> {
        let request = EndCustomGroupRequest { request_id: self.request_id().to_string(), group: group.to_owned() };
        let _: EndCustomGroupResponse =
            self.call("hansard.v1.PersonService/EndCustomGroup", &request, Some(&request.request_id)).await?;
        Ok(())
    }

    /// Returns a page of the custom groups that `member` belongs to, or of all custom groups if `member` is empty.
    pub async fn custom_groups(
        &self,
        member: &str,
        page_size: i32,
        page_token: &str,
    ) -> Result<ListCustomGroupsResponse, ClientError> {
        let request =
            ListCustomGroupsRequest { member: member.to_owned(), page_size, page_token: page_token.to_owned() };
        self.call("hansard.v1.PersonService/ListCustomGroups", &request, None).await
    }

    /// Adds a custom emoji, written `:name:` in messages and reactions. The picture has the same limits as in
    /// [`Client::set_face`].
    pub async fn add_emoji(&self, name: &str, picture: Vec<u8>) -> Result<(), ClientError> {
        let request = AddEmojiRequest {
            request_id: self.request_id().to_string(),
            name: name.to_owned(),
            picture: picture.into(),
        };
        let _: AddEmojiResponse =
            self.call("hansard.v1.PersonService/AddEmoji", &request, Some(&request.request_id)).await?;
        Ok(())
    }

    /// For its creator and operators: removes a custom emoji.
    pub async fn remove_emoji(&self, name: &str) -> Result<(), ClientError> {
        let request = RemoveEmojiRequest { request_id: self.request_id().to_string(), name: name.to_owned() };
        let _: RemoveEmojiResponse =
            self.call("hansard.v1.PersonService/RemoveEmoji", &request, Some(&request.request_id)).await?;
        Ok(())
    }

    /// Returns a page of custom emoji.
    pub async fn emoji(&self, page_size: i32, page_token: &str) -> Result<ListEmojiResponse, ClientError> {
        let request = ListEmojiRequest { page_size, page_token: page_token.to_owned() };
        self.call("hansard.v1.PersonService/ListEmoji", &request, None).await
    }
}
