//! Decides what is due for erasure and what legal holds protect. The proposer runs this, and its command names the
//! revision of the holds that it used.

use std::collections::BTreeMap;

use bytes::Bytes;

use super::audit::{Views, is_held, text_time_us, versions, views};
use super::{imported, labels, link_preview};
use crate::audit_log::event::EventRow;
use crate::base::ids::{PersonId, RequestId, RoomId};
use crate::base::kind::Kind;
use crate::crypto::envelope::Body;
use crate::level::GOVERNED_CONTENT;
use crate::limits::MAX_ERASED;
use crate::lookup::entry_index;
use crate::lookup::listing::{Listing, ids_after};
use crate::lookup::{events, pages};
use crate::meta::compliance::audit::{self, ResolvedExtent};
use crate::model::content::Content;
use crate::store::rows::{Rows, Table};

/// The maximum number of entries that one scan visits.
const MAX_VISITED_ENTRIES: usize = 20_000;

/// Returns the revision of the legal holds that is in force in the shard.
pub fn holds_revision<R: Rows>(rows: &R) -> Result<u64, R::Error> {
    audit::holds_revision(rows)
}

/// Returns a row that changes with every erasure. A copy of the shard with an older value still has erased content.
pub fn erasures<R: Rows>(rows: &R) -> Result<Option<Bytes>, R::Error> {
    audit::erasures(rows)
}

/// Returns whether deduplication rows of old read marks remain to be deleted.
pub fn has_marks_to_forget<R: Rows>(rows: &R) -> Result<bool, R::Error> {
    Ok(rows.get(Table::Keeping, &audit::marks_key())?.is_none_or(|next| !next.is_empty()))
}

pub fn rooms<R: Rows>(rows: &R, after: Option<RoomId>, limit: usize) -> Result<Listing<RoomId>, R::Error> {
    let found = ids_after(rows, Table::Room, &[], after.as_ref().map(RoomId::as_bytes), limit)?;
    Ok(Listing { items: found.items.into_iter().map(RoomId::from_bytes).collect(), more: found.more })
}

/// Returns those of `seqs` whose contents still exist and can be erased.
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

/// Returns the copy of a room's first name or topic. The original and the copy are always erased together.
fn copy_of_first<R: Rows>(rows: &R, room: RoomId) -> Result<Option<(u64, EventRow)>, R::Error> {
    labels::find_copy(super::room(rows, room)?.as_ref(), |seq| events::event(rows, room, seq))
}

/// The messages that can be erased now, and those that cannot, by ascending seq.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Erasable {
    /// The messages to erase with their edits, at most 500.
    pub seqs: Vec<u64>,
    /// The drafts of the messages to erase. They may be more than one command can erase.
    pub drafts: Vec<u64>,
    /// The seq of the newest change to any of the messages to erase.
    pub changed: u64,
    /// The messages that a legal hold protects.
    pub held: Vec<u64>,
    /// The messages within their minimum retention that two-person approval can override.
    pub early: Vec<u64>,
    /// The messages that cannot be erased yet, even with approval.
    pub locked: Vec<u64>,
    /// The number of messages that are erased once `seqs` are, including those that were already erased.
    pub gone: u64,
    /// The seq after which to continue, or `None` if the scan is complete.
    pub next: Option<u64>,
}

/// Whether an entry's minimum retention period allows erasing it.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum MinRetentionState {
    /// The period has ended, or there is none.
    Ended,
    /// The entry can be erased early with two-person approval.
    NeedsApproval,
    /// The entry cannot be erased before the period ends.
    Locked,
}

