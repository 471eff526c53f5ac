//! Parses a JSON Web Token, and verifies its signature.

use data_encoding::BASE64URL_NOPAD;
use jsonwebtoken::{Algorithm, DecodingKey, crypto};
use serde_json::{Map, Value};

use super::claims::{Claims, TokenError};

/// A parsed token whose signature has not been verified.
pub struct Unverified<'a> {
    /// The whole token.
    pub(super) text: &'a str,
    /// The signed part: the header and the claims.
    signed: &'a str,
    claims: &'a str,
    signature: &'a str,
    pub(super) algorithm: Algorithm,
    /// The header's `kid`, which identifies the signing key.
    pub(super) key_id: Option<String>,
    /// The header's `typ`, or empty if it has none.
    pub(super) kind: String,
}

impl<'a> Unverified<'a> {
    /// Parses a token's header.
    ///
    /// # Errors
    /// Fails if the text is not a signed JWT, or uses an unsupported algorithm or critical extension.
    pub fn parse(text: &'a str) -> Result<Self, TokenError> {
        let (signed, signature) = text.rsplit_once('.').ok_or(TokenError::Malformed)?;
        // Encrypted tokens have five parts.
        let (header, claims) =
            signed.split_once('.').filter(|(_, claims)| !claims.contains('.')).ok_or(TokenError::Malformed)?;
        let header = object(header)?;
        // RFC 7515 requires rejecting critical extensions that are not understood, and none is supported here.
        if header.contains_key("crit") {
            return Err(TokenError::Critical);
        }
        let algorithm = header.get("alg").and_then(Value::as_str).and_then(algorithm).ok_or(TokenError::Algorithm)?;
        let key_id = header.get("kid").and_then(Value::as_str).map(str::to_owned);
        let kind = header.get("typ").and_then(Value::as_str).unwrap_or_default().to_owned();
        Ok(Self { text, signed, claims, signature, algorithm, key_id, kind })
    }

    pub(super) fn is_signed_by(&self, key: &DecodingKey) -> bool {
        crypto::verify(self.signature, self.signed.as_bytes(), key, self.algorithm).unwrap_or(false)
    }

    /// Decodes the claims, which must be trusted only after the signature has been verified.
    pub(super) fn claims(&self) -> Result<Claims, TokenError> {
        object(self.claims).map(Claims)
    }
}

/// Parses the name of a supported algorithm, as it appears in tokens and key sets.
pub(super) fn algorithm(name: &str) -> Option<Algorithm> {
    match name {
        "RS256" => Some(Algorithm::RS256),
        "PS256" => Some(Algorithm::PS256),
        "ES256" => Some(Algorithm::ES256),
        "ES384" => Some(Algorithm::ES384),
        // RFC 9864 names this algorithm after its curve, `Ed25519`.
        "EdDSA" | "Ed25519" => Some(Algorithm::EdDSA),
        _ => None,
    }
}

fn object(part: &str) -> Result<Map<String, Value>, TokenError> {
    let json = BASE64URL_NOPAD.decode(part.as_bytes()).map_err(|_| TokenError::Malformed)?;
    serde_json::from_slice(&json).map_err(|_| TokenError::Malformed)
}
