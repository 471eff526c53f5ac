//! The account lifecycle: invitations, cluster-issued tokens, operators, and SCIM provisioning.

use std::{
    io::{Read, Write},
    net::TcpStream,
    time::{Duration, Instant},
};

use hansard_patience::within;
use serde_json::{Value, json};

use crate::caller::Caller;
use crate::harness::{Cluster, Conn, Over, Person, Router, hansard, request_id, shared};

const ENTERPRISE: &str = "urn:ietf:params:scim:schemas:extension:enterprise:2.0:User";

/// Sends an HTTP request to the first router, and returns the response's status and JSON body.
pub(crate) fn http(cluster: &Cluster, method: &str, path: &str, token: &str, body: &Value) -> (u16, Value) {
    http_at(&cluster.ready.routers[0], method, path, token, body)
}

/// Like [`http`], for any router.
pub(crate) fn http_at(router: &Router, method: &str, path: &str, token: &str, body: &Value) -> (u16, Value) {
    let address = router.ws.trim_start_matches("ws://").split('/').next().unwrap();
    let mut stream = TcpStream::connect(address).unwrap();
    stream.set_read_timeout(Some(Duration::from_secs(30))).unwrap();
    let body = if body.is_null() { String::new() } else { body.to_string() };
    let head = format!(
        "{method} {path} HTTP/1.1\r\nHost: {address}\r\nAuthorization: Bearer {token}\r\nConnection: close\r\n"
    );
    write!(stream, "{head}Content-Type: application/scim+json\r\nContent-Length: {}\r\n\r\n{body}", body.len())
        .unwrap();
    let mut response = String::new();
    stream.read_to_string(&mut response).unwrap();
    let (head, body) = response.split_once("\r\n\r\n").unwrap();
    let status = head.split(' ').nth(1).unwrap().parse().unwrap();
    (status, serde_json::from_str(body).unwrap_or_default())
}

pub(crate) fn scim_token(cluster: &Cluster) -> String {
    cluster.run("alice", 0, &["token", "create", "directory", "--scope", "provision"]).trim().to_owned()
}

async fn admitted(token: &str) -> Result<Person, String> {
    let conn = Conn::open(Over::Grpc, &shared().ready.routers[1]).await;
    Person::hello(conn, token.to_owned(), &[]).await
}

// Promise revoked-within-a-second: Ending a cluster-issued token takes effect within a second, at all routers.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn cluster_issued_token_works_until_it_is_ended() {
    let cluster = shared();
    let made: Value =
        serde_json::from_str(&cluster.run("bob", 0, &["token", "create", "script", "--output", "json"])).unwrap();
    let (token, id) = (made["token"].as_str().unwrap(), made["id"].as_str().unwrap());
    assert!(token.starts_with("hansard_"), "{token}");
    let mut script = admitted(token).await.expect("the token is good at every router");
    assert!(cluster.run("bob", 1, &["token", "list"]).contains(id));
    let ended = tokio::spawn(async move {
        script.conn.ended().await;
        Instant::now()
    });
    let refused = cluster.try_run("bob", 0, &["token", "create", "all", "--scope", "provision"]);
    assert!(!refused.status.success(), "only operators may create a SCIM token");
    cluster.run("bob", 0, &["token", "end", id]);
    let acked = Instant::now();
    assert!(ended.await.unwrap().saturating_duration_since(acked) < within(Duration::from_secs(1)));
    let why = admitted(token).await.err().expect("the token has ended");
    assert!(why.contains("TOKEN_REVOKED"), "{why}");
}

