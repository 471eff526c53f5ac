//! `SearchService`: parses a query, and has any node pass it to a search worker.

mod text;

use data_encoding::HEXLOWER;
use hansard_domain::limits::{DEFAULT_SEARCH_PAGE, MAX_PAGE, MAX_QUERY_BYTES, MAX_SEARCH_PAGE};
use hansard_domain::{PersonId, Refusal, RoomId};
use hansard_proto::cluster::v1::node_call::Call;
use hansard_proto::cluster::v1::node_reply::Outcome;
use hansard_proto::cluster::v1::{FindAccounts, ScanMemberships, Search};
use hansard_proto::convert::bytes;
use hansard_proto::{fields, status, v1};
use hansard_router_base::directory::Target;
use hansard_router_base::refuse::{Fault, field, invalid_argument, too_long, unexpected_response};
use hansard_router_base::{convert, reason};
use tonic::Code;

use self::text::{Now, Query};
use super::{Cx, Serve, people};

/// The maximum number of users that one name may match.
const MAX_NAME_MATCHES: u32 = 20;

const MAX_SENDERS: usize = 100;

/// The maximum time zone offset from UTC, in minutes.
const MAX_UTC_OFFSET_MINUTES: i32 = 18 * 60;

/// The maximum size of a pagination token, in bytes. Valid tokens are shorter.
const MAX_PAGE_TOKEN_BYTES: usize = 64;

/// Builds a search of the audit log, or `None` if nothing can match. `in:` accepts only ids, because the auditor's own
/// rooms are irrelevant here.
pub(super) async fn audit_search(cx: &Cx<'_>, req: v1::SearchMessagesRequest) -> Result<Option<Search>, Fault> {
    let (search, is_possible) = search(cx, req, false).await?;
    Ok(is_possible.then_some(search))
}

pub(super) fn excerpt(pieces: Vec<hansard_proto::cluster::v1::Piece>) -> Vec<v1::SearchPiece> {
    pieces.into_iter().map(|piece| v1::SearchPiece { text: piece.text, r#match: piece.r#match }).collect()
}

impl Serve for v1::SearchMessagesRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        let (call, is_possible) = search(cx, self, true).await?;
        if !is_possible {
            // The rooms named in the text and those named in the fields do not overlap.
            return Ok(v1::SearchMessagesResponse::default());
        }
        let Outcome::Found(found) = cx.edge.upstream.call_any(cx.who, Call::Search(call)).await.map_err(Fault::Node)?
        else {
            return Err(unexpected_response());
        };
        let hits = found.messages.into_iter().filter_map(|message| {
            let (room, entry) = (convert::room(&message.room)?, message.entry?);
            Some(v1::SearchHit { event: Some(convert::event(room, &entry)), excerpt: excerpt(message.excerpt) })
        });
        Ok(v1::SearchMessagesResponse {
            hits: hits.collect(),
            incomplete: found.incomplete,
            next_page_token: HEXLOWER.encode(&found.next),
            searched_until: (found.searched_us > 0).then(|| convert::timestamp(found.searched_us)),
        })
    }
}

