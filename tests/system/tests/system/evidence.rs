//! The audit log can be verified without the cluster, and by an independent reader that shares no code with Hansard.

use std::collections::BTreeSet;
use std::io::{BufRead, BufReader};
use std::path::Path;
use std::process::{Command, Output, Stdio};
use std::sync::Arc;
use std::time::Duration;

use hansard_domain::{Change, Key, Rows, Table};
use hansard_evidence::History;
use hansard_record::{Record, RecordConfig};
use hansard_runtime::net::{TcpTransport, TlsPaths};
use hansard_storage::{FreshIdentity, Options, RocksOptions, Store};
use serde_json::Value;

use crate::harness::{Cluster, binary, eventually, hansard, repository_root, request_id, shared};
use crate::record::worker;
use crate::traffic::client;

pub fn output_text(output: &Output) -> String {
    String::from_utf8_lossy(&[&output.stdout[..], &output.stderr].concat()).into_owned()
}

pub fn succeeds(mut command: Command) -> String {
    let output = command.output().unwrap();
    assert!(output.status.success(), "{}", output_text(&output));
    output_text(&output)
}

/// Runs `hansard audit verify` without any connection to the cluster.
pub fn verify(path: &Path, known: &[&Path]) -> Output {
    let mut command = hansard();
    command.args(["audit", "verify"]).arg(path);
    for known in known {
        command.arg("--known").arg(known);
    }
    command.output().unwrap()
}

/// Checks an export with the independent Python reader.
pub fn read_with_python(folder: &Path) -> Output {
    let reader = repository_root().join("tests/reader/export.py");
    Command::new("python3").arg("-B").arg(reader).arg(folder).output().expect("python3")
}

pub fn audit(cluster: &Cluster, args: &[&str]) -> Command {
    let mut command = hansard();
    command.arg("audit").args(args).arg("--config").arg(cluster.data().join("dev/worker.toml"));
    command
}

pub fn create_room(cluster: &Cluster, name: &str) -> String {
    let room = cluster.run("alice", 0, &["room", "create", name, "--output", "json"]);
    let room: Value = serde_json::from_str(room.lines().next().unwrap()).unwrap();
    room["id"].as_str().or_else(|| room["room"]["id"].as_str()).expect("an id").to_owned()
}

/// Creates a room with messages, an edit and a deletion, and returns its id.
fn create_sample_room(cluster: &Cluster, name: &str) -> String {
    let id = create_room(cluster, name);
    for text in ["one", "=cmd|' /C calc'!A0", "<script>alert(1)</script>", "four \u{1f600}"] {
        cluster.run("alice", 0, &["send", &id, text]);
    }
    cluster.run("alice", 0, &["edit", &id, "3", "two"]);
    cluster.run("alice", 0, &["redact", &id, "2"]);
    id
}

/// Waits until `nodes` nodes have announced their checkpoint signing keys, which they do within a second of the
/// bootstrap.
pub async fn wait_for_signing_keys(cluster: &Cluster, nodes: usize) {
    let keys = || output_text(&audit(cluster, &["keys"]).output().unwrap()).matches("/node/").count();
    eventually("all nodes sign", || keys() == nodes).await;
}

