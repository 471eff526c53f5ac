//! Token validation, expiry and revocation, and the operator role.

use std::time::{Duration, Instant};

use hansard_patience::within;
use hansard_proto::v1::{
    GetClusterStatusRequest, GetClusterStatusResponse, RevokeTokenRequest, RevokeTokenResponse, Visibility,
    connect_response::Frame as Down, revoke_token_request::Target,
};

use crate::{
    both,
    harness::{Conn, Over, Person, reason, request_id, shared},
};

both! {
    // Promise tokens-are-checked: A session ends when its token expires, even on a machine that was asleep meanwhile.
    an_expired_token_ends_the_session,
    // Promise tokens-are-checked.
    expired_forged_and_foreign_tokens_are_refused,
    // Promise revoked-within-a-second: The sessions of a revoked token or user end within 1 s of the ack.
    revoked_token_is_disconnected_within_a_second,
    // Promise revoked-within-a-second.
    revoked_user_is_disconnected_but_new_token_works,
    // Promise revoked-within-a-second: A revocation holds even if the issuer's clock is slightly ahead. A user who
    // returns too early learns when new tokens become valid.
    revocation_holds_if_the_issuers_clock_is_ahead,
    // Promise roles-are-enforced: Only operators see the addresses of nodes and the sizes of shards.
    cluster_status_hides_addresses_and_sizes_from_non_operators,
    // Promise roles-are-enforced: Only operators may make operator calls, and a node checks the user's epoch.
    operator_calls_are_refused_for_non_operators,
}

/// Returns the reason why a hello with this token is refused.
async fn refused(over: Over, token: String) -> String {
    let conn = Conn::open(over, &shared().ready.routers[0]).await;
    Person::hello(conn, token, &[]).await.err().expect("not admitted")
}

async fn an_expired_token_ends_the_session(over: Over) {
    let cluster = shared();
    // On a busy machine, such a short token may expire before the router sees it.
    let mut seconds = 3;
    let mut brief = loop {
        let token = cluster.issue(&["--subject", "brief", "--ttl", &format!("{seconds}s")]);
        let conn = Conn::open(over, &cluster.ready.routers[0]).await;
        match Person::hello(conn, token, &[]).await {
            Ok(brief) => break brief,
            Err(why) => assert!(why.contains("TOKEN_EXPIRED") && seconds < 24, "valid for now: {why}"),
        }
        seconds *= 2;
    };
    let status = brief
        .frame(|frame| match frame {
            Down::Reconnect(r) => r.status.clone(),
            _ => None,
        })
        .await;
    assert_eq!(reason(&status), "TOKEN_EXPIRED");
    brief.conn.ended().await;
}

async fn expired_forged_and_foreign_tokens_are_refused(over: Over) {
    let cluster = shared();
    let good = cluster.issue(&["--subject", "mallory"]);
    let why = refused(over, cluster.issue(&["--subject", "mallory", "--audience", "another"])).await;
    assert!(why.contains("TOKEN_WRONG_AUDIENCE"), "{why}");
    let (head, rest) = good.split_once('.').unwrap();
    let (claims, signature) = rest.split_once('.').unwrap();
    let other = cluster.issue(&["--subject", "alice"]);
    let others_claims = other.split('.').nth(1).unwrap();
    let why = refused(over, format!("{head}.{others_claims}.{signature}")).await;
    assert!(why.contains("TOKEN_INVALID"), "{why}");
    // {"alg":"none"}
    let why = refused(over, format!("eyJhbGciOiJub25lIn0.{claims}.")).await;
    assert!(why.contains("TOKEN_INVALID"), "{why}");
    let why = refused(over, "not a token".to_owned()).await;
    assert!(why.contains("TOKEN_INVALID"), "{why}");
    let expired = cluster.issue(&["--subject", "mallory", "--ttl", "1s"]);
    // Wait well past the product's expiry leeway. There is no event to wait for instead.
    tokio::time::sleep(Duration::from_secs(4)).await;
    let why = refused(over, expired).await;
    assert!(why.contains("TOKEN_EXPIRED"), "{why}");
}

/// Revokes one token, or all of a user's tokens, and returns the time of the ack.
async fn revoke(target: Target) -> Instant {
    let mut alice = Person::connect(shared(), Over::Grpc, 1, "alice").await;
    let request = RevokeTokenRequest { request_id: request_id(), target: Some(target) };
    let _: RevokeTokenResponse = alice.call("ClusterService/RevokeToken", &request).await.expect("revoked");
    Instant::now()
}

