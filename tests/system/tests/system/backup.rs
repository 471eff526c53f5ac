//! Backup, restore and disaster recovery.

use std::{
    collections::BTreeMap,
    path::{Path, PathBuf},
    process::Command,
    time::Duration,
};

use hansard_client::{
    Client, Item, Start,
    v1::{
        DecideReviewRequest, DecideReviewResponse, Event, GapReason, GetClusterStatusResponse, ListHistoryRequest,
        ListHistoryResponse, ListReviewsRequest, Look, NodeState, ReviewDecision, ReviewItem, Role, SetProfileRequest,
        Visibility,
    },
};

use crate::{
    audit::{as_second_operator, reason, run_and_approve},
    harness::{Cluster, archiving, binary, eventually, hansard},
    policy::activate_policy,
    record::worker,
    traffic::{Traffic, client},
};

/// A policy that holds messages naming a project for review, and refuses orders.
const POLICY: &str = r#"
[[content]]
name = "Projects"
words = ["falcon"]
answer = "hold"

[[content]]
name = "Orders"
words = ["order"]
answer = "refuse"
note = "Orders go by telephone."
"#;

const OPERATORS: [&str; 4] = ["--by", "Ann Smith", "--by", "Bob Jones"];

/// Runs a command. Returns its stdout, or on failure its exit code with stdout and stderr.
pub(crate) fn run(command: &mut Command) -> Result<String, (i32, String)> {
    let output = command.output().unwrap();
    let text = |bytes: Vec<u8>| String::from_utf8(bytes).unwrap();
    match output.status.success() {
        true => Ok(text(output.stdout)),
        false => Err((output.status.code().unwrap_or(-1), text(output.stdout) + &text(output.stderr))),
    }
}

/// Runs `hansard backup create` with the worker settings of a `hansard dev` cluster.
pub(crate) fn create(cluster: &Cluster, store: &Path) -> String {
    cluster.archiving.catch_up();
    let mut command = hansard();
    command.args(["backup", "create", "--store"]).arg(store);
    run(command.arg("--config").arg(cluster.data().join("dev/worker.toml"))).expect("a backup")
}

