//! Reclaims the disk space of dropped key ranges, even when there are no further writes.
//!
//! RocksDB compacts only in response to writes. A deleted range keeps its space until enough new rows arrive, and a
//! value in a blob file counts as garbage only once its key has been compacted. This module therefore compacts dropped
//! ranges explicitly, one at a time. A blob file holds values of all shards, and is deleted once none of them is live.
//! While the write rate is low, the live values of the oldest blob files are rewritten piece by piece.
//!
//! Erased data must leave the disk promptly. Its range is compacted in the same way. If the value was in a blob file,
//! all blob files that existed at that time are rewritten, however busy the node is.

use std::collections::VecDeque;
use std::io;
use std::path::PathBuf;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::thread::JoinHandle;
use std::time::Instant;

use bytes::Bytes;
use rocksdb::{BottommostLevelCompaction, CompactOptions, DB, LiveFile};

use super::EngineError;
use super::emptied::EmptiedRanges;
use super::rocks::{failed, property};
use crate::disk::free_bytes;
use crate::locked;

/// The fraction of garbage at which blob files are rewritten, however busy the node is. At a third, reclaiming one byte
/// of garbage rewrites two live bytes.
pub(super) const GARBAGE_FRACTION: f64 = 1.0 / 3.0;

/// The RocksDB option that sets which fraction of the blob files, oldest first, compactions rewrite. They do so even
/// without garbage, and entries stay for years, so the option is 0 unless there is much space to reclaim.
const AGE_CUTOFF_OPTION: &str = "blob_garbage_collection_age_cutoff";

/// A marker file that exists while dropped rows still use space. It lists the ranges that are not compacted yet, so
/// that the work resumes after a restart.
const MARKER_FILE: &str = "DROPPED";

/// The write rate, in rows per second, above which a node is busy. A busy node leaves garbage in its blob files until
/// it reaches [`GARBAGE_FRACTION`].
const BUSY_ROWS_PER_SECOND: f64 = 1_000.0;

#[derive(Clone)]
struct Range {
    from: Bytes,
    /// The first key after the range.
    to: Bytes,
    /// The engine's sequence number when the range was dropped. Older views still see the range.
    dropped_at: u64,
}

/// Reclaims space on a dedicated thread, one range or piece at a time.
pub(super) struct Reclaimer {
    work: Arc<Work>,
    emptied: Mutex<EmptiedRanges>,
    thread: Mutex<Option<JoinHandle<Result<(), EngineError>>>>,
}

struct Work {
    db: Arc<DB>,
    dir: PathBuf,
    /// Blob file garbage below this many bytes is not reclaimed.
    dead_bytes: u64,
    /// The free disk space, in bytes, that reclaiming must not use.
    reserve_bytes: u64,
    /// Dropped ranges whose rows may still use space.
    dropped: Mutex<VecDeque<Range>>,
    /// The newest blob file that may hold erased data, and the engine's sequence number when the scrub was requested.
    erased: Mutex<Option<(u64, u64)>>,
    /// The current value of the option [`AGE_CUTOFF_OPTION`].
    age_cutoff: Mutex<f64>,
    /// The fraction of the blob files that has been rewritten since the last dropped range was compacted.
    rewritten_fraction: Mutex<f64>,
    /// The engine's sequence number and the time at the last call of `is_busy`.
    last_sample: Mutex<(u64, Instant)>,
    stop: AtomicBool,
}

/// Encodes the start and end key of each range, each prefixed with its length.
fn write_ranges(ranges: &VecDeque<Range>) -> Vec<u8> {
    let mut out = Vec::new();
    for key in ranges.iter().flat_map(|range| [&range.from, &range.to]) {
        out.push(u8::try_from(key.len()).expect("keys are short"));
        out.extend_from_slice(key);
    }
    out
}

/// Decodes the output of `write_ranges`, ignoring a tail that a crash truncated. The sequence numbers are 0, because no
/// view survives a restart.
fn read_ranges(mut bytes: &[u8]) -> VecDeque<Range> {
    let mut key = || {
        let (len, rest) = bytes.split_first()?;
        let (key, rest) = rest.split_at_checked(usize::from(*len))?;
        bytes = rest;
        Some(Bytes::copy_from_slice(key))
    };
    std::iter::from_fn(|| Some(Range { from: key()?, to: key()?, dropped_at: 0 })).collect()
}

