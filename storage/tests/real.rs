//! Tests the store on the real file system, with RocksDB and threads.

// Operations are queued when they are called, so waiting for a later operation also covers the dropped futures.
#![allow(clippy::let_underscore_future)]

mod common;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::mpsc::channel;

use common::*;
use hansard_domain::Rows;
use hansard_storage::{LogEntry, OpenError, Repair, RocksOptions, Vote};

#[test]
fn concurrent_appends_survive_reopening() {
    let dir = tempfile::tempdir().unwrap();
    let store = open_real(dir.path()).unwrap();
    std::thread::scope(|scope| {
        for n in 1..=4u8 {
            let shard = store.shard(id(n)).unwrap();
            scope.spawn(move || {
                let (sender, receiver) = channel();
                for index in 1..=400u64 {
                    let sender = sender.clone();
                    let entry = LogEntry::new(1, index, &[n; 2_000]);
                    shard.log().append(&[entry], Box::new(move |o| sender.send((index, o.is_ok())).unwrap()));
                    let _ = shard.log().save_vote(Vote { term: index, node: 1, committed: true });
                    shard.rows().commit(vec![put(&format!("{index:08}"), "v")], mark(1, index)).unwrap();
                }
                for index in 1..=400 {
                    assert_eq!(receiver.recv().unwrap(), (index, true), "callbacks in order");
                }
                shard.rows().flush().unwrap();
                shard.log().purge((1, 350)).wait().unwrap();
            });
        }
    });
    let stats = store.stats().view();
    assert!(stats.records > stats.batches, "commits were grouped: {stats:?}");
    drop(store);
    for _ in 0..2 {
        let store = open_real(dir.path()).unwrap();
        for n in 1..=4u8 {
            let shard = store.shard(id(n)).unwrap();
            assert_eq!(indexes(&shard), (351..=400).map(|i| (1, i)).collect::<Vec<_>>());
            assert_eq!(shard.log().vote().unwrap().term, 400);
            assert_eq!(shard.log().read(400, 401, 1).unwrap()[0].payload, vec![n; 2_000]);
            assert_eq!(shard.rows().applied().unwrap().index, 400);
            assert!(shard.rows().get(hansard_domain::Table::Event, b"00000400").unwrap().is_some());
        }
        store.close().unwrap();
    }
}

// Promise secrets-stay-secret: Only the node's OS user can access its files, even in a directory that already existed.
// A directory that is deliberately shared with a group stays shared.
#[test]
fn existing_directory_and_its_files_become_private() {
    use std::os::unix::fs::PermissionsExt;
    let mode = |path: &Path| std::fs::metadata(path).unwrap().permissions().mode() & 0o777;
    let dir = tempfile::tempdir().unwrap();
    std::fs::set_permissions(dir.path(), std::fs::Permissions::from_mode(0o755)).unwrap();
    let store = open_real(dir.path()).unwrap();
    apply_to(&store.shard(id(1)).unwrap(), 1, 1);
    assert_eq!(mode(dir.path()), 0o700);
    for entry in std::fs::read_dir(dir.path()).unwrap().chain(std::fs::read_dir(dir.path().join("log")).unwrap()) {
        let path = entry.unwrap().path();
        let metadata = match std::fs::metadata(&path) {
            // The log prepares segments in the background, and may have renamed one since it was listed.
            Err(error) if error.kind() == std::io::ErrorKind::NotFound => continue,
            result => result.unwrap(),
        };
        let expected = if metadata.is_dir() { 0o700 } else { 0o600 };
        assert_eq!(metadata.permissions().mode() & 0o777, expected, "{}", path.display());
    }
}

// Promise replicas-agree: A store never opens while the engine of the previous one can still flush.
#[test]
fn directory_stays_locked_until_the_engine_closes() {
    let dir = tempfile::tempdir().unwrap();
    let is_locked = || matches!(open_real(dir.path()), Err(OpenError::Locked(_)));
    let store = open_real(dir.path()).unwrap();
    let shard = store.shard(id(1)).unwrap();
    store.close().unwrap();
    drop(store);
    assert!(is_locked(), "a shard handle keeps the engine open");
    let view = shard.rows().view().unwrap();
    drop(shard);
    assert!(is_locked(), "a view keeps the engine open");
    drop(view);
    open_real(dir.path()).unwrap();
}

#[test]
fn lock_is_shared_while_a_shard_handle_exists() {
    let dir = tempfile::tempdir().unwrap();
    let store = open_real(dir.path()).unwrap();
    let shard = store.shard(id(1)).unwrap();
    store.close().unwrap();
    let lock = store.into_lock();
    assert!(lock.is_shared());
    drop(shard);
    assert!(!lock.is_shared());
}

