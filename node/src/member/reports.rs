//! The reports that other nodes send about themselves.

use std::time::Duration;

use bytes::Bytes;
use hansard_domain::{ShardId, level::FIRST};
use hansard_proto::{cluster::v1 as wire, v1::ShardArchive};

/// The leadership state that a node reports in its `Greet` response.
#[derive(Default)]
pub(crate) struct LeadershipReport {
    /// The node must not lead any shard, for example because its disk is nearly full or its clock is wrong.
    pub(crate) full: bool,
    /// The shards that the node leads, with their terms.
    pub(crate) leads: Vec<(ShardId, u64)>,
    pub(crate) disk: DiskReport,
}

/// The speed of a node's disk. Releases before 0.5 report none, so their disks count as fast.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct DiskReport {
    /// Whether the disk hangs or is persistently slow.
    pub(crate) is_slow: bool,
    /// The longest recent log write, which may be unfinished. Zero if no write was slow.
    pub(crate) longest_write: Duration,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct LevelSupport {
    /// The node's release. Empty for nodes of the first feature level, which do not report it.
    pub(crate) release: String,
    pub(crate) newest: u64,
    /// The node's uptime at the time of the report.
    pub(crate) uptime: Duration,
    pub(crate) older_programs: Vec<wire::OlderProgram>,
}

impl LevelSupport {
    pub(crate) fn read(release: String, levels: Option<wire::Levels>) -> LevelSupport {
        let wire::Levels { newest, up_s, older_programs, .. } = levels.unwrap_or_default();
        LevelSupport {
            release,
            newest: u64::from(newest).max(FIRST),
            uptime: Duration::from_secs(up_s),
            older_programs,
        }
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct ReplicaReport {
    /// The index of the last applied entry.
    pub(crate) applied: u64,
    /// The number of entries in the replica's audit log.
    pub(crate) size: u64,
    /// The Merkle root of the replica's audit log.
    pub(crate) root: Bytes,
    /// The number of entries by which the replica lags behind what this node had applied one round earlier.
    pub(crate) lag_entries: u64,
    pub(crate) archive: Option<ShardArchive>,
}