/// Returns a `hansard` command with a soft limit of 16 open files: just enough to start and raise the limit.
fn hansard_with_few_descriptors() -> Command {
    let mut command = Command::new("sh");
    command.args(["-c", r#"ulimit -Sn 16; exec "$0" "$@""#, binary()]);
    archiving::pass_stores(&mut command);
    command
}

pub(crate) fn restore(store: &Path, node: &Path, more: &[&str]) -> Result<String, (i32, String)> {
    let mut command = hansard_with_few_descriptors();
    command.args(["backup", "restore", "--store"]).arg(store).args(OPERATORS).args(more);
    run(command.args(["--name", "node1", "--site", "boston", "--data"]).arg(node))
}

fn verify(store: &Path, scratch: &Path) -> Result<String, (i32, String)> {
    run(hansard().args(["backup", "verify", "--store"]).arg(store).arg("--scratch").arg(scratch))
}

/// Starts a cluster after `make` has created the first node's data folder. The other nodes start empty.
pub(crate) fn start_from(args: &[&str], make: impl FnOnce(&Path)) -> Cluster {
    Cluster::start_prepared(hansard(), args, |data| {
        std::fs::create_dir_all(data).unwrap();
        make(&data.join("node1"));
    })
}

/// Returns all events of a room that a user can see.
pub(crate) async fn history(person: &Client, room: &str) -> Vec<Event> {
    let (mut all, mut after) = (Vec::new(), 0);
    loop {
        let request =
            ListHistoryRequest { room: room.to_owned(), after_seq: after, page_size: 1_000, ..Default::default() };
        let page: ListHistoryResponse =
            person.call("hansard.v1.MessageService/ListHistory", &request, None).await.expect("a page");
        all.extend(page.events);
        if page.to_seq >= page.head_seq {
            return all;
        }
        after = page.to_seq;
    }
}

/// Returns the texts that are held for review, as the reviewer Rita sees them in case 7.
async fn held(cluster: &Cluster) -> Vec<String> {
    held_items(cluster).await.into_iter().map(|item| item.text).collect()
}

async fn held_items(cluster: &Cluster) -> Vec<ReviewItem> {
    let (rita, mut items) = (client(cluster, "rita").await, Vec::new());
    let access = Some(Look { case: "7".into(), reason: "every morning".into() });
    let mut request = ListReviewsRequest { look: access, ..Default::default() };
    loop {
        let page = rita.reviews(&request).await.expect("in scope");
        items.extend(page.items);
        request.page_token = page.next_page_token;
        if request.page_token.is_empty() {
            return items;
        }
    }
}

/// Returns the history of each of Alice's and Bob's rooms, by user and room.
async fn visible_histories(cluster: &Cluster) -> BTreeMap<(String, String), Vec<Event>> {
    let mut seen = BTreeMap::new();
    for name in ["alice", "bob"] {
        let person = client(cluster, name).await;
        let rooms = person.list_rooms(hansard_client::v1::RoomFilter::Joined, 1_000, "").await.expect("rooms");
        for room in rooms.rooms {
            seen.insert((name.to_owned(), room.id.clone()), history(&person, &room.id).await);
        }
    }
    seen
}

// Promise backups-restore: A destroyed cluster is restored at other addresses from a backup taken under load. Nothing
// that was acked before the backup is missing, duplicated or reordered.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn destroyed_cluster_is_restored_from_backup_at_new_addresses() {
    let folders = tempfile::tempdir().unwrap();
    let store = folders.path().join("backup");
    let cluster = Cluster::start(&["--nodes", "3", "--routers", "1", "--shards", "2"]);
    let traffic = Traffic::start(&cluster, 3).await;
    traffic.wait_for_total(100).await;
    create(&cluster, &store);
    traffic.wait_for_more(20).await;
    create(&cluster, &store);
    traffic.finish().await;
    let (alice, bob) = (client(&cluster, "alice").await, client(&cluster, "bob").await);
    let direct = alice.open_direct(&bob.person()).await.expect("a direct room").id;
    let kept = alice.send(&direct, "kept").await.expect("sent").seq;
    let carol = client(&cluster, "carol").await.person();
    let seen = visible_histories(&cluster).await;
    create(&cluster, &store);
    let lost = alice.send(&direct, "lost").await.expect("sent").seq;
    let lost_room = alice.open_direct(&carol).await.expect("a direct room").id;
    drop((alice, bob, cluster));

    let listed = run(hansard().args(["backup", "list", "--output", "json", "--store"]).arg(&store)).unwrap();
    assert_eq!((listed.lines().count(), listed.matches("\"full\"").count()), (3, 1), "{listed}");
    let scratch = folders.path().join("hansard-verify");
    // Simulate the leftovers of an aborted verification.
    std::fs::create_dir_all(scratch.join("rebuilding/state")).unwrap();
    assert!(verify(&store, folders.path()).expect("the backup is valid").contains("is valid: verified"));
    assert!(!scratch.exists(), "the scratch folder is removed");

    let cluster = start_from(&["--nodes", "3", "--routers", "1"], |node| {
        let output = restore(&store, node, &[]).expect("restored");
        assert!(output.contains("node1 is the first node of cluster"), "{output}");
        let (code, again) = restore(&store, node, &[]).unwrap_err();
        assert!(code == 1 && again.contains("holds a node's data"), "{again}");
    });
    let now = visible_histories(&cluster).await;
    assert_eq!(now.len(), seen.len());
    for (place, before) in seen {
        let (restored, same) = now[&place].split_last().expect("events");
        assert_eq!(same, before, "{place:?}");
        assert_eq!(restored.kind, "room_restored");
        assert_eq!(restored.target_seq, before.last().unwrap().seq, "the entry names the last restored seq");
    }

    let (alice, bob) = (client(&cluster, "alice").await, client(&cluster, "bob").await);
    assert_eq!(alice.open_direct(&bob.person()).await.expect("the restored DM").id, direct);
    assert_ne!(alice.open_direct(&carol).await.expect("a new DM").id, lost_room, "a lost room's id is not reused");
    // A client that saw the lost entries receives a gap, and no seq is reused.
    let mut follow = bob.follow(&direct, Start::After(lost)).expect("followed");
    let mut received = Vec::new();
    while received.len() < 2 {
        match follow.next().await.expect("the follow continues") {
            Item::Gap(gap) => {
                assert_eq!((gap.from_seq, gap.reason()), (lost + 1, GapReason::Lost));
                received.push("gap");
            }
            Item::Event(event) => {
                assert_eq!((&*event.kind, event.target_seq), ("room_restored", kept));
                received.push("event");
            }
            Item::Followed { .. } => {}
            other => panic!("{other:?}"),
        }
    }
    assert_eq!(received, ["gap", "event"]);
    assert!(alice.send(&direct, "new").await.expect("sent").seq > 1_000_000);
    eventually("all three nodes hold their share", || {
        let status = cluster.run("alice", 0, &["cluster", "status", "--output", "json"]);
        let status: GetClusterStatusResponse = hansard_proto::json::decode(&status).unwrap();
        status.nodes.iter().filter(|node| node.state() == NodeState::Active).count() == 3
            && status.shards.iter().all(|shard| shard.voters.len() == 3)
    })
    .await;
}

// Promise backups-restore: A cluster can be restored to any time between two backups. Damaged and truncated backups are
// refused with an error that names the file.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn point_in_time_restore_works_and_damaged_backups_are_refused() {
    let folders = tempfile::tempdir().unwrap();
    let store = folders.path().join("backup");
    let cluster = Cluster::start(&["--nodes", "1", "--routers", "1", "--shards", "2"]);
    let alice = client(&cluster, "alice").await;
    let room = alice.create_room("moments", "", Visibility::Private).await.expect("a room").id;
    alice.send(&room, "before").await.expect("sent");
    drop(client(&cluster, "bob").await);
    let approval = cluster.run("alice", 0, &["operator", "add", "bob"]);
    assert!(approval.contains("takes effect"), "there is no second operator: {approval}");
    run_and_approve(&cluster, &["audit", "retention", "set", "30d"]);
    create(&cluster, &store);
    alice.send(&room, "wanted").await.expect("sent");
    let wanted = history(&alice, &room).await.pop().unwrap().time.expect("a time");
    let after = alice.send(&room, "a mistake").await.expect("sent").seq;
    cluster.run("alice", 0, &["operator", "refuse", "1"]);
    create(&cluster, &store);
    drop((alice, cluster));

    let moment = chrono::DateTime::from_timestamp(wanted.seconds, u32::try_from(wanted.nanos).unwrap()).unwrap();
    let moment = moment.to_rfc3339();
    let cluster = start_from(&["--nodes", "1", "--routers", "1"], |node| {
        let (_, early) = restore(&store, node, &["--moment", "2020-01-01T00:00:00Z"]).unwrap_err();
        assert!(early.contains("the oldest backup is from"), "{early}");
        let (_, late) = restore(&store, node, &["--moment", "2999-01-01T00:00:00Z"]).unwrap_err();
        assert!(late.contains("no backup covers that time"), "{late}");
        restore(&store, node, &["--moment", &moment]).expect("restored");
    });
    let alice = client(&cluster, "alice").await;
    let texts: Vec<(String, String)> =
        history(&alice, &room).await.into_iter().map(|event| (event.kind, event.text)).collect();
    let kinds: Vec<(&str, &str)> = texts.iter().map(|(kind, text)| (&**kind, &**text)).collect();
    assert_eq!(kinds, [("room_created", ""), ("message", "before"), ("message", "wanted"), ("room_restored", "")]);
    assert!(alice.send(&room, "again").await.expect("sent").seq > after);
    let held = cluster.run("alice", 0, &["audit", "hold", "list", "--output", "json"]);
    assert!(
        held.contains("The cluster was restored from backup"),
        "a restore places a hold, as later holds may be lost: {held}"
    );
    let approvals = cluster.run("alice", 0, &["operator", "acts"]);
    assert!(approvals.contains("refused by the cluster") && !approvals.contains("takes effect"), "{approvals}");
    drop((alice, cluster));

    let mut parts: Vec<PathBuf> = Vec::new();
    let mut open = vec![store.clone()];
    while let Some(folder) = open.pop() {
        for entry in std::fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path()) {
            if entry.is_dir() { open.push(entry) } else { parts.push(entry) }
        }
    }
    let rows = parts.iter().find(|part| part.to_string_lossy().contains("-rows-")).unwrap();
    let intact = std::fs::read(rows).unwrap();
    let name = rows.file_name().unwrap().to_str().unwrap();
    let mut damaged = intact.clone();
    damaged[intact.len() / 2] ^= 1;
    let empty = folders.path().join("empty");
    for (bytes, what) in [(&damaged[..], "is damaged"), (&intact[..intact.len() / 2], "is truncated")] {
        std::fs::write(rows, bytes).unwrap();
        for tried in [restore(&store, &empty, &[]), verify(&store, folders.path())] {
            let (code, why) = tried.unwrap_err();
            let is_explained = [name, what, "use another backup"].iter().all(|words| why.contains(words));
            assert!(code == 1 && is_explained, "{code}: {why}");
        }
        assert_eq!(std::fs::read_dir(&empty).unwrap().count(), 0, "a failed restore leaves no files");
    }
    std::fs::write(rows, intact).unwrap();
    let lists_rows =
        |part: &&PathBuf| part.ends_with("manifest.json") && std::fs::read_to_string(part).unwrap().contains("-rows-");
    let manifest = parts.iter().find(lists_rows).unwrap();
    let original = std::fs::read_to_string(manifest).unwrap();
    std::fs::write(manifest, original.replacen("\"bytes\": ", "\"bytes\": 9999999999", 1)).unwrap();
    for tried in [restore(&store, &empty, &[]), verify(&store, folders.path())] {
        let (_, small) = tried.unwrap_err();
        assert!(small.contains(" MiB free, but ") && small.contains("free up space"), "{small}");
    }
    std::fs::write(manifest, original).unwrap();
    restore(&store, &empty, &[]).expect("a failed restore does not block the next");
    for (node, setting) in [("a", "--files=/dev/null/files"), ("b", "--site-files=paris=/dev/null/files")] {
        restore(&store, &folders.path().join(node), &[setting]).expect("the backup needs no file store");
    }
    let (code, why) =
        run(hansard().args(["backup", "restore", "--by", "Ann", "--by", "Ann", "--store"]).arg(&store)).unwrap_err();
    assert!(code == 2 && why.contains("two different operators"), "{why}");
}

