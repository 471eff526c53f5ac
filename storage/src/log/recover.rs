//! Recovers the log at start. Either every acked record is present, or the log is refused as damaged.
//!
//! The last batch may be torn if it was never acked, and is then truncated. The log is damaged instead if any of these
//! shows that the missing records were synced:
//! * a record of a later batch, since a batch is written only after the previous batch was synced;
//! * the tail mark in the segment's header;
//! * the tail mark of the next segment, which is written only after this entire segment was synced;
//! * the copy of the tail mark in the witness file.

use std::collections::BTreeMap;
use std::io;
use std::sync::atomic::AtomicU64;
use std::sync::{Arc, Mutex, OnceLock};
use std::time::{Duration, Instant};

use bytes::Bytes;
use hansard_domain::bug::{self, Bug};
use hansard_failpoint::{self as failpoint, Point};

use super::format::{
    BLOCK, DATA_START, RECORD_HEADER, RecordHeader, RecordKey, SegmentHeader, align, find_records, read_record,
};
use super::ledger::{FrameLocation, Ledger};
use super::queue::Queue;
use super::record::Record;
use super::segments::{DIR, Segments, segment_name};
use super::survey::{Survey, survey};
use super::witness::{self, Witness};
use super::writer::{Tail, Writer};
use super::{Front, NodeLog, Shared};
use crate::disk::{Disk, DiskFile};
use crate::encryption::Encryptor;
use crate::error::OpenError;
use crate::options::{FatalHook, Options, WriterMode};
use crate::stats::Stats;

/// The size of each write when the last segment is rewritten.
const REWRITE_BYTES: u64 = 1 << 20;

/// How often a slow start logs its progress.
const PROGRESS_INTERVAL: Duration = Duration::from_secs(5);

pub(crate) struct LogConfig<'a> {
    pub(crate) disk: Arc<dyn Disk>,
    pub(crate) store: [u8; 16],
    /// Whether the directory is new. A new directory must have no log records, and any other must have a log.
    pub(crate) fresh: bool,
    pub(crate) options: &'a Options,
    pub(crate) mode: WriterMode,
    pub(crate) fatal: FatalHook,
    pub(crate) stats: Arc<Stats>,
    pub(crate) free_space: Box<dyn Fn() -> bool + Send + Sync>,
    pub(crate) encryptor: Option<Arc<Encryptor>>,
}

/// The unbroken sequence of records that replay has read so far.
struct Chain {
    key: RecordKey,
    ledger: Ledger,
    /// The next expected LSN, or `None` before the first record.
    expected: Option<u64>,
    last: Option<RecordHeader>,
    highest_epoch: u32,
}

/// A log that has been read and checked, but not modified yet.
pub(crate) struct ScannedLog<'a> {
    config: LogConfig<'a>,
    segments: Segments,
    survey: Survey,
    chain: Chain,
    tail_segment: u64,
    offset: u64,
}

