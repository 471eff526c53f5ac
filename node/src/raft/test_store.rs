//! Stores for tests: the real one in a temporary directory, the simulated one in memory.

use std::path::Path;
use std::sync::{Arc, Mutex};

use hansard_storage::{FreshIdentity, Options, RocksOptions, Seams, SimDisk, SimEngine, Store, WriterMode};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Kind {
    /// Files and RocksDB.
    Real,
    /// In memory, with simulated crashes.
    Simulated,
}

/// The backing files or memory of a node's store. They outlive the `Store`, so that a test can reopen it.
pub(crate) struct TestStore {
    node: u64,
    kind: Kind,
    dir: tempfile::TempDir,
    disk: SimDisk,
    engine: Mutex<SimEngine>,
}

impl TestStore {
    pub(crate) fn new(kind: Kind) -> TestStore {
        TestStore::of_node(1, kind)
    }

    pub(crate) fn of_node(node: u64, kind: Kind) -> TestStore {
        let dir = tempfile::tempdir().expect("a temporary directory");
        TestStore { node, kind, dir, disk: SimDisk::new(node), engine: Mutex::new(SimEngine::new()) }
    }

    /// Returns the data directory of a real store.
    pub(crate) fn folder(&self) -> &Path {
        self.dir.path()
    }

    /// How many rows have been read from a simulated store.
    pub(crate) fn rows_read(&self) -> u64 {
        self.engine.lock().expect("lock not poisoned").rows_read()
    }

    pub(crate) fn open(&self) -> Store {
        let fresh = FreshIdentity { store: [self.node as u8; 16], node: self.node };
        // Segments small enough to rotate in a test, large enough for a full entry.
        let options =
            Options { segment_bytes: 4 << 20, tail_cache_bytes: 1 << 20, ..Options::small(self.dir.path(), fresh) };
        if self.kind == Kind::Real {
            return Store::open_real(options, RocksOptions::default()).expect("the store opens");
        }
        let engine = self.engine.lock().expect("lock not poisoned").clone();
        let seams = Seams {
            disk: Arc::new(self.disk.clone()),
            engine: Box::new(move |check| {
                check(&engine)?;
                Ok(Arc::new(engine))
            }),
            writer: WriterMode::Thread,
            fatal: Arc::new(|what| panic!("storage failed: {what}")),
        };
        Store::open(options, seams).expect("the store opens")
    }

    /// Simulates a power failure and reopens the store. A real store is only reopened. The previous `Store` must
    /// already be dropped.
    pub(crate) fn crash_and_open(&self) -> Store {
        self.crash();
        self.open()
    }

    /// Waits until a real store's lock is released. Its tasks exit shortly after the store is stopped.
    pub(crate) async fn wait_closed(&self) {
        if self.kind == Kind::Simulated {
            return;
        }
        for _ in 0..500 {
            let fresh = FreshIdentity { store: [0; 16], node: 0 };
            match Store::open_real(Options::small(self.dir.path(), fresh), RocksOptions::default()) {
                Err(hansard_storage::OpenError::Locked(_)) => {
                    tokio::time::sleep(std::time::Duration::from_millis(20)).await
                }
                opened => return drop(opened.expect("the store opens once it is unlocked")),
            }
        }
        panic!("the store is still held");
    }

    /// Simulates a power failure. Does nothing to a real store.
    pub(crate) fn crash(&self) {
        if self.kind == Kind::Simulated {
            self.disk.crash();
            let mut engine = self.engine.lock().expect("lock not poisoned");
            *engine = engine.crash(0);
        }
    }
}

impl Drop for TestStore {
    /// Keeps the files of a failed test. A real store that is still open would abort the program if they disappeared,
    /// which would hide the failure's message.
    fn drop(&mut self) {
        self.dir.disable_cleanup(self.kind == Kind::Real && std::thread::panicking());
    }
}
