//! Read confirmations.

use super::new_users;
use crate::harness::{eventually, request_id};

// Promise confirmations-are-provable.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn only_readers_who_have_not_confirmed_are_reminded() {
    let [ann, ben, cid, dan] = new_users(["ann", "ben", "cid", "dan"]);
    let room = ann.room("all", &[&ben, &cid]);
    let seq = ann.seq("send all 'wear a helmet'");
    let confirm = format!("confirm all {seq}");
    ben.refused(&confirm, "NOT_ASKED");
    ben.refused(&format!("confirmations ask all {seq} --until 3d"), "NOT_ALLOWED");
    ann.refused(&format!("confirmations ask all {seq} --until 400d"), "due");
    ann.run(&format!("confirmations ask all {seq} --until 3d"));
    ann.refused(&format!("edit all {seq} 'wear a hat'"), "TEXT_FIXED");
    ann.run(&format!("room invite all {dan}"));
    dan.refused(&confirm, "TARGET_UNKNOWN");
    ben.sees("confirmations", &["wear a helmet"], &["overdue"]);

    let repeated = format!("{confirm} --request-id {}", request_id());
    assert_eq!(ben.seq(&repeated), ben.seq(&repeated));
    ben.refused(&confirm, "HAS_ACKNOWLEDGED");
    ben.refused(&format!("confirmations who all {seq}"), "NOT_ALLOWED");
    ann.sees(&format!("confirmations who all {seq} --missing"), &[&cid.name], &[&ann.name, &ben.name, &dan.name]);
    assert_eq!(cid.json("confirmations list all")[0]["acknowledgements"], "1");

    ann.run(&format!("confirmations ask all {seq} --until 2s"));
    eventually("the reminder is recorded", || ann.api.history_contains(&room, "acknowledgement_reminded")).await;
    cid.sees("saved", &["wear a helmet", ", due"], &[]);
    for other in [&ann, &ben, &dan] {
        assert!(other.json("saved").is_empty() && other.json("confirmations").is_empty(), "{other}");
    }
    eventually("the confirmation is overdue", || cid.run("confirmations").contains("overdue")).await;
    cid.run(&confirm);
    ann.sees(&format!("confirmations who all {seq}"), &[&ben.name, &cid.name], &["not yet"]);

    let slip = ann.seq("send all 'wrong room'");
    ann.run(&format!("confirmations ask all {slip} --until 3d"));
    ann.run(&format!("confirmations remind all {slip}"));
    eventually("people are reminded ahead of time", || cid.run("saved").contains("wrong room")).await;
    ann.refused(&format!("confirmations remind all {slip}"), "REMINDED_LATELY");
    ann.run(&format!("redact all {slip}"));
    assert!(cid.json("confirmations").is_empty());
}
