//! VAPID (RFC 8292): the signature that proves to a push service that a push comes from the server to which the browser
//! subscribed.

use std::collections::HashMap;
use std::path::Path;
use std::sync::{Mutex, PoisonError};

use aws_lc_rs::error::Unspecified;
use aws_lc_rs::rand::SystemRandom;
use aws_lc_rs::signature::{ECDSA_P256_SHA256_FIXED_SIGNING, EcdsaKeyPair, KeyPair};
use data_encoding::BASE64URL_NOPAD;
use rustls::pki_types::PrivatePkcs8KeyDer;
use rustls::pki_types::pem::PemObject;
use serde_json::json;

use crate::config::ConfigError;

/// How long a token is reused, so that services can cache its verification. A token is valid for twice as long; the RFC
/// allows up to a day.
const REUSE_S: i64 = 6 * 3_600;
/// The maximum number of cached tokens. A wildcard host allows any number of origins.
const MAX_TOKENS: usize = 1_000;

pub(crate) struct Vapid {
    key: EcdsaKeyPair,
    contact: String,
    /// The signing time and the header, by URL authority.
    tokens: Mutex<HashMap<String, (i64, String)>>,
}

impl Vapid {
    pub(crate) fn load(path: &Path, contact: String) -> Result<Self, ConfigError> {
        let invalid = |why: String| ConfigError::Key(path.to_owned(), why);
        let der = PrivatePkcs8KeyDer::from_pem_file(path).map_err(|error| invalid(error.to_string()))?;
        let key = EcdsaKeyPair::from_pkcs8(&ECDSA_P256_SHA256_FIXED_SIGNING, der.secret_pkcs8_der());
        Ok(Self { key: key.map_err(|_| invalid("not a P-256 key".to_owned()))?, contact, tokens: Mutex::default() })
    }

    pub(crate) fn public_key(&self) -> &[u8] {
        self.key.public_key().as_ref()
    }

    /// Returns the `Authorization` header for a push service.
    pub(crate) fn authorization(&self, authority: &str, now_s: i64) -> Result<String, Unspecified> {
        let mut tokens = self.tokens.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some((_, header)) = tokens.get(authority).filter(|(at_s, _)| (0..REUSE_S).contains(&(now_s - at_s))) {
            return Ok(header.clone());
        }
        let text = |bytes: &[u8]| BASE64URL_NOPAD.encode(bytes);
        let claims = json!({ "aud": format!("https://{authority}"), "exp": now_s + 2 * REUSE_S, "sub": self.contact });
        let signed = format!("{}.{}", text(br#"{"typ":"JWT","alg":"ES256"}"#), text(claims.to_string().as_bytes()));
        let signature = self.key.sign(&SystemRandom::new(), signed.as_bytes())?;
        let header = format!("vapid t={signed}.{}, k={}", text(signature.as_ref()), text(self.public_key()));
        if tokens.len() >= MAX_TOKENS {
            tokens.clear();
        }
        tokens.insert(authority.to_owned(), (now_s, header.clone()));
        Ok(header)
    }
}
