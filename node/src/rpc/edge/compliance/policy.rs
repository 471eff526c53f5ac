//! Handles calls about the policy: how it applies to users, and which rooms and webhooks a draft would affect.

use std::{collections::BTreeSet, sync::Arc};

use hansard_domain::level::TWO_PERSON_RULE;
use hansard_domain::limits::{MAX_PAGE, MAX_PAGE_BYTES};
use hansard_domain::meta::Replay;
use hansard_domain::meta::compliance::policy::{self, ContentRule, Policy, PolicyRow, Segments};
use hansard_domain::meta::identity::members_of;
use hansard_domain::{PersonId, RoomId, ShardId, read};
use hansard_policy::rules::hook_target;
use hansard_proto::{
    cluster::v1::{self as wire, read_policy::About},
    convert::{self, bytes, id_of_bytes, optional_id_of_bytes},
    rpc::Status,
};
use hansard_storage::{ShardRows, StoreError};

use super::audit;
use crate::{
    error::invalid,
    rpc::{
        caller::Principal,
        replicas::{read_meta, replica},
        reply,
    },
    shard::{ShardHandle, excluded_members},
    state::Node,
};

/// The maximum number of approvers shown to a user. This is enough to find an approver without revealing the staff
/// list.
const MAX_APPROVERS: usize = 10;
const MAX_ROOMS_PER_CALL: usize = 500;
/// A call ends after the room in which it has found this many blocked webhooks, which bounds the response's size.
const MAX_BLOCKED_HOOKS: usize = 200;
/// The maximum number of users named in the audit event of an access.
const MAX_NAMED_PEOPLE: usize = 20;
/// How long a rule is reported after it stopped applying to a user, in microseconds: 30 days, so that a monthly review
/// sees every such rule.
const ENDED_WITHIN_US: i64 = 30 * 24 * 3_600 * 1_000_000;

pub(crate) async fn read_policy(
    node: &Arc<Node>,
    caller: Principal,
    params: &wire::ReadPolicy,
) -> Result<wire::PolicyView, Status> {
    match params.about.as_ref().ok_or_else(|| invalid("the policy query is empty"))? {
        About::Version(version) => policy_view(node, caller, *version).await,
        About::Pair(pair) => explain(node, caller, pair).await,
        About::Contacts(_) | About::Asks(_) => Err(invalid("use `ListContacts` to read contacts")),
        About::RulesOf(person) => {
            caller.require_operator_unrecorded()?;
            rules_of(node, id_of_bytes("rules_of", person)?).await
        }
        About::Draft(draft) => {
            caller.require_operator_unrecorded()?;
            if draft.is_empty() { ended(node).await } else { ending(node, draft).await }
        }
    }
}

/// Returns a version of the policy and its number. Version 0 means the active policy. The caller must be an operator.
pub(crate) async fn version(node: &Node, caller: Principal, version: u64) -> Result<Option<(u64, PolicyRow)>, Status> {
    caller.require_operator_unrecorded()?;
    let query = move |rows: &ShardRows| match version {
        0 => policy::active_policy(rows),
        version => Ok(policy::policy(rows, version)?.map(|row| (version, row))),
    };
    read_meta(node, query).await
}

async fn policy_view(node: &Node, caller: Principal, number: u64) -> Result<wire::PolicyView, Status> {
    let found = version(node, caller, number).await?;
    Ok(found.map_or_else(wire::PolicyView::default, |(version, row)| wire::PolicyView {
        version,
        book: row.policy.as_written().encode().into(),
        since_us: row.since_us,
        ..wire::PolicyView::default()
    }))
}

/// Explains which rule allows or forbids communication between two users. A caller who has a user's id already knows
/// that user, so no visibility filter applies.
async fn explain(node: &Arc<Node>, caller: Principal, params: &wire::PairAt) -> Result<wire::PolicyView, Status> {
    let people: Vec<PersonId> = params.people.iter().map(|id| id_of_bytes("people", id)).collect::<Result<_, _>>()?;
    let pair: [PersonId; 2] = people.try_into().map_err(|_| invalid("exactly two users are required"))?;
    let (at_us, now_us, about_others) =
        (params.at_us, node.member.seams.clock.now_us(), !pair.contains(&caller.person));
    if about_others || at_us != 0 {
        caller.require_operator_unrecorded()?;
    }
    if about_others {
        let at = if at_us == 0 { String::new() } else { format!(" at {}", convert::timestamp(at_us)) };
        let description = format!("whether {} and {} can communicate{at}", pair[0], pair[1]);
        audit::record_access_by_role(node, caller, "", description).await?;
    }
    let query = move |rows: &ShardRows| match at_us {
        0 => verdict(rows, pair, now_us, caller.operator),
        at_us => {
            let Ok(view) = verdict(as_of(rows, at_us)?.rows(), pair, at_us, caller.operator);
            Ok(view)
        }
    };
    read_meta(node, query).await
}

