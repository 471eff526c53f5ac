//! Backups in parts, backups of added and confined shards, and restores on several nodes.

use std::{
    net::TcpListener,
    path::{Path, PathBuf},
    process::Command,
};

use futures_util::future::try_join_all;
use hansard_client::v1::{GetClusterStatusResponse, NodeState, Visibility};
use hansard_runtime::{Entropy, OsEntropy};
use serde_json::Value;

use crate::{
    backup::{create, restore, run, start_from},
    harness::{Cluster, DENVER, eventually, files_with, hansard},
    record::worker,
    traffic::client,
    worker_parts::SeparateWorkers,
};

const OPERATORS: [&str; 4] = ["--by", "Ann Smith", "--by", "Bob Jones"];

/// Returns `hansard backup` with these arguments and stores.
pub(crate) fn backup(args: &[&str], stores: &[&Path]) -> Command {
    let mut command = hansard();
    command.arg("backup").args(args);
    for store in stores {
        command.arg("--store").arg(store);
    }
    command
}

/// Takes a backup with one of the worker settings of `hansard dev`, and returns its id.
fn take(cluster: &Cluster, store: &Path, settings: &str, part: &str) -> String {
    let settings = cluster.data().join("dev").join(settings);
    let output = run(backup(&["create", "--part", part], &[store]).arg("--config").arg(settings)).expect("a backup");
    output.split_whitespace().next().unwrap().to_owned()
}

fn list(store: &Path) -> Vec<Value> {
    let listed = run(&mut backup(&["list", "--output", "json"], &[store])).unwrap();
    listed.lines().map(|line| serde_json::from_str(line).unwrap()).collect()
}

/// The nodes of a plan, named as in `hansard dev`. They report their real addresses when they start, so the plan has
/// those of sockets that the test holds.
struct Planned {
    file: PathBuf,
    nodes: Vec<(String, &'static str, TcpListener)>,
}

impl Planned {
    fn new(folder: &Path, stores: &[&Path], sites: &[&'static str], more: &[&str]) -> Result<Self, (i32, String)> {
        let socket = || TcpListener::bind("127.0.0.1:0").unwrap();
        let nodes: Vec<_> = sites.iter().zip(1..).map(|(site, n)| (format!("node{n}"), *site, socket())).collect();
        let mut command = backup(&["plan"], stores);
        for (name, site, socket) in &nodes {
            command.arg("--node").arg(format!("{name},{site},{}", socket.local_addr().unwrap()));
        }
        let file = folder.join("plan.json");
        std::fs::write(&file, run(command.args(more))?).unwrap();
        Ok(Self { file, nodes })
    }

    fn restore(&self, node: usize, stores: &[&Path], data: &Path) -> Result<String, (i32, String)> {
        let (name, site, socket) = &self.nodes[node];
        let address = socket.local_addr().unwrap().to_string();
        let mut command = backup(&["restore", "--name", name, "--site", site, "--advertise", &address], stores);
        run(command.args(OPERATORS).arg("--plan").arg(&self.file).arg("--data").arg(data))
    }
}

/// Lists a directory in ascending order.
fn names_in(folder: &Path) -> Vec<String> {
    let entries = std::fs::read_dir(folder).unwrap();
    let mut names: Vec<String> = entries.map(|entry| entry.unwrap().file_name().into_string().unwrap()).collect();
    names.sort();
    names
}

/// Starts a restored node that lacks `meta` with settings that would otherwise bootstrap a cluster.
async fn node_waits_for_the_first_node(data: &Path, log: &Path) {
    let address = TcpListener::bind("127.0.0.1:0").unwrap().local_addr().unwrap().to_string();
    let mut node = hansard();
    node.args(["node", "--name", "node2", "--site", "denver", "--listen", &address, "--seeds", &address]);
    node.args(["--metrics-listen", "127.0.0.1:0", "--bootstrap-expect", "1", "--log", "info", "--data"]).arg(data);
    node.stderr(std::fs::File::create(log).unwrap());
    let mut node = tokio::process::Command::from(node).kill_on_drop(true).spawn().unwrap();
    let is_reported = || std::fs::read_to_string(log).unwrap().contains("no seed has the meta shard");
    eventually("the missing node is reported", is_reported).await;
    node.kill().await.unwrap();
}

// Promise backups-restore: A cluster that grew between backups in two parts is restored on two nodes to a single point.
// A missing part is reported, and the erasures of both parts are repeated.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn grown_cluster_is_backed_up_in_two_parts_and_restored_on_two_nodes() {
    let folders = tempfile::tempdir().unwrap();
    let store = folders.path().join("backup");
    let cluster = Cluster::start(&["--nodes", "1", "--routers", "1", "--shards", "2", "--no-search"]);
    let part = |part| take(&cluster, &store, "worker.toml", part);
    let verify = |more: &[&str]| run(backup(&["verify"], &[&store]).args(more).arg("--scratch").arg(folders.path()));
    part("0/2");
    let (code, missing) = verify(&[]).unwrap_err();
    assert!(code == 3 && missing.contains("no other part has shard 1"), "{missing}");
    assert_eq!(list(&store)[0]["missing_shards"], serde_json::json!(["1"]));
    assert!(verify(&["--part", "0/2"]).unwrap().contains("without checking shard 1"));
    part("1/2");

