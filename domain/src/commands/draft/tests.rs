use crate::base::ids::PersonId;
use crate::limits::{MAX_DRAFTS, MAX_DRAFTS_A_DAY};
use crate::meta::compliance::audit::ResolvedExtent;
use crate::meta::compliance::policy::{Policy, PolicySpec};
use crate::model::content::seqs_text;
use crate::model::room::Notify;
use crate::properties::golden::{DRAFT_REFUSALS, golden, refusal_lines, rows_of};
use crate::read::drafts::drafts;
use crate::read::notifications::notifications;
use crate::read::retention::{self, Erasable, MinRetentionState};
use crate::read::{audit, feed, unread};
use crate::testkit::{ANN, BOB, CID, ROOM, World, command};
use crate::{Action, Batch, Command, Content, Gap, GapReason, Outcome, Refusal, RequestId, Role, Table};

fn save(world: &mut World, author: PersonId, (target, replaces): (u64, u64), text: &str) -> Result<u64, Refusal> {
    world.run_at(4, author, Action::SaveDraft { room: ROOM, target, replaces }, &Content::text(text))
}

fn clear(world: &mut World, author: PersonId, (thread, replaces): (u64, u64)) -> Result<u64, Refusal> {
    world.run_at(4, author, Action::ClearDraft { room: ROOM, thread, replaces }, &Content::default())
}

fn texts(world: &World, author: PersonId) -> Vec<String> {
    drafts(&world.rows, author, None, 99).unwrap().items.into_iter().map(|draft| draft.text).collect()
}

fn erasable(world: &World, holds: &[ResolvedExtent], seq: u64) -> Erasable {
    retention::erasable(&world.rows, ROOM, holds, |_, _| MinRetentionState::Ended, &[seq]).unwrap()
}

fn extent(person: PersonId, until_us: i64) -> ResolvedExtent {
    ResolvedExtent { people: Some(vec![person]), until_us, ..ResolvedExtent::default() }
}

// Promise members-only.
#[test]
fn draft_is_visible_only_to_its_author_and_their_auditors() {
    let mut world = World::with_bob(Role::Member);
    assert_eq!(save(&mut world, ANN, (0, 0), "I resign"), Ok(3));
    assert_eq!((texts(&world, ANN), texts(&world, BOB)), (vec!["I resign".to_owned()], vec![]));
    assert_eq!(world.page(BOB, 2).unwrap().gaps, [Gap { from: 3, to: 3, reason: GapReason::Withheld }]);
    assert_eq!(unread(&world.rows, BOB, &[ROOM]).unwrap()[0].messages, 0);
    for entry in [&world.events[2].entry, &feed(&world.rows, ROOM, 2, 9, 999).unwrap()[0]] {
        assert_eq!((entry.seq, entry.actor, entry.content.len()), (3, PersonId::SYSTEM, 0));
    }
    assert_eq!(audit::written(&world.rows, ROOM, &[extent(BOB, i64::MAX)], &[3]).unwrap(), []);
    let (entry, _) = audit::written(&world.rows, ROOM, &[extent(ANN, i64::MAX)], &[3]).unwrap().remove(0);
    assert_eq!((entry.kind.name(), Content::text_in(&entry.content)), ("draft", Some("I resign")));
}

#[test]
fn device_cannot_replace_or_clear_a_version_that_it_has_not_seen() {
    let mut world = World::with_bob(Role::Member);
    assert_eq!(save(&mut world, ANN, (0, 0), "laptop"), Ok(3));
    assert_eq!(save(&mut world, ANN, (0, 0), "phone"), Err(Refusal::DraftChanged));
    assert_eq!(save(&mut world, ANN, (0, 3), "phone"), Ok(4));
    assert_eq!(clear(&mut world, ANN, (0, 3)), Err(Refusal::DraftChanged));
    assert_eq!(clear(&mut world, BOB, (0, 4)), Ok(4));
    assert_eq!(texts(&world, ANN), ["phone"]);
    assert_eq!(clear(&mut world, ANN, (0, 4)), Ok(4));
    assert_eq!(save(&mut world, ANN, (0, 4), "late"), Err(Refusal::DraftChanged));
    assert!(!world.rows.iter().any(|(table, _, _)| table == Table::Drafts));
}

