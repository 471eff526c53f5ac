//! A node's claim about its incarnations and its Raft log, and the objections that a peer can raise against the claim.

use hansard_domain::bug::{self, Bug};
use hansard_proto::cluster::v1::{self as wire, note_life_response as answer};
use hansard_storage::{Incarnation, PeerIncarnation};

use crate::error::RunError;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Claim {
    /// The node's incarnations, from the last one that enough peers are known to have recorded, up to the current one.
    pub(crate) incarnations: Vec<Incarnation>,
    /// The number of the last log record at the start of this incarnation.
    pub(crate) log_end_at_start: u64,
    /// The number of the last log record that the node has synced.
    pub(crate) synced: u64,
}

/// The reason why a node must stop.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Objection {
    /// The peer has recorded another incarnation of the node, which is newer or started from the same predecessor.
    OtherIncarnation(Incarnation),
    /// The node had synced its log up to this record, which it no longer has.
    HadSynced(u64),
    Retired,
}

impl Claim {
    /// Compares the claim with the state that was recorded for the node, and returns an objection if they conflict.
    pub(crate) fn objection(&self, recorded: &PeerIncarnation) -> Option<Objection> {
        if bug::is(Bug::OlderCopyAdmitted) {
            return None;
        }
        let had_synced = |here: u64| (recorded.synced > here).then_some(Objection::HadSynced(recorded.synced));
        if self.incarnations.last() == Some(&recorded.incarnation) {
            // A running process can be rolled back too, together with its memory.
            return had_synced(self.synced);
        }
        if self.incarnations.contains(&recorded.incarnation) {
            return had_synced(self.log_end_at_start);
        }
        // A majority has recorded the first incarnation in the claim, so any older recorded incarnation is obsolete.
        let first = self.incarnations.first().map_or(0, |incarnation| incarnation.number);
        (recorded.incarnation.number >= first).then_some(Objection::OtherIncarnation(recorded.incarnation))
    }

    /// Converts a peer's objection to this claim into the error with which the node exits.
    pub(super) fn refused(&self, node: u64, witness: String, objection: Objection) -> RunError {
        let last = self.incarnations.last().map_or(0, |incarnation| incarnation.number);
        let detail = match objection {
            Objection::Retired => return RunError::Retired { node, witness },
            Objection::OtherIncarnation(incarnation) if incarnation.number <= last => {
                format!("another process that started from the same data (start {})", incarnation.number)
            }
            Objection::OtherIncarnation(incarnation) => {
                format!("a later start of this node (start {}; this data ends at start {last})", incarnation.number)
            }
            Objection::HadSynced(record) => {
                format!("that this node's log was synced up to record {record}, but this copy ends at {}", self.synced)
            }
        };
        RunError::OlderCopy { node, witness, found: detail }
    }
}

pub(super) fn incarnation_to_wire(incarnation: Incarnation) -> wire::Life {
    wire::Life { number: incarnation.number, id: incarnation.id }
}

pub(super) fn incarnation_from_wire(incarnation: wire::Life) -> Incarnation {
    Incarnation { number: incarnation.number, id: incarnation.id }
}

pub(super) fn objection_to_wire(objection: Objection) -> answer::Objection {
    match objection {
        Objection::OtherIncarnation(incarnation) => answer::Objection::OtherLife(incarnation_to_wire(incarnation)),
        Objection::HadSynced(record) => answer::Objection::HadSynced(record),
        Objection::Retired => answer::Objection::Retired(wire::Done::default()),
    }
}

pub(super) fn objection_from_wire(objection: answer::Objection) -> Objection {
    match objection {
        answer::Objection::OtherLife(incarnation) => Objection::OtherIncarnation(incarnation_from_wire(incarnation)),
        answer::Objection::HadSynced(record) => Objection::HadSynced(record),
        answer::Objection::Retired(_) => Objection::Retired,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the incarnation with this number that `process` started.
    fn incarnation(number: u64, process: u64) -> Incarnation {
        Incarnation { number, id: process }
    }

    fn recorded(incarnation: Incarnation, synced: u64) -> PeerIncarnation {
        PeerIncarnation { incarnation, synced, address: String::new() }
    }

    fn claim(incarnations: &[Incarnation], log_end_at_start: u64, synced: u64) -> Claim {
        Claim { incarnations: incarnations.to_vec(), log_end_at_start, synced }
    }

    #[test]
    fn node_restarting_from_latest_data_is_admitted() {
        let next = claim(&[incarnation(3, 1), incarnation(4, 1)], 70, 71);
        assert_eq!(next.objection(&recorded(incarnation(3, 1), 70)), None);
        assert_eq!(next.objection(&recorded(incarnation(4, 1), 71)), None, "already reported");
        assert_eq!(next.objection(&recorded(incarnation(2, 9), 99)), None, "no other node recorded that start");
    }

    // Promise stale-nodes-stay-out.
    #[test]
    fn peer_objects_to_restart_from_older_data_copy() {
        let older = claim(&[incarnation(3, 1), incarnation(4, 2)], 70, 90);
        let objects = |recorded: PeerIncarnation| older.objection(&recorded);
        assert_eq!(objects(recorded(incarnation(5, 1), 0)), Some(Objection::OtherIncarnation(incarnation(5, 1))));
        assert_eq!(
            objects(recorded(incarnation(4, 1), 0)),
            Some(Objection::OtherIncarnation(incarnation(4, 1))),
            "same predecessor"
        );
        assert_eq!(
            objects(recorded(incarnation(3, 1), 71)),
            Some(Objection::HadSynced(71)),
            "a copy of a running node"
        );
        assert_eq!(
            objects(recorded(incarnation(4, 2), 91)),
            Some(Objection::HadSynced(91)),
            "a machine rolled back with its memory"
        );
        let legacy = claim(&[], 70, 70);
        assert!(legacy.objection(&recorded(incarnation(1, 1), 0)).is_some(), "data without incarnations");
    }

    #[test]
    fn objection_error_names_the_conflict_and_rejoin_flag() {
        let claim = claim(&[incarnation(3, 1)], 70, 70);
        let text = claim.refused(42, "node2".into(), Objection::HadSynced(71)).to_string();
        assert!(text.contains("node2") && text.contains("record 71") && text.contains("--rejoin 42"), "{text}");
        let text = claim.refused(42, "node2".into(), Objection::Retired).to_string();
        assert!(text.contains("was decommissioned") && text.contains("--rejoin 42"), "{text}");
    }
}
