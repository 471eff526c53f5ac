//! Scans the last week's files again when the scanner has new signatures, since those may recognise a virus that was
//! unknown at the first scan. A new process begins with a rescan, as it cannot know what changed before it started.

use std::time::Duration;

use hansard_domain::part::Part;
use hansard_domain::{Selector, ShardId};
use hansard_record::{Record, RecordError, ShardInfo};
use hansard_runtime::Clock;
use tokio::time::sleep;

use crate::file_scanner::{FileScanner, files_of};

/// The maximum age of the files that are rescanned.
const WEEK_US: i64 = 7 * 24 * 3_600 * 1_000_000;

/// The delay before a rescan is retried after the nodes were unreachable.
const RETRY_DELAY: Duration = Duration::from_secs(10);

/// Runs one rescan for each new signature version. It scans one file at a time, to leave capacity for new files.
pub(crate) async fn rounds(file_scanner: &FileScanner, part: Part, clock: &dyn Clock) -> Result<!, RecordError> {
    let mut done: Option<String> = None;
    loop {
        let state = file_scanner.health.wait_for_other_version(done.as_deref()).await;
        match round(file_scanner, part, clock.now_us() - WEEK_US).await {
            Ok(()) => done = Some(state.signatures.version),
            Err(error @ RecordError::Unreachable { .. }) => {
                tracing::warn!(%error, "rescan failed; retrying");
                sleep(RETRY_DELAY).await;
            }
            Err(error) => return Err(error),
        }
    }
}

async fn round(file_scanner: &FileScanner, part: Part, since_us: i64) -> Result<(), RecordError> {
    let mut shards = file_scanner.record.room_shard_list().await?;
    shards.retain(|shard| file_scanner.covers(shard, part));
    for ShardInfo { id: shard, .. } in shards {
        let end = file_scanner.record.size(shard).await?;
        let mut next = first_since(&file_scanner.record, shard, end, since_us).await?;
        let mut follow = file_scanner.record.follow(shard, next).select(vec![Selector::Attachments], 0);
        while next < end {
            for entry in follow.next().await? {
                next = entry.header.index + 1;
                for file in files_of(&entry) {
                    file_scanner.scan_and_record(&file).await?;
                }
            }
        }
    }
    Ok(())
}

/// Returns the index of the first entry at or after `since_us`. Uses binary search, since times increase with the
/// index. The search begins at the end, so that it needs no archived history.
async fn first_since(record: &Record, shard: ShardId, end: u64, since_us: i64) -> Result<u64, RecordError> {
    let (mut low, mut high) = (0, end);
    while low < high {
        let middle = (low + (high - low) / 2).max(high.saturating_sub((end - high).max(1)));
        let entries = record.follow(shard, middle).next().await?;
        match entries.first() {
            Some(entry) if entry.header.time_us < since_us => low = middle + 1,
            _ => high = middle,
        }
    }
    Ok(low)
}
