//! Authenticates a request by the browser's cookie only, for images and downloads, to which the page cannot add a
//! token.

use std::sync::PoisonError;

use hansard_proto::rpc::Status;
use hansard_router_base::principal::Principal;
use hansard_router_base::{reason, refuse};
use http::request::Parts;
use tokio::time::Instant;

use super::SignIn;
use super::begin::COOKIE;
use super::request::peer;
use crate::accounts::Secret;

/// Returns the user whom the browser's cookie authenticates, if any. A read must come from this site or from direct
/// navigation. Any other request must come from the web client's own page.
///
/// # Errors
/// Fails if another site's page made the request, or if the session has ended.
pub async fn authenticate_cookie(sign_in: &SignIn, head: &Parts) -> Result<Option<Principal>, Status> {
    let (peer, headers) = (peer(&head.extensions)?, &head.headers);
    let Ok(site) = sign_in.site(headers, &peer) else { return Ok(None) };
    let Some(secret) = site.cookie(headers, COOKIE).and_then(Secret::parse) else { return Ok(None) };
    match head.method.is_safe() {
        true => site.check_visit(headers)?,
        false => site.check_own(headers)?,
    }
    // Checking the cookie takes a call to the cluster, so it counts towards the limit on unauthenticated requests per
    // address.
    let permit = sign_in.acquire_slot(&peer).await?;
    let held = sign_in.identity.accounts().by_secret(&secret).await?;
    drop(permit);
    let held = held.ok_or_else(|| refuse::unauthenticated(reason::SIGNED_OUT, "sign in first"))?;
    let (token, _) = sign_in.identity.accounts().page_token(&secret, &held.credential);
    let who = sign_in
        .identity
        .auth
        .identify(sign_in.identity.auth.check(&token, &peer.host()).await?, &sign_in.identity.upstream)
        .await?;
    peer.admittance.admit();
    let rate = sign_in.identity.sessions.rate(who.person);
    rate.lock().unwrap_or_else(PoisonError::into_inner).take(1, Instant::now()).map_err(refuse::rate_limited)?;
    Ok(Some(who))
}
