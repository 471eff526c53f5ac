//! Signing in at the company's identity provider: OpenID Connect, by authorization code with PKCE. The code is
//! exchanged here, so that no page ever sees a token of the provider's.

mod attempt;
mod logout;
mod pages;
mod profile;
mod provider;

pub(crate) use pages::{CALLBACK, come_back, go, logout};
pub(crate) use provider::Provider;
