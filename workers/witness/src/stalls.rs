//! Detects shards that have stopped providing new checkpoints, and logs each stall once.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use hansard_domain::ShardId;

/// Tracks the shards whose latest checkpoint does not cover all their entries.
pub(super) struct StallDetector {
    /// How long nodes may take to sign a checkpoint. It is zero for `--once`, which cannot wait and so accepts any
    /// checkpoint.
    timeout: Duration,
    uncovered: BTreeMap<ShardId, Uncovered>,
}

/// A shard's entries that no checkpoint covers yet.
struct Uncovered {
    entries: u64,
    since: Instant,
    is_logged: bool,
}

/// A change in a shard's state that must be logged.
#[derive(Debug, PartialEq, Eq)]
enum Transition {
    Stalled,
    Resumed,
}

impl StallDetector {
    pub(super) fn new(timeout: Duration) -> Self {
        Self { timeout, uncovered: BTreeMap::new() }
    }

    /// Logs when a stall begins and when it ends. `covered` is the size of the shard's checkpoint, and `entries` is the
    /// size of its audit log before that checkpoint was requested.
    pub(super) fn observe(&mut self, shard: ShardId, covered: u64, entries: u64) {
        match self.update(shard, covered, entries, Instant::now()) {
            Some(Transition::Stalled) => tracing::error!(
                %shard,
                entries,
                covered,
                "the latest entries are not witnessed: no checkpoint signed by a majority of the shard's nodes"
            ),
            Some(Transition::Resumed) => tracing::info!(%shard, covered, "shard is providing new checkpoints again"),
            None => {}
        }
    }

    fn update(&mut self, shard: ShardId, covered: u64, entries: u64, now: Instant) -> Option<Transition> {
        let entries = if self.timeout.is_zero() { entries.min(1) } else { entries };
        let mut was_logged = false;
        if let Some(uncovered) = self.uncovered.get(&shard).filter(|uncovered| uncovered.entries <= covered) {
            was_logged = uncovered.is_logged;
            self.uncovered.remove(&shard);
        }
        if covered < entries {
            let uncovered = self.uncovered.entry(shard).or_insert(Uncovered { entries, since: now, is_logged: false });
            if !uncovered.is_logged && now.duration_since(uncovered.since) >= self.timeout {
                uncovered.is_logged = true;
                return Some(Transition::Stalled);
            }
        }
        was_logged.then_some(Transition::Resumed)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const SHARD: ShardId = ShardId::from_bytes([7; 16]);

    // Promise tampering-is-found.
    #[test]
    fn stall_and_recovery_are_each_reported_once() {
        let (begun, timeout) = (Instant::now(), Duration::from_secs(60));
        let mut stalls = StallDetector::new(timeout);
        let mut at =
            |second, covered, entries| stalls.update(SHARD, covered, entries, begun + Duration::from_secs(second));
        for round in 0..20 {
            assert_eq!(
                at(round * 10, round * 5, round * 5 + 2),
                None,
                "a short delay in signing new entries is not a stall"
            );
        }
        assert_eq!(at(200, 97, 110), None);
        assert_eq!(at(250, 97, 120), None);
        assert_eq!(at(260, 97, 130), Some(Transition::Stalled));
        assert_eq!(at(270, 97, 130), None);
        assert_eq!(at(280, 130, 131), Some(Transition::Resumed));
        assert_eq!(at(290, 131, 131), None);
    }

    #[test]
    fn once_mode_reports_only_nonempty_shard_without_checkpoint() {
        let update = |covered, entries| {
            let mut stalls = StallDetector::new(Duration::ZERO);
            stalls.update(SHARD, covered, entries, Instant::now())
        };
        assert_eq!([update(0, 0), update(98, 100), update(0, 100)], [None, None, Some(Transition::Stalled)]);
    }
}
