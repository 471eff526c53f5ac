//! What an outside verifier remembers of a cluster: the newest checkpoint of each record, and the keys that signed
//! them. With it the verifier detects a history that differs from the one it saw before.

use std::collections::{BTreeMap, BTreeSet};

use hansard_domain::tree::Hash;
use serde::{Deserialize, Serialize};

use crate::checkpoint::{Checkpoint, Origin};
use crate::key::{Verifier, node_name};
use crate::ledger::Ledger;
use crate::note::{Note, NoteError};
use crate::proof::is_consistent;

/// The newest accepted checkpoint of each record, and the keys that signed them. It is stored as JSON.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct History {
    /// The newest checkpoint of each record, by `CLUSTER/SHARD`.
    checkpoints: BTreeMap<String, String>,
    /// What nodes have signed with.
    keys: BTreeSet<String>,
}

/// How a checkpoint goes on from what is remembered.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Accepted {
    /// Nothing was known of this record.
    First,
    /// It has grown by so many entries, or not at all.
    Grown(u64),
}

/// Why a checkpoint is not believed.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Refused {
    /// It is none.
    #[error(transparent)]
    Note(#[from] NoteError),
    /// Too few of those who vote have signed it with keys that are known.
    #[error(
        "only {signed} of {voters} nodes have signed the checkpoint of {log} with known keys, but a majority is \
         required: try again"
    )]
    Unsigned {
        /// Which record.
        log: String,
        /// Whose signature counts.
        signed: usize,
        /// How many vote.
        voters: usize,
    },
    /// It is older than what is remembered: whoever told it was behind.
    #[error(
        "the checkpoint of {log} has {size} entries, but an earlier one had {known}: try again; if the error \
         persists, the audit log was truncated"
    )]
    Older {
        /// Which record.
        log: String,
        /// Its entries.
        size: u64,
        /// The entries that are known.
        known: u64,
    },
    /// The record is not what it was.
    #[error(
        "the history of {log} was forked: its first {known} entries differ from those seen earlier. Keep your saved \
         checkpoints as evidence, and ask the cluster's operators for an explanation"
    )]
    Forked {
        /// Which record.
        log: String,
        /// The entries that are known.
        known: u64,
    },
    /// It is of a cluster of which nothing is remembered, but of another one.
    #[error(
        "this is cluster {found}, but your saved checkpoints are from {known}. Either it was restored from a backup, \
         in which case its audit log states what is missing, or it is a different cluster. Check with its operators, \
         then remove the saved checkpoints to continue"
    )]
    Other {
        /// The cluster that is remembered.
        known: String,
        /// The cluster whose checkpoint it is.
        found: String,
    },
}

fn name(origin: &Origin) -> String {
    format!("{}/{}", origin.cluster, origin.shard)
}

impl History {
    /// The newest checkpoint of a record.
    pub fn newest(&self, origin: &Origin) -> Option<Checkpoint> {
        let note = Note::parse(self.checkpoints.get(&name(origin))?).ok()?;
        Checkpoint::parse(&note.text).ok()
    }

    /// The names of the nodes that have signed the newest checkpoint of a record.
    pub fn signers(&self, origin: &Origin) -> Vec<String> {
        let note = self.checkpoints.get(&name(origin)).and_then(|note| Note::parse(note).ok());
        note.into_iter().flat_map(|note| note.signatures).map(|line| line.name).collect()
    }

    /// Learns the keys of a shard's new voters from the record of `meta`, if that says that those who signed what is
    /// remembered were lost with their office: they can't vouch for their successors. Neither can an heir that signed
    /// alone.
    pub fn follow_rescue(&mut self, origin: &Origin, ledger: &Ledger) {
        let Some(lost) = ledger.lost_voters(origin.shard) else { return };
        let signers = self.signers(origin);
        if signers.len() == 1 || lost.iter().any(|node| signers.contains(&node_name(origin.cluster, *node))) {
            ledger.voters(origin.shard).iter().for_each(|key| self.trust(key));
        }
    }

