//! Parses a provider's JSON Web Key Set, and selects the key with which to verify a token.

use data_encoding::BASE64URL_NOPAD;
use hansard_runtime::text;
use jsonwebtoken::jwk::{AlgorithmParameters, EllipticCurve, Jwk, KeyOperations, PublicKeyUse};
use jsonwebtoken::{Algorithm, DecodingKey};
use serde::Deserialize;
use serde_json::Value;

use super::claims::{Claims, TokenError};
use super::keys::KeysError;
use super::signatures::{Fingerprint, Signatures, fingerprint};
use super::token::{Unverified, algorithm};

/// The minimum size of an RSA modulus, in bytes. RFC 7518 requires at least 2,048 bits.
const MIN_RSA_BYTES: usize = 256;

/// A key, and the algorithms that it may be used with. A token cannot choose any other algorithm.
struct Key {
    id: Option<String>,
    algorithms: Vec<Algorithm>,
    key: DecodingKey,
    /// A hash of the key's whole JWK, which stays the same when the set is reloaded.
    fingerprint: Fingerprint,
}

/// The keys of one JSON Web Key Set.
#[derive(Default)]
pub struct KeySet(Vec<Key>);

impl KeySet {
    /// Parses a key set, and skips every key that is unusable. `origin` names its source in errors.
    ///
    /// # Errors
    /// Fails if the input is not a key set, or has no usable key.
    pub fn read(origin: &str, bytes: &[u8]) -> Result<Self, KeysError> {
        #[derive(Deserialize)]
        struct Document {
            keys: Vec<Value>,
        }
        let text = text::utf8(bytes.to_vec());
        let document: Document =
            serde_json::from_slice(&text).map_err(|source| KeysError::Format { origin: origin.to_owned(), source })?;
        let keys: Vec<Key> = document.keys.into_iter().filter_map(usable).collect();
        if keys.is_empty() { Err(KeysError::Empty(origin.to_owned())) } else { Ok(Self(keys)) }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub fn ids(&self) -> impl Iterator<Item = &str> {
        self.0.iter().filter_map(|key| key.id.as_deref())
    }

    /// Verifies a token and returns its claims. Uses the key that the token names or, if the token or the key has no
    /// id, the only matching key.
    ///
    /// # Errors
    /// Returns [`TokenError::Forged`] if the named key did not sign the token, and [`TokenError::UnknownKey`] if the
    /// signing key may be missing from this set.
    pub fn verify(&self, token: &Unverified<'_>) -> Result<Claims, TokenError> {
        self.verify_by(token, |key| token.is_signed_by(&key.key))
    }

    /// Like [`Self::verify`], but skips verifying a signature that the cache `known` has for the key.
    pub(super) fn verify_cached(&self, token: &Unverified<'_>, known: &Signatures) -> Result<Claims, TokenError> {
        self.verify_by(token, |key| known.is_valid(&key.fingerprint, token.text, || token.is_signed_by(&key.key)))
    }

    fn verify_by(&self, token: &Unverified<'_>, has_signed: impl Fn(&Key) -> bool) -> Result<Claims, TokenError> {
        let signed = |key: &Key| key.algorithms.contains(&token.algorithm) && has_signed(key);
        let mut named = self.0.iter().filter(|key| key.id.is_some() && key.id == token.key_id).peekable();
        if named.peek().is_some() {
            return if named.any(signed) { token.claims() } else { Err(TokenError::Forged) };
        }
        let is_candidate =
            |key: &&Key| (key.id.is_none() || token.key_id.is_none()) && key.algorithms.contains(&token.algorithm);
        let mut candidates = self.0.iter().filter(is_candidate);
        match (candidates.next(), candidates.next()) {
            (Some(key), None) if signed(key) => token.claims(),
            _ => Err(TokenError::UnknownKey),
        }
    }
}

fn usable(jwk: Value) -> Option<Key> {
    let declared = jwk.get("alg").and_then(Value::as_str).map(str::to_owned);
    let fingerprint = fingerprint(&[jwk.to_string().as_bytes()]);
    let jwk: Jwk = serde_json::from_value(jwk).ok()?;
    if !is_signing_key(&jwk) {
        return None;
    }
    let mut algorithms = match &jwk.algorithm {
        AlgorithmParameters::RSA(key) if is_long_enough(&key.n) => vec![Algorithm::RS256, Algorithm::PS256],
        AlgorithmParameters::EllipticCurve(key) if key.curve == EllipticCurve::P256 => vec![Algorithm::ES256],
        AlgorithmParameters::EllipticCurve(key) if key.curve == EllipticCurve::P384 => vec![Algorithm::ES384],
        AlgorithmParameters::OctetKeyPair(key) if key.curve == EllipticCurve::Ed25519 => vec![Algorithm::EdDSA],
        _ => return None,
    };
    if let Some(declared) = declared {
        algorithms.retain(|fitting| algorithm(&declared) == Some(*fitting));
    }
    let key = DecodingKey::from_jwk(&jwk).ok().filter(|_| !algorithms.is_empty())?;
    Some(Key { id: jwk.common.key_id, algorithms, key, fingerprint })
}

/// Returns whether the key is for signatures. Providers publish encryption keys in the same set.
fn is_signing_key(jwk: &Jwk) -> bool {
    let for_signatures = jwk.common.public_key_use.as_ref().is_none_or(|usage| *usage == PublicKeyUse::Signature);
    let may = |operation: &KeyOperations| matches!(operation, KeyOperations::Verify | KeyOperations::Sign);
    for_signatures && jwk.common.key_operations.as_ref().is_none_or(|operations| operations.iter().any(may))
}

fn is_long_enough(modulus: &str) -> bool {
    let bytes = BASE64URL_NOPAD.decode(modulus.as_bytes()).unwrap_or_default();
    let zeros = bytes.iter().take_while(|byte| **byte == 0).count();
    // A modulus of exactly the minimum size must have its highest bit set to be a full 2,048 bits.
    bytes.len() - zeros > MIN_RSA_BYTES || (bytes.len() - zeros == MIN_RSA_BYTES && bytes[zeros] >= 0x80)
}
