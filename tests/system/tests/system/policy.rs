//! Policy enforcement: information barriers between groups, contacts, and external users.

use std::{
    path::PathBuf,
    time::{Duration, Instant},
};

use hansard_patience::within;
use hansard_proto::{
    rpc::Status,
    v1::{
        FindPeopleRequest, FindPeopleResponse, GetRoomRequest, GetRoomResponse, Hello, InviteMemberRequest,
        InviteMemberResponse, JoinRoomRequest, JoinRoomResponse, ListRoomsRequest, ListRoomsResponse,
        OpenDirectRoomRequest, OpenDirectRoomResponse, ResolvePersonRequest, ResolvePersonResponse, Role, RoomFilter,
        Visibility, connect_request::Frame as Up, connect_response::Frame as Down,
    },
};
use serde_json::{Value, json};

use crate::{
    harness::{Cluster, Conn, ExtraRouter, Over, Person, TEST_TIMEOUT, eventually, hansard, reason, request_id},
    people::{http, scim_token},
};

/// Provisions groups and their users through SCIM. A token whose subject is a user's name signs in as that user.
pub fn provision_groups(cluster: &Cluster, groups: &[(&str, &[&str])]) {
    let directory = scim_token(cluster);
    let make = |path: &str, body: Value| {
        let (status, made) = http(cluster, "POST", &format!("/scim/v2/{path}"), &directory, &body);
        assert_eq!(status, 201, "{made}");
        made["id"].as_str().expect("an id").to_owned()
    };
    for (group, people) in groups {
        let people = people.iter().map(|name| {
            let user = json!({"userName": format!("{name}@example.com"), "externalId": name, "displayName": name});
            json!({"value": make("Users", user)})
        });
        let people: Vec<Value> = people.collect();
        make("Groups", json!({"displayName": group, "members": people}));
    }
    cluster.wait_applied();
}

/// Activates a policy with two operators. Returns the output of `policy check` from before the activation.
pub fn activate_policy(cluster: &Cluster, policy: &str) -> String {
    let path: PathBuf = cluster.data().join("book.toml");
    std::fs::write(&path, policy).unwrap();
    let path = path.to_str().unwrap();
    let checked = cluster.run("alice", 0, &["policy", "check", path]);
    let approval: Value =
        serde_json::from_str(&cluster.run("alice", 0, &["policy", "propose", path, "--output", "json"])).unwrap();
    let second = cluster.issue(&["--subject", "olga", "--role", "operator"]);
    let mut confirm = hansard();
    confirm.args(["operator", "confirm", approval["id"].as_str().unwrap()]);
    let confirm = confirm.env("HANSARD_ROUTER", &cluster.ready.routers[0].grpc).env("HANSARD_TOKEN", second);
    let confirmed = confirm.output().unwrap();
    assert!(confirmed.status.success(), "{}", String::from_utf8_lossy(&confirmed.stderr));
    cluster.wait_applied();
    checked
}

async fn open_dm(who: &mut Person, person: &str) -> Result<OpenDirectRoomResponse, Status> {
    let request = OpenDirectRoomRequest { request_id: request_id(), person: person.to_owned() };
    who.call("RoomService/OpenDirectRoom", &request).await
}

async fn resolve_person(who: &mut Person, subject: &str) -> Result<ResolvePersonResponse, Status> {
    let (request_id, subject) = (request_id(), subject.to_owned());
    who.call("PersonService/ResolvePerson", &ResolvePersonRequest { request_id, subject, only_known: false }).await
}

pub const BARRIER_POLICY: &str = r#"
[segments.research]
groups = ["Research"]

[segments.sales]
groups = ["Sales"]

[[wall]]
name = "Research and sales"
between = ["research"]
and = ["sales"]
note = "Ask compliance."
"#;

