use std::sync::Arc;

use aws_lc_rs::rand::SystemRandom;
use aws_lc_rs::rsa::KeySize;
use aws_lc_rs::signature::{self, EcdsaKeyPair, Ed25519KeyPair, KeyPair, RsaKeyPair};
use data_encoding::BASE64URL_NOPAD;
use hansard_domain::PersonId;
use hansard_runtime::Metrics as Registry;
use hansard_runtime::SeededEntropy;
use hansard_runtime::clock::ManualClock;
use hansard_runtime::net::TcpTransport;
use jsonwebtoken::DecodingKey;
use jsonwebtoken::jwk::Jwk;
use serde_json::{Value, json};
use tempfile::TempDir;

use super::*;

const NOW_S: i64 = 1_800_000_000;

type Sign = Box<dyn Fn(&[u8]) -> Vec<u8>>;

struct Signer {
    sign: Sign,
    alg: &'static str,
    kid: &'static str,
    /// The public JWK, with only the key's type, parameters and id.
    public: Value,
}

impl Signer {
    fn new(
        alg: &'static str,
        kid: &'static str,
        public: &DecodingKey,
        sign: impl Fn(&[u8]) -> Vec<u8> + 'static,
    ) -> Self {
        let mut public = serde_json::to_value(Jwk::from_decoding_key(public, None).unwrap()).unwrap();
        public["kid"] = kid.into();
        Self { sign: Box::new(sign), alg, kid, public }
    }

    fn ed25519(kid: &'static str) -> Self {
        let pair = Ed25519KeyPair::generate().unwrap();
        let public = DecodingKey::from_ed_der(pair.public_key().as_ref());
        Self::new("EdDSA", kid, &public, move |text| pair.sign(text).as_ref().to_vec())
    }

    fn ecdsa(alg: &'static str, kid: &'static str) -> Self {
        let curve = match alg {
            "ES256" => &signature::ECDSA_P256_SHA256_FIXED_SIGNING,
            _ => &signature::ECDSA_P384_SHA384_FIXED_SIGNING,
        };
        let pair = EcdsaKeyPair::generate(curve).unwrap();
        let public = DecodingKey::from_ec_der(pair.public_key().as_ref());
        Self::new(alg, kid, &public, move |text| pair.sign(&SystemRandom::new(), text).unwrap().as_ref().to_vec())
    }

    fn rsa(alg: &'static str, kid: &'static str) -> Self {
        let padding: &'static dyn signature::RsaEncoding = match alg {
            "RS256" => &signature::RSA_PKCS1_SHA256,
            _ => &signature::RSA_PSS_SHA256,
        };
        let pair = RsaKeyPair::generate(KeySize::Rsa2048).unwrap();
        let public = DecodingKey::from_rsa_der(pair.public_key().as_ref());
        Self::new(alg, kid, &public, move |text| {
            let mut signature = vec![0; pair.public_modulus_len()];
            pair.sign(padding, &SystemRandom::new(), text, &mut signature).unwrap();
            signature
        })
    }

    fn sign(&self, claims: &Value) -> String {
        self.sign_under(&json!({"alg": self.alg, "kid": self.kid}), claims)
    }

    fn sign_under(&self, header: &Value, claims: &Value) -> String {
        let part = |json: &Value| BASE64URL_NOPAD.encode(json.to_string().as_bytes());
        let signed = format!("{}.{}", part(header), part(claims));
        let signature = BASE64URL_NOPAD.encode(&(self.sign)(signed.as_bytes()));
        format!("{signed}.{signature}")
    }
}

fn claims() -> Value {
    json!({"iss": "https://id", "sub": "alice", "aud": "hansard", "exp": NOW_S + 60, "iat": NOW_S - 60, "jti": "t1",
           "roles": ["operator"]})
}

/// Returns the default claims with these overrides. The value `"-"` removes a claim.
fn with(change: &Value) -> Value {
    let mut claims = claims();
    for (key, value) in change.as_object().unwrap() {
        if value == "-" {
            claims.as_object_mut().unwrap().remove(key);
        } else {
            claims[key] = value.clone();
        }
    }
    claims
}

struct Fixture {
    auth: Auth,
    clock: Arc<ManualClock>,
    dir: TempDir,
}

