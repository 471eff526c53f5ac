//! Imported messages, edits, reactions and pins.

use std::collections::BTreeSet;

use super::{
    ARCHIVE, Added, FILE, MESSAGE, OPERATOR, WRITTEN_US, added, claim, id, import, import_bare, import_command,
    imported_room, live, reaction, with_file,
};
use crate::limits::MAX_PINS;
use crate::lookup::events::event;
use crate::read::imported::{Status, status};
use crate::read::{self, replay};
use crate::testkit::{ANN, BOB, CID, ROOM, SHARD, World, command};
use crate::{Action, Command, Content, FileState, Kind, PersonId, Refusal, RequestId, Review, Table};

const SEND: Action = Action::SendMessage { room: ROOM };

fn reply_to(item: u8) -> Action {
    Action::ImportMessage { room: ROOM, parent: Some(id(item)) }
}

fn react_to(item: u8) -> Action {
    Action::ImportReaction { room: ROOM, item: id(item) }
}

fn pin(item: u8) -> Action {
    Action::ImportPin { room: ROOM, item: id(item) }
}

/// Returns an imported room with Bob's message, item 1, at seq 4.
fn with_message() -> World {
    let mut world = imported_room();
    assert_eq!(import(&mut world, 1, BOB, MESSAGE, Content::text("old")), Ok(Some(4)));
    world
}

fn edit(world: &mut World, actor: PersonId, edited_us: i64) -> Added {
    let action = Action::ImportEdit { room: ROOM, item: id(1) };
    added(world.apply(vec![import_command(9, actor, action, Content::text("new"), &claim(1, Some(edited_us)))])[0])
}

fn erase(world: &mut World, seq: u64) {
    let gone = Content { gone: Some(seq.to_string()), reason: Some("law".into()), ..Content::default() };
    live(world, PersonId::SYSTEM, Action::Erase { room: ROOM, holds: 0, changed: u64::MAX }, &gone).unwrap();
}

fn unread(world: &World, person: PersonId) -> (u64, u64) {
    let counts = read::unread(&world.rows, person, &[ROOM]).unwrap().remove(0);
    (counts.messages, counts.thread_messages)
}

// Promise retries-are-safe.
#[test]
fn item_is_added_once_whichever_user_it_is_mapped_to() {
    let mut world = with_message();
    assert_eq!(import(&mut world, 1, CID, MESSAGE, Content::text("other")), Ok(None));
    let statuses = [1, 2].map(|item| status(&world.rows, ROOM, id(item), None).unwrap());
    assert_eq!(statuses, [Status::Present, Status::Missing]);
    let row = event(&world.rows, ROOM, 4).unwrap().unwrap();
    assert!(row.is_imported() && row.header(SHARD, ROOM, 4).is_imported() && row.time_us > WRITTEN_US);
    assert_eq!((row.actor, row.original_time_us(), world.shard.record_size()), (BOB, WRITTEN_US, 4));
}

#[test]
fn one_batch_holds_a_message_with_its_replies_reactions_and_pin() {
    let mut world = imported_room();
    let text = Content::text;
    let steps = [
        (MESSAGE, text("root")),
        (reply_to(1), text("reply")),
        (reply_to(2), text("reply to the reply")),
        (react_to(1), reaction("x")),
        (pin(1), Content::default()),
        (reply_to(77), text("orphan")),
        (reply_to(4), text("reply to a reaction")),
        (react_to(77), reaction("x")),
    ];
    let steps = steps.into_iter().zip(1..);
    let commands = steps.map(|((action, base), item)| import_command(item, CID, action, base, &claim(1, None)));
    assert_eq!(added(world.apply(commands.collect())[7]), Err(Refusal::TargetUnknown));
    let page = world.page(BOB, 3).unwrap();
    let found: Vec<_> = page.entries.iter().map(|entry| (entry.kind, entry.target)).collect();
    let (plain, reply) = ((Kind::Message, None), (Kind::Reply, Some(4)));
    assert_eq!(found, [plain, reply, reply, (Kind::Reaction, Some(4)), (Kind::Pinned, Some(4)), plain, plain]);
    assert_eq!((page.threads[0].replies, page.threads[0].unread), (2, 0));
    assert_eq!(read::pins(&world.rows, BOB, ROOM).unwrap().unwrap().len(), 1);
}

