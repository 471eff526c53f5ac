//! Runs the commands of the README, the first tutorial and the operations guides, in their documented order.

use std::{os::unix::fs::symlink, path::Path, process::Command};

use hansard_client::v1::GetClusterStatusResponse;

use crate::harness::{Cluster, binary, eventually, repository_root};

/// The operations guides, in `docs/operate`. They share one cluster, so the pages that stop it come last.
const OPERATIONS_PAGES: &[&str] = &[
    "first-cluster.md",
    "sizing.md",
    "certificates.md",
    "monitoring.md",
    "upgrade.md",
    "move-shards.md",
    "account-abuse.md",
    "troubleshooting.md",
    "backup.md",
    "restore.md",
    "recover.md",
];

/// Returns the commands in a page's console blocks.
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

/// Adapts a page's command to this test: removes `sudo`, and replaces the page's paths with the test's paths.
fn adapt_command(typed: &str, places: &[(&str, String)]) -> String {
    let command = ["sudo -E -u hansard ", "sudo -u hansard ", "sudo -E ", "sudo "]
        .iter()
        .find_map(|other| typed.strip_prefix(other))
        .unwrap_or(typed);
    places.iter().fold(command.to_owned(), |command, (place, own)| command.replace(place, own))
}

/// Ensures that a shard has a replica on `node1`, because the guide moves it from there to `node4` in the same site.
async fn move_replica_to_node1(cluster: &Cluster, shard: &str) {
    let voters = || {
        let status = cluster.run("alice", 0, &["cluster", "status", "--output", "json"]);
        let status: GetClusterStatusResponse = hansard_proto::json::decode(&status).unwrap();
        status.shards.into_iter().find(|one| one.name == shard).unwrap().voters
    };
    let [first, last] = [0, 3].map(|node| cluster.ready.nodes[node].id);
    if voters().contains(&last) {
        cluster.run("alice", 0, &["cluster", "move", shard, "node4", "node1"]);
        eventually("the replica has moved", || voters().contains(&first) && !voters().contains(&last)).await;
    }
}

/// Runs a page's `sh` blocks in one shell, as a reader would paste them, and returns the output of the last command.
/// The test's own cluster takes the place of the `make` commands.
fn paste(page: &str) -> String {
    let page = std::fs::read_to_string(repository_root().join(page)).unwrap();
    let blocks = page.split("```sh\n").skip(1).map(|rest| rest.split_once("```").unwrap().0);
    let lines: Vec<&str> = blocks.flat_map(str::lines).filter(|line| !line.starts_with("make ")).collect();
    let script = format!("{} >last-output", lines.join("\n"));

    let cluster = Cluster::start(&[]);
    cluster.wait_applied();
    let data = cluster.data();
    let checkout = data.parent().unwrap();
    std::fs::create_dir_all(checkout.join("target/release")).unwrap();
    symlink(binary(), checkout.join("target/release/hansard")).unwrap();
    let mut shell = Command::new("sh");
    shell.args(["-exc", &script]).current_dir(checkout).env_clear().env("PATH", "/usr/bin:/bin");
    let output = shell.output().unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    std::fs::read_to_string(checkout.join("last-output")).unwrap()
}

// Promise manual-works.
#[test]
fn readme_quick_start_delivers_a_message() {
    let history = paste("README.md");
    assert!(history.contains("hello, Denver"), "{history}");
}

// Promise manual-works.
#[test]
fn first_tutorial_keeps_each_message_once_and_in_order() {
    let history = paste("docs/start/tutorial.md");
    let sent = ["hello, Denver", "sent while node2 is down"];
    let shown: Vec<_> = history.lines().filter_map(|line| sent.into_iter().find(|&text| line.contains(text))).collect();
    assert_eq!(shown, sent, "{history}");
}

// Promise manual-works.
#[tokio::test]
async fn every_command_of_the_operations_manual_works() {
    let mut cluster = Cluster::start(&["--nodes", "4", "--routers", "1"]);
    let dir = tempfile::tempdir().unwrap();
    let place = |name: &str| dir.path().join(name);
    symlink(repository_root().join("deploy"), place("deploy")).unwrap();
    std::fs::copy(cluster.data().join("dev/jwks.json"), place("jwks.json")).unwrap();
    std::fs::copy(cluster.data().join("logs/node1.log"), place("node.log")).unwrap();
    std::fs::copy(cluster.data().join("dev/worker.toml"), place("worker.toml")).unwrap();
    std::fs::write(place("node.toml"), "name = \"node1\"\ndata = \"new\"\n").unwrap();
    symlink(cluster.data(), place("old")).unwrap();
    std::fs::create_dir_all(place("hansard/files")).unwrap();
    std::fs::create_dir_all(place("backup")).unwrap();
    let folder = format!("{}/", dir.path().display());
    let data = cluster.ready.nodes[0].data.display().to_string();
    let left = place("left-node1").display().to_string();
    let places = [
        ("/var/lib/hansard/node", data),
        ("/var/lib/hansard/left-node1", left),
        ("/etc/hansard/", folder.clone()),
        ("/usr/share/hansard/", "deploy/k8s/".to_owned()),
        ("/srv/", folder),
    ];
    let programs = Path::new(binary()).parent().unwrap().display();
    let path = format!("{programs}:{}", std::env::var("PATH").unwrap());
    let commands = OPERATIONS_PAGES.iter().flat_map(|page| {
        let found = commands(&std::fs::read_to_string(repository_root().join("docs/operate").join(page)).unwrap());
        assert!(!found.is_empty(), "{page} has no commands");
        found
    });
    // The user that a guide suspends must exist.
    cluster.run("ann@example.com", 0, &["room", "list"]);
    for typed in commands {
        if let Some(words) = typed.strip_prefix("hansard cluster move ") {
            move_replica_to_node1(&cluster, words.split(' ').next().unwrap()).await;
        }
        // Two guides create the certificates, and each starts without any.
        if typed.contains("make-secrets.sh ") && place("certificates").exists() {
            std::fs::remove_dir_all(place("certificates")).unwrap();
        }
        // The tests have no systemd, and the node to stop belongs to this cluster.
        if typed.starts_with("sudo systemctl stop ") {
            cluster.stop();
            continue;
        }
        // The command reports the missing nodes, and exits with status 3 because no data loss was accepted.
        let recovers = typed.contains("hansard recover ");
        if recovers {
            cluster.stop();
        }
        let mut shell = Command::new("sh");
        shell.args(["-c", &adapt_command(&typed, &places)]).current_dir(dir.path()).env("PATH", &path);
        // A server's settings must not include the client's router and token variables.
        if !typed.contains("--check-config") {
            shell.env("HANSARD_ROUTER", &cluster.ready.routers[0].grpc).env("HANSARD_TOKEN", cluster.token("alice"));
        }
        let output = shell.output().unwrap();
        let wanted = if recovers { 3 } else { 0 };
        assert_eq!(output.status.code(), Some(wanted), "{typed}: {}", String::from_utf8_lossy(&output.stderr));
    }
}
