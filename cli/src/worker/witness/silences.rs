//! Notices shards that have stopped showing checkpoints, and logs each silence once.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use hansard_domain::ShardId;

/// Shards that show no checkpoint of what their records have.
pub(super) struct Silences {
    /// How long nodes may take to sign. Zero is for `--once`, which can't wait, and accepts any checkpoint.
    patience: Duration,
    owed: BTreeMap<ShardId, Owed>,
}

/// Entries that a checkpoint has yet to cover.
struct Owed {
    entries: u64,
    since: Instant,
    is_logged: bool,
}

/// What there is to be said of a shard.
#[derive(Debug, PartialEq, Eq)]
enum News {
    IsSilent,
    SpeaksAgain,
}

impl Silences {
    pub(super) fn new(patience: Duration) -> Self {
        Self { patience, owed: BTreeMap::new() }
    }

    /// Says in the log when a silence begins, and when it ends. `entries`: those that the record had before its checkpoint was asked for.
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
    fn a_silence_is_told_once_and_so_is_its_end() {
        let (begun, patience) = (Instant::now(), Duration::from_secs(60));
        let mut silences = Silences::new(patience);
        let mut at =
            |second, covered, entries| silences.news(SHARD, covered, entries, begun + Duration::from_secs(second));
        for round in 0..20 {
            assert_eq!(at(round * 10, round * 5, round * 5 + 2), None, "nodes sign what is new a moment later");
        }
        assert_eq!(at(200, 97, 110), None);
        assert_eq!(at(250, 97, 120), None);
        assert_eq!(at(260, 97, 130), Some(News::IsSilent));
        assert_eq!(at(270, 97, 130), None);
        assert_eq!(at(280, 130, 131), Some(News::SpeaksAgain));
        assert_eq!(at(290, 131, 131), None);
    }

    #[test]
    fn who_looks_once_expects_a_checkpoint_of_whatever_has_entries() {
        let news = |covered, entries| {
            let mut silences = Silences::new(Duration::ZERO);
            silences.news(SHARD, covered, entries, Instant::now())
        };
        assert_eq!([news(0, 0), news(98, 100), news(0, 100)], [None, None, Some(News::IsSilent)]);
    }
}
