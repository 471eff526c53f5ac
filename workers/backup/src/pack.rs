//! The format of a backup's objects. An object is a sequence of frames, each a chunk of rows or a Raft log entry in its
//! storage encoding.
//!
//! `HANSARDB ‖ version u8 ‖ (length u32 ‖ bytes)*`, with big-endian integers. Each frame has its own checksum, and the
//! manifest has a checksum of the entire object.
//!
//! Version 2 is encrypted: `HANSARDB ‖ 2 ‖ wrapped key ‖ ciphertext`. Its plaintext is an object of version 1.

use std::time::Duration;

use anyhow::{Context, Result, bail};
use bytes::Bytes;
use hansard_objects::{Objects, ObjectsError};
use hansard_storage::{BackupKey, Keyring};
use serde::{Deserialize, Serialize};
use tokio::task::JoinHandle;
use tokio::time::Instant;

const MAGIC: &[u8; 8] = b"HANSARDB";
const VERSION: u8 = 1;
const ENCRYPTED_VERSION: u8 = 2;
const HEADER_LEN: usize = MAGIC.len() + 1;

/// The size at which an object is finished; its last frame may exceed it. Large enough to keep the store's overhead
/// low, and small enough to hold several objects in memory.
const TARGET_OBJECT_BYTES: usize = 8 << 20;

/// The maximum number of concurrent uploads, not counting the object being filled.
const MAX_UPLOADS: usize = 2;

/// A manifest's entry for one stored object.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct StoredObject {
    pub(super) name: String,
    pub(super) bytes: u64,
    pub(super) crc32c: u32,
}

fn damage_message(object: &StoredObject, what: &str) -> String {
    format!("{} is {what}; use another backup, and check the disk or bucket", object.name)
}

/// Checks an object's size, checksum and format version. This needs no key.
pub(super) fn check(object: &StoredObject, bytes: &[u8]) -> Result<()> {
    let damaged = |what: &str| damage_message(object, what);
    if bytes.len() as u64 != object.bytes || crc32c::crc32c(bytes) != object.crc32c {
        bail!(damaged(if bytes.len() as u64 == object.bytes { "damaged" } else { "truncated" }));
    }
    if bytes.len() < HEADER_LEN || &bytes[..MAGIC.len()] != MAGIC {
        bail!(damaged("not a backup file"));
    }
    if bytes[MAGIC.len()] > ENCRYPTED_VERSION {
        bail!("{} was written by a newer release; restore with that release", object.name);
    }
    Ok(())
}

/// Verifies an object against its manifest entry, decrypts it if necessary, and returns its frames.
pub(super) fn open(object: &StoredObject, bytes: &Bytes, keys: Option<&Keyring>) -> Result<Vec<Bytes>> {
    check(object, bytes)?;
    let damaged = |what: &str| damage_message(object, what);
    let bytes = if bytes[MAGIC.len()] == ENCRYPTED_VERSION {
        let plaintext = keys.and_then(|keys| BackupKey::decrypt(keys, &object.name, &bytes[HEADER_LEN..]));
        Bytes::from(plaintext.with_context(|| damaged("damaged, or encrypted with another key"))?)
    } else {
        bytes.clone()
    };
    let (mut frames, mut at) = (Vec::new(), HEADER_LEN);
    while at < bytes.len() {
        let length = bytes.get(at..at + 4).and_then(|length| length.try_into().ok()).map(u32::from_be_bytes);
        let end = length.and_then(|length| (at + 4).checked_add(length as usize)).filter(|end| *end <= bytes.len());
        let end = end.with_context(|| damaged("damaged"))?;
        frames.push(bytes.slice(at + 4..end));
        at = end;
    }
    Ok(frames)
}

/// Limits the bytes per second that a backup reads.
#[derive(Debug)]
pub(super) struct Throttle {
    /// `None` means unlimited.
    bytes_per_second: Option<u64>,
    /// The time at which the bytes admitted so far no longer exceed the rate.
    due: tokio::sync::Mutex<Instant>,
}

impl Throttle {
    pub(super) fn new(mib_per_second: Option<u64>) -> Self {
        let bytes_per_second = mib_per_second.map(|mib| mib.clamp(1, 1 << 20) << 20);
        Self { bytes_per_second, due: tokio::sync::Mutex::new(Instant::now()) }
    }

    /// Returns how many shards to read concurrently: fewer at a low rate, since nodes do not wait for a very slow
    /// reader.
    pub(super) fn concurrency(&self, max: usize) -> usize {
        let mib = self.bytes_per_second.map_or(u64::MAX, |bytes| bytes >> 20);
        usize::try_from(mib / 2).unwrap_or(max).clamp(1, max)
    }

    pub(super) async fn acquire(&self, bytes: usize) {
        let Some(rate) = self.bytes_per_second else { return };
        let at = {
            let mut due = self.due.lock().await;
            *due = (*due).max(Instant::now()) + Duration::from_secs_f64(bytes as f64 / rate as f64);
            *due
        };
        tokio::time::sleep_until(at).await;
    }
}