/// Reads the log in `log/`, or creates it in a new directory.
pub(crate) fn scan(mut config: LogConfig<'_>) -> Result<ScannedLog<'_>, OpenError> {
    let options = config.options;
    let threaded = config.mode == WriterMode::Thread;
    let free_space = std::mem::replace(&mut config.free_space, Box::new(|| false));
    let disk = Arc::clone(&config.disk);
    let segments = Segments::new(disk, options.segment_bytes, options.spare_segments, threaded, free_space);
    let disk = config.disk.as_ref();
    let survey = if config.fresh { create_log(disk, config.store, &segments)? } else { survey(disk, config.store)? };
    let (chain, tail_segment, offset) = replay(&survey, RecordKey::of(config.store))?;
    Ok(ScannedLog { config, segments, survey, chain, tail_segment, offset })
}

impl ScannedLog<'_> {
    pub(crate) fn ledger(&self) -> &Ledger {
        &self.chain.ledger
    }

    /// Truncates a torn last batch, deletes released segments, and starts the writer.
    pub(crate) fn start(self) -> Result<NodeLog, OpenError> {
        let Self { config, segments, survey, chain, tail_segment, offset } = self;
        let options = config.options;
        let witness = Witness::open(config.disk.as_ref()).map_err(OpenError::io("opening log/witness"))?;
        persist_tail_link(config.disk.as_ref(), &survey, tail_segment)
            .map_err(OpenError::io(format!("marking the segment before {}", segment_name(tail_segment))))?;
        let tail = persist_tail(&survey, &chain, tail_segment, offset, &witness)?;
        let mut files = survey.live_files();
        let ready = files.split_off(&(tail_segment + 1)).into_iter().next();
        let ready = ready.and_then(|(number, file)| survey.headers.get(&number).map(|header| (*header, file)));
        for leftover in &survey.leftovers {
            let removed = failpoint::io(Point::LeftoverRemove).and_then(|()| config.disk.remove(leftover));
            removed.map_err(OpenError::io(format!("removing {leftover}")))?;
        }
        segments.adopt(survey.spares, ready);
        let fronts = chain.ledger.shards.iter().map(|(n, shard)| (*n, Arc::new(Front::from_ledger(shard)))).collect();
        let threaded = config.mode == WriterMode::Thread;
        let shared = Arc::new(Shared {
            queue: Queue::new(options.queue_operations, options.queue_bytes, threaded),
            ledger: Mutex::new(chain.ledger),
            files: Mutex::new(BTreeMap::new()),
            fronts: Mutex::new(fronts),
            segments,
            failed: OnceLock::new(),
            synced: AtomicU64::new(tail.synced),
            fatal: config.fatal,
            stats: config.stats,
            batch_bytes: options.batch_bytes,
            cache_bytes: options.tail_cache_bytes as u64,
            segment_bytes: options.segment_bytes,
            target_bytes: options.log_target_bytes,
            witness,
            encryptor: config.encryptor,
        });
        for (number, file) in &files {
            shared.add_segment(*number, file);
        }
        let writer = Writer::new(Arc::clone(&shared), tail);
        NodeLog::start(shared, writer, config.mode, options.idle_mark_after)
            .map_err(OpenError::io("starting the log's threads"))
    }
}

/// Creates the log of a new directory. A directory without `IDENTITY` may contain a log without records, which is
/// replaced.
fn create_log(disk: &dyn Disk, store: [u8; 16], segments: &Segments) -> Result<Survey, OpenError> {
    disk.create_dir(DIR).map_err(OpenError::io("creating log/"))?;
    for name in disk.list(DIR).map_err(OpenError::io("listing log/"))? {
        let path = format!("{DIR}/{name}");
        if path == witness::FILE {
            // Keep the witness file. A tail mark with another store's id is ignored.
            continue;
        }
        if name.ends_with(".seg") {
            let file = disk.open(&path).map_err(OpenError::io(format!("opening {path}")))?;
            let bytes = read_all(file.as_ref(), &path)?;
            if has_records(&bytes) {
                return Err(OpenError::damaged("IDENTITY is missing, but the log has records", path));
            }
        }
        disk.remove(&path).map_err(OpenError::io(format!("removing {path}")))?;
    }
    let header = SegmentHeader { store, segment: 1, counter: 0, epoch: 0, synced: 0, first_live: 1, next: false };
    let ready = segments.take(header).map_err(OpenError::io("creating the first log segment"))?;
    Ok(Survey::of_one(ready))
}

/// Returns whether a segment of an unknown store has records. If its header is unreadable, any non-zero data counts.
fn has_records(bytes: &[u8]) -> bool {
    let (slots, data) = bytes.split_at(bytes.len().min(DATA_START as usize));
    let store =
        slots.chunks(BLOCK as usize).find_map(|slot| SegmentHeader::decode(slot).ok()).map(|header| header.store);
    match store {
        Some(store) => find_records(RecordKey::of(store), data).next().is_some(),
        None => data.iter().any(|byte| *byte != 0),
    }
}

fn read_all(file: &dyn DiskFile, path: &str) -> Result<Bytes, OpenError> {
    file.read_at(0, file.len() as usize).map_err(OpenError::io(format!("reading {path}")))
}

