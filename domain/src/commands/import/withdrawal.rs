//! The bookkeeping of a withdrawn import. The content itself is erased or deleted by the usual commands.

use crate::commands::{Allowed, Done, list};
use crate::model::content::{Content, seqs};
use crate::model::import::{ImportKey, ImportedItem};
use crate::model::room::Visibility;
use crate::model::row::Row;
use crate::stage::{RoomAt, Stage};
use crate::store::dyn_rows::ReadFailed;
use crate::store::rows::Table;

pub(in crate::commands) fn items(
    stage: &mut Stage<'_>,
    allowed: &Allowed<'_>,
    room: RoomAt,
) -> Result<Done, ReadFailed> {
    let content = Content::decode(&allowed.command.content.open()).unwrap_or_default();
    for seq in content.gone.as_deref().and_then(seqs).unwrap_or_default() {
        forget(stage, room, seq)?;
    }
    Ok(Done::Already(allowed.committed(0, false)))
}

/// Forgets that the item at `seq` was imported. An item that was deleted or erased is remembered, so that no import
/// brings it back.
pub(super) fn forget(stage: &mut Stage<'_>, room: RoomAt, seq: u64) -> Result<(), ReadFailed> {
    let Some(row) = stage.event(room, seq)?.filter(|row| row.is_imported() && !row.state.is_hidden()) else {
        return Ok(());
    };
    let key = ImportKey::Item(row.request).of(room.id());
    if ImportedItem::stored(Table::Imported, stage.get(Table::Imported, &key)?).is_some_and(|item| item.seq == seq) {
        stage.put(Table::Imported, &key, None);
    }
    Ok(())
}

pub(in crate::commands) fn room(stage: &mut Stage<'_>, allowed: &Allowed<'_>, at: RoomAt) -> Result<Done, ReadFailed> {
    let is_empty = stage.room(at).is_some_and(|room| room.messages == 0 && (room.members == 0 || room.pair.is_some()));
    if is_empty && stage.get(Table::Imported, &ImportKey::Room.of(at.id()))?.is_some() {
        set_listed(stage, at, false)?;
    }
    Ok(Done::Already(allowed.committed(0, false)))
}

/// Lists a withdrawn room again.
pub(super) fn undo(stage: &mut Stage<'_>, at: RoomAt) -> Result<(), ReadFailed> {
    match stage.get(Table::Imported, &ImportKey::Withdrawn.of(at.id()))? {
        Some(_) => set_listed(stage, at, true),
        None => Ok(()),
    }
}

fn set_listed(stage: &mut Stage<'_>, at: RoomAt, is_listed: bool) -> Result<(), ReadFailed> {
    stage.put(Table::Imported, &ImportKey::Withdrawn.of(at.id()), (!is_listed).then(|| vec![1]));
    let room = stage.room(at).expect("authorisation found the room");
    let pair = room.pair;
    if room.visibility == Visibility::Public && !room.closed {
        stage.put(Table::PublicRoom, at.id().as_bytes(), is_listed.then(|| vec![1]));
    }
    for person in pair.into_iter().flatten() {
        let member = stage.load_member(at, person)?;
        if stage.member(member).is_some_and(|member| member.was_admitted()) {
            stage.member_mut(member).hidden = !is_listed;
            list(stage, member, at, is_listed);
        }
    }
    Ok(())
}
