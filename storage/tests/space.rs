//! Tests disks that fail or fill up.

mod common;

use std::sync::{Arc, Mutex};

use common::*;
use hansard_domain::Rows;
use hansard_storage::disk::SimDiskFaults;
use hansard_storage::{LogEntry, OpenError, Vote, WriterMode};

fn outcome() -> (Arc<Mutex<Option<bool>>>, hansard_storage::Done) {
    let seen = Arc::new(Mutex::new(None));
    let seen_in_callback = Arc::clone(&seen);
    (seen, Box::new(move |outcome| *seen_in_callback.lock().unwrap() = Some(outcome.is_ok())))
}

// Promise damage-is-never-served: A failed fsync is never retried, terminates the process, and loses nothing that was
// acked.
#[test]
fn failed_sync_is_fatal_and_never_retried() {
    for faults in [
        SimDiskFaults { sync_error_after: Some(0), ..SimDiskFaults::default() },
        SimDiskFaults { write_error_after: Some(0), ..SimDiskFaults::default() },
    ] {
        let rig = Rig::new(WriterMode::Manual);
        let store = rig.open();
        let shard = store.shard(id(1)).unwrap();
        store.pump();
        rig.disk.set_faults(faults);
        let (first, done) = outcome();
        shard.log().append(&entries(1, 1, 3), done);
        let vote = shard.log().save_vote(Vote { term: 1, node: 1, committed: true });
        let fsyncs = store.stats().view().fsyncs;
        store.pump();
        assert_eq!((*first.lock().unwrap(), rig.fatals()), (Some(false), 1));
        assert!(vote.wait().is_err());
        // The disk works again, but the log stays failed.
        let (second, done) = outcome();
        shard.log().append(&entries(1, 3, 4), done);
        store.pump();
        assert_eq!((*second.lock().unwrap(), rig.fatals()), (Some(false), 1));
        assert_eq!(store.stats().view().fsyncs, fsyncs);
        assert!(store.close().is_err());
    }
}

// Promise damage-is-never-served.
/// After a failed sync, the kernel treats the unwritten pages as clean. A restarted node must not assume that they are
/// on disk.
#[test]
fn restart_rewrites_records_after_failed_sync() {
    for seed in 0..50 {
        let mut rig = Rig::new(WriterMode::Manual);
        rig.disk = hansard_storage::SimDisk::new(seed);
        let store = rig.open();
        let shard = store.shard(id(1)).unwrap();
        shard.log().append(&entries(1, 1, 101), Box::new(|_| {}));
        rig.disk.set_faults(SimDiskFaults { sync_error_after: Some(0), ..SimDiskFaults::default() });
        store.pump();
        assert_eq!(rig.fatals(), 1);
        rig.disk.kill();
        let store = rig.open();
        let shard = store.shard(id(1)).unwrap();
        let last = shard.log().bounds().last.map_or(0, |(_, index)| index);
        shard.log().append(&entries(2, last + 1, last + 11), ignore());
        store.pump();
        rig.power_failure(seed);
        assert_eq!(indexes(&rig.open().shard(id(1)).unwrap()).len() as u64, last + 10, "seed {seed}");
    }
}

/// Creates a disk with space for the ballast file and a few segments.
fn small_disk() -> Rig {
    let mut rig = Rig::new(WriterMode::Inline);
    rig.options.ballast_bytes = 256 << 10;
    rig.options.free_ballast_below = 128 << 10;
    rig.options.stop_accepting_below = 256 << 10;
    rig.options.log_target_bytes = 64 << 20;
    rig.disk.set_faults(SimDiskFaults { capacity: Some(1200 << 10), ..SimDiskFaults::default() });
    rig
}

// Promise full-disk-loses-nothing.
#[test]
fn filling_disk_stops_proposals_before_freeing_ballast() {
    let rig = small_disk();
    let store = rig.open();
    assert!(store.accepting() && store.pressure().ballast);
    let shard = store.shard(id(1)).unwrap();
    let (mut index, mut stopped_at) = (0, None);
    while store.pressure().ballast {
        index += 1;
        append(&shard, &[LogEntry::new(1, index, &[1; 10_000])]);
        store.probe_space();
        if !store.accepting() && stopped_at.is_none() {
            stopped_at = Some(index);
            assert!(store.pressure().ballast, "proposals stop before the ballast goes");
        }
    }
    assert!(stopped_at.is_some_and(|at| at < index));
    // Votes and replicated entries still fit.
    shard.log().save_vote(Vote { term: 2, node: 1, committed: true }).wait().unwrap();
    for _ in 0..10 {
        index += 1;
        append(&shard, &[LogEntry::new(1, index, &[1; 10_000])]);
    }
    assert_eq!(rig.fatals(), 0);
    // A purge frees space, so the ballast file is recreated and proposals are accepted again.
    apply_to(&shard, 1, index);
    shard.log().purge((1, index)).wait().unwrap();
    store.probe_space();
    assert!(store.pressure().ballast);
    store.probe_space();
    assert!(store.accepting());
}

