//! Reclaims the disk space of dropped key ranges, even when nothing is written any more.
//!
//! RocksDB compacts by what is written: a range that was deleted takes its space until enough new rows come along, and a value in a
//! blob file counts as dead only once its key was compacted. So dropped ranges are compacted from here, one after the other. Blob
//! files hold values of all shards, and go once nothing in them lives: while little else is written, what lives in the oldest
//! ones is written anew, piece by piece.
//!
//! What was erased must go in any case, and soon: then the range is compacted likewise, and if the value was a long one, all blob
//! files of that time are written anew, however busy the node is.

use std::collections::VecDeque;
use std::io;
use std::path::PathBuf;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::thread::JoinHandle;
use std::time::Instant;

use bytes::Bytes;
use rocksdb::{BottommostLevelCompaction, CompactOptions, DB, LiveFile};

use super::EngineError;
use super::rocks::{failed, property};
use crate::disk::free_bytes;

/// The share of dead bytes in blob files from which on they are written anew without those, however busy the node is. A third: what
/// is written anew for a dead byte is two that live.
pub(super) const DEAD_SHARE: f64 = 1.0 / 3.0;

/// The option that says which share of the blob files, from the oldest on, compactions write anew: whatever they come across of
/// these, dead bytes or none. So it is 0 unless there is much to give back: entries stay for years.
const REWRITTEN: &str = "blob_garbage_collection_age_cutoff";

/// A file that says that dropped rows still take space, and which ranges are not compacted yet: a start goes on with them.
const MARK: &str = "DROPPED";

/// Rows written in a second from which on a node is busy: what is dead in its blob files waits, up to [`DEAD_SHARE`].
const BUSY: f64 = 1_000.0;

/// A range that was dropped.
#[derive(Clone)]
struct Range {
    from: Bytes,
    /// The first key behind it.
    to: Bytes,
    /// The engine's sequence number then: views that are older still see the range.
    dropped: u64,
}

/// Gives space back on a thread of its own, one range or piece at a time.
pub(super) struct Reclaim {
    work: Arc<Work>,
    thread: Mutex<Option<JoinHandle<Result<(), EngineError>>>>,
}

struct Work {
    db: Arc<DB>,
    dir: PathBuf,
    /// Dead bytes in blob files that nothing is done about.
    dead_bytes: u64,
    /// Free bytes of the disk that are left to others.
    reserve_bytes: u64,
    /// Ranges whose rows may still take space.
    dropped: Mutex<VecDeque<Range>>,
    /// Something was erased from the blob files up to this number, when the engine had this sequence number.
    erased: Mutex<Option<(u64, u64)>>,
    /// What [`REWRITTEN`] is set to.
    rewritten: Mutex<f64>,
    /// The share of the blob files that was written anew since the mark was made.
    done: Mutex<f64>,
    /// Up to which row the engine was written to when somebody last asked whether it is busy.
    asked: Mutex<(u64, Instant)>,
    stop: AtomicBool,
}

/// Each range's first key and the first one behind it, each after its length.
fn write_ranges(ranges: &VecDeque<Range>) -> Vec<u8> {
    let mut out = Vec::new();
    for key in ranges.iter().flat_map(|range| [&range.from, &range.to]) {
        out.push(u8::try_from(key.len()).expect("keys are short"));
        out.extend_from_slice(key);
    }
    out
}

/// Reads what `write_ranges` wrote, up to where a crash has cut it. No view is as old as what a start finds.
fn read_ranges(mut bytes: &[u8]) -> VecDeque<Range> {
    let mut key = || {
        let (len, rest) = bytes.split_first()?;
        let (key, rest) = rest.split_at_checked(usize::from(*len))?;
        bytes = rest;
        Some(Bytes::copy_from_slice(key))
    };
    std::iter::from_fn(|| Some(Range { from: key()?, to: key()?, dropped: 0 })).collect()
}

fn locked<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

impl Reclaim {
    pub(super) fn new(db: Arc<DB>, dir: PathBuf, dead_bytes: u64, reserve_bytes: u64) -> Self {
        let asked = Mutex::new((db.latest_sequence_number(), Instant::now()));
        let dropped = Mutex::new(read_ranges(&std::fs::read(dir.join(MARK)).unwrap_or_default()));
        let work = Work {
            db,
            dir,
            dead_bytes,
            reserve_bytes,
            dropped,
            erased: Mutex::default(),
            rewritten: Mutex::new(0.0),
            done: Mutex::new(0.0),
            asked,
            stop: AtomicBool::new(false),
        };
        Self { work: Arc::new(work), thread: Mutex::default() }
    }

