//! `ImportRoom` and `ImportItems`, called as a custom importer would: approval, retries, the policy and notifications.

use std::io::Cursor;

use data_encoding::BASE64;
use hansard_client::FilePlace;
use serde_json::{Value, json};

use crate::{
    audit::run_and_approve,
    caller::{Caller, text},
    harness::{Cluster, Hook, Receiver, eventually},
    policy::{BARRIER_POLICY, activate_policy, provision_groups},
    traffic::client,
};

const ROOM: &str = "ImportService/ImportRoom";
const ITEMS: &str = "ImportService/ImportItems";
/// 2019-04-01T12:00:00Z.
const APRIL_2019_US: i64 = 1_554_120_000_000_000;

const RULES: &str = r#"
[[content]]
name = "Projects"
words = ["falcon"]
answer = "refuse"

[[files]]
name = "No PDF files"
types = ["application/pdf"]
"#;

struct Import<'a> {
    operator: &'a Caller,
    number: String,
}

impl<'a> Import<'a> {
    fn request(operator: &'a Caller) -> Self {
        let manifest = json!({
            "source": "slack", "workspace": "T1", "fileName": "acme.zip",
            "sha256": "ab".repeat(32), "mappingSha256": "cd".repeat(32),
        });
        let requested = operator.ok("ImportService/RequestImport", json!({"manifest": manifest}));
        Self { operator, number: text(&requested["import"]["number"]) }
    }

    fn approved(operator: &'a Caller, approver: &Caller) -> Self {
        let import = Self::request(operator);
        approver.ok("AccountService/ConfirmAct", json!({"id": import.number}));
        import
    }

    fn room_request(&self, conversation: &str, visibility: &str, members: &[Value]) -> Value {
        json!({
            "importNumber": self.number, "conversation": conversation, "name": conversation,
            "visibility": format!("VISIBILITY_{visibility}"), "members": members,
        })
    }

    /// Returns the room's id, and the refusals of its members.
    #[track_caller]
    fn room(&self, conversation: &str, visibility: &str, members: &[Value]) -> (String, Vec<String>) {
        let response = self.operator.ok(ROOM, self.room_request(conversation, visibility, members));
        (text(&response["room"]), refusals(&response["refused"]))
    }

    fn items_request(&self, room: &str, items: &[Value]) -> Value {
        json!({"importNumber": self.number, "room": room, "items": items})
    }

    #[track_caller]
    fn add(&self, room: &str, items: &[Value]) -> Value {
        self.operator.ok(ITEMS, self.items_request(room, items))
    }
}

fn member(user: &Caller) -> Value {
    json!({"person": user.id, "role": "ROLE_OWNER"})
}

fn silent(user: &Caller) -> Value {
    json!({"person": user.id, "role": "ROLE_MEMBER", "silent": true})
}

fn item_id(number: u16) -> String {
    BASE64.encode(&u128::from(number).to_be_bytes())
}

fn message(number: u16, author: &str, words: &str) -> Value {
    json!({
        "id": item_id(number), "kind": "IMPORT_ITEM_KIND_MESSAGE", "author": author, "text": words,
        "sourceId": number.to_string(), "timeUs": (APRIL_2019_US + i64::from(number)).to_string(),
    })
}

fn with(mut item: Value, field: &str, value: impl Into<Value>) -> Value {
    item[field] = value.into();
    item
}

fn list(value: &Value) -> &[Value] {
    value.as_array().map_or(&[], Vec::as_slice)
}

/// Formats refusals as `INDEX REASON`.
fn refusals(refused: &Value) -> Vec<String> {
    list(refused).iter().map(|it| format!("{} {}", it["index"].as_u64().unwrap_or(0), text(&it["reason"]))).collect()
}

fn events(reader: &Caller, room: &str, kind: &str) -> Vec<Value> {
    let page = reader.ok("MessageService/ListHistory", json!({"room": room, "pageSize": 1000}));
    list(&page["events"]).iter().filter(|event| event["kind"] == kind).cloned().collect()
}

fn can_read(reader: &Caller, room: &str, words: &str) -> bool {
    reader.call("MessageService/ListHistory", json!({"room": room})).1.to_string().contains(words)
}

