//! Tests of retention, holds and scopes in rooms with imported history.

use super::*;
use crate::base::ids::RequestId;
use crate::level::IMPORTS;
use crate::model::content::seqs_text;
use crate::model::import::Claim;
use crate::model::room::Visibility;
use crate::proposal::command::{Action, Command};
use crate::proposal::outcome::Outcome;
use crate::read::retention::{self, Due, MinRetentionState};
use crate::rules::rule_id::RuleId;
use crate::testkit::{ANN, BOB, CID, ROOM, World, command, named};

const DAY_US: i64 = 86_400_000_000;
/// The time at which the tests' entries are recorded, give or take a second.
const NOW_US: i64 = 1_700_000_000_000_000;

const fn days_ago(days: i64) -> i64 {
    NOW_US - days * DAY_US
}

/// A room of Ann's that the operator Cid has imported. Bob is only an author.
struct Imported {
    world: World,
    /// The number of the latest item. It stays clear of the numbers of the world's own commands.
    items: u64,
}

impl Imported {
    fn new() -> Self {
        let mut room = Self { world: World::empty(), items: 1_000 };
        let create =
            Action::ImportRoom { room: ROOM, visibility: Visibility::Private, peer: None, role: Some(Role::Owner) };
        room.add(ANN, create, named("room"), None, None);
        room.add(CID, Action::BeginImport { room: ROOM }, Content::default(), None, None);
        room
    }

    fn add(&mut self, actor: PersonId, action: Action, base: Content, at: Option<i64>, edited_us: Option<i64>) -> u64 {
        self.items += 1;
        let claim = Claim { source: "slack".into(), import: 1, edited_us, ..Claim::default() };
        let content = action.imported_content(base, &claim, at);
        let is_witnessed = matches!(action, Action::BeginImport { .. });
        let rule = if is_witnessed { RuleId::OperatorsOperate } else { RuleId::OperatorsImport }.number();
        let command = Command { level: IMPORTS, rule, ..command(self.items, actor, action, &content) };
        match self.world.apply(vec![command])[0] {
            Outcome::Committed { seq, .. } => seq,
            Outcome::Refused(refusal) => panic!("{action:?}: {refusal}"),
        }
    }

    fn message(&mut self, author: PersonId, age_days: i64) -> u64 {
        let action = Action::ImportMessage { room: ROOM, parent: None };
        self.add(author, action, Content::text("old"), Some(days_ago(age_days)), None)
    }

    fn reaction(&mut self, author: PersonId, message: u64, age_days: i64) -> u64 {
        let item = self.row(message).request;
        let content = Content { reaction: Some("yes".into()), ..Content::default() };
        self.add(author, Action::ImportReaction { room: ROOM, item }, content, Some(days_ago(age_days)), None)
    }

    fn live(&mut self) -> u64 {
        self.world.run_at(IMPORTS, ANN, Action::SendMessage { room: ROOM }, &Content::text("new")).expect("sent")
    }

    fn row(&self, seq: u64) -> EventRow {
        let Ok(row) = events::event(&self.world.rows, ROOM, seq);
        row.expect("an entry")
    }

    /// Returns what is due under a retention period of 100 days.
    fn due(&self, holds: &[ResolvedExtent]) -> Due {
        let Ok(due) =
            retention::due(&self.world.rows, ROOM, holds, (0, u64::MAX), NOW_US, 100 * DAY_US, |_, _| 100 * DAY_US);
        due
    }

    /// Returns the head and the seqs of the messages and reactions that an auditor gets.
    fn read(&self, scope: ResolvedExtent, at_us: i64, limit: usize) -> (u64, Vec<u64>) {
        let request = ConversationRequest { after: 0, before: u64::MAX, limit, at_us, as_written: false };
        let Ok(page) = conversation(&self.world.rows, ROOM, &[scope], &request);
        let page = page.expect("a page");
        let written = page.entries.iter().filter(|(entry, _)| matches!(entry.kind, Kind::Message | Kind::Reaction));
        (page.head, written.map(|(entry, _)| entry.seq).collect())
    }
}

fn between(older_days: i64, newer_days: i64) -> ResolvedExtent {
    ResolvedExtent { from_us: days_ago(older_days), until_us: days_ago(newer_days), ..ResolvedExtent::default() }
}

fn about(person: PersonId) -> ResolvedExtent {
    ResolvedExtent { people: Some(vec![person]), until_us: i64::MAX, ..ResolvedExtent::default() }
}

#[test]
fn imported_entries_expire_by_original_time_behind_younger_ones() {
    let mut room = Imported::new();
    let (old, young) = (room.message(ANN, 300), room.message(ANN, 40));
    let (old_reaction, _) = (room.reaction(BOB, old, 200), room.reaction(ANN, old, 10));
    room.live();
    let late = room.message(BOB, 500);
    room.live();
    let due = room.due(&[]);
    assert_eq!(due.seqs, [old, old_reaction, late]);
    assert_eq!((due.done, due.next, due.next_us), (young - 1, None, days_ago(40 - 100)));
}

