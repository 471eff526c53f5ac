//! LDAP: users sign in with their directory password, and Hansard syncs the directory's users and groups.

use std::{
    io::{Read, Write},
    net::TcpListener,
    time::{Duration, Instant},
};

use hansard_patience::within;
use serde_json::json;

use crate::harness::{
    Browser, Cluster, Domain, ExtraRouter, Page, Slapd, TEST_TIMEOUT, dn, eventually, hansard, metric,
};

const PEOPLE: usize = 2_000;

fn sign_in(browser: &Browser, site: &str, name: &str, password: &str) -> Page {
    browser.post(site, "/v1/sign-in/password", &json!({"name": name, "password": password}).to_string())
}

/// Runs a client command with `token`. Returns stdout on success, and stderr on failure.
fn run(token: &str, router: &ExtraRouter, args: &[&str]) -> Result<String, String> {
    let mut command = hansard();
    command.args(args).env("HANSARD_ROUTER", &router.router.grpc).env("HANSARD_TOKEN", token);
    let output = command.output().unwrap();
    match output.status.success() {
        true => Ok(String::from_utf8(output.stdout).unwrap()),
        false => Err(String::from_utf8(output.stderr).unwrap()),
    }
}

/// Lists the groups whose names start with `name`.
fn groups(site: &str, token: &str, name: &str) -> serde_json::Value {
    let (bearer, url) = (format!("authorization: Bearer {token}"), format!("{site}/v1/call/PersonService/ListGroups"));
    Browser::new().request(&["-H", &bearer, "-d", &json!({"query": name}).to_string(), &url]).json()
}

// Promise directory-is-synced: The directory checks passwords over LDAP, and one router syncs its users and groups
// for the cluster. A user who is removed from it is locked out at the next sync.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn ldap_users_sign_in_and_directory_changes_are_synced() {
    let (slapd, cluster) = (Slapd::start(PEOPLE), Cluster::start(&["--nodes", "1", "--routers", "1"]));
    let ca = slapd.ca();
    let start = |url: &str| {
        let sync_flags =
            ["--ldap-look-seconds", "1", "--ldap-most-leavers", "3", "--ldap-operators", "(mail=p1@example.com)"];
        let settings = [&slapd.settings(url, &ca)[..], &sync_flags, &["--issuer", "", "--jwks", ""]].concat();
        ExtraRouter::start_with(&cluster, &settings, &[("HANSARD_LDAP_PASSWORD", "reader")])
    };
    // One router uses LDAPS, and the other uses StartTLS.
    let mut routers = vec![start(&slapd.tls_url), start(&slapd.url)];
    let people = |routers: &[ExtraRouter]| -> u64 {
        routers.iter().map(|router| metric(&router.router.metrics, "hansard_router_ldap_people")).sum()
    };
    eventually("the directory is synced", || people(&routers) == PEOPLE as u64).await;

    let (ann, site) = (Browser::new(), routers[1].router.url.clone());
    for (name, password) in
        [("p7", "secret of p8"), ("p7", ""), ("*", "secret of p7"), ("p7)(uid=*", "secret of p7"), ("nobody", "x")]
    {
        assert_eq!(sign_in(&ann, &site, name, password).reason(), "SIGN_IN_REFUSED", "{name} {password:?}");
    }
    assert_eq!(sign_in(&ann, &site, "P7", "secret of p7").code, 204);
    let ann_token = ann.token(&site).unwrap();
    let operator = Browser::new();
    assert_eq!(sign_in(&operator, &site, "p1", "secret of p1").code, 204);
    let operator_token = operator.token(&site).unwrap();
    assert!(
        run(&operator_token, &routers[1], &["cluster", "forecast"]).is_ok(),
        "the directory grants the operator role"
    );
    assert!(run(&ann_token, &routers[1], &["cluster", "forecast"]).is_err());
    let found = run(&ann_token, &routers[0], &["people", "find", "person", "2000", "--output", "json"]).unwrap();
    assert!(found.contains("p2000@example.com") && found.contains("Engineer"), "{found}");
    eventually("the groups are there", || groups(&site, &ann_token, "supp")["groups"][0]["members"] == json!(PEOPLE))
        .await;

    // A deleted user is locked out at the next sync, and their messages remain.
    run(&ann_token, &routers[1], &["room", "create", "Bridges", "--public"]).unwrap();
    run(&ann_token, &routers[1], &["send", "Bridges", "it holds"]).unwrap();
    slapd.delete(&["p7".to_owned()]);
    let since = Instant::now();
    while ann.token(&site).is_ok() || run(&ann_token, &routers[0], &["room", "list"]).is_ok() {
        assert!(since.elapsed() < TEST_TIMEOUT, "the deleted user still has access");
    }
    assert!(since.elapsed() < within(Duration::from_secs(10)), "{:?}", since.elapsed());
    assert_eq!(sign_in(&ann, &site, "p7", "secret of p7").code, 401);
    let listed = run(&operator_token, &routers[1], &["people", "find", "person", "7", "--output", "json"]).unwrap();
    assert!(listed.contains("\"Person 7\""), "{listed}");

    // Only one router syncs, and the other takes over when that router is gone.
    let syncs = |router: &ExtraRouter| metric(&router.router.metrics, "hansard_router_ldap_looks_total");
    assert_eq!(routers.iter().filter(|router| syncs(router) > 0).count(), 1);
    let syncing = routers.iter().position(|router| syncs(router) > 0).unwrap();
    drop(routers.remove(syncing));
    slapd.change(&format!("dn: {}\nchangetype: modify\nreplace: title\ntitle: Chief\n", dn("p9")));
    let found = || cluster.run("alice", 0, &["people", "find", "person", "9", "--output", "json"]);
    eventually("the other router syncs", || found().contains("Chief")).await;

    // An accidental mass deletion locks out no user. The router is paused because the users are deleted one by one, and
    // a sync that saw only the first few deletions would deactivate those users.
    cluster.signal(routers[0].router.pid, "STOP");
    slapd.delete(&(100..110).map(|number| format!("p{number}")).collect::<Vec<_>>());
    cluster.signal(routers[0].router.pid, "CONT");
    let held = || metric(&routers[0].router.metrics, "hansard_router_ldap_leavers_held");
    eventually("the blocked deactivations are reported", || held() == 10).await;
    let stopped = cluster.run("alice", 0, &["operator", "stopped", "--output", "json"]);
    let stopped: serde_json::Value = serde_json::from_str(stopped.trim()).unwrap();
    assert_eq!(stopped["leavers"], json!(true), "{stopped}");
    cluster.run("alice", 0, &["operator", "release", stopped["person"].as_str().unwrap()]);
    eventually("the operator's release takes effect", || held() == 0).await;
}

