//! Messages written before an information barrier, a content rule or a user's deactivation do not leak by indirect
//! routes.

use serde_json::json;

use crate::{
    audit::run_and_approve,
    caller::{Caller, text},
    harness::{Cluster, Conn, Over, Person, eventually},
    policy::{activate_policy, provision_groups},
};

const POLICY: &str = r#"
outside_talks_to = ["sales"]

[segments.research]
groups = ["Research"]

[segments.sales]
groups = ["Sales"]

[[wall]]
name = "Research and sales"
between = ["research"]
and = ["sales"]

[[content]]
name = "Prices"
words = ["discount"]
answer = "hold"

[[content]]
name = "Deals"
words = ["falcon"]
between = ["inside"]
and = ["outside"]
answer = "refuse"
note = "Customers hear nothing of it."
"#;

// Promise barriers-hold: Public rooms, held messages and automatic replies reveal nothing that an information barrier,
// a rule or a lockout withholds.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn late_joiner_reads_nothing_that_the_policy_withholds() {
    let cluster = Cluster::start(&["--nodes", "1", "--routers", "1", "--shards", "1"]);
    provision_groups(&cluster, &[("Research", &["rita"]), ("Sales", &["sam"])]);
    let [alice, rita, sam, eli, gil, dana] =
        ["alice", "rita", "sam", "eli", "gil", "dana"].map(|name| Caller::new(&cluster, name));
    let (lobby, offer) = (eli.room("lobby", "PUBLIC", &[&sam]), sam.room("offer", "PUBLIC", &[]));
    let mixed = sam.room("mixed", "PRIVATE", &[&gil, &eli]);
    sam.say(&lobby, "buy before noon");
    sam.ok("RoomService/LeaveRoom", json!({"room": lobby}));
    activate_policy(&cluster, POLICY);
    let send = |who: &Caller, message: &str| {
        who.refusal("MessageService/SendMessage", json!({"room": offer, "text": message}))
    };
    eventually("the policy is enforced", || send(&sam, "a discount on falcon") == "HELD_FOR_REVIEW").await;

    rita.ok("RoomService/JoinRoom", json!({"room": lobby}));
    assert!(eli.history_contains(&lobby, "before noon") && !rita.history_contains(&lobby, "before noon"));
    let from = |name: &str| rita.refusal("SearchService/SearchMessages", json!({"text": format!("from:{name}")}));
    assert_eq!([from("sam@example.com"), from("nobody@example.com")], ["PERSON_UNKNOWN"; 2]);

    alice.ok("AccountService/SetPersonZone", json!({"person": gil.id, "zone": "ZONE_OUTSIDE"}));
    eventually("the unapproved member is out of the customer's room", || {
        !eli.refusal("MessageService/SendMessage", json!({"room": mixed, "text": "still here"})).is_empty()
    })
    .await;
    sam.ok("RoomService/InviteMember", json!({"room": offer, "person": gil.id}));
    let join = json!({"room": offer});
    assert_eq!(eli.refusal("RoomService/JoinRoom", join.clone()), "CONTACT_NEEDED");
    let invented = json!({"person": eli.id, "room": "53454c4c2066616c636f6e206e6f772e"});
    assert_eq!(alice.refusal("PolicyService/AllowContact", invented.clone()), "ROOM_UNKNOWN");
    assert_eq!(rita.refusal("PolicyService/AllowContact", invented), "NOT_APPROVER");
    alice.ok("PolicyService/AllowContact", json!({"person": eli.id, "room": offer}));
    eli.ok("RoomService/JoinRoom", join);

    // A message that was held before the customer joined cannot be released now, and nothing is posted in the name of a
    // suspended user.
    assert_eq!(send(&eli, "a discount for all"), "HELD_FOR_REVIEW");
    eli.ok(
        "PersonService/SetAbsence",
        json!({"absence": {"availability": "AVAILABILITY_AWAY", "answer": "click here"}}),
    );
    let dm = text(&rita.ok("RoomService/OpenDirectRoom", json!({"person": eli.id}))["room"]["id"]);
    alice.ok("OperatorService/CutPerson", json!({"person": eli.id, "reason": "stolen"}));
    rita.say(&dm, "are you there?");
    rita.say(&dm, "hello?");
    assert!(!rita.history_contains(&dm, "click here"));
    cluster.run("alice", 0, &["audit", "case", "open", "7", "Supervision"]);
    run_and_approve(&cluster, &["audit", "scope", "give", "dana", "--case", "7", "--room", &offer]);
    let held = dana.ok("AuditService/ListReviews", json!({"look": {"case": "7", "reason": "every morning"}}));
    for (writer, refusal) in [(&sam, "CONTENT_REFUSED"), (&eli, "PERSON_INACTIVE")] {
        let item = held["items"].as_array().unwrap().iter().find(|item| item["writer"] == *writer.id).expect("held");
        let release = json!({"case": "7", "id": item["id"], "note": "fine", "decision": "REVIEW_DECISION_RELEASED"});
        assert_eq!(dana.refusal("AuditService/DecideReview", release), refusal);
    }

    let moved = alice.ok("AccountService/SetPersonZone", json!({"person": sam.id, "zone": "ZONE_DMZ"}));
    assert_eq!(moved["endedRules"], json!(["Deals"]), "{moved}");
}

