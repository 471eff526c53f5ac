//! Restores, recoveries and repairs of clusters that have archived history.

use std::{fs, path::Path};

use hansard_client::{Draft, v1::Event};
use hansard_domain::archive::{ArchiveChange, object_folder};

use crate::{
    archive::{ARCHIVE, ONE_NODE, fill_room, has_archive, has_text, history},
    backup::{create, restore, run, start_from},
    failover::{self, approve_open_request, connect, printed, until_status_shows},
    harness::{
        BANGALORE, BOSTON, Cluster, TEST_TIMEOUT,
        archiving::{STORES, fill_leaves, pending_pages},
        eventually, hansard, metric,
    },
    record::record_at,
    traffic::client,
};

/// Waits until a running worker has archived the entries so far of the shard with this ordinal.
pub(crate) async fn archive(cluster: &Cluster, ordinal: usize) {
    let record = &record_at(cluster, "worker", 0, TEST_TIMEOUT);
    let shard = record.room_shard_list().await.unwrap()[ordinal].id;
    fill_leaves(record, shard).await.unwrap();
    let archived = async {
        while !pending_pages(record, shard).await.unwrap().is_empty() {
            tokio::time::sleep(TEST_TIMEOUT / 600).await;
        }
    };
    tokio::time::timeout(TEST_TIMEOUT, archived).await.expect("the history is archived");
}

fn fetches(cluster: &Cluster, node: usize) -> u64 {
    metric(&cluster.ready.nodes[node].metrics, "hansard_node_archive_fetches_total")
}

/// Starts one node that reads the first history store of `old`. `make` receives its data folder and that store.
fn start_successor(old: &Cluster, make: impl FnOnce(&Path, &str)) -> Cluster {
    let store = old.data().join(STORES[0]);
    let setting = format!("history_stores = [{store:?}]");
    let args = [&ONE_NODE[..], &["--no-search", "--node-setting", &setting]].concat();
    start_from(&args, |node| make(node, store.to_str().unwrap()))
}

/// Returns a room's history, without the entry that reports the restore.
async fn restored_history(cluster: &Cluster, room: &str) -> Vec<Event> {
    let mut events = history(&client(cluster, "bob").await, room).await;
    assert_eq!(events.pop().unwrap().kind, "room_restored");
    events
}

// Promise backups-restore.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn replaced_node_serves_archived_history_and_the_cluster_is_recovered_from_it() {
    let args = ["--nodes", "3", "--routers", "1", "--shards", "1", "--no-search", "--no-push", "--no-webhooks"];
    let mut cluster = Cluster::start(&[&args[..], &ARCHIVE].concat());
    let (room, seqs) = fill_room(&cluster, "pantry", 20).await;
    let before = history(&client(&cluster, "bob").await, &room).await;
    archive(&cluster, 0).await;

    let survivor = cluster.ready.nodes[2].data.clone();
    cluster.dev(&["kill", "node3"]);
    fs::remove_dir_all(&survivor).unwrap();
    cluster.restart_child("node3");
    cluster.run("alice", 0, &["cluster", "replace", "node3"]);
    cluster.run("alice", 0, &["cluster", "transfer", "0", "node3"]);
    assert_eq!(history(&client(&cluster, "bob").await, &room).await, before);
    assert!(fetches(&cluster, 2) > 0, "the new node read the history from a store");
    cluster.stop();

    let recovered = start_successor(&cluster, |node, store| {
        let recover = |more: &[&str]| {
            let mut command = hansard();
            command.arg("recover").arg(&survivor).args(["--by", "Ann", "--by", "Ben"]).args(more);
            run(command.args(["--name", "node1", "--site", "boston", "--data"]).arg(node))
        };
        let (_, report) = recover(&[]).unwrap_err();
        let code = report.trim_end().rsplit(' ').next().unwrap();
        assert!(recover(&["--accept", code]).unwrap_err().1.contains("--history-stores"));
        recover(&["--accept", code, "--history-stores", store]).expect("recovered");
    });
    assert!(has_archive(&recovered));
    assert_eq!(restored_history(&recovered, &room).await, before);
    let bob = client(&recovered, "bob").await;
    bob.edit(&room, seqs[0], "quince").await.expect("edited");
    assert!(has_text(&history(&bob, &room).await, "quince"));
}

