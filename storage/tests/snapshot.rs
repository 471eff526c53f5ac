//! Tests reading, installing and resuming snapshots.

mod common;

use bytes::Bytes;
use common::*;
use hansard_domain::{Change, Key, Rows, Table};
use hansard_storage::disk::SimDiskFaults;
use hansard_storage::{
    CHUNK_BYTES, LogBounds, PartialSnapshot, ShardStore, SnapshotError, SnapshotProgress, Store, View, WriterMode,
};

/// The number of directory rows with one shard: the store's ids, the next keyspace, the shard's row and its applied
/// mark.
const DIRECTORY_ROWS: usize = 4;

fn rows(shard: &ShardStore) -> Vec<(Vec<u8>, Vec<u8>)> {
    let mut all = Vec::new();
    shard
        .rows()
        .scan(Table::Event, &[], &[0xff; 8], false, &mut |key, value| {
            all.push((key.to_vec(), value.to_vec()));
            true
        })
        .unwrap();
    all
}

fn fill(shard: &ShardStore, count: u64, size: usize) {
    for index in 1..=count {
        append(shard, &entries(1, index, index + 1));
        shard.rows().commit(vec![put(&format!("{index:08}"), &"x".repeat(size))], mark(1, index)).unwrap();
    }
}

fn chunks(shard: &ShardStore) -> Vec<Bytes> {
    let mut reader = shard.snapshot().unwrap();
    let mut chunks = Vec::new();
    // A later commit must not appear in the snapshot.
    let index = reader.mark().index;
    shard.rows().commit(vec![put("later", "x")], mark(1, index)).unwrap();
    while let Some(chunk) = reader.next_chunk().unwrap() {
        assert!(chunk.len() <= CHUNK_BYTES);
        chunks.push(chunk);
    }
    shard
        .rows()
        .commit(vec![Change { table: Table::Event, key: Key::new(b"later"), value: None }], mark(1, index))
        .unwrap();
    chunks
}

fn install(store: &Store, chunks: &[Bytes]) -> Result<(), SnapshotError> {
    let mut writer = store.shard(id(9)).unwrap().install()?;
    for chunk in chunks {
        writer.write(chunk)?;
    }
    writer.finish().map(drop)
}

/// Installs the remaining chunks of a partial snapshot, if there is one. Returns the number of chunks that were already
/// stored.
fn resume_install(shard: &ShardStore, chunks: &[Bytes]) -> Result<usize, SnapshotError> {
    let Some(partial) = shard.partial() else { return Ok(0) };
    let mut writer = shard.resume(partial)?;
    let stored = partial.progress.chunks as usize;
    for chunk in &chunks[stored..] {
        writer.write(chunk)?;
    }
    writer.finish().map(|_| stored)
}

/// Counts the engine's keys, across all shards, generations and the directory.
fn keys(rig: &Rig) -> usize {
    let mut keys = 0;
    let count = &mut |key: &[u8], _: &[u8]| {
        // Ignore the directory row of pending erasures.
        keys += usize::from(!key.starts_with(b"\0\0\0\0E"));
        true
    };
    rig.engine.scan(&[], &[0xff; 8], false, count).unwrap();
    keys
}

/// Creates a source shard with 3 MB of rows, its snapshot's chunks, and a target store with different rows in the same
/// shard.
fn source_and_target() -> (Rig, Store, Vec<Bytes>, Rig, Store) {
    let (from, to) = (Rig::new(WriterMode::Inline), Rig::new(WriterMode::Inline));
    let (source, target) = (from.open(), to.open());
    let shard = source.shard(id(9)).unwrap();
    fill(&shard, 300, 10_000);
    let chunks = chunks(&shard);
    assert_eq!(chunks.len(), 3);
    let old = target.shard(id(9)).unwrap();
    fill(&old, 5, 3);
    target.flush().unwrap();
    (from, source, chunks, to, target)
}

#[test]
fn installed_snapshot_matches_source_and_survives_crash() {
    let (_from, source, chunks, to, target) = source_and_target();
    install(&target, &chunks).unwrap();
    let (a, b) = (source.shard(id(9)).unwrap(), target.shard(id(9)).unwrap());
    assert_eq!(rows(&a), rows(&b));
    assert_eq!(b.rows().applied(), Some(mark(1, 300)));
    assert_eq!(b.rows().durable(), Some((1, 300)));
    assert_eq!(b.log().bounds(), LogBounds { purged: Some((1, 300)), last: Some((1, 300)) });
    append(&b, &entries(2, 301, 303));
    to.disk.crash();
    let mut restarted = Rig::new(WriterMode::Inline);
    (restarted.disk, restarted.engine) = (to.disk.clone(), to.engine.crash(0));
    let store = restarted.open();
    let b = store.shard(id(9)).unwrap();
    assert_eq!(rows(&a), rows(&b));
    assert_eq!(b.log().bounds(), LogBounds { purged: Some((1, 300)), last: Some((2, 302)) });
}

