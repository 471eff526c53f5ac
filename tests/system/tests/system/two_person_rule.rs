//! The two-person rule: changes that a single operator cannot make, with their own token or with a SCIM token.

use serde_json::{Value, json};

use crate::{
    caller::{Caller, in_days, text},
    harness::{Cluster, eventually},
    people::{http, scim_token},
    policy::{activate_policy, provision_groups},
};

fn cluster() -> Cluster {
    Cluster::start(&["--nodes", "1", "--routers", "1", "--shards", "1", "--no-search"])
}

/// Returns the id of the only open approval request, which must be of the given kind.
#[track_caller]
fn open_approval(caller: &Caller, kind: &str) -> Value {
    let open = caller.ok("AccountService/ListActs", json!({"onlyOpen": true}));
    let [approval] = &open["acts"].as_array().expect("an approval request is open")[..] else {
        panic!("expected one open approval request: {open}")
    };
    assert!(approval["what"][kind].is_string(), "{approval}");
    json!({"id": approval["id"]})
}

// Promise two-person-rule: Without a second operator's approval, a SCIM token can neither let one user sign in as
// another nor lock out an operator.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn scim_needs_approval_to_change_sign_ins_or_lock_out_operators() {
    let cluster = cluster();
    provision_groups(&cluster, &[("Staff", &["ann", "ben", "otto"])]);
    let [alice, ann, ben] = ["alice", "ann", "ben"].map(|name| Caller::new(&cluster, name));
    let [olga, otto] = ["olga", "otto"].map(|name| Caller::operator(&cluster, name));
    let directory = scim_token(&cluster);
    let patch = |caller: &Caller, value: Value| {
        let operations = json!({"Operations": [{"op": "replace", "value": value}]});
        http(&cluster, "PATCH", &format!("/scim/v2/Users/{}", caller.id), &directory, &operations)
    };

    // A deactivation takes effect at once, and the new external id in the same request is ignored.
    let (status, off) = patch(&ben, json!({"externalId": "spare", "active": false}));
    assert_eq!((status, &off["active"], &off["externalId"]), (200, &json!(false), &json!("ben")), "{off}");
    assert_eq!(patch(&ben, json!({"active": true})).0, 200);
    assert_ne!(Caller::new(&cluster, "spare").id, ben.id);

    for _ in 0..2 {
        let (status, response) = patch(&ann, json!({"externalId": "ann-new"}));
        assert!(status == 503 && response.to_string().contains("hansard operator acts"), "{status} {response}");
    }
    let approval = open_approval(&alice, "changeSignIns");
    assert_eq!(alice.refusal("AccountService/ConfirmAct", approval.clone()), "OWN_ACT");
    olga.ok("AccountService/ConfirmAct", approval);
    assert_eq!(patch(&ann, json!({"externalId": "ann-new"})).0, 200);
    assert_eq!(Caller::new(&cluster, "ann-new").id, ann.id);
    let audit_events = alice.ok("AuditService/ListDeeds", json!({})).to_string();
    assert!(audit_events.contains(&format!("{} signs in as ann-new", ann.id)), "{audit_events}");

    assert_eq!(patch(&otto, json!({"active": false})).0, 503);
    assert_eq!(http(&cluster, "DELETE", &format!("/scim/v2/Users/{}", otto.id), &directory, &Value::Null).0, 503);
    let account = |caller: &Caller| caller.refusal("AccountService/GetAccount", json!({}));
    eventually("Otto is signed out", || account(&otto) == "TOKEN_REVOKED").await;
    let is_locked = || alice.ok("PersonService/GetPeople", json!({"ids": [otto.id]}))["people"][0]["inactive"] == true;
    assert!(!is_locked());
    olga.ok("AccountService/ConfirmAct", open_approval(&alice, "lockOut"));
    assert!(is_locked());
    assert_eq!(patch(&otto, json!({"active": false})).0, 200);
}

