//! Encryption at rest. Data is encrypted on its way to the disk and decrypted on its way back, so callers of the tables
//! and the log never see keys or ciphertext. Without a cluster key, nothing is encrypted.
//!
//! * **An entry's content** has its own key, derived from its salt. The salts are stored separately, encrypted with the
//!   cluster key, in rows that are too small for blob files ([`rows`]). Such a row leaves the disk completely when its
//!   range is compacted. Erasing content rewrites that row without the content's salt.
//! * **All other rows** and the payloads of **log entries** are encrypted directly with the cluster key. Rows that hold
//!   only ids and numbers are not encrypted.
//!
//! Encryption is deterministic (AES-256-GCM-SIV), so it needs no randomness. Snapshots are decrypted for sending over
//! mutual TLS, and the receiver encrypts them again.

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

/// The first byte of encrypted data, which the key id follows. Unencrypted rows begin with a version, which never gets
/// this high.
const SEALED: u8 = 0xf1;
/// The size of the marker byte and the key id.
const HEAD: usize = 1 + 4;
const TAG: usize = 16;

/// The feature level from which data is encrypted. Older releases cannot read encrypted data.
pub(crate) const LEVEL: u64 = 2;

/// Describes which keys a directory's data is encrypted with.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SealedWith {
    /// The key that encrypts new data.
    pub newest: KeyId,
    /// Older keys that some data on the disk may still need.
    pub older: Vec<KeyId>,
    /// Whether data from before the first key may still be unencrypted.
    pub clear: bool,
}

/// Encrypts and decrypts the data of one directory.
pub(crate) struct Sealer {
    newest: KeyId,
    keys: Vec<(KeyId, LessSafeKey)>,
    /// For each table number, whether its rows are stored without encryption.
    bare: [bool; 256],
    /// Whether new data is encrypted, which requires feature level [`LEVEL`].
    active: AtomicBool,
    note: Mutex<Option<Note>>,
    disk: Arc<dyn Disk>,
}

/// Builds the error for data that cannot be decrypted.
fn closed(what: &str) -> EngineError {
    EngineError(format!("cannot decrypt {what}: it is damaged, or was encrypted with another key"))
}

/// Derives a nonce from the last bytes of the associated data, so that neighbouring rows get different nonces.
/// AES-GCM-SIV tolerates a repeated nonce.
fn nonce(place: &[u8]) -> Nonce {
    let mut bytes = [0; NONCE_LEN];
    bytes.iter_mut().zip(place.iter().rev()).for_each(|(to, from)| *to = *from);
    Nonce::assume_unique_for_key(bytes)
}

impl Sealer {
    /// Creates the encryptor for a directory, or returns `None` if there are no keys.
    ///
    /// # Errors
    /// Fails if data in the directory needs a key that is missing.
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

    /// Starts encrypting new data. First durably records that the directory needs the newest key.
    pub(crate) fn activate(&self) -> std::io::Result<()> {
        let mut note = self.note();
        // Without a key list, all data written so far is unencrypted.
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

    /// Returns whether some data is unencrypted, or encrypted with an older key.
    pub(crate) fn is_behind(&self) -> bool {
        self.is_active() && self.note().as_ref().is_some_and(|note| note.clear || note.keys.len() > 1)
    }

    /// Records that all data is encrypted with the newest key, and that no older copy remains on the disk.
    pub(crate) fn caught_up(&self) -> std::io::Result<()> {
        let next = Note { keys: [self.newest].into(), clear: false };
        next.write(self.disk.as_ref())?;
        tracing::info!(key = %self.newest, "all data on this disk is encrypted with the newest cluster key; this node no longer needs older keys");
        *self.note() = Some(next);
        Ok(())
    }

    /// See [`EncryptionStatus`].
    pub(crate) fn view(&self) -> SealedWith {
        let note = self.note();
        let older = note.iter().flat_map(|note| &note.keys).filter(|id| **id != self.newest).copied();
        SealedWith {
            newest: self.newest,
            older: older.collect(),
            clear: !self.is_active() || note.as_ref().is_some_and(|note| note.clear),
        }
    }

    /// Encrypts with the newest key. The associated data `aad` identifies where the result is stored, so that it cannot
    /// be decrypted elsewhere.
    fn seal(&self, place: &[u8], clear: &[u8]) -> Vec<u8> {
        // The first key is the newest.
        encrypt(self.newest, &self.keys[0].1, place, clear)
    }

    fn unseal(&self, place: &[u8], sealed: &[u8]) -> Result<Vec<u8>, EngineError> {
        let (_, key) = self.keys.iter().find(|(id, _)| is_of(sealed, *id)).ok_or_else(|| closed("a row"))?;
        decrypt(key, place, sealed).ok_or_else(|| closed("a row"))
    }
}

fn cipher(key: &ClusterKey) -> LessSafeKey {
    LessSafeKey::new(UnboundKey::new(&AES_256_GCM_SIV, &key.secret).expect("a key has 32 bytes"))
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

/// Returns the ids of the keys that a data directory needs, according to its `SEALED` file. The directory may be in
/// use.
///
/// # Errors
/// Fails if that file cannot be read.
pub fn keys_needed(dir: &Path) -> Result<Vec<KeyId>, OpenError> {
    Ok(Note::read(&RealDisk::new(dir))?.map(|note| note.keys.into_iter().collect()).unwrap_or_default())
}

/// Returns whether the bytes are encrypted with the key `id`.
fn is_of(sealed: &[u8], id: KeyId) -> bool {
    sealed.first() == Some(&SEALED) && sealed.get(1..HEAD) == Some(&id.0[..])
}
