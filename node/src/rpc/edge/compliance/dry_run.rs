//! Dry-runs a policy against recent messages, using the rooms' current members. A rule's match count reveals message
//! content, so a dry run is an audited access, and counts only messages within the caller's scopes.

use std::{collections::BTreeMap, sync::Arc};

use bytes::Bytes;
use hansard_domain::level::TWO_PERSON_RULE;
use hansard_domain::limits::MAX_PAGE;
use hansard_domain::meta::compliance::audit::{AuditAction, Grant, ResolvedExtent};
use hansard_domain::meta::compliance::policy::{self, ContentAction, Policy, Segments};
use hansard_domain::read::audit::ConversationRequest;
use hansard_domain::read::{self, RoomView};
use hansard_domain::{Content, Entry, Kind, PersonId, RequestId, RoomId};
use hansard_policy::rules::Screen;
use hansard_proto::{
    cluster::v1 as wire,
    convert::{bytes, optional_id_of_bytes},
    rpc::Status,
};
use hansard_storage::{ShardRows, StoreError};

use super::audit;
use crate::{
    error::invalid,
    rpc::{caller::Principal, replicas::replica, reply, scopes},
    shard::{ShardHandle, excluded_members},
    state::Node,
};

const DAY_US: i64 = 86_400 * 1_000_000;
const MAX_ROOMS: usize = 200;
/// The maximum number of entries checked per room, newest first. A call also stops after the room in which its total
/// reaches this number.
const MAX_ENTRIES: usize = 20_000;
/// The size of the first page read from a room. It is small because, in most rooms, even these entries reach back
/// before the requested period.
const FIRST_PAGE_ENTRIES: usize = 20;

/// The state of a dry run in one shard.
struct DryRun<'a> {
    rows: &'a ShardRows,
    meta: &'a ShardRows,
    policy: &'a Policy,
    screen: Option<&'a Screen>,
    reaches: &'a [ResolvedExtent],
    from_us: i64,
    now_us: i64,
    entries: usize,
    /// For each content rule, by name: its action and the number of messages that it would have matched.
    matches: BTreeMap<String, (ContentAction, u64)>,
    found: wire::Rehearsal,
}

pub(crate) async fn run(
    node: &Arc<Node>,
    shard: &ShardHandle,
    caller: Principal,
    params: &wire::RehearseRooms,
) -> Result<wire::Rehearsal, Status> {
    caller.require_operator_unrecorded()?;
    let policy = Policy::decode(&params.book).map_err(|error| invalid(error.to_string()))?;
    let level = node.member.view().map_or(0, |view| view.level());
    let policy = if level >= TWO_PERSON_RULE { policy.with_contacts_in_rooms() } else { policy };
    let screen = Screen::new(&policy).map_err(|error| invalid(error.to_string()))?;
    let after: Option<RoomId> = optional_id_of_bytes("after", &params.after)?;
    let (now_us, days) = (node.member.seams.clock.now_us(), params.days);
    let (case, reason) = (params.case.clone(), params.reason.clone());
    // Calls to all shards within a minute share one audit event. A different policy gets its own event. So does a call
    // with a new scope, which would otherwise get the previous call's refusal.
    let scopes = scopes::known_reaches(node, caller.person, &case, now_us, Grant::Reading).await?.len() as u64;
    let description = format!("policy dry run on the last {days} days");
    // The id covers the description, so releases that word it differently do not reuse each other's ids.
    let fingerprint =
        [case.as_bytes(), reason.as_bytes(), description.as_bytes(), &scopes.to_be_bytes(), &params.book].join(&0);
    let (request, access) = (
        RequestId::derive_minute(now_us, &fingerprint),
        AuditAction::Access { case, reason, room: None, details: description },
    );
    let recorded_us = audit::commit(node, caller, request, access).await?;
    scopes::catch_up(&replica(node)?, recorded_us).await?;
    // A scope may have expired since the audit event was recorded.
    let reaches =
        scopes::known_reaches(node, caller.person, &params.case, now_us.max(recorded_us), Grant::Reading).await?;
    let (rules, from_us) = (node.member.host.rules().clone(), now_us.saturating_sub(i64::from(days) * DAY_US));
    let query = move |rows: &ShardRows| {
        let Some(meta) = rules.meta()? else { return Ok(wire::Rehearsal::default()) };
        let (policy, screen, reaches) = (&policy, screen.as_ref(), &reaches[..]);
        let (entries, matches, found) = Default::default();
        DryRun { rows, meta: &meta, policy, screen, reaches, from_us, now_us, entries, matches, found }.rooms(after)
    };
    shard.read(query).await.map_err(reply::reading)
}

