//! Browser sign-in, and its protection against other sites' pages and links.

use std::{process::Command, time::Instant};

use serde_json::{Value, json};

use crate::{
    harness::{Browser, Cluster, ExtraRouter, Page, Provider, TEST_TIMEOUT, TlsRouter, hansard, request_id, shared},
    people::http_at,
};

fn sign_in(browser: &Browser, site: &str, name: &str) -> Page {
    let page = browser.post(site, "/v1/sign-in/demo", &json!({ "name": name }).to_string());
    assert_eq!(page.code, 204, "{page:?}");
    page
}

pub(crate) fn command(token: &str, router: &str, args: &[&str]) -> Command {
    let mut command = hansard();
    command.args(args).env("HANSARD_ROUTER", router).env("HANSARD_TOKEN", token);
    command
}

/// Returns the attributes of the cookie `name` that a response sets.
fn cookie(page: &Page, name: &str) -> String {
    let all = page.header("set-cookie");
    let cookie =
        all.iter().find(|cookie| cookie.starts_with(name)).unwrap_or_else(|| panic!("{name} is not set: {page:?}"));
    cookie.split_once("; ").unwrap().1.to_owned()
}

#[test]
fn demo_sign_in_allows_a_different_user_at_each_router() {
    let cluster = shared();
    let (here, there) = (&cluster.ready.routers[0], &cluster.ready.routers[1]);
    let browser = Browser::new();
    let offered = browser.get(&format!("{}/v1/sign-in", here.url)).json();
    let names: Vec<&str> =
        offered["demo"].as_array().unwrap().iter().map(|who| who["name"].as_str().unwrap()).collect();
    assert!(names.starts_with(&["alice", "bob", "carol"]), "{offered}");
    assert_eq!(browser.token(&here.url).unwrap_err().reason(), "SIGNED_OUT");

    // One browser can be signed in as a different user at each router. Cookies ignore ports, so the name includes the
    // port.
    let page = sign_in(&browser, &here.url, "carol");
    sign_in(&browser, &there.url, "dave");
    let port = here.url.rsplit(':').next().unwrap();
    assert!(cookie(&page, &format!("hansard-{port}=")).ends_with("HttpOnly; SameSite=Strict"));
    let (carol, dave) = (browser.token(&here.url).unwrap(), browser.token(&there.url).unwrap());
    let room = format!("demo {}", request_id());
    let run = |token: &str, router: &str, args: &[&str]| {
        let output = command(token, router, args).output().unwrap();
        assert!(output.status.success(), "{args:?}: {}", String::from_utf8_lossy(&output.stderr));
        String::from_utf8(output.stdout).unwrap()
    };
    run(&carol, &here.grpc, &["room", "create", &room]);
    run(&carol, &here.grpc, &["room", "invite", &room, "dave", "--known"]);
    run(&dave, &there.grpc, &["send", &room, "hello from the other office"]);
    assert!(run(&carol, &here.grpc, &["history", &room]).contains("hello from the other office"));
    let unknown_user = browser.post(&here.url, "/v1/sign-in/demo", r#"{"name":"mallory"}"#);
    assert_eq!((unknown_user.code, unknown_user.reason().as_str()), (401, "SIGN_IN_REFUSED"));
}

#[test]
fn cross_origin_requests_with_the_session_cookie_are_refused() {
    let site = &shared().ready.routers[0].url;
    let browser = Browser::new();
    sign_in(&browser, site, "erin");
    let other_port = &shared().ready.routers[1].url;
    for path in ["/v1/session/token", "/v1/session/end", "/v1/account/password", "/v1/sign-in/demo"] {
        for foreign in ["https://evil.example", "null", other_port] {
            let refused = browser.post_from(foreign, site, path, r#"{"name":"bob"}"#);
            assert_eq!((refused.code, refused.reason().as_str()), (403, "FOREIGN_ORIGIN"), "{path} of {foreign}");
        }
        let form = browser.request(&["-X", "POST", &format!("{site}{path}")]);
        assert_eq!(form.code, 403, "without an origin: {path}");
    }
    let (origin, url) = (format!("origin: {site}"), format!("{site}/v1/session/token"));
    assert_eq!(browser.request(&["-H", &origin, "-H", "sec-fetch-site: same-site", "-X", "POST", &url]).code, 403);
    browser.token(site).expect("a same-origin request still works");
    let page = browser.get(site);
    assert!(page.header("content-security-policy")[0].contains("frame-ancestors 'none'"), "framing is forbidden");
    assert_eq!(page.header("x-frame-options"), ["DENY"]);
}

#[test]
fn new_sign_in_replaces_the_previous_session() {
    let site = &shared().ready.routers[0].url;
    let (browser, thief) = (Browser::new(), Browser::new());
    let first = sign_in(&browser, site, "erin").header("set-cookie")[0].split(';').next().unwrap().to_owned();
    let with_first = || {
        let (cookie, origin) = (format!("cookie: {first}"), format!("origin: {site}"));
        thief.request(&["-H", &cookie, "-H", &origin, "-X", "POST", &format!("{site}/v1/session/token")])
    };
    assert_eq!(with_first().code, 200);
    let second = sign_in(&browser, site, "bob").header("set-cookie")[0].to_owned();
    assert!(!second.starts_with(&first), "the new session has a new cookie");
    assert_eq!(with_first().code, 401);
    let ended = browser.post(site, "/v1/session/end", "");
    assert_eq!(ended.code, 204);
    assert_eq!(browser.token(site).unwrap_err().code, 401);
}

#[test]
fn signing_out_everywhere_ends_every_browsers_session_within_a_second() {
    // No other test uses this user.
    let extra = ExtraRouter::start(shared(), &["--demo-people", "walter"]);
    let (router, one, other) = (&extra.router, Browser::new(), Browser::new());
    sign_in(&one, &router.url, "walter");
    sign_in(&other, &router.url, "walter");
    let token = one.token(&router.url).unwrap();
    assert!(command(&token, &router.grpc, &["room", "list"]).output().unwrap().status.success());
    let ended = other.post(&router.url, "/v1/session/end", r#"{"everywhere":true}"#);
    assert_eq!(ended.code, 204, "{ended:?}");
    let since = Instant::now();
    while one.token(&router.url).is_ok()
        || command(&token, &router.grpc, &["room", "list"]).output().unwrap().status.success()
    {
        assert!(since.elapsed() < TEST_TIMEOUT, "the other browser is still signed in");
    }
}

#[test]
fn cookie_over_tls_is_secure_and_host_only() {
    let router = TlsRouter::start(shared());
    let site = router.extra.router.url.replace("127.0.0.1", "localhost");
    let browser = Browser::insecure();
    let page = sign_in(&browser, &site, "erin");
    assert!(cookie(&page, "__Host-hansard-").ends_with("HttpOnly; SameSite=Strict; Secure"), "{page:?}");
    browser.token(&site).unwrap();
}

fn oidc_router(provider: &Provider) -> ExtraRouter {
    oidc_router_of(shared(), provider)
}

pub fn oidc_router_of(cluster: &Cluster, provider: &Provider) -> ExtraRouter {
    let secret = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(secret.path(), Provider::SECRET).unwrap();
    let file = secret.path().to_str().unwrap();
    ExtraRouter::start_with(
        cluster,
        &["--issuer", &provider.issuer, "--jwks", "", "--oidc-client-id", Provider::CLIENT, "--company", "Acme"],
        &[("HANSARD_OIDC_CLIENT_SECRET_FILE", file)],
    )
}

#[test]
fn oidc_sign_in_and_back_channel_logout_work() {
    let provider = Provider::start();
    let extra = oidc_router(&provider);
    let site = extra.router.url.replace("127.0.0.1", "localhost");
    let browser = Browser::new();
    let offered = browser.get(&format!("{site}/v1/sign-in")).json();
    assert_eq!((&offered["company"], &offered["oidc"]["name"]), (&json!("Acme"), &json!("127.0.0.1")));

    provider.set_user("zoe");
    let home = browser.visit(&format!("{site}/v1/sign-in/oidc?return=%2Frooms%2F42%3Fat%3D7"));
    assert_eq!(home.url, format!("{site}/rooms/42?at=7"), "{home:?}");
    let token = browser.token(&site).unwrap();
    let list = || command(&token, &extra.router.grpc, &["people", "--output", "json"]).output().unwrap();
    assert!(String::from_utf8(list().stdout).unwrap().contains("zoe of the company"), "as UserInfo says");

    let logout = |token: &str| {
        browser.request(&[
            "--data-urlencode",
            &format!("logout_token={token}"),
            &format!("{site}/v1/sign-in/oidc/logout"),
        ])
    };
    for (audience, more) in
        [("other", "{}"), ("hansard", r#"{"nonce":"n"}"#), ("hansard", r#"{"events":{}}"#), ("hansard", r#"{"iat":1}"#)]
    {
        assert_eq!(logout(&provider.logout_token("zoe", audience, more)).code, 400, "{audience} {more}");
    }
    browser.token(&site).expect("invalid logout tokens have no effect");
    assert_eq!(logout(&provider.logout_token("zoe", Provider::CLIENT, "{}")).code, 200);
    let since = Instant::now();
    while browser.token(&site).is_ok() || list().status.success() {
        assert!(since.elapsed() < TEST_TIMEOUT, "the session has not ended");
    }
}

// Promise sign-in-is-safe: Users can sign in with Google, Entra ID, Okta and Keycloak in their default configurations.
#[test]
fn oidc_sign_in_works_with_each_vendors_defaults() {
    // Each vendor has the settings that docs/administer/sign-in.md gives for it.
    for (vendor, settings, operator) in [
        ("google", ["--oidc-require", "hd=example.com"], false),
        ("entra", ["--person-claim", "oid"], true),
        ("okta", ["--operator-claim", "groups"], true),
        ("keycloak", ["--operator-claim", "realm_access.roles"], true),
    ] {
        let (provider, [client, secret]) = Provider::of_vendor(vendor);
        let args = [&["--issuer", &provider.issuer, "--jwks", "", "--oidc-client-id", &client], &settings[..]].concat();
        let extra = ExtraRouter::start_with(shared(), &args, &[("HANSARD_OIDC_CLIENT_SECRET", &secret)]);
        let (site, browser) = (extra.router.url.replace("127.0.0.1", "localhost"), Browser::new());
        let page = browser.visit(&format!("{site}/v1/sign-in/oidc"));
        let token = browser.token(&site).unwrap_or_else(|_| panic!("{vendor}: {page:?}"));
        let (_, zoe) = http_at(&extra.router, "POST", "/v1/call/AccountService/GetAccount", &token, &json!({}));
        let known = (&zoe["person"]["name"], &zoe["person"]["email"], zoe["operator"] == true);
        assert_eq!(known, (&json!("Zoe Ott"), &json!("zoe@example.com"), operator), "{vendor}");
    }
}

// Promise sign-in-is-safe: When the identity provider ends one session by its id, no other session ends.
#[test]
fn logout_by_session_id_ends_only_that_session() {
    let provider = Provider::start();
    let extra = oidc_router(&provider);
    let site = extra.router.url.replace("127.0.0.1", "localhost");
    provider.set_user("yara");
    let (first, second) = (Browser::new(), Browser::new());
    for browser in [&first, &second] {
        browser.visit(&format!("{site}/v1/sign-in/oidc"));
        browser.token(&site).unwrap();
    }
    let sign_out = |more: &str, ended: &Browser| {
        let token = provider.logout_token("yara", Provider::CLIENT, more);
        let (form, place) = (format!("logout_token={token}"), format!("{site}/v1/sign-in/oidc/logout"));
        let logout = first.request(&["--data-urlencode", &form, &place]);
        assert_eq!(logout.code, 200, "{logout:?}");
        let since = Instant::now();
        while ended.token(&site).is_ok() {
            assert!(since.elapsed() < TEST_TIMEOUT, "the session has not ended");
        }
    };
    sign_out("{}", &second);
    first.token(&site).expect("the other browser stays signed in");
    sign_out(r#"{"sid":null}"#, &first);
}

#[test]
fn oidc_refuses_foreign_callback_links_and_open_redirects() {
    let provider = Provider::start();
    let extra = oidc_router(&provider);
    let site = extra.router.url.replace("127.0.0.1", "localhost");
    provider.set_user("mallory");
    // Mallory stops before the last step, and sends the callback link to a victim.
    let mallory = Browser::new();
    let mut next = format!("{site}/v1/sign-in/oidc");
    while !next.contains("/callback?") {
        let page = mallory.get(&next);
        let place = page.header("location")[0].to_owned();
        next = if place.starts_with('/') { format!("{}{place}", provider.issuer) } else { place };
    }
    let victim = Browser::new();
    let page = victim.get(&next);
    assert!(page.code == 400 && page.header("set-cookie").is_empty(), "{page:?}");
    // The link also fails if the victim has started a sign-in.
    victim.get(&format!("{site}/v1/sign-in/oidc"));
    assert_eq!(victim.get(&next).code, 400);
    assert_eq!(victim.token(&site).unwrap_err().code, 401);

    provider.set_user("yan");
    for elsewhere in ["https://evil.example", "//evil.example", "/%5Cevil.example", "/%09/evil.example"] {
        let browser = Browser::new();
        let page = browser.visit(&format!("{site}/v1/sign-in/oidc?return={elsewhere}"));
        assert_eq!(page.url, format!("{site}/"), "{elsewhere}");
    }
}

// Promise sign-in-is-safe.
#[test]
fn invitation_sets_a_password_and_guessing_is_rate_limited() {
    let site = &shared().ready.routers[0].url;
    let call = |method: &str, body: Value| -> Page {
        let bearer = format!("authorization: Bearer {}", shared().token("alice"));
        Browser::new().request(&["-H", &bearer, "-d", &body.to_string(), &format!("{site}/v1/call/{method}")])
    };
    let secret = [7; 32].map(|byte: u8| byte ^ std::process::id() as u8);
    let hash = aws_lc_rs::digest::digest(&aws_lc_rs::digest::SHA256, &secret);
    let invitation = json!({
        "requestId": request_id(), "secretHash": data_encoding::BASE64.encode(hash.as_ref()), "name": "Ines", "email": "ines@example.com",
    });
    let made = call("AccountService/CreateInvitation", invitation);
    assert_eq!(made.code, 200, "{made:?}");
    let link = format!("authorization: Bearer hansard_{}", data_encoding::BASE64URL_NOPAD.encode(&secret));
    let browser = Browser::new();
    let invited = browser.request(&["-H", &link, &format!("{site}/v1/invitation")]);
    assert_eq!(invited.json()["name"], "Ines", "{invited:?}");
    let redeem = |password: &str| {
        let (origin, body) =
            (format!("origin: {site}"), json!({"user_name": "ines@example.com", "name": "Ines", "password": password}));
        browser.request(&["-H", &link, "-H", &origin, "-d", &body.to_string(), &format!("{site}/v1/invitation")])
    };
    assert_eq!(redeem("short").reason(), "BAD_PASSWORD");
    assert_eq!(redeem("a sentence to remember").code, 204);
    browser.token(site).unwrap();
    assert_eq!(
        Browser::new().request(&["-H", &link, &format!("{site}/v1/invitation")]).code,
        401,
        "the link works only once"
    );

    let sign_in_at = |site: &str, name: &str, password: &str| {
        Browser::new().post(site, "/v1/sign-in/password", &json!({"name": name, "password": password}).to_string())
    };
    let sign_in_here = |name: &str, password: &str| sign_in_at(site, name, password);
    assert_eq!(sign_in_here("Ines@Example.com", "a sentence to remember").code, 204, "whatever the name's case");
    let (wrong, unknown_user) =
        (sign_in_here("ines@example.com", "another sentence"), sign_in_here("nobody@example.com", "another sentence"));
    assert_eq!((wrong.code, &wrong.body), (401, &unknown_user.body), "a wrong name and a wrong password look the same");
    let routers = shared().ready.routers.iter().cycle().take(11);
    let mut tries = routers.map(|router| sign_in_at(&router.url, "ines@example.com", "yet another one"));
    let stopped = tries.find(|page| page.code != 401).expect("the limit is ten across all routers");
    assert!(stopped.code == 429 && !stopped.header("retry-after").is_empty(), "{stopped:?}");
}
