//! Rolling upgrades: under load, a cluster of an earlier release is upgraded and rolled back one process at a time.
//! Rollback is possible until the feature level rises.
//!
//! `RELEASED_HANSARD` is the path of the earlier release's binary. `make upgrade` runs these tests.

use std::{
    path::{Path, PathBuf},
    process::{Child, Command, Stdio},
    sync::Arc,
};

use hansard_client::v1::{GetClusterStatusResponse, Visibility};
use hansard_domain::{
    RoomId, ShardId,
    level::{ADDED_SHARDS, NEWEST},
    limits::SLOTS,
};
use hansard_proto::{
    cluster::v1::{FollowRecordRequest, ListReplicasRequest, record_service_client::RecordServiceClient},
    convert::bytes,
};
use hansard_runtime::net::{Role, TcpTransport, Tls, TlsPaths, channel};
use tonic::transport::Channel;

use crate::{
    harness::{Cluster, TEST_TIMEOUT, binary, eventually, metric, ready},
    traffic::{Traffic, client},
};

fn current() -> PathBuf {
    binary().into()
}

/// A cluster whose processes are replaced one by one. The earlier release's `hansard dev` does not restart processes
/// that have exited.
struct Mixed {
    cluster: Cluster,
    /// The replacement processes, by name. All other processes are still the original ones.
    replaced: Vec<(String, Child)>,
}

impl Mixed {
    /// Stops a process gracefully, starts `program` in its place, and waits until all nodes are ready.
    async fn replace(&mut self, name: &str, program: &Path) {
        self.stop(name).await;
        let child = self.command(name, program).spawn().expect("the process starts");
        self.replaced.push((name.to_owned(), child));
        for node in &self.cluster.ready.nodes {
            eventually("the node is ready", || ready(&node.metrics)).await;
        }
    }

    /// Replaces the processes in order, and waits after each one until more messages are acked.
    async fn roll_out<'a>(&mut self, names: impl IntoIterator<Item = &'a str>, program: &Path, traffic: &Traffic) {
        for name in names {
            self.replace(name, program).await;
            traffic.wait_for_more(20).await;
        }
    }

    async fn stop(&mut self, name: &str) {
        if let Some(at) = self.replaced.iter().position(|(replaced, _)| replaced == name) {
            let (_, mut child) = self.replaced.swap_remove(at);
            self.cluster.signal(child.id(), "TERM");
            eventually("the process has exited", || child.try_wait().expect("a child").is_some()).await;
            return;
        }
        let (role, number) = name.split_at(name.len() - 1);
        let at = number.parse::<usize>().expect("names end with a digit") - 1;
        let ready = &self.cluster.ready;
        let pid = if role == "node" { ready.nodes[at].pid } else { ready.routers[at].pid };
        self.cluster.signal(pid, "TERM");
        eventually("the process has exited", || !Path::new(&format!("/proc/{pid}")).exists()).await;
    }

    fn command(&self, name: &str, program: &Path) -> Command {
        let data = self.cluster.data();
        let log = std::fs::File::options().append(true).open(data.join(format!("logs/{name}.log"))).expect("its log");
        let mut command = Command::new(program);
        command
            .arg(name.trim_end_matches(|c: char| c.is_ascii_digit()))
            .arg("--config")
            .arg(data.join(format!("dev/{name}.toml")))
            .arg("--exit-with-parent")
            .stdin(Stdio::piped())
            .stdout(log.try_clone().expect("a file"))
            .stderr(log);
        command
    }

    /// Runs `hansard cluster upgrade` until it succeeds. Nodes may notice late that a stopped process has disconnected.
    async fn raise_level(&self, operator: &str) {
        eventually("the level rises", || {
            let output = self.cluster.try_run(operator, 0, &["cluster", "upgrade"]);
            let error = String::from_utf8_lossy(&output.stderr);
            assert!(output.status.success() || error.contains("UPGRADE_WAITS"), "{error}");
            output.status.success()
        })
        .await;
        assert_eq!(u64::from(self.status().await.level), NEWEST);
    }

    /// Connects to one node as a worker that declares no feature level.
    async fn older_worker(&self, node: usize) -> RecordServiceClient<Channel> {
        let file = |name: &str| self.cluster.data().join("dev").join(name);
        let tls = Tls::load(&TlsPaths::mutual(file("worker.pem"), file("worker.key"), file("ca.pem"))).unwrap();
        let address = &self.cluster.ready.nodes[node].rpc;
        let mut worker =
            RecordServiceClient::new(channel(Arc::new(TcpTransport), address, Some(tls), Role::Node).unwrap());
        worker
            .list_replicas(ListReplicasRequest { supports_added_shards: true })
            .await
            .expect("the worker is admitted");
        worker
    }

    async fn status(&self) -> GetClusterStatusResponse {
        client(&self.cluster, "alice").await.cluster_status().await.expect("a status")
    }
}

