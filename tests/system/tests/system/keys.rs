//! Token keys from a JWKS server that rotates them, is down, is slow, or sends invalid responses.

use std::time::{Duration, Instant};

use hansard_patience::within;
use hansard_proto::v1::{ListRoomsRequest, room_service_client::RoomServiceClient};
use tokio::task::JoinSet;
use tonic::transport::{Channel, Endpoint};

use crate::harness::{
    Authority, Conn, ExtraRouter, KeyResponse, KeyServer, Over, Person, Port, Router, Signer, TEST_TIMEOUT, eventually,
    metric, shared,
};

/// Sends a hello with this token. The error describes why the router refused it.
async fn admitted(router: &Router, token: &str) -> Result<(), String> {
    let conn = Conn::open(Over::Grpc, router).await;
    Person::hello(conn, token.to_owned(), &[]).await.map(drop)
}

/// Retries until the router accepts the token. A router fetches keys at most every ten seconds.
async fn wait_until_admitted(router: &Router, token: &str) {
    let deadline = Instant::now() + TEST_TIMEOUT;
    while let Err(why) = admitted(router, token).await {
        assert!(why.contains("TOKEN_INVALID") || why.contains("PROVIDER_AWAY"), "{why}");
        assert!(Instant::now() < deadline, "the key is never learned");
        tokio::time::sleep(Duration::from_millis(200)).await;
    }
}

async fn rotation(authority: Option<Authority>) {
    let dir = tempfile::tempdir().unwrap();
    let (old, new) = (Signer::new(dir.path(), "old"), Signer::new(dir.path(), "new"));
    let server = KeyServer::start("127.0.0.1:0", authority.as_ref(), KeyResponse::keys(&[&old])).await;
    let ca = dir.path().join("ca.pem");
    let mut args = vec!["--jwks", server.url.as_str()];
    if let Some(authority) = &authority {
        std::fs::write(&ca, authority.pem()).unwrap();
        args.extend(["--jwks-ca", ca.to_str().unwrap()]);
    }
    let extra = ExtraRouter::start(shared(), &args);
    admitted(&extra.router, &old.token("carol")).await.expect("a key that was there at the start");
    let by_new = new.token("carol");
    let why = admitted(&extra.router, &by_new).await.unwrap_err();
    assert!(why.contains("TOKEN_INVALID"), "{why}");
    server.set_response(KeyResponse::keys(&[&old, &new]));
    wait_until_admitted(&extra.router, &by_new).await;
    admitted(&extra.router, &old.token("carol")).await.expect("the old key is still in the set");
    server.set_response(KeyResponse::keys(&[&new]));
    let newest = Signer::new(dir.path(), "newest").token("carol");
    let requests = server.request_count();
    // An unknown key makes the router fetch the set again, and drop the keys that are no longer in it.
    while server.request_count() == requests {
        assert!(admitted(&extra.router, &newest).await.is_err());
        tokio::time::sleep(Duration::from_millis(200)).await;
    }
    assert!(admitted(&extra.router, &old.token("carol")).await.is_err(), "a withdrawn key is refused");
    admitted(&extra.router, &by_new).await.expect("the key in the set");
}

// Promise tokens-are-checked: Keys are fetched over HTTP on loopback and over HTTPS elsewhere, and new keys need no
// restart.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn token_keys_fetched_over_http_rotate_without_a_router_restart() {
    rotation(None).await;
}

// Promise tokens-are-checked.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn token_keys_fetched_over_https_rotate_without_a_router_restart() {
    rotation(Some(Authority::new())).await;
}

