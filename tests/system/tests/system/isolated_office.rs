//! The Boston office of a small cluster is isolated by freezing all other nodes. Covers each sign-in method, the
//! policy, backups and the auditors' view.

use std::time::Instant;

use serde_json::{Value, json};

use crate::{
    audit::as_second_operator,
    caller::{Caller, text},
    harness::{Browser, Cluster, ExtraRouter, Provider, Slapd, TEST_TIMEOUT, eventually, get, hansard, metric},
    passkeys::Authenticator,
    people::{http, scim_token},
    policy::{BARRIER_POLICY, activate_policy, provision_groups},
};

const PASSWORD: &str = "a sentence to remember";

/// A guard that keeps the nodes outside Boston frozen, and resumes them on drop.
struct Frozen<'a>(&'a Cluster);

impl Frozen<'_> {
    fn signal(&self, name: &str) {
        let outside = self.0.ready.nodes.iter().filter(|node| node.site != "boston");
        outside.for_each(|node| self.0.signal(node.pid, name));
    }
}

impl Drop for Frozen<'_> {
    fn drop(&mut self) {
        self.signal("CONT");
    }
}

/// Gives Boston a home shard with a replica at each of the other two sites, one of which is an observer.
async fn set_offices(cluster: &Cluster, alice: &Caller) {
    for (site, shards) in [("boston", "1"), ("denver", "0"), ("bangalore", "0")] {
        cluster.run("alice", 0, &["cluster", "office", "set", site, "--shards", shards, "--alone", "1h"]);
        let pending = alice.ok("AccountService/ListActs", json!({"onlyOpen": true}));
        let confirmed = as_second_operator(cluster, &["operator", "confirm", &text(&pending["acts"][0]["id"])]);
        assert!(confirmed.status.success(), "{confirmed:?}");
    }
    let is_in_boston = |id: &Value| {
        cluster.ready.nodes.iter().any(|node| node.site == "boston" && id.as_str() == Some(&node.id.to_string()))
    };
    let is_settled = |shard: &Value| {
        let at_home = shard["voters"].as_array().map_or(0, |all| all.iter().filter(|id| is_in_boston(id)).count());
        shard["home"] == "boston" && at_home == 2 && shard["observers"][0].is_string()
    };
    eventually("Boston has a home shard with an observer", || {
        let status = alice.call("ClusterService/GetClusterStatus", json!({})).1;
        status["shards"].as_array().is_some_and(|shards| shards.iter().any(is_settled))
    })
    .await;
}

fn check_dms_start_in_the_users_office(cluster: &Cluster) {
    let directory = scim_token(cluster);
    let [ada, bo, cy, di] = [("ada", "Boston"), ("bo", "boston"), ("cy", "Paris"), ("di", "")].map(|(name, town)| {
        let user = json!({"userName": name, "externalId": name, "addresses": [{"type": "work", "locality": town}]});
        let (status, made) = http(cluster, "POST", "/scim/v2/Users", &directory, &user);
        assert_eq!(status, 201, "{made}");
        Caller::new(cluster, name)
    });
    let home = |one: &Caller, other: &Caller| {
        one.ok("RoomService/OpenDirectRoom", json!({"person": other.id}))["room"]["home"].clone()
    };
    assert_eq!((home(&ada, &bo), home(&cy, &di)), (json!("boston"), Value::Null));
}

fn check_backup_verifies_with_observers(cluster: &Cluster) {
    let (store, scratch) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
    let (mut create, mut verify) = (hansard(), hansard());
    create.args(["backup", "create", "--config"]).arg(cluster.data().join("dev/worker.toml"));
    verify.args(["backup", "verify", "--scratch"]).arg(scratch.path());
    for mut command in [create, verify] {
        let output = command.arg("--store").arg(store.path()).output().unwrap();
        assert!(output.status.success(), "{output:?}");
    }
}

/// A router in Boston with every sign-in method enabled, and a known user for each method.
struct SignInRouter {
    extra: ExtraRouter,
    site: String,
    provider: Provider,
    device: Authenticator,
    _slapd: Slapd,
}

