//! Finds the nodes whose certificates keep a confined shard from forming (ADR 45).

use hansard_domain::NodeId;
use hansard_domain::meta::{MetaView, NodeState, SiteName};

use crate::member::ClusterMember;

/// The maximum number of nodes that a message names.
const MAX_NAMED_NODES: usize = 8;

/// Returns what to do if any of `nodes` is known to have a certificate that names no office.
pub(super) fn missing_offices(
    member: &ClusterMember,
    view: &MetaView,
    nodes: impl Iterator<Item = NodeId>,
) -> Option<String> {
    let rows = nodes.filter(|id| lacks_office(member, *id)).filter_map(|id| view.nodes.get(&id));
    let names: Vec<&str> = rows.map(|row| row.info.name.as_str()).take(MAX_NAMED_NODES).collect();
    (!names.is_empty()).then(|| {
        format!(
            "a node stores a confined shard only if its certificate names its office, and the certificates of these \
             nodes name none: {}. Issue each a certificate with the DNS name SITE.office.hansard.internal, and \
             restart it",
            names.join(", ")
        )
    })
}

/// Like [`missing_offices`], for the active nodes at `sites`. Any of them may become a voter of a shard there.
pub(super) fn missing_offices_at(member: &ClusterMember, view: &MetaView, sites: &[String]) -> Option<String> {
    let active = view.nodes.values().filter(|row| row.state == NodeState::Active);
    let inside = active.filter(|row| sites.iter().any(|site| site.eq_ignore_ascii_case(&row.info.site)));
    missing_offices(member, view, inside.map(|row| row.info.id))
}

fn lacks_office(member: &ClusterMember, id: NodeId) -> bool {
    if id != member.local.id {
        return member.peers.lacks_office(id);
    }
    // No office has this name, so only a certificate without an office passes the check.
    member.config.tls.as_ref().is_some_and(|tls| tls.check_site(SiteName::COMPANY).is_ok())
}
