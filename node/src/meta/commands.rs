//! Builds commands for `meta`, with a timestamp and salt from this node.

use hansard_domain::{
    PersonId, RequestId, Salt,
    meta::{MetaAction, MetaCommand, Node as NodeRow, NodeInfo as Listed, NodeState},
};

use crate::{member::ClusterMember, raft::NodeInfo};

/// Converts a node's identity to the form that `meta` stores.
pub(crate) fn listed(info: NodeInfo) -> Listed {
    let NodeInfo { id, name, site, address } = info;
    Listed { id, name, site, address }
}

/// Builds a command whose actor is the cluster itself.
pub(crate) fn by_system(node: &ClusterMember, action: MetaAction) -> MetaCommand {
    command(node, PersonId::SYSTEM, RequestId::from_bytes(node.random_bytes()), action)
}

pub(crate) fn command(node: &ClusterMember, actor: PersonId, request: RequestId, action: MetaAction) -> MetaCommand {
    MetaCommand {
        request,
        actor,
        stamp_us: node.seams.clock.now_us(),
        level: node.view().map_or(0, |view| view.raised_to),
        rule: 0,
        salt: Salt(node.random_bytes()),
        action,
    }
}

/// Returns the fallback name for a node whose own name is taken, and logs a warning.
pub(crate) fn fallback_name(node: &NodeInfo) -> String {
    let name = format!("{}{}", node.name, name_suffix(node.id));
    tracing::warn!(
        node = node.id,
        name = node.name,
        known_as = name,
        "two nodes have the same name, so this node is registered under another: set a unique `name` on each"
    );
    name
}

/// Returns a node's `name` setting, given the name under which it is registered.
pub fn configured_name(registered: &str, id: u64) -> &str {
    registered.strip_suffix(&name_suffix(id)).unwrap_or(registered)
}

fn name_suffix(id: u64) -> String {
    format!("-{:08x}", id >> 32)
}

/// Whether the node has not been decommissioned.
pub(crate) fn is_present(row: &NodeRow) -> bool {
    row.state != NodeState::Decommissioned
}
