//! Calls that are hosted by the company's meeting provider.

use jsonwebtoken::{DecodingKey, Validation};
use serde_json::{Value, json};

use super::{User, new_users};
use crate::caller::{Caller, text};
use crate::harness::{Cluster, eventually, request_id};
use crate::policy::{BARRIER_POLICY, activate_policy, provision_groups};

const SECRET: &str = "a secret that Jitsi and the routers share";

/// Validates a meeting URL's token as Jitsi does (`doc/tokens.md` of lib-jitsi-meet): HS256, the app id as issuer, an
/// audience, an expiry, and the meeting named in the path. Returns the claims.
fn admitted_by_jitsi(url: &str) -> Value {
    let (meeting, token) = url.strip_prefix("https://meet.example/").unwrap().split_once("?jwt=").unwrap();
    let mut rules = Validation::default();
    rules.set_required_spec_claims(&["iss", "aud", "sub", "exp"]);
    rules.set_issuer(&["chat"]);
    rules.set_audience(&["chat"]);
    let (token, key) =
        (token.strip_suffix("#config.a=1").unwrap(), DecodingKey::from_secret(SECRET.as_bytes()).unwrap());
    let claims: Value = jsonwebtoken::decode(token, &key, &rules).unwrap().claims;
    assert_eq!(claims["room"], meeting.to_lowercase());
    claims
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn only_members_can_join_a_call_and_joins_are_logged() {
    let settings = format!(
        "call_url = 'https://meet.example/{{meeting}}#config.a=1'
         call_link_hosts = ['*.zoom.example', 'meet.example']
         call_jitsi_app_id = 'chat'
         call_jitsi_secret = '{SECRET}'"
    );
    let cluster = Cluster::start(&["--nodes=1", "--routers=1", "--shards=1", "--router-setting", &settings]);
    provision_groups(&cluster, &[("Research", &["rita"]), ("Sales", &["ann"])]);
    activate_policy(&cluster, &format!("outside_talks_to = ['sales']{BARRIER_POLICY}"));
    let [ann, ben, cid] = ["ann", "ben", "cid"].map(|name| User::new(&cluster, name));
    let room = ann.room("ops", &[&ben]);
    let start = format!("call start ops --request-id {}", request_id());
    let seq = ann.seq(&start);
    assert_eq!(ann.seq(&start), seq);
    ann.refused(&format!("edit ops {seq} https://meet.example/other"), "CALL_FIXED");

    let join = format!("call join {room} {seq}");
    let repeated = format!("{join} --request-id {}", request_id());
    let url = ben.run(&repeated);
    let claims = admitted_by_jitsi(&url);
    assert_eq!(claims["context"]["user"], json!({"id": ben.api.id, "name": "ben"}));
    ann.sees("history ops", &["started a call", &format!("joined the call {seq}")], &["jwt"]);
    cid.refused(&join, "ROOM_UNKNOWN");

    // A removed member knows the link and an old request id, but gets no new token with either.
    ann.run("room remove ops ben");
    ben.refused(&join, "ROOM_UNKNOWN");
    eventually("a new token would expire later", || admitted_by_jitsi(&ann.run(&join))["exp"] != claims["exp"]).await;
    assert_eq!(ben.run(&repeated), url);
    let link = format!("'https://meet.example/{}#config.a=1'", text(&claims["room"]));
    ben.room("own", &[]);
    ben.refused(&format!("call start own --link {link}"), "*.zoom.example");
    ben.refused(&format!("call join own {}", ben.seq(&format!("send own {link}"))), "NO_CALL");

    let commit = ben.json(&repeated)[0]["commit"].clone();
    ann.run(&format!("redact ops {seq}"));
    assert_eq!(ben.json(&repeated)[0]["commit"], commit);
    assert_eq!(ben.run(&repeated), "", "a deleted link is not served");
    ann.refused(&join, "NO_CALL");
    let join = format!("call join ops {}", ann.seq("call start ops --link https://us.zoom.example/j/1?pwd=a"));
    let repeated = format!("{join} --request-id {}", request_id());
    assert_eq!(ann.run(&repeated), "https://us.zoom.example/j/1?pwd=a");

    ann.run("room invite ops cid");
    Caller::new(&cluster, "alice")
        .ok("AccountService/SetPersonZone", json!({"person": cid.api.id, "zone": "ZONE_OUTSIDE"}));
    eventually("the room has an outsider", || ann.json("room list")[0]["outside"] == true).await;
    assert_eq!(ann.seq(&start), seq);
    assert_eq!(ann.run(&repeated), "https://us.zoom.example/j/1?pwd=a");
    for line in ["call start ops", &join] {
        ann.refused(line, "external users");
    }
}

#[test]
fn starting_a_call_is_refused_without_the_call_url_setting() {
    let [ann] = new_users(["ann"]);
    ann.room("ops", &[]);
    ann.refused("call start ops", "call_url");
}
