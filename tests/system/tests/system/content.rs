//! Content rules, which are applied before delivery, and the review of the messages that they hold.

use std::io::Cursor;

use hansard_client::{
    Client, ClientError, Draft, RequestId,
    v1::{
        DecideReviewRequest, DecideReviewResponse, Event, ListReviewsRequest, Look, ReviewDecision, ReviewItem,
        ReviewReason, Role, Visibility,
    },
};
use serde_json::json;

use crate::{
    audit::{reason, run_and_approve},
    harness::{Cluster, TEST_TIMEOUT, eventually, request_id},
    people::http,
    policy::{activate_policy, provision_groups},
    traffic::client,
};

const CARD: &str = "4111 1111 1111 1111";

const POLICY: &str = r#"
[segments.traders]
groups = ["Traders"]

[[content]]
name = "Cards"
numbers = ["card"]
answer = "hold"
note = "Compliance looks at it."

[[content]]
name = "Projects"
words = ["falcon"]
answer = "ask"
note = "Is it meant for all of them?"

[[content]]
name = "Orders"
patterns = ['\bORD-\d+\b']
between = ["inside"]
and = ["everybody"]
answer = "refuse"
note = "Orders go by the order desk."

[[content]]
name = "Gifts"
words = ["gift*"]

[[review]]
group = "traders"
share = 100
"#;

/// Creates a room for Ann and Ben, activates the policy, and waits until it is enforced.
async fn room(cluster: &Cluster, ann: &Client, ben: &Client) -> String {
    let room = ann.create_room("plans", "", Visibility::Private).await.expect("a room").id;
    ann.invite(&room, &ben.person(), Role::Member).await.expect("invited");
    activate_policy(cluster, POLICY);
    eventually("the leader enforces the policy", || {
        let sent = cluster.try_run("ann", 0, &["send", &room, "is ORD-1 through?"]);
        String::from_utf8_lossy(&sent.stderr).contains("order desk")
    })
    .await;
    room
}

async fn posted_messages(who: &Client, room: &str) -> Vec<Event> {
    let page = who.history(room, 0, 0, 1_000).await.expect("a page");
    page.events.into_iter().filter(|event| !event.text.is_empty() && !event.text.contains("ORD-1")).collect()
}

// Promise content-is-screened-first: Content rules apply before any user sees a text, over every protocol. The sender's
// error has the rule's note, but not the text.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn content_rules_apply_to_every_way_of_sending_text() {
    let cluster = Cluster::start(&["--nodes", "1", "--routers", "1", "--shards", "1"]);
    provision_groups(&cluster, &[("Traders", &["tess"])]);
    let (ann, ben) = (client(&cluster, "ann").await, client(&cluster, "ben").await);
    let room = room(&cluster, &ann, &ben).await;
    let hello = ann.send(&room, "hello").await.expect("no rule matches").seq;
    let by_http = |text: &str, confirmed: bool| {
        let body = json!({"requestId": request_id(), "room": room, "text": text, "confirmed": confirmed});
        http(&cluster, "POST", "/v1/call/MessageService/SendMessage", &cluster.token("ann"), &body)
    };
    for (text, why, note) in [
        (CARD, "HELD_FOR_REVIEW", "Compliance looks at it."),
        ("Falcon", "CONFIRM", "Is it meant for all of them?"),
        ("ORD-77", "CONTENT_REFUSED", "Orders go by the order desk."),
    ] {
        let checked_reason = |error: ClientError| {
            let message = error.to_string();
            assert!(message.contains(note) && !message.contains(text), "{message}");
            error.reason().unwrap_or_default().to_owned()
        };
        assert_eq!(ann.send(&room, text).await.map_err(checked_reason).map(drop), Err(why.to_owned()));
        assert_eq!(
            ann.edit(&room, hello, text).await.map_err(checked_reason).map(drop),
            Err(why.to_owned()),
            "an edit of {text}"
        );
        assert_eq!(
            ann.set_topic(&room, text).await.map_err(checked_reason).map(drop),
            Err(why.to_owned()),
            "the topic {text}"
        );
        let named = ann.create_room(text, "", Visibility::Private).await;
        assert_eq!(named.map_err(checked_reason).map(drop), Err(why.to_owned()), "the name {text}");
        let (status, response) = by_http(text, false);
        let response = response.to_string();
        assert!(
            status >= 400 && response.contains(why) && response.contains(note) && !response.contains(text),
            "{response}"
        );
    }
    assert_eq!(
        reason(ann.react(&room, hello, "falcon", false).await),
        "CONTENT_REFUSED",
        "a reaction cannot be confirmed"
    );
    ann.send_draft(&room, &Draft::new("Falcon, yes").confirmed()).await.expect("Ann confirms the warning");
    assert_eq!(by_http("Falcon, too", true).0, 200);
    ann.send(&room, "a gift for you").await.expect("the rule only logs the message");
    let texts: Vec<String> = posted_messages(&ben, &room).await.into_iter().map(|event| event.text).collect();
    assert_eq!(texts, ["hello", "Falcon, yes", "Falcon, too", "a gift for you"]);
    let why = cluster.run("alice", 0, &["policy", "explain", &ann.person(), &ben.person()]);
    assert!(why.contains("Cards") && why.contains("hold"), "{why}");
    let worker = cluster.data().join("dev/worker.toml");
    let policy = cluster.data().join("book.toml");
    let dry_run =
        crate::harness::hansard().args(["policy", "rehearse"]).arg(policy).arg("--config").arg(worker).output();
    let dry_run = String::from_utf8(dry_run.unwrap().stdout).unwrap();
    assert!(
        dry_run.lines().any(|line| line.contains("Projects") && line.contains("ask") && line.contains('2')),
        "{dry_run}"
    );
}

