//! Signed checkpoints of the audit logs. Each voter signs the Merkle root that it has computed from its own rows, and
//! the leader collects the signatures. An audit log is signed again only if it has grown or its voters have changed.

pub(crate) mod gather;
pub(crate) mod keys;
mod sign;

pub(crate) use gather::{Checkpoints, Signed, voters};
pub(crate) use keys::Keys;
pub(crate) use sign::sign_records;

use hansard_domain::{ShardId, meta::MetaView};
use hansard_evidence::Origin;

/// Returns the identifier of a shard's audit log, as it appears in checkpoints.
fn origin(view: &MetaView, shard: ShardId) -> Option<Origin> {
    Some(Origin { cluster: view.cluster?, shard })
}
