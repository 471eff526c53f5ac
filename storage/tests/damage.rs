//! Tests each kind of damage to a data directory. Either all acked data is present, or the store refuses to open and
//! changes nothing.

// Promise damage-is-never-served: Damage to the log or the state is detected.

mod common;

use common::*;
use hansard_domain::ClusterId;
use hansard_storage::{FreshIdentity, OpenError, SimEngine, WriterMode};

/// The file with the copy of the tail mark.
const WITNESS: &str = "log/witness";

/// Creates a store with three acked batches of entries, all covered by the tail mark.
fn filled() -> Rig {
    let rig = Rig::new(WriterMode::Inline);
    let store = rig.open();
    let shard = store.shard(id(1)).unwrap();
    for batch in 0..3 {
        append(&shard, &entries(1, 1 + batch * 10, 11 + batch * 10));
    }
    store.sync_mark();
    rig
}

/// Returns the offset of `needle` in the current segment.
fn find(rig: &Rig, needle: &str) -> usize {
    let mut at = 0;
    rig.disk.edit(CURRENT, |bytes| {
        at = bytes.windows(needle.len()).position(|w| w == needle.as_bytes()).expect("the segment contains the text");
    });
    at
}

fn assert_damaged(rig: &Rig) -> String {
    let files: Vec<String> = rig.disk.names();
    let error = rig.try_open().err().expect("the store refuses");
    assert!(matches!(error, OpenError::Damaged { .. }), "{error}");
    assert_eq!(rig.disk.names(), files, "nothing was removed");
    let text = error.to_string();
    assert!(text.contains("Keep this directory"), "{text}");
    text
}

#[test]
fn undamaged_log_survives_crash() {
    let rig = filled();
    rig.disk.crash();
    assert_eq!(indexes(&rig.open().shard(id(1)).unwrap()).len(), 30);
}

#[test]
fn flipped_bit_in_acked_entry_is_detected() {
    let rig = filled();
    for text in ["entry 1.1", "entry 1.15", "entry 1.29", "entry 1.30"] {
        let at = find(&rig, text);
        rig.disk.kill();
        rig.disk.flip_bit(CURRENT, at, 3);
        assert_damaged(&rig);
        rig.disk.flip_bit(CURRENT, at, 3);
    }
    rig.disk.kill();
    assert_eq!(indexes(&rig.open().shard(id(1)).unwrap()).len(), 30);
}

#[test]
fn later_batch_reveals_corrupt_record_that_tail_mark_does_not_cover() {
    let rig = Rig::new(WriterMode::Inline);
    let store = rig.open();
    let shard = store.shard(id(1)).unwrap();
    append(&shard, &entries(1, 1, 11));
    append(&shard, &entries(1, 11, 12));
    rig.disk.crash();
    let at = find(&rig, "entry 1.5");
    rig.disk.flip_bit(CURRENT, at, 0);
    assert!(assert_damaged(&rig).contains("later batch"));
}

#[test]
fn log_zeroed_from_record_boundary_is_detected() {
    let rig = filled();
    rig.disk.kill();
    // Zero everything from the start of the last record, as if it had never been written.
    let at = find(&rig, "entry 1.30") - 21 - 32;
    rig.disk.edit(CURRENT, |bytes| bytes[at..].fill(0));
    assert!(assert_damaged(&rig).contains("synced up to"));
}

#[test]
fn truncated_segment_is_detected() {
    let rig = filled();
    rig.disk.kill();
    let at = find(&rig, "entry 1.22");
    rig.disk.edit(CURRENT, |bytes| bytes.truncate(at));
    assert_damaged(&rig);
}

#[test]
fn segment_without_valid_header_slot_is_refused() {
    let rig = filled();
    rig.disk.kill();
    rig.disk.edit(CURRENT, |bytes| bytes[4096..4200].fill(0));
    rig.disk.edit(CURRENT, |bytes| bytes[..100].fill(0));
    assert_damaged(&rig);
}

/// Creates a store whose log has several segments.
fn with_many_segments() -> Rig {
    let rig = Rig::new(WriterMode::Inline);
    let store = rig.open();
    let shard = store.shard(id(1)).unwrap();
    for index in 1..=120u64 {
        append(&shard, &[hansard_storage::LogEntry::new(1, index, &[1; 3_000])]);
    }
    store.sync_mark();
    store.flush().unwrap();
    assert!(rig.disk.names().iter().filter(|n| n.ends_with(".seg")).count() > 4);
    rig.disk.kill();
    rig
}

