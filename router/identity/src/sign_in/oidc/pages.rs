//! The HTTP handlers: the redirect to the provider, the callback, and back-channel logout.

use std::sync::Arc;

use axum::extract::{Request, State};
use axum::response::{IntoResponse, Response};
use hansard_domain::RequestId;
use hansard_domain::meta::accounts::{AccountAction, Attribute, Attributes};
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
use crate::sign_in::begin::begin_named;
use crate::sign_in::redirect::{field, place};
use crate::sign_in::request::{Refused, peer};

/// The path to which the provider redirects the browser after sign-in.
pub(crate) const CALLBACK: &str = "/v1/sign-in/oidc/callback";
/// The prefix of the cookies that hold sign-in attempts. Each attempt has its own cookie, since a restarted browser may
/// send several tabs to the provider at once.
const COOKIES: &str = "hansard-oidc-";
/// The maximum number of attempt cookies in a browser. The next attempt clears them, because request headers are
/// limited in size.
const MOST_TRIES: usize = 8;
/// How long a user may take to sign in at the provider, in seconds.
const SECONDS: i64 = 900;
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
pub(crate) async fn go(State(sign_in): State<Arc<SignIn>>, request: Request) -> Result<Response, Refused> {
    let (provider, peer) = (provider(&sign_in)?, peer(request.extensions())?);
    let _place = sign_in.place(&peer).await?;
    let site = sign_in.site(request.headers(), &peer)?;
    let back = request.uri().query().and_then(|query| field(query, "return"));
    let attempt = Attempt::draw(&*sign_in.identity.entropy, place(back.as_deref()));
    match provider.authorize(&attempt, &format!("{}{CALLBACK}", site.origin())).await {
        Ok(url) => {
            let before = site.forget_cookies(request.headers(), COOKIES);
            let mut cookies = if before.len() < MOST_TRIES { vec![] } else { before };
            // The callback is a cross-site navigation, so the cookie must be `SameSite=Lax`.
            cookies.push(site.set_cookie(&cookie_of(&attempt.state()), &attempt.to_cookie(), SECONDS, true));
            Ok(lead(&url, cookies))
        }
        Err(error) => {
            tracing::warn!(%error, "identity provider is unavailable");
            sign_in.identity.metrics.sign_in_refused("provider_away");
            Ok(failed(
                StatusCode::BAD_GATEWAY,
                "Your company's identity provider is unavailable. Try again in a minute.",
            ))
        }
    }
}

/// `GET /v1/sign-in/oidc/callback`: completes a sign-in when the browser returns from the provider.
pub(crate) async fn come_back(State(sign_in): State<Arc<SignIn>>, request: Request) -> Result<Response, Refused> {
    let (provider, peer) = (provider(&sign_in)?, peer(request.extensions())?);
    let _place = sign_in.place(&peer).await?;
    let (headers, query) = (request.headers(), request.uri().query().unwrap_or_default());
    let site = sign_in.site(headers, &peer)?;
    let state = field(query, "state").unwrap_or_default();
    let attempt = site.cookie(headers, &cookie_of(&state)).and_then(Attempt::read);
    // The attempt must have begun in this browser, or a link could sign a victim in as another user (login CSRF).
    let Some(attempt) = attempt.filter(|attempt| state == attempt.state()) else {
        return Ok(failed(StatusCode::BAD_REQUEST, "This sign-in has expired or was started in another browser."));
    };
    let Some(code) = field(query, "code") else {
        tracing::info!(error = field(query, "error").unwrap_or_default(), "identity provider denied a sign-in");
        sign_in.identity.metrics.sign_in_refused("by_provider");
        return Ok(failed(StatusCode::FORBIDDEN, "Your company's identity provider denied the sign-in."));
    };
    let redirect = format!("{}{CALLBACK}", site.origin());
    let told = match provider
        .exchange(&sign_in.identity.auth, &attempt, (&code, &redirect), sign_in.identity.clock.now_us())
        .await
    {
        Ok(told) => told,
        Err(error) => {
            tracing::warn!(%error, "a user could not sign in through the identity provider");
            sign_in.identity.metrics.sign_in_refused("provider_failed");
            let text = "Sign-in failed. If it fails again, contact your administrator, who can find the cause in the \
                 router's log.";
            return Ok(failed(StatusCode::FORBIDDEN, text));
        }
    };
    let signed_in = async {
        let holder =
            sign_in.identity.accounts().person(&told.who.issuer, &told.who.subject, &told.who.former_subject).await?;
        check_directory(&sign_in, &holder, &told.who.subject).await?;
        keep_profile(&sign_in, &holder, &told).await?;
        begin_named(&sign_in, &site, headers, &peer, (&holder, told.who.operator, &told.session)).await
    };
    match signed_in.await {
        Ok(cookie) => {
            let done = site.set_cookie(&cookie_of(&state), "", 0, true);
            Ok(lead(place(Some(attempt.back.as_str())), vec![cookie, done]))
        }
        Err(status) => {
            sign_in.identity.metrics.sign_in_refused("not_admitted");
            Ok(failed(StatusCode::FORBIDDEN, &format!("{}.", status.message)))
        }
    }
}