    /// What is remembered of one record, with all keys.
    pub fn of(&self, origin: &Origin) -> Self {
        let name = name(origin);
        let checkpoints = self.checkpoints.get(&name).map(|note| (name, note.clone()));
        Self { checkpoints: checkpoints.into_iter().collect(), keys: self.keys.clone() }
    }

    /// All newest checkpoints.
    pub fn checkpoints(&self) -> impl Iterator<Item = Checkpoint> {
        let notes = self.checkpoints.values().filter_map(|note| Note::parse(note).ok());
        notes.filter_map(|note| Checkpoint::parse(&note.text).ok())
    }

    /// Whether a key is known.
    pub fn knows(&self, key: &Verifier) -> bool {
        self.keys.contains(&key.to_string())
    }

    /// All keys that are known.
    pub fn keys(&self) -> impl Iterator<Item = Verifier> {
        self.keys.iter().filter_map(|key| key.parse().ok())
    }

    /// Whether any key is known.
    pub fn has_keys(&self) -> bool {
        !self.keys.is_empty()
    }

    /// Remembers a key that came by a way that is trusted.
    pub fn trust(&mut self, key: &Verifier) {
        self.keys.insert(key.to_string());
    }

    /// Remembers what another one does, too.
    pub fn merge(&mut self, other: &Self) {
        self.keys.extend(other.keys.iter().cloned());
        for note in other.checkpoints.values() {
            // What is no checkpoint was none there either.
            let _ = self.remember(note);
        }
    }

    /// Remembers a checkpoint that somebody vouches for, unless a newer one is known.
    ///
    /// # Errors
    /// It is none.
    pub fn remember(&mut self, note: &str) -> Result<(), NoteError> {
        let checkpoint = Checkpoint::parse(&Note::parse(note)?.text)?;
        if self.newest(&checkpoint.origin).is_none_or(|known| known.size < checkpoint.size) {
            self.checkpoints.insert(name(&checkpoint.origin), note.to_owned());
        }
        Ok(())
    }

    /// Whether a record is one of the cluster that is remembered, if any is.
    ///
    /// # Errors
    /// It is another one's.
    pub fn is_of(&self, origin: &Origin) -> Result<(), Refused> {
        let clusters: BTreeSet<String> = self.checkpoints().map(|known| known.origin.cluster.to_string()).collect();
        let found = origin.cluster.to_string();
        match clusters.first() {
            Some(known) if !clusters.contains(&found) => Err(Refused::Other { known: known.clone(), found }),
            _ => Ok(()),
        }
    }

