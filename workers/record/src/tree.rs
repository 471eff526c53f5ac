//! Fetches the signed checkpoints of audit logs, and the hashes of their Merkle trees.

use hansard_domain::ShardId;
use hansard_domain::tree::Hash;
use hansard_proto::cluster::v1 as wire;
use hansard_proto::convert::bytes;

use crate::error::RecordError;
use crate::link::{Record, call_leader};

/// The maximum numbers of runs and of hashes in one request.
const REQUEST_LIMITS: (usize, usize) = (1_024, 65_536);

/// A run of consecutive complete subtrees of the same height. Each subtree covers 2^`height` entries.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Run {
    /// The number of levels above the leaves.
    pub height: u32,
    /// The index of the first subtree among all subtrees of this height.
    pub first: u64,
    /// The number of subtrees, at most 65,536.
    pub count: u32,
}

impl Record {
    /// Returns a shard's newest checkpoint, signed by its voters, or `None` if it has none yet.
    pub async fn checkpoint(&self, shard: ShardId) -> Result<Option<String>, RecordError> {
        let request = wire::ReadCheckpointRequest { shard: bytes(shard) };
        Ok(Some(call_leader!(self, shard, read_checkpoint, request).await?.note).filter(|note| !note.is_empty()))
    }

    /// Returns the hashes of the subtrees in `runs`, in order. The audit log must already contain these subtrees.
    pub async fn tree(&self, shard: ShardId, runs: &[Run]) -> Result<Vec<Hash>, RecordError> {
        let (mut hashes, mut rest) = (Vec::new(), runs);
        while !rest.is_empty() {
            let mut count = 0;
            let fits = |run: &&Run| {
                count += run.count as usize;
                count <= REQUEST_LIMITS.1
            };
            let batch_len = rest.iter().take(REQUEST_LIMITS.0).take_while(fits).count().max(1);
            let (batch, later) = rest.split_at(batch_len);
            hashes.append(&mut self.read_hashes(shard, batch).await?);
            rest = later;
        }
        Ok(hashes)
    }

    async fn read_hashes(&self, shard: ShardId, runs: &[Run]) -> Result<Vec<Hash>, RecordError> {
        let subtrees = runs.iter().map(|run| wire::Subtrees { height: run.height, first: run.first, count: run.count });
        let request = wire::ReadTreeRequest { shard: bytes(shard), subtrees: subtrees.collect() };
        let wanted: usize = runs.iter().map(|run| run.count as usize).sum();
        let response = self.shared.at_leader(shard, |mut client| {
            let request = request.clone();
            async move {
                let response = client.read_tree(request).await?.into_inner().hashes.concat();
                let (hashes, _) = response.as_chunks();
                // If the node is too far behind to have all hashes, retry as if it were not the leader.
                Ok(if hashes.len() == wanted { Ok(hashes.to_vec()) } else { Err(0) })
            }
        });
        response.await
    }
}