impl Fixture {
    /// Creates an `Auth` that reads these keys from a file.
    async fn with_keys(keys: Value) -> Self {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("jwks.json");
        std::fs::write(&path, json!({ "keys": keys }).to_string()).unwrap();
        let config: RouterConfig = serde_json::from_value(json!({
            "name": "r", "site": "s", "grpc_listen": "127.0.0.1:0", "ws_listen": "127.0.0.1:0",
            "metrics_listen": "127.0.0.1:0", "nodes": ["127.0.0.1:1"], "jwks": path, "issuer": "https://id",
        }))
        .unwrap();
        let (clock, metrics) = (Arc::new(ManualClock::new(NOW_S * 1_000_000)), Metrics::new(&Registry::new()));
        let transport = Arc::new(TcpTransport);
        // The directory's clock is far in the future, so it never caps a revocation time that a test uses.
        let directory = Arc::new(Directory::new(Arc::new(ManualClock::new(i64::MAX / 2)), false));
        let metrics = Arc::new(metrics);
        let refusals = Arc::new(Refusals::new(clock.clone(), Arc::new(SeededEntropy::new(1)), metrics.clone()));
        let auth = Auth::new(&config, directory, transport, clock.clone(), metrics, refusals).await.unwrap();
        Self { auth, clock, dir }
    }

    async fn error(&self, token: &str) -> Option<TokenError> {
        self.auth.verify(token, "here").await.err()
    }

    /// Overwrites the key file without changing its modification time, and allows an immediate reload.
    async fn change(&self, text: &str) {
        let path = self.dir.path().join("jwks.json");
        let changed = std::fs::metadata(&path).unwrap().modified().unwrap();
        std::fs::write(&path, text).unwrap();
        std::fs::File::options().write(true).open(&path).unwrap().set_modified(changed).unwrap();
        self.auth.keys.reset_rate_limit().await;
    }
}

// Promise tokens-are-checked: Tokens of the usual identity providers are checked by a key set: RSA, ECDSA and Ed25519
// keys as they publish them, with or without `alg` and `kid`.
#[tokio::test]
async fn rsa_ecdsa_and_ed25519_tokens_are_accepted() {
    let signers = [
        Signer::rsa("RS256", "rs"),
        Signer::rsa("PS256", "ps"),
        Signer::ecdsa("ES256", "es"),
        Signer::ecdsa("ES384", "es3"),
        Signer::ed25519("ed"),
        Signer { alg: "Ed25519", ..Signer::ed25519("ed2") },
    ];
    let plain: Vec<Value> = signers.iter().map(|signer| signer.public.clone()).collect();
    let mut named = plain.clone();
    for (key, signer) in named.iter_mut().zip(&signers) {
        (key["alg"], key["use"], key["x5c"]) = (signer.alg.into(), "sig".into(), json!(["MII"]));
    }
    for keys in [plain, named] {
        let fixture = Fixture::with_keys(keys.into()).await;
        for signer in &signers {
            let checked = fixture
                .auth
                .verify(&signer.sign(&claims()), "here")
                .await
                .unwrap_or_else(|e| panic!("{}: {e}", signer.alg));
            assert_eq!((checked.subject.as_str(), checked.operator, checked.issued_s), ("alice", true, NOW_S - 60));
        }
    }
}

// Promise tokens-are-checked.
#[tokio::test]
async fn encryption_short_and_malformed_keys_are_skipped() {
    let (good, enc, ops, oaep) = (
        Signer::ed25519("good"),
        Signer::rsa("RS256", "enc"),
        Signer::rsa("RS256", "ops"),
        Signer::rsa("RS256", "oaep"),
    );
    let changed = |signer: &Signer, name: &str, value: Value| {
        let mut key = signer.public.clone();
        key[name] = value;
        key
    };
    let short = BASE64URL_NOPAD.encode(&[0xff; 255]);
    let odd = [
        changed(&enc, "use", "enc".into()),
        changed(&ops, "key_ops", json!(["encrypt", "wrapKey"])),
        changed(&oaep, "alg", "RSA-OAEP".into()),
        json!({"kty": "RSA", "kid": "short", "n": short, "e": "AQAB"}),
        json!({"kty": "EC", "kid": "new", "crv": "P-999", "x": "", "y": ""}),
        json!({"kty": "oct", "kid": "secret", "k": "c2VjcmV0"}),
        json!({"kid": 7}),
        json!("nonsense"),
    ];
    let keys = odd.iter().cloned().chain([good.public.clone()]).collect::<Vec<_>>();
    let fixture = Fixture::with_keys(keys.into()).await;
    assert!(
        fixture.auth.verify(&good.sign(&claims()), "here").await.is_ok(),
        "unusable keys do not invalidate the set"
    );
    for signer in [&enc, &ops, &oaep] {
        assert_eq!(fixture.error(&signer.sign(&claims())).await, Some(TokenError::UnknownKey), "{}", signer.kid);
    }
    let none = KeySet::read("here", json!({ "keys": odd }).to_string().as_bytes()).err().unwrap().to_string();
    assert!(none.contains("here") && none.contains("2,048 bit"), "{none}");
}

