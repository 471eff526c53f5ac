//! What other nodes report about themselves.

use std::time::Duration;

use bytes::Bytes;
use hansard_domain::{ShardId, level::FIRST};
use hansard_proto::cluster::v1 as wire;

/// What a node reports about leading when it is greeted.
#[derive(Default)]
pub(crate) struct LeadershipReport {
    /// It should lead nothing: its disk is nearly full, or its clock is wrong.
    pub(crate) full: bool,
    /// The shards that it leads, and in which terms.
    pub(crate) leads: Vec<(ShardId, u64)>,
}

/// A node's release, and the feature levels that it can serve.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct LevelSupport {
    /// The node's release. Empty for nodes of the first feature level, which do not report it.
    pub(crate) release: String,
    /// The newest level that it can serve.
    pub(crate) newest: u64,
    /// How long it had been running when it said so.
    pub(crate) up: Duration,
}

impl LevelSupport {
    /// As `Greet` tells it.
    pub(crate) fn read(release: String, levels: Option<wire::Levels>) -> LevelSupport {
        let wire::Levels { newest, up_s, .. } = levels.unwrap_or_default();
        LevelSupport { release, newest: u64::from(newest).max(FIRST), up: Duration::from_secs(up_s) }
    }
}

/// How far a replica on some node has applied.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct ReplicaReport {
    /// The newest entry that it has applied.
    pub(crate) applied: u64,
    /// Entries of the record there.
    pub(crate) size: u64,
    /// The record's root there.
    pub(crate) root: Bytes,
    /// How many entries the replica is behind what this node had applied one round earlier.
    pub(crate) lacks: u64,
}
