//! RocksDB: one column family, no write-ahead log (the node's log is that), bounded memory.

use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use bytes::Bytes;
use rocksdb::{
    BlockBasedIndexType, BlockBasedOptions, Cache, DB, DBAccess, DBCompressionType, DBRawIteratorWithThreadMode,
    FlushOptions, Options, ReadOptions, WriteBatch as RocksBatch, WriteOptions,
};

use super::pinned::Pinned;
use super::reclaim::{DEAD_SHARE, Reclaim};
use super::{Engine, EngineError, LONG_BYTES, View, Visit, WriteBatch, WriteOp};
use crate::disk::{create_private_dir, free_bytes};
use crate::error::OpenError;
use crate::options::CheckState;

/// Memory and files of the engine. Memory is bounded by `write_buffer_bytes * write_buffers + block_cache_bytes`
/// and about 10 KiB per open file. In the cache each open file has another 20 KiB for good, the tops of its index and filter: 10 MiB at
/// most, however much there is on the disk. Some ten files that have just been flushed have all of theirs there, a MiB each.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RocksOptions {
    /// Bytes of one memtable.
    pub write_buffer_bytes: usize,
    /// Memtables, the ones being flushed included.
    pub write_buffers: i32,
    /// Bytes of cached blocks, indexes and filters included.
    pub block_cache_bytes: usize,
    /// Open table files.
    pub max_open_files: i32,
    /// Bloom filter bits per key.
    pub bloom_bits: u32,
    /// Background threads for flushes and compactions.
    pub background_jobs: i32,
    /// Dead bytes in blob files that nothing is done about.
    pub dead_bytes: u64,
    /// Free bytes of the disk that compactions leave to flushes, the log and the manifest.
    pub reserve_bytes: u64,
}

impl Default for RocksOptions {
    fn default() -> Self {
        Self {
            write_buffer_bytes: 64 << 20,
            write_buffers: 3,
            block_cache_bytes: 256 << 20,
            max_open_files: 512,
            bloom_bits: 10,
            background_jobs: 2,
            dead_bytes: 256 << 20,
            reserve_bytes: 256 << 20,
        }
    }
}

impl RocksOptions {
    /// With so much memory for rows that are to be written, and for blocks that were read.
    pub fn bounded(write_buffers: usize, block_cache: usize) -> Self {
        let standard = Self::default();
        let each = write_buffers / standard.write_buffers as usize;
        Self { write_buffer_bytes: each, block_cache_bytes: block_cache, ..standard }
    }
}

/// Bytes of a part of an index or a filter: as RocksDB has it. Larger ones make the tops smaller, and each look dearer.
const PART_BYTES: usize = 4 << 10;

/// What one compaction writes before it gives anything back, at most, as a rule: so much room it needs, or as much as all tables take.
const COMPACTED_BYTES: u64 = 1 << 30;

/// The engine of production.
pub struct RocksEngine {
    db: Arc<DB>,
    dir: PathBuf,
    reserve_bytes: u64,
    /// No compaction begins by itself: the disk has no room for it.
    held: AtomicBool,
    reclaim: Reclaim,
}

pub(super) fn failed(error: rocksdb::Error) -> EngineError {
    EngineError(error.into_string())
}

/// A number that the database tells of itself.
pub(super) fn property(db: &DB, name: &str) -> Result<u64, EngineError> {
    Ok(db.property_int_value(name).map_err(failed)?.unwrap_or(0))
}

/// For reads between two keys. Ranges that were deleted are passed over: while RocksDB heeds them (before 8.7), a scan that can't open or
/// read the next file of a level goes on without the rest of that level, and says that all is well. Nobody reads what was dropped.
pub(super) fn bounded(from: &[u8], to: &[u8]) -> ReadOptions {
    let mut read = ReadOptions::default();
    read.set_ignore_range_deletions(true);
    read.set_iterate_lower_bound(from);
    read.set_iterate_upper_bound(to);
    read
}

/// A damaged block ends an iteration early; only the status tells, so it is asked at the end.
pub(super) fn visit_all<D: DBAccess>(
    mut rows: DBRawIteratorWithThreadMode<'_, D>,
    reverse: bool,
    visit: &mut Visit<'_>,
) -> Result<(), EngineError> {
    if reverse {
        rows.seek_to_last()
    } else {
        rows.seek_to_first()
    }
    while let Some((key, value)) = rows.item() {
        if !visit(key, value) {
            break;
        }
        if reverse { rows.prev() } else { rows.next() }
    }
    rows.status().map_err(failed)
}

