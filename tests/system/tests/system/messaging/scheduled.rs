//! Scheduled messages.

use chrono::{Duration, Utc};
use hansard_client::v1::GapReason;
use serde_json::json;

use super::{User, new_users, picture};
use crate::caller::{Caller, text};
use crate::harness::{Cluster, Item, Over, Person, eventually, request_id, shared};
use crate::people::http_at;

// Promise sent-when-due.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn scheduled_message_is_hidden_from_members_until_sent() {
    let [ann, ben] = new_users(["ann", "ben"]);
    let room = ann.room("ops", &[&ben]);
    let mut follower = Person::connect(shared(), Over::Grpc, 1, &ben.name).await;
    follower.follow(&room, 2).await;
    let root = ben.seq("send ops anyone?");
    follower.next_event(&room).await;
    ann.refused(&format!("send ops hello --morning-of {ben}"), "time zone");
    ann.refused("send ops hello --at 400d", "send_at");
    let seq = ann.seq(&format!("reply ops {root} 'merger tomorrow' --at 1d --mention {ben}"));
    let item = follower.next_item(&room).await;
    assert!(matches!(&item, Item::Gap(gap) if gap.reason() == GapReason::Withheld), "{item:?}");
    let unread = &ben.json("unread ops")[0];
    assert_eq!(json!([unread["messages"], unread["mentions"], unread["replySeqs"]]), json!(["0", "0", []]));

    ann.run("send ops 'no merger'");
    eventually("the later message is indexed", || {
        String::from_utf8_lossy(&ben.try_run("search merger").stdout).contains("no merger")
    })
    .await;
    for line in [
        "history ops",
        "tail ops --from 3 --count 2",
        "search merger",
        "inbox",
        "scheduled",
        &format!("thread ops {root}"),
    ] {
        ben.sees(line, &[], &["tomorrow", "scheduled", "1 reply"]);
    }
    for line in [format!("save ops {seq}"), format!("pin ops {seq}"), format!("reply ops {seq} what")] {
        ben.refused(&line, "TARGET_UNKNOWN");
    }
    ben.refused(&format!("scheduled cancel ops {seq}"), "NOT_SCHEDULED");
    ann.sees("scheduled", &["merger tomorrow"], &[]);
    ann.run(&format!("scheduled cancel ops {seq}"));

    let seq = ann.seq(&format!("reply ops {root} 'all is well' --at 1s --mention {ben}"));
    eventually("the reply is sent", || ben.api.history_contains(&room, "all is well")).await;
    let sent = &ben.json("mentions")[0]["event"];
    assert_eq!(json!([sent["sender"], sent["threadSeq"]]), json!([ann.api.id, root]));
    ann.refused(&format!("scheduled cancel ops {seq}"), "NOT_SCHEDULED");
    eventually("the schedule is empty", || ann.json("scheduled").is_empty()).await;
}

// Promise sent-when-due.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn scheduled_messages_are_sent_once_never_early_despite_restarts() {
    const MESSAGES: i64 = 8;
    let mut cluster = Cluster::start(&["--nodes", "3", "--routers", "1", "--shards", "1", "--no-search"]);
    let ann = User::new(&cluster, "ann");
    let (room, mut times) = (ann.room("ops", &[]), Vec::new());
    // Each fault gets its own messages, which become due just before and during it. Each message's text is its due
    // time.
    let mut schedule = || {
        for n in 1..=MESSAGES {
            let time = (Utc::now() + Duration::milliseconds(100 * n)).to_rfc3339();
            ann.api.ok("MessageService/ScheduleMessage", json!({"room": room, "text": time, "sendAt": time}));
            times.push(time);
        }
    };
    for (node, number) in cluster.ready.nodes.iter().zip(1..) {
        schedule();
        cluster.kill(node.pid);
        cluster.restart_child(&format!("node{number}"));
        eventually("they are sent", || ann.json("scheduled").is_empty()).await;
    }
    schedule();
    cluster.restart();
    let ann = User::new(&cluster, "ann");
    eventually("all messages are sent", || ann.json("scheduled").is_empty()).await;
    let sent: Vec<_> = ann.json("history ops").into_iter().filter(|event| event["kind"] == "message").collect();
    assert_eq!(sent.iter().map(|event| text(&event["text"])).collect::<Vec<_>>(), times);
    let micros = |time| chrono::DateTime::parse_from_rfc3339(&text(time)).unwrap().timestamp_micros();
    assert!(sent.iter().all(|event| micros(&event["time"]) >= micros(&event["text"])), "{sent:?}");
}