// Promise two-person-rule: A single operator sees only the last day of a user's sending activity. A user who approves a
// change to their own role receives the confirmation.
#[test]
fn operator_cannot_read_old_activity_or_decide_own_case() {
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

    activate_policy(&cluster, "[approval]\ndays = 30\n");
    let contact = json!({"person": alice.id, "other": ann.id});
    assert_ne!(alice.refusal("PolicyService/AllowContact", contact.clone()), "");
    olga.ok("PolicyService/AllowContact", contact);
    let outside = json!({"person": olga.id, "zone": "ZONE_OUTSIDE"});
    assert_eq!(
        alice.refusal("AccountService/SetPersonZone", outside),
        "IS_OPERATOR",
        "an external operator could not sign in at any internal router"
    );

    alice.ok("PolicyService/ListContacts", json!({"all": true}));
    alice.ok("OperatorService/ListStopped", json!({}));
    alice.ok("AccountService/ListCredentials", json!({"person": ann.id}));
    let audit_events = alice.ok("AuditService/ListDeeds", json!({})).to_string();
    for access in ["approved contacts of all", "blocked by the spam throttle", &format!("credentials of {}", ann.id)] {
        assert!(audit_events.contains(access), "{access}: {audit_events}");
    }

    // The approval ends Otto's own sessions, but he still receives the response.
    let requested =
        alice.ok("AccountService/AskAct", json!({"what": {"setOperator": {"person": otto.id, "operator": true}}}));
    let done = otto.ok("AccountService/ConfirmAct", json!({"id": requested["act"]["id"]}));
    assert_eq!(text(&done["act"]["state"]), "ACT_STATE_DONE");
}

// Promise two-person-rule: An import needs a second operator, who sees which file it is. Its locked accounts cannot be
// activated, are listed only for operators and records officers, and their names can be erased.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn import_needs_approval_and_its_accounts_stay_locked() {
    let cluster = cluster();
    let [alice, ann] = ["alice", "ann"].map(|name| Caller::new(&cluster, name));
    let (olga, sha256) = (Caller::operator(&cluster, "olga"), "ab".repeat(32));
    let manifest = json!({
        "source": "slack", "workspace": "T1", "fileName": "acme.zip", "sha256": sha256,
        "mappingSha256": "cd".repeat(32), "unmatchedUsers": "100", "messages": "5",
    });
    let number = text(&alice.ok("ImportService/RequestImport", json!({"manifest": manifest}))["import"]["number"]);
    let adding = |ids: std::ops::Range<u32>| {
        let users: Vec<_> = ids.map(|id| json!({"sourceId": format!("U{id}"), "name": format!("Zoe {id}")})).collect();
        json!({"importNumber": number, "users": users})
    };
    assert_eq!(alice.refusal("ImportService/ImportUsers", adding(0..1)), "IMPORT_NOT_APPROVED");
    let listed = ann.ok("AccountService/ListActs", json!({"onlyOpen": true}));
    let hidden = &listed["acts"][0]["importManifest"];
    assert!(hidden["source"] == "slack" && !hidden.to_string().contains("acme"), "{listed}");
    assert!(cluster.run("alice", 0, &["operator", "acts"]).contains(&sha256));
    assert_eq!(alice.refusal("AccountService/ConfirmAct", json!({"id": number})), "OWN_ACT");
    let approved = olga.ok("AccountService/ConfirmAct", json!({"id": number}));
    assert_eq!(approved["act"]["importManifest"]["fileName"], "acme.zip", "{approved}");

    assert_eq!(olga.refusal("ImportService/ImportUsers", adding(0..1)), "IMPORT_NOT_APPROVED");
    let created = alice.ok("ImportService/ImportUsers", adding(0..100));
    let zoe = text(&created["people"][7]);
    let name = || ann.ok("PersonService/GetPeople", json!({"ids": [zoe]}))["people"][0]["name"].to_string();
    assert_eq!(name(), "\"Zoe 7\"");
    for (method, request) in [("FindPeople", json!({"query": "zoe"})), ("ListPeople", json!({"pageSize": 1000}))] {
        let is_listed =
            |caller: &Caller| caller.ok(&format!("PersonService/{method}"), request.clone()).to_string().contains(&zoe);
        assert_eq!((is_listed(&alice), is_listed(&ann)), (true, false), "{method}");
    }
    let activate = json!({"person": zoe, "active": true});
    assert_eq!(alice.refusal("AccountService/SetPersonActive", activate), "IMPORTED_ACCOUNT");

    cluster.run("alice", 0, &["audit", "forget", &zoe, "--ground", "GDPR 17"]);
    assert_eq!(alice.ok("ImportService/ImportUsers", adding(0..100)), created);
    assert!(!name().contains("Zoe"), "the name stays erased");

    let counts = json!([{"name": "messages", "count": "5"}]);
    let ended = alice.ok("ImportService/EndImport", json!({"importNumber": number, "imported": counts}));
    assert_eq!(ended["import"]["state"], "IMPORT_STATE_FINISHED", "{ended}");
    assert_eq!(alice.refusal("ImportService/ImportUsers", adding(0..1)), "IMPORT_ENDED");
    let audit_events = alice.ok("AuditService/ListDeeds", json!({})).to_string();
    for part in [format!("import {number}: slack export"), sha256, "imported: messages 5".to_owned()] {
        assert!(audit_events.contains(&part), "{part}: {audit_events}");
    }
}
