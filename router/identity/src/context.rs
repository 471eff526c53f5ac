//! What sign-in, SCIM and LDAP share.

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

/// What it takes to authenticate people and to change their accounts. It knows nothing of rooms or files.
pub struct Identity {
    /// Verifies tokens.
    pub auth: Auth,
    /// Revocations, and how fresh they are.
    pub directory: Arc<Directory>,
    /// Calls to the nodes, which keep the accounts.
    pub upstream: Arc<Upstream>,
    /// Each person's rate limit, which requests by cookie and by token share with sessions.
    pub sessions: Arc<Sessions>,
    /// Refusals on their way to the record.
    pub refusals: Arc<Refusals>,
    /// Where SCIM's pages of people begin.
    pub page_starts: PageStarts,
    /// Where browsers and directories find the routers, if the settings say it.
    pub public_url: Option<String>,
    /// This router's WebSocket URL, from which SCIM derives its own if there is no `public_url`.
    pub advertise_ws: String,
    /// How many people the company's directory may lock out within an hour.
    pub most_leavers: usize,
    /// Metrics.
    pub metrics: Arc<Metrics>,
    /// The wall clock.
    pub clock: Arc<dyn Clock>,
    /// Randomness.
    pub entropy: Arc<dyn Entropy>,
}

impl Identity {
    /// Reads and changes accounts and credentials.
    pub fn accounts(&self) -> Accounts<'_> {
        Accounts::new(&self.upstream, &*self.clock, &*self.entropy)
    }
}