// Promise content-is-screened-first: Only reviewers see held messages, and none reviews their own or their bots'
// messages. A released message is posted once.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn held_message_is_posted_once_when_a_reviewer_releases_it() {
    let cluster = Cluster::start(&["--nodes", "1", "--routers", "1", "--shards", "1"]);
    provision_groups(&cluster, &[("Traders", &["ben"])]);
    let (ann, ben, rita) =
        (client(&cluster, "ann").await, client(&cluster, "ben").await, client(&cluster, "rita").await);
    let room = room(&cluster, &ann, &ben).await;
    cluster.run("alice", 0, &["audit", "case", "open", "7", "Supervision"]);
    run_and_approve(&cluster, &["audit", "scope", "give", "rita", "--case", "7", "--room", &room]);
    assert_eq!(reason(ann.send(&room, format!("pay with {CARD}")).await), "HELD_FOR_REVIEW");
    ben.send(&room, "what a trader says").await.expect("sent");
    assert_eq!(posted_messages(&ben, &room).await.len(), 1, "a held message is not visible");

    let access = Some(Look { case: "7".into(), reason: "every morning".into() });
    let list = async |who: &Client, decided| {
        let request = ListReviewsRequest { look: access.clone(), decided, ..Default::default() };
        who.reviews(&request).await.map(|page| page.items)
    };
    assert_eq!(reason(list(&ben, false).await), "CASE_UNKNOWN");
    let waiting: Vec<ReviewItem> = list(&rita, false).await.expect("in scope");
    let find = |why| waiting.iter().find(|item| item.reason() == why).unwrap_or_else(|| panic!("{why:?}: {waiting:?}"));
    let (held, drawn) = (find(ReviewReason::Held), find(ReviewReason::Drawn));
    assert_eq!((held.text.as_str(), &held.rules[..]), ("pay with 4111 1111 1111 1111", &["Cards".to_owned()][..]));
    assert_eq!((drawn.text.as_str(), drawn.writer.as_str()), ("what a trader says", ben.person().as_str()));

    let decide = async |request: RequestId, item: &ReviewItem, decision: ReviewDecision| {
        let (id, case, note) = (item.id.clone(), "7".to_owned(), "the card is a test number".to_owned());
        let body = DecideReviewRequest { id, case, note, decision: decision.into(), ..Default::default() };
        rita.with_request_id(request).decide_review(body).await
    };
    let request = RequestId::fresh();
    let first: DecideReviewResponse = decide(request, held, ReviewDecision::Released).await.expect("released");
    assert_eq!(decide(request, held, ReviewDecision::Released).await.expect("a retry gets the same response"), first);
    for decision in [ReviewDecision::Released, ReviewDecision::Rejected] {
        assert_eq!(reason(decide(RequestId::fresh(), held, decision).await), "REVIEW_DECIDED");
    }
    decide(RequestId::fresh(), drawn, ReviewDecision::Seen).await.expect("seen");
    let events = posted_messages(&ben, &room).await;
    let [_, released] = &events[..] else { panic!("expected one released message: {events:?}") };
    assert_eq!((released.sender.as_str(), released.released_by.as_str()), (&ann.person()[..], &rita.person()[..]));
    assert_eq!((Some(released.seq), released.written), (first.commit.map(|at| at.seq), held.written));
    assert_eq!(list(&rita, true).await.expect("decided").len(), 2);
    let read = cluster.run("rita", 0, &["audit", "read", &room, "--case", "7", "--reason", "when it was written"]);
    assert!(read.contains("and held for review) (released by rita)"), "{read}");
    let log = cluster.run("alice", 0, &["audit", "log", "--case", "7"]);
    assert!(log.contains("every morning") && log.contains("released item"), "{log}");

    // Messages from a reviewer's own bot go to another reviewer.
    let robot = rita.create_bot("robot").await.expect("a bot").id;
    ann.invite(&room, &robot, Role::Member).await.expect("invited");
    let token = cluster.run("rita", 0, &["token", "create", "robot", "--for", &robot]);
    let mut send = cluster.command("rita", 0, &["send", &room, CARD]);
    let sent = send.env("HANSARD_TOKEN", token.trim()).output().unwrap();
    assert!(String::from_utf8_lossy(&sent.stderr).contains("Compliance looks at it."), "{sent:?}");
    let dana = client(&cluster, "dana").await;
    run_and_approve(&cluster, &["audit", "scope", "give", "dana", "--case", "7", "--room", &room]);
    let (for_rita, for_dana) =
        (list(&rita, false).await.expect("in scope"), list(&dana, false).await.expect("in scope"));
    assert_eq!((for_rita.len(), for_dana.len()), (0, 1), "{for_rita:?} {for_dana:?}");
    assert_eq!(for_dana[0].writer, robot);
    assert_eq!(reason(decide(RequestId::fresh(), &for_dana[0], ReviewDecision::Released).await), "REVIEW_UNKNOWN");
}

