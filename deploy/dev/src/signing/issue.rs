//! Builds and signs a JWT.

use std::time::Duration;

use anyhow::Result;
use data_encoding::HEXLOWER;
use hansard_runtime::{Clock, Entropy, OsEntropy, SystemClock};
use jsonwebtoken::{Algorithm, EncodingKey, Header, encode};
use serde::Serialize;

use super::SigningKey;

/// The claims of a token to issue.
#[derive(Debug)]
pub struct Grant<'a> {
    pub issuer: &'a str,
    pub audience: &'a str,
    pub subject: &'a str,
    pub operator: bool,
    /// Whether the token may open trunks. This only has an effect for an operator.
    pub trunk: bool,
    pub ttl: Duration,
}

pub struct Issued {
    pub text: String,
    /// The token's `jti` claim.
    pub id: String,
    /// The expiry time, in seconds since the Unix epoch.
    pub expires_s: u64,
}

#[derive(Serialize)]
struct Claims<'a> {
    iss: &'a str,
    sub: &'a str,
    aud: &'a str,
    iat: u64,
    exp: u64,
    jti: &'a str,
    #[serde(skip_serializing_if = "<[_]>::is_empty")]
    roles: &'a [&'a str],
    #[serde(skip_serializing_if = "Option::is_none")]
    scope: Option<&'a str>,
}

pub fn now_s() -> u64 {
    u64::try_from(SystemClock.now_us() / 1_000_000).unwrap_or(0)
}

pub fn issue(key: &SigningKey, grant: &Grant<'_>, now_s: u64) -> Result<Issued> {
    let id = HEXLOWER.encode(&OsEntropy.id());
    let expires_s = now_s.saturating_add(grant.ttl.as_secs());
    let roles: &[&str] = if grant.operator { &["operator"] } else { &[] };
    let claims = Claims {
        iss: grant.issuer,
        sub: grant.subject,
        aud: grant.audience,
        iat: now_s,
        exp: expires_s,
        jti: &id,
        roles,
        scope: grant.trunk.then_some("trunk"),
    };
    let mut header = Header::new(Algorithm::EdDSA);
    header.kid = Some(key.id());
    let text = encode(&header, &claims, &EncodingKey::from_ed_der(&key.der()))?;
    Ok(Issued { text, id, expires_s })
}

#[cfg(test)]
mod tests {
    use jsonwebtoken::jwk::JwkSet;
    use jsonwebtoken::{DecodingKey, Validation, decode, decode_header};
    use serde_json::Value;

    use super::*;

    fn round_trip(operator: bool) -> (Issued, Value) {
        let directory = tempfile::tempdir().unwrap();
        let key = SigningKey::load_or_create(&directory.path().join("key")).unwrap();
        let ttl = Duration::from_secs(60);
        let grant = Grant { issuer: "https://i", audience: "hansard", subject: "carol", operator, trunk: false, ttl };
        let issued = issue(&key, &grant, now_s()).unwrap();
        let jwks: JwkSet = serde_json::from_value(key.jwks()).unwrap();
        let kid = decode_header(&issued.text).unwrap().kid.unwrap();
        let public = DecodingKey::from_jwk(jwks.find(&kid).unwrap()).unwrap();
        let mut wanted = Validation::new(Algorithm::EdDSA);
        wanted.set_audience(&["hansard"]);
        wanted.set_issuer(&["https://i"]);
        let claims = decode(&issued.text, &public, &wanted).unwrap().claims;
        (issued, claims)
    }

    #[test]
    fn issued_token_verifies_against_jwks() {
        let (issued, claims) = round_trip(true);
        assert_eq!(claims["sub"], "carol");
        assert_eq!(claims["jti"], issued.id.as_str());
        assert_eq!(claims["exp"], issued.expires_s);
        assert_eq!(claims["roles"], serde_json::json!(["operator"]));
    }

    #[test]
    fn non_operator_token_has_no_roles_claim() {
        assert!(round_trip(false).1.get("roles").is_none());
    }
}
