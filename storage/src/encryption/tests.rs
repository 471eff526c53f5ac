//! Tests the guarantees of encryption at rest on RocksDB and real files, against an attacker who has the disk and
//! possibly the keys.

mod archive;

use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use bytes::Bytes;
use hansard_domain::{
    Action, Batch, Command, Content, Envelope, Outcome, PersonId, RequestId, RoomId, Rows, Salt, Shard, ShardId, Table,
    Visibility,
};

use super::rows::{SALT, SALTS_PER_ROW, associated_data, content_key, zero_nonce};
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
const SECRET: &str = "this text stays secret";
const KEPT: &str = "everybody may know that";
const TIMEOUT: Duration = Duration::from_secs(60);

fn ring(keys: &[u8]) -> Keyring {
    let (first, rest) = keys.split_first().unwrap();
    rest.iter()
        .fold(Keyring::new(ClusterKey::new([*first; 32])), |ring, key| ring.with(ClusterKey::new([*key; 32])).unwrap())
}

fn try_open(dir: &Path, keys: &[u8]) -> Result<Store, OpenError> {
    let fresh = FreshIdentity { store: [7; 16], node: 42 };
    let keys = (!keys.is_empty()).then(|| Arc::new(ring(keys)));
    let options = Options { segment_bytes: 1 << 20, keys, ..Options::small(dir, fresh) };
    let small = RocksOptions {
        blob_files: true,
        write_buffer_bytes: 1 << 20,
        block_cache_bytes: 1 << 20,
        ..RocksOptions::default()
    };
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

    fn apply(&mut self, number: u8, action: Action, content: &Content) -> Outcome {
        let index = self.shard.log().bounds().last.map_or(1, |(_, index)| index + 1);
        let command = Command {
            request: RequestId::from_bytes([number; 16]),
            actor: ANN,
            stamp_us: i64::from(number),
            level: 2,
            rule: 3,
            // Vary the salt on a retry, as another leader would.
            salt: Salt([index as u8; 32]),
            content: Envelope::clear(content.encode()),
            action,
            review: None,
            mentioned: Vec::new(),
            policy: 0,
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

    fn send(&mut self, number: u8, text: &str) -> Outcome {
        self.apply(number, Action::SendMessage { room: ROOM }, &Content::text(text))
    }

    fn create_room(&mut self) {
        let named = Content { name: Some("room".into()), ..Content::default() };
        self.apply(1, Action::CreateRoom { room: ROOM, visibility: Visibility::Private, peer: None }, &named);
    }

    fn erase(&mut self, seq: u64) {
        let index = self.shard.log().bounds().last.unwrap().1 + 1;
        self.log(index, b"erase");
        let applied = self.rules.erase_for_tests(&self.shard.rows(), ROOM, seq).unwrap();
        self.shard.rows().commit_erasing(applied.changes, mark(index), &applied.erased).unwrap();
    }

    fn scrub(&self) {
        let (scrub, until) = (self.store.begin_scrub().unwrap(), Instant::now() + TIMEOUT);
        while !self.store.poll_scrub(&scrub).unwrap() {
            assert!(Instant::now() < until, "the scrub did not finish");
            for (_, index) in self.store.entries_blocking_scrub(&scrub) {
                self.shard.rows().flush().unwrap();
                self.shard.log().purge((1, index)).wait().unwrap();
            }
            std::thread::sleep(Duration::from_millis(10));
        }
    }

    /// Waits until all data is encrypted with the newest key, and old copies are scrubbed.
    fn wait_for_reencryption(&self) {
        let until = Instant::now() + TIMEOUT;
        while !self.store.needs_scrub() {
            assert!(Instant::now() < until, "re-encryption did not finish");
            std::thread::sleep(Duration::from_millis(10));
        }
        self.scrub();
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

/// Reads all files under `dir`, recursively.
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

fn contains_bytes(files: &[(PathBuf, Vec<u8>)], text: &[u8]) -> bool {
    files.iter().any(|(_, bytes)| bytes.windows(text.len()).any(|at| at == text))
}

/// Returns everything in a file's bytes that the cluster keys can decrypt, whether live or left over: log payloads, and
/// rows with any of the associated data in `row_aads`.
fn decrypt_all(encryptor: &Encryptor, bytes: &[u8], row_aads: &[Vec<u8>]) -> Vec<Vec<u8>> {
    let mut found = Vec::new();
    let marks = bytes
        .windows(HEAD)
        .enumerate()
        .filter(|(_, at)| encryptor.keys.iter().any(|(id, _)| is_encrypted_with(at, *id)));
    for (at, _) in marks {
        // In the log, the term, index and length precede the payload.
        if let Some(head) = at.checked_sub(20).map(|head| &bytes[head..at]) {
            let len = u32::from_be_bytes(*head.last_chunk().unwrap()) as usize;
            let payload = bytes.get(at..at + len);
            found.extend(
                payload.filter(|row| row.len() > HEAD + TAG).and_then(|row| encryptor.decrypt(&head[..16], row).ok()),
            );
        }
        for aad in row_aads {
            let max_len = if aad[0] == Table::ContentKey as u8 { SALTS_PER_ROW * SALT } else { 600 };
            let rows = (1..=max_len).filter_map(|len| bytes.get(at..at + HEAD + len + TAG));
            found.extend(rows.filter_map(|row| encryptor.decrypt(aad, row).ok()));
        }
    }
    found
}

/// Returns whether an attacker with the disk and these keys can recover `text`.
fn is_recoverable(dir: &Path, keys: &[u8], row_aads: &[Vec<u8>], text: &str) -> bool {
    // Use an empty directory to skip the check for missing keys, as an attacker would.
    let elsewhere = tempfile::tempdir().unwrap();
    let disk: Arc<dyn Disk> = Arc::new(RealDisk::new(elsewhere.path()));
    let encryptor = Encryptor::open(&disk, Some(&ring(keys))).unwrap().unwrap();
    let files = files(dir);
    let decrypted: Vec<Vec<u8>> =
        files.iter().flat_map(|(_, bytes)| decrypt_all(&encryptor, bytes, row_aads)).collect();
    let content = Content::text(text).encode();
    let envelope = [&[0, content.len() as u8], &content[..]].concat();
    let encrypted_with = |salt: &[u8]| {
        let mut ciphertext = envelope.clone();
        content_key(salt).seal_in_place_append_tag(zero_nonce(), Aad::empty(), &mut ciphertext).unwrap();
        ciphertext
    };
    let salts = decrypted.iter().filter(|row| row.len().is_multiple_of(SALT)).flat_map(|row| row.chunks(SALT));
    contains_bytes(&files, text.as_bytes())
        || decrypted.iter().any(|row| row.windows(text.len()).any(|at| at == text.as_bytes()))
        || salts.into_iter().any(|salt| contains_bytes(&files, &encrypted_with(salt)))
}

// Promise secrets-stay-secret: With a cluster key, no text is stored unencrypted. The key and the disk together reveal
// a text only until it is erased, and the Merkle tree still verifies afterwards.
#[test]
fn erased_text_is_unrecoverable_with_disk_and_keys() {
    let dir = tempfile::tempdir().unwrap();
    let mut world = World::open(dir.path(), &[1]);
    world.create_room();
    world.send(2, SECRET);
    world.send(3, KEPT);
    world.store.flush().unwrap();
    // Collect the associated data of every row that this shard can have.
    let mut row_aads: Vec<Vec<u8>> = world.rows().iter().map(|(table, key, _)| associated_data(*table, key)).collect();
    let blocks: Vec<_> = row_aads.iter().filter(|place| place[0] == Table::Event as u8).cloned().collect();
    row_aads
        .extend(blocks.iter().map(|events| associated_data(Table::ContentKey as u8, &[&events[1..], &[0]].concat())));
    assert!(!contains_bytes(&files(dir.path()), SECRET.as_bytes()), "no file contains the plaintext");
    assert!(is_recoverable(dir.path(), &[1], &row_aads, SECRET) && is_recoverable(dir.path(), &[1], &row_aads, KEPT));
    assert!(!is_recoverable(dir.path(), &[2], &row_aads, SECRET), "another key decrypts nothing");
    let root = world.rules.record_root();
    world.erase(2);
    world.scrub();
    world.store.flush().unwrap();
    assert!(!is_recoverable(dir.path(), &[1], &row_aads, SECRET) && is_recoverable(dir.path(), &[1], &row_aads, KEPT));
    drop(world);
    // Loading recomputes the audit log's newest leaves, and compares them with its Merkle tree.
    assert_eq!(World::open(dir.path(), &[1]).rules.record_root(), root);
}

// Promise secrets-stay-secret.
#[test]
fn opening_encrypted_store_without_its_key_fails_with_advice() {
    let dir = tempfile::tempdir().unwrap();
    let mut world = World::open(dir.path(), &[1]);
    world.create_room();
    drop(world);
    for (keys, why) in [(&[][..], "no key file was given"), (&[2], "does not contain that key")] {
        let refused = try_open(dir.path(), keys).err().unwrap().to_string();
        let id = ring(&[1]).newest().id().to_string();
        assert!(refused.contains(why) && refused.contains(&id) && refused.contains("--cluster-key"), "{refused}");
    }
    assert_eq!(World::open(dir.path(), &[1]).rules.record_size(), 1);
}

// Promise secrets-stay-secret: Adding or rotating a cluster key re-encrypts existing data, without changing any row or
// any response to a request.
#[test]
fn adding_or_rotating_key_reencrypts_without_changing_rows() {
    let dir = tempfile::tempdir().unwrap();
    let mut world = World::open(dir.path(), &[]);
    world.create_room();
    let Outcome::Committed { seq: 2, time_us, repeated: false } = world.send(2, SECRET) else {
        panic!("not committed")
    };
    let first = Outcome::Committed { seq: 2, time_us, repeated: true };
    world.store.flush().unwrap();
    let rows = world.rows();
    drop(world);
    assert!(contains_bytes(&files(dir.path()), SECRET.as_bytes()));
    // The last key of each list is the newest. The final step no longer needs the old key.
    for keys in [&[1][..], &[1, 2], &[2]] {
        let mut world = World::open(dir.path(), keys);
        assert_eq!(world.rows(), rows, "readers see no difference");
        assert_eq!(world.send(2, SECRET), first);
        if keys != [2] {
            world.wait_for_reencryption();
            assert!(!contains_bytes(&files(dir.path()), SECRET.as_bytes()));
        }
        let status = world.store.encryption_status().unwrap();
        assert_eq!((status.newest, status.older, status.has_plaintext), (ring(keys).newest().id(), vec![], false));
        assert_eq!(world.rows(), rows);
    }
    assert!(try_open(dir.path(), &[1]).is_err(), "the old key no longer opens the store");
}

// Promise secrets-stay-secret.
#[test]
fn snapshot_is_encrypted_with_the_receivers_key() {
    let (from, to) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
    let mut world = World::open(from.path(), &[1]);
    world.create_room();
    for number in 2..60 {
        assert!(matches!(world.send(number, SECRET), Outcome::Committed { .. }));
    }
    let other = World::open(to.path(), &[2]);
    let (mut reader, mut writer) = (world.shard.snapshot().unwrap(), other.shard.install().unwrap());
    while let Some(chunk) = reader.next_chunk().unwrap() {
        writer.write(&chunk).unwrap();
    }
    writer.finish().unwrap();
    other.store.flush().unwrap();
    assert_eq!(other.rows(), world.rows());
    assert!(!contains_bytes(&files(to.path()), SECRET.as_bytes()));
    assert_eq!(Shard::load(SHARD, &other.shard.rows()).unwrap().record_root(), world.rules.record_root());
}

#[test]
fn snapshot_resumed_after_key_rotation_is_reencrypted() {
    let (from, to) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
    let mut world = World::open(from.path(), &[1]);
    world.create_room();
    // Write more than one chunk of data.
    for number in 2..100 {
        assert!(matches!(world.send(number, &"long ".repeat(3_000)), Outcome::Committed { .. }));
    }
    let mut reader = world.shard.snapshot().unwrap();
    let other = World::open(to.path(), &[1]);
    other.shard.install().unwrap().write(&reader.next_chunk().unwrap().unwrap()).unwrap();
    other.store.flush().unwrap();
    drop(other);
    let other = World::open(to.path(), &[1, 2]);
    // Wait far longer than re-encrypting the few installed rows would take.
    std::thread::sleep(Duration::from_secs(3));
    assert!(!other.store.needs_scrub(), "re-encryption waits for the partial snapshot");
    let mut writer = other.shard.resume(other.shard.partial().unwrap()).unwrap();
    while let Some(chunk) = reader.next_chunk().unwrap() {
        writer.write(&chunk).unwrap();
    }
    writer.finish().unwrap();
    other.wait_for_reencryption();
    drop(other);
    assert_eq!(World::open(to.path(), &[2]).rows(), world.rows());
}