impl RocksEngine {
    /// Opens or creates the database in `dir`.
    ///
    /// # Errors
    /// RocksDB refused: damage, missing files, no permission, disk full.
    pub fn open(dir: &Path, options: &RocksOptions) -> Result<Self, EngineError> {
        let mut tuned = engine_options(options)?;
        // What is flushed is seldom read again soon. By way of the kernel's cache it would cost more, and acks would wait while the cache
        // is written out.
        tuned.set_use_direct_io_for_flush_and_compaction(takes_direct_writes(dir));
        let db = Arc::new(DB::open(&tuned, dir).map_err(failed)?);
        let (dir, reserve_bytes) = (dir.to_owned(), options.reserve_bytes);
        let reclaim = Reclaim::new(Arc::clone(&db), dir.clone(), options.dead_bytes, reserve_bytes);
        Ok(Self { db, dir, reserve_bytes, held: AtomicBool::new(false), reclaim })
    }

    /// Opens or creates the database in `dir`, once `check` has accepted what it holds. RocksDB removes the files that its
    /// manifest does not name when it is opened for writing, and creates a database where `CURRENT` is missing: with a damaged
    /// manifest these would be the files that are needed.
    ///
    /// # Errors
    /// As for [`open`](Self::open), and what `check` says; nothing was changed then.
    pub fn open_checked(dir: &Path, options: &RocksOptions, check: &mut CheckState<'_>) -> Result<Self, OpenError> {
        if dir.join("CURRENT").exists() {
            let reader = DB::open_for_read_only(&engine_options(options)?, dir, false).map_err(failed)?;
            check(&Reader(reader))?;
        } else if holds_rows(dir).map_err(OpenError::io("listing state/"))? {
            return Err(OpenError::damaged("CURRENT is missing, but data files exist", "state/"));
        } else {
            check(&EmptyView)?;
        }
        Ok(Self::open(dir, options)?)
    }

    /// What a database holds that nobody writes to; none where there is no database.
    ///
    /// # Errors
    /// RocksDB refused: damage, missing files, no permission.
    pub(crate) fn look(dir: &Path, options: &RocksOptions) -> Result<Option<Arc<dyn View>>, EngineError> {
        if !dir.join("CURRENT").exists() {
            return Ok(None);
        }
        let reader = DB::open_for_read_only(&engine_options(options)?, dir, false).map_err(failed)?;
        Ok(Some(Arc::new(Reader(reader))))
    }
}

/// Whether files in a directory can be written past the kernel's cache; some file systems know no such way.
fn takes_direct_writes(dir: &Path) -> bool {
    use rustix::fs::{Mode, OFlags, open};
    let made = create_private_dir(dir);
    made.is_ok() && open(dir, OFlags::TMPFILE | OFlags::DIRECT | OFlags::RDWR, Mode::RUSR | Mode::WUSR).is_ok()
}

/// Whether a directory has files with rows.
fn holds_rows(dir: &Path) -> io::Result<bool> {
    let entries = match std::fs::read_dir(dir) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(false),
        entries => entries?,
    };
    for entry in entries {
        let name = entry?.file_name();
        if Path::new(&name).extension().is_some_and(|extension| extension == "sst" || extension == "blob") {
            return Ok(true);
        }
    }
    Ok(false)
}

/// A database that is only looked at.
struct Reader(DB);

impl View for Reader {
    fn get(&self, key: &[u8]) -> Result<Option<Bytes>, EngineError> {
        let value = self.0.get_pinned(key).map_err(failed)?;
        Ok(value.map(|v| Bytes::copy_from_slice(&v)))
    }

    fn scan(&self, from: &[u8], to: &[u8], reverse: bool, visit: &mut Visit<'_>) -> Result<(), EngineError> {
        visit_all(self.0.raw_iterator_opt(bounded(from, to)), reverse, visit)
    }
}

/// A database that is not there yet.
struct EmptyView;

impl View for EmptyView {
    fn get(&self, _: &[u8]) -> Result<Option<Bytes>, EngineError> {
        Ok(None)
    }

    fn scan(&self, _: &[u8], _: &[u8], _: bool, _: &mut Visit<'_>) -> Result<(), EngineError> {
        Ok(())
    }
}

