//! Lists what imports have added to a room, so that a later import can correct it, or a withdrawal can remove it.

use crate::audit_log::event::EventRow;
use crate::base::ids::{PersonId, RequestId, RoomId};
use crate::base::kind::Kind;
use crate::limits::MAX_ERASED;
use crate::lookup::events;
use crate::model::import::{Claim, ImportKey};
use crate::model::room::Role;
use crate::model::row::SeqRow;
use crate::read::{current_members, labels};
use crate::store::keys;
use crate::store::rows::{Rows, Table};

/// The maximum number of entries or rows that one call visits.
const MAX_VISITED: usize = 5_000;
/// The maximum number of entries in one step of a withdrawal. An erasure adds their drafts and copies.
const MAX_WITHDRAWN: usize = MAX_ERASED / 2;

/// An imported message, without its text.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Message {
    pub id: RequestId,
    pub author: PersonId,
    /// `None` after an erasure.
    pub claim: Option<Claim>,
    /// The original time, in microseconds UTC.
    pub time_us: i64,
    /// Whether the message was deleted or erased.
    pub is_removed: bool,
    /// The size of each attachment.
    pub file_bytes: Vec<u64>,
}

fn claim_of(row: &EventRow) -> Option<Claim> {
    row.is_imported().then(|| labels::content(row).claim()).flatten()
}

/// Visits imported entries above the seq `after` while `take` returns true. Returns the seq after which to continue.
fn visit<R: Rows>(
    rows: &R,
    room: RoomId,
    after: u64,
    mut take: impl FnMut(u64, EventRow) -> bool,
) -> Result<Option<u64>, R::Error> {
    let last = super::room(rows, room)?.map_or(0, |state| state.last_seq);
    let (mut visited, mut next) = (0, None);
    if after < last {
        events::visit(rows, room, (after + 1, last), false, &mut |seq, row| {
            visited += 1;
            let has_budget = (!row.is_imported() || take(seq, row)) && visited < MAX_VISITED;
            next = (!has_budget).then_some(seq);
            has_budget
        })?;
    }
    Ok(next)
}

/// Returns up to `limit` imported messages above the seq `after`, and the seq after which to continue. Messages that
/// were withdrawn or moved are left out.
pub fn messages<R: Rows>(
    rows: &R,
    room: RoomId,
    after: u64,
    limit: usize,
) -> Result<(Vec<Message>, Option<u64>), R::Error> {
    let mut found = Vec::new();
    let next = visit(rows, room, after, |seq, row| {
        found.extend(row.kind.is_message().then_some((seq, row)));
        found.len() < limit
    })?;
    let mut messages = Vec::new();
    for (seq, row) in found {
        if super::item(rows, room, row.request)?.is_some_and(|item| item.seq == seq) {
            let content = labels::content(&row);
            messages.push(Message {
                id: row.request,
                author: row.actor,
                claim: content.claim(),
                time_us: row.original_time_us(),
                is_removed: row.state.is_hidden(),
                file_bytes: content.attached().iter().map(|file| file.bytes).collect(),
            });
        }
    }
    Ok((messages, next))
}

/// Whether members can read any of a room's imported messages.
pub fn has_shown_message<R: Rows>(rows: &R, room: RoomId) -> Result<bool, R::Error> {
    let (mut found, mut next) = (false, Some(0));
    while let Some(after) = next.filter(|_| !found) {
        next = visit(rows, room, after, |_, row| {
            found = row.kind.is_message() && !row.state.is_hidden();
            !found
        })?;
    }
    Ok(found)
}

/// A current member of an imported room.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct RoomMember {
    pub person: PersonId,
    /// The number of the import that added the member, if one did.
    pub import: Option<u64>,
    /// The role that the import gave, unless it was changed since.
    pub imported_role: Option<Role>,
}

/// Returns up to `limit` of a room's members whose ids are above `after`.
pub fn members<R: Rows>(
    rows: &R,
    room: RoomId,
    after: Option<PersonId>,
    limit: usize,
) -> Result<Vec<RoomMember>, R::Error> {
    let mut found = Vec::new();
    for member in current_members(rows, room)?.into_iter().filter(|it| Some(it.person) > after).take(limit) {
        let joined = events::event(rows, room, member.since)?.filter(EventRow::is_imported);
        // The claim of a room's first entry is erased with its name.
        let import = match joined.as_ref().map(claim_of) {
            Some(None) => first_import(rows, room)?,
            claim => claim.flatten().map(|claim| claim.import),
        };
        let imported_role = joined.and_then(|row| row.role).filter(|role| *role == member.role);
        found.push(RoomMember { person: member.person, import, imported_role });
    }
    Ok(found)
}

/// Returns the number of the import that created a room.
fn first_import<R: Rows>(rows: &R, room: RoomId) -> Result<Option<u64>, R::Error> {
    let begun = events::event(rows, room, 2)?.filter(|row| row.kind == Kind::Imported);
    Ok(begun.and_then(|row| labels::content(&row).claim()).map(|claim| claim.import))
}

/// Returns the first room from `from` on that an import has written to.
pub fn next_room_of_import<R: Rows>(rows: &R, import: u64, from: RoomId) -> Result<Option<RoomId>, R::Error> {
    let (mut found, number) = (None, u128::from(import).to_be_bytes());
    let (from, end) = (ImportKey::Import(0).of(from), keys::end_of(&[ImportKey::IMPORT]));
    rows.scan(Table::Imported, &from, &end, false, &mut |key, _| {
        found = RoomId::from_slice(&key[1..17]).ok().filter(|_| key[17..] == number);
        found.is_none()
    })?;
    Ok(found)
}

/// One step of withdrawing an import from a room.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Withdrawable {
    /// The import's items, and the messages that it edited, by ascending seq.
    pub seqs: Vec<u64>,
    /// Those of `seqs` that are messages.
    pub messages: Vec<u64>,
    /// The seq after which to continue, or `None` at the end of the room.
    pub next: Option<u64>,
    /// Whether this import created the room.
    pub is_creator: bool,
}

/// Finds the next entries above the seq `after` that an import has added, and that are not erased.
pub fn withdrawable<R: Rows>(rows: &R, room: RoomId, import: u64, after: u64) -> Result<Withdrawable, R::Error> {
    let mut found = Withdrawable { is_creator: first_import(rows, room)? == Some(import), ..Withdrawable::default() };
    let Some(SeqRow { seq: begun }) = super::get(rows, room, ImportKey::Import(import))? else { return Ok(found) };
    found.next = visit(rows, room, after.max(begun), |seq, row| {
        let is_item = matches!(row.kind, Kind::Reaction | Kind::Pinned | Kind::Topic | Kind::Archived);
        let message = if row.kind == Kind::Edit { row.target } else { row.kind.is_message().then_some(seq) };
        if claim_of(&row).is_some_and(|claim| claim.import == import) {
            found.seqs.extend(message.or(is_item.then_some(seq)));
            found.messages.extend(message);
        }
        found.seqs.len() < MAX_WITHDRAWN
    })?;
    for seqs in [&mut found.seqs, &mut found.messages] {
        seqs.sort_unstable();
        seqs.dedup();
    }
    Ok(found)
}
