//! Starts a browser session.

use std::time::Duration;

use axum::response::{IntoResponse, Response};
use hansard_domain::RequestId;
use hansard_proto::rpc::Status;
use hansard_runtime::net::PeerInfo;
use http::header::{SET_COOKIE, USER_AGENT};
use http::{HeaderMap, HeaderValue, StatusCode};
use tokio::time::{sleep, timeout};

use super::SignIn;
use super::request::OwnPageRequest;
use super::site::Site;
use crate::accounts::{Holder, Secret};

/// How long to wait for this router to learn that a user's sessions were revoked.
const REVOCATION_TIMEOUT: Duration = Duration::from_secs(10);

/// How long after a revocation a new session is valid.
pub(super) const REVOCATION_SECOND: Duration = Duration::from_millis(1_100);

/// The cookie that holds a browser's session.
pub(super) const COOKIE: &str = "hansard";

/// Signs a user in with a new session, and ends the browser's previous session. `operator` says whether the identity
/// provider makes the user an operator.
pub(super) async fn begin(
    sign_in: &SignIn,
    site: &Site,
    headers: &HeaderMap,
    peer: &PeerInfo,
    (holder, operator): (&Holder, bool),
) -> Result<HeaderValue, Status> {
    begin_with_provider_session(sign_in, site, headers, peer, (holder, operator, "")).await
}

/// Like [`begin`], with the identity provider's session id.
pub(super) async fn begin_with_provider_session(
    sign_in: &SignIn,
    site: &Site,
    headers: &HeaderMap,
    peer: &PeerInfo,
    who: (&Holder, bool, &str),
) -> Result<HeaderValue, Status> {
    begin_with_request_id(sign_in, site, headers, peer, who, RequestId::from_bytes(sign_in.identity.entropy.id())).await
}

/// Like [`begin_with_provider_session`], with a given request id. The cluster refuses to create a second session with
/// the same id.
pub(super) async fn begin_with_request_id(
    sign_in: &SignIn,
    site: &Site,
    headers: &HeaderMap,
    peer: &PeerInfo,
    (holder, operator, provider_session): (&Holder, bool, &str),
    request: RequestId,
) -> Result<HeaderValue, Status> {
    let life_s = sign_in.config.browser_session_s();
    let (secret, _) = sign_in
        .identity
        .accounts()
        .begin_session(holder, request, &label(headers), life_s, (operator, provider_session))
        .await?;
    peer.admittance.admit();
    if let Some(previous) = site.cookie(headers, COOKIE).and_then(Secret::parse)
        && let Err(status) = end_session(sign_in, &previous).await
    {
        tracing::debug!(status.code, "failed to end the browser's previous session; it stays valid until it expires");
    }
    Ok(site.set_cookie(COOKIE, &secret.text(), life_s, false))
}

/// Like [`begin`], after a change of password.
///
/// The old password may have been used by others, so all existing sessions are revoked. The revocation covers the whole
/// current second, so the new session waits for the next second.
pub(super) async fn revoke_all_and_begin(
    sign_in: &SignIn,
    own: &OwnPageRequest,
    holder: &Holder,
) -> Result<HeaderValue, Status> {
    sign_in.identity.accounts().end_all(holder, RequestId::from_bytes(sign_in.identity.entropy.id())).await?;
    sleep(REVOCATION_SECOND).await;
    // Calls with the old epoch are refused, so wait for the new epoch. Routers learn it within a second unless they are
    // overloaded.
    let newest = || sign_in.identity.directory.person_revoked(holder.person).1;
    let epoch_raised = async {
        while newest() <= holder.epoch {
            sleep(Duration::from_millis(50)).await;
        }
    };
    let _ = timeout(REVOCATION_TIMEOUT, epoch_raised).await;
    let holder = Holder { epoch: newest().max(holder.epoch), ..holder.clone() };
    begin(sign_in, &own.site, &own.headers, &own.peer, (&holder, false)).await
}

/// Ends the session of this secret, if there is one.
pub(super) async fn end_session(sign_in: &SignIn, secret: &Secret) -> Result<(), Status> {
    let Some(held) = sign_in.identity.accounts().by_secret(secret).await? else { return Ok(()) };
    let Some(holder) = held.holder else { return Ok(()) };
    sign_in.identity.accounts().end(&holder, RequestId::of_sign_out(sign_in.identity.entropy.id()), held.id).await
}

pub(super) fn cookie_response(cookie: HeaderValue) -> Response {
    (StatusCode::NO_CONTENT, [(SET_COOKIE, cookie)]).into_response()
}

/// Derives the browser's label for the user's list of sessions from its `User-Agent`.
fn label(headers: &HeaderMap) -> String {
    let agent = headers.get(USER_AGENT).and_then(|value| value.to_str().ok()).unwrap_or_default();
    let first =
        |names: &[(&str, &'static str)]| names.iter().find(|(mark, _)| agent.contains(mark)).map(|(_, name)| *name);
    // Order matters: a browser's user agent may also contain the markers listed after its own.
    let browser = first(&[
        ("Edg/", "Edge"),
        ("OPR/", "Opera"),
        ("Firefox/", "Firefox"),
        ("Chrome/", "Chrome"),
        ("Safari/", "Safari"),
    ]);
    let system = first(&[
        ("Android", "Android"),
        ("iPhone", "iPhone"),
        ("iPad", "iPad"),
        ("Windows", "Windows"),
        ("Mac OS X", "Mac"),
        ("CrOS", "ChromeOS"),
        ("Linux", "Linux"),
    ]);
    match (browser, system) {
        (Some(browser), Some(system)) => format!("{browser}, {system}"),
        (Some(one), None) | (None, Some(one)) => one.to_owned(),
        (None, None) => "Browser".to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn session_label_names_browser_and_operating_system() {
        for (agent, wanted) in [
            (
                "Mozilla/5.0 (Windows NT 10.0; Win64; x64) AppleWebKit/537.36 Chrome/156.0 Safari/537.36 Edg/156.0",
                "Edge, Windows",
            ),
            ("Mozilla/5.0 (X11; Linux x86_64; rv:146.0) Gecko/20100101 Firefox/146.0", "Firefox, Linux"),
            (
                "Mozilla/5.0 (iPhone; CPU iPhone OS 19_0 like Mac OS X) Version/19.0 Mobile Safari/604.1",
                "Safari, iPhone",
            ),
            ("curl/8.0", "Browser"),
        ] {
            let headers = HeaderMap::from_iter([(USER_AGENT, agent.parse().unwrap())]);
            assert_eq!(label(&headers), wanted);
        }
    }
}
