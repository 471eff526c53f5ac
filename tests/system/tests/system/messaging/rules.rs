//! The policy also applies to names, group DMs, shared history and scheduled messages.

use std::time::Duration;

use serde_json::json;

use super::{User, picture};
use crate::caller::text;
use crate::harness::{Cluster, eventually};
use crate::policy::{BARRIER_POLICY, activate_policy, provision_groups};

const SMALL: &[&str] = &["--nodes", "1", "--routers", "1", "--shards", "1", "--no-search"];

const WORDS: &str = r#"
[[content]]
name = "Projects"
words = ["falcon"]
answer = "refuse"

[[content]]
name = "Customers"
words = ["acme"]
answer = "ask"
"#;

/// Activates a policy with the information barrier and the content rules, and waits until it is enforced.
async fn enforce(cluster: &Cluster) {
    activate_policy(cluster, &format!("{BARRIER_POLICY}{WORDS}"));
    let probe = User::new(cluster, "probe");
    probe.room("probe", &[]);
    eventually("the policy is enforced", || !probe.try_run("send probe falcon").status.success()).await;
}

// Promise barriers-hold.
// Promise content-is-screened-first.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn group_dms_names_and_shared_history_cannot_bypass_the_policy() {
    let cluster = Cluster::start(SMALL);
    provision_groups(&cluster, &[("Research", &["rita"]), ("Sales", &["sam"])]);
    let [ann, ben, rita, sam] = ["ann", "ben", "rita", "sam"].map(|name| User::new(&cluster, name));
    let room = ann.room("lab", &[&rita]);
    rita.run("send lab findings");
    rita.run("room leave lab");
    enforce(&cluster).await;

    let opened = ann.try_run("dm ben rita sam");
    assert!(String::from_utf8_lossy(&opened.stderr).contains("KEPT_APART"), "{opened:?}");
    assert_eq!(rita.json("room list").len() + sam.json("room list").len(), 1);
    ann.run("dm ben rita");
    ben.refused("room invite ann,rita sam", "KEPT_APART");

    ann.run("room share-history lab");
    ann.run("room invite lab ben");
    ann.run("room invite lab sam");
    assert_eq!([&ben, &sam].map(|who| who.api.history_contains(&room, "findings")), [true, false]);

    for line in ["room rename lab falcon", "send lab falcon --at 1h", "group create falcon ben"] {
        ann.refused(line, "CONTENT_REFUSED");
    }
    ann.refused("room rename lab acme", "CONFIRM");
    ann.run("room rename lab acme --confirmed");
    ann.run("send acme 'call acme' --at 1s --confirmed");
    eventually("the confirmed message is sent", || ben.api.history_contains(&room, "call acme")).await;

    rita.run("group create chemists rita");
    rita.run(&format!("emoji add flask '{}'", picture()));
    rita.run(&format!("avatar set '{}'", picture()));
    for line in ["directory", "group list", "emoji list"] {
        ann.sees(line, &["rita"], &[]);
        sam.sees(line, &[], &["rita", "chemists", "flask"]);
    }
    sam.refused(&format!("avatar get {} '{}'", rita.api.id, cluster.data().join("face").display()), "no image found");
    rita.refused(&format!("group add chemists {}", sam.api.id), "PERSON_UNKNOWN");

    // A company group's name cannot be reused, and a new company group overrides a custom group of the same name.
    ann.refused("group create research ben", "NAME_TAKEN");
    provision_groups(&cluster, &[("Chemists", &[])]);
    ann.sees("group list", &["name conflict"], &[]);
    ann.refused("send acme hello --mention-group chemists", "use the group's id");
}

// Promise sent-when-due: A scheduled message is checked against the rules in force when it is due.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn scheduled_message_is_not_sent_if_forbidden_when_due() {
    let in_time = check_forbidden_scheduled_messages(Duration::from_secs(4)).await
        || check_forbidden_scheduled_messages(Duration::from_secs(40)).await;
    assert!(in_time, "the rules could not be changed before the messages were due");
}

/// Schedules messages `lead` ahead, forbids each in a different way, and checks that none is sent. Returns false if a
/// busy machine needed longer than `lead` for the setup.
async fn check_forbidden_scheduled_messages(lead: Duration) -> bool {
    let cluster = Cluster::start(SMALL);
    provision_groups(&cluster, &[("Research", &["rita"]), ("Sales", &["sam"])]);
    let [alice, ann, ben, cid, dan, rita, sam] =
        ["alice", "ann", "ben", "cid", "dan", "rita", "sam"].map(|name| User::new(&cluster, name));
    let (room, archived, dm) = (ann.room("ops", &[&ben, &cid, &dan]), ann.room("old", &[]), rita.run("dm sam"));
    let due = chrono::Utc::now() + lead;
    let schedule = |who: &User, room: &str, words: &str| {
        let request = json!({"room": room, "text": format!("late {words}"), "sendAt": due.to_rfc3339()});
        text(&who.api.ok("MessageService/ScheduleMessage", request)["commit"]["seq"])
    };
    let [banned, cancelled, erased] = ["falcon", "cancelled", "erased"].map(|words| schedule(&ann, &room, words));
    for (who, room) in [(&ben, &room), (&cid, &room), (&dan, &room), (&ann, &archived), (&rita, &dm)] {
        schedule(who, room, "news");
    }
    ann.try_run(&format!("scheduled cancel ops {cancelled}"));
    alice.run(&format!("audit erase {room} {erased} --ground asked"));
    ann.run("room remove ops ben");
    alice.run("people lock cid");
    alice.run("token revoke --person dan");
    ann.run("room archive old");
    enforce(&cluster).await;
    if chrono::Utc::now() >= due {
        return false;
    }
    schedule(&ann, &room, "and harmless");

    eventually("the messages are due", || ann.api.history_contains(&room, "harmless")).await;
    eventually("the other messages are refused", || {
        [&ann, &rita].iter().flat_map(|who| who.json("scheduled")).all(|message| message["refusal"] != "")
    })
    .await;
    for (who, room) in [(&ann, &room), (&ann, &archived), (&sam, &dm)] {
        who.sees(&format!("history {room}"), &[], &["news", "late falcon", "late cancelled", "late erased"]);
    }
    ann.sees("scheduled", &["late falcon", "CONTENT_REFUSED", "ROOM_ARCHIVED"], &["late erased", "late cancelled"]);
    rita.sees("scheduled", &["KEPT_APART"], &[]);
    ann.run(&format!("scheduled cancel ops {banned}"));
    ann.sees("scheduled", &[], &["falcon"]);
    true
}
