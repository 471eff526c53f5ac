//! Registering a passkey, and signing in with a passkey. The browser stores the timestamped challenge, and the
//! authenticator signs it. The cluster remembers used challenges, so that a response cannot be replayed.

use std::sync::Arc;

use axum::extract::State;
use axum::response::{IntoResponse, Response};
use data_encoding::BASE64URL_NOPAD;
use hansard_domain::meta::identity::{Attribute, CredentialKind};
use hansard_domain::{Refusal, RequestId};
use hansard_proto::rpc::Status;
use hansard_proto::status;
use hansard_router_base::http_util::response;
use hansard_router_base::{reason, refuse};
use http::StatusCode;
use http::header::SET_COOKIE;
use serde_json::{Value, json};

use super::SignIn;
use super::begin::{begin_with_request_id, cookie_response};
use super::passwords::check_offered;
use super::request::{OwnPageRequest, Refused};
use super::webauthn::{ALGORITHMS, ExpectedClientData, MadePasskey, Passkey, PasskeyError, Used};
use crate::accounts::sha256;

/// The cookie that holds a challenge.
const COOKIE: &str = "hansard-passkey";
const CHALLENGE_LIFE_S: i64 = 300;

impl From<PasskeyError> for Refused {
    fn from(error: PasskeyError) -> Self {
        Self(refuse::unauthenticated(reason::SIGN_IN_REFUSED, &error.to_string()))
    }
}

/// `POST /v1/sign-in/passkey/begin`.
pub(super) async fn begin_authentication(
    State(sign_in): State<Arc<SignIn>>,
    own: OwnPageRequest,
) -> Result<Response, Refused> {
    check_offered(&sign_in)?;
    let options = |challenge: &str| json!({ "challenge": challenge, "rpId": own.site.host(), "timeout": CHALLENGE_LIFE_S * 1_000, "userVerification": "required" });
    Ok(challenge(&sign_in, &own, options))
}

/// `POST /v1/sign-in/passkey/finish`, with `PublicKeyCredential.toJSON()`.
pub(super) async fn finish_authentication(
    State(sign_in): State<Arc<SignIn>>,
    own: OwnPageRequest,
) -> Result<Response, Refused> {
    check_offered(&sign_in)?;
    let used: Used = own.read()?;
    let (id, challenge, origin) = (used.id()?, current_challenge(&sign_in, &own)?, own.site.origin());
    let unknown = || refuse::unauthenticated(reason::SIGN_IN_REFUSED, "this passkey is not registered");
    let held = sign_in.identity.accounts().passkey(&id).await?.ok_or_else(unknown)?;
    let (holder, stored) = held.holder.zip(Passkey::read(&held.credential.data)).ok_or_else(unknown)?;
    let updated = used.check(&stored, &ExpectedClientData { challenge, origin: &origin, host: own.site.host() })?;
    let known = &held.credential.attributes;
    // Write only if the state changed. Writing just to add the id, which passkeys of earlier releases lack, would reset
    // the passkey's date. An isolated office skips the write: the counter only grows, so a later sign-in catches up.
    if updated != stored && sign_in.identity.directory.isolation().is_none() {
        let (request, label) = (RequestId::from_bytes(sign_in.identity.entropy.id()), known.text(Attribute::Label));
        sign_in.identity.accounts().add_passkey(&holder, request, &id, label, &updated.to_bytes()).await?;
    }
    let request = request_id_for(challenge);
    let begun =
        begin_with_request_id(&sign_in, &own.site, &own.headers, &own.peer, (&holder, false, ""), request).await;
    Ok(cookie_response(begun.map_err(|refused| {
        match status::has_reason(&refused, Refusal::RequestReused.reason()) {
            true => {
                refuse::unauthenticated(reason::SIGN_IN_REFUSED, "this passkey response was already used: try again")
            }
            false => refused,
        }
    })?))
}

