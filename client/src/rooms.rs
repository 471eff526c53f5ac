//! Calls about rooms and their members.

use hansard_proto::v1::{
    ArchiveRoomRequest, ArchiveRoomResponse, CloseRoomRequest, CloseRoomResponse, Commit, CreateRoomRequest,
    CreateRoomResponse, GetRoomGroupRequest, GetRoomGroupResponse, GetRoomRequest, GetRoomResponse,
    InviteMemberRequest, InviteMemberResponse, JoinRoomRequest, JoinRoomResponse, LeaveRoomRequest, LeaveRoomResponse,
    ListMembersRequest, ListMembersResponse, ListRoomsRequest, ListRoomsResponse, MakeRoomPrivateRequest,
    MakeRoomPrivateResponse, NameRoomOwnerRequest, NameRoomOwnerResponse, OpenDirectRoomRequest,
    OpenDirectRoomResponse, OpenGroupTalkRequest, OpenGroupTalkResponse, RemoveMemberRequest, RemoveMemberResponse,
    RenameRoomRequest, RenameRoomResponse, RestrictPostingRequest, RestrictPostingResponse, Role, Room, RoomFilter,
    SetMemberRoleRequest, SetMemberRoleResponse, SetRoomGroupRequest, SetRoomGroupResponse, SetRoomTopicRequest,
    SetRoomTopicResponse, ShareRoomHistoryRequest, ShareRoomHistoryResponse, Visibility,
};

use crate::{Client, ClientError};

/// Unwraps a response field that every server sets, or returns a protocol error.
pub(crate) fn required<T>(field: Option<T>, name: &str) -> Result<T, ClientError> {
    field.ok_or_else(|| ClientError::Protocol(format!("the response has no {name}")))
}

impl Client {
    /// Creates a public or private room. The room is usable at every router when this returns.
    pub async fn create_room(&self, name: &str, topic: &str, visibility: Visibility) -> Result<Room, ClientError> {
        self.create_room_at("", name, topic, visibility).await
    }

    /// Creates a room whose home office is the site `home`. `"*"` means the whole company, and `""` the router's
    /// office.
    pub async fn create_room_at(
        &self,
        home: &str,
        name: &str,
        topic: &str,
        visibility: Visibility,
    ) -> Result<Room, ClientError> {
        let request = CreateRoomRequest {
            home: home.to_owned(),
            request_id: self.request_id().to_string(),
            name: name.to_owned(),
            topic: topic.to_owned(),
            visibility: visibility.into(),
            ..Default::default()
        };
        let response: CreateRoomResponse =
            self.call("hansard.v1.RoomService/CreateRoom", &request, Some(&request.request_id)).await?;
        required(response.room, "room")
    }

    /// Opens the DM between the current user and `person`. Both users always get the same room.
    pub async fn open_direct(&self, person: &str) -> Result<Room, ClientError> {
        let request = OpenDirectRoomRequest { request_id: self.request_id().to_string(), person: person.to_owned() };
        let response: OpenDirectRoomResponse =
            self.call("hansard.v1.RoomService/OpenDirectRoom", &request, Some(&request.request_id)).await?;
        required(response.room, "room")
    }

    /// Opens a group DM with two to six other users, reusing an existing one that has exactly these members. The
    /// response lists the users who could not be added.
    pub async fn open_group_talk(&self, people: &[String]) -> Result<OpenGroupTalkResponse, ClientError> {
        let request = OpenGroupTalkRequest { request_id: self.request_id().to_string(), people: people.to_vec() };
        self.call("hansard.v1.RoomService/OpenGroupTalk", &request, Some(&request.request_id)).await
    }

    /// Returns a room that is public, or that the current user is a member of.
    pub async fn room(&self, room: &str) -> Result<Room, ClientError> {
        let request = GetRoomRequest { room: room.to_owned() };
        let response: GetRoomResponse = self.call("hansard.v1.RoomService/GetRoom", &request, None).await?;
        required(response.room, "room")
    }

