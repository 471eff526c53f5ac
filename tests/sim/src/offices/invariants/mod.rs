//! The invariants of the office simulation, one per file. They check the users' observations against the audit logs.

mod acks_outlive_fire;
mod acks_wait;
mod failover_waits;
mod isolated_holds;
mod lease_ends;
mod one_link;
mod one_room;
mod refused_unsaid;
mod sees_no_more;
mod seqs_once;
mod stays_available;
mod successor_waits;

use std::{collections::BTreeSet, ops::Range, time::Duration};

use hansard_domain::Kind;

use super::{
    diary::{Notes, RoomKind},
    story::{Ending, Story},
};
use crate::{
    evidence::Evidence,
    history::{Inner as History, Operation},
    invariants::check_some,
};

/// Everything that is known about a run.
pub(super) struct Case<'a> {
    pub(super) story: Story,
    pub(super) partition: Range<Duration>,
    pub(super) notes: &'a Notes,
    pub(super) history: &'a History,
    /// The data of the office's nodes at the end of the partition.
    pub(super) in_office: &'a Evidence,
    /// The data of the cluster at the end of the run.
    pub(super) evidence: &'a Evidence,
}

type Check = fn(&Case<'_>) -> Vec<String>;

const ALL: [(&str, Check); 12] = [
    ("acks_wait", acks_wait::check),
    ("one_link", one_link::check),
    ("acks_outlive_fire", acks_outlive_fire::check),
    ("one_room", one_room::check),
    ("seqs_once", seqs_once::check),
    ("sees_no_more", sees_no_more::check),
    ("isolated_holds", isolated_holds::check),
    ("refused_unsaid", refused_unsaid::check),
    ("lease_ends", lease_ends::check),
    ("failover_waits", failover_waits::check),
    ("successor_waits", successor_waits::check),
    ("stays_available", stays_available::check),
];

/// The invariants of the main simulation that apply here unchanged.
const USUAL: [&str; 9] = [
    "acked_once",
    "unknown_at_most_once",
    "no_phantom",
    "real_time_order",
    "client_order",
    "replicas_equal",
    "voters_placed",
    "record_tree",
    "time_increasing",
];

pub(super) fn check(case: &Case<'_>) -> Vec<String> {
    let named = |(name, check): &(&'static str, Check)| {
        check(case).into_iter().map(|what| format!("{name}: {what}")).collect::<Vec<_>>()
    };
    ALL.iter().flat_map(named).collect()
}

/// Returns the violations of the main simulation's invariants, for the messages and edits of the rooms that do not
/// expire.
pub(super) fn check_usual(
    notes: &Notes,
    history: &History,
    moved: &BTreeSet<String>,
    evidence: &mut Evidence,
) -> Vec<String> {
    evidence.rooms.remove(&notes.rooms[&RoomKind::Brief]);
    for room in evidence.rooms.values_mut() {
        room.entries.retain(|entry| matches!(entry.kind, Kind::Message | Kind::Edit));
        room.entries.retain(|entry| !entry.recovered && !moved.contains(&entry.request));
    }
    check_some(history, evidence, |name| USUAL.contains(&name))
}

impl Case<'_> {
    /// The history for [`check_usual`], and the requests that it leaves out because they were resent or recovered at
    /// another seq. `acks_outlive_fire` checks those.
    pub(super) fn usual_history(&self) -> (History, BTreeSet<String>) {
        let is_recovered =
            |done: &Operation| self.evidence.entries_of_request(&done.request).iter().any(|(_, entry)| entry.recovered);
        let all = self.history.done.iter().filter(|done| done.room != self.notes.rooms[&RoomKind::Brief]).cloned();
        let (moved, done): (Vec<Operation>, _) =
            all.partition(|done| self.lost_ack(done).is_some() || is_recovered(done));
        let usual = History { people: self.history.people.clone(), done, ..History::default() };
        (usual, moved.into_iter().map(|done| done.request).collect())
    }

    fn has_failover(&self) -> bool {
        self.story.ending != Ending::Rejoin
    }

    /// Whether a room's home was the isolated office.
    fn is_of_office(&self, room: &str) -> bool {
        self.in_office.rooms.get(room).is_some_and(|room| room.shard == self.notes.shard)
    }

    /// Returns the ack time of an operation that is not at its acked seq in the end.
    fn lost_ack(&self, done: &Operation) -> Option<Duration> {
        let is_there =
            self.evidence.entry(&done.room, done.acked()?).is_some_and(|entry| entry.request == done.request);
        done.ended.as_ref().filter(|_| !is_there).map(|(at, _)| *at)
    }

    /// Whether a forced failover may lose what a room acked at this time, because the audit log had recorded the
    /// isolation by then.
    fn may_be_lost(&self, room: &str, acked: Duration) -> bool {
        // An ack may be in flight when the office is destroyed.
        let isolated = self.notes.isolated_at.map(|from| from..self.partition.end + Duration::from_millis(50));
        self.has_failover()
            && !self.story.is_strict
            && self.is_of_office(room)
            && isolated.is_some_and(|isolated| isolated.contains(&acked))
    }
}
