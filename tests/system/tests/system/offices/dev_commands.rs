//! The effects and output of `hansard dev partition`, `join` and `burn`.

use crate::harness::{BANGALORE, BOSTON, Cluster, DENVER, eventually};

fn refusal(cluster: &Cluster, args: &[&str]) -> String {
    let output = cluster.try_dev(args);
    assert!(!output.status.success(), "hansard dev {args:?} succeeds");
    String::from_utf8(output.stderr).unwrap()
}

pub fn all_offices_share_a_room(cluster: &Cluster) {
    let sites: Vec<&str> = cluster.ready.routers.iter().map(|router| router.site.as_str()).collect();
    assert_eq!(sites, ["boston", "denver", "bangalore"]);
    cluster.run("carol", BANGALORE, &["send", cluster.room("general"), "good evening"]);
    assert!(cluster.run("bob", DENVER, &["history", cluster.room("general")]).contains("good evening"));
    assert!(refusal(cluster, &["cut", "paris"]).contains("the offices are boston, denver, bangalore"));
    assert!(refusal(cluster, &["join", "denver"]).contains("not isolated"));
}

pub async fn both_sides_keep_sending(cluster: &Cluster) {
    let status = cluster.dev(&["status"]);
    let partitioned: Vec<&str> = status.lines().filter(|line| line.trim_end().ends_with("cut")).collect();
    assert!(partitioned.len() == 3 && partitioned.iter().all(|line| line.contains("bangalore")), "{status}");
    for (person, router, room) in [("alice", BOSTON, "boston"), ("carol", BANGALORE, "bangalore")] {
        // A user's second message is sent only after the first was acked.
        eventually(&format!("messages are acked in {room}"), || {
            let history = cluster.try_run(person, router, &["history", cluster.room(room), "--output", "json"]);
            String::from_utf8_lossy(&history.stdout).contains("(2, ")
        })
        .await;
    }
}

// Promise acked-is-durable.
pub fn join_finds_all_acked_messages(cluster: &Cluster) {
    let report = cluster.dev(&["join", "bangalore"]);
    assert!(report.contains("0 lost, 0 duplicated, 0 reordered"), "{report}");
    // At least the message to the company-wide room had to wait for the WAN link.
    for zero_count in [" 0 messages in bangalore", " 0 in boston", " 0 acked since"] {
        assert!(!report.contains(zero_count), "{report}");
    }
}

pub fn burn_destroys_the_office(cluster: &Cluster) {
    assert!(cluster.dev(&["burn", "bangalore"]).contains("hansard cluster failover bangalore"));
    for node in &cluster.ready.nodes {
        assert_eq!(node.data.exists(), node.site != "bangalore");
    }
    assert!(refusal(cluster, &["restart", "node3"]).contains("destroyed"));
    assert!(refusal(cluster, &["join", "bangalore"]).contains("destroyed"));
}
