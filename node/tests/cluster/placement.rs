//! Tests for placement: nodes join and leave while messages flow, leaderships are transferred, and voters match the
//! placement.

use std::{
    collections::BTreeSet,
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};

use hansard_domain::{Action, Content, PersonId, RequestId};
use hansard_proto::{
    cluster::v1::{
        AdjustShardRequest, MoveShard, ShardMembersRequest, ShardStatus, Status, VoterChange,
        adjust_shard_request::Change, operate::Command, peer_service_client::PeerServiceClient,
    },
    status,
    v1::NodeState,
};
use hansard_runtime::net::{Role, TcpTransport, channel};
use tonic::Code;

use crate::{harness::Cluster, router::Router};

const ALICE: PersonId = PersonId::from_bytes([1; 16]);

/// Waits until the cluster status of the node at `address` satisfies `condition`.
async fn wait(router: &Router, address: &str, description: &str, condition: impl Fn(&Status) -> bool) -> Status {
    let mut last = None;
    for _ in 0..1_200 {
        last = router.status(address).await;
        if let Some(status) = last.as_ref().filter(|status| condition(status)) {
            return status.clone();
        }
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
    panic!("timed out waiting until {description}: {last:#?}");
}

fn state(status: &Status, id: u64) -> u32 {
    let node = status.nodes.iter().find(|node| node.node.as_ref().is_some_and(|node| node.id == id));
    node.map_or(0, |node| node.state)
}

// Promise moves-are-online.
#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn nodes_join_and_leave_without_losing_messages() {
    let mut cluster = Cluster::start(3).await;
    let mut router = Router::new(&cluster);
    let room = router.create_room(ALICE).await;
    let fourth = cluster.add().await;
    router.add_node(cluster.address(fourth));
    let router = Arc::new(router);
    let stop = Arc::new(AtomicBool::new(false));
    let sender = {
        let (router, stop) = (router.clone(), stop.clone());
        tokio::spawn(async move {
            let mut last = 1;
            while !stop.load(Ordering::SeqCst) {
                let seq = router.send_message(ALICE, room, "while nodes come and go").await;
                assert_eq!(seq, last + 1, "nothing is lost, duplicated or reordered");
                last = seq;
            }
            last
        })
    };
    let (address, id) = (cluster.address(0), cluster.id(fourth));
    wait(&router, &address, "the fourth node is on standby", |status| state(status, id) == NodeState::Standby as u32)
        .await;
    router.operate(Command::JoinNode(id)).await.unwrap();
    wait(&router, &address, "the fourth node holds its share", |status| {
        status.shards.iter().any(|shard| shard.name != "meta" && shard.voters.contains(&id))
    })
    .await;
    let leaving = cluster.id(1);
    router.operate(Command::DecommissionNode(leaving)).await.unwrap();
    let done = wait(&router, &address, "the second node is decommissioned", |status| {
        state(status, leaving) == NodeState::Decommissioned as u32
    })
    .await;
    assert!(done.shards.iter().all(|shard| shard.voters.len() == 3 && !shard.voters.contains(&leaving)), "{done:#?}");
    cluster.nodes[1].take().unwrap().shutdown().await;
    tokio::time::sleep(Duration::from_secs(1)).await;
    stop.store(true, Ordering::SeqCst);
    let last = sender.await.unwrap();
    assert!(last > 10, "messages flowed: {last}");
    assert_eq!(router.send_message(ALICE, room, "after it all").await, last + 1);
    cluster.shutdown().await;
}

