//! The golden file and tests for archived history.

mod costs;
mod fixture;
mod random;
mod reads;
mod request_ids;

use super::golden::{ARCHIVE_REFUSALS, golden, refusal_lines, rows_of};
use crate::archive::{
    self, ArchiveChange, Location, MergeError, Merged, ObjectId, PageId, PageKey, PageKind, PageRows, PageSet,
};
use crate::import::Claim;
use crate::limits::LEAVES_PER_ROW;
use crate::read::{self, HistoryRequest, retention};
use crate::testkit::{ANN, BOB, CID, ROOM, SHARD, World, named};
use crate::{
    Action, Applied, Batch, Command, Content, Envelope, Key, Outcome, PersonId, Refusal, RequestId, Role, RuleId,
    Table, Visibility, fuzzing,
};
use fixture::{DAY_US, Replica, scan_all, seq_of};

const SEND: Action = Action::SendMessage { room: ROOM };
const EDIT: Action = Action::EditMessage { room: ROOM, target: 3 };
/// The page with seqs 3 to 6 of [`aged`].
const PAGE: PageId = PageId { kind: PageKind::Room(ROOM), last: 6 };
const HISTORY: HistoryRequest =
    HistoryRequest { after: 0, before: 0, limit: 100, limit_bytes: 1 << 20, from_now: false };

/// Returns a room of Ann and Bob. Ann's message 3 has a reaction and a reply, and her messages 6 and 7 follow.
fn aged() -> Replica {
    let mut replica = Replica::new();
    let steps = [
        (ANN, Action::CreateRoom { room: ROOM, visibility: Visibility::Private, peer: None }, named("room")),
        (ANN, Action::Invite { room: ROOM, person: BOB, role: Role::Member }, Content::default()),
        (ANN, SEND, Content::text("old secret")),
        (BOB, Action::React { room: ROOM, target: 3 }, Content { reaction: Some("+".into()), ..Content::default() }),
        (BOB, Action::Reply { room: ROOM, target: 3 }, Content::text("reply")),
        (ANN, SEND, Content::text("second")),
        (ANN, SEND, Content::text("newest")),
    ];
    for (seq, (actor, action, content)) in (1..).zip(steps) {
        let command = replica.command(actor, action, &content);
        let mentioned = if seq == 3 { vec![BOB] } else { Vec::new() };
        assert_eq!(seq_of(replica.apply(vec![Command { mentioned, ..command }]).outcomes[0]), Ok(seq));
    }
    replica.fill();
    replica
}

fn archived() -> Replica {
    let mut replica = aged();
    replica.archive_all();
    replica
}

fn room_page(replica: &Replica) -> PageRows {
    replica.plan(i64::MAX).into_iter().find(|page| page.id() == PAGE).expect("the room's page")
}

fn scrubbed(page: PageId) -> Vec<(Table, Key)> {
    vec![(Table::Page, Key::new(&page.encode()))]
}

// Promise rolling-upgrades.
#[test]
fn archive_formats_match_golden_file() {
    let mut replica = aged();
    let (start, pages) = (replica.log.len(), replica.plan(i64::MAX));
    replica.archive(&pages);
    let mut lines = rows_of(&replica.rows);
    lines.retain(|(name, _)| name.starts_with("Page ") || name.starts_with("Object "));
    for (table, key, value) in replica.rows.iter().filter(|(table, ..)| matches!(table, Table::Page | Table::Object)) {
        assert_eq!(fuzzing::row(table, key, value), Ok(value.to_vec()));
    }
    let object = replica.pages()[0].object;
    replica.recall(PAGE);
    replica.change(&ArchiveChange::Retire { object, unused_before_us: 7 });
    replica.change(&ArchiveChange::Forget { object });
    for batch in &replica.log[start..] {
        lines.push(("batch".into(), batch.encode().to_vec()));
        lines.push(("change".into(), batch.commands[0].content.bytes.to_vec()));
    }
    lines.extend(
        pages.iter().filter(|page| page.bytes().len() < 1_024).map(|page| ("page".into(), page.bytes().to_vec())),
    );
    lines.extend(refusal_lines(|number| ARCHIVE_REFUSALS.contains(&number)));
    golden("level5_archive.hex", &lines);
}

