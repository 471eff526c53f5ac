//! Passkeys, with an authenticator that has no signature counter, as is usual for synced passkeys (WebAuthn, 6.1 and
//! 6.1.1).

use aws_lc_rs::{
    digest::{SHA256, digest},
    encoding::AsDer,
    rand::SystemRandom,
    signature::{ECDSA_P256_SHA256_ASN1_SIGNING, EcdsaKeyPair, KeyPair},
};
use data_encoding::BASE64URL_NOPAD;
use serde_json::{Value, json};

use crate::harness::{Browser, ExtraRouter, request_id, shared};

/// The authenticator data flags of a sign-in: the user is present and verified, and the key is backed up.
const SIGN_IN_FLAGS: u8 = 0x1d;
/// The flags of a registration: the same, and attested credential data follows.
const REGISTRATION_FLAGS: u8 = SIGN_IN_FLAGS | 0x40;
const ES256: i32 = -7;

fn authenticator_data(flags: u8) -> Vec<u8> {
    [digest(&SHA256, b"localhost").as_ref(), &[flags, 0, 0, 0, 0]].concat()
}

fn encoded(bytes: impl AsRef<[u8]>) -> String {
    BASE64URL_NOPAD.encode(bytes.as_ref())
}

fn client_data(kind: &str, site: &str, options: &Value) -> String {
    json!({"type": kind, "challenge": options["challenge"], "origin": site}).to_string()
}

/// A device with one passkey for `localhost`.
pub struct Authenticator {
    id: String,
    key: EcdsaKeyPair,
}

impl Authenticator {
    pub fn new() -> Self {
        Self { id: request_id(), key: EcdsaKeyPair::generate(&ECDSA_P256_SHA256_ASN1_SIGNING).unwrap() }
    }

    /// Returns the credential that a page at `site` sends to register the passkey.
    pub fn register(&self, site: &str, options: &Value) -> Value {
        json!({"id": encoded(&self.id), "response": {
            "clientDataJSON": encoded(client_data("webauthn.create", site, options)),
            "authenticatorData": encoded([&authenticator_data(REGISTRATION_FLAGS)[..], &[0; 16], &[0, 32], self.id.as_bytes(), b"key"].concat()),
            "publicKey": encoded(self.key.public_key().as_der().unwrap().as_ref()),
            "publicKeyAlgorithm": ES256,
        }})
    }

    /// Returns the assertion that a page at `site` sends to sign in with the passkey.
    pub fn assertion(&self, site: &str, options: &Value) -> Value {
        let client_json = client_data("webauthn.get", site, options);
        let signed =
            [&authenticator_data(SIGN_IN_FLAGS)[..], digest(&SHA256, client_json.as_bytes()).as_ref()].concat();
        json!({"id": encoded(&self.id), "response": {
            "clientDataJSON": encoded(client_json),
            "authenticatorData": encoded(authenticator_data(SIGN_IN_FLAGS)),
            "signature": encoded(self.key.sign(&SystemRandom::new(), &signed).unwrap()),
        }})
    }
}

// Promise sign-in-is-safe.
#[test]
fn passkey_assertion_cannot_be_replayed() {
    let (name, device) = (format!("zoe-{}", request_id()), Authenticator::new());
    let extra = ExtraRouter::start(shared(), &["--passwords", "true", "--demo-people", &name]);
    let site = extra.router.url.replace("127.0.0.1", "localhost");

    let owner = Browser::new();
    assert_eq!(owner.post(&site, "/v1/sign-in/demo", &json!({"name": name}).to_string()).code, 204);
    let begin_adding = || owner.post(&site, "/v1/account/passkey/begin", "{}").json();
    let made = device.register(&site, &begin_adding());
    let added = owner.post(&site, "/v1/account/passkey/finish", &made.to_string());
    assert_eq!(added.code, 204, "{added:?}");
    assert_eq!(begin_adding()["excludeCredentials"][0]["id"], made["id"]);

    let options = Browser::new().post(&site, "/v1/sign-in/passkey/begin", "{}");
    let assertion = device.assertion(&site, &options.json());
    let cookie = format!("cookie: {}", options.header("set-cookie")[0].split(';').next().unwrap());
    let (origin, url) = (format!("origin: {site}"), format!("{site}/v1/sign-in/passkey/finish"));
    let finish = || Browser::new().request(&["-H", &origin, "-H", &cookie, "-d", &assertion.to_string(), &url]);
    let (first, again) = (finish(), finish());
    assert!(first.code == 204 && again.code == 401 && again.body.contains("was already used"), "{first:?} {again:?}");
}
