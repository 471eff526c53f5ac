//! Exports, witnesses and watchers continue when a cluster adds nodes and shards, including confined shards.

use std::path::Path;
use std::process::Command;

use hansard_domain::RoomId;
use hansard_domain::limits::SLOTS;
use serde_json::Value;

use crate::evidence::{audit, create_room, output_text, read_with_python, succeeds, verify, wait_for_signing_keys};
use crate::harness::{Cluster, eventually, hansard};
use crate::record::worker;

fn with_path(mut command: Command, flag: &str, path: &Path) -> Command {
    command.arg(flag).arg(path);
    command
}

fn status(cluster: &Cluster) -> Value {
    serde_json::from_str(&cluster.run("alice", 0, &["cluster", "status", "--output", "json"])).unwrap()
}

/// Starts and joins the nodes 4 to 6, and waits until they have taken over all replicas of one initial shard.
async fn add_nodes(cluster: &Cluster) {
    let names = ["node4", "node5", "node6"];
    names.iter().for_each(|name| cluster.restart_child(name));
    wait_for_signing_keys(cluster, 6).await;
    let nodes = status(cluster)["nodes"].as_array().unwrap().clone();
    let added = nodes.iter().filter(|node| names.iter().any(|name| node["name"] == *name));
    let ids: Vec<&Value> = added.map(|node| &node["id"]).collect();
    for id in &ids {
        cluster.run("alice", 0, &["cluster", "join", id.as_str().unwrap()]);
    }
    let has_moved = |shard: &Value| shard["voters"].as_array().unwrap().iter().all(|voter| ids.contains(&voter));
    eventually("a shard has only new voters", || status(cluster)["shards"].as_array().unwrap().iter().any(has_moved))
        .await;
}

// Promise exports-are-complete: Evidence from before a growth verifies what follows it, although the new nodes' keys
// were unknown. An export that omits an added shard fails.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn evidence_from_before_a_growth_verifies_the_grown_cluster() {
    let flags = "--nodes 3 --spare-nodes 3 --routers 1 --shards 2 --no-search --no-files --no-push";
    let cluster = Cluster::start(&flags.split(' ').collect::<Vec<_>>());
    let temporary = tempfile::tempdir().unwrap();
    let [keys, before, resumed, witnessed, watched] =
        ["keys", "before", "resumed", "witnessed", "watched"].map(|name| temporary.path().join(name));
    let export = |folder: &Path| succeeds(with_path(worker(&cluster, &["export"]), "--folder", folder));
    let witness = || succeeds(with_path(worker(&cluster, &["witness", "--once"]), "--folder", &witnessed));
    let watch = || succeeds(with_path(audit(&cluster, &["watch", "--once"]), "--state", &watched));
    cluster.run("alice", 0, &["send", &create_room(&cluster, "old"), "before the growth"]);
    wait_for_signing_keys(&cluster, 3).await;
    std::fs::write(&keys, audit(&cluster, &["keys"]).output().unwrap().stdout).unwrap();
    export(&before);
    export(&resumed);
    witness();
    watch();

    add_nodes(&cluster).await;
    let added = cluster.add_shards("alice", 2, &[]);
    // An empty shard has no checkpoint to witness, so each shard gets a room. An added shard is the last to be filled.
    for shard in ["0", "1"].map(str::to_owned).iter().chain(&added) {
        cluster.set_weight("alice", shard, 1);
        cluster.fill_only("alice", std::slice::from_ref(shard));
        create_room(&cluster, &format!("in shard {shard}"));
    }
    let room = create_room(&cluster, "new");
    assert!(usize::from(room.parse::<RoomId>().unwrap().slot()) >= SLOTS, "{room} is in an initial shard");
    cluster.run("alice", 0, &["send", &room, "after the growth"]);
    // Leaderships are still being balanced, and a new leader has no checkpoint until it has collected signatures.
    eventually("the watcher checks all shards", || watch().contains("in 5 shards match")).await;
    export(&resumed);
    eventually("the witness stores all shards", || witness().contains("from 5 shards")).await;

    let passes = |path: &Path, known: &[&Path]| {
        let output = verify(path, known);
        assert!(output.status.success(), "{}", output_text(&output));
        output_text(&output)
    };
    assert!(passes(&before, &[&keys]).contains("is complete and verified"));
    let report = passes(&resumed, &[&keys, &before]);
    assert!(report.contains("is complete and verified") && report.contains("in 5 shards"), "{report}");
    passes(&resumed, &[&witnessed, &watched]);
    passes(&witnessed, &[]);
    let python = read_with_python(&resumed);
    assert!(python.status.success(), "{}", output_text(&python));

    let mut manifest: Value = serde_json::from_slice(&std::fs::read(resumed.join("manifest.json")).unwrap()).unwrap();
    let shard = status(&cluster)["shards"][4]["id"].as_str().unwrap().to_owned();
    let checkpoint =
        std::fs::read_to_string(witnessed.join(manifest["cluster"].as_str().unwrap()).join(&shard).join("checkpoint"));
    assert!(checkpoint.unwrap().contains(&shard), "the witness has stored the added shard");
    manifest["shards"].as_object_mut().unwrap().remove(&shard);
    manifest["proved"].as_array_mut().unwrap().retain(|proved| *proved != shard);
    std::fs::write(resumed.join("manifest.json"), manifest.to_string()).unwrap();
    for output in [verify(&resumed, &[]), read_with_python(&resumed)] {
        let text = output_text(&output);
        assert!(!output.status.success() && text.contains("missing") && text.contains(&shard), "{text}");
    }
}

/// Checks a cluster with offices, in which `marker` occurs only in a shard that is confined to Boston and Denver.
pub fn evidence_respects_confinement(cluster: &Cluster, marker: &str) {
    let temporary = tempfile::tempdir().unwrap();
    let [inside, outside, witnessed] = ["inside", "outside", "witnessed"].map(|name| temporary.path().join(name));
    let worker_at = |site: &str, args: &[&str], folder: &Path| {
        let mut command = hansard();
        command.arg("worker").args(args).arg("--folder").arg(folder);
        command.arg("--config").arg(cluster.data().join(format!("dev/worker-{site}.toml")));
        command
    };
    let has_marker = |folder: &Path| {
        let mut files = std::fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path());
        files.any(|path| std::fs::read_to_string(path).is_ok_and(|text| text.contains(marker)))
    };
    let refused = worker_at("bangalore", &["export"], &outside).output().unwrap();
    let why = output_text(&refused);
    assert!(refused.status.code() == Some(3) && why.contains("confined to boston and denver"), "{why}");

    succeeds(worker_at("bangalore", &["export", "--skip-confined"], &outside));
    let mut export = with_path(worker_at("denver", &["export"], &inside), "--files", &cluster.data().join("files"));
    export.arg(format!("--site-files=boston={}", cluster.data().join("files-boston").display()));
    succeeds(export);
    assert_eq!((has_marker(&inside), has_marker(&outside)), (true, false));
    succeeds(worker_at("bangalore", &["witness", "--once"], &witnessed));
    for (folder, verdict) in
        [(&inside, "is complete and verified"), (&outside, "is a partial export: everything, without")]
    {
        let report = verify(folder, &[]);
        assert!(report.status.success() && output_text(&report).contains(verdict), "{}", output_text(&report));
        for output in [verify(folder, &[&witnessed]), read_with_python(folder)] {
            assert!(output.status.success(), "{}", output_text(&output));
        }
    }
}
