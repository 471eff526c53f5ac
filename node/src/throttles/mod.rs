//! Throttles.

pub(crate) mod brake;
pub(crate) mod directory_lockouts;
pub(crate) mod mass_lockout;
pub(crate) mod password_attempts;