// Promise backups-restore.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn backups_continue_if_expired_backups_cannot_be_deleted() {
    let folders = tempfile::tempdir().unwrap();
    let (store, log) = (folders.path().join("backup"), folders.path().join("log"));
    let cluster = Cluster::start(&["--nodes", "1", "--routers", "1", "--shards", "1"]);
    // A symlink loop makes listing this old backup fail.
    let old = store.join("20200101T000000.000Z-00000001");
    create(&cluster, &store);
    std::fs::create_dir(&old).unwrap();
    std::os::unix::fs::symlink(&store, old.join("loop")).unwrap();
    let mut schedule = worker(&cluster, &["backup", "--every", "1s", "--full-every", "1s"]);
    let output = std::fs::File::create(&log).unwrap();
    schedule.arg("--store").arg(&store).stderr(output);
    let mut schedule = tokio::process::Command::from(schedule).kill_on_drop(true).spawn().unwrap();
    let output = || std::fs::read_to_string(&log).unwrap();
    eventually("a second full backup is there", || output().matches("cannot delete expired backups").count() >= 2)
        .await;
    schedule.kill().await.unwrap();
    assert!(!output().contains("backup failed"), "{}", output());
}

// Promise backups-restore: If a backup chain has lost an object, the schedule takes a full backup next. A wrong clock
// deletes no backup.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn broken_backup_chain_triggers_a_full_backup() {
    let folders = tempfile::tempdir().unwrap();
    let (store, log) = (folders.path().join("backup"), folders.path().join("log"));
    let cluster = Cluster::start(&["--nodes", "1", "--routers", "1", "--shards", "1", "--no-search"]);
    let mut schedule = worker(&cluster, &["backup", "--every", "1s", "--log", "info"]);
    schedule.arg("--store").arg(&store).stderr(std::fs::File::create(&log).unwrap());
    let mut schedule = tokio::process::Command::from(schedule).kill_on_drop(true).spawn().unwrap();
    let output = || std::fs::read_to_string(&log).unwrap();
    eventually("a backup is there", || output().contains("backup completed")).await;
    let below = |folder: &Path| std::fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path());
    let chain = below(&store).find(|chain| chain.is_dir()).unwrap();
    let lost = below(&chain.join(chain.file_name().unwrap())).find(|part| part.to_string_lossy().contains("-rows-"));
    std::fs::remove_file(lost.unwrap()).unwrap();
    let is_repaired = |output: String| {
        output.split_once("no longer restorable").is_some_and(|(_, then)| then.contains("backup completed"))
    };
    eventually("the loss is logged and a new backup completes", || is_repaired(output())).await;
    schedule.kill().await.unwrap();
    verify(&store, folders.path()).expect("the newest is good");
}

