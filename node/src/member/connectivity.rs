//! Tracks which nodes this node can reach, and which of them need a relay.

use hansard_proto::v1::FailedLink;
use hansard_runtime::net::RemoteNode;

use super::ClusterMember;
use crate::raft::NodeInfo;

impl ClusterMember {
    /// Returns the cluster's other nodes at their current addresses, except for retired and fenced nodes.
    pub(crate) fn other_nodes(&self) -> Vec<NodeInfo> {
        let Some(view) = self.view() else { return Vec::new() };
        let ids = view.live_nodes().map(|row| row.info.id).filter(|id| *id != self.local.id && !view.is_fenced(*id));
        ids.filter_map(|id| self.lookup(id)).collect()
    }

    /// Keeps the routes around failed links up to date. Runs until it is aborted.
    pub(crate) async fn maintain_relays(&self) {
        let remote = |NodeInfo { id, address, site, .. }| RemoteNode {
            address,
            site,
            is_up: self.reachable(id) && !self.peers.is_failing(id),
        };
        let nodes = || self.other_nodes().into_iter().filter(|node| node.site != self.local.site).map(remote).collect();
        self.relays.maintain(&nodes).await;
    }

    /// Returns the links to the nodes that this node cannot reach directly.
    pub(crate) fn failed_links(&self) -> Vec<FailedLink> {
        let nodes = self.other_nodes();
        let failed = |node: &NodeInfo| {
            let relay = self.relays.relay_to(&node.address);
            let relay_node = nodes.iter().find(|other| Some(&other.address) == relay.as_ref()).map_or(0, |it| it.id);
            let link = FailedLink { from_node: self.local.id, to_node: node.id, relay_node };
            (relay.is_some() || !self.reachable(node.id)).then_some(link)
        };
        nodes.iter().filter_map(failed).collect()
    }
}