fn verdict<R: hansard_domain::Rows>(
    rows: &R,
    pair: [PersonId; 2],
    now_us: i64,
    operator: bool,
) -> Result<wire::PolicyView, R::Error> {
    let Some((version, row)) = policy::active_policy(rows)? else {
        let meeting = hansard_domain::Meeting::Free as u32;
        return Ok(wire::PolicyView { meeting, ..wire::PolicyView::default() });
    };
    let decision = policy::may_meet(rows, &row.policy, pair, now_us)?;
    let content = match operator {
        true => {
            let [one, other] =
                [policy::segments_of(rows, &row.policy, pair[0])?, policy::segments_of(rows, &row.policy, pair[1])?];
            let rules = row.policy.spec().content.iter().filter(|rule| rule.is_between(one, other));
            rules.map(content_rule).collect()
        }
        false => Vec::new(),
    };
    Ok(wire::PolicyView {
        version,
        since_us: row.since_us,
        meeting: decision.meeting as u32,
        rule: decision.rule.filter(|_| operator).map_or_else(String::new, |rule| rule.name.clone()),
        note: decision.rule.map_or_else(String::new, |rule| rule.note.clone()),
        approvers: approvers(rows, &row.policy)?.into_iter().map(bytes).collect(),
        contact_days: row.policy.spec().contact_days,
        content,
        ..wire::PolicyView::default()
    })
}

fn content_rule(rule: &ContentRule) -> wire::ContentRuleView {
    let (name, answer, note) = (rule.name.clone(), rule.action.name().to_owned(), rule.note.clone());
    wire::ContentRuleView { name, answer, note }
}

fn approvers<R: hansard_domain::Rows>(rows: &R, book: &Policy) -> Result<Vec<PersonId>, R::Error> {
    let mut people = Vec::new();
    for segment in book.spec().approvers.named().map(|segment| &book.spec().segments[segment]) {
        people.extend(&segment.people);
        for group in &segment.groups {
            let remaining = MAX_APPROVERS.saturating_sub(people.len());
            if remaining > 0 {
                let members = members_of(rows, *group, None, remaining)?;
                people.extend(members.items.into_iter().map(PersonId::from_bytes));
            }
        }
    }
    people.truncate(MAX_APPROVERS);
    Ok(people)
}

/// Lists the active rules that apply to a user.
async fn rules_of(node: &Arc<Node>, person: PersonId) -> Result<wire::PolicyView, Status> {
    let query = move |rows: &ShardRows| {
        let Some((_, row)) = policy::active_policy(rows)? else { return Ok(Vec::new()) };
        let standing = policy::segments_of(rows, &row.policy, person)?;
        Ok(row.policy.rules_for(standing).into_iter().map(str::to_owned).collect())
    };
    let rules = replica(node)?.read(query).await.map_err(reply::reading)?;
    Ok(wire::PolicyView { rules, ..wire::PolicyView::default() })
}

/// Lists the rules that would stop applying to users under a draft, and the rules that would hold messages that no
/// reviewer could release.
async fn ending(node: &Arc<Node>, draft: &[u8]) -> Result<wire::PolicyView, Status> {
    let draft = Policy::decode(draft).map_err(|error| invalid(error.to_string()))?;
    let now_us = node.member.seams.clock.now_us();
    let query = move |rows: &ShardRows| {
        let ending = match policy::active_policy(rows)? {
            Some((_, row)) => policy::rules_lost_by_policy_change(rows, &row.policy, &draft)?,
            None => Vec::new(),
        };
        Ok((ending, policy::unreviewed(rows, &draft, now_us)?))
    };
    let (ending, unreviewed) = replica(node)?.read(query).await.map_err(reply::reading)?;
    Ok(wire::PolicyView {
        ending: rules_to_wire(ending),
        unreviewed: rules_to_wire(unreviewed),
        ..wire::PolicyView::default()
    })
}

/// Lists the active rules that recently stopped applying to users because their groups or zones changed.
async fn ended(node: &Arc<Node>) -> Result<wire::PolicyView, Status> {
    let from_us = node.member.seams.clock.now_us() - ENDED_WITHIN_US;
    let query = move |rows: &ShardRows| match policy::active_policy(rows)? {
        Some((_, row)) => policy::rules_lost_since(rows, as_of(rows, from_us.max(row.since_us))?.rows(), &row.policy),
        None => Ok(Vec::new()),
    };
    let ended = replica(node)?.read(query).await.map_err(reply::reading)?;
    Ok(wire::PolicyView { ending: rules_to_wire(ended), ..wire::PolicyView::default() })
}

fn rules_to_wire(rules: Vec<policy::CoverageGap>) -> Vec<wire::EndingRule> {
    let rule = |policy::CoverageGap { rule, people, examples: some }| wire::EndingRule {
        rule,
        people,
        some: some.into_iter().map(bytes).collect(),
    };
    rules.into_iter().map(rule).collect()
}