// Promise members-only: A deactivated user's bot can still post, but reads nothing until it has a new owner.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn bot_of_deactivated_owner_can_post_but_not_read() {
    let cluster = Cluster::start(&["--nodes", "1", "--routers", "1", "--shards", "1", "--no-search"]);
    let [alice, ann, lea] = ["alice", "ann", "lea"].map(|name| Caller::new(&cluster, name));
    let bot = Caller::bot(&cluster, "lea");
    let room = ann.room("plans", "PRIVATE", &[&bot]);
    let connect = async || {
        let conn = Conn::open(Over::Grpc, &cluster.ready.routers[0]).await;
        Person::hello(conn, bot.token.clone(), &[]).await.expect("the bot connects")
    };
    let mut live = connect().await;
    live.follow(&room, 0).await;
    live.next_item(&room).await;

    alice.ok("AccountService/SetPersonActive", json!({"person": lea.id, "active": false}));
    live.conn.ended().await;
    bot.say(&room, "the build is green");
    ann.say(&room, "we buy falcon");
    assert!(!bot.history_contains(&room, "falcon"));
    let mut again = connect().await;
    again.follow(&room, 0).await;
    again.unfollowed(&room).await;
    assert!(again.drain_items(&room).await.is_empty());

    assert!(cluster.run("alice", 0, &["people", "ownerless", "--output", "json"]).contains(&bot.id));
    let give = |owner: &Caller| alice.refusal("AccountService/SetBotOwner", json!({"bot": bot.id, "owner": owner.id}));
    assert_eq!((give(&alice), give(&ann)), ("ABOUT_YOU".to_owned(), String::new()));
    assert!(!bot.refusal("MessageService/ListHistory", json!({"room": room})).is_empty(), "the old token is revoked");
    let token = cluster.run("ann", 0, &["token", "create", "notes", "--for", &bot.id]).trim().to_owned();
    assert!(Caller { token, ..bot }.history_contains(&room, "falcon"));
}

// Promise members-only: The bot reconnects before most nodes have applied the deactivation.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn bot_that_reconnects_at_once_reads_nothing_after_its_owner_has_left() {
    let cluster = Cluster::start(&["--no-search", "--no-files", "--no-push"]);
    let [alice, ann] = ["alice", "ann"].map(|name| Caller::new(&cluster, name));
    for name in ["lea", "max", "ned", "ola"] {
        let (owner, bot) = (Caller::new(&cluster, name), Caller::bot(&cluster, name));
        let rooms: Vec<_> = (0..6).map(|number| ann.room(&format!("{name}-{number}"), "PRIVATE", &[&bot])).collect();
        let open = async || Conn::open(Over::Grpc, &cluster.ready.routers[0]).await;
        let mut live = Person::hello(open().await, bot.token.clone(), &[]).await.expect("the bot connects");
        let (next, token, followed) = (open().await, bot.token.clone(), rooms.clone());
        let reconnected = tokio::spawn(async move {
            live.conn.ended().await;
            let cursors: Vec<_> = followed.iter().map(|room| (room.as_str(), 0)).collect();
            Person::hello(next, token, &cursors).await.expect("the bot reconnects")
        });

        alice.ok("AccountService/SetPersonActive", json!({"person": owner.id, "active": false}));
        let mut again = reconnected.await.unwrap();
        for room in &rooms {
            again.unfollowed(room).await;
            assert!(again.drain_items(room).await.is_empty());
        }
    }
}