/// A new table must be listed here. It stays local unless pages hold it, so consider how it grows with history.
#[test]
fn every_table_is_classified_as_archived_or_local() {
    let archived = stringify!(
        Event Record Leaves Reaction Thread Reply Mentions Participants
    );
    let local_per_entry = stringify!(
        Dedup Reacted Subtree Quarantine AckRequest Acknowledgement LinkPreview HookDelivery EntryIndex Imported
        DraftVersion Review ContentKey Page Object
    );
    let local_state = stringify!(
        Head Room Member PersonRoom ReadMark PublicRoom Invitation Made Mentioned Pins Cursor Book Keeping Saved
        Reminder OfficeState Cut Deferred DeferredHead Branch NewestBranch UnreadMark Replied Timer Scheduled AckQuota
        Followed MentionsRead ScheduleToken TimeIndex Hook ScheduledFiles Drafts DraftQuota
    );
    let of_meta = stringify!(
        Person Subject Node Shard Slot Revoked Epoch Cluster Account Unique PersonWord Notes Credential Keyring
        Group GroupMember PersonGroup Act Board Contact ContactAsk Case Scope Hold Audited GroupWord PersonContact
        ContactEnd Stopped Office Rescue RescuedShard Face CustomGroup CustomGroupName Emoji EmojiPicture Usage
        PushSender PushSubscriptions PushHistory EverRevoked RescueCount PendingHome Import
    );
    let kinds = [PageKind::Room(ROOM), PageKind::Record, PageKind::Leaves];
    for table in Table::ALL {
        let lists = |names: &&str| names.split_whitespace().any(|name| name == format!("{table:?}"));
        assert_eq!([archived, local_per_entry, local_state, of_meta].into_iter().filter(lists).count(), 1, "{table:?}");
        assert_eq!(table.is_archivable(), lists(&archived), "{table:?}");
        assert_eq!(table.is_archivable(), kinds.iter().any(|kind| kind.tables().contains(table)), "{table:?}");
    }
    assert!(!Table::Page.is_metadata_only(), "the cluster key must wrap the keys of pages");
}

#[test]
fn page_takes_its_messages_and_their_other_rows_off_the_node() {
    let (before, after) = (aged(), archived());
    let page = after.pages()[0];
    assert_eq!((page.id, page.first, page.messages_before, page.messages), (PAGE, 3, 0, 3));
    for table in [Table::Reaction, Table::Thread, Table::Reply, Table::Mentions, Table::Participants, Table::Leaves] {
        assert_eq!(
            [&before, &after].map(|it| scan_all(&it.rows, table).map(|rows| rows.len())),
            [Ok(1), Ok(0)],
            "{table:?}"
        );
    }
    assert!(after.rows.iter().all(|(.., value)| !value.windows(10).any(|bytes| bytes == b"old secret")));
    assert_eq!(
        (after.shard.record_size(), after.shard.record_root()),
        (before.shard.record_size(), before.shard.record_root())
    );
    assert!(after.plan(i64::MAX).is_empty());
}

#[test]
fn read_of_a_missing_or_outdated_page_fails() {
    let mut replica = archived();
    assert_eq!(read::history(&replica.offline(), BOB, ROOM, &HISTORY), Err(MergeError::NeedsPage(PAGE)));
    let newest = read::history(&replica.offline(), BOB, ROOM, &HistoryRequest { after: 6, ..HISTORY });
    assert_eq!(newest.map(|page| page.map(|page| page.entries.len())), Ok(Ok(1)));

    let mut outdated = PageSet::default();
    outdated.insert(replica.store.0[&replica.pages()[0].hash].clone());
    assert!(read::history(&Merged::new(&replica.rows, &outdated), BOB, ROOM, &HISTORY).is_ok());
    let redact = replica.command(ANN, Action::RedactMessage { room: ROOM, target: 3 }, &Content::default());
    assert_eq!(seq_of(replica.apply_recalling(&redact)), Ok(8));
    replica.archive(&[PageRows::collect(&replica.rows, PAGE, 3).unwrap().unwrap()]);
    let read = read::history(&Merged::new(&replica.rows, &outdated), BOB, ROOM, &HISTORY);
    assert_eq!(read, Err(MergeError::NeedsPage(PAGE)));
}

#[test]
fn command_that_needs_a_page_leaves_no_trace_and_sends_continue() {
    let mut replica = archived();
    let (before, edit) = (replica.rows.clone(), replica.command(ANN, EDIT, &Content::text("new")));
    let applied = replica.apply(vec![edit.clone()]);
    assert_eq!(
        (applied.outcomes, applied.archived),
        (vec![Outcome::Refused(Refusal::HistoryUnavailable)], vec![(0, PAGE)])
    );
    assert!(replica.rows == before && !Refusal::HistoryUnavailable.is_final());
    assert_eq!(replica.run(BOB, SEND, &Content::text("still works")), Ok(8));
    assert_eq!(seq_of(replica.apply_recalling(&edit)), Ok(9));
}

