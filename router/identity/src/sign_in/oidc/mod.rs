//! Sign-in through the company's identity provider: OpenID Connect's authorisation code flow with PKCE. The router
//! exchanges the code, so that no web page ever sees the provider's tokens.

mod attempt;
mod logout;
mod pages;
mod profile;
mod provider;

pub(crate) use pages::{CALLBACK, callback, logout, start};
pub(crate) use provider::Provider;