    /// To be told of each range that was dropped, once it is written.
    pub(super) fn dropped(&self, from: Bytes, to: Bytes) {
        let dropped = self.work.db.latest_sequence_number();
        locked(&self.work.dropped).push_back(Range { from, to, dropped });
        // Where it can't be kept, only a stop before its turn costs its space, until its neighbours are written.
        let _ = self.work.keep();
    }

    /// See [`Engine::forget`](super::Engine::forget).
    pub(super) fn forget(&self, ranges: Vec<(Bytes, Bytes)>, long: bool) -> Result<(), EngineError> {
        ranges.into_iter().for_each(|(from, to)| self.dropped(from, to));
        if let Some(newest) = self.work.blob_files()?.into_iter().max().filter(|_| long) {
            *locked(&self.work.erased) = Some((newest, self.work.db.latest_sequence_number()));
        }
        Ok(())
    }

    /// See [`Engine::has_forgotten`](super::Engine::has_forgotten).
    pub(super) fn has_forgotten(&self) -> Result<bool, EngineError> {
        let work = &self.work;
        Ok(locked(&work.dropped).is_empty() && work.erased_files()? == 0)
    }

    /// Begins what is due, unless something is under way.
    pub(super) fn go_on(&self) -> Result<(), EngineError> {
        let mut thread = locked(&self.thread);
        if thread.as_ref().is_some_and(|thread| !thread.is_finished()) {
            return Ok(());
        }
        if let Some(ended) = thread.take() {
            // A panic there was reported by the thread itself.
            ended.join().unwrap_or(Ok(()))?;
        }
        let work = &self.work;
        let (dead, all) = (property(&work.db, DEAD)?, property(&work.db, BLOBS)?);
        let much = dead >= work.dead_bytes && dead as f64 >= DEAD_SHARE * all as f64 && work.spare()? > 0;
        work.rewrite_met(if much { 1.0 } else { 0.0 })?;
        let busy = work.is_busy();
        if locked(&work.dropped).is_empty() && work.erased_files()? == 0 && (busy || !work.is_marked()) {
            return Ok(());
        }
        let theirs = Arc::clone(work);
        let begun = std::thread::Builder::new().name("state-reclaim".into()).spawn(move || theirs.run());
        *thread = Some(begun.map_err(|error| EngineError(format!("cannot start a thread: {error}")))?);
        Ok(())
    }
}

impl Drop for Reclaim {
    /// The thread holds the database: who opens it next must not find it in use.
    fn drop(&mut self) {
        self.work.stop.store(true, Ordering::Relaxed);
        let Some(thread) = locked(&self.thread).take() else { return };
        if !thread.is_finished() {
            self.work.db.cancel_all_background_work(false);
        }
        // What failed is no matter any more.
        let _ = thread.join();
    }
}

/// Dead bytes in blob files, as far as keys were compacted.
const DEAD: &str = "rocksdb.live-blob-file-garbage-size";
/// Bytes of blob files.
const BLOBS: &str = "rocksdb.live-blob-file-size";
/// How many there are.
const BLOB_FILES: &str = "rocksdb.num-blob-files";

impl Work {
    fn run(&self) -> Result<(), EngineError> {
        let waiting = locked(&self.dropped).len();
        let mut compacted = waiting == 0;
        for _ in 0..waiting {
            // It stays among the dropped ones, and in the mark, until it is compacted; only this thread takes any away.
            let Some(range) = locked(&self.dropped).front().cloned() else { break };
            let done = !self.stops() && self.compact(&range)?;
            let mut dropped = locked(&self.dropped);
            dropped.pop_front();
            if !done {
                dropped.push_back(range);
            }
            drop(dropped);
            compacted |= done;
            self.keep()?;
        }
        if self.erased_files()? > 0 && !self.stops() {
            return self.rewrite_erased();
        }
        // While a view holds all that was dropped, nothing new is dead.
        if compacted && self.is_marked() && !self.stops() && !self.is_busy() { self.rewrite_oldest() } else { Ok(()) }
    }

    fn stops(&self) -> bool {
        self.stop.load(Ordering::Relaxed)
    }

    /// Whether there is a view from before the engine had this sequence number.
    fn is_seen(&self, sequence: u64) -> Result<bool, EngineError> {
        let oldest_view = property(&self.db, "rocksdb.oldest-snapshot-sequence")?;
        Ok(oldest_view != 0 && oldest_view < sequence)
    }

