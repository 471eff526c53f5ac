//! `hansard cluster decommission` with several nodes, or with `--wait`.

use anyhow::Result;
use clap::Args;
use hansard_client::Client;
use hansard_client::v1::{GetClusterStatusResponse as Status, Node, NodeChanges, NodeState};
use hansard_domain::Refusal;
use serde_json::json;

use super::layout::{self, PreviewArgs};
use super::node_changes::{self, Progress, has_left, is_present, label};
use crate::exit::Failure;
use crate::output::{Output, print};

#[derive(Debug, Args)]
pub(crate) struct DecommissionArgs {
    /// The ids or names of the nodes.
    #[arg(required = true, value_name = "NODE")]
    pub(super) nodes: Vec<String>,
    /// Show progress until the nodes are decommissioned. You can interrupt and repeat the command.
    #[arg(long)]
    pub(super) wait: bool,
}

pub(super) async fn run(client: &Client, output: Output, preview: PreviewArgs, args: &DecommissionArgs) -> Result<()> {
    let mut progress = Progress::new(client);
    let status = progress.status().await?;
    let mut nodes = args.nodes.iter().map(|given| find(&status, given)).collect::<Result<Vec<_>>>()?;
    nodes.sort_by_key(|node| (node.name.clone(), node.id));
    nodes.dedup_by_key(|node| node.id);
    let ids: Vec<u64> = nodes.iter().map(|node| node.id).collect();
    // The cluster would refuse only the last request, after the other nodes have begun to leave.
    if status.nodes.iter().all(|node| node.state() != NodeState::Active || ids.contains(&node.id)) {
        let reason = Refusal::LastNode.reason();
        return Err(Failure::refused(format!("refused ({reason}): at least one active node must remain")).into());
    }
    let decommission = nodes.iter().filter(|node| !has_left(node)).map(|node| node.id).collect();
    if !node_changes::apply(client, output, preview, NodeChanges { join: Vec::new(), decommission }).await? {
        return Ok(());
    }
    let (lines, survival): (Vec<String>, _) = if args.wait {
        let survival = progress.until_moved(&ids).await?.survival;
        (nodes.iter().map(|node| format!("{} is decommissioned", label(node))).collect(), survival)
    } else {
        (ids.iter().copied().map(started).collect(), None)
    };
    if output == Output::Json {
        let ids: Vec<String> = ids.iter().map(u64::to_string).collect();
        return print::line(&json!({ "nodes": ids, "finished": args.wait }).to_string());
    }
    lines.into_iter().chain(survival.iter().flat_map(layout::status_lines)).try_for_each(|line| print::line(&line))
}

pub(super) fn started(node: u64) -> String {
    format!("node {node} is being decommissioned; see `hansard cluster status`")
}

/// Finds a node. A decommissioned node counts only if no other has its name, so that the command can be repeated.
fn find<'a>(status: &'a Status, given: &str) -> Result<&'a Node> {
    let found = node_changes::matching(status, given);
    let present: Vec<&Node> = found.iter().copied().filter(|node| is_present(node)).collect();
    match present[..] {
        [] => found.first().copied().ok_or_else(|| node_changes::not_found(status, given)),
        [node] => Ok(node),
        _ => Err(node_changes::ambiguous(given, &present)),
    }
}
