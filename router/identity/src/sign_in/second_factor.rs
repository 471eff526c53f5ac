//! Requires a second factor after a password or a reset link, and sets one up (ADR 55).

use std::sync::Arc;

use axum::extract::State;
use axum::response::Response;
use hansard_domain::level::SECOND_FACTOR;
use hansard_domain::{Refusal, RequestId};
use hansard_proto::rpc::Status;
use hansard_proto::status;
use hansard_router_base::http_util::response;
use hansard_router_base::{reason, refuse};
use http::header::SET_COOKIE;
use http::{HeaderValue, StatusCode};
use serde::Deserialize;
use serde_json::json;
use tonic::Code;

use super::SignIn;
use super::begin::{begin, begin_with_request_id, cookie_response};
use super::request::{OwnPageRequest, Refused};
use super::totp::{Totp, generate_secret};
use crate::accounts::Holder;
use crate::accounts::factors::Factors;

/// The optional fields of a request that signs a user in.
#[derive(Deserialize)]
struct Proof {
    #[serde(default)]
    code: String,
    /// The secret that is being set up.
    #[serde(default)]
    totp_secret: String,
}

/// Starts a session for a user whose password is right, if their second factor is too.
pub(super) async fn sign_in(
    sign_in: &SignIn,
    own: &OwnPageRequest,
    (holder, operator): (&Holder, bool),
) -> Result<Response, Status> {
    sign_in.identity.auth.check_account(holder)?;
    let factors = sign_in.identity.accounts().factors(holder, operator).await?;
    if let Some(cookie) = check(sign_in, own, (holder, operator), &factors).await? {
        return Ok(cookie_response(cookie));
    }
    if !factors.is_required {
        return Ok(cookie_response(begin(sign_in, &own.site, &own.headers, &own.peer, (holder, operator)).await?));
    }
    if own.read::<Proof>()?.totp_secret.is_empty() {
        return Err(setup_needed(sign_in));
    }
    let mut response = set_up(sign_in, own, holder).await?;
    response
        .headers_mut()
        .insert(SET_COOKIE, begin(sign_in, &own.site, &own.headers, &own.peer, (holder, operator)).await?);
    Ok(response)
}

/// Requires the second factor that a user has. A valid code is used up by starting a session, whose cookie is returned.
pub(super) async fn check(
    sign_in: &SignIn,
    own: &OwnPageRequest,
    (holder, operator): (&Holder, bool),
    factors: &Factors,
) -> Result<Option<HeaderValue>, Status> {
    let Some(stored) = &factors.totp else {
        // Otherwise a stolen password would be enough to set up an app.
        let text = "company policy does not allow signing in with only a password: use your passkey";
        return if factors.is_required && factors.has_passkey {
            Err(refuse::unauthenticated(reason::PASSKEY_REQUIRED, text))
        } else {
            Ok(None)
        };
    };
    let Proof { code, .. } = own.read()?;
    if code.is_empty() {
        let text = "enter the code from your authenticator app, or a recovery code";
        return Err(refuse::unauthenticated(reason::SECOND_FACTOR_REQUIRED, text));
    }
    // Attempts count by user id, because a directory accepts several spellings of a user name.
    let (accounts, account) = (sign_in.identity.accounts(), format!("Code {}", holder.person));
    if let Some(wait) = accounts.count_guess(&account, &own.peer.host(), false, 0).await? {
        return Err(status::retryable(
            Code::ResourceExhausted,
            reason::RATE_LIMITED,
            "too many wrong codes: try again later",
            wait,
        ));
    }
    let request =
        verify(sign_in, &Totp::decode(stored).ok_or_else(|| refuse::unexpected_response().into_status())?, &code)?;
    let begun =
        begin_with_request_id(sign_in, &own.site, &own.headers, &own.peer, (holder, operator, ""), request).await;
    let cookie = begun.map_err(|refused| refuse_reuse(sign_in, refused))?;
    accounts.count_guess(&account, &own.peer.host(), true, 0).await?;
    Ok(Some(cookie))
}

/// Returns the refusal that asks the user to set up an authenticator app, with a new secret for it.
pub(super) fn setup_needed(sign_in: &SignIn) -> Status {
    let text = "company policy requires a second factor: add this account to an authenticator app";
    status::with_metadata(
        Code::Unauthenticated,
        reason::SECOND_FACTOR_SETUP,
        text,
        [("totp_secret", generate_secret(&*sign_in.identity.entropy))],
    )
}

/// `POST /v1/account/totp/begin`: returns a new secret. Nothing is stored yet.
pub(super) async fn begin_setup(State(sign_in): State<Arc<SignIn>>, own: OwnPageRequest) -> Result<Response, Refused> {
    own.signed_in(&sign_in).await?;
    check_level(&sign_in)?;
    Ok(response::json(
        StatusCode::OK,
        json!({ "totp_secret": generate_secret(&*sign_in.identity.entropy) }).to_string(),
    ))
}

/// `POST /v1/account/totp/finish`: sets up or replaces the user's second factor.
pub(super) async fn finish_setup(State(sign_in): State<Arc<SignIn>>, own: OwnPageRequest) -> Result<Response, Refused> {
    let holder = own.signed_in(&sign_in).await?.holder;
    check_level(&sign_in)?;
    Ok(set_up(&sign_in, &own, &holder).await?)
}

/// Stores the secret once a code shows that the user's app has it. The response has the recovery codes.
async fn set_up(sign_in: &SignIn, own: &OwnPageRequest, holder: &Holder) -> Result<Response, Status> {
    let Proof { code, totp_secret } = own.read()?;
    let invalid =
        || refuse::frame(reason::INVALID_ARGUMENT, "`totp_secret` must be the secret that the router returned");
    let mut totp = Totp::from_secret(&totp_secret).ok_or_else(invalid)?;
    let request = verify(sign_in, &totp, &code)?;
    let codes = totp.add_recovery_codes(&*sign_in.identity.entropy);
    let accounts = sign_in.identity.accounts();
    accounts.set_totp(holder, request, &totp.encode()).await.map_err(|refused| refuse_reuse(sign_in, refused))?;
    // A repeated request succeeds without storing its own recovery codes.
    if accounts.factors(holder, false).await?.totp.is_none_or(|stored| stored != totp.encode()) {
        return Err(wrong_code(sign_in));
    }
    Ok(response::json(StatusCode::OK, json!({ "recovery_codes": codes }).to_string()))
}

fn check_level(sign_in: &SignIn) -> Result<(), Status> {
    let is_supported = sign_in.identity.directory.feature_level() >= SECOND_FACTOR;
    if is_supported { Ok(()) } else { Err(status::from_refusal(Refusal::LevelTooLow)) }
}

fn verify(sign_in: &SignIn, totp: &Totp, code: &str) -> Result<RequestId, Status> {
    let now_s = u64::try_from(sign_in.identity.clock.now_us() / 1_000_000).unwrap_or(0);
    totp.verify(code, now_s).ok_or_else(|| wrong_code(sign_in))
}

fn refuse_reuse(sign_in: &SignIn, refused: Status) -> Status {
    if status::refusal_of(&refused) == Some(Refusal::RequestReused) { wrong_code(sign_in) } else { refused }
}

fn wrong_code(sign_in: &SignIn) -> Status {
    sign_in.identity.metrics.sign_in_refused("wrong_code");
    let text = "this code is wrong or was already used: wait for the next code, and check your device's clock";
    refuse::unauthenticated(reason::SECOND_FACTOR_REQUIRED, text)
}