    // One room in each shard, with the two added shards last.
    cluster.add_shards("alice", 2, &[]);
    let (alice, mut rooms) = (client(&cluster, "alice").await, Vec::new());
    for shard in ["0", "1", "2", "3"] {
        cluster.set_weight("alice", shard, 7);
        cluster.fill_only("alice", &[shard.to_owned()]);
        let room = alice.create_room(&format!("room {shard}"), "", Visibility::Private).await.expect("a room").id;
        alice.send(&room, "kept").await.expect("sent");
        rooms.push((alice.send(&room, "secret").await.expect("sent").seq, room));
    }
    let point = part("0/2");
    for (secret, room) in &rooms {
        alice.send(room, "too late").await.expect("sent");
        cluster.run("alice", 0, &["audit", "erase", room, &secret.to_string(), "--ground", "GDPR 17(1)(b)"]);
    }
    assert!(verify(&[&point]).unwrap_err().1.contains("no other part has shards 1, 3"));
    part("1/2");
    part("0/2");
    drop((alice, cluster));
    let listed = list(&store);
    assert_eq!(listed.iter().filter(|backup| backup["kind"] == "full").count(), 2, "{listed:?}");
    assert!(listed.iter().any(|backup| backup["id"] == point && backup["restorable"] == true), "{listed:?}");
    for id in [&[point.as_str()][..], &["--id", &point]] {
        assert!(verify(id).unwrap().starts_with(&format!("{point} is valid: verified")));
    }
    assert_eq!(verify(&[&point, "--id", &point]).unwrap_err().0, 2);

    let plan = Planned::new(folders.path(), &[&store], &["boston", "denver"], &["--id", &point]).unwrap();
    let spare = folders.path().join("spare");
    assert!(plan.restore(1, &[&store], &spare).unwrap().contains("Restore the same plan on node1"));
    node_waits_for_the_first_node(&spare, &folders.path().join("log")).await;
    let cluster = start_from(&["--nodes", "3", "--routers", "1", "--no-search"], |first| {
        plan.restore(0, &[&store], first).expect("restored");
        plan.restore(1, &[&store], &first.with_file_name("node2")).expect("restored");
    });
    let status = || -> GetClusterStatusResponse {
        hansard_proto::json::decode(&cluster.run("alice", 0, &["cluster", "status", "--output", "json"])).unwrap()
    };
    eventually("every shard has three voters", || status().shards.iter().all(|shard| shard.voters.len() == 3)).await;
    let status = status();
    assert_eq!(status.nodes.iter().filter(|node| node.state() == NodeState::Active).count(), 3);
    assert_eq!(status.shards.iter().filter_map(|shard| shard.weight).collect::<Vec<_>>(), [0, 0, 0, 7]);
    let alice = client(&cluster, "alice").await;
    for (_, room) in &rooms {
        let history = cluster.run("alice", 0, &["history", room]);
        assert_eq!(
            ["kept", "secret", "too late"].map(|text| history.contains(text)),
            [true, false, false],
            "{history}"
        );
        assert!(alice.send(room, "new").await.expect("sent").seq > 1_000_000);
    }
}

// Promise backups-restore: A chain that has a damaged incremental backup continues from the backup before it, until
// the full backup that replaces the chain is complete.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn damaged_chain_continues_until_it_is_replaced() {
    let folders = tempfile::tempdir().unwrap();
    let store = folders.path().join("backup");
    let cluster = Cluster::start(&["--nodes", "1", "--routers", "1", "--shards", "1", "--no-search"]);
    let verify = |id: &str| run(backup(&["verify", "--id", id], &[&store]).arg("--scratch").arg(folders.path()));
    cluster.run("alice", 0, &["room", "create", "kept"]);
    let mut chain = take(&cluster, &store, "worker.toml", "0/1");
    for damaged_file in ["-log-", "manifest.json"] {
        cluster.run("alice", 0, &["send", "kept", "text"]);
        let damaged = take(&cluster, &store, "worker.toml", "0/1");
        let folder = store.join(&chain).join(&damaged);
        let file = names_in(&folder).into_iter().find(|name| name.contains(damaged_file)).unwrap();
        std::fs::write(folder.join(file), "{").unwrap();
        let full = take(&cluster, &store, "worker.toml", "0/1");
        let later: Vec<String> = names_in(&store.join(&chain)).into_iter().filter(|id| *id > damaged).collect();
        assert!(later.len() == 2 && later[0] < full && full < later[1], "{full}: {later:?}");
        assert!(verify(&damaged).is_err());
        for id in later.iter().chain([&full]) {
            verify(id).expect("the backup is valid");
        }
        chain = full;
    }
}

