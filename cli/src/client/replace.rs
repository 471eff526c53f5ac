//! `hansard cluster replace`: activates a standby node, and decommissions the node that it replaces.

use std::time::{Duration, Instant};

use anyhow::Result;
use clap::Args;
use hansard_client::Client;
use hansard_client::v1::{GetClusterStatusResponse as Status, Node, NodeChanges, NodeState};
use hansard_domain::placement::survival::shard_list;
use hansard_node::configured_name;
use serde_json::json;

use super::layout::{self, PreviewArgs};
use super::node_changes::{self, Progress, has_left, is_present, label, matching};
use crate::exit::Failure;
use crate::output::{Output, print, render};

/// How long shards may lack a leader before the command fails. The old node's failure can cause elections.
const ELECTION_TIMEOUT: Duration = Duration::from_secs(15);
/// How long a node must stay reachable to count as healthy. The status shows a stopped node as reachable for 3 s.
const HEALTHY_AFTER: Duration = Duration::from_secs(5);

#[derive(Debug, Args)]
pub(crate) struct ReplaceArgs {
    /// The id or name of the node to replace.
    node: String,
    /// The id or name of the standby node that takes over [default: the one with the same name].
    #[arg(long, value_name = "NODE")]
    with: Option<String>,
}

#[derive(Debug)]
enum Plan {
    Swap {
        old: Node,
        new: Node,
    },
    /// The name belongs to a reachable node that has replaced another. It may itself have stopped a moment ago.
    Replaced {
        old: Node,
        new: Node,
    },
    WaitFor(String),
}

pub(super) async fn run(client: &Client, output: Output, preview: PreviewArgs, args: &ReplaceArgs) -> Result<()> {
    let mut progress = Progress::new(client);
    let (old, new) = find_nodes(&mut progress, args, preview.dry_run).await?;
    let changes = NodeChanges {
        join: Vec::from_iter((new.state() == NodeState::Standby).then_some(new.id)),
        decommission: Vec::from_iter((!has_left(&old)).then_some(old.id)),
    };
    let is_repeat = changes.join.is_empty() && !is_present(&old);
    eprintln!("old node: {}; new node: {}", label(&old), label(&new));
    if !node_changes::apply(client, output, preview, changes).await? {
        return Ok(());
    }
    let status = progress.until_moved(&[old.id]).await?;
    if output == Output::Json {
        return print::line(&json!({ "old": old.id.to_string(), "new": new.id.to_string() }).to_string());
    }
    let already = if is_repeat { "already " } else { "" };
    print::line(&format!("{} has {already}replaced {}", label(&new), label(&old)))?;
    status.survival.iter().flat_map(layout::status_lines).try_for_each(|line| print::line(&line))
}

/// Waits until every shard has a leader and the new node runs. Returns the old and the new node.
async fn find_nodes(progress: &mut Progress<'_>, args: &ReplaceArgs, is_dry_run: bool) -> Result<(Node, Node)> {
    let started = Instant::now();
    let mut last_led = started;
    loop {
        let status = progress.status().await?;
        let running = |node: &&Node| node.state() == NodeState::Active && node.reachable;
        if started.elapsed() < HEALTHY_AFTER && matching(&status, &args.node).into_iter().filter(running).count() > 1 {
            progress.wait(&format!("checking which node named {} is still running", args.node)).await;
            continue;
        }
        let plan = plan(&status, args)?;
        let is_led = |leader| status.nodes.iter().any(|node| node.id == leader && node.reachable);
        let leaderless = Vec::from_iter(status.shards.iter().filter(|it| !is_led(it.leader)).map(|it| &*it.name));
        if !leaderless.is_empty() {
            let shards = shard_list(&leaderless);
            if last_led.elapsed() > ELECTION_TIMEOUT {
                let advice = "an empty node cannot restore a quorum, so start the other voters, and keep all disks";
                return Err(Failure::refused(format!("no node leads {shards}: {advice}")).into());
            }
            progress.wait(&format!("waiting for a leader of {shards}")).await;
            continue;
        }
        last_led = Instant::now();
        let awaited = match plan {
            Plan::Replaced { new, .. } if started.elapsed() < HEALTHY_AFTER => {
                format!("checking whether {} is still running", label(&new))
            }
            Plan::Swap { old, new } | Plan::Replaced { old, new } => return Ok((old, new)),
            Plan::WaitFor(what) if is_dry_run => {
                let text = format!("dry run: nothing was changed; the command would wait for {what}");
                return Err(Failure::not_found(render::printable(&text)).into());
            }
            Plan::WaitFor(what) => format!("waiting for {what}"),
        };
        progress.wait(&awaited).await;
    }
}