async fn revoked_token_is_disconnected_within_a_second(over: Over) {
    let cluster = shared();
    let subject = format!("revoked-{}", request_id());
    let token = cluster.issue(&["--subject", &subject]);
    let claims = data_encoding::BASE64URL_NOPAD.decode(token.split('.').nth(1).unwrap().as_bytes()).unwrap();
    let claims: serde_json::Value = serde_json::from_slice(&claims).unwrap();
    let jti = claims["jti"].as_str().expect("a jti").to_owned();
    let conn = Conn::open(over, &cluster.ready.routers[0]).await;
    let mut victim = Person::hello(conn, token.clone(), &[]).await.expect("admitted");
    let watch = tokio::spawn(async move {
        victim.conn.ended().await;
        Instant::now()
    });
    let acked = revoke(Target::TokenId(jti)).await;
    let disconnected = watch.await.unwrap();
    assert!(
        disconnected.saturating_duration_since(acked) < within(Duration::from_secs(1)),
        "disconnected {:?} after the ack",
        disconnected - acked
    );
    let why = refused(over, token).await;
    assert!(why.contains("TOKEN_REVOKED"), "{why}");
}

async fn revoked_user_is_disconnected_but_new_token_works(over: Over) {
    let cluster = shared();
    let subject = format!("leaver-{}", request_id());
    let token = cluster.issue(&["--subject", &subject]);
    let conn = Conn::open(over, &cluster.ready.routers[1]).await;
    let mut victim = Person::hello(conn, token.clone(), &[]).await.expect("admitted");
    let id = victim.id.clone();
    let watch = tokio::spawn(async move {
        victim.conn.ended().await;
        Instant::now()
    });
    let acked = revoke(Target::Person(id.clone())).await;
    let disconnected = watch.await.unwrap();
    assert!(
        disconnected.saturating_duration_since(acked) < within(Duration::from_secs(1)),
        "disconnected {:?} after the ack",
        disconnected - acked
    );
    let why = refused(over, token).await;
    assert!(why.contains("TOKEN_REVOKED"), "{why}");
    // Issuers' clocks may be ahead, so new tokens become valid only a few seconds later.
    let mut back = loop {
        let conn = Conn::open(over, &cluster.ready.routers[1]).await;
        match Person::hello(conn, cluster.issue(&["--subject", &subject]), &[]).await {
            Ok(back) => break back,
            Err(why) => {
                assert!(why.contains("TOKEN_REVOKED") && acked.elapsed() < within(Duration::from_secs(15)), "{why}")
            }
        }
        tokio::time::sleep(Duration::from_millis(200)).await;
    };
    assert_eq!(back.id, id);
    let room = back.create_room("back", Visibility::Private).await.id;
    back.say(&room, "I am back").await;
}

async fn revocation_holds_if_the_issuers_clock_is_ahead(over: Over) {
    let cluster = shared();
    let subject = format!("early-{}", request_id());
    let ahead = cluster.issue_ahead(&subject, 4);
    let conn = Conn::open(over, &cluster.ready.routers[0]).await;
    let mut victim = Person::hello(conn, ahead.clone(), &[]).await.expect("clocks differ a little");
    let id = victim.id.clone();
    let watch = tokio::spawn(async move {
        victim.conn.ended().await;
        Instant::now()
    });
    let acked = revoke(Target::Person(id)).await;
    let disconnected = watch.await.unwrap();
    assert!(
        disconnected.saturating_duration_since(acked) < within(Duration::from_secs(1)),
        "disconnected {:?} after the ack",
        disconnected - acked
    );
    while acked.elapsed() < Duration::from_secs(8) {
        let why = refused(over, ahead.clone()).await;
        assert!(why.contains("TOKEN_REVOKED"), "{why}");
        tokio::time::sleep(Duration::from_millis(500)).await;
    }
}

async fn cluster_status_hides_addresses_and_sizes_from_non_operators(over: Over) {
    let cluster = shared();
    let status = async |subject| -> GetClusterStatusResponse {
        let mut person = Person::connect(cluster, over, 0, subject).await;
        person.call("ClusterService/GetClusterStatus", &GetClusterStatusRequest {}).await.expect("any user may call it")
    };
    let (of_alice, of_bob) = (status("alice").await, status("bob").await);
    assert!(of_alice.nodes.iter().all(|node| !node.address.is_empty()));
    assert!(of_alice.shards.iter().any(|shard| shard.record_size > 0 && !shard.record_root.is_empty()));
    assert!(of_bob.nodes.iter().all(|node| node.address.is_empty() && !node.name.is_empty()));
    for shard in of_bob.shards {
        assert_eq!((shard.applied_index, shard.record_size, shard.record_root.as_str()), (0, 0, ""));
        assert!(!shard.voters.is_empty());
    }
}