/// `POST /v1/sign-in/oidc/logout`: handles the provider's report that a user has signed out.
pub(crate) async fn logout(State(sign_in): State<Arc<SignIn>>, request: Request) -> Result<Response, Refused> {
    let (provider, peer) = (provider(&sign_in)?, peer(request.extensions())?);
    let _place = sign_in.place(&peer).await?;
    let form = body::read(request.into_body(), LOGOUT_BYTES).await?;
    let token = std::str::from_utf8(&form).ok().and_then(|form| field(form, "logout_token")).unwrap_or_default();
    let out = provider.logged_out(&sign_in.identity.auth, &token, &peer.host(), sign_in.identity.clock.now_us()).await;
    let out = out.map_err(|error| refuse::frame(reason::TOKEN_INVALID, error.to_string()))?;
    out.end(&sign_in).await?;
    Ok((StatusCode::OK, [(CACHE_CONTROL, "no-store")]).into_response())
}

/// Returns the name of the cookie for the attempt with this `state`.
fn cookie_of(state: &str) -> String {
    let name: String = state.chars().filter(|letter| letter.is_ascii_alphanumeric()).take(8).collect();
    format!("{COOKIES}{name}")
}

/// Refuses the sign-in if the directory has locked out a separate account whose external id is this subject.
async fn check_directory(sign_in: &SignIn, holder: &Holder, subject: &str) -> Result<(), Status> {
    let wanted = wire::FindAccounts { external_id: subject.to_owned(), ..wire::FindAccounts::default() };
    match sign_in.identity.accounts().look_up(wanted).await?.as_ref().map(Holder::read).transpose()? {
        Some(said) if said.person != holder.person => said.check_active(),
        _ => Ok(()),
    }
}

/// Copies the provider's name and e-mail address into the profile, unless the company's directory manages it.
async fn keep_profile(sign_in: &SignIn, holder: &Holder, told: &ProviderSignIn) -> Result<(), Status> {
    let known = &holder.account.attributes;
    // Drop an over-long address instead of truncating it, which would give a different address.
    let email = if told.email.len() <= 254 { told.email.as_str() } else { "" };
    let news = [(Attribute::Name, truncate(&told.name, 256)), (Attribute::Email, email)];
    let mut changes = Attributes::default();
    for (attribute, text) in
        news.into_iter().filter(|(attribute, text)| !text.is_empty() && known.text(*attribute) != *text)
    {
        changes.set(attribute, text);
    }
    // In an isolated office, the profile update is left to a later sign-in.
    if changes.is_empty() || known.has(Attribute::Managed) || sign_in.identity.directory.alone().is_some() {
        return Ok(());
    }
    // Including the e-mail attribute marks the change as made by the provider, not by the user.
    if !changes.speaks_of(Attribute::Email) {
        changes.set(Attribute::Email, known.get(Attribute::Email));
    }
    let action = AccountAction::ChangeAccount { person: holder.person, revision: 0, changes };
    let request = RequestId::from_bytes(sign_in.identity.entropy.id());
    sign_in.identity.accounts().change(Some(&holder.principal()), request, &action).await.map(drop)
}

/// Redirects the browser, and sets cookies.
fn lead(place: &str, cookies: Vec<HeaderValue>) -> Response {
    let mut answer = (StatusCode::SEE_OTHER, [(CACHE_CONTROL, "no-store")]).into_response();
    let target = HeaderValue::try_from(place).unwrap_or(HeaderValue::from_static("/"));
    answer.headers_mut().insert(LOCATION, target);
    for cookie in cookies {
        answer.headers_mut().append(SET_COOKIE, cookie);
    }
    answer
}

/// The error page for a failed sign-in.
fn failed(code: StatusCode, text: &str) -> Response {
    let text = text.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;");
    let page = format!(
        "<!doctype html><html lang=\"en\"><meta charset=\"utf-8\"><meta name=\"viewport\" content=\"width=device-width\">\
         <title>Sign-in</title><link rel=\"stylesheet\" href=\"/plain.css\"><h1>You are not signed in</h1><p>{text}</p><p><a href=\"/\">Try again</a></p></html>\n"
    );
    let head = [(CONTENT_TYPE, "text/html; charset=utf-8"), (CACHE_CONTROL, "no-store")];
    (code, head, page).into_response()
}
