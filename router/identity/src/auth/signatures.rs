//! Remembers which key has signed which token, so that a client that comes back costs a hash and no verification.
//!
//! That is all that is remembered, and it never changes. Whether the key is still trusted, and whether the token has
//! expired or was revoked, is decided anew each time.

use std::sync::{Mutex, MutexGuard, PoisonError};

use aws_lc_rs::digest::{Context, SHA256};

use super::generations::Generations;

/// A SHA-256 hash.
pub(super) type Fingerprint = [u8; 32];

/// The hash of the parts, one after the other.
pub(super) fn fingerprint(parts: &[&[u8]]) -> Fingerprint {
    let mut context = Context::new(&SHA256);
    parts.iter().for_each(|part| context.update(part));
    context.finish().as_ref().try_into().expect("SHA-256 has 32 bytes")
}

/// Good signatures, each as the hash of the key and the whole token. No token can be made from it.
pub(super) struct Signatures(Mutex<Generations<Fingerprint, ()>>);

impl Signatures {
    /// Creates a cache of at most `most` signatures.
    pub(super) fn new(most: usize) -> Self {
        Self(Mutex::new(Generations::new(most)))
    }

    /// Whether the key has signed the token. `verify` decides that, unless it has said yes before.
    pub(super) fn is_good(&self, key: &Fingerprint, token: &str, verify: impl FnOnce() -> bool) -> bool {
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
    fn only_a_good_signature_is_remembered_and_only_for_its_key_and_token() {
        let signatures = Signatures::new(8);
        assert!(!signatures.is_good(&[1; 32], "a", || false));
        assert!(!signatures.is_good(&[1; 32], "a", || false));
        assert!(signatures.is_good(&[1; 32], "a", || true));
        assert!(signatures.is_good(&[1; 32], "a", || panic!("it is verified once")));
        assert!(!signatures.is_good(&[2; 32], "a", || false) && !signatures.is_good(&[1; 32], "b", || false));
    }
}
