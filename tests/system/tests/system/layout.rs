//! Operators preview, change and undo layouts, and acks follow the sites of the replicas.

use std::process::Command;

use hansard_client::RequestId;
use hansard_client::v1::{CreateRoomRequest, CreateRoomResponse};

use crate::failover::{approve_open_request, connect, json, printed, run, until_status_shows};
use crate::harness::{BOSTON, Browser, Cluster, DENVER, eventually};

/// Runs a command at a terminal, where the user types `input`.
fn exit_code_at_a_terminal(command: &Command, input: &str) -> Option<i32> {
    let script = "import os, subprocess, sys; keys, tty = os.openpty(); os.write(keys, sys.argv[1].encode()); \
                  sys.exit(subprocess.call(sys.argv[2:], stdin=tty, stderr=tty))";
    let mut python = Command::new("python3");
    python.args(["-c", script, input]).arg(command.get_program()).args(command.get_args());
    python.envs(command.get_envs().filter_map(|(name, value)| Some((name, value?))));
    python.output().unwrap().status.code()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn decommission_that_reduces_redundancy_warns_and_is_reported() {
    let cluster = &Cluster::start(&["--shards", "2", "--no-search", "--no-files", "--no-push"]);
    let alice = |line: &str| run(cluster, "alice", 0, line);
    let warning = "warning: after this change, losing one node can stop shards meta, 0, 1";
    assert!(alice("cluster decommission node3 --dry-run").contains(warning));
    let decommission = cluster.command("alice", 0, &["cluster", "decommission", "node3"]);
    assert_eq!(exit_code_at_a_terminal(&decommission, "n\n"), Some(1));
    assert!(!alice("cluster status").contains("decommission"), "a dry run or a declined command changes nothing");
    eventually("the cluster is redundant", || alice("cluster status").contains("of any one node or site")).await;
    assert_eq!(cluster.try_run("alice", 0, &["cluster", "upgrade", "--dry-run"]).status.code(), Some(2));
    assert!(alice("cluster decommission node3").contains(warning));
    eventually("the status reports it", || alice("cluster status").contains("REDUNDANCY in shards meta, 0, 1")).await;
    assert!(alice("cluster decommission node2 --dry-run").contains("losing one node can destroy the data"));
    let decommission = cluster.command("alice", 0, &["cluster", "decommission", "node2"]);
    assert_eq!(exit_code_at_a_terminal(&decommission, "y\n"), Some(0));
}

// Promise acks-survive-office-loss.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn confined_shard_without_a_home_gives_final_acks_only_from_two_sites() {
    let cluster = &Cluster::start(&["--offices", "--no-search", "--no-files", "--no-push"]);
    let operator = |line: &str| run(cluster, "operator1", BOSTON, line);
    let approved = |line: &str| (operator(line), approve_open_request(cluster));
    let status = || json(cluster, "operator1", BOSTON, "cluster status");
    // The home puts two voters in Denver, where they stay without it.
    assert!(operator("cluster shards add 1 --confined denver,bangalore --office denver").contains("can stop shard 4"));
    approved("cluster shards set 4 --spread");
    eventually("it has a second off-site replica", || status()["shards"][5]["observers"][0].is_string()).await;
    let bob = connect(cluster, "bob", DENVER).await;
    let create = async || {
        let request = CreateRoomRequest {
            request_id: RequestId::fresh().to_string(),
            name: "inside".into(),
            ..Default::default()
        };
        bob.call::<_, CreateRoomResponse>("hansard.v1.RoomService/CreateRoom", &request, Some(&request.request_id))
            .await
            .unwrap()
    };
    let room = create().await.room.unwrap();
    assert_eq!(room.confined, ["bangalore", "denver"]);

    cluster.dev(&["partition", "bangalore", "--quiet"]);
    assert!(bob.is_provisional(&bob.send(&room.id, "only in Denver").await.unwrap()));
    assert!(create().await.provisional);
    let bearer = format!("authorization: Bearer {}", cluster.token("bob"));
    let url = format!("{}/api/chat.postMessage", cluster.ready.routers[DENVER].url);
    let posted = Browser::new().request(&["-H", &bearer, "-d", &format!("channel={}&text=alert", room.id), &url]);
    assert_eq!(posted.header("hansard-provisional"), ["true"], "{}", posted.body);
    // An erasure has no field for the mark, so it shows that the dispatcher marks any change.
    let erased = operator(&format!("audit erase {} 2 --ground test", room.id));
    assert!(erased.contains("this change is provisional"), "{erased}");
    until_status_shows(cluster, BOSTON, "UNREACHABLE").await;
    assert!(operator("cluster shards add 1 --confined boston,bangalore --no-wait").contains("cannot open yet"));
    operator("cluster shards cancel");
    run(cluster, "erin", BOSTON, "room create unblocked");
    let refused = cluster.try_run("operator1", BOSTON, &["cluster", "office", "remove", "bangalore"]);
    assert!(printed(&refused).contains("OFFICE_IN_USE"), "{refused:?}");

    cluster.dev(&["join", "bangalore"]);
    tokio::time::timeout(crate::harness::TEST_TIMEOUT, bob.settled()).await.expect("the ack becomes final").unwrap();

    approved("cluster shards set 0 --spread");
    let request = json(cluster, "operator1", BOSTON, "cluster shards set 0 --office denver");
    let (id, listed) = (request["id"].as_str().unwrap(), run(cluster, "operator2", BOSTON, "operator acts"));
    assert!(listed.contains(&format!("request {id}: after this change, losing the site denver can stop")), "{listed}");
}