/// Builds the search, and returns whether anything can match it. With `own`, it covers the caller's rooms, which may be
/// given by name.
async fn search(cx: &Cx<'_>, req: v1::SearchMessagesRequest, own: bool) -> Result<(Search, bool), Fault> {
    if req.text.len() > MAX_QUERY_BYTES {
        return Err(too_long(reason::TEXT_TOO_LONG, "text", req.text.len(), MAX_QUERY_BYTES, "bytes"));
    }
    let offset_minutes = req.utc_offset_minutes;
    if !(-MAX_UTC_OFFSET_MINUTES..=MAX_UTC_OFFSET_MINUTES).contains(&offset_minutes) {
        let why = "`utc_offset_minutes`, the caller's offset from UTC, must be -1080 to 1080";
        return Err(invalid_argument("utc_offset_minutes", why));
    }
    let limit = match usize::try_from(req.page_size) {
        Ok(0) => DEFAULT_SEARCH_PAGE,
        Ok(size) if size <= MAX_SEARCH_PAGE => size,
        _ => return Err(field(reason::BAD_PAGE, "page_size", format!("`page_size` must be 0 to {MAX_SEARCH_PAGE}"))),
    };
    let best_first = match v1::SearchOrder::try_from(req.order) {
        Ok(order) => order == v1::SearchOrder::Best,
        Err(_) => return Err(invalid_argument("order", "`order` has an unknown value")),
    };
    let token = HEXLOWER.decode(req.page_token.as_bytes()).ok().filter(|token| token.len() <= MAX_PAGE_TOKEN_BYTES);
    let bad_token = || Fault::from(fields::bad_page_token());
    let after = token.ok_or_else(bad_token)?.into();
    let parsed = text::read(&req.text, Now { now_us: cx.edge.clock().now_us(), offset_minutes })?;

    let time_us = |time: &Option<prost_types::Timestamp>| {
        time.as_ref().map(|time| time.seconds.saturating_mul(1_000_000).saturating_add(i64::from(time.nanos) / 1_000))
    };
    let from_us = time_us(&req.after).max(parsed.from_us);
    let until_us = [time_us(&req.before), parsed.until_us].into_iter().flatten().min();
    let mut senders = fields::people("senders", &req.senders)?;
    let named = named_people(cx, &parsed).await?;
    let mut is_possible =
        until_us.is_none_or(|until_us| until_us > 0 && from_us.is_none_or(|from_us| from_us < until_us));
    is_possible &= intersect(&mut senders, named);
    if senders.len() > MAX_SENDERS {
        return Err(too_long(reason::TOO_MANY_ITEMS, "senders", senders.len(), MAX_SENDERS, "items"));
    }
    let mut wanted = fields::rooms(&req.rooms)?;
    is_possible &= intersect(&mut wanted, if own { named_rooms(cx, &parsed).await? } else { rooms_by_id(&parsed)? });
    let mentions = if req.mentions_me || parsed.mentions_me { mentions(cx).await? } else { Vec::new() };
    let is_empty = parsed.phrases.is_empty() && senders.is_empty() && wanted.is_empty() && mentions.is_empty();
    if is_possible && is_empty && !parsed.has_file && from_us.is_none() && until_us.is_none() {
        return Err(invalid_argument("text", "the search is empty: specify `text` or a filter"));
    }
    let search = Search {
        phrases: parsed.phrases,
        rooms: wanted.into_iter().map(bytes).collect(),
        senders: senders.into_iter().map(bytes).collect(),
        mentions: mentions.into_iter().map(bytes).collect(),
        from_us: from_us.unwrap_or(0).max(0),
        until_us: until_us.unwrap_or(0),
        best_first,
        has_file: parsed.has_file,
        limit: limit as u32,
        after,
    };
    Ok((search, is_possible))
}

/// Intersects two filters, where an empty list means no restriction. Returns false if the intersection is empty.
fn intersect<T: PartialEq>(list: &mut Vec<T>, other: Vec<T>) -> bool {
    if list.is_empty() {
        *list = other;
    } else if !other.is_empty() {
        list.retain(|item| other.contains(item));
        return !list.is_empty();
    }
    true
}

fn not_found(refusal: Refusal, why: String) -> Fault {
    Fault::Router(status::with_metadata(Code::NotFound, refusal.reason(), why, [("field", "text".to_owned())]))
}

