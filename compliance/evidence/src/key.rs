//! The Ed25519 keys that sign and verify notes, each under the name of a node.

use std::fmt;
use std::str::FromStr;

use aws_lc_rs::signature::{ED25519, Ed25519KeyPair, KeyPair, UnparsedPublicKey};
use hansard_domain::meta::NodeKey;
use hansard_domain::{ClusterId, NodeId};
use sha2::{Digest, Sha256};

use crate::BASE64;
use crate::note::Signature;

/// The signature type byte for Ed25519, used in a key's id and in its text form.
const ED25519_TYPE: u8 = 1;

/// Returns the key name under which a node signs.
pub fn node_name(cluster: ClusterId, node: NodeId) -> String {
    format!("hansard/{cluster}/node/{node}")
}

/// Returns the text that a node signs with its current key to authorise its next key.
pub fn succession(name: &str, next: &NodeKey) -> String {
    format!("hansard: the next key\n{name}\n{}\n", BASE64.encode(next))
}

/// A named private key that signs notes.
pub struct Signer {
    pair: Ed25519KeyPair,
    verifier: Verifier,
}

impl Signer {
    /// Derives a key from a seed of 32 random bytes.
    pub fn new(name: String, seed: &[u8; 32]) -> Self {
        let pair = Ed25519KeyPair::from_seed_unchecked(seed).expect("any 32 bytes are a valid seed");
        let key = pair.public_key().as_ref().try_into().expect("public keys have 32 bytes");
        Self { pair, verifier: Verifier { name, key } }
    }

    pub fn verifier(&self) -> &Verifier {
        &self.verifier
    }

    pub fn sign(&self, text: &str) -> [u8; 64] {
        self.pair.sign(text.as_bytes()).as_ref().try_into().expect("signatures have 64 bytes")
    }
}

/// A named public key that verifies signatures. Its text form is a C2SP vkey: `name+id+key`.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct Verifier {
    pub name: String,
    pub key: NodeKey,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug, thiserror::Error)]
#[error("invalid key: expected a line such as hansard/CLUSTER/node/ID+1a2b3c4d+AQ...")]
pub struct KeyError;

impl Verifier {
    pub fn of_node(cluster: ClusterId, node: NodeId, key: NodeKey) -> Self {
        Self { name: node_name(cluster, node), key }
    }

    /// Returns the key id, which distinguishes keys with the same name.
    pub fn id(&self) -> [u8; 4] {
        let mut hash = Sha256::new();
        hash.update(&self.name);
        hash.update([b'\n', ED25519_TYPE]);
        hash.update(self.key);
        let hash: [u8; 32] = hash.finalize().into();
        *hash.first_chunk().expect("a hash has 32 bytes")
    }

    pub fn verify(&self, text: &str, signature: &[u8]) -> bool {
        UnparsedPublicKey::new(&ED25519, &self.key).verify(text.as_bytes(), signature).is_ok()
    }

    /// Returns a note's signature line for a signature by this key.
    pub fn line(&self, signature: &[u8; 64]) -> Signature {
        Signature { name: self.name.clone(), key_id: self.id(), bytes: signature.to_vec() }
    }
}

impl fmt::Display for Verifier {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let key = [&[ED25519_TYPE][..], &self.key].concat();
        write!(f, "{}+{:08x}+{}", self.name, u32::from_be_bytes(self.id()), BASE64.encode(&key))
    }
}

impl FromStr for Verifier {
    type Err = KeyError;

    fn from_str(text: &str) -> Result<Self, KeyError> {
        // The base64-encoded key may itself contain `+`.
        let mut parts = text.trim().splitn(3, '+');
        let (name, id, key) = (parts.next(), parts.next().ok_or(KeyError)?, parts.next().ok_or(KeyError)?);
        let key = BASE64.decode(key.as_bytes()).map_err(|_| KeyError)?;
        let key = key.strip_prefix(&[ED25519_TYPE]).and_then(|key| key.try_into().ok()).ok_or(KeyError)?;
        let verifier = Self { name: name.unwrap_or_default().to_owned(), key };
        let same = u32::from_str_radix(id, 16).is_ok_and(|id| id == u32::from_be_bytes(verifier.id()));
        if same && !verifier.name.is_empty() { Ok(verifier) } else { Err(KeyError) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Uses the specification's example, whose key is in the documentation of Go's `sumdb/note`.
    #[test]
    fn specification_example_key_round_trips_and_verifies() {
        let vkey = "PeterNeumann+c74f20a3+ARpc2QcUPDhMQegwxbzhKqiBfsVkmqq/LDE4izWy10TW";
        let verifier: Verifier = vkey.parse().unwrap();
        assert_eq!(verifier.to_string(), vkey);
        let text =
            "If you think cryptography is the answer to your problem,\nthen you don't know what your problem is.\n";
        let line = "x08go/ZJkuBS9UG/SffcvIAQxVBtiFupLLr8pAcElZInNIuGUgYN1FFYC2pZSNXgKvqfqdngotpRZb6KE6RyyBwJnAM=";
        let signature = BASE64.decode(line.as_bytes()).unwrap();
        assert_eq!(signature[..4], verifier.id());
        assert!(verifier.verify(text, &signature[4..]) && !verifier.verify("If", &signature[4..]));
        for bad in ["", "a+b", "PeterNeumann+c74f20a4+ARpc2QcUPDhMQegwxbzhKqiBfsVkmqq/LDE4izWy10TW", "x+00000000+AQ=="]
        {
            assert_eq!(bad.parse::<Verifier>(), Err(KeyError), "{bad}");
        }
    }

    #[test]
    fn signature_verifies_only_with_its_own_key() {
        let (one, other) = (Signer::new("a".into(), &[1; 32]), Signer::new("a".into(), &[2; 32]));
        let signature = one.sign("text\n");
        assert!(one.verifier().verify("text\n", &signature) && !other.verifier().verify("text\n", &signature));
        assert_eq!(one.verifier().to_string().parse().as_ref(), Ok(one.verifier()));
        assert_ne!(one.verifier().id(), other.verifier().id());
    }
}
