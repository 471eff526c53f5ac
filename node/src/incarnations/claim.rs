//! A node's claim about its incarnations and its Raft log, and the objections that a peer can raise against the claim.

use hansard_domain::bug::{self, Bug};
use hansard_proto::cluster::v1::{self as wire, note_life_response as answer};
use hansard_storage::{Life, Noted};

use crate::error::RunError;

/// A node's report of its own incarnations and Raft log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Claim {
    /// The node's incarnations, from the last one that enough peers are known to have recorded, up to the current one.
    pub(crate) lives: Vec<Life>,
    /// The number of the last log record at the start of this incarnation.
    pub(crate) found: u64,
    /// The number of the last log record that the node has synced.
    pub(crate) synced: u64,
}

/// The reason why a node must stop.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Objection {
    /// The peer has recorded another incarnation of the node, which is newer or started from the same predecessor.
    OtherLife(Life),
    /// The node had synced its log up to this record, which it no longer has.
    HadSynced(u64),
    /// The node was decommissioned.
    Retired,
}

impl Claim {
    /// Compares the claim with the state that was recorded for the node, and returns an objection if they conflict.
    pub(crate) fn objection(&self, noted: &Noted) -> Option<Objection> {
        if bug::is(Bug::OlderCopyLetIn) {
            return None;
        }
        let had_synced = |here: u64| (noted.synced > here).then_some(Objection::HadSynced(noted.synced));
        if self.lives.last() == Some(&noted.life) {
            // A running process can be rolled back too, together with its memory.
            return had_synced(self.synced);
        }
        if self.lives.contains(&noted.life) {
            return had_synced(self.found);
        }
        // A majority has recorded the first incarnation in the claim, so any older recorded incarnation is obsolete.
        let first = self.lives.first().map_or(0, |life| life.number);
        (noted.life.number >= first).then_some(Objection::OtherLife(noted.life))
    }

    /// Converts a peer's objection to this claim into the error with which the node exits.
    pub(super) fn refused(&self, node: u64, witness: String, objection: Objection) -> RunError {
        let last = self.lives.last().map_or(0, |life| life.number);
        let found = match objection {
            Objection::Retired => return RunError::Retired { node, witness },
            Objection::OtherLife(life) if life.number <= last => {
                format!("another process that started from the same data (start {})", life.number)
            }
            Objection::OtherLife(life) => {
                format!("a later start of this node (start {}; this data ends at start {last})", life.number)
            }
            Objection::HadSynced(record) => {
                format!("that this node's log was synced up to record {record}, but this copy ends at {}", self.synced)
            }
        };
        RunError::OlderCopy { node, witness, found }
    }
}

pub(super) fn from_life(life: Life) -> wire::Life {
    wire::Life { number: life.number, id: life.id }
}

pub(super) fn to_life(life: wire::Life) -> Life {
    Life { number: life.number, id: life.id }
}

pub(super) fn from_objection(objection: Objection) -> answer::Objection {
    match objection {
        Objection::OtherLife(life) => answer::Objection::OtherLife(from_life(life)),
        Objection::HadSynced(record) => answer::Objection::HadSynced(record),
        Objection::Retired => answer::Objection::Retired(wire::Done::default()),
    }
}

pub(super) fn to_objection(objection: answer::Objection) -> Objection {
    match objection {
        answer::Objection::OtherLife(life) => Objection::OtherLife(to_life(life)),
        answer::Objection::HadSynced(record) => Objection::HadSynced(record),
        answer::Objection::Retired(_) => Objection::Retired,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the incarnation with this number that `process` started.
    fn life(number: u64, process: u64) -> Life {
        Life { number, id: process }
    }

    fn noted(life: Life, synced: u64) -> Noted {
        Noted { life, synced, address: String::new() }
    }

    fn claim(lives: &[Life], found: u64, synced: u64) -> Claim {
        Claim { lives: lives.to_vec(), found, synced }
    }

    #[test]
    fn node_restarting_from_latest_data_is_admitted() {
        let next = claim(&[life(3, 1), life(4, 1)], 70, 71);
        assert_eq!(next.objection(&noted(life(3, 1), 70)), None);
        assert_eq!(next.objection(&noted(life(4, 1), 71)), None, "already reported");
        assert_eq!(next.objection(&noted(life(2, 9), 99)), None, "no other node recorded that start");
    }

    // Promise stale-nodes-stay-out.
    #[test]
    fn peer_objects_to_restart_from_older_data_copy() {
        let older = claim(&[life(3, 1), life(4, 2)], 70, 90);
        let objects = |noted: Noted| older.objection(&noted);
        assert_eq!(objects(noted(life(5, 1), 0)), Some(Objection::OtherLife(life(5, 1))));
        assert_eq!(objects(noted(life(4, 1), 0)), Some(Objection::OtherLife(life(4, 1))), "same predecessor");
        assert_eq!(objects(noted(life(3, 1), 71)), Some(Objection::HadSynced(71)), "a copy of a running node");
        assert_eq!(
            objects(noted(life(4, 2), 91)),
            Some(Objection::HadSynced(91)),
            "a machine rolled back with its memory"
        );
        let unknowing = claim(&[], 70, 70);
        assert!(unknowing.objection(&noted(life(1, 1), 0)).is_some(), "data without incarnations");
    }

    #[test]
    fn objection_error_names_the_conflict_and_rejoin_flag() {
        let claim = claim(&[life(3, 1)], 70, 70);
        let text = claim.refused(42, "node2".into(), Objection::HadSynced(71)).to_string();
        assert!(text.contains("node2") && text.contains("record 71") && text.contains("--rejoin 42"), "{text}");
        let text = claim.refused(42, "node2".into(), Objection::Retired).to_string();
        assert!(text.contains("was decommissioned") && text.contains("--rejoin 42"), "{text}");
    }
}