/// Whether an entry has, or had before its erasure, content that a user wrote. Edits are erased with their message.
fn is_user_content(room: RoomId, row: &EventRow) -> bool {
    match row.kind {
        Kind::Edit | Kind::LinkPreview => false,
        // The webhook's row holds its creator's URL and command word, and is erased with this entry.
        Kind::HookAdded => true,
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
    /// Adds an entry with its edits and `drafts`, unless one of them must be kept.
    fn add<R: Rows>(
        &mut self,
        rows: &R,
        room: RoomId,
        holds: &Views,
        min_retention: &mut impl FnMut(PersonId, i64) -> MinRetentionState,
        seq: u64,
        drafts: &[(u64, EventRow)],
    ) -> Result<(), R::Error> {
        let Some(row) = events::event(rows, room, seq)?.filter(|row| is_user_content(room, row)) else { return Ok(()) };
        if row.kind.is_label() && !erases_labels(rows)? {
            self.locked.push(seq);
            return Ok(());
        }
        let mut versions = versions(rows, room, seq, &row)?;
        versions.extend(link_preview::entries(rows, room, seq)?);
        // Another entry with the same text, which must be erased too.
        let duplicate = if seq == 1 {
            copy_of_first(rows, room)?
        } else if labels::is_copy(&row) {
            events::event(rows, room, 1)?.map(|first| (1, first))
        } else {
            super::scheduled::scheduled_entry(rows, room, &row)?
        };
        let duplicate = duplicate.filter(|(_, row)| matches!(row.body, Body::Kept { .. }));
        versions.extend(duplicate.clone());
        for (at, version) in versions.iter().chain(drafts) {
            if is_held(rows, room, holds, *at, version)? {
                self.held.push(seq);
                return Ok(());
            }
        }
        let kept = versions.iter().chain(drafts).filter(|(_, version)| matches!(version.body, Body::Kept { .. }));
        match kept.map(|(_, version)| min_retention(labels::author(version), text_time_us(version))).max() {
            Some(MinRetentionState::NeedsApproval) => {
                self.early.push(seq);
                return Ok(());
            }
            Some(MinRetentionState::Locked) => {
                self.locked.push(seq);
                return Ok(());
            }
            Some(MinRetentionState::Ended) | None => {}
        }
        self.gone += 1;
        self.drafts.extend(drafts.iter().map(|(seq, _)| *seq));
        self.changed = self.changed.max(row.changed_by);
        self.seqs.extend(duplicate.map(|(seq, _)| seq));
        // The original is listed even if it has expired, because a restore repeats erasures but not expiries.
        self.seqs.extend((labels::is_copy(&row) && matches!(row.body, Body::Kept { .. })).then_some(1));
        // Edits are erased with their message, so only the message is listed.
        self.seqs.extend(versions.iter().any(|(_, row)| matches!(row.body, Body::Kept { .. })).then_some(seq));
        Ok(())
    }
}

/// Checks which of `seqs` can be erased, given the legal holds and minimum retention. `min_retention` takes an entry's
/// author and time.
pub fn erasable<R: Rows>(
    rows: &R,
    room: RoomId,
    holds: &[ResolvedExtent],
    mut min_retention: impl FnMut(PersonId, i64) -> MinRetentionState,
    seqs: &[u64],
) -> Result<Erasable, R::Error> {
    let (holds, mut found) = (views(rows, room, holds)?, Erasable::default());
    for seq in seqs {
        found.add(rows, room, &holds, &mut min_retention, *seq, &super::drafts::of_message(rows, room, *seq)?)?;
    }
    Ok(found.sorted())
}

/// Checks the next part of a user's messages above the seq `after` for erasure. Messages that `request` has already
/// erased are counted again, so that a retry gets the same count.
pub fn erasable_by_author<R: Rows>(
    rows: &R,
    room: RoomId,
    holds: &[ResolvedExtent],
    mut min_retention: impl FnMut(PersonId, i64) -> MinRetentionState,
    (person, after): (PersonId, u64),
    request: RequestId,
) -> Result<Erasable, R::Error> {
    let (holds, mut found, mut candidates, mut left) =
        (views(rows, room, holds)?, Erasable::default(), Vec::new(), MAX_VISITED_ENTRIES);
    let (mut spent, mut by_request) = (0, BTreeMap::new());
    entry_index::visit_user(rows, room, person, after + 1, &mut |seq, row| {
        left -= 1;
        let theirs = labels::author(&row) == person && is_user_content(room, &row) && !labels::is_unattributed(&row);
        let erased_by = matches!(row.body, Body::Erased(_)).then_some(row.changed_by);
        candidates.extend(theirs.then_some((seq, span(seq, &row), erased_by, row.kind.is_written())));
        let has_budget = left > 0 && candidates.len() < MAX_ERASED / 4;
        found.next = (!has_budget).then_some(seq);
        has_budget
    })?;
    for (seq, span, erased_by, is_message) in candidates {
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
        // The user's drafts are candidates themselves.
        found.add(rows, room, &holds, &mut min_retention, seq, &[])?;
        // Only messages record which request erased them, so a retry could not count anything else again.
        found.gone = if is_message { found.gone } else { before };
        spent += span;
        if spent > MAX_VISITED_ENTRIES as u64 {
            found.next = Some(seq);
            break;
        }
    }
    Ok(found.sorted())
}

/// Returns how many entries must be scanned to find a message's edits, both here and during erasure. A few messages
/// with late edits can therefore use up a whole step.
fn span(seq: u64, row: &EventRow) -> u64 {
    row.changed_by.saturating_sub(seq)
}

impl Erasable {
    fn sorted(mut self) -> Self {
        self.seqs.sort_unstable();
        self.seqs.dedup();
        self.seqs.truncate(MAX_ERASED);
        self.drafts.sort_unstable();
        self.drafts.dedup();
        self.drafts.retain(|seq| self.seqs.binary_search(seq).is_err());
        self
    }
}

/// The entries of a room whose retention has ended.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Due {
    /// The entries whose contents expire, by ascending seq, at most 500.
    pub seqs: Vec<u64>,
    /// The seq of the newest change to any of `seqs`.
    pub changed: u64,
    /// Every entry up to this seq is in `seqs` or has nothing left to expire.
    pub done: u64,
    /// The last seq that the scan covered.
    pub scanned: u64,
    /// When the first of the scanned entries that stay expires, in microseconds UTC, if any stay. A held entry counts as
    /// `i64::MAX`.
    pub kept_until_us: Option<i64>,
    /// The seq after which to continue immediately, or `None` if all entries that are old enough were scanned.
    pub next: Option<u64>,
    /// When the next entry expires, in microseconds UTC.
    pub next_us: i64,
    /// The earliest expiry time among `seqs`, in microseconds UTC.
    pub oldest_us: i64,
    /// A name or topic that is still in use, with its author. It must be copied to a new entry before its own can
    /// expire.
    pub restate: Option<(PersonId, Content)>,
}