// Promise tokens-are-checked.
#[tokio::test]
async fn key_without_id_is_used_only_if_unambiguous() {
    let (rsa, es, ed) = (Signer::rsa("RS256", "a"), Signer::ecdsa("ES256", "b"), Signer::ed25519("c"));
    let nameless = |signer: &Signer| {
        let mut key = signer.public.clone();
        key.as_object_mut().unwrap().remove("kid");
        key
    };
    let bare = |signer: &Signer| signer.sign_under(&json!({"alg": signer.alg}), &claims());
    let fixture = Fixture::with_keys(json!([nameless(&rsa), nameless(&es), ed.public])).await;
    for token in [rsa.sign(&claims()), bare(&rsa), bare(&es), bare(&ed), ed.sign(&claims())] {
        assert!(fixture.auth.verify(&token, "here").await.is_ok());
    }
    let another = Signer::rsa("RS256", "a");
    assert_eq!(fixture.error(&bare(&another)).await, Some(TokenError::UnknownKey), "the signing key may be new");
    // The provider rotates its only key. The new key is found, although neither it nor the token has an id.
    fixture.change(&json!({"keys": [nameless(&another)]}).to_string()).await;
    assert!(fixture.auth.verify(&bare(&another), "here").await.is_ok());
    let fixture = Fixture::with_keys(json!([nameless(&rsa), nameless(&another)])).await;
    assert_eq!(fixture.error(&bare(&rsa)).await, Some(TokenError::UnknownKey), "two keys match");
}

// Promise tokens-are-checked.
#[tokio::test]
async fn invalid_required_claim_is_rejected_with_a_specific_error() {
    let signer = Signer::ed25519("ed");
    let fixture = Fixture::with_keys(json!([signer.public])).await;
    let cases = [
        (json!({"exp": NOW_S}), "expired"),
        (json!({"exp": "-"}), "`exp`"),
        (json!({"exp": "soon"}), "`exp`"),
        (json!({"iat": "-"}), "`iat`"),
        (json!({"sub": "-"}), "`sub`"),
        (json!({"sub": ""}), "`sub`"),
        (json!({"sub": "x".repeat(257)}), "`sub`"),
        (json!({"aud": "other"}), "\"hansard\" must be in its `aud`"),
        (json!({"aud": ["a", "b"]}), "\"hansard\" must be in its `aud`"),
        (json!({"aud": "-"}), "`aud`"),
        (json!({"iss": "https://id/"}), "must be exactly \"https://id\""),
        (json!({"iss": "-"}), "`iss`"),
        (json!({"nbf": "tomorrow"}), "`nbf`"),
        (json!({"nbf": NOW_S + 6}), "not valid yet"),
        (json!({"iat": NOW_S + 6}), "not valid yet"),
    ];
    for (change, wanted) in cases {
        let error = fixture.error(&signer.sign(&with(&change))).await.expect("not admitted").to_string();
        assert!(error.contains(wanted), "{change}: {error}");
    }
    let early = with(&json!({"nbf": NOW_S + 5}));
    assert!(fixture.auth.verify(&signer.sign(&early), "here").await.is_ok(), "a small clock skew is tolerated");
}