#[test]
fn any_deleted_segment_is_detected() {
    let segments: Vec<String> = with_many_segments().disk.names().into_iter().filter(|n| n.ends_with(".seg")).collect();
    for segment in &segments {
        let rig = with_many_segments();
        hansard_storage::Disk::remove(&rig.disk, segment).unwrap();
        assert!(assert_damaged(&rig).contains("missing"));
    }
}

#[test]
fn store_without_log_segments_is_refused() {
    let rig = with_many_segments();
    for name in rig.disk.names().into_iter().filter(|n| n.starts_with("log/")) {
        hansard_storage::Disk::remove(&rig.disk, &name).unwrap();
    }
    assert!(assert_damaged(&rig).contains("all log segments are missing"));
}

#[test]
fn flipped_bit_in_full_segment_is_detected_or_harmless() {
    let rig = with_many_segments();
    let before = indexes(&rig.open().shard(id(1)).unwrap());
    rig.disk.kill();
    let name = "log/0000000000000002.seg";
    for at in (0..64 << 10).step_by(509) {
        rig.disk.flip_bit(name, at, 5);
        match rig.try_open() {
            Ok(store) => assert_eq!(indexes(&store.shard(id(1)).unwrap()), before, "offset {at}"),
            Err(OpenError::Damaged { .. }) => {}
            Err(other) => panic!("offset {at}: {other}"),
        }
        rig.disk.kill();
        rig.disk.flip_bit(name, at, 5);
        // A successful open writes a new tail mark only to the last segment.
    }
}

#[test]
fn open_fails_if_state_is_deleted_after_log_purge() {
    let mut rig = filled();
    rig.disk.kill();
    let store = rig.open();
    let shard = store.shard(id(1)).unwrap();
    apply_to(&shard, 1, 20);
    shard.log().purge((1, 10)).wait().unwrap();
    rig.disk.kill();
    rig.engine = SimEngine::new();
    assert!(assert_damaged(&rig).contains("rows are missing"));
}

#[test]
fn state_deleted_before_log_purge_can_be_replayed() {
    let mut rig = filled();
    rig.disk.kill();
    rig.engine = SimEngine::new();
    let shard = rig.open().shard(id(1)).unwrap();
    assert_eq!((shard.rows().applied(), indexes(&shard).len()), (None, 30));
}

// Promise damage-is-never-served: An older copy of the log is detected even if the state does not contradict it. So is
// a log that was truncated after its last tail mark.
#[test]
fn stale_log_copy_is_detected_by_witness_or_state() {
    let rig = filled();
    let mut old = Vec::new();
    rig.disk.edit(CURRENT, |bytes| old = bytes.clone());
    rig.disk.kill();
    let store = rig.open();
    let shard = store.shard(id(1)).unwrap();
    append(&shard, &entries(1, 31, 41));
    apply_to(&shard, 1, 40);
    rig.disk.kill();
    rig.disk.edit(CURRENT, |bytes| *bytes = old);
    assert!(assert_damaged(&rig).contains("synced up to"));
    // Without the witness file, the state still reveals the missing entries.
    hansard_storage::Disk::remove(&rig.disk, WITNESS).unwrap();
    assert!(assert_damaged(&rig).contains("but previously contained entry 40"));
}

// Promise damage-is-never-served.
#[test]
fn stale_log_copy_is_detected_by_witness_file() {
    let rig = filled();
    let mut old = Vec::new();
    rig.disk.edit(CURRENT, |bytes| old = bytes.clone());
    rig.disk.kill();
    append(&rig.open().shard(id(1)).unwrap(), &entries(1, 31, 41));
    rig.disk.kill();
    rig.disk.edit(CURRENT, |bytes| *bytes = old);
    assert!(assert_damaged(&rig).contains("synced up to"));
}

/// Creates a store whose last batch is synced, but not covered by the segment's tail mark.
fn unmarked() -> Rig {
    let rig = filled();
    rig.disk.kill();
    let store = rig.open();
    append(&store.shard(id(1)).unwrap(), &entries(1, 31, 32));
    rig.disk.kill();
    rig
}

// Promise damage-is-never-served.
#[test]
fn witness_file_covers_last_batch_after_kill() {
    let rig = unmarked();
    let at = find(&rig, "entry 1.31");
    rig.disk.flip_bit(CURRENT, at, 0);
    assert!(assert_damaged(&rig).contains("synced up to"));
    rig.disk.flip_bit(CURRENT, at, 0);
    assert_eq!(indexes(&rig.open().shard(id(1)).unwrap()).len(), 31);
}

