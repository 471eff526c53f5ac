//! The HTTP endpoints of webhooks and of the Slack API, and client addresses behind a proxy.

use serde_json::{Value, json};

use crate::caller::Caller;
use crate::harness::{Browser, Cluster, ExtraRouter, Hook, Page, get, metric, post_json, request_id, shared};

fn create_room(cluster: &Cluster, owner: &str, name: &str) -> String {
    cluster.run(owner, 0, &["room", "create", name]).trim().to_owned()
}

fn events(cluster: &Cluster, who: &str, room: &str, kind: &str) -> Vec<Value> {
    let history = cluster.run(who, 0, &["history", room, "--output", "json"]);
    let events = history.lines().map(|line| serde_json::from_str::<Value>(line).unwrap());
    events.filter(|event| event["kind"] == kind).collect()
}

fn texts(cluster: &Cluster, who: &str, room: &str) -> Vec<String> {
    events(cluster, who, room, "message").iter().map(|event| event["text"].as_str().unwrap().to_owned()).collect()
}

fn answer(code: u16, word: &str) -> (u16, String) {
    (code, word.to_owned())
}

#[test]
fn idempotency_key_gets_the_first_outcome_whatever_its_body() {
    let cluster = shared();
    let room = create_room(cluster, "hedda", "redeliveries");
    let hook = Hook::create(cluster, "hedda", &room, "Builds", &[]);
    let elsewhere = hook.url.replace(&cluster.ready.routers[0].url, &cluster.ready.routers[1].url);
    let deliver = |url: &str, id: &str, text: &str| {
        post_json(url, &[&format!("idempotency-key: {id}")], &json!({ "text": text }).to_string())
    };
    for (url, text) in [(&hook.url, "first"), (&elsewhere, "first"), (&elsewhere, "changed")] {
        assert_eq!(deliver(url, "1", text), answer(200, "ok"));
    }
    cluster.run("hedda", 0, &["room", "archive", &room]);
    assert_eq!(deliver(&hook.url, "1", "first"), answer(200, "ok"));
    assert_eq!(deliver(&hook.url, "2", "refused"), answer(410, "channel_is_archived"));
    cluster.run("hedda", 0, &["room", "unarchive", &room]);
    assert_eq!(deliver(&hook.url, "2", "changed"), answer(410, "channel_is_archived"), "nothing was posted");
    assert_eq!(deliver(&hook.url, "3", "third"), answer(200, "ok"));
    assert_eq!(texts(cluster, "hedda", &room), ["first", "third"]);
}

