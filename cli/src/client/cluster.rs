//! `hansard cluster`: shows the cluster's status, and moves nodes, replicas and leaders.

use hansard_client::{
    Client, look_at_cluster,
    v1::{self, GetClusterStatusResponse, Node, NodeState, Shard, preview_layout_request::Change},
};
use hansard_domain::level::PLACEMENT_ORDERS;
use hansard_domain::limits::{CROWDED_NODES, MAX_NODES};
use prost_types::Timestamp;

use super::args::ClusterCommand;
use super::layout::{self, PreviewArgs};
use super::shards::ShardsCommand;
use super::{decommission, failover, forecast, offices, operator, replace, shards};
use crate::connect::{ConnectArgs, RetryArgs};
use crate::exit::Failure;
use crate::output::{Output, print, render};

pub(crate) async fn run(
    options: &ConnectArgs,
    repeat: &RetryArgs,
    preview: PreviewArgs,
    command: ClusterCommand,
) -> anyhow::Result<()> {
    // Try without a session first. A session needs a quorum of `meta`, and the status matters most when that quorum is
    // lost.
    if matches!(command, ClusterCommand::Status)
        && let Some(status) = look_at_cluster(&options.config()?).await
    {
        return show(options.output, &status);
    }
    let session = options.connect().await?;
    let client = repeat.with(session.clone());
    // These commands make several requests, which cannot share an id. They can be repeated without one.
    match &command {
        ClusterCommand::Replace(args) => return replace::run(&session, options.output, preview, args).await,
        ClusterCommand::Decommission(args) if args.wait || args.nodes.len() > 1 => {
            return decommission::run(&session, options.output, preview, args).await;
        }
        _ => {}
    }
    match layout_change(&client, &command).await? {
        change if preview.dry_run => return layout::dry_run(&client, options.output, change).await,
        Some(change) => layout::confirm(&client, change, preview.yes).await?,
        None => {}
    }
    let outcome = match command {
        ClusterCommand::Status => {
            let status = client.cluster_status().await?;
            return show(options.output, &status);
        }
        ClusterCommand::Forecast(args) => {
            return forecast::show(options.output, &client.measure_cluster().await?.shards, &args).await;
        }
        ClusterCommand::Shards(ShardsCommand::Add(args)) => shards::add(&client, &args).await?,
        ClusterCommand::Shards(ShardsCommand::Cancel) => {
            ("cancelled the shards that were still forming".to_owned(), render::object(&client.cancel_shards().await?)?)
        }
        ClusterCommand::Shards(ShardsCommand::Set(args)) => {
            return operator::show(&client, options, &[client.set_shard(args.change()).await?]).await;
        }
        ClusterCommand::Shards(ShardsCommand::Weight { shard, weight }) => {
            let response = client.set_shard_weight(&shard, weight).await?;
            (format!("shard {shard} has weight {weight}"), render::object(&response)?)
        }
        ClusterCommand::Offices => return offices::show(options.output, &client.cluster_status().await?),
        ClusterCommand::Office(command) => {
            let approval = offices::request(&client, command).await?;
            return operator::show(&client, options, approval.as_slice()).await;
        }
        ClusterCommand::Join { node } => {
            let node = node_id(&client, &node).await?;
            let response = client.join_node(node).await?;
            (
                format!("node {node} is joining and will receive replicas; see `hansard cluster status`"),
                render::object(&response)?,
            )
        }
        ClusterCommand::Decommission(args) => {
            let node = node_id(&client, &args.nodes[0]).await?;
            let response = client.decommission_node(node).await?;
            (decommission::started(node), render::object(&response)?)
        }
        ClusterCommand::Replace(_) => unreachable!("handled above"),
        ClusterCommand::Transfer { shard, to } => {
            let to = node_id(&client, &to).await?;
            let response = client.transfer_leader(&shard, to).await?;
            let text = format!(
                "shard {shard}: transferring leadership to node {to}, pinned until `hansard cluster rebalance`"
            );
            (text, render::object(&response)?)
        }
        ClusterCommand::Move { shard, from, to } => {
            let (from, to) = (node_id(&client, &from).await?, node_id(&client, &to).await?);
            let response = client.move_replica(&shard, from, to).await?;
            let mut text = format!("moving shard {shard} from node {from} to node {to}");
            if client.cluster_status().await.is_ok_and(|status| u64::from(status.level) < PLACEMENT_ORDERS) {
                text += "; below feature level 3, the cluster reverses a move that leaves a site or node with too many \
                     replicas";
            }
            (text, render::object(&response)?)
        }
        ClusterCommand::Rebalance { shard } => {
            let shards = match shard {
                Some(shard) => vec![shard],
                None => pinned_shards(&client.cluster_status().await?),
            };
            for shard in &shards {
                client.rebalance_shard(shard).await?;
            }
            let text = match shards.is_empty() {
                true => "all shards are already placed automatically".to_owned(),
                false => format!("resumed automatic placement of shard {}", shards.join(", ")),
            };
            (text, [("shards".to_owned(), shards.into())].into_iter().collect())
        }
        ClusterCommand::DeclareLost(args) => {
            let approval = client.declare_shard_lost(&args.shard.to_string(), args.unconfine).await?;
            return operator::show(&client, options, &[approval]).await;
        }
        ClusterCommand::Rescue(args) => {
            let approval = failover::request(&client, args).await?;
            return operator::show(&client, options, &[approval]).await;
        }
        ClusterCommand::Upgrade { force } => {
            let response = client.upgrade_cluster_with(force).await?;
            let level = client.cluster_status().await?.level;
            (format!("the cluster is at feature level {level}"), render::object(&response)?)
        }
    };
    match options.output {
        Output::Table => print::line(&outcome.0),
        Output::Json => print::line(&serde_json::to_string(&outcome.1)?),
    }
}

