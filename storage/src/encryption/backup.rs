//! Envelope encryption for backups. Each backup has a random key, which a node wraps with the cluster key. A backup job
//! therefore never holds the cluster key, and cannot read earlier backups.

use super::{ClusterKey, HEAD, KEY_BYTES, KeyId, Keyring, TAG, cipher, decrypt, encrypt, is_encrypted_with};

/// The associated data of a wrapped key, which distinguishes it from rows and log entries.
const CONTEXT: &[u8] = b"hansard-backup-key";

const WRAPPED_BYTES: usize = HEAD + KEY_BYTES + TAG;

/// The key of one backup.
#[derive(Clone, Debug)]
pub struct BackupKey {
    key: ClusterKey,
    wrapped: [u8; WRAPPED_BYTES],
}

impl BackupKey {
    /// Wraps a random secret with the newest cluster key.
    pub fn wrap(ring: &Keyring, secret: &[u8; KEY_BYTES]) -> Vec<u8> {
        encrypt(ring.newest().id(), &cipher(ring.newest()), CONTEXT, secret)
    }

    /// Combines a secret with its wrapped form. Returns `None` if either has the wrong length.
    pub fn from_parts(secret: &[u8], wrapped: &[u8]) -> Option<Self> {
        Some(Self { key: ClusterKey::new(secret.try_into().ok()?), wrapped: wrapped.try_into().ok()? })
    }

    /// Returns the id of the cluster key that is needed to decrypt the backup.
    pub fn cluster_key(&self) -> KeyId {
        KeyId(std::array::from_fn(|at| self.wrapped[1 + at]))
    }

    /// Returns the wrapped key followed by the ciphertext, which can be decrypted only under the same object name.
    pub fn encrypt(&self, name: &str, plaintext: &[u8]) -> Vec<u8> {
        let encrypted = encrypt(self.key.id(), &cipher(&self.key), name.as_bytes(), plaintext);
        [&self.wrapped[..], &encrypted[..]].concat()
    }

    /// Reverses [`encrypt`](Self::encrypt). Returns `None` if the cluster key is missing or the object was changed.
    pub fn decrypt(ring: &Keyring, name: &str, object: &[u8]) -> Option<Vec<u8>> {
        let (wrapped, encrypted) = object.split_at_checked(WRAPPED_BYTES)?;
        let cluster_key = ring.keys().iter().find(|key| is_encrypted_with(wrapped, key.id()))?;
        let key = ClusterKey::new(decrypt(&cipher(cluster_key), CONTEXT, wrapped)?.try_into().ok()?);
        decrypt(&cipher(&key), name.as_bytes(), encrypted).filter(|_| is_encrypted_with(encrypted, key.id()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn decryption_requires_unchanged_object_and_its_cluster_key() {
        let ring = Keyring::new(ClusterKey::new([7; 32]));
        let key = BackupKey::from_parts(&[9; 32], &BackupKey::wrap(&ring, &[9; 32])).unwrap();
        assert_eq!(key.cluster_key(), ring.newest().id());
        let object = key.encrypt("rows", b"text");
        let rotated = ring.with(ClusterKey::new([8; 32])).unwrap();
        assert_eq!(BackupKey::decrypt(&rotated, "rows", &object).unwrap(), b"text");
        assert_eq!(BackupKey::decrypt(&rotated, "log", &object), None);
        assert_eq!(BackupKey::decrypt(&Keyring::new(ClusterKey::new([8; 32])), "rows", &object), None);
        for at in 0..object.len() {
            let mut changed = object.clone();
            changed[at] ^= 1;
            assert_eq!(BackupKey::decrypt(&rotated, "rows", &changed), None);
            assert_eq!(BackupKey::decrypt(&rotated, "rows", &object[..at]), None);
        }
    }
}
