//! Scans one file and records the verdict, retrying when the scanner fails.

use std::io;
use std::pin::Pin;
use std::time::Duration;

use bytes::Bytes;
use futures_util::{Stream, StreamExt};
use hansard_antivirus::{Content, ScanError, Verdict};
use hansard_domain::part::Part;
use hansard_domain::read::RecordEntry;
use hansard_domain::{File, FileState, RoomId, ShardId, Verdict as Said};
use hansard_files::{FilesError, Stores, Ticket};
use hansard_record::{Record, RecordError, ShardInfo};
use tokio::sync::{Semaphore, SemaphorePermit};
use tokio::time::sleep;

use crate::counters::Counters;
use crate::scanner_health::{ScannerHealth, is_scanner_error};

/// The maximum number of concurrent scans. Only some may be of large files, so that small files always get a slot.
const MAX_CONCURRENT_SCANS: u32 = 4;
const MAX_LARGE_SCANS: usize = 2;
/// The maximum size of a file that counts as small.
const MAX_SMALL_BYTES: u64 = 4 << 20;

/// After this many scanner failures, a file is scanned with no other scan running, since it may be what crashes the
/// scanner.
const EXCLUSIVE_AFTER_FAILURES: u32 = 3;
/// After this many scanner failures, a file is recorded as unscannable.
const MAX_FAILURES: u32 = 8;
const MAX_RETRY_DELAY: Duration = Duration::from_secs(60);

const DAMAGED: &str = "the stored file is damaged";

#[derive(Clone, Debug)]
pub(crate) struct SentFile {
    shard: ShardId,
    room: RoomId,
    seq: u64,
    /// The file's position in the message, starting at 1.
    position: usize,
    file: File,
}

/// Returns the files attached to an entry's message.
pub(crate) fn files_of(entry: &RecordEntry) -> Vec<SentFile> {
    let header = &entry.header;
    let (Some(room), Some(seq), true) = (header.room, header.seq, header.kind.is_message()) else { return Vec::new() };
    // An erased message has no content, and therefore no files.
    let content = entry.content().and_then(|content| hansard_domain::Content::decode(&content).ok());
    let files = content.map(|content| content.attached()).unwrap_or_default();
    files
        .into_iter()
        .zip(1..)
        .map(|(file, position)| SentFile { shard: header.shard, room, seq, position, file })
        .collect()
}

pub(crate) struct FileScanner {
    pub(crate) name: String,
    pub(crate) record: Record,
    pub(crate) health: ScannerHealth,
    pub(crate) counters: Counters,
    stores: Stores,
    slots: Semaphore,
    large: Semaphore,
}

impl FileScanner {
    pub(crate) fn new(name: String, record: Record, stores: Stores, health: ScannerHealth, counters: Counters) -> Self {
        let (slots, large) = (Semaphore::new(MAX_CONCURRENT_SCANS as usize), Semaphore::new(MAX_LARGE_SCANS));
        Self { name, record, health, counters, stores, slots, large }
    }

    /// Whether the worker scans a shard's files: it takes the shard, and has the store that holds them.
    pub(crate) fn covers(&self, shard: &ShardInfo, part: Part) -> bool {
        shard.is_in(part) && self.stores.of(&shard.confined).is_ok()
    }

    /// Logs why the worker skips a shard of its part, if it does.
    pub(crate) fn warn_if_skipped(&self, shard: &ShardInfo, part: Part) {
        if shard.is_in(part)
            && let Err(error) = self.stores.of(&shard.confined)
        {
            tracing::warn!(shard = %shard.id, %error, "not scanning the files of a confined shard");
        }
    }

