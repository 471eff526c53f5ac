//! The errors of starting a node, of admitting a peer, and of proposing to meta.

use std::{io, path::PathBuf};

use hansard_domain::{ClusterId, Refusal, level::NEWEST};
use hansard_proto::{reason, rpc, status};
use hansard_runtime::net::TlsError;
use hansard_storage::OpenError;
use tonic::Code;

/// The reason why a node failed to start or had to stop.
#[derive(Debug, thiserror::Error)]
pub enum RunError {
    #[error("bad configuration: {0}")]
    Config(String),
    #[error(transparent)]
    Store(#[from] OpenError),
    #[error(transparent)]
    Tls(#[from] TlsError),
    #[error("cannot listen on {address}: {source}; is another process using the port?")]
    Listen { address: String, source: io::Error },
    #[error(
        "a restore or recovery into {} did not finish, and starting a node there would bootstrap an empty cluster. \
         Run the same restore or recover command again. To join a running cluster instead, empty the directory first", .0.display()
    )]
    UnfinishedRestore(PathBuf),
    #[error(
        "this data directory belongs to cluster {ours}, but seed {seed} belongs to another cluster, {theirs}. \
         Nothing was changed. Use this node's own data directory, or an empty one to join as a new node"
    )]
    ForeignCluster { ours: ClusterId, theirs: ClusterId, seed: String },
    /// Other nodes have recorded a later state of this node than its data directory holds.
    #[error(
        "this is an older copy of the data of node {node}: {witness} has recorded {found}. Acknowledged writes may \
         be missing, so the node must not vote. Nothing was deleted. Put the latest data back. Alternatively, if \
         `hansard cluster status` shows a leader for every shard, start the node with --rejoin {node} \
         (HANSARD_REJOIN={node}), which moves these files aside and joins as a new standby"
    )]
    OlderCopy {
        node: u64,
        /// The peer that objected.
        witness: String,
        /// A description of the state that the peer has recorded.
        found: String,
    },
    #[error(
        "node {node} was decommissioned according to {witness}, and its id cannot be reused: shut it down. To \
         replace it, start with an empty data directory or with --rejoin {node} (HANSARD_REJOIN={node}), which moves \
         its files aside"
    )]
    Retired {
        node: u64,
        /// The peer that reported the decommissioning.
        witness: String,
    },
    #[error(
        "the cluster is at feature level {level}, but this release supports levels up to {NEWEST}: start Hansard \
         {release} or later"
    )]
    NewerLevel {
        level: u64,
        /// The first release that supports the level.
        release: String,
    },
    #[error(
        "{witness} encrypts with cluster key {key}, which this node lacks: set cluster_key (--cluster-key, \
         HANSARD_CLUSTER_KEY) to a copy of the other nodes' key file, then restart this node"
    )]
    OtherKey {
        /// The key's id.
        key: String,
        witness: String,
    },
    #[error(
        "the stored shards cannot be served: {0}; restart the node. If the error persists, keep the data directory \
         and run `hansard cluster status`. If every shard has a leader, start the node with --rejoin and its id"
    )]
    Host(String),
}

#[derive(Debug, thiserror::Error)]
pub(crate) enum HandshakeError {
    #[error("this node belongs to cluster {ours}, not to {theirs}: check the seeds and data directories")]
    ForeignCluster { ours: ClusterId, theirs: ClusterId },
    #[error("this node has not joined a cluster yet, and has not been invited to cluster {theirs}")]
    Unbound { theirs: ClusterId },
    /// This node belongs to no cluster yet, so it cannot serve a router.
    #[error("this node has not joined a cluster yet: try again, or use another node")]
    NotJoined,
    #[error("the peer sent no cluster id")]
    NoCluster,
    #[error("the peer sent no node id")]
    NoSender,
    #[error("node {node} was decommissioned, and its id cannot be reused: start it with an empty data directory")]
    Retired { node: u64 },
    /// The peer meant to reach another node.
    #[error("this is node {ours}, not {wanted}: the address has been reassigned")]
    WrongNode { ours: u64, wanted: u64 },
    #[error("a {wanted} certificate is required")]
    WrongRole { wanted: hansard_runtime::net::Role },
    /// The peer's certificate was issued for another office than the site that the peer reports.
    #[error("{0}")]
    WrongSite(String),
    #[error("cannot write the cluster id: {0}")]
    Storage(String),
}

impl From<HandshakeError> for tonic::Status {
    fn from(error: HandshakeError) -> Self {
        let (code, reason) = match &error {
            HandshakeError::ForeignCluster { .. } => (Code::FailedPrecondition, "FOREIGN_CLUSTER"),
            HandshakeError::Unbound { .. } | HandshakeError::NotJoined => (Code::Unavailable, "NO_CLUSTER"),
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

/// The reason why a page of a room's entries could not be read for a feed.
#[derive(Debug, thiserror::Error)]
pub(crate) enum SourceError {
    /// The shard's replica on this node has stopped.
    #[error("the shard is not on this node")]
    NotHosted,
    /// The entries are archived, and their page is not cached yet.
    #[error("the entries are archived")]
    Archived,
    #[error("{0}")]
    Read(String),
}

#[derive(Debug, thiserror::Error)]
pub(crate) enum MetaError {
    /// No leader was elected in time, or the leader was unreachable. The command may or may not have been applied.
    #[error("request to meta timed out: {0}")]
    Unknown(String),
    #[error("meta refused: {0}")]
    Refused(Refusal),
}

pub(crate) fn invalid(message: impl Into<String>) -> rpc::Status {
    status::new(Code::InvalidArgument, reason::INVALID_ARGUMENT, message)
}