/// Rebuilds the state of `meta` at `at_us` by replaying its audit log.
fn as_of(rows: &ShardRows, at_us: i64) -> Result<Replay, StoreError> {
    let (mut replay, mut next) = (Replay::default(), 0);
    loop {
        let entries = read::record(rows, ShardId::META, next, MAX_PAGE, MAX_PAGE_BYTES)?;
        next += entries.len() as u64;
        let earlier = entries.iter().take_while(|entry| entry.header.time_us <= at_us);
        if earlier.map(|entry| replay.apply_entry(entry)).count() < entries.len() || entries.is_empty() {
            return Ok(replay);
        }
    }
}

/// Lists the rooms of a shard from which a draft policy would remove members, and the webhooks that it would block.
pub(crate) async fn check_rooms(
    node: &Arc<Node>,
    shard: &ShardHandle,
    caller: Principal,
    params: &wire::CheckRooms,
) -> Result<wire::SplitRooms, Status> {
    caller.require_operator_unrecorded()?;
    let draft = Policy::decode(&params.book).map_err(|error| invalid(error.to_string()))?;
    let level = node.member.view().map_or(0, |view| view.level());
    let draft = if level >= TWO_PERSON_RULE { draft.with_contacts_in_rooms() } else { draft };
    let after: Option<RoomId> = optional_id_of_bytes("after", &params.after)?;
    let (rules, now_us) = (node.member.host.rules().clone(), node.member.seams.clock.now_us());
    let query = move |rows: &ShardRows| {
        let rooms = read::room_ids(rows, None, after, MAX_ROOMS_PER_CALL)?;
        let last = rooms.items.last().map(|room| bytes(*room)).unwrap_or_default();
        let mut page = wire::SplitRooms { last, more: rooms.more, ..Default::default() };
        let Some(meta) = rules.meta()? else { return Ok(page) };
        let standings = |people: &[PersonId]| -> Result<Vec<Segments>, StoreError> {
            people.iter().map(|person| policy::segments_of(&meta, &draft, *person)).collect()
        };
        let active = rules.policy();
        for room in &rooms.items {
            let may_share_room = |pair| policy::may_share(&meta, &draft, *room, pair, now_us);
            let leaving = excluded_members(rows, &draft, *room, standings, may_share_room)?;
            if let Some(first) = leaving.first() {
                let view = read::room_view(rows, *first, *room)?.ok();
                page.rooms.push(wire::SplitRoom {
                    room: bytes(*room),
                    name: view.as_ref().map_or_else(String::new, |view| view.name.clone()),
                    members: view.map_or(0, |view| view.members),
                    leaving: leaving.into_iter().map(bytes).collect(),
                });
            }
            page.blocked_hooks.extend(blocked_hooks(rows, *room, &draft, active.as_deref())?);
            if page.blocked_hooks.len() >= MAX_BLOCKED_HOOKS {
                return Ok(wire::SplitRooms { last: bytes(*room), more: true, ..page });
            }
        }
        Ok(page)
    };
    let page = shard.read(query).await.map_err(reply::reading)?;
    // Record which users the response reveals before returning it.
    let description = format!("conversations that a policy would split{}", describe_removed(&page.rooms));
    audit::record_access_by_role(node, caller, "", description).await?;
    Ok(page)
}

/// Returns a room's webhooks whose targets `draft` does not allow. It omits a URL's path, which often has a secret.
fn blocked_hooks(
    rows: &ShardRows,
    room: RoomId,
    draft: &Policy,
    active: Option<&Policy>,
) -> Result<Vec<wire::BlockedHook>, StoreError> {
    let mut blocked = Vec::new();
    for hook in read::hooks::all_in(rows, room)? {
        if let Some(url) = hook.target().filter(|url| hook_target(Some(draft), url).is_err())
            && read::hooks::has_access(rows, &hook)?
        {
            blocked.push(wire::BlockedHook {
                hook: bytes(hook.id),
                room: bytes(room),
                origin: format!("{}://{}", if url.is_tls() { "https" } else { "http" }, url.authority()),
                already_blocked: hook_target(active, &url).is_err(),
            });
        }
    }
    Ok(blocked)
}

/// Describes the users who would be removed from rooms, for the audit event of the access.
fn describe_removed(split: &[wire::SplitRoom]) -> String {
    let people: BTreeSet<String> = split
        .iter()
        .flat_map(|room| &room.leaving)
        .filter_map(|id| PersonId::from_slice(id).ok())
        .map(|id| id.to_string())
        .collect();
    match people.len() {
        0 => String::new(),
        1..=MAX_NAMED_PEOPLE => format!(", removing {}", people.into_iter().collect::<Vec<_>>().join(", ")),
        more => {
            let first: Vec<String> = people.into_iter().take(MAX_NAMED_PEOPLE).collect();
            format!(", removing {} and {} more", first.join(", "), more - MAX_NAMED_PEOPLE)
        }
    }
}
