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
    /// Its release; empty if it does not say, as those of the first level.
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
    /// Entries that it should have applied long since, by what this node had applied a round before.
    pub(crate) lacks: u64,
}