async fn operator_calls_are_refused_for_non_operators(over: Over) {
    let mut bob = Person::connect(shared(), over, 0, "bob").await;
    let request = RevokeTokenRequest { request_id: request_id(), target: Some(Target::TokenId("x".to_owned())) };
    let refused: Result<RevokeTokenResponse, _> = bob.call("ClusterService/RevokeToken", &request).await;
    assert_eq!(reason(&refused.unwrap_err()), "NOT_OPERATOR");
    let status: GetClusterStatusResponse =
        bob.call("ClusterService/GetClusterStatus", &GetClusterStatusRequest {}).await.expect("any user may call it");
    assert_eq!((status.nodes.len(), status.shards.len()), (3, 13));
}

// Promise links-are-encrypted: Nodes accept no peer without a certificate, and only a router may make a call on behalf
// of a user.
#[tokio::test]
async fn node_refuses_peers_without_a_cluster_certificate() {
    let node = &shared().ready.nodes[0];
    let address = node.rpc.trim_start_matches("https://").trim_start_matches("http://");
    let plain = tonic::transport::Endpoint::from_shared(format!("http://{address}")).unwrap().connect().await;
    let refused = match plain {
        Err(_) => true,
        Ok(channel) => {
            use hansard_proto::cluster::v1::{GreetRequest, peer_service_client::PeerServiceClient};
            PeerServiceClient::new(channel).greet(GreetRequest::default()).await.is_err()
        }
    };
    assert!(refused, "a plaintext peer was answered");
}

// Promise tokens-are-checked.
#[test]
fn long_running_command_rereads_its_token_file() {
    use std::io::{BufRead, BufReader};
    let cluster = shared();
    let subject = format!("patient-{}", request_id());
    let dir = tempfile::tempdir().unwrap();
    let file = dir.path().join("token");
    let write_token = |ttl: &str| {
        let fresh = dir.path().join("fresh");
        std::fs::write(&fresh, cluster.issue(&["--subject", &subject, "--ttl", ttl])).unwrap();
        std::fs::rename(fresh, &file).unwrap();
    };
    // The first token must last until the room exists, the command follows it, and the second token is written.
    let life = Duration::from_secs(13);
    write_token(&format!("{}s", life.as_secs()));
    let until = Instant::now() + life;
    let by_file = |args: &[&str]| {
        let mut command = crate::harness::hansard();
        command.args(args).env("HANSARD_ROUTER", &cluster.ready.routers[0].grpc).arg("--token-file").arg(&file);
        command
    };
    let room = by_file(&["room", "create", "patience", "--output", "json"]).output().unwrap();
    let room: serde_json::Value = serde_json::from_slice(&room.stdout).unwrap();
    let room = room["id"].as_str().unwrap().to_owned();
    let tail = by_file(&["tail", &room, "--output", "json"]).stdout(std::process::Stdio::piped()).spawn();
    let mut tail = KillOnDrop(tail.unwrap());
    let mut lines = BufReader::new(tail.0.stdout.take().unwrap()).lines();
    let mut next = || -> serde_json::Value {
        serde_json::from_str(&lines.next().expect("the command keeps running").unwrap()).unwrap()
    };
    assert_eq!(next()["kind"], "room_created");
    write_token("1h");
    let mut seq = 1;
    // This loop continues well after the first token's session has ended.
    while Instant::now() < until + Duration::from_secs(3) {
        seq += 1;
        assert!(by_file(&["send", &room, "still here?"]).output().unwrap().status.success());
        assert_eq!(next()["seq"], seq.to_string(), "each once");
        std::thread::sleep(Duration::from_millis(200));
    }
    assert!(seq > 2);
}

struct KillOnDrop(std::process::Child);

impl Drop for KillOnDrop {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

// Promise secrets-stay-secret.
#[test]
fn logs_contain_no_tokens_or_message_texts() {
    let cluster = crate::harness::Cluster::start(&["--nodes", "1", "--routers", "1"]);
    let marker = "a-text-that-no-log-may-hold";
    let room = cluster.run("alice", 0, &["room", "create", "quiet", "--output", "json"]);
    let room: serde_json::Value = serde_json::from_str(room.trim()).unwrap();
    cluster.run("alice", 0, &["send", room["id"].as_str().unwrap(), marker]);
    let token = cluster.token("alice");
    let mut files = 0;
    for entry in std::fs::read_dir(cluster.data().join("logs")).unwrap().flatten() {
        let text = std::fs::read_to_string(entry.path()).unwrap();
        files += 1;
        assert!(!text.contains(marker) && !text.contains(&token), "{}", entry.path().display());
    }
    assert!(files >= 2, "a log for each process");
}
