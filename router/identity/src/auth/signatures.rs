//! Caches which key signed which token, so that a returning client costs a hash instead of a signature verification.
//!
//! Only this fact is cached, and it never changes. Whether the key is still trusted, and whether the token has expired
//! or was revoked, is checked every time.

use std::sync::{Mutex, MutexGuard, PoisonError};

use aws_lc_rs::digest::{Context, SHA256};

use super::generations::Generations;

/// A SHA-256 hash.
pub(super) type Fingerprint = [u8; 32];

pub(super) fn fingerprint(parts: &[&[u8]]) -> Fingerprint {
    let mut context = Context::new(&SHA256);
    parts.iter().for_each(|part| context.update(part));
    context.finish().as_ref().try_into().expect("SHA-256 has 32 bytes")
}

/// A cache of valid signatures, each stored as the hash of the key and the whole token. No token can be recovered from
/// the cache.
pub(super) struct Signatures(Mutex<Generations<Fingerprint, ()>>);

impl Signatures {
    pub(super) fn new(capacity: usize) -> Self {
        Self(Mutex::new(Generations::new(capacity)))
    }

    /// Returns whether the key signed the token. Calls `verify`, unless an earlier success is cached.
    pub(super) fn is_valid(&self, key: &Fingerprint, token: &str, verify: impl FnOnce() -> bool) -> bool {
        let both = fingerprint(&[key, token.as_bytes()]);
        if self.lock().get(&both).is_some() {
            return true;
        }
        let good = verify();
        if good {
            self.lock().put(both, ());
        }
        good
    }

    fn lock(&self) -> MutexGuard<'_, Generations<Fingerprint, ()>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_valid_signatures_are_cached_per_key_and_token() {
        let signatures = Signatures::new(8);
        assert!(!signatures.is_valid(&[1; 32], "a", || false));
        assert!(!signatures.is_valid(&[1; 32], "a", || false));
        assert!(signatures.is_valid(&[1; 32], "a", || true));
        assert!(signatures.is_valid(&[1; 32], "a", || panic!("a cached signature must not be verified again")));
        assert!(!signatures.is_valid(&[2; 32], "a", || false) && !signatures.is_valid(&[1; 32], "b", || false));
    }
}
