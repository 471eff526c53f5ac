//! The RocksDB engine. It has one column family and bounded memory, and needs no write-ahead log because the node's log
//! serves that purpose.

use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use bytes::Bytes;
use rocksdb::{
    BlockBasedIndexType, BlockBasedOptions, Cache, DB, DBAccess, DBCompressionType, DBRawIteratorWithThreadMode,
    FlushOptions, Options, ReadOptions, WriteBatch as RocksBatch, WriteOptions,
};

use super::pinned::Pinned;
use super::reclaim::{GARBAGE_FRACTION, Reclaimer};
use super::throttle::Throttle;
use super::{Engine, EngineError, EngineMemory, MIN_BLOB_BYTES, View, Visit, WriteBatch, WriteOp};
use crate::disk::{create_private_dir, free_bytes};
use crate::error::OpenError;
use crate::options::CheckState;

/// Memory and file limits of the engine.
///
/// Memory is bounded by `write_buffer_bytes * write_buffers + block_cache_bytes`, plus about 10 KiB per open file. Each
/// open file also pins 20 KiB in the block cache for the top levels of its index and filter, which is at most 10 MiB
/// regardless of the data size. About ten freshly flushed files pin their entire index and filter, 1 MiB each.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RocksOptions {
    /// The size of one memtable.
    pub write_buffer_bytes: usize,
    /// The maximum number of memtables, including those being flushed.
    pub write_buffers: i32,
    /// The size of the block cache, which also holds indexes and filters.
    pub block_cache_bytes: usize,
    pub max_open_files: i32,
    pub bloom_bits: u32,
    /// Background threads for flushes and compactions.
    pub background_jobs: i32,
    /// Whether new large values go into blob files. Existing blob files are read either way.
    pub blob_files: bool,
    /// Whether a file is known to be damaged, so that nothing may be compacted.
    pub is_damaged: bool,
    /// Blob file garbage below this many bytes is not reclaimed.
    pub dead_bytes: u64,
    /// The free disk space, in bytes, that compactions leave for flushes, the log and the manifest.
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
            blob_files: false,
            is_damaged: false,
            dead_bytes: 256 << 20,
            reserve_bytes: 256 << 20,
        }
    }
}

impl RocksOptions {
    /// Returns the default options with the given memory budgets, in bytes, for all memtables and for the block cache.
    pub fn bounded(write_buffers: usize, block_cache: usize) -> Self {
        let standard = Self::default();
        let each = write_buffers / standard.write_buffers as usize;
        Self { write_buffer_bytes: each, block_cache_bytes: block_cache, ..standard }
    }
}

/// The size of an index or filter partition, which is RocksDB's default. Larger partitions shrink the top level, but
/// make each lookup more expensive.
const PARTITION_BYTES: usize = 4 << 10;

/// The most that one compaction normally writes before it frees any space. It needs this much free space, or the total
/// size of all tables if that is less.
const MAX_COMPACTION_BYTES: u64 = 1 << 30;

/// The number of level 0 files at which they are compacted. It is twice the default, because with blob files, a flush
/// writes only about a megabyte of keys.
const LEVEL_0_FILES: u8 = 8;

/// The engine used in production.
pub struct RocksEngine {
    db: Arc<DB>,
    dir: PathBuf,
    reserve_bytes: u64,
    /// Whether automatic compactions are paused because disk space is low or a file is damaged.
    compactions_paused: AtomicBool,
    is_damaged: AtomicBool,
    reclaim: Reclaimer,
    throttle: Throttle,
    cache: Cache,
    cache_bytes: usize,
}

pub(super) fn failed(error: rocksdb::Error) -> EngineError {
    EngineError(error.into_string())
}

pub(super) fn property(db: &DB, name: &str) -> Result<u64, EngineError> {
    Ok(db.property_int_value(name).map_err(failed)?.unwrap_or(0))
}

/// Returns read options for a scan between two keys.
///
/// Range deletions are ignored, which is safe because dropped ranges are never read. If RocksDB before 8.7 honours
/// them, a scan that cannot open or read a level's next file skips the rest of that level and still reports success.
pub(super) fn bounded(from: &[u8], to: &[u8]) -> ReadOptions {
    let mut read = ReadOptions::default();
    #[expect(deprecated, reason = "builds on Debian 12 use RocksDB 7.8")]
    read.set_ignore_range_deletions(true);
    read.set_iterate_lower_bound(from);
    read.set_iterate_upper_bound(to);
    read
}

