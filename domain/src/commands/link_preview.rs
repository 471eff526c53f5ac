//! Records the previews of a message's links, or removes them permanently.

use super::{Allowed, Done, Draft, add_entry, add_extra_entry};
use crate::base::kind::Kind;
use crate::base::refusal::Refusal;
use crate::model::content::Content;
use crate::model::link_preview::{LinkPreview, PreviewRow};
use crate::model::row::Row;
use crate::proposal::outcome::Outcome;
use crate::stage::{RoomAt, Stage};
use crate::store::dyn_rows::ReadFailed;
use crate::store::keys;
use crate::store::rows::Table;

/// Records that links of a message are about to leave the cluster. The entry cannot be erased, so it has only their
/// positions. If they must no longer be fetched, the outcome has seq 0.
pub(super) fn send(
    stage: &mut Stage<'_>,
    allowed: &Allowed<'_>,
    room: RoomAt,
    (target, version): (u64, u64),
    policy: u64,
) -> Result<Done, ReadFailed> {
    let message = stage.event(room, target)?.expect("authorisation found the target");
    let is_current = !message.state.is_hidden() && version == target.max(message.changed_by);
    if !is_current
        || !is_open(stage, room)
        || policy < stage.warm.policy
        || !load(stage, room, target)?.accepts(version)
    {
        return Ok(Done::Already(allowed.committed(0, false)));
    }
    let content = Content::decode(&allowed.command.content.open()).unwrap_or_default();
    add_extra_entry(stage, allowed.command, Kind::LinksSent, &content, |header| {
        (header.rule, header.epoch) = (allowed.rule, Some(policy));
        (header.room, header.person, header.target) = (Some(room.id()), Some(message.actor), Some(version));
    });
    Ok(Done::Already(allowed.committed(version, false)))
}

/// Adds the previews for one version of a message. Previews that are repeated or no longer wanted add no entry.
pub(super) fn add(
    stage: &mut Stage<'_>,
    allowed: &Allowed<'_>,
    room: RoomAt,
    target: u64,
    version: u64,
) -> Result<Done, ReadFailed> {
    let content = Content::decode(&allowed.command.content.open()).unwrap_or_default();
    let message = stage.event(room, target)?.expect("authorisation found the target");
    let is_version = (target..=target.max(message.changed_by)).contains(&version);
    if !is_version || content.previews.as_deref().and_then(LinkPreview::parse_all).is_none() {
        return Ok(Done::Refused(Refusal::InvalidContent));
    }
    let mut row = load(stage, room, target)?;
    if !is_open(stage, room) || message.state.is_hidden() || !row.accepts(version) {
        return Ok(Done::Already(allowed.committed(0, false)));
    }
    let draft = Draft { person: Some(message.actor), target: Some(target), ..Draft::default() };
    let done = add_entry(stage, allowed, Kind::LinkPreview, room, draft);
    row.version = version;
    row.entries.push(head(stage, room));
    save(stage, room, target, Some(&row));
    Ok(done)
}

pub(super) fn remove(
    stage: &mut Stage<'_>,
    allowed: &Allowed<'_>,
    room: RoomAt,
    target: u64,
) -> Result<Done, ReadFailed> {
    let mut row = load(stage, room, target)?;
    if row.removed_by > 0 {
        let time_us = stage.event(room, row.removed_by)?.map_or(0, |removal| removal.time_us);
        return Ok(Done::Already(Outcome::Committed { seq: row.removed_by, time_us, repeated: false }));
    }
    let draft = Draft { target: Some(target), ..Draft::default() };
    let done = add_entry(stage, allowed, Kind::LinkPreviewRemoved, room, draft);
    row.removed_by = head(stage, room);
    save(stage, room, target, Some(&row));
    Ok(done)
}

/// Deletes the row of an erased message, and returns the seqs of its previews, which must be erased too.
pub(super) fn forget(stage: &mut Stage<'_>, room: RoomAt, message: u64) -> Result<Vec<u64>, ReadFailed> {
    let row = load(stage, room, message)?;
    if row != PreviewRow::default() {
        save(stage, room, message, None);
    }
    Ok(row.entries)
}

fn is_open(stage: &Stage<'_>, room: RoomAt) -> bool {
    stage.room(room).is_some_and(|room| room.open && !room.closed)
}

fn head(stage: &Stage<'_>, room: RoomAt) -> u64 {
    stage.room(room).expect("authorisation found the room").head
}

fn load(stage: &Stage<'_>, room: RoomAt, message: u64) -> Result<PreviewRow, ReadFailed> {
    let found = stage.get(Table::LinkPreview, &keys::event(room.id(), message))?;
    Ok(PreviewRow::stored(Table::LinkPreview, found).unwrap_or_default())
}

fn save(stage: &mut Stage<'_>, room: RoomAt, message: u64, row: Option<&PreviewRow>) {
    stage.put(Table::LinkPreview, &keys::event(room.id(), message), row.map(Row::encode));
}

#[cfg(test)]
mod tests;