/// The erasure finds the archived thread only after it has added its entry and erased the reply.
#[test]
fn command_that_reaches_a_page_late_is_undone() {
    let mut replica = aged();
    assert_eq!(replica.run(BOB, Action::Reply { room: ROOM, target: 3 }, &Content::text("late")), Ok(8));
    replica.archive(&[PageRows::collect(&replica.rows, PAGE, 3).unwrap().unwrap()]);
    let content = Content { gone: Some("8".into()), reason: Some("law".into()), ..Content::default() };
    let erase = replica.command(CID, Action::Erase { room: ROOM, holds: 0, changed: u64::MAX }, &content);
    let [first, last] = ["a", "b"].map(|text| replica.command(ANN, SEND, &Content::text(text)));
    let applied = replica.apply(vec![first, erase.clone(), last]);
    let outcomes: Vec<_> = applied.outcomes.into_iter().map(seq_of).collect();
    assert_eq!((outcomes, applied.archived), (vec![Ok(9), Err(Refusal::HistoryUnavailable), Ok(10)], vec![(1, PAGE)]));
    assert!(applied.erased.is_empty());
    assert_eq!(seq_of(replica.apply_recalling(&erase)), Ok(11));
}

#[test]
fn user_who_may_not_see_a_message_causes_no_fetch() {
    let mut replica = archived();
    let reply = Action::Reply { room: ROOM, target: 3 };
    assert!(read::facts(&replica.offline(), CID, &reply).is_ok());
    assert_eq!(replica.run(CID, reply, &Content::text("x")), Err(Refusal::RoomUnknown));
    let redact = Action::RedactMessage { room: ROOM, target: 3 };
    assert!(read::facts(&replica.offline(), CID, &redact).is_ok());
    assert_eq!(replica.run(CID, redact, &Content::default()), Err(Refusal::RoomUnknown));
    assert_eq!(
        replica.run(ANN, Action::Invite { room: ROOM, person: CID, role: Role::Member }, &Content::default()),
        Ok(8)
    );
    assert!(read::facts(&replica.offline(), CID, &reply).is_ok());
    assert_eq!(replica.run(CID, reply, &Content::text("x")), Err(Refusal::TargetUnknown));
    assert_eq!(replica.run(BOB, reply, &Content::text("x")), Err(Refusal::HistoryUnavailable));
}

#[test]
fn page_that_changed_after_its_upload_is_skipped_and_its_key_scrubbed() {
    let mut replica = aged();
    let change = replica.upload(&[room_page(&replica)]).remove(0);
    assert_eq!(replica.run(ANN, EDIT, &Content::text("new")), Ok(8));
    let applied = replica.change(&change);
    assert_eq!((seq_of(applied.outcomes[0]), applied.changes, applied.erased), (Ok(0), vec![], scrubbed(PAGE)));
}

#[test]
fn repeated_and_competing_changes_have_no_further_effect() {
    let mut replica = aged();
    let [first, second] = [(); 2].map(|()| replica.upload(&[room_page(&replica)]).remove(0));
    assert_eq!(replica.change(&first).erased, []);
    for (change, live, erased) in [(&first, 1, vec![]), (&second, 0, scrubbed(PAGE))] {
        let applied = replica.change(change);
        assert_eq!((seq_of(applied.outcomes[0]), applied.changes, applied.erased), (Ok(live), vec![], erased));
    }
    let recall = replica.recall_of(PAGE).expect("a live page");
    assert_eq!(replica.change(&recall).erased, scrubbed(PAGE));
    assert_eq!(replica.run(ANN, EDIT, &Content::text("new")), Ok(8));
    assert_eq!(replica.change(&recall).changes, []);
    replica.archive(&[PageRows::collect(&replica.rows, PAGE, 3).unwrap().unwrap()]);
    assert_eq!(replica.change(&recall).changes, [], "the page has other rows now");
}