impl Reclaimer {
    pub(super) fn new(db: Arc<DB>, dir: PathBuf, dead_bytes: u64, reserve_bytes: u64) -> Self {
        let last_sample = Mutex::new((db.latest_sequence_number(), Instant::now()));
        let dropped = Mutex::new(read_ranges(&std::fs::read(dir.join(MARKER_FILE)).unwrap_or_default()));
        let work = Work {
            db,
            dir,
            dead_bytes,
            reserve_bytes,
            dropped,
            erased: Mutex::default(),
            age_cutoff: Mutex::new(0.0),
            rewritten_fraction: Mutex::new(0.0),
            last_sample,
            stop: AtomicBool::new(false),
        };
        Self { work: Arc::new(work), emptied: Mutex::default(), thread: Mutex::default() }
    }

    /// Queues a dropped range for compaction. Call it after the deletion has been written.
    pub(super) fn dropped(&self, from: Bytes, to: Bytes) {
        let dropped = self.work.db.latest_sequence_number();
        locked(&self.work.dropped).push_back(Range { from, to, dropped_at: dropped });
        // If the marker cannot be saved and the node stops early, the space is merely reclaimed later, when
        // neighbouring keys are compacted.
        let _ = self.work.save_marker();
    }

    /// See [`Engine::note_deletions`](super::Engine::note_deletions).
    pub(super) fn note_deletions(&self, range: (Bytes, Bytes), count: usize) {
        locked(&self.emptied).add(range, count, Instant::now());
    }

    /// See [`Engine::scrub`](super::Engine::scrub).
    pub(super) fn scrub(&self, ranges: Vec<(Bytes, Bytes)>, include_blobs: bool) -> Result<(), EngineError> {
        let files = self.work.db.live_files().map_err(failed)?;
        by_file(ranges, &files).into_iter().for_each(|(from, to)| self.dropped(from, to));
        if let Some(newest) = self.work.blob_files()?.into_iter().max().filter(|_| include_blobs) {
            *locked(&self.work.erased) = Some((newest, self.work.db.latest_sequence_number()));
        }
        Ok(())
    }

    /// See [`Engine::is_scrub_done`](super::Engine::is_scrub_done).
    pub(super) fn is_scrub_done(&self) -> Result<bool, EngineError> {
        let work = &self.work;
        Ok(locked(&work.dropped).is_empty() && work.erased_files()? == 0)
    }

    /// Starts the background thread if work is due and the thread is not already running.
    pub(super) fn start_if_due(&self) -> Result<(), EngineError> {
        let emptied = locked(&self.emptied).take_due(Instant::now());
        emptied.into_iter().for_each(|(from, to)| self.dropped(from, to));
        let mut thread = locked(&self.thread);
        if thread.as_ref().is_some_and(|thread| !thread.is_finished()) {
            return Ok(());
        }
        if let Some(ended) = thread.take() {
            // If the thread panicked, it has already reported the panic.
            ended.join().unwrap_or(Ok(()))?;
        }
        let work = &self.work;
        let (dead, all) = (property(&work.db, BLOB_GARBAGE_BYTES)?, property(&work.db, BLOB_BYTES)?);
        let much_garbage =
            dead >= work.dead_bytes && dead as f64 >= GARBAGE_FRACTION * all as f64 && work.spare_bytes()? > 0;
        work.set_age_cutoff(if much_garbage { 1.0 } else { 0.0 })?;
        let busy = work.is_busy();
        if locked(&work.dropped).is_empty() && work.erased_files()? == 0 && (busy || !work.has_marker()) {
            return Ok(());
        }
        let thread_work = Arc::clone(work);
        let spawned = std::thread::Builder::new().name("state-reclaim".into()).spawn(move || thread_work.run());
        *thread = Some(spawned.map_err(|error| EngineError(format!("cannot start a thread: {error}")))?);
        Ok(())
    }
}

impl Drop for Reclaimer {
    /// Joins the thread, which holds the database open and would prevent reopening it.
    fn drop(&mut self) {
        self.work.stop.store(true, Ordering::Relaxed);
        let Some(thread) = locked(&self.thread).take() else { return };
        if !thread.is_finished() {
            self.work.db.cancel_all_background_work(false);
        }
        // Errors no longer matter at shutdown.
        let _ = thread.join();
    }
}