impl SignInRouter {
    async fn start(cluster: &Cluster) -> Self {
        let (provider, slapd, device) = (Provider::start(), Slapd::start(2), Authenticator::new());
        let ca = slapd.ca();
        let own =
            ["--passwords", "true", "--issuer", &provider.issuer, "--jwks", "", "--oidc-client-id", Provider::CLIENT];
        let secrets = [("HANSARD_LDAP_PASSWORD", "reader"), ("HANSARD_OIDC_CLIENT_SECRET", Provider::SECRET)];
        let settings = [&own[..], &slapd.settings(&slapd.tls_url, &ca)].concat();
        let extra = ExtraRouter::start_with(cluster, &settings, &secrets);
        eventually("the directory is synced", || metric(&extra.router.metrics, "hansard_router_ldap_people") == 2)
            .await;
        let site = extra.router.url.replace("127.0.0.1", "localhost");

        let secret = [7; 32];
        let hash =
            data_encoding::BASE64.encode(aws_lc_rs::digest::digest(&aws_lc_rs::digest::SHA256, &secret).as_ref());
        Caller::new(cluster, "alice")
            .ok("AccountService/CreateInvitation", json!({"secretHash": hash, "name": "Ines"}));
        let link = format!("authorization: Bearer hansard_{}", data_encoding::BASE64URL_NOPAD.encode(&secret));
        let (ines, origin) = (Browser::new(), format!("origin: {site}"));
        let account = json!({"user_name": "ines", "name": "Ines", "password": PASSWORD}).to_string();
        let joined = ines.request(&["-H", &link, "-H", &origin, "-d", &account, &format!("{site}/v1/invitation")]);
        assert_eq!(joined.code, 204, "{joined:?}");
        let made = device.register(&site, &ines.post(&site, "/v1/account/passkey/begin", "{}").json());
        assert_eq!(ines.post(&site, "/v1/account/passkey/finish", &made.to_string()).code, 204);

        let sign_in = Self { extra, site, provider, device, _slapd: slapd };
        sign_in.sign_in_by_provider("zoe").token(&sign_in.site).expect("Zoe's first sign-in");
        sign_in
    }

    fn sign_in_by_provider(&self, subject: &str) -> Browser {
        let browser = Browser::new();
        self.provider.set_user(subject);
        browser.visit(&format!("{}/v1/sign-in/oidc", self.site));
        browser
    }

    /// Checks that known users can sign in by each method and new users cannot. Returns the signed-in browsers.
    async fn check_known_users_sign_in(&self) -> [Browser; 3] {
        let (site, [by_password, by_directory, by_passkey]) = (&self.site, [(); 3].map(|()| Browser::new()));
        for (browser, name, password) in [(&by_password, "ines", PASSWORD), (&by_directory, "p2", "secret of p2")] {
            let given = |password| json!({"name": name, "password": password}).to_string();
            assert_eq!(browser.post(site, "/v1/sign-in/password", &given("a guess")).reason(), "SIGN_IN_REFUSED");
            let page = browser.post(site, "/v1/sign-in/password", &given(password));
            assert_eq!(page.code, 204, "{name}: {page:?}");
        }
        let assertion = self.device.assertion(site, &by_passkey.post(site, "/v1/sign-in/passkey/begin", "{}").json());
        let page = by_passkey.post(site, "/v1/sign-in/passkey/finish", &assertion.to_string());
        assert_eq!(page.code, 204, "{page:?}");
        assert!(self.sign_in_by_provider("stranger").token(site).is_err(), "an unknown user is refused");

        let zoe = self.sign_in_by_provider("zoe");
        zoe.token(site).expect("the provider lets her in");
        let form = format!("logout_token={}", self.provider.logout_token("zoe", Provider::CLIENT, "{}"));
        let out = Browser::new().request(&["--data-urlencode", &form, &format!("{site}/v1/sign-in/oidc/logout")]);
        assert_eq!(out.code, 200, "{out:?}");
        eventually("the provider's logout ends the session", || zoe.token(site).is_err()).await;

        let all = [by_password, by_directory, by_passkey];
        all.iter().for_each(|browser| drop(browser.token(site).expect("a page's token")));
        all
    }
}