// Promise tokens-are-checked.
#[tokio::test]
async fn mistyped_issuer_subject_or_audience_is_rejected() {
    let signer = Signer::ed25519("ed");
    let fixture = Fixture::with_keys(json!([signer.public])).await;
    let mistyped = [json!(7), json!(true), json!(null), json!({"id": "hansard"})];
    let cases = ["iss", "sub", "aud"].into_iter().flat_map(|claim| mistyped.clone().map(|value| (claim, value)));
    for (name, value) in cases.chain([("iss", json!(["https://id"])), ("sub", json!(["alice"]))]) {
        let error = fixture.error(&signer.sign(&with(&json!({name: value})))).await;
        assert!(matches!(error, Some(TokenError::Claim { claim, .. }) if claim == name), "{name} {value}: {error:?}");
    }
}

// Promise tokens-are-checked.
#[tokio::test]
async fn unknown_header_is_rejected_only_if_critical() {
    let signer = Signer::ed25519("ed");
    let fixture = Fixture::with_keys(json!([signer.public])).await;
    let mut header = json!({"alg": "EdDSA", "kid": "ed", "tenant": {"id": 7}});
    assert_eq!(fixture.error(&signer.sign_under(&header, &claims())).await, None);
    header["crit"] = json!(["tenant"]);
    assert_eq!(fixture.error(&signer.sign_under(&header, &claims())).await, Some(TokenError::Critical));
}

// Promise tokens-are-checked: A malformed optional claim does not reject a token, and operators are recognised in each
// provider's format.
#[tokio::test]
async fn malformed_optional_claim_does_not_reject_the_token() {
    let signer = Signer::ed25519("ed");
    let fixture = Fixture::with_keys(json!([signer.public])).await;
    let odd =
        [json!(null), json!("staff"), json!(7), json!({"a": [1]}), json!([{"b": null}, 3]), json!("x".repeat(300))];
    for claim in ["roles", "jti", "groups", "scope", "realm_access"] {
        for value in &odd {
            let token = signer.sign(&with(&json!({"roles": "-", "jti": "-", claim: value})));
            let checked =
                fixture.auth.verify(&token, "here").await.unwrap_or_else(|error| panic!("{claim} {value}: {error}"));
            assert!(!checked.operator);
            assert_eq!(checked.token_id.as_deref(), value.as_str().filter(|id| claim == "jti" && id.len() <= 256));
        }
    }
    let several = with(&json!({"aud": ["other", 3, "hansard"], "nbf": null}));
    assert!(fixture.auth.verify(&signer.sign(&several), "here").await.is_ok());
}

#[tokio::test]
async fn forged_and_malformed_tokens_are_rejected() {
    let (signer, other) = (Signer::ed25519("ed"), Signer::ed25519("ed"));
    let rsa = Signer::rsa("RS256", "rsa");
    let fixture = Fixture::with_keys(json!([signer.public, rsa.public])).await;
    assert_eq!(fixture.error(&other.sign(&claims())).await, Some(TokenError::Forged));
    assert_eq!(fixture.error(&Signer::ed25519("new").sign(&claims())).await, Some(TokenError::UnknownKey));
    assert_eq!(fixture.error(&Signer::ecdsa("ES256", "ed").sign(&claims())).await, Some(TokenError::Forged));

    let good = signer.sign(&claims());
    let parts: Vec<&str> = good.split('.').collect();
    let raised = BASE64URL_NOPAD.encode(with(&json!({"sub": "root"})).to_string().as_bytes());
    assert_eq!(fixture.error(&format!("{}.{raised}.{}", parts[0], parts[2])).await, Some(TokenError::Forged));
    for token in ["x", "", "a.b.c", &format!("{}.{}", parts[0], parts[1]), &format!("{good}.x.y")] {
        assert_eq!(fixture.error(token).await, Some(TokenError::Malformed), "{token}");
    }
    for alg in ["none", "HS256", "RS512", "rs256", ""] {
        let token = signer.sign_under(&json!({"alg": alg, "kid": "ed"}), &claims());
        assert_eq!(fixture.error(&token).await, Some(TokenError::Algorithm), "{alg}");
    }
    // Algorithm confusion: an HMAC keyed with the public key, in a token whose header names a public-key algorithm.
    let secret = serde_json::to_vec(&rsa.public).unwrap();
    let hmac = jsonwebtoken::crypto::sign(
        format!("{}.{}", parts[0], parts[1]).as_bytes(),
        &jsonwebtoken::EncodingKey::from_secret(&secret).unwrap(),
        jsonwebtoken::Algorithm::HS256,
    );
    let confused = format!("{}.{}.{}", parts[0], parts[1], hmac.unwrap());
    assert_eq!(fixture.error(&confused).await, Some(TokenError::Forged));
    let critical = signer.sign_under(&json!({"alg": "EdDSA", "kid": "ed", "crit": ["exp"], "exp": 1}), &claims());
    assert_eq!(fixture.error(&critical).await, Some(TokenError::Critical));
}

