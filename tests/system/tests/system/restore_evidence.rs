//! Tests of what an auditor's evidence shows about a restored cluster.

use crate::{
    backup::{create, restore, start_from},
    evidence::{create_room, verify, wait_for_signing_keys},
    harness::Cluster,
    record::export,
};

// Promise tampering-is-found: Evidence from after a restore does not displace the evidence from before it.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn lost_entries_are_reported_for_an_export_and_a_data_directory() {
    let folders = tempfile::tempdir().unwrap();
    let [store, before, after] = ["backup", "before", "after"].map(|name| folders.path().join(name));
    let args = ["--nodes", "1", "--routers", "1", "--shards", "1"];
    let cluster = Cluster::start(&args);
    let room = create_room(&cluster, "plans");
    wait_for_signing_keys(&cluster, 1).await;
    create(&cluster, &store);
    cluster.run("alice", 0, &["send", &room, "lost"]);
    assert!(export(&cluster, &before, &[]).status.success());
    drop(cluster);

    let mut cluster = start_from(&args, |node| drop(restore(&store, node, &[]).expect("restored")));
    // The earlier node's key is still listed.
    wait_for_signing_keys(&cluster, 2).await;
    // The restored log must outgrow the earlier one.
    for _ in 0..10 {
        cluster.run("alice", 0, &["send", &room, "later"]);
    }
    assert!(export(&cluster, &after, &[]).status.success());
    cluster.stop();
    for path in [&after, &cluster.data().join("node1")] {
        let output = verify(path, &[&before, &after]);
        let text = String::from_utf8_lossy(&output.stdout);
        assert!(output.status.success(), "{output:?}");
        assert!(text.contains("known entries were lost in the restore"), "{text}");
        assert!(!text.contains("that the restore kept"), "{text}");
    }
}
