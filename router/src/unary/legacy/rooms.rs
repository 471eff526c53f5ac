//! Legacy reads of rooms and messages.

use bytes::Bytes;
use hansard_domain::RoomId;
use hansard_domain::limits::MAX_PAGE;
use hansard_proto::cluster::v1::{self as wire, node_call::Call, node_reply::Outcome};
use hansard_proto::convert::bytes;
use hansard_proto::fields::{self, TimePosition};
use hansard_proto::v1;
use hansard_router_base::convert;
use hansard_router_base::directory::Target;
use hansard_router_base::refuse::{Fault, invalid_argument, unexpected_response};

use super::people;
use crate::unary::Cx;

fn after_room(token: &str) -> Result<Bytes, Fault> {
    Ok(fields::page_token::<RoomId>(token)?.map(bytes).unwrap_or_default())
}

fn next_token<T>(items: &[T], more: bool, token_after: impl Fn(&T) -> String) -> String {
    items.last().filter(|_| more).map(token_after).unwrap_or_default()
}

pub(super) async fn get(cx: &Cx<'_>, target: Target, req: v1::GetRoomRequest) -> Result<v1::GetRoomResponse, Fault> {
    let call = Call::ReadRoom(wire::ReadRoom { room: bytes(fields::room(&req.room)?) });
    let Outcome::Room(view) = cx.call_node(target, call).await? else { return Err(unexpected_response()) };
    Ok(v1::GetRoomResponse { room: Some(convert::room_view(&view)) })
}

pub(super) async fn list(
    cx: &Cx<'_>,
    target: Target,
    req: v1::ListRoomsRequest,
) -> Result<v1::ListRoomsResponse, Fault> {
    let (mut after, mut limit) = (after_room(&req.page_token)?, fields::page_size(req.page_size)?);
    let (public, invited) = match v1::RoomFilter::try_from(req.filter) {
        Ok(filter) => (filter == v1::RoomFilter::Public, filter == v1::RoomFilter::Invited),
        Err(_) => return Err(invalid_argument("filter", "`filter` has an unknown value")),
    };
    loop {
        let call = Call::ScanRooms(wire::ScanRooms { public, invited, after, limit });
        let Outcome::Rooms(page) = cx.call_node(target, call).await? else { return Err(unexpected_response()) };
        // A node at the first feature level has no pending invitations, and ignores this filter.
        if invited && page.rooms.iter().any(|room| room.invited == 0) {
            return Ok(v1::ListRoomsResponse::default());
        }
        if !page.rooms.is_empty() || !page.more {
            let rooms: Vec<_> = page.rooms.iter().map(convert::room_view).collect();
            let next_page_token = next_token(&rooms, page.more, |room| room.id.clone());
            return Ok(v1::ListRoomsResponse { rooms, next_page_token, incomplete: false });
        }
        // All rooms of the page are hidden from the caller. The largest pages skip them in few calls.
        (after, limit) = (page.last, MAX_PAGE as u32);
    }
}

pub(super) async fn members(
    cx: &Cx<'_>,
    target: Target,
    req: v1::ListMembersRequest,
) -> Result<v1::ListMembersResponse, Fault> {
    let (room, limit) = (bytes(fields::room(&req.room)?), fields::page_size(req.page_size)?);
    let call = Call::ScanMembers(wire::ScanMembers { room, after: people::after(&req.page_token)?, limit });
    let Outcome::Members(page) = cx.call_node(target, call).await? else { return Err(unexpected_response()) };
    let members = page.members.iter().map(|member| v1::Member {
        person: convert::person_text(&member.person),
        role: i32::try_from(member.role).unwrap_or(0),
        since_seq: member.since_seq,
    });
    let members: Vec<_> = members.collect();
    let next_page_token = next_token(&members, page.more, |member| member.person.clone());
    Ok(v1::ListMembersResponse { members, next_page_token })
}