// Promise barriers-hold: Groups that an information barrier separates cannot meet in DMs, rooms or searches, over any
// protocol. Rooms that contain both groups are split.
// Promise audits-are-scoped.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn barrier_separates_users_in_rooms_and_dms_over_all_protocols() {
    let cluster = Cluster::start(&["--nodes", "1", "--routers", "1"]);
    provision_groups(&cluster, &[("Research", &["rita"]), ("Sales", &["sam", "sid"])]);
    let mut rita = Person::connect(&cluster, Over::Grpc, 0, "rita").await;
    let mut sam = Person::connect(&cluster, Over::WebSocketJson, 0, "sam").await;
    let mut sid = Person::connect(&cluster, Over::WebSocketProto, 0, "sid").await;
    let room = rita.create_room("plans", Visibility::Public).await.id;
    sam.join(&room).await;
    let dm = open_dm(&mut rita, &sam.id).await.expect("allowed without a policy").room.expect("a room").id;
    rita.say(&dm, "hello").await;
    sam.follow(&room, 0).await;
    sam.events(&room, 1, 2).await;

    let checked = activate_policy(&cluster, BARRIER_POLICY);
    let activated_at = Instant::now();
    assert!(checked.contains("plans") && checked.contains("(direct message)") && checked.contains("sam"), "{checked}");
    let removed = sam.next_event(&room).await;
    assert_eq!((&removed.kind[..], &removed.person, &removed.sender[..]), ("removed", &sam.id, ""));
    assert_eq!(sam.unfollowed(&room).await.map(|status| reason(&status)).as_deref(), Some("MEMBERSHIP_ENDED"));
    assert!(activated_at.elapsed() < within(Duration::from_secs(10)), "the room is split within 10 s");
    rita.say(&room, "among us").await;
    let refused = |refused: hansard_proto::v1::Refusal| reason(&refused.status.unwrap_or_default());
    assert_eq!(sam.send_with(&request_id(), &room, "no").await.map_err(refused), Err("REMOVED".to_owned()));
    for who in [&mut rita, &mut sam] {
        assert_eq!(who.send_with(&request_id(), &dm, "no").await.map_err(refused), Err("KEPT_APART".to_owned()));
    }

    // The same request over gRPC, WebSocket and HTTP.
    assert_eq!(open_dm(&mut rita, &sam.id).await.map_err(|refused| reason(&refused)), Err("KEPT_APART".to_owned()));
    assert_eq!(open_dm(&mut sam, &rita.id).await.map_err(|refused| reason(&refused)), Err("KEPT_APART".to_owned()));
    let body = json!({"requestId": request_id(), "person": rita.id});
    let (status, response) =
        http(&cluster, "POST", "/v1/call/RoomService/OpenDirectRoom", &cluster.token("sid"), &body);
    assert!(status == 403 && response.to_string().contains("KEPT_APART"), "{status} {response}");

    // A user who does not know Rita finds neither her nor her room, and gets the same response as for an unknown name.
    let found = FindPeopleRequest { query: "rita".into(), ..FindPeopleRequest::default() };
    let found: FindPeopleResponse = sid.call("PersonService/FindPeople", &found).await.expect("a page");
    assert!(found.people.is_empty(), "{found:?}");
    let (hidden, unknown) =
        (resolve_person(&mut sid, "rita").await, resolve_person(&mut sid, "nobody-has-this-name").await);
    assert_eq!(hidden, unknown);
    assert_eq!(hidden.map_err(|refused| reason(&refused)).err().as_deref(), Some("PERSON_UNKNOWN"));
    let public = ListRoomsRequest { filter: RoomFilter::Public.into(), ..ListRoomsRequest::default() };
    let listed: ListRoomsResponse = sid.call("RoomService/ListRooms", &public).await.expect("a page");
    assert!(listed.rooms.is_empty(), "{listed:?}");
    let get = GetRoomRequest { room: room.clone() };
    let got: Result<GetRoomResponse, Status> = sid.call("RoomService/GetRoom", &get).await;
    let join = JoinRoomRequest { request_id: request_id(), room: room.clone() };
    let joined: Result<JoinRoomResponse, Status> = sid.call("RoomService/JoinRoom", &join).await;
    for refused in [got.map(drop), joined.map(drop)] {
        assert_eq!(refused.map_err(|refused| reason(&refused)), Err("ROOM_UNKNOWN".to_owned()));
    }
    let why = cluster.run("alice", 0, &["policy", "explain", &rita.id, &sam.id]);
    assert!(
        why.contains("cannot communicate") && why.contains("Research and sales") && why.contains("Ask compliance"),
        "{why}"
    );
    let before = cluster.run("alice", 0, &["policy", "explain", &rita.id, &sam.id, "--at", "2020-01-01T00:00:00Z"]);
    assert!(before.contains("These users can communicate."), "{before}");
    cluster.run("rita", 0, &["policy", "explain", &sam.id]);
    let accesses = cluster.run("alice", 0, &["audit", "log", "--kind", "auditor_read"]);
    assert!(accesses.contains("a policy would split"), "{accesses}");
    let explained = accesses.lines().filter(|line| line.contains(" can communicate")).count();
    assert_eq!(explained, 2, "a query about oneself is not an audited access: {accesses}");
    let worker = cluster.data().join("dev/worker.toml");
    let policy = cluster.data().join("book.toml");
    let dry_run = hansard().args(["policy", "rehearse"]).arg(&policy).arg("--config").arg(&worker).output().unwrap();
    let printed = String::from_utf8_lossy(&dry_run.stdout);
    assert!(printed.contains("would have been blocked: 1."), "{printed}{}", String::from_utf8_lossy(&dry_run.stderr));
}

