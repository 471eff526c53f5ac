//! Statuses, and the frames that keep profiles current in open sessions.

use hansard_proto::v1::{
    GetPeopleRequest, GetPeopleResponse, OwnState, SyncRoomsRequest, SyncRoomsResponse, connect_response::Frame,
};
use serde_json::json;

use crate::{
    caller::{Caller, in_days},
    harness::{Cluster, Over, Person, eventually, request_id, shared},
    policy::{activate_policy, provision_groups},
};

const SET_STATUS: &str = "PersonService/SetStatus";

const POLICY: &str = r#"
[segments.research]
groups = ["Research"]

[segments.sales]
groups = ["Sales"]

[[wall]]
name = "Research and sales"
between = ["research"]
and = ["sales"]

[[content]]
name = "Deals"
words = ["falcon"]
answer = "refuse"
"#;

async fn read(session: &mut Person, people: &[&Caller]) -> GetPeopleResponse {
    let request = GetPeopleRequest { ids: people.iter().map(|it| it.id.clone()).collect() };
    session.call("PersonService/GetPeople", &request).await.unwrap()
}

/// Opens a session that is informed of changes to these users' profiles.
async fn reader(cluster: &Cluster, router: usize, subject: &str, people: &[&Caller]) -> Person {
    let mut session = Person::connect(cluster, Over::WebSocketJson, router, subject).await;
    let _: SyncRoomsResponse = session.call("MessageService/SyncRooms", &SyncRoomsRequest::default()).await.unwrap();
    read(&mut session, people).await;
    session
}

/// Waits for the next frame that names a changed user.
async fn next_change(session: &mut Person) -> String {
    let named = |frame: &Frame| match frame {
        Frame::OwnChange(it) if it.state() == OwnState::People && !it.person.is_empty() => Some(it.person.clone()),
        _ => None,
    };
    session.frame(named).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn status_and_name_reach_a_reader_at_another_router() {
    let (cluster, name) = (shared(), format!("status-{}", request_id()));
    let ann = Caller::new(cluster, &name);
    let mut bob = reader(cluster, 1, &format!("reader-{}", request_id()), &[&ann]).await;

    let shown = cluster.run(&name, 0, &["people", "status", "At lunch", "--emoji", "🥪", "--until", "1h"]);
    assert!(shown.contains("🥪 At lunch"), "{shown}");
    assert_eq!(next_change(&mut bob).await, ann.id);
    let person = read(&mut bob, &[&ann]).await.people.remove(0);
    let status = person.status.unwrap();
    assert_eq!((status.emoji.as_str(), status.text.as_str(), person.absence), ("🥪", "At lunch", None));
    assert!(status.until.is_some());

    ann.ok("PersonService/SetProfile", json!({"name": "Ann Later"}));
    assert_eq!(next_change(&mut bob).await, ann.id);
    for (status, problem) in [
        (json!({"text": "Gone", "until": in_days(-1)}), "is in the past"),
        (json!({"emoji": ":palm_tree:"}), "one Unicode emoji"),
        (json!({"text": "two\nlines"}), "one line"),
        (json!({"text": "x".repeat(257)}), "256"),
    ] {
        let (code, response) = ann.call(SET_STATUS, json!({"status": status}));
        assert!(code == 400 && response.to_string().contains(problem), "{code} {response}");
    }
    assert_eq!(read(&mut bob, &[&ann]).await.people[0].status, Some(status));

    let plain = ann.ok(SET_STATUS, json!({"status": {"text": "Thinking"}}));
    assert_eq!(plain["person"]["status"], json!({"emoji": "💬", "text": "Thinking"}));
    cluster.run(&name, 0, &["people", "status", "--clear"]);
    assert_eq!(read(&mut bob, &[&ann]).await.people[0].status, None);
}

// Promise barriers-hold: Neither a status nor the time of a profile change crosses an information barrier.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn hidden_changes_are_not_signalled() {
    let cluster = Cluster::start(&["--nodes", "1", "--routers", "1", "--shards", "1", "--no-search"]);
    provision_groups(&cluster, &[("Research", &["rita"]), ("Sales", &["sam"])]);
    let [rita, eli, dana] = ["rita", "eli", "dana"].map(|name| Caller::new(&cluster, name));
    activate_policy(&cluster, POLICY);
    let prober = Caller::new(&cluster, "lea");
    let secret = || prober.refusal(SET_STATUS, json!({"status": {"text": "Buying falcon"}}));
    eventually("the policy is enforced", || secret() == "CONTENT_REFUSED").await;
    let mut sam = reader(&cluster, 0, "sam", &[&rita, &eli, &dana]).await;
    let mut colleague = reader(&cluster, 0, "gil", &[&rita, &dana]).await;
    let mut own_phone = reader(&cluster, 0, "dana", &[&dana]).await;

    // Changes are delivered one after the other, so Sam would receive these two before Eli's.
    rita.ok(SET_STATUS, json!({"status": {"emoji": "📈"}}));
    assert_eq!(next_change(&mut colleague).await, rita.id);
    dana.ok("PersonService/SetAbsence", json!({"absence": {"availability": "AVAILABILITY_AWAY", "from": in_days(3)}}));
    assert_eq!(next_change(&mut own_phone).await, dana.id);
    eli.ok(SET_STATUS, json!({"status": {"emoji": "🌴"}}));
    assert_eq!(next_change(&mut sam).await, eli.id);
    assert_eq!(read(&mut sam, &[&rita]).await.people[0].status, None);
}