impl Drop for Mixed {
    fn drop(&mut self) {
        for (_, child) in &mut self.replaced {
            // The process may already have exited.
            let _ = child.kill();
            let _ = child.wait();
        }
    }
}

// Promise rolling-upgrades: Releases run side by side: nodes are upgraded and rolled back one by one under load, and no
// outcome is lost.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn rolling_upgrade_can_be_rolled_back_until_the_level_rises() {
    let Some(released) = std::env::var_os("RELEASED_HANSARD").map(PathBuf::from) else {
        println!("SKIPPED: RELEASED_HANSARD is not set; see `make upgrade`");
        return;
    };
    let current = current();
    let cluster = Cluster::start_with_command(Command::new(&released), &["--nodes", "3", "--routers", "2"]);
    let mut mixed = Mixed { cluster, replaced: Vec::new() };
    let traffic = Traffic::start(&mixed.cluster, 6).await;
    traffic.wait_for_total(200).await;
    mixed.roll_out(["node1", "router1", "node2", "router2"], &current, &traffic).await;
    let operator = client(&mixed.cluster, "alice").await;
    let level = mixed.status().await.level;
    // The old node may be the leader of `meta`. It knows no higher level, so the call may succeed without effect.
    if let Err(refused) = operator.upgrade_cluster().await {
        assert_eq!(refused.reason(), Some("UPGRADE_WAITS"), "{refused}");
    }

    mixed.roll_out(["node3"], &current, &traffic).await;

    let all = ["node1", "node2", "node3", "router1", "router2"];
    mixed.roll_out(all, &released, &traffic).await;
    mixed.roll_out(all, &current, &traffic).await;
    for node in 0..3 {
        let status = || mixed.cluster.run("alice", 0, &["cluster", "status"]);
        eventually("no older program is connected", || status().contains("hansard cluster upgrade")).await;
        let _worker = mixed.older_worker(node).await;
        let refused = operator.upgrade_cluster().await.expect_err("a worker at any node delays the level");
        assert!(refused.to_string().contains("a worker at 127.0.0.1 (connected)"), "{refused}");
    }
    assert_eq!(mixed.status().await.level, level, "the level waits for an operator");
    let room = operator.create_room("levels", "", Visibility::Private).await.expect("a room").id;
    let seq = operator.send(&room, "shipped").await.expect("sent").seq;
    let use_next_level = async || match level {
        1 => operator.react(&room, seq, "🎉", false).await.map(drop),
        2 => operator.rebalance_shard("0").await.map(drop),
        3 => {
            let lease = Some(prost_types::Duration { seconds: 3_600, nanos: 0 });
            let office = hansard_client::v1::Office { site: "boston".into(), alone: lease, ..Default::default() };
            operator.set_office_with(office, Some(true)).await.map(drop)
        }
        4 => {
            let change = Some(hansard_client::v1::shard_change::Change::Spread(true));
            operator.set_shard(hansard_client::v1::ShardChange { shard: "0".into(), change }).await.map(drop)
        }
        _ => panic!("no release has level {level}"),
    };
    assert_eq!(use_next_level().await.expect_err("the level has not risen yet").reason(), Some("LEVEL_TOO_LOW"));

    mixed.raise_level("alice").await;
    let status = mixed.status().await;
    assert!(status.level > level && status.level_since.is_some() && status.upgrade_waits_for.is_empty(), "{status:?}");
    use_next_level().await.expect("the level has risen");
    traffic.wait_for_more(20).await;

    mixed.stop("node2").await;
    let mut child = mixed.command("node2", &released).stderr(Stdio::piped()).spawn().expect("the process starts");
    // Keep stdin open, because closing it would stop the process before it reports why it cannot start.
    let parent = child.stdin.take();
    let output = child.wait_with_output().expect("the process exits");
    drop(parent);
    let stderr = String::from_utf8_lossy(&output.stderr);
    let advice = if level == 1 { "start the newer program" } else { "or later; nothing was changed" };
    assert!(!output.status.success() && stderr.contains(advice), "{}: {stderr}", output.status);
    let child = mixed.command("node2", &current).spawn().expect("the process starts");
    mixed.replaced.push(("node2".to_owned(), child));
    traffic.wait_for_more(20).await;
    assert!(traffic.finish().await.acked > 200);
}

