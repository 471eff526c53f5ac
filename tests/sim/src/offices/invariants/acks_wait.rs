//! No ack is provisional while the office has a working link, direct or relayed, and none ever is in strict mode.

use super::Case;
use crate::{history::Operation, offices::diary::RoomKind};

pub(super) fn check(case: &Case<'_>) -> Vec<String> {
    let was_connected = |done: &Operation| {
        case.notes.connected.iter().any(|time| done.begun >= time.start && done.acked_before(time.end).is_some())
    };
    // Boston is never in strict mode, and its off-site replica may be in the isolated office.
    let shard = |room: &String| case.evidence.rooms.get(room).and_then(|room| room.shard);
    // The failover moves the office's voters, so a shard without a home can get its majority at another site.
    let may_have_moved = |done: &Operation| {
        shard(&done.room) != shard(&case.notes.rooms[&RoomKind::Office])
            && case.notes.failover_start.is_some_and(|start| done.acked_before(start).is_none())
    };
    let is_strict = |done: &Operation| {
        let is_in_boston = shard(&done.room) == shard(&case.notes.rooms[&RoomKind::Boston]);
        case.story.is_strict && !is_in_boston && !may_have_moved(done)
    };
    let provisional = case.history.done.iter().filter(|done| case.notes.provisional.contains(&done.request));
    let violations = provisional.filter(|done| is_strict(done) || was_connected(done));
    violations.map(|done| format!("{done:?} got a provisional ack")).collect()
}