impl Due {
    fn keep(&mut self, until_us: i64) {
        self.kept_until_us = Some(self.kept_until_us.unwrap_or(i64::MAX).min(until_us));
        self.next_us = self.next_us.min(until_us);
    }
}

/// Returns the seq of a room's newest imported entry, or 0. Up to there, its entries do not expire in order.
pub fn last_imported<R: Rows>(rows: &R, room: RoomId) -> Result<u64, R::Error> {
    Ok(imported::room(rows, room)?.map_or(0, |state| state.last_seq))
}

/// Returns an entry's target with its seq, unless its content is already erased.
fn kept_target<R: Rows>(rows: &R, room: RoomId, row: &EventRow) -> Result<Option<(u64, EventRow)>, R::Error> {
    let Some(seq) = row.target else { return Ok(None) };
    let target = events::event(rows, room, seq)?.filter(|target| matches!(target.body, Body::Kept { .. }));
    Ok(target.map(|target| (seq, target)))
}

/// Finds the entries of a room above `after` whose retention has ended, skipping those that an earlier scan finished.
/// `keep_us` gives the retention period for an author and a time, in microseconds. `shortest_us` is its minimum.
///
/// The scan pauses at the seq `last`. It ends at the first entry that is too young to expire, unless imported entries
/// follow it.
pub fn due<R: Rows>(
    rows: &R,
    room: RoomId,
    holds: &[ResolvedExtent],
    (after, last): (u64, u64),
    now_us: i64,
    shortest_us: i64,
    mut keep_us: impl FnMut(PersonId, i64) -> i64,
) -> Result<Due, R::Error> {
    let (holds, mut old, mut left) = (views(rows, room, holds)?, Vec::new(), MAX_VISITED_ENTRIES);
    let with_labels = erases_labels(rows)?;
    let after = after.max(audit::expired(rows, room, with_labels)?);
    let mut due = Due { done: after, scanned: after, next_us: i64::MAX, oldest_us: i64::MAX, ..Due::default() };

    let state = if with_labels { super::room(rows, room)? } else { None };
    let imported_seq = if shortest_us == i64::MAX { 0 } else { last_imported(rows, room)? };
    // An archived page is not fetched before something in it may be due.
    let range = (after + 1, after.saturating_add(MAX_VISITED_ENTRIES as u64));
    let young = pages::first_written_after(rows, room, range, now_us.saturating_sub(shortest_us))?;
    let (end, mut has_ended) = (young.map_or(u64::MAX, |page| page.first - 1), false);
    events::visit(rows, room, (after + 1, end), false, &mut |seq, row| {
        let time_us = row.original_time_us();
        let earliest_us = time_us.saturating_add(shortest_us);
        if earliest_us > now_us && seq > imported_seq {
            (due.next_us, has_ended) = (due.next_us.min(earliest_us), true);
            return false;
        }
        left -= 1;
        // An edit expires only with its message. Erasing just the edit would bring back the text that it replaced.
        let expires = match row.kind {
            Kind::Edit | Kind::LinkPreview | Kind::RoomCreated => false,
            // A webhook's definition is in use until it is revoked.
            Kind::HookAdded => false,
            Kind::HookRemoved => true,
            // Even an erased name or topic points to the one that it replaced, which may expire.
            kind if kind.is_label() => state.is_some(),
            kind => kind.is_erasable() && matches!(row.body, Body::Kept { .. }),
        };
        if expires {
            let ends_us = match earliest_us > now_us {
                true => earliest_us,
                false => time_us.saturating_add(keep_us(labels::author(&row), time_us)),
            };
            match ends_us <= now_us {
                true => old.push((seq, row)),
                false => due.keep(ends_us),
            }
        }
        (due.done, due.scanned) = (if due.kept_until_us.is_some() { due.done } else { seq }, seq);
        let has_budget = left > 0 && old.len() < MAX_ERASED && seq < last;
        due.next = (!has_budget).then_some(seq);
        has_budget
    })?;
    if let Some(page) = young.filter(|_| !has_ended && due.next.is_none()) {
        let earliest_us = page.written_us.saturating_add(shortest_us);
        if page.first > imported_seq {
            due.next_us = due.next_us.min(earliest_us);
        } else {
            due.keep(earliest_us);
            (due.scanned, due.next) = (page.id.last, Some(page.id.last));
        }
    }
    let mut spent = 0;
    for (number, (seq, row)) in old.into_iter().enumerate() {
        spent += span(seq, &row);
        let entries = match &state {
            Some(state) if row.kind.is_label() => labels::replaced(rows, (room, state), seq, row)?,
            _ if row.kind == Kind::HookRemoved => kept_target(rows, room, &row)?.into_iter().collect(),
            _ => vec![(seq, row)],
        };
        if number > 0 && (spent > MAX_VISITED_ENTRIES as u64 || due.seqs.len() + entries.len() > MAX_ERASED) {
            (due.done, due.scanned, due.next) = (due.done.min(seq - 1), seq - 1, Some(seq - 1));
            break;
        }
        for (entry, row) in entries {
            // A message expires with its edits, when they are all old enough and none of them is held.
            let (mut held, mut ends_us) = (false, i64::MIN);
            let previews = link_preview::entries(rows, room, entry)?;
            for (at, version) in versions(rows, room, entry, &row)?.into_iter().chain(previews) {
                held |= is_held(rows, room, &holds, at, &version)?;
                let time_us = text_time_us(&version);
                ends_us = ends_us.max(time_us.saturating_add(keep_us(labels::author(&version), time_us)));
            }
            let in_use = state.as_ref().filter(|_| entry == 1).map(|state| labels::in_use(state, entry, &row));
            if held || ends_us > now_us {
                due.keep(if held { i64::MAX } else { ends_us });
                due.done = due.done.min(seq - 1);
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