/// Returns the request with which a command would change the layout, if it does.
async fn layout_change(client: &Client, command: &ClusterCommand) -> anyhow::Result<Option<Change>> {
    let request_id = String::new();
    Ok(Some(match command {
        ClusterCommand::Join { node } => {
            Change::JoinNode(v1::JoinNodeRequest { request_id, node: node_id(client, node).await? })
        }
        ClusterCommand::Decommission(args) => {
            let node = node_id(client, &args.nodes[0]).await?;
            Change::DecommissionNode(v1::DecommissionNodeRequest { request_id, node })
        }
        ClusterCommand::Transfer { shard, to } => {
            let to_node = node_id(client, to).await?;
            Change::TransferLeader(v1::TransferLeaderRequest { request_id, shard: shard.clone(), to_node })
        }
        ClusterCommand::Move { shard, from, to } => {
            let (from_node, to_node) = (node_id(client, from).await?, node_id(client, to).await?);
            Change::MoveReplica(v1::MoveReplicaRequest { request_id, shard: shard.clone(), from_node, to_node })
        }
        ClusterCommand::Rebalance { shard } => {
            Change::RebalanceShard(v1::RebalanceShardRequest { request_id, shard: shard.clone().unwrap_or_default() })
        }
        ClusterCommand::Shards(command) => shards::layout_change(command),
        ClusterCommand::Office(command) => offices::layout_change(client, command).await?,
        ClusterCommand::Rescue(args) => {
            Change::RescueOffice(v1::RescueOfficeRequest { request_id, rescue: Some(args.failover()) })
        }
        ClusterCommand::DeclareLost(args) => {
            let lost_shard = Some(v1::LostShard { shard: args.shard.to_string(), unconfine: args.unconfine });
            Change::DeclareShardLost(v1::DeclareShardLostRequest { request_id, lost_shard })
        }
        _ => return Ok(None),
    }))
}

/// Resolves a node id or name to the node's id.
async fn node_id(client: &Client, node: &str) -> anyhow::Result<u64> {
    if let Ok(id) = node.parse() {
        return Ok(id);
    }
    find_node_by_name(&client.cluster_status().await?, node)
}

