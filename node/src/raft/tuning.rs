//! Consensus timeouts and limits, with the reasons for their defaults.

use std::sync::Arc;
use std::time::Duration;

use openraft::{Config, ConfigError, SnapshotPolicy, StepDownPolicy};

/// A follower that lacks more entries than this counts as catching up. It is half a second of a busy shard's entries.
pub const CATCH_UP_LAG: u64 = 64;

/// The timeouts and limits shared by all Raft groups of a node.
#[derive(Clone, Debug)]
pub struct Tuning {
    /// The interval between heartbeats to every other node, whether or not this node leads a shard. Defaults to 250 ms,
    /// a third of `silence`.
    pub heartbeat: Duration,
    /// A follower without contact to its leader stands for election after the leader's lease plus a random time between
    /// this and `election_max`. Defaults to 1 s to 1.5 s, so that half a second of CPU steal causes no needless
    /// election. A leader whose node is detected as lost is replaced sooner.
    pub election_min: Duration,
    /// See `election_min`. This is also the leader's lease: a leader stops serving after this long without a response
    /// from a quorum.
    pub election_max: Duration,
    /// A node that is silent for this long is considered lost. Its leaderships are taken over as soon as a majority
    /// considers it lost. Defaults to three heartbeats, so that one may be late and one dropped.
    pub silence: Duration,
    /// The timeout of one consensus request. For an append it starts at sending, and is extended by the transit time of
    /// the data sent before it.
    pub request_timeout: Duration,
    /// How long a proposal waits for its commit before its outcome is reported as unknown.
    pub propose_timeout: Duration,
    /// The timeout of one attempt to send and install a snapshot. The next attempt resumes where it stopped. Defaults
    /// to 1,000 s, so that a receiver that keeps slowing down cannot hold up the sender indefinitely.
    pub snapshot_timeout: Duration,
    /// How long both ends keep an interrupted snapshot for the next attempt, and how long the log is kept for a
    /// transfer that makes no progress. Meanwhile the sender keeps old rows and the log, and the receiver keeps what it
    /// has received. Defaults to 5 min, which is longer than a node takes to restart.
    pub snapshot_keep: Duration,
    /// A node's rate limit over all shards. It applies separately to snapshots sent, snapshots received, and catch-up
    /// entries sent. The default of 24 MiB/s leaves most disk, network and CPU capacity for live messages. It still
    /// transfers 55,000 messages/s of 200 bytes by snapshot, or 75,000 by log.
    pub snapshot_bytes_per_second: u64,
    /// The size of a snapshot chunk in bytes. Smaller chunks cost more memory, 100 bytes each during the transfer.
    pub snapshot_chunk_bytes: usize,
    /// The number of entries between snapshots. A snapshot is a flush that allows the log to be purged. At 50 commands
    /// per entry that is 500,000 commands, which replay in a few seconds after a restart.
    pub snapshot_entries: u64,
    /// The number of entries kept before a snapshot. Unlimited by default, so that absent replicas and incremental
    /// backups can use all of `log_bytes`.
    pub keep_entries: u64,
    /// The maximum size of a node's log, over all shards. Older entries are purged once their rows are durable, and a
    /// follower that is further behind gets a snapshot. The default of 512 MiB is a minute at full speed, and days in
    /// most companies. The node keeps reusing the same log files.
    pub log_bytes: u64,
    /// How long an object of archived history stays at least without a live page.
    pub keep_unused_objects: Duration,
    /// The size in bytes of one shard's cache of rooms, members and newest requests. The default of 16 MiB holds 9,000
    /// rooms with four members each.
    pub shard_cache_bytes: usize,
    /// The maximum number of appends in flight to one follower of one shard. A proposer has three entries in flight,
    /// and their commit notices need as many again.
    pub appends_in_flight: usize,
    /// The maximum bytes of entries in one append. It is below gRPC's message limit, and above the size of one full
    /// entry.
    pub append_bytes: usize,
}

