//! The `conversations.*` methods that find, open and join rooms.

use hansard_domain::Refusal;
use hansard_proto::rpc::Status;
use hansard_proto::{fields, status, v1};
use hansard_router_base::{reason, refuse};
use serde_json::{Value, json};

use super::arguments::{Call, page};
use super::users;

const PUBLIC: &str = "public_channel";
const TYPES: [&str; 4] = [PUBLIC, "private_channel", "mpim", "im"];
/// The maximum number of pages that one call reads while none has a room of the requested types.
const MAX_EMPTY_PAGES: usize = 10;

pub(super) async fn info(call: &Call<'_>) -> Result<Value, Status> {
    let room = read(call, call.room().await?.to_string()).await?;
    Ok(json!({ "ok": true, "channel": channel(&room) }))
}

pub(super) async fn read(call: &Call<'_>, room: String) -> Result<v1::Room, Status> {
    Ok(call.sender.call(&v1::GetRoomRequest { room }).await?.room.unwrap_or_default())
}

pub(super) async fn join(call: &Call<'_>) -> Result<Value, Status> {
    let mut room = read(call, call.room().await?.to_string()).await?;
    let was_member = is_member(&room);
    if !was_member {
        match call.sender.call(&v1::JoinRoomRequest { request_id: call.request_id(), room: room.id.clone() }).await {
            Err(why) if status::refusal_of(&why) != Some(Refusal::AlreadyMember) => return Err(why),
            _ => room = read(call, room.id).await?,
        }
    }
    let mut joined = json!({ "ok": true, "channel": channel(&room) });
    if was_member {
        joined["warning"] = json!("already_in_channel");
    }
    Ok(joined)
}

pub(super) async fn open(call: &Call<'_>) -> Result<Value, Status> {
    let Some(users) = call.arguments.get("users") else { return info(call).await };
    let caller = call.sender.who.person.to_string();
    let mut people: Vec<String> = users.split(',').map(|id| id.trim().to_ascii_lowercase()).collect();
    people.retain(|id| *id != caller);
    people.sort_unstable();
    people.dedup();
    let request_id = call.request_id();
    let room = if let [id] = people.as_slice() {
        let person = users::find(call, id).await?.id;
        call.sender.call(&v1::OpenDirectRoomRequest { request_id, person }).await?.room
    } else {
        // The caller by itself stands for its notes.
        people.extend(people.is_empty().then_some(caller));
        let opened = call.sender.call(&v1::OpenGroupTalkRequest { request_id, people }).await?;
        // Slack opens no conversation that lacks a user, so an app would not notice that it reaches only some.
        if let Some(missing) = opened.left_out.first() {
            return Err(status::new(tonic::Code::PermissionDenied, &missing.reason, missing.message.as_str()));
        }
        opened.room
    };
    Ok(json!({ "ok": true, "channel": channel(&room.unwrap_or_default()) }))
}

pub(super) async fn members(call: &Call<'_>) -> Result<Value, Status> {
    let (room, page_size) = (call.room().await?.to_string(), call.limit()? as i32);
    let found = call.sender.call(&v1::ListMembersRequest { room, page_size, page_token: call.cursor() }).await?;
    Ok(page("members", found.members.iter().map(|member| json!(member.person)).collect(), &found.next_page_token))
}

/// Lists the public rooms, and then the caller's other rooms. A cursor names one of these lists, and its page.
pub(super) async fn list(call: &Call<'_>) -> Result<Value, Status> {
    let types = call.arguments.get("types").unwrap_or_else(|| PUBLIC.to_owned());
    let types: Vec<&str> = types.split(',').map(str::trim).collect();
    if !types.iter().all(|name| TYPES.contains(name)) {
        return Err(call.invalid(format!("`types` must list some of {}", TYPES.join(", "))));
    }
    let (page_size, excludes_archived) = (call.limit()? as i32, call.flag("exclude_archived"));
    let (mut cursor, mut channels) = (call.cursor(), Vec::new());
    if cursor.is_empty() {
        cursor = if types.contains(&PUBLIC) { "public-" } else { "joined-" }.to_owned();
    }
    for _ in 0..MAX_EMPTY_PAGES {
        let Some((list @ ("public" | "joined"), token)) = cursor.split_once('-') else {
            return Err(call.sender.refuse(fields::bad_page_token().into()));
        };
        let is_public = list == "public";
        let filter = if is_public { v1::RoomFilter::Public } else { v1::RoomFilter::Joined };
        let request = v1::ListRoomsRequest { filter: filter.into(), page_size, page_token: token.to_owned() };
        let found = call.sender.call(&request).await?;
        if found.incomplete {
            return Err(refuse::unavailable(reason::NO_LEADER, "some rooms are unreachable: try again"));
        }
        let is_listed = |room: &&v1::Room| {
            let kind = type_of(room);
            (kind == PUBLIC) == is_public && types.contains(&kind) && !(excludes_archived && is_archived(room))
        };
        channels.extend(found.rooms.iter().filter(is_listed).map(channel));
        cursor = match found.next_page_token.as_str() {
            "" if is_public && types.iter().any(|name| *name != PUBLIC) => "joined-".to_owned(),
            "" => String::new(),
            token => format!("{list}-{token}"),
        };
        if cursor.is_empty() || !channels.is_empty() {
            break;
        }
    }
    Ok(page("channels", channels, &cursor))
}

fn type_of(room: &v1::Room) -> &'static str {
    match room.visibility() {
        v1::Visibility::Public => PUBLIC,
        v1::Visibility::Direct => "im",
        _ if room.group_talk => "mpim",
        _ => "private_channel",
    }
}

fn is_member(room: &v1::Room) -> bool {
    room.role() != v1::Role::Unspecified
}

fn is_archived(room: &v1::Room) -> bool {
    room.archived || room.closed
}

fn channel(room: &v1::Room) -> Value {
    let kind = type_of(room);
    let mut channel = json!({
        "id": room.id,
        "name": room.name,
        "name_normalized": room.name.to_lowercase(),
        "created": room.created.unwrap_or_default().seconds,
        "is_channel": kind.ends_with("channel"),
        "is_im": kind == "im",
        "is_mpim": kind == "mpim",
        "is_private": kind != PUBLIC,
        "is_archived": is_archived(room),
        "is_member": is_member(room),
        "is_ext_shared": room.outside,
        "num_members": room.members,
        "topic": { "value": room.topic },
        "purpose": { "value": "" },
    });
    if kind == "im" {
        channel["user"] = json!(room.peer);
    }
    channel
}