// Promise tampering-is-found: On any machine, two independent readers can verify that an export's lines match the audit
// log, that none is missing, and that a majority of nodes signed them.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn two_independent_readers_verify_an_export_offline() {
    let cluster = shared();
    let room = create_sample_room(cluster, "to be proved");
    wait_for_signing_keys(cluster, 3).await;
    let folders = tempfile::tempdir().unwrap();
    let at = |name: &str| folders.path().join(name);
    std::fs::write(at("keys"), succeeds(audit(cluster, &["keys"]))).unwrap();
    let mut alice = String::new();
    for (name, option) in [("all", None), ("room", Some("--rooms")), ("person", Some("--person"))] {
        let mut command = worker(cluster, &["export", "--name", name]);
        command.arg("--folder").arg(at(name));
        if let Some(option) = option {
            command.arg(option).arg(if name == "room" { &room } else { &alice });
        }
        succeeds(command);
        let verified = verify(&at(name), &[&at("keys")]);
        assert!(
            verified.status.success() && output_text(&verified).contains("signed by"),
            "{name}: {}",
            output_text(&verified)
        );
        let read = read_with_python(&at(name));
        assert!(read.status.success(), "{name}: {}", output_text(&read));
        let manifest: Value = serde_json::from_slice(&std::fs::read(at(name).join("manifest.json")).unwrap()).unwrap();
        if name == "room" {
            let member = &manifest["members"][&room][0];
            assert_eq!((&member["role"], &member["from_seq"]), (&"owner".into(), &1.into()), "{manifest}");
            alice = member["person"].as_str().unwrap().to_owned();
        }
    }

    let mut files = std::fs::read_dir(at("room")).unwrap().map(|entry| entry.unwrap().path());
    let file = files.find(|path| std::fs::read_to_string(path).is_ok_and(|text| text.contains("<script>"))).unwrap();
    let text = std::fs::read_to_string(&file).unwrap();
    std::fs::write(&file, text.replace("alert(1)", "alert(2)")).unwrap();
    for found in [verify(&at("room"), &[]), read_with_python(&at("room"))] {
        assert!(!found.status.success() && output_text(&found).contains("line 4"), "{}", output_text(&found));
    }
}

// Promise all-is-recorded: An export is recorded with an entry for each shard whose audit log it reads.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn export_is_recorded_for_every_shard_it_reads() {
    let cluster = shared();
    let dev = |name: &str| cluster.data().join("dev").join(name);
    let config = RecordConfig {
        nodes: vec![cluster.ready.nodes[0].rpc.clone()],
        site: "boston".to_owned(),
        tls: Some(TlsPaths::mutual(dev("worker.pem"), dev("worker.key"), dev("ca.pem"))),
        retry_timeout: Duration::from_secs(10),
    };
    let record = Record::new(config, Arc::new(TcpTransport)).unwrap();
    let folders = tempfile::tempdir().unwrap();
    let export = |name: &str| {
        let mut command = worker(cluster, &["export", "--name", name]);
        command.arg("--folder").arg(folders.path().join(name));
        succeeds(command);
        folders.path().join(name)
    };
    let (short, lost) = (request_id(), request_id());
    let manifest: Value =
        serde_json::from_slice(&std::fs::read(export(&short).join("manifest.json")).unwrap()).unwrap();
    let shards = manifest["shards"].as_object().unwrap().iter();
    let read: BTreeSet<String> =
        shards.filter(|(_, part)| part["read_to"] != 0).map(|(shard, _)| shard.clone()).collect();
    assert!(read.len() > 1, "{manifest}");

    // An export whose cursor is ahead, but whose folder is gone, starts again from the beginning.
    for shard in record.shards().await.unwrap() {
        record.move_cursor(&lost, shard, 1).await.unwrap();
    }
    let mut recorded = BTreeSet::new();
    for file in std::fs::read_dir(export(&lost)).unwrap().map(|entry| entry.unwrap().path()) {
        let text = if file.is_file() { std::fs::read_to_string(&file).unwrap() } else { String::new() };
        for line in text.lines().filter(|line| line.contains("\"cursor_begun\"") && line.contains(&short)) {
            let line: Value = serde_json::from_str(line).unwrap();
            recorded.insert(line["subject_shard"].as_str().unwrap().to_owned());
        }
    }
    assert_eq!(recorded, read);
}

