//! Limits on what a misused account or a misconfigured directory can do, counted across all routers.

mod directory_lockouts;
mod eviction;
pub(crate) mod mass_lockout;
mod owners;
mod password_attempts;
mod refused_accesses;
pub(crate) mod spam;

use std::sync::Arc;

/// The throttles' counts. They are kept in memory only.
#[derive(Default)]
pub(crate) struct Throttles {
    pub(crate) spam: Arc<spam::SpamThrottle>,
    pub(crate) password_attempts: password_attempts::PasswordAttempts,
    pub(crate) directory_lockouts: directory_lockouts::DirectoryLockouts,
    pub(crate) mass_lockout: mass_lockout::MassLockoutGuard,
    pub(crate) refused_accesses: refused_accesses::RefusedAccesses,
}
