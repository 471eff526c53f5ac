//! Collects checkpoint signatures for the audit logs of the shards that this node leads.

use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

use futures_util::{StreamExt, stream::FuturesUnordered};
use hansard_domain::{NodeId, ShardId, level::PROOFS, meta::MetaView};
use hansard_evidence::{Checkpoint, Note, Signature, Verifier};
use hansard_proto::{cluster::v1 as wire, convert::bytes};

use super::{Keys, origin};
use crate::{member::ClusterMember, sync::Mutex};

/// The interval between checks for audit logs that have grown. Together with a round trip to the nearest site, it stays
/// below a second.
pub(crate) const PERIOD: Duration = Duration::from_millis(500);

/// The timeout for a voter's signatures.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(1);

/// The maximum number of rounds in flight. Rounds overlap when a voter does not respond.
const MAX_ROUNDS_IN_FLIGHT: usize = 4;

/// The newest checkpoints of the shards that this node leads or has led.
pub(crate) struct Checkpoints {
    pub(crate) keys: Keys,
    newest: Mutex<BTreeMap<ShardId, PendingCheckpoint>>,
    /// For each shard, the time since which its audit log has had entries that no checkpoint covers, in microseconds
    /// UTC.
    uncovered_us: Mutex<BTreeMap<ShardId, i64>>,
}

/// A checkpoint that a majority of the voters have signed.
pub(crate) struct Signed {
    pub(crate) checkpoint: Checkpoint,
    /// The checkpoint and its signatures, in the signed note format.
    pub(crate) note: String,
    /// The time at which the audit log had this size, in microseconds UTC.
    pub(crate) made_us: i64,
}

/// A checkpoint whose signatures are being collected.
#[derive(Clone)]
struct PendingCheckpoint {
    checkpoint: Checkpoint,
    /// The time at which the audit log had this size, in microseconds UTC.
    made_us: i64,
    /// The keys of the shard's voters. A voter whose key is not known yet still counts towards the majority.
    voters: BTreeMap<NodeId, Option<Verifier>>,
    signatures: BTreeMap<NodeId, Signature>,
}

impl PendingCheckpoint {
    fn has_majority(&self) -> bool {
        self.signatures.len() > self.voters.len() / 2
    }

    /// Whether the checkpoint can be published while voters may still respond. That of `meta` waits for all of them,
    /// because a verifier may know the keys of only some, and learns the other keys from this checkpoint.
    fn is_ready(&self) -> bool {
        match self.checkpoint.origin.shard {
            ShardId::META => self.signatures.len() == self.voters.len(),
            _ => self.has_majority(),
        }
    }

    /// Adds a node's signature if it is valid, and returns whether it was.
    fn add(&mut self, node: NodeId, signature: &[u8]) -> bool {
        let Some(verifier) = self.voters.get(&node).and_then(Option::as_ref) else { return false };
        let signature = <&[u8; 64]>::try_from(signature).ok();
        let good = signature.filter(|signature| verifier.verify(&self.checkpoint.to_string(), *signature));
        good.map(|signature| self.signatures.insert(node, verifier.line(signature))).is_some()
    }
}

impl Checkpoints {
    pub(crate) fn new(keys: Keys) -> Self {
        Self { keys, newest: Mutex::default(), uncovered_us: Mutex::default() }
    }

    /// Returns the newest checkpoint of a shard that a majority of its voters have signed.
    pub(crate) fn newest(&self, shard: ShardId) -> Option<Signed> {
        let held = self.newest.lock();
        let PendingCheckpoint { checkpoint, made_us, signatures, .. } = held.get(&shard)?;
        let note = Note { text: checkpoint.to_string(), signatures: signatures.values().cloned().collect() };
        Some(Signed { checkpoint: *checkpoint, note: note.to_string(), made_us: *made_us })
    }

