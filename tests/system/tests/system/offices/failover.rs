//! After an office is destroyed, two operators force a failover of its shard. Its followers and watchers continue.

use std::path::Path;

use serde_json::Value;
use tempfile::TempDir;

use crate::evidence::read_with_python;
use crate::harness::{BOSTON, Cluster, Item, Over, Person, eventually, hansard};

/// A follower of Bangalore's room and an audit watcher's state, both from before the office is destroyed.
pub struct Followers {
    alice: Person,
    /// The seq of Alice's last message.
    acked: u64,
    folder: TempDir,
}

/// Runs a worker or audit command with `path` as its last argument, asserts success, and returns stdout.
fn succeeds(cluster: &Cluster, args: &[&str], path: &Path) -> String {
    let mut command = hansard();
    command.args(args).arg(path);
    if !args.contains(&"verify") {
        command.arg("--config").arg(cluster.data().join("dev/worker.toml"));
    }
    let output = command.output().unwrap();
    assert!(output.status.success(), "{args:?}: {output:?}");
    String::from_utf8(output.stdout).unwrap()
}

fn watch(cluster: &Cluster, folder: &Path) {
    succeeds(cluster, &["audit", "watch", "--once", "--state"], &folder.join("watch.json"));
}

pub async fn follow_bangalore(cluster: &Cluster) -> Followers {
    let (room, folder) = (cluster.room("bangalore"), tempfile::tempdir().unwrap());
    let mut alice = Person::connect(cluster, Over::Grpc, BOSTON, "alice").await;
    alice.join(room).await;
    let acked = alice.say(room, "is that smoke?").await.seq;
    alice.follow(room, acked - 1).await;
    assert_eq!(alice.next_event(room).await.seq, acked);
    watch(cluster, folder.path());
    Followers { alice, acked, folder }
}

// Promise acks-survive-office-loss.
pub async fn two_operators_fail_over_the_office(cluster: &Cluster, Followers { mut alice, acked, folder }: Followers) {
    let room = cluster.room("bangalore");
    let mut requested = Vec::new();
    eventually("the office is unreachable", || {
        let args = ["cluster", "failover", "bangalore", "--gone", "--output", "json"];
        let output = cluster.try_run("alice", BOSTON, &args);
        let stderr = String::from_utf8_lossy(&output.stderr);
        assert!(output.status.success() || stderr.contains("OFFICE_ANSWERS"), "{stderr}");
        requested = output.stdout;
        output.status.success()
    })
    .await;
    let approval: Value = serde_json::from_slice(&requested).unwrap();
    let done = cluster.run("operator1", BOSTON, &["operator", "confirm", approval["id"].as_str().unwrap()]);
    assert!(done.contains("permanently remove office bangalore"), "{done}");

    let next = alice.say(room, "we continue").await.seq;
    let Item::Gap(gap) = alice.next_item(room).await else { panic!("no gap for the skipped seqs") };
    assert_eq!((gap.from_seq, gap.to_seq), (acked + 1, next - 2));
    let events = alice.events(room, next - 1, next).await;
    assert_eq!((&*events[0].kind, events[0].target_seq), ("room_restored", acked));

    watch(cluster, folder.path());
    let (export, known) = (folder.path().join("export"), folder.path().join("watch.json"));
    succeeds(cluster, &["worker", "export", "--name", "after-the-fire", "--folder"], &export);
    let verified = succeeds(cluster, &["audit", "verify", "--known", known.to_str().unwrap()], &export);
    assert!(verified.contains("of bangalore, declared destroyed"), "{verified}");
    assert!(verified.contains("may be incomplete") && verified.trim_end().ends_with("may be lost"), "{verified}");
    let read = read_with_python(&export);
    assert!(read.status.success(), "{read:?}");
}
