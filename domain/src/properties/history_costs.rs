//! Counts the rows and bytes that routine jobs read and write, with some history and with ten times as much.
//! `--nocapture` prints the table in `docs/contribute/soak.md`.

use super::counted_rows::CountedRows;
use super::entry_index::follow;
use crate::base::ids::FileId;
use crate::level::NEWEST;
use crate::meta::compliance::audit::ResolvedExtent;
use crate::model::content::Content;
use crate::proposal::batch::Batch;
use crate::proposal::command::{Action, Command};
use crate::proposal::outcome::Outcome;
use crate::read::kept_ranges::KeptRanges;
use crate::read::retention::{self, MinRetentionState};
use crate::read::{self, HistoryRequest, audit};
use crate::shard::Shard;
use crate::store::rows::{Change, MemRows, Table};
use crate::testkit::{ANN, BOB, CID, ROOM, SHARD, World, command, named, with_file};
use crate::{Kind, RequestId, RoomId, Selector, Visibility};

/// A multiple of a span and of a row of leaves, so that both histories end at the same place in those.
const MESSAGES: u64 = 4_096;
const QUIET: RoomId = RoomId::from_bytes([0x20; 16]);
/// The seq of Bob's only message, which he edits after all of Ann's.
const OLD: u64 = 3;

fn history(messages: u64) -> MemRows {
    let mut world = World::empty();
    let mut run = |actor, action, content| world.run_at(NEWEST, actor, action, &content).unwrap();
    for room in [ROOM, QUIET] {
        run(ANN, Action::CreateRoom { room, visibility: Visibility::Public, peer: None }, named("room"));
    }
    run(BOB, Action::Join { room: ROOM }, Content::default());
    assert_eq!(run(BOB, Action::SendMessage { room: ROOM }, with_file(1)), OLD);
    for _ in 0..messages {
        run(ANN, Action::SendMessage { room: ROOM }, Content::text("x".repeat(100)));
    }
    run(BOB, Action::EditMessage { room: ROOM, target: OLD }, Content::text("edited"));
    run(ANN, Action::Reply { room: ROOM, target: OLD }, Content::text("reply"));
    run(ANN, Action::SendMessage { room: QUIET }, with_file(2));
    run(CID, Action::Join { room: ROOM }, Content::default());
    world.rows
}

fn commit(rows: &CountedRows<'_>, action: Action, content: &Content) -> Vec<Change> {
    let batch = Batch { commands: vec![Command { level: NEWEST, ..command(1 << 20, ANN, action, content) }] };
    let applied = Shard::load(SHARD, rows).unwrap().apply(rows, &[&batch]).unwrap();
    assert!(matches!(applied.outcomes[0], Outcome::Committed { .. }), "{:?}", applied.outcomes);
    applied.changes
}

/// Each job, and whether its cost depends on the entry index.
const JOBS: [(&str, bool); 19] = [
    ("Start a shard and send", false),
    ("Read the newest page", false),
    ("Read a thread", false),
    ("Count unread messages", false),
    ("Check search hits", false),
    ("Expire 100 messages", false),
    ("Check 100 more held messages", false),
    ("Check 100 more messages with a longer period", false),
    ("Read as an auditor", false),
    ("Erase an edited message", true),
    ("Find a user's messages to erase", true),
    ("List a message's versions", true),
    ("List past members", true),
    ("List later readers", true),
    ("List a room's files", true),
    ("Check an unsent upload", true),
    ("Export a quiet room", true),
    ("Export a user", true),
    ("Find files and erasures to back up", true),
];

