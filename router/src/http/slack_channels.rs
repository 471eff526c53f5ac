//! Resolves the `channel` argument of the Slack API, even while some shards are unreachable.

use std::time::Duration;

use hansard_domain::limits::MAX_PAGE;
use hansard_domain::{Refusal, RequestId, RoomId};
use hansard_proto::rpc::Status;
use hansard_proto::{fields, status, v1};
use hansard_router_base::{reason, refuse};
use tokio::time::timeout;
use tonic::Code;

use crate::hooks::sender::Sender;
use crate::unary::reachable_rooms;

/// The maximum number of pages of the caller's rooms that are searched for a name.
const MAX_SEARCHED_PAGES: usize = 10;
/// The maximum number of rooms with one name whose history is checked for a message from the caller.
const MAX_NAMESAKES: usize = 8;

/// How long a page may take before the shards are searched separately. Both searches together leave half of the
/// request's time for posting.
const PAGE_TIMEOUT: Duration = Duration::from_secs(2);

/// Resolves a room's id, a user's id, or the name of one of the caller's rooms. Names are not unique, and anyone can
/// invite a bot to a namesake, so an ambiguous name means the only such room in which the caller has posted.
pub(super) async fn find_room(sender: &Sender<'_>, channel: Option<&str>) -> Result<RoomId, Status> {
    let channel = channel.unwrap_or_default().trim();
    if let Ok(room) = channel.parse() {
        return Box::pin(room_or_direct(sender, room)).await;
    }
    let name = bare_name(channel);
    if name.is_empty() {
        return Err(not_found(sender, "`channel` is missing: send the id or the name of a room"));
    }
    let has_name = |room: &v1::Room| bare_name(&room.name) == name;
    let found = match search_all(sender, &has_name).await? {
        Some(found) => found,
        None => Box::pin(search_reachable(sender, &has_name)).await?,
    };
    match found.as_slice() {
        [room] => Ok(fields::room(&room.id)?),
        [] => {
            Err(not_found(sender, "the caller is not a member of a room with this name: invite it to the room first"))
        }
        namesakes => {
            let mut used = Vec::new();
            if namesakes.len() <= MAX_NAMESAKES {
                for room in namesakes {
                    used.extend(has_posted(sender, room).await.then_some(room));
                }
            }
            match used.as_slice() {
                [room] => Ok(fields::room(&room.id)?),
                _ => {
                    Err(not_found(sender, "the caller is a member of several rooms with this name: use the room's id"))
                }
            }
        }
    }
}

/// Returns the caller's direct message with a user if the id is a user's, and otherwise the room with that id.
async fn room_or_direct(sender: &Sender<'_>, id: RoomId) -> Result<RoomId, Status> {
    // Posting to a room must not depend on `meta`, so users are looked up only if no room has this id.
    match timeout(PAGE_TIMEOUT, sender.call(&v1::GetRoomRequest { room: id.to_string() })).await {
        Ok(Err(why)) if status::refusal_of(&why) == Some(Refusal::RoomUnknown) => {}
        _ => return Ok(id),
    }
    if sender.call(&v1::GetPeopleRequest { ids: vec![id.to_string()] }).await?.people.is_empty() {
        return Ok(id);
    }
    let request_id = RequestId::from_bytes(sender.edge.entropy().id()).to_string();
    let opened = sender.call(&v1::OpenDirectRoomRequest { request_id, person: id.to_string() }).await?;
    Ok(fields::room(&opened.room.unwrap_or_default().id)?)
}

/// Searches all of the caller's rooms. Returns `None` if a shard is unreachable.
async fn search_all(sender: &Sender<'_>, wanted: reachable_rooms::Filter<'_>) -> Result<Option<Vec<v1::Room>>, Status> {
    let (mut found, mut page_token) = (Vec::new(), String::new());
    for _ in 0..MAX_SEARCHED_PAGES {
        let list = v1::ListRoomsRequest { page_size: MAX_PAGE as i32, page_token, ..Default::default() };
        let page = match timeout(PAGE_TIMEOUT, sender.call(&list)).await {
            Ok(Ok(page)) if !page.incomplete => page,
            Ok(Err(why)) if status::code_of(&why) != Code::Unavailable => return Err(why),
            _ => return Ok(None),
        };
        found.extend(page.rooms.into_iter().filter(wanted));
        page_token = page.next_page_token;
        if page_token.is_empty() {
            return Ok(Some(found));
        }
    }
    Err(not_found(sender, "the caller has too many rooms to search: use the room's id"))
}

/// Searches the shards that respond. If some do not, a single match could be a namesake of the intended room, created
/// to receive its alerts. It is then accepted only if the caller has already posted there.
async fn search_reachable(sender: &Sender<'_>, wanted: reachable_rooms::Filter<'_>) -> Result<Vec<v1::Room>, Status> {
    let (found, is_complete) = reachable_rooms::find(sender.edge, sender.who, wanted).await?;
    let is_conclusive = match found.as_slice() {
        // A stale copy may lack the room.
        [] => false,
        [room] => is_complete || has_posted(sender, room).await,
        _ => true,
    };
    let text = "some rooms are unreachable: try again, or use the room's id";
    if is_conclusive { Ok(found) } else { Err(refuse::unavailable(reason::NO_LEADER, text)) }
}

/// Whether the newest page of a room's history has a message from the caller.
async fn has_posted(sender: &Sender<'_>, room: &v1::Room) -> bool {
    let (before_seq, page_size) = (room.head_seq + 1, MAX_PAGE as i32);
    let read = v1::ListHistoryRequest { room: room.id.clone(), before_seq, page_size, ..Default::default() };
    let caller = sender.who.person.to_string();
    let is_own = |event: &v1::Event| event.kind == "message" && event.sender == caller;
    sender.call(&read).await.is_ok_and(|page| page.events.iter().any(is_own))
}

fn not_found(sender: &Sender<'_>, text: &str) -> Status {
    sender.refuse(status::new(Code::NotFound, Refusal::RoomUnknown.reason(), text))
}

fn bare_name(channel: &str) -> String {
    channel.strip_prefix('#').unwrap_or(channel).to_lowercase()
}