// Promise backups-restore.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn time_before_another_part_began_a_new_chain_can_be_restored() {
    let folders = tempfile::tempdir().unwrap();
    let store = folders.path().join("backup");
    let cluster = Cluster::start(&["--nodes", "1", "--routers", "1", "--shards", "2", "--no-search"]);
    let part = |part| take(&cluster, &store, "worker.toml", part);
    let send = |text| cluster.run("alice", 0, &["send", "kept", text]);
    cluster.fill_only("alice", &["1".to_owned()]);
    cluster.run("alice", 0, &["room", "create", "kept"]);
    part("1/2");
    part("0/2");
    send("in time");
    let moment = chrono::Utc::now().to_rfc3339();
    send("too late");
    let settings = cluster.data().join("dev/worker.toml");
    run(backup(&["create", "--full", "--part", "1/2"], &[&store]).arg("--config").arg(settings)).expect("a backup");
    send("too late");
    part("0/2");
    part("1/2");
    drop(cluster);
    let cluster = start_from(&["--nodes", "1", "--routers", "1", "--no-search"], |first| {
        restore(&store, first, &["--moment", &moment]).expect("restored");
    });
    let history = cluster.run("alice", 0, &["history", "kept"]);
    assert!(history.contains("in time") && !history.contains("too late"), "{history}");
}

// Promise backups-restore.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn incremental_backups_continue_during_a_full_backup() {
    let folders = tempfile::tempdir().unwrap();
    let store = folders.path().join("backup");
    let cluster = Cluster::start(&["--nodes", "1", "--routers", "1", "--shards", "1", "--no-search"]);
    let alice = client(&cluster, "alice").await;
    let room = alice.create_room("large", "", Visibility::Private).await.expect("a room").id;
    // At 1 MiB per second, these make a full backup last longer than two intervals.
    let texts = (0..256).map(|_| {
        let mut random = [0; 12_000];
        OsEntropy.fill(&mut random);
        data_encoding::BASE64.encode(&random)
    });
    try_join_all(texts.map(|text| alice.send(&room, text))).await.expect("sent");
    create(&cluster, &store);
    let mut schedule = worker(&cluster, &["backup", "--every", "1s", "--full-every", "1s", "--pace", "1"]);
    schedule.arg("--store").arg(&store);
    let mut schedule = tokio::process::Command::from(schedule).kill_on_drop(true).spawn().unwrap();
    eventually("the first chain grows twice after the second has begun", || {
        let listed = list(&store);
        let Some(second) = listed.iter().filter(|backup| backup["kind"] == "full").nth(1) else { return false };
        let first = listed.iter().filter(|backup| backup["chain"] == listed[0]["chain"]);
        // One backup is the end of the first chain, which is taken together with the full backup.
        first.filter(|backup| backup["id"].as_str() > second["id"].as_str()).count() >= 2
    })
    .await;
    schedule.kill().await.unwrap();
    run(backup(&["verify"], &[&store]).arg("--scratch").arg(folders.path())).expect("the backup is valid");
}

