//! Bugs planted on purpose, to test the tests that promise to find such bugs.
//!
//! Without the feature `seeded-bugs`, which only the simulation enables, [`is`] is constantly false and none of them is
//! compiled. With it, one build contains all of them, and [`choose`] selects the active one.

/// Whether this build contains the planted bugs. The release binary asserts that it does not.
pub const PLANTED: bool = cfg!(feature = "seeded-bugs");

macro_rules! bugs {
    ($($(#[$doc:meta])* $bug:ident = $name:literal;)*) => {
        /// A bug that can be planted. Each is in one place in the product, guarded by `bug::is(Bug::…)`.
        #[derive(Clone, Copy, PartialEq, Eq, Debug)]
        #[repr(u8)]
        pub enum Bug {
            $($(#[$doc])* $bug,)*
        }

        impl Bug {
            pub const ALL: &'static [Self] = &[$(Self::$bug,)*];

            pub const fn name(self) -> &'static str {
                match self {
                    $(Self::$bug => $name,)*
                }
            }
        }
    };
}

bugs! {
    /// The log writer reports a batch as durable without syncing it.
    AckBeforeFsync = "ack-before-fsync";
    /// Entries are reported to Raft as durable as soon as they are queued.
    AckOnAppend = "ack-on-append";
    /// A vote is kept in memory only.
    VoteUnsynced = "vote-unsynced";
    /// A failed fsync is retried, and the result of the retry is trusted.
    RetryFailedFsync = "retry-failed-fsync";
    /// A node whose log has failed keeps running instead of exiting.
    ContinueAfterDiskError = "go-on-after-disk-error";
    /// A damaged log is truncated at the point of damage.
    DamageTruncatesLog = "damage-cuts-log";
    /// The log is purged before the rows that replace it are durable.
    PurgeBeforeFlush = "purge-before-flush";
    /// A snapshot omits the deduplication rows.
    DedupNotInSnapshot = "dedup-not-in-snapshot";
    /// A snapshot claims to cover one more entry than it does.
    SnapshotMissesLastEntry = "snapshot-misses-last-entry";
    /// The log after a snapshot is retained for a fixed time, even if the snapshot transfer takes longer.
    LogPurgedDuringTransfer = "log-leaves-copy";
    /// A scan that stopped at a damaged block is treated as complete.
    IteratorStatusIgnored = "iterator-status-ignored";
    /// A node with an empty data directory reuses an earlier node id.
    NodeIdReused = "node-id-reused";
    /// Each replica stamps entries with its own clock.
    ApplyReadsClock = "apply-reads-clock";
    /// An entry gets the leader's clock time, even if the previous entry has a later time.
    TimeRunsBack = "time-runs-back";
    /// The rooms of a shard share one sequence.
    RoomsShareSequence = "rooms-share-sequence";
    /// Requests are deduplicated separately for each router.
    DedupPerRouter = "dedup-per-router";
    /// A request id that is reused with different content gets the first outcome.
    DedupIgnoresContent = "dedup-ignores-content";
    /// An edit is acknowledged without an audit log entry.
    EditWithoutEntry = "edit-without-entry";
    /// The text of a deleted message is still served.
    RedactedStillShown = "redacted-still-shown";
    /// Reads are served without confirming that the replica is still the leader.
    StaleReads = "stale-reads";
    /// A router that resubscribes resumes at the newest entry, and skips those it missed.
    ResubscribeSkips = "resubscribe-skips";
    /// A user who was removed from a room still receives its messages.
    RemovedStillServed = "removed-still-served";
    /// A replica that is re-created on a node forgets the vote of the node's former replica.
    FormerVoteForgotten = "former-vote-forgotten";
    /// A node that restarts from an older copy of its data is admitted.
    OlderCopyAdmitted = "older-copy-let-in";
    /// A decommissioned node takes part in consensus.
    RetiredNodeVotes = "retired-still-heard";
    /// A node stamps entries with its clock, even if other nodes show that the clock is wrong.
    WrongClockStamps = "wrong-clock-stamps";
    /// Content expires by the leader's clock instead of the trusted cluster time.
    ExpiryByOneClock = "expiry-by-one-clock";
    /// Content expires despite a legal hold.
    ExpiryIgnoresHolds = "expiry-ignores-holds";
    /// A file is deleted because the file store lists it as unsent, without checking the audit log.
    NoteDeletesFile = "note-deletes-file";
    /// Recovery finds no data for a shard whose rows were never flushed.
    RecoveryNeedsFlush = "recovery-needs-flush";
    /// Recovery uses the voters as of the last flush, and ignores later membership changes.
    RecoveryByOldVoters = "recovery-by-old-voters";
    /// A backup leaves out a shard that was added after the previous backup.
    ManifestWithoutNewShard = "manifest-without-new-shard";
    /// A restore repeats only the erasures that the part with `meta` lists.
    ErasureOfOtherPartForgotten = "erasure-of-other-part-forgotten";
    /// A restored shard is no longer confined to its sites.
    RestoreDropsConfinement = "restore-drops-confinement";
    /// A shard with a home office acks a change that no off-site replica has.
    AckSkipsOffsite = "ack-not-beyond";
    /// A retry is acked before an off-site replica has the original request.
    RetrySkipsOffsite = "repeat-not-beyond";
    /// Each attempt to create a room picks a new slot.
    RetryDrawsSlot = "retry-draws-slot";
    /// After a failover, a room continues with the next seq, which the destroyed office may already have assigned.
    FailoverReusesSeqs = "rescue-skips-no-seqs";
    /// Any user can join a branch, without being a member of its origin.
    StrangerJoinsBranch = "stranger-joins-branch";
    /// Content expires in an isolated office, which cannot learn of new legal holds.
    ExpiryWhileIsolated = "retention-goes-on-alone";
    /// An isolated router returns a final refusal, although an earlier attempt may have reached the shard.
    IsolatedRouterRefuses = "alone-refuses-taken";
    /// An office measures its lease only by the wall clock.
    LeaseByWallClock = "lease-by-wall-clock";
    /// A restarted node measures the lease from its own start.
    RestartRenewsLease = "restart-renews-lease";
    /// A failover begins while the office's lease may still be valid.
    FailoverDoesNotWait = "rescue-does-not-wait";
    /// A room that was lost in a failover is re-created with the same id.
    FailoverKeepsIds = "rescue-keeps-ids";
    /// A failed-over shard acks while the surviving replica is its only voter.
    SoleVoterAcks = "heir-acks-alone";
    /// Acks do not wait for an off-site replica until the audit log has `office_back`, although the WAN link is up.
    FlappingSkipsCopy = "flapping-skips-copy";
    /// An ack without an off-site copy is not marked as provisional.
    ProvisionalUnmarked = "provisional-unmarked";
    /// A running worker ignores the shards that are added after it started.
    WorkerKeepsOldShardList = "worker-keeps-old-shard-list";
    /// A search whose shards are not all indexed by a responding worker is reported as complete.
    PartMissingLooksComplete = "part-missing-looks-complete";
    /// An isolated office ignores strict mode.
    StrictIgnored = "strict-ignored";
    /// Only a shard with a home office waits for a second site.
    FinalAckFollowsHome = "final-ack-follows-home";
    /// One shard without an off-site replica blocks the failover of its whole office.
    FailoverNeedsEveryShard = "failover-needs-every-shard";
    /// A node sends a router that links again only the revocations that follow, and skips those it has missed.
    DifferenceSkippedOnRelink = "difference-skipped-on-relink";
    /// A node does not send routers the revocations that it received in a snapshot.
    SnapshotInstallSendsNoDifference = "snapshot-install-sends-no-difference";
    /// A router does not repeat its declarations of interest on a new link.
    InterestLostOnNewLink = "interest-lost-on-new-link";
    /// A router never withdraws a declaration of interest.
    InterestNeverDropped = "interest-never-dropped";
    /// The claim for a new room takes its name and topic to the creator's home shard, even if the room is confined.
    ClaimKeepsRoomName = "claim-keeps-room-name";
    /// A confined room gets a branch in a shard that has replicas at other sites.
    BranchLeavesConfinement = "branch-leaves-confinement";
    /// A retry of a room creation chooses among the current shards, instead of using the slot of its claim.
    RetryDrawsNewShard = "retry-draws-new-shard";
    /// An added shard opens without the legal holds that `meta` has.
    ShardOpensBeforeHolds = "open-before-holds";
    /// A forming shard keeps its id when it is placed again, so a second Raft group is bootstrapped under that id.
    ShardBootstrappedTwice = "shard-bootstrapped-twice";
    /// The slot of a DM depends on which of the two users opens it.
    TwoDirectRooms = "two-direct-rooms";
    /// A confined shard gets observers outside its sites.
    ObserverIgnoresConfinement = "observer-ignores-confinement";
    /// A forced failover ends a shard's confinement, so the successor's new voters may be at any site.
    SuccessorOutsideSites = "successor-outside-sites";
    /// A send reads an old entry of its room, and so waits for the history store.
    ApplyFetchesPage = "apply-fetches-page";
    /// Pages get no new keys, so history that is archived again after a recall has its former key.
    RecallReusesKey = "recall-reuses-key";
    /// The check for unused files finds a user's messages by their request ids, which archiving deletes.
    SweepTrustsDedup = "sweep-trusts-dedup";
    /// A scan skips an archived page that is unavailable.
    MissingPageIsEmpty = "missing-page-is-empty";
    /// Archiving a page leaves its reactions on the node.
    SideRowLeftBehind = "side-row-left-behind";
    /// A page is archived although its rows have changed since the upload.
    ArchiveIgnoresEdit = "archive-ignores-edit";
    /// A repeated recall writes its rows although the page has been changed and archived again.
    RecallAppliedTwice = "recall-applied-twice";
    /// The key of a skipped page is not scrubbed from the Raft log.
    SkippedKeyStaysInLog = "skipped-key-stays-in-log";
    /// An object is retired although a kept backup names one of its pages.
    CollectIgnoresBackup = "collect-ignores-backup";
    /// Objects are deleted after a restore or a forced failover, although no operator has confirmed it.
    RestoredClusterCollects = "restored-cluster-collects";
    /// Pages are archived although neither the worker nor the nodes have read them back.
    ArchiveBeforeReadBack = "archive-before-read-back";
    /// The objects of a confined shard are also copied to the stores of other sites.
    MirrorIgnoresConfinement = "mirror-ignores-confinement";
}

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

    /// The bug selected at build time, for tests that do not call [`choose`].
    const BUILT: Option<&str> = option_env!("HANSARD_BUG");

    /// Activates a bug for the rest of the process's life.
    ///
    /// # Panics
    /// Panics if the selection has already been made.
    pub fn choose(bug: Bug) {
        assert!(CHOSEN.set(Some(bug)).is_ok(), "one bug at a time");
    }

    pub fn is(bug: Bug) -> bool {
        let built = || BUILT.map(|name| *Bug::ALL.iter().find(|bug| bug.name() == name).expect("a bug of this name"));
        *CHOSEN.get_or_init(built) == Some(bug)
    }
}
