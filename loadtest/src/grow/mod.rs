//! `load grow`: adds nodes and shards while messages are sent and rooms are created, and then reads every message back.

mod traffic;

use std::time::Duration;

use anyhow::{Context, Result, bail, ensure};
use hansard_client::{
    Client,
    v1::{GetClusterStatusResponse, Shard},
};
use tokio::time::{Instant, sleep};

use self::traffic::Traffic;
use crate::{
    args::GrowArgs,
    report::Report,
    target::{Target, with_target},
};

/// How long a started node may take to register.
const REGISTER_TIMEOUT: Duration = Duration::from_secs(60);
/// How long the placement must stay unchanged to count as settled.
const STEADY: Duration = Duration::from_secs(3);
const POLL_INTERVAL: Duration = Duration::from_millis(250);

/// Runs the test; returns whether it passed.
pub(crate) async fn run(mut args: GrowArgs) -> Result<bool> {
    let (nodes, shards) = (args.common.nodes, args.common.shards);
    ensure!(args.common.dev, "this test adds nodes and shards, so it requires a temporary cluster; add --dev");
    ensure!(args.to_nodes >= nodes, "--to-nodes must be at least --nodes, which is {nodes}");
    ensure!(args.to_shards > shards, "--to-shards must be greater than --shards, which is {shards}");
    ensure!(
        args.to_shards >= args.to_nodes,
        "--to-shards must be at least --to-nodes, so that each node leads a shard"
    );
    args.common.spare_nodes = args.to_nodes - nodes;
    let report = with_target(&args.common, async |target| measure(&args, target).await).await?;
    report.print(args.common.output)
}

async fn measure(args: &GrowArgs, target: &Target) -> Result<Report> {
    let operator = target.connect().await?;
    let traffic = Traffic::prepare(args, target).await.context("cannot create the first rooms")?;
    let growth = async {
        sleep(Duration::from_secs(args.common.warmup)).await;
        let started = Instant::now();
        grow(args, target, &operator).await?;
        let status = wait_until_settled(&operator, Duration::from_secs(args.timeout)).await?;
        let took = started.elapsed() - STEADY;
        sleep(Duration::from_secs(args.common.seconds)).await;
        anyhow::Ok((status, took))
    };
    let (status, took) = traffic.run_during(growth).await?;

    let measures = operator.measure_cluster().await?.shards;
    let is_added = |name: &str| name.parse().is_ok_and(|ordinal: u16| ordinal >= args.common.shards);
    let rooms_in_added: u64 = measures.iter().filter(|shard| is_added(&shard.name)).map(|shard| shard.rooms).sum();
    let mut report = Report::new("grow", &args.common);
    report.add("nodes_before", args.common.nodes);
    report.add("nodes_after", status.nodes.len());
    report.add("shards_before", args.common.shards);
    report.add("shards_after", room_shards(&status).count());
    report.add_rounded("growth_seconds", took.as_secs_f64());
    report.add("fewest_voters", status.nodes.iter().map(|node| node.voters).min());
    report.add("most_voters", status.nodes.iter().map(|node| node.voters).max());
    report.add("rooms_in_added_shards", rooms_in_added);
    traffic.verify(&mut report).await.context("cannot read the rooms back")?;
    if rooms_in_added == 0 {
        report.fail("no room was created in an added shard, so they were not tested; increase --seconds");
    }
    report.check(&args.common, "rate", "ack_p99_ms", "server_cpu_us_per_message");
    Ok(report)
}

/// Starts and joins the spare nodes, and then adds the shards, as the manual describes.
async fn grow(args: &GrowArgs, target: &Target, operator: &Client) -> Result<()> {
    let names: Vec<String> = (args.common.nodes + 1..=args.to_nodes).map(|number| format!("node{number}")).collect();
    for name in &names {
        target.restart(name).await?;
    }
    for name in &names {
        let id = wait_until_registered(operator, name).await?;
        operator.join_node(id).await.with_context(|| format!("cannot join {name}"))?;
    }
    let count = u32::from(args.to_shards - args.common.shards);
    operator.add_shards(count, "", &[]).await.context("cannot add the shards")?;
    Ok(())
}

