//! How people come in by a browser: at the company's identity provider, by a password or passkey of their own, by an invitation, or as one of a
//! demonstration's people. All of it ends in a browser's session, which a cookie holds that no script sees; the page gets tokens for an hour.
//!
//! Whatever a cookie authorises is asked for by [`Own`] requests, which only the page itself can make.

mod begin;
mod common_passwords;
mod cookie_auth;
mod demo;
mod hashing;
mod invitation;
pub(crate) mod oidc;
mod passkeys;
mod passwords;
mod redirect;
mod request;
mod session;
mod site;
mod webauthn;

use std::sync::Arc;

use hansard_runtime::net::Transport;
use hansard_runtime::shares::Shares;

pub(crate) use cookie_auth::visitor;
pub(crate) use demo::{demo, options};
pub(crate) use invitation::{accept, invited};
pub(crate) use passkeys::{begin_adding, begin_using, finish_adding, finish_using};
pub(crate) use passwords::{change_password, sign_in};
pub(crate) use redirect::field;
pub(crate) use session::{end, token};

use crate::auth::OperatorRule;
use crate::config::{RouterConfig, SignInConfig};
use hashing::Passwords;
use oidc::Provider;

/// Requests of people who are not signed in, from one address, that are looked at together; further ones wait.
const GUESTS: usize = 64;

/// What signing in needs on this router.
pub(crate) struct SignIn {
    config: SignInConfig,
    provider: Option<Provider>,
    passwords: Passwords,
    guests: Shares<String>,
}

impl SignIn {
    /// How many people the company's directory may lock out within an hour.
    pub(crate) fn most_leavers(&self) -> usize {
        self.config.ldap.most_leavers
    }

    /// Where browsers and directories find the routers, if the settings say it.
    pub(crate) fn public_url(&self) -> Option<&str> {
        self.config.public_url.as_deref()
    }

    pub(crate) fn new(config: &RouterConfig, transport: Arc<dyn Transport>) -> Self {
        let operators = OperatorRule { claim: config.operator_claim.clone(), values: config.operator_values.clone() };
        Self {
            config: config.sign_in.clone(),
            provider: Provider::new(config, operators, transport),
            passwords: Passwords::default(),
            guests: Shares::new(GUESTS),
        }
    }
}
