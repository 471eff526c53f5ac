//! Counts the pages that reads need, and checks which reads need none.

use std::collections::BTreeSet;
use std::sync::Mutex;

use super::fixture::{Replica, Store, seq_of};
use super::{EDIT, HISTORY, SEND, aged, archived};
use crate::archive::{MergeError, Merged, Object, Page, PageId, PageKind, PageRows, PageSource, ReadAhead};
use crate::properties::some_room;
use crate::read::{self, HistoryRequest, RecordEntry};
use crate::testkit::{ANN, BOB, CID, ROOM, SHARD, named, with_file};
use crate::{Action, Content, FileId, Visibility};

/// Records the pages that a read uses.
struct Recording<'a>(&'a Store, Mutex<BTreeSet<PageId>>);

impl PageSource for Recording<'_> {
    fn page(&self, page: &Page, object: &Object) -> Option<PageRows> {
        self.1.lock().unwrap().insert(page.id);
        self.0.page(page, object)
    }
}

/// Reads the audit log up to `end` as a node's feed does. Returns the entries and the number of fetched room pages.
fn follow(replica: &Replica, ahead: &mut ReadAhead, range: (u64, u64), capacity: usize) -> (Vec<RecordEntry>, usize) {
    let (source, mut entries, mut fetches) = (Recording(&replica.store, Mutex::default()), Vec::new(), 0);
    let (rows, (mut from, end)) = (Merged::new(&replica.rows, &source), range);
    while from < end {
        let step = ahead.read(&rows, SHARD, &[], from, 1).unwrap();
        from += step.entries.len() as u64;
        entries.extend(step.entries);
        fetches += step.missing.len();
        step.missing.iter().for_each(|(page, _)| ahead.add(&replica.store.0[&page.hash], from, capacity));
        assert!(ahead.bytes() <= capacity);
    }
    assert!(source.1.into_inner().unwrap().iter().all(|page| page.kind == PageKind::Record));
    (entries, fetches)
}

// Promise exports-are-complete.
#[test]
fn log_order_read_fetches_each_page_once_or_once_for_each_buffer_of_entries() {
    const ROOMS: u8 = 20;
    let mut replica = Replica::new();
    for room in (0..ROOMS).map(some_room) {
        let create = Action::CreateRoom { room, visibility: Visibility::Private, peer: None };
        assert_eq!(replica.run(ANN, create, &named("room")), Ok(1));
    }
    for room in (0..25).flat_map(|_| 0..ROOMS).map(some_room) {
        assert!(replica.run(ANN, Action::SendMessage { room }, &Content::text("x".repeat(200))).is_ok());
    }
    let Ok(expected) = read::record(&replica.rows, SHARD, 0, 1_000, 1 << 20);
    replica.fill();
    replica.archive_all();
    let range = (0, expected.len() as u64);
    let mut ahead = ReadAhead::default();
    follow(&replica, &mut ahead, (0, 2 * u64::from(ROOMS)), usize::MAX);
    let all_bytes = ahead.bytes();
    // The filler's page is asked for too.
    let pages = usize::from(ROOMS) + 1;
    for (capacity, max_fetches) in [(usize::MAX, pages), (all_bytes / 3, 5 * pages)] {
        let (entries, fetches) = follow(&replica, &mut ReadAhead::default(), range, capacity);
        assert!(entries == expected && fetches <= max_fetches, "{fetches} fetches");
    }
}

#[test]
fn entry_that_was_erased_after_its_fetch_is_read_as_erased() {
    for is_archived_again in [false, true] {
        let (mut replica, mut ahead) = (archived(), ReadAhead::default());
        assert_eq!(follow(&replica, &mut ahead, (2, 3), usize::MAX).0[0].header.seq, Some(3));
        let content = Content { gone: Some("6".into()), reason: Some("law".into()), ..Content::default() };
        let erase = replica.command(CID, Action::Erase { room: ROOM, holds: 0, changed: u64::MAX }, &content);
        assert!(seq_of(replica.apply_recalling(&erase)).is_ok());
        if is_archived_again {
            replica.archive(&[PageRows::collect(&replica.rows, super::PAGE, 3).unwrap().unwrap()]);
        }
        let (entries, _) = follow(&replica, &mut ahead, (3, 6), usize::MAX);
        assert_eq!((entries[2].header.seq, entries[2].content()), (Some(6), None));
    }
}