async fn wait_until_registered(operator: &Client, name: &str) -> Result<u64> {
    let deadline = Instant::now() + REGISTER_TIMEOUT;
    loop {
        if let Some(node) = operator.cluster_status().await?.nodes.iter().find(|node| node.name == name) {
            return Ok(node.id);
        }
        ensure!(
            Instant::now() < deadline,
            "{name} did not register within {REGISTER_TIMEOUT:?}; add --keep to see why"
        );
        sleep(POLL_INTERVAL).await;
    }
}

fn room_shards(status: &GetClusterStatusResponse) -> impl Iterator<Item = &Shard> {
    status.shards.iter().filter(|shard| shard.name != "meta")
}

/// Describes the first thing that is unfinished, or returns `None` if the cluster has grown.
fn unfinished(status: &GetClusterStatusResponse) -> Option<String> {
    if !status.forming.is_empty() {
        return Some("shards are still forming".to_owned());
    }
    let of_shard = |shard: &Shard| match shard {
        Shard { leader: 0, .. } => Some(format!("shard {} has no leader", shard.name)),
        _ => (!shard.learners.is_empty()).then(|| format!("a replica of shard {} is being moved", shard.name)),
    };
    let without_work = || status.nodes.iter().find(|node| node.leaders == 0);
    room_shards(status).find_map(of_shard).or_else(|| Some(format!("{} leads no shard", without_work()?.name)))
}

/// Waits until the cluster has grown, and no replica or leader has moved for [`STEADY`].
async fn wait_until_settled(operator: &Client, timeout: Duration) -> Result<GetClusterStatusResponse> {
    let (deadline, mut since, mut before) = (Instant::now() + timeout, Instant::now(), Vec::new());
    loop {
        let status = operator.cluster_status().await?;
        let placement: Vec<(u64, u64)> = status.shards.iter().map(|shard| (shard.epoch, shard.leader)).collect();
        let waits_for = unfinished(&status);
        if waits_for.is_some() || placement != before {
            (since, before) = (Instant::now(), placement);
        }
        if since.elapsed() >= STEADY {
            return Ok(status);
        }
        if Instant::now() > deadline {
            let why = waits_for.unwrap_or_else(|| "replicas or leaders are still moving".to_owned());
            bail!("the cluster did not settle within {timeout:?}: {why}; raise --timeout");
        }
        sleep(POLL_INTERVAL).await;
    }
}

#[cfg(test)]
mod tests {
    use hansard_client::v1::Node;

    use super::*;

    #[test]
    fn growth_is_unfinished_until_shards_are_open_and_every_node_leads() {
        let why = |shard: Shard, leaders: u32| {
            let meta = Shard { name: "meta".into(), leader: 1, learners: vec![4], ..Shard::default() };
            let nodes = vec![Node { name: "node4".into(), leaders, ..Node::default() }];
            unfinished(&GetClusterStatusResponse { shards: vec![meta, shard], nodes, ..Default::default() })
        };
        let open = || Shard { name: "12".into(), leader: 4, ..Shard::default() };
        assert_eq!(why(open(), 1), None, "`meta` always has learners in a large cluster");
        assert_eq!(why(open(), 0).unwrap(), "node4 leads no shard");
        let forming = GetClusterStatusResponse { forming: vec![Default::default()], ..Default::default() };
        assert_eq!(unfinished(&forming).unwrap(), "shards are still forming");
        assert_eq!(why(Shard { leader: 0, ..open() }, 1).unwrap(), "shard 12 has no leader");
        assert_eq!(why(Shard { learners: vec![5], ..open() }, 1).unwrap(), "a replica of shard 12 is being moved");
    }
}
