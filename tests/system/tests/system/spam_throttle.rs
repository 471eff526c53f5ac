//! The spam throttle: content that one account suddenly sends to many conversations is blocked, and a flood is slowed.
//! An operator can identify the account, suspend it and delete its messages.

use std::{
    io::Cursor,
    time::{Duration, Instant},
};

use futures_util::{StreamExt, stream};
use hansard_client::{Client, ClientError, Config, Draft, Start};
use hansard_patience::within;
use hansard_proto::v1::Visibility;
use serde_json::Value;

use crate::caller::{Caller, text};
use crate::harness::{Browser, Cluster, ExtraRouter, eventually, metric};

/// A typical phishing message.
const LINK: &str = "Is this you in the picture? https://pictures.example/view?for=";
/// The maximum number of concurrent calls per session.
const CONCURRENCY: usize = 64;

async fn sessions(cluster: &Cluster, who: &str, each: usize) -> Vec<Client> {
    let mut sessions = Vec::new();
    for router in cluster.ready.routers.iter().cycle().take(each * cluster.ready.routers.len()) {
        let config = Config::new([router.grpc.clone()], cluster.token(who));
        sessions.push(Client::connect(config).await.expect("a session"));
    }
    sessions
}

/// Opens a DM with each of `contacts` users, and returns the room ids.
async fn dms(sessions: &[Client], contacts: usize) -> Vec<String> {
    let open = |number: usize| async move {
        let client = &sessions[number % sessions.len()];
        let contact = client.resolve_person(&format!("contact-{number}")).await.expect("an id");
        client.open_direct(&contact.id).await.expect("a DM").id
    };
    // Each call needs two commits. On a busy machine, hundreds of concurrent calls make each other time out.
    stream::iter((0..contacts).map(open)).buffer_unordered(CONCURRENCY).collect().await
}

/// Sends `text` to all DMs concurrently over all sessions. Returns the DMs that accepted it, and the reasons of the
/// refusals.
async fn spread(sessions: &[Client], dms: &[String], text: &str) -> (Vec<String>, Vec<String>) {
    let send = |(number, room): (usize, &String)| {
        let (client, room, text) = (sessions[number % sessions.len()].clone(), room.clone(), format!("{text}{number}"));
        async move {
            match client.send(&room, text).await {
                Ok(_) => Ok(room),
                Err(ClientError::Refused(refused)) => Err(refused.reason),
                Err(error) => panic!("{error}"),
            }
        }
    };
    let sent = stream::iter(dms.iter().enumerate().map(send).collect::<Vec<_>>());
    let sent: Vec<_> = sent.buffer_unordered(CONCURRENCY * sessions.len()).collect().await;
    let (got, refused): (Vec<_>, Vec<_>) = sent.into_iter().partition(Result::is_ok);
    (got.into_iter().filter_map(Result::ok).collect(), refused.into_iter().filter_map(Result::err).collect())
}

fn lines(json: &str) -> Vec<Value> {
    json.lines().map(|line| serde_json::from_str(line).expect("an object a line")).collect()
}