/// Replays all live segments. Returns the chain of records, and the segment and offset at which it ends.
fn replay(survey: &Survey, key: RecordKey) -> Result<(Chain, u64, u64), OpenError> {
    let mut chain = Chain::new(key);
    let synced = survey.synced();
    let mut end = (survey.first_live, DATA_START);
    let segments = survey.live_files();
    let (of, mut last_logged) = (segments.len(), Instant::now());
    for (read, (number, file)) in segments.into_iter().enumerate() {
        if last_logged.elapsed() >= PROGRESS_INTERVAL {
            tracing::info!(read, of, "reading log segments");
            last_logged = Instant::now();
        }
        let path = segment_name(number);
        let bytes = read_all(file.as_ref(), &path)?;
        let header = &survey.headers[&number];
        let before = chain.expected;
        let offset = chain.replay_segment(number, &bytes)?;
        chain.check_break(&bytes[offset as usize..], &format!("{path} at offset {offset}"))?;
        let has_new_records = chain.expected != before;
        let is_linked = number == survey.first_live || survey.headers[&(number - 1)].next;
        if has_new_records && !is_linked {
            return Err(OpenError::damaged(
                "a segment has records, but the previous segment does not link to it",
                path,
            ));
        }
        if number == survey.first_live || is_linked {
            end = (number, offset);
        }
        let reached = chain.expected.map_or(0, |lsn| lsn - 1);
        let short = header.next && reached < header.synced || number == survey.last() && reached < synced;
        if short && !bug::is(Bug::DamageTruncatesLog) {
            let what =
                format!("the log ends at record {reached}, but was synced up to record {}", synced.max(header.synced));
            return Err(OpenError::damaged(what, format!("{path} at offset {offset}")));
        }
    }
    chain.ledger.check_complete().map_err(|what| OpenError::damaged(what, "log/"))?;
    Ok((chain, end.0, end.1))
}

/// Returns the LSN of the last record by reading only the end of the log. Modifies nothing, and does not detect damage
/// elsewhere.
pub(crate) fn last_record(disk: &dyn Disk, store: [u8; 16]) -> Result<u64, OpenError> {
    let survey = survey(disk, store)?;
    let mut last = 0;
    for (number, file) in survey.live_files().into_iter().rev() {
        let mut chain = Chain::new(RecordKey::of(store));
        chain.replay_segment(number, &read_all(file.as_ref(), &segment_name(number))?)?;
        if let Some(next) = chain.expected {
            last = next - 1;
            break;
        }
    }
    // Even an older copy of the directory has all records up to its own tail mark, so this is damage.
    if last < survey.synced() {
        return Err(OpenError::damaged(format!("the log ends at record {last}, before its tail mark"), DIR));
    }
    Ok(last)
}

impl Chain {
    fn new(key: RecordKey) -> Self {
        Self { key, ledger: Ledger::default(), expected: None, last: None, highest_epoch: 0 }
    }

    /// Applies a segment's records as long as they are consecutive, and returns the offset after the last one.
    fn replay_segment(&mut self, segment: u64, bytes: &Bytes) -> Result<u64, OpenError> {
        let mut offset = DATA_START as usize;
        while offset < bytes.len() {
            match read_record(self.key, &bytes[offset..]) {
                Ok((header, body)) if self.continues(&header, offset) => {
                    let at = offset + RECORD_HEADER;
                    let location = FrameLocation { segment, offset: at as u32, len: body.len() as u32 };
                    self.apply(&header, bytes.slice(at..at + body.len()), location).map_err(|what| {
                        OpenError::damaged(what, format!("{} at offset {offset}", segment_name(segment)))
                    })?;
                    offset = at + body.len();
                }
                _ if offset as u64 != align(offset as u64) => offset = align(offset as u64) as usize,
                _ => break,
            }
        }
        // The offset may have been rounded up past the last record. That is fine, since the next batch starts on a
        // block boundary.
        Ok((offset as u64).min(bytes.len() as u64))
    }

    /// Returns whether a valid record at `offset` directly follows the last applied record.
    fn continues(&self, header: &RecordHeader, offset: usize) -> bool {
        let starts_batch = header.delta == 0 && offset as u64 == align(offset as u64);
        let Some(last) = self.last else {
            return starts_batch;
        };
        let same_batch = header.batch() == last.batch() && header.epoch == last.epoch && header.delta > 0;
        Some(header.lsn) == self.expected && (same_batch || starts_batch && header.epoch >= last.epoch)
    }

