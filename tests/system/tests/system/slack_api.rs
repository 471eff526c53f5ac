//! The Slack API gives a caller no more access than Hansard's own calls. tests/senders tests it with Slack's SDKs.

use serde_json::{Value, json};

use crate::{
    caller::{Caller, text},
    harness::{Browser, Cluster, eventually, post_json},
    people::{http, scim_token},
    policy::{BARRIER_POLICY, activate_policy},
};

fn start(routers: &str) -> Cluster {
    Cluster::start(&["--nodes", "1", "--routers", routers, "--shards", "1", "--no-search", "--no-push"])
}

fn call(who: &Caller, method: &str, arguments: Value) -> Value {
    let url = format!("{}/api/{method}", who.router.url.trim_end_matches('/'));
    let (status, body) = post_json(&url, &[&format!("authorization: Bearer {}", who.token)], &arguments.to_string());
    assert_eq!(status, 200, "{body}");
    serde_json::from_str(&body).unwrap()
}

// Promise barriers-hold: The Slack API neither finds nor reaches a user behind an information barrier.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn lookups_reveal_no_user_behind_a_barrier() {
    let cluster = start("1");
    let directory = scim_token(&cluster);
    for (group, name) in [("Research", "rita"), ("Sales", "sam")] {
        let user = json!({"userName": name, "externalId": name, "emails": [{"value": format!("{name}@mail.example")}]});
        let id = &http(&cluster, "POST", "/scim/v2/Users", &directory, &user).1["id"];
        let group = json!({"displayName": group, "members": [{"value": id}]});
        assert_eq!(http(&cluster, "POST", "/scim/v2/Groups", &directory, &group).0, 201);
    }
    cluster.wait_applied();
    let (sam, bot) = (Caller::new(&cluster, "sam"), Caller::bot(&cluster, "rita"));
    let by_email = |email: &str| call(&bot, "users.lookupByEmail", json!({"email": email}));
    let lists_sam = || call(&bot, "users.list", json!({})).to_string().contains(&sam.id);
    assert_eq!(by_email("Sam@mail.example")["user"]["id"], sam.id);
    assert_eq!(by_email("sa@mail.example")["error"], "users_not_found");
    assert!(lists_sam());

    activate_policy(&cluster, BARRIER_POLICY);
    eventually("the barrier is enforced", || !lists_sam()).await;
    assert_eq!(by_email("sam@mail.example"), by_email("unknown@mail.example"));
    // As with GetPeople, an id that the caller already knows yields a profile without the address.
    let known = call(&bot, "users.info", json!({"user": sam.id}));
    assert!(known["ok"] == true && !known.to_string().contains("mail.example"), "{known}");
    assert_eq!(call(&bot, "users.info", json!({"user": "1".repeat(32)}))["error"], "user_not_found");
    assert_eq!(call(&bot, "conversations.open", json!({"users": sam.id}))["error"], "restricted_action");
}

#[test]
fn bot_reaches_only_its_rooms_and_deletes_only_its_messages() {
    let cluster = &start("1");
    let (owner, bot) = (Caller::new(cluster, "sabine"), Caller::bot(cluster, "sabine"));
    let (private, joined) = (owner.room("private", "PRIVATE", &[]), owner.room("joined", "PRIVATE", &[&bot]));
    let about = |room: &str, ts: &str| json!({"channel": room, "ts": ts, "timestamp": ts, "name": "eyes"});
    let ts = owner.say(&private, "confidential");
    let reads = ["info", "join", "members", "history", "replies"].map(|name| format!("conversations.{name}"));
    for method in reads.iter().map(String::as_str).chain(["reactions.add", "reactions.remove", "chat.delete"]) {
        assert_eq!(call(&bot, method, about(&private, &ts))["error"], "channel_not_found", "{method}");
    }
    let listed = call(&bot, "conversations.list", json!({"types": "public_channel,private_channel", "limit": 1_000}));
    assert!(listed["ok"] == true && !listed.to_string().contains(&private), "{listed}");
    let ts = owner.say(&joined, "not the bot's");
    assert_eq!(call(&bot, "chat.delete", about(&joined, &ts))["error"], "cant_delete_message");
}

#[test]
fn upload_needs_its_signed_url_and_works_across_routers() {
    let cluster = &start("2");
    let (owner, bot) = (Caller::new(cluster, "selma"), Caller::bot(cluster, "selma"));
    let room = owner.room("uploads", "PRIVATE", &[&bot]);
    let begun = call(&bot, "files.getUploadURLExternal", json!({"filename": "../notes.txt", "length": 5}));
    let url = text(&begun["upload_url"]).replace(&cluster.ready.routers[0].url, &cluster.ready.routers[1].url);
    let post = |url: &str, content: &str| Browser::new().request(&["--data-binary", content, url]).code;
    let files = json!({"files": [{"id": begun["file_id"]}], "channel_id": room});
    let complete = |who: &Caller| call(who, "files.completeUploadExternal", files.clone());

    for wrong in [format!("{}{}", &url[..url.len() - 64], "0".repeat(64)), url.replace(&bot.id, &owner.id)] {
        assert_eq!(post(&wrong, "wrong"), 404);
    }
    assert_eq!(post(&url, "too long"), 400);
    assert_eq!(complete(&bot)["error"], "file_not_found");
    assert_eq!([post(&url, "hello"), post(&url, "hello")], [200; 2]);
    assert_eq!(complete(&owner)["error"], "file_not_found");
    assert_eq!(complete(&bot)["ok"], true);
    assert!(owner.history_contains(&room, "notes.txt") && !owner.history_contains(&room, "../"));
}
