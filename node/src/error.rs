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
        "a restore or recovery into {} did not finish, and starting a node there would bootstrap an empty cluster. \
         Run the same restore or recover command again. To join a running cluster instead, empty the directory first", .0.display()
    )]
    HalfMade(PathBuf),
    /// The data directory is of another cluster than the seeds.
    #[error(
        "this data directory belongs to cluster {ours}, but seed {seed} belongs to another cluster, {theirs}. \
         Nothing was changed. Use this node's own data directory, or an empty one to join as a new node"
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
        "this is an older copy of the data of node {node}: {witness} has recorded {found}. Acknowledged writes may \
         be missing, so the node must not vote. Nothing was deleted. Put the latest data back. Alternatively, if \
         `hansard cluster status` shows a leader for every shard, start the node with --rejoin {node} \
         (HANSARD_REJOIN={node}), which moves these files aside and joins as a new standby"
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
        "node {node} was decommissioned according to {witness}, and its id cannot be reused: shut it down. To \
         replace it, start with an empty data directory or with --rejoin {node} (HANSARD_REJOIN={node}), which moves \
         its files aside"
    )]
    Retired {
        /// The node.
        node: u64,
        /// The node that says so.
        witness: String,
    },
    /// The cluster has risen to a feature level that this release can't serve.
    #[error(
        "the cluster is at feature level {level}, but this release supports levels up to {NEWEST}: start Hansard \
         {release} or later"
    )]
    NewerLevel {
        /// The level.
        level: u64,
        /// The first release that serves it.
        release: String,
    },
    /// The other nodes seal with a key that this one lacks.
    #[error(
        "{witness} encrypts with cluster key {key}, which this node lacks: set cluster_key (--cluster-key, \
         HANSARD_CLUSTER_KEY) to a copy of the other nodes' key file, then restart this node"
    )]
    OtherKey {
        /// What the key is called.
        key: String,
        /// The node that seals with it.
        witness: String,
    },
    /// A stored shard can't be served.
    #[error(
        "the stored shards cannot be served: {0}; restart the node. If the error persists, keep the data directory \
         and run `hansard cluster status`. If every shard has a leader, start the node with --rejoin and its id"
    )]
    Host(String),
}

/// Why a peer was turned away.
#[derive(Debug, thiserror::Error)]
pub(crate) enum HandshakeError {
    /// It belongs elsewhere.
    #[error("this node belongs to cluster {ours}, not to {theirs}: check the seeds and data directories")]
    ForeignCluster {
        /// Ours.
        ours: ClusterId,
        /// Theirs.
        theirs: ClusterId,
    },
    /// This node belongs to no cluster yet.
    #[error("this node has not joined a cluster yet, and has not been invited to cluster {theirs}")]
    Unbound {
        /// Theirs.
        theirs: ClusterId,
    },
    /// This node belongs to no cluster yet, so it cannot serve a router.
    #[error("this node has not joined a cluster yet: try again, or use another node")]
    Homeless,
    /// The peer named no cluster.
    #[error("the peer sent no cluster id")]
    NoCluster,
    /// The peer did not identify itself.
    #[error("the peer sent no node id")]
    NoSender,
    /// It was decommissioned.
    #[error("node {node} was decommissioned, and its id cannot be reused: start it with an empty data directory")]
    Retired {
        /// The calling node.
        node: u64,
    },
    /// It wants another node.
    #[error("this is node {ours}, not {wanted}: the address has been reassigned")]
    WrongNode {
        /// This node.
        ours: u64,
        /// The node that was meant.
        wanted: u64,
    },
    /// Its certificate does not entitle it.
    #[error("a {wanted} certificate is required")]
    WrongRole {
        /// The role that is needed.
        wanted: hansard_runtime::net::Role,
    },
    /// Its certificate is of another office than the site that it names.
    #[error("{0}")]
    WrongSite(String),
    /// The binding could not be written.
    #[error("cannot write the cluster id: {0}")]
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
    #[error("request to meta timed out: {0}")]
    Unknown(String),
    /// Meta said no.
    #[error("meta refused: {0}")]
    Refused(Refusal),
}

/// A status that says that an operand is malformed.
pub(crate) fn invalid(what: impl Into<String>) -> rpc::Status {
    status::new(Code::InvalidArgument, reason::INVALID_ARGUMENT, what)
}
