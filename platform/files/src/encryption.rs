//! Encrypts objects as a salt followed by AES-256-GCM segments. Each segment's nonce holds its number and whether it is
//! the last. So any segment can be decrypted independently, and modified, truncated or reordered data is detected.

use aws_lc_rs::aead::{AES_256_GCM, Aad, LessSafeKey, NONCE_LEN, Nonce, UnboundKey};
use aws_lc_rs::{hkdf, rand};
use bytes::Bytes;

use crate::error::FilesError;
use crate::ticket::Ticket;

/// The plaintext size of a full segment.
pub(crate) const SEGMENT_BYTES: usize = 64 << 10;
/// The stored size of a full segment.
pub(crate) const ENCRYPTED_SEGMENT_BYTES: usize = SEGMENT_BYTES + TAG_BYTES;
/// The size of the salt that precedes the first segment.
pub(crate) const SALT_BYTES: usize = 16;
const TAG_BYTES: usize = 16;

/// Returns the size of the object that stores `plain` bytes of plaintext. `plain` must be at least 1.
pub(crate) const fn object_bytes(plain: u64) -> u64 {
    SALT_BYTES as u64 + plain + plain.div_ceil(SEGMENT_BYTES as u64) * TAG_BYTES as u64
}

/// The inverse of [`object_bytes`]. Returns `None` if no valid object has this size.
pub(crate) fn plain_bytes(object: u64) -> Option<u64> {
    let body = object.checked_sub(SALT_BYTES as u64)?;
    let plain = body.checked_sub(body.div_ceil(ENCRYPTED_SEGMENT_BYTES as u64) * TAG_BYTES as u64)?;
    (plain > 0 && object_bytes(plain) == object).then_some(plain)
}

/// Decrypts the segments of one object.
pub(crate) struct Decryptor(LessSafeKey);

impl Decryptor {
    /// Derives the key for the object called `object_name` within the ticket's file. The key decrypts no other object.
    pub(crate) fn new(ticket: &Ticket, object_name: &str, salt: &[u8]) -> Self {
        let info = [ticket.id.as_slice(), object_name.as_bytes()];
        let secret = hkdf::Salt::new(hkdf::HKDF_SHA256, salt).extract(&ticket.key);
        let key = secret.expand(&info, &AES_256_GCM).map(UnboundKey::from);
        Self(LessSafeKey::new(key.expect("a key is short enough for any hash")))
    }

    /// Decrypts a segment, and appends the plaintext to `out`.
    pub(crate) fn decrypt(
        &self,
        number: u64,
        last: bool,
        ciphertext: &mut [u8],
        out: &mut Vec<u8>,
    ) -> Result<(), FilesError> {
        let plaintext = self.0.open_in_place(nonce(number, last), Aad::empty(), ciphertext);
        out.extend_from_slice(plaintext.map_err(|_| FilesError::Damaged)?);
        Ok(())
    }
}

/// Encrypts one object incrementally.
pub(crate) struct Encryptor {
    key: LessSafeKey,
    out: Vec<u8>,
    /// The offset in `out` of the current segment, which is not encrypted yet.
    segment_start: usize,
    number: u64,
    plain_len: usize,
}

impl Encryptor {
    pub(crate) fn new(ticket: &Ticket, object_name: &str) -> Self {
        let mut salt = [0; SALT_BYTES];
        rand::fill(&mut salt).expect("the system RNG works");
        let Decryptor(key) = Decryptor::new(ticket, object_name, &salt);
        Self { key, out: salt.to_vec(), segment_start: SALT_BYTES, number: 0, plain_len: 0 }
    }

    pub(crate) fn plain_len(&self) -> usize {
        self.plain_len
    }

    pub(crate) fn push(&mut self, mut bytes: &[u8]) {
        self.plain_len += bytes.len();
        while !bytes.is_empty() {
            if self.out.len() - self.segment_start == SEGMENT_BYTES {
                self.encrypt_segment(false);
            }
            let room = SEGMENT_BYTES - (self.out.len() - self.segment_start);
            let (now, later) = bytes.split_at(room.min(bytes.len()));
            self.out.extend_from_slice(now);
            bytes = later;
        }
    }

    pub(crate) fn finish(mut self) -> Bytes {
        self.encrypt_segment(true);
        self.out.into()
    }

