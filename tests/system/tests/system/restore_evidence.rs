//! Tests of what an auditor's evidence shows about a restored cluster.

use std::path::Path;

use hansard_domain::ShardId;

use crate::{
    backup::{create, restore, run, start_from},
    evidence::{create_room, wait_for_signing_keys},
    harness::{Cluster, hansard},
    record::{export, worker},
    traffic::client,
};

// Promise tampering-is-found: Evidence from after a restore does not displace the evidence from before it.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn earlier_evidence_reveals_what_a_restore_has_lost() {
    let folders = tempfile::tempdir().unwrap();
    let [store, before, after, of_room, of_bob] =
        ["backup", "before", "after", "room", "bob"].map(|name| folders.path().join(name));
    let witnessed = folders.path().join("witness");
    let witness = |cluster: &Cluster| run(worker(cluster, &["witness", "--once"]).arg("--folder").arg(&witnessed));
    let args = ["--nodes", "1", "--routers", "1", "--shards", "1"];
    let cluster = Cluster::start(&args);
    let (room, bob) = (create_room(&cluster, "plans"), client(&cluster, "bob").await.person());
    wait_for_signing_keys(&cluster, 1).await;
    create(&cluster, &store);
    cluster.run("alice", 0, &["send", &room, "lost"]);
    // The restore loses all of Bob's entries in the shard.
    cluster.run("bob", 0, &["room", "create", "lost"]);
    assert!(export(&cluster, &before, &[]).status.success());
    witness(&cluster).unwrap();
    drop(cluster);

    let mut cluster = start_from(&args, |node| drop(restore(&store, node, &[]).expect("restored")));
    // The earlier node's key is still listed.
    wait_for_signing_keys(&cluster, 2).await;
    // The restored log must outgrow the earlier one.
    for _ in 0..10 {
        cluster.run("alice", 0, &["send", &room, "later"]);
    }
    for (folder, flags) in [(&of_room, &["--rooms", &room][..]), (&of_bob, &["--person", &bob]), (&after, &[])] {
        assert!(export(&cluster, folder, flags).status.success());
    }
    witness(&cluster).unwrap();
    cluster.stop();

    let verify = |path: &Path, flags: &[&str]| {
        run(hansard()
            .args(["audit", "verify"])
            .arg(path)
            .args(flags)
            .arg("--known")
            .arg(&before)
            .arg("--known")
            .arg(&after))
    };
    let (node, until) = (cluster.data().join("node1"), ["--until", "2999-01-01T00:00:00Z"]);
    for path in [&after, &node] {
        let text = verify(path, &[]).expect("a loss is not tampering");
        assert!(text.contains("known entries were lost in the restore") && !text.contains("restore kept"), "{text}");
    }
    for path in [&after, &of_room, &of_bob] {
        verify(path, &[]).expect("a loss is not an omission");
        let (_, text) = verify(path, &until).unwrap_err();
        let mut of_rooms = text.lines().filter(|line| !line.contains(&ShardId::META.to_string()));
        assert!(of_rooms.any(|line| line.contains("is not complete up to --until")), "{text}");
    }
    assert!(verify(&node, &until).unwrap().contains("Not checked: --until applies only to exports"));
    let text = verify(&witnessed, &[]).expect("the witness has the logs of both clusters");
    assert!(text.contains(" in 2 shards"), "{text}");
}
