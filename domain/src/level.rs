//! Feature levels: which formats and rules a cluster uses, so that releases can run side by side.
//!
//! `meta` stores the level in force. It rises when every node can serve the next one, by a command that each log takes
//! as a barrier. Writers choose formats by the level in force; readers know all levels since the first. Each command
//! carries the level at which it was made, so that replicas agree on it whatever their release: see
//! `docs/integrate/extending.md`.

/// What a level brought, and since when.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Level {
    /// The first release that serves it.
    pub release: Release,
    /// What is new, in a line for operators.
    pub brings: &'static str,
}

/// A release, as far as levels depend on it.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Default)]
pub struct Release {
    /// The first number.
    pub major: u16,
    /// The second number.
    pub minor: u16,
}

impl std::fmt::Display for Release {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{}.{}", self.major, self.minor)
    }
}

/// All levels, from 1 on.
pub const LEVELS: &[Level] = &[
    Level { release: Release { major: 0, minor: 1 }, brings: "the formats and rules of the first release" },
    Level {
        release: Release { major: 0, minor: 2 },
        brings: "reactions; threads; mentions; pins; consent to rejoin a room; room closure by operators; daily limits; \
             accounts; files",
    },
    Level {
        release: Release { major: 0, minor: 3 },
        brings: "read marks without stored request ids; trusted cluster time for retention; minimum retention periods; \
             reuse of decommissioned nodes' slots; account entries that name the account holder; two-person approval \
             for access as another user and for closing a case; approved contacts in rooms; pinned leaders and \
             replicas; review-only and statistics-only scopes; account expiry; load-test clusters; isolated offices; \
             group DMs; renaming, archiving and making rooms private; scheduled messages; confirmations; followed \
             threads; calls",
    },
    Level {
        release: Release { major: 0, minor: 4 },
        brings: "strict mode for offices; failovers that report their loss and hold scheduled messages; recovery from a lost office's disks; encrypted backups; token revocations that stop scheduled messages; profile histories; erasure of profiles, room names and topics",
    },
    // The next level goes here. What it brings says `since 5` in its table, or asks for the level in force.
];

/// The level of whatever says none.
pub const FIRST: u64 = 1;

/// The level from which on nobody is kept in a direct room or brought back into any other against their wish.
pub const OWN_WISH: u64 = 2;

/// The level from which on what one person makes in a day is bounded.
pub const DAILY_BOUNDS: u64 = 2;

/// The level from which on there are accounts, credentials, groups and acts of two people.
pub const ACCOUNTS: u64 = 2;

/// The level from which on of what is refused, and of claims, the record keeps the commitment alone.
pub const COMMITMENTS_ALONE: u64 = 2;

/// The level from which on nodes sign how records stand, and keep what proofs are made of.
pub const PROOFS: u64 = 2;

/// The level from which on nobody remembers by which request something was marked as read, or a notification was set.
pub const LIGHT_MARKS: u64 = 3;

/// The level from which on the cluster notes what time it believes that it is.
pub const BELIEVED_TIME: u64 = 3;

/// The level from which on contents can have a least time.
pub const LEAST_TIMES: u64 = 3;

/// The level from which on a room knows up to where its contents have expired.
pub const EXPIRED_THROUGH: u64 = 3;

/// The level from which on nodes that are gone do not count among those that a cluster takes.
pub const GONE_NODES_MAKE_ROOM: u64 = 3;

/// The level from which on the entry of an account names the person who has it, and not the id that was drawn for whoever might be new.
pub const ACCOUNTS_NAME_HOLDERS: u64 = 3;

/// The level from which on one operator alone neither comes in as somebody else nor decides about themselves, and from which on whom the rule
/// book keeps apart do not read each other in public rooms either.
pub const SECOND_PEOPLE: u64 = 3;

/// The level from which on shards stay where operators have put them.
pub const PLACEMENT_ORDERS: u64 = 3;

/// The level from which on a scope can be good for reviews alone, or for figures alone.
pub const REVIEWS_ALONE: u64 = 3;

/// The level from which on whom operators lock out, and into which zone they move somebody, is told with all that is done with the record.
pub const OPERATORS_TOLD: u64 = 3;

/// The level from which on browsers subscribe to Web Push.
pub const PUSH: u64 = 3;

/// The level from which on there are faces, custom groups and custom emoji.
pub const SOCIAL: u64 = 3;

/// The level from which on an account can have an end.
pub const ACCOUNTS_END: u64 = 3;

/// The level from which on a cluster can be founded for load tests.
pub const LOAD_TESTS: u64 = 3;

/// The level from which on shards have homes, and offices go on while they are cut off.
pub const OFFICES: u64 = 3;

/// The level from which on a reply reaches all who have written in its thread.
pub const INBOX: u64 = 3;

/// The first level with strict mode for offices.
pub const STRICT_OFFICES: u64 = 4;

/// The first level at which a failover reports the period of its loss and holds scheduled messages.
pub const FAILOVER_REPORTS: u64 = 4;

/// The first level with profile histories, and at which profiles, room names and topics can be erased.
pub const GOVERNED_CONTENT: u64 = 4;

/// The first level at which backups are encrypted. Until then, the previous release must be able to restore them.
pub const ENCRYPTED_BACKUPS: u64 = 4;

/// The first level at which revoking a token stops the messages that were scheduled with it.
pub const SCHEDULE_TOKENS: u64 = 4;

/// The first level with an index of users' lists by time.
pub const TIME_INDEX: u64 = 4;

/// The newest level that this program can serve.
pub const NEWEST: u64 = LEVELS.len() as u64;

/// The first release that serves a level; none for levels that this program does not know.
pub fn release_of(level: u64) -> Option<Release> {
    let at = usize::try_from(level.checked_sub(FIRST)?).ok()?;
    LEVELS.get(at).map(|level| level.release)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn releases_serve_all_levels_of_the_releases_before() {
        assert!(LEVELS.is_sorted_by_key(|level| level.release));
        assert_eq!(release_of(FIRST), Some(LEVELS[0].release));
        assert_eq!((release_of(0), release_of(NEWEST + 1)), (None, None));
    }
}
