//! Legacy reads of rooms and messages. Where possible they convert the public response, so that the access rules are
//! implemented only once.

use bytes::Bytes;
use hansard_domain::{
    PersonId, RoomId,
    limits::MAX_PAGE_BYTES,
    read::{self, HistoryRequest},
};
use hansard_proto::{
    cluster::v1 as wire,
    convert::{bytes, id_of_bytes, micros, optional_id_of_bytes},
    rpc::Status,
    v1,
};

use crate::rpc::{
    edge::reads::{Read, ReadContext},
    params::limit,
    views,
};

/// Converts a room or user id to the text form that public requests use.
fn id_text(field: &'static str, id: &[u8]) -> Result<String, Status> {
    Ok(optional_id_of_bytes::<RoomId>(field, id)?.map(|id| id.to_string()).unwrap_or_default())
}

fn id_bytes(id: &str) -> Bytes {
    id.parse::<PersonId>().map(bytes).unwrap_or_default()
}

fn page_size(requested: u32) -> i32 {
    limit(requested) as i32
}

fn room_view(room: v1::Room) -> wire::RoomView {
    wire::RoomView {
        room: id_bytes(&room.id),
        name: room.name,
        topic: room.topic,
        visibility: room.visibility.cast_unsigned(),
        head_seq: room.head_seq,
        created_us: room.created.and_then(|time| micros("created", &time).ok()).unwrap_or_default(),
        members: room.members,
        role: room.role.cast_unsigned(),
        peer: id_bytes(&room.peer),
        hidden: room.hidden,
        invited: room.invited.cast_unsigned(),
        closed: room.closed,
        notify: room.notify.cast_unsigned(),
        outside: room.outside,
    }
}

pub(super) async fn get(cx: &ReadContext<'_>, params: &wire::ReadRoom) -> Result<wire::RoomView, Status> {
    let found = v1::GetRoomRequest { room: id_text("room", &params.room)? }.read(cx).await?;
    Ok(room_view(found.room.unwrap_or_default()))
}

pub(super) async fn list(cx: &ReadContext<'_>, params: &wire::ScanRooms) -> Result<wire::RoomPage, Status> {
    let filter = match (params.invited, params.public) {
        (true, _) => v1::RoomFilter::Invited,
        (false, true) => v1::RoomFilter::Public,
        (false, false) => v1::RoomFilter::Joined,
    };
    let (page_size, page_token) = (page_size(params.limit), id_text("after", &params.after)?);
    let page = v1::ListRoomsRequest { filter: filter.into(), page_size, page_token }.read(cx).await?;
    let last = id_bytes(&page.next_page_token);
    Ok(wire::RoomPage { rooms: page.rooms.into_iter().map(room_view).collect(), more: !last.is_empty(), last })
}

pub(super) async fn members(cx: &ReadContext<'_>, params: &wire::ScanMembers) -> Result<wire::MemberPage, Status> {
    let (room, page_token) = (id_text("room", &params.room)?, id_text("after", &params.after)?);
    let page = v1::ListMembersRequest { room, page_size: page_size(params.limit), page_token }.read(cx).await?;
    let members = page.members.iter().map(|member| wire::MemberView {
        person: id_bytes(&member.person),
        role: member.role.cast_unsigned(),
        since_seq: member.since_seq,
    });
    Ok(wire::MemberPage { members: members.collect(), more: !page.next_page_token.is_empty() })
}

pub(super) async fn unread(cx: &ReadContext<'_>, params: &wire::ReadUnread) -> Result<wire::UnreadPage, Status> {
    let rooms = params.rooms.iter().map(|room| id_text("rooms", room)).collect::<Result<_, _>>()?;
    let (page_size, page_token) = (page_size(params.limit), id_text("after", &params.after)?);
    let page = v1::ListUnreadRequest { rooms, page_size, page_token }.read(cx).await?;
    let unread = page.unread.into_iter().map(|unread| wire::UnreadView {
        room: id_bytes(&unread.room),
        read_seq: unread.read_seq,
        head_seq: unread.head_seq,
        messages: unread.messages,
        mention_seqs: unread.mention_seqs,
        thread_messages: unread.thread_messages,
    });
    Ok(wire::UnreadPage { unread: unread.collect(), more: !page.next_page_token.is_empty() })
}

pub(super) async fn thread(cx: &ReadContext<'_>, params: &wire::ReadThread) -> Result<wire::ThreadPage, Status> {
    let (room, root) = (id_of_bytes("room", &params.room)?, params.root_seq);
    let (limit, after, before) = (limit(params.limit), params.after_seq, params.before_seq);
    let request = HistoryRequest { after, before, limit, limit_bytes: MAX_PAGE_BYTES, from_now: false };
    let page = cx.thread(room, root, request).await?;
    Ok(wire::ThreadPage {
        entries: page.entries.iter().map(Into::into).collect(),
        from_seq: page.from,
        to_seq: page.to,
        head_seq: page.head,
        reactions: page.reactions.into_iter().map(views::reactions).collect(),
        thread: page.thread.map(views::thread),
    })
}

pub(super) async fn pins(cx: &ReadContext<'_>, params: &wire::ReadPins) -> Result<wire::PinPage, Status> {
    let (person, room) = (cx.caller.person, id_of_bytes("room", &params.room)?);
    let pins = cx.room(room, move |rows| read::pins(rows, person, room)).await?;
    Ok(wire::PinPage { entries: pins.into_iter().map(Into::into).collect() })
}

pub(super) async fn mentions(cx: &ReadContext<'_>, params: &wire::ReadMentions) -> Result<wire::MentionPage, Status> {
    let room: Option<RoomId> = optional_id_of_bytes("before_room", &params.before_room)?;
    let (person, before, limit) = (cx.caller.person, room.map(|room| (params.before_us, room)), limit(params.limit));
    let page = cx.rows(move |rows| read::mentions(rows, person, before, limit)).await?;
    let view = |read::MentionView { room, entry, notified_us: told_us, unread, .. }| wire::MentionView {
        room: bytes(room),
        entry: Some(entry.into()),
        told_us,
        unread,
    };
    Ok(wire::MentionPage { mentions: page.items.into_iter().map(view).collect(), more: page.more })
}
