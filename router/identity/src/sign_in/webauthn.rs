//! Verifies an authenticator's responses (WebAuthn level 3, sections 7.1 and 7.2). The browser provides a new key as a
//! SubjectPublicKeyInfo, so no CBOR parser is needed. Attestation is not requested.

use aws_lc_rs::digest::{SHA256, digest};
use aws_lc_rs::signature::{
    ECDSA_P256_SHA256_ASN1, RSA_PKCS1_2048_8192_SHA256, UnparsedPublicKey, VerificationAlgorithm,
};
use data_encoding::BASE64URL_NOPAD;
use serde::Deserialize;

/// The COSE identifiers of the supported algorithms: ES256 and RS256.
pub(crate) const ALGORITHMS: [i32; 2] = [ES256, RS256];
const ES256: i32 = -7;
const RS256: i32 = -257;
/// The DER prefix that precedes the curve point in a P-256 SubjectPublicKeyInfo.
const P256: [u8; 26] = [
    0x30, 0x59, 0x30, 0x13, 0x06, 0x07, 0x2a, 0x86, 0x48, 0xce, 0x3d, 0x02, 0x01, 0x06, 0x08, 0x2a, 0x86, 0x48, 0xce,
    0x3d, 0x03, 0x01, 0x07, 0x03, 0x42, 0x00,
];
/// The authenticator flags "user present" and "user verified".
const PRESENT_AND_VERIFIED: u8 = 0b101;
/// The offsets of the fields in authenticator data.
const FLAGS: usize = 32;
const COUNTER: usize = 33;
const ID_LENGTH: usize = 53;

#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub(crate) enum PasskeyError {
    #[error("the browser's passkey response is malformed")]
    Malformed,
    /// The response is for another operation, challenge or origin.
    #[error("the passkey response belongs to another request: try again")]
    OtherPurpose,
    #[error("the passkey must verify you with a PIN or biometrics")]
    Unverified,
    #[error("unsupported passkey algorithm: use ES256 or RS256")]
    Algorithm,
    #[error("the passkey's signature is invalid")]
    Forged,
    #[error("this passkey's signature counter did not increase, so it may have been copied: remove it")]
    Copied,
}

/// The stored state of a passkey.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Passkey {
    /// The signature counter, which stays 0 if the authenticator has none.
    pub counter: u32,
    algorithm: i32,
    /// A SubjectPublicKeyInfo.
    key: Vec<u8>,
}

/// The challenge, origin and host that an authenticator's response must be for.
pub(crate) struct ExpectedClientData<'a> {
    pub(crate) challenge: &'a str,
    pub origin: &'a str,
    pub host: &'a str,
}

/// The browser's `clientDataJSON`, which describes its request to the authenticator.
#[derive(Deserialize)]
struct ClientData {
    #[serde(rename = "type")]
    purpose: String,
    challenge: String,
    origin: String,
}

/// The browser's registration response for a new passkey: `PublicKeyCredential.toJSON()`.
#[derive(Debug, Deserialize)]
#[serde(expecting = "struct Made")] // The `expecting` text appears in errors that clients receive.
pub(crate) struct MadePasskey {
    response: MadeResponse,
}

#[derive(Debug, Deserialize)]
#[serde(rename_all = "camelCase")]
struct MadeResponse {
    #[serde(rename = "clientDataJSON")]
    client_data: String,
    authenticator_data: String,
    public_key: String,
    public_key_algorithm: i32,
}

/// The browser's assertion, signed with an existing passkey.
#[derive(Debug, Deserialize)]
pub(crate) struct Used {
    id: String,
    response: UsedResponse,
}

#[derive(Debug, Deserialize)]
#[serde(rename_all = "camelCase")]
struct UsedResponse {
    #[serde(rename = "clientDataJSON")]
    client_data: String,
    authenticator_data: String,
    signature: String,
}

impl ExpectedClientData<'_> {
    fn check(&self, purpose: &str, client_data: &[u8], authenticator: &[u8]) -> Result<(), PasskeyError> {
        let client_json: ClientData = serde_json::from_slice(client_data).map_err(|_| PasskeyError::Malformed)?;
        let is_expected = client_json.purpose == purpose
            && client_json.challenge == self.challenge
            && client_json.origin == self.origin;
        let own_host = authenticator.get(..FLAGS) == Some(digest(&SHA256, self.host.as_bytes()).as_ref());
        if !is_expected || !own_host {
            return Err(PasskeyError::OtherPurpose);
        }
        let flags = authenticator.get(FLAGS).copied().unwrap_or_default();
        if flags & PRESENT_AND_VERIFIED == PRESENT_AND_VERIFIED { Ok(()) } else { Err(PasskeyError::Unverified) }
    }
}

