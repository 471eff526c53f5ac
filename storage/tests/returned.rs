//! Replicas that left a node and came back to it.

mod common;

use bytes::Bytes;
use common::*;
use hansard_storage::{Engine, Vote, WriteBatch, WriteOp, WriterMode};

// Promise acked-is-durable: A replica that left a node and came back keeps its vote, and elects no node that lacks what
// it had, whenever the power goes.
#[test]
fn a_shard_that_is_made_again_keeps_the_vote_and_the_end_of_the_log_that_it_had() {
    let mut rig = Rig::new(WriterMode::Inline);
    let store = rig.open();
    let shard = store.shard(id(1)).unwrap();
    append(&shard, &entries(3, 1, 9));
    let vote = Vote { term: 4, node: 7, committed: false };
    shard.log().save_vote(vote).wait().unwrap();
    store.remove_shard(id(1)).unwrap();
    let again = store.shard(id(1)).unwrap().log();
    assert_eq!((again.vote(), again.bounds().last, again.floor()), (Some(vote), None, Some((3, 8))));
    // Nothing of the new one was flushed: what says that the former one was removed is not for it.
    append(&store.shard(id(1)).unwrap(), &entries(3, 1, 5));
    drop(store);
    rig.power_cut(0);
    let store = rig.open();
    let again = store.shard(id(1)).unwrap().log();
    assert_eq!((again.vote(), again.bounds().last, again.floor()), (Some(vote), Some((3, 4)), Some((3, 8))));
    append(&store.shard(id(1)).unwrap(), &entries(3, 5, 9));
    assert_eq!(again.floor(), None, "it has come as far");
}

/// A key of the state's directory.
fn key(kind: u8, shard: u8) -> Bytes {
    [&[0, 0, 0, 0, kind][..], id(shard).as_bytes()].concat().into()
}

/// The state as the release before left it after a power cut: it says that shard 1 was removed, and not which replica of it.
fn removed_once(rig: &Rig) {
    let (version, keyspace, removed, installed) = (1, [0, 0, 0, 1], 1, 0);
    let row = [&[version][..], &keyspace, &[removed, installed]].concat();
    let ops = vec![WriteOp::Put(key(b'S', 1), row.into()), WriteOp::Delete(key(b'F', 1))];
    rig.engine.write(WriteBatch { ops }).unwrap();
}

// Promise acked-is-durable.
#[test]
fn a_replica_that_came_back_is_not_taken_for_the_one_that_was_removed() {
    let rig = Rig::new(WriterMode::Inline);
    let store = rig.open();
    let shard = store.shard(id(1)).unwrap();
    append(&shard, &entries(3, 1, 9));
    let vote = Vote { term: 4, node: 7, committed: false };
    shard.log().save_vote(vote).wait().unwrap();
    drop((shard, store));
    removed_once(&rig);
    for _ in 0..2 {
        let shard = rig.open().shard(id(1)).unwrap();
        assert_eq!((shard.log().vote(), indexes(&shard).len()), (Some(vote), 8));
        assert_eq!(shard.rows().applied(), None, "its rows are rebuilt from the log");
    }
}

#[test]
fn a_removal_that_was_interrupted_is_finished_and_its_promises_are_kept() {
    let rig = Rig::new(WriterMode::Inline);
    let store = rig.open();
    let shard = store.shard(id(1)).unwrap();
    append(&shard, &entries(3, 1, 9));
    apply_to(&shard, 3, 8);
    // A purge tells that no replica came after the removal.
    shard.log().purge((3, 4)).wait().unwrap();
    drop((shard, store));
    removed_once(&rig);
    let store = rig.open();
    assert!(store.shards().is_empty());
    assert_eq!(store.shard(id(1)).unwrap().log().floor(), Some((3, 8)));
}
