//! `PolicyService`.

use std::collections::HashMap;

use bytes::Bytes;
use hansard_domain::limits::{MAX_PAGE, MAX_REASON_BYTES, MAX_SUBJECT_BYTES};
use hansard_domain::meta::compliance::policy::{Policy, PolicyAction, RoomAccess};
use hansard_domain::meta::identity::Attribute;
use hansard_domain::{GroupId, PersonId, Refusal, RoomId, level};
use hansard_policy::rules::{Draft, TextError};
use hansard_proto::cluster::v1 as wire;
use hansard_proto::cluster::v1::node_call::Call;
use hansard_proto::cluster::v1::node_reply::Outcome;
use hansard_proto::cluster::v1::read_policy::About;
use hansard_proto::convert::bytes;
use hansard_proto::fields;
use hansard_proto::{status, v1};
use hansard_router_base::directory::Target;
use hansard_router_base::refuse::{Fault, unexpected_response};
use hansard_router_base::{convert, reason};
use tonic::Code;

use super::account::approval_from_result;
use super::hooks::level_too_low_if_unknown;
use super::page::PageCursor;
use super::{Cx, Serve, rooms, views};

const DAY_US: i64 = 24 * 3_600 * 1_000_000;

pub(super) async fn query_policy(cx: &Cx<'_>, about: About) -> Result<wire::PolicyView, Fault> {
    match cx.call_node(Target::Meta, Call::ReadPolicy(wire::ReadPolicy { about: Some(about) })).await? {
        Outcome::Policy(view) => Ok(view),
        _ => Err(unexpected_response()),
    }
}

/// Returns the rules that apply to a user, if the node is recent enough to report them.
pub(super) async fn rules_of(cx: &Cx<'_>, person: PersonId) -> Vec<String> {
    query_policy(cx, About::RulesOf(bytes(person))).await.map(|view| view.rules).unwrap_or_default()
}

/// Decodes a policy. Empty bytes decode to an empty policy.
pub(super) fn decode_policy(bytes: &Bytes) -> Result<Policy, Fault> {
    if bytes.is_empty() { Ok(Policy::default()) } else { Policy::decode(bytes).map_err(|_| unexpected_response()) }
}

/// Reads a page of groups with their names. Also returns the position of the next page, if there is one.
pub(super) async fn groups_of(
    cx: &Cx<'_>,
    wanted: wire::ReadGroups,
) -> Result<(Vec<(GroupId, String)>, Option<Bytes>), Fault> {
    let Outcome::Groups(page) = cx.call_node(Target::Meta, Call::ReadGroups(wanted)).await? else {
        return Err(unexpected_response());
    };
    let last = page.groups.last().filter(|_| page.more).map(|view| view.group.clone());
    let named = page.groups.iter().map(|view| {
        let (id, row) = views::group(view)?;
        Ok((id, row.attributes.text(Attribute::Name).to_owned()))
    });
    Ok((named.collect::<Result<_, Fault>>()?, last))
}

/// Parses a policy's text, and resolves the group and user names in it to their current ids.
pub(super) async fn resolve(cx: &Cx<'_>, text: &str) -> Result<Policy, Fault> {
    let draft = Draft::read(text).map_err(invalid)?;
    let mut groups = HashMap::new();
    if draft.groups().next().is_some() {
        let mut after = Some(Bytes::new());
        while let Some(from) = after {
            let limit = u32::try_from(MAX_PAGE).unwrap_or(u32::MAX);
            let wanted = wire::ReadGroups { after: from, limit, ..wire::ReadGroups::default() };
            let (named, next) = groups_of(cx, wanted).await?;
            groups.extend(named.into_iter().flat_map(|(id, name)| [(name.to_lowercase(), id), (id.to_string(), id)]));
            after = next;
        }
    }
    let mut people = HashMap::new();
    for name in draft.people() {
        people.extend(find_person(cx, name).await?.map(|person| (name.to_owned(), person)));
    }
    let policy = draft.resolve(|name| groups.get(&name.to_lowercase()).copied(), |name| people.get(name).copied());
    policy.map_err(invalid)
}

