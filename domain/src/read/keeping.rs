//! Decides what is due for erasure and what holds protect. The proposer runs this, and its command names the holds that
//! it went by.

use std::collections::BTreeMap;

use bytes::Bytes;

use super::audit::{Views, is_held, versions, views};
use super::labels;
use crate::audit_log::event::EventRow;
use crate::base::ids::{PersonId, RequestId, RoomId};
use crate::base::kind::Kind;
use crate::crypto::sealed::Body;
use crate::level::GOVERNED_CONTENT;
use crate::limits::MAX_GONE;
use crate::lookup::events;
use crate::lookup::listing::{Listing, ids_after};
use crate::meta::accounts::audit::{self, Reach};
use crate::model::content::Content;
use crate::store::rows::{Rows, Table};

/// Entries that one look for what is due visits, at most.
const VISITED: usize = 20_000;

/// The revision of the holds that a shard heeds.
pub fn heeded_holds<R: Rows>(rows: &R) -> Result<u64, R::Error> {
    audit::heeded(rows)
}

/// A row of a shard that is another one after each erasure: who has it as it was before has also what was erased since.
pub fn erasures<R: Rows>(rows: &R) -> Result<Option<Bytes>, R::Error> {
    audit::erasures(rows)
}

/// Whether requests of read marks are left that nobody needs any more.
pub fn has_marks_to_forget<R: Rows>(rows: &R) -> Result<bool, R::Error> {
    Ok(rows.get(Table::Keeping, &audit::marks_key())?.is_none_or(|next| !next.is_empty()))
}

/// Rooms of this shard above `after`.
pub fn rooms<R: Rows>(rows: &R, after: Option<RoomId>, limit: usize) -> Result<Listing<RoomId>, R::Error> {
    let found = ids_after(rows, Table::Room, &[], after.as_ref().map(RoomId::as_bytes), limit)?;
    Ok(Listing { items: found.items.into_iter().map(RoomId::from_bytes).collect(), more: found.more })
}

/// Those of these entries whose contents are there and can be erased.
pub fn contents<R: Rows>(rows: &R, room: RoomId, seqs: &[u64]) -> Result<Vec<u64>, R::Error> {
    let mut found = Vec::new();
    for seq in seqs {
        let row = events::event(rows, room, *seq)?;
        found.extend(row.filter(|row| row.kind.is_erasable() && matches!(row.body, Body::Kept { .. })).map(|_| *seq));
    }
    if found.contains(&1) {
        found.extend(copy_of_first(rows, room)?.map(|(seq, _)| seq).filter(|seq| !seqs.contains(seq)));
        found.sort_unstable();
    }
    Ok(found)
}

/// The copy of a room's first name or topic. The two entries are always erased together.
fn copy_of_first<R: Rows>(rows: &R, room: RoomId) -> Result<Option<(u64, EventRow)>, R::Error> {
    labels::find_copy(super::room(rows, room)?.as_ref(), |seq| events::event(rows, room, seq))
}

/// What can be erased now, ascending, and what can't.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Erasable {
    /// Messages that are to go with their edits, at most 500.
    pub seqs: Vec<u64>,
    /// The seq of the newest change of a message that was looked at.
    pub changed: u64,
    /// Messages that a hold keeps.
    pub held: Vec<u64>,
    /// Messages that must be kept for longer, unless two people say otherwise.
    pub early: Vec<u64>,
    /// The same of those that nobody may erase before.
    pub locked: Vec<u64>,
    /// How many messages are gone once `seqs` are: those that were gone before count, too.
    pub gone: u64,
    /// Where to go on; none if all was looked at.
    pub next: Option<u64>,
}

/// Whether something may be erased, as far as its least time says.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Least {
    /// That is over, or there is none.
    Over,
    /// Two people may have it erased.
    ByTwo,
    /// Nobody may.
    Locked,
}

/// Whether an entry has, or had before its erasure, content that a user wrote. Edits are erased with their message.
fn is_user_content(room: RoomId, row: &EventRow) -> bool {
    match row.kind {
        Kind::Edit => false,
        Kind::RoomCreated if room == RoomId::of_profile(row.actor) => false,
        kind if kind.is_written() || matches!(row.body, Body::Erased(_)) => true,
        kind => kind.is_erasable() && labels::content(row).typed().any(|text| !text.is_empty()),
    }
}

/// Whether the shard's feature level allows erasing room names and topics.
pub fn erases_labels<R: Rows>(rows: &R) -> Result<bool, R::Error> {
    Ok(super::level(rows)? >= Some(GOVERNED_CONTENT))
}

