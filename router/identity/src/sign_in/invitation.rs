//! Joining by invitation. The link is `/join#SECRET`. Browsers do not send the URL fragment, so the page sends the
//! secret itself.

use std::sync::Arc;

use axum::extract::{Request, State};
use axum::response::Response;
use hansard_domain::RequestId;
use hansard_domain::meta::identity::{Attribute, CredentialKind, password_id};
use hansard_proto::rpc::Status;
use hansard_proto::visible;
use hansard_router_base::http_util::bearer;
use hansard_router_base::http_util::response;
use hansard_router_base::{convert, reason, refuse};
use http::{HeaderMap, StatusCode};
use serde::Deserialize;
use serde_json::json;

use super::SignIn;
use super::begin::{REVOCATION_SECOND, begin, cookie_response, revoke_all_and_begin};
use super::hashing::check_new;
use super::passwords::check_offered;
use super::request::{OwnPageRequest, Refused, peer};
use super::second_factor;
use crate::accounts::{HeldCredential, Secret};

/// The maximum length of a user name, in bytes.
const MAX_USER_NAME: usize = 256;

#[derive(Deserialize)]
struct Guest {
    user_name: String,
    #[serde(default)]
    name: String,
    /// Empty if the user creates a passkey instead.
    #[serde(default)]
    password: String,
}

/// `GET /v1/invitation`: returns the invitee's details and the inviter's name.
pub(super) async fn invited(State(sign_in): State<Arc<SignIn>>, request: Request) -> Result<Response, Refused> {
    let _permit = sign_in.acquire_slot(&peer(request.extensions())?).await?;
    let (_, held) = find(&sign_in, request.headers()).await?;
    let attributes = &held.credential.attributes;
    // A password reset link stores only the user name, so the display name comes from the account.
    let mut user = None;
    if let Some(person) = attributes.id(Attribute::Guest).filter(|_| attributes.has(Attribute::Email)) {
        let found = sign_in.identity.accounts().by_user_name(attributes.text(Attribute::Email)).await?;
        user = found.filter(|found| found.person == person);
    }
    let body = json!({
        "company": sign_in.config.company,
        "name": user.as_ref().map_or(attributes, |user| &user.account.attributes).text(Attribute::Name),
        "email": attributes.text(Attribute::Email),
        "by": held.holder.as_ref().map(|holder| holder.name()),
        "expires": convert::timestamp_s(held.credential.expires_s()).to_string(),
    });
    Ok(response::json(StatusCode::OK, body.to_string()))
}

/// `POST /v1/invitation`: accepts the invitation and signs the user in.
pub(super) async fn accept(State(sign_in): State<Arc<SignIn>>, own: OwnPageRequest) -> Result<Response, Refused> {
    check_offered(&sign_in)?;
    let guest: Guest = own.read()?;
    let (secret, held) = find(&sign_in, &own.headers).await?;
    if guest.user_name.len() > MAX_USER_NAME || !visible::is_visible(&guest.user_name) {
        let text = "choose a user name of 1 to 256 bytes, such as your e-mail address";
        return Err(refuse::frame(reason::BAD_NAME, text).into());
    }
    let hash = match guest.password.as_str() {
        "" => String::new(),
        password => {
            check_new(password, &guest.user_name)?;
            sign_in.passwords.hash(guest.password, &*sign_in.identity.entropy).await?
        }
    };
    let accounts = sign_in.identity.accounts();
    // A reset link replaces only the password.
    if let Some(person) = held.credential.attributes.id(Attribute::Guest)
        && let Some(user) = accounts.by_id(person).await?
    {
        second_factor::check(&sign_in, &own, (&user, false), &accounts.factors(&user, false).await?).await?;
    }
    let holder = accounts.accept(&secret, &guest.user_name, &guest.name, &hash).await?;
    let factors = accounts.factors(&holder, false).await?;
    let request = || RequestId::from_bytes(sign_in.identity.entropy.id());
    if factors.is_required && factors.totp.is_none() && !factors.has_passkey && !hash.is_empty() {
        // The password is set. The user now signs in with it, and sets up the second factor there.
        if held.credential.attributes.has(Attribute::Guest) {
            accounts.end_all(&holder, request()).await?;
            tokio::time::sleep(REVOCATION_SECOND).await;
        }
        return Err(second_factor::setup_needed(&sign_in).into());
    }
    if held.credential.attributes.id(Attribute::Guest).is_none() {
        return Ok(cookie_response(begin(&sign_in, &own.site, &own.headers, &own.peer, (&holder, false)).await?));
    }
    // A user who resets their password by choosing a passkey has still lost the old password. Others may know it, so
    // remove it.
    if hash.is_empty() && accounts.password(holder.person).await?.is_some() {
        accounts.end(&holder, request(), password_id(holder.person)).await?;
    }
    Ok(cookie_response(revoke_all_and_begin(&sign_in, &own, &holder).await?))
}

async fn find(sign_in: &SignIn, headers: &HeaderMap) -> Result<(Secret, HeldCredential), Status> {
    let expired = || {
        refuse::unauthenticated(
            reason::SIGN_IN_REFUSED,
            "this invitation has expired or was already used: ask for a new one",
        )
    };
    let secret = bearer(headers).and_then(Secret::parse).ok_or_else(expired)?;
    let held = sign_in.identity.accounts().by_secret(&secret).await?;
    let held = held.filter(|held| held.credential.kind == CredentialKind::Invitation);
    Ok((secret, held.ok_or_else(expired)?))
}
