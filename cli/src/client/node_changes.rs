//! The steps that `cluster replace` and `cluster decommission` share. Each follows only from the cluster's status, so
//! the commands can be interrupted and repeated.

use std::time::Duration;

use anyhow::Result;
use hansard_client::v1::{GetClusterStatusResponse as Status, Node, NodeChanges, NodeState, Shard};
use hansard_client::{Client, ClientError, v1::preview_layout_request::Change};
use hansard_domain::limits::REPLICAS;
use hansard_node::configured_name;

use super::layout::{self, PreviewArgs};
use crate::exit::Failure;
use crate::output::{Output, render};

const POLL_INTERVAL: Duration = Duration::from_millis(500);

/// Polls the cluster's status, and prints each new line of progress to standard error.
pub(super) struct Progress<'a> {
    client: &'a Client,
    shown: String,
}

impl<'a> Progress<'a> {
    pub(super) fn new(client: &'a Client) -> Self {
        Self { client, shown: String::new() }
    }

    /// Shows what the command is waiting for, and pauses until the next poll.
    pub(super) async fn wait(&mut self, line: &str) {
        if line != self.shown {
            eprintln!("{}", render::printable(line));
            line.clone_into(&mut self.shown);
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }

    /// Returns a confirmed status. An election or a restarting router only delays it.
    pub(super) async fn status(&mut self) -> Result<Status> {
        loop {
            match self.client.cluster_status().await {
                Ok(status) if !status.unconfirmed => return Ok(status),
                Ok(_) | Err(ClientError::Unknown { .. } | ClientError::Unreachable(_)) => {
                    self.wait("waiting for a router that reaches the leader of meta").await;
                }
                Err(error) => return Err(error.into()),
            }
        }
    }

    /// Waits until these nodes are decommissioned, and the shards have all the voters that they can have.
    pub(super) async fn until_moved(&mut self, leaving: &[u64]) -> Result<Status> {
        loop {
            let status = self.status().await?;
            match remaining_work(&status, leaving)? {
                Some(line) => self.wait(&line).await,
                None => return Ok(status),
            }
        }
    }
}

fn remaining_work(status: &Status, leaving: &[u64]) -> Result<Option<String>> {
    let mut parts = Vec::new();
    for node in status.nodes.iter().filter(|node| leaving.contains(&node.id) && is_present(node)) {
        anyhow::ensure!(has_left(node), "an operator has cancelled the decommission of {}", label(node));
        let holds = |shard: &&Shard| shard.voters.contains(&node.id) || shard.observers.contains(&node.id);
        parts.push(format!("replicas left on {}: {}", label(node), status.shards.iter().filter(holds).count()));
        parts.extend((!node.waits_for.is_empty()).then(|| node.waits_for.clone()));
    }
    let active = || status.nodes.iter().filter(|node| node.state() == NodeState::Active);
    let is_short = |shard: &&Shard| {
        let allows =
            |site: &str| shard.confined.is_empty() || shard.confined.iter().any(|at| at.eq_ignore_ascii_case(site));
        shard.voters.len() < REPLICAS.min(active().filter(|node| allows(&node.site)).count())
    };
    let short = status.shards.iter().filter(is_short).count();
    parts.extend((short > 0).then(|| format!("shards that lack a voter: {short}")));
    if parts.is_empty() {
        return Ok(None);
    }
    parts.extend(active().filter(|node| !node.reachable).map(|node| format!("{} is unreachable", label(node))));
    Ok(Some(parts.join("; ")))
}

/// Previews the final layout, and then makes the requests. Returns `false` after a dry run.
pub(super) async fn apply(client: &Client, output: Output, preview: PreviewArgs, changes: NodeChanges) -> Result<bool> {
    let change = Change::Nodes(changes.clone());
    if preview.dry_run {
        return layout::dry_run(client, output, Some(change)).await.map(|()| false);
    }
    if changes != NodeChanges::default() {
        layout::confirm(client, change, preview.yes).await?;
    }
    // In the other order, shards would drop a voter before it has a successor.
    for id in changes.join {
        let result = client.join_node(id).await.map(drop);
        unless_done(client, result, id, |node| node.is_some_and(|node| node.state() == NodeState::Active)).await?;
    }
    for id in changes.decommission {
        let result = client.decommission_node(id).await.map(drop);
        unless_done(client, result, id, |node| node.is_none_or(has_left)).await?;
    }
    Ok(true)
}

/// Ignores a refusal if another operator, or the cluster itself, has just made the same change.
async fn unless_done(
    client: &Client,
    result: Result<(), ClientError>,
    id: u64,
    is_done: fn(Option<&Node>) -> bool,
) -> Result<()> {
    if matches!(result, Err(ClientError::Refused(_)))
        && is_done(client.cluster_status().await?.nodes.iter().find(|node| node.id == id))
    {
        return Ok(());
    }
    Ok(result?)
}

/// Returns the nodes with this id or name. A node that took over a name is registered with a suffix, which is optional.
pub(super) fn matching<'a>(status: &'a Status, given: &str) -> Vec<&'a Node> {
    let matches = |node: &&Node| match given.parse::<u64>() {
        Ok(id) => node.id == id,
        Err(_) => node.name == given || configured_name(&node.name, node.id) == given,
    };
    status.nodes.iter().filter(matches).collect()
}

pub(super) fn not_found(status: &Status, given: &str) -> anyhow::Error {
    let names: Vec<&str> = status.nodes.iter().filter(|node| is_present(node)).map(|node| &*node.name).collect();
    let text = format!("no node has the name or id {given:?}; the nodes are {}", names.join(", "));
    Failure::not_found(render::printable(&text)).into()
}

pub(super) fn ambiguous(given: &str, nodes: &[&Node]) -> anyhow::Error {
    let ids: Vec<_> = nodes.iter().map(|node| format!("{} at {}", node.id, node.address)).collect();
    anyhow::anyhow!("several nodes are named {given:?}; use one of these ids: {}", render::printable(&ids.join(", ")))
}

pub(super) fn is_present(node: &Node) -> bool {
    node.state() != NodeState::Decommissioned
}

/// Whether the node's decommission has been requested.
pub(super) fn has_left(node: &Node) -> bool {
    matches!(node.state(), NodeState::Decommissioning | NodeState::Decommissioned)
}

pub(super) fn label(node: &Node) -> String {
    render::printable(&format!("{} ({})", node.name, node.id))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn work_remains_until_the_node_is_gone_and_every_shard_has_its_voters() {
        let work = |first: NodeState, voters: &[u64]| {
            let node = |id| {
                let state = if id == 1 { first } else { NodeState::Active };
                Node { id, name: format!("n{id}"), state: state.into(), reachable: true, ..Node::default() }
            };
            let shards = vec![Shard { voters: voters.to_vec(), ..Shard::default() }];
            remaining_work(&Status { nodes: (1..=4).map(node).collect(), shards, ..Status::default() }, &[1])
        };
        assert_eq!(work(NodeState::Decommissioning, &[1, 2, 3]).unwrap().unwrap(), "replicas left on n1 (1): 1");
        assert_eq!(work(NodeState::Decommissioned, &[2, 3]).unwrap().unwrap(), "shards that lack a voter: 1");
        assert_eq!(work(NodeState::Decommissioned, &[2, 3, 4]).unwrap(), None);
        assert!(work(NodeState::Active, &[1, 2, 3]).unwrap_err().to_string().contains("cancelled"));
    }
}