// Promise rolling-upgrades: An upgraded cluster can add shards, and no older router misroutes their rooms.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_upgraded_cluster_adds_shards_once_its_routers_are_upgraded() {
    let Some(released) = std::env::var_os("RELEASED_HANSARD").map(PathBuf::from) else {
        println!("SKIPPED: RELEASED_HANSARD is not set; see `make upgrade`");
        return;
    };
    let args = ["--nodes", "1", "--routers", "2", "--shards", "1"];
    let cluster = Cluster::start_with_command(Command::new(&released), &args);
    let mut mixed = Mixed { cluster, replaced: Vec::new() };
    let traffic = Traffic::start(&mixed.cluster, 2).await;
    mixed.replace("router1", &current()).await;
    eventually("the router is ready", || ready(&mixed.cluster.ready.routers[0].metrics)).await;
    let refusal = |mixed: &Mixed, router, args: &[&str]| {
        let output = mixed.cluster.try_run("alice", router, args);
        assert!(!output.status.success(), "{output:?}");
        String::from_utf8_lossy(&output.stderr).into_owned()
    };
    let add = ["cluster", "shards", "add", "1"];
    let predates_added_shards = u64::from(mixed.status().await.level) < ADDED_SHARDS;
    if predates_added_shards {
        assert!(refusal(&mixed, 0, &add).contains("LEVEL_TOO_LOW"));
    }

    mixed.replace("node1", &current()).await;
    traffic.wait_for_more(20).await;
    let links = || metric(&mixed.cluster.ready.nodes[0].metrics, "hansard_node_links");
    eventually("both routers are linked", || links() == 2).await;
    let waits_for_router2 = |args: &[&str]| {
        let refused = refusal(&mixed, 0, args);
        assert!(
            refused.contains("UPGRADE_WAITS") && refused.contains("router2") && !refused.contains("router1"),
            "{refused}"
        );
    };
    waits_for_router2(&["cluster", "upgrade"]);
    mixed.cluster.run("alice", 0, &["cluster", "upgrade", "--force"]);
    if predates_added_shards {
        waits_for_router2(&add);
    }

    mixed.replace("router2", &current()).await;
    mixed.cluster.run("alice", 0, &add);
    mixed.cluster.run("alice", 0, &["cluster", "shards", "weight", "0", "0"]);
    traffic.wait_for_more(20).await;
    traffic.finish().await;
    let alice = client(&mixed.cluster, "alice").await;
    let room = alice.create_room("added", "", Visibility::Private).await.expect("a room").id;
    assert_eq!(usize::from(room.parse::<RoomId>().unwrap().slot()), SLOTS);
    alice.send(&room, "in a new shard").await.expect("sent");

    mixed.replace("router2", &released).await;
    eventually("the router is ready", || ready(&mixed.cluster.ready.routers[1].metrics)).await;
    let send = ["send", &room, "through an older router"];
    if predates_added_shards {
        let refused = refusal(&mixed, 1, &send);
        assert!(refused.contains("ROUTER_TOO_OLD"), "{refused}");
    } else {
        mixed.cluster.run("alice", 1, &send);
    }
}

