//! A two-step migration of a company whose users have no accounts before they sign in through OpenID Connect.

use hansard_client::{Client, Config};
use serde_json::json;

use super::fixtures::{
    SMALL_CLUSTER, import, import_json, joined_rooms, messages, readable, room_named, slack_message,
};
use super::repair::{direct_messages, export};
use crate::harness::{Browser, Cluster, ExtraRouter, Provider};
use crate::sign_in::oidc_router_of;

async fn sign_in(provider: &Provider, extra: &ExtraRouter, name: &str) -> Client {
    let (browser, site) = (Browser::new(), extra.router.url.replace("127.0.0.1", "localhost"));
    provider.set_user(name);
    browser.visit(&format!("{site}/v1/sign-in/oidc"));
    Client::connect(Config::new(vec![extra.router.grpc.clone()], browser.token(&site).unwrap())).await.unwrap()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn user_who_signs_in_late_with_a_verified_address_finds_their_history() {
    let (cluster, export, provider) = (Cluster::start(&SMALL_CLUSTER), export(), Provider::start());
    let (path, extra) = (export.path(), oidc_router_of(&cluster, &provider));
    // Without the option, as with release 0.4.0, every author gets a locked account.
    assert_eq!(import(&cluster, &[&path])["lockedAccounts"], 2);
    export.write_json("board/2020-09-14.json", &json!([slack_message("UANN", 9, "Minutes")]));
    let checked = import_json(&cluster, &["check", &path, "--create-accounts"]);
    assert!(checked["matchedUsers"].as_array().unwrap().iter().all(|user| user["getsNewAccount"] == true), "{checked}");
    import(&cluster, &[&path, "--create-accounts"]);
    assert_eq!(
        import_json(&cluster, &["check", &path, "--create-accounts"])["mappingSha256"],
        checked["mappingSha256"]
    );

    let ann = sign_in(&provider, &extra, "ann").await;
    let board = room_named(&ann, "board").await.id;
    ann.send(&board, "First week").await.unwrap();
    assert_eq!(joined_rooms(&sign_in(&provider, &extra, "unverified-carl").await).await, []);

    let carl = sign_in(&provider, &extra, "carl").await;
    assert_eq!(readable(&carl, &board).await, ["Agenda", "Minutes", "First week"]);
    assert_eq!(messages(&carl, &board).await[1].sender, ann.person());
    for user in [&ann, &carl] {
        assert_eq!(direct_messages(user).await, [["Lunch?", "Oops", "Yes"]]);
    }
    // The account is claimed, so another subject with the same address gets its own.
    let other = cluster.issue_changed("other", |claims| {
        (claims["email"], claims["email_verified"]) = ("carl@example.com".into(), true.into());
    });
    let other = Client::connect(Config::new(vec![cluster.ready.routers[0].grpc.clone()], other)).await.unwrap();
    assert_ne!(other.person(), carl.person());
}