/// Checks that a router starts while its key server is faulty, learns the keys once the server recovers, and keeps them
/// when the fault returns.
async fn check_key_server_fault(faulty_response: impl Fn(&Signer) -> KeyResponse) {
    let dir = tempfile::tempdir().unwrap();
    let (good, never) = (Signer::new(dir.path(), "good"), Signer::new(dir.path(), "never"));
    let server = KeyServer::start("127.0.0.1:0", None, faulty_response(&never)).await;
    let extra = ExtraRouter::start(shared(), &["--jwks", &server.url]);
    let failures = || metric(&extra.router.metrics, "hansard_router_jwks_failures_total");
    assert!(failures() > 0, "the failure is counted");
    let why = admitted(&extra.router, &good.token("carol")).await.unwrap_err();
    assert!(why.contains("PROVIDER_AWAY"), "the token may be good: {why}");
    server.set_response(KeyResponse::keys(&[&good]));
    wait_until_admitted(&extra.router, &good.token("carol")).await;

    server.set_response(faulty_response(&never));
    let (requests, failed, by_never) = (server.request_count(), failures(), never.token("carol"));
    let router = extra.router.clone();
    // Send hellos with an unknown key, which are all refused, until one has caused a failed fetch.
    let unknown = tokio::spawn(async move {
        while metric(&router.metrics, "hansard_router_jwks_failures_total") == failed {
            let why = admitted(&router, &by_never).await.unwrap_err();
            assert!(why.contains("TOKEN_INVALID"), "{why}");
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
    });
    eventually("the router asks again", || server.request_count() > requests).await;
    let began = Instant::now();
    admitted(&extra.router, &good.token("carol")).await.expect("a key that is known");
    assert!(began.elapsed() < within(Duration::from_secs(5)), "a slow key server delayed a known key");
    tokio::time::timeout(TEST_TIMEOUT, unknown).await.expect("the failure is counted again").unwrap();
    admitted(&extra.router, &good.token("carol")).await.expect("keys stay in use while they cannot be renewed");
}

// Promise tokens-are-checked: The router keeps its keys if the key server is down, fails, hangs, or sends an invalid,
// oversized or empty key set.
/// The faults run concurrently, because each must wait for the router's next fetch.
#[tokio::test(flavor = "multi_thread", worker_threads = 6)]
async fn faulty_key_server_does_not_affect_known_keys() {
    let padded = |signer: &Signer| match KeyResponse::keys(&[signer]) {
        KeyResponse::Ok(body) => KeyResponse::Ok(body + &" ".repeat(256 << 10)),
        _ => unreachable!("a key set is a successful response"),
    };
    let kinds = [
        tokio::spawn(check_key_server_fault(|_| KeyResponse::Error)),
        tokio::spawn(check_key_server_fault(|_| KeyResponse::Silence)),
        tokio::spawn(check_key_server_fault(|_| KeyResponse::Ok("<html>Sign in</html>".to_owned()))),
        tokio::spawn(check_key_server_fault(|_| KeyResponse::keys(&[]))),
        tokio::spawn(check_key_server_fault(padded)),
    ];
    for (kind, ended) in ["fails", "is silent", "sends HTML", "has no keys", "sends too much"].iter().zip(kinds) {
        ended.await.unwrap_or_else(|why| panic!("a key server that {kind}: {why}"));
    }
}

/// Makes a unary gRPC call, outside any session.
async fn list_rooms(channel: Channel, token: &str) -> Result<(), tonic::Status> {
    let mut request = tonic::Request::new(ListRoomsRequest::default());
    request.metadata_mut().insert("authorization", format!("Bearer {token}").parse().unwrap());
    RoomServiceClient::new(channel).list_rooms(request).await.map(drop)
}

// Promise clients-are-isolated.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn calls_waiting_for_token_keys_do_not_block_other_calls() {
    /// `CONNECTIONS * STREAMS` exceeds a router's limit on concurrent calls.
    const CONNECTIONS: usize = 17;
    const STREAMS: usize = 256;
    let dir = tempfile::tempdir().unwrap();
    let (good, never) = (Signer::new(dir.path(), "good"), Signer::new(dir.path(), "never"));
    let server = KeyServer::start("127.0.0.1:0", None, KeyResponse::keys(&[&good])).await;
    let extra = ExtraRouter::start(shared(), &["--jwks", &server.url]);
    let channel = async || Endpoint::from_shared(extra.router.grpc.clone()).unwrap().connect().await.unwrap();
    list_rooms(channel().await, &good.token("carol")).await.expect("a key that was there at the start");
    server.set_response(KeyResponse::Silence);
    let (requests, unknown) = (server.request_count(), never.token("mallory"));
    let mut strangers = JoinSet::new();
    // The router fetches keys again only after an interval. While that fetch hangs, other calls with an unknown key
    // wait too.
    while server.request_count() == requests {
        let (channel, token) = (channel().await, unknown.clone());
        strangers.spawn(async move { list_rooms(channel, &token).await });
        tokio::time::sleep(Duration::from_millis(200)).await;
    }
    for _ in 0..CONNECTIONS {
        let channel = channel().await;
        for _ in 0..STREAMS {
            let (channel, token) = (channel.clone(), unknown.clone());
            strangers.spawn(async move { list_rooms(channel, &token).await });
        }
    }
    let began = Instant::now();
    list_rooms(channel().await, &good.token("carol")).await.expect("the router has capacity");
    assert!(began.elapsed() < within(Duration::from_secs(5)), "a call waited {:?}", began.elapsed());
    while let Some(refused) = strangers.join_next().await {
        assert!(refused.unwrap().is_err());
    }
}