// Promise tampering-is-found.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn witness_and_watcher_verify_new_checkpoints_against_stored_ones() {
    let cluster = shared();
    wait_for_signing_keys(cluster, 3).await;
    let folders = tempfile::tempdir().unwrap();
    let (witness, state) = (folders.path().join("witness"), folders.path().join("state.json"));
    let rounds = || {
        let mut command = worker(cluster, &["witness", "--once"]);
        command.arg("--folder").arg(&witness);
        succeeds(command);
        let mut command = audit(cluster, &["watch", "--once", "--name", "watch-in-test"]);
        command.arg("--state").arg(&state);
        succeeds(command)
    };
    assert!(rounds().contains("shards match the signed checkpoints"));
    let earlier = folders.path().join("earlier.json");
    std::fs::copy(&state, &earlier).unwrap();
    create_sample_room(cluster, "later");
    rounds();
    let verified = verify(&witness, &[&state]);
    assert!(verified.status.success(), "{}", output_text(&verified));

    // The keys in the folder prove nothing, because a forger could replace them.
    let report = |flags: &[&str]| {
        let output =
            hansard().args(["audit", "verify", "--output", "json"]).arg(&witness).args(flags).output().unwrap();
        let report: Value = serde_json::from_slice(&output.stdout).unwrap();
        (output.status.code(), report["unverifiedKeys"].as_array().unwrap().is_empty())
    };
    assert_eq!(report(&["--strict"]), (Some(3), false));
    assert_eq!(report(&[]), (Some(0), false));
    let trusted = ["--strict", "--known", earlier.to_str().unwrap()];
    assert_eq!(report(&trusted), (Some(0), true));

    let export = folders.path().join("export");
    let mut command = worker(cluster, &["export", "--name", "after-witness"]);
    command.arg("--folder").arg(&export);
    succeeds(command);
    let verified = verify(&export, &[&witness]);
    assert!(verified.status.success(), "{}", output_text(&verified));

    // A forger who has one node's key lists only that key, so that it looks like a majority.
    let logs = std::fs::read_dir(&witness).unwrap().next().unwrap().unwrap().path();
    let mut originals = Vec::new();
    for log in std::fs::read_dir(&logs).unwrap().map(|log| log.unwrap().path()).filter(|log| log.is_dir()) {
        let [note, keys] = ["checkpoint", "keys"].map(|name| std::fs::read_to_string(log.join(name)).unwrap());
        let signer = keys.lines().find(|key| note.contains(&format!(" {} ", key.split('+').next().unwrap()))).unwrap();
        std::fs::write(log.join("keys"), format!("{signer}\n")).unwrap();
        originals.push((log.join("keys"), keys));
    }
    assert_eq!(report(&trusted), (Some(3), true));
    // A forced failover also leaves one signer, so only --strict fails.
    assert_eq!(report(&trusted[1..]), (Some(0), true));
    for (path, keys) in originals {
        std::fs::write(path, keys).unwrap();
    }

    let shard = logs.join("0".repeat(32));
    let note = std::fs::read_to_string(shard.join("checkpoint")).unwrap();
    let size = note.lines().nth(1).unwrap();

    // An older checkpoint contradicts the witness, although the newest one agrees with it.
    let older = folders.path().join("older");
    std::fs::write(&older, note.replacen(&format!("\n{size}\n"), "\n1\n", 1)).unwrap();
    let found = verify(&witness, &[&older, &state]);
    assert_eq!(found.status.code(), Some(3), "{}", output_text(&found));
    assert!(output_text(&found).contains("entries 0 to 0: these entries differ"), "{}", output_text(&found));

    // Simulate a rollback of the cluster: the witness has a larger checkpoint.
    std::fs::write(shard.join("checkpoint"), note.replacen(&format!("\n{size}\n"), &format!("\n9{size}\n"), 1))
        .unwrap();
    let mut command = worker(cluster, &["witness", "--once", "--patience-seconds", "1"]);
    let rolled_back = command.arg("--folder").arg(&witness).output().unwrap();
    assert_eq!(rolled_back.status.code(), Some(3), "{}", output_text(&rolled_back));
    assert!(output_text(&rolled_back).contains("but an earlier one had"), "{}", output_text(&rolled_back));

    // Simulate a disk that is too small for the export.
    let mut limited = Command::new("sh");
    limited.args(["-c", "ulimit -f 16; trap '' XFSZ; exec \"$@\"", "sh"]).arg(binary());
    limited.args(["worker", "export", "--name", "no-room-left", "--folder"]).arg(folders.path().join("small"));
    let refused = limited.arg("--config").arg(cluster.data().join("dev/worker.toml")).output().unwrap();
    assert!(
        !refused.status.success() && output_text(&refused).contains("check the free disk space"),
        "{}",
        output_text(&refused)
    );
}