/// Returns the id of the only node with this name. Ignores decommissioned nodes, because a restored cluster still lists
/// earlier nodes with the same names.
fn find_node_by_name(status: &GetClusterStatusResponse, name: &str) -> anyhow::Result<u64> {
    let is_decommissioned = |node: &&Node| node.state() == NodeState::Decommissioned;
    let registered: Vec<&Node> = status.nodes.iter().filter(|node| !is_decommissioned(node)).collect();
    let found: Vec<&&Node> = registered.iter().filter(|node| node.name == name).collect();
    match found[..] {
        [node] => Ok(node.id),
        [] => {
            let names: Vec<_> = registered.iter().map(|known| known.name.as_str()).collect();
            Err(Failure::not_found(format!("no node is named {name:?}; the nodes are {}", names.join(", "))).into())
        }
        _ => {
            let ids: Vec<_> = found.iter().map(|node| format!("{} in {}", node.id, node.site)).collect();
            anyhow::bail!("several nodes are named {name:?}; use one of these ids: {}", ids.join(", "))
        }
    }
}

/// Returns the shards whose leader or voters an operator has pinned.
fn pinned_shards(status: &GetClusterStatusResponse) -> Vec<String> {
    let is_pinned = |shard: &&Shard| shard.ordered_leader != 0 || !shard.ordered_voters.is_empty();
    status.shards.iter().filter(is_pinned).map(|shard| shard.name.clone()).collect()
}