fn plan(status: &Status, args: &ReplaceArgs) -> Result<Plan> {
    let old = old_node(status, args)?;
    let name = args.with.as_deref().unwrap_or_else(|| configured_name(&old.name, old.id));
    let named = matching(status, name);
    if name.parse::<u64>().is_ok() && named.is_empty() {
        return Err(node_changes::not_found(status, name));
    }
    let others = || named.iter().copied().filter(|node| node.id != old.id);
    let running = |state| Vec::from_iter(others().filter(|node| node.state() == state && node.reachable));
    // An active node comes first, because an earlier run may have activated it.
    let found = Some(running(NodeState::Active)).filter(|active| !active.is_empty());
    let found = found.unwrap_or_else(|| running(NodeState::Standby));
    let is_by_name = args.node.parse::<u64>().is_err() && args.with.as_ref().is_none_or(|with| *with == args.node);
    let is_healthy = old.state() == NodeState::Active && old.reachable;
    Ok(match (&found[..], others().find(|node| !is_present(node))) {
        ([new], _) => Plan::Swap { old: old.clone(), new: (*new).clone() },
        ([], Some(former)) if is_by_name && is_healthy => Plan::Replaced { old: former.clone(), new: old.clone() },
        ([], _) if name.parse::<u64>().is_ok() => Plan::WaitFor(format!("node {name} to be a reachable standby node")),
        ([], _) => Plan::WaitFor(format!("a standby node named {name}: start it with an empty data directory")),
        // A node that has just restarted with another empty disk is listed twice for a few seconds.
        _ => Plan::WaitFor(format!("only one new node to be named {name}: stop the others, or choose one with --with")),
    })
}

/// Finds the node to replace. Of several with the same name, that is the one that has failed or is already leaving.
fn old_node<'a>(status: &'a Status, args: &ReplaceArgs) -> Result<&'a Node> {
    let mut named = matching(status, &args.node);
    if let Some(new) = args.with.as_ref().and_then(|with| with.parse::<u64>().ok()) {
        if matches!(named[..], [only] if only.id == new) {
            return Err(Failure::usage("a node cannot replace itself: name a standby node in --with").into());
        }
        named.retain(|node| node.id != new);
    }
    let rank = |node: &Node| match node.state() {
        NodeState::Decommissioning => 0,
        NodeState::Active if !node.reachable => 0,
        NodeState::Active => 1,
        NodeState::Decommissioned => 2,
        NodeState::Standby | NodeState::Unspecified => 3,
    };
    let best = named.iter().map(|node| rank(node)).min();
    named.retain(|node| Some(rank(node)) == best);
    match named[..] {
        [] => Err(node_changes::not_found(status, &args.node)),
        [node, ..] if node.state() == NodeState::Standby => {
            let advice = "activate it with `hansard cluster join`, or remove it with `hansard cluster decommission`";
            Err(Failure::refused(format!("{} is a standby node: {advice}", label(node))).into())
        }
        [node, ..] if named.len() == 1 || !is_present(node) => Ok(node),
        _ => Err(node_changes::ambiguous(&args.node, &named)),
    }
}

#[cfg(test)]
mod tests {
    use NodeState::{Active, Decommissioned, Decommissioning, Standby};

    use super::*;

    /// Plans a command line for nodes whose ids start at 1. Each has a name, a state, and whether it is reachable.
    fn planned(line: &str, nodes: &[(&str, NodeState, bool)]) -> String {
        let node = |(id, &(name, state, reachable)): (u64, &(&str, NodeState, bool))| Node {
            id,
            name: name.to_owned(),
            state: state.into(),
            reachable,
            ..Node::default()
        };
        let status = Status { nodes: (1..).zip(nodes).map(node).collect(), ..Status::default() };
        let (node, with) = line.split_once(" --with ").map_or((line, None), |(node, with)| (node, Some(with.into())));
        match plan(&status, &ReplaceArgs { node: node.to_owned(), with }) {
            Ok(Plan::Swap { old, new }) => format!("{} to {}", old.id, new.id),
            Ok(Plan::Replaced { old, new }) => format!("{} has replaced {}", new.id, old.id),
            Ok(Plan::WaitFor(what)) => format!("wait for {what}"),
            Err(error) => error.to_string(),
        }
    }

    #[test]
    fn every_stage_of_a_replacement_finds_the_same_nodes() {
        for (old, new) in [(Active, Standby), (Active, Active), (Decommissioning, Active), (Decommissioned, Standby)] {
            for line in ["a", "1", "a --with 2", "a --with a"] {
                assert_eq!(planned(line, &[("a", old, false), ("a", new, true)]), "1 to 2", "{line} {old:?} {new:?}");
            }
            assert_eq!(planned("a --with b", &[("a", old, true), ("b", new, true)]), "1 to 2");
        }
    }

    #[test]
    fn finished_replacement_does_not_replace_the_new_node() {
        let nodes = [("a", Decommissioned, false), ("a", Active, true)];
        assert_eq!(planned("a", &nodes), "2 has replaced 1");
        assert_eq!(planned("a --with a", &nodes), "2 has replaced 1");
        assert_eq!([planned("1", &nodes), planned("a --with 2", &nodes)], ["1 to 2", "1 to 2"]);
    }

    #[test]
    fn failed_successor_is_found_by_its_configured_name() {
        let nodes = [("a", Decommissioned, false), ("a-00000000", Active, false), ("a", Standby, false)];
        assert!(planned("a", &nodes).starts_with("wait for a standby node named a"));
        assert_eq!(planned("a", &[&nodes[..], &[("a", Standby, true)]].concat()), "2 to 4");
    }

    #[test]
    fn unclear_or_wrong_nodes_are_never_swapped() {
        assert!(planned("a", &[("a", Active, true), ("a", Active, true)]).contains("use one of these ids"));
        assert!(planned("a", &[("a", Active, false), ("a", Standby, true), ("a", Standby, true)]).contains("only one"));
        assert!(planned("a", &[("a", Standby, true)]).contains("is a standby node"));
        assert!(planned("a --with 1", &[("a", Active, true)]).contains("cannot replace itself"));
        assert!(planned("a --with 7", &[("a", Active, true)]).contains("no node has the name or id"));
    }
}
