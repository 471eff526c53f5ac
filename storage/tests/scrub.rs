//! Tests that a scrub removes erased data from the state's older files, the log and the spare segments.

mod common;

use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use common::*;
use hansard_domain::{Change, Key, Rows, Table};
use hansard_storage::{LogEntry, ShardStore, Store};
use hansard_storage::{Options, RocksOptions};

const TIMEOUT: Duration = Duration::from_secs(60);

fn files_with(dir: &Path, text: &str) -> Vec<PathBuf> {
    let mut found = Vec::new();
    for entry in std::fs::read_dir(dir).unwrap() {
        let path = entry.unwrap().path();
        if path.is_dir() {
            found.extend(files_with(&path, text));
        // Skip a file that was deleted in the meantime.
        } else if let Ok(bytes) = std::fs::read(&path)
            && bytes.windows(text.len()).any(|at| at == text.as_bytes())
        {
            found.push(path);
        }
    }
    found
}

/// Stores a message as a log entry and as a row.
fn send(shard: &ShardStore, index: u64, text: &str) {
    append(shard, &[LogEntry::new(1, index, text.as_bytes())]);
    shard.rows().commit(vec![put(&format!("{index:08}"), text)], mark(1, index)).unwrap();
}

/// Erases the text of the row `row`, at the log index `index`.
fn erase(shard: &ShardStore, index: u64, row: u64) {
    append(shard, &[LogEntry::new(1, index, b"erase")]);
    let key = Key::new(format!("{row:08}").as_bytes());
    let change = Change { table: Table::Event, key, value: Some("erased".into()) };
    shard.rows().commit_erasing(vec![change], mark(1, index), &[(Table::Event, key)]).unwrap();
}

fn run_scrub(store: &Store) {
    let (scrub, until) = (store.begin_scrub().unwrap(), Instant::now() + TIMEOUT);
    while !store.poll_scrub(&scrub).unwrap() {
        assert!(Instant::now() < until, "the scrub did not finish");
        for (id, index) in store.entries_blocking_scrub(&scrub) {
            let shard = store.shard(id).unwrap();
            shard.rows().flush().unwrap();
            shard.log().purge((1, index)).wait().unwrap();
        }
        std::thread::sleep(Duration::from_millis(10));
    }
}

// Promise erased-is-gone: Even without a cluster key, erased data is removed from the state, the log and the spare
// segments, also across a restart.
#[test]
fn scrub_removes_erased_text_from_all_files() {
    let dir = tempfile::tempdir().unwrap();
    let store = open_real(dir.path()).unwrap();
    let (one, other) = (store.shard(id(1)).unwrap(), store.shard(id(2)).unwrap());
    // A short value is stored in a table file, and a long value in a shared blob file.
    let long = format!("a long secret {}", "x".repeat(5_000));
    send(&one, 1, "a short secret");
    send(&one, 2, &long);
    send(&other, 1, &"kept ".repeat(1_000));
    store.flush().unwrap();
    // Write and purge enough that segments are recycled as spares.
    for index in 3..900 {
        send(&one, index, &"y".repeat(4_000));
        if index % 100 == 0 {
            one.rows().flush().unwrap();
            one.log().purge((1, index - 1)).wait().unwrap();
        }
    }
    assert!(!files_with(dir.path(), "a short secret").is_empty());
    assert!(!files_with(dir.path(), "a long secret").is_empty());
    assert!(!store.needs_scrub());
    erase(&one, 900, 1);
    erase(&one, 901, 2);
    assert!(store.needs_scrub());
    run_scrub(&store);
    assert!(!store.needs_scrub());
    for text in ["a short secret", "a long secret"] {
        assert_eq!(files_with(dir.path(), text), Vec::<PathBuf>::new(), "{text}");
    }
    assert!(!files_with(dir.path(), "kept kept").is_empty());
    drop((one, other, store));
    let store = open_real(dir.path()).unwrap();
    let row = |shard: u8, index: u64| {
        let rows = store.shard(id(shard)).unwrap().rows();
        rows.get(Table::Event, format!("{index:08}").as_bytes()).unwrap().unwrap().len()
    };
    assert_eq!((row(1, 1), row(1, 899), row(2, 1)), (6, 4_000, 5_000));
}