// Promise full-disk-loses-nothing.
#[test]
fn nearly_full_disk_causes_exit_and_prevents_start() {
    let mut rig = small_disk();
    rig.options.exit_below = 64 << 10;
    let store = rig.open();
    let leave = |bytes| {
        let capacity = Some(rig.disk.used_bytes() + bytes);
        rig.disk.set_faults(SimDiskFaults { capacity, ..SimDiskFaults::default() });
        store.probe_space();
    };
    leave(10_000);
    assert!(!store.pressure().ballast);
    assert_eq!(rig.fatals(), 0, "deleting the ballast freed enough space");
    leave(10_000);
    store.probe_space();
    assert_eq!(rig.fatals(), 1, "the fatal hook is called once");
    assert!(rig.fatal.lock().unwrap()[0].contains("the disk is full"));
    rig.disk.kill();
    let error = rig.try_open().err().unwrap();
    assert!(matches!(error, OpenError::Full { free: 10_000, .. }), "{error}");
    rig.disk.set_faults(SimDiskFaults::default());
    rig.try_open().unwrap();
}

// Promise full-disk-loses-nothing.
#[test]
fn full_disk_is_fatal_but_keeps_acked_entries() {
    let mut rig = small_disk();
    let store = rig.open();
    let shard = store.shard(id(1)).unwrap();
    let mut acked = 0;
    for index in 1..1_000 {
        let (seen, done) = outcome();
        shard.log().append(&[LogEntry::new(1, index, &[1; 10_000])], done);
        if *seen.lock().unwrap() != Some(true) {
            break;
        }
        acked = index;
    }
    assert!(acked > 20 && acked < 999);
    assert_eq!(rig.fatals(), 1);
    assert!(!store.accepting());
    rig.power_failure(3);
    rig.disk.set_faults(SimDiskFaults::default());
    let store = rig.open();
    assert_eq!(indexes(&store.shard(id(1)).unwrap()).len() as u64, acked);
}

// Promise damage-is-never-served.
/// A replica that cannot read its own state or log must exit instead of returning errors.
#[test]
fn reading_corrupt_state_or_log_is_fatal() {
    let rig = Rig::new(WriterMode::Inline);
    let store = rig.open();
    let shard = store.shard(id(1)).unwrap();
    apply_to(&shard, 1, 1);
    (0..64).for_each(|seed| assert!(rig.engine.damage(seed)));
    assert!(shard.rows().scan(hansard_domain::Table::Event, &[], &[0xff; 9], false, &mut |_, _| true).is_err());
    assert_eq!(rig.fatals(), 1);

    let rig = Rig::new(WriterMode::Inline);
    let store = rig.open();
    let shard = store.shard(id(1)).unwrap();
    // Write more than the cache holds, so that the first entry is read from the disk.
    for index in 1..=120 {
        append(&shard, &[LogEntry::new(1, index, &[1; 3_000])]);
    }
    assert_eq!(shard.log().read(1, 2, usize::MAX).unwrap().len(), 1);
    rig.disk.edit(CURRENT, |bytes| bytes.iter_mut().filter(|byte| **byte == 1).for_each(|byte| *byte = 3));
    assert!(shard.log().read(1, 2, usize::MAX).is_err());
    assert_eq!(rig.fatals(), 1);
}

// Promise damage-is-never-served.
#[test]
fn verification_and_readers_report_damage_without_ending_the_process() {
    let rig = Rig::new(WriterMode::Inline);
    let store = rig.open();
    let shard = store.shard(id(1)).unwrap();
    apply_to(&shard, 1, 1);
    assert_eq!((shard.rows().verify(&[], u64::MAX).unwrap(), store.is_damaged()), (None, false));
    (0..64).for_each(|seed| assert!(rig.engine.damage(seed)));
    assert!(shard.rows().verify(&[], u64::MAX).is_err() && store.is_damaged());
    let rows = shard.rows().for_reader();
    assert!(rows.scan(hansard_domain::Table::Event, &[], &[0xff; 9], false, &mut |_, _| true).is_err());
    assert_eq!(rig.fatals(), 0);
}
