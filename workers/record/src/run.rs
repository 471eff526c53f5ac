//! Feeds the audit logs of all shards to a worker, and stores its cursors in the cluster.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use hansard_domain::Selector;
use hansard_domain::ShardId;
use hansard_domain::read::RecordEntry;
use tokio::sync::watch;
use tokio::task::JoinSet;

use crate::error::RecordError;
use crate::link::Record;
use crate::locations::ShardInfo;
use crate::shards::SHARD_POLL_INTERVAL;

/// The minimum interval between cursor updates, each of which is a command in the shard.
const SAVE_INTERVAL: Duration = Duration::from_secs(2);

/// A consumer of the audit log. Each shard's entries arrive in order, and shards are processed concurrently.
pub trait Worker: Send + Sync + 'static {
    /// The name under which the cluster stores the worker's cursors.
    fn name(&self) -> &str;

    /// Whether [`run`] gives the worker the entries of this room shard. It always gives it those of `meta`.
    fn follows(&self, _shard: &ShardInfo) -> bool {
        true
    }

    /// The entries that the worker needs, or none for all. See [`crate::Follow::select`].
    fn selectors(&self) -> Vec<Selector> {
        Vec::new()
    }

    /// Returns the index of the first unprocessed entry according to the worker's own state, or `None` to resume from
    /// its stored cursor.
    fn start_index(&self, shard: ShardId) -> impl Future<Output = Result<Option<u64>, RecordError>> + Send;

    /// Processes the next entries of a shard. They count as done once this returns. They are delivered again only if
    /// the worker has no state of its own, and the process exits before the cursor is saved.
    fn process(
        &self,
        shard: ShardId,
        entries: Vec<RecordEntry>,
    ) -> impl Future<Output = Result<(), RecordError>> + Send;

    /// Called every second while the worker has processed all entries of the shard.
    fn on_caught_up(&self, _shard: ShardId) {}
}

/// When a worker stops.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Until {
    /// At the end that each audit log had when the worker started. The worker's cursors are then deleted.
    Now,
    /// Only when the future is dropped.
    Stopped,
}

/// Runs a worker, and returns the index that it reached in each shard. The future can be dropped at any time. With
/// [`Until::Stopped`], the worker also gets the shards that are added while it runs.
///
/// # Errors
/// Returns the first error from any shard.
pub async fn run(
    record: &Record,
    worker: Arc<impl Worker>,
    until: Until,
) -> Result<BTreeMap<ShardId, u64>, RecordError> {
    let (mut ends, mut shards) = (BTreeMap::new(), JoinSet::new());
    let followed = |listed: Vec<ShardInfo>| -> Vec<ShardId> {
        let rooms = listed.iter().filter(|shard| worker.follows(shard)).map(|shard| shard.id);
        std::iter::once(ShardId::META).chain(rooms).collect()
    };
    if until == Until::Now {
        for shard in followed(record.confirmed_room_shards().await?) {
            ends.insert(shard, record.size(shard).await?);
        }
        run_to(record, worker.clone(), &ends).await?;
        return Ok(ends);
    }
    loop {
        match record.room_shard_list().await {
            Ok(found) => {
                for shard in followed(found) {
                    if ends.insert(shard, 0).is_none() {
                        shards.spawn(run_shard(record.clone(), worker.clone(), shard, None));
                    }
                }
            }
            Err(error @ RecordError::Unreachable { .. }) => tracing::warn!(%error, "cluster is unreachable; retrying"),
            Err(error) => return Err(error),
        }
        if let Ok(Some(ended)) = tokio::time::timeout(SHARD_POLL_INTERVAL, shards.join_next()).await {
            ended.map_err(|error| RecordError::Work(error.to_string()))??;
        }
    }
}

