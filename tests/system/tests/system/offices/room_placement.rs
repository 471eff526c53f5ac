//! A new room's home is the office in which it is requested, or the office that its creator names.

use serde_json::Value;

use crate::harness::{BANGALORE, BOSTON, Cluster, request_id};

/// Runs a command that creates a room, and returns the room's id and home office.
fn create_room(cluster: &Cluster, person: &str, router: usize, args: &[&str]) -> (String, String) {
    let room: Value =
        serde_json::from_str(&cluster.run(person, router, &[args, &["--output", "json"]].concat())).unwrap();
    let text = |field: &str| room[field].as_str().unwrap_or_default().to_owned();
    (text("id"), text("home"))
}

pub fn rooms_start_in_the_requested_office(cluster: &Cluster) {
    let request = request_id();
    let create = ["room", "create", "canteen", "--request-id", &request];
    let first = create_room(cluster, "carol", BANGALORE, &create);
    assert_eq!(first.1, "bangalore");
    assert_eq!(create_room(cluster, "carol", BOSTON, &create), first, "a retry in another office");
    assert_eq!(create_room(cluster, "carol", BANGALORE, &["room", "create", "all hands", "--company"]).1, "");
    assert_eq!(
        create_room(cluster, "carol", BANGALORE, &["room", "create", "visit", "--office", "denver"]).1,
        "denver"
    );
    let nowhere = cluster.try_run("carol", BANGALORE, &["room", "create", "moon", "--office", "moon"]);
    assert!(String::from_utf8_lossy(&nowhere.stderr).contains("OFFICE_UNKNOWN"), "{nowhere:?}");

    cluster.run("alice", BOSTON, &["cluster", "office", "set", "denver", "--alone", "2h", "--beyond", "false"]);
    let approvals = cluster.run("alice", BOSTON, &["operator", "acts", "--open"]);
    let expected = "office denver: 1 home shards (near), lease 2h, sign-in for 2h, acks do NOT wait";
    assert!(approvals.contains(expected), "{approvals}");
    let offices = cluster.run("alice", BOSTON, &["cluster", "offices"]);
    assert!(offices.contains("denver") && !offices.contains("2h"), "the change needs approval: {offices}");
}

pub fn isolated_office_creates_rooms(cluster: &Cluster) {
    assert_eq!(create_room(cluster, "dave", BANGALORE, &["room", "create", "while we wait"]).1, "bangalore");
    let direct = create_room(cluster, "carol", BANGALORE, &["dm", "dave"]);
    assert_eq!(direct.1, "bangalore");
    assert_eq!(create_room(cluster, "dave", BANGALORE, &["dm", "carol"]), direct);
}

/// Opens a DM between two users of one office, which is placed in that office's shard, and returns its id.
pub fn direct_room(cluster: &Cluster, person: &str, peer: &str) -> String {
    create_room(cluster, person, BOSTON, &["dm", peer]).0
}

// Promise failover-loses-little.
pub fn failover_keeps_old_room_ids_and_marks_new_ones(cluster: &Cluster, kept: &str) {
    assert_eq!(direct_room(cluster, "dave", "carol"), kept);
    let new = direct_room(cluster, "carol", "trent");
    assert!(new.parse::<hansard_domain::RoomId>().unwrap().is_after_failovers(1), "{new}");
    assert_eq!(direct_room(cluster, "carol", "trent"), new);
}