#[test]
fn only_a_later_version_by_the_same_author_edits_a_message() {
    let mut world = with_message();
    assert_eq!(status(&world.rows, ROOM, id(1), Some(5)).unwrap(), Status::Outdated { author: BOB });
    assert_eq!(edit(&mut world, CID, 5), Err(Refusal::NotAllowed));
    assert_eq!([5, 5, 4, 6].map(|at| edit(&mut world, BOB, at)), [Ok(Some(5)), Ok(None), Ok(None), Ok(Some(6))]);
    assert_eq!(status(&world.rows, ROOM, id(1), Some(6)).unwrap(), Status::Present);
    assert_eq!((world.entry(ANN, 4).changed_by, world.text(ANN, 6)), (6, Some("new".into())));
}

// Promise erased-is-gone.
#[test]
fn later_run_does_not_undo_an_edit_a_deletion_or_an_erasure() {
    let changes: [fn(&mut World); 3] = [
        |world| assert_eq!(live(world, BOB, Action::EditMessage { room: ROOM, target: 4 }, &Content::text("x")), Ok(5)),
        |world| {
            assert_eq!(live(world, BOB, Action::RedactMessage { room: ROOM, target: 4 }, &Content::default()), Ok(5))
        },
        |world| erase(world, 4),
    ];
    for change in changes {
        let mut world = with_message();
        change(&mut world);
        assert_eq!(status(&world.rows, ROOM, id(1), Some(5)).unwrap(), Status::Present);
        assert_eq!(import(&mut world, 1, BOB, MESSAGE, Content::text("old")), Ok(None));
        assert_eq!(edit(&mut world, BOB, 5), Ok(None));
    }
}

// Promise erased-is-gone.
#[test]
fn erasure_removes_the_claim_and_the_edits_but_keeps_the_mark_and_the_thread() {
    let mut world = with_message();
    edit(&mut world, BOB, 5).unwrap();
    erase(&mut world, 4);
    for seq in [4, 5] {
        let row = event(&world.rows, ROOM, seq).unwrap().unwrap();
        assert!(row.is_imported() && row.entry(seq, false).content.is_empty() && row.original_time_us() == row.time_us);
    }
    assert_eq!(import(&mut world, 2, ANN, react_to(1), reaction("x")), Err(Refusal::TargetRedacted));
    assert_eq!(import(&mut world, 3, ANN, reply_to(1), Content::text("reply")), Ok(Some(7)));
    assert_eq!(event(&world.rows, ROOM, 7).unwrap().unwrap().target, Some(4));
}

// Promise counts-are-right.
#[test]
fn imported_and_live_reactions_count_together_and_stay_removed() {
    let (mut world, x) = (with_message(), reaction("x"));
    assert_eq!(import(&mut world, 2, BOB, react_to(1), x.clone()), Ok(Some(5)));
    live(&mut world, ANN, Action::React { room: ROOM, target: 4 }, &x).unwrap();
    assert_eq!(import(&mut world, 3, ANN, react_to(1), x.clone()), Ok(None));
    let kinds = world.page(BOB, 3).unwrap().reactions.remove(0).kinds;
    assert_eq!(kinds, [read::Reaction { reaction: "x".into(), count: 2, own: true }]);
    for (item, actor) in [(2, BOB), (3, ANN)] {
        live(&mut world, actor, Action::Unreact { room: ROOM, target: 4 }, &x).unwrap();
        assert_eq!(import(&mut world, item, actor, react_to(1), x.clone()), Ok(None));
    }
    assert!(world.page(BOB, 3).unwrap().reactions.is_empty());
}

#[test]
fn later_run_does_not_pin_or_archive_again() {
    let mut world = with_message();
    let undone = [(2, pin(1), Action::Unpin { room: ROOM, target: 4 }), (3, ARCHIVE, Action::Unarchive { room: ROOM })];
    for (item, action, undo) in undone {
        assert!(import_bare(&mut world, item, ANN, action).unwrap().is_some());
        live(&mut world, ANN, undo, &Content::default()).unwrap();
        assert_eq!(import_bare(&mut world, item, ANN, action), Ok(None));
    }
}

// Promise resources-are-bounded.
#[test]
fn imported_pins_stay_within_the_limit() {
    let mut world = imported_room();
    let pin_message = |item: u8| {
        import(&mut world, item, BOB, MESSAGE, Content::text("x")).unwrap();
        let command = import_command(item, BOB, pin(item), Content::default(), &claim(1, None));
        added(world.apply(vec![Command { request: id(item).for_replay(), ..command }])[0]).err()
    };
    let refusals: Vec<_> = (0..=MAX_PINS as u8).filter_map(pin_message).collect();
    assert_eq!(refusals, [Refusal::TooManyPins]);
}

