//! The endpoints of a signed-in browser: getting a token for the page, and signing out.

use std::sync::{Arc, PoisonError};

use axum::extract::State;
use axum::response::Response;
use hansard_domain::RequestId;
use hansard_proto::rpc::Status;
use hansard_router_base::http_util::response;
use hansard_router_base::{convert, reason, refuse};
use http::StatusCode;
use serde::Deserialize;
use serde_json::json;
use tokio::time::Instant;

use super::SignIn;
use super::begin::{COOKIE, cookie_response, end_session};
use super::request::{OwnPageRequest, Refused};
use crate::accounts::{HeldCredential, Holder, Secret};

pub(super) struct SignedIn {
    pub(super) holder: Holder,
    held: HeldCredential,
    secret: Secret,
}

impl OwnPageRequest {
    /// Authenticates the request by its session cookie.
    pub(super) async fn signed_in(&self, sign_in: &SignIn) -> Result<SignedIn, Status> {
        sign_in.identity.directory.check_fresh()?;
        let signed_out = || refuse::unauthenticated(reason::SIGNED_OUT, "sign in first");
        let secret = self.site.cookie(&self.headers, COOKIE).and_then(Secret::parse).ok_or_else(signed_out)?;
        let held = sign_in.identity.accounts().by_secret(&secret).await?.ok_or_else(signed_out)?;
        let holder = held.holder.clone().ok_or_else(signed_out)?;
        // Apply the same checks as for the web client's access tokens: the user may have left, or have signed out
        // everywhere.
        let (token, _) = sign_in.identity.accounts().page_token(&secret, &held.credential);
        sign_in
            .identity
            .auth
            .identify(sign_in.identity.auth.check(&token, &self.peer.host()).await?, &sign_in.identity.upstream)
            .await?;
        self.peer.admittance.admit();
        let rate = sign_in.identity.sessions.rate(holder.person);
        rate.lock().unwrap_or_else(PoisonError::into_inner).take(1, Instant::now()).map_err(refuse::rate_limited)?;
        Ok(SignedIn { holder, held, secret })
    }
}

/// `POST /v1/session/token`: issues the web client's short-lived access token, for `hello` and for calls.
pub(super) async fn token(State(sign_in): State<Arc<SignIn>>, own: OwnPageRequest) -> Result<Response, Refused> {
    let who = own.signed_in(&sign_in).await?;
    let (token, expires_s) = sign_in.identity.accounts().page_token(&who.secret, &who.held.credential);
    let expires = convert::timestamp_s(expires_s).to_string();
    let body = json!({ "token": token, "expires": expires, "person": who.holder.person.to_string() });
    Ok(response::json(StatusCode::OK, body.to_string()))
}

#[derive(Default, Deserialize)]
struct Ending {
    #[serde(default)]
    everywhere: bool,
}

/// `POST /v1/session/end`: signs out of this browser, or everywhere.
pub(super) async fn end(State(sign_in): State<Arc<SignIn>>, own: OwnPageRequest) -> Result<Response, Refused> {
    let Ending { everywhere } = if own.is_empty() { Ending::default() } else { own.read()? };
    if everywhere {
        let who = own.signed_in(&sign_in).await?;
        sign_in.identity.accounts().end_all(&who.holder, RequestId::from_bytes(sign_in.identity.entropy.id())).await?;
    } else if let Some(secret) = own.site.cookie(&own.headers, COOKIE).and_then(Secret::parse) {
        end_session(&sign_in, &secret).await?;
    }
    Ok(cookie_response(own.site.set_cookie(COOKIE, "", 0, false)))
}