// Promise confined-stays-inside: A confined shard reaches only the stores, workers, drills and restored nodes of its
// sites.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn confined_shard_reaches_only_the_backups_and_workers_of_its_sites() {
    const MARKER: &str = "numbatmarker";
    let folders = tempfile::tempdir().unwrap();
    let [outside, inside, first, second] = ["outside", "inside", "first", "second"].map(|it| folders.path().join(it));
    let workers = SeparateWorkers::new();
    let cluster = workers.start_offices();
    cluster.add_shards("operator1", 1, &["--confined", "boston,denver"]);
    let room = cluster.run("bob", DENVER, &["room", "create", "confined", "--office", "denver"]);
    take(&cluster, &inside, "worker-denver.toml", "0/1");
    cluster.run("bob", DENVER, &["send", room.trim(), MARKER]);
    let point = take(&cluster, &outside, "worker-bangalore.toml", "0/1");
    take(&cluster, &inside, "worker-denver.toml", "0/1");
    workers.search_and_scan_only_inside(&cluster, room.trim()).await;
    // Denver takes no further backup, so `point` stays the last complete one in Bangalore, and must not expire.
    let pruned = folders.path().join("pruned");
    assert!(Command::new("cp").arg("-pR").args([&outside, &pruned]).status().unwrap().success());
    let mut prune = backup(&["create", "--full", "--keep", "1s"], &[&pruned]);
    prune.arg("--config").arg(cluster.data().join("dev/worker-bangalore.toml"));
    for _ in 0..2 {
        run(&mut prune).expect("a backup");
    }
    assert!(list(&pruned).iter().any(|backup| backup["id"] == point));
    drop(cluster);
    assert_eq!([&inside, &outside].map(|store| !files_with(store, MARKER).is_empty()), [true, false]);

    let both: [&Path; 2] = [&outside, &inside];
    let verify = |stores: &[&Path], more: &[&str]| {
        run(backup(&["verify", &point], stores).args(more).arg("--scratch").arg(folders.path()))
    };
    assert!(verify(&[&outside], &[]).unwrap_err().1.contains("(confined to boston, denver) at that point"));
    assert!(verify(&both, &[]).unwrap_err().1.contains("--site"));
    assert!(verify(&both, &["--site", "bangalore"]).unwrap().contains("without checking shard"));
    assert!(verify(&both, &["--site", "denver"]).unwrap().contains("is valid: verified"));

    let is_refused = |(code, why): (i32, String)| code == 3 && why.contains("is confined to boston, denver");
    let restore = |site, data: &Path| {
        run(backup(&["restore", "--name", "node1", "--site", site], &both).args(OPERATORS).arg("--data").arg(data))
    };
    assert!(is_refused(restore("bangalore", &first).unwrap_err()));
    assert!(Planned::new(folders.path(), &both, &["bangalore"], &[]).is_err_and(is_refused));
    let plan = Planned::new(folders.path(), &both, &["bangalore", "denver"], &["--id", &point]).unwrap();
    plan.restore(0, &[&outside], &first).expect("a node outside needs only its own store");
    assert!(plan.restore(1, &[&outside], &second).unwrap_err().1.contains("is incomplete"));
    plan.restore(1, &both, &second).expect("restored");
    // The restored cluster still has the confinement, so it cannot be recovered onto a node outside either.
    let mut recover = hansard();
    recover.arg("recover").args([&first, &second]).args(OPERATORS).args(["--name", "node1", "--site", "bangalore"]);
    assert!(is_refused(run(recover.arg("--data").arg(folders.path().join("recovered"))).unwrap_err()));

    // Without the store and the disks of its sites, the cluster is rebuilt only if the shard is given up.
    let rebuild = |mut command: Command, data: &str, more: &[&str]| {
        command.args(OPERATORS).args(["--name", "node1", "--site", "bangalore"]).args(more);
        run(command.arg("--data").arg(folders.path().join(data)))
    };
    let restore = |more: &[&str]| rebuild(backup(&["restore"], &[&outside]), "without", more);
    assert!(restore(&[]).unwrap_err().1.contains("--give-up-shard"));
    assert!(restore(&["--give-up-shard", "4"]).unwrap_err().1.contains("--unconfine"));
    assert!(restore(&["--give-up-shard=4", "--give-up-shard=9"]).unwrap_err().1.contains("has no shard 9"));
    restore(&["--give-up-shard", "4", "--unconfine"]).expect("restored");
    let recover = |from: &Path, more: &[&str]| {
        let mut command = hansard();
        command.arg("recover").arg(from);
        rebuild(command, "recovered", more)
    };
    assert!(recover(&folders.path().join("without"), &[]).unwrap_err().1.contains("--accept"), "it is unconfined");
    assert!(recover(&first, &[]).unwrap_err().1.contains("--give-up-shard"));
    assert!(recover(&first, &["--give-up-shard=0"]).unwrap_err().1.contains("shard 0 survives"));
    for (wrong, why) in [
        (format!("--store={}", outside.display()), "must have the backups of cluster"),
        ("--assign=9=node2,denver,node2:7400".to_owned(), "has no shard 9"),
        ("--assign=4=node3,denver,node3:7400".to_owned(), "assigned twice"),
    ] {
        let (_, printed) =
            recover(&first, &["--plan=unused", "--assign=4=node2,denver,node2:7400", &wrong]).unwrap_err();
        assert!(printed.contains(why), "{printed}");
    }
    let mut lost = vec!["--give-up-shard=1", "--give-up-shard=3", "--give-up-shard=4", "--unconfine"];
    let (_, report) = recover(&first, &lost).unwrap_err();
    lost.extend(["--accept", &report.split_once("--accept ").expect(&report).1[..8]]);
    recover(&first, &lost).expect("recovered");
    let plan = Planned::new(folders.path(), &[&outside], &["bangalore"], &lost[2..4]).unwrap();
    plan.restore(0, &[&outside], &folders.path().join("planned")).expect("restored");
}
