//! Limits on what a misused account or a misconfigured directory can do, counted across all routers.

pub(crate) mod brake;
mod directory_lockouts;
pub(crate) mod mass_lockout;
mod password_attempts;
mod refused_looks;

use std::sync::Arc;

/// The throttles' counts. They are kept in memory only.
#[derive(Default)]
pub(crate) struct Throttles {
    pub(crate) brake: Arc<brake::Brake>,
    pub(crate) password_attempts: password_attempts::PasswordAttempts,
    pub(crate) directory_lockouts: directory_lockouts::DirectoryLockouts,
    pub(crate) mass_lockout: mass_lockout::MassLockoutGuard,
    pub(crate) refused_looks: refused_looks::RefusedLooks,
}
