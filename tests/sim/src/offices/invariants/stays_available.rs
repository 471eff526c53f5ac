//! During a partition both sides keep sending messages, in their own rooms and in branches of the other side's rooms.
//! Both sides can revoke users.

use std::{ops::Range, time::Duration};

use super::{Case, RoomKind};
use crate::offices::{
    hosts::{OFFICE, PEOPLE, REVOKED_IN_OFFICE, REVOKED_OUTSIDE},
    story::{FAULT_DELAY, LEASE, OfficeFault, SILENCE},
};

/// By this time, routers without updates from `meta` would otherwise refuse all users, and killed nodes have restarted.
const LATE: Duration = Duration::from_secs(12);

pub(super) fn check(case: &Case<'_>) -> Vec<String> {
    if case.story.length < FAULT_DELAY {
        return Vec::new();
    }
    let mut violations = Vec::new();
    let mut require_ack = |in_office: bool, what: &str, is_room: &dyn Fn(&String) -> bool, during: Range<Duration>| {
        let (from, to) = (case.partition.start + during.start, case.partition.start + during.end);
        let mut there = case.history.done.iter().filter(|done| (PEOPLE[done.client] == OFFICE) == in_office);
        let is_read_only = in_office && case.story.is_strict;
        if !is_read_only
            && !there.any(|done| is_room(&done.room) && done.begun >= from && done.acked_before(to).is_some())
        {
            let side = if in_office { "in the office" } else { "outside" };
            violations.push(format!("nothing was acked {side} in {what}, {during:?} into the partition"));
        }
    };
    let is = |place: RoomKind| move |room: &String| *room == case.notes.rooms[&place];
    let is_branch = |room: &String| case.notes.branches.contains(room);
    require_ack(true, "its room", &is(RoomKind::Office), SILENCE..FAULT_DELAY);
    require_ack(true, "a branch", &is_branch, Duration::ZERO..FAULT_DELAY);
    require_ack(false, "Boston's room", &is(RoomKind::Boston), SILENCE..FAULT_DELAY);
    require_ack(false, "the spread room", &is(RoomKind::Spread), SILENCE..FAULT_DELAY);
    require_ack(false, "a branch", &is_branch, Duration::ZERO..FAULT_DELAY);
    // A clock that jumps ahead ends the lease early.
    if case.story.length > LEASE && case.story.trouble != OfficeFault::ClocksAhead {
        require_ack(true, "its room", &is(RoomKind::Office), LATE..LEASE);
    }
    for person in [REVOKED_IN_OFFICE, REVOKED_OUTSIDE] {
        let gets_no_ack = person == REVOKED_IN_OFFICE && case.story.is_strict;
        if !gets_no_ack && !case.notes.revoked.contains_key(&person) {
            violations.push(format!("client{person} could not be revoked during the partition"));
        }
    }
    violations
}
