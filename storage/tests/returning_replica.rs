//! Tests shards that are removed from a node and later added to it again.

mod common;

use bytes::Bytes;
use common::*;
use hansard_storage::{Engine, Vote, WriteBatch, WriteOp, WriterMode};

// Promise acked-is-durable: A replica that returns to a node keeps its vote, and votes for no node that lacks its
// former entries, even across power failures.
#[test]
fn recreated_shard_keeps_former_vote_and_log_end() {
    let mut rig = Rig::new(WriterMode::Inline);
    let store = rig.open();
    let shard = store.shard(id(1)).unwrap();
    append(&shard, &entries(3, 1, 9));
    let vote = Vote { term: 4, node: 7, committed: false };
    shard.log().save_vote(vote).wait().unwrap();
    store.remove_shard(id(1)).unwrap();
    let recreated = store.shard(id(1)).unwrap().log();
    assert_eq!(
        (recreated.vote(), recreated.bounds().last, recreated.former_log_end()),
        (Some(vote), None, Some((3, 8)))
    );
    // Nothing of the new replica is flushed. The former replica's `removed` flag must not apply to it after the crash.
    append(&store.shard(id(1)).unwrap(), &entries(3, 1, 5));
    drop(store);
    rig.power_failure(0);
    let store = rig.open();
    let recreated = store.shard(id(1)).unwrap().log();
    assert_eq!(
        (recreated.vote(), recreated.bounds().last, recreated.former_log_end()),
        (Some(vote), Some((3, 4)), Some((3, 8)))
    );
    append(&store.shard(id(1)).unwrap(), &entries(3, 5, 9));
    assert_eq!(recreated.former_log_end(), None, "the new replica has caught up");
}

/// Builds the key of a row in the state's directory.
fn key(kind: u8, shard: u8) -> Bytes {
    [&[0, 0, 0, 0, kind][..], id(shard).as_bytes()].concat().into()
}

/// Recreates the state that the previous release could leave after a power failure: shard 1 is marked as removed, with
/// no indication of which replica.
fn mark_removed_like_old_release(rig: &Rig) {
    let (version, keyspace, removed, installed) = (1, [0, 0, 0, 1], 1, 0);
    let row = [&[version][..], &keyspace, &[removed, installed]].concat();
    let ops = vec![WriteOp::Put(key(b'S', 1), row.into()), WriteOp::Delete(key(b'F', 1))];
    rig.engine.write(WriteBatch { ops }).unwrap();
}

// Promise acked-is-durable.
#[test]
fn stale_removed_flag_does_not_delete_new_replica() {
    let rig = Rig::new(WriterMode::Inline);
    let store = rig.open();
    let shard = store.shard(id(1)).unwrap();
    append(&shard, &entries(3, 1, 9));
    let vote = Vote { term: 4, node: 7, committed: false };
    shard.log().save_vote(vote).wait().unwrap();
    drop((shard, store));
    mark_removed_like_old_release(&rig);
    for _ in 0..2 {
        let shard = rig.open().shard(id(1)).unwrap();
        assert_eq!((shard.log().vote(), indexes(&shard).len()), (Some(vote), 8));
        assert_eq!(shard.rows().applied(), None, "its rows are rebuilt from the log");
    }
}

#[test]
fn interrupted_removal_completes_and_keeps_log_end() {
    let rig = Rig::new(WriterMode::Inline);
    let store = rig.open();
    let shard = store.shard(id(1)).unwrap();
    append(&shard, &entries(3, 1, 9));
    apply_to(&shard, 3, 8);
    // A purged log proves that it belongs to the removed replica and not to a later one.
    shard.log().purge((3, 4)).wait().unwrap();
    drop((shard, store));
    mark_removed_like_old_release(&rig);
    let store = rig.open();
    assert!(store.shards().is_empty());
    assert_eq!(store.shard(id(1)).unwrap().log().former_log_end(), Some((3, 8)));
}
