//! No ack is provisional while the office has a working link, direct or relayed, and none ever is in strict mode.

use super::Case;
use crate::{history::Operation, offices::diary::RoomKind};

pub(super) fn check(case: &Case<'_>) -> Vec<String> {
    let was_connected = |done: &Operation| {
        case.notes.connected.iter().any(|time| done.begun >= time.start && done.acked_before(time.end).is_some())
    };
    // Boston is never in strict mode, and its off-site replica may be in the isolated office.
    let shard = |room: &String| case.evidence.rooms.get(room).and_then(|room| room.shard);
    let is_strict =
        |done: &Operation| case.story.is_strict && shard(&done.room) != shard(&case.notes.rooms[&RoomKind::Boston]);
    let provisional = case.history.done.iter().filter(|done| case.notes.provisional.contains(&done.request));
    let violations = provisional.filter(|done| is_strict(done) || was_connected(done));
    violations.map(|done| format!("{done:?} got a provisional ack")).collect()
}
