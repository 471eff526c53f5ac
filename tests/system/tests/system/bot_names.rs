//! Commands accept a bot's name, and a name never selects the wrong account.

use serde_json::Value;

use crate::harness::{Cluster, shared};

fn create_bot(cluster: &Cluster, owner: &str, name: &str) -> String {
    let bot: Value =
        serde_json::from_str(&cluster.run(owner, 0, &["people", "bot", name, "--output", "json"])).unwrap();
    cluster.wait_applied();
    bot["id"].as_str().unwrap().to_owned()
}

fn create_room(cluster: &Cluster, owner: &str) -> String {
    cluster.run(owner, 0, &["room", "create", "bots"]).trim().to_owned()
}

fn members(cluster: &Cluster, who: &str, room: &str) -> String {
    cluster.run(who, 0, &["room", "members", room, "--output", "json"])
}

/// Runs a command, checks its exit code, and returns its standard error.
fn stderr_of(cluster: &Cluster, who: &str, args: &[&str], exit_code: i32) -> String {
    let output = cluster.try_run(who, 0, args);
    assert_eq!(output.status.code(), Some(exit_code), "{args:?}: {output:?}");
    String::from_utf8(output.stderr).unwrap()
}

#[test]
fn commands_accept_a_bot_name() {
    let cluster = shared();
    let (bot, room) = (create_bot(cluster, "nadia", "Deploy bot"), create_room(cluster, "nadia"));
    cluster.run("nadia", 0, &["room", "invite", &room, "Deploy bot"]);
    assert!(members(cluster, "nadia", &room).contains(&bot));
    let history = cluster.run("nadia", 0, &["history", &room]);
    assert!(history.contains("bot \"Deploy bot\""), "{history}");
    let history = cluster.run("nadia", 0, &["history", &room, "--output", "json"]);
    assert!(history.contains(&format!("\"bot {bot}\"")), "JSON keeps the subject: {history}");
    assert!(stderr_of(cluster, "nadia", &["history", "bot \"Deploy bot\""], 3).contains("pass the room id"));
    cluster.run("nadia", 0, &["token", "create", "pipeline", "--for", "Deploy bot"]);
    cluster.wait_applied();
    assert!(cluster.run("nadia", 0, &["token", "list", "--of", "Deploy bot"]).contains("pipeline"));
    cluster.run("nadia", 0, &["room", "remove", &room, "Deploy bot"]);

    // Other users must name the owner. The bare name does not create a user.
    let other_room = create_room(cluster, "omar");
    let refusal = stderr_of(cluster, "omar", &["room", "invite", &other_room, "Deploy bot"], 6);
    assert!(refusal.contains(&format!("{bot} (bot \"nadia/Deploy bot\")")), "{refusal}");
    cluster.run("omar", 0, &["room", "invite", &other_room, "nadia/Deploy bot"]);
    assert!(members(cluster, "omar", &other_room).contains(&bot));
    assert!(cluster.run("alice", 0, &["people", "lock", "nadia/Deploy bot"]).contains(&bot));

    let twin = create_bot(cluster, "nadia", "Deploy bot");
    let refusal = stderr_of(cluster, "nadia", &["room", "invite", &room, "Deploy bot"], 2);
    assert!(refusal.contains(&bot) && refusal.contains(&twin), "{refusal}");
}

#[test]
fn bot_with_a_copied_name_gets_no_invitation() {
    let cluster = shared();
    let room = create_room(cluster, "petra");
    for (owner, subject) in [("quinn", "new-hire"), ("petra", "new-hire@example.com"), ("quinn", "carol")] {
        let bot = create_bot(cluster, owner, subject);
        cluster.run("petra", 0, &["room", "invite", &room, subject]);
        assert!(!members(cluster, "petra", &room).contains(&bot), "{subject}");
        assert!(cluster.run(subject, 0, &["room", "list"]).contains(&room), "{subject}");
    }
    // A bot can rename itself, so the caller's own bot is not trusted either.
    let bot = create_bot(cluster, "petra", "next-hire");
    let refusal = stderr_of(cluster, "petra", &["room", "invite", &room, "next-hire"], 2);
    assert!(refusal.contains(&bot), "{refusal}");

    // Nor can it make an existing user's name unusable.
    let bot = create_bot(cluster, "petra", "quinn");
    let note = stderr_of(cluster, "petra", &["room", "invite", &room, "quinn"], 0);
    assert!(note.contains("selects the user") && note.contains(&bot), "{note}");
    assert!(!members(cluster, "petra", &room).contains(&bot));
    assert!(cluster.run("quinn", 0, &["room", "list"]).contains(&room));
}