    /// Returns a page of rooms. `page_token` is empty for the first page.
    pub async fn list_rooms(
        &self,
        filter: RoomFilter,
        page_size: i32,
        page_token: &str,
    ) -> Result<ListRoomsResponse, ClientError> {
        let request = ListRoomsRequest { filter: filter.into(), page_size, page_token: page_token.to_owned() };
        self.call("hansard.v1.RoomService/ListRooms", &request, None).await
    }

    /// Joins a public room, or a room that the current user is invited to. Also unhides a room that [`Client::leave`]
    /// hid.
    pub async fn join(&self, room: &str) -> Result<Commit, ClientError> {
        let request = JoinRoomRequest { request_id: self.request_id().to_string(), room: room.to_owned() };
        let response: JoinRoomResponse =
            self.call("hansard.v1.RoomService/JoinRoom", &request, Some(&request.request_id)).await?;
        required(response.commit, "commit")
    }

    /// Leaves a room. A DM or a closed room is instead hidden and muted, for the current user only.
    pub async fn leave(&self, room: &str) -> Result<Commit, ClientError> {
        let request = LeaveRoomRequest { request_id: self.request_id().to_string(), room: room.to_owned() };
        let response: LeaveRoomResponse =
            self.call("hansard.v1.RoomService/LeaveRoom", &request, Some(&request.request_id)).await?;
        required(response.commit, "commit")
    }

    /// Adds a member immediately. A user who left the room voluntarily is only invited, and must join it again.
    pub async fn invite(&self, room: &str, person: &str, role: Role) -> Result<Commit, ClientError> {
        let request = InviteMemberRequest {
            request_id: self.request_id().to_string(),
            room: room.to_owned(),
            person: person.to_owned(),
            role: role.into(),
        };
        let response: InviteMemberResponse =
            self.call("hansard.v1.RoomService/InviteMember", &request, Some(&request.request_id)).await?;
        required(response.commit, "commit")
    }

    /// Removes a member. The reason is recorded in the audit log.
    pub async fn remove(&self, room: &str, person: &str, reason: &str) -> Result<Commit, ClientError> {
        let request = RemoveMemberRequest {
            request_id: self.request_id().to_string(),
            room: room.to_owned(),
            person: person.to_owned(),
            reason: reason.to_owned(),
        };
        let response: RemoveMemberResponse =
            self.call("hansard.v1.RoomService/RemoveMember", &request, Some(&request.request_id)).await?;
        required(response.commit, "commit")
    }

    /// Changes a member's role.
    pub async fn set_role(&self, room: &str, person: &str, role: Role) -> Result<Commit, ClientError> {
        let request = SetMemberRoleRequest {
            request_id: self.request_id().to_string(),
            room: room.to_owned(),
            person: person.to_owned(),
            role: role.into(),
        };
        let response: SetMemberRoleResponse =
            self.call("hansard.v1.RoomService/SetMemberRole", &request, Some(&request.request_id)).await?;
        required(response.commit, "commit")
    }

    /// Changes a room's topic.
    pub async fn set_topic(&self, room: &str, topic: &str) -> Result<Commit, ClientError> {
        let request = SetRoomTopicRequest {
            request_id: self.request_id().to_string(),
            room: room.to_owned(),
            topic: topic.to_owned(),
            ..Default::default()
        };
        let response: SetRoomTopicResponse =
            self.call("hansard.v1.RoomService/SetRoomTopic", &request, Some(&request.request_id)).await?;
        required(response.commit, "commit")
    }

    /// Renames a room. A group DM becomes a private room that the current user owns. `confirmed` overrides a content
    /// rule's warning.
    pub async fn rename_room(&self, room: &str, name: &str, confirmed: bool) -> Result<Commit, ClientError> {
        let request = RenameRoomRequest {
            request_id: self.request_id().to_string(),
            room: room.to_owned(),
            name: name.to_owned(),
            confirmed,
        };
        let response: RenameRoomResponse =
            self.call("hansard.v1.RoomService/RenameRoom", &request, Some(&request.request_id)).await?;
        required(response.commit, "commit")
    }