// Promise tokens-are-checked.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn router_learns_keys_from_a_server_that_starts_later() {
    let dir = tempfile::tempdir().unwrap();
    let signer = Signer::new(dir.path(), "key");
    let port = Port::reserve();
    let address = port.address().to_string();
    let extra = ExtraRouter::start(shared(), &["--jwks", &format!("http://{address}/keys")]);
    assert!(admitted(&extra.router, &signer.token("carol")).await.is_err());
    let server = KeyServer::start(&address, None, KeyResponse::keys(&[&signer])).await;
    wait_until_admitted(&extra.router, &signer.token("carol")).await;
    drop(server);
    admitted(&extra.router, &signer.token("carol")).await.expect("known keys outlive their server");
}

// Promise tokens-are-checked.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn key_server_with_untrusted_certificate_is_not_used() {
    let dir = tempfile::tempdir().unwrap();
    let signer = Signer::new(dir.path(), "key");
    let server = KeyServer::start("127.0.0.1:0", Some(&Authority::new()), KeyResponse::keys(&[&signer])).await;
    let ca = dir.path().join("ca.pem");
    std::fs::write(&ca, Authority::new().pem()).unwrap();
    let extra = ExtraRouter::start(shared(), &["--jwks", &server.url, "--jwks-ca", ca.to_str().unwrap()]);
    let why = admitted(&extra.router, &signer.token("carol")).await.unwrap_err();
    assert!(why.contains("PROVIDER_AWAY"), "{why}");
    assert_eq!(server.request_count(), 0, "no request reaches an untrusted server");
    assert!(metric(&extra.router.metrics, "hansard_router_jwks_failures_total") > 0);
}

// Promise tokens-are-checked: A router that starts while the identity provider is unreachable uses the keys that other
// routers fetched within the last day.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn new_router_uses_cached_keys_while_provider_is_down() {
    let dir = tempfile::tempdir().unwrap();
    let signer = Signer::new(dir.path(), "key");
    let server = KeyServer::start("127.0.0.1:0", None, KeyResponse::keys(&[&signer])).await;
    let before = ExtraRouter::start(shared(), &["--jwks", &server.url]);
    admitted(&before.router, &signer.token("carol")).await.expect("the provider is there");
    server.set_response(KeyResponse::Error);
    // A router reports its keys to the nodes shortly after fetching them, and a starting router asks the nodes only
    // once.
    let deadline = Instant::now() + TEST_TIMEOUT;
    loop {
        let early = ExtraRouter::start(shared(), &["--jwks", &server.url]);
        let Err(why) = admitted(&early.router, &signer.token("carol")).await else { break };
        assert!(Instant::now() < deadline, "the nodes never receive the keys: {why}");
    }
    let after = ExtraRouter::start(shared(), &["--jwks", &server.url]);
    admitted(&after.router, &signer.token("carol")).await.expect("the cluster remembers the keys");
    assert!(metric(&after.router.metrics, "hansard_router_jwks_failures_total") > 0);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn router_reports_an_issuer_setting_that_differs_from_the_providers() {
    let dir = tempfile::tempdir().unwrap();
    let signer = Signer::new(dir.path(), "key");
    // The same document serves as both the key set and the provider's discovery metadata.
    let KeyResponse::Ok(keys) = KeyResponse::keys(&[&signer]) else {
        unreachable!("a key set is a successful response")
    };
    let server = KeyServer::start("127.0.0.1:0", None, KeyResponse::Ok(keys.clone())).await;
    let origin = server.url.splitn(4, '/').take(3).collect::<Vec<_>>().join("/");
    server.set_response(KeyResponse::Ok(keys.replacen('{', &format!("{{\"issuer\":\"{origin}\","), 1)));
    let requests = server.request_count();
    let right = ExtraRouter::start(shared(), &["--jwks", &server.url, "--issuer", &origin]);
    eventually("the router has fetched the keys and the issuer", || server.request_count() >= requests + 2).await;
    let wrong = ExtraRouter::start(shared(), &["--jwks", &server.url, "--issuer", &format!("{origin}/")]);
    let wrong_issuer_gauge = |extra: &ExtraRouter| metric(&extra.router.metrics, "hansard_router_issuer_wrong");
    eventually("the extra slash is reported", || wrong_issuer_gauge(&wrong) == 1).await;
    assert_eq!(wrong_issuer_gauge(&right), 0);
}