fn invalid(error: TextError) -> Fault {
    let metadata = [("field", "text".to_owned()), ("line", error.line.to_string()), ("key", error.key.clone())];
    Fault::Router(status::with_metadata(Code::InvalidArgument, reason::BOOK_INVALID, error.to_string(), metadata))
}

/// Finds a user by id, user name or subject, regardless of who the caller is.
async fn find_person(cx: &Cx<'_>, name: &str) -> Result<Option<PersonId>, Fault> {
    let upstream = &cx.edge.upstream;
    if let Ok(id) = name.parse::<PersonId>() {
        let wanted = wire::ReadPeople { people: vec![bytes(id)], ..wire::ReadPeople::default() };
        let found = cx.call_node(Target::Meta, Call::ReadPeople(wanted)).await?;
        return Ok(matches!(found, Outcome::People(page) if !page.people.is_empty()).then_some(id));
    }
    let named = cx.edge.identity.accounts().by_user_name(name).await.map_err(Fault::Node)?;
    if let Some(named) = named {
        return Ok(Some(named.person));
    }
    let (issuer, subject) = (cx.who.issuer.to_string(), name.to_owned());
    let wanted = wire::ResolvePerson { issuer, subject, only_known: true, ..wire::ResolvePerson::default() };
    match upstream.call(None, Target::Meta, Call::ResolvePerson(wanted)).await {
        Ok(Outcome::Person(view)) => Ok(convert::person(&view.person)),
        Ok(_) => Err(unexpected_response()),
        Err(refused) if status::has_reason(&refused, reason::PERSON_UNKNOWN) => Ok(None),
        Err(refused) => Err(Fault::Node(refused)),
    }
}

/// Explains the refusal by a node that cannot decode a policy of this feature level.
pub(super) fn explain_old_node(min_level: u64) -> impl Fn(Fault) -> Fault {
    move |fault| if min_level >= level::HOOKS { level_too_low_if_unknown(fault) } else { fault }
}

impl Serve for v1::ProposePolicyRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        let request = fields::request(&self.request_id)?;
        cx.only_operators()?;
        let policy = resolve(cx, &self.text).await?;
        let explain = explain_old_node(policy.min_level());
        let keeps_source = cx.edge.directory().feature_level() >= level::GUESTS;
        let kept = if keeps_source { policy.clone().with_source(&self.text) } else { policy.clone() };
        let done = match cx.change_policy(request, &PolicyAction::Propose(Box::new(kept))).await {
            // The first attempt may have been made at an earlier feature level.
            Err(fault) if keeps_source && fault.has_reason(Refusal::RequestReused.reason()) => {
                cx.change_policy(request, &PolicyAction::Propose(Box::new(policy))).await
            }
            done => done,
        };
        let done = done.map_err(explain)?;
        Ok(v1::ProposePolicyResponse { act: approval_from_result(cx, &done).await? })
    }
}

impl Serve for v1::CheckPolicyRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        cx.only_operators()?;
        let cursor = PageCursor::read(&self.page_token)?;
        let policy = match self.text.is_empty() {
            true => decode_policy(&query_policy(cx, About::Version(0)).await?.book)?,
            false => resolve(cx, &self.text).await?,
        };
        let shards = cx.confirmed_shards().await?;
        if cursor.shard >= shards {
            return Ok(v1::CheckPolicyResponse::default());
        }
        let wanted = wire::CheckRooms { book: policy.encode().into(), after: cursor.after_bytes() };
        let checked = cx.call_node(Target::Ordinal(cursor.shard), Call::CheckRooms(wanted)).await;
        let Outcome::SplitRooms(page) = checked.map_err(explain_old_node(policy.min_level()))? else {
            return Err(unexpected_response());
        };
        let draft = if self.page_token.is_empty() {
            let draft = if self.text.is_empty() { Vec::new() } else { policy.encode() };
            match query_policy(cx, About::Draft(draft.into())).await {
                // A node of an earlier release does not know this query. Any other failure must be returned, since an
                // empty view would mean that no rule ends.
                Err(fault) if fault.has_reason(hansard_proto::reason::INVALID_ARGUMENT) => wire::PolicyView::default(),
                result => result?,
            }
        } else {
            wire::PolicyView::default()
        };
        let next = match page.more {
            true => PageCursor { shard: cursor.shard, after: convert::room(&page.last) },
            false => PageCursor { shard: cursor.shard + 1, after: None },
        };
        let last = next.shard >= shards;
        let next_page_token = if last { String::new() } else { next.write() };
        let rule = |it: wire::EndingRule| v1::EndingRule {
            rule: it.rule,
            people: it.people,
            some: it.some.iter().map(convert::person_text).collect(),
        };
        let hook = |it: wire::BlockedHook| v1::BlockedHook {
            id: convert::person_text(&it.hook),
            room: convert::room_text(&it.room),
            origin: it.origin,
            already_blocked: it.already_blocked,
        };
        Ok(v1::CheckPolicyResponse {
            rooms: page.rooms.iter().map(split_room).collect(),
            blocked_hooks: page.blocked_hooks.into_iter().map(hook).collect(),
            next_page_token,
            ending: draft.ending.into_iter().map(rule).collect(),
            unreviewed: draft.unreviewed.into_iter().map(rule).collect(),
        })
    }
}

