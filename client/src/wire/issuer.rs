//! Signs tokens for simulated users.

use std::{
    path::Path,
    time::{Duration, SystemTime},
};

use aws_lc_rs::signature::{Ed25519KeyPair, KeyPair};
use data_encoding::BASE64URL_NOPAD;
use rustls::pki_types::{PrivatePkcs8KeyDer, pem::PemObject};
use serde_json::{Value, json};
use sha2::{Digest, Sha256};

use crate::ClientError;

/// Signs tokens with the Ed25519 key of `hansard token issue`. The key is parsed only once, so a token costs little
/// more than its signature.
pub struct Issuer {
    key: Ed25519KeyPair,
    /// The encoded header of every token, and the dot after it.
    header: String,
    /// The JSON prefix of every token's claims, with `iss` and `aud`.
    claims_prefix: String,
}

impl Issuer {
    /// Loads the private key from a PEM file. `issuer` and `audience` are the `iss` and `aud` claims that routers
    /// expect.
    pub fn load(key_file: &Path, issuer: &str, audience: &str) -> Result<Self, ClientError> {
        let path = key_file.display();
        let pem = std::fs::read(key_file)
            .map_err(|error| ClientError::Invalid(format!("cannot read the issuer's key {path}: {error}")))?;
        Self::from_pem(&hansard_text::utf8(pem), issuer, audience)
    }

    /// Like [`Issuer::load`], but takes the PEM file's contents.
    pub fn from_pem(pem: &[u8], issuer: &str, audience: &str) -> Result<Self, ClientError> {
        let der = PrivatePkcs8KeyDer::from_pem_slice(pem).ok();
        let key = der.and_then(|der| Ed25519KeyPair::from_pkcs8(der.secret_pkcs8_der()).ok()).ok_or_else(|| {
            ClientError::Invalid(
                "the issuer's key is not an Ed25519 private key in PEM; use the key of `hansard token issue`".into(),
            )
        })?;
        // Routers identify the key by its thumbprint (RFC 7638), which hashes these members in this order.
        let public = BASE64URL_NOPAD.encode(key.public_key().as_ref());
        let thumbprint = Sha256::digest(format!(r#"{{"crv":"Ed25519","kty":"OKP","x":"{public}"}}"#));
        let header = json!({ "alg": "EdDSA", "kid": BASE64URL_NOPAD.encode(&thumbprint) });
        Ok(Self {
            key,
            header: BASE64URL_NOPAD.encode(header.to_string().as_bytes()) + ".",
            claims_prefix: format!(r#"{{"iss":{},"aud":{}"#, Value::from(issuer), Value::from(audience)),
        })
    }

    /// Returns a token for the user `subject` that is valid from now for `lifetime`. `name` is the display name claim,
    /// which routers copy to the profile only on a browser sign-in.
    pub fn token(&self, subject: &str, name: &str, lifetime: Duration) -> String {
        self.sign(subject, name, lifetime, "")
    }

    /// Like [`Issuer::token`], but for an operator, assuming the default `operator_claim` and `operator_values`.
    pub fn operator_token(&self, subject: &str, name: &str, lifetime: Duration) -> String {
        self.sign(subject, name, lifetime, r#","roles":["operator"]"#)
    }

    fn sign(&self, subject: &str, name: &str, lifetime: Duration, more_claims: &str) -> String {
        let now_s = SystemTime::UNIX_EPOCH.elapsed().unwrap_or_default().as_secs();
        let expires_s = now_s.saturating_add(lifetime.as_secs());
        let (claims_prefix, subject, name) = (&self.claims_prefix, Value::from(subject), Value::from(name));
        let claims =
            format!(r#"{claims_prefix},"sub":{subject},"name":{name},"iat":{now_s},"exp":{expires_s}{more_claims}}}"#);
        let mut token = self.header.clone();
        BASE64URL_NOPAD.encode_append(claims.as_bytes(), &mut token);
        let signature = self.key.sign(token.as_bytes());
        token.push('.');
        BASE64URL_NOPAD.encode_append(signature.as_ref(), &mut token);
        token
    }
}
