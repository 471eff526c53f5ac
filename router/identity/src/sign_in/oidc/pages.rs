//! The HTTP handlers: the redirect to the provider, the callback, and back-channel logout.

use std::sync::Arc;

use axum::extract::{Request, State};
use axum::response::{IntoResponse, Response};
use hansard_domain::RequestId;
use hansard_domain::meta::identity::{AccountAction, Attribute, Attributes};
use hansard_proto::cluster::v1 as wire;
use hansard_proto::rpc::Status;
use hansard_proto::status;
use hansard_router_base::http_util::body;
use hansard_router_base::{reason, refuse};
use http::header::{CACHE_CONTROL, CONTENT_TYPE, LOCATION, SET_COOKIE};
use http::{HeaderValue, StatusCode};
use tonic::Code;

use super::attempt::Attempt;
use super::provider::{Provider, ProviderSignIn};
use crate::accounts::{Holder, truncate};
use crate::sign_in::SignIn;
use crate::sign_in::begin::begin_with_provider_session;
use crate::sign_in::redirect::{field, safe_return_path};
use crate::sign_in::request::{Refused, peer};

/// The path to which the provider redirects the browser after sign-in.
pub(crate) const CALLBACK: &str = "/v1/sign-in/oidc/callback";
/// The prefix of the cookies that hold sign-in attempts. Each attempt has its own cookie, since a restarted browser may
/// send several tabs to the provider at once.
const COOKIE_PREFIX: &str = "hansard-oidc-";
/// The maximum number of attempt cookies in a browser. The next attempt clears them, because request headers are
/// limited in size.
const MAX_ATTEMPTS: usize = 8;
/// How long a user may take to sign in at the provider, in seconds.
const ATTEMPT_LIFE_S: i64 = 900;
/// The maximum size of a logout request, in bytes. It is a form that contains a token.
const LOGOUT_BYTES: usize = 32 << 10;

fn provider(sign_in: &SignIn) -> Result<&Provider, Status> {
    let none = || {
        status::new(
            Code::Unimplemented,
            reason::SIGN_IN_UNAVAILABLE,
            "no identity provider is configured: see `oidc_client_id`",
        )
    };
    sign_in.provider.as_ref().ok_or_else(none)
}

/// `GET /v1/sign-in/oidc?return=/rooms/…`: redirects to the provider.
pub(crate) async fn start(State(sign_in): State<Arc<SignIn>>, request: Request) -> Result<Response, Refused> {
    let (provider, peer) = (provider(&sign_in)?, peer(request.extensions())?);
    let _permit = sign_in.acquire_slot(&peer).await?;
    let site = sign_in.site(request.headers(), &peer)?;
    let return_path = request.uri().query().and_then(|query| field(query, "return"));
    let attempt = Attempt::generate(&*sign_in.identity.entropy, safe_return_path(return_path.as_deref()));
    match provider.authorize(&attempt, &format!("{}{CALLBACK}", site.origin())).await {
        Ok(url) => {
            let before = site.clear_cookies(request.headers(), COOKIE_PREFIX);
            let mut cookies = if before.len() < MAX_ATTEMPTS { vec![] } else { before };
            // The callback is a cross-site navigation, so the cookie must be `SameSite=Lax`.
            cookies.push(site.set_cookie(
                &attempt_cookie_name(&attempt.state()),
                &attempt.to_cookie(),
                ATTEMPT_LIFE_S,
                true,
            ));
            Ok(see_other(&url, cookies))
        }
        Err(error) => {
            tracing::warn!(%error, "identity provider is unavailable");
            sign_in.identity.metrics.sign_in_refused("provider_away");
            Ok(error_page(
                StatusCode::BAD_GATEWAY,
                "Your company's identity provider is unavailable. Try again in a minute.",
            ))
        }
    }
}

/// `GET /v1/sign-in/oidc/callback`: completes a sign-in when the browser returns from the provider.
pub(crate) async fn callback(State(sign_in): State<Arc<SignIn>>, request: Request) -> Result<Response, Refused> {
    let (provider, peer) = (provider(&sign_in)?, peer(request.extensions())?);
    let _permit = sign_in.acquire_slot(&peer).await?;
    let (headers, query) = (request.headers(), request.uri().query().unwrap_or_default());
    let site = sign_in.site(headers, &peer)?;
    let state = field(query, "state").unwrap_or_default();
    let attempt = site.cookie(headers, &attempt_cookie_name(&state)).and_then(Attempt::from_cookie);
    // The attempt must have begun in this browser, or a link could sign a victim in as another user (login CSRF).
    let Some(attempt) = attempt.filter(|attempt| state == attempt.state()) else {
        return Ok(error_page(StatusCode::BAD_REQUEST, "This sign-in has expired or was started in another browser."));
    };
    let Some(code) = field(query, "code") else {
        tracing::info!(error = field(query, "error").unwrap_or_default(), "identity provider denied a sign-in");
        sign_in.identity.metrics.sign_in_refused("by_provider");
        return Ok(error_page(StatusCode::FORBIDDEN, "Your company's identity provider denied the sign-in."));
    };
    let redirect = format!("{}{CALLBACK}", site.origin());
    let profile = match provider
        .exchange(&sign_in.identity.auth, &attempt, (&code, &redirect), sign_in.identity.clock.now_us())
        .await
    {
        Ok(profile) => profile,
        Err(error) => {
            tracing::warn!(%error, "a user could not sign in through the identity provider");
            sign_in.identity.metrics.sign_in_refused("provider_failed");
            let text = "Sign-in failed. If it fails again, contact your administrator, who can find the cause in the \
                 router's log.";
            return Ok(error_page(StatusCode::FORBIDDEN, text));
        }
    };
    let signed_in = async {
        let holder = sign_in.identity.accounts().resolve(profile.who.to_lookup()).await?;
        check_directory(&sign_in, &holder, &profile.who.subject).await?;
        update_profile(&sign_in, &holder, &profile).await?;
        begin_with_provider_session(&sign_in, &site, headers, &peer, (&holder, profile.who.operator, &profile.session))
            .await
    };
    match signed_in.await {
        Ok(cookie) => {
            let done = site.set_cookie(&attempt_cookie_name(&state), "", 0, true);
            Ok(see_other(safe_return_path(Some(attempt.return_path.as_str())), vec![cookie, done]))
        }
        Err(status) => {
            sign_in.identity.metrics.sign_in_refused("not_admitted");
            Ok(error_page(StatusCode::FORBIDDEN, &format!("{}.", status.message)))
        }
    }
}