    /// Whether a shard's newest checkpoint has a signature from a key that has since been replaced. Verifiers reject
    /// such a checkpoint, and the next round signs it again.
    pub(crate) fn has_replaced_key(&self, shard: ShardId, view: &MetaView) -> bool {
        let now = voters(view, shard);
        self.newest.lock().get(&shard).is_some_and(|held| {
            held.signatures.keys().any(|node| now.get(node).is_some_and(|key| held.voters.get(node) != Some(key)))
        })
    }

    /// Returns the time since which a shard's audit log has had entries that no checkpoint covers, in microseconds UTC,
    /// or `None` if all entries are covered.
    pub(crate) fn uncovered_us(&self, shard: ShardId) -> Option<i64> {
        self.uncovered_us.lock().get(&shard).copied()
    }

    /// Records which shards are currently waiting for a checkpoint.
    fn mark_uncovered(&self, due: &BTreeMap<ShardId, PendingCheckpoint>) {
        let mut uncovered_us = self.uncovered_us.lock();
        uncovered_us.retain(|shard, _| due.contains_key(shard));
        for (shard, gathered) in due {
            uncovered_us.entry(*shard).or_insert(gathered.made_us);
        }
    }

    /// Whether a shard's newest checkpoint has this size and these voters, so that no new checkpoint is needed.
    fn is_current(&self, shard: ShardId, size: u64, voters: &BTreeMap<NodeId, Option<Verifier>>) -> bool {
        self.newest.lock().get(&shard).is_some_and(|held| held.checkpoint.size == size && held.voters == *voters)
    }

    fn publish(&self, gathered: &PendingCheckpoint) {
        let mut held = self.newest.lock();
        let shard = gathered.checkpoint.origin.shard;
        // Overlapping rounds may finish out of order.
        if held.get(&shard).is_none_or(|held| held.checkpoint.size <= gathered.checkpoint.size) {
            held.insert(shard, gathered.clone());
            // Entries that are still uncovered are no older than this checkpoint.
            if let Some(since_us) = self.uncovered_us.lock().get_mut(&shard) {
                *since_us = gathered.made_us.max(*since_us);
            }
        }
    }
}

/// Collects signatures for new checkpoints periodically, until the task is aborted.
pub(crate) async fn run(node: &ClusterMember, checkpoints: &Checkpoints) {
    let mut timer = std::pin::pin!(node.host.tick(PERIOD));
    let mut rounds = FuturesUnordered::new();
    loop {
        tokio::select! {
            () = &mut timer => {
                timer.set(node.host.tick(PERIOD));
                let due = due(node, checkpoints);
                checkpoints.mark_uncovered(&due);
                if !due.is_empty() && rounds.len() < MAX_ROUNDS_IN_FLIGHT {
                    rounds.push(round(node, checkpoints, due));
                }
            }
            Some(()) = rounds.next(), if !rounds.is_empty() => {}
        }
    }
}

/// Returns the public keys of a shard's voters.
pub(crate) fn voters(view: &MetaView, shard: ShardId) -> BTreeMap<NodeId, Option<Verifier>> {
    let key = |id: &NodeId| Some(Verifier::of_node(view.cluster?, *id, view.nodes.get(id)?.key?));
    let voters = view.place(shard).map(|place| place.voters.as_slice()).unwrap_or_default();
    voters.iter().map(|id| (*id, key(id))).collect()
}

/// Returns the shards that need a new checkpoint because their audit log has grown or their voters have changed.
fn due(node: &ClusterMember, checkpoints: &Checkpoints) -> BTreeMap<ShardId, PendingCheckpoint> {
    let Some(view) = node.view().filter(|view| view.level() >= PROOFS) else { return BTreeMap::new() };
    // A forming shard has no signers until it opens.
    let led = node.replicas().filter(|replica| replica.is_leader() && view.place(replica.id()).is_some());
    led.filter_map(|replica| {
        let (shard, size) = (replica.id(), replica.progress().record_size());
        let voters = voters(&view, shard);
        if size == 0 || checkpoints.is_current(shard, size, &voters) {
            return None;
        }
        let head = replica.progress().record();
        let checkpoint = Checkpoint { origin: origin(&view, shard)?, size: head.size, root: head.root };
        let made_us = node.seams.clock.now_us();
        Some((shard, PendingCheckpoint { checkpoint, made_us, voters, signatures: BTreeMap::new() }))
    })
    .collect()
}