// Promise retries-are-safe: Imported items are added once and in order, even if another operator repeats the import.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn import_needs_its_approval_and_never_duplicates() {
    let cluster = Cluster::start(&["--nodes", "1", "--routers", "1", "--shards", "2", "--no-search", "--no-push"]);
    let [alice, ann] = ["alice", "ann"].map(|name| Caller::new(&cluster, name));
    let olga = Caller::operator(&cluster, "olga");
    let import = Import::request(&alice);
    let request = import.room_request("deals", "PRIVATE", &[member(&ann)]);
    assert_eq!(alice.refusal(ROOM, request.clone()), "IMPORT_NOT_APPROVED");
    olga.ok("AccountService/ConfirmAct", json!({"id": import.number}));
    assert_eq!(ann.refusal(ROOM, request.clone()), "NOT_OPERATOR");
    assert_eq!(olga.refusal(ROOM, request.clone()), "IMPORT_NOT_APPROVED", "only the requester can use the approval");
    assert_eq!(alice.refusal(ROOM, with(request.clone(), "importNumber", "999")), "IMPORT_UNKNOWN");
    let (room, _) = import.room("deals", "PRIVATE", &[member(&ann)]);

    let texts: Vec<String> = (1..=300).map(|number| format!("m{number}")).collect();
    let items: Vec<Value> = (1..).zip(&texts).map(|(number, words)| message(number, &ann.id, words)).collect();
    let added: usize = std::thread::scope(|scope| {
        let runs = [(); 3].map(|()| scope.spawn(|| list(&import.add(&room, &items)["added"]).len()));
        runs.into_iter().map(|run| run.join().unwrap()).sum()
    });
    assert_eq!(added, items.len());
    assert_eq!(events(&ann, &room, "message").iter().map(|event| text(&event["text"])).collect::<Vec<_>>(), texts);
    assert!(!can_read(&alice, &room, "m1"), "the operator gains no access");

    let pin = with(message(304, &ann.id, ""), "kind", "IMPORT_ITEM_KIND_PIN");
    let mixed = import.add(
        &room,
        &[
            message(301, &"9".repeat(32), "by an unknown user"),
            with(message(302, &ann.id, "from the future"), "timeUs", (3 * APRIL_2019_US).to_string()),
            message(303, &ann.id, &"x".repeat(20_000)),
            with(pin, "target", item_id(999)),
            message(305, &ann.id, "https://files.slack.com/a.png?t=xoxe-1-secret"),
            with(message(1, &ann.id, "changed"), "editedUs", (APRIL_2019_US + 500).to_string()),
        ],
    );
    let expected = ["0 PERSON_UNKNOWN", "1 INVALID_CONTENT", "2 TEXT_TOO_LONG", "3 TARGET_UNKNOWN"];
    assert_eq!(refusals(&mixed["refused"]), expected);
    assert_eq!((&mixed["added"], &mixed["edited"]), (&json!([4]), &json!([5])));
    assert_eq!(events(&ann, &room, "message").pop().unwrap()["text"], "https://files.slack.com/a.png?t=");

    let ordinary = ann.room("ordinary", "PRIVATE", &[]);
    assert_eq!(alice.refusal(ITEMS, import.items_request(&ordinary, &items[..1])), "NOT_IMPORTED");
    import.room("lobby", "PUBLIC", &[member(&ann)]);
    assert_eq!(alice.refusal(ROOM, import.room_request("lobby", "PRIVATE", &[])), "ROOM_EXISTS");
    olga.ok("ImportService/EndImport", json!({"importNumber": import.number, "cancel": true}));
    assert_eq!(alice.refusal(ROOM, request), "IMPORT_ENDED");
    assert_eq!(alice.refusal(ITEMS, import.items_request(&room, &items[..1])), "IMPORT_ENDED");

    // Another operator finds the same room, although new rooms now go to another shard.
    cluster.fill_only("alice", &cluster.add_shards("alice", 1, &[]));
    let again = Import::approved(&olga, &alice);
    assert_eq!(again.room("deals", "PRIVATE", &[member(&ann)]), (room.clone(), Vec::new()));
    assert!(list(&again.add(&room, &items)["added"]).is_empty());
    assert_eq!(events(&ann, &room, "imported").len(), 1, "a run that adds nothing writes nothing");
    let (added_room, _) = again.room("later", "PRIVATE", &[member(&ann)]);
    assert_eq!(again.add(&added_room, &items[..1])["added"], json!([0]));
}

