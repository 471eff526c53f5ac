//! Lists the sign-in methods that this router offers, and signs in demo users.

use std::sync::Arc;

use axum::extract::{Request, State};
use axum::response::Response;
use hansard_router_base::config::issuer_display_name;
use hansard_router_base::http_util::response;
use hansard_router_base::reason;
use http::StatusCode;
use serde::Deserialize;
use serde_json::json;
use tonic::Code;

use super::SignIn;
use super::begin::{begin, cookie_response};
use super::request::{OwnPageRequest, Refused, peer};

/// `GET /v1/sign-in`: lists the sign-in methods for the page to offer.
pub(super) async fn options(State(sign_in): State<Arc<SignIn>>, request: Request) -> Result<Response, Refused> {
    let config = &sign_in.config;
    let site = sign_in.site(request.headers(), &peer(request.extensions())?)?;
    let name = || config.oidc_name.clone().unwrap_or_else(|| issuer_display_name(sign_in.identity.auth.issuer()));
    let demo: Vec<_> = config.demo_people.iter().map(|name| json!({ "name": name })).collect();
    let offered = json!({
        "company": config.company,
        "logo": config.company_logo.is_some(),
        "demo": demo,
        "oidc": config.oidc_client_id.as_ref().map(|_| json!({ "name": name() })),
        "password": config.has_passwords() && (demo.is_empty() || config.passwords == Some(true)),
        // Browsers do not support passkeys for IP addresses.
        "passkey": config.has_passwords() && site.has_name(),
        "ldap": sign_in.ldap.is_some(),
        // The page redirects to this origin if it is at another. Only the page can tell, since a proxy may have changed
        // `Host`.
        "origin": config.public_url.as_ref().map(|_| site.origin()),
    });
    Ok(response::json(StatusCode::OK, offered.to_string()))
}

#[derive(Deserialize)]
struct Who {
    name: String,
}

/// `POST /v1/sign-in/demo`.
pub(super) async fn demo(State(sign_in): State<Arc<SignIn>>, own: OwnPageRequest) -> Result<Response, Refused> {
    let Who { name } = own.read()?;
    if !sign_in.config.demo_people.contains(&name) {
        let text = "no demo user has this name";
        return Err(hansard_proto::status::new(Code::Unauthenticated, reason::SIGN_IN_REFUSED, text).into());
    }
    // The first demo user is an operator, so that operators' features can be shown.
    let operator = sign_in.config.demo_people.first() == Some(&name);
    let holder = sign_in.identity.accounts().person(sign_in.identity.auth.issuer(), &name).await?;
    Ok(cookie_response(begin(&sign_in, &own.site, &own.headers, &own.peer, (&holder, operator)).await?))
}
