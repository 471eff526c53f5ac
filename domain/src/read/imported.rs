//! Reads what imports have added to rooms, without an access check.

mod inventory;

pub use self::inventory::{
    Message, RoomMember, Withdrawable, has_shown_message, members, messages, next_room_of_import, withdrawable,
};
use crate::audit_log::event::EventRow;
use crate::base::ids::{FileId, PersonId, RequestId, RoomId};
use crate::model::import::{AuthorSpan, ImportKey, ImportedItem, ImportedRoom, Provenance};
use crate::model::member::Member;
use crate::model::room::{Role, Room};
use crate::model::row::{Row, SeqRow};
use crate::store::rows::{Rows, Table, expect_intact};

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

pub fn provenance<R: Rows>(rows: &R, room: RoomId) -> Result<Provenance, R::Error> {
    Provenance::of(room, |key| rows.get(Table::Imported, key))
}

/// Returns the membership that a user had, if an import has since removed them.
pub(super) fn revoked<R: Rows>(rows: &R, room: RoomId, person: PersonId) -> Result<Option<Member>, R::Error> {
    let row = rows.get(Table::Imported, &ImportKey::Revoked(person).of(room))?;
    Ok(row.map(|row| expect_intact(Member::decode(&row), Table::Imported)))
}

/// Returns the role that an import gave a current member, unless it was changed since.
pub fn imported_role<R: Rows>(rows: &R, room: RoomId, member: &Member) -> Result<Option<Role>, R::Error> {
    let joined = super::event(rows, room, member.since)?.filter(|row| member.is_current() && row.is_imported());
    Ok(joined.and_then(|row| row.role).filter(|role| *role == member.role))
}

/// Whether a withdrawal or an erasure has removed the imported topic that a room had last.
pub fn has_lost_topic<R: Rows>(rows: &R, id: RoomId, room: &Room) -> Result<bool, R::Error> {
    let topic = super::event(rows, id, room.topic_seq)?.filter(|_| room.topic_seq > 1);
    Ok(topic.is_some_and(|row| row.is_imported() && row.state.is_hidden()))
}

/// Whether members can read the entry at `seq`.
pub fn is_shown<R: Rows>(rows: &R, room: RoomId, seq: u64) -> Result<bool, R::Error> {
    Ok(super::event(rows, room, seq)?.is_some_and(|row| !row.state.is_hidden()))
}

/// Whether a user is a member because an import added them.
pub fn is_imported_member<R: Rows>(rows: &R, room: RoomId, person: PersonId) -> Result<bool, R::Error> {
    let Some(member) = super::member(rows, room, person)?.filter(Member::is_current) else { return Ok(false) };
    Ok(super::event(rows, room, member.since)?.is_some_and(|joined| joined.is_imported()))
}

/// Returns the author of an imported message that members can still read.
pub fn author_of<R: Rows>(rows: &R, room: RoomId, id: RequestId) -> Result<Option<PersonId>, R::Error> {
    let Some(item) = item(rows, room, id)?.filter(|item| item.seq > 0) else { return Ok(None) };
    let row = super::event(rows, room, item.seq)?;
    Ok(row.filter(|row| row.kind.is_message() && !row.state.is_hidden()).map(|row| row.actor))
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
