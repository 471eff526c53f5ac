//! Calls about the directory of people, their faces, and the groups and emoji that they make themselves.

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
    /// A page of the active people by name, whose name, title, office or department has words that begin as in `query`.
    pub async fn directory(
        &self,
        query: &str,
        page_size: i32,
        page_token: &str,
    ) -> Result<ListDirectoryResponse, ClientError> {
        let request = ListDirectoryRequest { query: query.to_owned(), page_size, page_token: page_token.to_owned() };
        self.call("hansard.v1.PersonService/ListDirectory", &request, None).await
    }

    /// Sets this person's picture: PNG, JPEG, GIF or WebP, in a request of at most 64 KiB.
    pub async fn set_face(&self, picture: Vec<u8>) -> Result<Person, ClientError> {
        let request = SetFaceRequest { request_id: self.request_id().to_string(), picture: picture.into() };
        let response: SetFaceResponse =
            self.call("hansard.v1.PersonService/SetFace", &request, Some(&request.request_id)).await?;
        required(response.person, "person")
    }

    /// Removes this person's picture if `person` is empty; an operator removes anybody's.
    pub async fn remove_face(&self, person: &str) -> Result<Person, ClientError> {
        let request = RemoveFaceRequest { request_id: self.request_id().to_string(), person: person.to_owned() };
        let response: RemoveFaceResponse =
            self.call("hansard.v1.PersonService/RemoveFace", &request, Some(&request.request_id)).await?;
        required(response.person, "person")
    }

    /// The pictures of people and of custom emoji, at most 50. Those that this person may not see are left out.
    pub async fn pictures(&self, people: &[String], emoji: &[String]) -> Result<Vec<Picture>, ClientError> {
        let request = GetPicturesRequest { people: people.to_vec(), emoji: emoji.to_vec() };
        let response: GetPicturesResponse = self.call("hansard.v1.PersonService/GetPictures", &request, None).await?;
        Ok(response.pictures)
    }

    /// Makes a group for mentions, and returns its id. This person is a member only if named.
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

    /// For its creator and operators: gives a custom group another name.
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

    /// For its creator and operators: ends a custom group.
    pub async fn end_custom_group(&self, group: &str) -> Result<(), ClientError> {
        let request = EndCustomGroupRequest { request_id: self.request_id().to_string(), group: group.to_owned() };
        let _: EndCustomGroupResponse =
            self.call("hansard.v1.PersonService/EndCustomGroup", &request, Some(&request.request_id)).await?;
        Ok(())
    }

    /// A page of the custom groups that `member` is in, or of all if that is empty.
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

    /// Adds a custom emoji, which texts and reactions name as `:name:`. The picture is as of [`Client::set_face`].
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

    /// A page of the custom emoji.
    pub async fn emoji(&self, page_size: i32, page_token: &str) -> Result<ListEmojiResponse, ClientError> {
        let request = ListEmojiRequest { page_size, page_token: page_token.to_owned() };
        self.call("hansard.v1.PersonService/ListEmoji", &request, None).await
    }
}
