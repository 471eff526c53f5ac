//! An identity provider's logout reaches one office, while another is isolated. This needs a cluster of its own,
//! because its routers trust another issuer.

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

// Promise sign-in-is-safe.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn logout_elsewhere_closes_sessions_from_an_isolation() {
    let cluster = &Cluster::start(&["--offices", "--no-search", "--no-files", "--no-push"]);
    let provider = Provider::start();
    let [(boston, outside), (bangalore, inside)] =
        ["router1", "router3"].map(|name| start_router(cluster, name, &provider));
    let sign_in = |subject: &str| {
        let browser = Browser::new();
        provider.set_user(subject);
        browser.visit(&format!("{inside}/v1/sign-in/oidc"));
        browser.token(&inside).expect("signed in");
        browser
    };
    for subject in ["xena", "yara", "zoe"] {
        // The office's replicas must know the user before the partition.
        assert_eq!(sign_in(subject).post(&inside, "/v1/session/end", "").code, 204);
    }

    cluster.dev(&["cut", "bangalore", "--quiet"]);
    let is_isolated = || get(&bangalore.router.metrics, "/readyz").is_some_and(|it| it.contains("has been isolated"));
    eventually("the router reports the isolation", is_isolated).await;
    let [stays, by_user] = ["xena", "yara"].map(sign_in);
    let log_out = |subject: &str, claims: &str| {
        let form = format!("logout_token={}", provider.logout_token(subject, Provider::CLIENT, claims));
        let page = Browser::new().request(&["--data-urlencode", &form, &format!("{outside}/v1/sign-in/oidc/logout")]);
        assert_eq!(page.code, 200, "{page:?}");
    };
    log_out("yara", "{}");
    let by_session = sign_in("zoe");
    log_out("zoe", r#"{"sub":null}"#);
    by_user.token(&inside).expect("the office cannot know of the logout yet");

    cluster.dev(&["join", "bangalore"]);
    for browser in [&by_user, &by_session] {
        eventually("the session is closed", || browser.token(&inside).is_err_and(|page| page.code == 401)).await;
    }
    let list_rooms = |token: String| command(&token, &boston.router.grpc, &["room", "list"]).output().unwrap();
    let is_valid = || stays.token(&inside).is_ok_and(|token| list_rooms(token).status.success());
    eventually("the other user's session is valid in Boston", is_valid).await;
}
