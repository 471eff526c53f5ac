//! Metrics: every metric is documented, labels have low cardinality, and the per-shard values are correct.

use std::collections::BTreeSet;

use hansard_proto::v1::{GetBacklogRequest, GetBacklogResponse, Visibility};

use crate::harness::{Cluster, Over, Person, eventually, get, metric, ready, repository_root, shared};

/// The allowed label names. None identifies a room, user or token.
const LABELS: [&str; 24] = [
    "replica",
    "replica_id",
    "path",
    "service",
    "worker",
    "part",
    "shard",
    "reason",
    "transport",
    "le",
    "name",
    "site",
    "version",
    "process",
    "node",
    "id",
    "from",
    "to",
    "of",
    "certificate",
    "cause",
    "endpoint",
    "outcome",
    "state",
];

/// Returns the names of the metric families, without the suffixes of counter and histogram samples.
fn families(url: &str) -> BTreeSet<String> {
    let text = get(url, "/metrics").expect("metrics");
    text.lines().filter_map(|line| Some(line.strip_prefix("# TYPE ")?.split(' ').next()?.to_owned())).collect()
}

// Promise faults-are-visible: Every metric is documented, and has few labels.
#[test]
fn exported_metrics_match_the_documented_metrics() {
    let cluster = shared();
    let page = std::fs::read_to_string(repository_root().join("docs/operate/metrics.md")).unwrap();
    // The columns are name, kind, labels and meaning.
    let rows: Vec<Vec<&str>> = page
        .lines()
        .filter(|line| line.starts_with("| `"))
        .map(|line| line.split('|').map(|cell| cell.trim().trim_matches('`')).skip(1).collect())
        .collect();
    let mut shown = families(&cluster.ready.nodes[0].metrics);
    shown.extend(families(&cluster.ready.routers[0].metrics));
    for name in &shown {
        assert!(rows.iter().any(|row| row[0] == name), "{name} is not in docs/operate/metrics.md");
    }
    for row in rows {
        // A metric with a `reason` or `outcome` label appears only after its first sample, and a scan metric only if
        // there is a virus scanner. Likewise, this cluster runs no part of the digest worker, and does not archive.
        let needs_sample = matches!(row[2], "reason" | "endpoint, outcome");
        let needs_worker = ["hansard_scan_", "hansard_worker_archive_"].iter().any(|prefix| row[0].starts_with(prefix))
            || row[0] == "hansard_digest_part_running";
        assert!(
            needs_sample || needs_worker || shown.contains(row[0]),
            "{} is in docs/operate/metrics.md but is not exported",
            row[0]
        );
    }
}

// Promise faults-are-visible.
#[test]
fn metric_labels_identify_no_room_user_or_token() {
    let cluster = shared();
    for url in [&cluster.ready.nodes[0].metrics, &cluster.ready.routers[0].metrics] {
        for line in get(url, "/metrics").expect("metrics").lines().filter(|line| line.starts_with("hansard_")) {
            let labels = line.split_once('{').map_or("", |(_, rest)| rest.split_once('}').expect("closed").0);
            for label in labels.split(',').filter(|label| !label.is_empty()) {
                let name = label.split('=').next().unwrap();
                assert!(LABELS.contains(&name), "{line}");
            }
        }
    }
}

// Promise faults-are-visible: The shards' lag and term metrics are correct.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn metrics_show_replication_lag_and_new_terms() {
    let cluster = Cluster::start(&["--nodes", "3", "--routers", "1", "--shards", "1"]);
    let sum = |name: &str| -> u64 {
        let up = cluster.ready.nodes.iter().filter(|node| ready(&node.metrics));
        up.map(|node| metric(&node.metrics, name)).sum()
    };
    // One data shard, and `meta`.
    eventually("both shards have a leader", || sum("hansard_node_leaders") == 2).await;
    eventually("no replica lags", || sum("hansard_node_shard_replication_lag_entries") == 0).await;
    let leads = |at: usize| metric(&cluster.ready.nodes[at].metrics, "hansard_node_leaders") > 0;
    let leaders: Vec<bool> = (0..3).map(leads).collect();
    let follower = leaders.iter().position(|leads| !leads).expect("three nodes, two leaders");
    cluster.kill(cluster.ready.nodes[follower].pid);
    let mut alice = Person::connect(&cluster, Over::Grpc, 0, "alice").await;
    let room = alice.create_room("behind", Visibility::Private).await.id;
    for n in 0..20 {
        alice.say(&room, &n.to_string()).await;
    }
    eventually("the leader reports the lag", || sum("hansard_node_shard_replication_lag_entries") >= 10).await;
    let is_named = |line: &str| {
        line.starts_with("hansard_node_replica_lag_entries{")
            && line.contains(&format!("replica=\"node{}\"", follower + 1))
            && line.rsplit(' ').next().unwrap().parse::<u64>().unwrap() >= 10
    };
    let pages = || cluster.ready.nodes.iter().filter_map(|node| crate::harness::get(&node.metrics, "/metrics"));
    eventually("the lag names the replica", || pages().any(|page| page.lines().any(is_named))).await;
    eventually("the others apply all that is committed", || sum("hansard_node_shard_apply_lag_entries") == 0).await;
    cluster.restart_child(&format!("node{}", follower + 1));
    eventually("the follower catches up", || sum("hansard_node_shard_replication_lag_entries") == 0).await;

    let survivor = (0..3).find(|at| *at != follower && leaders[*at]).expect("a leader");
    let other = (0..3).find(|at| *at != follower && *at != survivor).expect("a third");
    let terms = |at: usize| metric(&cluster.ready.nodes[at].metrics, "hansard_node_terms_total");
    let before = terms(other);
    cluster.kill(cluster.ready.nodes[survivor].pid);
    eventually("another term begins", || terms(other) > before).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn backup_create_is_visible_to_the_alerts_and_the_web_client() {
    let cluster = Cluster::start(&["--nodes", "1", "--routers", "1", "--shards", "1", "--no-search", "--no-files"]);
    let series = r#"hansard_node_worker_still_seconds{worker="backup-on-demand""#;
    let is_reported = || get(&cluster.ready.nodes[0].metrics, "/metrics").unwrap().contains(series);
    assert!(!is_reported());
    crate::backup::create(&cluster, tempfile::tempdir().unwrap().path());
    assert!(is_reported());
    let operator = crate::traffic::client(&cluster, "alice").await;
    let backlog: GetBacklogResponse =
        operator.call("hansard.v1.ClusterService/GetBacklog", &GetBacklogRequest {}, None).await.unwrap();
    assert!(backlog.workers.iter().any(|worker| worker.name == "backup-on-demand"), "{backlog:?}");
}
