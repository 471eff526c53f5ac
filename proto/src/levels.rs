//! How workers tell nodes which feature levels they support.

/// The header with the highest level that a worker supports. Workers up to release 0.4 do not send it.
pub const NEWEST_LEVEL: &str = "hansard-newest-level";

/// The header of a worker that can do without the entry kinds that it does not know.
pub const ANY_KIND: &str = "hansard-any-kind";

/// Introduces the older programs in `upgrade_waits_for`. The text after it has addresses, so only operators see it.
pub const OLDER_PROGRAMS: &str = "routers or workers of an earlier release were seen";
