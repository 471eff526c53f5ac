//! Drafts under the policy, and in audits, exports and erasure.

use serde_json::{Value, json};

use super::record::{exported, page};
use super::{User, assert_has};
use crate::audit::run_and_approve;
use crate::caller::text;
use crate::harness::{Cluster, eventually};
use crate::policy::activate_policy;

const SAVE: &str = "MessageService/SaveDraft";
const LIST: &str = "MessageService/ListDrafts";

const RULES: &str = r#"
[[content]]
name = "Projects"
words = ["falcon"]
answer = "hold"

[[content]]
name = "Customers"
words = ["acme"]
answer = "log"
"#;

fn texts(user: &User) -> Vec<String> {
    let listed = user.api.ok(LIST, json!({}));
    listed["drafts"].as_array().into_iter().flatten().map(|draft| text(&draft["text"])).collect()
}

// Promise content-is-screened-first.
// Promise erased-is-gone.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn drafts_are_screened_marked_as_unsent_erased_and_switched_off() {
    let cluster = Cluster::start(&["--nodes", "1", "--routers", "1", "--shards", "1"]);
    let [alice, ann, ben, dana] = ["alice", "ann", "ben", "dana"].map(|name| User::new(&cluster, name));
    let room = ann.room("ops", &[&ben]);
    let draft = |words: &str, replaces: &str| json!({"room": room, "text": words, "replacesSeq": replaces});
    let save = |user: &User, request: Value| text(&user.api.ok(SAVE, request)["commit"]["seq"]);
    let is_refused = |request: Value, reason: &str| ann.api.call(SAVE, request).1.to_string().contains(reason);

    let first = save(&ann, draft("my home addr", "0"));
    let sent = ann.seq("send ops 'my home address'");
    save(&ann, draft("", &first));
    save(&ben, draft("Ben resigns", "0"));
    activate_policy(&cluster, RULES);
    eventually("the rules are enforced", || is_refused(draft("falcon", &first), "CONTENT_REFUSED")).await;
    let current = save(&ann, draft("wine for acme", "0"));
    assert!(is_refused(draft("beer", "0"), "DRAFT_CHANGED"));
    assert_eq!([texts(&ann), texts(&ben)], [["wine for acme"], ["Ben resigns"]]);
    ben.sees("history ops", &["my home address"], &["wine", "draft", "withheld"]);

    alice.run("audit case open c1 Gifts");
    run_and_approve(&cluster, &["audit", "scope", "give", "dana", "--case", "c1", "--room", &room]);
    let marked = "[draft, never sent] wine";
    eventually("the draft is indexed", || dana.run("audit search wine --case c1 --reason gifts").contains(marked))
        .await;
    dana.sees(&format!("audit read {room} --case c1 --reason gifts"), &["draft, never sent: wine"], &[]);
    ann.sees("search wine", &[], &["acme"]);

    alice.run(&format!("audit erase {room} {sent} --ground asked"));
    alice.run("audit forget ben --ground asked");
    assert!(texts(&ben).is_empty());
    let folder = exported(&cluster, "all", &[]);
    let marked = "[draft, never sent; hidden from other members] wine for acme";
    assert_has(&page(&folder, &room), &[marked], &["my home addr", "Ben resigns", "falcon"]);

    activate_policy(&cluster, "sync_drafts = false\n");
    eventually("drafts are off", || is_refused(draft("beer", "0"), "DRAFTS_OFF")).await;
    assert!(ann.api.call(LIST, json!({})).1.to_string().contains("DRAFTS_OFF"));
    alice.sees("policy show", &["sync_drafts = false"], &[]);
    assert_eq!(save(&ann, draft("", &current)), current);
}
