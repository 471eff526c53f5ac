//! What one operator alone can't do, by their own token or by that of a directory.

use serde_json::{Value, json};

use crate::{
    caller::{Caller, in_days, text},
    harness::{Cluster, eventually},
    people::{http, provisioner},
    policy::{put_up, staff},
};

fn cluster() -> Cluster {
    Cluster::start(&["--nodes", "1", "--routers", "1", "--shards", "1", "--no-search"])
}

/// The number of the one act that waits, which must be of this kind.
#[track_caller]
fn waiting(who: &Caller, deed: &str) -> Value {
    let open = who.ok("AccountService/ListActs", json!({"onlyOpen": true}));
    let [act] = &open["acts"].as_array().expect("an act waits")[..] else { panic!("one act waits: {open}") };
    assert!(act["what"][deed].is_string(), "{act}");
    json!({"id": act["id"]})
}

// Promise two-person-rule: A directory's token lets nobody in as somebody else, and locks no operator out, without a
// second person.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_directorys_token_lets_nobody_in_as_somebody_else_and_locks_no_operator_out() {
    let cluster = cluster();
    staff(&cluster, &[("Staff", &["ann", "ben", "otto"])]);
    let [alice, ann, ben] = ["alice", "ann", "ben"].map(|name| Caller::new(&cluster, name));
    let [olga, otto] = ["olga", "otto"].map(|name| Caller::operator(&cluster, name));
    let directory = provisioner(&cluster);
    let patch = |who: &Caller, value: Value| {
        let operations = json!({"Operations": [{"op": "replace", "value": value}]});
        http(&cluster, "PATCH", &format!("/scim/v2/Users/{}", who.id), &directory, &operations)
    };

    // Who is switched off is out at once, and gets no other name on the way.
    let (status, off) = patch(&ben, json!({"externalId": "spare", "active": false}));
    assert_eq!((status, &off["active"], &off["externalId"]), (200, &json!(false), &json!("ben")), "{off}");
    assert_eq!(patch(&ben, json!({"active": true})).0, 200);
    assert_ne!(Caller::new(&cluster, "spare").id, ben.id);

    for _ in 0..2 {
        let (status, told) = patch(&ann, json!({"externalId": "ann-anew"}));
        assert!(status == 503 && told.to_string().contains("hansard operator acts"), "{status} {told}");
    }
    let act = waiting(&alice, "changeSignIns");
    assert_eq!(alice.refusal("AccountService/ConfirmAct", act.clone()), "OWN_ACT");
    olga.ok("AccountService/ConfirmAct", act);
    assert_eq!(patch(&ann, json!({"externalId": "ann-anew"})).0, 200);
    assert_eq!(Caller::new(&cluster, "ann-anew").id, ann.id);
    let deeds = alice.ok("AuditService/ListDeeds", json!({})).to_string();
    assert!(deeds.contains(&format!("{} signs in as ann-anew", ann.id)), "{deeds}");

    assert_eq!(patch(&otto, json!({"active": false})).0, 503);
    assert_eq!(http(&cluster, "DELETE", &format!("/scim/v2/Users/{}", otto.id), &directory, &Value::Null).0, 503);
    let account = |who: &Caller| who.refusal("AccountService/GetAccount", json!({}));
    eventually("he is signed out", || account(&otto) == "TOKEN_REVOKED").await;
    let is_locked = || alice.ok("PersonService/GetPeople", json!({"ids": [otto.id]}))["people"][0]["inactive"] == true;
    assert!(!is_locked());
    olga.ok("AccountService/ConfirmAct", waiting(&alice, "lockOut"));
    assert!(is_locked());
    assert_eq!(patch(&otto, json!({"active": false})).0, 200);
}

// Promise two-person-rule: One operator alone sees only a day of where somebody has sent something, and whoever agrees
// to their own role is told that it is done.
#[test]
fn no_operator_looks_far_back_or_decides_about_themselves() {
    let cluster = cluster();
    let [alice, ann, dana] = ["alice", "ann", "dana"].map(|name| Caller::new(&cluster, name));
    let [olga, otto] = ["olga", "otto"].map(|name| Caller::operator(&cluster, name));
    let room = olga.room("till", "PRIVATE", &[&ann]);
    let seq = olga.say(&room, "I took the money");
    let sent = |days| alice.refusal("OperatorService/ListSent", json!({"person": olga.id, "since": in_days(days)}));
    assert_eq!((sent(-1), sent(-2)), (String::new(), "LONG_AGO".to_owned()));

    alice.ok("AuditService/SaveCase", json!({"number": "7", "title": "The till"}));
    let scope = json!({"case": "7", "auditor": dana.id, "extent": {"people": [olga.id]}, "ends": in_days(1)});
    otto.ok("AccountService/ConfirmAct", json!({"id": alice.ok("AuditService/AskScope", scope)["act"]["id"]}));
    let erase = json!({"room": room, "seqs": [seq], "ground": "tidying up"});
    assert_eq!(olga.refusal("AuditService/EraseMessages", erase), "ABOUT_YOU");

    put_up(&cluster, "[approval]\ndays = 30\n");
    let contact = json!({"person": alice.id, "other": ann.id});
    assert_ne!(alice.refusal("PolicyService/AllowContact", contact.clone()), "");
    olga.ok("PolicyService/AllowContact", contact);
    let outside = json!({"person": olga.id, "zone": "ZONE_OUTSIDE"});
    assert_eq!(alice.refusal("AccountService/SetPersonZone", outside), "IS_OPERATOR", "no router inside lets her in");

    alice.ok("PolicyService/ListContacts", json!({"all": true}));
    alice.ok("OperatorService/ListStopped", json!({}));
    alice.ok("AccountService/ListCredentials", json!({"person": ann.id}));
    let deeds = alice.ok("AuditService/ListDeeds", json!({})).to_string();
    for look in ["approved contacts of all", "blocked by the spam throttle", &format!("credentials of {}", ann.id)] {
        assert!(deeds.contains(look), "{look}: {deeds}");
    }

    // His yes ends his own sessions, and he is told all the same that it is done.
    let asked =
        alice.ok("AccountService/AskAct", json!({"what": {"setOperator": {"person": otto.id, "operator": true}}}));
    let done = otto.ok("AccountService/ConfirmAct", json!({"id": asked["act"]["id"]}));
    assert_eq!(text(&done["act"]["state"]), "ACT_STATE_DONE");
}
