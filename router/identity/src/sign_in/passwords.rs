//! Signing in with a password, and changing a password.

use std::sync::Arc;
use std::time::Duration;

use axum::extract::State;
use axum::response::Response;
use hansard_domain::RequestId;
use hansard_domain::meta::identity::{Attribute, may_request_reset};
use hansard_proto::rpc::Status;
use hansard_proto::status;
use hansard_router_base::http_util::response;
use hansard_router_base::{reason, refuse};
use http::StatusCode;
use serde::Deserialize;
use tonic::Code;

use super::SignIn;
use super::begin::{cookie_response, revoke_all_and_begin};
use super::hashing::check_new;
use super::request::{OwnPageRequest, Refused};
use super::second_factor;
use crate::accounts::Holder;

#[derive(Deserialize)]
#[serde(expecting = "struct Given")] // The `expecting` text appears in errors that clients receive.
struct NameAndPassword {
    name: String,
    password: String,
}

#[derive(Deserialize)]
struct Changed {
    #[serde(default)]
    current: String,
    password: String,
}

#[derive(Deserialize)]
struct Forgotten {
    name: String,
}

/// Longer than a change to `meta` takes between distant offices.
const RESET_RESPONSE_TIME: Duration = Duration::from_secs(1);

/// `POST /v1/sign-in/password`: signs in with an LDAP or local password.
pub(super) async fn sign_in(State(sign_in): State<Arc<SignIn>>, own: OwnPageRequest) -> Result<Response, Refused> {
    let NameAndPassword { name, password } = own.read()?;
    if sign_in.ldap.is_none() {
        check_offered(&sign_in)?;
    }
    let account = name.to_lowercase();
    count(&sign_in, &own, &account).await?;
    let (holder, operator) = match check_ldap(&sign_in, (&name, &password), &own.peer.host()).await {
        Ok(Some(found)) => found,
        // Fall back to local passwords: an invited user is not in the directory, and the directory may be down.
        ldap_result => {
            let found = match sign_in.config.has_passwords() {
                true => sign_in.identity.accounts().by_user_name(&name).await?,
                false => None,
            };
            let verified = check(&sign_in, found, password).await;
            (verified.map_err(|refused| ldap_result.err().unwrap_or(refused))?, false)
        }
    };
    sign_in.identity.accounts().count_guess(&account, &own.peer.host(), true, 0).await?;
    Ok(second_factor::sign_in(&sign_in, &own, (&holder, operator)).await?)
}

/// Checks the credentials against LDAP. Returns the user and whether the directory makes them an operator, or `None` if
/// the credentials are wrong or LDAP is not configured.
async fn check_ldap(sign_in: &SignIn, given: (&str, &str), address: &str) -> Result<Option<(Holder, bool)>, Status> {
    let Some(ldap) = &sign_in.ldap else { return Ok(None) };
    ldap.check(&sign_in.identity, given, address).await
}

/// `POST /v1/account/password`: changes the password, or sets the first one.
pub(super) async fn change_password(
    State(sign_in): State<Arc<SignIn>>,
    own: OwnPageRequest,
) -> Result<Response, Refused> {
    let Changed { current, password } = own.read()?;
    check_offered(&sign_in)?;
    let holder = own.signed_in(&sign_in).await?.holder;
    if !holder.account.attributes.has(Attribute::UserName) {
        let text = "your account has no user name, so you could not sign in with a password: ask an operator for a password \
                    reset link, which also lets you choose a user name";
        return Err(refuse::frame(reason::BAD_NAME, text).into());
    }
    check_new(&password, holder.name())?;
    if sign_in.identity.accounts().password(holder.person).await?.is_some() {
        let account = holder.person.to_string();
        count(&sign_in, &own, &account).await?;
        check(&sign_in, Some(holder.clone()), current).await?;
        sign_in.identity.accounts().count_guess(&account, &own.peer.host(), true, 0).await?;
    }
    let hash = sign_in.passwords.hash(password, &*sign_in.identity.entropy).await?;
    sign_in
        .identity
        .accounts()
        .set_password(&holder, RequestId::from_bytes(sign_in.identity.entropy.id()), &hash)
        .await?;
    Ok(cookie_response(revoke_all_and_begin(&sign_in, &own, &holder).await?))
}

/// `POST /v1/sign-in/reset`: e-mails a reset link to a guest. Neither the response nor its timing reveals whether the
/// user exists.
pub(super) async fn request_reset(
    State(sign_in): State<Arc<SignIn>>,
    own: OwnPageRequest,
) -> Result<Response, Refused> {
    let Forgotten { name } = own.read()?;
    check_offered(&sign_in)?;
    let accounts = sign_in.identity.accounts();
    // Requests count like wrong passwords, but cannot lock the user out of signing in.
    count(&sign_in, &own, &format!("\nreset {}", name.to_lowercase())).await?;
    let now_us = sign_in.identity.clock.now_us();
    let found = accounts.by_user_name(&name).await?.filter(|user| may_request_reset(&user.account, now_us));
    let request = async {
        let Some(user) = found else { return };
        if let Err(error) = accounts.request_reset(user.person).await {
            tracing::info!(person = %user.person, error = error.message, "cannot request a password reset link");
        }
    };
    tokio::join!(request, tokio::time::sleep(RESET_RESPONSE_TIME));
    Ok(response::json(StatusCode::ACCEPTED, "{}".to_owned()))
}

/// Fails if local passwords and passkeys are disabled.
pub(super) fn check_offered(sign_in: &SignIn) -> Result<(), Status> {
    if sign_in.config.has_passwords() {
        return Ok(());
    }
    let text = "sign-in with local passwords and passkeys is disabled";
    Err(status::new(Code::Unimplemented, reason::SIGN_IN_UNAVAILABLE, text))
}

/// Counts a password attempt against `account` before it is verified, and refuses it if there were too many.
async fn count(sign_in: &SignIn, own: &OwnPageRequest, account: &str) -> Result<(), Status> {
    let Some(wait) = sign_in.identity.accounts().count_guess(account, &own.peer.host(), false, 0).await? else {
        return Ok(());
    };
    let text = "too many wrong passwords: try again later, or use a passkey";
    Err(status::retryable(Code::ResourceExhausted, reason::RATE_LIMITED, text, wait))
}

/// Verifies a local password. The error does not reveal whether the name or the password was wrong.
async fn check(sign_in: &SignIn, found: Option<Holder>, password: String) -> Result<Holder, Status> {
    let stored = match &found {
        Some(holder) => sign_in.identity.accounts().password(holder.person).await?,
        None => None,
    };
    let verified = sign_in.passwords.verify(password, stored).await?;
    let refused = || refuse::unauthenticated(reason::SIGN_IN_REFUSED, "incorrect user name or password");
    found.filter(|_| verified).ok_or_else(|| {
        sign_in.identity.metrics.sign_in_refused("wrong_password");
        refused()
    })
}
