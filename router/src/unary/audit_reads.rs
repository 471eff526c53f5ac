//! Reads by auditors. The node commits an entry about the read before it answers.

use bytes::Bytes;
use data_encoding::HEXLOWER;
use hansard_domain::limits::MAX_CASE_BYTES;
use hansard_domain::{ContentState, RequestId, RoomId};
use hansard_proto::cluster::v1 as wire;
use hansard_proto::cluster::v1::node_call::Call;
use hansard_proto::cluster::v1::node_reply::Outcome;
use hansard_proto::convert::bytes;
use hansard_proto::fields;
use hansard_proto::v1;
use hansard_router_base::directory::Target;
use hansard_router_base::refuse::{Fault, field, wrong_answer};
use hansard_router_base::{convert, reason};

use super::Cx;
use super::audit::time_us;
use super::page::PageCursor;
use super::search::{excerpt, in_record};

/// Maximum shards that one page of rooms scans while finding none. Each scan adds an entry to the record.
const SHARDS: usize = 16;

/// Ids that the entry of a search names, of each kind.
const NAMED: usize = 10;

/// Builds an audited look from its case and reason. If either is missing, the error names the field.
pub(super) fn because(cx: &Cx<'_>, look: Option<v1::Look>) -> Result<wire::LookAtShard, Fault> {
    let look = look.unwrap_or_default();
    for (name, value, what) in [
        ("look.case", &look.case, "the number of the case that it is for"),
        ("look.reason", &look.reason, "why you look"),
    ] {
        if value.trim().is_empty() {
            let text = format!("`{name}` is missing: every look says {what}");
            return Err(field(reason::INVALID_ARGUMENT, name, text));
        }
    }
    let case = fields::line("look.case", &look.case, MAX_CASE_BYTES)?.to_owned();
    let reason = fields::why(&look.reason)?.to_owned();
    let request_id = bytes(RequestId::from_bytes(cx.edge.entropy.id()));
    Ok(wire::LookAtShard { request_id, case, reason, ..wire::LookAtShard::default() })
}

pub(super) async fn look(cx: &Cx<'_>, target: Target, wanted: wire::LookAtShard) -> Result<wire::LookPage, Fault> {
    match cx.ask(target, Call::LookAtShard(wanted)).await? {
        Outcome::Look(page) => Ok(page),
        _ => Err(wrong_answer()),
    }
}

pub(super) fn entry(room: RoomId, of: &wire::LookEntry) -> Result<v1::TalkEntry, Fault> {
    let entry = of.entry.as_ref().ok_or_else(wrong_answer)?;
    Ok(talk_entry(room, entry, of.state))
}

/// `state`: as domain numbers it.
fn talk_entry(room: RoomId, entry: &wire::Entry, state: u32) -> v1::TalkEntry {
    let state = match state {
        number if number == ContentState::Edited as u32 => v1::ContentState::Edited,
        number if number == ContentState::Redacted as u32 => v1::ContentState::Redacted,
        _ => v1::ContentState::Shown,
    };
    v1::TalkEntry { event: Some(convert::event(room, entry)), state: state.into() }
}

pub(super) async fn list_talk(cx: &Cx<'_>, asked: v1::ListTalkRequest) -> Result<v1::ListTalkResponse, Fault> {
    let (room, limit) = (fields::room(&asked.room)?, fields::page_size(asked.page_size)?);
    fields::one_way(asked.after_seq, asked.before_seq)?;
    let wanted = wire::LookAtShard {
        room: bytes(room),
        after_seq: asked.after_seq,
        before_seq: asked.before_seq,
        limit,
        at_us: time_us("at", asked.at)?,
        as_written: asked.as_written,
        with_people: asked.with_people,
        ..because(cx, asked.look)?
    };
    let page = look(cx, Target::Room(room), wanted).await?;
    let participant = |member: &wire::MemberView| v1::Participant {
        person: convert::person_text(&member.person),
        role: i32::try_from(member.role).unwrap_or(0),
    };
    Ok(v1::ListTalkResponse {
        entries: page.entries.iter().map(|of| entry(room, of)).collect::<Result<_, _>>()?,
        gaps: page.gaps.iter().map(|gap| convert::gap(&asked.room, gap)).collect(),
        from_seq: page.from_seq,
        to_seq: page.to_seq,
        head_seq: page.head_seq,
        people: page.people.iter().map(participant).collect(),
        people_count: page.people_count,
    })
}

