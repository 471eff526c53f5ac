//! Handles a leader's request for signatures, using Merkle roots computed from this node's own rows.

use std::time::Duration;

use bytes::Bytes;
use futures_util::future::join_all;
use hansard_domain::{ShardId, read, tree::Hash};
use hansard_evidence::{Checkpoint, Signer};
use hansard_proto::{cluster::v1 as wire, convert::bytes};
use tokio::time::Instant;

use super::{Keys, origin};
use crate::{member::ClusterMember, shard::Replica};

/// How long to wait for the local replica to apply as far as the leader has.
const CATCH_UP_TIMEOUT: Duration = Duration::from_millis(300);

/// Signs a checkpoint for each requested shard that this node hosts and has applied up to the requested size.
pub(crate) async fn sign_records(
    node: &ClusterMember,
    keys: &Keys,
    request: wire::SignRecordsRequest,
) -> wire::SignRecordsResponse {
    let signed = async {
        let view = node.view()?;
        let known = view.nodes.get(&node.local.id)?.key?;
        let signer = &keys.signer(view.cluster?, &known)?;
        let until = Instant::now() + CATCH_UP_TIMEOUT;
        let view = &view;
        let records = request.records.into_iter().map(|record| async move {
            let shard = ShardId::from_slice(&record.shard).ok()?;
            let replica = node.host.replica(shard)?;
            let root = root_at(&replica, record.size, until).await?;
            let checkpoint = Checkpoint { origin: origin(view, shard)?, size: record.size, root };
            Some(sign(signer, &checkpoint))
        });
        Some(join_all(records).await.into_iter().flatten().collect())
    };
    wire::SignRecordsResponse { records: signed.await.unwrap_or_default() }
}

fn sign(signer: &Signer, checkpoint: &Checkpoint) -> wire::SignedRecord {
    wire::SignedRecord {
        shard: bytes(checkpoint.origin.shard),
        root: Bytes::copy_from_slice(&checkpoint.root),
        signature: Bytes::copy_from_slice(&signer.sign(&checkpoint.to_string())),
    }
}

/// Waits until the replica's audit log has `size` entries, and returns its Merkle root at that size.
async fn root_at(replica: &Replica, size: u64, until: Instant) -> Option<Hash> {
    let mut applied = replica.progress().applied();
    loop {
        applied.borrow_and_update();
        let head = replica.progress().record();
        if head.size == size {
            return Some(head.root);
        }
        if head.size > size {
            break;
        }
        tokio::time::timeout_at(until, applied.changed()).await.ok()?.ok()?;
    }
    let shard = replica.id();
    replica.read_applied(move |rows| read::root_at(rows, shard, size)).await.ok()?
}
