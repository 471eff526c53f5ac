//! Bearer secrets, written as `hansard_` and base64url. The cluster keeps only their hashes.

use aws_lc_rs::digest::{Context, SHA256};
use aws_lc_rs::signature::{ED25519, Ed25519KeyPair, KeyPair, UnparsedPublicKey};
use data_encoding::BASE64URL_NOPAD;
use hansard_domain::CredentialId;
use hansard_domain::meta::identity::id_of_hash;
use hansard_runtime::Entropy;

/// The prefix of every secret, which makes a leaked secret recognisable.
const PREFIX: &str = "hansard_";
/// The size of a page token's signature.
const SIGNATURE_BYTES: usize = 64;
/// The size of a page token's signed part: the credential's id and the token's expiry.
const SIGNED_BYTES: usize = 16 + 8;

/// A bearer secret. `Debug` hides it; only [`Secret::text`] reveals it.
#[derive(Clone, PartialEq, Eq)]
pub struct Secret([u8; 32]);

impl std::fmt::Debug for Secret {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Secret(..)")
    }
}

impl Secret {
    pub fn generate(entropy: &dyn Entropy) -> Self {
        let mut bytes = [0; 32];
        entropy.fill(&mut bytes);
        Self(bytes)
    }

    /// Parses the output of [`Secret::text`].
    pub fn parse(text: &str) -> Option<Self> {
        decode(text)?.try_into().ok().map(Self)
    }

    /// Encodes the secret as text, which must be given only to its holder.
    pub fn text(&self) -> String {
        encode(&self.0)
    }

    /// Returns the hash that the server stores.
    pub fn hash(&self) -> [u8; 32] {
        sha256(&[&self.0])
    }

    pub fn id(&self) -> CredentialId {
        id_of_hash(&self.hash())
    }

    /// The public key that verifies page tokens. It cannot be used to create them.
    pub(crate) fn page_key(&self) -> [u8; 32] {
        let key = self.signing_key();
        key.public_key().as_ref().try_into().expect("Ed25519 keys have 32 bytes")
    }

    /// Signs a token that a web page uses instead of the secret until `expires_s` (Unix seconds). Issuing it needs no
    /// write.
    pub fn page_token(&self, expires_s: i64) -> String {
        let mut token = self.id().as_bytes().to_vec();
        token.extend_from_slice(&expires_s.to_be_bytes());
        let signature = self.signing_key().sign(&token);
        token.extend_from_slice(signature.as_ref());
        encode(&token)
    }

    fn signing_key(&self) -> Ed25519KeyPair {
        let seed = sha256(&[b"hansard page key", &self.0]);
        Ed25519KeyPair::from_seed_unchecked(&seed).expect("any 32 bytes are a seed")
    }
}

/// A short-lived token that the web client uses instead of its session's secret. It has not been verified yet.
#[derive(Clone, PartialEq, Eq)]
pub struct PageToken {
    bytes: [u8; SIGNED_BYTES + SIGNATURE_BYTES],
}

impl PageToken {
    /// Parses the output of [`Secret::page_token`].
    pub fn parse(text: &str) -> Option<Self> {
        decode(text)?.try_into().ok().map(|bytes| Self { bytes })
    }

    /// Returns the id of the credential from which the token was derived.
    pub fn id(&self) -> CredentialId {
        CredentialId::from_bytes(*self.bytes.first_chunk().expect("a token begins with an id"))
    }

    /// Returns the token's expiry, in Unix seconds.
    pub fn expires_s(&self) -> i64 {
        i64::from_be_bytes(self.bytes[16..SIGNED_BYTES].try_into().expect("8 bytes"))
    }

    pub(crate) fn is_signed_by(&self, page_key: &[u8]) -> bool {
        let (signed, signature) = self.bytes.split_at(SIGNED_BYTES);
        UnparsedPublicKey::new(&ED25519, page_key).verify(signed, signature).is_ok()
    }
}

fn encode(bytes: &[u8]) -> String {
    format!("{PREFIX}{}", BASE64URL_NOPAD.encode(bytes))
}

fn decode(text: &str) -> Option<Vec<u8>> {
    BASE64URL_NOPAD.decode(text.strip_prefix(PREFIX)?.as_bytes()).ok()
}

/// Returns the SHA-256 hash of the concatenated parts.
pub fn sha256(parts: &[&[u8]]) -> [u8; 32] {
    let mut hash = Context::new(&SHA256);
    parts.iter().for_each(|part| hash.update(part));
    hash.finish().as_ref().try_into().expect("SHA-256 has 32 bytes")
}

#[cfg(test)]
mod tests {
    use super::*;

    // Promise secrets-stay-secret: Only a browser's session can create its page token, and the audit log contains no
    // secret or password.
    #[test]
    fn browser_access_token_verifies_only_with_its_session_key() {
        let (own, other) = (Secret([1; 32]), Secret([2; 32]));
        assert_eq!(Secret::parse(&own.text()), Some(own.clone()));
        let text = own.page_token(1_800_000_000);
        assert_eq!(Secret::parse(&text), None);
        let token = PageToken::parse(&text).unwrap();
        assert_eq!((token.id(), token.expires_s()), (own.id(), 1_800_000_000));
        assert!(token.is_signed_by(&own.page_key()) && !token.is_signed_by(&other.page_key()));
        let mut longer = token;
        longer.bytes[20] += 1;
        assert!(!longer.is_signed_by(&own.page_key()));
        assert!(!format!("{own:?}").contains('1'));
    }
}
