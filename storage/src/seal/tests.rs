//! Tests the guarantees of sealing on RocksDB and real files, from the position of a person who has the disk, and
//! possibly the keys.

use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use bytes::Bytes;
use hansard_domain::{
    Action, Batch, Command, Content, Outcome, PersonId, RequestId, RoomId, Rows, Salt, Sealed, Shard, ShardId, Table,
    Visibility,
};

use super::rows::{SALT, SALTS, key_of, once, place};
use super::*;
use crate::disk::RealDisk;
use crate::engine::RocksOptions;
use crate::options::{FreshIdentity, Options};
use crate::shard::ShardStore;
use crate::store::Store;
use crate::{AppliedMark, LogEntry};

const SHARD: ShardId = ShardId::from_bytes([5; 16]);
const ROOM: RoomId = RoomId::from_bytes([0x10; 16]);
const ANN: PersonId = PersonId::from_bytes([0xa1; 16]);
const SECRET: &str = "nobody is to know this";
const KEPT: &str = "everybody may know that";
/// Far longer than it takes.
const LONG: Duration = Duration::from_secs(60);

fn ring(keys: &[u8]) -> Keyring {
    let (first, rest) = keys.split_first().unwrap();
    rest.iter()
        .fold(Keyring::new(ClusterKey::new([*first; 32])), |ring, key| ring.with(ClusterKey::new([*key; 32])).unwrap())
}

fn try_open(dir: &Path, keys: &[u8]) -> Result<Store, OpenError> {
    let fresh = FreshIdentity { store: [7; 16], node: 42 };
    let keys = (!keys.is_empty()).then(|| Arc::new(ring(keys)));
    let options = Options { segment_bytes: 1 << 20, keys, ..Options::small(dir, fresh) };
    let small = RocksOptions { write_buffer_bytes: 1 << 20, block_cache_bytes: 1 << 20, ..RocksOptions::default() };
    Store::open_real(options, small)
}

/// A shard with its log, as a node runs it.
struct World {
    store: Store,
    shard: ShardStore,
    rules: Shard,
}

impl World {
    fn open(dir: &Path, keys: &[u8]) -> Self {
        let store = try_open(dir, keys).unwrap();
        let shard = store.shard(SHARD).unwrap();
        shard.raise_level(2).unwrap();
        let rules = Shard::load(SHARD, &shard.rows()).unwrap();
        Self { store, shard, rules }
    }

    fn does(&mut self, number: u8, action: Action, content: &Content) -> Outcome {
        let index = self.shard.log().bounds().last.map_or(1, |(_, index)| index + 1);
        let command = Command {
            request: RequestId::from_bytes([number; 16]),
            actor: ANN,
            stamp_us: i64::from(number),
            level: 2,
            rule: 3,
            // Another proposer draws another salt.
            salt: Salt([index as u8; 32]),
            content: Sealed::clear(content.encode()),
            action,
            review: None,
            mentioned: Vec::new(),
            book: 0,
        };
        let batch = Batch { commands: vec![command] };
        self.log(index, &batch.encode());
        let applied = self.rules.apply(&self.shard.rows(), &[&batch]).unwrap();
        self.shard.rows().commit_erasing(applied.changes, mark(index), &applied.erased).unwrap();
        applied.outcomes[0]
    }

    fn log(&self, index: u64, payload: &[u8]) {
        let (sender, receiver) = std::sync::mpsc::channel();
        let done = Box::new(move |outcome| sender.send(outcome).unwrap());
        self.shard.log().append(&[LogEntry::new(1, index, payload)], done);
        receiver.recv().unwrap().unwrap();
    }

    fn say(&mut self, number: u8, text: &str) -> Outcome {
        self.does(number, Action::SendMessage { room: ROOM }, &Content::text(text))
    }

    fn found(&mut self) {
        let named = Content { name: Some("room".into()), ..Content::default() };
        self.does(1, Action::CreateRoom { room: ROOM, visibility: Visibility::Private, peer: None }, &named);
    }

    fn erase(&mut self, seq: u64) {
        let index = self.shard.log().bounds().last.unwrap().1 + 1;
        self.log(index, b"erase");
        let applied = self.rules.erase_for_tests(&self.shard.rows(), ROOM, seq).unwrap();
        self.shard.rows().commit_erasing(applied.changes, mark(index), &applied.erased).unwrap();
    }

    fn forget(&self) {
        let (begun, until) = (self.store.begin_forgetting().unwrap(), Instant::now() + LONG);
        while !self.store.has_forgotten(&begun).unwrap() {
            assert!(Instant::now() < until, "the disk does not forget");
            for (_, index) in self.store.log_before(&begun) {
                self.shard.rows().flush().unwrap();
                self.shard.log().purge((1, index)).wait().unwrap();
            }
            std::thread::sleep(Duration::from_millis(10));
        }
    }

