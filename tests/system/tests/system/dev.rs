//! `hansard dev`, which starts a local cluster with one command.

use crate::harness::{Cluster, get, hansard, metric};

// Promise acked-is-durable.
#[test]
fn cluster_stops_on_interrupt_and_restarts_with_its_data() {
    let mut cluster = Cluster::start(&["--nodes", "3", "--routers", "2"]);
    let room = cluster.run("alice", 0, &["room", "create", "kept", "--output", "json"]);
    let room: serde_json::Value = serde_json::from_str(room.trim()).unwrap();
    let room = room["id"].as_str().unwrap().to_owned();
    for n in 0..20 {
        cluster.run("alice", n % 2, &["send", &room, &format!("message {n}")]);
    }
    let before = cluster.run("alice", 0, &["history", &room, "--output", "json"]);
    let status = cluster.stop().unwrap();
    assert!(status.success(), "{status}");
    for process in cluster.ready.nodes.iter().map(|n| n.pid).chain(cluster.ready.routers.iter().map(|r| r.pid)) {
        assert!(!std::path::Path::new(&format!("/proc/{process}")).exists(), "{process} was left behind");
    }
    cluster.restart();
    assert_eq!(cluster.run("alice", 1, &["history", &room, "--output", "json"]), before);
    cluster.run("alice", 1, &["send", &room, "and on"]);
}

#[test]
fn dev_leaves_a_killed_node_down_until_it_is_restarted() {
    let cluster = Cluster::start(&["--nodes", "3", "--routers", "2"]);
    let victim = &cluster.ready.nodes[1];
    cluster.kill(victim.pid);
    let room = cluster.run("alice", 0, &["room", "create", "two of three", "--output", "json"]);
    assert!(room.contains("\"id\""));
    let status = hansard().args(["dev", "status", "--data"]).arg(cluster.data()).output().unwrap();
    let printed = String::from_utf8_lossy(&status.stdout).into_owned();
    assert!(printed.contains("node2") && printed.contains("down"), "{printed}");
    cluster.restart_child("node2");
    let status = hansard().args(["dev", "status", "--data"]).arg(cluster.data()).output().unwrap();
    assert!(!String::from_utf8_lossy(&status.stdout).contains("down"));
}

#[test]
fn dev_wait_returns_only_after_every_running_process_has_caught_up() {
    let cluster = Cluster::start(&["--nodes", "3", "--routers", "2", "--shards", "2"]);
    let router = &cluster.ready.routers[1];
    let revision = || metric(&router.metrics, "hansard_router_directory_revision");
    cluster.wait_applied();
    let before = revision();
    cluster.signal(router.pid, "STOP");
    let revoked = cluster.try_run("alice", 0, &["token", "revoke", "--person", "bob"]);
    let waited = hansard().args(["dev", "wait", "--timeout", "3s", "--data"]).arg(cluster.data()).output().unwrap();
    cluster.signal(router.pid, "CONT");
    assert!(revoked.status.success(), "{revoked:?}");
    assert!(!waited.status.success() && String::from_utf8_lossy(&waited.stderr).contains("router2"), "{waited:?}");
    kill_and_wait(&cluster, "node3");
    cluster.wait_applied();
    assert!(revision() > before);
}

#[test]
fn listen_addresses_reach_a_running_router() {
    // Each test process has its own loopback address, so that the default ports are free.
    let ip = std::net::Ipv4Addr::from(127 << 24 | 1 << 23 | std::process::id()).to_string();
    let cluster = Cluster::start(&["--nodes", "1", "--shards", "1", "--listen", &ip, "--grpc-listen", &ip]);
    let check = |room| {
        assert!(get(&format!("http://{ip}:7501"), "/v1/sign-in").unwrap().contains("carol"));
        let mut create = cluster.command("alice", 0, &["room", "create", room]);
        let created = create.env("HANSARD_ROUTER", format!("http://{ip}:7500")).output().unwrap();
        assert!(created.status.success(), "{created:?}");
    };
    check("first");
    kill_and_wait(&cluster, "router1");
    check("second");

    let other = tempfile::tempdir().unwrap();
    let refused = hansard().args(["dev", "--listen", &ip, "--data"]).arg(other.path()).output().unwrap();
    let error = String::from_utf8_lossy(&refused.stderr);
    assert!(!refused.status.success() && error.contains("another address or port with --listen"), "{error}");
}