// Promise tampering-is-found.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn witness_stores_checkpoints_in_another_clusters_room() {
    let cluster = Cluster::start(&["--nodes", "1", "--routers", "1", "--shards", "1"]);
    let other = shared();
    wait_for_signing_keys(&cluster, 1).await;
    let room = create_room(other, "witness");
    other.run("alice", 0, &["send", &room, "Checkpoints of Acme stand here."]);
    let checkpoints = |posted: &str| posted.matches("\\n\\n\u{2014} ").count();
    // Runs the witness until the room has at least `min` checkpoints, and returns the room's history.
    let posts = async |min: usize| {
        let mut posted = String::new();
        eventually("the messages are signed and witnessed", || {
            let mut command = worker(&cluster, &["witness", "--once", "--room", &room]);
            command.args(["--router", &other.ready.routers[0].grpc, "--token", &other.token("alice")]);
            assert!(succeeds(command).contains("shards in room"));
            posted = other.run("alice", 0, &["history", &room, "--limit", "1000", "--output", "json"]);
            checkpoints(&posted) >= min
        })
        .await;
        posted
    };
    create_sample_room(&cluster, "first");
    let first = posts(2).await;
    create_sample_room(&cluster, "later");
    let posted = posts(checkpoints(&first) + 1).await;
    let keys = posted.lines().filter(|line| line.contains("/node/") && checkpoints(line) == 0).count();
    assert_eq!(keys, 1, "a restarted witness posts the keys only once: {posted}");

    let folders = tempfile::tempdir().unwrap();
    let (known, export) = (folders.path().join("known"), folders.path().join("export"));
    std::fs::write(&known, &posted).unwrap();
    let mut command = worker(&cluster, &["export"]);
    command.arg("--folder").arg(&export);
    succeeds(command);
    let verified = verify(&export, &[&known]);
    assert!(verified.status.success(), "{}", output_text(&verified));

    // Simulate a rewritten audit log by changing the witnessed root hashes.
    let forked = posted.lines().map(|line| {
        let mut message: Value = serde_json::from_str(line).unwrap();
        let text = message["text"].as_str().unwrap_or_default().to_owned();
        if checkpoints(line) > 0 {
            let mut lines: Vec<&str> = text.split('\n').collect();
            lines[2] = "AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA=";
            message["text"] = lines.join("\n").into();
        }
        format!("{message}\n")
    });
    std::fs::write(&known, forked.collect::<String>()).unwrap();
    let found = verify(&export, &[&known]);
    assert!(
        !found.status.success() && output_text(&found).contains("history was rewritten"),
        "{}",
        output_text(&found)
    );
}

