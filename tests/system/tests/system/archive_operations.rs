//! The operator's view of archived history: the status, the forecast, and the verification of a data directory.

use std::fs;

use futures_util::{StreamExt, stream};
use hansard_client::v1::Visibility;
use serde_json::Value;

use crate::{
    backup::run,
    harness::{Cluster, eventually, hansard, metric},
    traffic::client,
};

const TWO_NODES: [&str; 8] = ["--nodes", "2", "--routers", "1", "--shards", "1", "--no-push", "--no-webhooks"];

fn report(cluster: &Cluster, user: &str, command: &str) -> Value {
    serde_json::from_str(&cluster.run(user, 0, &["cluster", command, "--output", "json"])).unwrap()
}

/// Returns the number of nodes that the status reports as unable to read the archive.
fn failing_nodes(cluster: &Cluster) -> usize {
    cluster.run("alice", 0, &["cluster", "status"]).matches("ARCHIVE UNREADABLE on node").count()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn status_forecast_and_offline_verification_cover_the_archive() {
    let mut cluster = Cluster::start(&TWO_NODES);
    let bob = client(&cluster, "bob").await;
    let room = bob.create_room("pantry", "", Visibility::Public).await.expect("a room").id;
    let sends = stream::iter(0..300).map(|number| bob.send(&room, format!("marmalade {number}"))).buffered(8);
    sends.for_each(async |sent| assert!(sent.is_ok(), "{sent:?}")).await;
    assert!(!cluster.run("alice", 0, &["cluster", "status"]).contains("archived history"));

    cluster.restart_with(&[&TWO_NODES[..], &["--archive", "0s"]].concat());
    let archive = |user| report(&cluster, user, "status")["shards"][1]["archive"].clone();
    let number = |value: &Value| value.as_str().map_or(0, |text| text.parse::<u64>().unwrap());
    eventually("the status shows the archive", || number(&archive("alice")["entries"]) > 200).await;
    assert!(number(&archive("alice")["storedBytes"]) > 200 * 32 && archive("bob").is_null());
    assert_eq!(failing_nodes(&cluster), 0);
    cluster.stop();

    let (data, node) = (cluster.data(), cluster.ready.nodes[0].data.clone());
    let stores = ["history", "history-mirror"].map(|name| data.join(name));
    let verify = |flags: &[&str]| run(hansard().args(["audit", "verify"]).arg(&node).args(flags));
    let with_store = ["--history-stores", stores[0].to_str().unwrap()];
    let verified = verify(&with_store).expect("the directory is valid");
    assert!(verified.contains("entries, root"), "{verified}");
    let (status, error) = verify(&[]).unwrap_err();
    assert!(status == 2 && error.contains("with --history-stores"), "{status}: {error}");
    stores.iter().for_each(|store| fs::rename(store.join("history"), store.join("away")).unwrap());
    let (_, error) = verify(&with_store).unwrap_err();
    assert!(error.contains("cannot verify the archived history") && error.contains("does not exist"), "{error}");

    cluster.restart_with(&TWO_NODES);
    eventually("both nodes report the outage", || failing_nodes(&cluster) == 2).await;
    assert_eq!(metric(&cluster.ready.nodes[0].metrics, "hansard_node_archive_unreadable"), 1);
    let forecast = report(&cluster, "alice", "forecast");
    let growth = |name: &str| {
        let part = forecast["parts"].as_array().unwrap().iter().find(|part| part["name"] == name);
        part.unwrap_or_else(|| panic!("no {name} in {forecast}"))["yearBytes"].as_f64().unwrap()
    };
    assert!(growth("archive") > 10.0 * forecast["shards"][1]["yearBytes"].as_f64().unwrap(), "{forecast}");
    fs::rename(stores[1].join("away"), stores[1].join("history")).unwrap();
    eventually("the nodes report the recovery", || failing_nodes(&cluster) == 0).await;
}
