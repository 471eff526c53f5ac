//! Encryption at rest. Data is sealed on its way to the disk and opened on its way back, so users of the tables and the
//! log see neither keys nor ciphers. Without a cluster key nothing is encrypted.
//!
//! * **An entry's content** has a key of its own, made of its salt. The salts stand apart from the contents, wrapped by the cluster's key,
//!   in rows that are always short ([`rows`]): a row that is short leaves the disk whole when its range is compacted. To erase a content is
//!   to write these without its salt.
//! * **All other rows** but those that hold nothing but ids and numbers, and the payloads of the **log's entries**, are sealed with the
//!   cluster's key itself.
//!
//! The same row is sealed to the same bytes each time (AES-256-GCM-SIV), so no dice are needed. Snapshots leave a node in the clear, over
//! mutual TLS, and are sealed again where they arrive.

mod backup;
mod entries;
mod keys;
mod note;
mod reseal;
mod rows;
#[cfg(test)]
mod tests;

use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use aws_lc_rs::aead::{AES_256_GCM_SIV, Aad, LessSafeKey, NONCE_LEN, Nonce, UnboundKey};
use hansard_domain::Table;

pub use backup::BackupKey;
pub(crate) use entries::{open_entry, seal_again, seal_entry};
pub use keys::{ClusterKey, KEY_BYTES, KeyError, KeyFile, KeyId, KeySource, Keyring};
pub(crate) use note::FILE;
use note::Note;
pub(crate) use reseal::Resealer;
pub(crate) use rows::{is_sealed_block, opened};

use crate::disk::{Disk, RealDisk};
use crate::engine::EngineError;
use crate::error::OpenError;

/// What sealed bytes begin with. Rows in the clear begin with a version, which never comes as far; before the key's id.
const SEALED: u8 = 0xf1;
/// Mark and key.
const HEAD: usize = 1 + 4;
const TAG: usize = 16;

/// The feature level from which on anything is sealed: earlier programs could not read it.
pub(crate) const LEVEL: u64 = 2;

/// The keys that a directory's data is sealed with.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SealedWith {
    /// The key that seals.
    pub newest: KeyId,
    /// Others that something on the disk may still need.
    pub older: Vec<KeyId>,
    /// Something from before the first key may still be in the clear.
    pub clear: bool,
}

/// Seals and opens for one data directory.
pub(crate) struct Sealer {
    newest: KeyId,
    keys: Vec<(KeyId, LessSafeKey)>,
    /// Tables whose rows stay as they are.
    bare: [bool; 256],
    /// The feature level allows it.
    active: AtomicBool,
    note: Mutex<Option<Note>>,
    disk: Arc<dyn Disk>,
}

/// The bytes can't be opened.
fn closed(what: &str) -> EngineError {
    EngineError(format!("cannot decrypt {what}: it is damaged, or was encrypted with another key"))
}

/// Ciphers need a nonce. With this one it may repeat; that of neighbours differs.
fn nonce(place: &[u8]) -> Nonce {
    let mut bytes = [0; NONCE_LEN];
    bytes.iter_mut().zip(place.iter().rev()).for_each(|(to, from)| *to = *from);
    Nonce::assume_unique_for_key(bytes)
}

impl Sealer {
    /// For a directory, if there are keys.
    ///
    /// # Errors
    /// Something in the directory needs a key that is not there.
    pub(crate) fn open(disk: &Arc<dyn Disk>, ring: Option<&Keyring>) -> Result<Option<Arc<Self>>, OpenError> {
        let note = Note::read(disk.as_ref())?;
        if let Some(note) = &note {
            note.check(ring)?;
        }
        let Some(ring) = ring else { return Ok(None) };
        let mut bare = [false; 256];
        Table::ALL.iter().filter(|table| table.is_bare()).for_each(|table| bare[*table as usize] = true);
        Ok(Some(Arc::new(Self {
            newest: ring.newest().id(),
            keys: ring.keys().iter().map(|known| (known.id(), cipher(known))).collect(),
            bare,
            active: AtomicBool::new(false),
            note: Mutex::new(note),
            disk: Arc::clone(disk),
        })))
    }