    fn encrypt_segment(&mut self, last: bool) {
        let segment = &mut self.out[self.segment_start..];
        let tag = self.key.seal_in_place_separate_tag(nonce(self.number, last), Aad::empty(), segment);
        self.out.extend_from_slice(tag.expect("a segment is short enough").as_ref());
        (self.segment_start, self.number) = (self.out.len(), self.number + 1);
    }
}

fn nonce(number: u64, last: bool) -> Nonce {
    let mut bytes = [0; NONCE_LEN];
    bytes[..8].copy_from_slice(&number.to_be_bytes());
    bytes[8] = u8::from(last);
    Nonce::assume_unique_for_key(bytes)
}

/// Encrypts a small object in one call.
pub(crate) fn encrypt(ticket: &Ticket, object_name: &str, bytes: &[u8]) -> Bytes {
    let mut encryptor = Encryptor::new(ticket, object_name);
    encryptor.push(bytes);
    encryptor.finish()
}

pub(crate) fn decrypt(ticket: &Ticket, object_name: &str, object: &[u8]) -> Result<Vec<u8>, FilesError> {
    let (salt, body) = object.split_at_checked(SALT_BYTES).ok_or(FilesError::Damaged)?;
    let decryptor = Decryptor::new(ticket, object_name, salt);
    let (mut out, mut body) = (Vec::with_capacity(body.len()), body.to_vec());
    let last = body.len().div_ceil(ENCRYPTED_SEGMENT_BYTES).checked_sub(1).ok_or(FilesError::Damaged)?;
    for (at, segment) in body.chunks_mut(ENCRYPTED_SEGMENT_BYTES).enumerate() {
        decryptor.decrypt(at as u64, at == last, segment, &mut out)?;
    }
    Ok(out)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn encryption_round_trips_with_predictable_size() {
        let ticket = Ticket::generate();
        for size in [1, SEGMENT_BYTES - 1, SEGMENT_BYTES, SEGMENT_BYTES + 1, 3 * SEGMENT_BYTES] {
            let plain: Vec<u8> = (0..size).map(|at| (at / 7) as u8).collect();
            let mut encryptor = Encryptor::new(&ticket, "0");
            plain.chunks(50_000).for_each(|chunk| encryptor.push(chunk));
            assert_eq!(encryptor.plain_len(), size);
            let object = encryptor.finish();
            assert_eq!(
                (object_bytes(size as u64), plain_bytes(object.len() as u64)),
                (object.len() as u64, Some(size as u64))
            );
            assert!(decrypt(&ticket, "0", &object).unwrap() == plain);
        }
        assert_eq!(
            [0, 16, 32, SALT_BYTES + ENCRYPTED_SEGMENT_BYTES + 3].map(|size| plain_bytes(size as u64)),
            [None; 4]
        );
    }

    // Promise files-stay-intact: Data that was modified, truncated or reordered in the store is detected.
    #[test]
    fn modified_truncated_and_swapped_segments_are_rejected() {
        let ticket = Ticket::generate();
        let object = encrypt(&ticket, "0", &vec![7; 3 * SEGMENT_BYTES]);
        let refused = |object: &[u8]| assert!(matches!(decrypt(&ticket, "0", object), Err(FilesError::Damaged)));
        for at in [0, SALT_BYTES, SALT_BYTES + ENCRYPTED_SEGMENT_BYTES + 5, object.len() - 1] {
            let mut changed = object.to_vec();
            changed[at] ^= 1;
            refused(&changed);
        }
        for len in [
            0,
            SALT_BYTES,
            SALT_BYTES + ENCRYPTED_SEGMENT_BYTES,
            SALT_BYTES + 2 * ENCRYPTED_SEGMENT_BYTES,
            object.len() - 1,
        ] {
            refused(&object[..len]);
        }
        let (one, two) = (
            SALT_BYTES..SALT_BYTES + ENCRYPTED_SEGMENT_BYTES,
            SALT_BYTES + ENCRYPTED_SEGMENT_BYTES..SALT_BYTES + 2 * ENCRYPTED_SEGMENT_BYTES,
        );
        refused(&[&object[..SALT_BYTES], &object[two.clone()], &object[one], &object[two.end..]].concat());
        assert!(decrypt(&ticket, "1", &object).is_err(), "the key is bound to the object name");
        assert!(decrypt(&Ticket { key: [0; 32], ..ticket }, "0", &object).is_err());
    }
}