fn engine_options(from: &RocksOptions) -> Result<Options, EngineError> {
    let mut table = BlockBasedOptions::default();
    table.set_block_cache(&Cache::new_lru_cache(from.block_cache_bytes).map_err(failed)?);
    table.set_cache_index_and_filter_blocks(true);
    table.set_pin_l0_filter_and_index_blocks_in_cache(true);
    // Indexes and filters are as large as 4 bytes for each message, so that those of a large state fit into no cache. In parts of a few
    // KiB, found by a top that stays in memory, a look at a quiet room reads three blocks, and not a file's whole index. Files say
    // themselves how theirs are made: older ones are read as they are, until they are compacted.
    table.set_index_type(BlockBasedIndexType::TwoLevelIndexSearch);
    table.set_partition_filters(true);
    table.set_metadata_block_size(PART_BYTES);
    table.set_pin_top_level_index_and_filter(true);
    table.set_bloom_filter(f64::from(from.bloom_bits), false);
    table.set_whole_key_filtering(true);
    table.set_format_version(5);
    table.set_block_size(8 << 10);

    let mut options = Options::default();
    options.create_if_missing(true);
    options.set_paranoid_checks(true);
    options.set_block_based_table_factory(&table);
    // Message texts are sealed or short, and the figures in write-path.md are CPU-bound.
    options.set_compression_type(DBCompressionType::None);
    options.set_write_buffer_size(from.write_buffer_bytes);
    options.set_max_write_buffer_number(from.write_buffers);
    // One writer at a time: its position in the memtable is kept, so that neighbouring keys are inserted without a search.
    options.set_allow_concurrent_memtable_write(false);
    // Most point reads ask for a request id that nobody has used; a filter answers without a search.
    options.set_memtable_whole_key_filtering(true);
    options.set_memtable_prefix_bloom_ratio(0.1);
    // Blocks of entries are written once, and compactions move only what points to them.
    options.set_enable_blob_files(true);
    options.set_min_blob_size(LONG_BYTES as u64);
    options.set_blob_file_size(4 * from.write_buffer_bytes as u64);
    options.set_enable_blob_gc(true);
    options.set_blob_gc_age_cutoff(0.0);
    options.set_blob_gc_force_threshold(DEAD_SHARE);
    // What is flushed is keys, a megabyte at a time: twice as many files before the level below is written again.
    options.set_level_zero_file_num_compaction_trigger(8);
    options.set_level_compaction_dynamic_level_bytes(true);
    options.set_max_bytes_for_level_base(4 * from.write_buffer_bytes as u64);
    options.set_target_file_size_base(from.write_buffer_bytes as u64);
    options.set_max_open_files(from.max_open_files);
    // Long values are read one at a time, also by whoever reads all rows in order. Each would wait for the disk if the kernel did not read
    // ahead, and RocksDB tells it not to unless this is off.
    options.set_advise_random_on_open(false);
    options.set_max_background_jobs(from.background_jobs);
    options.set_bytes_per_sync(1 << 20);
    options.set_keep_log_file_num(4);
    options.set_max_log_file_size(4 << 20);
    options.set_stats_dump_period_sec(0);
    Ok(options)
}

impl View for RocksEngine {
    fn get(&self, key: &[u8]) -> Result<Option<Bytes>, EngineError> {
        let value = self.db.get_pinned(key).map_err(failed)?;
        Ok(value.map(|v| Bytes::copy_from_slice(&v)))
    }

    fn scan(&self, from: &[u8], to: &[u8], reverse: bool, visit: &mut Visit<'_>) -> Result<(), EngineError> {
        if from >= to {
            return Ok(());
        }
        visit_all(self.db.raw_iterator_opt(bounded(from, to)), reverse, visit)
    }
}

/// An empty batch that need not grow while this one is copied into it: it would copy its bytes about as often again. The binding can
/// reserve no memory, but one that was cleared keeps what it had.
fn with_room(batch: &WriteBatch) -> RocksBatch {
    /// A batch without rows.
    const HEADER: usize = 12;
    /// What a row takes beside key and value, at most.
    const ROW: usize = 11;
    static EMPTY: [u8; 128 << 10] = [0; 128 << 10];
    let size = |op: &WriteOp| match op {
        WriteOp::Put(key, value) | WriteOp::DeleteRange(key, value) => ROW + key.len() + value.len(),
        WriteOp::Delete(key) => ROW + key.len(),
    };
    let bytes = HEADER + batch.ops.iter().map(size).sum::<usize>();
    let mut out = RocksBatch::from_data(&EMPTY[..bytes.min(EMPTY.len())]);
    out.clear();
    out
}

