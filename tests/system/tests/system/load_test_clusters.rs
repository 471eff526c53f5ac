//! A cluster is bootstrapped either for load tests or for normal use, and this never changes.

use hansard_proto::status::{from_tonic, reason_of};
use hansard_proto::v1::{OpenTrunkRequest, trunk_service_client::TrunkServiceClient};
use serde_json::Value;
use tonic::transport::Endpoint;

use crate::harness::{Cluster, hansard};

const SMALL: [&str; 8] = ["--nodes", "1", "--routers", "1", "--shards", "1", "--no-search", "--no-files"];

fn ready_file(cluster: &Cluster) -> Value {
    serde_json::from_slice(&std::fs::read(cluster.data().with_file_name("ready.json")).unwrap()).unwrap()
}

/// Returns whether the cluster status, as a non-operator sees it, marks a load-test cluster.
fn is_for_load_tests(cluster: &Cluster) -> bool {
    let status: Value =
        serde_json::from_str(&cluster.run("bob", 0, &["cluster", "status", "--output", "json"])).unwrap();
    let is_marked = status["forLoadTests"] == true;
    assert_eq!(cluster.run("bob", 0, &["cluster", "status"]).contains("LOAD-TEST CLUSTER"), is_marked);
    is_marked
}

/// Returns the reason why this token cannot open a trunk, or `None` if it can.
async fn trunk_refusal(cluster: &Cluster, token: &str) -> Option<String> {
    let channel = Endpoint::from_shared(cluster.ready.routers[0].grpc.clone()).unwrap().connect().await.unwrap();
    let mut request = tonic::Request::new(tokio_stream::pending::<OpenTrunkRequest>());
    request.metadata_mut().insert("authorization", format!("Bearer {}", token.trim()).parse().unwrap());
    let refused = TrunkServiceClient::new(channel).open_trunk(request).await.err()?;
    Some(reason_of(&from_tonic(&refused)).unwrap_or_else(|| panic!("{refused}")))
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn load_test_flag_is_permanent_and_trunks_need_a_trunk_token() {
    let mut cluster = Cluster::start(&[&SMALL[..], &["--for-load-tests"]].concat());
    assert!(is_for_load_tests(&cluster));

    let ready = ready_file(&cluster);
    let text = |key: &str| ready[key].as_str().unwrap();
    let (key, issuer, audience) = (text("issuer_key"), text("issuer"), text("audience"));
    let person = cluster.issue(&["--subject", "ann", "--key", key, "--issuer", issuer, "--audience", audience]);
    assert_eq!(trunk_refusal(&cluster, text("trunk_token")).await, None);
    let self_claimed = cluster.issue_changed("bob", |claims| claims["scope"] = "openid trunk".into());
    for token in [person, self_claimed, cluster.token("alice")] {
        assert_eq!(trunk_refusal(&cluster, &token).await.as_deref(), Some("SCOPE_MISSING"));
    }

    let create = ["token", "create", "load", "--scope", "trunk"];
    let refused = cluster.try_run("bob", 0, &create);
    assert!(String::from_utf8_lossy(&refused.stderr).contains("NOT_OPERATOR"), "{refused:?}");
    let made = cluster.run("alice", 0, &create);
    assert_eq!(trunk_refusal(&cluster, &made).await, None);

    cluster.restart_with(&SMALL);
    assert!(is_for_load_tests(&cluster), "without the flag, too");
    assert_eq!(ready_file(&cluster)["for_load_tests"], true);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn normal_cluster_cannot_become_a_load_test_cluster() {
    let mut cluster = Cluster::start(&SMALL);
    assert!(!is_for_load_tests(&cluster));
    let ready = ready_file(&cluster);
    assert!(ready["for_load_tests"] == false && ready.get("trunk_token").is_none(), "{ready}");
    let token = cluster.issue(&["--subject", "alice", "--role", "operator", "--scope", "trunk"]);
    assert_eq!(trunk_refusal(&cluster, &token).await.as_deref(), Some("NOT_FOR_LOAD_TESTS"));
    cluster.stop();

    let refused = hansard().args(["dev", "--for-load-tests"]).args(SMALL).arg("--data").arg(cluster.data()).output();
    let refused = refused.unwrap();
    assert!(!refused.status.success());
    assert!(String::from_utf8_lossy(&refused.stderr).contains("was not created for load tests"), "{refused:?}");
}
