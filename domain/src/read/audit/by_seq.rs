//! Entries that an auditor requests by seq, for a search, a collection or an export. The same rules apply as to a page
//! of a room.

use std::collections::BTreeSet;

use super::{AuditedEntry, ScopedReader, in_scope, versions, views};
use crate::audit_log::event::{ContentState, EventRow};
use crate::audit_log::selector::Selector;
use crate::base::ids::{PersonId, RoomId, ShardId};
use crate::lookup::entry_index;
use crate::lookup::events;
use crate::lookup::record::{RecordEntry, record};
use crate::meta::compliance::audit::{OpenScopes, ResolvedExtent};
use crate::model::room::Visibility;
use crate::read::link_preview;
use crate::store::keys;
use crate::store::rows::{Rows, Table};

/// Returns the entries at `seqs` that are in scope, each as originally written. An edit is a separate entry.
pub fn written<R: Rows>(
    rows: &R,
    room: RoomId,
    extents: &[ResolvedExtent],
    seqs: &[u64],
) -> Result<Vec<AuditedEntry>, R::Error> {
    let views = views(rows, room, extents)?;
    let reader = ScopedReader { rows, room, views: &views, at_us: i64::MAX, as_written: true };
    let mut found = Vec::new();
    for seq in seqs {
        if let Some(row) = events::event(rows, room, *seq)? {
            found.extend(reader.show(*seq, &row)?.ok());
        }
    }
    Ok(found)
}

/// Returns the in-scope entries at `seqs` in their audit log form, which can be proved. Messages come with all
/// versions, their link previews and their deliveries to webhooks.
pub fn recorded<R: Rows>(
    rows: &R,
    shard: ShardId,
    room: RoomId,
    extents: &[ResolvedExtent],
    seqs: &[u64],
) -> Result<Vec<RecordEntry>, R::Error> {
    let views = views(rows, room, extents)?;
    let mut found = Vec::new();
    for seq in seqs {
        let Some(row) = events::event(rows, room, *seq)?.filter(|row| in_scope(&views, *seq, row)) else { continue };
        let hidden = row.kind.is_message() && row.state.is_hidden();
        let (by, is_gone) = (row.changed_by, matches!(row.state, ContentState::Erased | ContentState::Expired));
        let mut versions = if row.kind.is_message() { versions(rows, room, *seq, &row)? } else { vec![(*seq, row)] };
        versions.extend(link_preview::entries(rows, room, *seq)?);
        // Include the erasure's entry, so that a verifier can tell an erasure from tampering.
        if is_gone && let Some(erasure) = events::event(rows, room, by)? {
            versions.push((by, erasure));
        }
        let seen = versions.into_iter().filter(|(at, version)| in_scope(&views, *at, version));
        found.extend(seen.map(|(at, version)| entry(shard, room, at, version, hidden)));
    }
    let mut deliveries = BTreeSet::new();
    for prefix in found.iter().filter_map(|entry| entry.header.seq).map(|seq| keys::event(room, seq)) {
        rows.scan(Table::HookDelivery, &prefix, &keys::end_of(&prefix), false, &mut |key, _| {
            deliveries.insert(keys::last_seq(key));
            true
        })?;
    }
    let is_in_period = |entry: &RecordEntry| views.iter().any(|(_, extent)| extent.has_time(entry.header.time_us));
    for index in deliveries {
        found.extend(record(rows, shard, index, 1, 1)?.into_iter().filter(is_in_period));
    }
    Ok(found)
}

/// Converts a row to an audit log entry. `hidden` is whether its message is hidden, which an edit's row does not store.
fn entry(shard: ShardId, room: RoomId, seq: u64, row: EventRow, hidden: bool) -> RecordEntry {
    let is_part = row.kind.is_part_of_target();
    let state = if hidden && is_part && !row.state.is_hidden() { ContentState::Redacted } else { row.state };
    RecordEntry { header: row.header(shard, room, seq), state, changed_by: row.changed_by, body: row.body }
}

/// Returns whether the room exists and the scopes may cover some of it.
pub fn covers_room<R: Rows>(rows: &R, room: RoomId, extents: &[ResolvedExtent]) -> Result<bool, R::Error> {
    Ok(crate::read::room(rows, room)?.is_some() && !views(rows, room, extents)?.is_empty())
}

/// Whether any of these entries belongs to a direct message or a group DM. Converting a group DM to a room does not
/// change that for its earlier messages, or for later edits of them.
pub fn any_direct<R: Rows>(rows: &R, room: RoomId, seqs: &[u64]) -> Result<bool, R::Error> {
    let Some(state) = crate::read::room(rows, room)? else { return Ok(false) };
    if matches!(state.visibility, Visibility::Direct | Visibility::Group) {
        return Ok(true);
    }
    if events::event(rows, room, 1)?.is_none_or(|first| first.visibility != Some(Visibility::Group)) {
        return Ok(false);
    }
    let mut oldest = state.head;
    for seq in seqs {
        let Some(row) = events::event(rows, room, *seq)? else { continue };
        oldest = oldest.min(row.target.filter(|_| row.kind.reveals_target()).unwrap_or(*seq));
    }
    let mut is_group = true;
    entry_index::visit(rows, room, Selector::Membership(room), (1, oldest), false, &mut |_, row| {
        is_group = row.visibility != Some(Visibility::Private);
        is_group
    })?;
    Ok(is_group)
}

/// Returns whether `subject` has a conflict of interest over the messages at `seqs`, or over all messages of the user
/// `author` in the room. That is so if a scope about `subject` covers them, or if any scope covers them and `subject`
/// wrote them or is in their DM or group DM.
pub fn is_own_case<R: Rows>(
    rows: &R,
    room: RoomId,
    subject: PersonId,
    scopes: &OpenScopes,
    (seqs, author): (&[u64], Option<PersonId>),
) -> Result<bool, R::Error> {
    let (own, all) = (views(rows, room, &scopes.own)?, views(rows, room, &scopes.all)?);
    let is_in_dm = crate::read::member(rows, room, subject)?.is_some()
        && any_direct(rows, room, if author.is_some() { &[1] } else { seqs })?;
    if author.is_some() {
        return Ok(!own.is_empty() || (!all.is_empty() && (is_in_dm || author == Some(subject))));
    }
    for seq in seqs {
        let Some(row) = events::event(rows, room, *seq)? else { continue };
        if in_scope(&own, *seq, &row) || ((is_in_dm || row.actor == subject) && in_scope(&all, *seq, &row)) {
            return Ok(true);
        }
    }
    Ok(false)
}
