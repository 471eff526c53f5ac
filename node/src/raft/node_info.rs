//! A node's identity and address, in memberships and on the wire.

use std::fmt;

use hansard_proto::cluster::v1 as wire;

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct NodeInfo {
    /// A random id, generated at the first start. It is never reused, even by this node after its disk is wiped.
    pub id: u64,
    pub name: String,
    /// The node's site. Replicas are spread over sites.
    pub site: String,
    /// The `host:port` at which nodes and routers reach this node.
    pub address: String,
}

impl fmt::Display for NodeInfo {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} ({}, {})", self.name, self.site, self.address)
    }
}

impl From<wire::NodeInfo> for NodeInfo {
    fn from(info: wire::NodeInfo) -> Self {
        NodeInfo { id: info.id, name: info.name, site: info.site, address: info.address }
    }
}

impl From<NodeInfo> for wire::NodeInfo {
    fn from(info: NodeInfo) -> Self {
        wire::NodeInfo { id: info.id, name: info.name, site: info.site, address: info.address }
    }
}

/// A node's details in a Raft membership, which stores them under the node's id.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Member {
    pub name: String,
    pub site: String,
    pub address: String,
}

impl Member {
    pub fn node(&self, id: u64) -> NodeInfo {
        NodeInfo { id, name: self.name.clone(), site: self.site.clone(), address: self.address.clone() }
    }
}

impl From<NodeInfo> for Member {
    fn from(node: NodeInfo) -> Self {
        Member { name: node.name, site: node.site, address: node.address }
    }
}