// Promise retries-are-safe.
#[test]
fn retries_get_their_first_outcome_and_change_nothing() {
    let mut world = World::with_bob(Role::Member);
    let at_4 = |number, action, content: &Content| Command { level: 4, ..command(number, ANN, action, content) };
    let commands = vec![
        at_4(80, Action::SaveDraft { room: ROOM, target: 0, replaces: 0 }, &Content::text("sent")),
        at_4(81, Action::ClearDraft { room: ROOM, thread: 0, replaces: 3 }, &Content::default()),
    ];
    world.apply(commands.clone());
    assert_eq!(save(&mut world, ANN, (0, 0), "next"), Ok(4));
    for outcome in world.apply(commands) {
        assert!(matches!(outcome, Outcome::Committed { seq: 3, repeated: true, .. }), "{outcome:?}");
    }
    assert_eq!(texts(&world, ANN), ["next"]);
}

#[test]
fn saving_needs_level_4_membership_and_the_start_of_a_thread() {
    let mut world = World::with_bob(Role::Member);
    let action = Action::SaveDraft { room: ROOM, target: 0, replaces: 0 };
    assert_eq!(world.run_at(3, ANN, action, &Content::text("x")), Err(Refusal::LevelTooLow));
    assert_eq!(save(&mut world, CID, (0, 0), "x"), Err(Refusal::RoomUnknown));
    assert_eq!(world.say(ANN, "lunch?"), Ok(3));
    assert_eq!(world.run_at(4, ANN, Action::Reply { room: ROOM, target: 3 }, &Content::text("at 12")), Ok(4));
    for thread in [2, 4, 99] {
        assert_eq!(save(&mut world, BOB, (thread, 0), "x"), Err(Refusal::TargetUnknown));
    }
    assert_eq!(save(&mut world, BOB, (3, 0), "yes"), Ok(5));
    assert_eq!(world.act(BOB, Action::Leave { room: ROOM }), Ok(6));
    assert_eq!(save(&mut world, BOB, (3, 5), "no"), Err(Refusal::RoomUnknown));
    assert_eq!((clear(&mut world, BOB, (3, 5)), texts(&world, BOB)), (Ok(5), vec![]));
}

#[test]
fn drafts_do_not_hide_the_notification_of_an_earlier_message() {
    let mut world = World::with_bob(Role::Member);
    let notify = Action::SetNotify { room: ROOM, notify: Some(Notify::All) };
    world.run_at(4, BOB, notify, &Content::default()).unwrap();
    assert_eq!(world.say(ANN, "urgent"), Ok(3));
    let last = (0..300).fold(0, |last, _| save(&mut world, ANN, (0, last), "x").unwrap());
    let listed = notifications(&world.rows, BOB, None, 9).unwrap().items;
    assert_eq!((last, listed.iter().map(|(_, entry)| entry.seq).collect::<Vec<_>>()), (303, vec![3]));
}

// Promise resources-are-bounded.
#[test]
fn drafts_per_room_and_saves_per_day_are_limited() {
    let mut world = World::with_bob(Role::Member);
    for _ in 0..MAX_DRAFTS {
        let thread = world.say(ANN, "question").unwrap();
        save(&mut world, BOB, (thread, 0), "answer").unwrap();
    }
    assert_eq!(save(&mut world, BOB, (0, 0), "x"), Err(Refusal::TooManyDrafts));
    let last = (0..MAX_DRAFTS_A_DAY).fold(0, |last, _| save(&mut world, ANN, (0, last), "x").unwrap());
    assert_eq!(save(&mut world, ANN, (0, last), "x"), Err(Refusal::TooManyDrafts));
    world.pass_hours(24);
    assert_eq!(save(&mut world, ANN, (0, last), "x"), Ok(last + 1));
}

