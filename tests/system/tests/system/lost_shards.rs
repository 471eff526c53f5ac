//! A shard that is unreachable or lost blocks neither the backups of the others, nor a failover, nor a restore.

use std::{net::TcpListener, path::Path, sync::Arc};

use hansard_client::v1::{GetClusterStatusResponse, Node, NodeState, Visibility};
use hansard_domain::{ClusterId, ShardId};
use hansard_proto::cluster::v1::{self as wire, adjust_shard_request::Change, peer_service_client::PeerServiceClient};
use hansard_proto::convert::bytes;
use hansard_runtime::net::{Role, TcpTransport, Tls, TlsPaths, channel};
use serde_json::Value;

use crate::{
    archive::ARCHIVE,
    archive_recovery::archive,
    backup::{create, restore, run, start_from},
    backup_parts::backup,
    evidence::read_with_python,
    harness::{BANGALORE, BOSTON, Cluster, eventually, hansard, request_id},
    record::export,
    traffic::client,
};

fn start(args: &[&str]) -> Cluster {
    Cluster::start(&[args, &["--no-search", "--no-files", "--no-webhooks"]].concat())
}

/// Adds a third node in Bangalore, so that a shard can be confined there.
async fn join_third_node(cluster: &Cluster) -> tokio::process::Child {
    let address = TcpListener::bind("127.0.0.1:0").unwrap().local_addr().unwrap().to_string();
    let mut node = hansard();
    node.args(["node", "--name", "node7", "--listen", &address, "--metrics-listen", "127.0.0.1:0", "--log", "error"]);
    node.arg("--config").arg(cluster.data().join("dev/node6.toml")).arg("--data").arg(cluster.data().join("node7"));
    let node = tokio::process::Command::from(node).kill_on_drop(true).spawn().unwrap();
    eventually("the node joins", || alice(cluster, &["cluster", "join", "node7"]).is_ok()).await;
    node
}

fn alice(cluster: &Cluster, args: &[&str]) -> Result<String, (i32, String)> {
    run(&mut cluster.command("alice", BOSTON, args))
}

fn status(cluster: &Cluster) -> GetClusterStatusResponse {
    hansard_proto::json::decode(&alice(cluster, &["cluster", "status", "--output", "json"]).unwrap()).unwrap()
}

/// Makes a request as soon as the cluster has noticed the failure, and has it approved. Returns its warnings.
pub async fn two_operators(cluster: &Cluster, args: &[&str]) -> String {
    let mut requested = None;
    eventually("the request is accepted", || {
        let output = cluster.try_run("alice", BOSTON, &[args, &["--output", "json"]].concat());
        requested.insert(output).status.success()
    })
    .await;
    let requested = requested.unwrap();
    let approval: Value = serde_json::from_slice(&requested.stdout).unwrap();
    let approve = ["operator", "approve", approval["id"].as_str().unwrap()];
    assert!(alice(cluster, &approve).unwrap_err().1.contains("OWN_ACT"));
    let token = cluster.issue(&["--subject", "olga", "--role", "operator"]);
    run(cluster.command("alice", BOSTON, &approve).env("HANSARD_TOKEN", token)).expect("approved");
    String::from_utf8(requested.stderr).unwrap()
}

async fn wait_until_repaired(cluster: &Cluster) {
    eventually("the shards have resumed, and the lost nodes are retired", || {
        let status = status(cluster);
        status.rescues.is_empty() && status.nodes.iter().all(|node| node.state() != NodeState::Decommissioning)
    })
    .await;
}

/// Takes a backup with these worker settings, and returns its report of the unreachable shards.
pub(crate) fn take_partial_backup(cluster: &Cluster, store: &Path, settings: &str) -> String {
    let mut report = String::new();
    // The last timeout is the default. A shorter one can end before the shards pause on a busy machine, or while the
    // search for a healthy shard's leader waits for an unreachable replica.
    for patience in ["6", "20", "60"] {
        let mut command = backup(&["create", "--patience-seconds", patience], &[store]);
        let (code, text) = run(command.arg("--config").arg(cluster.data().join("dev").join(settings))).unwrap_err();
        assert_eq!(code, 7, "{text}");
        if text.contains("because shard ") && text.contains("other shards are backed up") {
            return text;
        }
        report = text;
    }
    panic!("no backup lacks exactly one shard: {report}")
}

