//! Signed checkpoints of the records. Each voter signs the root that it has computed from its own rows, and the leader
//! gathers the signatures. Only records that have grown, or whose voters have changed, are signed anew.

pub(crate) mod gather;
pub(crate) mod keys;
mod sign;

pub(crate) use gather::{Checkpoints, Signed, voters};
pub(crate) use keys::Keys;
pub(crate) use sign::answer;

use hansard_domain::{ShardId, meta::MetaView};
use hansard_evidence::Origin;

/// The name of a shard's record, as checkpoints have it.
fn origin(view: &MetaView, shard: ShardId) -> Option<Origin> {
    Some(Origin { cluster: view.cluster?, shard })
}