// Promise backups-restore.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn point_in_time_restore_replays_archiving_and_recalls() {
    let backups = tempfile::tempdir().unwrap();
    let mut cluster = Cluster::start(&[&ONE_NODE[..], &ARCHIVE, &["--no-search"]].concat());
    let (room, seqs) = fill_room(&cluster, "pantry", 20).await;
    let bob = client(&cluster, "bob").await;
    create(&cluster, backups.path());
    let mut states = vec![];
    for text in ["quince", "medlar"] {
        bob.send(&room, "the newest message stays local").await.expect("sent");
        archive(&cluster, 0).await;
        bob.edit(&room, seqs[2], text).await.expect("edited");
        // This edit is replayed after the recall, and the following message after the next pass.
        states.push(history(&bob, &room).await);
        archive(&cluster, 0).await;
        bob.send(&room, "archived again").await.expect("sent");
        states.push(history(&bob, &room).await);
    }
    create(&cluster, backups.path());
    cluster.stop();
    let listed = run(hansard().args(["backup", "list", "--output", "json", "--store"]).arg(backups.path())).unwrap();
    assert_eq!((listed.lines().count(), listed.matches("\"full\"").count()), (2, 1), "{listed}");

    for (expected, is_archived) in [(&states[1], true), (&states[2], false)] {
        let time = expected.last().unwrap().time.expect("a time");
        let moment = chrono::DateTime::from_timestamp(time.seconds, u32::try_from(time.nanos).unwrap()).unwrap();
        let restored = start_successor(&cluster, |node, store| {
            let options = ["--moment", &moment.to_rfc3339(), "--history-stores", store];
            restore(backups.path(), node, &options).expect("restored");
        });
        assert_eq!(&restored_history(&restored, &room).await, expected);
        assert!(!is_archived || fetches(&restored, 0) > 0, "the history came from a store");
    }
}

// Promise acks-survive-office-loss.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn lost_office_is_recovered_although_it_has_recalled_pages() {
    let args = ["--offices", "--no-search", "--no-files", "--no-push", "--no-webhooks"];
    let cluster = &Cluster::start(&[&args[..], &ARCHIVE].concat());
    let room = failover::run(cluster, "carol", BANGALORE, "room create plans").trim().to_owned();
    let carol = connect(cluster, "carol", BANGALORE).await;
    let mut seqs = Vec::new();
    for text in ["edited", "answered", "newest"] {
        seqs.push(carol.send(&room, text).await.expect("sent").seq);
    }
    let status = carol.cluster_status().await.expect("a status");
    let ordinal = status.shards[1..].iter().position(|shard| shard.home == "bangalore").unwrap();
    archive(cluster, ordinal).await;
    cluster.wait_applied();

    let data = cluster.data();
    let office = record_at(cluster, "worker-bangalore", BANGALORE, TEST_TIMEOUT);
    let shard = office.room_shard_list().await.unwrap()[ordinal].id;
    cluster.dev(&["cut", "bangalore", "--quiet"]);
    until_status_shows(cluster, BANGALORE, "ISOLATED").await;
    carol.edit(&room, seqs[0], "edited in isolation").await.expect("edited");
    carol.send_draft(&room, &Draft::new("a reply").in_reply_to(seqs[1])).await.expect("sent");
    carol.send(&room, "the last words").await.expect("sent");
    // An isolated office archives nothing, because the shard's other replicas cannot check the stores.
    let name = object_folder(shard, "") + "new";
    let refused = office.change_archive(shard, &name, &ArchiveChange::Register { name: name.clone(), size: 1 }).await;
    assert!(refused.as_ref().is_err_and(|error| error.to_string().contains("does not respond")), "{refused:?}");
    drop(carol);

    for name in ["router3", "node3", "node6"] {
        cluster.dev(&["kill", name]);
    }
    let failover = ["cluster", "failover", "bangalore", "--gone"];
    eventually("the office is unreachable", || cluster.try_run("operator1", BOSTON, &failover).status.success()).await;
    approve_open_request(cluster);
    let carol = connect(cluster, "carol", BOSTON).await;
    carol.send(&room, "after the failover").await.expect("sent");
    let undone = history(&carol, &room).await;
    assert!(has_text(&undone, "edited") && has_text(&undone, "answered") && !has_text(&undone, "a reply"));

    let recover = || {
        let mut command = hansard();
        command.arg("recover-office").args([data.join("node3"), data.join("node6")]);
        printed(&command.arg("--config").arg(data.join("dev/node1.toml")).output().unwrap())
    };
    let first = recover();
    assert!(first.contains("3 recovered, 0 already present, 0 not recovered"), "{first}");
    archive(cluster, ordinal).await;
    let second = recover();
    assert!(second.contains("0 recovered, 3 already present, 0 not recovered"), "{second}");
    let events = history(&carol, &room).await;
    assert!(has_text(&events, "edited in isolation") && has_text(&events, "the last words"), "{events:?}");
    assert!(has_text(&carol.thread(&room, seqs[1], 0, 0, 10).await.expect("a thread").events, "a reply"));
}
