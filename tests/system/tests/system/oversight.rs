//! Oversight features for administrators: the backlog, policy dry runs, and guest accounts that expire.

use std::time::Duration;

use hansard_client::v1::{
    GetBacklogRequest, GetBacklogResponse, Look, RehearsePolicyRequest, RehearsePolicyResponse, Role, Visibility,
};
use hansard_client::{Client, ClientError};
use serde_json::{Value, json};

use crate::audit::reason;
use crate::harness::{Browser, Cluster, TEST_TIMEOUT, eventually, request_id, shared};
use crate::policy::{BARRIER_POLICY, activate_policy, provision_groups};
use crate::record::worker;
use crate::traffic::client;

const HOLDS: &str = r#"
[[content]]
name = "Deals"
words = ["falcon"]
answer = "hold"
"#;

async fn backlog(who: &Client) -> Result<GetBacklogResponse, ClientError> {
    who.call("hansard.v1.ClusterService/GetBacklog", &GetBacklogRequest {}, None).await
}

/// Runs a policy dry run, and merges all its pages.
async fn dry_run(who: &Client, text: &str) -> Result<RehearsePolicyResponse, ClientError> {
    let access = Some(Look { case: "7".into(), reason: "the new barrier".into() });
    let mut request =
        RehearsePolicyRequest { text: text.to_owned(), days: 30, look: access, page_token: String::new() };
    let mut all = RehearsePolicyResponse::default();
    loop {
        let page: RehearsePolicyResponse = who.call("hansard.v1.PolicyService/RehearsePolicy", &request, None).await?;
        all.rooms.extend(page.rooms);
        all.rules.extend(page.rules);
        all.messages += page.messages;
        request.page_token = page.next_page_token;
        if request.page_token.is_empty() {
            return Ok(all);
        }
    }
}

// Promise audits-are-scoped: A policy dry run reads only the messages within a scope. Operators see how many messages
// are held, and which worker is stalled.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn policy_dry_run_is_scoped_and_backlog_is_reported() {
    let cluster = Cluster::start(&["--nodes", "1", "--routers", "1", "--shards", "2"]);
    provision_groups(&cluster, &[("Research", &["rita"]), ("Sales", &["sam"])]);
    let (alice, rita, sam) =
        (client(&cluster, "alice").await, client(&cluster, "rita").await, client(&cluster, "sam").await);
    let room = rita.create_room("plans", "", Visibility::Private).await.expect("a room").id;
    rita.invite(&room, &sam.person(), Role::Member).await.expect("invited");
    // Send more messages than the first read of a room returns.
    for number in 0..25 {
        rita.send(&room, if number == 0 { "Falcon begins" } else { "hello" }).await.expect("sent");
    }
    sam.send(&room, "When does Falcon begin?").await.expect("sent");
    let other = rita.create_room("out of scope", "", Visibility::Private).await.expect("a room").id;
    rita.send(&other, "Falcon, too").await.expect("sent");

    let policy = format!("{BARRIER_POLICY}{HOLDS}");
    cluster.run("alice", 0, &["audit", "case", "open", "7", "A barrier"]);
    assert_eq!(reason(dry_run(&rita, &policy).await), "NOT_OPERATOR");
    assert!(dry_run(&alice, &policy).await.is_err(), "without a scope, a dry run would reveal content");
    let olga = cluster.issue(&["--subject", "olga", "--role", "operator"]);
    let as_olga = |args: &[&str]| {
        let done = cluster.command("alice", 0, args).env("HANSARD_TOKEN", &olga).output().unwrap();
        assert!(done.status.success(), "{done:?}");
        serde_json::from_slice::<Value>(&done.stdout).unwrap_or_default()
    };
    let requested = as_olga(&["audit", "scope", "give", "alice", "--case", "7", "--room", &room, "--output", "json"]);
    let third = cluster.issue(&["--subject", "otto", "--role", "operator"]);
    let mut confirm =
        cluster.command("alice", 0, &["audit", "confirm", requested["id"].as_str().expect("an approval id")]);
    assert!(confirm.env("HANSARD_TOKEN", third).output().unwrap().status.success());
    cluster.wait_applied();
    let found = dry_run(&alice, &policy).await.expect("in scope");
    let ([split], [rule]) = (&found.rooms[..], &found.rules[..]) else { panic!("{found:?}") };
    assert_eq!((found.messages, split.stopped, split.unread), (26, 1, 25));
    assert_eq!(split.room.as_ref().map(|room| &room.leaving[..]), Some(&[sam.person()][..]));
    assert_eq!((&*rule.name, &*rule.answer, rule.messages), ("Deals", "hold", 2));
    let log = cluster.run("alice", 0, &["audit", "log", "--case", "7"]);
    assert!(log.contains("the new barrier") && log.contains("policy dry run on the last 30 days"), "{log}");

    assert_eq!(reason(backlog(&rita).await), "NOT_RECORDS_OFFICER");
    assert_eq!(backlog(&alice).await.expect("an operator").held.unwrap_or_default().messages, 0);
    activate_policy(&cluster, HOLDS);
    eventually("a message is held", || !cluster.try_run("rita", 0, &["send", &room, "falcon"]).status.success()).await;
    let pending = backlog(&alice).await.expect("an operator");
    let held = pending.held.unwrap_or_default();
    assert!(held.messages == 1 && held.oldest.is_some(), "{pending:?}");
    eventually_async("the files worker has started", async || {
        let workers = backlog(&alice).await.expect("an operator").workers;
        workers.iter().any(|worker| worker.name == "files@node1")
    })
    .await;

    // A worker that exits before reaching the end of the audit log is reported as stalled.
    let mut export = worker(&cluster, &["export", "--live", "--name", "copy"]);
    let mut export = export.arg("--folder").arg(cluster.data().join("copy")).spawn().unwrap();
    let stalled_seconds = async || {
        let workers = backlog(&alice).await.expect("an operator").workers;
        workers.into_iter().find(|worker| worker.name == "copy").map(|worker| worker.still_seconds)
    };
    eventually_async("the export has started", async || stalled_seconds().await.is_some()).await;
    export.kill().and_then(|()| export.wait()).unwrap();
    eventually_async("the export is stalled", async || {
        // The worker may have started on only one shard.
        sam.create_room("later", "", Visibility::Private).await.expect("a room");
        stalled_seconds().await > Some(0)
    })
    .await;
}