// Promise tokens-are-checked: Keys and certificates are reloaded by content, regardless of file modification times.
// Keys that cannot be reloaded expire after a day.
#[tokio::test]
async fn key_file_is_reloaded_despite_unchanged_modification_time() {
    let (old, new) = (Signer::ed25519("old"), Signer::ed25519("new"));
    let fixture = Fixture::with_keys(json!([old.public])).await;
    assert_eq!(fixture.error(&new.sign(&claims())).await, Some(TokenError::UnknownKey));
    // The new file has the same length and modification time.
    fixture.change(&json!({"keys": [new.public]}).to_string()).await;
    assert!(fixture.auth.verify(&new.sign(&claims()), "here").await.is_ok());
    fixture.change("half a fi").await;
    assert!(fixture.error(&old.sign(&claims())).await.is_some());
    assert!(
        fixture.auth.verify(&new.sign(&claims()), "here").await.is_ok(),
        "a broken file leaves the keys as they are"
    );
}

// Promise tokens-are-checked.
#[tokio::test]
async fn keys_expire_after_a_day_without_successful_reload() {
    let signer = Signer::ed25519("ed");
    let fixture = Fixture::with_keys(json!([signer.public])).await;
    let token = signer.sign(&with(&json!({"exp": NOW_S + 1_000_000})));
    fixture.change("nothing").await;
    fixture.clock.advance(86_399 * 1_000_000);
    assert!(fixture.auth.verify(&token, "here").await.is_ok());
    fixture.clock.advance(1_000_000);
    assert_eq!(fixture.error(&token).await, Some(TokenError::UnknownKey));
    fixture.change(&json!({"keys": [signer.public]}).to_string()).await;
    assert!(fixture.auth.verify(&token, "here").await.is_ok(), "keys received again");
}

// Promise tokens-are-checked.
#[tokio::test]
async fn cached_token_is_rejected_after_expiry_or_key_change() {
    let (signer, next) = (Signer::ed25519("ed"), Signer::ed25519("ed"));
    let fixture = Fixture::with_keys(json!([signer.public])).await;
    let (brief, long) = (signer.sign(&claims()), signer.sign(&with(&json!({"exp": NOW_S + 600}))));
    assert_eq!((fixture.error(&brief).await, fixture.error(&long).await), (None, None));
    fixture.clock.advance(60 * 1_000_000);
    assert_eq!((fixture.error(&brief).await, fixture.error(&long).await), (Some(TokenError::Expired), None));
    // Another key with the same id replaces the signing key.
    fixture.change(&json!({"keys": [next.public]}).to_string()).await;
    fixture.auth.keys.start().await.unwrap();
    assert_eq!(fixture.error(&long).await, Some(TokenError::Forged));
}

