//! Tests with three distant offices: the latency of an ack, and the pause in acks when a leader is lost.

mod figures;

use std::{
    net::TcpListener,
    path::Path,
    sync::{
        Arc,
        atomic::{AtomicU32, Ordering},
    },
    time::{Duration, Instant},
};

use hansard_client::{
    Client, Config, Connector, Io,
    v1::{GetClusterStatusResponse, Visibility},
};
use hansard_node::{NodeConfig, NodeHandle};
use hansard_patience::within;
use hansard_router::{RouterConfig, RouterHandle};
use hansard_runtime::{OsEntropy, SystemClock};
use hansard_stack::distance::{FromSite, Map};
use hansard_tokens::{AUDIENCE, ISSUER, Issuer};
use tokio::{net::TcpStream, task::JoinHandle};

const SITES: [&str; 3] = ["boston", "denver", "bangalore"];

/// The time that an ack may take beyond network latency, for fsyncs and two busy cores.
const SLACK: Duration = Duration::from_millis(20);

/// The minimum number of timed sends or reads per case. The fastest is checked, because an extra round trip would
/// affect all of them, but machine load would not.
const SENDS: usize = 15;

/// The longest that a message may wait when the leader is lost. It does not depend on a tuned timeout.
///
/// If the leader's process exits, the other two nodes notice after one round trip of at most 240 ms. A new leader needs
/// three round trips of 220 ms (pre-vote, vote, first entry), and a message needs another plus the router's hop: 1.4 s
/// in total. If the leader's site is partitioned, 750 ms of silence and an election turn of 250 ms replace the first
/// round trip: 2.2 s in total. The rest allows for two busy cores.
const MAX_FAILOVER_TIME: Duration = Duration::from_secs(3);

struct World {
    map: Arc<Map>,
    nodes: Vec<NodeHandle>,
    ids: Vec<u64>,
    routers: Vec<RouterHandle>,
    issuer: Issuer,
    shards: usize,
    addresses: Vec<String>,
    dir: tempfile::TempDir,
}

fn one_way() -> Arc<Map> {
    let ms = Duration::from_millis;
    Map::new(&[("boston", "denver", ms(20)), ("boston", "bangalore", ms(110)), ("denver", "bangalore", ms(120))])
}

/// Returns an address that stays free until its node listens there, and while the node is down. Each address has its
/// own loopback host, because a port of 127.0.0.1 could be assigned to another process meanwhile.
fn free_address() -> String {
    static GIVEN: AtomicU32 = AtomicU32::new(0);
    let (process, number) = (std::process::id(), GIVEN.fetch_add(1, Ordering::Relaxed));
    let any_port = format!("127.{}.{}.{}:0", 1 + (process >> 8) % 250, process % 256, 1 + number % 250);
    TcpListener::bind(any_port).unwrap().local_addr().unwrap().to_string()
}

impl World {
    /// Starts one node in each of three offices, with one shard, and routers in Boston and Denver.
    async fn start() -> World {
        World::of(SITES.len(), 2, 1).await
    }

    /// Starts the given numbers of nodes and routers, assigned to the sites in rotation.
    async fn of(nodes: usize, routers: usize, shards: usize) -> World {
        let with_routers = &SITES[..routers];
        let map = one_way();
        let dir = tempfile::tempdir().unwrap();
        let addresses: Vec<String> = (0..nodes).map(|_| free_address()).collect();
        addresses.iter().zip(SITES.into_iter().cycle()).for_each(|(address, site)| map.place(address, site));
        let mut nodes = Vec::new();
        for n in 0..addresses.len() {
            nodes.push(start_node(n, shards, &addresses, dir.path(), &map).await);
        }
        let issuer = Issuer::new().expect("a key");
        let jwks = dir.path().join("jwks.json");
        issuer.write_jwks(&jwks).expect("a key set file");
        let mut routers = Vec::new();
        for site in with_routers {
            let config = RouterConfig {
                name: format!("router-{site}"),
                site: (*site).to_owned(),
                grpc_listen: "127.0.0.1:0".to_owned(),
                ws_listen: "127.0.0.1:0".to_owned(),
                metrics_listen: "127.0.0.1:0".to_owned(),
                advertise_grpc: None,
                advertise_ws: None,
                grpc_reflection: false,
                disable_presence: false,
                nodes: addresses.clone(),
                tls: None,
                client_tls: None,
                allow_plaintext: false,
                trusted_proxies: Vec::new(),
                proxy_protocol_from: Vec::new(),
                jwks: jwks.display().to_string(),
                jwks_ca: None,
                issuer: ISSUER.to_owned(),
                audience: AUDIENCE.to_owned(),
                person_claim: hansard_router::config::person_claim(),
                operator_claim: hansard_router::config::operator_claim(),
                operator_values: hansard_router::config::operator_values(),
                zone: "inside".to_owned(),
                sign_in: hansard_router::SignInConfig::default(),
                rates: Default::default(),
                message_rates: Default::default(),
                files: None,
                site_files: Vec::new(),
                files_max_bytes: 0,
                calls: hansard_router::CallConfig::default(),
                rings_bytes: 64 << 20,
                capacity: Default::default(),
                drain_seconds: 1,
            };
            let transport = Arc::new(FromSite { site, map: map.clone() });
            let seams = hansard_router::Seams { transport, clock: Arc::new(SystemClock), entropy: Arc::new(OsEntropy) };
            routers.push(hansard_router::run(config, seams).await.expect("a router"));
        }
        let ids = nodes.iter().map(|node| node.id).collect();
        World { map, nodes, ids, routers, issuer, shards, addresses, dir }
    }

