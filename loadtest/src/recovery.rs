//! `load recovery`: a node loses its disk under load, and is replaced by following the operator's procedure.

use std::{
    collections::BTreeMap,
    sync::{
        Arc, Mutex, MutexGuard, PoisonError,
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
    history::read_whole,
    latency::Latencies,
    meter::Costs,
    report::Report,
    scrape,
    target::{Target, with_target},
    transcript::Texts,
};

/// The metric for the number of entries in a shard's audit log. Nearly all entries are messages.
const RECORD: &str = "hansard_node_shard_record_entries";
/// The interval at which the new node's progress is polled.
const LOOK: Duration = Duration::from_millis(100);
/// The timeout for one step of the replacement procedure.
const STEP: Duration = Duration::from_secs(60);
const CATCH_UP: Duration = Duration::from_secs(900);
/// The maximum number of messages in flight per room, which is reached when acks are slow.
const UNDER_WAY: usize = 32;
/// The phases for ack latency: before the failure, while a node is missing, during the catch-up, and afterwards.
const PHASES: [&str; 4] = ["before", "missing", "during", "after"];

/// The shared state of the senders, which each send to their own room at a fixed rate.
struct Talk {
    begun: Instant,
    interval: Duration,
    phase: AtomicUsize,
    stop: AtomicBool,
    latencies: Mutex<[Latencies; PHASES.len()]>,
}

/// Measurements of the new node's catch-up.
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
    let talk = Arc::new(Talk {
        begun: Instant::now(),
        interval,
        phase: AtomicUsize::new(0),
        stop: AtomicBool::new(false),
        latencies: Mutex::new(std::array::from_fn(|_| Latencies::new())),
    });
    let mut senders = JoinSet::new();
    for room in &rooms {
        let due = Arc::new(AtomicU64::new(0));
        for _ in 0..UNDER_WAY {
            senders.spawn(send(room.clone(), due.clone(), talk.clone()));
        }
    }
    sleep(Duration::from_secs(args.common.warmup)).await;
    *talk.latencies() = std::array::from_fn(|_| Latencies::new());
    sleep(Duration::from_secs(args.common.seconds)).await;
    let recovered = replace(args, target, &talk).await?;
    talk.phase.store(3, Ordering::Relaxed);
    sleep(Duration::from_secs(args.common.seconds)).await;
    talk.stop.store(true, Ordering::Relaxed);
    while let Some(sender) = senders.join_next().await {
        sender?.context("a sender stopped unexpectedly")?;
    }
    let stopped = Instant::now();
    let entries = equal(target).await?;
    let equal_after = stopped.elapsed();
    let found = read_whole(&rooms).await.context("cannot read the rooms back")?;

    let mut report = Report::new("recovery", &args.common);
    report.add("rooms", args.rooms);
    report.add("bytes", args.bytes);
    report.add("filled", filled);
    report.add("open_loop_rate", args.rate);
    report.add("caught_up_messages", recovered.entries);
    report.add_rounded("caught_up_seconds", recovered.caught_up.as_secs_f64());
    report.add_rounded("rate", recovered.entries as f64 / recovered.caught_up.as_secs_f64());
    let percentiles = talk.latencies().each_ref().map(Latencies::percentiles);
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
    if found.broken() {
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

impl Talk {
    fn latencies(&self) -> MutexGuard<'_, [Latencies; PHASES.len()]> {
        self.latencies.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Drives one in-flight slot of a room's sender. A message counts towards the phase in which it was due.
async fn send(room: Arc<Room>, due: Arc<AtomicU64>, talk: Arc<Talk>) -> Result<()> {
    // Stagger the rooms, so that they do not send in lockstep.
    let offset = talk.interval.mul_f64(f64::from(room.transcript.texts.room % 64) / 64.0);
    while !talk.stop.load(Ordering::Relaxed) {
        let turn = due.fetch_add(1, Ordering::Relaxed);
        let intended = talk.begun + offset + talk.interval.mul_f64(turn as f64);
        sleep_until(intended).await;
        let phase = talk.phase.load(Ordering::Relaxed);
        room.send_next().await?;
        talk.latencies()[phase].record(intended.elapsed());
    }
    Ok(())
}

/// Kills a node, wipes its disk, and replaces it as described in docs/operate/install-kubernetes.md.
async fn replace(args: &RecoveryArgs, target: &Target, talk: &Talk) -> Result<Recovered> {
    let operator = target.connect().await?;
    let index = usize::from(args.common.nodes) - 1;
    let old = target.node(index)?;
    talk.phase.store(1, Ordering::Relaxed);
    old.end(false)?;
    target.wipe(&old).await?;
    target.restart(&old.name).await?;
    let new = standby(&operator, &old.name).await?;
    talk.phase.store(2, Ordering::Relaxed);
    let (begun, before) = (Instant::now(), target.meter.sample().await);
    operator.join_node(new).await?;
    operator.decommission_node(old.id).await?;
    let urls = &target.meter.metrics;
    let mut least = BTreeMap::new();
    loop {
        ensure!(begun.elapsed() < CATCH_UP, "the new node did not catch up within {CATCH_UP:?}");
        let here = scrape::by_label(&urls[index], RECORD).await.unwrap_or_default();
        let has_all = |shard: &String, least: &u64| here.get(shard).is_some_and(|here| here >= least);
        if !least.is_empty() && least.iter().all(|(shard, least)| has_all(shard, least)) {
            let status = operator.cluster_status().await?;
            if status.shards.iter().all(|shard| shard.voters.contains(&new) && shard.learners.is_empty()) {
                let costs = target.meter.sample().await.since(&before);
                return Ok(Recovered { caught_up: begun.elapsed(), entries: here.values().sum(), costs });
            }
        }
        // At the next poll, the new node must have at least as many entries as any other node has now.
        least = BTreeMap::new();
        for url in urls.iter().take(index) {
            for (shard, entries) in scrape::by_label(url, RECORD).await.unwrap_or_default() {
                let known = least.entry(shard).or_insert(entries);
                *known = entries.max(*known);
            }
        }
        sleep(LOOK).await;
    }
}

/// Waits for the wiped node to rejoin as a standby, and returns its id. While the old node is still registered, the new
/// node's name is the old name with a suffix.
async fn standby(operator: &Client, name: &str) -> Result<u64> {
    let (begun, after) = (Instant::now(), format!("{name}-"));
    loop {
        let status = operator.cluster_status().await?;
        let mut news =
            status.nodes.iter().filter(|node| node.name.starts_with(&after) && node.state() == NodeState::Standby);
        if let Some(node) = news.find(|node| node.reachable) {
            return Ok(node.id);
        }
        ensure!(begun.elapsed() < STEP, "{name} did not rejoin as a standby node: {status:?}");
        sleep(LOOK).await;
    }
}

/// Waits until all replicas of each shard have the same number of entries. Returns the total over all shards.
async fn equal(target: &Target) -> Result<u64> {
    let begun = Instant::now();
    loop {
        let mut shards: BTreeMap<String, Vec<u64>> = BTreeMap::new();
        for url in &target.meter.metrics {
            for (shard, entries) in scrape::by_label(url, RECORD).await.context("cannot read a node's metrics")? {
                shards.entry(shard).or_default().push(entries);
            }
        }
        let differs = shards.iter().find(|(_, replicas)| replicas.iter().any(|entries| *entries != replicas[0]));
        match differs {
            None => return Ok(shards.values().map(|replicas| replicas[0]).sum()),
            Some(differs) if begun.elapsed() > STEP => bail!("replicas still differ after {STEP:?}: {differs:?}"),
            Some(_) => sleep(LOOK).await,
        }
    }
}