// Promise counts-are-right.
#[test]
fn import_is_never_unread_and_does_not_distort_the_counts_of_live_messages() {
    let mut world = with_message();
    live(&mut world, ANN, SEND, &Content::text("before")).unwrap();
    let reply = import_command(2, CID, reply_to(1), Content::text("old"), &claim(1, None));
    for batch in 0..3u8 {
        let request = |at: u16| RequestId::from_parts(&[&[batch], &at.to_be_bytes()]);
        world.apply((0..500).map(|at| Command { request: request(at), ..reply.clone() }).collect());
    }
    assert_eq!((unread(&world, ANN), unread(&world, BOB)), ((0, 0), (1, 0)));
    let notifying = [Table::Replied, Table::Followed, Table::Participants, Table::Mentioned, Table::Made];
    assert!(!world.rows.iter().any(|(table, ..)| notifying.contains(&table)));
    let seq = live(&mut world, ANN, Action::Reply { room: ROOM, target: 4 }, &Content::text("after")).unwrap();
    assert_eq!((seq, unread(&world, ANN), unread(&world, BOB)), (1_506, (0, 0), (2, 1)));
    assert_eq!(read::unread(&world.rows, BOB, &[ROOM]).unwrap()[0].replies, [seq]);
}

// Promise files-are-scanned.
#[test]
fn imported_file_waits_for_the_scanner_and_is_not_taken_for_abandoned() {
    let mut world = imported_room();
    assert_eq!(import(&mut world, 1, BOB, MESSAGE, with_file()), Ok(Some(4)));
    assert_eq!(read::file_state(&world.rows, ROOM, 4, 0).unwrap(), FileState::Waiting);
    assert_eq!(read::room_files::with_files(&world.rows, ANN, ROOM, None, 9).unwrap().unwrap().items.len(), 1);
    let attached = |world: &World| read::attached(&world.rows, OPERATOR, &BTreeSet::from([FILE]), None).unwrap().0;
    assert_eq!(attached(&world).iter().map(|found| (found.room, found.seq)).collect::<Vec<_>>(), [(ROOM, 4)]);
    erase(&mut world, 4);
    assert!(attached(&world).is_empty());
}

#[test]
fn match_of_a_content_rule_is_queued_once_as_a_message() {
    let mut world = imported_room();
    let review = Some(Box::new(Review::Found("cards".into())));
    let message = Command { review, ..import_command(1, BOB, MESSAGE, Content::text("x"), &claim(1, None)) };
    world.apply(vec![message.clone(), message]);
    let item = read::review(&world.rows, 4).unwrap().unwrap();
    assert_eq!((item.action, item.seq, item.writer, world.shard.record_size()), (SEND, 4, BOB, 5));
}

// Promise erased-is-gone.
#[test]
fn replay_after_a_failover_restores_no_deleted_or_erased_text() {
    let (mut lost, mut survivor) = (with_message(), imported_room());
    import(&mut lost, 2, BOB, MESSAGE, Content::text("old too")).unwrap();
    live(&mut lost, BOB, Action::RedactMessage { room: ROOM, target: 4 }, &Content::default()).unwrap();
    erase(&mut lost, 5);
    let mut skipped = Vec::new();
    for entry in replay::lost(&lost.rows, SHARD, 3).unwrap().0 {
        let crate::Header { actor, rule, .. } = entry.entry.header;
        match (replay::Survivor { rows: &survivor.rows, kept: 3, failovers: 0 }).plan(&entry).unwrap() {
            replay::Plan::Propose(request, action, content) => {
                survivor.apply(vec![Command { request, level: 4, rule, ..command(9, actor, action, &content) }]);
            }
            plan => skipped.push(plan),
        }
    }
    assert_eq!(skipped, [replay::Plan::Skip("its content was erased".into())]);
    assert_eq!((survivor.entry(ANN, 5).kind, survivor.text(ANN, 4)), (Kind::Redaction, None));
    let mut delivered = survivor.events.iter().filter_map(|event| Content::text_in(&event.entry.content));
    assert!(!delivered.any(|text| text.contains("old")));
}
