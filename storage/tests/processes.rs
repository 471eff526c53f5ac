//! Tests the store with a second process.
//!
//! These tests need their own program. A starting child briefly shares all open files, so it would keep another test's
//! directory locked after that test has closed it.

mod common;
use std::process::Command;

use common::*;
use hansard_storage::OpenError;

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