// Promise erased-is-gone: Legal holds, retention and erasure also apply to held messages that were never posted, and to
// their files.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn held_messages_are_subject_to_erasure_and_retention() {
    let cluster = Cluster::start(&["--nodes", "1", "--routers", "1", "--shards", "1"]);
    provision_groups(&cluster, &[("Traders", &["tess"])]);
    let (ann, ben, rita) =
        (client(&cluster, "ann").await, client(&cluster, "ben").await, client(&cluster, "rita").await);
    let room = room(&cluster, &ann, &ben).await;
    cluster.run("alice", 0, &["audit", "case", "open", "7", "Supervision"]);
    run_and_approve(&cluster, &["audit", "scope", "give", "rita", "--case", "7", "--room", &room]);
    let list = async |decided| {
        let access = Some(Look { case: "7".into(), reason: "every morning".into() });
        let request = ListReviewsRequest { look: access, decided, ..Default::default() };
        rita.reviews(&request).await.expect("in scope").items
    };
    let file = ann.upload("card.txt", &mut Cursor::new("a card")).await.expect("uploaded");
    let draft = Draft::new(format!("mine: {CARD}")).attaching(file);
    assert_eq!(reason(ann.send_draft(&room, &draft).await), "HELD_FOR_REVIEW");
    for who in [&ann, &ben] {
        assert_eq!(reason(who.send(&room, format!("also {CARD}")).await), "HELD_FOR_REVIEW");
    }
    let waiting = list(false).await;
    let names: Vec<&str> = waiting.iter().flat_map(|item| &item.files).map(|file| file.name.as_str()).collect();
    assert_eq!((waiting.len(), names), (3, vec!["card.txt"]), "reviewers see that there is a file");
    let (id, case, note) = (waiting[0].id.clone(), "7".to_owned(), "no".to_owned());
    let reject =
        DecideReviewRequest { id, case, note, decision: ReviewDecision::Rejected.into(), ..Default::default() };
    rita.decide_review(reject).await.expect("rejected");
    assert!(list(true).await[0].text.contains(CARD), "a rejected text is retained");

    cluster.run("alice", 0, &["audit", "erase", &room, "--person", &ann.person(), "--ground", "GDPR 17(1)(b)"]);
    let (left, rejected) = (list(false).await, list(true).await);
    assert_eq!(left.iter().map(|item| item.writer.clone()).collect::<Vec<_>>(), [ben.person()]);
    assert_eq!((rejected[0].text.as_str(), rejected[0].decision()), ("", ReviewDecision::Rejected));
    run_and_approve(&cluster, &["audit", "retention", "set", "1s"]);
    let until = tokio::time::Instant::now() + TEST_TIMEOUT;
    while !list(false).await.is_empty() {
        assert!(tokio::time::Instant::now() < until, "retention removes unreviewed messages");
        tokio::time::sleep(std::time::Duration::from_millis(200)).await;
    }
}
