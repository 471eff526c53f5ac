//! Data directories that come back as they were before, and nodes that are gone for good.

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

/// All files below a directory.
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
            assert_eq!(error.kind(), ErrorKind::NotFound, "a running node may have removed it meanwhile");
        }
    }
    copy
}

/// What would show that somebody has written to a directory.
fn traces(dir: &Path) -> BTreeMap<PathBuf, (u64, SystemTime)> {
    let trace = |path: PathBuf| {
        let file = fs::metadata(&path).unwrap();
        (path, (file.len(), file.modified().unwrap()))
    };
    files(dir).into_iter().map(trace).collect()
}

// Promise stale-nodes-stay-out: A node whose data was put back to an older copy takes no part, and nothing in it is
// touched.
#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn an_older_copy_of_a_nodes_data_is_refused_untouched_and_the_node_may_join_anew() {
    let mut cluster = Cluster::start(3).await;
    let router = Router::new(&cluster);
    let room = router.create_room(ALICE).await;
    let id = cluster.id(2);
    cluster.nodes[2].take().unwrap().shutdown().await;
    let older = copy_of(&cluster.configs[2].data);
    cluster.restart(2).await;
    cluster.ready().await;
    assert_eq!(router.say(ALICE, room, "after the copy").await, 2);
    cluster.nodes[2].take().unwrap().shutdown().await;
    cluster.configs[2].data = older.path().to_owned();
    let before = traces(older.path());
    let refused = cluster.try_start(2).await.err().expect("it is refused");
    assert!(matches!(refused, RunError::OlderCopy { node, .. } if node == id), "{refused}");
    assert_eq!(traces(older.path()), before, "nothing was touched");

    cluster.configs[2].rejoin = Some(id);
    cluster.restart(2).await;
    let anew = cluster.id(2);
    assert_ne!(anew, id);
    assert!(older.path().join(format!("kept-{id}/IDENTITY")).exists(), "what it had is kept");
    cluster.nodes[2].take().unwrap().shutdown().await;
    cluster.restart(2).await;
    assert_eq!(cluster.id(2), anew, "the setting may stay");
    assert_eq!(router.say(ALICE, room, "all the while").await, 3);
    cluster.shutdown().await;
}

// Promise stale-nodes-stay-out: A node that was put back to a copy made while it ran takes no part either, unless the
// copy lacks only its last seconds.
#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn a_copy_of_a_running_node_is_refused_by_who_has_noted_how_far_it_came() {
    let mut cluster = Cluster::start(3).await;
    let router = Router::new(&cluster);
    let room = router.create_room(ALICE).await;
    // Files that were copied at different moments are damaged data.
    let (older, copied) = loop {
        let copy = copy_of(&cluster.configs[2].data);
        if let Ok(Some(preview)) = Preview::of(&RealDisk::new(copy.path())) {
            break (copy, preview);
        }
    };
    for seq in 2..12 {
        assert_eq!(router.say(ALICE, room, "after the copy").await, seq);
    }
    // The question that the copy would ask.
    let life = copied.lives.own.last().expect("it has announced its start");
    let question = wire::NoteLifeRequest {
        node: Some(wire::NodeInfo { id: cluster.id(2), ..Default::default() }),
        cluster: copied.identity.cluster.unwrap().as_bytes().to_vec().into(),
        lives: vec![wire::Life { number: life.number, id: life.id }],
        found: copied.found,
        synced: copied.found,
        only_ask: true,
        ..Default::default()
    };
    for at in 0..2 {
        let mut peer =
            PeerServiceClient::new(channel(Arc::new(TcpTransport), &cluster.address(at), None, Role::Node).unwrap());
        let mut objection = None;
        for _ in 0..600 {
            objection = peer.note_life(question.clone()).await.unwrap().into_inner().objection;
            if objection.is_some() {
                break;
            }
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
        assert!(matches!(objection, Some(Objection::HadSynced(synced)) if synced > copied.found), "{objection:?}");
    }
    cluster.kill(2).await;
    cluster.configs[2].data = older.path().to_owned();
    let refused = cluster.try_start(2).await.err().expect("it is refused").to_string();
    assert!(refused.contains("this node's log was synced up to record"), "{refused}");
    cluster.shutdown().await;
}

// Promise stale-nodes-stay-out: A node that was decommissioned ends, says so, and is turned away when it is switched on
// again.
#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn a_node_that_was_decommissioned_ends_and_does_not_come_back() {
    let mut cluster = Cluster::start(3).await;
    let router = Router::new(&cluster);
    let room = router.create_room(ALICE).await;
    let id = cluster.id(2);
    router.operate(Command::DecommissionNode(id)).await.unwrap();
    let leaver = cluster.nodes[2].take().unwrap();
    let why = tokio::time::timeout(Duration::from_secs(60), leaver.misplaced()).await.expect("it is notified");
    assert!(why.contains("was decommissioned"), "{why}");
    leaver.shutdown().await;
    let refused = cluster.try_start(2).await.err().expect("it is refused");
    assert!(matches!(refused, RunError::Retired { node, .. } if node == id), "{refused}");
    // Nor is it heard if it never asks, as a process that runs on in a network that was cut off.
    let identity = Preview::of(&RealDisk::new(&cluster.configs[2].data)).unwrap().expect("its data").identity;
    let deadline = Instant::now() + Duration::from_secs(60);
    let refused = loop {
        let mut stream = tonic::Request::new(futures_util::stream::empty());
        stream.metadata_mut().insert("hansard-cluster", identity.cluster.unwrap().to_string().parse().unwrap());
        stream.metadata_mut().insert("hansard-from", id.into());
        let channel = channel(Arc::new(TcpTransport), &cluster.address(0), None, Role::Node).unwrap();
        if let Err(refused) = PeerServiceClient::new(channel).consensus(stream).await {
            break refused;
        }
        // The node that is asked may learn of it later than the one that told the leaver.
        assert!(Instant::now() < deadline, "it takes part in consensus");
        tokio::time::sleep(Duration::from_millis(50)).await;
    };
    assert!(refused.message().contains("was decommissioned"), "{refused}");
    assert_eq!(router.say(ALICE, room, "without it").await, 2);
    cluster.shutdown().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn a_voter_that_missed_a_change_of_voters_makes_a_majority_with_the_new_one() {
    let mut cluster = Cluster::start(3).await;
    let mut router = Router::new(&cluster);
    let room = router.create_room(ALICE).await;
    let newcomer = cluster.add().await;
    router.learn_of(cluster.address(newcomer));
    // The newcomer is at the leaver's site, so it takes nobody else's replicas.
    let (leaver, lost, away) = (0, 1, 2);
    // It is refused until the newcomer has made itself known.
    let deadline = Instant::now() + Duration::from_secs(60);
    while let Err(refused) = router.operate(Command::JoinNode(cluster.id(newcomer))).await {
        assert!(Instant::now() < deadline, "{refused:?}");
        tokio::time::sleep(Duration::from_millis(50)).await;
    }
    cluster.nodes[away].take().unwrap().shutdown().await;
    router.operate(Command::DecommissionNode(cluster.id(leaver))).await.unwrap();
    let leaver = cluster.nodes[leaver].take().unwrap();
    tokio::time::timeout(Duration::from_secs(120), leaver.misplaced()).await.expect("it has handed all over");
    leaver.shutdown().await;
    assert_eq!(router.say(ALICE, room, "while one is away").await, 2);
    cluster.kill(lost).await;
    cluster.restart(away).await;
    assert_eq!(router.say(ALICE, room, "two of three are enough").await, 3);
    cluster.shutdown().await;
}