async fn round(node: &ClusterMember, checkpoints: &Checkpoints, mut due: BTreeMap<ShardId, PendingCheckpoint>) {
    let own = node.local.id;
    let view = node.view();
    let signer = view.as_ref().and_then(|view| checkpoints.keys.signer(view.cluster?, &view.nodes.get(&own)?.key?));
    if let Some(signer) = signer {
        for gathered in due.values_mut() {
            let signature = signer.sign(&gathered.checkpoint.to_string());
            add_signature(checkpoints, gathered, own, &signature);
        }
    }
    let others: BTreeSet<NodeId> = due.values().flat_map(|gathered| gathered.voters.keys().copied()).collect();
    let mut responses: FuturesUnordered<_> = others
        .into_iter()
        .filter(|other| *other != own)
        .map(|other| {
            let votes = due.values().filter(|gathered| gathered.voters.contains_key(&other));
            let records = votes.map(|gathered| wire::RecordSize {
                shard: bytes(gathered.checkpoint.origin.shard),
                size: gathered.checkpoint.size,
            });
            request_signatures(node, other, records.collect())
        })
        .collect();
    while let Some((other, records)) = responses.next().await {
        for signed in records {
            let shard = ShardId::from_slice(&signed.shard).unwrap_or_default();
            let Some(gathered) = due.get_mut(&shard) else { continue };
            if signed.root[..] != gathered.checkpoint.root {
                let (size, advice) =
                    (gathered.checkpoint.size, "compare both nodes' data directories with `hansard audit verify`");
                tracing::error!(%shard, size, node = other, advice, "audit log differs from another replica's");
            } else {
                add_signature(checkpoints, gathered, other, &signed.signature);
            }
        }
    }
    if let Some(meta) = due.get(&ShardId::META).filter(|meta| meta.has_majority() && !meta.is_ready()) {
        checkpoints.publish(meta);
    }
}

fn add_signature(checkpoints: &Checkpoints, gathered: &mut PendingCheckpoint, by: NodeId, signature: &[u8]) {
    if gathered.add(by, signature) && gathered.is_ready() {
        checkpoints.publish(gathered);
    }
}

async fn request_signatures(
    node: &ClusterMember,
    other: NodeId,
    records: Vec<wire::RecordSize>,
) -> (NodeId, Vec<wire::SignedRecord>) {
    let call = async {
        let mut peer = node.peer_clients.client(&node.lookup(other)?.address).ok()?;
        let request = wire::SignRecordsRequest { cluster: node.binding.to_wire(), records };
        let response = tokio::time::timeout(RESPONSE_TIMEOUT, peer.sign_records(request)).await;
        // If the node is down, or its release cannot sign, the next round retries.
        Some(response.ok()?.ok()?.into_inner().records)
    };
    (other, call.await.unwrap_or_default())
}

#[cfg(test)]
mod tests {
    use hansard_domain::ClusterId;
    use hansard_evidence::{Origin, Signer, node_name};

    use super::*;

    #[test]
    fn checkpoint_of_meta_waits_for_all_voters_and_others_for_a_majority() {
        let cluster = ClusterId::from_bytes([8; 16]);
        let signer = |node: NodeId| Signer::new(node_name(cluster, node), &[node as u8; 32]);
        for (shard, needed) in [(ShardId::META, 5), (ShardId::from_bytes([1; 16]), 3)] {
            let checkpoint = Checkpoint { origin: Origin { cluster, shard }, size: 7, root: [9; 32] };
            let voters = (1..=5).map(|node| (node, Some(signer(node).verifier().clone()))).collect();
            let mut pending = PendingCheckpoint { checkpoint, made_us: 0, voters, signatures: BTreeMap::new() };
            let last = (1..=5)
                .find(|node| pending.add(*node, &signer(*node).sign(&checkpoint.to_string())) && pending.is_ready());
            assert_eq!(last, Some(needed));
        }
    }
}
