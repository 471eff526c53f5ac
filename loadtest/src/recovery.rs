//! `load recovery`: a node loses its disk under load, and is replaced by following the operator's procedure.

use std::{
    collections::BTreeMap,
    sync::{
        Arc, Mutex, MutexGuard,
        atomic::{AtomicBool, AtomicU64, AtomicUsize, Ordering},
    },
    time::Duration,
};

use anyhow::{Context, Result, bail, ensure};
use hansard_client::{Client, v1::NodeState};
use tokio::{
    task::JoinSet,
    time::{Instant, sleep, sleep_until},
};

use crate::{
    args::RecoveryArgs,
    fill::{self, Room},
    history::verify_rooms,
    latency::Latencies,
    lock,
    meter::Costs,
    report::Report,
    scrape,
    target::{Target, with_target},
    transcript::Texts,
};

/// The metric for the number of entries in a shard's audit log. Nearly all entries are messages.
const ENTRIES_METRIC: &str = "hansard_node_shard_record_entries";
const POLL_INTERVAL: Duration = Duration::from_millis(100);
/// The timeout for one step of the replacement procedure.
const STEP_TIMEOUT: Duration = Duration::from_secs(60);
const CATCH_UP_TIMEOUT: Duration = Duration::from_secs(900);
/// The maximum number of messages in flight per room, which is reached when acks are slow.
const IN_FLIGHT: usize = 32;
/// The phases for ack latency: before the failure, while a node is missing, during the catch-up, and afterwards.
const PHASES: [&str; 4] = ["before", "missing", "during", "after"];

/// The shared state of the senders, which each send to their own room at a fixed rate.
struct Traffic {
    started: Instant,
    interval: Duration,
    phase: AtomicUsize,
    stop: AtomicBool,
    latencies: Mutex<[Latencies; PHASES.len()]>,
}

struct Recovered {
    /// The time from the join call until the node votes in all shards and has all entries that the others had at the
    /// previous poll.
    caught_up: Duration,
    /// The number of entries that the node received in that time.
    entries: u64,
    costs: Costs,
}

/// Runs the test; returns whether it passed.
pub(crate) async fn run(args: RecoveryArgs) -> Result<bool> {
    ensure!(args.common.dev, "this test wipes a node's data, so it requires a temporary cluster; add --dev");
    ensure!(args.common.nodes >= 3, "the cluster needs at least 3 nodes to survive the loss of one; use --nodes 3");
    let report = with_target(&args.common, async |target| measure(&args, target).await).await?;
    report.print(args.common.output)
}

async fn measure(args: &RecoveryArgs, target: &Target) -> Result<Report> {
    let clients = target.connect_many(args.rooms).await.context("cannot connect the senders")?;
    let texts = Texts { seed: args.common.seed, room: 0, bytes: args.bytes as usize };
    let rooms = fill::rooms(&clients, args.rooms, texts).await?;
    fill::fill(&rooms, u64::from(args.messages).div_ceil(args.rooms.into())).await.context("cannot fill the rooms")?;
    let filled = fill::acked(&rooms);

    let interval = Duration::from_secs_f64(f64::from(args.rooms) / f64::from(args.rate));
    let traffic = Arc::new(Traffic {
        started: Instant::now(),
        interval,
        phase: AtomicUsize::new(0),
        stop: AtomicBool::new(false),
        latencies: Mutex::new(std::array::from_fn(|_| Latencies::new())),
    });
    let mut senders = JoinSet::new();
    for room in &rooms {
        let due = Arc::new(AtomicU64::new(0));
        for _ in 0..IN_FLIGHT {
            senders.spawn(send(room.clone(), due.clone(), traffic.clone()));
        }
    }
    sleep(Duration::from_secs(args.common.warmup)).await;
    *traffic.latencies() = std::array::from_fn(|_| Latencies::new());
    sleep(Duration::from_secs(args.common.seconds)).await;
    let recovered = replace(args, target, &traffic).await?;
    traffic.phase.store(3, Ordering::Relaxed);
    sleep(Duration::from_secs(args.common.seconds)).await;
    traffic.stop.store(true, Ordering::Relaxed);
    while let Some(sender) = senders.join_next().await {
        sender?.context("a sender stopped unexpectedly")?;
    }
    let stopped = Instant::now();
    let entries = wait_until_replicas_match(target).await?;
    let equal_after = stopped.elapsed();
    let found = verify_rooms(&rooms).await.context("cannot read the rooms back")?;

    let mut report = Report::new("recovery", &args.common);
    report.add("rooms", args.rooms);
    report.add("bytes", args.bytes);
    report.add("filled", filled);
    report.add("open_loop_rate", args.rate);
    report.add("caught_up_messages", recovered.entries);
    report.add_rounded("caught_up_seconds", recovered.caught_up.as_secs_f64());
    report.add_rounded("rate", recovered.entries as f64 / recovered.caught_up.as_secs_f64());
    let percentiles = traffic.latencies().each_ref().map(Latencies::percentiles);
    for (phase, found) in PHASES.into_iter().zip(percentiles) {
        report.add_latencies(&format!("{phase}_ack"), found);
    }
    report.add_rounded("p99_during_over_before", percentiles[2].p99 / percentiles[0].p99);
    report.add_costs("caught_up_message", recovered.entries, recovered.costs);
    report.add("equal_entries", entries);
    report.add_rounded("equal_after_seconds", equal_after.as_secs_f64());
    report.add("acked", fill::acked(&rooms));
    report.add("lost", found.lost);
    report.add("duplicated", found.doubled);
    report.add("misplaced", found.wrong);
    if found.has_violations() {
        report.fail(format!("acked messages are missing or out of place: {found:?}"));
    }
    if recovered.entries < filled {
        report.fail(format!(
            "nothing was measured because the new node received only {} of {filled} messages",
            recovered.entries
        ));
    }
    report.check(&args.common, "rate", "during_ack_p99_ms", "server_cpu_us_per_caught_up_message");
    Ok(report)
}