    /// Kills a node. Its cleanup runs in the background.
    fn kill(&mut self, n: usize) -> JoinHandle<()> {
        tokio::spawn(self.nodes.remove(n).kill())
    }

    /// Restarts a killed node.
    async fn revive(&mut self, n: usize) {
        let node = start_node(n, self.shards, &self.addresses, self.dir.path(), &self.map).await;
        let deadline = Instant::now() + Duration::from_secs(60);
        while !node.ready() {
            assert!(Instant::now() < deadline, "the node in {} does not get ready", SITES[n]);
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
        self.nodes.insert(n, node);
    }

    /// Connects an operator to a router.
    async fn client(&self, router: usize) -> Client {
        self.person(router, "alice", &["operator"]).await
    }

    /// Connects a user to a router. The connector pins the router, because all routers are equally near here.
    async fn person(&self, router: usize, name: &str, roles: &[&str]) -> Client {
        let address = self.routers[router].grpc_addr.to_string();
        let mut config = Config::new([format!("http://{address}")], self.issuer.token(name, roles).expect("a token"));
        config.connector = Some(Connector(Arc::new(move |_| {
            let connecting = TcpStream::connect(address.clone());
            Box::pin(async move {
                let stream = connecting.await?;
                stream.set_nodelay(true)?;
                Ok(Box::new(stream) as Box<dyn Io>)
            })
        })));
        config.connect_deadline = Duration::from_secs(60);
        Client::connect(config).await.expect("a session")
    }

    fn round_trip(&self, a: &'static str, b: &'static str) -> Duration {
        self.map.distance(a, b) * 2
    }

    /// Returns the round trip from a leader to the nearest other voter, which completes a quorum.
    fn nearest_quorum(&self, leader: &'static str) -> Duration {
        SITES.into_iter().filter(|site| *site != leader).map(|site| self.round_trip(leader, site)).min().unwrap()
    }
}

/// Starts the node of an office.
async fn start_node(n: usize, shards: usize, addresses: &[String], dir: &Path, map: &Arc<Map>) -> NodeHandle {
    let site = SITES[n % SITES.len()];
    let config = NodeConfig {
        listen: addresses[n].clone(),
        metrics_listen: "127.0.0.1:0".to_owned(),
        seeds: addresses.to_vec(),
        bootstrap_expect: addresses.len() as u32,
        shards,
        ..NodeConfig::new(format!("node{}", n + 1), site, dir.join(n.to_string()))
    };
    let transport = Arc::new(FromSite { site, map: map.clone() });
    let (clock, entropy) = (Arc::new(SystemClock), Arc::new(OsEntropy));
    hansard_node::run(config, hansard_node::Seams { transport, clock, entropy, open: None }).await.expect("a node")
}

/// Returns the name and leader of the shard without a home office.
async fn shard_and_leader(operator: &Client) -> Option<(String, u64)> {
    let status: GetClusterStatusResponse = operator.cluster_status().await.expect("a status");
    let shard =
        status.shards.into_iter().find(|shard| shard.name != "meta" && shard.home.is_empty() && shard.leader != 0)?;
    Some((shard.name, shard.leader))
}

/// Makes a node the shard's leader, and waits until the client's router knows that. The transfer is requested even if
/// the node already leads, because an earlier request could otherwise move the leadership away.
async fn lead(operator: &Client, room: &str, node: u64) {
    let deadline = Instant::now() + within(Duration::from_secs(60));
    loop {
        // A transfer may be refused while the cluster settles, or be undone by one that an earlier request started.
        if let Some((shard, _)) = shard_and_leader(operator).await
            && operator.transfer_leader(&shard, node).await.is_ok()
        {
            operator.send(room, "the first one finds the leader").await.expect("committed");
            if shard_and_leader(operator).await == Some((shard, node)) {
                return;
            }
        }
        assert!(Instant::now() < deadline, "{node} never leads: {:?}", operator.cluster_status().await);
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
}

/// Times a call repeatedly, and returns the sorted times. A busy machine delays most attempts, so they continue until
/// one is within `quick` or the time runs out.
async fn time_until_quick(quick: Duration, call: impl AsyncFn()) -> Vec<Duration> {
    let deadline = Instant::now() + within(Duration::from_secs(6));
    let mut times = Vec::new();
    while times.len() < SENDS || (times.iter().all(|took| *took > quick) && Instant::now() < deadline) {
        let from = Instant::now();
        call().await;
        times.push(from.elapsed());
    }
    times.sort_unstable();
    times
}

// Promise acks-are-quick: Over three distant sites, an ack takes the round trip to the nearest quorum, the router's
// hops, and at most 20 ms more.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn ack_takes_one_round_trip_to_nearest_quorum() {
    let world = World::start().await;
    let clients = [world.client(0).await, world.client(1).await];
    let room = clients[0].create_room("far and near", "", Visibility::Private).await.expect("a room").id;
    for (n, leader) in SITES.into_iter().enumerate() {
        lead(&clients[0], &room, world.ids[n]).await;
        for (client, office) in clients.iter().zip(SITES) {
            client.send(&room, "the first one finds the leader").await.expect("committed");
            let latency = world.nearest_quorum(leader) + world.round_trip(office, leader);
            let times = time_until_quick(latency + SLACK, async || {
                client.send(&room, "hello, all").await.expect("committed");
            })
            .await;
            let quickest = times[0];
            println!(
                "leader in {leader}, person in {office}: {quickest:?}, p50 {:?}, the network latency is {latency:?}",
                times[times.len() / 2]
            );
            assert!(
                quickest <= latency + SLACK,
                "{times:?} from {office} with the leader in {leader}; the network latency is {latency:?}"
            );
            assert!(quickest >= latency, "{quickest:?} is faster than light: the test measures nothing");
        }
    }
    for node in world.nodes {
        node.shutdown().await;
    }
}

// Promise reads-are-fresh: A page that may be slightly stale is read at the reader's own site, is no older than
// allowed, and reports its age.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn stale_read_is_served_at_the_readers_site() {
    let world = World::start().await;
    let (boston, denver) = (world.client(0).await, world.client(1).await);
    let room = boston.create_room("far and near", "", Visibility::Private).await.expect("a room").id;
    let old = Duration::from_secs(60);
    for (n, leader) in SITES.into_iter().enumerate() {
        lead(&boston, &room, world.ids[n]).await;
        let sent = boston.send(&room, "hello, all").await.expect("committed").seq;
        let from = Instant::now();
        let newest = boston.history(&room, 0, 0, 0).await.expect("a page");
        let (newest_took, latency) =
            (from.elapsed(), world.nearest_quorum(leader) + world.round_trip("boston", leader));
        assert_eq!((newest.head_seq, newest.staleness), (sent, None));
        assert!(newest_took >= latency, "{newest_took:?} is faster than light: the test measures nothing");
        // The first read waits for the leader, and later reads are local. They may still lag slightly.
        let started = Instant::now();
        let mut page = boston.history_within(old, &room, 0, 0, 0).await.expect("a page");
        while page.head_seq < sent && started.elapsed() < old {
            tokio::time::sleep(Duration::from_millis(5)).await;
            page = boston.history_within(old, &room, 0, 0, 0).await.expect("a page");
        }
        assert!(page.staleness.is_some(), "{page:?}");
        let read = async || {
            let page = boston.history_within(old, &room, 0, 0, 0).await.expect("a page");
            let age = Duration::try_from(page.staleness.expect("an age")).expect("positive");
            assert_eq!(page.head_seq, sent);
            assert!(age <= old, "{age:?}");
        };
        let times = time_until_quick(SLACK, read).await;
        println!(
            "leader in {leader}, reader in Boston: newest {newest_took:?}, a little old {:?}",
            times[times.len() / 2]
        );
        assert!(times[0] <= SLACK, "{times:?} with the leader in {leader}");
    }
    // No nearby replica is that fresh, so the leader responds.
    let sent = denver.create_room("another", "", Visibility::Private).await.expect("a room");
    let page = denver.history_within(Duration::from_millis(1), &sent.id, 0, 0, 0).await.expect("the leader's page");
    assert_eq!(page.head_seq, 1);
    for node in world.nodes {
        node.shutdown().await;
    }
}