// Promise offices-stay-available.
// Promise isolation-grants-nothing.
// Promise barriers-hold.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn isolated_office_signs_in_known_users_and_keeps_barriers() {
    let cluster = Cluster::start(&["--nodes", "4", "--routers", "1", "--shards", "2", "--no-search"]);
    let (alice, olga) = (Caller::new(&cluster, "alice"), Caller::operator(&cluster, "olga"));
    set_offices(&cluster, &alice).await;
    check_dms_start_in_the_users_office(&cluster);
    let sign_in = SignInRouter::start(&cluster).await;
    provision_groups(&cluster, &[("Research", &["rita"]), ("Sales", &["sam"])]);
    let [rita, sam] = ["rita", "sam"].map(|name| Caller::new(&cluster, name));
    let bot = Caller::bot(&cluster, "ada");
    let at_home = Caller::new(&cluster, "ada").room("notes", "PRIVATE", &[&bot]);
    let company_wide = json!({"name": "news", "visibility": "VISIBILITY_PUBLIC", "home": "*"});
    let announcements = text(&rita.ok("RoomService/CreateRoom", company_wide)["room"]["id"]);
    sam.ok("RoomService/JoinRoom", json!({"room": announcements}));
    activate_policy(&cluster, &format!("common_rooms = [\"{announcements}\"]\n{BARRIER_POLICY}"));
    check_backup_verifies_with_observers(&cluster);
    // To give this refusal, Boston's replica first catches up with the leader, so it has the room before the isolation.
    eventually("the room is reachable", || {
        rita.refusal("RoomService/BranchRoom", json!({"room": announcements})) == "HOME_REACHABLE"
    })
    .await;

    let frozen = Frozen(&cluster);
    frozen.signal("STOP");
    for router in [&cluster.ready.routers[0], &sign_in.extra.router] {
        let reports_isolation = || {
            get(&router.metrics, "/readyz").is_some_and(|response| response.contains("this office has been isolated"))
        };
        eventually("the router reports the isolation", reports_isolation).await;
    }
    let browsers = sign_in.check_known_users_sign_in().await;
    let [branch, sams] = [&rita, &sam].map(|who| {
        let mut entered = Value::Null;
        let deadline = Instant::now() + TEST_TIMEOUT;
        while !entered["room"]["id"].is_string() {
            assert!(Instant::now() < deadline, "no branch: {entered}");
            entered = who.call("RoomService/BranchRoom", json!({"room": announcements})).1;
        }
        text(&entered["room"]["id"])
    });
    assert_eq!(branch, sams, "the branch of a common room is common");
    let reads = |who: &Caller, room: &str| who.refusal("MessageService/ListPins", json!({"room": room})).is_empty();
    assert!(reads(&bot, &at_home));
    cluster.run("alice", 0, &["operator", "cut", "ada", "--reason", "a stolen laptop"]);
    assert!(!reads(&bot, &at_home), "a bot reads nothing once its owner is suspended");

    drop(frozen);
    let partitions = || String::from_utf8(cluster.try_run("alice", 0, &["audit", "cuts"]).stdout).unwrap();
    eventually("auditors see the partition and its end", || {
        partitions().lines().any(|line| line.contains("boston has been isolated since") && !line.contains("not yet"))
    })
    .await;
    let refused = cluster.try_run("rita", 0, &["audit", "cuts"]);
    assert!(String::from_utf8_lossy(&refused.stderr).contains("NOT_RECORDS_OFFICER"), "{refused:?}");
    for browser in &browsers {
        eventually("a session from the isolation still works", || browser.token(&sign_in.site).is_ok()).await;
    }
    eventually("the link is restored", || olga.refusal("AccountService/ListActs", json!({})).is_empty()).await;
    // Each process detects the restored link by itself, and activating a policy needs all of them.
    for metrics in cluster.ready.nodes.iter().map(|node| &node.metrics).chain([&cluster.ready.routers[0].metrics]) {
        let is_back = || get(metrics, "/readyz").is_some_and(|response| !response.contains("isolated"));
        eventually("the process no longer reports isolation", is_back).await;
    }
    activate_policy(&cluster, BARRIER_POLICY);
    let writes = |who: &&Caller| {
        who.refusal("MessageService/SendMessage", json!({"room": branch, "text": "still here?"})).is_empty()
    };
    eventually("the barrier also applies to the branch", || [&rita, &sam].into_iter().filter(writes).count() == 1)
        .await;
}
