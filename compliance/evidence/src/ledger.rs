//! Tracks the nodes' signing keys and each shard's voters from the audit log of `meta`. They determine which signatures
//! on a checkpoint count.

use std::collections::{BTreeMap, BTreeSet};

use hansard_domain::meta::cluster::failover::FailoverAction;
use hansard_domain::meta::{MetaAction, NodeKey, ShardAction};
use hansard_domain::{ClusterId, CodecError, Kind, NodeId, ShardId};

use crate::checkpoint::Checkpoint;
use crate::key::{Verifier, node_name, succession};
use crate::note::Note;

/// The signing keys of a cluster's nodes, and the voters of its shards.
#[derive(Clone, Debug, Default)]
pub struct Ledger {
    cluster: Option<ClusterId>,
    names: BTreeMap<NodeId, String>,
    /// Each node's keys, oldest first. The last key is the current one.
    keys: BTreeMap<NodeId, Vec<NodeKey>>,
    voters: BTreeMap<ShardId, Vec<NodeId>>,
    /// The shards that were added after the bootstrap.
    added: BTreeSet<ShardId>,
    /// The voters that each shard lost in forced failovers.
    lost: BTreeMap<ShardId, Vec<NodeId>>,
}

/// The reason why a checkpoint or an entry of `meta` was rejected.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
pub enum LedgerError {
    #[error(transparent)]
    Codec(#[from] CodecError),
    /// A node's new key is not signed with its previous key.
    #[error("the new key of {0} is not signed with its previous key and may be forged: contact the node's operator")]
    NotFollowed(String),
    /// The checkpoint belongs to another cluster.
    #[error(
        "the checkpoint is from {found}, but this audit log belongs to cluster {wanted}: use a checkpoint from this \
         cluster"
    )]
    Foreign {
        /// The cluster of this audit log.
        wanted: String,
        /// The cluster named in the checkpoint.
        found: String,
    },
    /// The audit log of `meta` does not name the checkpoint's shard.
    #[error(
        "shard {0} was never opened according to the audit log of `meta`: fetch the checkpoints again; if the error \
         persists, this one may be forged"
    )]
    UnknownShard(ShardId),
    /// A node's signature does not match the checkpoint's text.
    #[error("the signature of {0} does not match this checkpoint: the checkpoint was changed, or is forged")]
    Forged(String),
    /// No majority of the voters has signed.
    #[error(
        "only {signed} of the {voters} nodes that store this audit log have signed the checkpoint{}, but a majority \
         is required: {advice}",
        if *.known_only { " with a known key" } else { "" },
        advice = if *.known_only {
            "obtain the cluster's current keys over a trusted channel (`hansard audit keys`)"
        } else {
            "fetch the checkpoint again; if the error persists, it may be forged"
        }
    )]
    TooFew {
        /// The number of signatures that count.
        signed: usize,
        voters: usize,
        /// Whether only trusted keys were counted.
        known_only: bool,
    },
}

impl Ledger {
    pub fn is_affected_by(kind: Kind) -> bool {
        matches!(
            kind,
            Kind::ClusterFounded
                | Kind::NodeRegistered
                | Kind::PlacementSet
                | Kind::ReplicasSet
                | Kind::NodeKeySet
                | Kind::Restored
                | Kind::ShardRescued
                | Kind::ShardOpened
        )
    }

    /// Applies the next relevant entry of the audit log of `meta`.
    ///
    /// # Errors
    /// Fails if the content cannot be decoded, or if a node's new key is not signed with its previous key.
    pub fn take(&mut self, kind: Kind, content: &[u8]) -> Result<(), LedgerError> {
        match MetaAction::of_entry(kind, content)? {
            MetaAction::Bootstrap { cluster, nodes, meta, shards, .. } => {
                self.cluster = Some(cluster);
                self.names.extend(nodes.into_iter().map(|node| (node.id, node.name)));
                self.voters.insert(ShardId::META, meta);
                self.voters.extend(shards);
            }
            MetaAction::Restore { cluster, node, .. } => {
                self.cluster = Some(cluster);
                self.voters.values_mut().for_each(|voters| *voters = vec![node.id]);
                self.names.insert(node.id, node.name);
            }
            MetaAction::Failover(FailoverAction::HandOver { shard, successor, .. }) => {
                self.voters.insert(shard, vec![successor.node]);
                self.lost.entry(shard).or_default().extend(successor.lost);
            }
            // A forming shard has no rooms and no checkpoints, and gets a new id whenever it is placed again.
            MetaAction::Shards(ShardAction::Open { shard, voters, .. }) => {
                self.added.insert(shard);
                self.voters.insert(shard, voters);
            }
            MetaAction::RegisterNode(node) => drop(self.names.insert(node.id, node.name)),
            MetaAction::SetPlacement { shard, voters, .. } | MetaAction::SetReplicas { shard, voters, .. } => {
                drop(self.voters.insert(shard, voters))
            }
            MetaAction::SetNodeKey { node, key, signature } => {
                let cluster = self.cluster.unwrap_or_default();
                let before = self.keys.get(&node).and_then(|keys| keys.last());
                let follows = before.is_none_or(|before| {
                    let (verifier, text) =
                        (Verifier::of_node(cluster, node, *before), succession(&node_name(cluster, node), &key));
                    signature.is_some_and(|signature| verifier.verify(&text, &signature))
                });
                if !follows {
                    return Err(LedgerError::NotFollowed(self.name(node)));
                }
                self.keys.entry(node).or_default().push(key);
            }
            _ => {}
        }
        Ok(())
    }

