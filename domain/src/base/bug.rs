//! Bugs planted on purpose, to test the tests that promise to find such bugs.
//!
//! Without the feature `seeded-bugs`, which only the simulation enables, [`is`] is constantly false and none of them is
//! compiled. With it, one build contains all of them, and [`choose`] selects the active one.

/// Whether this build has the bugs. What ships asserts that it has not.
pub const PLANTED: bool = cfg!(feature = "seeded-bugs");

macro_rules! bugs {
    ($($(#[$doc:meta])* $bug:ident = $name:literal;)*) => {
        /// A bug that can be planted. It is in one place of the product, where it says `bug::is(Bug::…)`.
        #[derive(Clone, Copy, PartialEq, Eq, Debug)]
        #[repr(u8)]
        pub enum Bug {
            $($(#[$doc])* $bug,)*
        }

        impl Bug {
            /// All of them.
            pub const ALL: &'static [Self] = &[$(Self::$bug,)*];

            /// What people call it.
            pub const fn name(self) -> &'static str {
                match self {
                    $(Self::$bug => $name,)*
                }
            }
        }
    };
}

bugs! {
    /// The log's writer tells that a batch is durable without a sync.
    AckBeforeFsync = "ack-before-fsync";
    /// Consensus is told that entries are durable when they are queued.
    AckOnAppend = "ack-on-append";
    /// A vote is kept in memory only.
    VoteUnsynced = "vote-unsynced";
    /// A failed sync is tried again, as if its second answer meant anything.
    RetryFailedFsync = "retry-failed-fsync";
    /// A node whose log failed goes on instead of ending.
    GoOnAfterDiskError = "go-on-after-disk-error";
    /// A damaged log is cut where the damage is.
    DamageCutsLog = "damage-cuts-log";
    /// The log is purged before the rows that replace it are durable.
    PurgeBeforeFlush = "purge-before-flush";
    /// A snapshot leaves out the memory of requests.
    DedupNotInSnapshot = "dedup-not-in-snapshot";
    /// A snapshot says that it holds one entry more than it does.
    SnapshotMissesLastEntry = "snapshot-misses-last-entry";
    /// Rows that a replica has count as those of a snapshot without being compared.
    OwnRowsUnchecked = "own-rows-unchecked";
    /// The log that follows a snapshot is kept for a while, however long it is under way.
    LogLeavesCopy = "log-leaves-copy";
    /// A scan that a damaged block ended counts as complete.
    IteratorStatusIgnored = "iterator-status-ignored";
    /// An empty data directory gets an id that was in use before.
    NodeIdReused = "node-id-reused";
    /// Each replica stamps entries with its own clock.
    ApplyReadsClock = "apply-reads-clock";
    /// An entry's time is its leader's clock, whatever came before.
    TimeRunsBack = "time-runs-back";
    /// The rooms of a shard share one sequence.
    RoomsShareSequence = "rooms-share-sequence";
    /// A request id is remembered for each router on its own.
    DedupPerRouter = "dedup-per-router";
    /// A request id that was used with another content gets the first answer.
    DedupIgnoresContent = "dedup-ignores-content";
    /// An edit is acknowledged, and no entry says so.
    EditWithoutEntry = "edit-without-entry";
    /// A redacted text is still handed out.
    RedactedStillShown = "redacted-still-shown";
    /// Reads are served without asking whether this replica still leads.
    StaleReads = "stale-reads";
    /// A router that subscribes anew goes on from now, and skips what came between.
    ResubscribeSkips = "resubscribe-skips";
    /// Who was removed from a room goes on hearing it.
    RemovedStillServed = "removed-still-served";
    /// A replica that comes back to a node does not know how the one before it voted.
    FormerVoteForgotten = "former-vote-forgotten";
    /// A node that goes on from an older copy of its data is let in.
    OlderCopyLetIn = "older-copy-let-in";
    /// A node that was decommissioned takes part in consensus.
    RetiredStillHeard = "retired-still-heard";
    /// A node dates entries by its clock, whatever the others say of it.
    WrongClockStamps = "wrong-clock-stamps";
    /// Contents expire by the clock of the node that leads.
    ExpiryByOneClock = "expiry-by-one-clock";
    /// Contents expire though a hold keeps them.
    ExpiryIgnoresHolds = "expiry-ignores-holds";
    /// A file is deleted because its store notes it as unsent, and the record is not asked.
    NoteDeletesFile = "note-deletes-file";
    /// A recovery finds nothing of a shard whose rows were never flushed.
    RecoveryNeedsFlush = "recovery-needs-flush";
    /// A recovery takes the voters of the last flush for the newest.
    RecoveryByOldVoters = "recovery-by-old-voters";
    /// A shard at home acks what no member outside its office has.
    AckNotBeyond = "ack-not-beyond";
    /// A repeated request is acked before a member outside the office has the first.
    RepeatNotBeyond = "repeat-not-beyond";
    /// Each try to create a room draws a slot of its own.
    RetryDrawsSlot = "retry-draws-slot";
    /// A rescued room goes on at the next seq, which the burnt office may have given out.
    RescueSkipsNoSeqs = "rescue-skips-no-seqs";
    /// Anybody may join a branch, member of its room or not.
    StrangerJoinsBranch = "stranger-joins-branch";
    /// Contents expire in an office that is alone, and can't hear of holds.
    RetentionGoesOnAlone = "retention-goes-on-alone";
    /// A router that is alone refuses a request for good, though an earlier try may have reached its shard.
    AloneRefusesTaken = "alone-refuses-taken";
    /// An office counts its lease by the time of day alone.
    LeaseByWallClock = "lease-by-wall-clock";
    /// A node that starts counts the lease from its start.
    RestartRenewsLease = "restart-renews-lease";
    /// A rescue begins though the office's lease may still run.
    RescueDoesNotWait = "rescue-does-not-wait";
    /// A room that a rescue has given up is made again under its id.
    RescueKeepsIds = "rescue-keeps-ids";
    /// A rescued shard acks while its heir is its only voter.
    HeirAcksAlone = "heir-acks-alone";
    /// Acks skip the off-site copy until the audit log says `office_back`, although the link is up.
    FlappingSkipsCopy = "flapping-skips-copy";
    /// An ack without an off-site copy is not marked as provisional.
    ProvisionalUnmarked = "provisional-unmarked";
    /// An isolated office ignores strict mode.
    StrictIgnored = "strict-ignored";
}

/// Whether this bug is planted.
#[cfg(not(feature = "seeded-bugs"))]
pub const fn is(_: Bug) -> bool {
    false
}

#[cfg(feature = "seeded-bugs")]
pub use planted::{choose, is};

#[cfg(feature = "seeded-bugs")]
mod planted {
    use std::sync::OnceLock;

    use super::Bug;

    static CHOSEN: OnceLock<Option<Bug>> = OnceLock::new();

    /// The bug that a build has by this variable, for tests that don't choose one.
    const BUILT: Option<&str> = option_env!("HANSARD_BUG");

    /// Plants a bug, for as long as the process lives.
    ///
    /// # Panics
    /// If one is planted already.
    pub fn choose(bug: Bug) {
        assert!(CHOSEN.set(Some(bug)).is_ok(), "one bug at a time");
    }

    /// Whether this bug is planted.
    pub fn is(bug: Bug) -> bool {
        let built = || BUILT.map(|name| *Bug::ALL.iter().find(|bug| bug.name() == name).expect("a bug of this name"));
        *CHOSEN.get_or_init(built) == Some(bug)
    }
}