#[test]
fn second_process_cannot_open_locked_directory() {
    if let Some(dir) = std::env::var_os("HANSARD_TEST_DIR") {
        let locked = matches!(open_real(dir.as_ref()), Err(OpenError::Locked(_)));
        std::process::exit(if locked { 7 } else { 1 });
    }
    let dir = tempfile::tempdir().unwrap();
    let _store = open_real(dir.path()).unwrap();
    let exe = std::env::current_exe().unwrap();
    let status = Command::new(exe)
        .args(["--exact", "second_process_cannot_open_locked_directory"])
        .env("HANSARD_TEST_DIR", dir.path())
        .status()
        .unwrap();
    assert_eq!(status.code(), Some(7));
    assert!(matches!(open_real(dir.path()), Err(OpenError::Locked(_))), "the same process cannot open it twice either");
}

#[test]
fn acked_entries_survive_process_abort() {
    if let Some(dir) = std::env::var_os("HANSARD_TEST_DIR") {
        let store = open_real(dir.as_ref()).unwrap();
        let shard = store.shard(id(1)).unwrap();
        append(&shard, &entries(1, 1, 101));
        shard.rows().commit(vec![put("a", "b")], mark(1, 50)).unwrap();
        std::process::abort();
    }
    let dir = tempfile::tempdir().unwrap();
    let exe = std::env::current_exe().unwrap();
    let status = Command::new(exe)
        .args(["--exact", "acked_entries_survive_process_abort"])
        .env("HANSARD_TEST_DIR", dir.path())
        .status()
        .unwrap();
    assert!(!status.success());
    let store = open_real(dir.path()).unwrap();
    let shard = store.shard(id(1)).unwrap();
    assert_eq!(indexes(&shard).len(), 100);
    // The rows were never flushed, so they must be replayed from the log.
    assert_eq!(shard.rows().applied(), None);
}

#[test]
fn busy_writer_groups_appends_into_few_syncs() {
    let dir = tempfile::tempdir().unwrap();
    let store = open_real(dir.path()).unwrap();
    let shard = store.shard(id(1)).unwrap();
    let synced = || store.stats().view().batches;
    let big = |index| LogEntry::new(1, index, &vec![b'x'; 64 << 10]);
    append(&shard, &entries(1, 1, 2));
    let (before, from) = (synced(), std::time::Instant::now());
    let (sender, receiver) = channel();
    for index in 2..102 {
        let sender = sender.clone();
        shard.log().append(&[big(index)], Box::new(move |outcome| sender.send(outcome).unwrap()));
    }
    (2..102).for_each(|_| receiver.recv().unwrap().unwrap());
    // Each of these entries earns the maximum delay of 8 ms, which limits the number of writes in the elapsed time.
    let max_writes = from.elapsed().as_millis() as u64 / 8 + 2;
    assert!(synced() - before <= max_writes, "{} writes, at most {max_writes} were expected", synced() - before);
}

/// Reads RocksDB's files, except its diagnostic `LOG` files.
fn state_files(state: &Path) -> BTreeMap<String, Vec<u8>> {
    let names = std::fs::read_dir(state).unwrap().map(|entry| entry.unwrap().file_name().into_string().unwrap());
    names
        .filter(|name| !name.starts_with("LOG"))
        .map(|name| (name.clone(), std::fs::read(state.join(name)).unwrap()))
        .collect()
}

fn manifest(state: &Path) -> PathBuf {
    state.join(std::fs::read_to_string(state.join("CURRENT")).unwrap().trim())
}

/// Creates a store whose state was flushed at entries 10 and 90. Returns the manifest's length after the first flush.
fn flushed_twice(dir: &Path, purge: bool) -> u64 {
    let store = open_real(dir).unwrap();
    let shard = store.shard(id(1)).unwrap();
    append(&shard, &entries(1, 1, 101));
    apply_to(&shard, 1, 10);
    let length = std::fs::metadata(manifest(&dir.join("state"))).unwrap().len();
    apply_to(&shard, 1, 90);
    if purge {
        shard.log().purge((1, 80)).wait().unwrap();
    }
    length
}

// Promise damage-is-never-served: A state that is stale or lacks `CURRENT` is refused and left unchanged, or replayed
// if the log has all missing entries.
#[test]
fn stale_manifest_is_refused_after_log_purge() {
    let dir = tempfile::tempdir().unwrap();
    let length = flushed_twice(dir.path(), true);
    let state = dir.path().join("state");
    let original = std::fs::read(manifest(&state)).unwrap();
    std::fs::write(manifest(&state), &original[..length as usize]).unwrap();
    let before = state_files(&state);
    let error = open_real(dir.path()).err().unwrap();
    assert!(matches!(error, OpenError::Damaged { .. }) && error.to_string().contains("rows are missing"), "{error}");
    assert_eq!(state_files(&state).keys().collect::<Vec<_>>(), before.keys().collect::<Vec<_>>());
    std::fs::write(manifest(&state), original).unwrap();
    assert_eq!(open_real(dir.path()).unwrap().shard(id(1)).unwrap().rows().applied(), Some(mark(1, 90)));
}

