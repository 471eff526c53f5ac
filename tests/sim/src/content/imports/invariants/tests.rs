//! Each invariant detects the defect that it is meant for.

use std::collections::BTreeSet;

use hansard_client::v1::Unread;

use super::*;
use crate::evidence::{Origin, Room};

const ORIGIN: Origin = Origin { import: 7, time_us: 1 };

struct World {
    notes: Notes,
    /// The `imported` entry, a message, a live message, a reply, a reaction and an edit.
    entries: Vec<Stored>,
    other_room: Vec<Stored>,
    fetched: Vec<String>,
    unread: Unread,
    unacknowledged: usize,
}

fn entry(seq: u64, kind: Kind, target: Option<u64>, text: &str) -> Stored {
    Stored {
        seq,
        kind,
        actor: "ann".to_owned(),
        person: None,
        time_us: 0,
        request: format!("item{seq}"),
        target,
        text: text.to_owned(),
        redacted: false,
        level: 4,
        recovered: false,
        origin: (kind != Kind::Imported && text != LIVE_MARKER).then_some(ORIGIN),
    }
}

fn expected(entry: &Stored) -> Expected {
    Expected {
        kind: entry.kind,
        request: (entry.kind != Kind::Edit).then(|| entry.request.clone()),
        author: entry.actor.clone(),
        text: entry.text.clone(),
        target: entry.target.map(|seq| format!("item{seq}")),
        origin: ORIGIN,
    }
}

/// Returns the invariants that a correct run violates after `change`.
fn violated(change: impl FnOnce(&mut World)) -> Vec<String> {
    let entries = vec![
        entry(1, Kind::Imported, None, ""),
        entry(2, Kind::Message, None, "root"),
        entry(3, Kind::Message, None, LIVE_MARKER),
        entry(4, Kind::Reply, Some(2), "reply"),
        entry(5, Kind::Reaction, Some(4), ""),
        entry(6, Kind::Edit, Some(2), "edited"),
    ];
    let expected = entries.iter().filter(|entry| entry.origin.is_some()).map(expected).collect();
    let mut world = World {
        notes: Notes { approved: vec![ORIGIN.import], ..Notes::default() },
        entries,
        other_room: vec![entry(1, Kind::Message, None, LIVE_MARKER)],
        fetched: vec!["https://pages.example/a-0".to_owned()],
        unread: Unread { messages: 1, ..Unread::default() },
        unacknowledged: 0,
    };
    change(&mut world);
    let World { mut notes, entries, other_room, fetched, unread, unacknowledged } = world;
    let live = vec![(3, LIVE_MARKER.to_owned())];
    notes
        .rooms
        .insert(0, RoomNotes { id: "imported".to_owned(), expected, unacknowledged, live, unread: Some(unread) });
    let is_ordinary = other_room.iter().all(|entry| entry.origin.is_none());
    let mut evidence = Evidence::default();
    for (id, entries) in [("imported", entries), ("other", other_room)] {
        evidence.rooms.insert(id.to_owned(), Room { entries, ..Room::default() });
    }
    let violations = check(&notes, &fetched, &mut evidence);
    assert!(!evidence.rooms.contains_key("imported"));
    assert_eq!(evidence.rooms.contains_key("other"), is_ordinary, "the other invariants keep their rooms");
    let name = |violation: &String| violation.split(':').next().unwrap().to_owned();
    violations.iter().map(name).collect::<BTreeSet<_>>().into_iter().collect()
}

#[test]
fn correct_run_passes() {
    assert_eq!(violated(|_| {}), [""; 0]);
}

#[test]
fn lost_repeated_and_reordered_items_are_detected() {
    assert_eq!(violated(|it| it.entries.truncate(5)), ["import_once"]);
    assert_eq!(violated(|it| it.entries.push(entry(7, Kind::Edit, Some(2), "edited"))), ["import_once"]);
    assert_eq!(violated(|it| it.entries.swap(4, 5)), ["import_once"]);
    assert_eq!(violated(|it| it.entries[1].actor = "importer".to_owned()), ["import_once"]);
    assert_eq!(violated(|it| it.entries.retain(|entry| entry.seq != 3)), ["import_once"]);
}

#[test]
fn unfinished_import_may_lack_only_its_last_items() {
    let without = |seqs: &[u64]| {
        violated(|it| {
            it.unacknowledged = 2;
            it.entries.retain(|entry| !seqs.contains(&entry.seq));
        })
    };
    assert_eq!(without(&[5, 6]), [""; 0]);
    assert_eq!(without(&[5]), ["import_once"]);
    assert_eq!(without(&[4, 5, 6]), ["import_once"]);
}

#[test]
fn missing_and_wrong_marks_are_detected() {
    assert_eq!(violated(|it| it.entries[3].origin = None), ["import_marked"]);
    assert_eq!(violated(|it| it.entries[3].origin = Some(Origin { time_us: 2, ..ORIGIN })), ["import_marked"]);
    assert_eq!(violated(|it| it.entries[2].origin = Some(ORIGIN)), ["import_marked"]);
    assert_eq!(violated(|it| it.entries[0].seq = 9), ["import_marked"]);
    assert_eq!(violated(|it| it.entries.push(entry(7, Kind::Imported, None, ""))), ["import_marked"]);
}

#[test]
fn wrong_targets_are_detected() {
    assert_eq!(violated(|it| it.entries[3].target = Some(3)), ["import_targets"]);
    assert_eq!(violated(|it| it.entries[5].target = None), ["import_targets"]);
}

#[test]
fn notifications_and_previews_are_detected() {
    assert_eq!(violated(|it| it.unread.messages = 3), ["import_quiet"]);
    assert_eq!(violated(|it| it.unread.mentions = 1), ["import_quiet"]);
    assert_eq!(violated(|it| it.unread.reply_seqs.push(4)), ["import_quiet"]);
    assert_eq!(violated(|it| it.fetched.push(LINK_MARKER.to_owned())), ["import_quiet"]);
}

#[test]
fn unapproved_and_late_imports_are_detected() {
    assert_eq!(violated(|it| it.notes.approved.clear()), ["import_approved"]);
    assert_eq!(violated(|it| it.notes.trespasses.push("import 8 added a room".to_owned())), ["import_approved"]);
    assert_eq!(violated(|it| it.other_room.push(entry(2, Kind::RoomCreated, None, ""))), ["import_approved"]);
    assert_eq!(violated(|it| it.entries.push(entry(7, Kind::Message, None, "late"))), ["import_once"]);
}
