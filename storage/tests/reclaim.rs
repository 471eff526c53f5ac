//! Tests that the disk space of deleted and dropped rows is reclaimed.

mod common;

use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use common::*;
use hansard_storage::{Engine, Options, RocksEngine, RocksOptions, Store, View, WriteBatch, WriteOp};

const TIMEOUT: Duration = Duration::from_secs(60);

fn files(dir: &Path, ending: &str) -> Vec<PathBuf> {
    let files = std::fs::read_dir(dir).unwrap().map(|file| file.unwrap().path());
    files.filter(|path| path.extension().is_some_and(|extension| extension == ending)).collect()
}

fn blob_bytes(dir: &Path) -> u64 {
    files(dir, "blob").iter().filter_map(|path| std::fs::metadata(path).ok()).map(|file| file.len()).sum()
}

/// Returns large rows of two keyspaces, interleaved so that both share every blob file.
fn interleaved_rows(round: u8) -> Vec<WriteOp> {
    (0..40).map(|n| WriteOp::Put(vec![n % 2, round, n].into(), vec![n; 8_000].into())).collect()
}

// Promise resources-are-bounded: The disk space of deleted rows is reclaimed, and blob files are not rewritten
// otherwise.
#[test]
fn blob_files_are_rewritten_only_with_much_garbage() {
    let dir = tempfile::tempdir().unwrap();
    let options =
        RocksOptions { blob_files: true, write_buffer_bytes: 1 << 20, dead_bytes: 1 << 20, ..RocksOptions::default() };
    let engine = RocksEngine::open(dir.path(), &options).unwrap();
    let flushed = |ops| {
        engine.write(WriteBatch { ops }).unwrap();
        engine.flush().unwrap();
        engine.reclaim_space().unwrap();
    };
    // Compactions run every few flushes, but rewrite no blob file while nothing is deleted.
    flushed(interleaved_rows(0));
    let oldest = files(dir.path(), "blob");
    (1..25).for_each(|round| flushed(interleaved_rows(round)));
    let (all, taken) = (25 * 40 * 8_000, blob_bytes(dir.path()));
    assert!(taken >= all && taken < all + all / 10, "{taken} bytes are taken by rows of {all}");
    assert!(!oldest.is_empty() && oldest.iter().all(|file| file.exists()));
    flushed(vec![WriteOp::DeleteRange(vec![0].into(), vec![1].into())]);
    let until = Instant::now() + TIMEOUT;
    // Write small rows, which add no blob files, to trigger compactions.
    for n in 0_u32.. {
        if blob_bytes(dir.path()) <= taken * 3 / 4 {
            break;
        }
        assert!(Instant::now() < until, "{} of {taken} bytes are taken", blob_bytes(dir.path()));
        flushed(vec![WriteOp::Put([&[2], &n.to_be_bytes()[..]].concat().into(), vec![0].into())]);
        std::thread::sleep(Duration::from_millis(10));
    }
    let mut kept = 0;
    let visit = &mut |_: &[u8], value: &[u8]| {
        kept += value.len() as u64;
        true
    };
    engine.scan(&[1], &[2], false, visit).unwrap();
    assert_eq!(kept, all / 2);
}

/// Writes rows of four keyspaces that share all blob files, and returns the size of those files.
fn write_four_keyspaces(engine: &RocksEngine, dir: &Path) -> u64 {
    for round in 0..25 {
        let rows = (0..40).map(|n| WriteOp::Put(vec![n % 4, round, n].into(), vec![n; 8_000].into())).collect();
        engine.write(WriteBatch { ops: rows }).unwrap();
        engine.flush().unwrap();
    }
    blob_bytes(dir)
}

/// Lets the engine reclaim space, without further writes, until the blob files use at most `bytes`.
fn wait_until_shrunk(engine: &RocksEngine, dir: &Path, bytes: u64) {
    let until = Instant::now() + TIMEOUT;
    while blob_bytes(dir) > bytes {
        assert!(Instant::now() < until, "{} bytes are taken, {bytes} were expected", blob_bytes(dir));
        engine.reclaim_space().unwrap();
        std::thread::sleep(Duration::from_millis(10));
    }
}

