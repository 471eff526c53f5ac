//! Reads what imports have added to rooms, without an access check.

use crate::audit_log::event::EventRow;
use crate::base::ids::{FileId, PersonId, RequestId, RoomId};
use crate::model::import::{AuthorSpan, ImportKey, ImportedItem, ImportedRoom};
use crate::model::row::{Row, SeqRow};
use crate::store::rows::{Rows, Table};

/// What an import would do with an item.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Status {
    /// The room has never had the item.
    Missing,
    /// Nothing is to be done: the room has the item, or a user has since changed or removed it.
    Present,
    /// The room has an earlier version of the message, which an edit in the name of `author` can replace.
    Outdated { author: PersonId },
}

/// Returns the import state of a room, or `None` if no import has created or marked the room.
pub fn room<R: Rows>(rows: &R, room: RoomId) -> Result<Option<ImportedRoom>, R::Error> {
    get(rows, room, ImportKey::Room)
}

/// Returns the seqs of the first and the last imported entry whose actor is `person`.
pub fn author_span<R: Rows>(rows: &R, room: RoomId, person: PersonId) -> Result<Option<(u64, u64)>, R::Error> {
    Ok(get(rows, room, ImportKey::Author(person))?.map(|span: AuthorSpan| (span.first, span.last)))
}

/// Returns the next room above `after` in which `person` is the actor of an imported entry.
pub fn next_room<R: Rows>(rows: &R, person: PersonId, after: Option<RoomId>) -> Result<Option<RoomId>, R::Error> {
    next_with(rows, ImportKey::Author(person), after)
}

/// Returns the status of an item whose newest version in the export dates from `edited_us`.
pub fn status<R: Rows>(rows: &R, room: RoomId, item: RequestId, edited_us: Option<i64>) -> Result<Status, R::Error> {
    let Some(item) = self::item(rows, room, item)? else { return Ok(Status::Missing) };
    let author = outdated_author(&item, edited_us, |seq| super::event(rows, room, seq))?;
    Ok(author.map_or(Status::Present, |author| Status::Outdated { author }))
}

/// Returns the author of a message that the version of `edited_us` may replace. A message that was deleted, erased or
/// edited in Hansard is never replaced. `event` reads an entry by its seq.
pub(crate) fn outdated_author<E>(
    item: &ImportedItem,
    edited_us: Option<i64>,
    event: impl Fn(u64) -> Result<Option<EventRow>, E>,
) -> Result<Option<PersonId>, E> {
    if item.seq == 0 || edited_us <= item.edited_us {
        return Ok(None);
    }
    let Some(row) = event(item.seq)?.filter(|row| row.kind.is_message() && !row.state.is_hidden()) else {
        return Ok(None);
    };
    let is_untouched = row.changed_by == 0 || event(row.changed_by)?.is_some_and(|edit| edit.is_imported());
    Ok(is_untouched.then_some(row.actor))
}

pub(super) fn item<R: Rows>(rows: &R, room: RoomId, item: RequestId) -> Result<Option<ImportedItem>, R::Error> {
    get(rows, room, ImportKey::Item(item))
}

/// Whether a room has the `imported` entry of an import.
pub(super) fn has_begun<R: Rows>(rows: &R, room: RoomId, import: u64) -> Result<bool, R::Error> {
    Ok(rows.get(Table::Imported, &ImportKey::Import(import).of(room))?.is_some())
}

/// Returns the imported messages to which a file was attached, at most one per room.
pub(super) fn messages_with<R: Rows>(rows: &R, file: FileId) -> Result<Vec<(RoomId, u64)>, R::Error> {
    let (key, mut after, mut found) = (ImportKey::File(file), None, Vec::new());
    while let Some(room) = next_with(rows, key, after)? {
        found.extend(get(rows, room, key)?.map(|row: SeqRow| (room, row.seq)));
        after = Some(room);
    }
    Ok(found)
}

/// Returns the next room above `after` that has a row for an author or a file.
fn next_with<R: Rows>(rows: &R, key: ImportKey, after: Option<RoomId>) -> Result<Option<RoomId>, R::Error> {
    let key = key.of(RoomId::default());
    let rooms = super::ids_after(rows, Table::Imported, &key[..17], after.as_ref().map(RoomId::as_bytes), 1)?;
    Ok(rooms.items.first().copied().map(RoomId::from_bytes))
}

fn get<R: Rows, T: Row>(rows: &R, room: RoomId, key: ImportKey) -> Result<Option<T>, R::Error> {
    Ok(T::stored(Table::Imported, rows.get(Table::Imported, &key.of(room))?))
}