fn run(job: &str, rows: &CountedRows<'_>) -> Vec<Change> {
    let head = read::room_state(rows, ROOM).unwrap().unwrap().head;
    let scope = [ResolvedExtent { until_us: i64::MAX, ..ResolvedExtent::default() }];
    let newest = HistoryRequest { after: 0, before: head + 1, limit: 50, limit_bytes: 1 << 20, from_now: false };
    let gone = |seqs: &[u64]| Content { gone: Some(crate::model::content::seqs_text(seqs)), ..Content::default() };
    let count = |selectors: &[Selector], is_wanted: fn(&crate::Header) -> bool| {
        follow(rows, selectors, 0, usize::MAX).iter().filter(|entry| is_wanted(&entry.header)).count()
    };
    let ended = |_, _| MinRetentionState::Ended;
    match job {
        "Start a shard and send" => return commit(rows, Action::SendMessage { room: ROOM }, &Content::text("new")),
        "Read the newest page" => {
            assert_eq!(read::history(rows, ANN, ROOM, &newest).unwrap().unwrap().entries.len(), 50)
        }
        "Read a thread" => assert!(read::thread(rows, ANN, ROOM, OLD, &newest).unwrap().is_ok()),
        "Count unread messages" => assert!(read::unread(rows, BOB, &[ROOM]).unwrap()[0].messages >= MESSAGES),
        "Check search hits" => assert_eq!(read::messages(rows, ANN, &[(ROOM, OLD), (ROOM, 100)]).unwrap().len(), 2),
        "Expire 100 messages" => {
            let now_us = crate::lookup::events::event(rows, ROOM, OLD + 100).unwrap().unwrap().time_us + 1;
            let due = retention::due(rows, ROOM, &[], (OLD, u64::MAX), now_us, 1, |_, _| 1).unwrap();
            assert_eq!((due.seqs.len(), due.kept_until_us), (100, None));
            return commit(rows, Action::Expire { room: ROOM, holds: 0, changed: head }, &gone(&due.seqs));
        }
        "Check 100 more held messages" => check_kept(rows, head, &scope, 1),
        "Check 100 more messages with a longer period" => check_kept(rows, head, &[], i64::MAX / 2),
        "Read as an auditor" => {
            let request =
                audit::ConversationRequest { after: 0, before: 0, limit: 50, at_us: i64::MAX - 1, as_written: false };
            assert_eq!(audit::conversation(rows, ROOM, &scope, &request).unwrap().unwrap().entries.len(), 50);
        }
        "Erase an edited message" => {
            let content = Content {
                reason: Some("law".into()),
                ..gone(&retention::erasable(rows, ROOM, &[], ended, &[OLD]).unwrap().seqs)
            };
            let changes = commit(rows, Action::Erase { room: ROOM, holds: 0, changed: head }, &content);
            assert_eq!(
                changes.iter().filter(|change| change.table == Table::Event).count(),
                3,
                "message, edit and erasure"
            );
            return changes;
        }
        "Find a user's messages to erase" => {
            let found = retention::erasable_by_author(rows, ROOM, &[], ended, (BOB, 0), RequestId::from_bytes([1; 16]));
            assert_eq!(found.unwrap().seqs, [OLD]);
        }
        "List a message's versions" => {
            assert_eq!(audit::shown_versions(rows, ROOM, &scope, OLD).unwrap().unwrap().len(), 2)
        }
        "List past members" => {
            let mut presence = audit::Presence::default();
            while presence.replayed_seq < head - 1 {
                presence.replay(rows, ROOM, head - 1).unwrap();
            }
            assert_eq!(presence.members().count(), 2);
        }
        "List later readers" => assert_eq!(
            all_pages(|after| audit::later_readers(rows, ROOM, &scope, OLD, after.unwrap_or(OLD)).unwrap()),
            1
        ),
        "List a room's files" => assert_eq!(
            all_pages(|before| {
                let page = read::room_files::with_files(rows, ANN, ROOM, before, 50).unwrap().unwrap();
                (page.items, page.next)
            }),
            1
        ),
        "Check an unsent upload" => {
            let files = [2, 3].map(|id| FileId::from_bytes([id; 16])).into();
            assert_eq!(
                all_pages(|after: Option<bytes::Bytes>| read::attached(rows, ANN, &files, after.as_deref()).unwrap()),
                1
            );
        }
        "Export a quiet room" => assert_eq!(count(&[Selector::Room(QUIET)], |header| header.room == Some(QUIET)), 2),
        "Export a user" => assert_eq!(count(&[Selector::User(BOB)], |header| header.actor == BOB), 3),
        "Find files and erasures to back up" => assert_eq!(
            count(&[Selector::Attachments, Selector::Kind(Kind::Erased)], |header| header.seq == Some(OLD)),
            1
        ),
        _ => unreachable!("{job}"),
    }
    Vec::new()
}

/// Counts only the second of two passes of expiry over messages that all stay.
fn check_kept(rows: &CountedRows<'_>, head: u64, holds: &[ResolvedExtent], keep_us: i64) {
    let mut kept = KeptRanges::default();
    for seq in [head - 110, head - 10] {
        let (now_us, mut at) = (crate::lookup::events::event(rows, ROOM, seq).unwrap().unwrap().time_us + 1, Some(0));
        rows.reads.set(0);
        rows.bytes.set(0);
        kept.start_pass(0, |_, _| keep_us);
        while let Some(after) = at {
            let (bounds, _) = kept.next_scan(after, now_us);
            let due = retention::due(rows, ROOM, holds, bounds, now_us, 1, |_, _| keep_us).unwrap();
            assert!(due.seqs.is_empty() && (due.next.is_some() || due.scanned == seq));
            kept.record(bounds.0, &due);
            at = due.next;
        }
    }
}

/// Returns the number of items on all pages.
fn all_pages<T, C>(page: impl Fn(Option<C>) -> (Vec<T>, Option<C>)) -> usize {
    let (mut count, mut cursor) = (0, None);
    loop {
        let (items, next) = page(cursor);
        (count, cursor) = (count + items.len(), next);
        if cursor.is_none() {
            return count;
        }
    }
}

/// Returns the rows and bytes read, and the rows and bytes written.
fn cost(job: &str, rows: &MemRows, hidden: Option<Table>) -> [usize; 4] {
    let rows = CountedRows::new(rows, hidden);
    let changes = run(job, &rows);
    let written = changes.iter().map(|change| change.key.len() + change.value.as_ref().map_or(0, |value| value.len()));
    [rows.reads.get(), rows.bytes.get(), changes.len(), written.sum()]
}

#[test]
fn no_job_costs_more_with_ten_times_the_history() {
    let histories = [MESSAGES, 10 * MESSAGES].map(history);
    for (job, needs_index) in JOBS {
        let [once, tenfold] = histories.each_ref().map(|rows| cost(job, rows, None));
        let cells: Vec<_> = once.iter().zip(tenfold).map(|(once, tenfold)| format!("{once} / {tenfold}")).collect();
        println!("| {job} | {} |", cells.join(" | "));
        assert!(once.iter().zip(tenfold).all(|(once, tenfold)| 5 * tenfold <= 6 * once), "{job}: {cells:?}");
        let unindexed = cost(job, &histories[1], Some(Table::EntryIndex));
        assert_eq!(unindexed[0] > 10 * tenfold[0], needs_index, "{job} without the index: {unindexed:?}");
    }
}