    /// Archives or unarchives a room. An archived room can be read and searched, but accepts no new messages.
    pub async fn archive_room(&self, room: &str, unarchive: bool) -> Result<Commit, ClientError> {
        let request =
            ArchiveRoomRequest { request_id: self.request_id().to_string(), room: room.to_owned(), unarchive };
        let response: ArchiveRoomResponse =
            self.call("hansard.v1.RoomService/ArchiveRoom", &request, Some(&request.request_id)).await?;
        required(response.commit, "commit")
    }

    /// Makes a public room private. This cannot be undone.
    pub async fn make_room_private(&self, room: &str) -> Result<Commit, ClientError> {
        let request = MakeRoomPrivateRequest { request_id: self.request_id().to_string(), room: room.to_owned() };
        let response: MakeRoomPrivateResponse =
            self.call("hansard.v1.RoomService/MakeRoomPrivate", &request, Some(&request.request_id)).await?;
        required(response.commit, "commit")
    }

    /// Lets future members of a private room read its earlier messages. `stop` turns this off.
    pub async fn share_history(&self, room: &str, stop: bool) -> Result<Commit, ClientError> {
        let request =
            ShareRoomHistoryRequest { request_id: self.request_id().to_string(), room: room.to_owned(), stop };
        let response: ShareRoomHistoryResponse =
            self.call("hansard.v1.RoomService/ShareRoomHistory", &request, Some(&request.request_id)).await?;
        required(response.commit, "commit")
    }

    /// Makes a room's members follow a directory group. `group` is the group's id, `everyone`, or empty to unlink it.
    pub async fn set_room_group(&self, room: &str, group: &str) -> Result<Commit, ClientError> {
        let request_id = self.request_id().to_string();
        let request = SetRoomGroupRequest { request_id, room: room.to_owned(), group: group.to_owned() };
        let response: SetRoomGroupResponse =
            self.call("hansard.v1.RoomService/SetRoomGroup", &request, Some(&request.request_id)).await?;
        required(response.commit, "commit")
    }

    /// Returns the group that a room's members follow.
    pub async fn room_group(&self, room: &str) -> Result<GetRoomGroupResponse, ClientError> {
        let request = GetRoomGroupRequest { room: room.to_owned() };
        self.call("hansard.v1.RoomService/GetRoomGroup", &request, None).await
    }

    /// Allows only a room's owners to post outside threads. `stop` lifts the restriction.
    pub async fn restrict_posting(&self, room: &str, stop: bool) -> Result<Commit, ClientError> {
        let request = RestrictPostingRequest { request_id: self.request_id().to_string(), room: room.to_owned(), stop };
        let response: RestrictPostingResponse =
            self.call("hansard.v1.RoomService/RestrictPosting", &request, Some(&request.request_id)).await?;
        required(response.commit, "commit")
    }

    /// For operators: closes a room permanently. Its members can still read it. The reason is recorded in the audit
    /// log.
    pub async fn close_room(&self, room: &str, reason: &str) -> Result<Commit, ClientError> {
        let request = CloseRoomRequest {
            request_id: self.request_id().to_string(),
            room: room.to_owned(),
            reason: reason.to_owned(),
        };
        let response: CloseRoomResponse =
            self.call("hansard.v1.RoomService/CloseRoom", &request, Some(&request.request_id)).await?;
        required(response.commit, "commit")
    }

    /// For operators: makes a member an owner. The reason is recorded in the audit log.
    pub async fn name_owner(&self, room: &str, person: &str, reason: &str) -> Result<Commit, ClientError> {
        let request = NameRoomOwnerRequest {
            request_id: self.request_id().to_string(),
            room: room.to_owned(),
            person: person.to_owned(),
            reason: reason.to_owned(),
        };
        let response: NameRoomOwnerResponse =
            self.call("hansard.v1.RoomService/NameRoomOwner", &request, Some(&request.request_id)).await?;
        required(response.commit, "commit")
    }

    /// Returns a page of a room's members. `page_token` is empty for the first page.
    pub async fn members(
        &self,
        room: &str,
        page_size: i32,
        page_token: &str,
    ) -> Result<ListMembersResponse, ClientError> {
        let request = ListMembersRequest { room: room.to_owned(), page_size, page_token: page_token.to_owned() };
        self.call("hansard.v1.RoomService/ListMembers", &request, None).await
    }
}
