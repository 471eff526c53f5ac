//! Joining by invitation. The link is `/join#SECRET`. Browsers do not send the URL fragment, so the page sends the
//! secret itself.

use std::sync::Arc;

use axum::extract::{Request, State};
use axum::response::Response;
use hansard_domain::level::GUESTS;
use hansard_domain::meta::identity::{Attribute, Attributes, CredentialKind, password_id};
use hansard_domain::{PersonId, RequestId};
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
use crate::accounts::{HeldCredential, Secret, have_same_domain};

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
    let accounts = sign_in.identity.accounts();
    // A link to an existing account stores no name, so that comes from the account.
    let user = match attributes.id(Attribute::Guest) {
        Some(person) => accounts.by_id(person).await?.map(|user| user.account.attributes),
        None => None,
    };
    let shown = user.as_ref().unwrap_or(attributes);
    let inviter = match attributes.id(Attribute::InvitedBy) {
        Some(PersonId::SYSTEM) => None,
        Some(inviter) => accounts.by_id(inviter).await?,
        None => held.holder.clone(),
    };
    let is_reset = user.as_ref().is_some_and(|user| user.has(Attribute::UserName));
    let body = json!({
        "company": sign_in.config.company,
        "name": shown.text(Attribute::Name),
        // The page suggests this as the user name.
        "email": shown.text(if is_reset { Attribute::UserName } else { Attribute::Email }),
        "by": inviter.as_ref().map(|inviter| inviter.name()),
        "reset": is_reset,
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
    let link = &held.credential.attributes;
    let user = match link.id(Attribute::Guest) {
        Some(person) => accounts.by_id(person).await?,
        None => None,
    };
    let is_reset = user.as_ref().is_some_and(|user| !is_pending(&user.account.attributes));
    if let Some(user) = user.as_ref().filter(|_| is_reset) {
        second_factor::check(&sign_in, &own, (user, false), &accounts.factors(user, false).await?).await?;
    }
    let sponsored = user.as_ref().map(|user| &user.account.attributes).filter(|own| own.has(Attribute::Organisation));
    if !is_reset && sponsored.is_some_and(|own| !have_same_domain(own.text(Attribute::Email), &guest.user_name)) {
        // Otherwise a sponsor could take the name of an employee who has no account yet.
        let text = "use your e-mail address as your user name, or another address in the same domain";
        return Err(refuse::frame(reason::BAD_NAME, text).into());
    }
    let names = Attributes::default().with(Attribute::UserName, &guest.user_name);
    let can_add_name = sign_in.identity.upstream.directory().feature_level() >= GUESTS;
    let holder = match &user {
        Some(user) if !is_reset => {
            accounts.accept_as(&secret, user.person, names.with(Attribute::Name, &guest.name), &hash).await?
        }
        Some(user) if link.has(Attribute::InvitedBy) => {
            accounts.accept_as(&secret, user.person, Attributes::default(), &hash).await?
        }
        Some(user) if can_add_name && !user.account.attributes.has(Attribute::UserName) => {
            accounts.accept_as(&secret, user.person, names, &hash).await?
        }
        _ => accounts.accept(&secret, &guest.user_name, &guest.name, &hash).await?,
    };
    let factors = accounts.factors(&holder, false).await?;
    let request = || RequestId::from_bytes(sign_in.identity.entropy.id());
    if factors.is_required && factors.totp.is_none() && !factors.has_passkey && !hash.is_empty() {
        // The password is set. The user now signs in with it, and sets up the second factor there.
        if is_reset {
            accounts.end_all(&holder, request()).await?;
            tokio::time::sleep(REVOCATION_SECOND).await;
        }
        return Err(second_factor::setup_needed(&sign_in).into());
    }
    if !is_reset {
        return Ok(cookie_response(begin(&sign_in, &own.site, &own.headers, &own.peer, (&holder, false)).await?));
    }
    // A user who resets their password by choosing a passkey has still lost the old password. Others may know it, so
    // remove it.
    if hash.is_empty() && accounts.password(holder.person).await?.is_some() {
        accounts.end(&holder, request(), password_id(holder.person)).await?;
    }
    Ok(cookie_response(revoke_all_and_begin(&sign_in, &own, &holder).await?))
}

fn is_pending(account: &Attributes) -> bool {
    account.has(Attribute::InvitedBy)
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
