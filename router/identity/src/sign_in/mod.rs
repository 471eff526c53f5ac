//! Browser sign-in: through the company's identity provider, with a password or passkey, by invitation, or as a demo
//! user. Each method creates a browser session, held in a cookie that scripts cannot read. The page gets tokens that
//! last an hour.
//!
//! An action that the cookie authorises must arrive as an [`OwnPageRequest`](request::OwnPageRequest), which other
//! sites cannot make.

mod begin;
mod common_passwords;
mod cookie_auth;
mod demo;
mod hashing;
mod invitation;
mod oidc;
mod passkeys;
mod passwords;
mod redirect;
mod request;
mod second_factor;
mod session;
mod site;
mod totp;
mod webauthn;

use std::sync::Arc;

use axum::Router;
use axum::routing::{get, post};
use hansard_router_base::config::{RouterConfig, SignInConfig};
use hansard_runtime::net::Transport;
use hansard_runtime::shares::Shares;

pub use cookie_auth::authenticate_cookie;
pub use redirect::field;

use crate::auth::OperatorRule;
use crate::context::Identity;
use crate::ldap::Ldap;
use hashing::Passwords;
use oidc::Provider;

/// The maximum number of concurrent unauthenticated requests from one address. Further requests wait.
const MAX_UNAUTHENTICATED: usize = 64;

pub struct SignIn {
    identity: Arc<Identity>,
    ldap: Option<Ldap>,
    config: SignInConfig,
    provider: Option<Provider>,
    passwords: Passwords,
    unauthenticated: Shares<String>,
}

impl SignIn {
    pub fn ldap(&self) -> Option<&Ldap> {
        self.ldap.as_ref()
    }

    /// Sets up the sign-in methods that the settings enable.
    pub fn new(
        config: &RouterConfig,
        identity: Arc<Identity>,
        ldap: Option<Ldap>,
        transport: Arc<dyn Transport>,
    ) -> Self {
        let operators = OperatorRule { claim: config.operator_claim.clone(), values: config.operator_values.clone() };
        Self {
            identity,
            ldap,
            config: config.sign_in.clone(),
            provider: Provider::new(config, operators, transport),
            passwords: Passwords::default(),
            unauthenticated: Shares::new(MAX_UNAUTHENTICATED),
        }
    }
}

/// The HTTP routes for signing in and out, and for changing passwords and passkeys.
pub fn routes() -> Router<Arc<SignIn>> {
    Router::new()
        .route("/v1/sign-in", get(demo::options))
        .route("/v1/sign-in/demo", post(demo::demo))
        .route("/v1/sign-in/password", post(passwords::sign_in))
        .route("/v1/sign-in/reset", post(passwords::request_reset))
        .route("/v1/sign-in/passkey/begin", post(passkeys::begin_authentication))
        .route("/v1/sign-in/passkey/finish", post(passkeys::finish_authentication))
        .route("/v1/sign-in/oidc", get(oidc::start))
        .route(oidc::CALLBACK, get(oidc::callback))
        .route("/v1/sign-in/oidc/logout", post(oidc::logout))
        .route("/v1/invitation", get(invitation::invited).post(invitation::accept))
        .route("/v1/session/token", post(session::token))
        .route("/v1/session/end", post(session::end))
        .route("/v1/account/password", post(passwords::change_password))
        .route("/v1/account/totp/begin", post(second_factor::begin_setup))
        .route("/v1/account/totp/finish", post(second_factor::finish_setup))
        .route("/v1/account/passkey/begin", post(passkeys::begin_registration))
        .route("/v1/account/passkey/finish", post(passkeys::finish_registration))
}
