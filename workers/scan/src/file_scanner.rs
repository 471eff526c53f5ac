//! Scans one file and records the verdict, retrying when the scanner fails.

use std::io;
use std::pin::Pin;
use std::time::Duration;

use bytes::Bytes;
use futures_util::{Stream, StreamExt};
use hansard_antivirus::{Content, ScanError, Verdict};
use hansard_domain::read::RecordEntry;
use hansard_domain::{File, FileState, RoomId, ShardId, Verdict as Said};
use hansard_files::{Files, FilesError, Ticket};
use hansard_record::{Record, RecordError};
use tokio::sync::{Semaphore, SemaphorePermit};
use tokio::time::sleep;

use crate::counters::Counters;
use crate::scanner_health::{ScannerHealth, is_scanners};

/// The maximum number of concurrent scans. Only some may be of large files, so that small files always get a slot.
const AT_A_TIME: u32 = 4;
const LARGE_ONES: usize = 2;
/// The maximum size of a file that counts as small.
const SMALL: u64 = 4 << 20;

/// After this many scanner failures, a file is scanned with no other scan running, since it may be what crashes the
/// scanner.
const ALONE: u32 = 3;
/// After this many scanner failures, a file is recorded as unscannable.
const FAILURES: u32 = 8;
/// The maximum delay between attempts.
const PAUSE: Duration = Duration::from_secs(60);

const DAMAGED: &str = "the stored file is damaged";

/// A file attached to a message.
#[derive(Clone, Debug)]
pub(crate) struct SentFile {
    shard: ShardId,
    room: RoomId,
    seq: u64,
    /// The file's position in the message, starting at 1.
    place: usize,
    file: File,
}

/// Returns the files attached to an entry's message.
pub(crate) fn files_of(entry: &RecordEntry) -> Vec<SentFile> {
    let header = &entry.header;
    let (Some(room), Some(seq), true) = (header.room, header.seq, header.kind.is_message()) else { return Vec::new() };
    // An erased message has no content, and therefore no files.
    let content = entry.content().and_then(|content| hansard_domain::Content::decode(&content).ok());
    let files = content.map(|content| content.attached()).unwrap_or_default();
    files.into_iter().zip(1..).map(|(file, place)| SentFile { shard: header.shard, room, seq, place, file }).collect()
}

/// Scans files, and records the verdicts.
pub(crate) struct FileScanner {
    pub(crate) name: String,
    pub(crate) record: Record,
    pub(crate) health: ScannerHealth,
    pub(crate) counters: Counters,
    files: Files,
    slots: Semaphore,
    large: Semaphore,
}

impl FileScanner {
    pub(crate) fn new(name: String, record: Record, files: Files, health: ScannerHealth, counters: Counters) -> Self {
        let (slots, large) = (Semaphore::new(AT_A_TIME as usize), Semaphore::new(LARGE_ONES));
        Self { name, record, health, counters, files, slots, large }
    }

    /// Scans a file, and returns once its verdict is recorded or its message is erased.
    ///
    /// # Errors
    /// Fails on errors that a retry cannot fix.
    pub(crate) async fn scan_and_record(&self, sent: &SentFile) -> Result<(), RecordError> {
        let (mut failures, mut tries) = (0, 0);
        let (basis, state, found) = loop {
            let basis = self.health.basis().await;
            let scanned = {
                let _turn = self.turn(sent.file.bytes, failures >= ALONE).await;
                self.scan(&sent.file).await
            };
            let why = match scanned {
                Ok(Verdict::Clean) => break (basis, FileState::Clean, String::new()),
                Ok(Verdict::Infected(name)) => break (basis, FileState::Infected, name),
                Ok(Verdict::Unscannable(why)) => break (basis, FileState::Unscannable, why),
                Err(why) => why,
            };
            tries += 1;
            if is_scanners(&why) {
                failures += 1;
                self.health.doubt();
            }
            if failures >= FAILURES {
                break (basis, FileState::Unscannable, "the scanner repeatedly fails on this file only".to_owned());
            }
            if let Some(lost) = lost(&why) {
                break (basis, FileState::Unscannable, lost.to_owned());
            }
            let SentFile { room, seq, place, .. } = sent;
            tracing::warn!(%room, seq, place, %why, "file scan failed; retrying");
            sleep(PAUSE.min(Duration::from_millis(500 << tries.min(10)))).await;
        };
        let scanner = basis.signatures.scanner;
        let said = Said { file: sent.place, state, signatures_s: basis.since_us.max(0) / 1_000_000, scanner, found };
        self.record(sent, &said).await
    }

    async fn record(&self, sent: &SentFile, said: &Said) -> Result<(), RecordError> {
        loop {
            match self.record.judge_file(&self.name, sent.shard, (sent.room, sent.seq), said).await {
                Ok(there) => {
                    if there {
                        self.counters.judged(said.state);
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
    async fn turn(&self, bytes: u64, alone: bool) -> [Option<SemaphorePermit<'_>>; 2] {
        // Neither semaphore is ever closed.
        let large = if bytes > SMALL { self.large.acquire().await.ok() } else { None };
        [large, self.slots.acquire_many(if alone { AT_A_TIME } else { 1 }).await.ok()]
    }

    async fn scan(&self, file: &File) -> Result<Verdict, ScanError> {
        let ticket = Ticket { id: *file.id.as_bytes(), key: file.key.0 };
        let info = self.files.info(&ticket).await.map_err(|error| ScanError::Content(io::Error::other(error)))?;
        let open = || FileContent(Box::pin(self.files.opened(&ticket, &info).read(0..file.bytes)));
        self.health.scanner.scan(file.bytes, open).await
    }
}

/// Returns the reason if the file is permanently unreadable. An unavailable store does not count, since it may recover.
fn lost(error: &ScanError) -> Option<&'static str> {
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
    async fn piece(&mut self) -> io::Result<Option<Bytes>> {
        self.0.next().await.transpose().map_err(io::Error::other)
    }
}