// Promise rolling-upgrades: The feature level waits for the workers that it would stop, even between their runs.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn level_waits_for_an_older_backup_job_and_witness() {
    let Some(released) = std::env::var_os("RELEASED_HANSARD").map(PathBuf::from) else {
        println!("SKIPPED: RELEASED_HANSARD is not set; see `make upgrade`");
        return;
    };
    let mut cluster =
        Cluster::start_with_command(Command::new(&released), &["--nodes", "1", "--routers", "1", "--shards", "1"]);
    cluster.restart();
    let mixed = Mixed { cluster, replaced: Vec::new() };
    let (cluster, folder) = (&mixed.cluster, tempfile::tempdir().unwrap());
    let run_jobs = |program: &Path| {
        ["backup create --store backup", "worker witness --once --folder witness"].map(|job| {
            let mut command = Command::new(program);
            command
                .current_dir(&folder)
                .args(job.split(' '))
                .arg("--config")
                .arg(cluster.data().join("dev/worker.toml"));
            let output = command.output().unwrap();
            if output.status.success() { Ok(()) } else { Err(String::from_utf8(output.stderr).unwrap()) }
        })
    };
    let names_jobs = |text: &str| ["a backup job at 127.0.0.1", "a witness"].map(|job| text.contains(job));
    let status = |who| cluster.run(who, 0, &["cluster", "status"]);
    assert_eq!(run_jobs(&current()), [Ok(()), Ok(())]);
    assert_eq!(names_jobs(&status("alice")), [false, false]);

    assert_eq!(run_jobs(&released), [Ok(()), Ok(())]);
    eventually("the jobs have disconnected", || !status("alice").contains("(connected)")).await;
    assert_eq!(names_jobs(&status("alice")), [true, true]);
    assert_eq!(names_jobs(&status("bob")), [false, false], "only operators see addresses");
    let refused = client(cluster, "alice").await.upgrade_cluster().await.expect_err("the jobs may run again");
    assert_eq!((refused.reason(), names_jobs(&refused.to_string())), (Some("UPGRADE_WAITS"), [true, true]));

    let follow = FollowRecordRequest { shard: bytes(ShardId::META), ..Default::default() };
    let mut feed = mixed.older_worker(0).await.follow_record(follow).await.unwrap().into_inner();
    cluster.run("alice", 0, &["cluster", "upgrade", "--force"]);
    let refusal = async {
        loop {
            if let Err(status) = feed.message().await.map(|page| page.expect("the feed ends with an error")) {
                return status.message().to_owned();
            }
        }
    };
    let refusal = tokio::time::timeout(TEST_TIMEOUT, refusal).await.expect("an open feed is refused too");
    for error in run_jobs(&released).map(Result::unwrap_err).into_iter().chain([refusal]) {
        assert!(error.contains("upgrade the worker"), "{error}");
    }
    assert_eq!(run_jobs(&current()), [Ok(()), Ok(())]);
}

// Promise rolling-upgrades.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_cluster_with_offices_is_upgraded_and_rolled_back_under_load() {
    let has_offices =
        |program: &PathBuf| Command::new(program).args(["dev", "cut", "--help"]).output().unwrap().status.success();
    let Some(released) = std::env::var_os("RELEASED_HANSARD").map(PathBuf::from).filter(has_offices) else {
        println!("SKIPPED: RELEASED_HANSARD does not name a release with offices; see `make upgrade`");
        return;
    };
    let cluster =
        Cluster::start_with_command(Command::new(&released), &["--offices", "--no-search", "--no-files", "--no-push"]);
    let mut mixed = Mixed { cluster, replaced: Vec::new() };
    let level = mixed.status().await.level;
    let traffic = Traffic::start(&mixed.cluster, 2).await;
    let confined: &[&str] = if u64::from(level) < ADDED_SHARDS { &[] } else { &["boston", "denver"] };
    if !confined.is_empty() {
        mixed.cluster.add_shards("operator1", 1, &["--confined", &confined.join(",")]);
    }
    let create = async |_: &_, name: &str| {
        let created = mixed.cluster.run("alice", 0, &["room", "create", name, "--output", "json"]);
        let room: serde_json::Value = serde_json::from_str(&created).unwrap();
        assert_eq!(room["confined"].as_array().map_or(0, Vec::len), confined.len(), "{room}");
        room["id"].as_str().unwrap().to_owned()
    };
    let confined_traffic = Traffic::start_with(&mixed.cluster, 2, create).await;
    let all = ["router1", "node1", "node2", "node3", "router3", "node4", "node5", "node6", "router2"];
    for program in [current(), released, current()] {
        mixed.roll_out(all, &program, &traffic).await;
        confined_traffic.wait_for_more(5).await;
        assert_eq!(mixed.status().await.level, level);
    }
    mixed.raise_level("operator1").await;
    tokio::join!(traffic.wait_for_more(20), confined_traffic.wait_for_more(20));
    let status = mixed.status().await;
    assert_eq!(status.offices.len(), 3);
    assert_eq!(status.shards.last().expect("a shard").confined, confined);
    assert!(traffic.finish().await.acked >= 200);
    confined_traffic.finish().await;
}
