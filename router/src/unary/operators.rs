//! `OperatorService`: the methods with which operators deal with abusive accounts.

use std::collections::HashMap;

use hansard_domain::limits::MAX_PAGE;
use hansard_domain::meta::compliance::throttle::ThrottleAction;
use hansard_domain::meta::identity::{AccountAction, Attribute, Attributes};
use hansard_domain::{Refusal, RoomId};
use hansard_proto::audit_fields::time_us;
use hansard_proto::cluster::v1 as wire;
use hansard_proto::cluster::v1::node_call::Call;
use hansard_proto::cluster::v1::node_reply::Outcome;
use hansard_proto::convert::{bytes, timestamp};
use hansard_proto::{fields, status, v1};
use hansard_router_base::convert;
use hansard_router_base::directory::Target;
use hansard_router_base::refuse::{Fault, invalid_argument, unexpected_response};

use super::page::PageCursor;
use super::{Cx, Serve, lists};

/// The maximum number of rooms that one call scans.
const ROOMS_PER_CALL: u32 = 200;
/// The default time window for finding the most active senders.
const DEFAULT_WINDOW_US: i64 = 3_600 * 1_000_000;
const DEFAULT_BUSIEST_LIMIT: usize = 10;
/// The highest spam throttle limit that can be set, in conversations. It is about a large company's headcount.
const MAX_THROTTLE_LIMIT: u32 = 100_000;

impl Serve for v1::CutPersonRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        let (request, person) = (fields::request(&self.request_id)?, fields::person("person", &self.person)?);
        cx.only_operators()?;
        if person == cx.who.person {
            let text = "you cannot suspend your own account: ask another operator";
            return Err(invalid_argument("person", text));
        }
        let why = fields::stated_reason(&self.reason)?;
        if why.trim().is_empty() {
            return Err(invalid_argument("reason", "`reason` is missing: the audit log requires one"));
        }
        let changes = Attributes::default().with(Attribute::Cut, why);
        let change = AccountAction::ChangeAccount { person, revision: 0, changes };
        Ok(v1::CutPersonResponse { person: cx.change_person(request, &change).await? })
    }
}

impl Serve for v1::ReadmitPersonRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        let (request, person) = (fields::request(&self.request_id)?, fields::person("person", &self.person)?);
        cx.only_operators()?;
        let changes = Attributes::default().with(Attribute::Inactive, []).with(Attribute::Cut, []);
        let change = AccountAction::ChangeAccount { person, revision: 0, changes };
        Ok(v1::ReadmitPersonResponse { person: cx.change_person(request, &change).await? })
    }
}

impl Serve for v1::ListSentRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        let reason = fields::stated_reason(&self.reason)?.to_owned();
        let wanted = wire::LookAtSent { reason, ..sent_query(&self.person, self.since)? };
        let (rooms, next_page_token) = sent_page(cx, wanted, &self.page_token).await?;
        Ok(v1::ListSentResponse { rooms, next_page_token })
    }
}

impl Serve for v1::RedactSentRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        let reason = fields::stated_reason(&self.reason)?.to_owned();
        let wanted = wire::LookAtSent { redact: true, reason, ..sent_query(&self.person, self.since)? };
        let (rooms, next_page_token) = sent_page(cx, wanted, &self.page_token).await?;
        Ok(v1::RedactSentResponse { rooms, next_page_token })
    }
}

fn sent_query(person: &str, since: Option<prost_types::Timestamp>) -> Result<wire::LookAtSent, Fault> {
    let person = bytes(fields::person("person", person)?);
    let since = since.ok_or_else(|| invalid_argument("since", "`since` is missing: specify a start time"))?;
    let since_us = since.seconds.saturating_mul(1_000_000).saturating_add(i64::from(since.nanos) / 1_000);
    Ok(wire::LookAtSent { person, since_us, limit: ROOMS_PER_CALL, ..wire::LookAtSent::default() })
}

