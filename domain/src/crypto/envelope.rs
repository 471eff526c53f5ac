//! Stored content: an envelope with fields reserved for encryption, and a salted commitment that survives erasure.

use std::fmt;

use bytes::Bytes;

use crate::base::wire::{CodecError, Reader, Write};
use crate::crypto::hash::{Hash, sha256_all};
use crate::crypto::lanes::BLOCK;
use crate::limits::{MAX_ENVELOPE_BYTES, MAX_NONCE_BYTES};

/// The envelope around content in the log, the state and snapshots. Scheme 0 is plaintext. Other schemes are reserved
/// for ciphers.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Envelope {
    /// The encryption scheme of `bytes`, or 0 for plaintext.
    pub scheme: u8,
    /// The id of the decryption key. `None` for plaintext.
    pub key_id: Option<[u8; 16]>,
    /// The cipher's nonce, at most 24 bytes. Empty for plaintext.
    pub nonce: Bytes,
    pub bytes: Bytes,
}

impl Envelope {
    pub fn clear(bytes: Bytes) -> Self {
        Self { scheme: 0, key_id: None, nonce: Bytes::new(), bytes }
    }

    /// Returns the content if it is plaintext. Returns empty bytes if it is encrypted, since no key is available here.
    pub fn open(&self) -> Bytes {
        if self.scheme == 0 { self.bytes.clone() } else { Bytes::new() }
    }

    pub(crate) fn encoded_len(&self) -> usize {
        match self.scheme {
            0 => 4 + self.bytes.len(),
            _ => 22 + self.nonce.len() + self.bytes.len(),
        }
    }

    pub(crate) fn encode(&self, out: &mut Vec<u8>) {
        out.put_u8(self.scheme);
        if self.scheme != 0 {
            out.put_u8(u8::from(self.key_id.is_some()));
            if let Some(key) = &self.key_id {
                out.put_array(key);
            }
            out.put_blob(&self.nonce);
        }
        out.put_blob(&self.bytes);
    }

    pub(crate) fn decode(reader: &mut Reader<'_>) -> Result<Self, CodecError> {
        Self::decode_bounded(reader, MAX_ENVELOPE_BYTES)
    }

    pub(crate) fn decode_bounded(reader: &mut Reader<'_>, max: usize) -> Result<Self, CodecError> {
        let scheme = reader.u8()?;
        if scheme == 0 {
            return Ok(Self::clear(reader.blob(max)?));
        }
        let key_id = match reader.u8()? {
            0 => None,
            1 => Some(reader.array()?),
            _ => return Err(reader.malformed()),
        };
        Ok(Self { scheme, key_id, nonce: reader.blob(MAX_NONCE_BYTES)?, bytes: reader.blob(max)? })
    }
}

/// 32 random bytes that the proposer generates. The salt is destroyed with the content, so that erased content cannot
/// be guessed from its commitment.
#[derive(Clone, Copy, PartialEq, Eq, Default)]
pub struct Salt(pub [u8; 32]);

impl Salt {
    /// HMAC-SHA256 of the content under this salt.
    pub fn commit(&self, content: &[u8]) -> Commitment {
        let mut one = Vec::with_capacity(1);
        commit_all(std::iter::once((self, content)), &mut one);
        one[0]
    }

    /// Derives the salt for an additional entry that a command creates. The derived salt does not reveal this one.
    pub(crate) fn derive(&self) -> Self {
        Self(self.commit(b"hansard entry besides").0)
    }

    /// Returns the HMAC key block: the salt XORed with `pad`.
    fn padded(&self, pad: u8) -> [u8; BLOCK] {
        let mut block = [pad; BLOCK];
        block.iter_mut().zip(self.0).for_each(|(byte, salt)| *byte ^= salt);
        block
    }
}

/// Computes the commitments for pairs of salt and content in bulk, and appends them to `into`.
pub(crate) fn commit_all<'a>(all: impl Iterator<Item = (&'a Salt, &'a [u8])> + Clone, into: &mut Vec<Commitment>) {
    let (mut inner, mut outer) = (Vec::new(), Vec::new());
    let put_inner = |(salt, content): (&Salt, &[u8]), out: &mut Vec<u8>| {
        out.extend_from_slice(&salt.padded(0x36));
        out.extend_from_slice(content);
    };
    sha256_all(all.clone(), put_inner, &mut inner);
    let put_outer = |((salt, _), inner): ((&Salt, _), &Hash), out: &mut Vec<u8>| {
        out.extend_from_slice(&salt.padded(0x5c));
        out.extend_from_slice(inner);
    };
    sha256_all(all.zip(&inner), put_outer, &mut outer);
    into.extend(outer.into_iter().map(Commitment));
}

impl fmt::Debug for Salt {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Salt(..)")
    }
}

/// A salted hash with which the audit log proves content without containing it.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Hash)]
pub struct Commitment(pub [u8; 32]);

/// An entry's stored content, or the commitment that remains after erasure.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Body {
    Kept {
        salt: Salt,
        content: Envelope,
    },
    /// The content and the salt were erased. Only the commitment remains.
    Erased(Commitment),
}

impl Body {
    /// Returns the commitment, recomputing it if the salt and content are stored.
    pub fn commitment(&self) -> Commitment {
        match self {
            Self::Kept { salt, content } => salt.commit(&content.bytes),
            Self::Erased(commitment) => *commitment,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use hmac::{Hmac, KeyInit, Mac};
    use proptest::prelude::*;
    use sha2::Sha256;

    #[test]
    fn commitment_is_hmac_sha256() {
        // RFC 4231, test case 1. Its 20-byte key is padded with zeros, as HMAC does.
        let mut key = [0; 32];
        key[..20].fill(0x0b);
        let expected = "b0344c61d8db38535ca8afceaf0bf12b881dc200c9833da726e9376c2e32cff7";
        let found: String = Salt(key).commit(b"Hi There").0.iter().map(|b| format!("{b:02x}")).collect();
        assert_eq!(found, expected);
    }

    proptest! {
        #[test]
        fn bulk_commitments_match_hmac(all in prop::collection::vec((any::<[u8; 32]>(), prop::collection::vec(any::<u8>(), 0..400)), 0..20)) {
            let (salts, contents): (Vec<_>, Vec<_>) = all.iter().map(|(salt, content)| (Salt(*salt), &content[..])).unzip();
            let mut commitments = Vec::new();
            commit_all(salts.iter().zip(contents), &mut commitments);
            let hmac = |(salt, content): &([u8; 32], Vec<u8>)| {
                let mut mac = Hmac::<Sha256>::new_from_slice(salt).unwrap();
                mac.update(content);
                Commitment(mac.finalize().into_bytes().into())
            };
            prop_assert_eq!(commitments, all.iter().map(hmac).collect::<Vec<_>>());
        }

        #[test]
        fn envelopes_round_trip(scheme: u8, key: Option<[u8; 16]>, nonce in prop::collection::vec(any::<u8>(), 0..=24), bytes: Vec<u8>) {
            let envelope = match scheme {
                0 => Envelope::clear(bytes.into()),
                _ => Envelope { scheme, key_id: key, nonce: nonce.into(), bytes: bytes.into() },
            };
            let mut out = Vec::new();
            envelope.encode(&mut out);
            let mut reader = Reader::new(&out, "envelope");
            prop_assert_eq!(Envelope::decode(&mut reader), Ok(envelope));
            prop_assert_eq!(reader.end(), Ok(()));
        }
    }
}