#[test]
fn damaged_or_missing_witness_file_is_tolerated() {
    for slot in [0, 4096] {
        let rig = unmarked();
        rig.disk.edit(WITNESS, |bytes| bytes[slot..slot + 4096].fill(0xff));
        assert_eq!(indexes(&rig.open().shard(id(1)).unwrap()).len(), 31);
    }
    let rig = unmarked();
    rig.disk.edit(WITNESS, |bytes| bytes.truncate(100));
    assert_eq!(indexes(&rig.open().shard(id(1)).unwrap()).len(), 31);
    rig.disk.kill();
    hansard_storage::Disk::remove(&rig.disk, WITNESS).unwrap();
    assert_eq!(indexes(&rig.open().shard(id(1)).unwrap()).len(), 31);
}

#[test]
fn open_makes_existing_witness_file_name_durable() {
    let mut rig = unmarked();
    hansard_storage::Disk::remove(&rig.disk, WITNESS).unwrap();
    hansard_storage::Disk::create(&rig.disk, WITNESS, 8192, &|_| ()).unwrap();
    drop(rig.open());
    rig.power_failure(0);
    assert!(hansard_storage::Disk::len(&rig.disk, WITNESS).unwrap().is_some());
}

#[test]
fn state_ahead_of_unsynced_log_is_accepted() {
    let mut rig = Rig::new(WriterMode::Manual);
    let store = rig.open();
    let shard = store.shard(id(1)).unwrap();
    shard.log().append(&entries(1, 1, 5), Box::new(|_| {}));
    store.pump();
    // A quorum of other nodes committed entry 8 before this node synced it.
    shard.log().append(&entries(1, 5, 9), Box::new(|_| {}));
    apply_to(&shard, 1, 8);
    rig.power_failure(0);
    let shard = rig.open().shard(id(1)).unwrap();
    assert_eq!(shard.log().bounds().last, Some((1, 8)));
    assert_eq!(shard.log().bounds().purged, Some((1, 8)));
    assert_eq!(shard.rows().applied(), Some(mark(1, 8)));
}

#[test]
fn corrupt_foreign_or_missing_identity_is_refused() {
    let rig = filled();
    rig.disk.kill();
    let mut kept = Vec::new();
    rig.disk.edit("IDENTITY", |bytes| kept = bytes.clone());
    rig.disk.flip_bit("IDENTITY", 20, 1);
    assert_damaged(&rig);
    rig.disk.kill();

    let mut other = Rig::new(WriterMode::Inline);
    other.options.fresh.store = [8; 16];
    drop(other.open());
    let mut foreign = Vec::new();
    other.disk.edit("IDENTITY", |bytes| foreign = bytes.clone());
    rig.disk.edit("IDENTITY", |bytes| *bytes = foreign);
    assert!(assert_damaged(&rig).contains("store id does not match"));
    rig.disk.kill();

    hansard_storage::Disk::remove(&rig.disk, "IDENTITY").unwrap();
    assert!(assert_damaged(&rig).contains("IDENTITY is missing"));
}

#[test]
fn first_start_interrupted_before_identity_can_be_repeated() {
    let mut rig = Rig::new(WriterMode::Inline);
    drop(rig.open());
    hansard_storage::Disk::remove(&rig.disk, "IDENTITY").unwrap();
    rig.options.fresh = FreshIdentity { store: [8; 16], node: 43 };
    let store = rig.open();
    append(&store.shard(id(1)).unwrap(), &entries(1, 1, 3));
    drop(store);
    let store = rig.open();
    assert_eq!(store.identity().node, 43);
    assert_eq!(indexes(&store.shard(id(1)).unwrap()), [(1, 1), (1, 2)]);
}

#[test]
fn open_fails_if_identity_file_is_deleted_after_joining_cluster() {
    let rig = Rig::new(WriterMode::Inline);
    let store = rig.open();
    store.set_cluster(ClusterId::from_bytes([1; 16])).unwrap();
    drop(store);
    hansard_storage::Disk::remove(&rig.disk, "IDENTITY").unwrap();
    assert!(assert_damaged(&rig).contains("IDENTITY is missing"));
}

#[test]
fn open_fails_with_identity_file_from_before_joining_cluster() {
    let rig = filled();
    rig.disk.kill();
    let mut old = Vec::new();
    rig.disk.edit("IDENTITY", |bytes| old = bytes.clone());
    rig.open().set_cluster(ClusterId::from_bytes([5; 16])).unwrap();
    rig.disk.kill();
    rig.disk.edit("IDENTITY", |bytes| *bytes = old);
    assert!(assert_damaged(&rig).contains("IDENTITY is older"));
}

