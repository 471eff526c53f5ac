//! Archived history, with an archiving age of zero.

use std::{fs, path::Path, time::Duration};

use futures_util::{StreamExt, stream};
use hansard_client::{
    Client, ClientError, Config, Draft, Item, Start,
    v1::{
        Event, ListNotificationsRequest, ListNotificationsResponse, RoomFilter, RoomNotify, SearchHit,
        SearchMessagesRequest, SyncRoomsRequest, SyncRoomsResponse, Visibility,
    },
};
use hansard_domain::limits::LEAVES_PER_ROW;
use hansard_record::Record;

use crate::{
    audit::run_and_approve,
    backup::{create, restore, run, start_from},
    evidence::{audit, output_text, succeeds, verify, wait_for_signing_keys},
    harness::{Cluster, TEST_TIMEOUT, eventually, files_with, hansard, metric, request_id},
    record::{record_for, worker},
    traffic::client,
};

pub(crate) const ONE_NODE: [&str; 8] =
    ["--nodes", "1", "--routers", "1", "--shards", "1", "--no-push", "--no-webhooks"];
pub(crate) const ARCHIVE: [&str; 2] = ["--archive", "0s"];
const STORES: [&str; 2] = ["history", "history-mirror"];

async fn until(what: &str, mut done: impl AsyncFnMut() -> bool) {
    let deadline = tokio::time::Instant::now() + TEST_TIMEOUT;
    while !done().await {
        assert!(tokio::time::Instant::now() < deadline, "timed out waiting until {what}");
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
}

/// Returns the names of the objects that the only room shard needs.
async fn live_objects(record: &Record) -> Vec<String> {
    let objects = record.archived_objects(record.room_shard_list().await.unwrap()[0].id, "").await.unwrap();
    objects.into_iter().filter(|(_, pages)| *pages > 0).map(|(name, _)| name).collect()
}

/// Adds entries until the last row of leaf hashes is full, because its entries are not archived before that.
async fn fill_leaves(cluster: &Cluster) {
    let (record, filler) = (record_for(cluster, "worker"), client(cluster, &request_id()).await);
    let shard = record.room_shard_list().await.unwrap()[0].id;
    let room = filler.create_room(&request_id(), "", Visibility::Private).await.expect("a room").id;
    let missing = LEAVES_PER_ROW - record.size(shard).await.unwrap() % LEAVES_PER_ROW;
    let sends = stream::iter(0..missing).map(|number| filler.send(&room, number.to_string())).buffered(16);
    sends.for_each(async |sent| assert!(sent.is_ok(), "{sent:?}")).await;
}

/// Waits until all entries so far are archived.
async fn wait_until_archived(cluster: &Cluster) {
    fill_leaves(cluster).await;
    let record = record_for(cluster, "worker");
    let shard = record.room_shard_list().await.unwrap()[0].id;
    until("the history is archived", async || {
        let (pages, next) = record.plan_archive(shard, Duration::ZERO, Default::default()).await.unwrap();
        pages.is_empty() && next.is_empty() && !live_objects(&record).await.is_empty()
    })
    .await;
}

/// Creates a room of Alice and Bob with `count` messages of Bob, and returns its id and their seqs.
pub(crate) async fn fill_room(cluster: &Cluster, name: &str, count: usize) -> (String, Vec<u64>) {
    let (alice, bob) = (client(cluster, "alice").await, client(cluster, "bob").await);
    let room = alice.create_room(name, "", Visibility::Public).await.expect("a room").id;
    bob.join(&room).await.expect("joined");
    let mut seqs = Vec::new();
    for number in 0..count {
        seqs.push(bob.send(&room, format!("marmalade {number}")).await.expect("sent").seq);
    }
    (room, seqs)
}

pub(crate) async fn history(person: &Client, room: &str) -> Vec<Event> {
    let page = person.history(room, 0, 0, 1_000).await.expect("a page");
    assert_eq!(page.to_seq, page.head_seq);
    page.events
}

pub(crate) fn has_text(events: &[Event], text: &str) -> bool {
    events.iter().any(|event| event.text == text)
}

pub(crate) fn has_archive(cluster: &Cluster) -> bool {
    metric(&cluster.ready.nodes[0].metrics, "hansard_node_shard_has_archive") > 0
}

pub(crate) fn erase(cluster: &Cluster, room: &str, seq: u64) {
    cluster.run("alice", 0, &["audit", "erase", room, &seq.to_string(), "--ground", "GDPR 17(1)(b)"]);
}

/// Empties a store, or undoes that.
fn set_available(data: &Path, store: &str, is_available: bool) {
    let (here, away) = (data.join(store).join("history"), data.join(format!("{store}-away")));
    if is_available { fs::rename(away, here) } else { fs::rename(here, away) }.unwrap();
}

fn assert_unavailable<T: std::fmt::Debug>(result: Result<T, ClientError>) {
    let error = result.unwrap_err();
    assert_eq!(error.reason(), Some("HISTORY_UNAVAILABLE"), "{error:?}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn archived_history_is_read_changed_and_exported() {
    let args = ["--nodes", "3", "--routers", "1", "--shards", "1", "--sealed", "--no-push", "--no-webhooks"];
    let mut cluster = Cluster::start(&args);
    let (room, seqs) = fill_room(&cluster, "pantry", 30).await;
    let (expiring, _) = fill_room(&cluster, "expiring", 5).await;
    let bob = client(&cluster, "bob").await;
    bob.send_draft(&room, &Draft::new("a reply").in_reply_to(seqs[0])).await.expect("sent");
    bob.react(&room, seqs[1], "yes", false).await.expect("reacted");
    let (before, thread) = (history(&bob, &room).await, bob.thread(&room, seqs[0], 0, 0, 10).await.expect("a thread"));

    cluster.restart_with(&[&args[..], &ARCHIVE].concat());
    wait_until_archived(&cluster).await;
    assert!(STORES.iter().all(|store| files_with(&cluster.data().join(store), "marmalade").is_empty()));
    let bob = client(&cluster, "bob").await;
    assert_eq!(history(&bob, &room).await, before);
    let cached = cluster.ready.nodes.iter().map(|node| metric(&node.metrics, "hansard_node_archive_cache_bytes"));
    assert!(cached.sum::<u64>() > 0, "the history came from a store");
    assert_eq!(bob.thread(&room, seqs[0], 0, 0, 10).await.expect("a thread"), thread);
    let mut follow = bob.follow(&room, Start::After(seqs[0])).expect("followed");
    let mut followed = Vec::new();
    while followed.len() < seqs.len() - 1 {
        match follow.next().await.expect("an item") {
            Item::Event(event) => followed.push(event.seq),
            item => assert!(matches!(item, Item::Followed { .. }), "{item:?}"),
        }
    }
    assert_eq!(followed, seqs[1..]);
    drop(follow);
    let search = SearchMessagesRequest { text: "marmalade 17".to_owned(), ..Default::default() };
    until("search finds an archived message", async || {
        bob.search(&search).await.is_ok_and(|found| format!("{found:?}").contains("marmalade 17"))
    })
    .await;

    bob.edit(&room, seqs[2], "quince").await.expect("edited");
    wait_until_archived(&cluster).await;
    bob.send_draft(&room, &Draft::new("another reply").in_reply_to(seqs[0])).await.expect("sent");
    wait_until_archived(&cluster).await;
    assert!(has_text(&history(&bob, &room).await, "quince"));
    erase(&cluster, &room, seqs[2]);
    run_and_approve(&cluster, &["audit", "retention", "set", "1s", "--room", &expiring]);
    until("archived messages expire", async || !has_text(&history(&bob, &expiring).await, "marmalade 0")).await;
    wait_until_archived(&cluster).await;
    let after = history(&bob, &room).await;
    assert!(!has_text(&after, "quince") && !has_text(&after, "marmalade 2") && has_text(&after, "marmalade 3"));
    assert!(has_text(&bob.thread(&room, seqs[0], 0, 0, 10).await.expect("a thread").events, "another reply"));

    wait_for_signing_keys(&cluster, 3).await;
    let folder = tempfile::tempdir().unwrap();
    let (keys, export) = (folder.path().join("keys"), folder.path().join("export"));
    fs::write(&keys, succeeds(audit(&cluster, &["keys"]))).unwrap();
    run(worker(&cluster, &["export"]).arg("--folder").arg(&export)).expect("exported");
    let verified = verify(&export, &[&keys]);
    assert!(verified.status.success() && output_text(&verified).contains("signed by"), "{}", output_text(&verified));
    assert!(!files_with(&export, "marmalade 29").is_empty() && files_with(&export, "quince").is_empty());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn store_outage_stops_only_old_history_and_turning_archiving_off_recalls_it() {
    let mut cluster = Cluster::start(&[&ONE_NODE[..], &ARCHIVE].concat());
    let (room, seqs) = fill_room(&cluster, "pantry", 20).await;
    let before = history(&client(&cluster, "bob").await, &room).await;
    wait_until_archived(&cluster).await;
    let (data, objects) = (cluster.data(), live_objects(&record_for(&cluster, "worker")).await);

    // The restart empties the cache.
    cluster.stop();
    STORES.iter().for_each(|store| set_available(&data, store, false));
    cluster.restart_with(&ONE_NODE);
    let bob = client(&cluster, "bob").await;
    let recent = bob.send(&room, "during the outage").await.expect("sent").seq;
    assert!(has_text(&bob.history(&room, recent - 1, 0, 10).await.expect("a page").events, "during the outage"));
    assert_eq!(bob.list_rooms(RoomFilter::Joined, 10, "").await.expect("rooms").rooms.len(), 1);
    let mut config = Config::new([cluster.ready.routers[0].grpc.clone()], cluster.token("bob"));
    config.deadline = Duration::from_secs(3);
    let impatient = Client::connect(config).await.expect("connected");
    assert_unavailable(impatient.history(&room, 0, 0, 100).await);
    let newest = impatient.history(&room, 0, u64::MAX, 100).await.expect("the part above the archive");
    assert!(newest.from_seq > seqs[0] && has_text(&newest.events, "during the outage"), "{newest:?}");
    assert!(newest.gaps.iter().all(|gap| gap.from_seq >= newest.from_seq));
    assert_unavailable(impatient.history(&room, 0, seqs[0] + 1, 100).await);
    assert_unavailable(impatient.edit(&room, seqs[0], "refused").await);
    let table = cluster.try_run("bob", 0, &["history", &room]);
    let (rows, notes) = (String::from_utf8_lossy(&table.stdout), String::from_utf8_lossy(&table.stderr));
    assert!(table.status.success() && rows.contains("during the outage"), "{table:?}");
    assert!(notes.contains("older history is temporarily unavailable"), "{notes}");
    let found = bob.send(&room, "fresh marmalade").await.expect("sent").seq;
    let search = SearchMessagesRequest { text: "marmalade".to_owned(), ..Default::default() };
    until("search returns the recent hit, and reports that others are missing", async || {
        let is_recent = |hit: &SearchHit| hit.event.as_ref().is_some_and(|event| event.seq == found);
        bob.search(&search).await.is_ok_and(|page| page.incomplete && page.hits.iter().any(is_recent))
    })
    .await;
    assert!(metric(&cluster.ready.nodes[0].metrics, "hansard_node_archive_fetch_failures_total") > 0);
    set_available(&data, STORES[1], true);
    assert_eq!(history(&bob, &room).await[..before.len()], before);

    cluster.restart_with(&[&ONE_NODE[..], &ARCHIVE].concat());
    eventually("the first store is repaired", || objects.iter().all(|name| data.join(STORES[0]).join(name).exists()))
        .await;
    let before = history(&client(&cluster, "bob").await, &room).await;
    assert!(!has_text(&before, "refused") && has_archive(&cluster));

    cluster.restart_with(&[&ONE_NODE[..], &["--archive", "off"]].concat());
    eventually("everything is recalled", || !has_archive(&cluster)).await;
    assert_eq!(live_objects(&record_for(&cluster, "worker")).await, [""; 0]);
    cluster.stop();
    STORES.iter().for_each(|store| fs::remove_dir_all(data.join(store)).unwrap());
    cluster.restart_with(&ONE_NODE);
    assert_eq!(history(&client(&cluster, "bob").await, &room).await, before);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn store_outage_spares_room_lists_notifications_and_the_retention_of_other_rooms() {
    let mut cluster = Cluster::start(&[&ONE_NODE[..], &ARCHIVE].concat());
    // Retention visits rooms in the order of their ids.
    let mut rooms = [fill_room(&cluster, "one", 0).await.0, fill_room(&cluster, "two", 0).await.0];
    rooms.sort();
    let ([old, recent], alice, bob) = (rooms, client(&cluster, "alice").await, client(&cluster, "bob").await);
    let first = bob.send(&old, "marmalade").await.expect("sent").seq;
    for room in [&old, &recent] {
        alice.set_notify(room, RoomNotify::All).await.expect("set");
    }
    alice.save(&old, first, None).await.expect("saved");
    alice.send(&old, "her own").await.expect("sent");
    alice.send(&old, "the newest").await.expect("sent");
    wait_until_archived(&cluster).await;
    drop((alice, bob));
    cluster.stop();
    STORES.iter().for_each(|store| set_available(&cluster.data(), store, false));
    cluster.restart_with(&ONE_NODE);

    let (alice, bob) = (client(&cluster, "alice").await, client(&cluster, "bob").await);
    bob.send(&recent, "quince").await.expect("sent");
    let request = SyncRoomsRequest::default();
    let synced: SyncRoomsResponse = alice.call("hansard.v1.MessageService/SyncRooms", &request, None).await.unwrap();
    let listed = synced.rooms.iter().find(|room| room.id == old).expect("the room");
    assert_eq!(listed.unread.as_ref().map(|unread| unread.messages), Some(1));
    let (method, request) = ("hansard.v1.AccountService/ListNotifications", ListNotificationsRequest::default());
    let found: ListNotificationsResponse = alice.call(method, &request, None).await.unwrap();
    assert!(found.incomplete && found.notifications.iter().map(|it| &it.room).eq([&recent]), "{found:?}");
    assert!(has_text(&alice.history(&old, 0, u64::MAX, 50).await.expect("a page").events, "the newest"));

    for room in [&old, &recent] {
        run_and_approve(&cluster, &["audit", "retention", "set", "1s", "--room", room]);
    }
    until("the recent message expires", async || !has_text(&history(&bob, &recent).await, "quince")).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn backup_worker_archives_and_a_restore_erases_archived_messages_again() {
    let folder = tempfile::tempdir().unwrap();
    let [backups, history_store, elsewhere] = ["backups", "history", "elsewhere"].map(|name| folder.path().join(name));
    [&history_store, &elsewhere].into_iter().for_each(|store| fs::create_dir(store).unwrap());
    let (store, setting) = (history_store.to_str().unwrap(), format!("history_stores = [{history_store:?}]"));
    let args = [&ONE_NODE[..], &["--node-setting", &setting]].concat();
    let cluster = Cluster::start(&args);
    let (room, seqs) = fill_room(&cluster, "pantry", 20).await;
    let archive_to = |store: &Path| {
        let mut command = worker(&cluster, &["backup", "--archive", "0s", "--history-store-is-redundant"]);
        command.arg("--history-stores").arg(store).arg("--store").arg(folder.path().join("scheduled"));
        let log = fs::File::create(folder.path().join("worker.log")).unwrap();
        Running(command.stdout(log.try_clone().unwrap()).stderr(log).spawn().unwrap())
    };

    fill_leaves(&cluster).await;
    let misconfigured = archive_to(&elsewhere);
    let log = || fs::read_to_string(folder.path().join("worker.log")).unwrap();
    eventually("the leader refuses a store that it cannot read", || log().contains("keeps its own copy")).await;
    assert_eq!(live_objects(&record_for(&cluster, "worker")).await, [""; 0]);
    drop(misconfigured);
    let archiving = archive_to(&history_store);
    wait_until_archived(&cluster).await;
    drop(archiving);

    let first = create(&cluster, &backups);
    let id = first.split_whitespace().next().expect("its id");
    erase(&cluster, &room, seqs[4]);
    create(&cluster, &backups);
    drop(cluster);

    let drill = |stores: &[&str]| {
        let mut command = hansard();
        command.args(["backup", "verify", id, "--store"]).arg(&backups).arg("--scratch").arg(folder.path());
        run(command.args(stores))
    };
    assert!(drill(&[]).unwrap_err().1.contains("--history-stores"));
    assert!(drill(&["--history-stores", elsewhere.to_str().unwrap()]).unwrap_err().1.contains("are unreadable"));
    assert!(drill(&["--history-stores", store]).expect("the backup is valid").contains("is valid"));

    let cluster = start_from(&args, |node| {
        assert!(restore(&backups, node, &["--id", id]).unwrap_err().1.contains("--history-stores"));
        restore(&backups, node, &["--id", id, "--history-stores", store]).expect("restored");
    });
    let events = history(&client(&cluster, "bob").await, &room).await;
    let missing: Vec<usize> = (0..20).filter(|number| !has_text(&events, &format!("marmalade {number}"))).collect();
    assert_eq!(missing, [4]);
}

/// A worker that is killed when the value is dropped.
struct Running(std::process::Child);

impl Drop for Running {
    fn drop(&mut self) {
        self.0.kill().unwrap();
        self.0.wait().unwrap();
    }
}