impl MadePasskey {
    /// Verifies the registration, and returns the authenticator's credential id and the new passkey.
    pub(crate) fn check(&self, expected: &ExpectedClientData<'_>) -> Result<(Vec<u8>, Passkey), PasskeyError> {
        let (client_data, authenticator) =
            (decode(&self.response.client_data)?, decode(&self.response.authenticator_data)?);
        expected.check("webauthn.create", &client_data, &authenticator)?;
        let length = authenticator.get(ID_LENGTH..ID_LENGTH + 2).ok_or(PasskeyError::Malformed)?;
        let length = usize::from(u16::from_be_bytes([length[0], length[1]]));
        let id = authenticator.get(ID_LENGTH + 2..ID_LENGTH + 2 + length).filter(|id| !id.is_empty());
        let passkey = Passkey {
            counter: counter(&authenticator)?,
            algorithm: self.response.public_key_algorithm,
            key: decode(&self.response.public_key)?,
        };
        passkey.key()?;
        Ok((id.ok_or(PasskeyError::Malformed)?.to_vec(), passkey))
    }
}

impl Used {
    pub(crate) fn id(&self) -> Result<Vec<u8>, PasskeyError> {
        decode(&self.id)
    }

    /// Verifies the assertion, and returns the passkey with its updated counter.
    pub(crate) fn check(&self, stored: &Passkey, expected: &ExpectedClientData<'_>) -> Result<Passkey, PasskeyError> {
        let (client_data, authenticator) =
            (decode(&self.response.client_data)?, decode(&self.response.authenticator_data)?);
        expected.check("webauthn.get", &client_data, &authenticator)?;
        let signed = [&authenticator[..], digest(&SHA256, &client_data).as_ref()].concat();
        let (algorithm, key) = stored.key()?;
        let signature = decode(&self.response.signature)?;
        UnparsedPublicKey::new(algorithm, key).verify(&signed, &signature).map_err(|_| PasskeyError::Forged)?;
        let counter = counter(&authenticator)?;
        // Authenticators without a counter always report 0.
        if counter <= stored.counter && (counter, stored.counter) != (0, 0) {
            return Err(PasskeyError::Copied);
        }
        Ok(Passkey { counter, ..stored.clone() })
    }
}

impl Passkey {
    /// Encodes the passkey for storage: counter, algorithm, key.
    pub(crate) fn to_bytes(&self) -> Vec<u8> {
        [&self.counter.to_be_bytes()[..], &self.algorithm.to_be_bytes(), &self.key].concat()
    }

    pub(crate) fn read(bytes: &[u8]) -> Option<Self> {
        let (counter, rest) = bytes.split_first_chunk()?;
        let (algorithm, key) = rest.split_first_chunk()?;
        let (counter, algorithm) = (u32::from_be_bytes(*counter), i32::from_be_bytes(*algorithm));
        Some(Self { counter, algorithm, key: key.to_vec() })
    }

    fn key(&self) -> Result<(&'static dyn VerificationAlgorithm, &[u8]), PasskeyError> {
        match self.algorithm {
            ES256 => Ok((&ECDSA_P256_SHA256_ASN1, self.key.strip_prefix(&P256).ok_or(PasskeyError::Algorithm)?)),
            RS256 => Ok((&RSA_PKCS1_2048_8192_SHA256, &self.key)),
            _ => Err(PasskeyError::Algorithm),
        }
    }
}

fn counter(authenticator: &[u8]) -> Result<u32, PasskeyError> {
    let bytes = authenticator.get(COUNTER..).and_then(|rest| rest.first_chunk()).ok_or(PasskeyError::Malformed)?;
    Ok(u32::from_be_bytes(*bytes))
}

fn decode(text: &str) -> Result<Vec<u8>, PasskeyError> {
    BASE64URL_NOPAD.decode(text.as_bytes()).map_err(|_| PasskeyError::Malformed)
}

#[cfg(test)]
mod tests {
    use aws_lc_rs::encoding::AsDer;
    use aws_lc_rs::rand::SystemRandom;
    use aws_lc_rs::rsa::{KeyPair as RsaKeyPair, KeySize};
    use aws_lc_rs::signature::{ECDSA_P256_SHA256_ASN1_SIGNING, EcdsaKeyPair, KeyPair, RSA_PKCS1_SHA256};
    use serde_json::json;

    use super::*;

    const EXPECTED: ExpectedClientData<'_> =
        ExpectedClientData { challenge: "c", origin: "https://chat.example", host: "chat.example" };

    enum Key {
        Ec(EcdsaKeyPair),
        Rsa(RsaKeyPair),
    }

    /// A fake authenticator.
    struct Device {
        key: Key,
        counter: u32,
        flags: u8,
        host: &'static str,
    }

    impl Device {
        fn new() -> Self {
            let key = EcdsaKeyPair::generate(&ECDSA_P256_SHA256_ASN1_SIGNING).unwrap();
            Self { key: Key::Ec(key), counter: 0, flags: 0x45, host: EXPECTED.host }
        }

        fn public(&self) -> (Vec<u8>, i32) {
            match &self.key {
                Key::Ec(pair) => ([&P256[..], pair.public_key().as_ref()].concat(), ES256),
                Key::Rsa(pair) => (AsDer::as_der(pair.public_key()).unwrap().as_ref().to_vec(), RS256),
            }
        }