impl Engine for RocksEngine {
    fn write(&self, batch: WriteBatch) -> Result<(), EngineError> {
        let mut out = with_room(&batch);
        let mut dropped = Vec::new();
        for op in batch.ops {
            match op {
                WriteOp::Put(key, value) => out.put(key, value),
                WriteOp::Delete(key) => out.delete(key),
                WriteOp::DeleteRange(from, to) => {
                    if from < to {
                        out.delete_range(&from, &to);
                        dropped.push((from, to));
                    }
                }
            }
        }
        let mut write = WriteOptions::default();
        write.disable_wal(true);
        self.db.write_opt(out, &write).map_err(failed)?;
        dropped.into_iter().for_each(|(from, to)| self.reclaim.dropped(from, to));
        Ok(())
    }

    fn flush(&self) -> Result<(), EngineError> {
        let mut flush = FlushOptions::default();
        flush.set_wait(true);
        self.db.flush_opt(&flush).map_err(failed)
    }

    fn tidy(&self) -> Result<(), EngineError> {
        self.reclaim.go_on()
    }

    fn forget(&self, ranges: Vec<(Bytes, Bytes)>, long: bool) -> Result<(), EngineError> {
        self.reclaim.forget(ranges, long)
    }

    fn has_forgotten(&self) -> Result<bool, EngineError> {
        self.reclaim.has_forgotten()
    }

    fn watch(&self) -> Result<(), EngineError> {
        // RocksDB would try again by itself. A manifest that can't be written twice in a row costs the good one, before 9.5.
        if property(&self.db, "rocksdb.background-errors")? > 0 {
            return Err(EngineError("a flush or compaction failed; see state/LOG".into()));
        }
        let free =
            free_bytes(&self.dir).map_err(|error| EngineError(format!("cannot determine free disk space: {error}")))?;
        let tables = property(&self.db, "rocksdb.live-sst-files-size")?;
        let held = free < self.reserve_bytes.saturating_add(tables.min(COMPACTED_BYTES));
        if self.held.swap(held, Ordering::Relaxed) != held {
            tracing::warn!(free, tables, held, "compactions paused or resumed because free disk space changed");
            self.db.set_options(&[("disable_auto_compactions", &held.to_string())]).map_err(failed)?;
        }
        Ok(())
    }

    fn bytes(&self) -> Result<u64, EngineError> {
        Ok(property(&self.db, "rocksdb.total-sst-files-size")? + property(&self.db, "rocksdb.total-blob-file-size")?)
    }

    fn view(&self) -> Box<dyn View> {
        Box::new(Pinned::new(Arc::clone(&self.db)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const ROWS: u32 = 100_000;

    fn key(n: u32) -> [u8; 40] {
        let mut key = [7; 40];
        key[..4].copy_from_slice(&n.to_be_bytes());
        key
    }

    /// Writes rows as these options have it, and opens them as they are opened now; the bytes in memory after a look at one of them.
    fn looked_at(written: &Options) -> u64 {
        let dir = tempfile::tempdir().unwrap();
        let db = DB::open(written, dir.path()).unwrap();
        let mut batch = RocksBatch::default();
        (0..ROWS).for_each(|n| batch.put(key(n), [1_u8; 100]));
        db.write(batch).unwrap();
        db.flush().unwrap();
        // Those of files that have just been flushed stay in memory whole.
        db.compact_range(None::<&[u8]>, None::<&[u8]>);
        drop(db);
        let engine = RocksEngine::open(dir.path(), &RocksOptions::default()).unwrap();
        assert_eq!(engine.get(&key(ROWS / 2)).unwrap().map(|row| row.len()), Some(100));
        assert_eq!(engine.get(&key(ROWS)).unwrap(), None);
        property(&engine.db, "rocksdb.block-cache-usage").unwrap()
    }

    #[test]
    fn a_look_at_one_row_reads_no_whole_index_and_files_of_before_are_read_as_they_are() {
        let standard = RocksOptions::default();
        let mut whole = engine_options(&standard).unwrap();
        let mut table = BlockBasedOptions::default();
        table.set_bloom_filter(f64::from(standard.bloom_bits), false);
        table.set_block_size(8 << 10);
        whole.set_block_based_table_factory(&table);
        let (whole, parts) = (looked_at(&whole), looked_at(&engine_options(&standard).unwrap()));
        assert!(parts < 60_000 && whole > 2 * parts, "{whole} bytes, and {parts} in parts");
    }
}
