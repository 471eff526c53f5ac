//! An identity provider's logout reaches an office that cannot see the session. This needs a cluster of its own, because
//! its routers trust another issuer.

use crate::harness::{Browser, Cluster, ExtraRouter, Provider, eventually, get};
use crate::sign_in::command;

fn start_router(cluster: &Cluster, name: &str, provider: &Provider) -> (ExtraRouter, String) {
    let config = cluster.data().join(format!("dev/{name}.toml"));
    let oidc = ["--issuer", &provider.issuer, "--jwks", "", "--oidc-client-id", Provider::CLIENT];
    let args = [&["--config", config.to_str().unwrap()][..], &oidc].concat();
    let extra = ExtraRouter::start_with(cluster, &args, &[("HANSARD_OIDC_CLIENT_SECRET", Provider::SECRET)]);
    let site = extra.router.url.replace("127.0.0.1", "localhost");
    (extra, site)
}

/// Sends a logout for the provider's newest session to a router. `claims` overrides the token's claims.
fn log_out(provider: &Provider, site: &str, subject: &str, claims: &str) {
    let form = format!("logout_token={}", provider.logout_token(subject, Provider::CLIENT, claims));
    let page = Browser::new().request(&["--data-urlencode", &form, &format!("{site}/v1/sign-in/oidc/logout")]);
    assert_eq!(page.code, 200, "{page:?}");
}

// Promise sign-in-is-safe.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn logout_closes_sessions_across_a_partition() {
    let cluster = &Cluster::start(&["--offices", "--no-search", "--no-files", "--no-push"]);
    let provider = Provider::start();
    let [(boston, outside), (bangalore, inside)] =
        ["router1", "router3"].map(|name| start_router(cluster, name, &provider));
    let sign_in = |site: &str, subject: &str| {
        let browser = Browser::new();
        provider.set_user(subject);
        browser.visit(&format!("{site}/v1/sign-in/oidc"));
        browser.token(site).expect("signed in");
        browser
    };
    for subject in ["xena", "yara", "zoe"] {
        // The office's replicas must know the user before the partition.
        assert_eq!(sign_in(&inside, subject).post(&inside, "/v1/session/end", "").code, 204);
    }

    cluster.dev(&["cut", "bangalore", "--quiet"]);
    let is_isolated = || get(&bangalore.router.metrics, "/readyz").is_some_and(|it| it.contains("has been isolated"));
    eventually("the router reports the isolation", is_isolated).await;
    let stays = sign_in(&inside, "xena");
    let mut closed = Vec::new();
    for (site, other) in [(&inside, &outside), (&outside, &inside)] {
        for (subject, claims) in [("xena", "{}"), ("yara", r#"{"sid":null}"#), ("zoe", r#"{"sub":null}"#)] {
            let browser = sign_in(site, subject);
            log_out(&provider, other, subject, claims);
            browser.token(site).expect("this side cannot know of the logout yet");
            closed.push((browser, site));
        }
    }

    cluster.dev(&["join", "bangalore"]);
    for (browser, site) in &closed {
        eventually("the session is closed", || browser.token(site).is_err_and(|page| page.code == 401)).await;
    }
    let list_rooms = |token: String| command(&token, &boston.router.grpc, &["room", "list"]).output().unwrap();
    let is_valid = || stays.token(&inside).is_ok_and(|token| list_rooms(token).status.success());
    eventually("the session that no logout has named is valid in Boston", is_valid).await;
}
