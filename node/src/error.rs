//! The errors of starting a node, of admitting a peer, and of proposing to meta.

use std::{io, path::PathBuf};

use hansard_domain::{ClusterId, Refusal, level::NEWEST};
use hansard_proto::{reason, rpc, status};
use hansard_runtime::net::TlsError;
use hansard_storage::OpenError;
use tonic::Code;

/// Why a node did not start.
#[derive(Debug, thiserror::Error)]
pub enum RunError {
    /// The configuration can't work.
    #[error("bad configuration: {0}")]
    Config(String),
    /// The data directory was not opened.
    #[error(transparent)]
    Store(#[from] OpenError),
    /// The certificates can't be used.
    #[error(transparent)]
    Tls(#[from] TlsError),
    /// An address can't be listened on.
    #[error("cannot listen on {address}: {source}; is another process using the port?")]
    Listen {
        /// The address.
        address: String,
        /// Why.
        source: io::Error,
    },
    /// A restore or a recovery was begun there, and not ended.
    #[error(
        "a restore or a recovery into {} was begun and not ended, and a node that starts there would found an empty cluster: run the same \
         command again; or, if this node is to join others that run, empty the directory first", .0.display()
    )]
    HalfMade(PathBuf),
    /// The data directory is of another cluster than the seeds.
    #[error(
        "this data directory belongs to cluster {ours}, but seed {seed} belongs to another cluster, {theirs}: give this node \
         its own data directory, or an empty one to join anew; nothing was changed"
    )]
    ForeignCluster {
        /// Of the directory.
        ours: ClusterId,
        /// Of the seed.
        theirs: ClusterId,
        /// The seed.
        seed: String,
    },
    /// Other nodes have recorded a later state of this node than its data directory holds.
    #[error(
        "this is an older copy of the data of node {node}: {witness} has noted {found}. What was acked since may be missing here, so the \
         node must not vote; nothing was deleted. Put the newest data back; or, if `hansard cluster status` names a leader for each shard, \
         start it with --rejoin {node} (HANSARD_REJOIN={node}): that puts these files aside, where they stay, and it joins anew as a standby"
    )]
    OlderCopy {
        /// The node.
        node: u64,
        /// The node that says so.
        witness: String,
        /// What is noted.
        found: String,
    },
    /// The node was decommissioned.
    #[error(
        "node {node} was decommissioned, as {witness} says, and its id is never used again: switch it off. For a new node in its place start \
         it with --rejoin {node} (HANSARD_REJOIN={node}), which puts its files aside, or with an empty data directory"
    )]
    Retired {
        /// The node.
        node: u64,
        /// The node that says so.
        witness: String,
    },
    /// The cluster has risen to a feature level that this release can't serve.
    #[error(
        "the cluster is at feature level {level}, and this program serves levels up to {NEWEST}: start Hansard {release} \
         or later"
    )]
    NewerLevel {
        /// The level.
        level: u64,
        /// The first release that serves it.
        release: String,
    },
    /// The other nodes seal with a key that this one lacks.
    #[error(
        "{witness} seals with cluster key {key}, which this node lacks: give cluster_key (--cluster-key, HANSARD_CLUSTER_KEY) a copy of the \
         other nodes' key file, and start it again"
    )]
    OtherKey {
        /// What the key is called.
        key: String,
        /// The node that seals with it.
        witness: String,
    },
    /// A stored shard can't be served.
    #[error(
        "the stored shards cannot be served: {0}; restart the node. If that does not help, keep its data directory, and see whether the \
         others have all: `hansard cluster status` names a leader for each shard then. If so, start it with --rejoin and its id"
    )]
    Host(String),
}

/// Why a peer was turned away.
#[derive(Debug, thiserror::Error)]
pub(crate) enum HandshakeError {
    /// It belongs elsewhere.
    #[error("this node belongs to cluster {ours}, not to {theirs}: check seeds and data directories")]
    ForeignCluster {
        /// Ours.
        ours: ClusterId,
        /// Theirs.
        theirs: ClusterId,
    },
    /// This node belongs to no cluster yet.
    #[error("this node belongs to no cluster yet, and cluster {theirs} was not offered to it")]
    Unbound {
        /// Theirs.
        theirs: ClusterId,
    },
    /// This node belongs to no cluster yet, so it cannot serve a router.
    #[error("this node belongs to no cluster yet: try again, or at another node")]
    Homeless,
    /// The peer named no cluster.
    #[error("the peer named no cluster")]
    NoCluster,
    /// The peer did not identify itself.
    #[error("the peer named no node that speaks")]
    NoSender,
    /// It was decommissioned.
    #[error("node {node} was decommissioned, and its id is never used again: give it an empty data directory")]
    Retired {
        /// The calling node.
        node: u64,
    },
    /// It wants another node.
    #[error("this is node {ours}, not {wanted}: the address has passed to another node")]
    WrongNode {
        /// This node.
        ours: u64,
        /// The node that was meant.
        wanted: u64,
    },
    /// Its certificate does not entitle it.
    #[error("a {wanted} certificate is needed here")]
    WrongRole {
        /// The role that is needed.
        wanted: hansard_runtime::net::Role,
    },
    /// Its certificate is of another office than the site that it names.
    #[error("{0}")]
    WrongSite(String),
    /// The binding could not be written.
    #[error("cannot write the cluster's id: {0}")]
    Storage(String),
}

impl From<HandshakeError> for tonic::Status {
    fn from(error: HandshakeError) -> Self {
        let (code, reason) = match &error {
            HandshakeError::ForeignCluster { .. } => (Code::FailedPrecondition, "FOREIGN_CLUSTER"),
            HandshakeError::Unbound { .. } | HandshakeError::Homeless => (Code::Unavailable, "NO_CLUSTER"),
            HandshakeError::NoCluster | HandshakeError::NoSender => (Code::InvalidArgument, reason::INVALID_ARGUMENT),
            HandshakeError::WrongNode { .. } => (Code::FailedPrecondition, "WRONG_NODE"),
            HandshakeError::Retired { .. } => (Code::FailedPrecondition, Refusal::NodeRetired.reason()),
            HandshakeError::WrongRole { .. } => (Code::PermissionDenied, "WRONG_ROLE"),
            HandshakeError::WrongSite(_) => (Code::PermissionDenied, "WRONG_SITE"),
            HandshakeError::Storage(_) => (Code::Internal, reason::INTERNAL),
        };
        status::to_tonic(&status::new(code, reason, error.to_string()))
    }
}

/// Why the pump got no page.
#[derive(Debug, thiserror::Error)]
pub(crate) enum SourceError {
    /// The shard stopped here.
    #[error("the shard is not on this node")]
    NotHosted,
    /// The read failed.
    #[error("{0}")]
    Read(String),
}

/// Why a command for meta has no outcome.
#[derive(Debug, thiserror::Error)]
pub(crate) enum MetaError {
    /// There was no leader in time, or the leader could not be reached. Maybe done, maybe not.
    #[error("meta did not answer in time: {0}")]
    Unknown(String),
    /// Meta said no.
    #[error("meta refused: {0}")]
    Refused(Refusal),
}

/// A status that says that an operand is malformed.
pub(crate) fn invalid(what: impl Into<String>) -> rpc::Status {
    status::new(Code::InvalidArgument, reason::INVALID_ARGUMENT, what)
}