    fn note(&self) -> MutexGuard<'_, Option<Note>> {
        self.note.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// From now on what is written is sealed. That the directory needs the key is durable before.
    pub(crate) fn activate(&self) -> std::io::Result<()> {
        let mut note = self.note();
        // What was written until now is in the clear.
        let mut next = note.clone().unwrap_or(Note { clear: true, ..Note::default() });
        if next.keys.insert(self.newest) || note.is_none() {
            next.write(self.disk.as_ref())?;
            *note = Some(next);
        }
        self.active.store(true, Ordering::Release);
        Ok(())
    }

    pub(crate) fn is_active(&self) -> bool {
        self.active.load(Ordering::Relaxed)
    }

    /// Whether something is in the clear, or sealed with a key before the newest.
    pub(crate) fn is_behind(&self) -> bool {
        self.is_active() && self.note().as_ref().is_some_and(|note| note.clear || note.keys.len() > 1)
    }

    /// All is sealed with the newest key, and nothing else is on the disk.
    pub(crate) fn caught_up(&self) -> std::io::Result<()> {
        let next = Note { keys: [self.newest].into(), clear: false };
        next.write(self.disk.as_ref())?;
        tracing::info!(key = %self.newest, "all data on this disk is encrypted with the newest cluster key; this node no longer needs older keys");
        *self.note() = Some(next);
        Ok(())
    }

    /// See [`SealedWith`].
    pub(crate) fn view(&self) -> SealedWith {
        let note = self.note();
        let older = note.iter().flat_map(|note| &note.keys).filter(|id| **id != self.newest).copied();
        SealedWith {
            newest: self.newest,
            older: older.collect(),
            clear: !self.is_active() || note.as_ref().is_some_and(|note| note.clear),
        }
    }

    /// Seals bytes that stand at a place; elsewhere they can't be opened.
    fn seal(&self, place: &[u8], clear: &[u8]) -> Vec<u8> {
        // The newest is the first.
        encrypt(self.newest, &self.keys[0].1, place, clear)
    }

    fn unseal(&self, place: &[u8], sealed: &[u8]) -> Result<Vec<u8>, EngineError> {
        let (_, key) = self.keys.iter().find(|(id, _)| is_of(sealed, *id)).ok_or_else(|| closed("a row"))?;
        decrypt(key, place, sealed).ok_or_else(|| closed("a row"))
    }
}

fn cipher(key: &ClusterKey) -> LessSafeKey {
    LessSafeKey::new(UnboundKey::new(&AES_256_GCM_SIV, &key.secret).expect("it has 32 bytes"))
}

fn encrypt(id: KeyId, key: &LessSafeKey, place: &[u8], clear: &[u8]) -> Vec<u8> {
    let mut out = Vec::with_capacity(HEAD + clear.len() + TAG);
    out.push(SEALED);
    out.extend_from_slice(&id.0);
    out.extend_from_slice(clear);
    let tag = key.seal_in_place_separate_tag(nonce(place), Aad::from(place), &mut out[HEAD..]);
    out.extend_from_slice(tag.expect("the input is within the cipher's size limit").as_ref());
    out
}

fn decrypt(key: &LessSafeKey, place: &[u8], encrypted: &[u8]) -> Option<Vec<u8>> {
    let mut bytes = encrypted.get(HEAD..)?.to_vec();
    let len = key.open_in_place(nonce(place), Aad::from(place), &mut bytes).ok()?.len();
    bytes.truncate(len);
    Some(bytes)
}

/// The keys that a data directory needs, by what it says itself; it may be in use.
///
/// # Errors
/// That can't be read.
pub fn keys_needed(dir: &Path) -> Result<Vec<KeyId>, OpenError> {
    Ok(Note::read(&RealDisk::new(dir))?.map(|note| note.keys.into_iter().collect()).unwrap_or_default())
}

/// Whether bytes are sealed with this key.
fn is_of(sealed: &[u8], id: KeyId) -> bool {
    sealed.first() == Some(&SEALED) && sealed.get(1..HEAD) == Some(&id.0[..])
}