pub(crate) fn show(output: Output, status: &GetClusterStatusResponse) -> anyhow::Result<()> {
    if output == Output::Json {
        return render::message(status);
    }
    let name = |id: u64| {
        let node = status.nodes.iter().find(|node| node.id == id);
        node.map_or_else(
            || {
                if id == 0 { "-".to_owned() } else { id.to_string() }
            },
            |node| node.name.clone(),
        )
    };
    // Only operators receive sizes and addresses. Other users get 0, which is shown as a dash.
    let format_size = |size: u64| if size == 0 { "-".to_owned() } else { size.to_string() };
    let names = |ids: &[u64]| ids.iter().map(|id| name(*id)).collect::<Vec<_>>().join(" ");
    print::line(&format!("cluster {}", status.cluster))?;
    if status.for_load_tests {
        print::line("LOAD-TEST CLUSTER: accepts simulated users; do not use it for production data")?;
    }
    super::isolation::lines(status).iter().try_for_each(|line| print::line(line))?;
    let since = status.level_since.as_ref().map_or_else(String::new, |since| format!(" since {since}"));
    print::line(&format!("feature level {}{since}", status.level))?;
    if !status.upgrade_waits_for.is_empty() {
        print::line(&format!("next feature level pending: {}", render::printable(&status.upgrade_waits_for)))?;
    }
    status.rescues.iter().try_for_each(|failover| print::line(&failover::status_line(failover)))?;
    if let Some(untrusted) = &status.doubted_time {
        let time = |at: Option<&Timestamp>| at.map_or_else(String::new, ToString::to_string);
        let hours = untrusted.left.as_ref().map_or(0, |left| left.seconds / 3_600);
        print::line(&format!(
            "CLOCKS NOT TRUSTED: the node clocks show {}, but the trusted cluster time is {}. The new time is \
             accepted in {hours} hours, or after `hansard operator trust-clocks`. Until then, message expiry and \
             automatic approvals follow the trusted time",
            time(untrusted.clocks.as_ref()),
            time(untrusted.believed.as_ref()),
        ))?;
    }
    let nodes = status.nodes.iter().map(|node| {
        let state = match node.state() {
            NodeState::Standby => "standby",
            NodeState::Active => "active",
            NodeState::Decommissioning => "decommissioning",
            NodeState::Decommissioned => "decommissioned",
            NodeState::Unspecified => "-",
        };
        let reachable = if node.reachable { "yes" } else { "NO" };
        let (voters, leaders) = (node.voters.to_string(), node.leaders.to_string());
        let (state, reachable) = (state.to_owned(), reachable.to_owned());
        vec![
            node.name.clone(),
            node.id.to_string(),
            node.site.clone(),
            state,
            reachable,
            voters,
            leaders,
            if node.address.is_empty() { "-".to_owned() } else { node.address.clone() },
            node.clock_ahead_ms.map_or_else(|| "-".to_owned(), format_clock_offset),
            if node.release.is_empty() { "-".to_owned() } else { node.release.clone() },
        ]
    });
    let headers = ["node", "id", "site", "state", "reachable", "voters", "leaders", "address", "clock", "release"];
    render::table(&headers, nodes)?;
    let registered = status.nodes.iter().filter(|node| node.state() != NodeState::Decommissioned).count();
    if registered >= CROWDED_NODES {
        print::line(&format!(
            "{registered} of at most {MAX_NODES} nodes are registered. At the limit, no node can join or be replaced. \
             Decommission nodes that no longer exist"
        ))?;
    }
    for node in status.nodes.iter().filter(|node| !node.waits_for.is_empty()) {
        print::line(&render::printable(&format!("decommissioning of {} pending: {}", node.name, node.waits_for)))?;
    }
    let rows = status.shards.iter().map(|shard| {
        let (applied, record) = (format_size(shard.applied_index), format_size(shard.record_size));
        let lagging = shard.replicas.iter().filter(|replica| replica.lacks > 0);
        let lagging: Vec<String> = lagging.map(|replica| format!("{}:{}", name(replica.node), replica.lacks)).collect();
        let (voters, learners) = (names(&shard.voters), names(&shard.learners));
        let lagging = if lagging.is_empty() { "-".to_owned() } else { lagging.join(" ") };
        let leader = Some(shard.ordered_leader).filter(|leader| *leader != 0).map(|id| format!("leader {}", name(id)));
        let replicas = shard.ordered_voters.iter().map(|id| format!("replica {}", name(*id)));
        let pinned: Vec<String> = leader.into_iter().chain(replicas).collect();
        let pinned = if pinned.is_empty() { "-".to_owned() } else { pinned.join(", ") };
        vec![
            shard.name.clone(),
            name(shard.leader),
            voters,
            learners,
            applied,
            record,
            lagging,
            pinned,
            offices::home(shard),
            shard.weight.map_or_else(|| "-".to_owned(), |weight| weight.to_string()),
            if shard.confined.is_empty() { "-".to_owned() } else { shard.confined.join(",") },
        ]
    });
    render::table(
        &[
            "shard", "leader", "voters", "learners", "applied", "record", "behind", "ordered", "home", "weight",
            "confined",
        ],
        rows,
    )?;
    status.survival.iter().flat_map(layout::status_lines).try_for_each(|line| print::line(&line))?;
    shards::status_lines(status).iter().try_for_each(|line| print::line(line))?;
    super::archive::status_lines(status).iter().try_for_each(|line| print::line(line))?;
    super::links::show(status)
}

/// Formats a clock offset, rounded to a tenth of a second. Zero is shown without a sign.
fn format_clock_offset(ms: i64) -> String {
    match (ms + 50 * ms.signum()) / 100 {
        0 => "0.0 s".to_owned(),
        tenths => format!("{:+.1} s", tenths as f64 / 10.0),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn node_lookup_by_name_ignores_decommissioned_nodes() {
        let node = |id, name: &str, state: NodeState| Node {
            id,
            name: name.to_owned(),
            state: state.into(),
            ..Node::default()
        };
        let nodes = vec![
            node(1, "a", NodeState::Decommissioned),
            node(2, "a", NodeState::Active),
            node(3, "b", NodeState::Active),
            node(4, "b", NodeState::Active),
            node(5, "c", NodeState::Decommissioned),
        ];
        let status = GetClusterStatusResponse { nodes, ..GetClusterStatusResponse::default() };
        assert_eq!(find_node_by_name(&status, "a").unwrap(), 2);
        assert!(find_node_by_name(&status, "b").unwrap_err().to_string().contains("these ids: 3"));
        assert!(find_node_by_name(&status, "c").unwrap_err().to_string().contains("no node is named"));
    }
}
