//! Reads that accept stale data while a room's home office is unreachable, and calls for branches of such rooms.

use hansard_proto::reason;
use hansard_proto::v1::{
    BranchRoomRequest, BranchRoomResponse, GetRoomRequest, ListHistoryRequest, ListHistoryResponse, ListMembersRequest,
    ListMembersResponse, ListRoomsRequest, ListRoomsResponse, ReadAsOfRequest, ReadAsOfResponse, Room, RoomFilter,
    read_as_of_request::Read as ReadRequest, read_as_of_response::Read as ReadResponse,
};
use prost_types::Timestamp;

use crate::rooms::required;
use crate::{Client, ClientError};

/// A response that may be stale.
#[derive(Clone, Debug, PartialEq)]
#[non_exhaustive]
pub struct AsOf<T> {
    /// The response to the read.
    pub answer: T,
    /// `None` if the data is current. Otherwise, changes committed after this time may be missing.
    pub as_of: Option<Timestamp>,
}

/// Performs a read through `ReadAsOf`. Falls back to the plain method if the router is too old to support offices.
macro_rules! read_as_of {
    ($client:ident, $service:literal, $read:ident, $request:expr) => {{
        let request = $request;
        let wrapped = ReadAsOfRequest { read: Some(ReadRequest::$read(request.clone())) };
        match $client.call("hansard.v1.MessageService/ReadAsOf", &wrapped, None).await {
            Ok(ReadAsOfResponse { read: Some(ReadResponse::$read(answer)), as_of }) => Ok(AsOf { answer, as_of }),
            Ok(_) => Err(ClientError::Protocol("the response does not match the requested read".into())),
            Err(error) if error.reason() == Some(reason::METHOD_UNKNOWN) => {
                let method = concat!("hansard.v1.", $service, "/", stringify!($read));
                $client.call(method, &request, None).await.map(|answer| AsOf { answer, as_of: None })
            }
            Err(error) => Err(error),
        }
    }};
}

impl Client {
    /// Like [`Client::history`], but returns the last known state if the room is unreachable.
    pub async fn history_as_of(
        &self,
        room: &str,
        after_seq: u64,
        before_seq: u64,
        page_size: i32,
    ) -> Result<AsOf<ListHistoryResponse>, ClientError> {
        let request =
            ListHistoryRequest { room: room.to_owned(), after_seq, before_seq, page_size, max_staleness: None };
        read_as_of!(self, "MessageService", ListHistory, request)
    }

    /// Like [`Client::room`], but an unreachable room is returned with `as_of` set.
    pub async fn room_as_of(&self, room: &str) -> Result<Room, ClientError> {
        let found = read_as_of!(self, "RoomService", GetRoom, GetRoomRequest { room: room.to_owned() })?;
        required(found.answer.room, "room")
    }

    /// Like [`Client::list_rooms`], but unreachable rooms are returned with `as_of` set.
    pub async fn list_rooms_as_of(
        &self,
        filter: RoomFilter,
        page_size: i32,
        page_token: &str,
    ) -> Result<ListRoomsResponse, ClientError> {
        let request = ListRoomsRequest { filter: filter.into(), page_size, page_token: page_token.to_owned() };
        read_as_of!(self, "RoomService", ListRooms, request).map(|found| found.answer)
    }

    /// Like [`Client::members`], but returns the last known state if the room is unreachable.
    pub async fn members_as_of(
        &self,
        room: &str,
        page_size: i32,
        page_token: &str,
    ) -> Result<AsOf<ListMembersResponse>, ClientError> {
        let request = ListMembersRequest { room: room.to_owned(), page_size, page_token: page_token.to_owned() };
        read_as_of!(self, "RoomService", ListMembers, request)
    }

    /// Creates or joins the branch in which the router's office continues the conversation of an unreachable room.
    pub async fn branch_room(&self, room: &str) -> Result<Room, ClientError> {
        self.join_branch(room, "").await
    }

    /// Joins the branch named by a room's `branch_linked` entry.
    pub async fn join_branch(&self, room: &str, branch: &str) -> Result<Room, ClientError> {
        let (request_id, room, branch) = (self.request_id().to_string(), room.to_owned(), branch.to_owned());
        let request = BranchRoomRequest { request_id, room, branch };
        let response: BranchRoomResponse =
            self.call("hansard.v1.RoomService/BranchRoom", &request, Some(&request.request_id)).await?;
        required(response.room, "room")
    }
}
