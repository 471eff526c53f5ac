//! The list of all fail points.

/// Determines which faults can be injected at a point, and how the process must react.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Kind {
    /// Between two steps. The process can crash here.
    Moment,
    /// Before a disk operation. The process can crash here, or the step can fail, after which the process must exit or
    /// refuse to start.
    Step,
    /// Before a result is reported. The process can crash here, or the report can be delayed.
    Ack,
}

macro_rules! points {
    ($($kind:ident { $($(#[$doc:meta])* $point:ident = $name:literal;)* })*) => {
        /// A place in the product's code where a test can inject a crash, an error or a delay.
        #[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
        pub enum Point {
            $($($(#[$doc])* $point,)*)*
        }

        impl Point {
            pub const ALL: &'static [Self] = &[$($(Self::$point,)*)*];

            /// Returns the name that identifies the point in the control file.
            pub const fn name(self) -> &'static str {
                match self {
                    $($(Self::$point => $name,)*)*
                }
            }

            pub const fn kind(self) -> Kind {
                match self {
                    $($(Self::$point => Kind::$kind,)*)*
                }
            }
        }
    };
}

points! {
    Step {
        /// A log batch is complete, but not yet written.
        LogWrite = "log-write";
        /// A log batch is written, but not synced.
        LogSync = "log-sync";
        /// The tail mark is about to be written.
        MarkWrite = "mark-write";
        /// The tail mark is written, but not synced.
        MarkSync = "mark-sync";
        /// A batch is durable, but the witness file, which holds a copy of the tail mark, does not record it yet.
        WitnessWrite = "witness-write";
        /// The witness file has unsynced changes, and is about to be synced.
        WitnessSync = "witness-sync";
        /// The witness file is about to be created in an empty directory.
        WitnessCreate = "witness-create";
        /// At startup, the witness file is open, but its directory entry may not be durable.
        WitnessNamed = "witness-named";
        /// At startup, the last log segment is found, but its directory entry may not be durable.
        TailNamed = "tail-named";
        /// At startup, the previous segment's mark that another segment follows is rewritten, but not synced.
        TailFollows = "tail-follows";
        /// At startup, the log's tail is rewritten, but not synced.
        TailSync = "tail-sync";
        /// At startup, the tail mark is written, but not synced.
        TailMarkSync = "tail-mark-sync";
        /// At startup, the tail mark is durable, but the witness file still has an older mark.
        TailWitness = "tail-witness";
        /// At startup, the witness file is updated, but not synced.
        TailWitnessSync = "tail-witness-sync";
        /// At startup, a segment that was released earlier is about to be removed.
        LeftoverRemove = "leftover-remove";
        /// The IDENTITY file is about to be written, for an empty directory or when the node joins a cluster.
        IdentityWrite = "identity-write";
        /// The `LIVES` file is about to be written, with this node's new incarnation or one that a peer has reported.
        LivesWrite = "lives-write";
        /// Rows are about to be written to the state store.
        StateWrite = "state-write";
        /// The state store is about to be flushed.
        StateFlush = "state-flush";
        /// A zero-filled segment is about to be preallocated.
        SegmentCreate = "segment-create";
        /// The next segment's header is written, but not synced.
        SegmentHeader = "segment-header";
        /// The next segment is renamed to its final name, but the rename is not durable.
        SegmentNamed = "segment-named";
        /// A released segment is about to be kept as a spare, or removed.
        SegmentRetire = "segment-retire";
        /// The ballast file is about to be created.
        BallastMake = "ballast-make";
    }
    Moment {
        /// A batch is durable, but its writers have not been notified.
        LogSynced = "log-synced";
        /// The old segment is marked as having a successor, which is still empty.
        SegmentRotated = "segment-rotated";
        /// The tail mark records that segments are released, but their files still exist.
        SegmentReleased = "segment-released";
        /// The live entries of an old segment are about to be rewritten.
        Relocate = "log-relocate";
        /// The ballast file is about to be freed.
        BallastFree = "ballast-free";
        /// A new directory has its IDENTITY file, but no process has served from it yet.
        IdentityWritten = "identity-written";
        /// The IDENTITY file names the cluster, but the state store does not yet.
        ClusterBound = "cluster-bound";
        /// The rows and the applied mark are written, but the in-memory mark is not updated.
        StateCommitted = "state-committed";
        /// The state store is durable, but the log has not been notified that it may drop the entries.
        StateFlushed = "state-flushed";
        /// A new shard has a keyspace, but nothing in the log.
        ShardCreated = "shard-created";
        /// A shard is marked for removal.
        ShardRemoving = "shard-removing";
        /// A shard is removed from the log, but its rows still exist.
        ShardRemoved = "shard-removed";
        /// A snapshot is built, but Raft has not been notified.
        SnapshotBuilt = "snapshot-built";
        /// A snapshot chunk is read, but not sent.
        SnapshotSend = "snapshot-send";
        /// A snapshot chunk is received, but its rows are not written.
        SnapshotChunk = "snapshot-chunk";
        /// A partly received snapshot is about to be resumed.
        SnapshotResume = "snapshot-resume";
        /// The received part of an abandoned snapshot is about to be dropped.
        SnapshotDiscard = "snapshot-discard";
        /// All chunks of a snapshot are received, but it is not installed.
        SnapshotReceived = "snapshot-received";
        /// A snapshot's rows are flushed, but the old rows are still active.
        SnapshotSwitch = "snapshot-switch";
        /// A snapshot's rows are active, but the log has not been reset.
        SnapshotSwitched = "snapshot-switched";
        /// The snapshot's rows are active and the log is reset, but the old rows still exist.
        SnapshotReset = "snapshot-reset";
        /// Entries that conflict with a newer leader's are removed from the log, but Raft has not been notified.
        LogTruncated = "log-truncated";
        /// Entries that a snapshot covers are removed from the log, but Raft has not been notified.
        LogPurged = "log-purged";
        /// The bootstrapping node has contacted all other initial nodes, but is not bound to the cluster.
        FoundingAsked = "founding-asked";
        /// The bootstrapping node is bound to the cluster, which has no first entry yet.
        FoundingBound = "founding-bound";
        /// The new cluster has its first entry.
        Founded = "founded";
        /// A joining node is bound to the cluster, which does not list it yet.
        JoinBound = "join-bound";
        /// A new shard has its first entry.
        ShardBegan = "shard-began";
    }
    Ack {
        /// Entries are durable, but Raft has not been notified.
        AppendFlushed = "append-flushed";
        /// A follower has appended entries, but has not responded to the leader.
        AppendAnswer = "append-answer";
        /// A vote is durable, but Raft has not been notified.
        VoteSaved = "vote-saved";
        /// A vote is granted, but the response has not been sent to the candidate.
        VoteAnswer = "vote-answer";
        /// A peer's incarnation is saved, but the response has not been sent to the peer.
        LifeNoted = "life-noted";
        /// A snapshot is installed, but the response has not been sent to its sender.
        SnapshotInstalled = "snapshot-installed";
        /// An entry is applied, but its waiters have not been notified.
        Applied = "applied";
        /// A room command has its outcome, which has not been returned to the caller.
        RoomAnswer = "room-answer";
        /// A `meta` command has its outcome, which has not been returned to the caller.
        MetaAnswer = "meta-answer";
        /// A call is complete, but the response has not been sent to the router.
        LinkReply = "link-reply";
        /// A router has the outcome, but has not sent it to the client.
        RouterAck = "router-ack";
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    #[test]
    fn point_names_are_unique() {
        let names: BTreeSet<&str> = Point::ALL.iter().map(|point| point.name()).collect();
        assert_eq!(names.len(), Point::ALL.len());
    }
}