// Promise revoked-within-a-second.
#[tokio::test]
async fn tokens_are_revoked_by_user_and_by_token_id() {
    use hansard_proto::cluster::v1 as edge;
    let Fixture { auth, clock, .. } = Fixture::with_keys(json!([Signer::ed25519("ed").public])).await;
    let person = PersonId::from_bytes([3; 16]);
    let issued = |issued_s, epoch| Principal {
        person,
        epoch,
        operator: false,
        issuer: "i".into(),
        token_id: Some("t1".into()),
        issued_s,
        expires_s: NOW_S + 60,
        scopes: hansard_router_base::principal::Scopes::ALL,
        notice: 0,
        program: false,
        owner: None,
    };
    assert!(auth.check_revoked(&issued(NOW_S, 0), 0).is_ok());
    let by_person = edge::Revocation {
        person: person.as_bytes().to_vec().into(),
        not_before_s: NOW_S + 1,
        epoch: 1,
        ..edge::Revocation::default()
    };
    auth.directory.merge(edge::Directory { revoked: vec![by_person], ..edge::Directory::default() });
    let valid_from_s = NOW_S + 1 + TOKEN_LEEWAY_S;
    let until = TokenError::RevokedUntil { valid_from_s, now_s: NOW_S };
    let status = until.clone().into_status();
    assert!(status.message.contains("2027-01-15T08:00:06Z"), "{}", status.message);
    assert_eq!(hansard_proto::status::retry_after(&status), Some(std::time::Duration::from_secs(6)));
    // Two tokens: one issued before the revocation by a clock with the maximum tolerated skew, and one issued a second
    // after it by an accurate clock.
    for issued_s in [NOW_S + TOKEN_LEEWAY_S, NOW_S + 2] {
        assert_eq!(auth.check_revoked(&issued(issued_s, 1), 0), Err(until.clone()));
    }
    clock.advance((1 + TOKEN_LEEWAY_S) * 1_000_000);
    assert_eq!(
        auth.check_revoked(&issued(valid_from_s - 1, 1), 0),
        Err(TokenError::Revoked),
        "an earlier token stays revoked"
    );
    assert!(auth.check_revoked(&issued(valid_from_s, 1), 0).is_ok());
    assert_eq!(
        auth.check_revoked(&issued(valid_from_s, 0), 0),
        Err(TokenError::Revoked),
        "admitted before the revocation"
    );
    let by_id = edge::Revocation { token_id: "t1".into(), ..edge::Revocation::default() };
    auth.directory.merge(edge::Directory { revoked: vec![by_id], ..edge::Directory::default() });
    assert_eq!(auth.check_revoked(&issued(valid_from_s, 1), 0), Err(TokenError::Revoked));
}

#[tokio::test]
async fn backdated_entra_id_token_gets_its_real_issue_time() {
    // As measured in keycloakify/oidc-spa#162, `iat` and `nbf` are five minutes before the real issue time, and the
    // token is then valid for an hour or more.
    let (signer, issuer) = (Signer::ed25519("ed"), "https://login.microsoftonline.com/7d4c/v2.0");
    let mut fixture = Fixture::with_keys(json!([signer.public])).await;
    fixture.auth.rules.issuer = issuer.to_owned();
    let issued_s = async |back_s: i64, life_s: i64| {
        let claimed_s = NOW_S - back_s;
        let change = json!({"iss": issuer, "iat": claimed_s, "nbf": claimed_s, "exp": claimed_s + life_s});
        fixture.auth.verify(&signer.sign(&with(&change)), "here").await.unwrap().issued_s - NOW_S
    };
    assert_eq!(issued_s(300, 3_900).await, 0);
    assert_eq!(issued_s(400, 5_700).await, -100);
    assert_eq!(issued_s(0, 3_900).await, 0, "no token is issued in the future");
    assert_eq!(issued_s(300, 900).await, -300, "a token that is not backdated has a shorter life");
}

#[tokio::test]
async fn id_and_logout_tokens_are_rejected_for_api_calls() {
    let signer = Signer::ed25519("ed");
    let fixture = Fixture::with_keys(json!([signer.public])).await;
    let tried = async |kind: &str, change: Value| {
        let header = json!({"alg": signer.alg, "kid": signer.kid, "typ": kind});
        fixture.auth.verify(&signer.sign_under(&header, &with(&change)), "here").await.err()
    };
    for (kind, good) in [
        ("JWT", json!({})),
        ("at+jwt", json!({"nonce": "n"})),
        ("application/at+JWT", json!({})),
        // Access tokens with a `nonce`, from Keycloak before release 25 and from other providers, are recognised by
        // `typ` or `scope`.
        ("JWT", json!({"nonce": "n", "typ": "Bearer"})),
        ("JWT", json!({"nonce": "n", "scope": "openid"})),
    ] {
        assert_eq!(tried(kind, good.clone()).await, None, "{kind} {good}");
    }
    for (kind, bad) in [("logout+jwt", json!({})), ("JWT", json!({"events": {}})), ("JWT", json!({"nonce": "n"}))] {
        assert_eq!(tried(kind, bad.clone()).await, Some(TokenError::OtherPurpose), "{kind} {bad}");
    }
}