// Promise throttle-stops-spam: Content that one account suddenly sends to many reaches at most 20 conversations, across
// all routers and connections. Operators see the block, and can lift it.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn link_sent_to_2000_contacts_reaches_at_most_20() {
    let cluster = Cluster::start(&["--nodes", "3", "--routers", "2"]);
    let mallory = sessions(&cluster, "mallory", 2).await;
    let dms = dms(&mallory, 2_000).await;
    let (got, refused) = spread(&mallory, &dms, LINK).await;
    assert!((1..=20).contains(&got.len()), "{} DMs received the link", got.len());
    assert!(refused.iter().all(|reason| reason == "SENDING_STOPPED" || reason == "SENDING_SLOWED"), "{refused:?}");
    // Other content is blocked too, and the audit log confirms the counts.
    let more = spread(&mallory, &dms[..100], "Something else entirely, though no user will ever read it ").await.0;
    assert!(more.len() <= 5, "{} DMs received other content", more.len());
    let sent = lines(&cluster.run("alice", 0, &["operator", "sent", "mallory", "--output", "json"]));
    let with_link = sent.iter().filter(|room| got.iter().any(|got| room["room"] == got.as_str())).count();
    assert_eq!(with_link, got.len());
    assert!(sent.len() <= got.len() + more.len());

    let stopped = cluster.run("alice", 0, &["operator", "stopped"]);
    assert!(stopped.contains("mallory") && stopped.contains("a link to pictures.example"), "{stopped}");
    let is_reported =
        || cluster.ready.nodes.iter().all(|node| metric(&node.metrics, "hansard_node_accounts_stopped") == 1);
    eventually("every node reports the block", is_reported).await;
    let refused = cluster.try_run("mallory", 1, &["send", &dms[1_999], "https://pictures.example/view"]);
    assert!(String::from_utf8_lossy(&refused.stderr).contains("ask an operator"), "{refused:?}");

    // The operator decides that the messages were legitimate.
    cluster.run("alice", 0, &["operator", "release", "mallory"]);
    let can_send =
        || cluster.try_run("mallory", 1, &["send", &dms[1_999], "https://pictures.example/view"]).status.success();
    eventually("the account can send again", can_send).await;
    // Raise the account's spam throttle limit, as for an announcement bot.
    cluster.run("alice", 0, &["operator", "reach", "mallory", "5000"]);
    let all = spread(&mallory, &dms[..200], "The canteen is closed today: https://intranet.example/canteen?").await;
    assert_eq!((all.0.len(), all.1), (200, Vec::new()));
}

// Promise throttle-stops-spam: A suspended user is disconnected within a second, regardless of the directory, and their
// messages can be deleted in the same step.
// Promise audits-are-scoped.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn suspension_ends_sessions_and_deletes_the_users_messages() {
    let cluster = Cluster::start(&["--nodes", "1", "--routers", "2"]);
    let mallory = sessions(&cluster, "mallory", 1).await;
    let bob = &sessions(&cluster, "bob", 1).await[0];
    let room = mallory[0].create_room("offers", "", Visibility::Public).await.expect("a room").id;
    bob.join(&room).await.expect("it is public");
    let dm = mallory[1].open_direct(&bob.person()).await.expect("a DM").id;
    for room in [&room, &dm] {
        mallory[0].send(room, "https://pictures.example/view").await.expect("sent");
    }
    bob.send(&room, "what is this?").await.expect("sent");

    let suspend = ["operator", "cut", "mallory", "--reason", "a stolen account", "--redact"];
    let output = cluster.run("alice", 1, &suspend);
    assert!(output.contains("2 messages deleted in 2 rooms") && output.contains("bob"), "{output}");
    let ended = async {
        while mallory.iter().any(|session| session.ended().is_none()) {
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
    };
    tokio::time::timeout(within(Duration::from_secs(1)), ended).await.expect("all sessions end within a second");
    let again = cluster.try_run("mallory", 0, &["room", "list"]);
    assert!(String::from_utf8_lossy(&again.stderr).contains("deactivated or suspended"), "{again:?}");
    let mut seen = bob.follow(&room, Start::After(0)).expect("his room");
    let mut redaction = None;
    while redaction.is_none() {
        if let hansard_client::Item::Event(event) = seen.next().await.expect("the follow continues") {
            assert!(!event.text.contains("pictures.example"), "{event:?}");
            redaction = (event.kind == "redaction").then_some(event);
        }
    }
    assert_eq!(redaction.expect("an entry").reason, "a stolen account");
    let left = cluster.run("alice", 0, &["operator", "sent", "mallory"]);
    assert!(left.contains("0 messages sent in 0 rooms"), "{left}");
    let accesses = cluster.run("alice", 0, &["audit", "log", "--kind", "auditor_read"]);
    let accesses: Vec<&str> = accesses.lines().filter(|line| line.contains("has posted since")).collect();
    assert!(accesses.iter().any(|line| line.contains("a stolen account")), "{accesses:?}");
    assert!(accesses.len() < 12, "the access is not logged once per shard: {accesses:?}");

    cluster.run("alice", 0, &["operator", "readmit", "mallory"]);
    // Older tokens stay revoked, including those issued in the current second.
    eventually("a new token is accepted", || cluster.try_run("mallory", 0, &["room", "list"]).status.success()).await;
}