    /// Takes the next checkpoint of a record, with what the nodes sign with that vote on it, and the proof that it goes on from the one
    /// that is remembered. The first is believed; keys that are new are known as soon as those that were known have signed beside them.
    ///
    /// # Errors
    /// Why it is not believed; nothing has changed then.
    pub fn accept(&mut self, note: &str, voters: &[Verifier], consistency: &[Hash]) -> Result<Accepted, Refused> {
        let parsed = Note::parse(note)?;
        let checkpoint = Checkpoint::parse(&parsed.text)?;
        let Checkpoint { origin, size, root } = checkpoint;
        self.is_of(&origin)?;
        let (log, before) = (format!("the audit log of shard {}", origin.shard), self.newest(&origin));
        let signers: BTreeSet<&Verifier> = voters.iter().filter(|voter| parsed.is_signed_by(voter)).collect();
        let counted = signers.iter().filter(|key| before.is_none() || self.knows(key)).count();
        // Who tells the voters may leave some out: there are at least as many as have signed before.
        let signed_before = self.checkpoints.get(&name(&origin)).and_then(|note| Note::parse(note).ok());
        let voters = voters.len().max(signed_before.map_or(0, |note| note.signatures.len()));
        if counted <= voters / 2 {
            return Err(Refused::Unsigned { log, signed: counted, voters });
        }
        let accepted = match before {
            None => Accepted::First,
            Some(Checkpoint { size: known, .. }) if size < known => return Err(Refused::Older { log, size, known }),
            Some(old) if !is_consistent((&old.root, old.size), (&root, size), consistency) => {
                return Err(Refused::Forked { log, known: old.size });
            }
            Some(old) => Accepted::Grown(size - old.size),
        };
        self.keys.extend(signers.iter().map(ToString::to_string));
        self.checkpoints.insert(name(&origin), note.to_owned());
        Ok(accepted)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::key::Signer;
    use crate::proof::{consistency, range_hash};
    use hansard_domain::tree::{Frontier, leaf_hash};
    use hansard_domain::{ClusterId, ShardId};

    const ORIGIN: Origin = Origin { cluster: ClusterId::from_bytes([8; 16]), shard: ShardId::from_bytes([1; 16]) };

    fn signer(node: u8) -> Signer {
        Signer::new(node_name(ORIGIN.cluster, node.into()), &[node; 32])
    }

    fn keys(nodes: &[u8]) -> Vec<Verifier> {
        nodes.iter().map(|node| signer(*node).verifier().clone()).collect()
    }

    /// A checkpoint of a record whose entries are these, and the proof from an earlier size.
    fn told(origin: Origin, entries: &[u8], old: u64, by: &[u8]) -> (String, Vec<Hash>) {
        let leaves: Vec<Hash> = entries.iter().map(|entry| leaf_hash(&[&[*entry]])).collect();
        let root = |from: usize, to: usize| {
            let mut tree = Frontier::default();
            tree.extend(&mut leaves[from..to].to_vec());
            tree.root()
        };
        let text = Checkpoint { origin, size: entries.len() as u64, root: root(0, entries.len()) }.to_string();
        let line = |node: &u8| signer(*node).verifier().line(&signer(*node).sign(&text));
        let note = Note { signatures: by.iter().map(line).collect(), text }.to_string();
        let subtree = |at: crate::Subtree| {
            let from = (at.index << at.height) as usize;
            Ok::<_, ()>(root(from, from + (1 << at.height)))
        };
        let proof = consistency(old, entries.len() as u64).into_iter().map(|range| range_hash(range, subtree).unwrap());
        (note, proof.collect())
    }

    // Promise tampering-is-found.
    #[test]
    fn a_history_goes_on_and_is_not_forked_cut_or_signed_by_strangers() {
        let mut history = History::default();
        let (first, _) = told(ORIGIN, b"abcde", 0, &[1, 2]);
        assert_eq!(history.accept(&first, &keys(&[1, 2, 3]), &[]), Ok(Accepted::First));
        let mut accept = |origin, entries: &[u8], by: &[u8], voters: &[u8]| {
            let old = history.newest(&ORIGIN).map_or(0, |known| known.size);
            let (note, proof) = told(origin, entries, old, by);
            history.accept(&note, &keys(voters), &proof)
        };
        assert_eq!(accept(ORIGIN, b"abcdefgh", &[1, 2, 4], &[1, 2, 4]), Ok(Accepted::Grown(3)));
        let forked = accept(ORIGIN, b"abXdefghi", &[1, 2], &[1, 2, 4]);
        assert_eq!(
            forked,
            Err(Refused::Forked { log: "the audit log of shard 01010101010101010101010101010101".into(), known: 8 })
        );
        assert!(matches!(
            accept(ORIGIN, b"abcdefg", &[1, 2], &[1, 2, 4]),
            Err(Refused::Older { size: 7, known: 8, .. })
        ));
        assert!(matches!(accept(ORIGIN, b"abcdefgh", &[1, 5], &[1, 5, 6]), Err(Refused::Unsigned { signed: 1, .. })));
        assert!(matches!(accept(ORIGIN, b"abcdefgh", &[1], &[1]), Err(Refused::Unsigned { signed: 1, voters: 3, .. })));
        let other = Origin { cluster: ClusterId::from_bytes([9; 16]), ..ORIGIN };
        assert!(matches!(accept(other, b"abcdefgh", &[1, 2], &[1, 2, 4]), Err(Refused::Other { .. })));
        assert!(
            matches!(accept(ORIGIN, b"abcdefgh", &[2, 4], &[2, 4, 5]), Ok(Accepted::Grown(0))),
            "4 came beside 1 and 2"
        );
        let kept = serde_json::to_string(&history).unwrap();
        assert_eq!(serde_json::from_str::<History>(&kept).unwrap(), history);
    }
}
