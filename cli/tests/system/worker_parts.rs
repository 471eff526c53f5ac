//! Workers that run in parts, in a cluster that grows.

use std::process::{Child, Command, Stdio};
use std::sync::Arc;
use std::time::Duration;

use hansard_proto::cluster::v1::ListReplicasRequest;
use hansard_proto::cluster::v1::record_service_client::RecordServiceClient;
use hansard_proto::rpc::Status;
use hansard_proto::v1::{SearchMessagesRequest, SearchMessagesResponse, Visibility};
use hansard_runtime::net::{Role, TcpTransport, Tls, TlsPaths, channel};

use crate::harness::{Cluster, Over, Person, TEST_TIMEOUT, eventually, hansard, metric};

/// One part of a worker, which is killed when it is dropped.
pub struct RunningPart(Child);

impl RunningPart {
    pub fn start(cluster: &Cluster, kind: &str, part: &str, flags: &[&str]) -> Self {
        Self(worker(cluster, kind).args(["--part", part]).args(flags).stdout(Stdio::null()).spawn().unwrap())
    }
}

impl Drop for RunningPart {
    fn drop(&mut self) {
        // The process may already have exited, in which case the test has reported it.
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

fn worker(cluster: &Cluster, name: &str) -> Command {
    let mut command = hansard();
    command.args(["worker", name, "--config"]).arg(cluster.data().join("dev/worker.toml"));
    command
}

/// Lists the shards as a worker of release 0.3 does, and returns the refusal.
async fn refusal_of_older_worker(cluster: &Cluster) -> tonic::Status {
    let file = |name: &str| cluster.data().join("dev").join(name);
    let tls = Tls::load(&TlsPaths::mutual(file("worker.pem"), file("worker.key"), file("ca.pem"))).unwrap();
    let channel = channel(Arc::new(TcpTransport), &cluster.ready.nodes[0].rpc, Some(tls), Role::Node).unwrap();
    RecordServiceClient::new(channel).list_replicas(ListReplicasRequest::default()).await.unwrap_err()
}

/// Returns the texts on all pages of a search, and whether any page was incomplete.
async fn search(person: &mut Person) -> Result<(Vec<String>, bool), Status> {
    let (mut texts, mut is_incomplete, mut page_token) = (Vec::new(), false, String::new());
    loop {
        let request = SearchMessagesRequest { text: "fox".to_owned(), page_size: 2, page_token, ..Default::default() };
        let page: SearchMessagesResponse = person.call("SearchService/SearchMessages", &request).await?;
        texts.extend(page.hits.into_iter().map(|hit| hit.event.expect("a message").text));
        (is_incomplete, page_token) = (is_incomplete || page.incomplete, page.next_page_token);
        if page_token.is_empty() {
            return Ok((texts, is_incomplete));
        }
    }
}

/// Searches until the result is the messages with these numbers, and returns whether it is incomplete.
async fn wait_for_hits(person: &mut Person, numbers: &[u32]) -> bool {
    let deadline = tokio::time::Instant::now() + TEST_TIMEOUT;
    let expected: Vec<String> = numbers.iter().map(|number| format!("fox {number}")).collect();
    loop {
        match search(person).await {
            Ok((texts, is_incomplete)) if texts == expected => return is_incomplete,
            found => assert!(tokio::time::Instant::now() < deadline, "expected {expected:?}, found {found:?}"),
        }
        tokio::time::sleep(Duration::from_millis(50)).await;
    }
}

// Promise search-is-safe: The parts of an index answer as one, also for a shard that is added while they run. A missing
// part never looks like a complete result.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn search_parts_merge_follow_an_added_shard_and_report_a_missing_part() {
    let cluster = Cluster::start(&["--nodes", "1", "--routers", "1", "--shards", "1", "--no-search", "--no-files"]);
    let (node, folder) = (&cluster.ready.nodes[0].metrics, tempfile::tempdir().unwrap());
    let cursors = || String::from_utf8(worker(&cluster, "cursors").output().unwrap().stdout).unwrap();
    let start = |index: &str, part| {
        RunningPart::start(&cluster, "search", part, &["--folder", folder.path().join(index).to_str().unwrap()])
    };
    let (first, second) = (start("first", "0/2"), start("second", "1/2"));
    let mut alice = Person::connect(&cluster, Over::Grpc, 0, "alice").await;
    let old_room = alice.create_room("old", Visibility::Private).await.id;
    alice.say(&old_room, "fox 1").await;
    assert!(!wait_for_hits(&mut alice, &[1]).await);
    eventually("the second part has listed the shards", || cursors().contains("search#1/2")).await;

    // The added shard has the ordinal 1, so it belongs to the second part.
    let added = cluster.add_shards("alice", 1, &[]);
    cluster.fill_only("alice", &added);
    let refusal = refusal_of_older_worker(&cluster).await;
    assert!(refusal.code() == tonic::Code::FailedPrecondition && refusal.message().contains("upgrade"), "{refusal}");
    let new_room = alice.create_room("new", Visibility::Private).await.id;
    for (number, room) in (2..).zip([&new_room, &new_room, &new_room, &old_room, &new_room, &old_room]) {
        alice.say(room, &format!("fox {number}")).await;
    }
    assert!(!wait_for_hits(&mut alice, &[7, 6, 5, 4, 3, 2, 1]).await);

    drop(second);
    assert!(wait_for_hits(&mut alice, &[7, 5, 1]).await, "the result must be marked as incomplete");
    assert_eq!(metric(node, "hansard_node_search_uncovered_shards"), 1);

    // One worker replaces both parts, and deletes their cursors.
    drop(first);
    let _only = start("first", "0/1");
    assert!(!wait_for_hits(&mut alice, &[7, 6, 5, 4, 3, 2, 1]).await);
    eventually("only the new worker has cursors", || {
        let cursors = cursors();
        cursors.matches("search ").count() == 3 && !cursors.contains("search#")
    })
    .await;
    assert_eq!(metric(node, "hansard_node_search_uncovered_shards"), 0);
}

#[test]
fn invalid_part_is_refused_with_the_expected_form() {
    for args in [&["search", "--folder", "unused"][..], &["scan"], &["push"], &["digest"]] {
        let by_flag = hansard().arg("worker").args(args).args(["--part", "2/2"]).output().unwrap();
        let by_variable = hansard().arg("worker").args(args).env("HANSARD_PART", "2/2").output().unwrap();
        for output in [by_flag, by_variable] {
            let error = String::from_utf8(output.stderr).unwrap();
            assert!(!output.status.success() && error.contains(r#"invalid part "2/2": expected i/n"#), "{error}");
        }
    }
}