/// Exports and verifies the audit log, and returns the report.
fn verify_audit_log(cluster: &Cluster) -> String {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("export");
    for output in [export(cluster, &path, &[]), read_with_python(&path)] {
        assert!(output.status.success(), "{output:?}");
    }
    run(hansard().args(["audit", "verify"]).arg(&path)).expect("the audit log is valid")
}

// Promise failover-loses-little.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn shard_left_behind_by_a_failover_restarts_empty() {
    let (cluster, store) = (start(&["--offices"]), tempfile::tempdir().unwrap());
    let mut third = join_third_node(&cluster).await;
    cluster.add_shards("alice", 1, &["--confined", "bangalore"]);
    let request = request_id();
    let create_room = ["room", "create", "confined", "--request-id", &request];
    let lost_room = cluster.run("carol", BANGALORE, &create_room);
    third.kill().await.unwrap();
    cluster.dev(&["burn", "bangalore"]);
    let warnings = two_operators(&cluster, &["cluster", "failover", "bangalore", "--gone"]).await;
    assert!(warnings.contains("hansard cluster declare-lost 4"), "{warnings}");
    eventually("the status gives advice", || {
        status(&cluster).rescues.iter().any(|it| it.waits_for.contains("declare-lost"))
    })
    .await;
    let send = ["send", cluster.room("bangalore"), "we continue"];
    eventually("the office's other shard resumes", || cluster.try_run("carol", BOSTON, &send).status.success()).await;
    assert!(take_partial_backup(&cluster, store.path(), "worker.toml").contains("because shard 4"));

    assert!(alice(&cluster, &["cluster", "declare-lost", "0"]).unwrap_err().1.contains("SHARD_NOT_LOST"));
    assert!(alice(&cluster, &["cluster", "declare-lost", "4"]).unwrap_err().1.contains("--unconfine"));
    two_operators(&cluster, &["cluster", "declare-lost", "4", "--unconfine"]).await;
    wait_until_repaired(&cluster).await;
    let rooms = cluster.run("carol", BOSTON, &["room", "list"]);
    assert!(rooms.contains("general") && !rooms.contains("confined"), "{rooms}");
    let new_room = cluster.run("carol", BOSTON, &create_room);
    assert_ne!(new_room, lost_room, "even the same request must not reuse the lost room's seqs");
    cluster.run("carol", BOSTON, &["send", new_room.trim(), "hello"]);
    create(&cluster, store.path());
    let scratch = tempfile::tempdir().unwrap();
    assert!(
        run(backup(&["verify"], &[store.path()]).arg("--scratch").arg(scratch.path())).unwrap().contains("is valid:")
    );
    assert!(verify_audit_log(&cluster).contains("was restarted empty"));
}

// Promise backups-restore.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn shard_without_a_quorum_is_left_out_of_backups_and_resumes_from_its_last_replica() {
    let (cluster, store) = (start(&["--nodes", "5", "--routers", "1", "--shards", "2"]), tempfile::tempdir().unwrap());
    let rooms = ["0", "1"].map(|shard| {
        cluster.set_weight("alice", shard, 1);
        cluster.fill_only("alice", &[shard.to_owned()]);
        cluster.run("alice", 0, &["room", "create", &format!("room {shard}")]).trim().to_owned()
    });
    let send = |room: &str, text| cluster.run("alice", 0, &["send", room, text]);
    send(&rooms[1], "before");
    create(&cluster, store.path());
    cluster.wait_applied();
    // The two shards share only the node in Bangalore, and all five nodes vote in `meta`.
    let GetClusterStatusResponse { mut nodes, shards, .. } = status(&cluster);
    nodes.retain(|node| node.site != "bangalore" && shards[2].voters.contains(&node.id));
    for node in &nodes {
        cluster.dev(&["kill", &node.name]);
    }
    send(&rooms[0], "meanwhile");
    assert!(take_partial_backup(&cluster, store.path(), "worker.toml").contains("because shard 1"));
    assert!(run(&mut backup(&["list"], &[store.path()])).unwrap().contains("no: lacks shard 1"));
    let restored = start_from(&["--nodes", "1", "--routers", "1", "--no-search"], |first| {
        restore(store.path(), first, &["--allow-older-shards"]).expect("restored");
    });
    for (room, text) in rooms.iter().zip(["meanwhile", "before"]) {
        assert!(restored.run("alice", 0, &["history", room]).contains(text));
    }
    drop(restored);

    cluster.restart_child(&nodes[0].name);
    send(&rooms[1], "returned");
    let complete = create(&cluster, store.path());
    let (id, scratch) = (complete.split_whitespace().next().unwrap(), tempfile::tempdir().unwrap());
    run(backup(&["verify", id], &[store.path()]).arg("--scratch").arg(scratch.path())).expect("the chain resumes");

    cluster.dev(&["kill", &nodes[0].name]);
    assert!(alice(&cluster, &["cluster", "declare-lost", "1"]).unwrap_err().1.contains("SHARD_NOT_LOST"));
    for node in &nodes {
        cluster.run("alice", 0, &["cluster", "decommission", &node.name]);
    }
    two_operators(&cluster, &["cluster", "declare-lost", "1"]).await;
    wait_until_repaired(&cluster).await;
    send(&rooms[1], "after");
    assert!(cluster.run("alice", 0, &["history", &rooms[1]]).contains("returned"));
    assert!(verify_audit_log(&cluster).contains("messages written in shard 1"));
}