/// The property for the garbage bytes in blob files. It counts only values whose keys have been compacted.
const BLOB_GARBAGE_BYTES: &str = "rocksdb.live-blob-file-garbage-size";
const BLOB_BYTES: &str = "rocksdb.live-blob-file-size";
const BLOB_FILES: &str = "rocksdb.num-blob-files";

impl Work {
    fn run(&self) -> Result<(), EngineError> {
        let waiting = locked(&self.dropped).len();
        let mut compacted = waiting == 0;
        for _ in 0..waiting {
            // The range stays in the queue and in the marker file until it is compacted. Only this thread removes
            // ranges.
            let Some(range) = locked(&self.dropped).front().cloned() else { break };
            let is_compacted = !self.is_stopping() && self.compact(&range)?;
            let mut dropped = locked(&self.dropped);
            dropped.pop_front();
            if !is_compacted {
                dropped.push_back(range);
            }
            drop(dropped);
            compacted |= is_compacted;
            self.save_marker()?;
        }
        if self.erased_files()? > 0 && !self.is_stopping() {
            return self.rewrite_erased();
        }
        // If views prevented every compaction, there is no new garbage in the blob files.
        if compacted && self.has_marker() && !self.is_stopping() && !self.is_busy() {
            self.rewrite_oldest()
        } else {
            Ok(())
        }
    }

    fn is_stopping(&self) -> bool {
        self.stop.load(Ordering::Relaxed)
    }

    /// Returns whether a view older than this sequence number exists.
    fn has_view_before(&self, sequence: u64) -> Result<bool, EngineError> {
        let oldest_view = property(&self.db, "rocksdb.oldest-snapshot-sequence")?;
        Ok(oldest_view != 0 && oldest_view < sequence)
    }

    /// Compacts a dropped range. Returns `false` if that must be retried later, because an older view still sees the
    /// range, disk space is too low, or the thread is stopping.
    fn compact(&self, range: &Range) -> Result<bool, EngineError> {
        if self.has_view_before(range.dropped_at)? {
            return Ok(false);
        }
        let files = self.db.live_files().map_err(failed)?;
        if self.spare_bytes()? < compaction_output_bytes(&files, &range.from, &range.to) {
            return Ok(false);
        }
        self.reset_marker()?;
        let mut options = CompactOptions::default();
        // The tombstone may have reached the last level while a view kept the rows alive.
        options.set_bottommost_level_compaction(BottommostLevelCompaction::ForceOptimized);
        self.db.compact_range_opt(Some(&range.from), Some(&range.to), &options);
        Ok(!self.is_stopping())
    }

    /// Rewrites the live values of as many of the oldest blob files as disk space allows. RocksDB deletes those files
    /// only when the pass has finished.
    fn rewrite_oldest(&self) -> Result<(), EngineError> {
        if property(&self.db, BLOB_GARBAGE_BYTES)? < self.dead_bytes {
            return self.clear_marker();
        }
        let Some(share) = self.rewrite(|| self.is_busy())? else { return Ok(()) };
        let mut rewritten_fraction = locked(&self.rewritten_fraction);
        *rewritten_fraction += share;
        // After one full cycle, any remaining garbage is new or still visible to a view.
        if *rewritten_fraction >= 1.0 { self.clear_marker() } else { Ok(()) }
    }

    /// Rewrites the live values of the blob files that may hold erased data, so that those files are deleted.
    fn rewrite_erased(&self) -> Result<(), EngineError> {
        let Some((_, sequence)) = *locked(&self.erased) else { return Ok(()) };
        let mut left = self.erased_files()?;
        // With little disk space, this takes several passes, oldest files first.
        while left > 0 && !self.has_view_before(sequence)? && self.rewrite(|| false)?.is_some() {
            let before = std::mem::replace(&mut left, self.erased_files()?);
            if left >= before {
                // Something else still references the files. Retry later.
                break;
            }
        }
        Ok(())
    }