#[test]
fn page_with_unsafe_bounds_is_skipped() {
    let mut replica = aged();
    let [first, second] = ["a", "b"].map(|text| replica.command(ANN, SEND, &Content::text(text)));
    replica.apply(vec![first, second]);
    let size = replica.shard.record_size();
    let skips = |replica: &mut Replica, kind, first, last| {
        let page = PageRows::collect(&replica.rows, PageId { kind, last }, first).unwrap().expect("rows");
        let change = replica.upload(&[page]).remove(0);
        replica.seq_after(&change) == 0
    };
    assert!(skips(&mut replica, PAGE.kind, 8, 9), "loading the shard reads its newest entries");
    assert!(skips(&mut replica, PageKind::Record, size - 2, size - 1));
    replica.fill();
    assert!(skips(&mut replica, PAGE.kind, 9, 9) && skips(&mut replica, PAGE.kind, 7, 8), "they divide a block");
    assert!(skips(&mut replica, PAGE.kind, 8, 10), "the next entry would be in the page's range");
    assert!(!skips(&mut replica, PAGE.kind, 6, 6));
    assert!(skips(&mut replica, PAGE.kind, 5, 7), "it contains another page");
}

#[test]
fn invalid_change_is_refused_without_an_entry() {
    let mut replica = aged();
    let register = replica.change_command(&ArchiveChange::Register { name: "a".into(), size: 1 });
    for (command, refusal) in [
        (Command { actor: ANN, ..register.clone() }, Refusal::NotAllowed),
        (Command { content: Envelope::clear(vec![1, 9].into()), ..register.clone() }, Refusal::InvalidContent),
    ] {
        let applied = replica.apply(vec![command]);
        assert_eq!((applied.outcomes, applied.changes), (vec![Outcome::Refused(refusal)], vec![]));
    }
    let mut earlier = World::with_room(Visibility::Private);
    assert_eq!(earlier.apply(vec![register]), [Outcome::Refused(Refusal::LevelTooLow)]);

    let location = Location { offset: 0, len: 2, key: PageKey([1; 32]) };
    let change = ArchiveChange::archive_all(ObjectId::of("a"), &[(room_page(&replica), location)]).remove(0);
    assert_eq!(replica.seq_after(&change), 0, "the object is not registered");
    assert_eq!(replica.seq_after(&ArchiveChange::Register { name: "a".into(), size: 1 }), 1);
    assert_eq!(replica.seq_after(&change), 0, "the page is beyond the object's end");
}

#[test]
fn object_is_retired_only_after_a_week_without_live_pages() {
    let mut replica = aged();
    let archive = replica.upload(&[room_page(&replica)]).remove(0);
    assert_eq!(replica.seq_after(&archive), 1);
    let (object, start_us) = (replica.pages()[0].object, replica.shard.last_us());
    let forget = ArchiveChange::Forget { object };
    let retire = |day: i64, unused_before_us| {
        let mut change = ArchiveChange::Retire { object, unused_before_us };
        change.limit_to(start_us + day * DAY_US, archive::MIN_UNUSED_US);
        change
    };
    replica.delay_us = 30 * DAY_US;
    assert_eq!((replica.seq_after(&retire(30, i64::MAX)), replica.seq_after(&forget)), (0, 0), "a page is live");
    replica.recall(PAGE);
    replica.delay_us = 38 * DAY_US;
    assert_eq!(replica.seq_after(&retire(36, i64::MAX)), 0, "the trusted time is behind the clocks");
    assert_eq!(replica.seq_after(&retire(38, start_us + 29 * DAY_US)), 0, "a backup from before the recall is kept");
    assert_eq!(replica.seq_after(&retire(38, start_us + 31 * DAY_US)), 1);
    assert_eq!((replica.seq_after(&archive), replica.seq_after(&forget), replica.seq_after(&archive)), (0, 1, 0));
    assert_eq!(archive::objects(&replica.rows, None, 10), Ok(vec![]));
}

