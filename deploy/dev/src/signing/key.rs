//! The Ed25519 key that signs a development cluster's tokens, and its public key as a JWKS.

use std::path::Path;

use anyhow::{Context, Result};
use aws_lc_rs::digest;
use data_encoding::BASE64URL_NOPAD;
use hansard_command::files;
use hansard_runtime::text;
use rcgen::{KeyPair, PKCS_ED25519, PublicKeyData};
use serde_json::{Value, json};

pub struct SigningKey {
    pair: KeyPair,
}

impl SigningKey {
    pub fn load(path: &Path) -> Result<Self> {
        let pem = text::read(path).with_context(|| {
            let path = path.display();
            format!(
                "cannot read the signing key {path}; pass a key with --key, or the data directory of `hansard dev` \
                 with --data"
            )
        })?;
        Self::parse(&pem, &path.display().to_string())
    }

    /// Parses a key. Errors call it `name`.
    pub fn parse(pem: &str, name: &str) -> Result<Self> {
        let pair = KeyPair::from_pem(pem).with_context(|| format!("{name} is not a PEM private key"))?;
        anyhow::ensure!(pair.is_compatible(&PKCS_ED25519), "{name} is not an Ed25519 key");
        Ok(Self { pair })
    }

    pub fn generate_pem() -> Result<String> {
        Ok(KeyPair::generate_for(&PKCS_ED25519)?.serialize_pem())
    }

    /// Reads the key at `path`. If the file is missing, first creates a key that only its owner can read.
    pub fn load_or_create(path: &Path) -> Result<Self> {
        if !path.exists() {
            files::write_private(path, Self::generate_pem()?.as_bytes())?;
        }
        Self::load(path)
    }

    /// Returns the private key as PKCS #8 DER.
    pub(super) fn der(&self) -> Vec<u8> {
        self.pair.serialize_der()
    }

    /// Returns the key id, which is the key's RFC 7638 thumbprint.
    pub(super) fn id(&self) -> String {
        // The RFC hashes the JSON members in this order, without whitespace.
        let canonical = format!(r#"{{"crv":"Ed25519","kty":"OKP","x":"{}"}}"#, self.public());
        BASE64URL_NOPAD.encode(digest::digest(&digest::SHA256, canonical.as_bytes()).as_ref())
    }

    /// Returns the public key as a JWKS, with which routers verify tokens.
    pub fn jwks(&self) -> Value {
        json!({ "keys": [{
            "kty": "OKP", "crv": "Ed25519", "alg": "EdDSA", "use": "sig", "kid": self.id(), "x": self.public(),
        }] })
    }

    fn public(&self) -> String {
        BASE64URL_NOPAD.encode(self.pair.der_bytes())
    }
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::PermissionsExt;

    use super::*;

    #[test]
    fn created_key_is_owner_only_and_reused() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("signing.key");
        let created = SigningKey::load_or_create(&path).unwrap();
        assert_eq!(std::fs::metadata(&path).unwrap().permissions().mode() & 0o777, 0o600);
        assert_eq!(SigningKey::load_or_create(&path).unwrap().jwks(), created.jwks());
        let x = created.jwks()["keys"][0]["x"].as_str().unwrap().to_owned();
        assert_eq!(BASE64URL_NOPAD.decode(x.as_bytes()).unwrap().len(), 32);
    }

    #[test]
    fn missing_or_invalid_key_file_is_reported() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("signing.key");
        assert!(SigningKey::load(&path).err().unwrap().to_string().contains("signing.key"));
        std::fs::write(&path, "x").unwrap();
        assert!(SigningKey::load(&path).err().unwrap().to_string().contains("not a PEM"));
    }
}