impl Erasable {
    /// Adds an entry with its edits, unless one of them must be kept.
    fn add<R: Rows>(
        &mut self,
        rows: &R,
        room: RoomId,
        holds: &Views,
        least: &mut impl FnMut(PersonId, i64) -> Least,
        seq: u64,
    ) -> Result<(), R::Error> {
        let Some(row) = events::event(rows, room, seq)?.filter(|row| is_user_content(room, row)) else { return Ok(()) };
        if row.kind.is_label() && !erases_labels(rows)? {
            self.locked.push(seq);
            return Ok(());
        }
        let mut versions = versions(rows, room, seq, &row)?;
        // Another entry with the same text.
        let twin = if seq == 1 {
            copy_of_first(rows, room)?
        } else if labels::is_copy(&row) {
            events::event(rows, room, 1)?.map(|first| (1, first))
        } else {
            super::scheduled::first_version(rows, room, &row)?
        };
        let twin = twin.filter(|(_, row)| matches!(row.body, Body::Kept { .. }));
        versions.extend(twin.clone());
        for (at, version) in &versions {
            if is_held(rows, room, holds, *at, version)? {
                self.held.push(seq);
                return Ok(());
            }
        }
        let kept = versions.iter().filter(|(_, version)| matches!(version.body, Body::Kept { .. }));
        match kept.map(|(_, version)| least(labels::author(version), version.time_us)).max() {
            Some(Least::ByTwo) => {
                self.early.push(seq);
                return Ok(());
            }
            Some(Least::Locked) => {
                self.locked.push(seq);
                return Ok(());
            }
            Some(Least::Over) | None => {}
        }
        self.gone += 1;
        self.changed = self.changed.max(row.changed_by);
        self.seqs.extend(twin.map(|(seq, _)| seq));
        // The original is listed even if it has expired, because a restore repeats erasures but not expiries.
        self.seqs.extend((labels::is_copy(&row) && matches!(row.body, Body::Kept { .. })).then_some(1));
        // Its edits go with it.
        self.seqs.extend(versions.iter().any(|(_, row)| matches!(row.body, Body::Kept { .. })).then_some(seq));
        Ok(())
    }
}

/// These messages, as far as no hold keeps them, and no least time. `least`: by who wrote something, and when.
pub fn erasable<R: Rows>(
    rows: &R,
    room: RoomId,
    holds: &[Reach],
    mut least: impl FnMut(PersonId, i64) -> Least,
    seqs: &[u64],
) -> Result<Erasable, R::Error> {
    let (holds, mut found) = (views(rows, room, holds)?, Erasable::default());
    for seq in seqs {
        found.add(rows, room, &holds, &mut least, *seq)?;
    }
    Ok(found.in_order())
}

/// What a person has said above a seq, a part of it at a time. What went by this `request` before is counted again: a
/// repetition has the first answer.
pub fn erasable_of<R: Rows>(
    rows: &R,
    room: RoomId,
    holds: &[Reach],
    mut least: impl FnMut(PersonId, i64) -> Least,
    (person, after): (PersonId, u64),
    request: RequestId,
) -> Result<Erasable, R::Error> {
    let (holds, mut found, mut said, mut left) = (views(rows, room, holds)?, Erasable::default(), Vec::new(), VISITED);
    let (mut spent, mut by_request) = (0, BTreeMap::new());
    events::visit(rows, room, (after + 1, u64::MAX), false, &mut |seq, row| {
        left -= 1;
        let theirs = labels::author(&row) == person && is_user_content(room, &row);
        let erased_by = matches!(row.body, Body::Erased(_)).then_some(row.changed_by);
        said.extend(theirs.then_some((seq, span(seq, &row), erased_by, row.kind.is_written())));
        let go_on = left > 0 && said.len() < MAX_GONE / 4;
        found.next = (!go_on).then_some(seq);
        go_on
    })?;
    for (seq, span, erased_by, is_message) in said {
        if let Some(by) = erased_by {
            let known = by_request.get(&by).copied();
            let is_ours = match known {
                Some(known) => known,
                None => events::event(rows, room, by)?.is_some_and(|row| row.request == request),
            };
            by_request.insert(by, is_ours);
            found.gone += u64::from(is_ours && is_message);
            continue;
        }
        let before = found.gone;
        found.add(rows, room, &holds, &mut least, seq)?;
        // Only messages record which request erased them, so a retry could not count anything else again.
        found.gone = if is_message { found.gone } else { before };
        spent += span;
        if spent > VISITED as u64 {
            found.next = Some(seq);
            break;
        }
    }
    Ok(found.in_order())
}

/// Entries that are looked at for a message's edits, here and when it is erased: up to the last one. So a few messages
/// that were edited late are enough for one step.
fn span(seq: u64, row: &EventRow) -> u64 {
    row.changed_by.saturating_sub(seq)
}