#[test]
fn fifty_old_messages_of_an_active_room_need_at_most_two_pages() {
    let (mut replica, text) = (aged(), Content::text("x".repeat(200)));
    for number in 0..1_500 {
        // Edits and replies refer to messages in earlier pages.
        let action = match number % 25 {
            0 => EDIT,
            1 => Action::Reply { room: ROOM, target: 3 },
            _ => SEND,
        };
        assert!(replica.run(ANN, action, &text).is_ok());
    }
    replica.fill();
    replica.archive_all();
    assert!(replica.pages().iter().filter(|page| page.id.kind == PageKind::Room(ROOM)).count() > 3);
    for seq in (60..1_400).step_by(20) {
        for (after, before) in [(seq, 0), (0, seq)] {
            let request = HistoryRequest { after, before, limit: 50, ..HISTORY };
            let source = Recording(&replica.store, Mutex::default());
            let page = read::history(&Merged::new(&replica.rows, &source), BOB, ROOM, &request).unwrap().unwrap();
            let Ok(announced) = read::history::archived_pages(&replica.rows, BOB, ROOM, &request);
            let used = source.1.into_inner().unwrap();
            assert!(page.entries.len() == 50 && used.len() <= 2, "{used:?}");
            assert_eq!(BTreeSet::from_iter(announced.iter().map(|(page, _)| page.id)), used);
        }
    }
    assert_eq!(read::history::archived_pages(&replica.rows, CID, ROOM, &HISTORY), Ok(vec![]));
}

#[test]
fn list_versions_need_no_page_and_change_with_an_archived_message() {
    let mut replica = aged();
    let due = Content { due: Some("9".into()), ..Content::default() };
    assert!(replica.run(ANN, Action::AskAcknowledgement { room: ROOM, target: 3 }, &due).is_ok());
    assert!(replica.run(BOB, Action::Save { room: ROOM, target: 3, remind_us: 0 }, &Content::default()).is_ok());
    let archived_versions = |replica: &mut Replica| {
        replica.archive(&[PageRows::collect(&replica.rows, super::PAGE, 3).unwrap().unwrap()]);
        read::list_versions(&replica.offline(), BOB).unwrap()[&ROOM].clone()
    };
    let before = archived_versions(&mut replica);
    let redact = replica.command(ANN, Action::RedactMessage { room: ROOM, target: 3 }, &Content::default());
    assert!(seq_of(replica.apply_recalling(&redact)).is_ok());
    let after = archived_versions(&mut replica);
    assert!(before[0] != after[0] && before[2] != after[2], "{before:?} {after:?}");
}

// Promise files-stay-intact.
#[test]
fn file_of_an_archived_message_is_never_reported_as_unattached() {
    let mut replica = aged();
    assert_eq!((replica.run(ANN, SEND, &with_file(7)), replica.run(ANN, SEND, &Content::text("a"))), (Ok(8), Ok(9)));
    replica.fill();
    replica.delay_us = 100 * super::DAY_US;
    replica.archive_all();
    let [attached, unsent] = [7, 8].map(|id| BTreeSet::from([FileId::from_bytes([id; 16])]));
    assert_eq!(read::attached(&replica.merged(), ANN, &attached, None).map(|(found, _)| found[0].seq), Ok(8));
    assert!(matches!(read::attached(&replica.offline(), ANN, &attached, None), Err(MergeError::NeedsPage(_))));
    assert_eq!(read::attached(&replica.offline(), ANN, &unsent, None), Ok((vec![], None)));
}

#[test]
fn search_for_new_links_skips_archived_history() {
    let mut replica = archived();
    replica.fill();
    let since_us = replica.shard.last_us() + 1;
    assert_eq!(replica.run(ANN, SEND, &Content::text("https://a.example")), Ok(8));
    let found = read::link_preview::new_links(&replica.offline(), SHARD, 0, since_us, 10);
    assert_eq!(found.map(|(links, next)| (links[0].seq, next)), Ok((8, replica.shard.record_size())));
}
