//! The archived history of a confined shard stays in the stores of its site.

use std::fs;
use std::path::Path;
use std::time::Duration;

use futures_util::{StreamExt, stream};
use hansard_domain::limits::LEAVES_PER_ROW;
use hansard_runtime::net::Role;
use serde_json::Value;

use crate::harness::{BOSTON, Cluster, Port, TEST_TIMEOUT, metric};
use crate::lost_shards::two_operators;
use crate::record::record_for;
use crate::residency::{files_under, reissue};
use crate::traffic::client;
use crate::worker_parts::RunningPart;

const ONE_NODE: [&str; 9] =
    ["--nodes", "1", "--routers", "1", "--shards", "1", "--no-push", "--no-webhooks", "--no-search"];

// Promise confined-stays-inside.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn confined_history_stays_in_its_site_store_until_the_shard_is_unconfined() {
    let folder = tempfile::tempdir().unwrap();
    let [common, boston, backups] = ["common", "boston", "backups"].map(|name| folder.path().join(name));
    [&common, &boston].into_iter().for_each(|store| fs::create_dir(store).unwrap());
    let stores = [common.display().to_string(), format!("boston={}", boston.display())];
    let setting = format!("history_stores = {stores:?}");
    let mut cluster = Cluster::start(&[&ONE_NODE[..], &["--node-setting", &setting]].concat());
    for (process, role) in [("node1", Role::Node), ("worker", Role::Worker)] {
        reissue(&cluster.data().join("dev"), process, &[role.dns_name(), "boston.office.hansard.internal"]);
    }
    cluster.restart();
    let name = cluster.add_shards("alice", 1, &["--confined", "boston"]).remove(0);
    let room = cluster.run("alice", BOSTON, &["room", "create", "inside", "--output", "json"]);
    let room: Value = serde_json::from_str(&room).unwrap();
    assert_eq!(room["confined"][0], "boston");
    let (room, alice) = (room["id"].as_str().unwrap(), client(&cluster, "alice").await);
    let sends = stream::iter(0..LEAVES_PER_ROW).map(|number| alice.send(room, number.to_string())).buffered(16);
    sends.for_each(async |sent| assert!(sent.is_ok(), "{sent:?}")).await;
    let history = async || alice.history(room, 0, 0, 100).await.expect("a page").events;
    let before = history().await;

    let (stores, backups) = (stores.join(","), backups.display().to_string());
    let flags = ["--site=boston", "--archive=0s", "--history-store-is-redundant", "--history-stores", &stores];
    let port = Port::reserve();
    let metrics = port.address().to_string();
    let flags = [&flags[..], &["--store", &backups, "--metrics-listen", &metrics]].concat();
    let _worker = RunningPart::start(&cluster, "backup", "0/1", &flags);
    let record = record_for(&cluster, "worker");
    let shard = record.room_shard_list().await.unwrap()[1].id;
    let only_live_objects = async |is_at_site: bool| loop {
        let mut objects = record.list_archive(shard).await.unwrap().objects;
        objects.retain(|object| object.pages > 0);
        if !objects.is_empty() && objects.iter().all(|object| object.name.contains("/boston/") == is_at_site) {
            break;
        }
        tokio::time::sleep(Duration::from_millis(100)).await;
    };
    let has_objects = |store: &Path| !files_under(&store.join(format!("history/{shard}"))).is_empty();
    tokio::time::timeout(TEST_TIMEOUT, only_live_objects(true)).await.expect("the history is archived");
    assert_eq!((has_objects(&boston), has_objects(&common)), (true, false));
    for name in ["written_bytes_total", "last_success_timestamp_seconds"] {
        assert!(metric(&metrics, &format!("hansard_worker_archive_{name}")) > 0, "{name}");
    }
    assert_eq!(history().await, before);

    two_operators(&cluster, &["cluster", "shards", "set", &name, "--unconfine"]).await;
    tokio::time::timeout(TEST_TIMEOUT, only_live_objects(false)).await.expect("the history has moved");
    assert!(has_objects(&common));
    fs::remove_dir_all(&boston).unwrap();
    cluster.restart();
    assert_eq!(client(&cluster, "alice").await.history(room, 0, 0, 100).await.expect("a page").events, before);
}
