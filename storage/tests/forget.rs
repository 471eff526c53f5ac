//! What was erased leaves the disk: the state's older files, the log, and segments that were to be written over.

mod common;

use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use common::*;
use hansard_domain::{Change, Key, Rows, Table};
use hansard_storage::{LogEntry, ShardStore, Store};

/// Far longer than it takes.
const LONG: Duration = Duration::from_secs(60);

/// The files below a folder that hold a text.
fn files_with(dir: &Path, text: &str) -> Vec<PathBuf> {
    let mut found = Vec::new();
    for entry in std::fs::read_dir(dir).unwrap() {
        let path = entry.unwrap().path();
        if path.is_dir() {
            found.extend(files_with(&path, text));
        // One that is gone meanwhile holds nothing.
        } else if let Ok(bytes) = std::fs::read(&path)
            && bytes.windows(text.len()).any(|at| at == text.as_bytes())
        {
            found.push(path);
        }
    }
    found
}

/// A message: an entry of the log, and a row.
fn say(shard: &ShardStore, index: u64, text: &str) {
    append(shard, &[LogEntry::new(1, index, text.as_bytes())]);
    shard.rows().commit(vec![put(&format!("{index:08}"), text)], mark(1, index)).unwrap();
}

/// Replaces a row by one without its text.
fn erase(shard: &ShardStore, index: u64, row: u64) {
    append(shard, &[LogEntry::new(1, index, b"erase")]);
    let key = Key::new(format!("{row:08}").as_bytes());
    let change = Change { table: Table::Event, key, value: Some("erased".into()) };
    shard.rows().commit_erasing(vec![change], mark(1, index), &[(Table::Event, key)]).unwrap();
}

fn forget(store: &Store) {
    let (begun, until) = (store.begin_forgetting().unwrap(), Instant::now() + LONG);
    while !store.has_forgotten(&begun).unwrap() {
        assert!(Instant::now() < until, "the disk does not forget");
        for (id, index) in store.log_before(&begun) {
            let shard = store.shard(id).unwrap();
            shard.rows().flush().unwrap();
            shard.log().purge((1, index)).wait().unwrap();
        }
        std::thread::sleep(Duration::from_millis(10));
    }
}

