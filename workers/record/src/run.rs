//! Feeds the records of all shards to a worker, and stores its cursors in the cluster.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use hansard_domain::ShardId;
use hansard_domain::read::RecordEntry;
use tokio::sync::watch;
use tokio::task::JoinSet;

use crate::error::RecordError;
use crate::link::Record;

/// A cursor is moved so often at most: each move is a command of its shard.
const TELLING: Duration = Duration::from_secs(2);

/// How often new shards are looked for.
const LOOKING: Duration = Duration::from_secs(30);

/// What works on the record. Each shard is a sequence of its own; they come at the same time.
pub trait Worker: Send + Sync + 'static {
    /// The name of its cursors.
    fn name(&self) -> &str;

    /// The first entry of a record that it has not done, by what it keeps itself; none if it keeps nothing, and its cursor is to tell.
    fn begin(&self, shard: ShardId) -> impl Future<Output = Result<Option<u64>, RecordError>> + Send;

    /// Works on the next entries of a record. When it returns they are done, whatever happens then: they never come again, unless it has
    /// nothing of its own and the process ends before its cursor has moved.
    fn take(&self, shard: ShardId, entries: Vec<RecordEntry>) -> impl Future<Output = Result<(), RecordError>> + Send;

    /// For a second a record has had nothing that was not taken. Told again every second, until there is something.
    fn is_at_the_end(&self, _shard: ShardId) {}
}

/// How far a worker goes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Until {
    /// To the end that the records have when it begins. Its cursors end with it.
    Now,
    /// On and on.
    Stopped,
}

/// Runs a worker; for each record, how far it came. It can be dropped at any moment.
///
/// # Errors
/// The first of [`RecordError`].
pub async fn run(
    record: &Record,
    worker: Arc<impl Worker>,
    until: Until,
) -> Result<BTreeMap<ShardId, u64>, RecordError> {
    let (mut ends, mut shards) = (BTreeMap::new(), JoinSet::new());
    if until == Until::Now {
        for shard in record.shards().await? {
            ends.insert(shard, record.size(shard).await?);
        }
        run_to(record, worker, &ends).await?;
        return Ok(ends);
    }
    loop {
        match record.shards().await {
            Ok(found) => {
                for shard in found {
                    if ends.insert(shard, 0).is_none() {
                        shards.spawn(one(record.clone(), worker.clone(), shard, None));
                    }
                }
            }
            Err(error @ RecordError::Unreachable { .. }) => tracing::warn!(%error, "cluster is unreachable; retrying"),
            Err(error) => return Err(error),
        }
        if let Ok(Some(ended)) = tokio::time::timeout(LOOKING, shards.join_next()).await {
            ended.map_err(|error| RecordError::Work(error.to_string()))??;
        }
    }
}

/// Runs a worker on these records, up to these ends, which they must have come to. Its cursors end with it.
///
/// # Errors
/// The first of [`RecordError`].
pub async fn run_to(
    record: &Record,
    worker: Arc<impl Worker>,
    ends: &BTreeMap<ShardId, u64>,
) -> Result<(), RecordError> {
    let mut shards = JoinSet::new();
    for (shard, end) in ends {
        shards.spawn(one(record.clone(), worker.clone(), *shard, Some(*end)));
    }
    while let Some(done) = shards.join_next().await {
        done.map_err(|error| RecordError::Work(error.to_string()))??;
    }
    Ok(())
}

/// Follows one shard, up to an end or for ever.
async fn one(record: Record, worker: Arc<impl Worker>, shard: ShardId, end: Option<u64>) -> Result<(), RecordError> {
    let from = match worker.begin(shard).await? {
        Some(own) => own,
        None => record.cursor(worker.name(), shard).await?.unwrap_or(0),
    };
    match end {
        Some(end) if from >= end => return record.end_cursor(worker.name(), shard).await,
        // Else all could be read before the cluster hears of it, and no entry would tell of that.
        Some(_) => begin(&record, worker.name(), shard, from).await?,
        None => {}
    }
    let done = watch::Sender::new(from);
    let work = async {
        let mut follow = record.follow(shard, from);
        while end.is_none_or(|end| *done.borrow() < end) {
            let mut entries = follow.hear().await?;
            if entries.is_empty() {
                worker.is_at_the_end(shard);
                continue;
            }
            if let Some(end) = end {
                entries.truncate(usize::try_from(end - *done.borrow()).unwrap_or(usize::MAX));
            }
            let count = entries.len() as u64;
            worker.take(shard, entries).await?;
            done.send_modify(|done| *done += count);
        }
        Ok::<(), RecordError>(())
    };
    tokio::select! {
        worked = work => worked?,
        told = tell(&record, worker.name(), shard, done.subscribe(), end.is_some()) => return told,
    }
    // It is done, and to come no more.
    record.end_cursor(worker.name(), shard).await
}

/// Tells the cluster how far the worker is, until something speaks against it.
async fn tell(
    record: &Record,
    worker: &str,
    shard: ShardId,
    mut done: watch::Receiver<u64>,
    mut begun: bool,
) -> Result<(), RecordError> {
    loop {
        if begun {
            tokio::time::sleep(TELLING).await;
            if done.changed().await.is_err() {
                return Ok(());
            }
        }
        let now = *done.borrow_and_update();
        let told = match begun {
            true => move_to(record, worker, shard, now).await,
            false => begin(record, worker, shard, now).await,
        };
        match told {
            Err(error @ RecordError::Unreachable { .. }) => {
                tracing::warn!(%error, "failed to save the cursor; retrying");
                tokio::time::sleep(TELLING).await;
            }
            told => {
                told?;
                begun = true;
            }
        }
    }
}

/// Has the cluster note that the worker begins here.
async fn begin(record: &Record, worker: &str, shard: ShardId, from: u64) -> Result<(), RecordError> {
    // A cursor never moves back. One beyond is another process's, or of before the worker lost what it had kept, as when its folder was deleted.
    let there = record.move_cursor(worker, shard, from).await?;
    if there > from {
        // Who is still at work moves it meanwhile, if anything is said.
        tokio::time::sleep(2 * TELLING).await;
        move_to(record, worker, shard, there).await?;
        record.end_cursor(worker, shard).await?;
        record.move_cursor(worker, shard, from).await?;
    }
    Ok(())
}

async fn move_to(record: &Record, worker: &str, shard: ShardId, done: u64) -> Result<(), RecordError> {
    let index = record.move_cursor(worker, shard, done).await?;
    if index > done {
        return Err(RecordError::Doubled { worker: worker.to_owned(), shard, index });
    }
    Ok(())
}