// Promise erased-is-gone.
#[test]
fn pending_scrub_survives_restart() {
    let dir = tempfile::tempdir().unwrap();
    let store = open_real(dir.path()).unwrap();
    let shard = store.shard(id(1)).unwrap();
    send(&shard, 1, "a secret");
    store.flush().unwrap();
    erase(&shard, 2, 1);
    store.flush().unwrap();
    drop((shard, store));
    let store = open_real(dir.path()).unwrap();
    assert!(store.needs_scrub() && !files_with(dir.path(), "a secret").is_empty());
    run_scrub(&store);
    assert_eq!(files_with(dir.path(), "a secret"), Vec::<PathBuf>::new());
}

#[test]
fn erasure_during_scrub_schedules_another_scrub() {
    let dir = tempfile::tempdir().unwrap();
    let store = open_real(dir.path()).unwrap();
    let shard = store.shard(id(1)).unwrap();
    (1..4).for_each(|index| send(&shard, index, &format!("secret {index}")));
    store.flush().unwrap();
    erase(&shard, 4, 1);
    // An open view of the old rows prevents the state's scrub from finishing.
    let view = shard.rows().view().unwrap();
    erase(&shard, 5, 3);
    let scrub = store.begin_scrub().unwrap();
    // Erase a row whose key lies between the two already erased rows.
    erase(&shard, 6, 2);
    let until = Instant::now() + TIMEOUT;
    let log = dir.path().join("log");
    let purge = || {
        assert!(!store.poll_scrub(&scrub).unwrap() && Instant::now() < until);
        let (_, last) = shard.log().bounds().last.unwrap();
        shard.rows().flush().unwrap();
        shard.log().purge((1, last)).wait().unwrap();
        std::thread::sleep(Duration::from_millis(10));
    };
    while !files_with(&log, "secret").is_empty() {
        purge();
    }
    // Wait until newer segments are recycled as spares. One more spare may be a segment that is being prepared.
    let spares = || {
        let names = std::fs::read_dir(&log).unwrap().map(|file| file.unwrap().path());
        names.filter(|name| name.extension().unwrap_or_default() == "spare").count()
    };
    let mut next = 7;
    while spares() < 2 {
        // Fill several segments at a time.
        (next..next + 400).for_each(|index| send(&shard, index, &"y".repeat(10_000)));
        next += 400;
        purge();
    }
    drop(view);
    while !store.poll_scrub(&scrub).unwrap() {
        assert!(Instant::now() < until, "the scrub did not finish");
        std::thread::sleep(Duration::from_millis(10));
    }
    assert!(store.needs_scrub(), "more was erased since");
    run_scrub(&store);
    assert_eq!(files_with(dir.path(), "secret"), Vec::<PathBuf>::new());
}

#[test]
fn removed_replica_is_scrubbed_only_when_scheduled() {
    let dir = tempfile::tempdir().unwrap();
    let store = open_real(dir.path()).unwrap();
    let secret = format!("a long secret {}", "x".repeat(5_000));
    send(&store.shard(id(1)).unwrap(), 1, &secret);
    send(&store.shard(id(2)).unwrap(), 1, &"kept ".repeat(1_000));
    store.flush().unwrap();
    assert_eq!(store.leftovers_since().unwrap(), None);
    store.remove_shard(id(1)).unwrap();
    assert_eq!((store.needs_scrub(), store.leftovers_since().unwrap()), (false, Some(0)));
    store.set_leftovers_since(7).unwrap();
    store.shard(id(3)).unwrap();
    store.remove_shard(id(3)).unwrap();
    store.flush().unwrap();
    drop(store);
    let store = open_real(dir.path()).unwrap();
    assert_eq!(
        (store.needs_scrub(), store.leftovers_since().unwrap()),
        (false, Some(7)),
        "the time of the first removal is kept"
    );
    store.schedule_leftover_scrub().unwrap();
    assert_eq!((store.needs_scrub(), store.leftovers_since().unwrap()), (true, None));
    run_scrub(&store);
    assert_eq!(files_with(dir.path(), "a long secret"), Vec::<PathBuf>::new());
    assert!(!files_with(dir.path(), "kept kept").is_empty());
}