// Promise backups-restore.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn shard_that_a_restore_gives_up_serves_new_rooms() {
    let (cluster, store) = (start(&["--nodes", "1", "--routers", "1", "--shards", "2"]), tempfile::tempdir().unwrap());
    cluster.fill_only("alice", &["1".to_owned()]);
    let request = request_id();
    let create_room = ["room", "create", "plans", "--request-id", &request];
    let lost_room = cluster.run("alice", 0, &create_room);
    let settings = cluster.data().join("dev/worker.toml");
    run(backup(&["create", "--part", "0/2"], &[store.path()]).arg("--config").arg(settings)).expect("a backup");
    drop(cluster);
    let cluster = start_from(&["--nodes", "1", "--routers", "1", "--no-search"], |first| {
        assert!(restore(store.path(), first, &["--allow-older-shards"]).unwrap_err().1.contains("--give-up-shard"));
        restore(store.path(), first, &["--give-up-shard", "1"]).expect("restored");
    });
    assert_ne!(alice(&cluster, &create_room).unwrap_or_default(), lost_room);
    let room = cluster.run("alice", 0, &["room", "create", "new"]);
    cluster.run("alice", 0, &["send", room.trim(), "hello"]);
    assert!(verify_audit_log(&cluster).contains("was restarted empty by Ann Smith and Bob Jones"));
}

// Promise backups-restore.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn shard_without_replicas_is_restored_into_the_running_cluster() {
    restore_shard_without_replicas(false).await;
}

// Promise backups-restore.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn shard_without_replicas_is_restored_with_its_archive() {
    restore_shard_without_replicas(true).await;
}

async fn restore_shard_without_replicas(is_archived: bool) {
    let args = ["--nodes", "6", "--routers", "1", "--shards", "2", "--sealed"];
    let cluster = start(&[&args[..], if is_archived { &ARCHIVE } else { &[] }].concat());
    eventually("meta has five voters", || status(&cluster).shards[0].voters.len() == 5).await;
    // The shard on the sixth node can lose all its voters without the majority of `meta`.
    let GetClusterStatusResponse { nodes, shards, .. } = status(&cluster);
    let shard = shards.iter().find(|shard| shard.voters.iter().any(|id| !shards[0].voters.contains(id))).unwrap();
    let (lost, kept): (Vec<_>, Vec<_>) = nodes.iter().partition(|node| shard.voters.contains(&node.id));
    cluster.fill_only("alice", std::slice::from_ref(&shard.name));
    let (user, store) = (client(&cluster, "alice").await, tempfile::tempdir().unwrap());
    let room = user.create_room("clinic", "", Visibility::Private).await.expect("a room").id;
    let erased = user.send(&room, "my diagnosis").await.expect("sent").seq;
    if is_archived {
        // The change of topic stays local, so the restore recalls the page before it, and keeps the page after it.
        cluster.run("alice", 0, &["room", "topic", &room, "appointments"]);
    }
    user.send(&room, "lunch").await.expect("sent");
    if is_archived {
        user.send(&room, "the newest message stays local").await.expect("sent");
        archive(&cluster, shard.name.parse().unwrap()).await;
    }
    let first = create(&cluster, store.path());
    let id = first.split_whitespace().next().unwrap();
    cluster.run("alice", 0, &["audit", "erase", &room, &erased.to_string(), "--ground", "GDPR 17"]);
    create(&cluster, store.path());
    let last_seq = user.send(&room, "too late").await.expect("sent").seq;
    let restore_on = |node: &str| {
        let args = ["restore-shard", &shard.name, "--id", id, "--by", "Ann Smith", "--by", "Bob Jones"];
        run(backup(&args, &[store.path()]).arg("--config").arg(cluster.data().join(format!("dev/{node}.toml"))))
    };
    assert!(restore_on(&kept[0].name).unwrap_err().1.contains("stop it first"));
    for node in &lost {
        cluster.dev(&["kill", &node.name]);
    }
    assert!(restore_on(&lost[0].name).unwrap_err().1.contains("has a replica"));
    cluster.dev(&["kill", &kept[0].name]);
    restore_on(&kept[0].name).expect("restored");
    restore_on(&kept[0].name).expect("a second copy replaces the first");
    cluster.restart_child(&kept[0].name);
    for node in &lost {
        cluster.run("alice", 0, &["cluster", "decommission", &node.name]);
    }
    two_operators(&cluster, &["cluster", "declare-lost", &shard.name]).await;
    wait_until_repaired(&cluster).await;

    assert!(user.send(&room, "after").await.expect("sent").seq > last_seq);
    let history = cluster.run("alice", 0, &["history", &room]);
    assert_eq!(["lunch", "diagnosis", "too late"].map(|text| history.contains(text)), [true, false, false]);
    let report = verify_audit_log(&cluster);
    assert!(report.contains(&format!("from backup {id}")) && report.contains("by Ann Smith and Bob Jones"), "{report}");
}