// Promise one-person-one-account.
// Promise revoked-within-a-second: A deprovisioned user is disconnected within a second, and stays in the audit log.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn deprovisioned_user_is_disconnected_but_still_listed() {
    let cluster = shared();
    let (directory, subject) = (scim_token(cluster), format!("leaver-{}", request_id()));
    let user = json!({
        "schemas": ["urn:ietf:params:scim:schemas:core:2.0:User"],
        "userName": format!("{subject}@example.com"),
        "externalId": subject,
        "name": {"givenName": "Lea", "familyName": "Ver"},
        ENTERPRISE: {"department": "Support"},
    });
    let (status, made) = http(cluster, "POST", "/scim/v2/Users", &directory, &user);
    assert_eq!(status, 201, "{made}");
    let token = cluster.issue(&["--subject", &subject]);
    let mut lea = admitted(&token).await.expect("a provisioned user can sign in");
    assert_eq!(made["id"], lea.id.as_str(), "as the same person");
    let path = format!("/scim/v2/Users/{}", lea.id);
    let id = lea.id.clone();
    let ended = tokio::spawn(async move {
        lea.conn.ended().await;
        Instant::now()
    });
    let patch = json!({"Operations": [{"op": "Replace", "path": "active", "value": "False"}]});
    let (status, gone) = http(cluster, "PATCH", &path, &directory, &patch);
    assert_eq!((status, &gone["active"]), (200, &json!(false)));
    let acked = Instant::now();
    assert!(ended.await.unwrap().saturating_duration_since(acked) < within(Duration::from_secs(1)));
    let why = admitted(&token).await.err().expect("the user is locked out");
    assert!(why.contains("PERSON_INACTIVE") || why.contains("TOKEN_REVOKED"), "{why}");
    let (status, _) = http(cluster, "DELETE", &path, &directory, &Value::Null);
    assert_eq!((status, http(cluster, "GET", &path, &directory, &Value::Null).0), (204, 404));
    let found = cluster.run("bob", 0, &["people", "find", "lea", "ver", "--output", "json"]);
    assert!(found.contains(&id) && found.contains("Lea Ver"), "{found}");
}

// Promise directory-is-synced.
#[test]
fn scim_groups_accept_entra_id_and_okta_requests() {
    let cluster = shared();
    let (directory, mark) = (scim_token(cluster), request_id());
    let call =
        |method: &str, path: &str, body: Value| http(cluster, method, &format!("/scim/v2{path}"), &directory, &body);
    let user = |name: &str| {
        let (status, made) = call(
            "POST",
            "/Users",
            json!({"userName": format!("{name}-{mark}"), "externalId": format!("{name}{mark}")}),
        );
        assert_eq!(status, 201, "{made}");
        made["id"].as_str().unwrap().to_owned()
    };
    let (ann, ben) = (user("ann"), user("ben"));
    let (status, group) = call("POST", "/Groups", json!({"displayName": format!("Support {mark}")}));
    assert_eq!(status, 201, "{group}");
    let path = format!("/Groups/{}", group["id"].as_str().unwrap());
    let members = || {
        let (_, group) = call("GET", &path, Value::Null);
        let all = group["members"].as_array().cloned().unwrap_or_default();
        all.iter().map(|member| member["value"].as_str().unwrap().to_owned()).collect::<Vec<_>>()
    };
    let add = json!({"Operations": [{"op": "Add", "path": "members", "value": [{"value": ann}, {"value": ben}]}]});
    assert_eq!((call("PATCH", &path, add).0, members().len()), (200, 2));
    let remove = json!({"Operations": [{"op": "Remove", "path": "members", "value": [{"value": ann}]}]});
    assert_eq!((call("PATCH", &path, remove).0, members()), (200, vec![ben.clone()]));
    let is_in = |person: &str| {
        let filter = format!("id eq \"{}\" and members eq \"{person}\"", &path["/Groups/".len()..]);
        call("GET", &format!("/Groups?filter={}", filter.replace(' ', "+").replace('"', "%22")), Value::Null).1
    };
    assert_eq!((&is_in(&ben)["totalResults"], &is_in(&ann)["totalResults"]), (&json!(1), &json!(0)));
    let remove = json!({"Operations": [{"op": "remove", "path": format!("members[value eq \"{ben}\"]")}]});
    assert_eq!((call("PATCH", &path, remove).0, members()), (200, vec![]));
    let filter = format!("/Groups?excludedAttributes=members&filter=displayName%20eq%20%22support%20{mark}%22");
    let (_, found) = call("GET", &filter, Value::Null);
    assert_eq!((&found["totalResults"], &found["Resources"][0]["id"]), (&json!(1), &group["id"]));
    let (_, found) = call("GET", &format!("/Users?filter=userName+eq+%22ANN-{mark}%22"), Value::Null);
    assert_eq!(found["Resources"][0]["id"], ann.as_str());
    let twice = call("POST", "/Users", json!({"userName": format!("Ann-{mark}")}));
    assert_eq!((twice.0, &twice.1["scimType"]), (409, &json!("uniqueness")));
    let plain = http(cluster, "GET", "/scim/v2/Users", &cluster.token("alice"), &Value::Null);
    assert_eq!(plain.0, 403, "an operator's token cannot use SCIM");
}

