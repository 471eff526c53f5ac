//! A user who keeps the shards' audit logs growing, because a shard archives nothing after its last full row of leaf
//! hashes. The user also reacts to old messages, which recalls their pages.

use std::time::Duration;

use futures_util::future::join_all;
use hansard_client::{Client, ClientError, Config, RequestId, v1::Visibility};
use hansard_domain::{limits::LEAVES_PER_ROW, meta::SiteName};
use rand::{RngExt, rngs::StdRng, seq::IndexedRandom};
use tokio::time::{Instant, sleep, timeout};

use crate::{findings::Findings, history::History, layout::router_url, net::connector, tokens::token, trace::note};

/// The number of rounds. Each completes a row of leaf hashes in each shard.
const ROUNDS: usize = 10;

/// The most rooms that the user creates, in the hope that each shard gets one.
const MAX_ROOMS: usize = 12;

/// The time limit of a request. It is shorter than most store outages, so a request that needs a store fails.
const DEADLINE: Duration = Duration::from_millis(1_500);

const POLL_INTERVAL: Duration = Duration::from_millis(200);

#[derive(Default)]
pub(crate) struct Notes {
    pub(super) user: Option<String>,
    pub(super) rooms: Vec<String>,
    /// One room of each shard, with the size of the shard's audit log. The run keeps this current.
    pub(super) targets: Vec<(String, u64)>,
    /// The homes of the shards without a room. The run keeps this current.
    pub(super) uncovered: Vec<String>,
    /// The number of sends that were acknowledged while both stores were unavailable.
    pub(super) sent_in_outage: usize,
    pub(super) is_outage: bool,
}

pub(super) async fn run(routers: usize, history: History, findings: Findings, mut rng: StdRng) -> turmoil::Result {
    while !history.with(|inner| inner.hooks.may_start) {
        sleep(POLL_INTERVAL).await;
    }
    let mut sent = Vec::new();
    for _ in 0..ROUNDS {
        let client = connect(routers, &mut rng).await;
        history.with(|inner| inner.archive.user = Some(client.person()));
        create_rooms(&client, &history).await;
        sleep(Duration::from_millis(rng.random_range(1_000..4_000))).await;
        let targets = history.with(|inner| inner.archive.targets.clone());
        let sends = targets.iter().flat_map(|(room, size)| (size % LEAVES_PER_ROW..LEAVES_PER_ROW).map(move |_| room));
        sent.extend(join_all(sends.map(|room| send(&client, room, &history, &findings))).await.into_iter().flatten());
        for (room, seq) in sent.sample(&mut rng, 2) {
            let reacted = timeout(DEADLINE, client.react(room, *seq, "seen", false)).await;
            note(&format!("reacts to {seq} in {room}: {:?}", reacted.map(|result| result.map(|commit| commit.seq))));
        }
    }
    Ok(())
}

async fn connect(routers: usize, rng: &mut StdRng) -> Client {
    loop {
        let config = Config::new([router_url(rng.random_range(0..routers))], token("filler", false));
        let connecting = Client::connect(Config { connector: Some(connector()), ..config });
        match timeout(DEADLINE, Box::pin(connecting)).await {
            Ok(Ok(client)) => return client,
            _ => sleep(POLL_INTERVAL).await,
        }
    }
}

async fn create_rooms(client: &Client, history: &History) {
    for _ in 0..MAX_ROOMS {
        let next = history.with(|inner| {
            let Notes { rooms, uncovered, .. } = &inner.archive;
            (rooms.len() < MAX_ROOMS && !uncovered.is_empty()).then(|| uncovered[rooms.len() % uncovered.len()].clone())
        });
        let Some(home) = next else { return };
        let home = if home.is_empty() { SiteName::COMPANY } else { &home };
        let creating = Box::pin(client.create_room_at(home, "filler", "", Visibility::Private));
        let Ok(Ok(room)) = timeout(DEADLINE, creating).await else { return };
        history.with(|inner| inner.archive.rooms.push(room.id));
        sleep(POLL_INTERVAL).await;
    }
}

/// Returns the room and the seq, if the send is acknowledged.
async fn send(client: &Client, room: &str, history: &History, findings: &Findings) -> Option<(String, u64)> {
    let was_outage = history.with(|inner| inner.archive.is_outage);
    let sent = client.send_with(room, "filler", RequestId::fresh(), Instant::now() + DEADLINE).await;
    if sent.as_ref().err().and_then(ClientError::reason) == Some("HISTORY_UNAVAILABLE") {
        findings.add("sends_need_no_store", &format!("a send to {room} waited for archived history"));
    }
    let seq = sent.ok()?.seq;
    history.with(|inner| inner.archive.sent_in_outage += usize::from(was_outage && inner.archive.is_outage));
    Some((room.to_owned(), seq))
}
