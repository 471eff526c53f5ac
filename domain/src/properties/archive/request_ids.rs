//! Programs that repeat a request after archiving has deleted old request ids.

use super::SEND;
use super::fixture::{DAY_US, Replica};
use crate::model::hook::{HookKind, HookSecret, NewHook};
use crate::properties::golden::golden;
use crate::read::expiring_requests::EXPIRED_KEY;
use crate::read::replay::{self, Plan, Survivor};
use crate::testkit::{ANN, BOB, ROOM, SHARD, named};
use crate::{Action, Command, Content, Outcome, Role, Rows, Table, Visibility, fuzzing};

/// Returns a room of Ann and Bob, with her question at seq 3.
fn with_question() -> Replica {
    let mut replica = Replica::new();
    let create = Action::CreateRoom { room: ROOM, visibility: Visibility::Private, peer: None };
    assert_eq!(replica.run(ANN, create, &named("room")), Ok(1));
    let invite = Action::Invite { room: ROOM, person: BOB, role: Role::Member };
    assert_eq!(replica.run(ANN, invite, &Content::default()), Ok(2));
    assert_eq!(replica.run(ANN, SEND, &Content::text("ping")), Ok(3));
    replica
}

fn automatic() -> Content {
    Content { automatic: Some(String::new()), ..Content::text("pong") }
}

/// Sends two messages as Bob, and returns the first. The second has his highest id, which always stays.
fn send_twice(replica: &mut Replica, content: &Content) -> Command {
    let [first, second] = [(); 2].map(|()| replica.command(BOB, SEND, content));
    for command in [first.clone(), second] {
        assert!(matches!(replica.apply(vec![command]).outcomes[0], Outcome::Committed { .. }));
    }
    first
}

fn archive_after_91_days(replica: &mut Replica) {
    assert!(replica.run(ANN, SEND, &Content::text("newest")).is_ok());
    replica.fill();
    replica.delay_us = 91 * DAY_US;
    replica.archive_all();
}

fn is_remembered(replica: &mut Replica, command: &Command) -> bool {
    archive_after_91_days(replica);
    matches!(replica.apply_recalling(command), Outcome::Committed { repeated: true, .. })
}

// Promise retries-are-safe.
#[test]
fn reply_of_a_bot_keeps_its_id_until_the_bot_has_read_it() {
    for (mark, is_kept) in [(0, true), (2, true), (3, true), (4, false)] {
        let mut replica = with_question();
        let reply = send_twice(&mut replica, &automatic());
        assert_eq!(replica.run(BOB, Action::MarkRead { room: ROOM, seq: mark }, &Content::default()), Ok(mark));
        assert_eq!(is_remembered(&mut replica, &reply), is_kept, "with the read mark at {mark}");
    }
}

// Promise retries-are-safe.
#[test]
fn only_answers_of_outgoing_webhooks_keep_their_ids() {
    let outgoing = (HookKind::Command, HookSecret::Signing([7; 32]), "deploy", "https://ci.example.com/run");
    for (kind, secret, command, url) in [outgoing, (HookKind::Incoming, HookSecret::Hash([7; 32]), "", "")] {
        let mut replica = with_question();
        let content = NewHook { kind, command: command.into(), url: url.into() }.content();
        let add = Action::AddHook { room: ROOM, person: BOB, secret, allow_mentions: false };
        assert_eq!(replica.run(ANN, add, &content), Ok(4));
        let message = send_twice(&mut replica, &automatic());
        assert_eq!(is_remembered(&mut replica, &message), kind.is_outbound(), "{kind:?}");
    }
}

// Promise retries-are-safe.
#[test]
fn recovered_message_keeps_its_id() {
    let mut replica = with_question();
    let recovered = send_twice(&mut replica, &Content { recovered: Some("5".into()), ..Content::text("lost") });
    assert!(is_remembered(&mut replica, &recovered));
}

// Promise retries-are-safe.
#[test]
fn recovery_skips_a_message_whose_id_may_have_expired() {
    let (mut lost, mut survivor) = (with_question(), with_question());
    let kept = survivor.shard.record_size();
    // Bob's device has resent both messages with the same ids.
    for replica in [&mut lost, &mut survivor] {
        send_twice(replica, &Content::text("resent"));
    }
    assert!(lost.run(ANN, Action::RedactMessage { room: ROOM, target: 3 }, &Content::default()).is_ok());
    // Ann's next request must have another id than her lost deletion.
    survivor.command(ANN, SEND, &Content::default());
    let Ok((entries, _)) = replay::lost(&lost.rows, SHARD, kept);
    let plan = |survivor: &Replica, at: usize| {
        Survivor { rows: &survivor.merged(), kept, failovers: 0 }.plan(&entries[at]).expect("every page is available")
    };
    assert_eq!(plan(&survivor, 0), Plan::Present);
    archive_after_91_days(&mut survivor);
    assert!(matches!(plan(&survivor, 0), Plan::Skip(_)), "{:?}", plan(&survivor, 0));
    survivor.pages().into_iter().for_each(|page| survivor.recall(page.id));
    assert!(matches!(plan(&survivor, 0), Plan::Skip(_)), "turning archiving off does not bring the ids back");
    assert_eq!(plan(&survivor, 1), Plan::Present);
    assert!(matches!(plan(&survivor, 2), Plan::Propose(_, Action::RedactMessage { .. }, _)));
}

// Promise rolling-upgrades.
#[test]
fn time_of_expired_ids_matches_golden_file() {
    let mut replica = with_question();
    archive_after_91_days(&mut replica);
    let Ok(row) = replica.rows.get(Table::Keeping, &EXPIRED_KEY);
    let row = row.expect("ids have expired");
    assert_eq!(fuzzing::row(Table::Keeping, &EXPIRED_KEY, &row), Ok(row.to_vec()));
    golden("level5_expired_requests.hex", &[("Keeping".into(), row.to_vec())]);
}