    /// Rewrites the live values of as many of the oldest blob files as disk space allows. Returns their fraction of all
    /// blob files, or `None` if none fits or the pass was aborted.
    fn rewrite(&self, should_abort: impl Fn() -> bool) -> Result<Option<f64>, EngineError> {
        let (bytes, files) = (property(&self.db, BLOB_BYTES)?, property(&self.db, BLOB_FILES)?);
        let (spare_bytes, file_bytes) = (self.spare_bytes()?, bytes / files.max(1));
        if spare_bytes < file_bytes || files == 0 {
            return Ok(None);
        }
        // Use at most half of the spare space, but rewrite at least one file if it fits.
        let count = (spare_bytes / 2 / file_bytes.max(1)).clamp(1, files);
        let share = if count == files { 1.0 } else { (count as f64 + 0.5) / files as f64 };
        self.set_age_cutoff(share)?;
        let mut forced = CompactOptions::default();
        forced.set_bottommost_level_compaction(BottommostLevelCompaction::Force);
        for (from, to) in pieces(self.db.live_files().map_err(failed)?) {
            if self.is_stopping() || should_abort() {
                self.set_age_cutoff(0.0)?;
                return Ok(None);
            }
            self.db.compact_range_opt(from, to, &forced);
        }
        self.set_age_cutoff(0.0)?;
        Ok(Some(share))
    }

    fn blob_files(&self) -> Result<Vec<u64>, EngineError> {
        let files = std::fs::read_dir(&self.dir).map_err(|error| unusable(&error))?;
        let number = |file: io::Result<std::fs::DirEntry>| {
            let name = file.ok()?.file_name();
            name.to_str()?.strip_suffix(".blob")?.parse().ok()
        };
        Ok(files.filter_map(number).collect())
    }

    /// Returns the number of blob files that may still hold erased data. Clears `erased` once there are none.
    fn erased_files(&self) -> Result<usize, EngineError> {
        let mut erased = locked(&self.erased);
        let Some((newest, _)) = *erased else { return Ok(0) };
        let left = self.blob_files()?.into_iter().filter(|number| *number <= newest).count();
        if left == 0 {
            *erased = None;
        }
        Ok(left)
    }

    /// Sets the fraction of the blob files, oldest first, whose values compactions rewrite.
    fn set_age_cutoff(&self, share: f64) -> Result<(), EngineError> {
        let mut age_cutoff = locked(&self.age_cutoff);
        if *age_cutoff != share {
            tracing::info!(share, "changed the share of blob files that are rewritten to reclaim space");
            self.db.set_options(&[(AGE_CUTOFF_OPTION, &share.to_string())]).map_err(failed)?;
            *age_cutoff = share;
        }
        Ok(())
    }

    /// Returns whether the write rate since the last call exceeds [`BUSY_ROWS_PER_SECOND`].
    fn is_busy(&self) -> bool {
        let now = (self.db.latest_sequence_number(), Instant::now());
        let then = std::mem::replace(&mut *locked(&self.last_sample), now);
        (now.0 - then.0) as f64 > BUSY_ROWS_PER_SECOND * (now.1 - then.1).as_secs_f64()
    }

    /// Returns the free disk space above the reserve, in bytes.
    fn spare_bytes(&self) -> Result<u64, EngineError> {
        let free = free_bytes(&self.dir).map_err(|error| unusable(&error))?;
        Ok(free.saturating_sub(self.reserve_bytes))
    }

    fn has_marker(&self) -> bool {
        self.dir.join(MARKER_FILE).exists()
    }

    fn reset_marker(&self) -> Result<(), EngineError> {
        *locked(&self.rewritten_fraction) = 0.0;
        self.save_marker()
    }

    /// Writes the marker file with the ranges that are not compacted yet.
    fn save_marker(&self) -> Result<(), EngineError> {
        std::fs::write(self.dir.join(MARKER_FILE), write_ranges(&locked(&self.dropped)))
            .map_err(|error| unusable(&error))
    }

    fn clear_marker(&self) -> Result<(), EngineError> {
        if !locked(&self.dropped).is_empty() {
            return self.save_marker();
        }
        std::fs::remove_file(self.dir.join(MARKER_FILE)).map_err(|error| unusable(&error))
    }
}

fn unusable(error: &io::Error) -> EngineError {
    EngineError(format!("cannot use the state directory: {error}"))
}