#[test]
fn ready_file_lists_correct_sites_and_addresses() {
    let cluster = crate::harness::shared();
    let sites: Vec<&str> = cluster.ready.nodes.iter().map(|node| node.site.as_str()).collect();
    assert_eq!(sites, ["boston", "denver", "bangalore"]);
    let sites: Vec<&str> = cluster.ready.routers.iter().map(|router| router.site.as_str()).collect();
    assert_eq!(sites, ["boston", "denver"]);
    assert!(cluster.ready.ca.is_file());
    for node in &cluster.ready.nodes {
        assert!(node.data.is_dir() && node.id != 0);
        assert!(metric(&node.metrics, "hansard_node_fsyncs_total") > 0);
    }
    for router in &cluster.ready.routers {
        assert!(router.grpc.starts_with("http://127.0.0.1:") && router.ws.starts_with("ws://127.0.0.1:"));
        let port = router.url.strip_prefix("http://localhost:").unwrap();
        assert!(router.ws.contains(&format!(":{port}/")) && get(&router.url, "/v1/sign-in").unwrap().contains("carol"));
        assert!(std::path::Path::new(&format!("/proc/{}", router.pid)).exists());
    }
}

/// Returns the pid of the node or router called `name`, or 0 if it is down.
fn pid(cluster: &Cluster, name: &str) -> u64 {
    let status = hansard().args(["dev", "status", "--output", "json", "--data"]).arg(cluster.data()).output().unwrap();
    let lines = String::from_utf8(status.stdout).unwrap();
    let children = lines.lines().map(|line| serde_json::from_str::<serde_json::Value>(line).unwrap());
    children.filter(|child| child["name"] == name).find_map(|child| child["pid"].as_u64()).unwrap()
}

fn kill_and_wait(cluster: &Cluster, name: &str) {
    cluster.kill(pid(cluster, name).try_into().unwrap());
    while pid(cluster, name) != 0 {
        std::thread::sleep(std::time::Duration::from_millis(20));
    }
}

// Promise stale-nodes-stay-out: A node with a stale copy of its data explains how to rejoin, and rejoining deletes
// nothing.
#[test]
fn node_with_stale_data_starts_only_with_rejoin() {
    let cluster = Cluster::start(&["--nodes", "3", "--routers", "1"]);
    let (id, data) = (cluster.ready.nodes[1].id.to_string(), &cluster.ready.nodes[1].data);
    let older = data.with_file_name("older");
    kill_and_wait(&cluster, "node2");
    assert!(std::process::Command::new("cp").arg("-a").args([data, &older]).status().unwrap().success());
    cluster.restart_child("node2");
    kill_and_wait(&cluster, "node2");
    std::fs::rename(data, data.with_file_name("newest")).unwrap();
    std::fs::rename(&older, data).unwrap();
    let restart = |more: &[&str]| {
        let output = hansard().args(["dev", "restart", "node2", "--data"]).arg(cluster.data()).args(more).output();
        let output = output.unwrap();
        (output.status.success(), String::from_utf8(output.stderr).unwrap())
    };
    let (started, printed) = restart(&[]);
    assert!(!started && printed.contains("older copy") && printed.contains(&format!("--rejoin {id}")), "{printed}");
    let (started, printed) = restart(&["--rejoin", &id]);
    assert!(started, "{printed}");
    assert!(data.join(format!("kept-{id}")).is_dir());
}
