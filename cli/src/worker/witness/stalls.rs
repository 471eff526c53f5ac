//! Detects shards that have stopped providing new checkpoints, and logs each stall once.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use hansard_domain::ShardId;

/// Tracks the shards whose latest checkpoint does not cover all their entries.
pub(super) struct Silences {
    /// How long nodes may take to sign a checkpoint. It is zero for `--once`, which cannot wait and so accepts any
    /// checkpoint.
    patience: Duration,
    owed: BTreeMap<ShardId, Owed>,
}

/// A shard's entries that no checkpoint covers yet.
struct Owed {
    entries: u64,
    since: Instant,
    is_logged: bool,
}

/// A change in a shard's state that must be logged.
#[derive(Debug, PartialEq, Eq)]
enum News {
    IsSilent,
    SpeaksAgain,
}

impl Silences {
    pub(super) fn new(patience: Duration) -> Self {
        Self { patience, owed: BTreeMap::new() }
    }

    /// Logs when a stall begins and when it ends. `covered` is the size of the shard's checkpoint, and `entries` is the
    /// size of its audit log before that checkpoint was requested.
    pub(super) fn observe(&mut self, shard: ShardId, covered: u64, entries: u64) {
        match self.news(shard, covered, entries, Instant::now()) {
            Some(News::IsSilent) => tracing::error!(
                %shard,
                entries,
                covered,
                "the latest entries are not witnessed: no checkpoint signed by a majority of the shard's nodes"
            ),
            Some(News::SpeaksAgain) => tracing::info!(%shard, covered, "shard is providing new checkpoints again"),
            None => {}
        }
    }

    fn news(&mut self, shard: ShardId, covered: u64, entries: u64, now: Instant) -> Option<News> {
        let entries = if self.patience.is_zero() { entries.min(1) } else { entries };
        let mut was_logged = false;
        if let Some(owed) = self.owed.get(&shard).filter(|owed| owed.entries <= covered) {
            was_logged = owed.is_logged;
            self.owed.remove(&shard);
        }
        if covered < entries {
            let owed = self.owed.entry(shard).or_insert(Owed { entries, since: now, is_logged: false });
            if !owed.is_logged && now.duration_since(owed.since) >= self.patience {
                owed.is_logged = true;
                return Some(News::IsSilent);
            }
        }
        was_logged.then_some(News::SpeaksAgain)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const SHARD: ShardId = ShardId::from_bytes([7; 16]);

    // Promise tampering-is-found.
    #[test]
    fn stall_and_recovery_are_each_reported_once() {
        let (begun, patience) = (Instant::now(), Duration::from_secs(60));
        let mut silences = Silences::new(patience);
        let mut at =
            |second, covered, entries| silences.news(SHARD, covered, entries, begun + Duration::from_secs(second));
        for round in 0..20 {
            assert_eq!(at(round * 10, round * 5, round * 5 + 2), None, "a short delay in signing new entries is not a stall");
        }
        assert_eq!(at(200, 97, 110), None);
        assert_eq!(at(250, 97, 120), None);
        assert_eq!(at(260, 97, 130), Some(News::IsSilent));
        assert_eq!(at(270, 97, 130), None);
        assert_eq!(at(280, 130, 131), Some(News::SpeaksAgain));
        assert_eq!(at(290, 131, 131), None);
    }

    #[test]
    fn once_mode_reports_only_nonempty_shard_without_checkpoint() {
        let news = |covered, entries| {
            let mut silences = Silences::new(Duration::ZERO);
            silences.news(SHARD, covered, entries, Instant::now())
        };
        assert_eq!([news(0, 0), news(98, 100), news(0, 100)], [None, None, Some(News::IsSilent)]);
    }
}