// Promise sign-in-is-safe.
// Promise directory-is-synced: With Active Directory, users can sign in with every name format that Windows accepts,
// and groups have all their members.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn active_directory_names_and_groups_work_as_in_windows() {
    let Some(domain) = Domain::start() else {
        println!("SKIPPED: this user cannot create a network namespace (unshare --net); run as root");
        return;
    };
    let cluster = Cluster::start(&["--nodes", "1", "--routers", "1"]);
    let operators = format!("(memberOf:1.2.840.113556.1.4.1941:=CN=Operators,OU=People,{})", Domain::BASE);
    let settings = [
        &["--ldap-urls", &domain.url, "--ldap-plaintext", "--ldap-base", Domain::BASE][..],
        &["--ldap-user", "reader@example.com", "--ldap-look-seconds", "1", "--ldap-operators", &operators],
        &["--issuer", "", "--jwks", ""],
    ];
    let router =
        ExtraRouter::start_with(&cluster, &settings.concat(), &[("HANSARD_LDAP_PASSWORD", "Secret-of-reader")]);
    let site = &router.router.url;
    let try_sign_in = |name: &str, password: &str| sign_in(&Browser::new(), site, name, password);

    // Bob has no userPrincipalName.
    for name in ["p2", "P2@Example.com", r"EXAMPLE\p2", "bob", "bob@example.com"] {
        let password = if name.contains("bob") { "Secret-of-bob" } else { "Secret-of-p2" };
        assert_eq!(try_sign_in(name, password).code, 204, "{name}");
    }
    assert_eq!(try_sign_in("gone", "Secret-of-gone").code, 401, "the account is disabled");
    let must_change = try_sign_in("p3", "Secret-of-p3");
    assert!(must_change.body.contains("must change your password first"), "{must_change:?}");

    // [MS-ADA3], 2.120: a group does not list the users whose primary group it is. That applies to all of Domain Users.
    let ann = Browser::new();
    assert_eq!(sign_in(&ann, site, "p1", "Secret-of-p1").code, 204);
    let token = ann.token(site).unwrap();
    let everybody = 40 + ["bob", "reader", "gone"].len();
    for (group, count) in [("boston", 2), ("sales", 2), ("staff", everybody), ("operators", 2)] {
        let has = || groups(site, &token, group)["groups"][0]["members"] == json!(count);
        eventually(&format!("{group} has {count}"), has).await;
    }
    assert!(run(&token, &router, &["cluster", "forecast"]).is_ok(), "an operator by a group within a group");

    // Password guessing through Hansard does not lock the Windows account, although guessing directly at the domain
    // does.
    let tries: Vec<u16> = (0..12).map(|_| try_sign_in("p6", "wrong").code).collect();
    assert!(tries.starts_with(&[401]) && tries.ends_with(&[429]), "{tries:?}");
    assert!(domain.accepts_password("p6@example.com", "Secret-of-p6"), "the account is locked");
    assert!((0..7).all(|_| !domain.accepts_password("p5@example.com", "wrong")));
    assert!(
        !domain.accepts_password("p5@example.com", "Secret-of-p5"),
        "the domain locks no account, so this shows nothing"
    );
}

// Promise bad-input-is-refused.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn malformed_ldap_responses_do_not_crash_the_router() {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let url = format!("ldap://{}", listener.local_addr().unwrap());
    std::thread::spawn(move || {
        // One response without its operation, and one without its result.
        let responses: [&[u8]; 2] = [&[0x30, 3, 2, 1, 1], &[0x30, 5, 2, 1, 1, 0x61, 0]];
        for (connection, response) in listener.incoming().zip(responses.into_iter().cycle()) {
            let mut connection = connection.unwrap();
            // The client may have disconnected.
            let _ = connection.read(&mut [0; 1024]).and_then(|_| connection.write_all(response));
        }
    });
    let cluster = Cluster::start(&["--nodes", "1", "--routers", "1"]);
    let settings =
        ["--ldap-urls", &url[..], "--ldap-plaintext", "--ldap-base", "dc=example", "--ldap-user", "cn=reader"];
    let settings = [&settings[..], &["--issuer", "", "--jwks", ""]].concat();
    let router = ExtraRouter::start_with(&cluster, &settings, &[("HANSARD_LDAP_PASSWORD", "reader")]);
    for _ in 0..4 {
        assert_eq!(sign_in(&Browser::new(), &router.router.url, "ann", "secret").reason(), "SIGN_IN_UNAVAILABLE");
    }
    assert!(metric(&router.router.metrics, "hansard_router_ldap_failures_total") >= 4);
}