#[test]
fn snapshot_install_keeps_later_log_entries_if_log_matches() {
    let (_from, source, _, _to, _) = source_and_target();
    let shard = source.shard(id(9)).unwrap();
    let chunks = chunks(&shard);
    append(&shard, &entries(1, 301, 311));
    install(&source, &chunks).unwrap();
    assert_eq!(shard.log().bounds(), LogBounds { purged: Some((1, 300)), last: Some((1, 310)) });
    assert_eq!(rows(&shard).len(), 300);
}

#[test]
fn corrupt_missing_or_reordered_chunks_are_rejected() {
    let (_from, _source, chunks, _to, target) = source_and_target();
    let before = rows(&target.shard(id(9)).unwrap());
    let mut bad = chunks.clone();
    let mut bytes = bad[1].to_vec();
    bytes[5_000] ^= 1;
    bad[1] = bytes.into();
    assert!(matches!(install(&target, &bad), Err(SnapshotError::Chunk { number: 1, .. })));
    let mut swapped = chunks.clone();
    swapped.swap(1, 2);
    assert!(matches!(install(&target, &swapped), Err(SnapshotError::Order { expected: 1, found: 2 })));
    assert!(matches!(install(&target, &chunks[..2]), Err(SnapshotError::Incomplete)));
    assert!(matches!(install(&target, &[]), Err(SnapshotError::Incomplete)));
    let one = target.shard(id(9)).unwrap().install().unwrap();
    assert!(matches!(target.shard(id(9)).unwrap().install(), Err(SnapshotError::Store(_))));
    drop(one);
    assert_eq!(rows(&target.shard(id(9)).unwrap()), before);
    install(&target, &chunks).unwrap();
    assert!(matches!(target.shard(id(8)).unwrap().snapshot(), Err(SnapshotError::Empty)));
}

// Promise heals-itself: A snapshot install that is interrupted at any point leaves either the old or the new rows, and
// a partial snapshot is deleted once it is useless.
/// Simulates a power failure at every step, with every possible prefix of the unflushed state surviving.
#[test]
fn interrupted_install_leaves_old_or_new_rows() {
    let (mut old_count, mut new_count, mut resumed) = (0, 0, 0);
    for stop in 0..8 {
        for seed in 0..7 {
            let (_from, source, chunks, mut to, target) = source_and_target();
            let old = rows(&target.shard(id(9)).unwrap());
            let new = rows(&source.shard(id(9)).unwrap());
            let mut writer = target.shard(id(9)).unwrap().install().unwrap();
            for chunk in chunks.iter().take(stop) {
                writer.write(chunk).unwrap();
            }
            if stop >= chunks.len() {
                match stop - chunks.len() {
                    // Fail the flush of the new rows, the flush of the switch, the log's reset, or nothing.
                    flush @ 0..2 => to.engine.fail_flush_after(flush as u64),
                    2 => to.disk.set_faults(SimDiskFaults { write_error_after: Some(0), ..SimDiskFaults::default() }),
                    3 => to.disk.set_faults(SimDiskFaults { sync_error_after: Some(0), ..SimDiskFaults::default() }),
                    _ => {}
                }
                let _ = writer.finish();
            } else {
                std::mem::forget(writer);
            }
            to.power_failure(seed);
            let store = to.open();
            let shard = store.shard(id(9)).unwrap();
            let left = rows(&shard);
            let bounds = shard.log().bounds();
            if left == old {
                old_count += 1;
                assert_eq!(bounds.last, Some((1, 5)));
                assert_eq!(shard.rows().applied(), Some(mark(1, 5)));
            } else {
                new_count += 1;
                assert!(left == new, "neither old nor new");
                assert_eq!(bounds, LogBounds { purged: Some((1, 300)), last: Some((1, 300)) });
                assert_eq!(shard.rows().applied(), Some(mark(1, 300)));
            }
            // Resume from the chunks that survived. Afterwards no row of the old generation remains.
            let stored = resume_install(&shard, &chunks).unwrap();
            assert!(stored <= stop, "{stored} of {stop} chunks are stored");
            resumed += usize::from(stored > 0);
            if stored == 0 {
                install(&store, &chunks).unwrap();
            }
            assert_eq!(rows(&shard), new);
            assert_eq!(shard.partial(), None);
            let left = usize::from(store.leftovers_since().unwrap().is_some());
            assert_eq!(keys(&to), new.len() + DIRECTORY_ROWS + left, "rows of one generation");
        }
    }
    assert!(old_count > 10 && new_count > 10 && resumed > 10, "{old_count} old, {new_count} new, {resumed} resumed");
}

/// Receives the given chunks without finishing, and returns the partial snapshot.
fn receive_partly(shard: &ShardStore, chunks: &[Bytes]) -> PartialSnapshot {
    let mut writer = shard.install().unwrap();
    for chunk in chunks {
        writer.write(chunk).unwrap();
    }
    let taken = writer.progress();
    drop(writer);
    let partial = shard.partial().expect("the partial snapshot is kept");
    assert_eq!((partial.last, partial.progress), ((1, 300), taken));
    partial
}