// Promise tampering-is-found: A watcher reports a shard that provides no checkpoint.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn watcher_reports_a_shard_without_new_checkpoints() {
    let cluster = Cluster::start(&["--nodes", "3", "--routers", "1", "--shards", "1"]);
    wait_for_signing_keys(&cluster, 3).await;
    let folder = tempfile::tempdir().unwrap();
    let mut command = audit(&cluster, &["watch", "--patience-seconds", "5"]);
    command.arg("--state").arg(folder.path().join("state.json"));
    let mut watcher = command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
    let mut first = String::new();
    BufReader::new(watcher.stdout.take().unwrap()).read_line(&mut first).unwrap();
    assert!(first.contains("shards match the signed checkpoints"), "{first}");

    // The remaining node still reports the shard placement, but leads no shard.
    cluster.ready.nodes[1..].iter().for_each(|node| cluster.kill(node.pid));
    eventually("the watcher exits", || watcher.try_wait().unwrap().is_some()).await;
    let ended = watcher.wait_with_output().unwrap();
    let printed = output_text(&ended);
    assert!(
        printed.contains("hansard: shard ") && printed.contains(" has provided no verifiable checkpoint since "),
        "{printed}"
    );
    assert_eq!(ended.status.code(), Some(7), "{printed}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn sdk_history_check_detects_forks_and_missing_shards() {
    let cluster = shared();
    wait_for_signing_keys(cluster, 3).await;
    let (alice, mut history) = (client(cluster, "alice").await, History::default());
    alice.check_history(&mut history).await.unwrap();
    create_sample_room(cluster, "remembered");
    let signed = async {
        let mut grown = 0;
        while grown < 7 {
            grown += alice.check_history(&mut history).await.unwrap();
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
    };
    tokio::time::timeout(Duration::from_secs(60), signed).await.expect("the messages are signed");

    // Simulate rewritten audit logs by changing the remembered root hashes.
    let mut other = serde_json::to_value(&history).unwrap();
    for note in other["checkpoints"].as_object_mut().unwrap().values_mut() {
        let mut lines: Vec<&str> = note.as_str().unwrap().split('\n').collect();
        lines[2] = "AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA=";
        *note = lines.join("\n").into();
    }
    let mut other: History = serde_json::from_value(other).unwrap();
    let refused = alice.check_history(&mut other).await.unwrap_err();
    assert!(refused.to_string().contains("was forked"), "{refused}");

    // Simulate a cluster that omits a shard.
    let (mut other, absent) = (serde_json::to_value(&history).unwrap(), "f".repeat(32));
    let checkpoints = other["checkpoints"].as_object_mut().unwrap();
    let (name, note) = checkpoints.iter().next().expect("some are remembered");
    let (cluster, shard) = name.split_once('/').unwrap();
    let (name, note) = (format!("{cluster}/{absent}"), note.as_str().unwrap().replacen(shard, &absent, 1));
    checkpoints.insert(name, note.into());
    let mut other: History = serde_json::from_value(other).unwrap();
    let refused = alice.check_history(&mut other).await.unwrap_err().to_string();
    assert!(refused.contains(&absent) && refused.contains("but an earlier one had"), "{refused}");
}

// Promise tampering-is-found.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn verify_detects_tampering_in_a_stopped_nodes_folder() {
    let mut cluster = Cluster::start(&["--nodes", "1", "--routers", "1", "--shards", "2"]);
    let room = create_sample_room(&cluster, "kept here");
    let data = cluster.data().join("node1");
    wait_for_signing_keys(&cluster, 1).await;
    // Rotate the signing key. A verifier that knows the old key trusts the new one.
    let (keys, export) = (cluster.data().join("keys"), cluster.data().join("export"));
    let first = succeeds(audit(&cluster, &["keys"]));
    std::fs::write(&keys, &first).unwrap();
    let mut command = hansard();
    command.args(["node", "new-key", "--data"]).arg(&data);
    succeeds(command);
    eventually("the node has another key", || succeeds(audit(&cluster, &["keys"])) != first).await;
    let mut command = worker(&cluster, &["export"]);
    command.arg("--folder").arg(&export);
    succeeds(command);
    let verified = verify(&export, &[&keys]);
    assert!(verified.status.success(), "{}", output_text(&verified));
    assert!(read_with_python(&export).status.success(), "{}", output_text(&read_with_python(&export)));

    let running = verify(&data, &[]);
    assert!(output_text(&running).contains("stop that process"), "{}", output_text(&running));
    cluster.stop();
    let intact = verify(&data, &[]);
    assert!(intact.status.success(), "{}", output_text(&intact));
    for (known, is_compared) in [(&keys, false), (&export, true)] {
        let text = output_text(&verify(&data, &[known]));
        assert_eq!(text.contains("is complete and verified"), is_compared, "{text}");
        assert_eq!(text.contains("Not checked: the keys in --known"), !is_compared, "{text}");
    }

    let options = Options::new(&data, FreshIdentity { store: [0; 16], node: 0 });
    let store = Store::open_real(options, RocksOptions::default()).unwrap();
    for shard in store.shards() {
        let rows = store.shard(shard).unwrap().rows();
        let mut changes = Vec::new();
        let change = &mut |key: &[u8], value: &[u8]| {
            let (mut value, text) = (value.to_vec(), b"alert(1)");
            if let Some(at) = value.windows(text.len()).position(|part| part == text) {
                value[at..at + text.len()].copy_from_slice(b"alert(2)");
                changes.push(Change { table: Table::Event, key: Key::new(key), value: Some(value.into()) });
            }
            true
        };
        rows.scan(Table::Event, &[], &[0xff; 25], false, change).unwrap();
        if let Some(mark) = rows.applied().filter(|_| !changes.is_empty()) {
            rows.commit(changes, mark).unwrap();
        }
    }
    store.close().unwrap();
    drop(store);
    let found = verify(&data, &[]);
    assert!(!found.status.success() && output_text(&found).contains("--rejoin"), "{}", output_text(&found));
    assert!(output_text(&found).contains("computed root hash differs"), "{room}: {}", output_text(&found));
}
