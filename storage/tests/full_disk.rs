//! Tests a disk that fills up, using a small tmpfs in a private mount namespace.

mod common;

use std::path::Path;
use std::process::Command;
use std::time::Duration;

use common::*;
use hansard_storage::{OpenError, Options, RocksOptions, Store};

const MIB: u64 = 1 << 20;

fn open(dir: &Path) -> Result<Store, OpenError> {
    let options = Options {
        segment_bytes: MIB,
        ballast_bytes: 4 * MIB,
        stop_accepting_below: 40 * MIB,
        free_ballast_below: 32 * MIB,
        exit_below: 24 * MIB,
        ..Options::small(dir, FRESH)
    };
    let rocks = RocksOptions { write_buffer_bytes: MIB as usize, reserve_bytes: 28 * MIB, ..RocksOptions::default() };
    Store::open_real(options, rocks)
}

/// Commits rows until the process exits, as a follower does even when it no longer accepts proposals.
fn write_until_exit(dir: &Path) {
    let store = open(dir).unwrap();
    let shard = store.shard(id(1)).unwrap();
    for index in 1..=u64::MAX {
        shard.rows().commit(vec![put(&format!("{index:08}"), &"x".repeat(8_000))], mark(1, index)).unwrap();
        std::thread::sleep(Duration::from_micros(500));
    }
}

const NAME: &str = "node_exits_before_disk_is_full_and_restarts_with_space";

// Promise full-disk-loses-nothing: A node exits before RocksDB's manifest can hit a full disk, and starts again once
// there is space.
#[test]
fn node_exits_before_disk_is_full_and_restarts_with_space() {
    if let Some(dir) = std::env::var_os("HANSARD_TEST_DIR") {
        let dir = Path::new(&dir).join("node");
        if std::env::var_os("HANSARD_TEST_WRITES").is_some() {
            return write_until_exit(&dir);
        }
        let error = open(&dir).err().expect("the start fails without free space");
        assert!(matches!(error, OpenError::Full { .. }), "{error}");
        std::fs::remove_file(dir.with_file_name("filler")).unwrap();
        let store = open(&dir).unwrap();
        assert!(store.accepting());
        assert!(
            store.shard(id(1)).unwrap().rows().applied().is_some_and(|mark| mark.index > 100),
            "the flushed rows survived"
        );
        return;
    }
    let namespace_args = ["--user", "--map-root-user", "--mount"];
    let probe = Command::new("unshare").args(namespace_args).args(["mount", "-t", "tmpfs", "tmpfs", "/mnt"]).output();
    if !probe.is_ok_and(|tried| tried.status.success()) {
        println!("SKIPPED: this user cannot mount a disk (unshare --user --map-root-user --mount); run as root");
        return;
    }
    let script = r#"
        mount -t tmpfs -o size=128m tmpfs "$HANSARD_TEST_DIR"
        head -c 64M /dev/zero >"$HANSARD_TEST_DIR/filler"
        if HANSARD_TEST_WRITES=1 "$0" --exact "$1" --nocapture; then exit 1; fi
        exec "$0" --exact "$1" --nocapture"#;
    let dir = tempfile::tempdir().unwrap();
    let mut test = Command::new("unshare");
    test.args(namespace_args).args(["sh", "-ec", script]).arg(std::env::current_exe().unwrap()).arg(NAME);
    let output = test.env("HANSARD_TEST_DIR", dir.path()).output().unwrap();
    let stderr = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success(), "{stderr}\n{}", String::from_utf8_lossy(&output.stdout));
    assert!(stderr.contains("the disk is full") && !stderr.contains("No space left"), "{stderr}");
}
