//! A later import finds its channels' rooms, whichever nodes lead the shards, and after a shard has lost data.

use hansard_client::v1::GetClusterStatusResponse;
use serde_json::json;

use super::fixtures::{
    ExportDir, START_S, create_accounts, import, import_json, joined_rooms, listed, request_and_approve, slack_message,
};
use crate::backup::{restore, run, start_from};
use crate::backup_parts::backup;
use crate::harness::{Cluster, eventually};
use crate::lost_shards::two_operators;
use crate::traffic::client;

/// Enough channels for every shard to have claims.
const CHANNELS: usize = 8;

fn status(cluster: &Cluster) -> GetClusterStatusResponse {
    hansard_proto::json::decode(&cluster.run("alice", 0, &["cluster", "status", "--output", "json"])).unwrap()
}

/// Imports channels with one message each. All rooms are in shard 0, and later rooms would be in shard 1.
fn import_into_first_shard(cluster: &Cluster) -> ExportDir {
    let export = ExportDir::slack();
    let channel = |number| {
        export.write_json(&format!("c{number}/2020-09-13.json"), &json!([slack_message("UANN", 1, "hello")]));
        let (id, name) = (format!("C{number}"), format!("c{number}"));
        json!({"id": id, "name": name, "created": START_S, "creator": "UANN", "members": ["UANN"]})
    };
    export.write_json("channels.json", &(0..CHANNELS).map(channel).collect());
    cluster.fill_only("alice", &["0".to_owned()]);
    create_accounts(cluster, &["ann", "bob", "carl"]);
    assert_eq!(import(cluster, &[&export.path()])["messages"]["added"], CHANNELS);
    cluster.set_weight("alice", "1", 1);
    cluster.fill_only("alice", &["1".to_owned()]);
    export
}

/// Imports the export again with a later message, and returns the warnings.
async fn import_again(cluster: &Cluster, export: &ExportDir) -> String {
    export.write_json("c0/2020-09-14.json", &json!([slack_message("UANN", 86_400, "later")]));
    assert_eq!(import_json(cluster, &["check", &export.path()])["existingNames"], json!([]));
    request_and_approve(cluster, &[&export.path()]);
    let output = cluster.try_run("alice", 0, &["import", &export.path(), "--output", "json"]);
    assert!(output.status.success(), "{output:?}");
    let report: serde_json::Value = serde_json::from_slice(&output.stdout).unwrap();
    assert_eq!(report["messages"]["added"], 1, "{report}");
    assert_eq!(joined_rooms(&client(cluster, "ann").await).await.len(), CHANNELS);
    String::from_utf8(output.stderr).unwrap()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn later_import_finishes_if_another_node_leads_meta() {
    let cluster = Cluster::start(&["--nodes", "3", "--routers", "1", "--shards", "2", "--no-search"]);
    let export = import_into_first_shard(&cluster);
    eventually("meta and shard 0 have different leaders", || {
        let shards = status(&cluster).shards;
        shards[0].leader != shards[1].leader
    })
    .await;
    import_again(&cluster, &export).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn restore_without_a_shard_does_not_duplicate_the_rooms_of_another() {
    let flags = ["--nodes", "1", "--routers", "1", "--no-search"];
    let (cluster, store) = (Cluster::start(&[&flags[..], &["--shards", "2"]].concat()), tempfile::tempdir().unwrap());
    let export = import_into_first_shard(&cluster);
    let settings = cluster.data().join("dev/worker.toml");
    run(backup(&["create", "--part", "0/2"], &[store.path()]).arg("--config").arg(settings)).expect("a backup");
    drop(cluster);
    let cluster = start_from(&flags, |first| {
        restore(store.path(), first, &["--give-up-shard", "1"]).expect("restored");
    });
    import_again(&cluster, &export).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn lost_shard_causes_a_warning_about_erasures() {
    let cluster = Cluster::start(&["--nodes", "5", "--routers", "1", "--shards", "2", "--no-search"]);
    let export = import_into_first_shard(&cluster);
    let changes = || import_json(&cluster, &["check", &export.path()])["accessChanges"].clone();
    assert!(!listed(&changes(), ["kind"]).contains(&["lost_erasures"]));
    cluster.wait_applied();
    let GetClusterStatusResponse { mut nodes, shards, .. } = status(&cluster);
    nodes.retain(|node| shards[2].voters.contains(&node.id) && !shards[1].voters.contains(&node.id));
    for node in &nodes {
        cluster.dev(&["kill", &node.name]);
    }
    for node in &nodes {
        eventually("the node is retired", || {
            cluster.try_run("alice", 0, &["cluster", "decommission", &node.name]).status.success()
        })
        .await;
    }
    two_operators(&cluster, &["cluster", "declare-lost", "1"]).await;
    eventually("the shard has resumed", || status(&cluster).rescues.is_empty()).await;
    assert!(listed(&changes(), ["kind"]).contains(&["lost_erasures"]));
    assert!(import_again(&cluster, &export).await.contains("repeat those removals"));
}