#[test]
fn events_that_share_an_id_are_each_posted_once() {
    let cluster = shared();
    let room = create_room(cluster, "hedda", "events");
    let hook = Hook::create(cluster, "hedda", &room, "Events", &[]);
    let headers = ["webhook-id", "x-github-delivery", "x-gitea-delivery", "x-gitlab-event-uuid"];
    for header in headers.into_iter().chain(headers) {
        let body = json!({ "text": header }).to_string();
        assert_eq!(post_json(&hook.url, &[&format!("{header}: 1")], &body), answer(200, "ok"));
    }
    // An idempotency key is stored as earlier releases stored every id.
    for (header, body) in [("idempotency-key: 2", r#"{"text":"old"}"#), ("x-github-delivery: 2", r#"{"text":"new"}"#)] {
        assert_eq!(post_json(&hook.url, &[header], body), answer(200, "ok"));
    }
    // Each of these forms has another boundary.
    for _ in 0..2 {
        assert_eq!(Browser::new().request(&["-H", "webhook-id: 3", "-F", "text=form", &hook.url]).code, 200);
    }
    assert_eq!(texts(cluster, "hedda", &room), [&headers[..], &["old", "form"]].concat());
}

#[test]
fn names_mention_only_members_and_groups() {
    let cluster = shared();
    let [owner, member, _stranger] = ["hedda", "hanno", "hauke"].map(|name| Caller::new(cluster, name));
    let room = owner.room("on call", "PRIVATE", &[&member]);
    let group = json!({ "name": "hook-oncall", "members": [member.id] });
    let group = owner.ok("PersonService/CreateCustomGroup", group)["group"].clone();
    let loud = Hook::create(cluster, "hedda", &room, "Pager", &["--allow-mentions"]);
    let quiet = Hook::create(cluster, "hedda", &room, "Log", &[]);
    cluster.wait_applied();
    let (user, group, none) = (json!([member.id]), json!([group]), Value::Null);
    let cases = [
        (&loud, "@Hanno, @hauke: disk full", &user, &none),
        (&loud, "<@U1|hanno> <!subteam^S1|@hook-oncall>", &user, &group),
        (&loud, "@hook-oncall", &none, &group),
        (&quiet, "@hanno @hook-oncall", &none, &none),
    ];
    for (hook, text, users, groups) in cases {
        assert_eq!(hook.post(&json!({ "text": text }).to_string()), answer(200, "ok"));
        let event = events(cluster, "hedda", &room, "message").pop().unwrap();
        assert_eq!((&event["mentions"], &event["mentionGroups"]), (users, groups), "for {text}");
    }
}

#[test]
fn refusals_use_slacks_words_and_the_secret_is_never_logged() {
    let cluster = shared();
    let room = create_room(cluster, "hedda", "refusals");
    let hook = Hook::create(cluster, "hedda", &room, "Alerts", &[]);
    let extra = ExtraRouter::start(cluster, &["--log", "trace"]);
    let url = hook.url.replace(&cluster.ready.routers[0].url, &extra.router.url);
    let (prefix, secret) = url.split_at(url.len() - 64);
    let padded = |bytes: usize| format!(r#"{{"text":"large","pad":"{}"}}"#, "x".repeat(bytes - 25));

    let page = Browser::new().request(&["--data-urlencode", r#"payload={"text":"a form"}"#, &url]);
    assert_eq!((page.code, page.body.as_str(), page.header("content-type")), (200, "ok", vec!["text/plain"]));
    assert_eq!(post_json(&url, &[], &padded(1 << 20)), answer(200, "ok"));
    for expect in ["expect: 100-continue", "expect:"] {
        assert_eq!(post_json(&url, &[expect], &padded((1 << 20) + 1)), answer(413, "payload_too_large"));
    }
    assert_eq!(post_json(&url, &[], r#"{"text":""}"#), answer(400, "no_text"));
    let responses = url.replace("/hooks/", "/hooks/responses/");
    for wrong in [format!("{prefix}{}", "0".repeat(64)), format!("{url}0"), responses] {
        let page = Browser::new().request(&["-d", r#"{"text":"wrong"}"#, &wrong]);
        assert_eq!((page.code, page.body.as_str()), (404, "no_service"));
        assert!(page.header("hansard-detail")[0].contains("ask an owner") && !page.head.contains(secret), "{page:?}");
    }
    assert_eq!(Browser::new().request(&[&url]).code, 405);
    assert_eq!(post_json(&url, &[], &json!({ "text": format!("{secret} twice {secret}") }).to_string()).0, 200);
    assert_eq!(texts(cluster, "hedda", &room), ["a form", "large", "REDACTED twice REDACTED"]);

    let metrics = &extra.router.metrics;
    assert_eq!(metric(metrics, r#"hansard_router_hook_requests_total{endpoint="incoming",outcome="ok"}"#), 3);
    assert!(!get(metrics, "/metrics").unwrap().contains(secret));
    for log in std::fs::read_dir(cluster.data().join("logs")).unwrap() {
        let path = log.unwrap().path();
        assert!(!String::from_utf8_lossy(&std::fs::read(&path).unwrap()).contains(secret), "{}", path.display());
    }
}

#[test]
fn only_a_webhook_that_allows_mentions_notifies_the_room() {
    let cluster = shared();
    let room = create_room(cluster, "hedda", "mentions");
    for (name, options) in [("Quiet", &[][..]), ("Loud", &["--allow-mentions"])] {
        let hook = Hook::create(cluster, "hedda", &room, name, options);
        assert_eq!(hook.post(r#"{"text":"<!channel> the disk is full"}"#), answer(200, "ok"));
    }
    let messages = events(cluster, "hedda", &room, "message");
    let flags: Vec<_> =
        messages.iter().map(|event| (event["mentionAll"] == true, event["automatic"] == true)).collect();
    assert_eq!(flags, [(false, true), (true, true)]);
}

#[test]
fn creation_resumes_after_the_bot_was_created_and_invited() {
    let cluster = shared();
    let [room, other] = ["resumed", "other"].map(|name| create_room(cluster, "hedda", name));
    let bearer = format!("authorization: Bearer {}", cluster.token("hedda"));
    let call = |method: &str, body: &Value| -> Page {
        let url = format!("{}/v1/call/{method}", cluster.ready.routers[0].url);
        Browser::new().request(&["-H", &bearer, "-d", &body.to_string(), &url])
    };
    // These two calls leave the same state as a router that crashes before the last step.
    let id = request_id();
    let bot =
        call("AccountService/CreateBot", &json!({"requestId": id, "name": "Resumed"})).json()["person"]["id"].clone();
    cluster.wait_applied();
    cluster.run("hedda", 0, &["room", "invite", &room, bot.as_str().unwrap()]);

    let hash = data_encoding::BASE64.encode(&[7; 32]);
    let mut create =
        json!({"requestId": id, "room": room, "kind": "HOOK_KIND_INCOMING", "name": "Resumed", "secretHash": hash});
    for _ in 0..2 {
        let created = call("HookService/CreateHook", &create);
        assert_eq!(created.json()["hook"]["id"], bot, "{created:?}");
    }
    assert_eq!(events(cluster, "hedda", &room, "hook_added").len(), 1);
    create["room"] = json!(other);
    assert_eq!(call("HookService/CreateHook", &create).reason(), "REQUEST_REUSED");
    assert!(events(cluster, "hedda", &other, "invited").is_empty());
}

#[test]
fn slack_api_posts_updates_and_links_with_a_bots_token() {
    let cluster = shared();
    let (site, room) = (&cluster.ready.routers[0].url, create_room(cluster, "hilde", "Ops"));
    cluster.run("hilde", 0, &["people", "bot", "Zabbix bot"]);
    cluster.wait_applied();
    let token = cluster.run("hilde", 0, &["token", "create", "api", "--for", "Zabbix bot"]).trim().to_owned();
    cluster.run("hilde", 0, &["room", "invite", &room, "Zabbix bot"]);
    cluster.wait_applied();
    let bearer = format!("authorization: Bearer {token}");
    let call = |method: &str, body: Value| {
        let page = Browser::new().request(&["-H", &bearer, "-d", &body.to_string(), &format!("{site}/api/{method}")]);
        assert_eq!(page.code, 200, "{page:?}");
        page.json()
    };

    let identity = call("auth.test", json!({}));
    assert_eq!((&identity["user"], &identity["bot_id"]), (&json!("Zabbix bot"), &identity["user_id"]), "{identity}");
    let posted = call("chat.postMessage", json!({"channel": "#ops", "text": "firing"}));
    assert_eq!((&posted["ok"], &posted["channel"]), (&json!(true), &json!(room)), "{posted}");
    let ts = posted["ts"].as_str().unwrap();
    let seq = ts.strip_suffix(".000000").unwrap();
    let form = format!("token={token}&channel={room}&thread_ts={ts}&text=details");
    let reply = Browser::new().request(&["-d", &form, &format!("{site}/api/chat.postMessage")]).json();
    assert_eq!(reply["message"]["thread_ts"], ts, "{reply}");
    assert_eq!(call("chat.update", json!({"channel": room, "ts": ts, "text": "resolved"}))["ok"], true);
    assert_eq!(events(cluster, "hilde", &room, "edit")[0]["targetSeq"], seq);
    let link = format!("{site}/api/chat.getPermalink?channel={room}&message_ts={ts}");
    assert_eq!(
        Browser::new().request(&["-H", &bearer, &link]).json()["permalink"],
        format!("{site}/rooms/{room}/{seq}")
    );

    // As in Slack, an update keeps the part that it omits.
    let update = |mut body: Value| {
        (body["channel"], body["ts"]) = (json!(room), json!(ts));
        call("chat.update", body)["text"].clone()
    };
    assert_eq!(update(json!({"attachments": [{"text": "disk"}]})), "resolved\ndisk");
    assert_eq!(update(json!({"text": "closed"})), "closed\ndisk");
    assert_eq!(update(json!({"text": "closed", "attachments": []})), "closed");
    let owner = Caller::new(cluster, "hilde").id;
    let direct = call("chat.postMessage", json!({"channel": owner, "text": "for you"}));
    assert_eq!(events(cluster, "hilde", direct["channel"].as_str().unwrap(), "message")[0]["text"], "for you");

    // A new room of the same name does not take the bot's messages, or break them.
    let namesake = create_room(cluster, "hilde", "ops");
    cluster.run("hilde", 0, &["room", "invite", &namesake, "Zabbix bot"]);
    assert_eq!(call("chat.postMessage", json!({"channel": "ops", "text": "as before"}))["channel"], room);
    assert_eq!(call("chat.postMessage", json!({"channel": namesake, "text": "here too"}))["ok"], true);
    for (method, body, error) in [
        ("chat.postMessage", json!({"channel": "ops", "text": "ambiguous"}), "channel_not_found"),
        ("chat.postMessage", json!({"channel": room}), "no_text"),
        ("chat.postMessage", json!({"channel": room, "token": token, "unknown": "field"}), "no_text"),
        ("chat.update", json!({"channel": room, "ts": "999.000000", "text": "x"}), "message_not_found"),
        ("views.open", json!({}), "unknown_method"),
    ] {
        let refused = call(method, body);
        assert_eq!((&refused["ok"], &refused["error"]), (&json!(false), &json!(error)), "{refused}");
    }
    assert_eq!(events(cluster, "hilde", &room, "message").len(), 3);
}

#[test]
fn slack_api_accepts_no_cookie() {
    let (site, browser) = (&shared().ready.routers[0].url, Browser::new());
    assert_eq!(browser.post(site, "/v1/sign-in/demo", r#"{"name":"bob"}"#).code, 204);
    assert_eq!(browser.post(site, "/api/auth.test", "{}").json()["error"], "not_authed");
    assert_eq!(browser.post(site, "/api/auth.test", r#"{"token":"wrong"}"#).json()["error"], "invalid_auth");
}

// Promise sign-in-is-safe.
#[test]
fn wrong_passwords_behind_a_trusted_proxy_do_not_block_another_client() {
    let cluster = shared();
    let proxied = ExtraRouter::start(cluster, &["--trusted-proxies", "127.0.0.0/8"]);
    let (site, secret) = (proxied.router.url.as_str(), [0x56; 32]);
    let hash = aws_lc_rs::digest::digest(&aws_lc_rs::digest::SHA256, &secret);
    let post = |site: &str, path: &str, header: &str, body: Value| {
        let (origin, url) = (format!("origin: {site}"), format!("{site}{path}"));
        Browser::new().request(&["-H", &origin, "-H", header, "-d", &body.to_string(), &url])
    };
    let operator = format!("authorization: Bearer {}", cluster.token("alice"));
    let invitation = json!({"requestId": request_id(), "secretHash": data_encoding::BASE64.encode(hash.as_ref())});
    assert_eq!(post(site, "/v1/call/AccountService/CreateInvitation", &operator, invitation).code, 200);
    cluster.wait_applied();
    let (name, password) = ("priya@example.com", "a sentence to remember");
    let link = format!("authorization: Bearer hansard_{}", data_encoding::BASE64URL_NOPAD.encode(&secret));
    let account = json!({"user_name": name, "name": "Priya", "password": password});
    assert_eq!(post(site, "/v1/invitation", &link, account).code, 204);
    cluster.wait_applied();

    let sign_in = |site: &str, client: &str, password: &str| {
        let forwarded = format!("x-forwarded-for: {client}");
        post(site, "/v1/sign-in/password", &forwarded, json!({"name": name, "password": password})).code
    };
    assert_eq!(sign_in(site, "192.0.2.1", password), 204);
    // The proxy has appended the second address. The first is the client's own claim.
    assert!((0..12).any(|_| sign_in(site, "192.0.2.1, 192.0.2.2", "a wrong guess") == 429));
    assert_eq!(sign_in(&cluster.ready.routers[0].url, "192.0.2.1", password), 429, "this router trusts no proxy");
    assert_eq!(sign_in(site, "192.0.2.1", password), 204);
}