    /// Compacts a range that was dropped. False: an older view still sees it, or there is no room for that; another time.
    fn compact(&self, range: &Range) -> Result<bool, EngineError> {
        if self.is_seen(range.dropped)? {
            return Ok(false);
        }
        let files = self.db.live_files().map_err(failed)?;
        if self.spare()? < written_for(&files, &range.from, &range.to) {
            return Ok(false);
        }
        self.mark()?;
        let mut options = CompactOptions::default();
        // The deletion may have come to the last level while a view kept the rows.
        options.set_bottommost_level_compaction(BottommostLevelCompaction::ForceOptimized);
        self.db.compact_range_opt(Some(&range.from), Some(&range.to), &options);
        Ok(!self.stops())
    }

    /// Writes what lives in the oldest blob files anew, as many of them as there is room for: they go when all is done.
    fn rewrite_oldest(&self) -> Result<(), EngineError> {
        if property(&self.db, DEAD)? < self.dead_bytes {
            return self.unmark();
        }
        let Some(share) = self.rewrite(|| self.is_busy())? else { return Ok(()) };
        let mut done = locked(&self.done);
        *done += share;
        // Once around: what is dead now died since, or is still seen by a view.
        if *done >= 1.0 { self.unmark() } else { Ok(()) }
    }

    /// Writes what lives in the blob files anew from which something was erased: what was erased goes with them.
    fn rewrite_erased(&self) -> Result<(), EngineError> {
        let Some((_, sequence)) = *locked(&self.erased) else { return Ok(()) };
        let mut left = self.erased_files()?;
        // Where there is little room, the oldest ones go first.
        while left > 0 && !self.is_seen(sequence)? && self.rewrite(|| false)?.is_some() {
            let before = std::mem::replace(&mut left, self.erased_files()?);
            if left >= before {
                // Something else holds them: another time.
                break;
            }
        }
        Ok(())
    }

    /// Writes anew what lives in as many of the oldest blob files as there is room for, unless it is to give up; their share of all.
    fn rewrite(&self, gives_up: impl Fn() -> bool) -> Result<Option<f64>, EngineError> {
        let (bytes, files) = (property(&self.db, BLOBS)?, property(&self.db, BLOB_FILES)?);
        let (spare, one) = (self.spare()?, bytes / files.max(1));
        if spare < one || files == 0 {
            return Ok(None);
        }
        // Half of the room is left to others, but one file goes at a time wherever it fits.
        let count = (spare / 2 / one.max(1)).clamp(1, files);
        let share = if count == files { 1.0 } else { (count as f64 + 0.5) / files as f64 };
        self.rewrite_met(share)?;
        let mut forced = CompactOptions::default();
        forced.set_bottommost_level_compaction(BottommostLevelCompaction::Force);
        for (from, to) in pieces(self.db.live_files().map_err(failed)?) {
            if self.stops() || gives_up() {
                self.rewrite_met(0.0)?;
                return Ok(None);
            }
            self.db.compact_range_opt(from, to, &forced);
        }
        self.rewrite_met(0.0)?;
        Ok(Some(share))
    }

    /// The numbers of the blob files.
    fn blob_files(&self) -> Result<Vec<u64>, EngineError> {
        let files = std::fs::read_dir(&self.dir).map_err(|error| unusable(&error))?;
        let number = |file: io::Result<std::fs::DirEntry>| {
            let name = file.ok()?.file_name();
            name.to_str()?.strip_suffix(".blob")?.parse().ok()
        };
        Ok(files.filter_map(number).collect())
    }

    /// How many blob files are left from which something was erased. Once there are none, that is forgotten, too.
    fn erased_files(&self) -> Result<usize, EngineError> {
        let mut erased = locked(&self.erased);
        let Some((newest, _)) = *erased else { return Ok(0) };
        let left = self.blob_files()?.into_iter().filter(|number| *number <= newest).count();
        if left == 0 {
            *erased = None;
        }
        Ok(left)
    }

    /// Has compactions write anew what they come across of this share of the blob files.
    fn rewrite_met(&self, share: f64) -> Result<(), EngineError> {
        let mut rewritten = locked(&self.rewritten);
        if *rewritten != share {
            tracing::info!(share, "changed the share of blob files that are rewritten to reclaim space");
            self.db.set_options(&[(REWRITTEN, &share.to_string())]).map_err(failed)?;
            *rewritten = share;
        }
        Ok(())
    }

