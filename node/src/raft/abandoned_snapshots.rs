//! Drops partly received snapshots whose sender has stopped, so that their disk space is freed.

use std::collections::HashMap;
use std::time::Duration;

use hansard_domain::ShardId;
use hansard_storage::{PartialSnapshot, Store};
use tokio::time::{Instant, sleep};

use super::blocking::blocking;

/// How many times per `keep` period partial snapshots are checked for growth.
const CHECKS_PER_KEEP: u32 = 5;

/// Returns the interval between checks, given that a snapshot that stops growing is kept for `keep`.
pub(crate) fn period(keep: Duration) -> Duration {
    keep / CHECKS_PER_KEEP
}

/// Drops partial snapshots that have not grown for `keep`. Runs until the task is aborted or storage fails.
pub(crate) async fn drop_abandoned(store: Store, keep: Duration) {
    let mut seen: HashMap<ShardId, (PartialSnapshot, Instant)> = HashMap::new();
    loop {
        sleep(period(keep)).await;
        let now = Instant::now();
        let partials = store.partials();
        seen.retain(|shard, (partial, _)| partials.get(shard) == Some(partial));
        for (shard, partial) in partials {
            let (_, since) = *seen.entry(shard).or_insert((partial, now));
            if now - since < keep {
                continue;
            }
            tracing::info!(%shard, last = partial.last.1, chunks = partial.progress.chunks, "dropping an abandoned snapshot");
            match blocking(|| store.abandon(shard, partial)) {
                Ok(()) => drop(seen.remove(&shard)),
                // Storage has already called the fatal error hook.
                Err(error) => return tracing::error!(%shard, %error, "failed to drop an abandoned snapshot"),
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use bytes::Bytes;
    use hansard_domain::{Change, Key, Table};
    use hansard_storage::AppliedMark;

    use super::*;
    use crate::raft::test_store::{Kind, TestStore};

    const KEEP: Duration = Duration::from_secs(50);

    #[tokio::test(start_paused = true)]
    async fn partial_snapshot_is_dropped_once_it_stops_growing() {
        let place = TestStore::new(Kind::Simulated);
        let store = place.open();
        let (from, to) = (ShardId::from_bytes([1; 16]), ShardId::from_bytes([2; 16]));
        let source = store.shard(from).expect("a shard");
        let row =
            |n: u8| Change { table: Table::Event, key: Key::new(&[n]), value: Some(Bytes::from(vec![n; 400_000])) };
        let mark = AppliedMark { term: 1, index: 1, membership: Bytes::new() };
        source.rows().commit((0..6).map(row).collect(), mark).expect("rows");
        let (target, mut reader) = (store.shard(to).expect("a shard"), source.snapshot().expect("a snapshot"));
        let dropping = tokio::spawn(drop_abandoned(store.clone(), KEEP));
        let mut writer = target.install().expect("a writer");
        while let Some(chunk) = reader.next_chunk().expect("a chunk") {
            writer.write(&chunk).expect("the chunk is written");
            drop(writer);
            sleep(KEEP - Duration::from_secs(11)).await;
            writer =
                target.resume(target.partial().expect("a growing snapshot is kept")).expect("the transfer resumes");
        }
        // A partial snapshot is never dropped while a writer has it open.
        sleep(KEEP * 3).await;
        assert!(target.partial().is_some());
        drop(writer);
        sleep(KEEP * 2).await;
        assert_eq!(target.partial(), None);
        assert!(!dropping.is_finished());
        dropping.abort();
    }
}