pub(super) async fn unread(
    cx: &Cx<'_>,
    target: Target,
    req: v1::ListUnreadRequest,
) -> Result<v1::ListUnreadResponse, Fault> {
    let call = Call::ReadUnread(wire::ReadUnread {
        rooms: fields::rooms(&req.rooms)?.into_iter().map(bytes).collect(),
        after: after_room(&req.page_token)?,
        limit: fields::page_size(req.page_size)?,
    });
    let Outcome::Unread(page) = cx.call_node(target, call).await? else { return Err(unexpected_response()) };
    let unread = page.unread.into_iter().map(|unread| v1::Unread {
        marked_seq: 0,
        reply_seqs: Vec::new(),
        room: convert::room_text(&unread.room),
        read_seq: unread.read_seq,
        head_seq: unread.head_seq,
        messages: unread.messages,
        mentions: unread.mention_seqs.len() as u64,
        thread_messages: unread.thread_messages,
        mention_seqs: unread.mention_seqs,
    });
    let unread: Vec<_> = unread.collect();
    let next_page_token = next_token(&unread, page.more, |unread| unread.room.clone());
    Ok(v1::ListUnreadResponse { unread, next_page_token, incomplete: false })
}

pub(super) async fn thread(
    cx: &Cx<'_>,
    target: Target,
    req: v1::ListThreadRequest,
) -> Result<v1::ListThreadResponse, Fault> {
    let (room, root_seq) = (fields::room(&req.room)?, fields::seq("root_seq", req.root_seq)?);
    let (limit, after_seq, before_seq) = (fields::page_size(req.page_size)?, req.after_seq, req.before_seq);
    fields::single_direction(after_seq, before_seq)?;
    let call = Call::ReadThread(wire::ReadThread { room: bytes(room), root_seq, after_seq, before_seq, limit });
    let Outcome::Thread(page) = cx.call_node(target, call).await? else { return Err(unexpected_response()) };
    Ok(v1::ListThreadResponse {
        following: false,
        events: page.entries.iter().map(|entry| convert::event(room, entry)).collect(),
        from_seq: page.from_seq,
        to_seq: page.to_seq,
        head_seq: page.head_seq,
        reactions: page.reactions.into_iter().map(convert::reactions).collect(),
        thread: page.thread.map(convert::thread),
    })
}

pub(super) async fn pins(cx: &Cx<'_>, target: Target, req: v1::ListPinsRequest) -> Result<v1::ListPinsResponse, Fault> {
    let room = fields::room(&req.room)?;
    let call = Call::ReadPins(wire::ReadPins { room: bytes(room) });
    let Outcome::Pins(page) = cx.call_node(target, call).await? else { return Err(unexpected_response()) };
    Ok(v1::ListPinsResponse { events: page.entries.iter().map(|entry| convert::event(room, entry)).collect() })
}

pub(super) async fn mentions(
    cx: &Cx<'_>,
    target: Target,
    req: v1::ListMentionsRequest,
) -> Result<v1::ListMentionsResponse, Fault> {
    let before: Option<TimePosition> = fields::page_token(&req.page_token)?;
    let call = Call::ReadMentions(wire::ReadMentions {
        before_us: before.map_or(0, |before| before.time_us),
        before_room: before.map(|before| bytes(before.room)).unwrap_or_default(),
        limit: fields::page_size(req.page_size)?,
    });
    let Outcome::Mentions(page) = cx.call_node(target, call).await? else { return Err(unexpected_response()) };
    let token_after = |last: &wire::MentionView| format!("{}.{}", last.told_us, convert::room_text(&last.room));
    let next_page_token = next_token(&page.mentions, page.more, token_after);
    let mentions = page.mentions.iter().filter_map(|mention| {
        let room = convert::room(&mention.room)?;
        Some(v1::Mention {
            reply: false,
            room: room.to_string(),
            event: Some(convert::event(room, mention.entry.as_ref()?)),
            unread: mention.unread,
            time: Some(convert::timestamp(mention.told_us)),
        })
    });
    Ok(v1::ListMentionsResponse { mentions: mentions.collect(), next_page_token, incomplete: false })
}