// Promise one-person-one-account: Deprovisioning also works after the directory has renamed the user, and a user who
// returns keeps the same identity.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn renamed_or_returning_scim_user_keeps_their_identity() {
    let cluster = shared();
    let (directory, mark) = (scim_token(cluster), request_id());
    let call =
        |method: &str, path: &str, body: Value| http(cluster, method, &format!("/scim/v2{path}"), &directory, &body);
    let user = |name: &str, id: &str| json!({"userName": format!("{name}-{mark}"), "externalId": format!("{id}-{mark}"), "active": true});
    let change = |path: &str, value: &str| json!({"Operations": [{"op": "Replace", "path": path, "value": value}]});
    // Entra ID sends `mailNickname` at first, and `objectId` once its mapping is corrected.
    let (_, ann) = call("POST", "/Users", user("ann", "nickname"));
    let path = format!("/Users/{}", ann["id"].as_str().unwrap());
    assert_eq!(call("PATCH", &path, change("externalId", &format!("oid-{mark}"))).0, 200);
    let token = cluster.issue(&["--subject", &format!("oid-{mark}")]);
    let ann_session = admitted(&token).await.unwrap();
    assert_eq!(ann["id"], ann_session.id.as_str());

    // A user signed in with an id before the directory assigned that id to one of its own users.
    let early = cluster.issue(&["--subject", &format!("early-{mark}")]);
    let early_session = admitted(&early).await.unwrap();
    let (_, ben) = call("POST", "/Users", user("ben", "another"));
    let of_ben = format!("/Users/{}", ben["id"].as_str().unwrap());
    let refused = call("PATCH", &of_ben, change("externalId", &format!("early-{mark}")));
    assert_eq!((refused.0, &refused.1["scimType"]), (409, &json!("uniqueness")), "the directory sees the conflict");
    for path in [&path, &of_ben] {
        let (status, gone) = call("PATCH", path, change("active", "False"));
        assert_eq!((status, &gone["active"]), (200, &json!(false)), "{gone}");
    }
    for (token, mut session) in [(&token, ann_session), (&early, early_session)] {
        // Once the session has ended, the other router knows of the deactivation.
        session.conn.ended().await;
        let why = admitted(token).await.err().expect("the user is locked out");
        assert!(why.contains("PERSON_INACTIVE") || why.contains("TOKEN_REVOKED"), "{why}");
    }

    // Okta never deletes users. It creates a returning user again, under the new name.
    let (status, back) = call("POST", "/Users", user("ann.smith", "oid"));
    assert_eq!((status, &back["id"], &back["active"]), (201, &ann["id"], &json!(true)), "{back}");
    assert_eq!(call("POST", "/Users", user("ann.jones", "oid")).0, 409, "Ann is already active");
}

#[test]
fn retrying_a_revocation_fails_after_its_approval_request_is_rejected() {
    let (cluster, mark) = (shared(), request_id());
    let [requester, target] = ["asker", "target"].map(|name| Caller::operator(cluster, &format!("{name}-{mark}")));
    let revoke = |request: &str| {
        let body = json!({"requestId": request, "person": target.id});
        let (status, response) = http(cluster, "POST", "/v1/call/ClusterService/RevokeToken", &requester.token, &body);
        (status, response["details"][0].clone())
    };
    let [effective, pending, joined] = [request_id(), request_id(), request_id()];
    assert_eq!(revoke(&effective).0, 200);
    // Revoking a user covers all tokens issued in the same second, so wait until a second revocation has an effect.
    std::thread::sleep(Duration::from_secs(1));
    let (_, refusal) = revoke(&pending);
    assert_eq!(refusal["reason"], "SECOND_PERSON");
    assert_eq!(revoke(&joined).1["metadata"]["act"], refusal["metadata"]["act"]);
    requester.ok("AccountService/RefuseAct", json!({"id": refusal["metadata"]["act"]}));
    for request in [&pending, &joined] {
        assert_eq!(revoke(request).1["reason"], "ACT_ENDED");
    }
    assert_eq!(revoke(&effective).0, 200);
}