/// `POST /v1/account/passkey/begin`.
pub(super) async fn begin_registration(
    State(sign_in): State<Arc<SignIn>>,
    own: OwnPageRequest,
) -> Result<Response, Refused> {
    check_offered(&sign_in)?;
    let who = own.signed_in(&sign_in).await?.holder;
    let company = Some(sign_in.config.company.as_str()).filter(|name| !name.is_empty()).unwrap_or("Hansard");
    let existing = sign_in.identity.accounts().credentials(&who, CredentialKind::Passkey).await?;
    let names =
        existing.iter().map(|(_, row)| row.attributes.text(Attribute::ExternalId)).filter(|name| !name.is_empty());
    let existing: Vec<Value> = names.map(|name| json!({ "type": "public-key", "id": name })).collect();
    let keys: Vec<Value> = ALGORITHMS.iter().map(|alg| json!({ "type": "public-key", "alg": alg })).collect();
    let options = |challenge: &str| {
        json!({
            "challenge": challenge,
            "rp": { "id": own.site.host(), "name": company },
            "user": { "id": BASE64URL_NOPAD.encode(who.person.as_bytes()), "name": who.name(), "displayName": who.name() },
            "pubKeyCredParams": keys,
            // Without this list an authenticator would overwrite its passkey, and the old passkey would stay listed but
            // unusable.
            "excludeCredentials": existing,
            "timeout": CHALLENGE_LIFE_S * 1_000,
            "attestation": "none",
            "authenticatorSelection": { "residentKey": "required", "requireResidentKey": true, "userVerification": "required" },
        })
    };
    Ok(challenge(&sign_in, &own, options))
}

/// `POST /v1/account/passkey/finish`, with `PublicKeyCredential.toJSON()` and an optional `label`.
pub(super) async fn finish_registration(
    State(sign_in): State<Arc<SignIn>>,
    own: OwnPageRequest,
) -> Result<Response, Refused> {
    check_offered(&sign_in)?;
    let who = own.signed_in(&sign_in).await?.holder;
    let (made, body): (MadePasskey, Value) = (own.read()?, own.read()?);
    let (challenge, origin) = (current_challenge(&sign_in, &own)?, own.site.origin());
    let (id, passkey) = made.check(&ExpectedClientData { challenge, origin: &origin, host: own.site.host() })?;
    let label = body["label"].as_str().unwrap_or("Passkey");
    sign_in.identity.accounts().add_passkey(&who, request_id_for(challenge), &id, label, &passkey.to_bytes()).await?;
    Ok(cookie_response(own.site.set_cookie(COOKIE, "", 0, false)))
}

/// Responds with a new challenge, which consists of the time and 24 random bytes, and stores it in a cookie.
fn challenge(sign_in: &SignIn, own: &OwnPageRequest, options: impl FnOnce(&str) -> Value) -> Response {
    let mut bytes = [0; 32];
    sign_in.identity.entropy.fill(&mut bytes);
    bytes[..8].copy_from_slice(&now_s(sign_in).to_be_bytes());
    let challenge = BASE64URL_NOPAD.encode(&bytes);
    let cookie = own.site.set_cookie(COOKIE, &challenge, CHALLENGE_LIFE_S, false);
    ([(SET_COOKIE, cookie)], response::json(StatusCode::OK, options(&challenge).to_string())).into_response()
}

/// Returns the challenge from the browser's cookie, unless it has expired.
fn current_challenge<'a>(sign_in: &SignIn, own: &'a OwnPageRequest) -> Result<&'a str, Status> {
    let challenge = own.site.cookie(&own.headers, COOKIE);
    let issued_s = challenge.and_then(|text| {
        let bytes = BASE64URL_NOPAD.decode(text.as_bytes()).ok()?;
        bytes.first_chunk().map(|time| i64::from_be_bytes(*time))
    });
    // Another router's clock may be ahead.
    let fresh = issued_s.is_some_and(|issued_s| issued_s.abs_diff(now_s(sign_in)) <= CHALLENGE_LIFE_S.unsigned_abs());
    let late = || refuse::unauthenticated(reason::SIGN_IN_REFUSED, "the passkey request has expired: try again");
    challenge.filter(|_| fresh).ok_or_else(late)
}

/// Derives the request id from the challenge, so that a replayed response has the same id.
fn request_id_for(challenge: &str) -> RequestId {
    let hash = sha256(&[b"hansard passkey answer", challenge.as_bytes()]);
    RequestId::from_bytes(*hash.first_chunk().expect("a hash has 32 bytes"))
}

fn now_s(sign_in: &SignIn) -> i64 {
    sign_in.identity.clock.now_us().div_euclid(1_000_000)
}
