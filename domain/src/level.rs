//! Feature levels define which formats and rules a cluster uses, so that different releases can run side by side.
//!
//! `meta` stores the current level. It rises when every process supports the next one, through a command that acts as
//! a barrier in each log. Writers choose formats by the current level, and readers support all levels. Each command
//! carries the level at which it was proposed, so that replicas of different releases apply it identically. See
//! `docs/integrate/extending.md`.

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Level {
    /// The first release that supports the level.
    pub release: Release,
    /// A one-line summary of the new features, for operators.
    pub summary: &'static str,
}

/// A release's version, without the patch number.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Default)]
pub struct Release {
    pub major: u16,
    pub minor: u16,
}

impl std::fmt::Display for Release {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{}.{}", self.major, self.minor)
    }
}

/// All levels, starting with level 1.
pub const LEVELS: &[Level] = &[
    Level { release: Release { major: 0, minor: 1 }, summary: "the formats and rules of the first release" },
    Level {
        release: Release { major: 0, minor: 2 },
        summary: "reactions; threads; mentions; pins; consent to rejoin a room; room closure by operators; daily limits; \
             accounts; files",
    },
    Level {
        release: Release { major: 0, minor: 3 },
        summary: "read marks without stored request ids; trusted cluster time for retention; minimum retention periods; \
             reuse of decommissioned nodes' slots; account entries that name the account holder; two-person approval \
             for access as another user and for closing a case; approved contacts in rooms; pinned leaders and \
             replicas; review-only and statistics-only scopes; account expiry; load-test clusters; isolated offices; \
             group DMs; renaming, archiving and making rooms private; scheduled messages; confirmations; followed \
             threads; calls",
    },
    Level {
        release: Release { major: 0, minor: 4 },
        summary: "strict mode for offices; failovers that report their loss and hold scheduled messages; recovery from a lost office's disks; encrypted backups; token revocations that stop scheduled messages; profile histories; erasure of profiles, room names and topics; added, weighted and confined shards; webhooks and slash commands; imports from other messengers",
    },
    Level {
        release: Release { major: 0, minor: 5 },
        summary: "layout changes that can be cancelled or undone; homes and sites of named shards; shards that are \
             declared lost; backups of reachable shards; restores that keep offices and homes; \
                  offboarding; second factors; former groups and zones in information barriers; holds on \
                  groups; recorded webhook URLs and link fetches; authors of imported topics; sponsored guests; e-mailed \
                  invitations; rooms that follow groups; comments in policies; repair and withdrawal of imports; \
                  archived history",
    },
    // The next level goes here. Its features either say `since 6` in their table, or check the current level.
];

/// The lowest level, which is also assumed for data that states no level.
pub const FIRST: u64 = 1;

/// The first level at which users can hide a DM, and must consent before they are added back to a room that they left.
pub const REJOIN_CONSENT: u64 = 2;

/// The first level with daily quotas on what a user creates.
pub const DAILY_QUOTAS: u64 = 2;

/// The first level with accounts, credentials, groups and approval requests.
pub const ACCOUNTS: u64 = 2;

/// The first level at which the audit log keeps only the commitment, not the content, of refusals and claims.
pub const COMMITMENTS_ONLY: u64 = 2;

/// The first level at which nodes sign checkpoints and store the subtree hashes for proofs.
pub const PROOFS: u64 = 2;

/// The first level at which read marks and notification settings store no deduplication rows.
pub const LIGHT_MARKS: u64 = 3;

/// The first level at which the cluster records its trusted time.
pub const TRUSTED_TIME: u64 = 3;

/// The first level with minimum retention periods.
pub const MIN_RETENTION: u64 = 3;

/// The first level at which a room records the seq up to which its content has expired.
pub const EXPIRED_THROUGH: u64 = 3;

/// The first level at which decommissioned nodes do not count towards the node limit.
pub const NODE_SLOT_REUSE: u64 = 3;

/// The first level at which an account's entry names the actual holder, instead of the id that was generated in case
/// the user is new.
pub const ACCOUNTS_NAME_HOLDERS: u64 = 3;

/// The first level at which a single operator can neither sign in as another user nor decide a matter that concerns
/// themselves. From this level, users whom the policy separates also cannot read each other's messages in public rooms.
pub const TWO_PERSON_RULE: u64 = 3;

/// The first level at which leaders and replicas stay where operators have moved them.
pub const PLACEMENT_ORDERS: u64 = 3;

/// The first level at which a scope can be limited to reviews or to statistics.
pub const LIMITED_SCOPES: u64 = 3;

/// The first level at which an operator's lock-outs and zone changes are listed among the audit events.
pub const OPERATOR_AUDIT: u64 = 3;

/// The first level with Web Push subscriptions.
pub const PUSH: u64 = 3;

/// The first level at which `meta` stores the browsers that a user has unsubscribed, and the results of test pushes.
pub const PUSH_HISTORY: u64 = 4;

/// The first level with avatars, custom groups and custom emoji.
pub const SOCIAL: u64 = 3;

/// The first level at which an account can expire.
pub const ACCOUNT_EXPIRY: u64 = 3;

/// The first level at which a cluster can be bootstrapped for load tests.
pub const LOAD_TESTS: u64 = 3;

/// The first level at which shards have home offices, and isolated offices keep working.
pub const OFFICES: u64 = 3;

