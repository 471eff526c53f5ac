//! Handles calls about the policy: how it applies to users, and which rooms a draft would split.

use std::{collections::BTreeSet, sync::Arc};

use hansard_domain::{
    PersonId, Refusal, RoomId, ShardId,
    level::SECOND_PEOPLE,
    limits::{MAX_PAGE, MAX_PAGE_BYTES},
    meta::{
        Replay,
        accounts::members_of,
        book::{self, Book, BookRow, ContentRule, Segments},
    },
    read,
};
use hansard_proto::{
    cluster::v1::{self as wire, read_policy::About},
    convert::{self, bytes, id_of_bytes, optional_id_of_bytes},
    rpc::Status,
    status,
};
use hansard_storage::{ShardRows, StoreError};

use super::{
    audit,
    calls::Principal,
    people::{read_meta, replica},
    reply,
};
use crate::{
    error::invalid,
    shard::{ShardHandle, leaving},
    state::Node,
};

/// The maximum number of approvers shown to a user. This is enough to find an approver without revealing the staff
/// list.
const APPROVERS: usize = 10;
/// The maximum number of rooms that one call checks.
const LOOKED_AT: usize = 500;
/// The maximum number of users named in the audit event of an access.
const NAMED: usize = 20;
/// How long a rule is reported after it stopped applying to a user, in microseconds: 30 days, so that a monthly review
/// sees every such rule.
const ENDED_WITHIN_US: i64 = 30 * 24 * 3_600 * 1_000_000;

/// Dispatches a policy query.
pub(super) async fn read_policy(
    node: &Arc<Node>,
    who: Principal,
    wanted: &wire::ReadPolicy,
) -> Result<wire::PolicyView, Status> {
    match wanted.about.as_ref().ok_or_else(|| invalid("the policy query is empty"))? {
        About::Version(version) => book_of(node, who, *version).await,
        About::Pair(pair) => explain(node, who, pair).await,
        About::Contacts(_) | About::Asks(_) => Err(invalid("use `ListContacts` to read contacts")),
        About::RulesOf(person) => {
            only_operators(who)?;
            rules_of(node, id_of_bytes("rules_of", person)?).await
        }
        About::Draft(draft) => {
            only_operators(who)?;
            if draft.is_empty() { ended(node).await } else { ending(node, draft).await }
        }
    }
}

fn only_operators(who: Principal) -> Result<(), Status> {
    if who.operator { Ok(()) } else { Err(status::from_refusal(Refusal::NotOperator)) }
}

/// Returns a version of the policy and its number. Version 0 means the active policy. The caller must be an operator.
pub(super) async fn version(node: &Node, who: Principal, version: u64) -> Result<Option<(u64, BookRow)>, Status> {
    only_operators(who)?;
    let look = move |rows: &ShardRows| match version {
        0 => book::in_force(rows),
        version => Ok(book::book(rows, version)?.map(|row| (version, row))),
    };
    read_meta(node, look).await
}

async fn book_of(node: &Node, who: Principal, wanted: u64) -> Result<wire::PolicyView, Status> {
    let found = version(node, who, wanted).await?;
    Ok(found.map_or_else(wire::PolicyView::default, |(version, row)| wire::PolicyView {
        version,
        book: row.book.as_written().encode().into(),
        since_us: row.since_us,
        ..wire::PolicyView::default()
    }))
}

/// Explains which rule allows or forbids communication between two users. A caller who has a user's id already knows
/// that user, so no visibility filter applies.
async fn explain(node: &Arc<Node>, who: Principal, wanted: &wire::PairAt) -> Result<wire::PolicyView, Status> {
    let people: Vec<PersonId> = wanted.people.iter().map(|id| id_of_bytes("people", id)).collect::<Result<_, _>>()?;
    let pair: [PersonId; 2] = people.try_into().map_err(|_| invalid("exactly two users are required"))?;
    let (at_us, now_us, about_others) = (wanted.at_us, node.member.seams.clock.now_us(), !pair.contains(&who.person));
    if about_others || at_us != 0 {
        only_operators(who)?;
    }
    if about_others {
        let at = if at_us == 0 { String::new() } else { format!(" at {}", convert::timestamp(at_us)) };
        let what = format!("whether {} and {} can communicate{at}", pair[0], pair[1]);
        audit::look_by_role(node, who, "", what).await?;
    }
    let look = move |rows: &ShardRows| match at_us {
        0 => verdict(rows, pair, now_us, who.operator),
        at_us => {
            let Ok(view) = verdict(as_of(rows, at_us)?.rows(), pair, at_us, who.operator);
            Ok(view)
        }
    };
    read_meta(node, look).await
}

