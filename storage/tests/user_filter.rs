//! Tests that a read of one user's rows finds them all, and does not reach the engine if the user has none.

mod common;

use std::sync::atomic::Ordering;

use bytes::Bytes;
use common::*;
use hansard_domain::{Change, Key, Rows, Table};
use hansard_storage::{ShardStore, WriterMode};

/// More rows than one read adds to the filter.
const USERS: u128 = 5_000;

fn user(number: u128) -> u128 {
    (number + 1).wrapping_mul(0x2545_f491_4f6c_dd1d_9e37_79b9_7f4a_7c15)
}

fn joined(number: u128) -> Change {
    let key = Key::new(&[user(number).to_be_bytes(), [7; 16]].concat());
    Change { table: Table::PersonRoom, key, value: Some(Bytes::from_static(&[1])) }
}

fn count(shard: &ShardStore, from: u128, to: u128) -> usize {
    let (rows, mut found) = (shard.rows().for_reader(), 0);
    rows.scan(Table::PersonRoom, &from.to_be_bytes(), &to.to_be_bytes(), false, &mut |_, _| {
        found += 1;
        true
    })
    .unwrap();
    found
}

fn rooms_of(shard: &ShardStore, number: u128) -> usize {
    count(shard, user(number), user(number) + 1)
}

#[test]
fn users_without_rows_cost_no_scans_and_no_user_is_missed() {
    let (from, to) = (Rig::new(WriterMode::Inline), Rig::new(WriterMode::Inline));
    let (source, target) = (from.open(), to.open());
    let (newer, shard) = (source.shard(id(3)).unwrap(), target.shard(id(3)).unwrap());
    append(&newer, &entries(1, 1, 6));
    newer.rows().commit((0..USERS).map(joined).collect(), mark(1, 5)).unwrap();
    assert!((0..10).all(|number| rooms_of(&shard, number) == 0), "this completes the filter of the empty shard");

    let (mut writer, mut reader) = (shard.install().unwrap(), newer.snapshot().unwrap());
    while let Some(chunk) = reader.next_chunk().unwrap() {
        writer.write(&chunk).unwrap();
    }
    writer.finish().unwrap();
    assert!((0..USERS).all(|number| rooms_of(&shard, number) == 1), "rows of a snapshot");
    shard.rows().commit(vec![joined(USERS)], mark(1, 6)).unwrap();
    assert_eq!(rooms_of(&shard, USERS), 1, "a row that was committed later");
    assert_eq!(count(&shard, 0, u128::MAX), USERS as usize + 1, "a range of several users");

    let scans_so_far = || target.stats().state_scans.load(Ordering::Relaxed);
    let before = scans_so_far();
    assert!((1..=1_000).all(|number| rooms_of(&shard, USERS + number) == 0));
    let scans = scans_so_far() - before;
    assert!(scans <= 50, "{scans} scans for 1,000 absent users");
}

#[test]
fn absent_rows_cost_no_lookups_and_no_row_is_missed() {
    let rig = Rig::new(WriterMode::Inline);
    let store = rig.open();
    let shard = store.shard(id(3)).unwrap();
    append(&shard, &entries(1, 1, 3));
    let mention = |number| Change { table: Table::Mentioned, ..joined(number) };
    let is_mentioned =
        |number| shard.rows().for_reader().get(Table::Mentioned, &mention(number).key).unwrap().is_some();
    shard.rows().commit((0..USERS).map(mention).collect(), mark(1, 1)).unwrap();
    assert!((0..USERS).all(is_mentioned));
    assert_eq!(count(&shard, 0, u128::MAX), 0, "a table without rows");
    shard.rows().commit(vec![mention(USERS), joined(0)], mark(1, 2)).unwrap();
    assert!(is_mentioned(USERS) && count(&shard, 0, u128::MAX) == 1, "rows that were committed later");

    let bytes_so_far = || store.stats().state_bytes_read.load(Ordering::Relaxed);
    let before = bytes_so_far();
    assert!(!(1..=1_000).any(|number| is_mentioned(USERS + number)));
    let lookups = (bytes_so_far() - before) / 32;
    assert!(lookups <= 50, "{lookups} lookups for 1,000 absent rows");
}