/// `POST /v1/sign-in/oidc/logout`: handles the provider's report that a user has signed out.
pub(crate) async fn logout(State(sign_in): State<Arc<SignIn>>, request: Request) -> Result<Response, Refused> {
    let (provider, peer) = (provider(&sign_in)?, peer(request.extensions())?);
    let _permit = sign_in.acquire_slot(&peer).await?;
    let form = body::read(request.into_body(), LOGOUT_BYTES).await?;
    let token = std::str::from_utf8(&form).ok().and_then(|form| field(form, "logout_token")).unwrap_or_default();
    let out = provider
        .verify_logout_token(&sign_in.identity.auth, &token, &peer.host(), sign_in.identity.clock.now_us())
        .await;
    let out = out.map_err(|error| refuse::frame(reason::TOKEN_INVALID, error.to_string()))?;
    out.end(&sign_in).await?;
    Ok((StatusCode::OK, [(CACHE_CONTROL, "no-store")]).into_response())
}

fn attempt_cookie_name(state: &str) -> String {
    let name: String = state.chars().filter(|letter| letter.is_ascii_alphanumeric()).take(8).collect();
    format!("{COOKIE_PREFIX}{name}")
}

/// Refuses the sign-in if the directory has locked out a separate account whose external id is this subject.
async fn check_directory(sign_in: &SignIn, holder: &Holder, subject: &str) -> Result<(), Status> {
    let wanted = wire::FindAccounts { external_id: subject.to_owned(), ..wire::FindAccounts::default() };
    match sign_in.identity.accounts().look_up(wanted).await?.as_ref().map(Holder::read).transpose()? {
        Some(other) if other.person != holder.person => other.check_active(),
        _ => Ok(()),
    }
}

/// Copies the provider's name and e-mail address into the profile, unless the company's directory manages it.
async fn update_profile(sign_in: &SignIn, holder: &Holder, profile: &ProviderSignIn) -> Result<(), Status> {
    let known = &holder.account.attributes;
    // Drop an over-long address instead of truncating it, which would give a different address.
    let email = if profile.email.len() <= 254 { profile.email.as_str() } else { "" };
    let updates = [(Attribute::Name, truncate(&profile.name, 256)), (Attribute::Email, email)];
    let mut changes = Attributes::default();
    for (attribute, text) in
        updates.into_iter().filter(|(attribute, text)| !text.is_empty() && known.text(*attribute) != *text)
    {
        changes.set(attribute, text);
    }
    // In an isolated office, the profile update is left to a later sign-in.
    if changes.is_empty() || known.has(Attribute::Managed) || sign_in.identity.directory.isolation().is_some() {
        return Ok(());
    }
    // Including the e-mail attribute marks the change as made by the provider, not by the user.
    if !changes.mentions(Attribute::Email) {
        changes.set(Attribute::Email, known.get(Attribute::Email));
    }
    let action = AccountAction::ChangeAccount { person: holder.person, revision: 0, changes };
    let request = RequestId::from_bytes(sign_in.identity.entropy.id());
    sign_in.identity.accounts().change(Some(&holder.principal()), request, &action).await.map(drop)
}

fn see_other(location: &str, cookies: Vec<HeaderValue>) -> Response {
    let mut response = (StatusCode::SEE_OTHER, [(CACHE_CONTROL, "no-store")]).into_response();
    // Browsers accept a provider's URL that is not ASCII, but conversions from strings do not.
    let target = HeaderValue::from_bytes(location.as_bytes()).unwrap_or(HeaderValue::from_static("/"));
    response.headers_mut().insert(LOCATION, target);
    for cookie in cookies {
        response.headers_mut().append(SET_COOKIE, cookie);
    }
    response
}

fn error_page(code: StatusCode, text: &str) -> Response {
    let text = text.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;");
    let page = format!(
        "<!doctype html><html lang=\"en\"><meta charset=\"utf-8\"><meta name=\"viewport\" content=\"width=device-width\">\
         <title>Sign-in</title><link rel=\"stylesheet\" href=\"/plain.css\"><h1>You are not signed in</h1><p>{text}</p><p><a href=\"/\">Try again</a></p></html>\n"
    );
    let head = [(CONTENT_TYPE, "text/html; charset=utf-8"), (CACHE_CONTROL, "no-store")];
    (code, head, page).into_response()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn redirect_keeps_a_location_that_is_not_ascii() {
        let url = "https://id.example.com/realms/zürich/auth";
        assert_eq!(see_other(url, Vec::new()).headers()[LOCATION].as_bytes(), url.as_bytes());
    }
}