fn verdict<R: hansard_domain::Rows>(
    rows: &R,
    pair: [PersonId; 2],
    now_us: i64,
    operator: bool,
) -> Result<wire::PolicyView, R::Error> {
    let Some((version, row)) = book::in_force(rows)? else {
        let meeting = hansard_domain::Meeting::Free as u32;
        return Ok(wire::PolicyView { meeting, ..wire::PolicyView::default() });
    };
    let said = book::may_meet(rows, &row.book, pair, now_us)?;
    let content = match operator {
        true => {
            let [one, other] = [book::standing(rows, &row.book, pair[0])?, book::standing(rows, &row.book, pair[1])?];
            let rules = row.book.chapters().content.iter().filter(|rule| rule.is_between(one, other));
            rules.map(content_rule).collect()
        }
        false => Vec::new(),
    };
    Ok(wire::PolicyView {
        version,
        since_us: row.since_us,
        meeting: said.meeting as u32,
        rule: said.rule.filter(|_| operator).map_or_else(String::new, |rule| rule.name.clone()),
        note: said.rule.map_or_else(String::new, |rule| rule.note.clone()),
        approvers: approvers(rows, &row.book)?.into_iter().map(bytes).collect(),
        contact_days: row.book.chapters().contact_days,
        content,
        ..wire::PolicyView::default()
    })
}

fn content_rule(rule: &ContentRule) -> wire::ContentRuleView {
    let (name, answer, note) = (rule.name.clone(), rule.answer.name().to_owned(), rule.note.clone());
    wire::ContentRuleView { name, answer, note }
}

/// Returns up to `MAX_APPROVERS` of the users who can approve contacts.
fn approvers<R: hansard_domain::Rows>(rows: &R, book: &Book) -> Result<Vec<PersonId>, R::Error> {
    let mut people = Vec::new();
    for segment in book.chapters().approvers.named().map(|segment| &book.chapters().segments[segment]) {
        people.extend(&segment.people);
        for group in &segment.groups {
            let left = APPROVERS.saturating_sub(people.len());
            if left > 0 {
                let members = members_of(rows, *group, None, left)?;
                people.extend(members.items.into_iter().map(PersonId::from_bytes));
            }
        }
    }
    people.truncate(APPROVERS);
    Ok(people)
}

/// Lists the active rules that apply to a user.
async fn rules_of(node: &Arc<Node>, person: PersonId) -> Result<wire::PolicyView, Status> {
    let look = move |rows: &ShardRows| {
        let Some((_, row)) = book::in_force(rows)? else { return Ok(Vec::new()) };
        let standing = book::standing(rows, &row.book, person)?;
        Ok(row.book.speaks_of(standing).into_iter().map(str::to_owned).collect())
    };
    let rules = replica(node)?.read(look).await.map_err(reply::reading)?;
    Ok(wire::PolicyView { rules, ..wire::PolicyView::default() })
}

/// Lists the rules that would stop applying to users under a draft, and the rules that would hold messages that no
/// reviewer could release.
async fn ending(node: &Arc<Node>, draft: &[u8]) -> Result<wire::PolicyView, Status> {
    let draft = Book::decode(draft).map_err(|error| invalid(error.to_string()))?;
    let now_us = node.member.seams.clock.now_us();
    let look = move |rows: &ShardRows| {
        let ending = match book::in_force(rows)? {
            Some((_, row)) => book::ending(rows, &row.book, &draft)?,
            None => Vec::new(),
        };
        Ok((ending, book::unreviewed(rows, &draft, now_us)?))
    };
    let (ending, unreviewed) = replica(node)?.read(look).await.map_err(reply::reading)?;
    Ok(wire::PolicyView { ending: shown(ending), unreviewed: shown(unreviewed), ..wire::PolicyView::default() })
}

