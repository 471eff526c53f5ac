//! Every command of docs/operations.md does what it says, in the order in which it stands there.

use std::{os::unix::fs::symlink, path::Path, process::Command};

use hansard_client::v1::GetClusterStatusResponse;

use crate::harness::{Cluster, eventually};

const ROOT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/..");

/// What is typed in the page's console blocks.
pub fn commands(page: &str) -> Vec<String> {
    let mut inside = false;
    let mut found = vec![];
    for line in page.lines().map(str::trim_start) {
        match line.strip_prefix("```") {
            Some(kind) => inside = kind == "console",
            None if inside => found.extend(line.strip_prefix("$ ").map(str::to_owned)),
            None => {}
        }
    }
    found
}

/// The command where the machine of the page, with its user and folders, is this test's.
fn here(typed: &str, places: &[(&str, String)]) -> String {
    let command = ["sudo -E -u hansard ", "sudo -u hansard ", "sudo -E ", "sudo "]
        .iter()
        .find_map(|other| typed.strip_prefix(other))
        .unwrap_or(typed);
    places.iter().fold(command.to_owned(), |command, (place, own)| command.replace(place, own))
}

/// Has a shard's replica stand on `node1`, from where the page moves it to `node4` of the same site.
async fn place_on_the_first(cluster: &Cluster, shard: &str) {
    let voters = || {
        let status = cluster.run("alice", 0, &["cluster", "status", "--output", "json"]);
        let status: GetClusterStatusResponse = hansard_proto::json::decode(&status).unwrap();
        status.shards.into_iter().find(|one| one.name == shard).unwrap().voters
    };
    let [first, last] = [0, 3].map(|node| cluster.ready.nodes[node].id);
    if voters().contains(&last) {
        cluster.run("alice", 0, &["cluster", "move", shard, "node4", "node1"]);
        eventually("it has moved", || voters().contains(&first) && !voters().contains(&last)).await;
    }
}

// Promise manual-works.
#[tokio::test]
async fn every_command_of_the_operations_manual_works() {
    let mut cluster = Cluster::start(&["--nodes", "4", "--routers", "1"]);
    let dir = tempfile::tempdir().unwrap();
    let place = |name: &str| dir.path().join(name);
    symlink(Path::new(ROOT).join("deploy"), place("deploy")).unwrap();
    std::fs::copy(cluster.data().join("dev/jwks.json"), place("jwks.json")).unwrap();
    std::fs::copy(cluster.data().join("logs/node1.log"), place("node.log")).unwrap();
    std::fs::copy(cluster.data().join("dev/worker.toml"), place("worker.toml")).unwrap();
    std::fs::write(place("node.toml"), "name = \"node1\"\ndata = \"new\"\n").unwrap();
    symlink(cluster.data(), place("old")).unwrap();
    std::fs::create_dir_all(place("hansard/files")).unwrap();
    let folder = format!("{}/", dir.path().display());
    let data = cluster.ready.nodes[0].data.display().to_string();
    let left = place("left-node1").display().to_string();
    let places = [
        ("/var/lib/hansard/node", data),
        ("/var/lib/hansard/left-node1", left),
        ("/etc/hansard/", folder.clone()),
        ("/srv/", folder),
    ];
    let programs = Path::new(env!("CARGO_BIN_EXE_hansard")).parent().unwrap().display();
    let path = format!("{programs}:{}", std::env::var("PATH").unwrap());
    let page = std::fs::read_to_string(Path::new(ROOT).join("docs/operations.md")).unwrap();
    let commands = commands(&page);
    assert!(commands.len() >= 10, "{commands:?}");
    // Whom the page cuts off was here before.
    cluster.run("ann", 0, &["room", "list"]);
    for typed in commands {
        if let Some(words) = typed.strip_prefix("hansard cluster move ") {
            place_on_the_first(&cluster, words.split(' ').next().unwrap()).await;
        }
        // There is no systemd where tests run, and the node is one of this cluster's.
        if typed.starts_with("sudo systemctl stop ") {
            cluster.stop();
            continue;
        }
        // It asks for nodes that do not run, and ends with 3 before anything is accepted.
        let recovers = typed.contains("hansard recover ");
        if recovers {
            cluster.stop();
        }
        let mut shell = Command::new("sh");
        shell.args(["-c", &here(&typed, &places)]).current_dir(dir.path()).env("PATH", &path);
        // A server's settings know no people.
        if !typed.contains("--check-config") {
            shell.env("HANSARD_ROUTER", &cluster.ready.routers[0].grpc).env("HANSARD_TOKEN", cluster.token("alice"));
        }
        let output = shell.output().unwrap();
        let wanted = if recovers { 3 } else { 0 };
        assert_eq!(output.status.code(), Some(wanted), "{typed}: {}", String::from_utf8_lossy(&output.stderr));
    }
}