// Promise throttle-stops-spam.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn same_file_under_different_names_reaches_at_most_20_dms() {
    let cluster = Cluster::start(&["--nodes", "1", "--routers", "1", "--shards", "1", "--no-search"]);
    let mallory = sessions(&cluster, "mallory", 1).await;
    let (mut got, mut refused) = (0, Vec::new());
    for (number, room) in dms(&mallory, 30).await.iter().enumerate() {
        let mut worm = Cursor::new("it does harm wherever it is opened");
        let file = mallory[0].upload(&format!("{number}.txt"), &mut worm).await.expect("uploaded");
        match mallory[0].send_draft(room, &Draft::new("").attaching(file)).await {
            Ok(_) => got += 1,
            Err(error) => refused.push(error.reason().unwrap_or_default().to_owned()),
        }
    }
    assert!((1..=20).contains(&got) && refused.iter().all(|why| why == "SENDING_STOPPED"), "{got} {refused:?}");
}

// Promise throttle-stops-spam: A browser user who sends faster than a person can type is slowed down but not refused,
// and operators can identify the user.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn browser_flood_is_slowed_and_reported_to_operators() {
    // Other tests can write so much to the shared cluster that its counts are only estimates.
    let cluster = &Cluster::start(&["--nodes", "3", "--routers", "2"]);
    let slow = ExtraRouter::start(cluster, &["--messages-per-second", "1"]);
    let (browser, site) = (Browser::new(), &slow.router.url);
    assert_eq!(browser.post(site, "/v1/sign-in/demo", r#"{"name":"carol"}"#).code, 204);
    let token = browser.token(site).expect("she is signed in");
    let carol = Client::connect(Config::new([slow.router.grpc.clone()], token)).await.expect("a session");
    let room = carol.create_room("flood", "", Visibility::Private).await.expect("a room").id;
    let (mut sent, began) = (0_u64, Instant::now());
    while metric(&slow.router.metrics, "hansard_router_flood_messages_total") == 0 {
        assert!(sent < 1_000, "the flood is never detected");
        carol.send(&room, "flood").await.expect("nothing is refused");
        sent += 1;
    }
    assert!(sent > 20, "a burst of 20 is allowed");
    for _ in 0..2 {
        carol.send(&room, "flood").await.expect("the message is only delayed");
        sent += 1;
    }
    // Each message took a second, except for the initial burst and the message that triggered the slowdown.
    let min_elapsed = Duration::from_secs(sent - 21).saturating_sub(Duration::from_millis(100));
    assert!(began.elapsed() >= min_elapsed, "{sent} messages in {:?}", began.elapsed());

    let busiest = ["operator", "busiest", "--since", "1d", "--most", "1000"];
    let output = lines(&cluster.run("alice", 0, &[&busiest[..], &["--output", "json"]].concat()));
    let row = output.iter().find(|busy| busy["name"] == "carol").unwrap_or_else(|| panic!("{output:?}"));
    let messages: u64 = row["messages"].as_str().expect("a number").parse().expect("a number");
    assert!(messages >= sent && row["person"] == carol.person().as_str(), "{row}");
    let table = cluster.run("alice", 0, &busiest);
    assert!(table.contains("carol") && table.contains("Counted from the audit log since"), "{table}");
    let accesses = cluster.run("alice", 0, &["audit", "log", "--kind", "auditor_read"]);
    assert!(accesses.contains("most active users since"), "{accesses}");
    let (ann, dan) = (Caller::new(cluster, "ranked-ann"), Caller::new(cluster, "ranked-dan"));
    let direct = text(&ann.ok("RoomService/OpenDirectRoom", serde_json::json!({"person": dan.id}))["room"]["id"]);
    ann.say(&direct, "between us");
    let rooms = lines(&cluster.run("alice", 0, &[&busiest[..], &["--rooms", "--output", "json"]].concat()));
    let count = |id: &str| rooms.iter().find(|busy| busy["room"] == id).map(|busy| text(&busy["messages"]));
    assert_eq!((count(&room), count(&direct)), (Some(sent.to_string()), None), "{rooms:?}");
    assert!(count("").is_some_and(|messages| messages != "0"), "direct messages count together: {rooms:?}");
    let refused = cluster.try_run("mallory", 0, &busiest);
    assert!(!refused.status.success() && refused.stdout.is_empty(), "only for operators: {refused:?}");
}
