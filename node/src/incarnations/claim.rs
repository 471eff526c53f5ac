//! What a node claims about its incarnations and its log, and the objections that another node's record can raise.

use hansard_domain::bug::{self, Bug};
use hansard_proto::cluster::v1::{self as wire, note_life_response as answer};
use hansard_storage::{Life, Noted};

use crate::error::RunError;

/// What a node reports about its own incarnations and log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Claim {
    /// The node's incarnations, from the last one that enough peers are known to have recorded up to the current one.
    pub(crate) lives: Vec<Life>,
    /// The last record of its log when this incarnation began.
    pub(crate) found: u64,
    /// The last record that it has synced.
    pub(crate) synced: u64,
}

/// Why a node must not go on.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Objection {
    /// This other incarnation of the node is on record; it came later or branched from the same predecessor.
    OtherLife(Life),
    /// It had synced its log up to this record, which it does not have.
    HadSynced(u64),
    /// It was decommissioned.
    Retired,
}

impl Claim {
    /// Compares the claim with what is recorded of the node, and returns the objection if they conflict.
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
        // A majority has recorded the first incarnation in the claim, so any older one on record is a dead end.
        let first = self.lives.first().map_or(0, |life| life.number);
        (noted.life.number >= first).then_some(Objection::OtherLife(noted.life))
    }

    /// The error with which the node that claims this ends.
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

    /// The life of this number that was begun by this process.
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
    fn who_goes_on_where_it_stopped_is_let_in() {
        let next = claim(&[life(3, 1), life(4, 1)], 70, 71);
        assert_eq!(next.objection(&noted(life(3, 1), 70)), None);
        assert_eq!(next.objection(&noted(life(4, 1), 71)), None, "already reported");
        assert_eq!(next.objection(&noted(life(2, 9), 99)), None, "no other node recorded that start");
    }

    // Promise stale-nodes-stay-out.
    #[test]
    fn who_goes_on_from_an_older_copy_is_found_out_by_whoever_knows_more() {
        let older = claim(&[life(3, 1), life(4, 2)], 70, 90);
        let objects = |noted: Noted| older.objection(&noted);
        assert_eq!(objects(noted(life(5, 1), 0)), Some(Objection::OtherLife(life(5, 1))));
        assert_eq!(objects(noted(life(4, 1), 0)), Some(Objection::OtherLife(life(4, 1))), "of the same life before");
        assert_eq!(objects(noted(life(3, 1), 71)), Some(Objection::HadSynced(71)), "a copy of a running node");
        assert_eq!(
            objects(noted(life(4, 2), 91)),
            Some(Objection::HadSynced(91)),
            "a machine put back, memory and all"
        );
        let unknowing = claim(&[], 70, 70);
        assert!(unknowing.objection(&noted(life(1, 1), 0)).is_some(), "from before lives were counted");
    }

    #[test]
    fn the_error_says_what_is_known_and_the_way_back_in() {
        let claim = claim(&[life(3, 1)], 70, 70);
        let text = claim.refused(42, "node2".into(), Objection::HadSynced(71)).to_string();
        assert!(text.contains("node2") && text.contains("record 71") && text.contains("--rejoin 42"), "{text}");
        let text = claim.refused(42, "node2".into(), Objection::Retired).to_string();
        assert!(text.contains("was decommissioned") && text.contains("--rejoin 42"), "{text}");
    }
}