// Promise erased-is-gone: Without a cluster key, too, what was erased leaves state, log and spare segments, also over a
// restart.
#[test]
fn nothing_on_the_disk_holds_what_was_erased() {
    let dir = tempfile::tempdir().unwrap();
    let store = open_real(dir.path()).unwrap();
    let (one, other) = (store.shard(id(1)).unwrap(), store.shard(id(2)).unwrap());
    // A short row stands in a table, a long one in a file with others.
    let long = format!("a long secret {}", "x".repeat(5_000));
    say(&one, 1, "a short secret");
    say(&one, 2, &long);
    say(&other, 1, &"kept ".repeat(1_000));
    store.flush().unwrap();
    // Segments go and are kept, to be written over.
    for index in 3..900 {
        say(&one, index, &"y".repeat(4_000));
        if index % 100 == 0 {
            one.rows().flush().unwrap();
            one.log().purge((1, index - 1)).wait().unwrap();
        }
    }
    assert!(!files_with(dir.path(), "a short secret").is_empty());
    assert!(!files_with(dir.path(), "a long secret").is_empty());
    assert!(!store.has_to_forget());
    erase(&one, 900, 1);
    erase(&one, 901, 2);
    assert!(store.has_to_forget());
    forget(&store);
    assert!(!store.has_to_forget());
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
fn a_start_knows_what_the_disk_is_to_forget() {
    let dir = tempfile::tempdir().unwrap();
    let store = open_real(dir.path()).unwrap();
    let shard = store.shard(id(1)).unwrap();
    say(&shard, 1, "a secret");
    store.flush().unwrap();
    erase(&shard, 2, 1);
    store.flush().unwrap();
    drop((shard, store));
    let store = open_real(dir.path()).unwrap();
    assert!(store.has_to_forget() && !files_with(dir.path(), "a secret").is_empty());
    forget(&store);
    assert_eq!(files_with(dir.path(), "a secret"), Vec::<PathBuf>::new());
}

#[test]
fn what_is_erased_meanwhile_is_forgotten_too_and_new_segments_hold_up_nothing() {
    let dir = tempfile::tempdir().unwrap();
    let store = open_real(dir.path()).unwrap();
    let shard = store.shard(id(1)).unwrap();
    (1..4).for_each(|index| say(&shard, index, &format!("secret {index}")));
    store.flush().unwrap();
    erase(&shard, 4, 1);
    // While somebody sees the rows as they were, the state can't forget.
    let view = shard.rows().view().unwrap();
    erase(&shard, 5, 3);
    let begun = store.begin_forgetting().unwrap();
    // Between the other two.
    erase(&shard, 6, 2);
    let until = Instant::now() + LONG;
    let log = dir.path().join("log");
    let purge = || {
        assert!(!store.has_forgotten(&begun).unwrap() && Instant::now() < until);
        let (_, last) = shard.log().bounds().last.unwrap();
        shard.rows().flush().unwrap();
        shard.log().purge((1, last)).wait().unwrap();
        std::thread::sleep(Duration::from_millis(10));
    };
    while !files_with(&log, "secret").is_empty() {
        purge();
    }
    // Segments of later go, and are kept to be written over. One may be there that is being made.
    let spares = || {
        let names = std::fs::read_dir(&log).unwrap().map(|file| file.unwrap().path());
        names.filter(|name| name.extension().unwrap_or_default() == "spare").count()
    };
    let mut next = 7;
    while spares() < 2 {
        // Some segments at a time.
        (next..next + 400).for_each(|index| say(&shard, index, &"y".repeat(10_000)));
        next += 400;
        purge();
    }
    drop(view);
    while !store.has_forgotten(&begun).unwrap() {
        assert!(Instant::now() < until, "the disk does not forget");
        std::thread::sleep(Duration::from_millis(10));
    }
    assert!(store.has_to_forget(), "more was erased since");
    forget(&store);
    assert_eq!(files_with(dir.path(), "secret"), Vec::<PathBuf>::new());
}

#[test]
fn a_replica_that_leaves_costs_the_others_nothing_until_its_time_is_over() {
    let dir = tempfile::tempdir().unwrap();
    let store = open_real(dir.path()).unwrap();
    let secret = format!("a long secret {}", "x".repeat(5_000));
    say(&store.shard(id(1)).unwrap(), 1, &secret);
    say(&store.shard(id(2)).unwrap(), 1, &"kept ".repeat(1_000));
    store.flush().unwrap();
    assert_eq!(store.left().unwrap(), None);
    store.remove_shard(id(1)).unwrap();
    assert_eq!((store.has_to_forget(), store.left().unwrap()), (false, Some(0)));
    store.date_left(7).unwrap();
    store.shard(id(3)).unwrap();
    store.remove_shard(id(3)).unwrap();
    store.flush().unwrap();
    drop(store);
    let store = open_real(dir.path()).unwrap();
    assert_eq!((store.has_to_forget(), store.left().unwrap()), (false, Some(7)), "the first one counts");
    store.forget_left().unwrap();
    assert_eq!((store.has_to_forget(), store.left().unwrap()), (true, None));
    forget(&store);
    assert_eq!(files_with(dir.path(), "a long secret"), Vec::<PathBuf>::new());
    assert!(!files_with(dir.path(), "kept kept").is_empty());
}

/// The row by which the rules count erasures in a shard.
fn erasures(count: &'static str) -> Change {
    let mut key = [0; 17];
    key[0] = 9;
    Change { table: Table::Keeping, key: Key::new(&key), value: Some(count.into()) }
}

#[test]
fn rows_that_a_snapshot_replaces_are_to_be_forgotten_only_if_something_was_erased_meanwhile() {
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
    say(&from, 1, "a secret");
    copy();
    say(&from, 2, "more");
    copy();
    assert!(!behind.has_to_forget(), "it was only behind");
    from.rows().commit(vec![erasures("one")], mark(1, 3)).unwrap();
    copy();
    assert!(behind.has_to_forget());
}