// Promise barriers-hold: No user reads imported history across an information barrier.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn import_follows_the_policy_and_sends_no_notifications() {
    let cluster = Cluster::start(&["--nodes", "1", "--routers", "1", "--shards", "1", "--no-search", "--no-push"]);
    provision_groups(&cluster, &[("Research", &["rita"]), ("Sales", &["sam"])]);
    let [alice, rita, sam, eli, gil, dana] =
        ["alice", "rita", "sam", "eli", "gil", "dana"].map(|name| Caller::new(&cluster, name));
    let (receiver, site) = (Receiver::start(), Receiver::start());
    let previews = site.target(false).replace("webhook_targets", "link_preview_hosts");
    activate_policy(&cluster, &format!("{BARRIER_POLICY}{RULES}{}{previews}", receiver.target(true)));
    alice.ok("AccountService/SetPersonZone", json!({"person": gil.id, "zone": "ZONE_OUTSIDE"}));
    cluster.wait_applied();
    let import = Import::approved(&alice, &Caller::operator(&cluster, "olga"));

    // Both sides wrote, so the history is kept without them. Joining later does not reveal it.
    let (mixed, refused) = import.room("mixed", "PUBLIC", &[member(&rita), member(&sam), member(&eli)]);
    assert_eq!(refused, ["0 KEPT_APART", "1 KEPT_APART"]);
    let both = [message(1, &rita.id, "heron"), message(2, &sam.id, "egret")];
    assert_eq!(import.add(&mixed, &both)["added"], json!([0, 1]));
    sam.ok("RoomService/JoinRoom", json!({"room": mixed}));
    assert_eq!([&eli, &rita, &sam].map(|reader| can_read(reader, &mixed, "heron")), [true, false, false]);
    assert_eq!(refusals(&import.add(&mixed, &[message(3, &rita.id, "stork")])["refused"]), ["0 KEPT_APART"]);

    let (barred_dm, refused) = import.room("D1", "DIRECT", &[member(&rita), member(&sam)]);
    assert_eq!(refused, ["0 KEPT_APART", "1 KEPT_APART"]);
    assert_eq!(import.add(&barred_dm, &both)["added"], json!([0, 1]));
    assert!(!can_read(&sam, &barred_dm, "heron") && !can_read(&rita, &barred_dm, "egret"));

    // A silent member does not displace an author, and an external user needs a contact.
    let (room, refused) =
        import.room("research", "PRIVATE", &[silent(&sam), member(&rita), silent(&gil), silent(&eli)]);
    assert_eq!(refused, ["0 KEPT_APART", "2 CONTACT_NEEDED"]);
    Hook::create(&cluster, "rita", &room, "All", &["--url", &receiver.url()]);
    Hook::create(&cluster, "rita", &room, "Deploy", &["--url", &receiver.url(), "--command", "deploy"]);

    let (operator, mut uploads) = (client(&cluster, "alice").await, Vec::new());
    for (name, content) in [("plan.txt", "the plan"), ("plan.pdf", "%PDF-1.4\n")] {
        uploads.push(operator.upload_to(&room, name, &mut Cursor::new(content)).await.unwrap().into_reference());
    }
    let items = [
        with(message(1, &rita.id, "the falcon"), "files", uploads),
        message(2, &rita.id, &format!("/deploy http://{}/imported", site.address)),
    ];
    let response = import.add(&room, &items);
    assert_eq!(response["added"], json!([0, 1]), "a content rule refuses no imported message");
    assert_eq!(refusals(&response["refusedFiles"]), ["0 FILE_BARRED"]);
    let with_file = || events(&eli, &room, "message").remove(0);
    eventually("the file has its verdict", || with_file()["files"][0]["state"] == "FILE_STATE_CLEAN").await;
    assert_eq!(list(&with_file()["files"]).len(), 1);
    let place = || FilePlace { room: &room, seq: text(&with_file()["seq"]).parse().unwrap(), file: 1 };
    let mut read = Vec::new();
    client(&cluster, "eli").await.download(place(), &mut read).await.unwrap();
    assert_eq!(read, b"the plan");
    assert!(operator.download(place(), &mut read).await.is_err(), "the uploader cannot open the file");
    let pending = std::fs::read_dir(cluster.data().join("files/uploads").join(&alice.id)).unwrap();
    assert_eq!(pending.count(), 1, "only the barred file is left for deletion");
    cluster.run("alice", 0, &["audit", "case", "open", "7", "Supervision"]);
    run_and_approve(&cluster, &["audit", "scope", "give", "dana", "--case", "7", "--room", &room]);
    let reviews = dana.ok("AuditService/ListReviews", json!({"look": {"case": "7", "reason": "the import"}}));
    assert_eq!(reviews["items"][0]["rules"], json!(["Projects"]), "{reviews}");

    eli.ok("PersonService/SetAbsence", json!({"absence": {"availability": "AVAILABILITY_AWAY", "answer": "away"}}));
    let dm = text(&rita.ok("RoomService/OpenDirectRoom", json!({"person": eli.id}))["room"]["id"]);
    assert_eq!(import.room("D2", "DIRECT", &[member(&rita), member(&eli)]), (dm.clone(), Vec::new()));
    let response = import.add(&dm, &[message(1, &rita.id, "hello"), message(2, &dana.id, "me too")]);
    assert_eq!(refusals(&response["refused"]), ["1 NOT_MEMBER"]);
    assert_eq!(events(&eli, &dm, "message").len(), 1, "there is no automatic reply");
    let notifications = eli.ok("AccountService/ListNotifications", json!({}));
    assert!(list(&notifications["notifications"]).is_empty(), "{notifications}");

    assert_eq!(import.room("research", "PUBLIC", &[silent(&alice)]).1, ["0 NOT_ALLOWED"], "the operator stays out");

    // Webhooks and previews follow the room in order, so an imported message would precede this one.
    rita.say(&room, &format!("/deploy http://{}/live", site.address));
    let deliveries = receiver.wait_until(|all| all.len() >= 2);
    assert!(deliveries.iter().all(|delivery| delivery.body.contains("live")), "{deliveries:?}");
    let fetches = site.wait_until(|all| all.iter().any(|fetch| fetch.head.contains("/live")));
    assert!(!fetches.iter().any(|fetch| fetch.head.contains("/imported")), "{fetches:?}");
    assert_eq!(import.room("research", "PRIVATE", &[silent(&dana)]).1, ["0 ROOM_IN_USE"]);
}
