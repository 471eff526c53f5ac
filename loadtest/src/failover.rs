//! `load failover`: kills nodes one at a time while messages are sent, and measures how long each room is unavailable.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::{
        Arc, Mutex, MutexGuard,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};

use anyhow::{Context, Result, bail, ensure};
use hansard_client::{
    Client,
    v1::{GetClusterStatusResponse, Visibility},
};
use tokio::{
    task::JoinSet,
    time::{Instant, sleep},
};

use crate::{
    args::FailoverArgs,
    latency::Latencies,
    lock,
    readback::read_room,
    report::Report,
    target::{Target, with_target},
};

/// The number of slots of the room id space. A new cluster divides them into equal ranges, one per shard.
const SLOTS: usize = 4_096;
/// How long rooms are observed after a kill.
const OBSERVATION_TIME: Duration = Duration::from_secs(5);
/// How long the cluster may take to become healthy again.
const HEALTH_TIMEOUT: Duration = Duration::from_secs(60);
/// How long the cluster must stay healthy before the next kill, because leaders are rebalanced after a restart.
const STEADY: Duration = Duration::from_secs(3);

struct RoomSender {
    client: Client,
    room: String,
    pause: Duration,
    stop: AtomicBool,
    state: Mutex<State>,
}

#[derive(Default)]
struct State {
    acked: Vec<Sent>,
    /// When the message that is currently in flight was sent.
    in_flight_since: Option<Instant>,
}

#[derive(Clone, Copy)]
struct Sent {
    at: Instant,
    latency: Duration,
    seq: u64,
}

/// The measured outages, separately for rooms whose leader was killed and for other rooms.
struct Outages {
    led: Latencies,
    others: Latencies,
    rooms_led: u64,
}

/// Runs the test; returns whether it passed.
pub(crate) async fn run(args: FailoverArgs) -> Result<bool> {
    ensure!(args.common.dev, "this test kills nodes, so it requires a temporary cluster; add --dev");
    ensure!(args.common.nodes >= 3, "the cluster needs at least 3 nodes to survive the loss of one; use --nodes 3");
    let report = with_target(&args.common, async |target| measure(&args, target).await).await?;
    report.print(args.common.output)
}

async fn measure(args: &FailoverArgs, target: &Target) -> Result<Report> {
    let room_senders = create_senders(args, target).await?;
    let mut senders = JoinSet::new();
    for room_sender in &room_senders {
        senders.spawn(send(room_sender.clone()));
    }
    let operator = target.connect().await?;
    let mut outages = Outages { led: Latencies::new(), others: Latencies::new(), rooms_led: 0 };
    for kill in 0..args.kills as usize {
        let status = wait_until_healthy(&operator).await?;
        let node = target.node(kill % usize::from(args.common.nodes))?;
        let at = Instant::now();
        node.stop(args.drain)?;
        sleep(OBSERVATION_TIME).await;
        outages.record(&room_senders, &status, node.id, at);
        target.restart(&node.name).await?;
    }
    room_senders.iter().for_each(|room_sender| room_sender.stop.store(true, Ordering::Relaxed));
    while let Some(sender) = senders.join_next().await {
        sender?.context("a sender stopped unexpectedly")?;
    }
    let (mut acked, mut lost) = (0, 0);
    for room_sender in &room_senders {
        let (sent, missing) = room_sender.read_back().await?;
        acked += sent;
        lost += missing;
    }
    let mut report = Report::new("failover", &args.common);
    report.add("rooms", args.rooms);
    report.add("kills", args.kills);
    report.add("drain", args.drain);
    report.add("acked", acked);
    report.add("lost", lost);
    report.add("silences_of_rooms_led_by_the_killed", outages.rooms_led);
    report.add_latencies("led_silence", outages.led.percentiles());
    report.add_latencies("other_silence", outages.others.percentiles());
    if lost > 0 {
        report.fail(format!("{lost} acked messages are missing or out of place"));
    }
    if outages.rooms_led == 0 {
        report
            .fail("nothing was measured because no killed node was the leader of a room; increase --rooms or --kills");
    }
    report.check(&args.common, "acked", "led_silence_p99_ms", "server_cpu_us_per_message");
    Ok(report)
}