/// Visits all rows of an iterator. A corrupt block ends the iteration early, so the status is checked at the end.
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
    pub fn open(dir: &Path, options: &RocksOptions) -> Result<Self, EngineError> {
        let cache = Cache::new_lru_cache(options.block_cache_bytes);
        let mut tuned = options_with_cache(options, &cache)?;
        // Flushed data is rarely read again soon. Writing it through the page cache would cost more, and would delay
        // acks during writeback.
        let direct = create_private_dir(dir).is_ok() && hansard_os::files::supports_direct_io(dir);
        tuned.set_use_direct_io_for_flush_and_compaction(direct);
        let throttle = Throttle::default();
        // A filter would make every compaction read the values in blob files.
        if !options.blob_files && has_files(dir, &["blob"]).is_ok_and(|found| !found) {
            tuned.set_compaction_filter_factory(throttle.clone());
        }
        let db = Arc::new(DB::open(&tuned, dir).map_err(failed)?);
        let (dir, reserve_bytes) = (dir.to_owned(), options.reserve_bytes);
        let reclaim = Reclaimer::new(Arc::clone(&db), dir.clone(), options.dead_bytes, reserve_bytes);
        Ok(Self {
            db,
            dir,
            reserve_bytes,
            compactions_paused: AtomicBool::new(options.is_damaged),
            is_damaged: AtomicBool::new(options.is_damaged),
            reclaim,
            throttle,
            cache,
            cache_bytes: options.block_cache_bytes,
        })
    }

    /// Opens or creates the database in `dir`, but only after `check` has accepted its content in read-only mode.
    ///
    /// When opened for writing, RocksDB deletes files that its manifest does not list, and creates a new database if
    /// `CURRENT` is missing. With a damaged manifest, that would destroy files that are still needed.
    ///
    /// # Errors
    /// As for [`open`](Self::open), or the error from `check`, in which case nothing has been changed.
    pub fn open_checked(dir: &Path, options: &RocksOptions, check: &mut CheckState<'_>) -> Result<Self, OpenError> {
        if dir.join("CURRENT").exists() {
            let reader = DB::open_for_read_only(&engine_options(options)?, dir, false).map_err(failed)?;
            check(&Reader(reader))?;
        } else if has_files(dir, &["sst", "blob"]).map_err(OpenError::io("listing state/"))? {
            return Err(OpenError::damaged("CURRENT is missing, but data files exist", "state/"));
        } else {
            check(&EmptyView)?;
        }
        Ok(Self::open(dir, options)?)
    }

    /// Opens a database that is not in use, read-only. Returns `None` if `dir` has no database.
    pub(crate) fn open_read_only(dir: &Path, options: &RocksOptions) -> Result<Option<Arc<dyn View>>, EngineError> {
        if !dir.join("CURRENT").exists() {
            return Ok(None);
        }
        let reader = DB::open_for_read_only(&engine_options(options)?, dir, false).map_err(failed)?;
        Ok(Some(Arc::new(Reader(reader))))
    }
}

fn has_files(dir: &Path, extensions: &[&str]) -> io::Result<bool> {
    let entries = match std::fs::read_dir(dir) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(false),
        entries => entries?,
    };
    for entry in entries {
        let name = entry?.file_name();
        if Path::new(&name).extension().is_some_and(|extension| extensions.iter().any(|wanted| extension == *wanted)) {
            return Ok(true);
        }
    }
    Ok(false)
}

/// A database that is open read-only.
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

/// A view of a database that does not exist yet.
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
    options_with_cache(from, &Cache::new_lru_cache(from.block_cache_bytes))
}

