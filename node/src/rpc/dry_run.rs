//! Dry-runs a policy against recent messages, using the rooms' current members. A rule's match count reveals message
//! content, so a dry run is an audited access, and counts only messages within the caller's scopes.

use std::{collections::BTreeMap, sync::Arc};

use bytes::Bytes;
use hansard_domain::{
    Content, Entry, Kind, PersonId, Refusal, RequestId, RoomId,
    level::SECOND_PEOPLE,
    limits::MAX_PAGE,
    meta::{
        accounts::audit::{AuditAction, Grant, Reach},
        book::{self, Book, ContentAction, Segments},
    },
    read::{self, RoomView, audit::TalkRequest},
};
use hansard_policy::book::Screen;
use hansard_proto::{
    cluster::v1 as wire,
    convert::{bytes, optional_id_of_bytes},
    rpc::Status,
    status,
};
use hansard_storage::{ShardRows, StoreError};

use super::{audit, audit_search, calls::Principal, people::replica, reply};
use crate::{
    error::invalid,
    shard::{ShardHandle, leaving},
    state::Node,
};

const DAY_US: i64 = 86_400 * 1_000_000;
/// The maximum number of rooms that one call checks.
const ROOMS: usize = 200;
/// The maximum number of entries checked per room, newest first. A call also stops after the room in which its total
/// reaches this number.
const ENTRIES: usize = 20_000;
/// The size of the first page read from a room. It is small because, in most rooms, even these entries reach back
/// before the requested period.
const FIRST_ENTRIES: usize = 20;

/// The state of a dry run in one shard.
struct Rehearsal<'a> {
    rows: &'a ShardRows,
    meta: &'a ShardRows,
    book: &'a Book,
    screen: Option<&'a Screen>,
    reaches: &'a [Reach],
    from_us: i64,
    now_us: i64,
    entries: usize,
    /// For each content rule, by name: its action and the number of messages that it would have matched.
    finds: BTreeMap<String, (ContentAction, u64)>,
    found: wire::Rehearsal,
}

/// Dry-runs a policy in one shard.
pub(super) async fn run(
    node: &Arc<Node>,
    shard: &ShardHandle,
    who: Principal,
    wanted: &wire::RehearseRooms,
) -> Result<wire::Rehearsal, Status> {
    if !who.operator {
        return Err(status::from_refusal(Refusal::NotOperator));
    }
    let book = Book::decode(&wanted.book).map_err(|error| invalid(error.to_string()))?;
    let level = node.member.view().map_or(0, |view| view.level());
    let book = if level >= SECOND_PEOPLE { book.with_contacts_in_rooms() } else { book };
    let screen = Screen::new(&book).map_err(|error| invalid(error.to_string()))?;
    let after: Option<RoomId> = optional_id_of_bytes("after", &wanted.after)?;
    let (now_us, days) = (node.member.seams.clock.now_us(), wanted.days);
    let (case, reason) = (wanted.case.clone(), wanted.reason.clone());
    // Calls to all shards within a minute share one audit event. A different policy gets its own event. So does a call
    // with a new scope, which would otherwise get the previous call's refusal.
    let scopes = audit_search::known_reaches(node, who.person, &case, now_us, Grant::Reading).await?.len() as u64;
    let what = format!("policy dry run on the last {days} days");
    // The id covers the description, so releases that word it differently do not reuse each other's ids.
    let asked = [case.as_bytes(), reason.as_bytes(), what.as_bytes(), &scopes.to_be_bytes(), &wanted.book].join(&0);
    let (request, look) =
        (RequestId::derive_minute(now_us, &asked), AuditAction::Look { case, reason, room: None, what });
    let looked_us = audit::commit(node, who, request, look).await?;
    audit::catch_up(&replica(node)?, looked_us).await?;
    // A scope may have expired since the audit event was recorded.
    let reaches =
        audit_search::known_reaches(node, who.person, &wanted.case, now_us.max(looked_us), Grant::Reading).await?;
    let (rules, from_us) = (node.member.host.rules().clone(), now_us.saturating_sub(i64::from(days) * DAY_US));
    let look = move |rows: &ShardRows| {
        let Some(meta) = rules.meta()? else { return Ok(wire::Rehearsal::default()) };
        let (book, screen, reaches) = (&book, screen.as_ref(), &reaches[..]);
        let (entries, finds, found) = Default::default();
        Rehearsal { rows, meta: &meta, book, screen, reaches, from_us, now_us, entries, finds, found }.rooms(after)
    };
    shard.read(look).await.map_err(reply::reading)
}

impl Rehearsal<'_> {
    fn rooms(mut self, after: Option<RoomId>) -> Result<wire::Rehearsal, StoreError> {
        let (rooms, mut next) = read::audit::rooms(self.rows, self.reaches, after, ROOMS)?;
        for (room, _) in rooms {
            let id = room.room;
            self.room(room)?;
            if self.entries >= ENTRIES {
                next = Some(id);
                break;
            }
        }
        let rule = |(name, (answer, messages)): (String, (ContentAction, u64))| wire::RehearsedRule {
            name,
            answer: answer.name().to_owned(),
            messages,
        };
        let rules = self.finds.into_iter().map(rule).collect();
        Ok(wire::Rehearsal { rules, next: next.map_or_else(Bytes::new, bytes), ..self.found })
    }

    fn room(&mut self, RoomView { room, name, members, .. }: RoomView) -> Result<(), StoreError> {
        let (mut writers, mut finds) = (BTreeMap::<PersonId, u64>::new(), Vec::new());
        let screen = self.screen;
        self.visit(room, |entry| {
            if entry.kind.is_message() {
                *writers.entry(entry.actor).or_default() += 1;
            }
            if let Some(screen) = screen {
                let rules = screen.find(&Content::decode(&entry.content).unwrap_or_default());
                finds.extend(rules.into_iter().map(|rule| (entry.actor, rule)));
            }
        })?;
        if let Some(screen) = screen.filter(|_| !finds.is_empty()) {
            let present: Vec<PersonId> = read::present(self.rows, room)?.iter().map(|member| member.person).collect();
            let readers = self.standings(&present)?.into_iter().fold(Segments::NONE, Segments::and);
            for (writer, rule) in finds {
                if let Some(found) = screen.judge(&[rule], book::standing(self.meta, self.book, writer)?, readers) {
                    self.finds.entry(found.rules).or_insert((found.answer, 0)).1 += 1;
                }
            }
        }
        let all: u64 = writers.values().sum();
        self.found.messages += all;
        if all == 0 {
            return Ok(());
        }
        let may_talk = |pair| book::may_share(self.meta, self.book, room, pair, self.now_us);
        let leaving = leaving(self.rows, self.book, room, |people| self.standings(people), may_talk)?;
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
        let mut request =
            TalkRequest { after: 0, before: u64::MAX, limit: FIRST_ENTRIES, at_us: i64::MAX, as_written: true };
        let most = self.entries + ENTRIES;
        while self.entries < most {
            let Ok(page) = read::audit::talk(self.rows, room, self.reaches, &request)? else { return Ok(()) };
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
        people.iter().map(|person| book::standing(self.meta, self.book, *person)).collect()
    }
}
