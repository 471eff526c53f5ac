//! Tests both engines against the same model, including crashes.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;

use hansard_storage::{Engine, RocksEngine, RocksOptions, SimEngine, View, WriteBatch, WriteOp};
use proptest::prelude::*;

type Rows = BTreeMap<Vec<u8>, Vec<u8>>;

/// A change to one of two tables. A dropped table continues in a new keyspace, as a shard does.
#[derive(Clone, Debug)]
enum Change {
    Put(u8, Vec<u8>, Vec<u8>),
    Delete(u8, Vec<u8>),
    Drop(u8),
}

#[derive(Clone, Debug)]
enum Step {
    Write(Vec<Change>),
    Flush,
    Crash(u64),
    Scan(u8, Vec<u8>, Vec<u8>, bool, usize),
    Pin,
}

fn key() -> impl Strategy<Value = Vec<u8>> {
    prop::collection::vec(0u8..4, 1..4)
}

fn change() -> impl Strategy<Value = Change> {
    prop_oneof![
        6 => (0u8..2, key(), prop::collection::vec(any::<u8>(), 0..20)).prop_map(|(t, k, v)| Change::Put(t, k, v)),
        2 => (0u8..2, key()).prop_map(|(t, k)| Change::Delete(t, k)),
        1 => (0u8..2).prop_map(Change::Drop),
    ]
}

fn step() -> impl Strategy<Value = Step> {
    prop_oneof![
        8 => prop::collection::vec(change(), 1..6).prop_map(Step::Write),
        2 => Just(Step::Flush),
        1 => any::<u64>().prop_map(Step::Crash),
        3 => (0u8..2, key(), key(), any::<bool>(), 1usize..9).prop_map(|(t, a, b, r, n)| Step::Scan(t, a, b, r, n)),
        1 => Just(Step::Pin),
    ]
}

/// The expected content of the engine.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Model {
    /// The keyspace of each table.
    keyspaces: [u16; 2],
    rows: Rows,
}

impl Default for Model {
    fn default() -> Self {
        Self { keyspaces: [1, 2], rows: Rows::new() }
    }
}

fn in_keyspace(keyspace: u16, key: &[u8]) -> Vec<u8> {
    [&keyspace.to_be_bytes(), key].concat()
}

/// Returns the key of the row that stores a table's keyspace.
fn keyspace_row(table: u8) -> Vec<u8> {
    in_keyspace(0, &[table])
}

impl Model {
    fn key(&self, table: u8, key: &[u8]) -> Vec<u8> {
        in_keyspace(self.keyspaces[usize::from(table)], key)
    }

    /// Applies a change to the model, and returns the equivalent engine operations.
    fn apply(&mut self, change: Change) -> Vec<WriteOp> {
        match change {
            Change::Put(table, key, value) => {
                let key = self.key(table, &key);
                self.rows.insert(key.clone(), value.clone());
                vec![WriteOp::Put(key.into(), value.into())]
            }
            Change::Delete(table, key) => {
                let key = self.key(table, &key);
                self.rows.remove(&key);
                vec![WriteOp::Delete(key.into())]
            }
            Change::Drop(table) => {
                let next = self.keyspaces.iter().max().unwrap() + 1;
                let old = std::mem::replace(&mut self.keyspaces[usize::from(table)], next);
                let (from, to) = (in_keyspace(old, &[]), in_keyspace(old + 1, &[]));
                self.rows.retain(|key, _| *key < from || *key >= to);
                let moved = WriteOp::Put(keyspace_row(table).into(), next.to_be_bytes().to_vec().into());
                vec![WriteOp::DeleteRange(from.into(), to.into()), moved]
            }
        }
    }