    /// Waits until nothing needs any key but the newest.
    fn settle(&self) {
        let until = Instant::now() + LONG;
        while !self.store.has_to_forget() {
            assert!(Instant::now() < until, "nothing is re-encrypted");
            std::thread::sleep(Duration::from_millis(10));
        }
        self.forget();
    }

    fn rows(&self) -> Vec<(u8, Vec<u8>, Bytes)> {
        let (rows, mut all) = (self.shard.rows(), Vec::new());
        for table in Table::ALL {
            let visit = &mut |key: &[u8], value: &[u8]| {
                all.push((*table as u8, key.to_vec(), Bytes::copy_from_slice(value)));
                true
            };
            rows.scan(*table, &[], &[0xff; 64], false, visit).unwrap();
        }
        all
    }
}

fn mark(index: u64) -> AppliedMark {
    AppliedMark { term: 1, index, membership: Bytes::new() }
}

/// The bytes of all files below a folder.
fn files(dir: &Path) -> Vec<(PathBuf, Vec<u8>)> {
    let mut found = Vec::new();
    for entry in std::fs::read_dir(dir).unwrap() {
        let path = entry.unwrap().path();
        if path.is_dir() {
            found.extend(files(&path));
        } else if let Ok(bytes) = std::fs::read(&path) {
            found.push((path, bytes));
        }
    }
    found
}

fn holds(files: &[(PathBuf, Vec<u8>)], text: &[u8]) -> bool {
    files.iter().any(|(_, bytes)| bytes.windows(text.len()).any(|at| at == text))
}

/// All that the cluster's keys open in the bytes of a file, be it in use or left over: payloads of the log, and rows at these places.
fn open_all(sealer: &Sealer, bytes: &[u8], places: &[Vec<u8>]) -> Vec<Vec<u8>> {
    let mut found = Vec::new();
    let marks = bytes.windows(HEAD).enumerate().filter(|(_, at)| sealer.keys.iter().any(|(id, _)| is_of(at, *id)));
    for (at, _) in marks {
        // In the log term, index and length stand before it.
        if let Some(head) = at.checked_sub(20).map(|head| &bytes[head..at]) {
            let len = u32::from_be_bytes(*head.last_chunk().unwrap()) as usize;
            let payload = bytes.get(at..at + len);
            found.extend(
                payload.filter(|row| row.len() > HEAD + TAG).and_then(|row| sealer.unseal(&head[..16], row).ok()),
            );
        }
        for place in places {
            let most = if place[0] == Table::ContentKey as u8 { SALTS * SALT } else { 600 };
            let rows = (1..=most).filter_map(|len| bytes.get(at..at + HEAD + len + TAG));
            found.extend(rows.filter_map(|row| sealer.unseal(place, row).ok()));
        }
    }
    found
}

/// Whether who has the disk and the keys can read a text.
fn reads(dir: &Path, keys: &[u8], places: &[Vec<u8>], text: &str) -> bool {
    // Whoever has a copy does not ask whether the keys fit.
    let elsewhere = tempfile::tempdir().unwrap();
    let disk: Arc<dyn Disk> = Arc::new(RealDisk::new(elsewhere.path()));
    let sealer = Sealer::open(&disk, Some(&ring(keys))).unwrap().unwrap();
    let files = files(dir);
    let opened: Vec<Vec<u8>> = files.iter().flat_map(|(_, bytes)| open_all(&sealer, bytes, places)).collect();
    let content = Content::text(text).encode();
    let envelope = [&[0, content.len() as u8], &content[..]].concat();
    let sealed_by = |salt: &[u8]| {
        let mut sealed = envelope.clone();
        key_of(salt).seal_in_place_append_tag(once(), Aad::empty(), &mut sealed).unwrap();
        sealed
    };
    let salts = opened.iter().filter(|row| row.len().is_multiple_of(SALT)).flat_map(|row| row.chunks(SALT));
    holds(&files, text.as_bytes())
        || opened.iter().any(|row| row.windows(text.len()).any(|at| at == text.as_bytes()))
        || salts.into_iter().any(|salt| holds(&files, &sealed_by(salt)))
}

// Promise secrets-stay-secret: With a cluster key no text is in the clear on a disk. Whoever has the key and the disk
// reads a text until it is erased, and not after; the tree still verifies.
#[test]
fn who_has_the_disk_and_the_keys_reads_a_text_until_it_is_erased_and_not_after() {
    let dir = tempfile::tempdir().unwrap();
    let mut world = World::open(dir.path(), &[1]);
    world.found();
    world.say(2, SECRET);
    world.say(3, KEPT);
    world.store.flush().unwrap();
    // Where rows of this shard can be.
    let mut places: Vec<Vec<u8>> = world.rows().iter().map(|(table, key, _)| place(*table, key)).collect();
    let blocks: Vec<_> = places.iter().filter(|place| place[0] == Table::Event as u8).cloned().collect();
    places.extend(blocks.iter().map(|events| place(Table::ContentKey as u8, &[&events[1..], &[0]].concat())));
    assert!(!holds(&files(dir.path()), SECRET.as_bytes()), "it is in the clear nowhere");
    assert!(reads(dir.path(), &[1], &places, SECRET) && reads(dir.path(), &[1], &places, KEPT));
    assert!(!reads(dir.path(), &[2], &places, SECRET), "another key opens nothing");
    let root = world.rules.record_root();
    world.erase(2);
    world.forget();
    world.store.flush().unwrap();
    assert!(!reads(dir.path(), &[1], &places, SECRET) && reads(dir.path(), &[1], &places, KEPT));
    drop(world);
    // Makes the record's newest leaves again, and compares them with its tree.
    assert_eq!(World::open(dir.path(), &[1]).rules.record_root(), root);
}