    /// Whether rows come in quickly, since it was asked last.
    fn is_busy(&self) -> bool {
        let now = (self.db.latest_sequence_number(), Instant::now());
        let then = std::mem::replace(&mut *locked(&self.asked), now);
        (now.0 - then.0) as f64 > BUSY * (now.1 - then.1).as_secs_f64()
    }

    /// Bytes of the disk that may be written before any are given back.
    fn spare(&self) -> Result<u64, EngineError> {
        let free = free_bytes(&self.dir).map_err(|error| unusable(&error))?;
        Ok(free.saturating_sub(self.reserve_bytes))
    }

    fn is_marked(&self) -> bool {
        self.dir.join(MARK).exists()
    }

    fn mark(&self) -> Result<(), EngineError> {
        *locked(&self.done) = 0.0;
        self.keep()
    }

    /// Writes the mark, with the ranges that are not compacted yet.
    fn keep(&self) -> Result<(), EngineError> {
        std::fs::write(self.dir.join(MARK), write_ranges(&locked(&self.dropped))).map_err(|error| unusable(&error))
    }

    fn unmark(&self) -> Result<(), EngineError> {
        if !locked(&self.dropped).is_empty() {
            return self.keep();
        }
        std::fs::remove_file(self.dir.join(MARK)).map_err(|error| unusable(&error))
    }
}

fn unusable(error: &io::Error) -> EngineError {
    EngineError(format!("cannot use the state directory: {error}"))
}

/// What compacting a range that was dropped writes, at most, before it gives anything back: the files of the first level, and those of
/// the others that have rows beside the range.
fn written_for(files: &[LiveFile], from: &[u8], to: &[u8]) -> u64 {
    let beside = |file: &&LiveFile| {
        let (first, last) =
            (file.start_key.as_deref().unwrap_or_default(), file.end_key.as_deref().unwrap_or_default());
        file.level == 0 || first < from || last >= to
    };
    let first = files.iter().any(|file| file.level == 0);
    let next = files.iter().filter(|file| file.level > 0).map(|file| file.level).min();
    let met = |file: &&LiveFile| {
        let (start, end) = (file.start_key.as_deref().unwrap_or_default(), file.end_key.as_deref().unwrap_or_default());
        file.level == 0 || first && Some(file.level) == next || start < to && end >= from
    };
    files.iter().filter(beside).filter(met).map(|file| file.size as u64).sum()
}

/// The first and the last key of a piece; none: all from the first key on, or up to the last.
type Piece = (Option<Vec<u8>>, Option<Vec<u8>>);

/// All keys, in pieces of about a file of the last level each. Files of the first level
/// are compacted together.
fn pieces(files: Vec<LiveFile>) -> Vec<Piece> {
    let last = files.iter().map(|file| file.level).max().filter(|level| *level > 0);
    let mut ends: Vec<Vec<u8>> =
        files.into_iter().filter(|file| Some(file.level) == last).filter_map(|file| file.end_key).collect();
    ends.sort();
    ends.pop();
    let mut pieces = Vec::with_capacity(ends.len() + 1);
    let mut from = None;
    for end in ends {
        // The first key behind the piece.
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
    fn pieces_cover_all_keys_and_meet_nowhere() {
        let files = vec![file(6, "n", "z", 1), file(5, "a", "z", 1), file(6, "a", "f", 1), file(6, "g", "m", 1)];
        let text = |key: Option<Vec<u8>>| key.map(|key| String::from_utf8(key).unwrap());
        let pieces: Vec<_> = pieces(files).into_iter().map(|(from, to)| (text(from), text(to))).collect();
        let piece = |from: Option<&str>, to: Option<&str>| (from.map(str::to_owned), to.map(str::to_owned));
        let expected = [piece(None, Some("f")), piece(Some("f\0"), Some("m")), piece(Some("m\0"), None)];
        assert_eq!(pieces, expected);
        assert_eq!(super::pieces(Vec::new()), [(None, None)]);
    }

    #[test]
    fn a_compaction_needs_room_for_what_lives_beside_the_range() {
        let files = [file(6, "a", "f", 1), file(6, "g", "h", 10), file(6, "h1", "z", 100)];
        assert_eq!(written_for(&files, b"g", b"h0"), 0, "it only gives back");
        assert_eq!(written_for(&files, b"e", b"h0"), 1);
        assert_eq!(written_for(&files, b"e", b"i"), 101);
        let flushed = [&files[..], &[file(0, "a", "z", 1_000)]].concat();
        assert_eq!(written_for(&flushed, b"g", b"h0"), 1_101, "what was flushed is compacted with all that it meets");
    }
}