// Promise heals-itself: An interrupted snapshot resumes where it stopped, even after a power failure, and the log
// entries after it are kept.
#[test]
fn interrupted_snapshot_resumes_at_next_chunk() {
    let (_from, source, chunks, _to, target) = source_and_target();
    let (from, to) = (source.shard(id(9)).unwrap(), target.shard(id(9)).unwrap());
    let mut reader = from.snapshot().unwrap();
    while reader.next_chunk().unwrap().is_some() {}
    let snapshot = reader.source();
    for stored in 1..=chunks.len() {
        let partial = receive_partly(&to, &chunks[..stored]);
        let mut rest = snapshot.reader_after(partial.progress);
        assert_eq!(rest.progress(), partial.progress);
        let mut writer = to.resume(partial).unwrap();
        let mut sent = 0;
        while let Some(chunk) = rest.next_chunk().unwrap() {
            assert_eq!(chunk, chunks[stored + sent]);
            writer.write(&chunk).unwrap();
            sent += 1;
        }
        assert_eq!((stored + sent, writer.progress()), (chunks.len(), rest.progress()));
        if stored == chunks.len() {
            writer.finish().unwrap();
        }
    }
    assert_eq!(rows(&from), rows(&to));
    assert_eq!(to.partial(), None);
    // If the receiver's progress does not match chunks that this source has read, the transfer restarts at the first
    // chunk.
    let first = SnapshotProgress::default();
    assert_eq!(snapshot.reader_after(SnapshotProgress { chunks: 1, crc: 7 }).progress(), first);
    assert_eq!(snapshot.reader_after(SnapshotProgress { chunks: 4, crc: 7 }).progress(), first);
    assert_eq!(snapshot.reader_after(first).progress(), first);
    let other = from.snapshot().unwrap();
    assert_eq!(other.source().reader_after(reader.progress()).progress(), first);
}

// Promise heals-itself.
#[test]
fn partial_snapshot_is_deleted_when_no_longer_useful() {
    let (_from, _source, chunks, to, target) = source_and_target();
    let shard = target.shard(id(9)).unwrap();
    let empty = keys(&to);
    let partial = receive_partly(&shard, &chunks[..2]);
    assert!(keys(&to) > empty);
    // Abandoning does nothing while the snapshot is being received, or if its progress differs from the caller's.
    let writer = shard.resume(partial).unwrap();
    shard.abandon(partial).unwrap();
    drop(writer);
    shard.abandon(PartialSnapshot { progress: SnapshotProgress::default(), ..partial }).unwrap();
    assert_eq!(target.partials(), [(id(9), partial)].into());
    let mismatched = PartialSnapshot { last: (1, 299), ..partial };
    assert!(matches!(shard.resume(mismatched), Err(SnapshotError::CannotResume)));
    target.abandon(id(9), partial).unwrap();
    assert_eq!((keys(&to), target.partials().len()), (empty, 0));
    // A restarted transfer drops the earlier partial snapshot, and schedules a scrub for it.
    receive_partly(&shard, &chunks[..1]);
    let one_chunk = keys(&to);
    receive_partly(&shard, &chunks[..2]);
    receive_partly(&shard, &chunks[..1]);
    assert!(target.needs_scrub());
    assert_eq!(keys(&to), one_chunk);
    // A corrupt chunk loses only that chunk, but discarding the snapshot loses all of them.
    let mut writer = shard.resume(shard.partial().unwrap()).unwrap();
    assert!(matches!(writer.write(&chunks[1][1..]), Err(SnapshotError::Chunk { number: 1, .. })));
    drop(writer);
    let one = shard.partial().unwrap();
    assert_eq!(one.progress.chunks, 1);
    shard.resume(one).unwrap().discard();
    assert_eq!((keys(&to), target.partials().len()), (empty, 0));
    // Removing the shard drops its partial snapshot. So does a restart, if the rows have caught up with the snapshot.
    receive_partly(&shard, &chunks);
    target.remove_shard(id(9)).unwrap();
    assert_eq!(keys(&to), 4, "only these rows remain: store ids, next keyspace, former replica and leftovers");
    drop(shard);
    let shard = target.shard(id(9)).unwrap();
    receive_partly(&shard, &chunks[..2]);
    fill(&shard, 300, 1);
    target.flush().unwrap();
    drop((shard, target));
    let mut restarted = Rig::new(WriterMode::Inline);
    (restarted.disk, restarted.engine) = (to.disk.clone(), to.engine.crash(0));
    let store = restarted.open();
    assert_eq!(store.partials().len(), 0);
    assert_eq!(keys(&restarted), 300 + 4 + usize::from(store.leftovers_since().unwrap().is_some()));
}
