//! The Slack API and backups keep working while a part of the cluster is unreachable.

use crate::harness::{BANGALORE, BOSTON, Cluster, eventually, hansard, post_json};

fn run(cluster: &Cluster, who: &str, router: usize, line: &str) -> String {
    cluster.run(who, router, &line.split(' ').collect::<Vec<_>>())
}

/// Posts as Carol through the Slack API in Bangalore. Returns whether the message was accepted.
fn posts_by_name(cluster: &Cluster, channel: &str) -> bool {
    let url = format!("{}/api/chat.postMessage", cluster.ready.routers[BANGALORE].url);
    let bearer = format!("authorization: Bearer {}", cluster.token("carol"));
    post_json(&url, &[&bearer], &format!(r#"{{"channel":"{channel}","text":"firing"}}"#)).1.contains(r#""ok":true"#)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn slack_api_posts_by_name_while_other_shards_are_unreachable() {
    let cluster = &Cluster::start(&["--offices", "--no-search", "--no-files", "--no-push"]);
    let carol = |line: &str| run(cluster, "carol", BANGALORE, line);
    for line in ["room create unused", "room create general"] {
        carol(line);
    }
    cluster.wait_applied();
    cluster.dev(&["cut", "bangalore", "--quiet"]);
    eventually("the office's copies show that the name is unique", || posts_by_name(cluster, "#unused")).await;
    assert!(!posts_by_name(cluster, "general"), "an unreachable room has the same name");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn slack_api_posts_by_name_only_to_a_familiar_room_while_a_shard_has_no_reachable_copy() {
    let cluster = &Cluster::start(&["--offices", "--no-search", "--no-files", "--no-push"]);
    run(cluster, "operator1", BOSTON, "cluster shards add 1 --confined boston,denver");
    for line in ["room create alerts", "send alerts test", "room create unused"] {
        run(cluster, "carol", BANGALORE, line);
    }
    cluster.wait_applied();
    cluster.dev(&["cut", "bangalore", "--quiet"]);
    eventually("the alert is posted", || posts_by_name(cluster, "#alerts")).await;
    assert!(!posts_by_name(cluster, "unused"), "the intended room may be in the confined shard");
}

#[test]
fn backup_uses_a_relay_while_one_link_is_down() {
    let cluster = Cluster::start(&["--offices", "--no-search", "--no-files", "--no-push"]);
    cluster.dev(&["cut", "bangalore", "--from", "boston", "--quiet"]);
    let (store, mut backup) = (tempfile::tempdir().unwrap(), hansard());
    backup.args(["backup", "create", "--store"]).arg(store.path());
    // Unlike worker.toml, an office's settings use the simulated links.
    let backup = backup.arg("--config").arg(cluster.data().join("dev/worker-boston.toml")).output().unwrap();
    assert!(backup.status.success(), "{backup:?}");
    assert!(String::from_utf8_lossy(&backup.stderr).contains("using a relay"), "{backup:?}");
}