    pub fn cluster(&self) -> Option<ClusterId> {
        self.cluster
    }

    /// Returns `meta`, the initial shards, and the added shards that have opened.
    pub fn shards(&self) -> impl Iterator<Item = ShardId> {
        self.voters.keys().copied()
    }

    /// Whether a shard was added after the bootstrap. Such a shard has entries from the moment that it opens.
    pub fn is_added(&self, shard: ShardId) -> bool {
        self.added.contains(&shard)
    }

    /// Returns the voters that a shard lost with their office, or `None` if it never had a forced failover.
    pub fn lost_voters(&self, shard: ShardId) -> Option<&[NodeId]> {
        self.lost.get(&shard).map(Vec::as_slice)
    }

    /// Formats a node's name and id for error messages and reports.
    pub fn name(&self, node: NodeId) -> String {
        self.names.get(&node).map_or_else(|| format!("node {node}"), |name| format!("{name} ({node})"))
    }

    /// Returns the current keys of a shard's voters.
    pub fn voters(&self, shard: ShardId) -> Vec<Verifier> {
        let voters = self.voters.get(&shard).into_iter().flatten();
        voters.filter_map(|node| self.verifier(*node)).collect()
    }

    /// Returns the current key of every node that has published a key.
    pub fn keys(&self) -> Vec<Verifier> {
        self.keys.keys().filter_map(|node| self.verifier(*node)).collect()
    }

    /// Returns a node's current key.
    pub fn verifier(&self, node: NodeId) -> Option<Verifier> {
        Some(Verifier::of_node(self.cluster?, node, *self.keys.get(&node)?.last()?))
    }