pub(super) fn split_room(room: &wire::SplitRoom) -> v1::SplitRoom {
    v1::SplitRoom {
        room: convert::room_text(&room.room),
        name: room.name.clone(),
        members: room.members,
        leaving: room.leaving.iter().map(convert::person_text).collect(),
    }
}

impl Serve for v1::ExplainPolicyRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        let person = fields::person("person", &self.person)?;
        let other = fields::person_or(cx.who.person, "other", &self.other)?;
        let at_us = self.at.map_or(0, |at| at.seconds.saturating_mul(1_000_000) + i64::from(at.nanos / 1_000));
        let pair = wire::PairAt { people: vec![bytes(person), bytes(other)], at_us };
        let view = query_policy(cx, About::Pair(pair)).await?;
        Ok(v1::ExplainPolicyResponse {
            meeting: i32::try_from(view.meeting).unwrap_or(0),
            rule: view.rule,
            note: view.note,
            version: view.version,
            approvers: view.approvers.iter().map(convert::person_text).collect(),
            content: view.content.into_iter().map(content_rule).collect(),
        })
    }
}

fn content_rule(wire::ContentRuleView { name, answer, note }: wire::ContentRuleView) -> v1::ContentRuleNote {
    v1::ContentRuleNote { name, answer, note }
}

impl Serve for v1::AskContactRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        let request = fields::request(&self.request_id)?;
        let name = fields::line("name", &self.name, MAX_SUBJECT_BYTES)?;
        let reason = fields::paragraph("reason", &self.reason, MAX_REASON_BYTES)?;
        // The response is the same whether or not the name matches a user.
        let person = find_person(cx, name).await?.unwrap_or(PersonId::SYSTEM);
        let ask = PolicyAction::RequestContact { person, name: name.to_owned(), reason: reason.to_owned(), room: None };
        cx.change_policy(request, &ask).await?;
        Ok(v1::AskContactResponse {})
    }
}

impl Serve for v1::AllowContactRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        let request = fields::request(&self.request_id)?;
        let person = fields::person("person", &self.person)?;
        let room = if self.room.is_empty() { None } else { Some(fields::room(&self.room)?) };
        let pair = [person, if room.is_some() { person } else { fields::person("other", &self.other)? }];
        let ask = if self.ask.is_empty() { 0 } else { fields::number("ask", &self.ask)? };
        let until_us = approval_end(cx, person, self.until).await?;
        if let Some(room) = room {
            check_room(cx, room).await?;
        }
        let allow = match room {
            Some(room) => PolicyAction::AllowInRoom { person, room, until_us, request: 0, with_history: false },
            None => PolicyAction::AllowContact { pair, until_us, request: ask },
        };
        cx.change_policy(request, &allow).await?;
        Ok(v1::AllowContactResponse {})
    }
}