    fn of(view: &dyn View) -> Self {
        let mut model = Self::default();
        for table in 0..2 {
            let keyspace_row = view.get(&keyspace_row(table)).unwrap();
            let keyspace = keyspace_row.map(|keyspace_row| u16::from_be_bytes(keyspace_row[..].try_into().unwrap()));
            let keyspace = keyspace.unwrap_or(model.keyspaces[usize::from(table)]);
            model.keyspaces[usize::from(table)] = keyspace;
            let (from, to) = (in_keyspace(keyspace, &[]), in_keyspace(keyspace + 1, &[]));
            let visit = &mut |key: &[u8], value: &[u8]| model.rows.insert(key.to_vec(), value.to_vec()).is_none();
            view.scan(&from, &to, false, visit).unwrap();
        }
        model
    }
}

fn check_scan(view: &dyn View, rows: &Rows, from: &[u8], to: &[u8], reverse: bool, limit: usize) {
    let mut expected: Vec<_> = rows.iter().filter(|(k, _)| &k[..] >= from && &k[..] < to).collect();
    if reverse {
        expected.reverse();
    }
    expected.truncate(limit);
    let mut got = Vec::new();
    view.scan(from, to, reverse, &mut |k, v| {
        got.push((k.to_vec(), v.to_vec()));
        got.len() < limit
    })
    .unwrap();
    let expected: Vec<_> = expected.into_iter().map(|(k, v)| (k.clone(), v.clone())).collect();
    assert_eq!(got, expected);
}

/// Copies a directory, and returns `false` if it changed meanwhile. A compaction may finish a file after it was copied,
/// and then list it in the manifest.
fn try_copy(from: &Path, to: &Path) -> bool {
    let lengths = || -> BTreeMap<_, _> {
        let files = std::fs::read_dir(from).unwrap().map(Result::unwrap);
        files.map(|file| (file.file_name(), file.metadata().ok().map(|metadata| metadata.len()))).collect()
    };
    let before = lengths();
    let _ = std::fs::remove_dir_all(to);
    std::fs::create_dir(to).unwrap();
    before.keys().all(|name| std::fs::copy(from.join(name), to.join(name)).is_ok()) && lengths() == before
}

/// Runs the steps. `crash` returns the engine in the state that a crash leaves.
fn run(mut engine: Arc<dyn Engine>, steps: Vec<Step>, mut crash: impl FnMut(Arc<dyn Engine>, u64) -> Arc<dyn Engine>) {
    // The states that a crash may leave: the last flushed state, followed by every later one.
    let mut history = vec![Model::default()];
    let mut pins: Vec<(Box<dyn View>, Model)> = Vec::new();
    for step in steps {
        let now = history.last().unwrap().clone();
        match step {
            Step::Write(changes) => {
                let mut next = now;
                let ops = changes.into_iter().flat_map(|change| next.apply(change)).collect();
                engine.write(WriteBatch { ops }).unwrap();
                history.push(next);
            }
            Step::Flush => {
                engine.flush().unwrap();
                history = vec![now];
            }
            Step::Crash(seed) => {
                pins.clear();
                engine = crash(engine, seed);
                let recovered = Model::of(engine.as_ref());
                assert!(history.contains(&recovered), "a crash invented data or lost flushed data");
                history = vec![recovered];
            }
            Step::Scan(table, from, to, reverse, limit) => {
                let (from, to) = (now.key(table, &from), now.key(table, &to));
                check_scan(engine.as_ref(), &now.rows, &from, &to, reverse, limit);
            }
            Step::Pin => pins.push((engine.view(), now)),
        }
        let now = history.last().unwrap();
        for key in now.rows.keys().take(3) {
            assert_eq!(engine.get(key).unwrap().as_deref(), now.rows.get(key).map(|v| &v[..]));
        }
        for (view, then) in &pins {
            assert_eq!(&Model::of(view.as_ref()), then);
        }
    }
    assert_eq!(&Model::of(engine.as_ref()), history.last().unwrap());
}

proptest! {
    #[test]
    fn simulated_engine_matches_model(steps in prop::collection::vec(step(), 1..60)) {
        let engine = SimEngine::new();
        let handle = std::cell::RefCell::new(engine.clone());
        run(Arc::new(engine), steps, |_, seed| {
            let next = handle.borrow().crash(seed);
            *handle.borrow_mut() = next.clone();
            Arc::new(next)
        });
    }
}