    /// Checks that a majority of the shard's voters have signed a checkpoint, and returns those voters. If `known` is
    /// given, a signature counts only if `known` accepts its key or an earlier key of the same node.
    ///
    /// # Errors
    /// Fails if the checkpoint belongs to another cluster or an unknown shard, has an invalid signature, or has too few
    /// signatures.
    pub fn check(
        &self,
        note: &Note,
        checkpoint: &Checkpoint,
        known: Option<&dyn Fn(&Verifier) -> bool>,
    ) -> Result<Vec<NodeId>, LedgerError> {
        let cluster = self.cluster.unwrap_or_default();
        if checkpoint.origin.cluster != cluster {
            let found = format!("cluster {}", checkpoint.origin.cluster);
            return Err(LedgerError::Foreign { wanted: cluster.to_string(), found });
        }
        let shard = checkpoint.origin.shard;
        let voters = self.voters.get(&shard).ok_or(LedgerError::UnknownShard(shard))?;
        let mut signed = Vec::new();
        for &node in voters {
            let Some(verifier) = self.verifier(node) else { continue };
            let own = |line: &&crate::Signature| line.name == verifier.name && line.key_id == verifier.id();
            let Some(line) = note.signatures.iter().find(own) else { continue };
            if !verifier.verify(&note.text, &line.bytes) {
                return Err(LedgerError::Forged(self.name(node)));
            }
            let keys = self.keys.get(&node).into_iter().flatten();
            if known.is_none_or(|known| keys.clone().any(|key| known(&Verifier::of_node(cluster, node, *key)))) {
                signed.push(node);
            }
        }
        if signed.len() > voters.len() / 2 {
            return Ok(signed);
        }
        Err(LedgerError::TooFew { signed: signed.len(), voters: voters.len(), known_only: known.is_some() })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checkpoint::Origin;
    use crate::key::Signer;
    use hansard_domain::meta::NodeInfo;

    const CLUSTER: ClusterId = ClusterId::from_bytes([8; 16]);
    const SHARD: ShardId = ShardId::from_bytes([1; 16]);

    fn signer(node: NodeId, seed: u8) -> Signer {
        Signer::new(node_name(CLUSTER, node), &[seed; 32])
    }

    fn take(ledger: &mut Ledger, action: MetaAction) -> Result<(), LedgerError> {
        ledger.take(action.kind(), &action.content())
    }

    fn set(node: NodeId, seed: u8, by: Option<u8>) -> MetaAction {
        let key = signer(node, seed).verifier().key;
        let signature = by.map(|by| signer(node, by).sign(&succession(&node_name(CLUSTER, node), &key)));
        MetaAction::SetNodeKey { node, key, signature }
    }

    fn ledger() -> Ledger {
        let node = |id| NodeInfo { id, name: format!("node{id}"), ..NodeInfo::default() };
        let mut ledger = Ledger::default();
        let bootstrap = MetaAction::Bootstrap {
            cluster: CLUSTER,
            nodes: vec![node(1), node(2), node(3)],
            meta: vec![1, 2, 3],
            shards: vec![(SHARD, vec![1, 2, 3])],
            for_load_tests: false,
        };
        take(&mut ledger, bootstrap).unwrap();
        for node in 1..=3 {
            take(&mut ledger, set(node, node as u8, None)).unwrap();
        }
        ledger
    }

    fn signed(by: &[(NodeId, u8)]) -> (Note, Checkpoint) {
        let checkpoint = Checkpoint { origin: Origin { cluster: CLUSTER, shard: SHARD }, size: 7, root: [9; 32] };
        let text = checkpoint.to_string();
        let line = |(node, seed): &(NodeId, u8)| {
            let signer = signer(*node, *seed);
            signer.verifier().line(&signer.sign(&text))
        };
        (Note { signatures: by.iter().map(line).collect(), text }, checkpoint)
    }

    // Promise tampering-is-found: A checkpoint is valid only if a majority of the voters signed it, and a node's new
    // key only if its previous key signed it.
    #[test]
    fn checkpoint_needs_signatures_from_majority_of_voters() {
        let ledger = ledger();
        let check = |by: &[(NodeId, u8)]| {
            let (note, checkpoint) = signed(by);
            ledger.check(&note, &checkpoint, None)
        };
        assert_eq!(check(&[(1, 1), (3, 3)]), Ok(vec![1, 3]));
        let few = LedgerError::TooFew { signed: 1, voters: 3, known_only: false };
        assert_eq!(check(&[(1, 1)]), Err(few.clone()));
        assert_eq!(check(&[(1, 1), (1, 1)]), Err(few.clone()), "no signer counts twice");
        assert_eq!(check(&[(1, 1), (2, 7), (4, 4)]), Err(few), "unannounced keys");
        let (mut note, checkpoint) = signed(&[(1, 1), (2, 2)]);
        note.text = note.text.replace("\n7\n", "\n8\n");
        assert!(
            matches!(ledger.check(&note, &checkpoint, None), Err(LedgerError::Forged(name)) if name.contains("node1"))
        );
    }

    #[test]
    fn added_shard_is_known_from_its_opening_and_follows_a_restore() {
        let (mut ledger, shard) = (ledger(), ShardId::from_bytes([2; 16]));
        take(&mut ledger, MetaAction::Shards(ShardAction::Place { shard, voters: vec![1, 2] })).unwrap();
        assert_eq!(ledger.shards().count(), 2, "a forming shard does not count");
        let open = ShardAction::Open { shard, ordinal: 1, voters: vec![3], holds_revision: 0, policy_version: 0 };
        assert!(Ledger::is_affected_by(open.kind()));
        take(&mut ledger, MetaAction::Shards(open)).unwrap();
        assert!(ledger.is_added(shard) && !ledger.is_added(SHARD));
        assert_eq!(ledger.voters(shard), [signer(3, 3).verifier().clone()]);
        let node = NodeInfo { id: 2, name: "node2".into(), ..NodeInfo::default() };
        take(&mut ledger, MetaAction::Restore { cluster: CLUSTER, node, statement: String::new() }).unwrap();
        assert_eq!(ledger.voters(shard), [signer(2, 2).verifier().clone()]);
    }

    // Promise tampering-is-found.
    #[test]
    fn new_key_is_trusted_only_through_previous_key() {
        let mut ledger = ledger();
        assert!(matches!(take(&mut ledger, set(1, 11, None)), Err(LedgerError::NotFollowed(_))));
        assert!(matches!(take(&mut ledger, set(1, 11, Some(2))), Err(LedgerError::NotFollowed(_))));
        take(&mut ledger, set(1, 11, Some(1))).unwrap();
        let (note, checkpoint) = signed(&[(1, 11), (2, 2)]);
        let knows = |known: &[(NodeId, u8)]| {
            let known: Vec<Verifier> =
                known.iter().map(|(node, seed)| signer(*node, *seed).verifier().clone()).collect();
            ledger.check(&note, &checkpoint, Some(&|key| known.contains(key)))
        };
        assert_eq!(knows(&[(1, 1), (2, 2)]), Ok(vec![1, 2]), "trust in the old key extends to the new key");
        let error = knows(&[(1, 1), (2, 9)]).unwrap_err();
        assert!(error.to_string().contains("with a known key"), "{error}");
        let (old, checkpoint) = signed(&[(1, 1), (2, 2)]);
        assert!(ledger.check(&old, &checkpoint, None).is_err(), "a replaced key no longer counts");
    }
}