/// Runs a worker on each shard in `ends`, up to the given index, which the audit log must already have reached. Then
/// deletes the worker's cursors.
///
/// # Errors
/// Returns the first error from any shard.
pub async fn run_to(
    record: &Record,
    worker: Arc<impl Worker>,
    ends: &BTreeMap<ShardId, u64>,
) -> Result<(), RecordError> {
    let mut shards = JoinSet::new();
    for (shard, end) in ends {
        shards.spawn(run_shard(record.clone(), worker.clone(), *shard, Some(*end)));
    }
    while let Some(done) = shards.join_next().await {
        done.map_err(|error| RecordError::Work(error.to_string()))??;
    }
    Ok(())
}

/// Follows one shard, up to `end` or indefinitely.
async fn run_shard(
    record: Record,
    worker: Arc<impl Worker>,
    shard: ShardId,
    end: Option<u64>,
) -> Result<(), RecordError> {
    let from = match worker.start_index(shard).await? {
        Some(own) => own,
        None => record.cursor(worker.name(), shard).await?.unwrap_or(0),
    };
    match end {
        Some(end) if from >= end => return record.end_cursor(worker.name(), shard).await,
        // Create the cursor first. Otherwise the worker could read everything before the cluster records that it did.
        Some(_) => begin(&record, worker.name(), shard, from).await?,
        None => {}
    }
    let done = watch::Sender::new(from);
    let work = async {
        let mut follow = record.follow(shard, from).select(worker.selectors(), end.unwrap_or(0));
        while end.is_none_or(|end| *done.borrow() < end) {
            let mut entries = follow.next_or_heartbeat().await?;
            let Some(last) = entries.last() else {
                worker.on_caught_up(shard);
                continue;
            };
            let next = end.unwrap_or(u64::MAX).min(last.header.index + 1);
            entries.retain(|entry| entry.header.index < next);
            worker.process(shard, entries).await?;
            done.send_replace(next);
            // A worker that is behind never waits for its feed, and would otherwise not save its cursor.
            tokio::task::yield_now().await;
        }
        Ok::<(), RecordError>(())
    };
    tokio::select! {
        worked = work => worked?,
        result = save_cursors(&record, worker.name(), shard, done.subscribe(), end.is_some()) => return result,
    }
    // The worker has finished, and will not return.
    record.end_cursor(worker.name(), shard).await
}

/// Periodically saves the worker's cursor, until a non-retryable error occurs.
async fn save_cursors(
    record: &Record,
    worker: &str,
    shard: ShardId,
    mut done: watch::Receiver<u64>,
    mut is_registered: bool,
) -> Result<(), RecordError> {
    loop {
        if is_registered {
            tokio::time::sleep(SAVE_INTERVAL).await;
            if done.changed().await.is_err() {
                return Ok(());
            }
        }
        let now = *done.borrow_and_update();
        let result = match is_registered {
            true => move_to(record, worker, shard, now).await,
            false => begin(record, worker, shard, now).await,
        };
        match result {
            Err(error @ RecordError::Unreachable { .. }) => {
                tracing::warn!(%error, "failed to save the cursor; retrying");
                tokio::time::sleep(SAVE_INTERVAL).await;
            }
            result => {
                result?;
                is_registered = true;
            }
        }
    }
}

/// Sets the worker's cursor to `from`, re-creating it if it is further ahead.
async fn begin(record: &Record, worker: &str, shard: ShardId, from: u64) -> Result<(), RecordError> {
    // A cursor never moves backwards. If it is ahead, either another process uses it, or the worker has lost its state,
    // for example because its folder was deleted.
    let stored = record.move_cursor(worker, shard, from).await?;
    if stored > from {
        // If another process is running, it moves the cursor during this wait, provided that there are new entries.
        tokio::time::sleep(2 * SAVE_INTERVAL).await;
        move_to(record, worker, shard, stored).await?;
        record.end_cursor(worker, shard).await?;
        record.move_cursor(worker, shard, from).await?;
    }
    Ok(())
}

async fn move_to(record: &Record, worker: &str, shard: ShardId, done: u64) -> Result<(), RecordError> {
    let index = record.move_cursor(worker, shard, done).await?;
    if index > done {
        return Err(RecordError::DuplicateWorker { worker: worker.to_owned(), shard, index });
    }
    Ok(())
}