#[test]
fn imported_items_keep_their_order_when_one_needs_a_page() {
    let (mut replica, id) = (Replica::new(), |item: u8| RequestId::from_parts(&[&[item]]));
    let import = |replica: &mut Replica, item, action: Action, content| {
        let claim = Claim { source: "slack".into(), import: 1, source_id: "1.0".into(), ..Claim::default() };
        let command = replica.command(ANN, action, &action.imported_content(content, &claim, Some(1)));
        Command { request: id(item), rule: RuleId::of_import(&action).number(), ..command }
    };
    let message = |parent: Option<u8>| Action::ImportMessage { room: ROOM, parent: parent.map(id) };
    let room = Action::ImportRoom { room: ROOM, visibility: Visibility::Public, peer: None, role: Some(Role::Owner) };
    let first = [(1, room, named("room")), (2, Action::BeginImport { room: ROOM }, Content::default())];
    for (item, action, content) in first.into_iter().chain([3, 4].map(|it| (it, message(None), Content::text("old")))) {
        let command = import(&mut replica, item, action, content);
        assert_eq!(seq_of(replica.apply(vec![command]).outcomes[0]), Ok(item.into()));
    }
    replica.fill();
    replica.archive_all();

    let later = [(5, None), (6, Some(3)), (7, None)];
    let later =
        Vec::from(later.map(|(item, parent)| import(&mut replica, item, message(parent), Content::text("new"))));
    let seqs = |applied: &Applied| Vec::from_iter(applied.outcomes.iter().copied().map(seq_of));
    let applied = replica.apply(later.clone());
    assert_eq!(seqs(&applied), [Ok(5), Err(Refusal::HistoryUnavailable), Err(Refusal::HistoryUnavailable)]);
    replica.recall(applied.archived[0].1);
    assert_eq!(seqs(&replica.apply(later[1..].to_vec())), [Ok(6), Ok(7)]);
}

#[test]
fn clock_jump_does_not_expire_request_ids() {
    let mut replica = aged();
    let (message, trusted_us) = (replica.log[2].commands[0].clone(), replica.shard.last_us());
    replica.delay_us = 400 * DAY_US;
    for mut change in replica.upload(&replica.plan(i64::MAX)) {
        change.limit_to(trusted_us, 0);
        assert!(replica.seq_after(&change) > 0);
    }
    assert!(matches!(replica.apply_recalling(&message), Outcome::Committed { repeated: true, .. }));
}

#[test]
fn request_ids_are_deleted_only_after_90_days() {
    for (days, is_remembered) in [(89, true), (91, false)] {
        let mut replica = aged();
        let [message, reply] = [2, 4].map(|at| replica.log[at].commands[0].clone());
        replica.delay_us = days * DAY_US;
        replica.archive_all();
        let is_retry = |outcome| matches!(outcome, Outcome::Committed { repeated: true, .. });
        assert!(is_retry(replica.apply_recalling(&reply)), "a user's highest id in a room stays");
        assert_eq!(is_retry(replica.apply_recalling(&message)), is_remembered);
    }
}

// Promise counts-are-right.
#[test]
fn unread_counts_need_no_page_and_exclude_own_and_deleted_messages() {
    let counts = |replica: &Replica, user| {
        read::unread(&replica.offline(), user, &[ROOM]).map(|counts| (counts[0].messages, counts[0].thread_messages))
    };
    let mut replica = aged();
    assert_eq!(replica.run(ANN, Action::RedactMessage { room: ROOM, target: 6 }, &Content::default()), Ok(8));
    replica.fill();
    replica.archive_all();
    assert_eq!((replica.pages()[0].first, replica.pages()[0].id.last), (3, 7));
    for (seq, of_ann, of_bob) in [(2, (1, 1), (2, 0)), (3, (1, 1), (1, 0)), (5, (0, 0), (1, 0)), (7, (0, 0), (0, 0))] {
        for (user, expected) in [(ANN, of_ann), (BOB, of_bob)] {
            assert_eq!(replica.run(user, Action::MarkRead { room: ROOM, seq }, &Content::default()), Ok(seq));
            assert_eq!(counts(&replica, user), Ok(expected), "mark {seq}");
        }
    }
}

#[test]
fn recent_edit_of_an_archived_message_is_read_without_its_page() {
    for is_deleted in [false, true] {
        let mut replica = aged();
        assert_eq!(replica.run(ANN, EDIT, &Content::text("new")), Ok(8));
        let index = replica.shard.record_size() - 1;
        if is_deleted {
            assert_eq!(replica.run(ANN, Action::RedactMessage { room: ROOM, target: 3 }, &Content::default()), Ok(9));
        }
        replica.archive(&[PageRows::collect(&replica.rows, PAGE, 3).unwrap().unwrap()]);
        let page = read::history(&replica.offline(), BOB, ROOM, &HistoryRequest { after: 7, ..HISTORY });
        assert_eq!(page.map(|page| page.map(|page| page.entries[0].content.is_empty())), Ok(Ok(is_deleted)));
        let entries = read::record(&replica.offline(), SHARD, index, 1, 1);
        assert_eq!(entries.map(|entries| entries[0].is_visible()), Ok(!is_deleted));
    }
}

