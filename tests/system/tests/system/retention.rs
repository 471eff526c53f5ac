//! Retention when a user is deprovisioned, and when the clock jumps.

use std::time::Duration;

use hansard_client::v1::{GapReason, Visibility};
use serde_json::{Value, json};

use crate::{
    audit::run_and_approve,
    harness::{Cluster, eight_days_ago, eventually},
    people::{http, scim_token},
    policy::provision_groups,
    traffic::client,
};

// Promise holds-preserve: A deprovisioned user's messages are kept for the longest retention period that applied to the
// user.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn group_retention_still_applies_to_deprovisioned_users() {
    let cluster = Cluster::start(&["--nodes", "1", "--routers", "1", "--shards", "1"]);
    provision_groups(&cluster, &[("Traders", &["gus"]), ("Clerks", &["fay"])]);
    let (gus, fay) = (client(&cluster, "gus").await, client(&cluster, "fay").await);
    let room = gus.create_room("floor", "", Visibility::Public).await.expect("a room").id;
    fay.join(&room).await.expect("joined");
    gus.send(&room, "sold").await.expect("sent");
    let last = fay.send(&room, "lunch").await.expect("sent");

    let directory = scim_token(&cluster);
    let call = |method: &str, path: &str, body: Value| {
        let (status, response) = http(&cluster, method, &format!("/scim/v2/{path}"), &directory, &body);
        assert_eq!(status, 200, "{response}");
        response
    };
    let id = |found: &Value| found["Resources"][0]["id"].as_str().expect("an id").to_owned();
    let traders = id(&call("GET", "Groups?filter=displayName%20eq%20%22Traders%22", Value::Null));
    let left = id(&call("GET", "Users?filter=externalId%20eq%20%22gus%22", Value::Null));
    run_and_approve(&cluster, &["audit", "retention", "set", "1h", "--group", &traders]);
    let patch = |path: String, operation: Value| call("PATCH", &path, json!({"Operations": [operation]}));
    patch(format!("Users/{left}"), json!({"op": "replace", "path": "active", "value": false}));
    patch(format!("Groups/{traders}"), json!({"op": "replace", "path": "members", "value": []}));
    run_and_approve(&cluster, &["audit", "retention", "set", "1s"]);

    let deadline = tokio::time::Instant::now() + Duration::from_secs(60);
    let page = loop {
        let page = fay.history(&room, 0, 0, 10).await.expect("a page");
        if page.gaps.iter().any(|gap| gap.reason() == GapReason::Retention && gap.from_seq == last.seq) {
            break page;
        }
        assert!(tokio::time::Instant::now() < deadline, "{page:?}");
        tokio::time::sleep(Duration::from_millis(100)).await;
    };
    assert!(page.events.iter().any(|event| event.text == "sold"), "{page:?}");
}

// Promise holds-preserve: Nothing expires because of one node's clock, or because of a clock jump that the cluster does
// not trust yet.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn clock_jump_expires_nothing_until_operators_trust_it() {
    let args = ["--nodes", "1", "--routers", "1", "--shards", "1", "--no-search"];
    let mut cluster = Cluster::start_with_command(eight_days_ago(), &args);
    let [due, _] = ["due", "kept"].map(|room| {
        let id = cluster.run("alice", 0, &["room", "create", room]);
        cluster.run("alice", 0, &["send", room, "said before"]);
        id
    });
    cluster.restart();
    let is_untrusted = || cluster.run("alice", 0, &["cluster", "status"]).contains("CLOCKS NOT TRUSTED");
    let has_message = |room| cluster.run("alice", 0, &["history", room]).contains("said before");
    eventually("the status reports the clock jump", is_untrusted).await;
    cluster.run("alice", 0, &["send", "kept", "its date proves nothing"]);
    run_and_approve(&cluster, &["audit", "retention", "set", "2d"]);
    run_and_approve(&cluster, &["audit", "retention", "set", "1s", "--room", due.trim()]);
    eventually("messages due by the trusted time expire", || !has_message("due")).await;
    assert!(has_message("kept") && is_untrusted());

    run_and_approve(&cluster, &["operator", "believe-clocks"]);
    eventually("messages due by the new time expire", || !has_message("kept") && !is_untrusted()).await;
}