// Promise moves-are-online: Leaders and replicas stay where an operator has placed them, and a shard whose chosen
// leader is down elects another.
#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn operator_leader_transfer_persists_until_rebalance() {
    let cluster = Cluster::start(3).await;
    let router = Router::new(&cluster);
    let address = cluster.address(0);
    let status = wait(&router, &address, "every shard has a leader", |status| {
        status.shards.len() == 4 && status.shards.iter().all(|shard| shard.leader != 0)
    })
    .await;
    let [former, successor] = [cluster.id(0), cluster.id(1)];
    for shard in &status.shards {
        let transfer = MoveShard { shard: shard.name.clone(), from_node: 0, to_node: successor };
        router.operate(Command::TransferLeader(transfer)).await.unwrap();
    }
    let led_by = |status: &Status, id: u64| status.shards.iter().filter(|shard| shard.leader == id).count();
    cluster.wait_applied().await;
    let is_ordered = |status: &Status| status.shards.iter().all(|shard| shard.ordered_leader == successor);
    wait(&router, &address, "the successor leads all", |status| led_by(status, successor) == 4).await;
    // Check for longer than the balancer waits before it moves a leader.
    for _ in 0..14 {
        tokio::time::sleep(Duration::from_millis(500)).await;
        let status = router.status(&address).await.expect("a status");
        assert!(led_by(&status, successor) == 4 && led_by(&status, former) == 0, "{status:#?}");
        assert!(is_ordered(&status), "{status:#?}");
    }
    for shard in &status.shards {
        router.operate(Command::RebalanceShard(shard.name.clone())).await.unwrap();
    }
    wait(&router, &address, "others lead again", |status| led_by(status, successor) < 4).await;
    let to_unknown_node = MoveShard { shard: "1".into(), from_node: 0, to_node: 1 };
    let refused = router.operate(Command::TransferLeader(to_unknown_node)).await.expect_err("there is no such node");
    assert!(status::has_reason(&refused, "NODE_UNKNOWN"), "{refused:?}");
    cluster.shutdown().await;
}

// Promise full-disk-loses-nothing.
#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn node_with_nearly_full_disk_gives_up_leadership() {
    let mut cluster = Cluster::start(3).await;
    let router = Router::new(&cluster);
    let address = cluster.address(0);
    let led = |status: &Status| status.shards.len() == 4 && status.shards.iter().all(|shard| shard.leader != 0);
    wait(&router, &address, "every shard has a leader", led).await;
    cluster.nodes[1].take().unwrap().shutdown().await;
    cluster.restart_full(1).await;
    cluster.ready().await;
    let full = cluster.id(1);
    let transfer = MoveShard { shard: "1".into(), from_node: 0, to_node: full };
    router.operate(Command::TransferLeader(transfer)).await.expect("the transfer succeeds");
    let without = |status: &Status| led(status) && status.shards.iter().all(|shard| shard.leader != full);
    wait(&router, &address, "the full node leads no shard", without).await;
    // Check for longer than the balancer waits. Two nodes lead all shards, but the full node must not be given any.
    for _ in 0..16 {
        tokio::time::sleep(Duration::from_millis(500)).await;
        let status = router.status(&address).await.expect("a status");
        assert!(status.shards.iter().all(|shard| shard.leader != full), "{status:#?}");
    }
    let room = router.create_room(ALICE).await;
    assert_eq!(router.send_message(ALICE, room, "there is room elsewhere").await, 2);
    cluster.shutdown().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn restarted_node_leads_only_after_leadership_delay() {
    // The delay applies to transfers. The node could still win an election, so a busy machine must not cause one.
    let (heartbeat, election) = (Duration::from_secs(1), Duration::from_secs(3));
    let mut cluster =
        Cluster::start_with(3, |config| (config.heartbeat, config.election) = (heartbeat, election)).await;
    let router = Router::new(&cluster);
    let (address, id, delay) = (cluster.address(0), cluster.id(1), Duration::from_secs(12));
    cluster.nodes[1].take().unwrap().shutdown().await;
    let replaced = |status: &Status| status.shards.iter().all(|shard| ![0, id].contains(&shard.leader));
    wait(&router, &address, "the other nodes lead all shards", replaced).await;
    cluster.configs[1].leadership_delay = delay;
    let restarted = tokio::time::Instant::now();
    cluster.restart(1).await;
    wait(&router, &address, "the node leads again", |status| status.shards.iter().any(|shard| shard.leader == id))
        .await;
    assert!(restarted.elapsed() >= delay, "it leads after {:?}", restarted.elapsed());
    cluster.shutdown().await;
}

