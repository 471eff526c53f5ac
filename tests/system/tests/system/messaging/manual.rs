//! Runs the commands of docs/use/command-line.md in their documented order.

use serde_json::json;

use super::{User, picture};
use crate::harness::Cluster;
use crate::manual::commands;

// Promise manual-works.
#[test]
fn every_command_of_the_messaging_manual_works() {
    let cluster = Cluster::start(&["--nodes", "1", "--routers", "1", "--shards", "1", "--no-search"]);
    let [alice, bob, ..] = ["alice", "bob", "carol", "dana"].map(|name| User::new(&cluster, name));
    bob.api.ok("PersonService/SetProfile", json!({"timeZone": "Asia/Kolkata"}));
    let commands = commands(include_str!("../../../../../docs/use/command-line.md"));
    assert!(commands.len() >= 30, "{commands:?}");
    for typed in commands {
        let who = if typed.contains("# as bob") { &bob } else { &alice };
        who.run(&typed.strip_prefix("hansard ").unwrap().replace("photo.png", &format!("'{}'", picture())));
    }
}
