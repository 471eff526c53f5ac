//! Stores a cursor in each shard, before which all pushes have been sent. A restarted worker resumes there, so it loses
//! neither the messages that arrived while it was stopped nor the pushes that it was retrying.

use std::collections::{BTreeMap, VecDeque};
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use hansard_domain::ShardId;
use hansard_domain::part::Part;
use hansard_record::Cursor;
use tokio::time::{Instant, sleep, timeout};

use crate::Push;
use crate::service::MAX_AGE;

/// How often a cursor may advance. Each advance is a Raft entry.
const SAVE_INTERVAL: Duration = Duration::from_secs(15);
/// How long a starting worker waits for its cursors, which needs the leaders of all shards.
const READ_TIMEOUT: Duration = Duration::from_secs(10);
/// How far back a worker without cursors reads, both in entries per shard and in time.
const CATCH_UP_ENTRIES: u64 = 10_000;
pub(crate) const CATCH_UP_US: i64 = 5 * 60 * 1_000_000;

/// Where a starting worker begins.
pub(crate) struct Start {
    cursors: BTreeMap<ShardId, u64>,
    /// Older messages cause no push, in microseconds UTC.
    pub(crate) messages_us: i64,
    pub(crate) reminders_us: i64,
}

impl Start {
    /// `cursors` holds those of all workers, or is `None` if they could not be read.
    fn new(cursors: Option<Vec<Cursor>>, name: &str, part: Part, now_us: i64) -> Self {
        let oldest_us = now_us - MAX_AGE.as_micros() as i64;
        let mut start = Self { cursors: BTreeMap::new(), messages_us: oldest_us, reminders_us: oldest_us };
        let Some(mut cursors) = cursors else { return start };
        // After the number of parts has changed, any former part may have had this part's users.
        cursors.retain(|cursor| cursor.worker == part.worker_name(name) || part.replaces(name, &cursor.worker));
        for cursor in &cursors {
            let index = start.cursors.entry(cursor.shard).or_insert(cursor.index);
            *index = cursor.index.min(*index);
        }
        let last_run_us = cursors.iter().map(|cursor| cursor.moved_us).max().unwrap_or(now_us);
        start.reminders_us = (last_run_us.min(now_us) - CATCH_UP_US).max(oldest_us);
        if cursors.is_empty() {
            start.messages_us = start.reminders_us;
        }
        start
    }

    /// Returns the first index to examine in a shard whose audit log has `size` entries.
    pub(crate) fn index(&self, shard: ShardId, size: u64) -> u64 {
        self.cursors.get(&shard).map_or(size.saturating_sub(CATCH_UP_ENTRIES), |index| size.min(*index))
    }
}

impl Push {
    pub(crate) async fn start(&self) -> Start {
        let cursors = timeout(READ_TIMEOUT, self.record.cursors()).await.ok().and_then(Result::ok);
        if cursors.is_none() {
            tracing::warn!("cannot read the push worker's cursors; repeating the pushes for recent unread messages");
        }
        Start::new(cursors, &self.name, self.part, self.clock.now_us())
    }

    /// Advances a shard's cursor. The pushes for all entries before `examined` are in the schedule, or have been sent.
    pub(crate) async fn save_progress(&self, shard: ShardId, examined: &AtomicU64) -> ! {
        let (name, mut saved) = (self.part.worker_name(&self.name), None);
        let mut sent = examined.load(Ordering::Relaxed);
        // No push is kept for longer than `MAX_AGE`, which bounds this list.
        let mut checkpoints = VecDeque::new();
        loop {
            if saved != Some(sent) {
                match self.record.move_cursor(&name, shard, sent).await {
                    Ok(_) => saved = Some(sent),
                    Err(error) => tracing::debug!(%shard, %error, "failed to advance the cursor; retrying"),
                }
            }
            checkpoints.push_back((examined.load(Ordering::Relaxed), Instant::now()));
            sleep(SAVE_INTERVAL).await;
            while let Some((index, _)) = checkpoints.front().copied().filter(|it| self.schedule.is_sent_until(it.1)) {
                sent = index;
                checkpoints.pop_front();
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const HOUR_US: i64 = 3_600 * 1_000_000;
    const NOW_US: i64 = 100 * HOUR_US;

    fn start(cursors: Option<&[(&str, u64)]>) -> (u64, i64, i64) {
        let shard = ShardId::from_bytes([1; 16]);
        let cursor = |&(worker, index): &(&str, u64)| Cursor {
            worker: worker.to_owned(),
            shard,
            index,
            moved_us: NOW_US - HOUR_US,
        };
        let start = Start::new(cursors.map(|all| all.iter().map(cursor).collect()), "push", Part::ONLY, NOW_US);
        (start.index(shard, 50_000), NOW_US - start.messages_us, NOW_US - start.reminders_us)
    }

    #[test]
    fn worker_resumes_at_earliest_cursor_of_its_users() {
        assert_eq!(start(Some(&[("push", 7), ("search", 1)])), (7, 24 * HOUR_US, HOUR_US + CATCH_UP_US));
        assert_eq!(start(Some(&[("push#0/2", 9), ("push#1/2", 8)])).0, 8);
        assert_eq!(start(Some(&[("push", 60_000)])).0, 50_000);
    }

    #[test]
    fn only_first_start_skips_messages_of_last_day() {
        assert_eq!(start(Some(&[])), (40_000, CATCH_UP_US, CATCH_UP_US));
        assert_eq!(start(None), (40_000, 24 * HOUR_US, 24 * HOUR_US));
    }
}