fn rows(view: &dyn View, keyspace: u8) -> usize {
    let mut rows = 0;
    let visit = &mut |_: &[u8], value: &[u8]| {
        rows += usize::from(value.len() == 8_000);
        true
    };
    view.scan(&[keyspace], &[keyspace + 1], false, visit).unwrap();
    rows
}

fn small() -> RocksOptions {
    RocksOptions { blob_files: true, write_buffer_bytes: 1 << 20, dead_bytes: 100_000, ..RocksOptions::default() }
}

// Promise resources-are-bounded: The space of a removed replica is reclaimed, even without further writes.
/// Less than a third of the blob bytes is garbage, so only the drop itself can trigger the rewrite.
#[test]
fn dropped_range_is_reclaimed_without_further_writes() {
    let dir = tempfile::tempdir().unwrap();
    let engine = RocksEngine::open(dir.path(), &small()).unwrap();
    let taken = write_four_keyspaces(&engine, dir.path());
    engine.write(WriteBatch { ops: vec![WriteOp::DeleteRange(vec![1].into(), vec![2].into())] }).unwrap();
    wait_until_shrunk(&engine, dir.path(), taken * 4 / 5);
    assert_eq!([0, 1, 2, 3].map(|keyspace| rows(&engine, keyspace)), [250, 0, 250, 250]);
}

// Promise resources-are-bounded.
#[test]
fn older_view_delays_reclaiming_dropped_range() {
    let dir = tempfile::tempdir().unwrap();
    let engine = RocksEngine::open(dir.path(), &small()).unwrap();
    let taken = write_four_keyspaces(&engine, dir.path());
    let view = engine.view();
    let drop_two = (1..3).map(|keyspace| WriteOp::DeleteRange(vec![keyspace].into(), vec![keyspace + 1].into()));
    engine.write(WriteBatch { ops: drop_two.collect() }).unwrap();
    for _ in 0..50 {
        engine.reclaim_space().unwrap();
        assert_eq!([1, 2].map(|keyspace| rows(view.as_ref(), keyspace)), [250, 250]);
    }
    drop(view);
    wait_until_shrunk(&engine, dir.path(), taken * 3 / 5);
}

// Promise resources-are-bounded.
#[test]
fn reclaiming_removed_shard_resumes_after_restart() {
    let dir = tempfile::tempdir().unwrap();
    let open = || Store::open_real(Options::small(dir.path(), FRESH), small()).unwrap();
    let store = open();
    for index in 1..=200 {
        for n in 1..=4 {
            let shard = store.shard(id(n)).unwrap();
            shard.rows().commit(vec![put(&format!("{index:08}"), &"x".repeat(8_000))], mark(1, index)).unwrap();
        }
    }
    store.flush().unwrap();
    let state = dir.path().join("state");
    let taken = blob_bytes(&state);
    store.remove_shard(id(2)).unwrap();
    store.close().unwrap();
    drop(store);
    let store = open();
    let until = Instant::now() + TIMEOUT;
    while blob_bytes(&state) > taken * 4 / 5 {
        assert!(Instant::now() < until, "{} of {taken} bytes are taken", blob_bytes(&state));
        std::thread::sleep(Duration::from_millis(10));
    }
    assert_eq!(store.shards(), [id(1), id(3), id(4)]);
}

// Promise full-disk-loses-nothing.
#[test]
fn compactions_pause_while_disk_space_is_low() {
    let dir = tempfile::tempdir().unwrap();
    let options = RocksOptions { reserve_bytes: u64::MAX, ..small() };
    let engine = RocksEngine::open(dir.path(), &options).unwrap();
    engine.check_health().unwrap();
    // Compactions would normally run every eight flushes.
    for n in 0..30 {
        engine.write(WriteBatch { ops: vec![WriteOp::Put(vec![n].into(), vec![n].into())] }).unwrap();
        engine.flush().unwrap();
        engine.check_health().unwrap();
        engine.reclaim_space().unwrap();
    }
    assert_eq!(files(dir.path(), "sst").len(), 30);
}
