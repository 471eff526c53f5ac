//! Encryption at rest.

use std::path::PathBuf;

use hansard_client::v1::Visibility;
use hansard_storage::{KeyFile, KeySource, Keyring};

use crate::{
    backup::{create, restore, run, start_from},
    harness::{Cluster, files_with, hansard},
    traffic::client,
};

// Promise secrets-stay-secret: No file of an encrypted cluster contains a message text, and its key can be rotated,
// escrowed and restored.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn encrypted_cluster_stores_no_plaintext_and_its_key_rotates() {
    let mut cluster = Cluster::start(&["--nodes", "3", "--routers", "1", "--shards", "2", "--sealed"]);
    let alice = client(&cluster, "alice").await;
    let room = alice.create_room("plan of the heist", "", Visibility::Private).await.expect("a room").id;
    alice.send(&room, "the vault opens at noon").await.expect("sent");
    let key = cluster.data().join("dev/cluster.key");
    let key_command = |command: &[&str]| {
        let output = hansard().arg("key").args(command).output().unwrap();
        assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
        String::from_utf8(output.stdout).unwrap()
    };
    let (file, copy) = (key.to_str().unwrap(), cluster.data().join("dev/escrow.txt"));
    let phrase = cluster.data().join("dev/phrase.txt");
    std::fs::write(&phrase, "correct horse battery staple\n").unwrap();
    let with_phrase = ["--passphrase-file", phrase.to_str().unwrap()];
    let backups = tempfile::tempdir().unwrap();
    let (store, old_key) = (backups.path().join("store"), backups.path().join("old.key"));
    let before_rotation = create(&cluster, &store);
    std::fs::copy(&key, &old_key).unwrap();
    key_command(&["rotate", file]);
    key_command(&[&["escrow", file, copy.to_str().unwrap()], &with_phrase[..]].concat());
    // The restart flushes everything in memory to disk.
    cluster.restart();
    for node in &cluster.ready.nodes {
        for text in ["the vault opens", "plan of the heist"] {
            assert_eq!(files_with(&node.data, text), Vec::<PathBuf>::new(), "{text}");
        }
        assert!(key_command(&["check", file, "--data", node.data.to_str().unwrap()]).contains("encrypts, needed here"));
    }
    let page = cluster.run("alice", 0, &["history", &room]);
    assert!(page.contains("the vault opens at noon"), "{page}");
    // Without its key, a node reports which key it needs.
    cluster.stop();
    std::fs::remove_file(&key).unwrap();
    let node = &cluster.ready.nodes[0];
    let refused = hansard().arg("node").arg("--data").arg(&node.data).output().unwrap();
    let why = String::from_utf8_lossy(&refused.stderr);
    assert!(
        !refused.status.success() && why.contains("is encrypted with cluster key") && why.contains("--cluster-key"),
        "{why}"
    );
    key_command(&[&["restore", copy.to_str().unwrap(), file], &with_phrase[..]].concat());
    cluster.restart();
    assert!(cluster.run("alice", 0, &["history", &room]).contains("the vault opens at noon"));

    create(&cluster, &store);
    cluster.run("alice", 0, &["send", &room, "the guard leaves at one"]);
    create(&cluster, &store);
    cluster.stop();
    for text in ["the vault opens", "plan of the heist", "the guard leaves"] {
        assert_eq!(files_with(&store, text), Vec::<PathBuf>::new(), "{text}");
    }
    let listed = run(hansard().args(["backup", "list", "--output", "json", "--store"]).arg(&store)).unwrap();
    let ring = KeyFile(key.clone()).keyring().unwrap();
    assert!(ring.keys().iter().all(|key| listed.contains(&key.id().to_string())), "one chain per key: {listed}");
    let verify = |more: &[&str]| {
        run(hansard().args(["backup", "verify", "--store"]).arg(&store).arg("--scratch").arg(backups.path()).args(more))
    };
    verify(&["--cluster-key", file, before_rotation.split(' ').next().unwrap()]).expect("the old key still decrypts");
    assert!(verify(&["--checksums-only"]).unwrap().contains("only the checksums"));
    let newest = files_with(&store, "HANSARDB").into_iter().max().unwrap();
    let intact = std::fs::read(&newest).unwrap();
    std::fs::write(&newest, &intact[..intact.len() - 1]).unwrap();
    assert!(verify(&["--checksums-only"]).unwrap_err().1.contains("truncated"));
    std::fs::write(&newest, intact).unwrap();
    let restored = start_from(&["--nodes", "1", "--routers", "1"], |node| {
        let old = ["--cluster-key", old_key.to_str().unwrap()];
        for result in [verify(&[]), verify(&old), restore(&store, node, &[]), restore(&store, node, &old)] {
            let (code, error) = result.unwrap_err();
            assert!(code == 1 && error.contains(&format!("cluster key {}", ring.newest().id())), "{error}");
        }
        // The newest backup does not need the retired key.
        let new_key = node.with_file_name("dev").join("cluster.key");
        std::fs::create_dir_all(new_key.parent().unwrap()).unwrap();
        std::fs::write(&new_key, Keyring::new(ring.newest().clone()).text()).unwrap();
        restore(&store, node, &["--cluster-key", new_key.to_str().unwrap()]).expect("restored");
    });
    let page = restored.run("alice", 0, &["history", &room, "--after", "0"]);
    assert!(page.contains("the vault opens at noon") && page.contains("the guard leaves at one"), "{page}");
}