/// Packs frames into numbered objects with a common prefix, and uploads them in the background.
pub(super) struct PackWriter {
    objects: Objects,
    name: String,
    key: Option<BackupKey>,
    stored: Vec<StoredObject>,
    buffer: Vec<u8>,
    uploads: Vec<JoinHandle<Result<()>>>,
}

impl PackWriter {
    pub(super) fn new(objects: &Objects, name: String, key: Option<BackupKey>) -> Self {
        Self { objects: objects.clone(), name, key, stored: Vec::new(), buffer: Vec::new(), uploads: Vec::new() }
    }

    pub(super) async fn add(&mut self, frame: &[u8], throttle: &Throttle) -> Result<()> {
        throttle.acquire(frame.len()).await;
        if self.buffer.is_empty() {
            self.buffer.reserve(TARGET_OBJECT_BYTES + frame.len());
            self.buffer.extend_from_slice(MAGIC);
            self.buffer.push(VERSION);
        }
        self.buffer.extend_from_slice(&u32::try_from(frame.len())?.to_be_bytes());
        self.buffer.extend_from_slice(frame);
        if self.buffer.len() >= TARGET_OBJECT_BYTES { self.write().await } else { Ok(()) }
    }

    async fn write(&mut self) -> Result<()> {
        let plaintext = std::mem::take(&mut self.buffer);
        let name = format!("{}-{:06}", self.name, self.stored.len() + 1);
        let bytes = Bytes::from(match &self.key {
            Some(key) => [&MAGIC[..], &[ENCRYPTED_VERSION][..], &key.encrypt(&name, &plaintext)[..]].concat(),
            None => plaintext,
        });
        self.stored.push(StoredObject {
            name: name.clone(),
            bytes: bytes.len() as u64,
            crc32c: crc32c::crc32c(&bytes),
        });
        if self.uploads.len() >= MAX_UPLOADS {
            self.uploads.remove(0).await??;
        }
        let objects = self.objects.clone();
        self.uploads.push(tokio::spawn(async move { create(&objects, &name, bytes).await }));
        Ok(())
    }

    /// Writes the last object, waits until all objects are durable, and returns them.
    pub(super) async fn finish(mut self) -> Result<Vec<StoredObject>> {
        if !self.buffer.is_empty() {
            self.write().await?;
        }
        for written in self.uploads {
            written.await??;
        }
        Ok(self.stored)
    }
}

/// Writes a new object. An existing object with the same bytes counts as success, since it results from a retry after a
/// lost response.
pub(super) async fn create(objects: &Objects, name: &str, bytes: Bytes) -> Result<()> {
    match objects.create(name, bytes.clone()).await {
        Err(ObjectsError::Exists(_)) if objects.read(name).await? == bytes => Ok(()),
        written => Ok(written?),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn frames_round_trip_and_corruption_is_reported() {
        let folder = tempfile::tempdir().unwrap();
        let place = folder.path().to_str().unwrap().parse().unwrap();
        let objects = Objects::open(&place, || panic!("no credentials")).unwrap();
        let mut writer = PackWriter::new(&objects, "b/rows".to_owned(), None);
        let frames: Vec<Vec<u8>> = (0..20_u8).map(|n| vec![n; 1 << 20]).collect();
        for frame in &frames {
            writer.add(frame, &Throttle::new(None)).await.unwrap();
        }
        let stored = writer.finish().await.unwrap();
        let mut found = Vec::new();
        for object in &stored {
            found.extend(open(object, &objects.read(&object.name).await.unwrap(), None).unwrap());
        }
        assert!(stored.len() == 3 && found == frames);
        let intact = objects.read(&stored[0].name).await.unwrap();
        let why = |bytes: &[u8]| open(&stored[0], &Bytes::copy_from_slice(bytes), None).unwrap_err().to_string();
        assert!(why(&intact[1..]).contains("b/rows-000001 is truncated"));
        let mut damaged = intact.to_vec();
        damaged[4_000_000] ^= 1;
        assert!(why(&damaged).contains("b/rows-000001 is damaged"));
    }

    #[test]
    fn golden_encrypted_object_opens_only_with_its_key() {
        let hex = include_str!("golden/encrypted.hex").trim_end();
        let bytes = Bytes::from(data_encoding::HEXLOWER.decode(hex.as_bytes()).unwrap());
        let object = StoredObject { name: "x".to_owned(), bytes: bytes.len() as u64, crc32c: crc32c::crc32c(&bytes) };
        let ring = Keyring::new(hansard_storage::ClusterKey::new([7; 32]));
        assert_eq!(open(&object, &bytes, Some(&ring)).unwrap(), ["ab"]);
        assert!(open(&object, &bytes, None).is_err());
    }

    #[test]
    fn golden_object_decodes_into_frames() {
        let mut bytes = b"HANSARDB\x01".to_vec();
        bytes.extend_from_slice(b"\0\0\0\x02ab\0\0\0\0");
        let object = StoredObject { name: "x".to_owned(), bytes: bytes.len() as u64, crc32c: crc32c::crc32c(&bytes) };
        assert_eq!(open(&object, &bytes.into(), None).unwrap(), ["ab", ""]);
    }
}