/// Resolves `from:` by id, subject or user name, or else to all users whose name starts with the text.
async fn named_people(cx: &Cx<'_>, parsed: &Query) -> Result<Vec<PersonId>, Fault> {
    let mut found = Vec::new();
    for name in &parsed.from {
        if name.eq_ignore_ascii_case("me") {
            found.push(cx.who.person);
            continue;
        }
        if let Ok(id) = name.parse() {
            found.push(id);
            continue;
        }
        if let Some(id) = people::find_by_name(cx, name).await? {
            found.push(id);
            continue;
        }
        let query = FindAccounts { query: name.clone(), limit: MAX_NAME_MATCHES, ..FindAccounts::default() };
        let Outcome::People(page) = cx.call_node(Target::Meta, Call::FindAccounts(query)).await? else {
            return Err(unexpected_response());
        };
        if page.people.is_empty() {
            return Err(not_found(Refusal::PersonUnknown, format!("unknown user {name:?} in `from:`")));
        }
        found.extend(page.people.iter().filter_map(|person| convert::person(&person.person)));
    }
    Ok(found)
}

/// Resolves `in:` by id or by the exact name of one of the caller's rooms, or else to all their rooms with that prefix.
async fn named_rooms(cx: &Cx<'_>, parsed: &Query) -> Result<Vec<RoomId>, Fault> {
    let (mut found, mut own) = (Vec::new(), None);
    for name in &parsed.rooms {
        if let Ok(id) = name.parse() {
            found.push(id);
            continue;
        }
        if own.is_none() {
            own = Some(own_rooms(cx).await?);
        }
        let (own, name) = (own.iter().flatten(), name.to_lowercase());
        let begin: Vec<&(String, RoomId)> = own.filter(|(own, _)| own.starts_with(&name)).collect();
        let same = begin.iter().filter(|(own, _)| *own == name).map(|(_, id)| *id);
        let before = found.len();
        found.extend(same);
        if found.len() == before {
            found.extend(begin.iter().map(|(_, id)| *id));
        }
        if found.len() == before {
            let why = format!("unknown room {name:?} in `in:`; use the name of one of your rooms");
            return Err(not_found(Refusal::RoomUnknown, why));
        }
    }
    Ok(found)
}

fn rooms_by_id(parsed: &Query) -> Result<Vec<RoomId>, Fault> {
    let id = |name: &String| {
        let why = format!("in an audit search, `in:` requires a room id from ListScopedRooms, not {name:?}");
        name.parse().map_err(|_| invalid_argument("text", why))
    };
    parsed.rooms.iter().map(id).collect()
}

async fn own_rooms(cx: &Cx<'_>) -> Result<Vec<(String, RoomId)>, Fault> {
    let (mut own, mut page_token) = (Vec::new(), String::new());
    loop {
        let req = v1::ListRoomsRequest { page_size: MAX_PAGE as i32, page_token, ..v1::ListRoomsRequest::default() };
        let page = req.serve(cx).await?;
        own.extend(page.rooms.iter().filter_map(|room| Some((room.name.to_lowercase(), room.id.parse().ok()?))));
        page_token = page.next_page_token;
        if page_token.is_empty() {
            return Ok(own);
        }
    }
}

/// Returns the ids by which a message can mention the caller: their own, the id for everyone, and their groups' ids.
async fn mentions(cx: &Cx<'_>) -> Result<Vec<PersonId>, Fault> {
    let (own, limit) = (bytes(cx.who.person), MAX_PAGE as u32);
    let groups = ScanMemberships { of: own, groups: true, limit, ..ScanMemberships::default() };
    let Outcome::Memberships(page) = cx.call_node(Target::Meta, Call::ScanMemberships(groups)).await? else {
        return Err(unexpected_response());
    };
    let (member, page_size) = (cx.who.person.to_string(), MAX_PAGE as i32);
    let custom = v1::ListCustomGroupsRequest { member, page_size, page_token: String::new() };
    let custom = match custom.serve(cx).await {
        Err(fault) if fault.has_reason(hansard_domain::Refusal::LevelTooLow.reason()) => Vec::new(),
        listed => listed?.groups,
    };
    let groups =
        page.ids.iter().filter_map(convert::person).chain(custom.iter().filter_map(|group| group.id.parse().ok()));
    Ok([cx.who.person, PersonId::SYSTEM].into_iter().chain(groups).collect())
}
