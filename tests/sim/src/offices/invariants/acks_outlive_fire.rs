//! A final ack survives the loss of its office at its seq. A provisional one survives, once, if the sender's device or
//! the office's disks do.

use super::{Case, RoomKind};
use crate::{
    history::{Op, Operation},
    offices::{hosts::PATIENT, story::Survivors},
};

pub(super) fn check(case: &Case<'_>) -> Vec<String> {
    let mut violations = Vec::new();
    for done in &case.history.done {
        let entries = case.evidence.rooms.values().flat_map(|room| &room.entries);
        let found: Vec<_> = entries.filter(|entry| entry.is_made_by(&done.request)).collect();
        let may_expire = done.room == case.notes.rooms[&RoomKind::Brief];
        let author = &case.history.people[&done.client];
        if found.len() > 1 || found.iter().any(|it| it.actor != *author || (it.text != done.text && !may_expire)) {
            violations.push(format!("{done:?} is stored as {found:?}"));
        }
        if case.lost_ack(done).is_none() {
            continue;
        }
        if !case.notes.provisional.contains(&done.request) || !case.has_failover() {
            violations.push(format!("{done:?} is not at its seq, and no provisional ack and failover explain that"));
        } else if found.is_empty() && must_survive(case, done) {
            violations.push(format!("{done:?} is lost, although {:?} survived", case.story.survivors));
        }
    }
    for (at, room) in case.notes.creations.iter().flat_map(|creation| &creation.rooms) {
        if !case.evidence.rooms.contains_key(room) && !case.may_be_lost(room, *at) {
            violations.push(format!("room {room} is gone, whose creation was acked at {at:?}"));
        }
    }
    violations
}

/// Whether a provisional message must survive. Edits need not: a newer edit supersedes an older one, and another device
/// may hold its message.
fn must_survive(case: &Case<'_>, done: &Operation) -> bool {
    // If only devices survive, they must resend. They cannot do so for the users after `PATIENT`, who are revoked or in
    // no room, or in a room whose creation was lost.
    let can_resend = done.client <= PATIENT && case.evidence.rooms.contains_key(&done.room);
    done.op == Op::Send && (can_resend || case.story.survivors != Survivors::Devices)
}