pub(super) async fn list_versions(
    cx: &Cx<'_>,
    asked: v1::ListVersionsRequest,
) -> Result<v1::ListVersionsResponse, Fault> {
    let (room, version_of) = (fields::room(&asked.room)?, fields::seq("seq", asked.seq)?);
    let wanted = wire::LookAtShard { room: bytes(room), version_of, ..because(cx, asked.look)? };
    let page = look(cx, Target::Room(room), wanted).await?;
    let entries = page.entries.iter().map(|of| entry(room, of)).collect::<Result<_, _>>()?;
    Ok(v1::ListVersionsResponse { entries })
}

pub(super) async fn list_rooms(
    cx: &Cx<'_>,
    asked: v1::ListScopedRoomsRequest,
) -> Result<v1::ListScopedRoomsResponse, Fault> {
    let limit = fields::page_size(asked.page_size)?;
    let (mut place, shards) = (PageCursor::read(&asked.page_token)?, cx.edge.directory.shards());
    let why = because(cx, asked.look)?;
    let mut rooms = Vec::new();
    for _ in 0..SHARDS {
        if place.shard >= shards {
            return Ok(v1::ListScopedRoomsResponse { rooms, next_page_token: String::new() });
        }
        let left = limit - u32::try_from(rooms.len()).unwrap_or(limit);
        if left == 0 {
            break;
        }
        let request_id = bytes(RequestId::from_bytes(cx.edge.entropy.id()));
        let wanted = wire::LookAtShard { request_id, after_room: place.after_bytes(), limit: left, ..why.clone() };
        let page = look(cx, Target::Ordinal(place.shard), wanted).await?;
        rooms.extend(page.rooms.iter().map(scoped));
        place = match convert::room(&page.next_room) {
            Some(next) => PageCursor { after: Some(next), ..place },
            None => PageCursor { shard: place.shard + 1, after: None },
        };
    }
    Ok(v1::ListScopedRoomsResponse { rooms, next_page_token: place.write() })
}

fn scoped(of: &wire::LookRoom) -> v1::ScopedRoom {
    let room = of.room.as_ref().map(convert::room_view).unwrap_or_default();
    v1::ScopedRoom {
        room: room.id,
        name: room.name,
        visibility: room.visibility,
        pair: of.pair.iter().map(convert::person_text).collect(),
        members: room.members,
        created: room.created,
        head_seq: room.head_seq,
    }
}

pub(super) async fn search(cx: &Cx<'_>, asked: v1::SearchRecordRequest) -> Result<v1::SearchRecordResponse, Fault> {
    let wire::LookAtShard { request_id, case, reason, .. } = because(cx, asked.look)?;
    let wanted = asked.search.unwrap_or_default();
    let text = wanted.text.clone();
    // A search that is refused as invalid is not recorded as a look.
    let Some(search) = in_record(cx, wanted).await? else { return Ok(v1::SearchRecordResponse::default()) };
    let what = searched(&text, &search);
    let call = Call::SearchRecord(wire::SearchRecord { request_id, case, reason, what, search: Some(search) });
    let Outcome::Found(found) = cx.edge.upstream.ask_any(cx.who, call).await.map_err(Fault::There)? else {
        return Err(wrong_answer());
    };
    let hits = found.messages.into_iter().filter_map(|message| {
        let entry = talk_entry(convert::room(&message.room)?, &message.entry?, message.state);
        Some(v1::RecordHit { entry: Some(entry), excerpt: excerpt(message.excerpt) })
    });
    Ok(v1::SearchRecordResponse {
        hits: hits.collect(),
        next_page_token: HEXLOWER.encode(&found.next),
        searched_until: (found.searched_us > 0).then(|| convert::timestamp(found.searched_us)),
    })
}

/// What was looked for, in words, for the record.
fn searched(text: &str, search: &wire::Search) -> String {
    let mut said = vec![format!("search for {text}")];
    let mut say = |what: &str, ids: &[Bytes]| {
        let named: Vec<String> = ids.iter().take(NAMED).map(convert::person_text).collect();
        let more = if ids.len() > NAMED { format!(" and {} more", ids.len() - NAMED) } else { String::new() };
        if !named.is_empty() {
            said.push(format!("{what} {}{more}", named.join(", ")));
        }
    };
    say("in rooms", &search.rooms);
    say("by people", &search.senders);
    for (what, us) in [("from", search.from_us), ("until", search.until_us)] {
        if us > 0 {
            said.push(format!("{what} {}", convert::timestamp(us)));
        }
    }
    if !search.after.is_empty() {
        said.push("the next page".to_owned());
    }
    said.join("; ")
}
