//! Tests that a scan fails, instead of skipping rows, if a RocksDB file of a lower level is corrupt, missing or cannot
//! be opened.

mod common;

use std::fs;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};

use common::*;
use hansard_domain::{Rows, Table};
use hansard_storage::{
    Engine, Options, RealDisk, RocksEngine, RocksOptions, Seams, Store, View, WriteBatch, WriteOp, WriterMode,
};

/// Ways to break a file while the engine runs.
const FAULTS: [fn(&Path); 4] = [
    // Remove the footer, so that the file cannot be opened.
    |file| fs::File::options().write(true).open(file).unwrap().set_len(100).unwrap(),
    // Corrupt the first block, so that the file can be opened but not read.
    |file| {
        let mut bytes = fs::read(file).unwrap();
        bytes[100] ^= 4;
        fs::write(file, bytes).unwrap();
    },
    |file| fs::remove_file(file).unwrap(),
    // A symlink loop makes opening fail, as when the process has too many open files.
    |file| {
        fs::remove_file(file).unwrap();
        std::os::unix::fs::symlink(file, file).unwrap();
    },
];

/// Returns options that keep few files open, so that most files are opened during a scan.
fn few_open() -> RocksOptions {
    RocksOptions {
        write_buffer_bytes: 1 << 20,
        block_cache_bytes: 1 << 20,
        max_open_files: 20,
        ..RocksOptions::default()
    }
}

/// Compacts the database in `dir` into many last-level files, and returns the middle file in key order.
fn compact_into_many_files(dir: &Path) -> PathBuf {
    let mut options = rocksdb::Options::default();
    options.set_compression_type(rocksdb::DBCompressionType::None);
    options.set_target_file_size_base(64 << 10);
    options.set_level_compaction_dynamic_level_bytes(true);
    let db = rocksdb::DB::open(&options, dir).unwrap();
    let mut forced = rocksdb::CompactOptions::default();
    forced.set_bottommost_level_compaction(rocksdb::BottommostLevelCompaction::Force);
    db.compact_range_opt(None::<&[u8]>, None::<&[u8]>, &forced);
    let mut files = db.live_files().unwrap();
    assert!(files.len() > 20 && files.iter().all(|file| file.level > 0), "{files:?}");
    files.sort_by(|a, b| a.start_key.cmp(&b.start_key));
    dir.join(files[files.len() / 2].name.trim_start_matches('/'))
}

fn count_rows(view: &dyn View, reverse: bool) -> Result<usize, String> {
    let mut rows = 0;
    let visit = &mut |_: &[u8], _: &[u8]| {
        rows += 1;
        true
    };
    view.scan(&[], &[0xff; 9], reverse, visit).map(|()| rows).map_err(|error| error.to_string())
}

// Promise damage-is-never-served: A scan that reaches damaged data fails instead of serving it, and the process exits.
#[test]
fn scan_fails_if_lower_level_file_is_unreadable() {
    const ROWS: u32 = 20_000;
    for break_file in FAULTS {
        for reverse in [false, true] {
            let dir = tempfile::tempdir().unwrap();
            let engine = RocksEngine::open(dir.path(), &few_open()).unwrap();
            let row = |n: u32| WriteOp::Put(n.to_be_bytes().to_vec().into(), vec![n as u8; 100].into());
            engine.write(WriteBatch { ops: (0..ROWS).map(row).collect() }).unwrap();
            drop(engine);
            let file = compact_into_many_files(dir.path());
            let engine = RocksEngine::open(dir.path(), &few_open()).unwrap();
            // Add a newer row, so that the scan merges several levels as in production.
            engine.write(WriteBatch { ops: vec![row(7)] }).unwrap();
            let view = engine.view();
            break_file(&file);
            for found in [count_rows(&engine, reverse), count_rows(view.as_ref(), reverse)] {
                assert!(found.is_err(), "{found:?} of {ROWS} rows were found");
            }
        }
    }
}

/// Opens a store that records its fatal errors in `fatal`.
fn open(dir: &Path, fatal: &Arc<Mutex<Vec<String>>>) -> Store {
    let (state, fatal) = (dir.join("state"), Arc::clone(fatal));
    let seams = Seams {
        disk: Arc::new(RealDisk::new(dir)),
        engine: Box::new(move |check| Ok(Arc::new(RocksEngine::open_checked(&state, &few_open(), check)?))),
        writer: WriterMode::Inline,
        fatal: Arc::new(move |what| fatal.lock().unwrap().push(what.to_owned())),
    };
    Store::open(Options::small(dir, FRESH), seams).unwrap()
}

// Promise damage-is-never-served.
#[test]
fn snapshot_fails_if_table_file_is_unreadable() {
    for break_file in FAULTS {
        let (dir, fatal) = (tempfile::tempdir().unwrap(), Arc::default());
        let store = open(dir.path(), &fatal);
        let shard = store.shard(id(1)).unwrap();
        let rows = (0..20_000).map(|n| put(&format!("{n:08}"), &"x".repeat(100))).collect();
        shard.rows().commit(rows, mark(1, 1)).unwrap();
        store.close().unwrap();
        drop((shard, store));
        let file = compact_into_many_files(&dir.path().join("state"));
        let store = open(dir.path(), &fatal);
        let shard = store.shard(id(1)).unwrap();
        break_file(&file);
        let mut snapshot = shard.snapshot().unwrap();
        let read = loop {
            match snapshot.next_chunk() {
                Ok(Some(_)) => {}
                ended => break ended,
            }
        };
        assert!(read.is_err(), "the incomplete snapshot was not detected");
        assert!(shard.rows().scan(Table::Event, &[], &[0xff; 8], false, &mut |_, _| true).is_err());
        assert!(!fatal.lock().unwrap().is_empty(), "reading damaged data is fatal");
    }
}
