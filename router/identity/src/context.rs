//! The context shared by sign-in, SCIM and LDAP.

use std::sync::Arc;

use hansard_router_base::directory::Directory;
use hansard_router_base::metrics::Metrics;
use hansard_router_base::refusals::Refusals;
use hansard_router_base::sessions::Sessions;
use hansard_router_base::upstream::Upstream;
use hansard_runtime::{Clock, Entropy};

use crate::accounts::Accounts;
use crate::auth::Auth;
use crate::page_starts::PageStarts;

/// The services needed to authenticate users and to change their accounts. It has no access to rooms or files.
pub struct Identity {
    pub auth: Auth,
    /// The cluster directory, which provides revocations and their freshness.
    pub directory: Arc<Directory>,
    pub upstream: Arc<Upstream>,
    /// Provides each user's rate limiter, which HTTP requests (by cookie or token) share with sessions.
    pub sessions: Arc<Sessions>,
    pub refusals: Arc<Refusals>,
    pub page_starts: PageStarts,
    /// The routers' public URL for browsers and SCIM clients, if configured.
    pub public_url: Option<String>,
    /// This router's WebSocket URL, from which SCIM derives its own if there is no `public_url`.
    pub advertise_ws: String,
    /// The maximum number of users that the company's directory may deactivate within an hour.
    pub max_deprovisioned: usize,
    pub metrics: Arc<Metrics>,
    pub clock: Arc<dyn Clock>,
    pub entropy: Arc<dyn Entropy>,
}

impl Identity {
    pub fn accounts(&self) -> Accounts<'_> {
        Accounts::new(&self.upstream, &*self.clock, &*self.entropy)
    }
}
