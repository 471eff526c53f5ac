//! The routers of several offices share one public host name, and DNS may switch a browser between them at any time.

use std::time::{Duration, Instant};

use hansard_proto::v1::{Hello, connect_request::Frame as Up, connect_response::Frame as Down};
use serde_json::json;

use crate::{
    harness::{
        Browser, Conn, ExtraRouter, Over, Port, Provider, Router, TEST_TIMEOUT, eventually, hansard, request_id, shared,
    },
    passkeys::Authenticator,
};

// Promise sign-in-is-safe: A flow that a browser starts at one office's router can finish at another's.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn sign_ins_cookies_passkeys_and_links_work_across_routers() {
    let (provider, port) = (Provider::start(), Port::reserve());
    let site = format!("http://localhost:{}", port.address().port());
    let sign_in = ["--issuer", &provider.issuer, "--jwks", "", "--oidc-client-id", Provider::CLIENT];
    let args = [&sign_in[..], &["--passwords", "true", "--public-url", &site]].concat();
    let [here, there] =
        [(); 2].map(|()| ExtraRouter::start_with(shared(), &args, &[("HANSARD_OIDC_CLIENT_SECRET", Provider::SECRET)]));
    let (here, there, browser) = (&here.router, &there.router, Browser::new());

    provider.set_user(&format!("tess-{}", request_id()));
    let at_provider = browser.resolve(&site, here).get(&format!("{site}/v1/sign-in/oidc?return=%2Frooms%2F42"));
    let home = browser.resolve(&site, there).visit(at_provider.header("location")[0]);
    assert_eq!(home.url, format!("{site}/rooms/42"), "{home:?}");
    let token = browser.resolve(&site, here).token(&site).unwrap();

    let run = |args: &[&str]| {
        let output =
            hansard().args(args).env("HANSARD_ROUTER", &here.grpc).env("HANSARD_TOKEN", &token).output().unwrap();
        assert!(output.status.success(), "{args:?}: {}", String::from_utf8_lossy(&output.stderr));
        String::from_utf8(output.stdout).unwrap().trim().to_owned()
    };
    let (room, file) = (run(&["room", "create", "travels"]), tempfile::NamedTempFile::new().unwrap());
    std::fs::write(file.path(), "an itinerary").unwrap();
    run(&["send", &room, "--file", file.path().to_str().unwrap()]);
    let link = format!("{site}/v1/files/{room}/2/1");
    eventually("the file opens by the cookie", || browser.resolve(&site, there).get(&link).body == "an itinerary")
        .await;

    let device = Authenticator::new();
    let options = browser.resolve(&site, here).post(&site, "/v1/account/passkey/begin", "{}").json();
    let made = device.register(&site, &options).to_string();
    assert_eq!(browser.resolve(&site, there).post(&site, "/v1/account/passkey/finish", &made).code, 204);
    let other = Browser::new();
    let options = other.resolve(&site, there).post(&site, "/v1/sign-in/passkey/begin", "{}").json();
    let assertion = device.assertion(&site, &options).to_string();
    assert_eq!(other.resolve(&site, here).post(&site, "/v1/sign-in/passkey/finish", &assertion).code, 204);
    other.resolve(&site, there).token(&site).unwrap();

    let name = format!("uma-{}@example.com", request_id());
    let invitation = shared().run("alice", 0, &["people", "invite", "Uma", "--url", &site]);
    let secret = invitation.trim().strip_prefix(&format!("{site}/join#")).expect("a link of the public name");
    let (bearer, origin) = (format!("authorization: Bearer {secret}"), format!("origin: {site}"));
    let (guest, body) = (Browser::new(), json!({"user_name": name, "password": "a sentence to remember"}).to_string());
    let accept = ["-H", &bearer, "-H", &origin, "-d", &body, &format!("{site}/v1/invitation")];
    assert_eq!(guest.resolve(&site, there).request(&accept).code, 204);
    guest.resolve(&site, here).token(&site).unwrap();

    // Sign-in at a router's own host name is refused, and the page learns the public origin.
    assert_eq!(Browser::new().token(&there.url).unwrap_err().reason(), "FOREIGN_ORIGIN");
    assert_eq!(Browser::new().get(&format!("{}/v1/sign-in", there.url)).json()["origin"], site.as_str());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn welcome_lists_routers_with_own_site_first() {
    let cluster = shared();
    let [first, second] = [0, 1].map(|number| &cluster.ready.routers[number]);
    for (router, other) in [(first, second), (second, first)] {
        let deadline = Instant::now() + TEST_TIMEOUT;
        let welcome = loop {
            let mut conn = Conn::open(Over::Grpc, router).await;
            conn.send(Up::Hello(Hello { token: cluster.token("alice"), ..Hello::default() })).await;
            let Ok(Down::Welcome(welcome)) = conn.recv().await else { panic!("no welcome") };
            let names =
                |one: &Router| welcome.routers.iter().any(|listed| listed.url == one.grpc && listed.site == one.site);
            if names(router) && names(other) {
                break welcome;
            }
            // A router may not have linked to every node yet.
            assert!(Instant::now() < deadline, "{welcome:?}");
            tokio::time::sleep(Duration::from_millis(200)).await;
        };
        assert_eq!((&welcome.site, &welcome.routers[0].site), (&router.site, &router.site));
    }
}