// Promise stale-nodes-stay-out.
#[test]
fn directory_of_another_cluster_is_refused() {
    let mut rig = filled();
    rig.disk.kill();
    let (ours, foreign) = (ClusterId::from_bytes([5; 16]), ClusterId::from_bytes([6; 16]));
    rig.open().set_cluster(ours).unwrap();
    rig.disk.kill();
    rig.options.cluster = Some(foreign);
    let error = rig.try_open().err().unwrap();
    assert!(matches!(error, OpenError::ForeignCluster { found, expected } if (found, expected) == (ours, foreign)));
    rig.disk.kill();
    rig.options.cluster = Some(ours);
    assert_eq!(rig.open().identity().cluster, Some(ours));
}

/// Builds a record of a later batch, as a store with this id would write it.
fn later_record(store: [u8; 16]) -> Vec<u8> {
    let mut record = store[..2].to_vec();
    record.extend_from_slice(&[2, 4, 0, 0, 0, 0]);
    record.extend_from_slice(&[0x7f; 8]);
    record.extend_from_slice(&[0; 4]);
    record.extend_from_slice(&[0x7f; 4]);
    record.extend_from_slice(&[0; 4]);
    let seed = u32::from_be_bytes(store[2..6].try_into().unwrap());
    let crc = crc32c::crc32c_append(seed, &record);
    record.extend_from_slice(&crc.to_be_bytes());
    record
}

#[test]
fn forged_log_record_is_ignored_without_correct_store_id() {
    let left_over = |record: &[u8]| {
        let rig = filled();
        rig.disk.kill();
        // Plant the record after the end of the log, where a recycled segment may have old message bytes.
        let at = find(&rig, "entry 1.30") + 2 * 4096;
        rig.disk.edit(CURRENT, |bytes| bytes[at..at + record.len()].copy_from_slice(record));
        rig
    };
    for guess in [[0; 16], *b"HR\0\0\0\0 no more..", [8; 16]] {
        assert_eq!(indexes(&left_over(&later_record(guess)).open().shard(id(1)).unwrap()).len(), 30);
    }
    assert!(assert_damaged(&left_over(&later_record(FRESH.store))).contains("later batch"));
}

// Promise rolling-upgrades.
#[test]
fn unsupported_format_version_is_refused() {
    let rig = filled();
    rig.disk.kill();
    rig.disk.edit("IDENTITY", |bytes| bytes[8] = 3);
    let error = rig.try_open().err().unwrap();
    assert!(matches!(error, OpenError::NewerFormat { found: 3, .. }), "{error}");
    rig.disk.kill();
    rig.disk.edit("IDENTITY", |bytes| bytes[8] = 1);
    for (version, newer) in [(3, true), (1, false)] {
        rig.disk.edit(CURRENT, |bytes| {
            bytes[4] = version;
            bytes[4096 + 4] = version;
        });
        let error = rig.try_open().err().unwrap();
        let reported = match error {
            OpenError::NewerFormat { found, .. } => (found, true),
            OpenError::OlderFormat { found, .. } => (found, false),
            _ => panic!("{error}"),
        };
        assert_eq!(reported, (version, newer));
        rig.disk.kill();
    }
}

#[test]
fn second_open_fails_while_store_is_locked() {
    let rig = filled();
    rig.disk.kill();
    let store = rig.open();
    assert!(matches!(rig.try_open().err().unwrap(), OpenError::Locked(_)));
    drop(store);
    rig.open();
}

#[test]
fn torn_unacked_last_batch_is_truncated() {
    for seed in 0..200u64 {
        let mut rig = Rig::new(WriterMode::Manual);
        rig.disk = hansard_storage::SimDisk::new(seed);
        let store = rig.open();
        let shard = store.shard(id(1)).unwrap();
        shard.log().append(&entries(1, 1, 11), ignore());
        store.pump();
        for _ in 0..4 {
            let last = shard.log().bounds().last.unwrap().1;
            shard.log().append(&entries(1, last + 1, last + 150), Box::new(|_| {}));
        }
        rig.disk.set_faults(hansard_storage::disk::SimDiskFaults { sync_error_after: Some(0), ..Default::default() });
        store.pump();
        assert_eq!(rig.fatals(), 1);
        for restart in 0..3 {
            rig.power_failure(seed);
            let store = rig.open();
            let shard = store.shard(id(1)).unwrap();
            let last = shard.log().bounds().last.unwrap().1;
            assert!(last >= 10, "seed {seed}");
            assert_eq!(indexes(&shard).len() as u64, last);
            shard.log().append(&entries(2 + restart, last + 1, last + 40), ignore());
            store.pump();
        }
    }
}
