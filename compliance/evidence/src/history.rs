//! The state that an external verifier keeps about a cluster: the newest checkpoint of each audit log, and the keys
//! that signed them. It lets the verifier detect a rewritten history.

use std::collections::{BTreeMap, BTreeSet};

use hansard_domain::tree::Hash;
use serde::{Deserialize, Serialize};

use crate::checkpoint::{Checkpoint, Origin};
use crate::key::{Verifier, node_name};
use crate::ledger::Ledger;
use crate::note::{Note, NoteError};
use crate::proof::is_consistent;

/// The newest accepted checkpoint of each shard's audit log, and the trusted signing keys. It can be stored as JSON.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct History {
    /// The newest signed checkpoint of each audit log, keyed by `CLUSTER/SHARD`.
    checkpoints: BTreeMap<String, String>,
    keys: BTreeSet<String>,
}

/// How an accepted checkpoint relates to the saved checkpoint.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Accepted {
    /// No checkpoint of this audit log was saved before.
    First,
    /// The audit log has grown by this many entries, which may be 0.
    Grown(u64),
}

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Refused {
    #[error(transparent)]
    Note(#[from] NoteError),
    /// No majority of the voters has signed the checkpoint with trusted keys.
    #[error(
        "only {signed} of {voters} nodes have signed the checkpoint of {log} with known keys, but a majority is \
         required: try again"
    )]
    Unsigned {
        log: String,
        /// The number of signatures by trusted keys.
        signed: usize,
        voters: usize,
    },
    /// The checkpoint is older than the saved checkpoint, for example because it came from a lagging node.
    #[error(
        "the checkpoint of {log} has {size} entries, but an earlier one had {known}: try again; if the error \
         persists, the audit log was truncated"
    )]
    Older {
        log: String,
        /// The size of the rejected checkpoint.
        size: u64,
        /// The size of the saved checkpoint.
        known: u64,
    },
    /// The checkpoint is inconsistent with the saved checkpoint, so the history was rewritten.
    #[error(
        "the history of {log} was forked: its first {known} entries differ from those seen earlier. Keep your saved \
         checkpoints as evidence, and ask the cluster's operators for an explanation. If a forced failover lost \
         entries, continue with a new folder or state file"
    )]
    Forked {
        log: String,
        /// The size of the saved checkpoint.
        known: u64,
    },
    /// The checkpoint belongs to a different cluster than the saved checkpoints.
    #[error(
        "this is cluster {found}, but your saved checkpoints are from {known}. Either it was restored from a backup, \
         in which case its audit log states what is missing, or it is a different cluster. Check with its operators. \
         Keep the saved checkpoints as evidence, and continue without them"
    )]
    Other {
        /// The cluster of the saved checkpoints.
        known: String,
        /// The cluster of the rejected checkpoint.
        found: String,
    },
}

fn name(origin: &Origin) -> String {
    format!("{}/{}", origin.cluster, origin.shard)
}

impl History {
    /// Returns the newest saved checkpoint of an audit log.
    pub fn newest(&self, origin: &Origin) -> Option<Checkpoint> {
        let note = Note::parse(self.checkpoints.get(&name(origin))?).ok()?;
        Checkpoint::parse(&note.text).ok()
    }

    /// Returns the names of the nodes that signed the newest saved checkpoint of an audit log.
    pub fn signers(&self, origin: &Origin) -> Vec<String> {
        let note = self.checkpoints.get(&name(origin)).and_then(|note| Note::parse(note).ok());
        note.into_iter().flat_map(|note| note.signatures).map(|line| line.name).collect()
    }

    /// Trusts the keys of a shard's current voters after a forced failover, as `ledger` lists them.
    ///
    /// This applies only if a voter that was lost in the failover signed the saved checkpoint, or if that checkpoint
    /// has a single signature, as it does right after a failover. Such signers cannot vouch for their successors.
    pub fn follow_rescue(&mut self, origin: &Origin, ledger: &Ledger) {
        let Some(lost) = ledger.lost_voters(origin.shard) else { return };
        let signers = self.signers(origin);
        if signers.len() == 1 || lost.iter().any(|node| signers.contains(&node_name(origin.cluster, *node))) {
            ledger.voters(origin.shard).iter().for_each(|key| self.trust(key));
        }
    }

    /// Returns a copy that has only this audit log's checkpoint, and all keys.
    pub fn of(&self, origin: &Origin) -> Self {
        let name = name(origin);
        let checkpoints = self.checkpoints.get(&name).map(|note| (name, note.clone()));
        Self { checkpoints: checkpoints.into_iter().collect(), keys: self.keys.clone() }
    }