impl Default for Tuning {
    fn default() -> Self {
        Tuning {
            heartbeat: Duration::from_millis(250),
            election_min: Duration::from_millis(1_000),
            election_max: Duration::from_millis(1_500),
            silence: Duration::from_millis(750),
            request_timeout: Duration::from_millis(1_000),
            propose_timeout: Duration::from_secs(5),
            snapshot_timeout: Duration::from_secs(1_000),
            snapshot_keep: Duration::from_secs(300),
            snapshot_bytes_per_second: 24 << 20,
            snapshot_chunk_bytes: 128 << 10,
            snapshot_entries: 10_000,
            keep_entries: u64::MAX,
            log_bytes: 512 << 20,
            keep_unused_objects: Duration::from_micros(hansard_domain::archive::MIN_UNUSED_US as u64),
            shard_cache_bytes: 16 << 20,
            appends_in_flight: 8,
            append_bytes: 512 * 1024,
        }
    }
}

impl Tuning {
    /// Returns the defaults with the given heartbeat interval and minimum election timeout, in milliseconds. Dependent
    /// timeouts are scaled to match.
    pub fn from_millis(heartbeat: u64, election: u64) -> Tuning {
        Tuning {
            heartbeat: Duration::from_millis(heartbeat),
            election_min: Duration::from_millis(election),
            election_max: Duration::from_millis(election + election / 2),
            silence: Duration::from_millis(heartbeat * 3),
            request_timeout: Duration::from_millis(election),
            ..Tuning::default()
        }
    }

    /// Takes a snapshot every `entries` entries, and keeps a tenth as many entries before it.
    pub fn with_snapshot_entries(self, entries: u64) -> Tuning {
        Tuning { snapshot_entries: entries, keep_entries: entries / 10, ..self }
    }

    /// Builds openraft's configuration for one group.
    pub(crate) fn config(&self, group: &str) -> Result<Arc<Config>, ConfigError> {
        let heartbeat = millis(self.heartbeat);
        let config = Config {
            cluster_name: group.to_owned(),
            // Node heartbeats detect failures; a group's own heartbeats only renew its leader's lease. The interval
            // should exceed the round trip to the nearest quorum, because only one heartbeat is in flight at a time.
            heartbeat_interval: heartbeat * 2,
            // Leaders send their heartbeats on the node's shared ticks instead (ADR 41).
            enable_tick: false,
            // A follower that has just responded to an append needs no heartbeat.
            heartbeat_min_interval: Some(heartbeat / 2),
            election_timeout_min: millis(self.election_min),
            election_timeout_max: millis(self.election_max),
            install_snapshot_timeout: millis(self.snapshot_timeout),
            // An append is limited by bytes (see `limited_get_log_entries`). This count only limits the work for tiny
            // entries.
            max_payload_entries: 1_024,
            snapshot_policy: SnapshotPolicy::LogsSinceLast(self.snapshot_entries),
            max_in_snapshot_log_to_keep: self.keep_entries,
            // Each purge writes its own log record, so entries are purged in batches.
            purge_batch_size: (self.snapshot_entries / 40).max(1),
            // These sizes are not what bounds memory: the proposer limits the proposals in flight, and the window
            // limits the appends.
            api_channel_size: Some(4_096),
            notification_channel_size: Some(4_096),
            state_machine_channel_size: Some(256),
            // Followers get an entry while the leader still syncs it.
            broadcast_submitted_on_append: Some(true),
            // A restarted leader does not start an election at once, as the others have usually replaced it.
            enable_leader_restore: Some(false),
            // A node that returns from a partition does not raise the term under a healthy leader.
            enable_pre_vote: Some(true),
            removed_leader_step_down: StepDownPolicy::After(heartbeat),
            backoff: Some("50ms 100ms 200ms ...1s".to_owned()),
            ..Config::default()
        };
        config.validate().map(Arc::new)
    }
}

fn millis(duration: Duration) -> u64 {
    u64::try_from(duration.as_millis()).expect("timeouts are in range")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn default_and_wide_area_raft_timings_are_valid() {
        assert!(Tuning::default().config("shard").is_ok());
        assert!(Tuning::from_millis(300, 1_500).config("shard").is_ok());
        assert!(Tuning::from_millis(50, 250).config("shard").is_ok());
    }

    #[test]
    fn election_timeout_below_the_heartbeat_is_rejected() {
        assert!(Tuning::from_millis(500, 400).config("shard").is_err());
    }
}