/// Runs a sixth of the usual number of cases, because each case opens a database many times.
fn fewer_cases() -> ProptestConfig {
    let usual = ProptestConfig::default();
    ProptestConfig { cases: usual.cases.div_ceil(6), ..usual }
}

proptest! {
    #![proptest_config(fewer_cases())]

    #[test]
    fn rocksdb_engine_matches_model(steps in prop::collection::vec(step(), 1..40)) {
        let dir = tempfile::tempdir().unwrap();
        let options = RocksOptions { write_buffer_bytes: 1 << 20, block_cache_bytes: 1 << 20, ..RocksOptions::default() };
        let open = |path: &Path| Arc::new(RocksEngine::open(path, &options).unwrap());
        let mut restarts = 0;
        run(open(&dir.path().join("0")), steps, |engine, _| {
            // Copying a running engine's files simulates a kill, since nothing is closed or flushed.
            let from = dir.path().join(restarts.to_string());
            restarts += 1;
            let to = dir.path().join(restarts.to_string());
            while !try_copy(&from, &to) {}
            drop(engine);
            open(&to)
        });
    }
}

/// Writes and flushes enough rows to fill many blocks.
fn filled(engine: &dyn Engine) -> Rows {
    let rows: Rows = (0..4_000u32).map(|n| (n.to_be_bytes().to_vec(), vec![n as u8; 100])).collect();
    let ops = rows.iter().map(|(key, value)| WriteOp::Put(key.clone().into(), value.clone().into())).collect();
    engine.write(WriteBatch { ops }).unwrap();
    engine.flush().unwrap();
    rows
}

/// Returns whether any row is unreadable. Asserts that reads never return a wrong value or a false absence, and that an
/// incomplete scan fails.
fn is_damaged(engine: &dyn Engine, rows: &Rows) -> bool {
    let (mut failed, view) = (false, engine.view());
    for (key, value) in rows {
        match (engine.get(key), view.get(key)) {
            (Ok(found), Ok(pinned)) => {
                assert_eq!((found.as_deref(), pinned.as_deref()), (Some(&value[..]), Some(&value[..])))
            }
            _ => failed = true,
        }
    }
    for reverse in [false, true] {
        let (mut seen, mut all): (usize, Vec<_>) = (0, rows.iter().collect());
        if reverse {
            all.reverse();
        }
        let scanned = view.scan(&[], &[0xff; 9], reverse, &mut |key, value| {
            assert_eq!((key, value), (&all[seen].0[..], &all[seen].1[..]));
            seen += 1;
            true
        });
        assert_eq!(scanned.is_ok(), seen == rows.len(), "an incomplete scan must fail");
        failed |= scanned.is_err();
    }
    failed
}

// Promise damage-is-never-served.
#[test]
fn corruption_fails_reads_in_simulated_engine() {
    let engine = SimEngine::new();
    let rows = filled(&engine);
    assert!(!is_damaged(&engine, &rows));
    assert!(engine.damage(77));
    assert!(is_damaged(&engine, &rows));
    assert!(is_damaged(&engine.crash(0), &rows), "damage outlives the process");
}

// Promise damage-is-never-served.
#[test]
fn corruption_fails_reads_in_rocksdb() {
    let dir = tempfile::tempdir().unwrap();
    let options = RocksOptions { write_buffer_bytes: 1 << 20, block_cache_bytes: 1 << 20, ..RocksOptions::default() };
    let rows = filled(&RocksEngine::open(dir.path(), &options).unwrap());
    let tables = std::fs::read_dir(dir.path()).unwrap().map(|file| file.unwrap().path());
    let table = tables.into_iter().find(|path| path.extension().is_some_and(|ending| ending == "sst")).unwrap();
    let mut bytes = std::fs::read(&table).unwrap();
    let middle = bytes.len() / 2;
    bytes[middle] ^= 4;
    std::fs::write(&table, bytes).unwrap();
    assert!(is_damaged(&RocksEngine::open(dir.path(), &options).unwrap(), &rows));
}
