//! Tests that readers never block a commit and see only one generation of rows, and that a snapshot install or a
//! removal waits for them.

mod common;

use std::sync::mpsc::{self, Receiver, RecvTimeoutError, Sender};
use std::thread;
use std::time::Duration;

use common::*;
use hansard_domain::{Rows, Table};
use hansard_storage::{ShardRows, Store, StoreError, WriterMode};

/// A generous timeout for operations that are not blocked.
const TIMEOUT: Duration = Duration::from_secs(20);
/// Long enough for an operation that is not blocked to finish.
const SHORT_WAIT: Duration = Duration::from_millis(200);

/// A scan on its own thread that pauses at the first row. It resumes when this value is finished or dropped.
struct Scan {
    resume: Sender<()>,
    found: Receiver<Vec<String>>,
}

impl Scan {
    /// Starts the scan, and returns once it has paused.
    fn start(rows: ShardRows) -> Scan {
        let ((resume, resumed), (sender, found), (begin, begun)) = (mpsc::channel(), mpsc::channel(), mpsc::channel());
        thread::spawn(move || {
            let mut keys = Vec::new();
            rows.scan(Table::Event, &[], &[0xff; 8], false, &mut |key, _| {
                keys.push(String::from_utf8(key.to_vec()).unwrap());
                if keys.len() == 1 {
                    begin.send(()).unwrap();
                    let _ = resumed.recv();
                }
                true
            })
            .unwrap();
            let _ = sender.send(keys);
        });
        begun.recv_timeout(TIMEOUT).unwrap();
        Scan { resume, found }
    }

    /// Resumes the scan, and returns all keys that it visited.
    fn end(self) -> Vec<String> {
        drop(self.resume);
        self.found.recv_timeout(TIMEOUT).unwrap()
    }
}

fn in_background<T: Send + 'static>(run: impl FnOnce() -> T + Send + 'static) -> Receiver<T> {
    let (sender, receiver) = mpsc::channel();
    thread::spawn(move || {
        let _ = sender.send(run());
    });
    receiver
}

/// Returns whether an operation is still blocked after a short wait.
fn is_blocked<T>(result: &Receiver<T>) -> bool {
    matches!(result.recv_timeout(SHORT_WAIT), Err(RecvTimeoutError::Timeout))
}

fn keys(rows: &ShardRows) -> Vec<String> {
    let mut keys = Vec::new();
    rows.scan(Table::Event, &[], &[0xff; 8], false, &mut |key, _| {
        keys.push(String::from_utf8(key.to_vec()).unwrap());
        true
    })
    .unwrap();
    keys
}

fn assert_scan_does_not_block_commit(store: &Store) {
    let shard = store.shard(id(3)).unwrap();
    append(&shard, &entries(1, 1, 4));
    let rows = shard.rows();
    rows.commit(vec![put("a", "1"), put("b", "1")], mark(1, 1)).unwrap();
    let scan = Scan::start(rows.clone());
    let written = {
        let rows = rows.clone();
        in_background(move || {
            rows.commit(vec![put("c", "1")], mark(1, 2)).unwrap();
            // A second commit checks that nothing queues up behind the first.
            rows.commit(vec![put("d", "1")], mark(1, 3)).unwrap();
            let read = (keys(&rows), rows.applied());
            rows.flush().unwrap();
            (read, rows.durable())
        })
    };
    let (read, durable) = written.recv_timeout(TIMEOUT).expect("the scan does not block commits, reads or flushes");
    assert_eq!(read, (["a", "b", "c", "d"].map(str::to_owned).to_vec(), Some(mark(1, 3))));
    assert_eq!(durable, Some((1, 3)));
    assert_eq!(scan.end(), ["a", "b"], "a scan sees one point in time");
}

// Promise clients-are-isolated.
#[test]
fn scan_does_not_block_commit_in_simulated_engine() {
    let rig = Rig::new(WriterMode::Inline);
    assert_scan_does_not_block_commit(&rig.open());
    assert_eq!(rig.fatals(), 0);
}

// Promise clients-are-isolated: A commit never waits for readers of its shard, but installing a snapshot and removing a
// replica do.
#[test]
fn scan_does_not_block_commit_in_rocksdb() {
    let dir = tempfile::tempdir().unwrap();
    assert_scan_does_not_block_commit(&open_real(dir.path()).unwrap());
}

// Promise clients-are-isolated.
#[test]
fn snapshot_install_waits_for_running_scan() {
    let (from, to) = (Rig::new(WriterMode::Inline), Rig::new(WriterMode::Inline));
    let (source, target) = (from.open(), to.open());
    let (newer, shard) = (source.shard(id(3)).unwrap(), target.shard(id(3)).unwrap());
    append(&newer, &entries(1, 1, 6));
    newer.rows().commit(vec![put("x", "1"), put("y", "1")], mark(1, 5)).unwrap();
    append(&shard, &entries(1, 1, 3));
    shard.rows().commit(vec![put("a", "1"), put("b", "1")], mark(1, 2)).unwrap();
    let mut writer = shard.install().unwrap();
    let mut reader = newer.snapshot().unwrap();
    while let Some(chunk) = reader.next_chunk().unwrap() {
        writer.write(&chunk).unwrap();
    }
    let scan = Scan::start(shard.rows());
    let installed = in_background(move || writer.finish().unwrap());
    assert!(is_blocked(&installed), "rows would be dropped under a reader");
    assert_eq!(shard.rows().applied(), Some(mark(1, 2)), "the applied mark matches the old rows");
    assert_eq!(scan.end(), ["a", "b"]);
    assert_eq!(installed.recv_timeout(TIMEOUT).unwrap(), mark(1, 5));
    assert_eq!((keys(&shard.rows()), shard.rows().applied()), (vec!["x".into(), "y".into()], Some(mark(1, 5))));
}

// Promise clients-are-isolated.
#[test]
fn shard_removal_waits_for_running_scan() {
    let rig = Rig::new(WriterMode::Inline);
    let store = rig.open();
    let shard = store.shard(id(3)).unwrap();
    append(&shard, &entries(1, 1, 2));
    shard.rows().commit(vec![put("a", "1"), put("b", "1")], mark(1, 1)).unwrap();
    let scan = Scan::start(shard.rows());
    let removed = {
        let store = store.clone();
        in_background(move || store.remove_shard(id(3)).unwrap())
    };
    assert!(is_blocked(&removed), "rows would be dropped under a reader");
    assert_eq!(scan.end(), ["a", "b"]);
    removed.recv_timeout(TIMEOUT).unwrap();
    assert!(matches!(shard.rows().get(Table::Event, b"a"), Err(StoreError::ShardGone)));
    assert!(matches!(shard.rows().commit(vec![], mark(1, 2)), Err(StoreError::ShardGone)));
}
