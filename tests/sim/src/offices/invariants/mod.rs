//! What may never happen to offices, one file each. They go by what people were told and by what records hold.

mod acks_outlive_fire;
mod acks_wait;
mod heir_waits;
mod holds_unheard;
mod lease_ends;
mod one_link;
mod one_room;
mod refused_unsaid;
mod rescue_waits;
mod sees_no_more;
mod seqs_once;
mod talks_on;

use std::{collections::BTreeSet, ops::Range, time::Duration};

use hansard_domain::Kind;

use super::{
    diary::{Notes, Place},
    story::{Ending, Story},
};
use crate::{
    evidence::Evidence,
    history::{Done, Inner as History},
    invariants::check_some,
};

/// All that is known of a run.
pub(super) struct Case<'a> {
    pub(super) story: Story,
    pub(super) cut: Range<Duration>,
    pub(super) notes: &'a Notes,
    pub(super) history: &'a History,
    /// What the office's nodes held at the end of the cut.
    pub(super) in_office: &'a Evidence,
    /// What the cluster holds once all is over.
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
    ("holds_unheard", holds_unheard::check),
    ("refused_unsaid", refused_unsaid::check),
    ("lease_ends", lease_ends::check),
    ("rescue_waits", rescue_waits::check),
    ("heir_waits", heir_waits::check),
    ("talks_on", talks_on::check),
];

/// The invariants of all other seeds that hold here as they are.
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

/// All violations of what is promised of offices.
pub(super) fn check(case: &Case<'_>) -> Vec<String> {
    let named = |(name, check): &(&'static str, Check)| {
        check(case).into_iter().map(|what| format!("{name}: {what}")).collect::<Vec<_>>()
    };
    ALL.iter().flat_map(named).collect()
}

/// All violations of the usual invariants, by the messages and edits of the rooms whose texts stay.
pub(super) fn check_usual(
    notes: &Notes,
    history: &History,
    moved: &BTreeSet<String>,
    evidence: &mut Evidence,
) -> Vec<String> {
    evidence.rooms.remove(&notes.rooms[&Place::Brief]);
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
        let is_recovered = |done: &Done| self.evidence.places(&done.request).iter().any(|(_, entry)| entry.recovered);
        let all = self.history.done.iter().filter(|done| done.room != self.notes.rooms[&Place::Brief]).cloned();
        let (moved, done): (Vec<Done>, _) = all.partition(|done| self.lost_ack(done).is_some() || is_recovered(done));
        let usual = History { people: self.history.people.clone(), done, ..History::default() };
        (usual, moved.into_iter().map(|done| done.request).collect())
    }

    fn has_failover(&self) -> bool {
        self.story.ending != Ending::Rejoin
    }

    /// Whether a room was at home in the office.
    fn is_of_office(&self, room: &str) -> bool {
        self.in_office.rooms.get(room).is_some_and(|room| room.shard == self.notes.shard)
    }

    /// When a deed was acked that is not at its seq in the end.
    fn lost_ack(&self, done: &Done) -> Option<Duration> {
        let is_there =
            self.evidence.entry(&done.room, done.acked()?).is_some_and(|entry| entry.request == done.request);
        done.ended.as_ref().filter(|_| !is_there).map(|(at, _)| *at)
    }

    /// Whether a rescue may give up what a room acked at this time: its record said by then that the office was alone.
    fn may_give_up(&self, room: &str, acked: Duration) -> bool {
        // An ack may be on its way when the fire comes.
        let alone = self.notes.alone_at.map(|from| from..self.cut.end + Duration::from_millis(50));
        self.has_failover()
            && !self.story.is_strict
            && self.is_of_office(room)
            && alone.is_some_and(|alone| alone.contains(&acked))
    }
}