    /// Scans a file, and returns once its verdict is recorded or its message is erased.
    ///
    /// # Errors
    /// Fails on errors that a retry cannot fix.
    pub(crate) async fn scan_and_record(&self, sent: &SentFile) -> Result<(), RecordError> {
        let (mut failures, mut tries) = (0, 0);
        let (signature_state, state, found) = loop {
            let signature_state = self.health.wait_until_usable().await;
            let scanned = {
                let _permits = self.acquire_slots(sent.file.bytes, failures >= EXCLUSIVE_AFTER_FAILURES).await;
                self.scan(sent).await
            };
            let why = match scanned {
                Ok(Verdict::Clean) => break (signature_state, FileState::Clean, String::new()),
                Ok(Verdict::Infected(name)) => break (signature_state, FileState::Infected, name),
                Ok(Verdict::Unscannable(why)) => break (signature_state, FileState::Unscannable, why),
                Err(why) => why,
            };
            tries += 1;
            if is_scanner_error(&why) {
                failures += 1;
                self.health.report_failure();
            }
            if failures >= MAX_FAILURES {
                break (
                    signature_state,
                    FileState::Unscannable,
                    "the scanner repeatedly fails on this file only".to_owned(),
                );
            }
            if let Some(reason) = permanent_failure(&why) {
                break (signature_state, FileState::Unscannable, reason.to_owned());
            }
            let SentFile { room, seq, position, .. } = sent;
            tracing::warn!(%room, seq, place = position, %why, "file scan failed; retrying");
            sleep(MAX_RETRY_DELAY.min(Duration::from_millis(500 << tries.min(10)))).await;
        };
        let scanner = signature_state.signatures.scanner;
        let verdict = Said {
            file: sent.position,
            state,
            signatures_s: signature_state.since_us.max(0) / 1_000_000,
            scanner,
            found,
        };
        self.record(sent, &verdict).await
    }

    async fn record(&self, sent: &SentFile, verdict: &Said) -> Result<(), RecordError> {
        loop {
            match self.record.judge_file(&self.name, sent.shard, (sent.room, sent.seq), verdict).await {
                Ok(recorded) => {
                    if recorded {
                        self.counters.count_verdict(verdict.state);
                    }
                    return Ok(());
                }
                Err(error @ RecordError::Unreachable { .. }) => {
                    tracing::warn!(%error, "failed to record a scan result; retrying")
                }
                Err(error) => return Err(error),
            }
        }
    }

    /// Waits for a scan slot, or for all slots if `exclusive`.
    async fn acquire_slots(&self, bytes: u64, exclusive: bool) -> [Option<SemaphorePermit<'_>>; 2] {
        // Neither semaphore is ever closed.
        let large = if bytes > MAX_SMALL_BYTES { self.large.acquire().await.ok() } else { None };
        [large, self.slots.acquire_many(if exclusive { MAX_CONCURRENT_SCANS } else { 1 }).await.ok()]
    }

    async fn scan(&self, SentFile { shard, file, .. }: &SentFile) -> Result<Verdict, ScanError> {
        let store = self.stores.of(&self.record.confinement(*shard));
        let store = store.map_err(|error| ScanError::Content(io::Error::other(error)))?;
        let ticket = Ticket { id: *file.id.as_bytes(), key: file.key.0 };
        let info = store.info(&ticket).await.map_err(|error| ScanError::Content(io::Error::other(error)))?;
        let open = || FileContent(Box::pin(store.reader(&ticket, &info).read(0..file.bytes)));
        self.health.scanner.scan(file.bytes, open).await
    }
}

/// Returns the reason if the file is permanently unreadable. An unavailable store does not count, since it may recover.
fn permanent_failure(error: &ScanError) -> Option<&'static str> {
    let ScanError::Content(error) = error else { return None };
    // The file's size differs from the size in its message.
    if error.kind() == io::ErrorKind::InvalidData {
        return Some(DAMAGED);
    }
    match error.get_ref()?.downcast_ref::<FilesError>()? {
        FilesError::Missing | FilesError::Incomplete => Some("the file is missing from the file store"),
        FilesError::Damaged => Some(DAMAGED),
        _ => None,
    }
}

/// A stream of a file's decrypted content.
struct FileContent(Pin<Box<dyn Stream<Item = Result<Bytes, FilesError>> + Send>>);

impl Content for FileContent {
    async fn next_chunk(&mut self) -> io::Result<Option<Bytes>> {
        self.0.next().await.transpose().map_err(io::Error::other)
    }
}