// Promise full-disk-loses-nothing: A node whose disk is nearly full refuses writes with a specific reason, and leads no
// shard that another node can lead.
#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn node_with_full_disk_refuses_writes_with_storage_full() {
    let mut cluster = Cluster::start(1).await;
    let router = Router::new(&cluster);
    let room = router.create_room(ALICE).await;
    cluster.nodes[0].take().unwrap().shutdown().await;
    cluster.restart_full(0).await;
    cluster.ready().await;
    let (request, content) = (RequestId::from_bytes([3; 16]), Content::text("is there room?").encode());
    let refused =
        router.propose(ALICE, request, Action::SendMessage { room }, content).await.expect_err("the disk is full");
    assert!(status::has_reason(&refused, "STORAGE_FULL") && status::retry_after(&refused).is_some(), "{refused:?}");
    cluster.shutdown().await;
}

fn peer(cluster: &Cluster, at: usize) -> PeerServiceClient<tonic::transport::Channel> {
    PeerServiceClient::new(channel(Arc::new(TcpTransport), &cluster.address(at), None, Role::Node).unwrap())
}

/// Sends a change of a shard's voters to each node in turn, until one applies it.
async fn adjust(
    cluster: &Cluster,
    status: &Status,
    shard: &ShardStatus,
    voters: &[u64],
    epoch: u64,
) -> Result<(), Code> {
    let infos = status.nodes.iter().filter_map(|node| node.node.clone());
    let nodes = infos.filter(|info| voters.contains(&info.id)).collect();
    let change = Some(Change::Voters(VoterChange { nodes, epoch, observers: Vec::new() }));
    let request = AdjustShardRequest { shard: shard.shard.clone(), cluster: status.cluster.clone(), change };
    for _ in 0..100 {
        for at in 0..cluster.configs.len() {
            let mut peer = peer(cluster, at);
            let response = peer.adjust_shard(request.clone()).await.map_err(|status| status.code())?.into_inner();
            if response.done {
                return Ok(());
            }
        }
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
    panic!("the shard has no leader");
}

/// Returns the ids of the shard's members, as reported by its leader.
async fn members(cluster: &Cluster, status: &Status, shard: &ShardStatus) -> Option<BTreeSet<u64>> {
    let request = ShardMembersRequest { shard: shard.shard.clone(), cluster: status.cluster.clone() };
    for at in 0..cluster.configs.len() {
        let mut peer = peer(cluster, at);
        let response = peer.shard_members(request.clone()).await.map(tonic::Response::into_inner);
        if let Some(response) = response.ok().filter(|response| response.done) {
            return Some(response.nodes.into_iter().collect());
        }
    }
    None
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn voters_that_differ_from_placement_are_restored() {
    let cluster = Cluster::start(3).await;
    let router = Router::new(&cluster);
    let status = wait(&router, &cluster.address(0), "every shard has a leader", |status| {
        status.shards.len() == 4 && status.shards.iter().all(|shard| shard.leader != 0)
    })
    .await;
    let shard = status.shards.iter().find(|shard| shard.name == "1").unwrap();
    let placed: BTreeSet<u64> = shard.voters.iter().copied().collect();
    let fewer: Vec<u64> = shard.voters.iter().copied().filter(|voter| *voter != shard.leader).take(1).collect();
    let fewer = [vec![shard.leader], fewer].concat();
    // A change from an outdated controller has a stale epoch, so it is refused.
    let stale = adjust(&cluster, &status, shard, &fewer, shard.epoch).await;
    assert_eq!(stale, Err(Code::Unavailable));
    assert_eq!(members(&cluster, &status, shard).await, Some(placed.clone()));
    // A change whose placement was never written to `meta` is applied, and then reverted.
    adjust(&cluster, &status, shard, &fewer, shard.epoch + 1).await.unwrap();
    for _ in 0..300 {
        if members(&cluster, &status, shard).await.as_ref() == Some(&placed) {
            return drop(cluster.shutdown().await);
        }
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
    panic!("the voters do not match the placement");
}