impl Traffic {
    fn latencies(&self) -> MutexGuard<'_, [Latencies; PHASES.len()]> {
        lock(&self.latencies)
    }
}

/// Drives one in-flight slot of a room's sender. A message counts towards the phase in which it was due.
async fn send(room: Arc<Room>, due: Arc<AtomicU64>, traffic: Arc<Traffic>) -> Result<()> {
    // Stagger the rooms, so that they do not send in lockstep.
    let offset = traffic.interval.mul_f64(f64::from(room.transcript.texts.room % 64) / 64.0);
    while !traffic.stop.load(Ordering::Relaxed) {
        let turn = due.fetch_add(1, Ordering::Relaxed);
        let intended = traffic.started + offset + traffic.interval.mul_f64(turn as f64);
        sleep_until(intended).await;
        let phase = traffic.phase.load(Ordering::Relaxed);
        room.send_next().await?;
        traffic.latencies()[phase].record(intended.elapsed());
    }
    Ok(())
}

/// Kills a node, wipes its disk, and replaces it as described in docs/operate/replace-node.md.
async fn replace(args: &RecoveryArgs, target: &Target, traffic: &Traffic) -> Result<Recovered> {
    let operator = target.connect().await?;
    let index = usize::from(args.common.nodes) - 1;
    let old = target.node(index)?;
    traffic.phase.store(1, Ordering::Relaxed);
    old.stop(false)?;
    target.wipe(&old).await?;
    target.restart(&old.name).await?;
    let new = wait_for_standby(&operator, &old.name).await?;
    traffic.phase.store(2, Ordering::Relaxed);
    let (started, before) = (Instant::now(), target.meter.sample().await);
    operator.join_node(new).await?;
    operator.decommission_node(old.id).await?;
    let urls = &target.meter.metrics;
    let mut required = BTreeMap::new();
    loop {
        ensure!(started.elapsed() < CATCH_UP_TIMEOUT, "the new node did not catch up within {CATCH_UP_TIMEOUT:?}");
        let replicated = scrape::by_label(&urls[index], ENTRIES_METRIC).await.unwrap_or_default();
        let has_all =
            |shard: &String, required: &u64| replicated.get(shard).is_some_and(|replicated| replicated >= required);
        if !required.is_empty() && required.iter().all(|(shard, required)| has_all(shard, required)) {
            let status = operator.cluster_status().await?;
            if status.shards.iter().all(|shard| shard.voters.contains(&new) && shard.learners.is_empty()) {
                let costs = target.meter.sample().await.since(&before);
                return Ok(Recovered { caught_up: started.elapsed(), entries: replicated.values().sum(), costs });
            }
        }
        // At the next poll, the new node must have at least as many entries as any other node has now.
        required = BTreeMap::new();
        for url in urls.iter().take(index) {
            for (shard, entries) in scrape::by_label(url, ENTRIES_METRIC).await.unwrap_or_default() {
                let known = required.entry(shard).or_insert(entries);
                *known = entries.max(*known);
            }
        }
        sleep(POLL_INTERVAL).await;
    }
}

/// Waits for the wiped node to rejoin as a standby, and returns its id. A temporary cluster has no other standby node.
async fn wait_for_standby(operator: &Client, name: &str) -> Result<u64> {
    let started = Instant::now();
    loop {
        let status = operator.cluster_status().await?;
        if let Some(node) = status.nodes.iter().find(|node| node.state() == NodeState::Standby && node.reachable) {
            return Ok(node.id);
        }
        ensure!(started.elapsed() < STEP_TIMEOUT, "{name} did not rejoin as a standby node: {status:?}");
        sleep(POLL_INTERVAL).await;
    }
}

/// Waits until all replicas of each shard have the same number of entries. Returns the total over all shards.
async fn wait_until_replicas_match(target: &Target) -> Result<u64> {
    let started = Instant::now();
    loop {
        let mut shards: BTreeMap<String, Vec<u64>> = BTreeMap::new();
        for url in &target.meter.metrics {
            for (shard, entries) in
                scrape::by_label(url, ENTRIES_METRIC).await.context("cannot read a node's metrics")?
            {
                shards.entry(shard).or_default().push(entries);
            }
        }
        let differs = shards.iter().find(|(_, replicas)| replicas.iter().any(|entries| *entries != replicas[0]));
        match differs {
            None => return Ok(shards.values().map(|replicas| replicas[0]).sum()),
            Some(differs) if started.elapsed() > STEP_TIMEOUT => {
                bail!("replicas still differ after {STEP_TIMEOUT:?}: {differs:?}")
            }
            Some(_) => sleep(POLL_INTERVAL).await,
        }
    }
}