async fn eventually_async(what: &str, condition: impl AsyncFn() -> bool) {
    let deadline = tokio::time::Instant::now() + TEST_TIMEOUT;
    while !condition().await {
        assert!(tokio::time::Instant::now() < deadline, "{what}");
        tokio::time::sleep(Duration::from_millis(200)).await;
    }
}

// Promise revoked-within-a-second: A guest's account expires on its end date, and only an operator can reactivate it.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn guest_account_expires_until_an_operator_unlocks_it() {
    let cluster = shared();
    let (site, name, browser) = (&cluster.ready.routers[0].url, format!("gwen-{}", request_id()), Browser::new());
    let link = cluster.run("alice", 0, &["people", "invite", "Gwen", "--until", "2099-07-01T00:00:00Z"]);
    let bearer = format!("authorization: Bearer {}", link.trim().split_once('#').expect("a link").1);
    let body = json!({"user_name": name, "name": "Gwen", "password": "a sentence to remember"}).to_string();
    let origin = format!("origin: {site}");
    let joined = browser.request(&["-H", &bearer, "-H", &origin, "-d", &body, &format!("{site}/v1/invitation")]);
    assert!(joined.code < 300 && browser.token(site).is_ok(), "{joined:?}");
    let found = || cluster.run("alice", 0, &["people", "find", &name]);
    assert!(found().contains("until 2099-07-01 00:00:00 UTC"), "{}", found());

    let past = cluster.try_run("alice", 0, &["people", "until", &name, "2001-01-01"]);
    assert!(String::from_utf8_lossy(&past.stderr).contains("is in the past"), "{past:?}");
    assert!(!cluster.try_run("bob", 0, &["people", "until", &name, "--never"]).status.success());
    eventually("a future end time is accepted", || {
        let soon = (chrono::Utc::now() + chrono::Duration::seconds(3)).to_rfc3339();
        cluster.try_run("alice", 0, &["people", "until", &name, &soon]).status.success()
    })
    .await;
    eventually_async("the session has ended", async || browser.token(site).is_err()).await;
    assert!(found().contains("deactivated"), "{}", found());
    let again = cluster.run("alice", 0, &["people", "unlock", &name]);
    assert!(!again.contains("deactivated") && !again.contains("until"), "{again}");
}