// Promise secrets-stay-secret.
#[test]
fn without_the_key_nothing_is_opened_and_the_error_says_what_to_do() {
    let dir = tempfile::tempdir().unwrap();
    let mut world = World::open(dir.path(), &[1]);
    world.found();
    drop(world);
    for (keys, why) in [(&[][..], "no key file was given"), (&[2], "does not contain that key")] {
        let refused = try_open(dir.path(), keys).err().unwrap().to_string();
        let id = ring(&[1]).newest().id().to_string();
        assert!(refused.contains(why) && refused.contains(&id) && refused.contains("--cluster-key"), "{refused}");
    }
    assert_eq!(World::open(dir.path(), &[1]).rules.record_size(), 1);
}

// Promise secrets-stay-secret: A first cluster key, or a new one, seals what is there, and changes no row and no answer
// to a request.
#[test]
fn a_key_that_comes_later_or_another_one_seals_what_is_there_and_changes_no_answer() {
    let dir = tempfile::tempdir().unwrap();
    let mut world = World::open(dir.path(), &[]);
    world.found();
    let Outcome::Committed { seq: 2, time_us, repeated: false } = world.say(2, SECRET) else { panic!("it is said") };
    let first = Outcome::Committed { seq: 2, time_us, repeated: true };
    world.store.flush().unwrap();
    let rows = world.rows();
    drop(world);
    assert!(holds(&files(dir.path()), SECRET.as_bytes()));
    // The last key of each is the newest; the last step needs no other.
    for keys in [&[1][..], &[1, 2], &[2]] {
        let mut world = World::open(dir.path(), keys);
        assert_eq!(world.rows(), rows, "readers see no difference");
        assert_eq!(world.say(2, SECRET), first);
        if keys != [2] {
            world.settle();
            assert!(!holds(&files(dir.path()), SECRET.as_bytes()));
        }
        let sealed = world.store.sealed_with().unwrap();
        assert_eq!((sealed.newest, sealed.older, sealed.clear), (ring(keys).newest().id(), vec![], false));
        assert_eq!(world.rows(), rows);
    }
    assert!(try_open(dir.path(), &[1]).is_err(), "the old key opens nothing any more");
}

// Promise secrets-stay-secret.
#[test]
fn a_snapshot_of_a_sealed_shard_is_sealed_where_it_arrives() {
    let (from, to) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
    let mut world = World::open(from.path(), &[1]);
    world.found();
    for number in 2..60 {
        assert!(matches!(world.say(number, SECRET), Outcome::Committed { .. }));
    }
    let other = World::open(to.path(), &[2]);
    let (mut reader, mut writer) = (world.shard.snapshot().unwrap(), other.shard.install().unwrap());
    while let Some(chunk) = reader.next_chunk().unwrap() {
        writer.write(&chunk).unwrap();
    }
    writer.finish().unwrap();
    other.store.flush().unwrap();
    assert_eq!(other.rows(), world.rows());
    assert!(!holds(&files(to.path()), SECRET.as_bytes()));
    assert_eq!(Shard::load(SHARD, &other.shard.rows()).unwrap().record_root(), world.rules.record_root());
}

#[test]
fn a_snapshot_that_began_with_an_older_key_needs_it_no_more_once_all_is_sealed_anew() {
    let (from, to) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
    let mut world = World::open(from.path(), &[1]);
    world.found();
    // More than a chunk.
    for number in 2..100 {
        assert!(matches!(world.say(number, &"long ".repeat(3_000)), Outcome::Committed { .. }));
    }
    let mut reader = world.shard.snapshot().unwrap();
    let other = World::open(to.path(), &[1]);
    other.shard.install().unwrap().write(&reader.next_chunk().unwrap().unwrap()).unwrap();
    other.store.flush().unwrap();
    drop(other);
    let other = World::open(to.path(), &[1, 2]);
    // Far longer than it takes to seal the few rows that are in their place.
    std::thread::sleep(Duration::from_secs(3));
    assert!(!other.store.has_to_forget(), "it waits for the snapshot");
    let mut writer = other.shard.resume(other.shard.partial().unwrap()).unwrap();
    while let Some(chunk) = reader.next_chunk().unwrap() {
        writer.write(&chunk).unwrap();
    }
    writer.finish().unwrap();
    other.settle();
    drop(other);
    assert_eq!(World::open(to.path(), &[2]).rows(), world.rows());
}