/// Lists the active rules that recently stopped applying to users because their groups or zones changed.
async fn ended(node: &Arc<Node>) -> Result<wire::PolicyView, Status> {
    let from_us = node.member.seams.clock.now_us() - ENDED_WITHIN_US;
    let look = move |rows: &ShardRows| match book::in_force(rows)? {
        Some((_, row)) => book::ended(rows, as_of(rows, from_us.max(row.since_us))?.rows(), &row.book),
        None => Ok(Vec::new()),
    };
    let ended = replica(node)?.read(look).await.map_err(reply::reading)?;
    Ok(wire::PolicyView { ending: shown(ended), ..wire::PolicyView::default() })
}

fn shown(rules: Vec<book::EndingRule>) -> Vec<wire::EndingRule> {
    let rule = |book::EndingRule { rule, people, some }| wire::EndingRule {
        rule,
        people,
        some: some.into_iter().map(bytes).collect(),
    };
    rules.into_iter().map(rule).collect()
}

/// Rebuilds the state of `meta` at `at_us` by replaying its audit log.
fn as_of(rows: &ShardRows, at_us: i64) -> Result<Replay, StoreError> {
    let (mut then, mut next) = (Replay::default(), 0);
    loop {
        let entries = read::record(rows, ShardId::META, next, MAX_PAGE, MAX_PAGE_BYTES)?;
        next += entries.len() as u64;
        let told = entries.iter().take_while(|entry| entry.header.time_us <= at_us);
        if told.map(|entry| then.take(entry)).count() < entries.len() || entries.is_empty() {
            return Ok(then);
        }
    }
}

/// Lists the rooms of a shard from which a draft policy would remove members.
pub(super) async fn check_rooms(
    node: &Arc<Node>,
    shard: &ShardHandle,
    who: Principal,
    wanted: &wire::CheckRooms,
) -> Result<wire::SplitRooms, Status> {
    only_operators(who)?;
    let draft = Book::decode(&wanted.book).map_err(|error| invalid(error.to_string()))?;
    let level = node.member.view().map_or(0, |view| view.level());
    let draft = if level >= SECOND_PEOPLE { draft.with_contacts_in_rooms() } else { draft };
    let after: Option<RoomId> = optional_id_of_bytes("after", &wanted.after)?;
    let (rules, now_us) = (node.member.host.rules().clone(), node.member.seams.clock.now_us());
    let look = move |rows: &ShardRows| {
        let rooms = read::room_ids(rows, None, after, LOOKED_AT)?;
        let Some(meta) = rules.meta()? else { return Ok((Vec::new(), rooms)) };
        let standings = |people: &[PersonId]| -> Result<Vec<Segments>, StoreError> {
            people.iter().map(|person| book::standing(&meta, &draft, *person)).collect()
        };
        let mut split = Vec::new();
        for room in &rooms.items {
            let may_talk = |pair| book::may_share(&meta, &draft, *room, pair, now_us);
            let leaving = leaving(rows, &draft, *room, standings, may_talk)?;
            if let Some(first) = leaving.first() {
                let view = read::room_view(rows, *first, *room)?.ok();
                split.push(wire::SplitRoom {
                    room: bytes(*room),
                    name: view.as_ref().map_or_else(String::new, |view| view.name.clone()),
                    members: view.map_or(0, |view| view.members),
                    leaving: leaving.into_iter().map(bytes).collect(),
                });
            }
        }
        Ok((split, rooms))
    };
    let (split, rooms) = shard.read(look).await.map_err(reply::reading)?;
    // Record which users the response reveals before returning it.
    let what = format!("conversations that a policy would split{}", whom(&split));
    audit::look_by_role(node, who, "", what).await?;
    let last = rooms.items.last().map(|room| bytes(*room)).unwrap_or_default();
    Ok(wire::SplitRooms { rooms: split, last, more: rooms.more })
}

/// Describes the users who would be removed from rooms, for the audit event of the access.
fn whom(split: &[wire::SplitRoom]) -> String {
    let people: BTreeSet<String> = split
        .iter()
        .flat_map(|room| &room.leaving)
        .filter_map(|id| PersonId::from_slice(id).ok())
        .map(|id| id.to_string())
        .collect();
    match people.len() {
        0 => String::new(),
        1..=NAMED => format!(", removing {}", people.into_iter().collect::<Vec<_>>().join(", ")),
        more => {
            let first: Vec<String> = people.into_iter().take(NAMED).collect();
            format!(", removing {} and {} more", first.join(", "), more - NAMED)
        }
    }
}