// Promise sent-when-due.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn revoking_a_token_stops_only_the_messages_scheduled_with_it() {
    let [ann] = new_users(["ann"]);
    let (room, operator) = (ann.room("ops", &[]), Caller::new(shared(), "alice"));
    let stolen = Caller::new(shared(), &ann.name);
    let claims = data_encoding::BASE64URL_NOPAD.decode(stolen.token.split('.').nth(1).unwrap().as_bytes()).unwrap();
    let claims: serde_json::Value = serde_json::from_slice(&claims).unwrap();
    let time = (Utc::now() + Duration::seconds(4)).to_rfc3339();
    stolen.ok("MessageService/ScheduleMessage", json!({"room": room, "text": "forged", "sendAt": time}));
    operator.ok("ClusterService/RevokeToken", json!({"tokenId": claims["jti"]}));
    ann.api.ok("MessageService/ScheduleMessage", json!({"room": room, "text": "genuine", "sendAt": time}));
    eventually("the later message is sent", || ann.api.history_contains(&room, "genuine")).await;
    assert!(!ann.api.history_contains(&room, "forged"));
    assert!(ann.json("scheduled").iter().any(|message| message["refusal"] == "SCHEDULE_REVOKED"));
}

// Promise sent-when-due.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn scheduled_files_move_to_a_new_message_and_open_once_it_is_sent() {
    let [ann, ben] = new_users(["ann", "ben"]);
    let (room, folder) = (ann.room("ops", &[&ben]), tempfile::tempdir().unwrap());
    let copy = folder.path().join("copy.png");
    let root = ben.seq("send ops anyone?");
    let seq = ann.seq(&format!("send ops --file {} --at 1d", picture()));
    assert_eq!(ann.json("scheduled")[0]["event"]["files"][0]["name"], "cluster-phone.png");
    ben.sees("history ops", &[], &["cluster-phone"]);
    ann.run(&format!("scheduled cancel ops {seq}"));

    let now = json!({
        "requestId": request_id(), "room": room, "text": "the plan", "sendAt": Utc::now().to_rfc3339(),
        "filesFromSeq": seq, "threadSeq": root, "alsoInRoom": true,
    });
    let path = "/v1/call/MessageService/ScheduleMessage";
    let [first, retry] = [(); 2].map(|()| http_at(&ann.api.router, "POST", path, &ann.api.token, &now));
    assert_eq!((first.0, &first.1["commit"]["seq"]), (200, &retry.1["commit"]["seq"]));
    // This call has a new request id.
    assert_eq!(ann.api.refusal("MessageService/ScheduleMessage", now), "FILE_UNKNOWN");
    eventually("the message is sent", || ben.api.history_contains(&room, "the plan")).await;
    let sent = ben.json("history ops").into_iter().find(|event| event["text"] == "the plan").unwrap();
    assert_eq!(json!([sent["threadSeq"], sent["alsoInRoom"]]), json!([root, true]));
    let get = format!("file get ops {} --to {}", text(&sent["seq"]), copy.display());
    eventually("the file can be opened", || ben.try_run(&get).status.success()).await;
    assert!(std::fs::read(copy).unwrap() == std::fs::read(picture()).unwrap());

    ann.run(&format!("reply ops {root} 'for all' --also-in-room"));
    ben.sees("history ops", &[&format!("for all (in reply to {root}, also in the room)")], &[]);
}