/// Changes the voters of shard 0 as a move does, but does not record them in `meta`. The first is the leader, and the
/// last is new.
async fn move_without_recording(cluster: &Cluster, status: &GetClusterStatusResponse, voters: [&Node; 3]) {
    let file = |name: &str| cluster.data().join("dev").join(name);
    let tls = Tls::load(&TlsPaths::mutual(file("node1.pem"), file("node1.key"), file("ca.pem"))).unwrap();
    let [mut leader, _, mut target] = voters.map(|node| {
        PeerServiceClient::new(channel(Arc::new(TcpTransport), &node.address, Some(tls.clone()), Role::Node).unwrap())
    });
    let shard = bytes(status.shards[1].id.parse::<ShardId>().unwrap());
    let id = bytes(status.cluster.parse::<ClusterId>().unwrap());
    target.host_shard(wire::HostShardRequest { shard: shard.clone(), cluster: id.clone() }).await.unwrap();
    let info = |Node { id, name, site, address, .. }| wire::NodeInfo { id, name, site, address };
    let nodes = voters.into_iter().cloned().map(info).collect();
    let change = wire::VoterChange { nodes, observers: Vec::new(), epoch: status.shards[1].epoch + 1 };
    let request = wire::AdjustShardRequest { shard, cluster: id, change: Some(Change::Voters(change)) };
    assert!(leader.adjust_shard(request).await.unwrap().into_inner().done);
}

// Promise failover-loses-little.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn shard_that_was_moving_into_a_destroyed_site_can_be_declared_lost() {
    let cluster = start(&["--nodes", "5", "--routers", "1", "--shards", "1"]);
    cluster.run("alice", 0, &["cluster", "transfer", "0", "node3"]);
    let room = cluster.run("alice", 0, &["room", "create", "plans"]);
    cluster.run("alice", 0, &["send", room.trim(), "before"]);
    let before = status(&cluster);
    let [leader, voter, target] = [("bangalore", true), ("denver", true), ("denver", false)].map(|(site, votes)| {
        let mut nodes = before.nodes.iter().filter(|node| node.site == site);
        nodes.find(|node| before.shards[1].voters.contains(&node.id) == votes).unwrap()
    });
    // While a voter is unreachable, the controller does not undo the move.
    cluster.dev(&["kill", &voter.name]);
    eventually("the failure is noticed", || status(&cluster).nodes.iter().any(|node| !node.reachable)).await;
    move_without_recording(&cluster, &before, [leader, voter, target]).await;
    cluster.dev(&["kill", &target.name]);
    two_operators(&cluster, &["cluster", "failover", "denver", "--gone"]).await;
    two_operators(&cluster, &["cluster", "declare-lost", "0"]).await;
    wait_until_repaired(&cluster).await;
    cluster.run("alice", 0, &["send", room.trim(), "after"]);
    assert!(cluster.run("alice", 0, &["history", room.trim()]).contains("before"));
}