// Promise erased-is-gone: Erased messages, including those held for review, stay erased after a restore to an earlier
// time.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn erased_messages_stay_erased_after_restoring_an_older_backup() {
    let folders = tempfile::tempdir().unwrap();
    let store = folders.path().join("backup");
    let cluster = Cluster::start(&["--nodes", "1", "--routers", "1", "--shards", "2"]);
    let alice = client(&cluster, "alice").await;
    let room = alice.create_room("clinic", "", Visibility::Private).await.expect("a room").id;
    let erased = alice.send(&room, "my diagnosis").await.expect("sent").seq;
    alice.send(&room, "lunch").await.expect("sent");
    let old = alice.create_room("old", "", Visibility::Private).await.expect("a room").id;
    alice.send(&old, "not that old").await.expect("sent");
    let (bob, rita) = (client(&cluster, "bob").await, client(&cluster, "rita").await);
    let plans = alice.create_room("plans", "", Visibility::Private).await.expect("a room").id;
    alice.invite(&plans, &bob.person(), Role::Member).await.expect("invited");
    activate_policy(&cluster, POLICY);
    eventually("the leader enforces the policy", || {
        let sent = cluster.try_run("alice", 0, &["send", &plans, "an order"]);
        String::from_utf8_lossy(&sent.stderr).contains("by telephone")
    })
    .await;
    for (who, text) in [(&alice, "falcon, says Alice"), (&bob, "falcon, says Bob"), (&bob, "falcon, released")] {
        assert_eq!(reason(who.send(&plans, text).await), "HELD_FOR_REVIEW");
    }
    cluster.run("alice", 0, &["audit", "case", "open", "7", "Supervision"]);
    run_and_approve(&cluster, &["audit", "scope", "give", "rita", "--case", "7", "--room", &plans]);
    assert_eq!(held(&cluster).await, ["falcon, says Alice", "falcon, says Bob", "falcon, released"]);
    for who in ["bob", "dora"] {
        cluster.run(who, 0, &["face", "set", &crate::messaging::picture()]);
        let profile = SetProfileRequest { title: Some(format!("Glassblower {who}")), ..Default::default() };
        client(&cluster, who).await.set_profile(profile).await.expect("a title");
    }
    let first = create(&cluster, &store);
    let ground = ["--ground", "GDPR 17(1)(b)"];
    cluster.run("alice", 0, &[&["audit", "forget", "dora"][..], &ground].concat());
    cluster.run("alice", 0, &[&["audit", "erase", &room, &erased.to_string()][..], &ground].concat());
    let id = held_items(&cluster).await.pop().expect("the newest item").id;
    let (request_id, decision) = (crate::harness::request_id(), ReviewDecision::Released.into());
    let release = DecideReviewRequest { request_id, case: "7".into(), id, decision, note: "fine".into() };
    let _: DecideReviewResponse =
        rita.call("hansard.v1.AuditService/DecideReview", &release, None).await.expect("released");
    let released = history(&alice, &plans).await.pop().expect("the released message").seq;
    cluster.run("alice", 0, &[&["audit", "erase", &plans, &released.to_string()][..], &ground].concat());
    // An operator cannot erase their own messages.
    let done =
        as_second_operator(&cluster, &[&["audit", "erase", &plans, "--person", &alice.person()][..], &ground].concat());
    assert!(done.status.success(), "{}", String::from_utf8_lossy(&done.stderr));
    run_and_approve(&cluster, &["audit", "retention", "set", "1s", "--room", &old]);
    while history(&alice, &old).await.iter().all(|event| event.kind != "expired") {
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
    create(&cluster, &store);
    drop((alice, bob, rita, cluster));

    let id = first.split_whitespace().next().expect("its id").to_owned();
    let cluster = start_from(&["--nodes", "1", "--routers", "1"], |node| {
        restore(&store, node, &["--id", &id]).expect("restored");
    });
    let alice = client(&cluster, "alice").await;
    let events = history(&alice, &room).await;
    let texts: Vec<(&str, &str)> = events.iter().map(|event| (&*event.kind, &*event.text)).collect();
    assert_eq!(texts, [("room_created", ""), ("message", "lunch"), ("room_restored", ""), ("erased", "")]);
    assert_eq!((&*events[3].reason, &events[3].gone_seqs[..]), ("GDPR 17(1)(b)", &[erased][..]));
    assert_eq!(held(&cluster).await, ["falcon, says Bob"], "a held message is erased too");
    let has_avatar = |who| !cluster.run("alice", 0, &["directory", who, "--output", "json"]).contains(r#""face":"""#);
    assert_eq!(["bob", "dora"].map(has_avatar), [true, false]);
    let has_title = |who| cluster.run("alice", 0, &["directory", who, "--output", "json"]).contains("Glassblower");
    assert_eq!(["bob", "dora"].map(has_title), [true, false]);
    let kept = history(&alice, &old).await;
    assert!(
        kept.iter().any(|event| event.text == "not that old"),
        "expiry is not replayed, as it may be a mistake: {kept:?}"
    );
    let worker = cluster.data().join("dev/worker.toml");
    let export = folders.path().join("export");
    run(hansard().args(["worker", "export", "--folder"]).arg(&export).arg("--config").arg(&worker)).expect("exported");
    let lines = std::fs::read_dir(&export).unwrap().map(|file| std::fs::read_to_string(file.unwrap().path()));
    let lines: String = lines.map(Result::unwrap_or_default).collect();
    assert!(lines.contains("lunch") && !lines.contains("diagnosis"), "the text is nowhere");
    for (title, is_kept) in [("Glassblower bob", true), ("Glassblower dora", false)] {
        // The profile history has the title as text, and the entry in `meta` has it in hexadecimal.
        let hex = data_encoding::HEXLOWER.encode(title.as_bytes());
        assert_eq!([lines.contains(title), lines.contains(&hex)], [is_kept; 2], "{title}");
    }

    let mut command = hansard();
    command.args(["backup", "create", "--store"]).arg(&store).arg("--config").arg(&worker);
    let (code, mixed) = run(&mut command).unwrap_err();
    assert!(code == 3 && mixed.contains("a separate --store"), "{mixed}");
}

// Promise backups-restore: After a permanent loss of quorum, the cluster is recovered from the surviving data, once an
// operator accepts the data loss.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn cluster_is_recovered_from_one_surviving_data_folder() {
    let folders = tempfile::tempdir().unwrap();
    let mut cluster = Cluster::start(&["--nodes", "3", "--routers", "1", "--shards", "2"]);
    let alice = client(&cluster, "alice").await;
    let room = alice.create_room("left", "", Visibility::Private).await.expect("a room").id;
    // With one of three nodes down, each of the other two has every acked message.
    cluster.kill(cluster.ready.nodes[2].pid);
    for n in 0..20 {
        alice.send(&room, n.to_string()).await.expect("sent");
    }
    let before = history(&alice, &room).await;
    drop(alice);
    // Simulate a power failure while only the Raft logs are on disk.
    for node in &cluster.ready.nodes[..2] {
        cluster.kill(node.pid);
    }
    cluster.stop();
    let left: Vec<PathBuf> = cluster.ready.nodes.iter().map(|node| node.data.clone()).collect();
    let recover = |left: &[PathBuf], node: &Path, more: &[&str]| {
        let mut command = hansard_with_few_descriptors();
        command.arg("recover").args(left).args(OPERATORS).args(more);
        run(command.args(["--name", "node1", "--site", "boston", "--data"]).arg(node))
    };
    let (code, with_quorum) = recover(&left[..2], &folders.path().join("none"), &[]).unwrap_err();
    assert!(
        code == 3 && with_quorum.contains("2 of 3") && !with_quorum.contains("acknowledged after"),
        "{with_quorum}"
    );
    let (code, twice) = recover(&[left[0].clone(), left[0].clone()], &folders.path().join("none"), &[]).unwrap_err();
    assert!(code == 2 && twice.contains("listed twice"), "{twice}");
    let large = left[0].join("state/large");
    std::fs::File::create(&large).unwrap().set_len(15 << 40).unwrap();
    let (code, small) = recover(&left[..1], &folders.path().join("none"), &[]).unwrap_err();
    assert!(code == 3 && small.contains("1 of 3") && small.contains("free up space"), "{small}");
    std::fs::remove_file(large).unwrap();
    assert!(!folders.path().join("none").exists(), "without --accept, nothing is written");
    let cluster = start_from(&["--nodes", "1", "--routers", "1"], |node| {
        let (code, report) = recover(&left[..1], node, &[]).unwrap_err();
        assert!(code == 3 && report.contains("1 of 3") && report.contains("acknowledged after"), "{report}");
        let (_, wrong) = recover(&left[..1], node, &["--accept", "yes"]).unwrap_err();
        assert!(wrong.contains("code does not match") && !node.exists(), "{wrong}");
        let word = report.trim_end().rsplit(' ').next().unwrap();
        recover(&left[..1], node, &["--accept", word]).expect("recovered");
    });
    let alice = client(&cluster, "alice").await;
    let now = history(&alice, &room).await;
    assert_eq!(now[..now.len() - 1], before);
    assert_eq!(now.last().unwrap().kind, "room_restored");
    alice.send(&room, "on").await.expect("the cluster accepts messages");
}