    fn apply(&mut self, header: &RecordHeader, body: Bytes, location: FrameLocation) -> Result<(), String> {
        let record = Record::decode(header.kind, &body).map_err(|e| format!("record {}: {e}", header.lsn))?;
        let first_of_segment = u64::from(location.offset) == DATA_START + RECORD_HEADER as u64;
        if first_of_segment != matches!(record, Record::Checkpoint { .. }) {
            return Err(format!("missing or misplaced checkpoint at record {}", header.lsn));
        }
        if !self.ledger.started() && !matches!(record, Record::Checkpoint { .. }) {
            return Err(format!("record {} comes before any checkpoint", header.lsn));
        }
        self.ledger.apply(header.shard, &record, location).map_err(|e| format!("record {}: {e}", header.lsn))?;
        self.expected = Some(header.lsn + 1);
        self.last = Some(*header);
        self.highest_epoch = self.highest_epoch.max(header.epoch);
        Ok(())
    }

    /// Checks the data after the end of the chain. It may contain records of a torn, unacked batch, or old records in a
    /// recycled segment. A record of a later batch proves that the missing records were synced, which means damage.
    fn check_break(&mut self, rest: &[u8], location: &str) -> Result<(), OpenError> {
        let expected = self.expected.unwrap_or(1);
        let epoch = self.last.map_or(0, |last| last.epoch);
        for record in find_records(self.key, rest) {
            self.highest_epoch = self.highest_epoch.max(record.epoch);
            if record.epoch >= epoch && record.batch() > expected && !bug::is(Bug::DamageTruncatesLog) {
                let what = format!(
                    "record {expected} is missing or damaged, but record {} of a later batch exists",
                    record.lsn
                );
                return Err(OpenError::damaged(what, location));
            }
        }
        Ok(())
    }
}

/// Makes the existence of the last segment durable. A process that died while switching segments may have left the new
/// file name, or the previous segment's link to it, only in the page cache. The previous segment's header is written to
/// its other slot, so the link is present whichever slot is on disk.
fn persist_tail_link(disk: &dyn Disk, survey: &Survey, tail: u64) -> io::Result<()> {
    failpoint::io(Point::TailNamed)?;
    disk.sync_dir(DIR)?;
    let Some((number, header)) = survey.headers.range(survey.first_live..tail).next_back() else { return Ok(()) };
    let header = SegmentHeader { counter: header.counter + 1, ..*header };
    let file = &survey.files[number];
    file.write_at(header.slot(), &header.encode())?;
    failpoint::io(Point::TailFollows)?;
    file.sync()
}

/// Rewrites a segment's records unchanged, up to the offset `end`.
fn rewrite(file: &dyn DiskFile, end: u64) -> io::Result<()> {
    let mut from = DATA_START;
    while from < end {
        let bytes = file.read_at(from, REWRITE_BYTES.min(end - from) as usize)?;
        file.write_at(from, &bytes)?;
        from += bytes.len() as u64;
    }
    Ok(())
}

/// Rewrites and syncs the last segment, and then writes the tail mark.
///
/// A killed process may have left the records only in the page cache. After a failed sync the kernel treats those pages
/// as clean, so another sync would not write them unless they are rewritten.
fn persist_tail(
    survey: &Survey,
    chain: &Chain,
    segment: u64,
    offset: u64,
    witness: &Witness,
) -> Result<Tail, OpenError> {
    let file = Arc::clone(&survey.files[&segment]);
    let path = segment_name(segment);
    let mut header = survey.headers[&segment];
    let synced = chain.expected.map_or(0, |lsn| lsn - 1);
    let highest = survey.headers.values().map(|h| h.epoch).max().unwrap_or(0).max(chain.highest_epoch);
    header.counter += 1;
    header.synced = synced;
    header.first_live = survey.first_live;
    header.epoch = highest + 1;
    let write = || -> io::Result<()> {
        rewrite(file.as_ref(), align(offset))?;
        failpoint::io(Point::TailSync)?;
        file.sync()?;
        file.write_at(header.slot(), &header.encode())?;
        failpoint::io(Point::TailMarkSync)?;
        file.sync()?;
        failpoint::io(Point::TailWitness)?;
        witness.write(header)?;
        failpoint::io(Point::TailWitnessSync)?;
        witness.sync()
    };
    write().map_err(OpenError::io(format!("marking {path}")))?;
    Ok(Tail { file, header, synced, offset: align(offset), epoch: highest + 1 })
}