impl DryRun<'_> {
    fn rooms(mut self, after: Option<RoomId>) -> Result<wire::Rehearsal, StoreError> {
        let (rooms, mut next) = read::audit::rooms(self.rows, self.reaches, after, MAX_ROOMS)?;
        for (room, _) in rooms {
            let id = room.room;
            self.room(room)?;
            if self.entries >= MAX_ENTRIES {
                next = Some(id);
                break;
            }
        }
        let rule = |(name, (action, messages)): (String, (ContentAction, u64))| wire::RehearsedRule {
            name,
            answer: action.name().to_owned(),
            messages,
        };
        let rules = self.matches.into_iter().map(rule).collect();
        Ok(wire::Rehearsal { rules, next: next.map_or_else(Bytes::new, bytes), ..self.found })
    }

    fn room(&mut self, RoomView { room, name, members, .. }: RoomView) -> Result<(), StoreError> {
        let (mut writers, mut matches) = (BTreeMap::<PersonId, u64>::new(), Vec::new());
        let screen = self.screen;
        self.visit(room, |entry| {
            if entry.kind.is_message() {
                *writers.entry(entry.actor).or_default() += 1;
            }
            if let Some(screen) = screen {
                let rules = screen.find(&Content::decode(&entry.content).unwrap_or_default());
                matches.extend(rules.into_iter().map(|rule| (entry.actor, rule)));
            }
        })?;
        if let Some(screen) = screen.filter(|_| !matches.is_empty()) {
            let present: Vec<PersonId> =
                read::current_members(self.rows, room)?.iter().map(|member| member.person).collect();
            let readers = self.standings(&present)?.into_iter().fold(Segments::NONE, Segments::union);
            for (writer, rule) in matches {
                if let Some(found) =
                    screen.evaluate(&[rule], policy::segments_of(self.meta, self.policy, writer)?, readers)
                {
                    self.matches.entry(found.rules).or_insert((found.action, 0)).1 += 1;
                }
            }
        }
        let all: u64 = writers.values().sum();
        self.found.messages += all;
        if all == 0 {
            return Ok(());
        }
        let may_share_room = |pair| policy::may_share(self.meta, self.policy, room, pair, self.now_us);
        let leaving = excluded_members(self.rows, self.policy, room, |people| self.standings(people), may_share_room)?;
        if !leaving.is_empty() {
            let stopped = leaving.iter().filter_map(|person| writers.get(person)).sum();
            let leaving = leaving.into_iter().map(bytes).collect();
            let room = Some(wire::SplitRoom { room: bytes(room), name, members, leaving });
            self.found.rooms.push(wire::RehearsedRoom { room, stopped, unread: all - stopped });
        }
        Ok(())
    }

    /// Visits the messages and edits in the requested period that the scopes cover, with their original content.
    fn visit(&mut self, room: RoomId, mut visit: impl FnMut(&Entry)) -> Result<(), StoreError> {
        let mut request = ConversationRequest {
            after: 0,
            before: u64::MAX,
            limit: FIRST_PAGE_ENTRIES,
            at_us: i64::MAX,
            as_written: true,
        };
        let max_entries = self.entries + MAX_ENTRIES;
        while self.entries < max_entries {
            let Ok(page) = read::audit::conversation(self.rows, room, self.reaches, &request)? else { return Ok(()) };
            let entries = || page.entries.iter().map(|(entry, _)| entry);
            let is_written = |entry: &&Entry| entry.kind.is_message() || entry.kind == Kind::Edit;
            entries().filter(|entry| entry.time_us >= self.from_us).filter(is_written).for_each(&mut visit);
            self.entries += request.limit.min((page.to - page.from) as usize + 1);
            if page.from <= 1 || entries().any(|entry| entry.time_us < self.from_us) {
                return Ok(());
            }
            (request.before, request.limit) = (page.from, MAX_PAGE);
        }
        self.found.is_partial = true;
        Ok(())
    }

    fn standings(&self, people: &[PersonId]) -> Result<Vec<Segments>, StoreError> {
        people.iter().map(|person| policy::segments_of(self.meta, self.policy, *person)).collect()
    }
}