/// Returns when an approval ends, or 0 for never. The default comes from the policy.
async fn approval_end(cx: &Cx<'_>, person: PersonId, until: Option<prost_types::Timestamp>) -> Result<i64, Fault> {
    if let Some(until_s) = fields::expiry("until", until)? {
        return Ok(until_s.saturating_mul(1_000_000));
    }
    let pair = wire::PairAt { people: vec![bytes(person), bytes(cx.who.person)], at_us: 0 };
    Ok(match i64::from(query_policy(cx, About::Pair(pair)).await?.contact_days) {
        0 => 0,
        // Round to midnight UTC, so that a retry produces the same command.
        days => (cx.edge.clock().now_us().div_euclid(DAY_US) + days + 1) * DAY_US,
    })
}

impl Serve for v1::AskRoomAccessRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        let (request, room) = (fields::request(&self.request_id)?, fields::room(&self.room)?);
        let person = fields::person("person", &self.person)?;
        let reason = fields::paragraph("reason", &self.reason, MAX_REASON_BYTES)?.to_owned();
        // The approver should see only requests that the requester could carry out.
        let view = rooms::view(cx, room).await?.ok_or_else(unexpected_response)?;
        let refusal = match view.role() {
            _ if view.visibility() == v1::Visibility::Direct => Some(Refusal::DirectRoom),
            v1::Role::Owner | v1::Role::Member => None,
            v1::Role::Guest => Some(Refusal::NotAllowed),
            v1::Role::Unspecified => Some(Refusal::NotMember),
        };
        if let Some(refusal) = refusal {
            return Err(Fault::Router(status::from_refusal(refusal)));
        }
        rooms::exists(cx, person).await?;
        let room = Some(RoomAccess { room, with_history: self.with_history });
        let ask = PolicyAction::RequestContact { person, name: person.to_string(), reason, room };
        cx.change_policy(request, &ask).await.map_err(level_too_low_if_unknown)?;
        Ok(v1::AskRoomAccessResponse {})
    }
}

impl Serve for v1::AllowRoomAccessRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        let (id, request) = (fields::request(&self.request_id)?, fields::number("ask", &self.ask)?);
        let (room, person) = (fields::room(&self.room)?, fields::person("person", &self.person)?);
        if request == 0 {
            return Err(Fault::Router(status::from_refusal(Refusal::ContactUnknown)));
        }
        let until_us = approval_end(cx, person, self.until).await?;
        let allow = PolicyAction::AllowInRoom { person, room, until_us, request, with_history: self.with_history };
        cx.change_policy(id, &allow).await.map_err(level_too_low_if_unknown)?;
        Ok(v1::AllowRoomAccessResponse {})
    }
}

/// Refuses a room id that does not exist. An invented id could otherwise smuggle text to the approved user.
async fn check_room(cx: &Cx<'_>, room: RoomId) -> Result<(), Fault> {
    match cx.call_node(Target::Room(room), Call::FindRoom(wire::ReadRoom { room: bytes(room) })).await {
        Ok(Outcome::NextRoom(found)) if found.room.is_empty() => {
            if !cx.who.operator {
                // This read refuses everyone but approvers. Other users must not learn whether the room exists.
                query_policy(cx, About::Contacts(wire::ScanContacts { all: true, after: Vec::new(), limit: 1 }))
                    .await?;
            }

            Err(Fault::Router(status::from_refusal(Refusal::RoomUnknown)))
        }
        Ok(Outcome::NextRoom(_)) => Ok(()),
        Ok(_) => Err(unexpected_response()),
        // A node of an earlier release does not know this call.
        Err(fault) if fault.has_reason(hansard_proto::reason::INVALID_ARGUMENT) => Ok(()),
        Err(fault) => Err(fault),
    }
}

impl Serve for v1::RefuseContactRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        let (request, ask) = (fields::request(&self.request_id)?, fields::number("ask", &self.ask)?);
        cx.change_policy(request, &PolicyAction::RefuseContact(ask)).await?;
        Ok(v1::RefuseContactResponse {})
    }
}

impl Serve for v1::EndContactRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        let (request, person) = (fields::request(&self.request_id)?, fields::person("person", &self.person)?);
        let other = fields::person_or(cx.who.person, "other", &self.other)?;
        cx.change_policy(request, &PolicyAction::EndContact([person, other])).await?;
        Ok(v1::EndContactResponse {})
    }
}
