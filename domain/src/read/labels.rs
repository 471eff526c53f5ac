//! Room names and topics ("labels"): who wrote them, and which ones have been replaced.

use crate::audit_log::event::EventRow;
use crate::base::ids::{PersonId, RoomId};
use crate::base::kind::Kind;
use crate::crypto::envelope::Body;
use crate::level::IMPORTED_LABELS;
use crate::lookup::events::event;
use crate::model::content::Content;
use crate::model::room::Room;
use crate::store::rows::Rows;

/// Returns the name that is shown in place of an erased or hidden name.
pub fn placeholder(room: RoomId) -> String {
    format!("room-{}", &room.to_string()[..8])
}

/// Returns the user whose profile history this room holds, if it holds one.
pub fn profile_owner<R: Rows>(rows: &R, room: RoomId) -> Result<Option<PersonId>, R::Error> {
    Ok(event(rows, room, 1)?.map(|row| row.actor).filter(|creator| room == RoomId::of_profile(*creator)))
}

/// Returns the user who wrote an entry's content. A label that the cluster has copied keeps its original author.
pub(super) fn author(row: &EventRow) -> PersonId {
    let is_for_person = row.kind == Kind::LinkPreview || (row.kind.is_label() && row.actor == PersonId::SYSTEM);
    row.person.filter(|_| is_for_person).unwrap_or(row.actor)
}

/// Whether an entry has an imported name or topic whose author is unknown. The text then belongs to the import. The
/// actor stands in for the author in barriers, holds and retention, but erasing the actor's content must not erase it.
pub(super) fn is_unattributed(row: &EventRow) -> bool {
    row.kind.is_label()
        && row.is_imported()
        && row.level >= IMPORTED_LABELS
        && content(row).claim().is_some_and(|claim| claim.source_author.is_empty())
}

/// An entry's content, which is empty if it was erased.
pub(super) fn content(row: &EventRow) -> Content {
    match &row.body {
        Body::Kept { content, .. } => Content::decode(&content.open()).unwrap_or_default(),
        Body::Erased(_) => Content::default(),
    }
}

/// Returns the authors of a room's name and topic at `head`, with the earliest time at which they may have written
/// them. Each is `None` if `reader` saw it being set as a member.
pub fn unseen_authors<R: Rows>(
    rows: &R,
    id: RoomId,
    head: u64,
    reader: PersonId,
) -> Result<[Option<(PersonId, i64)>; 2], R::Error> {
    let Some(room) = super::room(rows, id)? else { return Ok([None; 2]) };
    let member = super::member(rows, id, reader)?;
    let unseen = |seq: u64| {
        let is_seen = member.as_ref().is_some_and(|member| member.sees(seq));
        let row = event(rows, id, seq)?.filter(|row| !is_seen || row.actor == PersonId::SYSTEM);
        // A restated or imported label is older than its entry.
        Ok(row.map(|row| {
            (author(&row), if row.actor == PersonId::SYSTEM || row.is_imported() { 0 } else { row.time_us })
        }))
    };
    Ok([unseen(room.settings.name_seq.filter(|seq| *seq <= head).unwrap_or(1))?, unseen(room.topic_seq)?])
}

/// Whether the name that a room had at `head` has been erased or has expired.
pub fn is_name_erased<R: Rows>(rows: &R, id: RoomId, head: u64) -> Result<bool, R::Error> {
    let mut seq = super::room(rows, id)?.and_then(|room| room.settings.name_seq).unwrap_or(1);
    while seq > head.max(1) {
        seq = event(rows, id, seq)?.and_then(|row| row.target).filter(|before| *before < seq).unwrap_or(1);
    }
    Ok(event(rows, id, seq)?.is_some_and(|row| matches!(row.body, Body::Erased(_))))
}

/// Returns the name or topic in an entry that the room still shows.
pub(super) fn in_use(room: &Room, seq: u64, row: &EventRow) -> Content {
    let Content { name, topic, .. } = content(row);
    Content {
        name: name.filter(|_| room.settings.name_seq.unwrap_or(1) == seq),
        topic: topic.filter(|topic| room.topic_seq == seq && !topic.is_empty()),
        ..Content::default()
    }
}

/// Given an entry that set a name or topic, returns it and the entry that it replaced, each only if it has text that
/// the room no longer shows.
pub(super) fn replaced<R: Rows>(
    rows: &R,
    (id, room): (RoomId, &Room),
    seq: u64,
    row: EventRow,
) -> Result<Vec<(u64, EventRow)>, R::Error> {
    let mut found = Vec::new();
    if matches!(row.kind, Kind::Renamed | Kind::Topic) {
        // Entries before feature level 4 have no target.
        let before = row.target.unwrap_or(1);
        found.extend(event(rows, id, before)?.map(|row| (before, row)));
    }
    found.push((seq, row));
    let texts = |content: Content| content.typed().filter(|text| !text.is_empty()).count();
    found.retain(|(seq, row)| texts(content(row)) > texts(in_use(room, *seq, row)));
    Ok(found)
}

/// Whether an entry is the copy that retention made of the room's first name or topic.
pub(super) fn is_copy(row: &EventRow) -> bool {
    matches!(row.kind, Kind::Renamed | Kind::Topic) && row.actor == PersonId::SYSTEM && row.target == Some(1)
}

/// Finds the copy of a room's first name or topic, unless it is erased. A room has at most one. `get` reads an entry by
/// its seq.
pub(crate) fn find_copy<E>(
    room: Option<&Room>,
    get: impl Fn(u64) -> Result<Option<EventRow>, E>,
) -> Result<Option<(u64, EventRow)>, E> {
    let Some(room) = room else { return Ok(None) };
    for mut seq in [room.settings.name_seq.unwrap_or(1), room.topic_seq] {
        while seq > 1
            && let Some(row) = get(seq)?
        {
            if is_copy(&row) && matches!(row.body, Body::Kept { .. }) {
                return Ok(Some((seq, row)));
            }
            seq = row.target.filter(|before| *before < seq).unwrap_or(1);
        }
    }
    Ok(None)
}