// Promise two-person-rule.
#[test]
fn changing_external_id_of_never_used_account_with_rooms_needs_approval() {
    let (cluster, mark) = (shared(), request_id());
    // The directory has its own bot, so that the approval does not affect other tests.
    let bot = Caller::bot(cluster, "alice");
    let token = cluster.run("alice", 0, &["token", "create", "directory", "--for", &bot.id, "--scope", "provision"]);
    let scim = |method: &str, path: &str, body: Value| {
        http(cluster, method, &format!("/scim/v2/Users{path}"), token.trim(), &body)
    };
    let [member, recipient, former] = ["member", "recipient", "former"].map(|name| {
        let name = format!("{name}-{mark}");
        scim("POST", "", json!({"userName": name, "externalId": name})).1["id"].as_str().unwrap().to_owned()
    });
    let patch = |id: &str, value: Value| {
        scim("PATCH", &format!("/{id}"), json!({"Operations": [{"op": "replace", "value": value}]}))
    };
    let writer = Caller::new(cluster, &format!("writer-{mark}"));
    let room = writer.room(&format!("plans-{mark}"), "PRIVATE", &[]);
    writer.ok("RoomService/InviteMember", json!({"room": room, "person": member}));
    writer.ok("RoomService/OpenDirectRoom", json!({"person": recipient}));
    for method in ["RoomService/InviteMember", "RoomService/RemoveMember"] {
        writer.ok(method, json!({"room": room, "person": former}));
    }

    let other = format!("other-{mark}");
    for id in [&member, &recipient, &former] {
        assert_eq!(patch(id, json!({"externalId": other})).0, 503);
    }
    let (status, deactivated) = patch(&recipient, json!({"externalId": other, "active": false}));
    assert_eq!((status, &deactivated["externalId"]), (200, &json!(format!("recipient-{mark}"))));
    assert_eq!(patch(&recipient, json!({"externalId": other, "active": true})).0, 503);

    let approver = Caller::operator(cluster, &format!("approver-{mark}"));
    let open = approver.ok("AccountService/ListActs", json!({"onlyOpen": true}));
    let pending =
        open["acts"].as_array().unwrap().iter().find(|approval| approval["what"]["changeSignIns"] == bot.id).unwrap();
    approver.ok("AccountService/ConfirmAct", json!({"id": pending["id"]}));
    assert_eq!(patch(&member, json!({"externalId": other})).0, 200);
    assert_eq!(Caller::new(cluster, &other).id, member);
    let events = approver.ok("AuditService/ListDeeds", json!({})).to_string();
    assert!(events.contains(&format!("{member} signs in as {other}")), "{events}");
}

// Promise sign-in-is-safe: The first operator signs up through a link that can only be created on a node's machine.
#[test]
fn first_operator_link_requires_a_nodes_data_folder() {
    let cluster = shared();
    let invite = |data: &std::path::Path| hansard().args(["operator", "invite", "--data"]).arg(data).output().unwrap();
    let link = invite(&cluster.ready.nodes[0].data);
    let stdout = String::from_utf8(link.stdout).unwrap();
    assert!(
        stdout.starts_with("http://localhost:7501/join#hansard_"),
        "{stdout}{}",
        String::from_utf8_lossy(&link.stderr)
    );
    let elsewhere = invite(std::path::Path::new("/nowhere"));
    assert!(!elsewhere.status.success());
}

// Promise two-person-rule: Granting the operator role needs a second operator's approval, or a one-day wait that all
// users can see.
#[test]
fn granting_operator_role_needs_a_visible_approval() {
    let cluster = Cluster::start(&["--nodes", "1", "--routers", "1"]);
    let run = |who: &str, args: &[&str]| cluster.run(who, 0, &[args, &["--output", "json"]].concat());
    run("bob", &["room", "create", "here"]);
    let requested: Value = serde_json::from_str(&run("alice", &["operator", "add", "bob"])).unwrap();
    let approval = requested["id"].as_str().unwrap();
    assert!(requested["aloneAt"].is_string(), "there is no second operator: {requested}");
    assert!(!cluster.try_run("alice", 0, &["operator", "confirm", approval]).status.success(), "no self-approval");
    assert!(run("bob", &["operator", "acts", "--open"]).contains(approval));
    let second = cluster.issue(&["--subject", "olga", "--role", "operator"]);
    let mut confirm = hansard();
    confirm.args(["operator", "confirm", approval]).env("HANSARD_ROUTER", &cluster.ready.routers[0].grpc);
    let confirm = confirm.env("HANSARD_TOKEN", second).output().unwrap();
    assert!(confirm.status.success(), "{}", String::from_utf8_lossy(&confirm.stderr));
    // Bob's existing token now has the operator role.
    run("bob", &["cluster", "forecast"]);
    let lock = cluster.try_run("bob", 0, &["people", "lock", "olga"]);
    assert!(
        String::from_utf8_lossy(&lock.stderr).contains("IS_OPERATOR"),
        "Olga's token makes her an operator: {lock:?}"
    );
}