/// Merges ascending ranges unless a whole file of the last level lies between them, so that no such file is compacted
/// twice, or for nothing.
fn by_file(mut ranges: Vec<(Bytes, Bytes)>, files: &[LiveFile]) -> Vec<(Bytes, Bytes)> {
    let last = files.iter().map(|file| file.level).max();
    ranges.dedup_by(|(from, to), (_, end)| {
        let is_between = |file: &LiveFile| {
            Some(file.level) == last && file.start_key.as_deref() >= Some(end) && file.end_key.as_deref() < Some(from)
        };
        let is_near = !files.iter().any(is_between);
        if is_near {
            *end = to.clone();
        }
        is_near
    });
    ranges
}

/// Returns an upper bound on the bytes that compacting a dropped range writes before it frees any space. Counts all
/// level 0 files, and those affected files of other levels that have rows outside the range.
fn compaction_output_bytes(files: &[LiveFile], from: &[u8], to: &[u8]) -> u64 {
    let has_other_rows = |file: &&LiveFile| {
        let (first, last) =
            (file.start_key.as_deref().unwrap_or_default(), file.end_key.as_deref().unwrap_or_default());
        file.level == 0 || first < from || last >= to
    };
    let first = files.iter().any(|file| file.level == 0);
    let next = files.iter().filter(|file| file.level > 0).map(|file| file.level).min();
    let is_affected = |file: &&LiveFile| {
        let (start, end) = (file.start_key.as_deref().unwrap_or_default(), file.end_key.as_deref().unwrap_or_default());
        file.level == 0 || first && Some(file.level) == next || start < to && end >= from
    };
    files.iter().filter(has_other_rows).filter(is_affected).map(|file| file.size as u64).sum()
}

/// The first and last key of a piece of the key space. `None` means unbounded.
type Piece = (Option<Vec<u8>>, Option<Vec<u8>>);

/// Splits the key space into pieces of about one last-level file each. Level 0 files are compacted together.
fn pieces(files: Vec<LiveFile>) -> Vec<Piece> {
    let last = files.iter().map(|file| file.level).max().filter(|level| *level > 0);
    let mut ends: Vec<Vec<u8>> =
        files.into_iter().filter(|file| Some(file.level) == last).filter_map(|file| file.end_key).collect();
    ends.sort();
    ends.pop();
    let mut pieces = Vec::with_capacity(ends.len() + 1);
    let mut from = None;
    for end in ends {
        // The first key after this piece.
        let next = [&end[..], &[0]].concat();
        pieces.push((from.replace(next), Some(end)));
    }
    pieces.push((from, None));
    pieces
}

#[cfg(test)]
mod tests {
    use super::*;

    fn file(level: i32, start: &str, end: &str, size: usize) -> LiveFile {
        let key = |text: &str| Some(text.as_bytes().to_vec());
        let (column_family_name, name) = (String::new(), String::new());
        let (start_key, end_key) = (key(start), key(end));
        LiveFile { column_family_name, name, size, level, start_key, end_key, num_entries: 0, num_deletions: 0 }
    }

    #[test]
    fn pieces_cover_key_space_without_overlap() {
        let files = vec![file(6, "n", "z", 1), file(5, "a", "z", 1), file(6, "a", "f", 1), file(6, "g", "m", 1)];
        let text = |key: Option<Vec<u8>>| key.map(|key| String::from_utf8(key).unwrap());
        let pieces: Vec<_> = pieces(files).into_iter().map(|(from, to)| (text(from), text(to))).collect();
        let piece = |from: Option<&str>, to: Option<&str>| (from.map(str::to_owned), to.map(str::to_owned));
        let expected = [piece(None, Some("f")), piece(Some("f\0"), Some("m")), piece(Some("m\0"), None)];
        assert_eq!(pieces, expected);
        assert_eq!(super::pieces(Vec::new()), [(None, None)]);
    }

    #[test]
    fn compaction_estimate_counts_files_with_rows_outside_range() {
        let files = [file(6, "a", "f", 1), file(6, "g", "h", 10), file(6, "h1", "z", 100)];
        assert_eq!(compaction_output_bytes(&files, b"g", b"h0"), 0, "a fully dropped file is not rewritten");
        assert_eq!(compaction_output_bytes(&files, b"e", b"h0"), 1);
        assert_eq!(compaction_output_bytes(&files, b"e", b"i"), 101);
        let flushed = [&files[..], &[file(0, "a", "z", 1_000)]].concat();
        assert_eq!(
            compaction_output_bytes(&flushed, b"g", b"h0"),
            1_101,
            "a level 0 file is compacted with the next level"
        );
    }
}