fn options_with_cache(from: &RocksOptions, cache: &Cache) -> Result<Options, EngineError> {
    super::library::check_version()?;
    let mut table = BlockBasedOptions::default();
    table.set_block_cache(cache);
    table.set_cache_index_and_filter_blocks(true);
    table.set_pin_l0_filter_and_index_blocks_in_cache(true);
    // Indexes and filters take up to 4 bytes per message, so those of a large state fit in no cache. Split them into
    // partitions of a few KiB with a top level that stays in memory. A lookup in a quiet room then reads three blocks
    // instead of a file's entire index. Each file records its own format, so older files stay readable until they are
    // compacted.
    table.set_index_type(BlockBasedIndexType::TwoLevelIndexSearch);
    table.set_partition_filters(true);
    table.set_metadata_block_size(PARTITION_BYTES);
    table.set_pin_top_level_index_and_filter(true);
    table.set_bloom_filter(f64::from(from.bloom_bits), false);
    table.set_whole_key_filtering(true);
    // RocksDB 7 reads no newer format. Release 0.4.0 and builds on Debian 12 use that version (ADR 53).
    table.set_format_version(5);
    table.set_block_size(8 << 10);

    // With a compaction filter, the default is to rewrite every file monthly. RocksDB 7.8 has no setter for this.
    let mut options = Options::default().get_options_from_string("periodic_compaction_seconds=0").map_err(failed)?;
    options.create_if_missing(true);
    options.set_paranoid_checks(true);
    options.set_disable_auto_compactions(from.is_damaged);
    options.set_block_based_table_factory(&table);
    // Do not compress: message texts are encrypted or short, and the write path is CPU-bound.
    options.set_compression_type(DBCompressionType::None);
    options.set_write_buffer_size(from.write_buffer_bytes);
    options.set_max_write_buffer_number(from.write_buffers);
    // With a single writer, the memtable remembers the last insert position, so neighbouring keys are inserted without
    // a search.
    options.set_allow_concurrent_memtable_write(false);
    // Most point reads look up an unused request id, which a filter can rule out without a search.
    options.set_memtable_whole_key_filtering(true);
    options.set_memtable_prefix_bloom_ratio(0.1);
    // With blob files, blocks of entries are written once, and compactions move only the references to them.
    options.set_enable_blob_files(from.blob_files);
    options.set_min_blob_size(MIN_BLOB_BYTES as u64);
    options.set_blob_file_size(4 * from.write_buffer_bytes as u64);
    options.set_enable_blob_gc(true);
    options.set_blob_gc_age_cutoff(0.0);
    options.set_blob_gc_force_threshold(GARBAGE_FRACTION);
    options.set_level_zero_file_num_compaction_trigger(LEVEL_0_FILES.into());
    options.set_level_compaction_dynamic_level_bytes(true);
    options.set_max_bytes_for_level_base(4 * from.write_buffer_bytes as u64);
    // An erasure rewrites whole files.
    options.set_target_file_size_base(from.write_buffer_bytes as u64 / 2);
    options.set_max_open_files(from.max_open_files);
    // Blob values are read one at a time, even during a full scan. Without kernel read-ahead each read would wait for
    // the disk, and RocksDB disables read-ahead unless this option is off.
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

/// Returns an empty RocksDB batch with enough capacity for `batch`, since growing it would copy the bytes about twice.
/// The binding cannot reserve memory, but a cleared batch keeps its capacity.
fn preallocated_batch(batch: &WriteBatch) -> RocksBatch {
    /// The size of an empty batch.
    const HEADER: usize = 12;
    /// The maximum overhead of a row, in addition to its key and value.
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
        let mut out = preallocated_batch(&batch);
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

    fn reclaim_space(&self) -> Result<(), EngineError> {
        if self.is_damaged.load(Ordering::Relaxed) { Ok(()) } else { self.reclaim.start_if_due() }
    }

    fn note_deletions(&self, range: (Bytes, Bytes), count: usize) {
        self.reclaim.note_deletions(range, count);
    }

    fn stop_compacting(&self) {
        self.is_damaged.store(true, Ordering::Relaxed);
    }

    fn clear_cache(&self) {
        let mut cache = self.cache.clone();
        cache.set_capacity(0);
        cache.set_capacity(self.cache_bytes);
    }

    fn scrub(&self, ranges: Vec<(Bytes, Bytes)>, include_blobs: bool) -> Result<(), EngineError> {
        self.reclaim.scrub(ranges, include_blobs)
    }

    fn throttle_scrub(&self, period: Duration) {
        self.throttle.limit(self.bytes().unwrap_or(u64::MAX), period);
    }

    fn is_scrub_done(&self) -> Result<bool, EngineError> {
        let is_done = self.reclaim.is_scrub_done()?;
        // Automatic compactions wait for the scrub, and writes stall if they fall far behind.
        if is_done || property(&self.db, "rocksdb.num-files-at-level0")? > LEVEL_0_FILES.into() {
            self.throttle.lift();
        }
        Ok(is_done)
    }

    fn check_health(&self) -> Result<(), EngineError> {
        // Fail instead of letting RocksDB retry. Before 9.5, two consecutive failed manifest writes destroy the last
        // good manifest.
        if property(&self.db, "rocksdb.background-errors")? > 0 {
            // A write reports the cause.
            let cause = self.write(WriteBatch::default()).err().map(|error| format!(" ({error})")).unwrap_or_default();
            return Err(EngineError(format!("a flush or compaction failed{cause}; see state/LOG")));
        }
        let free =
            free_bytes(&self.dir).map_err(|error| EngineError(format!("cannot determine free disk space: {error}")))?;
        let tables = property(&self.db, "rocksdb.live-sst-files-size")?;
        let paused = self.is_damaged.load(Ordering::Relaxed)
            || free < self.reserve_bytes.saturating_add(tables.min(MAX_COMPACTION_BYTES));
        if self.compactions_paused.swap(paused, Ordering::Relaxed) != paused {
            tracing::warn!(
                free,
                tables,
                held = paused,
                damaged = self.is_damaged.load(Ordering::Relaxed),
                "compactions paused or resumed because of free disk space or damage"
            );
            self.db.set_options(&[("disable_auto_compactions", &paused.to_string())]).map_err(failed)?;
        }
        Ok(())
    }

    fn bytes(&self) -> Result<u64, EngineError> {
        Ok(property(&self.db, "rocksdb.total-sst-files-size")? + property(&self.db, "rocksdb.total-blob-file-size")?)
    }

    fn memory(&self) -> EngineMemory {
        let bytes = |name| property(&self.db, name).unwrap_or(0);
        EngineMemory {
            block_cache: bytes("rocksdb.block-cache-usage"),
            write_buffers: bytes("rocksdb.size-all-mem-tables"),
        }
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

    /// Writes rows with the given options, and reopens the database with the current options. Returns the block cache
    /// usage in bytes after a point lookup.
    fn cache_usage_after_lookup(written: &Options) -> u64 {
        let dir = tempfile::tempdir().unwrap();
        let db = DB::open(written, dir.path()).unwrap();
        let mut batch = RocksBatch::default();
        (0..ROWS).for_each(|n| batch.put(key(n), [1_u8; 100]));
        db.write(batch).unwrap();
        db.flush().unwrap();
        // Compact, because freshly flushed files keep their entire index and filter in memory.
        db.compact_range(None::<&[u8]>, None::<&[u8]>);
        drop(db);
        let engine = RocksEngine::open(dir.path(), &RocksOptions::default()).unwrap();
        assert_eq!(engine.get(&key(ROWS / 2)).unwrap().map(|row| row.len()), Some(100));
        assert_eq!(engine.get(&key(ROWS)).unwrap(), None);
        property(&engine.db, "rocksdb.block-cache-usage").unwrap()
    }

    #[test]
    fn point_lookup_loads_only_part_of_partitioned_index() {
        let standard = RocksOptions::default();
        let mut unpartitioned = engine_options(&standard).unwrap();
        let mut table = BlockBasedOptions::default();
        table.set_bloom_filter(f64::from(standard.bloom_bits), false);
        table.set_block_size(8 << 10);
        unpartitioned.set_block_based_table_factory(&table);
        let (unpartitioned, partitioned) =
            (cache_usage_after_lookup(&unpartitioned), cache_usage_after_lookup(&engine_options(&standard).unwrap()));
        assert!(
            partitioned < 60_000 && unpartitioned > 2 * partitioned,
            "unpartitioned: {unpartitioned} bytes, partitioned: {partitioned} bytes"
        );
    }
}
