//! Admits callers: checks the role and office in the certificate, the cluster id, and that this node is the intended
//! recipient.

use hansard_domain::ClusterId;
use hansard_domain::bug::{self, Bug};
use hansard_runtime::net::{PeerInfo, Role};
use tonic::{Extensions, metadata::MetadataMap};

use crate::{error::HandshakeError, raft::handshake, state::Node};

/// Refuses a peer whose certificate does not have the required role.
pub(super) fn role(extensions: &Extensions, required: Role) -> Result<(), HandshakeError> {
    match extensions.get::<PeerInfo>() {
        Some(peer) if peer.may_act_as(required) => Ok(()),
        _ => Err(HandshakeError::WrongRole { wanted: required }),
    }
}

/// Admits only callers with a worker certificate, and only once this node has joined a cluster.
pub(super) fn worker(extensions: &Extensions, node: &Node) -> Result<(), HandshakeError> {
    role(extensions, Role::Worker)?;
    node.member.binding.cluster().map(drop).ok_or(HandshakeError::NotJoined)
}

/// Refuses a peer that claims a different site from the office in its certificate.
pub(super) fn site(peer: Option<&PeerInfo>, site: &str) -> Result<(), HandshakeError> {
    peer.map_or(Ok(()), |peer| peer.check_site(site)).map_err(HandshakeError::WrongSite)
}

/// Checks a Raft stream and returns the calling node's id. Refuses a stream from another cluster or a decommissioned
/// node, and a stream meant for a node that previously had this address.
pub(super) fn stream(headers: &MetadataMap, node: &Node) -> Result<u64, HandshakeError> {
    let cluster = headers.get(handshake::CLUSTER).and_then(|value| value.to_str().ok());
    let cluster: Option<ClusterId> = cluster.and_then(|hex| hex.parse().ok());
    node.member.binding.admit(cluster.ok_or(HandshakeError::NoCluster)?.as_bytes())?;
    match handshake::node(headers, handshake::TO) {
        Some(addressed) if addressed != node.member.local.id => {
            return Err(HandshakeError::WrongNode { ours: node.member.local.id, wanted: addressed });
        }
        _ => {}
    }
    let from = handshake::node(headers, handshake::FROM).ok_or(HandshakeError::NoSender)?;
    // A decommissioned node still has its old membership and would campaign forever.
    if node.member.has_retired(from) && !bug::is(Bug::RetiredNodeVotes) {
        Err(HandshakeError::Retired { node: from })
    } else {
        Ok(from)
    }
}
