//! Tests that added shards form and open although a voter is lost meanwhile, and that new rooms wait for confined ones.

use std::{collections::BTreeSet, sync::Arc, time::Duration};

use hansard_domain::{Action, Content, PersonId, RequestId, RoomId, Visibility, limits::SLOTS};
use hansard_proto::cluster::v1::{
    AddShards, Claim, ReadRowsRequest, ReplicasRequest, Status, backup_service_client::BackupServiceClient,
    node_call::Call, node_reply::Outcome, operate::Command, peer_service_client::PeerServiceClient,
};
use hansard_proto::status::{has_reason, retry_after};
use hansard_runtime::net::{Role, TcpTransport, channel};

use crate::{
    harness::{Cluster, eventually},
    router::{Router, principal, random_bytes},
};

const ALICE: PersonId = PersonId::from_bytes([1; 16]);
/// Enough shards to keep some forming for several rounds of the controller.
const ADDED: usize = 16;

fn status(cluster: &Cluster, at: usize) -> Status {
    cluster.nodes[at].as_ref().unwrap().inspector().report().unwrap().cluster.unwrap_or_default()
}

/// Waits until a node has no replica of a shard that the cluster does not list.
async fn wait_for_cleanup(cluster: &Cluster, at: usize, status: &Status) {
    let open: BTreeSet<_> = status.shards.iter().map(|shard| &shard.shard).collect();
    let mut peer =
        PeerServiceClient::new(channel(Arc::new(TcpTransport), &cluster.address(at), None, Role::Node).unwrap());
    for _ in 0..600 {
        let response = peer.replicas(ReplicasRequest { cluster: status.cluster.clone() }).await.unwrap();
        if response.get_ref().replicas.iter().all(|replica| open.contains(&replica.shard)) {
            return;
        }
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
    panic!("node {at} keeps a replica of an abandoned group");
}

// Promise moves-are-online.
#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn added_shards_open_although_a_voter_is_lost_while_they_form() {
    let mut cluster = Cluster::start(4).await;
    let router = Router::new(&cluster);
    let old_room = router.create_room(ALICE).await;
    // This node is the only one at its site, so every forming shard gets a voter on it.
    let lost = cluster.id(1);
    router.operate(Command::AddShards(AddShards { count: ADDED as u32, ..AddShards::default() })).await.unwrap();
    let is_placed = || status(&cluster, 0).forming.iter().any(|shard| shard.voters.contains(&lost));
    eventually("a forming shard has a voter on the node", is_placed).await;
    cluster.kill(1).await;
    eventually("all shards are open", || status(&cluster, 0).forming.is_empty()).await;
    cluster.wait_applied().await;
    while router.placement().await.slots.len() < SLOTS + ADDED {
        tokio::time::sleep(Duration::from_millis(50)).await;
    }
    let placement = router.placement().await;
    assert_eq!(placement.slots[SLOTS..], Vec::from_iter(3..3 + ADDED as u32));
    assert!(placement.shards.iter().all(|shard| shard.voters.len() == 3), "{placement:?}");
    // The last byte of an added shard's id counts its placements.
    let placed_again = placement.shards[3..].iter().find(|shard| shard.shard[15] > 1).expect("a shard lost a voter");
    assert!(!placed_again.voters.contains(&lost));

    let mut rooms = vec![old_room];
    for slot in SLOTS..SLOTS + ADDED {
        let room = RoomId::from_bytes(random_bytes()).in_slot(slot as u16);
        let content = Content { name: Some("a room".to_owned()), ..Content::default() }.encode();
        let action = Action::CreateRoom { room, visibility: Visibility::Public, peer: None };
        router.propose(ALICE, RequestId::from_bytes(random_bytes()), action, content).await.unwrap();
        rooms.push(room);
    }
    cluster.restart(1).await;
    cluster.ready().await;
    let now = status(&cluster, 0);
    for at in 0..4 {
        wait_for_cleanup(&cluster, at, &now).await;
    }
    for room in rooms {
        assert_eq!(router.send_message(ALICE, room, "after the restart").await, 2);
    }
    cluster.shutdown().await;
}

// Promise confined-stays-inside.
#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn new_room_waits_for_the_confined_shard_of_its_site() {
    let mut cluster = Cluster::start(3).await;
    let router = Router::new(&cluster);
    let (home, _) = Router::shard_in(&router.placement().await, ALICE.slot());
    // Returns the claimed slot plus one, or `None` if the claim has to wait.
    let claim = async |request: u8, site: &str, slot: Option<u32>| {
        let content = Content { name: Some("a room".to_owned()), ..Content::default() }.encode();
        let (request_id, site) = (vec![request; 16].into(), site.to_owned());
        let call = Call::Claim(Claim { request_id, method: 1, content, knows_slots: true, slot, site });
        match router.call(home, principal(ALICE), call).await {
            Ok(Outcome::Proposed(claimed)) => Some(claimed.seq),
            Err(error) if has_reason(&error, "SHARDS_FORMING") && retry_after(&error).is_some() => None,
            other => panic!("unexpected response: {other:?}"),
        }
    };
    assert_eq!(claim(1, "boston", Some(7)).await, Some(8));
    // The shard needs all three nodes to open.
    cluster.kill(2).await;
    let confined = ["boston", "denver", "bangalore"].map(str::to_owned).into();
    router.operate(Command::AddShards(AddShards { count: 1, confined, ..AddShards::default() })).await.unwrap();
    eventually("both nodes know the shard", || (0..2).all(|at| !status(&cluster, at).forming.is_empty())).await;
    assert_eq!(claim(2, "boston", None).await, None);
    assert_eq!(claim(1, "boston", None).await, Some(8), "a retry keeps its slot");
    assert_eq!(claim(3, "*", None).await, Some(0), "a company-wide room does not wait");

    cluster.restart(2).await;
    eventually("the shard is open", || status(&cluster, 0).forming.is_empty()).await;
    cluster.wait_applied().await;
    assert_eq!(claim(2, "boston", None).await, None, "this router does not know the shard yet");
    assert_eq!(claim(2, "boston", Some(SLOTS as u32)).await, Some(SLOTS as u64 + 1));
    cluster.shutdown().await;
}

// Promise confined-stays-inside.
#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn repair_fetches_a_confined_shard_only_inside_its_sites() {
    let mut cluster = Cluster::start(3).await;
    let confined = ["boston", "denver", "bangalore"].map(str::to_owned).into();
    let before = status(&cluster, 0).shards;
    Router::new(&cluster)
        .operate(Command::AddShards(AddShards { count: 1, confined, ..AddShards::default() }))
        .await
        .unwrap();
    eventually("the shard is open", || status(&cluster, 0).shards.len() > before.len()).await;
    let outside = cluster.add_at("paris").await;
    eventually("the new node is listed", || status(&cluster, 0).nodes.len() == 4).await;
    let now = status(&cluster, 0);
    let added = now.shards.iter().find(|shard| before.iter().all(|old| old.shard != shard.shard)).unwrap();
    let mut client =
        BackupServiceClient::new(channel(Arc::new(TcpTransport), &cluster.address(0), None, Role::Node).unwrap());
    let denied = Some(tonic::Code::PermissionDenied);
    for (shard, node, expected) in [
        (added, cluster.id(1), None),
        (added, cluster.id(outside), denied),
        (&before[1], cluster.id(outside), None),
        (&before[1], 7, denied),
    ] {
        let request = ReadRowsRequest { shard: shard.shard.clone(), cluster: now.cluster.clone(), node };
        assert_eq!(client.read_rows(request).await.err().map(|status| status.code()), expected);
    }
    cluster.shutdown().await;
}
