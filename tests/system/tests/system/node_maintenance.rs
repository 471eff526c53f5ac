//! Nodes are replaced, removed and restarted while users send messages.

use std::io::{BufRead, BufReader};
use std::process::Stdio;
use std::time::Duration;

use hansard_patience::within;
use serde_json::Value;

use crate::failover::{json, run};
use crate::harness::{Cluster, eventually};
use crate::traffic::Traffic;

fn start(nodes: &str, setting: &str) -> Cluster {
    let small = ["--routers", "1", "--shards", "2", "--no-search", "--no-files", "--no-push", "--no-webhooks"];
    Cluster::start(&[&small[..], &["--nodes", nodes, "--node-setting", setting]].concat())
}

fn log(cluster: &Cluster, name: &str) -> String {
    std::fs::read_to_string(cluster.data().join(format!("logs/{name}.log"))).unwrap()
}

fn is_running(pid: u32) -> bool {
    std::path::Path::new(&format!("/proc/{pid}")).exists()
}

/// Returns the ids of the nodes in a state, such as `ACTIVE`.
fn nodes_in(cluster: &Cluster, state: &str) -> Vec<Value> {
    let status = json(cluster, "alice", 0, "cluster status");
    let nodes = status["nodes"].as_array().unwrap().iter();
    nodes.filter(|node| node["state"] == format!("NODE_STATE_{state}")).map(|node| node["id"].clone()).collect()
}

/// Runs a command until it prints `text` to standard error, and then kills it.
fn interrupt_at(cluster: &Cluster, args: &[&str], text: &str) {
    let mut child = cluster.command("alice", 0, args).stderr(Stdio::piped()).spawn().unwrap();
    let mut lines = BufReader::new(child.stderr.take().unwrap()).lines();
    assert!(lines.any(|line| line.unwrap().contains(text)), "{args:?} did not print {text:?}");
    child.kill().unwrap();
    child.wait().unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn replace_can_be_interrupted_and_repeated() {
    let cluster = &start("3", "replace_after = 'off'");
    let traffic = Traffic::start(cluster, 1).await;
    traffic.wait_for_more(5).await;
    let old = cluster.ready.nodes[2].id.to_string();
    cluster.dev(&["kill", "node3"]);
    interrupt_at(cluster, &["cluster", "replace", "node3"], "waiting for a standby node named node3");
    cluster.dev(&["restart", "node3", "--rejoin", &old]);

    let dry_run = run(cluster, "alice", 0, "cluster replace node3 --dry-run");
    assert!(dry_run.contains("after: the cluster survives the loss of any one node or site"), "{dry_run}");
    let standby = nodes_in(cluster, "STANDBY");
    assert_eq!(standby.len(), 1, "a dry run changes nothing");
    // This is the state after an interruption between the command's two requests.
    run(cluster, "alice", 0, &format!("cluster join {}", standby[0].as_str().unwrap()));
    let replaced = json(cluster, "alice", 0, "cluster replace node3");
    assert_eq!((replaced["old"].as_str(), &replaced["new"]), (Some(&*old), &standby[0]));
    let repeated = run(cluster, "alice", 0, "cluster replace node3");
    assert!(repeated.contains("has already replaced") && repeated.contains("of any one node or site"), "{repeated}");
    assert_eq!(nodes_in(cluster, "ACTIVE").len(), 3);

    cluster.dev(&["kill", "node2"]);
    traffic.wait_for_more(5).await;
    traffic.finish().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn decommission_of_several_nodes_is_judged_by_the_final_layout() {
    let cluster = &start("5", "replace_after = 'off'");
    let alice = |line: &str| run(cluster, "alice", 0, line);
    // Boston has node1 and node4, and can spare either but not both.
    assert!(!alice("cluster decommission node1 --wait --dry-run").contains("warning"));
    assert!(alice("cluster decommission node1 node4 --dry-run").contains("warning: after this change"));
    let all = ["cluster", "decommission", "node1", "node2", "node3", "node4", "node5"];
    assert_eq!(cluster.try_run("alice", 0, &all).status.code(), Some(3));
    assert_eq!(cluster.try_run("alice", 0, &["cluster", "decommission", "node4", "node9"]).status.code(), Some(6));
    assert_eq!(nodes_in(cluster, "ACTIVE").len(), 5);

    let traffic = Traffic::start(cluster, 1).await;
    traffic.wait_for_more(5).await;
    let done = alice("cluster decommission node4 node5 --wait");
    assert!(!done.contains("warning") && done.contains("of any one node or site"), "{done}");
    assert_eq!((nodes_in(cluster, "ACTIVE").len(), nodes_in(cluster, "DECOMMISSIONING").len()), (3, 0));
    assert_eq!(json(cluster, "alice", 0, "cluster decommission node4 node5 --wait")["finished"], true);
    traffic.finish().await;
}

// Promise heals-itself.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn dead_node_is_replaced_once_a_standby_keeps_the_redundancy() {
    let cluster = &start("3", "replace_after = '2s'");
    let traffic = Traffic::start(cluster, 1).await;
    let old = cluster.ready.nodes[2].id.to_string();
    cluster.dev(&["kill", "node3"]);
    let logged = |text| ["node1", "node2"].iter().any(|name| log(cluster, name).contains(text));
    eventually("the cluster declines to shrink", || logged("start a standby node in bangalore")).await;
    assert_eq!(nodes_in(cluster, "ACTIVE").len(), 3);

    cluster.dev(&["restart", "node3", "--rejoin", &old]);
    let is_replaced = || {
        let status = run(cluster, "alice", 0, "cluster status");
        status.contains("of any one node or site") && !status.contains("decommissioning")
    };
    eventually("the standby has replaced the node", is_replaced).await;
    assert!(!nodes_in(cluster, "ACTIVE").contains(&old.into()));
    traffic.finish().await;
}

// Promise drains-take-turns.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn nodes_that_are_stopped_together_take_turns() {
    let cluster = &start("3", "shutdown_wait = '10m'");
    let traffic = Traffic::start(cluster, 2).await;
    traffic.wait_for_more(5).await;
    let mut stopping = Vec::from_iter((1..).zip(&cluster.ready.nodes).map(|(n, node)| (format!("node{n}"), node.pid)));
    stopping.iter().for_each(|(_, pid)| cluster.signal(*pid, "TERM"));
    while !stopping.is_empty() {
        eventually("a node has stopped", || stopping.iter().any(|(_, pid)| !is_running(*pid))).await;
        traffic.wait_for_more(10).await;
        let stopped: Vec<_> = stopping.extract_if(.., |(_, pid)| !is_running(*pid)).collect();
        assert_eq!(stopped.len(), 1, "{stopped:?}");
        cluster.restart_child(&stopped[0].0);
    }
    let stall = traffic.finish().await.stall;
    assert!(stall <= within(Duration::from_secs(3)), "a message took {stall:?}");

    // Without restarts, the second node would wait for ten minutes.
    let pids = cluster.dev(&["status", "--output", "json"]);
    let pid_of = |line: &str| serde_json::from_str::<Value>(line).unwrap()["pid"].as_u64().unwrap() as u32;
    let pids: Vec<u32> = pids.lines().map(pid_of).collect();
    let known = log(cluster, "node2").len();
    cluster.dev(&["kill", "node1"]);
    cluster.signal(pids[1], "TERM");
    eventually("the wait is logged", || log(cluster, "node2")[known..].contains("node1 is unreachable")).await;
    cluster.signal(pids[1], "TERM");
    eventually("the second signal has stopped the node", || !is_running(pids[1])).await;
}
