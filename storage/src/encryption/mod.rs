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
mod key_list;
mod keys;
mod reencrypt;
mod rows;
#[cfg(test)]
mod tests;

use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard};

use aws_lc_rs::aead::{AES_256_GCM_SIV, Aad, LessSafeKey, NONCE_LEN, Nonce, UnboundKey};
use hansard_domain::Table;

pub use backup::BackupKey;
pub(crate) use entries::{decrypt_entry, encrypt_entry, reencrypt_entry};
pub(crate) use key_list::FILE;
use key_list::KeyList;
pub use keys::{ClusterKey, KEY_BYTES, KeyError, KeyFile, KeyId, KeySource, Keyring};
pub(crate) use reencrypt::Reencryptor;
pub(crate) use rows::{decrypt_value, is_encrypted_block};

use crate::disk::{Disk, RealDisk};
use crate::engine::EngineError;
use crate::error::OpenError;
use crate::locked;

/// The first byte of encrypted data, which the key id follows. Unencrypted rows begin with a version, which never gets
/// this high.
const ENCRYPTED_MARKER: u8 = 0xf1;
/// The size of the marker byte and the key id.
const HEAD: usize = 1 + 4;
const TAG: usize = 16;

/// The feature level from which data is encrypted. Older releases cannot read encrypted data.
pub(crate) const LEVEL: u64 = 2;

/// Describes which keys a directory's data is encrypted with.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct EncryptionStatus {
    /// The key that encrypts new data.
    pub newest: KeyId,
    /// Older keys that some data on the disk may still need.
    pub older: Vec<KeyId>,
    /// Whether data from before the first key may still be unencrypted.
    pub has_plaintext: bool,
}

/// Encrypts and decrypts the data of one directory.
pub(crate) struct Encryptor {
    newest: KeyId,
    keys: Vec<(KeyId, LessSafeKey)>,
    /// For each table number, whether its rows are stored without encryption.
    unencrypted_tables: [bool; 256],
    /// Whether new data is encrypted, which requires feature level [`LEVEL`].
    active: AtomicBool,
    key_list: Mutex<Option<KeyList>>,
    disk: Arc<dyn Disk>,
}

fn decryption_error(what: &str) -> EngineError {
    EngineError(format!("cannot decrypt {what}: it is damaged, or was encrypted with another key"))
}

/// Derives a nonce from the last bytes of the associated data, so that neighbouring rows get different nonces.
/// AES-GCM-SIV tolerates a repeated nonce.
fn nonce(aad: &[u8]) -> Nonce {
    let mut bytes = [0; NONCE_LEN];
    bytes.iter_mut().zip(aad.iter().rev()).for_each(|(to, from)| *to = *from);
    Nonce::assume_unique_for_key(bytes)
}

impl Encryptor {
    /// Creates the encryptor for a directory, or returns `None` if there are no keys.
    ///
    /// # Errors
    /// Fails if data in the directory needs a key that is missing.
    pub(crate) fn open(disk: &Arc<dyn Disk>, ring: Option<&Keyring>) -> Result<Option<Arc<Self>>, OpenError> {
        let key_list = KeyList::read(disk.as_ref())?;
        if let Some(key_list) = &key_list {
            key_list.check(ring)?;
        }
        let Some(ring) = ring else { return Ok(None) };
        let mut unencrypted_tables = [false; 256];
        Table::ALL
            .iter()
            .filter(|table| table.is_metadata_only())
            .for_each(|table| unencrypted_tables[*table as usize] = true);
        Ok(Some(Arc::new(Self {
            newest: ring.newest().id(),
            keys: ring.keys().iter().map(|known| (known.id(), cipher(known))).collect(),
            unencrypted_tables,
            active: AtomicBool::new(false),
            key_list: Mutex::new(key_list),
            disk: Arc::clone(disk),
        })))
    }

