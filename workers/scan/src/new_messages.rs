//! Follows the audit log, and scans the files of each new message.

use std::collections::{BTreeSet, HashSet};
use std::sync::Arc;
use std::time::Duration;

use hansard_domain::part::Part;
use hansard_domain::{Selector, ShardId};
use hansard_record::{RecordError, SHARD_POLL_INTERVAL};
use tokio::task::JoinSet;
use tokio::time::{MissedTickBehavior, interval, sleep};

use crate::file_scanner::{FileScanner, SentFile, files_of};

/// The minimum interval between cursor updates, each of which is a command in the shard.
const SAVE_INTERVAL: Duration = Duration::from_secs(2);

/// The maximum number of a shard's messages with scans in progress. At this limit, reading its audit log pauses.
const MAX_PENDING_MESSAGES: usize = 1_000;

/// Follows the room shards of `part`, including those that are added later.
pub(crate) async fn follow(file_scanner: &Arc<FileScanner>, part: Part) -> Result<!, RecordError> {
    let (mut known, mut shards) = (HashSet::new(), JoinSet::new());
    loop {
        match file_scanner.record.room_shard_list().await {
            Ok(found) => {
                for shard in found.into_iter().filter(|shard| known.insert(shard.id)) {
                    let is_covered = file_scanner.covers(&shard, part);
                    file_scanner.counters.set_covered(shard.id, is_covered);
                    file_scanner.warn_if_skipped(&shard, part);
                    if is_covered {
                        shards.spawn(follow_shard(file_scanner.clone(), shard.id));
                    }
                }
            }
            Err(error @ RecordError::Unreachable { .. }) => tracing::warn!(%error, "cluster is unreachable; retrying"),
            Err(error) => return Err(error),
        }
        tokio::select! {
            Some(ended) = shards.join_next() => return ended.map_err(|error| RecordError::Work(error.to_string()))?,
            () = sleep(SHARD_POLL_INTERVAL) => {}
        }
    }
}

/// Follows one shard. The cursor stays at the first message that has a file without a verdict, so the next process
/// resumes there.
async fn follow_shard(file_scanner: Arc<FileScanner>, shard: ShardId) -> Result<!, RecordError> {
    let mut next = file_scanner.record.cursor(&file_scanner.name, shard).await?.unwrap_or(0);
    let mut follow = file_scanner.record.follow(shard, next).select(vec![Selector::Attachments], 0);
    let (mut waiting, mut scans) = (BTreeSet::new(), JoinSet::new());
    let (mut save_timer, mut saved) = (interval(SAVE_INTERVAL), None);
    save_timer.set_missed_tick_behavior(MissedTickBehavior::Delay);
    loop {
        tokio::select! {
            entries = follow.next(), if scans.len() < MAX_PENDING_MESSAGES => {
                for entry in entries? {
                    next = entry.header.index + 1;
                    let files = files_of(&entry);
                    if !files.is_empty() {
                        let message = (entry.header.time_us, shard, entry.header.index);
                        waiting.insert(entry.header.index);
                        file_scanner.counters.add_waiting(message);
                        scans.spawn(scan_message(file_scanner.clone(), files, message));
                    }
                }
            }
            Some(done) = scans.join_next() => {
                waiting.remove(&done.map_err(|error| RecordError::Work(error.to_string()))??);
            }
            _ = save_timer.tick() => {
                let done = waiting.first().copied().unwrap_or(next);
                if saved == Some(done) {
                    continue;
                }
                match file_scanner.record.move_cursor(&file_scanner.name, shard, done).await {
                    Ok(_) => saved = Some(done),
                    Err(error @ RecordError::Unreachable { .. }) => {
                        tracing::warn!(%error, "failed to save the cursor; retrying");
                    }
                    Err(error) => return Err(error),
                }
            }
        }
    }
}

/// Scans all files of a message, and returns the message's audit log index.
async fn scan_message(
    file_scanner: Arc<FileScanner>,
    files: Vec<SentFile>,
    message: (i64, ShardId, u64),
) -> Result<u64, RecordError> {
    futures_util::future::try_join_all(files.iter().map(|file| file_scanner.scan_and_record(file))).await?;
    file_scanner.counters.remove_waiting(&message);
    Ok(message.2)
}