/// Sends a message from the first office, and checks how long its ack takes.
async fn time_a_send(world: &World, client: &Client, room: &str, what: &str) {
    let from = Instant::now();
    client.send(room, "is anybody there?").await.expect("committed, if late");
    let took = from.elapsed();
    println!("{what}: acked after {took:?}");
    let latency = world.round_trip("boston", "bangalore");
    assert!(took >= latency, "{took:?}: the leader was not lost, the test measures nothing");
    assert!(took <= within(MAX_FAILOVER_TIME), "{what}: acked after {took:?}");
}

// Promise fast-failover: Over three distant sites, the loss of a leader or of its site delays no message by more than 3
// s.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn leader_loss_delays_acks_at_most_three_seconds() {
    let mut world = World::start().await;
    let client = world.client(0).await;
    let room = client.create_room("far and near", "", Visibility::Private).await.expect("a room").id;
    for n in [1, 2] {
        lead(&client, &room, world.ids[n]).await;
        let gone = world.kill(n);
        time_a_send(&world, &client, &room, &format!("the leader in {} is killed", SITES[n])).await;
        gone.await.expect("the killed node has cleaned up");
        world.revive(n).await;
    }
    lead(&client, &room, world.ids[1]).await;
    world.map.partition("denver");
    time_a_send(&world, &client, &room, "the leader's site, Denver, is partitioned").await;
    for node in world.nodes {
        node.kill().await;
    }
}