impl Erasable {
    fn in_order(mut self) -> Self {
        self.seqs.sort_unstable();
        self.seqs.dedup();
        self.seqs.truncate(MAX_GONE);
        self
    }
}

/// What of a room is older than its time.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Due {
    /// Entries whose contents are to go, ascending, at most 500.
    pub seqs: Vec<u64>,
    /// The seq of their newest change that was looked at.
    pub changed: u64,
    /// Nothing up to here can ever go, or it is in `seqs`.
    pub done: u64,
    /// Where to go on at once; none if all that is old enough was looked at.
    pub next: Option<u64>,
    /// When the next one is due, microseconds UTC.
    pub next_us: i64,
    /// When the first of `seqs` was, microseconds UTC.
    pub oldest_us: i64,
    /// A name or topic that is still in use, with its author. It must be repeated before its entry can expire.
    pub restate: Option<(PersonId, Content)>,
}

/// What of a room, above `after`, is older than its time by now. What an earlier look has found to be done with is left
/// out. `keep_us`: for how long what a person wrote at a time is kept, microseconds; `shortest_us`: the least of all of
/// these.
pub fn due<R: Rows>(
    rows: &R,
    room: RoomId,
    holds: &[Reach],
    after: u64,
    now_us: i64,
    shortest_us: i64,
    mut keep_us: impl FnMut(PersonId, i64) -> i64,
) -> Result<Due, R::Error> {
    let (holds, mut old, mut left) = (views(rows, room, holds)?, Vec::new(), VISITED);
    let with_labels = erases_labels(rows)?;
    let after = after.max(audit::expired(rows, room, with_labels)?);
    let mut due = Due { done: after, next_us: i64::MAX, oldest_us: i64::MAX, ..Due::default() };
    let mut kept = false;
    let state = if with_labels { super::room(rows, room)? } else { None };
    events::visit(rows, room, (after + 1, u64::MAX), false, &mut |seq, row| {
        if row.time_us.saturating_add(shortest_us) > now_us {
            due.next_us = due.next_us.min(row.time_us.saturating_add(shortest_us));
            return false;
        }
        left -= 1;
        // An edit goes with its message: alone it would leave there what was taken back.
        let expires = match row.kind {
            Kind::Edit | Kind::RoomCreated => false,
            // Even an erased label leads to the one that it replaced.
            kind if kind.is_label() => state.is_some(),
            kind => kind.is_erasable() && matches!(row.body, Body::Kept { .. }),
        };
        if expires {
            let ends_us = row.time_us.saturating_add(keep_us(labels::author(&row), row.time_us));
            match ends_us <= now_us {
                true => old.push((seq, row)),
                false => {
                    kept = true;
                    due.next_us = due.next_us.min(ends_us);
                }
            }
        }
        due.done = if kept { due.done } else { seq };
        let go_on = left > 0 && old.len() < MAX_GONE;
        due.next = (!go_on).then_some(seq);
        go_on
    })?;
    let mut spent = 0;
    for (number, (seq, row)) in old.into_iter().enumerate() {
        spent += span(seq, &row);
        let entries = match &state {
            Some(state) if row.kind.is_label() => labels::replaced(rows, (room, state), seq, row)?,
            _ => vec![(seq, row)],
        };
        if number > 0 && (spent > VISITED as u64 || due.seqs.len() + entries.len() > MAX_GONE) {
            (due.done, due.next) = (due.done.min(seq - 1), Some(seq - 1));
            break;
        }
        for (entry, row) in entries {
            // A message expires with its edits, when they are all old enough and none of them is held.
            let (mut held, mut ends_us) = (false, i64::MIN);
            for (at, version) in versions(rows, room, entry, &row)? {
                held |= is_held(rows, room, &holds, at, &version)?;
                ends_us =
                    ends_us.max(version.time_us.saturating_add(keep_us(labels::author(&version), version.time_us)));
            }
            let in_use = state.as_ref().filter(|_| entry == 1).map(|state| labels::in_use(state, entry, &row));
            if held || ends_us > now_us {
                due.done = due.done.min(seq - 1);
                due.next_us = if held { due.next_us } else { due.next_us.min(ends_us) };
            } else if let Some(in_use) = in_use.filter(|content| *content != Content::default()) {
                (due.done, due.restate) = (due.done.min(seq - 1), Some((row.actor, in_use)));
            } else {
                due.oldest_us = due.oldest_us.min(ends_us);
                due.changed = due.changed.max(row.changed_by);
                due.seqs.push(entry);
            }
        }
    }
    due.seqs.sort_unstable();
    due.seqs.dedup();
    Ok(due)
}