async fn create_senders(args: &FailoverArgs, target: &Target) -> Result<Vec<Arc<RoomSender>>> {
    let pause = Duration::from_millis(args.pause_ms);
    let mut room_senders = Vec::new();
    for (number, client) in target.connect_many(args.rooms).await?.into_iter().enumerate() {
        let room = client.create_room(&format!("failover {number}"), "", Visibility::Private).await?.id;
        let (stop, state) = (AtomicBool::new(false), Mutex::default());
        room_senders.push(Arc::new(RoomSender { client, room, pause, stop, state }));
    }
    Ok(room_senders)
}

/// Sends messages sequentially until stopped.
async fn send(room_sender: Arc<RoomSender>) -> Result<()> {
    while !room_sender.stop.load(Ordering::Relaxed) {
        let at = Instant::now();
        room_sender.state().in_flight_since = Some(at);
        let receipt = room_sender.client.send(&room_sender.room, "is anybody there?").await?;
        room_sender.acked(Sent { at, latency: at.elapsed(), seq: receipt.seq });
        sleep(room_sender.pause).await;
    }
    Ok(())
}

/// Waits until every node is reachable and leads a shard, and the leaders are stable.
async fn wait_until_healthy(operator: &Client) -> Result<GetClusterStatusResponse> {
    let deadline = Instant::now() + HEALTH_TIMEOUT;
    let mut since = Instant::now();
    let mut before = BTreeMap::new();
    loop {
        let status = operator.cluster_status().await?;
        let leaders: BTreeMap<_, _> = status.shards.iter().map(|shard| (shard.name.clone(), shard.leader)).collect();
        let leading: BTreeSet<_> = leaders.values().copied().collect();
        let is_healthy = status.nodes.iter().all(|node| node.reachable && leading.contains(&node.id));
        if !is_healthy || leaders != before {
            since = Instant::now();
            before = leaders;
        }
        if since.elapsed() >= STEADY {
            return Ok(status);
        }
        if Instant::now() > deadline {
            bail!("the cluster was not healthy within {HEALTH_TIMEOUT:?} after a restart: {status:?}");
        }
        sleep(Duration::from_millis(100)).await;
    }
}

impl RoomSender {
    fn state(&self) -> MutexGuard<'_, State> {
        lock(&self.state)
    }

    fn acked(&self, sent: Sent) {
        let mut state = self.state();
        state.in_flight_since = None;
        state.acked.push(sent);
    }

    /// Returns the highest latency among the messages in flight at `from` or sent later, including a message that is
    /// still unacked.
    fn longest_outage(&self, from: Instant) -> Duration {
        let state = self.state();
        let acked = state.acked.iter().filter(|sent| sent.at + sent.latency > from).map(|sent| sent.latency);
        acked.chain(state.in_flight_since.map(|at| at.elapsed())).max().unwrap_or_default()
    }

    /// Returns the number of acked messages, and how many of them are missing from the room.
    async fn read_back(&self) -> Result<(usize, usize)> {
        let mut stored = BTreeSet::new();
        read_room(&self.client, &self.room, |event| {
            if event.kind == "message" {
                stored.insert(event.seq);
            }
        })
        .await?;
        let state = self.state();
        Ok((state.acked.len(), state.acked.iter().filter(|sent| !stored.remove(&sent.seq)).count()))
    }
}

impl Outages {
    fn record(
        &mut self,
        room_senders: &[Arc<RoomSender>],
        status: &GetClusterStatusResponse,
        killed: u64,
        at: Instant,
    ) {
        let shards: Vec<u64> =
            status.shards.iter().filter(|shard| shard.name != "meta").map(|shard| shard.leader).collect();
        for room_sender in room_senders {
            let led = shard_index(&room_sender.room, shards.len()).and_then(|shard| shards.get(shard)) == Some(&killed);
            if led { &mut self.led } else { &mut self.others }.record(room_sender.longest_outage(at));
            self.rooms_led += u64::from(led);
        }
    }
}

/// Returns a room's shard index under the initial slot assignment. The slot is the first 12 bits of the room's id.
fn shard_index(room: &str, shards: usize) -> Option<usize> {
    let slot = usize::from_str_radix(room.get(..3)?, 16).ok()?;
    Some(slot * shards / SLOTS)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn shard_index_follows_initial_slot_assignment() {
        assert_eq!(shard_index("000fffffffffffffffffffffffffffff", 12), Some(0));
        assert_eq!(shard_index("fff00000000000000000000000000000", 12), Some(11));
        assert_eq!(shard_index("80000000000000000000000000000000", 2), Some(1));
        assert_eq!(shard_index("no room", 12), None);
    }
}
