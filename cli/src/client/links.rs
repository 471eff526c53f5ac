//! The table in `hansard cluster status` that shows which sites can reach each other.

use std::collections::BTreeSet;

use hansard_client::v1::{GetClusterStatusResponse, Node, NodeState};

use crate::output::{print, render};

/// Prints a table of all pairs of sites, if any pair has no direct link.
pub(super) fn show(status: &GetClusterStatusResponse) -> anyhow::Result<()> {
    let sites: BTreeSet<&str> = active(status).map(|node| node.site.as_str()).collect();
    let row = |from: &str| sites.iter().map(|to| link(status, from, to)).collect::<Vec<_>>();
    let rows: Vec<Vec<String>> = sites.iter().map(|from| row(from)).collect();
    if !rows.iter().flatten().any(|cell| cell == "DOWN" || cell.starts_with("via ")) {
        return Ok(());
    }
    print::line("LINKS: some sites cannot reach each other directly")?;
    let headers: Vec<&str> = ["from \\ to"].into_iter().chain(sites.iter().copied()).collect();
    render::table(&headers, sites.iter().zip(rows).map(|(from, row)| [vec![(*from).to_owned()], row].concat()))
}

fn active(status: &GetClusterStatusResponse) -> impl Iterator<Item = &Node> {
    status.nodes.iter().filter(|node| node.state() == NodeState::Active)
}

/// Describes how the nodes of one site reach those of another.
fn link(status: &GetClusterStatusResponse, from: &str, to: &str) -> String {
    let at = |site: &str| active(status).filter(|node| node.site == site).collect::<Vec<_>>();
    let (mut relays, mut pairs, mut down) = (BTreeSet::new(), 0, 0);
    for source in at(from).into_iter().filter(|node| node.reachable) {
        for target in at(to) {
            pairs += 1;
            let failed = status
                .failed_links
                .iter()
                .find(|failure| (failure.from_node, failure.to_node) == (source.id, target.id));
            match failed.map(|failed| status.nodes.iter().find(|node| node.id == failed.relay_node)) {
                Some(Some(relay)) => relays.extend([relay.site.as_str()]),
                Some(None) => down += 1,
                None => {}
            }
        }
    }
    match pairs {
        _ if from == to => "-".to_owned(),
        0 => "unknown".to_owned(),
        _ if !relays.is_empty() => format!("via {}", relays.into_iter().collect::<Vec<_>>().join(", ")),
        _ if down == pairs => "DOWN".to_owned(),
        _ => "direct".to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use hansard_client::v1::FailedLink;

    use super::*;

    #[test]
    fn link_is_reported_as_direct_relayed_down_or_unknown() {
        let node = |(id, site): (u64, &str)| Node {
            id,
            site: site.into(),
            reachable: id != 4,
            state: NodeState::Active.into(),
            ..Node::default()
        };
        let status = GetClusterStatusResponse {
            nodes: (1..).zip(["a", "b", "c", "d"]).map(node).collect(),
            failed_links: [(3, 2), (4, 0)]
                .map(|(to_node, relay_node)| FailedLink { from_node: 1, to_node, relay_node })
                .into(),
            ..Default::default()
        };
        assert_eq!(["a", "b", "c", "d"].map(|to| link(&status, "a", to)), ["-", "direct", "via b", "DOWN"]);
        assert_eq!(link(&status, "d", "a"), "unknown");
    }
}