/// Builds the row in which the domain crate counts a shard's erasures.
fn erasures(count: &'static str) -> Change {
    let mut key = [0; 17];
    key[0] = 9;
    Change { table: Table::Keeping, key: Key::new(&key), value: Some(count.into()) }
}

#[test]
fn snapshot_install_needs_scrub_only_after_erasure() {
    let folders = [(); 2].map(|()| tempfile::tempdir().unwrap());
    let [ahead, behind] = [0, 1].map(|at| open_real(folders[at].path()).unwrap());
    let [from, to] = [&ahead, &behind].map(|store| store.shard(id(1)).unwrap());
    let copy = || {
        let (mut reader, mut writer) = (from.snapshot().unwrap(), to.install().unwrap());
        while let Some(chunk) = reader.next_chunk().unwrap() {
            writer.write(&chunk).unwrap();
        }
        writer.finish().unwrap();
    };
    send(&from, 1, "a secret");
    copy();
    send(&from, 2, "more");
    copy();
    assert!(!behind.needs_scrub(), "the replica missed no erasure");
    from.rows().commit(vec![erasures("one")], mark(1, 3)).unwrap();
    copy();
    assert!(behind.needs_scrub());
}

fn open_without_blob_files(dir: &Path) -> Store {
    let engine = RocksOptions { write_buffer_bytes: 128 << 10, ..RocksOptions::default() };
    Store::open_real(Options::small(dir, common::FRESH), engine).unwrap()
}

fn state_files(dir: &Path, extension: &str) -> Vec<PathBuf> {
    let all = std::fs::read_dir(dir.join("state")).unwrap().map(|file| file.unwrap().path());
    all.filter(|path| path.extension().is_some_and(|found| found == extension)).collect()
}

// Promise erased-is-gone.
#[test]
fn first_large_erasure_dissolves_the_blob_files_of_an_earlier_release() {
    let dir = tempfile::tempdir().unwrap();
    let store = open_real(dir.path()).unwrap();
    send(&store.shard(id(1)).unwrap(), 1, &"secret ".repeat(500));
    send(&store.shard(id(1)).unwrap(), 2, &"kept ".repeat(500));
    store.close().unwrap();
    drop(store);
    assert!(!state_files(dir.path(), "blob").is_empty());
    let store = open_without_blob_files(dir.path());
    let shard = store.shard(id(1)).unwrap();
    erase(&shard, 3, 1);
    run_scrub(&store);
    assert!(files_with(dir.path(), "secret").is_empty() && state_files(dir.path(), "blob").is_empty());
    assert_eq!(shard.rows().get(Table::Event, b"00000002").unwrap().unwrap().len(), 2_500);
}

// Promise resources-are-bounded: An erasure does not rewrite the rest of the history.
#[test]
fn erasing_the_first_and_last_message_keeps_the_files_between() {
    const MESSAGES: u64 = 8_000;
    let dir = tempfile::tempdir().unwrap();
    let store = open_without_blob_files(dir.path());
    let shard = store.shard(id(1)).unwrap();
    for index in 1..=MESSAGES {
        send(&shard, index, &format!("text {index}.").repeat(200));
    }
    run_scrub(&store);
    let before = state_files(dir.path(), "sst");
    erase(&shard, MESSAGES + 1, 1);
    erase(&shard, MESSAGES + 2, MESSAGES);
    run_scrub(&store);
    assert!(files_with(dir.path(), "text 1.").is_empty() && files_with(dir.path(), "text 8000.").is_empty());
    let rewritten = before.iter().filter(|file| !file.exists()).count();
    assert!(rewritten < before.len() / 2, "{rewritten} of {} files", before.len());
}

#[test]
fn scrub_that_begins_during_a_shutdown_continues_after_the_restart() {
    let dir = tempfile::tempdir().unwrap();
    let store = open_real(dir.path()).unwrap();
    let shard = store.shard(id(1)).unwrap();
    send(&shard, 1, "a secret");
    erase(&shard, 2, 1);
    store.close().unwrap();
    assert!(store.begin_scrub().is_err());
    drop((shard, store));
    run_scrub(&open_real(dir.path()).unwrap());
    assert_eq!(files_with(dir.path(), "a secret"), Vec::<PathBuf>::new());
}