#[test]
fn expired_entries_keep_their_mark_and_do_not_hold_up_later_scans() {
    let mut room = Imported::new();
    let seqs = [room.message(ANN, 300), room.message(ANN, 200)];
    let gone = Content { gone: Some(seqs_text(&seqs)), ..Content::default() };
    let expire = Action::Expire { room: ROOM, holds: 0, changed: 0 };
    assert!(room.world.run_at(IMPORTS, PersonId::SYSTEM, expire, &gone).is_ok());
    let row = room.row(seqs[0]);
    assert!(row.is_imported() && row.original_time_us() == row.time_us);
    let due = room.due(&[]);
    assert_eq!((due.seqs, due.done), (vec![], seqs[1]));
}

#[test]
fn imported_message_is_kept_and_held_by_the_time_of_its_last_edit_too() {
    let mut room = Imported::new();
    let action = Action::ImportMessage { room: ROOM, parent: None };
    let mut edited = |days| room.add(ANN, action, Content::text("old"), Some(days_ago(300)), Some(days_ago(days)));
    let (long_ago, _) = (edited(200), edited(50));
    assert_eq!(room.due(&[]).seqs, [long_ago]);
    assert!(room.due(&[between(210, 190)]).seqs.is_empty());
}

// Promise holds-preserve.
#[test]
fn holds_and_minimum_retention_use_the_original_time_and_cover_former_authors() {
    let mut room = Imported::new();
    let (first, bobs, last) = (room.message(ANN, 400), room.message(BOB, 300), room.message(ANN, 200));
    assert_eq!(room.due(&[between(350, 250)]).seqs, [first, last]);
    assert_eq!(room.due(&[between(1, -1)]).seqs, [first, bobs, last], "the time of the import does not count");
    assert_eq!(room.due(&[about(BOB)]).seqs, [first, last]);
    let minimum = |_, time_us: i64| match time_us > days_ago(250) {
        true => MinRetentionState::Locked,
        false => MinRetentionState::Ended,
    };
    let Ok(found) = retention::erasable(&room.world.rows, ROOM, &[about(BOB)], minimum, &[first, bobs, last]);
    assert_eq!((found.seqs, found.held, found.locked), (vec![first], vec![bobs], vec![last]));
    let request = RequestId::from_bytes([9; 16]);
    let Ok(found) = retention::erasable_by_author(&room.world.rows, ROOM, &[], minimum, (BOB, 0), request);
    assert_eq!(found.seqs, [bobs]);
}

// Promise audits-are-scoped.
#[test]
fn scope_with_dates_finds_imported_messages_in_any_order() {
    let mut room = Imported::new();
    let (oldest, first, _) = (room.message(ANN, 400), room.message(ANN, 300), room.message(ANN, 200));
    room.live();
    let (second, _) = (room.message(ANN, 290), room.message(ANN, 100));
    assert_eq!(room.read(between(350, 250), i64::MAX, 100), (second, vec![first, second]));
    assert_eq!(room.read(between(350, 250), i64::MAX, 3).1, [first, second], "other claims do not fill the page");
    assert_eq!(room.read(about(ANN), days_ago(295), 100), (first, vec![oldest, first]));
    let listed = |scope| {
        let Ok((found, _)) = rooms(&room.world.rows, &[scope], None, 10);
        found.len()
    };
    assert_eq!([between(350, 250), between(280, 250), between(900, 500)].map(listed), [1, 0, 0]);
}

// Promise audits-are-scoped.
#[test]
fn scope_on_a_former_author_covers_their_span_but_no_live_message() {
    let mut room = Imported::new();
    let before = room.message(ANN, 400);
    let (first, answer) = (room.message(BOB, 300), room.message(ANN, 200));
    room.live();
    let (reaction, _) = (room.reaction(BOB, before, 100), room.message(ANN, 50));
    assert_eq!(room.read(about(BOB), i64::MAX, 100), (reaction, vec![first, answer, reaction]));
    assert_eq!(covers_room(&room.world.rows, ROOM, &[about(CID)]), Ok(false), "the operator took no part");
}

#[test]
fn auditor_sees_the_claim_and_original_time_of_an_edited_import() {
    let mut room = Imported::new();
    let target = room.message(ANN, 300);
    assert!(room.world.run_at(IMPORTS, ANN, Action::EditMessage { room: ROOM, target }, &Content::text("new")).is_ok());
    let request = ConversationRequest { after: target - 1, before: 0, limit: 1, at_us: i64::MAX, as_written: false };
    let Ok(page) = conversation(&room.world.rows, ROOM, &[about(ANN)], &request);
    let content = Content::decode(&page.expect("a page").entries[0].0.content).expect("content");
    assert_eq!((content.text.as_deref(), content.written_us()), (Some("new"), Some(days_ago(300))));
    assert!(content.claim().is_some());
}

#[test]
fn members_as_of_a_time_ignore_later_imports() {
    let mut room = Imported::new();
    let live = room.live();
    let late = room.message(ANN, 300);
    let at_us = room.row(live).time_us;
    let request = ConversationRequest { after: 0, before: 0, limit: 100, at_us, as_written: false };
    let Ok(page) = conversation(&room.world.rows, ROOM, &[about(ANN)], &request);
    assert_eq!(page.map(|page| (page.head, page.members_seq)), Ok((late, live)));
}
