//! Tests for data directories that are restored from an older copy, and for decommissioned nodes.

use std::{
    collections::BTreeMap,
    fs,
    io::ErrorKind,
    path::{Path, PathBuf},
    sync::Arc,
    time::{Duration, Instant, SystemTime},
};

use hansard_domain::PersonId;
use hansard_node::RunError;
use hansard_proto::cluster::v1::{
    self as wire, note_life_response::Objection, operate::Command, peer_service_client::PeerServiceClient,
};
use hansard_runtime::net::{Role, TcpTransport, channel};
use hansard_storage::{Preview, RealDisk};
use tempfile::TempDir;

use crate::{harness::Cluster, router::Router};

const ALICE: PersonId = PersonId::from_bytes([1; 16]);

fn files(dir: &Path) -> Vec<PathBuf> {
    let entries = fs::read_dir(dir).unwrap().map(|entry| entry.unwrap().path());
    entries.flat_map(|path| if path.is_dir() { files(&path) } else { vec![path] }).collect()
}

fn copy_of(dir: &Path) -> TempDir {
    let copy = tempfile::tempdir().unwrap();
    for file in files(dir) {
        let to = copy.path().join(file.strip_prefix(dir).unwrap());
        fs::create_dir_all(to.parent().unwrap()).unwrap();
        if let Err(error) = fs::copy(&file, to) {
            assert_eq!(error.kind(), ErrorKind::NotFound, "a running node may have removed the file");
        }
    }
    copy
}

/// Returns the size and modification time of every file in a directory, to detect writes.
fn fingerprints(dir: &Path) -> BTreeMap<PathBuf, (u64, SystemTime)> {
    let fingerprint = |path: PathBuf| {
        let file = fs::metadata(&path).unwrap();
        (path, (file.len(), file.modified().unwrap()))
    };
    files(dir).into_iter().map(fingerprint).collect()
}

// Promise stale-nodes-stay-out: A node whose data was restored from an older copy refuses to start, and leaves that
// data untouched.
#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn older_data_copy_is_refused_until_node_rejoins_with_new_id() {
    let mut cluster = Cluster::start(3).await;
    let router = Router::new(&cluster);
    let room = router.create_room(ALICE).await;
    let id = cluster.id(2);
    cluster.nodes[2].take().unwrap().shutdown().await;
    let older = copy_of(&cluster.configs[2].data);
    cluster.restart(2).await;
    cluster.ready().await;
    assert_eq!(router.send_message(ALICE, room, "after the copy").await, 2);
    cluster.nodes[2].take().unwrap().shutdown().await;
    cluster.configs[2].data = older.path().to_owned();
    let before = fingerprints(older.path());
    let refused = cluster.try_start(2).await.err().expect("the start is refused");
    assert!(matches!(refused, RunError::OlderCopy { node, .. } if node == id), "{refused}");
    assert_eq!(fingerprints(older.path()), before, "nothing was touched");

    cluster.configs[2].rejoin = Some(id);
    cluster.restart(2).await;
    let new_id = cluster.id(2);
    assert_ne!(new_id, id);
    assert!(older.path().join(format!("kept-{id}/IDENTITY")).exists(), "the old data is kept");
    cluster.nodes[2].take().unwrap().shutdown().await;
    cluster.restart(2).await;
    assert_eq!(cluster.id(2), new_id, "leaving `rejoin` set does not change the id again");
    assert_eq!(router.send_message(ALICE, room, "all the while").await, 3);
    cluster.shutdown().await;
}

// Promise stale-nodes-stay-out: A node restored from a copy that was made while it ran also refuses to start, unless
// the copy lacks only the last few seconds.
#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn peers_refuse_a_stale_copy_of_a_running_node() {
    let mut cluster = Cluster::start(3).await;
    let router = Router::new(&cluster);
    let room = router.create_room(ALICE).await;
    // Files that were copied at different moments may be inconsistent, so retry until the copy is readable.
    let (older, copied) = loop {
        let copy = copy_of(&cluster.configs[2].data);
        if let Ok(Some(preview)) = Preview::of(&RealDisk::new(copy.path())) {
            break (copy, preview);
        }
    };
    for seq in 2..12 {
        assert_eq!(router.send_message(ALICE, room, "after the copy").await, seq);
    }
    // Build the request that a node started from the copy would send, and wait until both peers object to it.
    let incarnation = copied.incarnations.own.last().expect("the node has recorded an incarnation");
    let request = wire::NoteLifeRequest {
        node: Some(wire::NodeInfo { id: cluster.id(2), ..Default::default() }),
        cluster: copied.identity.cluster.unwrap().as_bytes().to_vec().into(),
        lives: vec![wire::Life { number: incarnation.number, id: incarnation.id }],
        found: copied.last_lsn,
        synced: copied.last_lsn,
        only_ask: true,
        ..Default::default()
    };
    for at in 0..2 {
        let mut peer =
            PeerServiceClient::new(channel(Arc::new(TcpTransport), &cluster.address(at), None, Role::Node).unwrap());
        let mut objection = None;
        for _ in 0..600 {
            objection = peer.note_life(request.clone()).await.unwrap().into_inner().objection;
            if objection.is_some() {
                break;
            }
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
        assert!(matches!(objection, Some(Objection::HadSynced(synced)) if synced > copied.last_lsn), "{objection:?}");
    }
    cluster.kill(2).await;
    cluster.configs[2].data = older.path().to_owned();
    let refused = cluster.try_start(2).await.err().expect("the start is refused").to_string();
    assert!(refused.contains("this node's log was synced up to record"), "{refused}");
    cluster.shutdown().await;
}