/// The first level at which a reply is delivered to the inboxes of its thread's followers.
pub const INBOX: u64 = 3;

/// The first level with strict mode for offices.
pub const STRICT_OFFICES: u64 = 4;

/// The first level at which a failover reports the period of its loss and holds scheduled messages.
pub const FAILOVER_REPORTS: u64 = 4;

/// The first level with profile histories, and at which profiles, room names and topics can be erased.
pub const GOVERNED_CONTENT: u64 = 4;

/// The first level at which users can set a status with an emoji and a text.
pub const STATUSES: u64 = 4;

/// The first level at which backups are encrypted. Until then, the previous release must be able to restore them.
pub const ENCRYPTED_BACKUPS: u64 = 4;

/// The first level at which revoking a token stops the messages that were scheduled with it.
pub const SCHEDULE_TOKENS: u64 = 4;

/// The first level at which drafts are saved for a user's other devices, unless the policy forbids it.
pub const DRAFTS: u64 = 4;

/// The first level with the time index, which finds the rooms with a user's newest list items, such as mentions.
pub const TIME_INDEX: u64 = 4;

/// The first level at which shards can be added, weighted and confined to sites.
pub const ADDED_SHARDS: u64 = 4;

/// The first level at which any number of tokens can be revoked, and expired revocations are purged oldest first.
pub const UNLIMITED_REVOCATIONS: u64 = 4;

/// The first level at which an approval request records its requester's operator claim, if their sign-in did not.
pub const REQUESTS_RECORD_CLAIMS: u64 = 4;

/// The first level with webhooks and slash commands.
pub const HOOKS: u64 = 4;

/// A reply can be shown in the room as well as in its thread.
pub const ALSO_IN_ROOM: u64 = 4;

/// The first level with link previews.
pub const LINK_PREVIEWS: u64 = 4;

/// The first level at which nodes refuse workers that do not support the cluster's level.
pub const CHECKED_WORKERS: u64 = 5;

/// The oldest level whose witnesses and backup jobs work at every later one. They pass over unknown entry kinds. Raise
/// this if a level extends the entry header, or changes how voters, signing keys or erasures are recorded.
pub const OLDEST_ANY_KIND_WORKER: u64 = 5;

/// The first level at which history can be imported from other messengers.
pub const IMPORTS: u64 = 4;

/// The first level at which an imported name or topic belongs only to the author that the export names.
pub const IMPORTED_LABELS: u64 = 5;

/// The first level at which a later import follows changes of members and accounts, and an import can be withdrawn.
pub const IMPORT_REPAIRS: u64 = 5;

/// The first level at which the audit log records a webhook's full URL, and indexes its deliveries by message.
pub const HOOK_AUDIT: u64 = 5;

/// The first level at which the fetch for a link preview is recorded before it starts.
pub const RECORDED_FETCHES: u64 = 5;

/// The first level at which erasing a credential's label keeps the record of its scopes.
pub const KEPT_SCOPES: u64 = 5;

/// The first level at which a legal hold can name groups.
pub const GROUP_HOLDS: u64 = 5;

/// The first level at which a failover or a backup can proceed without some shards, and a shard can be declared lost.
pub const LOST_SHARDS: u64 = 5;

/// The first level at which a restore keeps the offices and the shards' homes.
pub const RESTORED_HOMES: u64 = 5;

/// The first level at which additions and decommissions can be cancelled, a shard's home and sites can change, and an
/// office can be closed.
pub const REVERSIBLE_LAYOUT: u64 = 5;

/// The first level at which delegated credentials end with their source, and `meta` keeps users' former groups and
/// zones.
pub const WITHDRAWN_ACCESS: u64 = 5;

/// The first level with a second factor for passwords.
pub const SECOND_FACTOR: u64 = 5;

/// The first level at which the URL of an upload does not contain the file's key.
pub const UPLOAD_SECRET: u64 = 5;

/// The first level at which entries are indexed by kind, room, user and file.
pub const ENTRY_INDEX: u64 = 5;
/// The first level with sponsored guests, e-mailed invitations, requests for rooms, and policies that keep their text.
pub const GUESTS: u64 = 5;
/// The first level at which a room's members can follow a group.
pub const GROUP_ROOMS: u64 = 5;
/// The first level at which a thread's new follower never replaces another.
pub const KEPT_FOLLOWERS: u64 = 5;
/// The first level at which a shard stores the outcome of a refusal that its audit log only counts.
pub const STORED_REFUSALS: u64 = 5;
/// The first level at which a message records where its Slack attachments begin.
pub const SLACK_ATTACHMENTS: u64 = 5;
/// The first level at which a restore also revokes the tokens of users who have no account.
pub const UNKNOWN_USERS_REVOKED: u64 = 5;

/// The newest level that this program supports.
pub const NEWEST: u64 = LEVELS.len() as u64;

/// Returns the first release that supports a level, or `None` if this program does not know the level.
pub fn release_of(level: u64) -> Option<Release> {
    let at = usize::try_from(level.checked_sub(FIRST)?).ok()?;
    LEVELS.get(at).map(|level| level.release)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn levels_are_ordered_by_release() {
        assert!(LEVELS.is_sorted_by_key(|level| level.release));
        assert_eq!(release_of(FIRST), Some(LEVELS[0].release));
        assert_eq!((release_of(0), release_of(NEWEST + 1)), (None, None));
    }
}
