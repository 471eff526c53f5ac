//! Read handlers of `RoomService`.

use hansard_domain::{
    PersonId, Refusal, RoomId,
    limits::MAX_PAGE,
    read::{self, RoomFilter, RoomView},
};
use hansard_proto::{convert::timestamp, fields, reason, rpc::Status, v1};
use hansard_storage::{ShardRows, StoreError};

use super::{Read, ReadContext, next_token, nonempty_page};
use crate::shard::ShardHandle;

/// Converts a room to its public form, as `reader` sees it. An ownerless bot gets the room's name, which it needs to
/// post there, but not the topic.
pub(super) fn room(
    shard: &ShardHandle,
    rows: &ShardRows,
    reader: PersonId,
    view: RoomView,
    is_restricted: bool,
) -> Result<v1::Room, StoreError> {
    let [name, topic] = shard.labels_for(rows, reader, (view.room, view.head), [view.name, view.topic])?;
    Ok(v1::Room {
        id: view.room.to_string(),
        name: shard.title_for(reader, name, view.group.as_deref())?,
        topic: if is_restricted { String::new() } else { topic },
        visibility: view.visibility.number().into(),
        head_seq: view.head,
        created: Some(timestamp(view.created_us)),
        members: view.members,
        role: view.role.map_or(0, |role| role.number().into()),
        peer: view.peer.map(|peer| peer.to_string()).unwrap_or_default(),
        hidden: view.hidden,
        invited: view.invited.map_or(0, |role| role.number().into()),
        closed: view.closed,
        notify: view.notify.map_or(0, |notify| notify.number().into()),
        outside: shard.has_outsiders(rows, view.room)?,
        home: String::new(),
        confined: Vec::new(),
        origin: view.origin.map(|origin| origin.to_string()).unwrap_or_default(),
        as_of: None,
        group_talk: view.group.is_some(),
        peers: view.group.iter().flatten().map(ToString::to_string).collect(),
        archived: view.archived,
        history_shared: view.history_shared,
        posting_restricted: view.posting_restricted,
        awaits_message: view.awaits_message,
        joined_by_import: view.joined_by_import,
        open_archive: view.is_open_archive,
        abandoned: view.abandoned,
    })
}

/// Adds the room's home office, its confinement and, for a stale read, the time up to which the data is complete.
fn with_home(cx: &ReadContext<'_>, room: v1::Room) -> v1::Room {
    let place = room.id.parse().ok().and_then(|id| cx.view.shard_of(id));
    let home = place.and_then(|place| place.home.as_ref()).map(|home| home.site.clone());
    let confined = place.map(|place| place.confined.clone()).unwrap_or_default();
    v1::Room { home: home.unwrap_or_default(), confined, as_of: cx.as_of_us.map(timestamp), ..room }
}

impl Read for v1::GetRoomRequest {
    async fn read(self, cx: &ReadContext<'_>) -> Result<v1::GetRoomResponse, Status> {
        let (id, shard, person, is_restricted) =
            (fields::room(&self.room)?, cx.shard()?, cx.caller.person, cx.caller.is_restricted);
        let query = move |rows: &ShardRows| match read::room_view(rows, person, id)? {
            // The policy also hides the room's current state from former members.
            _ if !shard.is_visible_to(rows, person, id, true)? => Ok(Err(Refusal::RoomUnknown)),
            Ok(_) if is_restricted && !read::membership(rows, id, person)?.is_some_and(|bot| bot.is_current()) => {
                Ok(Err(Refusal::RoomUnknown))
            }
            Ok(view) => room(&shard, rows, person, view, is_restricted).map(Ok),
            Err(refusal) => Ok(Err(refusal)),
        };
        Ok(v1::GetRoomResponse { room: Some(with_home(cx, cx.room(id, query).await?)) })
    }
}

impl Read for v1::GetRoomGroupRequest {
    async fn read(self, cx: &ReadContext<'_>) -> Result<v1::GetRoomGroupResponse, Status> {
        let (room, person) = (fields::room(&self.room)?, cx.caller.person);
        let audience = cx.room(room, move |rows| read::group_links::audience_of(rows, person, room)).await?;
        Ok(v1::GetRoomGroupResponse { group: audience.map(|audience| audience.to_string()).unwrap_or_default() })
    }
}

impl Read for v1::ListRoomsRequest {
    async fn read(self, cx: &ReadContext<'_>) -> Result<v1::ListRoomsResponse, Status> {
        let size = fields::page_size(self.page_size)? as usize;
        let mut after: Option<RoomId> = fields::page_token(&self.page_token)?;
        let filter = match v1::RoomFilter::try_from(self.filter) {
            Ok(v1::RoomFilter::Invited) => RoomFilter::Invited,
            Ok(v1::RoomFilter::Public) => RoomFilter::Public,
            Ok(_) => RoomFilter::Joined,
            Err(_) => Err(fields::field(reason::INVALID_ARGUMENT, "filter", "`filter` has an unknown value"))?,
        };
        if cx.caller.is_restricted && filter != RoomFilter::Joined {
            return Ok(v1::ListRoomsResponse::default());
        }
        let (person, is_restricted, mut scanned) = (cx.caller.person, cx.caller.is_restricted, size);
        loop {
            let shard = cx.shard()?;
            let query = move |rows: &ShardRows| {
                let listing = nonempty_page(scanned, |size| read::list_rooms(rows, person, filter, after, size))?;
                let last = listing.items.last().filter(|_| listing.more).map(|view| view.room);
                let mut rooms = Vec::new();
                for view in listing.items {
                    if filter == RoomFilter::Joined || shard.is_visible_to(rows, person, view.room, true)? {
                        rooms.push(room(&shard, rows, person, view, is_restricted)?);
                    }
                }
                Ok((rooms, last))
            };
            let (mut rooms, last) = cx.rows(query).await?;
            if !rooms.is_empty() || last.is_none() {
                let more = last.is_some() || rooms.len() > size;
                rooms.truncate(size);
                let rooms: Vec<v1::Room> = rooms.into_iter().map(|room| with_home(cx, room)).collect();
                // Take the token from a returned room, so that it cannot reveal a hidden room.
                let next_page_token = next_token(&rooms, more, |room| room.id.clone());
                return Ok(v1::ListRoomsResponse { rooms, next_page_token, incomplete: false });
            }
            // Every room on this page is hidden from the caller. Use the maximum page size to skip hidden rooms in few
            // reads.
            (after, scanned) = (last, MAX_PAGE);
        }
    }
}

impl Read for v1::ListMembersRequest {
    async fn read(self, cx: &ReadContext<'_>) -> Result<v1::ListMembersResponse, Status> {
        let (room, size) = (fields::room(&self.room)?, fields::page_size(self.page_size)? as usize);
        let (person, mut after, mut members) = (cx.caller.person, fields::page_token(&self.page_token)?, Vec::new());
        // One read skips only a bounded number of former members; the next read queues again and resumes after them.
        loop {
            let remaining = size - members.len();
            let page = cx.room(room, move |rows| read::members(rows, person, room, after, remaining)).await?;
            members.extend(page.items.into_iter().map(|member| v1::Member {
                person: member.person.to_string(),
                role: member.role.number().into(),
                since_seq: member.since,
            }));
            after = page.next;
            if after.is_none() || members.len() == size {
                let next_page_token = next_token(&members, after.is_some(), |member| member.person.clone());
                return Ok(v1::ListMembersResponse { members, next_page_token });
            }
        }
    }
}
