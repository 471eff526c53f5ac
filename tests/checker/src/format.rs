//! The history format, version 1: one JSON object per line.
//!
//! The first line of every file is its [`Title`]. The file's kind determines the type of the other lines:
//!
//! | kind | lines | content |
//! |---|---|---|
//! | `client` | [`Client`] | the start and the outcome of each send of one sender |
//! | `follower` | [`Follower`] | the events that one subscriber received |
//! | `node` | [`Node`] | the audit logs of one node, entry by entry |
//! | `cluster` | [`Cluster`] | the final placement, the wall-clock time, and the network partitions |
//!
//! Ids are 32 lower-case hexadecimal digits, and bytes are hexadecimal. Times are nanoseconds on a monotonic clock that
//! all clients of a run share. A file that ends in the middle of a line, or before its required `end` line, is an
//! error, so that unreadable input never passes the check.

use serde::{Deserialize, Serialize};

/// The version that this program writes and reads.
pub const VERSION: u32 = 1;

/// The first line of a file.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Title {
    /// [`VERSION`].
    pub hansard_history: u32,
    /// Determines the type of the other lines.
    pub kind: Kind,
    /// The writer's name, such as `client3` or `node1`. It is unique within its kind.
    pub name: String,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Kind {
    /// See [`Client`].
    Client,
    /// See [`Follower`].
    Follower,
    /// See [`Node`].
    Node,
    /// See [`Cluster`].
    Cluster,
}

/// A sender's line. A send without an outcome counts as unknown.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Client<'a> {
    /// The start of a send.
    Invoke {
        /// The request id.
        op: &'a str,
        /// The room's id.
        room: &'a str,
        #[serde(borrow)]
        text: std::borrow::Cow<'a, str>,
        /// When the send started.
        at: u64,
    },
    /// The send is committed, and the ack is final.
    Ack {
        /// The request id.
        op: &'a str,
        /// The seq in the room.
        seq: u64,
        /// When the response arrived.
        at: u64,
    },
    /// The send is committed without an off-site copy. It must stay at this seq unless a `resent` line follows.
    Provisional {
        /// The request id.
        op: &'a str,
        /// The seq in the room.
        seq: u64,
        /// When the response arrived.
        at: u64,
    },
    /// A failover lost a provisional message, and the sender's client has sent it again.
    Resent {
        /// The request id.
        op: &'a str,
        /// The new seq.
        seq: u64,
        /// When the response arrived.
        at: u64,
        /// Whether the new ack is provisional too.
        provisional: bool,
    },
    /// The send was refused, and will never be committed.
    Refused {
        /// The request id.
        op: &'a str,
        /// The reason, a constant such as `ROOM_UNKNOWN`.
        why: &'a str,
    },
    /// The sender gave up. The send may be committed now, later or never.
    Unknown {
        /// The request id.
        op: &'a str,
    },
}

/// A subscriber's line.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Follower<'a> {
    /// The start of a subscription, whose next event must have the seq `after + 1`. After a reconnect, `after` must be
    /// the last seq that was received or reported missing.
    Start {
        /// The room's id.
        room: &'a str,
        /// The subscriber's cursor.
        after: u64,
    },
    /// A received entry.
    Event {
        /// The room's id.
        room: &'a str,
        /// The entry's seq.
        seq: u64,
        /// The text, empty where the entry has none.
        #[serde(borrow)]
        text: std::borrow::Cow<'a, str>,
    },
    /// A range of seqs that were withheld or missing.
    Missing {
        /// The room's id.
        room: &'a str,
        /// The first seq of the range.
        from: u64,
        /// The last seq of the range.
        to: u64,
    },
    /// The subscriber has reached the end of the room.
    End {
        /// The room's id.
        room: &'a str,
        /// The seq of the room's last entry.
        seq: u64,
    },
}

/// A line of a node's dump. Each audit log has a head, followed by its entries in index order. An `end` line comes
/// last.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Node<'a> {
    /// The head of a shard's audit log, as stored by the node.
    Shard {
        /// The shard's id; all zeros for `meta`.
        id: &'a str,
        /// The number of entries.
        size: u64,
        /// The RFC 6962 root.
        root: &'a str,
    },
    /// An entry whose content is kept.
    Entry {
        /// The canonical header; see `domain/src/audit_log/record.rs`.
        header: &'a str,
        /// The salt of the commitment.
        salt: &'a str,
        /// The unencrypted canonical content: `(field u8, length varint, UTF-8)*`.
        content: &'a str,
    },
    /// An entry whose content is erased.
    Erased {
        /// The canonical header.
        header: &'a str,
        /// The salted hash of the erased content.
        commitment: &'a str,
    },
    /// The end of a complete dump.
    End {
        /// The number of audit logs in the dump.
        shards: u64,
    },
}

/// A fact about the cluster as a whole.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Cluster<'a> {
    /// A shard, and the nodes that must have it.
    Shard {
        /// The shard's id.
        id: &'a str,
        /// The names of the node histories of its voters and observers, whose replicas must be equal.
        #[serde(borrow)]
        voters: Vec<&'a str>,
        /// The number of entries that all replicas had when they were compared. A replica that stopped later may have
        /// more, because counted refusals are written when a shard's leader changes.
        entries: u64,
    },
    /// A shard's home office, until the end of the run or the office's destruction.
    Home {
        /// The shard's id.
        shard: &'a str,
        /// The office's site.
        site: &'a str,
        /// The office's lease, in seconds.
        alone_s: u64,
        /// Whether acks wait for an off-site replica.
        beyond: bool,
    },
    /// A site was partitioned from all others for at least this period.
    Cut {
        /// The site.
        site: &'a str,
        /// A time at which the partition had already begun.
        from: u64,
        /// A time at which the partition had not yet ended.
        to: u64,
        /// Whether the site's machines were then destroyed, and its shards failed over.
        burnt: bool,
    },
    /// The cluster was restored, so its rooms may skip seqs. No acked message may be missing.
    Restored,
    /// Relates the clients' clock to the true wall-clock time. Without this line, the times of entries are not checked.
    Clock {
        /// The time on the clients' clock.
        at: u64,
        /// Microseconds since 1970, UTC.
        unix_us: i64,
    },
}