#[test]
fn retention_needs_a_page_only_when_it_is_due() {
    let replica = archived();
    let first_us = replica.pages()[0].first_us;
    let due = |now_us| retention::due(&replica.offline(), ROOM, &[], (2, u64::MAX), now_us, DAY_US, |_, _| DAY_US);
    assert_eq!(
        due(first_us + DAY_US - 1).map(|due| (due.seqs, due.done, due.next_us)),
        Ok((vec![], 2, first_us + DAY_US))
    );
    assert_eq!(due(first_us + DAY_US), Err(MergeError::NeedsPage(PAGE)));
}

#[test]
fn plan_has_only_entries_before_the_cutoff() {
    let replica = aged();
    let Ok(Some(reply)) = read::leaf(&replica.rows, SHARD, 4) else { panic!("an entry") };
    let ranges: Vec<_> =
        replica.plan(reply.header.time_us).iter().map(|page| (page.id().kind, page.first(), page.id().last)).collect();
    assert_eq!(ranges, [(PAGE.kind, 3, 4), (PageKind::Record, 0, 3)]);
}

#[test]
fn nothing_is_planned_until_the_entry_index_is_complete() {
    let mut world = World::with_room(Visibility::Private);
    (0..LEAVES_PER_ROW).for_each(|_| assert!(world.say(ANN, "hello").is_ok()));
    assert_eq!(archive::plan(&world.rows, i64::MAX, None), Ok(archive::Plan::default()));
    assert_eq!(world.run_at(5, PersonId::SYSTEM, Action::BuildEntryIndex {}, &Content::default()), Ok(0));
    let Ok(plan) = archive::plan(&world.rows, i64::MAX, None);
    let kinds: Vec<_> = plan.pages.iter().map(|page| page.id().kind).collect();
    assert_eq!(kinds, [PAGE.kind, PageKind::Record], "the root needs the leaves of feature level 1");
}

#[test]
fn largest_pages_fit_into_a_batch_and_larger_threads_stay_local() {
    let mut replica = aged();
    for _ in 0..20 {
        let commands = (0..3).map(|_| replica.command(ANN, SEND, &Content::text("x".repeat(16_000)))).collect();
        replica.apply(commands);
    }
    let reply = Action::Reply { room: ROOM, target: 3 };
    let replies = (0..archive::MAX_ARCHIVED_ROWS).map(|_| replica.command(BOB, reply, &Content::text("x"))).collect();
    replica.apply(replies);
    replica.fill();
    let before = replica.rows.clone();
    replica.archive_all();
    let pages = replica.pages();
    assert!(pages[0].first == 4 && pages.iter().any(|page| page.location.len > 140_000));
    pages.iter().for_each(|page| replica.recall(page.id));
    assert!(replica.rows.iter().filter(|(table, ..)| *table != Table::Object).eq(before.iter()));
    assert!(
        replica
            .log
            .iter()
            .rev()
            .take(pages.len())
            .all(|batch| Batch::encode(batch).len() < crate::limits::MAX_BATCH_BYTES)
    );
}

#[test]
fn search_for_recent_entries_needs_no_page() {
    let mut replica = aged();
    (0..4).for_each(|_| replica.fill());
    replica.archive_all();
    assert_eq!(replica.run(ANN, SEND, &Content::text("a")), Ok(8));
    let (since_us, from) = (replica.shard.last_us() + 1, replica.shard.record_size());
    (0..3).for_each(|_| assert!(replica.run(BOB, SEND, &Content::text("b")).is_ok()));
    let rows = replica.offline();
    assert_eq!(read::busiest::busiest(&rows, SHARD, since_us, 9).map(|it| it.ranked[0].1.messages), Ok(3));
    assert_eq!(read::selected(&rows, SHARD, &[crate::Selector::Room(ROOM)], from, 1 << 20).map(|it| it.len()), Ok(3));
}

#[test]
fn current_root_needs_no_page_after_an_edit_of_an_archived_message() {
    let mut replica = aged();
    assert_eq!(replica.run(ANN, EDIT, &Content::text("new")), Ok(8));
    replica.archive_all();
    assert!(replica.pages()[0].first == 3);
    let root = read::root_at(&replica.offline(), SHARD, replica.shard.record_size());
    assert_eq!(root, Ok(Some(replica.shard.record_root())));
}
