//! Tests that repeated reads of a row do not reach the engine, and that they never return an outdated row.

mod common;

use std::sync::atomic::{AtomicBool, Ordering};

use bytes::Bytes;
use common::*;
use hansard_domain::{Change, Key, Rows, Table};
use hansard_storage::{ShardStore, WriterMode};

const TABLES: [Table; 2] = [Table::Room, Table::Member];

/// Sets one row in each of two tables to `version`, in one commit.
fn commit(shard: &ShardStore, version: u64) {
    let value = Some(Bytes::copy_from_slice(&version.to_be_bytes()));
    let changes = TABLES.map(|table| Change { table, key: Key::new(b"row"), value: value.clone() });
    shard.rows().commit(changes.into(), mark(1, version)).unwrap();
}

fn read(shard: &ShardStore) -> [u64; 2] {
    TABLES.map(|table| {
        let row = shard.rows().for_reader().get(table, b"row").unwrap();
        row.map_or(0, |row| u64::from_be_bytes(row[..].try_into().unwrap()))
    })
}

#[test]
fn rows_are_read_from_the_engine_once_per_change() {
    let (from, to) = (Rig::new(WriterMode::Inline), Rig::new(WriterMode::Inline));
    let (source, target) = (from.open(), to.open());
    let (newer, shard) = (source.shard(id(3)).unwrap(), target.shard(id(3)).unwrap());
    let expect = |version| {
        assert_eq!(read(&shard), [version; 2]);
        let bytes_so_far = || target.stats().state_bytes_read.load(Ordering::Relaxed);
        let before = bytes_so_far();
        assert_eq!((read(&shard), bytes_so_far()), ([version; 2], before));
    };
    expect(0);
    append(&shard, &entries(1, 1, 2));
    commit(&shard, 1);
    expect(1);

    append(&newer, &entries(1, 1, 6));
    commit(&newer, 5);
    let (mut writer, mut reader) = (shard.install().unwrap(), newer.snapshot().unwrap());
    while let Some(chunk) = reader.next_chunk().unwrap() {
        writer.write(&chunk).unwrap();
    }
    expect(1);
    writer.finish().unwrap();
    expect(5);
}

// Promise reads-are-fresh.
#[test]
fn reader_never_sees_an_older_row_after_a_newer_one() {
    let rig = Rig::new(WriterMode::Inline);
    let store = rig.open();
    let (shard, is_done) = (store.shard(id(3)).unwrap(), AtomicBool::new(false));
    let seen = std::thread::scope(|scope| {
        scope.spawn(|| {
            let mut newest = 0;
            while !is_done.load(Ordering::Relaxed) {
                for version in read(&shard) {
                    assert!(version >= newest, "version {version} after {newest}");
                    newest = version;
                }
            }
        });
        let commit_and_read = |version| {
            commit(&shard, version);
            read(&shard)
        };
        let seen: Vec<_> = (1..=5_000).map(commit_and_read).collect();
        is_done.store(true, Ordering::Relaxed);
        seen
    });
    assert!(seen.into_iter().eq((1..=5_000).map(|version| [version; 2])));
}