/// Returns one page of the rooms that a user has sent messages to, and the next pagination token. With `wanted.redact`,
/// it also deletes those messages. Only operators may call it.
async fn sent_page(
    cx: &Cx<'_>,
    wanted: wire::LookAtSent,
    page_token: &str,
) -> Result<(Vec<v1::SentInRoom>, String), Fault> {
    cx.only_operators()?;
    let (cursor, shards) = (PageCursor::read(page_token)?, cx.confirmed_shards().await?);
    if cursor.shard >= shards {
        return Ok(Default::default());
    }
    let wanted = wire::LookAtSent { after: cursor.after_bytes(), ..wanted };
    let Outcome::Sent(page) = cx.call_node(Target::Ordinal(cursor.shard), Call::LookAtSent(wanted)).await? else {
        return Err(unexpected_response());
    };
    let next = match RoomId::from_slice(&page.next) {
        Ok(after) => PageCursor { shard: cursor.shard, after: Some(after) },
        Err(_) => PageCursor { shard: cursor.shard + 1, after: None },
    };
    let rooms = page.rooms.into_iter().map(|it| v1::SentInRoom {
        room: convert::room_text(&it.room),
        people: it.people,
        peer: if it.peer.is_empty() { String::new() } else { convert::person_text(&it.peer) },
        seqs: it.seqs,
    });
    let last = next.shard >= shards;
    Ok((rooms.collect(), if last { String::new() } else { next.write() }))
}

impl Serve for v1::ReleaseSendingRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        let (request, person) = (fields::request(&self.request_id)?, fields::person("person", &self.person)?);
        cx.only_operators()?;
        let release = ThrottleAction::Release { person };
        let changed =
            cx.edge.identity.accounts().change_meta(Some(cx.who), request, release.kind(), release.content()).await;
        changed.map(|_| v1::ReleaseSendingResponse {}).map_err(Fault::Node)
    }
}

impl Serve for v1::SetReachRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        let (request, person) = (fields::request(&self.request_id)?, fields::person("person", &self.person)?);
        cx.only_operators()?;
        if self.talks > MAX_THROTTLE_LIMIT {
            let text = format!("`talks` must be 0 to {MAX_THROTTLE_LIMIT}");
            return Err(invalid_argument("talks", text));
        }
        let mut changes = Attributes::default();
        changes.set_number(Attribute::Reach, (self.talks > 0).then_some(i64::from(self.talks)));
        cx.change(request, &AccountAction::ChangeAccount { person, revision: 0, changes }).await?;
        Ok(v1::SetReachResponse {})
    }
}

impl Serve for v1::ListBusiestRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        cx.only_operators()?;
        let limit = match self.limit as usize {
            0 => DEFAULT_BUSIEST_LIMIT,
            limit if limit <= MAX_PAGE => limit,
            _ => return Err(invalid_argument("limit", format!("`limit` must be 0 to {MAX_PAGE}"))),
        };
        // Every shard gets the same query, so that it is recorded as a single audited access.
        let since_us = match time_us("since", self.since)? {
            0 => cx.edge.clock().now_us() - DEFAULT_WINDOW_US,
            since_us => since_us,
        };
        // Request full pages: a user may be among the busiest overall without being so in any single shard.
        let request = v1::ListBusiestRequest { since: Some(timestamp(since_us)), limit: MAX_PAGE as u32, ..self };
        let targets = (0..cx.edge.directory().shards()).map(Target::Ordinal).collect();
        let found = lists::read_all(cx, targets, &request).await?;
        // A node of an earlier release ranks users whatever it is asked.
        if self.rooms && found.iter().any(|found| !found.people.is_empty()) {
            return Err(Fault::Router(status::from_refusal(Refusal::LevelTooLow)));
        }
        let people = found.iter().flat_map(|found| &found.people);
        let people = rank(people.map(|busy| (&busy.person[..], [busy.messages, busy.others, busy.bytes])), limit)
            .map(|(person, [messages, others, bytes])| v1::BusyPerson { person, messages, others, bytes });
        let rooms = found.iter().flat_map(|found| &found.rooms);
        let rooms = rank(rooms.map(|busy| (&busy.room[..], [busy.messages, busy.others, busy.bytes])), limit)
            .map(|(room, [messages, others, bytes])| v1::BusyRoom { room, messages, others, bytes });
        Ok(v1::ListBusiestResponse {
            people: people.collect(),
            rooms: rooms.collect(),
            since: Some(convert::timestamp(since_us)),
            estimated: found.iter().any(|found| found.estimated),
        })
    }
}

/// Adds up the shards' messages, other entries and bytes by id. Returns the `limit` ids with the most entries.
fn rank<'a>(
    counts: impl Iterator<Item = (&'a str, [u64; 3])>,
    limit: usize,
) -> impl Iterator<Item = (String, [u64; 3])> {
    let mut sums: HashMap<&str, [u64; 3]> = HashMap::new();
    for (id, counts) in counts {
        sums.entry(id).or_default().iter_mut().zip(counts).for_each(|(sum, count)| *sum += count);
    }
    let mut ranked = Vec::from_iter(sums);
    ranked.sort_unstable_by_key(|(id, [messages, others, _])| (u64::MAX - messages - others, *id));
    ranked.into_iter().take(limit).map(|(id, sums)| (id.to_owned(), sums))
}