// Promise stale-nodes-stay-out.
#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn copy_from_before_bootstrap_is_refused_before_it_joins() {
    let mut cluster = Cluster::planned(3, |_| {});
    cluster.restart(2).await;
    cluster.nodes[2].take().unwrap().shutdown().await;
    let older = copy_of(&cluster.configs[2].data);
    for at in 0..3 {
        cluster.restart(at).await;
    }
    cluster.ready().await;
    // A restarted node is ready only once its peers have recorded its incarnation.
    cluster.nodes[2].take().unwrap().shutdown().await;
    cluster.restart(2).await;
    cluster.ready().await;
    cluster.kill(2).await;

    cluster.configs[2].data = older.path().to_owned();
    let copy = cluster.try_start(2).await.unwrap();
    let message = tokio::time::timeout(Duration::from_secs(60), copy.fatal_error()).await.expect("the copy stops");
    assert!(message.contains("older copy"), "{message}");
    copy.shutdown().await;
    let preview = Preview::of(&RealDisk::new(older.path())).unwrap().expect("the directory is not in use");
    assert_eq!(preview.identity.cluster, None, "an unbound node accepts no Raft messages");
    cluster.shutdown().await;
}

// Promise stale-nodes-stay-out: A decommissioned node stops, reports why, and is refused when it is started again.
#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn decommissioned_node_stops_and_cannot_restart() {
    let mut cluster = Cluster::start(3).await;
    let router = Router::new(&cluster);
    let room = router.create_room(ALICE).await;
    let id = cluster.id(2);
    router.operate(Command::DecommissionNode(id)).await.unwrap();
    let leaving = cluster.nodes[2].take().unwrap();
    let message =
        tokio::time::timeout(Duration::from_secs(60), leaving.fatal_error()).await.expect("the node is notified");
    assert!(message.contains("was decommissioned"), "{message}");
    leaving.shutdown().await;
    let refused = cluster.try_start(2).await.err().expect("the start is refused");
    assert!(matches!(refused, RunError::Retired { node, .. } if node == id), "{refused}");
    // Its Raft streams are refused even if it skips the start-up check, like a process that kept running behind a
    // network partition.
    let identity = Preview::of(&RealDisk::new(&cluster.configs[2].data)).unwrap().expect("the node has data").identity;
    let deadline = Instant::now() + Duration::from_secs(60);
    let refused = loop {
        let mut stream = tonic::Request::new(futures_util::stream::empty());
        stream.metadata_mut().insert("hansard-cluster", identity.cluster.unwrap().to_string().parse().unwrap());
        stream.metadata_mut().insert("hansard-from", id.into());
        let channel = channel(Arc::new(TcpTransport), &cluster.address(0), None, Role::Node).unwrap();
        if let Err(refused) = PeerServiceClient::new(channel).consensus(stream).await {
            break refused;
        }
        // This node may learn of the decommissioning later than the node that notified the decommissioned node.
        assert!(Instant::now() < deadline, "the node's Raft stream is still accepted");
        tokio::time::sleep(Duration::from_millis(50)).await;
    };
    assert!(refused.message().contains("was decommissioned"), "{refused}");
    assert_eq!(router.send_message(ALICE, room, "without it").await, 2);
    cluster.shutdown().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn voter_that_missed_membership_change_forms_quorum_with_new_voter() {
    let mut cluster = Cluster::start(3).await;
    let mut router = Router::new(&cluster);
    let room = router.create_room(ALICE).await;
    let newcomer = cluster.add().await;
    router.add_node(cluster.address(newcomer));
    // The new node is at the leaving node's site, so it takes over only that node's replicas.
    let (leaving, lost, offline) = (0, 1, 2);
    // The join is refused until the new node has registered itself.
    let deadline = Instant::now() + Duration::from_secs(60);
    while let Err(refused) = router.operate(Command::JoinNode(cluster.id(newcomer))).await {
        assert!(Instant::now() < deadline, "{refused:?}");
        tokio::time::sleep(Duration::from_millis(50)).await;
    }
    cluster.nodes[offline].take().unwrap().shutdown().await;
    router.operate(Command::DecommissionNode(cluster.id(leaving))).await.unwrap();
    let leaving = cluster.nodes[leaving].take().unwrap();
    tokio::time::timeout(Duration::from_secs(120), leaving.fatal_error()).await.expect("all its replicas have moved");
    leaving.shutdown().await;
    assert_eq!(router.send_message(ALICE, room, "while one is away").await, 2);
    cluster.kill(lost).await;
    cluster.restart(offline).await;
    assert_eq!(router.send_message(ALICE, room, "two of three are enough").await, 3);
    cluster.shutdown().await;
}