    fn key_list(&self) -> MutexGuard<'_, Option<KeyList>> {
        locked(&self.key_list)
    }

    /// Starts encrypting new data. First durably records that the directory needs the newest key.
    pub(crate) fn activate(&self) -> std::io::Result<()> {
        let mut key_list = self.key_list();
        // Without a key list, all data written so far is unencrypted.
        let mut next = key_list.clone().unwrap_or(KeyList { has_plaintext: true, ..KeyList::default() });
        if next.keys.insert(self.newest) || key_list.is_none() {
            next.write(self.disk.as_ref())?;
            *key_list = Some(next);
        }
        self.active.store(true, Ordering::Release);
        Ok(())
    }

    pub(crate) fn is_active(&self) -> bool {
        self.active.load(Ordering::Relaxed)
    }

    /// Returns whether some data is unencrypted, or encrypted with an older key.
    pub(crate) fn needs_reencryption(&self) -> bool {
        self.is_active()
            && self.key_list().as_ref().is_some_and(|key_list| key_list.has_plaintext || key_list.keys.len() > 1)
    }

    /// Records that all data is encrypted with the newest key, and that no older copy remains on the disk.
    pub(crate) fn finish_reencryption(&self) -> std::io::Result<()> {
        let next = KeyList { keys: [self.newest].into(), has_plaintext: false };
        next.write(self.disk.as_ref())?;
        tracing::info!(key = %self.newest, "all data on this disk is encrypted with the newest cluster key; this node no longer needs older keys");
        *self.key_list() = Some(next);
        Ok(())
    }

    pub(crate) fn status(&self) -> EncryptionStatus {
        let key_list = self.key_list();
        let older = key_list.iter().flat_map(|key_list| &key_list.keys).filter(|id| **id != self.newest).copied();
        EncryptionStatus {
            newest: self.newest,
            older: older.collect(),
            has_plaintext: !self.is_active() || key_list.as_ref().is_some_and(|key_list| key_list.has_plaintext),
        }
    }

    /// Encrypts with the newest key. The associated data `aad` identifies where the result is stored, so that it cannot
    /// be decrypted elsewhere.
    fn encrypt(&self, aad: &[u8], plaintext: &[u8]) -> Vec<u8> {
        // The first key is the newest.
        encrypt(self.newest, &self.keys[0].1, aad, plaintext)
    }

    fn decrypt(&self, aad: &[u8], encrypted: &[u8]) -> Result<Vec<u8>, EngineError> {
        let (_, key) = self
            .keys
            .iter()
            .find(|(id, _)| is_encrypted_with(encrypted, *id))
            .ok_or_else(|| decryption_error("a row"))?;
        decrypt(key, aad, encrypted).ok_or_else(|| decryption_error("a row"))
    }
}

fn cipher(key: &ClusterKey) -> LessSafeKey {
    LessSafeKey::new(UnboundKey::new(&AES_256_GCM_SIV, &key.secret).expect("a key has 32 bytes"))
}

fn encrypt(id: KeyId, key: &LessSafeKey, aad: &[u8], plaintext: &[u8]) -> Vec<u8> {
    let mut out = Vec::with_capacity(HEAD + plaintext.len() + TAG);
    out.push(ENCRYPTED_MARKER);
    out.extend_from_slice(&id.0);
    out.extend_from_slice(plaintext);
    let tag = key.seal_in_place_separate_tag(nonce(aad), Aad::from(aad), &mut out[HEAD..]);
    out.extend_from_slice(tag.expect("the input is within the cipher's size limit").as_ref());
    out
}

fn decrypt(key: &LessSafeKey, aad: &[u8], encrypted: &[u8]) -> Option<Vec<u8>> {
    let mut bytes = encrypted.get(HEAD..)?.to_vec();
    let len = key.open_in_place(nonce(aad), Aad::from(aad), &mut bytes).ok()?.len();
    bytes.truncate(len);
    Some(bytes)
}

/// Returns the ids of the keys that a data directory needs, according to its `SEALED` file. The directory may be in
/// use.
pub fn keys_needed(dir: &Path) -> Result<Vec<KeyId>, OpenError> {
    Ok(KeyList::read(&RealDisk::new(dir))?.map(|key_list| key_list.keys.into_iter().collect()).unwrap_or_default())
}

fn is_encrypted_with(encrypted: &[u8], id: KeyId) -> bool {
    encrypted.first() == Some(&ENCRYPTED_MARKER) && encrypted.get(1..HEAD) == Some(&id.0[..])
}