// Promise erased-is-gone.
#[test]
fn message_is_erased_with_its_drafts_and_no_others() {
    let mut world = World::with_bob(Role::Member);
    assert_eq!(save(&mut world, ANN, (0, 0), "earlier"), Ok(3));
    assert_eq!(world.say(ANN, "earlier"), Ok(4));
    assert_eq!(save(&mut world, ANN, (0, 3), "my sec"), Ok(5));
    assert_eq!(save(&mut world, BOB, (0, 0), "Bob's"), Ok(6));
    assert_eq!(save(&mut world, ANN, (4, 0), "in a thread"), Ok(7));
    assert_eq!(save(&mut world, ANN, (0, 5), "my secre"), Ok(8));
    assert_eq!(world.say(ANN, "my secret"), Ok(9));
    assert_eq!(save(&mut world, ANN, (0, 8), "unrelated"), Ok(10));
    assert_eq!(save(&mut world, ANN, (0, 10), "my secr "), Ok(11));
    let found = erasable(&world, &[], 9);
    assert_eq!((&found.seqs[..], &found.drafts[..], found.gone), (&[9][..], &[5, 8, 11][..], 1));

    // The hold ends before the message was sent.
    let held = erasable(&world, &[extent(ANN, world.events[7].entry.time_us)], 9);
    assert_eq!((held.held, held.seqs, held.drafts), (vec![9], vec![], vec![]));

    for seqs in [found.drafts, found.seqs] {
        let gone = Content { gone: Some(seqs_text(&seqs)), reason: Some("GDPR 17".into()), ..Content::default() };
        world.run_at(4, CID, Action::Erase { room: ROOM, holds: 0, changed: u64::MAX }, &gone).unwrap();
    }
    assert!(!world.rows.iter().any(|(_, _, row)| row.windows(6).any(|at| at == b"my sec")));
    assert_eq!(texts(&world, ANN), ["in a thread"]);
    assert!(erasable(&world, &[], 9).drafts.is_empty());
    world.reload();
}

// Promise erased-is-gone.
#[test]
fn scheduled_message_is_erased_with_the_drafts_before_it_was_scheduled() {
    let mut world = World::with_bob(Role::Member);
    assert_eq!(save(&mut world, ANN, (0, 0), "good m"), Ok(3));
    let text = Content::text("good morning");
    let scheduled = Content { due: Some("9".into()), ..text.clone() };
    assert_eq!(world.run_at(4, ANN, Action::Schedule { room: ROOM, target: 0 }, &scheduled), Ok(4));
    assert_eq!(save(&mut world, ANN, (0, 3), "lun"), Ok(5));
    let due = command(90, ANN, Action::SendMessage { room: ROOM }, &text);
    world.apply(vec![Command { request: RequestId::of_scheduled(4), ..due }]);
    assert_eq!(world.say(ANN, "lunch?"), Ok(7));
    assert_eq!([4, 6, 7].map(|seq| erasable(&world, &[], seq).drafts), [[3], [3], [5]]);
}

// Promise erased-is-gone.
#[test]
fn erasure_of_a_user_and_retention_cover_every_version() {
    let mut world = World::with_bob(Role::Member);
    assert_eq!((save(&mut world, BOB, (0, 0), "one"), save(&mut world, BOB, (0, 3), "two")), (Ok(3), Ok(4)));
    let (ended, request) = (|_, _| MinRetentionState::Ended, RequestId::from_bytes([1; 16]));
    assert_eq!(retention::erasable_by_author(&world.rows, ROOM, &[], ended, (BOB, 0), request).unwrap().seqs, [3, 4]);
    let now_us = world.pass_hours(1);
    assert_eq!(retention::due(&world.rows, ROOM, &[], (0, u64::MAX), now_us, 1, |_, _| 1).unwrap().seqs, [3, 4]);
}

// Promise rolling-upgrades.
#[test]
fn draft_commands_and_rows_match_golden_file() {
    let (mut world, mut lines) = (World::with_bob(Role::Member), Vec::new());
    assert_eq!(world.say(ANN, "lunch?"), Ok(3));
    let steps = [
        (Action::SaveDraft { room: ROOM, target: 0, replaces: 0 }, Content::text("one")),
        (Action::SaveDraft { room: ROOM, target: 3, replaces: 0 }, Content::text("two")),
        (Action::ClearDraft { room: ROOM, thread: 0, replaces: 4 }, Content::default()),
    ];
    for (number, (action, content)) in (80..).zip(steps) {
        let commands = vec![Command { level: 4, ..command(number, BOB, action, &content) }];
        lines.push((action.number().to_string(), Batch { commands: commands.clone() }.encode().to_vec()));
        assert!(matches!(world.apply(commands)[0], Outcome::Committed { .. }), "{action:?}");
    }
    lines.extend(rows_of(&world.rows));
    let policy = Policy::new(PolicySpec { forbids_drafts: true, ..PolicySpec::default() }).unwrap();
    assert_eq!((Policy::decode(&policy.encode()).as_ref(), policy.min_level()), (Ok(&policy), 4));
    lines.push(("policy".to_owned(), policy.encode()));
    lines.extend(refusal_lines(|number| DRAFT_REFUSALS.contains(&number)));
    golden("level4_drafts.hex", &lines);
}