// Promise damage-is-never-served.
#[test]
fn stale_manifest_is_accepted_if_log_is_complete() {
    let dir = tempfile::tempdir().unwrap();
    let length = flushed_twice(dir.path(), false);
    let manifest = manifest(&dir.path().join("state"));
    std::fs::File::options().write(true).open(manifest).unwrap().set_len(length).unwrap();
    let shard = open_real(dir.path()).unwrap().shard(id(1)).unwrap();
    assert_eq!((shard.rows().applied(), indexes(&shard).len()), (Some(mark(1, 10)), 100));
}

// Promise damage-is-never-served.
#[test]
fn open_without_rocksdb_current_file_fails_and_deletes_nothing() {
    let dir = tempfile::tempdir().unwrap();
    flushed_twice(dir.path(), false);
    let state = dir.path().join("state");
    let current = std::fs::read(state.join("CURRENT")).unwrap();
    std::fs::remove_file(state.join("CURRENT")).unwrap();
    let before = state_files(&state);
    let error = open_real(dir.path()).err().unwrap();
    assert!(error.to_string().contains("CURRENT is missing"), "{error}");
    assert_eq!(state_files(&state), before);
    std::fs::write(state.join("CURRENT"), current).unwrap();
    assert_eq!(open_real(dir.path()).unwrap().shard(id(1)).unwrap().rows().applied(), Some(mark(1, 90)));
}

#[test]
fn deleted_state_directory_is_refused_after_log_purge() {
    let dir = tempfile::tempdir().unwrap();
    let store = open_real(dir.path()).unwrap();
    let shard = store.shard(id(1)).unwrap();
    append(&shard, &entries(1, 1, 101));
    apply_to(&shard, 1, 90);
    shard.log().purge((1, 80)).wait().unwrap();
    drop((shard, store));
    std::fs::remove_dir_all(dir.path().join("state")).unwrap();
    let error = open_real(dir.path()).err().unwrap();
    assert!(matches!(error, OpenError::Damaged { .. }), "{error}");
    assert!(!dir.path().join("state").exists(), "a refused open creates no files");
}

// Promise damage-is-never-served: A repair keeps the votes, the log and the last copy, even if it is interrupted.
#[test]
fn repair_replaces_damaged_rows_only_with_a_complete_and_current_snapshot() {
    let folder = tempfile::tempdir().unwrap();
    let (dir, vote) = (folder.path(), Vote { term: 2, node: 7, committed: true });
    let mut snapshots = Vec::new();
    {
        let store = open_real(dir).unwrap();
        let shard = store.shard(id(1)).unwrap();
        append(&shard, &[1, 2, 3].map(|index| LogEntry::new(1, index, b"entry")));
        shard.log().save_vote(vote).wait().unwrap();
        for (index, word) in [(1, "Aspen"), (2, "Birch")] {
            shard.rows().commit(vec![put(&index.to_string(), &word.repeat(4_000))], mark(1, index)).unwrap();
            let mut reader = shard.snapshot_with_chunk_size(1).unwrap().reader();
            snapshots.push(Vec::from_iter(std::iter::from_fn(|| reader.next_chunk().unwrap())));
        }
        store.flush().unwrap();
    }
    for path in std::fs::read_dir(dir.join("state")).unwrap().map(|file| file.unwrap().path()) {
        let mut bytes = std::fs::read(&path).unwrap();
        if let Some(at) = bytes.windows(5).position(|word| word == b"Birch") {
            bytes[at] ^= 1;
            std::fs::write(path, bytes).unwrap();
        }
    }
    let begin = || Repair::begin(dir, None, &RocksOptions::default()).unwrap();
    assert!(begin().finish().is_err(), "there is no other copy");

    let mut repair = begin();
    assert_eq!(repair.damaged(), [id(1)]);
    repair.start_snapshot().unwrap();
    assert!(repair.write_chunk(id(1), 1, &snapshots[0][0]).is_err(), "the snapshot is older than the rows");
    for chunks in [&snapshots[1][..1], &snapshots[1]] {
        assert_eq!(repair.damaged(), [id(1)]);
        repair.start_snapshot().unwrap();
        chunks.iter().for_each(|chunk| _ = repair.write_chunk(id(1), 1, chunk).unwrap());
    }
    repair.finish().unwrap();
    // A crash between the two renames leaves this state.
    std::fs::rename(dir.join("state"), dir.join("state.new")).unwrap();
    Repair::recover(dir).unwrap();

    let store = open_real(dir).unwrap();
    let shard = store.shard(id(1)).unwrap();
    assert_eq!((shard.log().vote(), shard.log().bounds().last), (Some(vote), Some((1, 3))));
    let mut reader = shard.snapshot_with_chunk_size(1).unwrap().reader();
    assert_eq!(Vec::from_iter(std::iter::from_fn(|| reader.next_chunk().unwrap())), snapshots[1]);
    assert!(Repair::is_finished(dir) && store.needs_scrub());
}