        fn data(&self) -> Vec<u8> {
            let mut data = digest(&SHA256, self.host.as_bytes()).as_ref().to_vec();
            data.push(self.flags);
            data.extend(self.counter.to_be_bytes());
            data
        }

        fn make(&self, client_json: &serde_json::Value) -> Result<(Vec<u8>, Passkey), PasskeyError> {
            let attested = [&self.data()[..], &[0; 16], &[0, 3], b"idX", b"a COSE key"].concat();
            let (key, algorithm) = self.public();
            let made = json!({"id": "aWRY", "type": "public-key", "response": {
                "clientDataJSON": BASE64URL_NOPAD.encode(client_json.to_string().as_bytes()),
                "authenticatorData": BASE64URL_NOPAD.encode(&attested),
                "publicKey": BASE64URL_NOPAD.encode(&key), "publicKeyAlgorithm": algorithm, "transports": ["internal"],
            }});
            serde_json::from_value::<MadePasskey>(made).unwrap().check(&EXPECTED)
        }

        fn assertion(&self, client_json: &serde_json::Value) -> Used {
            let (data, client_json) = (self.data(), client_json.to_string());
            let signed = [&data[..], digest(&SHA256, client_json.as_bytes()).as_ref()].concat();
            let signature = match &self.key {
                Key::Ec(pair) => pair.sign(&SystemRandom::new(), &signed).unwrap().as_ref().to_vec(),
                Key::Rsa(pair) => {
                    let mut signature = vec![0; pair.public_modulus_len()];
                    pair.sign(&RSA_PKCS1_SHA256, &SystemRandom::new(), &signed, &mut signature).unwrap();
                    signature
                }
            };
            let used = json!({"id": "aWRY", "response": {
                "clientDataJSON": BASE64URL_NOPAD.encode(client_json.as_bytes()),
                "authenticatorData": BASE64URL_NOPAD.encode(&data),
                "signature": BASE64URL_NOPAD.encode(&signature), "userHandle": null,
            }});
            serde_json::from_value(used).unwrap()
        }
    }

    fn client_json(purpose: &str, challenge: &str, origin: &str) -> serde_json::Value {
        json!({"type": purpose, "challenge": challenge, "origin": origin, "crossOrigin": false})
    }

    #[test]
    fn es256_and_rs256_passkeys_verify_their_own_assertions() {
        let rsa = Device { key: Key::Rsa(RsaKeyPair::generate(KeySize::Rsa2048).unwrap()), ..Device::new() };
        for device in [Device::new(), rsa] {
            let (id, passkey) = device.make(&client_json("webauthn.create", "c", EXPECTED.origin)).unwrap();
            assert_eq!(id, b"idX");
            let passkey = Passkey::read(&passkey.to_bytes()).unwrap();
            let used = device.assertion(&client_json("webauthn.get", "c", EXPECTED.origin));
            assert_eq!(used.id().unwrap(), id);
            assert_eq!(used.check(&passkey, &EXPECTED), Ok(passkey.clone()));
            let other = Device::new().make(&client_json("webauthn.create", "c", EXPECTED.origin)).unwrap().1;
            assert_eq!(used.check(&other, &EXPECTED), Err(PasskeyError::Forged));
        }
    }

    #[test]
    fn assertion_for_another_purpose_or_origin_is_refused() {
        let device = Device::new();
        let passkey = device.make(&client_json("webauthn.create", "c", EXPECTED.origin)).unwrap().1;
        for (purpose, challenge, origin) in [
            ("webauthn.create", "c", EXPECTED.origin),
            ("webauthn.get", "d", EXPECTED.origin),
            ("webauthn.get", "c", "https://chat.example.evil"),
        ] {
            let used = device.assertion(&client_json(purpose, challenge, origin));
            assert_eq!(used.check(&passkey, &EXPECTED), Err(PasskeyError::OtherPurpose));
        }
        let right = client_json("webauthn.get", "c", EXPECTED.origin);
        let elsewhere = Device { host: "evil.example", ..device };
        assert_eq!(elsewhere.assertion(&right).check(&passkey, &EXPECTED), Err(PasskeyError::OtherPurpose));
        let unverified = Device { host: EXPECTED.host, flags: 0x41, ..elsewhere };
        assert_eq!(unverified.assertion(&right).check(&passkey, &EXPECTED), Err(PasskeyError::Unverified));
    }

    #[test]
    fn cloned_passkey_is_detected_by_signature_counter() {
        let device = Device { counter: 7, ..Device::new() };
        let passkey = device.make(&client_json("webauthn.create", "c", EXPECTED.origin)).unwrap().1;
        let right = client_json("webauthn.get", "c", EXPECTED.origin);
        assert_eq!(device.assertion(&right).check(&passkey, &EXPECTED), Err(PasskeyError::Copied));
        let later = Device { counter: 8, ..device };
        assert_eq!(later.assertion(&right).check(&passkey, &EXPECTED).unwrap().counter, 8);
    }
}
