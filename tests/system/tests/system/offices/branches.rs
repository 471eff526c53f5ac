//! Rooms on the other side of a network partition can be read as of before the partition, and can be branched.

use serde_json::Value;

use crate::harness::{BANGALORE, BOSTON, Cluster, eventually};

fn refusal(cluster: &Cluster, person: &str, router: usize, args: &[&str]) -> String {
    let output = cluster.try_run(person, router, args);
    assert!(!output.status.success(), "hansard {args:?} succeeds for {person}");
    String::from_utf8(output.stderr).unwrap()
}

fn events(cluster: &Cluster, person: &str, router: usize, room: &str) -> Vec<Value> {
    let output = cluster.try_run(person, router, &["history", room, "--output", "json"]);
    String::from_utf8_lossy(&output.stdout).lines().map(|line| serde_json::from_str(line).unwrap()).collect()
}

pub async fn reachable_room_cannot_be_branched(cluster: &Cluster) {
    let launch = cluster.room("launch");
    cluster.run("alice", BOSTON, &["send", launch, "we ship on Friday"]);
    // The responding node has caught up with the leader, so Bangalore's replica has the message before the partition.
    eventually("Bangalore has a copy of Boston's room", || {
        refusal(cluster, "carol", BANGALORE, &["room", "branch", launch]).contains("HOME_REACHABLE")
    })
    .await;
}

/// Returns the id of Bangalore's branch of `launch`.
pub async fn both_sides_read_stale_history_and_bangalore_branches(cluster: &Cluster) -> String {
    for (person, router, room, expected) in
        [("carol", BANGALORE, "launch", "we ship on Friday"), ("carol", BOSTON, "bangalore", "created the room")]
    {
        // Refer to the room by name, so that the room list is read too.
        eventually(&format!("{room} is read as of before the partition"), || {
            let output = cluster.try_run(person, router, &["history", room]);
            String::from_utf8_lossy(&output.stdout).contains(expected)
                && String::from_utf8_lossy(&output.stderr).contains("(as of ")
        })
        .await;
    }
    let launch = cluster.room("launch");
    let [carols, daves] = ["carol", "dave"].map(|person| cluster.run(person, BANGALORE, &["room", "branch", launch]));
    assert_eq!(carols, daves);
    cluster.run("carol", BANGALORE, &["send", "launch (bangalore)", "Monday is safer"]);
    cluster.run("alice", BOSTON, &["room", "remove", launch, "dave"]);
    carols.trim().to_owned()
}

pub async fn the_origin_links_to_its_branch(cluster: &Cluster, branch: &str) {
    let launch = cluster.room("launch");
    let links = || {
        let links =
            events(cluster, "erin", BOSTON, launch).into_iter().filter(|event| event["kind"] == "branch_linked");
        links.map(|event| event["branch"].clone()).collect::<Vec<_>>()
    };
    eventually("the origin has its link", || !links().is_empty()).await;
    cluster.run("erin", BOSTON, &["room", "branch", launch, "--join", branch]);
    assert!(events(cluster, "erin", BOSTON, branch).iter().any(|event| event["text"] == "Monday is safer"));
    assert!(refusal(cluster, "dave", BANGALORE, &["send", branch, "still here?"]).contains("ROOM_UNKNOWN"));
    assert!(refusal(cluster, "bob", BOSTON, &["room", "branch", launch, "--join", branch]).contains("NOT_MEMBER"));
    assert_eq!(links(), [branch]);

    let has_name = |room: &str| {
        let history = events(cluster, "erin", BOSTON, room);
        history.is_empty() || history.iter().any(|event| event["name"].to_string().contains("launch"))
    };
    assert!(has_name(branch));
    cluster.run("alice", BOSTON, &["audit", "erase", launch, "1", "--ground", "GDPR 17"]);
    eventually("no copy of the erased name remains", || !has_name(launch) && !has_name(branch)).await;
}