#[test]
fn policy_check_reports_a_barrier_that_no_longer_applies_after_a_group_change() {
    let cluster = Cluster::start(&["--nodes", "1", "--routers", "1"]);
    provision_groups(&cluster, &[("Research", &["rita"]), ("Sales", &["sam"])]);
    activate_policy(&cluster, BARRIER_POLICY);
    let ended = || {
        let checked = cluster.try_run("alice", 0, &["policy", "check"]);
        assert!(checked.status.success(), "{checked:?}");
        String::from_utf8_lossy(&checked.stderr).into_owned()
    };
    assert!(!ended().contains("no longer applies"));

    let directory = scim_token(&cluster);
    let sales = "/scim/v2/Groups?filter=displayName%20eq%20%22Sales%22";
    let (_, found) = http(&cluster, "GET", sales, &directory, &Value::Null);
    let path = format!("/scim/v2/Groups/{}", found["Resources"][0]["id"].as_str().expect("the group"));
    let (status, response) = http(&cluster, "PUT", &path, &directory, &json!({"displayName": "Sales", "members": []}));
    assert_eq!(status, 200, "{response}");
    let printed = ended();
    assert!(printed.contains(r#""Research and sales" no longer applies to 1 users: sam"#), "{printed}");
}

// Promise barriers-hold: A DMZ router sends its clients only to other DMZ routers.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn dmz_router_reveals_no_internal_router() {
    let cluster = Cluster::start(&["--nodes", "1", "--routers", "1"]);
    let [other, own] = [(); 2].map(|()| ExtraRouter::start(&cluster, &["--zone", "dmz"]));
    let listed = async {
        loop {
            let mut conn = Conn::open(Over::WebSocketProto, &own.router).await;
            conn.send(Up::Hello(Hello { token: cluster.token("bob"), ..Hello::default() })).await;
            match conn.recv().await {
                Ok(Down::Welcome(welcome)) if !welcome.alternates.is_empty() => break welcome.alternates,
                _ => tokio::time::sleep(Duration::from_millis(50)).await,
            }
        }
    };
    let alternates = tokio::time::timeout(TEST_TIMEOUT, listed).await.expect("the router lists its alternates");
    assert_eq!(alternates, [other.router.ws.as_str()]);
}

// Promise barriers-hold: External users sign in at the DMZ, and communicate only with approved contacts.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn external_users_use_the_dmz_and_reach_only_approved_contacts() {
    let cluster = Cluster::start(&["--nodes", "1", "--routers", "1"]);
    let mut bob = Person::connect(&cluster, Over::Grpc, 0, "bob").await;
    let mut carl = Person::connect(&cluster, Over::Grpc, 0, "carl").await;
    let early = cluster.try_run("alice", 0, &["people", "zone", "carl", "outside"]);
    assert!(String::from_utf8_lossy(&early.stderr).contains("no policy is active"));
    activate_policy(&cluster, "[approval]\ndays = 30\n");
    cluster.run("alice", 0, &["people", "zone", "carl", "outside"]);
    // Once the session has ended, the router knows of the new zone.
    carl.conn.ended().await;
    let hello = async |router| Person::hello(Conn::open(Over::Grpc, router).await, cluster.token("carl"), &[]).await;
    let inside = hello(&cluster.ready.routers[0]).await.err().expect("refused inside");
    assert!(inside.contains("WRONG_ZONE"), "{inside}");
    let dmz = ExtraRouter::start(&cluster, &["--zone", "dmz"]);
    let mut carl = hello(&dmz.router).await.expect("admitted at the DMZ");

    assert_eq!(open_dm(&mut carl, &bob.id).await.map_err(|refused| reason(&refused)), Err("CONTACT_NEEDED".to_owned()));
    let request_contact = |name: &str| {
        let mut request_contact = hansard();
        request_contact.args(["contact", "ask", name, "an order"]).env("HANSARD_ROUTER", &dmz.router.grpc);
        request_contact.env("HANSARD_TOKEN", cluster.token("carl")).output().unwrap()
    };
    let (known, unknown) = (request_contact("bob"), request_contact("nobody-has-this-name"));
    assert!(known.status.success(), "{}", String::from_utf8_lossy(&known.stderr));
    assert_eq!((known.stdout, known.stderr), (unknown.stdout, unknown.stderr), "known and unknown names look the same");
    let waiting = cluster.run("alice", 0, &["contact", "list", "--all"]);
    assert!(waiting.contains("an order") && waiting.contains("no such user"), "{waiting}");
    cluster.run("alice", 0, &["contact", "allow", &carl.id, &bob.id, "--ask", "1"]);
    let dm = open_dm(&mut carl, &bob.id).await.expect("approved").room.expect("a room");
    assert!(dm.outside, "a banner for both sides");
    carl.say(&dm.id, "hello").await;
    let room = bob.create_room("orders", Visibility::Private).await.id;
    bob.invite(&room, &carl.id, Role::Guest).await;
    // Contact approval applies to rooms too.
    let dora = Person::connect(&cluster, Over::Grpc, 0, "dora").await;
    let invite = InviteMemberRequest { request_id: request_id(), room: room.clone(), person: dora.id.clone(), role: 0 };
    let invited: Result<InviteMemberResponse, Status> = bob.call("RoomService/InviteMember", &invite).await;
    let refused = invited.expect_err("Dora is not an approved contact");
    assert!(reason(&refused) == "CONTACT_NEEDED" && refused.message.contains("member of this room"), "{refused:?}");
    cluster.run("alice", 0, &["contact", "allow", &dora.id, "--room", &room]);
    bob.invite(&room, &dora.id, Role::Member).await;
    let get = GetRoomRequest { room: room.clone() };
    let seen: GetRoomResponse = bob.call("RoomService/GetRoom", &get).await.expect("his room");
    assert!(seen.room.expect("a room").outside);
    cluster.run("alice", 0, &["contact", "refuse", "2"]);
    let waiting = cluster.run("alice", 0, &["contact", "list", "--all"]);
    assert!(!waiting.contains("an order") && waiting.contains("approved by alice"), "{waiting}");

    cluster.run("alice", 0, &["contact", "end", &carl.id, &bob.id]);
    eventually("ending the contact blocks the DM", || {
        let sent = cluster.try_run("bob", 0, &["send", &dm.id, "still there?"]);
        String::from_utf8_lossy(&sent.stderr).contains("company policy")
    })
    .await;
}