    pub fn checkpoints(&self) -> impl Iterator<Item = Checkpoint> {
        let notes = self.checkpoints.values().filter_map(|note| Note::parse(note).ok());
        notes.filter_map(|note| Checkpoint::parse(&note.text).ok())
    }

    /// Whether `key` is trusted.
    pub fn knows(&self, key: &Verifier) -> bool {
        self.keys.contains(&key.to_string())
    }

    /// Returns all trusted keys.
    pub fn keys(&self) -> impl Iterator<Item = Verifier> {
        self.keys.iter().filter_map(|key| key.parse().ok())
    }

    pub fn has_keys(&self) -> bool {
        !self.keys.is_empty()
    }

    /// Adds a key that was obtained over a trusted channel.
    pub fn trust(&mut self, key: &Verifier) {
        self.keys.insert(key.to_string());
    }

    /// Adds the keys of `other`, and those of its checkpoints that are newer.
    pub fn merge(&mut self, other: &Self) {
        self.keys.extend(other.keys.iter().cloned());
        for note in other.checkpoints.values() {
            // Skip malformed checkpoints, which `other` ignores too.
            let _ = self.remember(note);
        }
    }

    /// Saves a checkpoint from a trusted source without verifying it, unless a newer checkpoint is already saved.
    pub fn remember(&mut self, note: &str) -> Result<(), NoteError> {
        let checkpoint = Checkpoint::parse(&Note::parse(note)?.text)?;
        if self.newest(&checkpoint.origin).is_none_or(|known| known.size < checkpoint.size) {
            self.checkpoints.insert(name(&checkpoint.origin), note.to_owned());
        }
        Ok(())
    }

    /// Fails with [`Refused::Other`] if checkpoints are saved and `origin` belongs to another cluster.
    pub fn is_of(&self, origin: &Origin) -> Result<(), Refused> {
        let clusters: BTreeSet<String> = self.checkpoints().map(|known| known.origin.cluster.to_string()).collect();
        let found = origin.cluster.to_string();
        match clusters.first() {
            Some(known) if !clusters.contains(&found) => Err(Refused::Other { known: known.clone(), found }),
            _ => Ok(()),
        }
    }

    /// Verifies and saves the next checkpoint of an audit log.
    ///
    /// `voters` are the keys of the shard's voters, and `consistency` is the consistency proof from the saved
    /// checkpoint. The keys of the first checkpoint are trusted on first use. A new key becomes trusted once it has
    /// signed a checkpoint together with a majority of trusted keys.
    ///
    /// # Errors
    /// Returns the reason for rejecting the checkpoint. The history is then unchanged.
    pub fn accept(&mut self, note: &str, voters: &[Verifier], consistency: &[Hash]) -> Result<Accepted, Refused> {
        let parsed = Note::parse(note)?;
        let checkpoint = Checkpoint::parse(&parsed.text)?;
        let Checkpoint { origin, size, root } = checkpoint;
        self.is_of(&origin)?;
        let (log, before) = (format!("the audit log of shard {}", origin.shard), self.newest(&origin));
        let signers: BTreeSet<&Verifier> = voters.iter().filter(|voter| parsed.is_signed_by(voter)).collect();
        let counted = signers.iter().filter(|key| before.is_none() || self.knows(key)).count();
        // The source of `voters` could omit some, so assume at least as many voters as signed the previous checkpoint.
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

    /// Returns a signed checkpoint of a log with these entries, and the consistency proof from size `old`.
    fn signed_checkpoint(origin: Origin, entries: &[u8], old: u64, by: &[u8]) -> (String, Vec<Hash>) {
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
    fn history_rejects_forks_truncation_and_untrusted_signers() {
        let mut history = History::default();
        let (first, _) = signed_checkpoint(ORIGIN, b"abcde", 0, &[1, 2]);
        assert_eq!(history.accept(&first, &keys(&[1, 2, 3]), &[]), Ok(Accepted::First));
        let mut accept = |origin, entries: &[u8], by: &[u8], voters: &[u8]| {
            let old = history.newest(&ORIGIN).map_or(0, |known| known.size);
            let (note, proof) = signed_checkpoint(origin, entries, old, by);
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
            "key 4 is trusted, since it signed together with keys 1 and 2"
        );
        let kept = serde_json::to_string(&history).unwrap();
        assert_eq!(serde_json::from_str::<History>(&kept).unwrap(), history);
    }
}
