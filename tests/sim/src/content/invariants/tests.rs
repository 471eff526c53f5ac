//! Each invariant detects the defect that it is meant for.

use hansard_client::v1::LinkPreview;

use super::*;
use crate::content::notes::Message;

const LINK: &str = "https://pages.example/a-0";

struct World {
    notes: RoomNotes,
    entries: Vec<Stored>,
    profile: Vec<Stored>,
    fetched: Vec<String>,
}

fn entry(seq: u64, kind: Kind, target: Option<u64>, text: &str) -> Stored {
    Stored {
        seq,
        kind,
        actor: String::new(),
        person: None,
        time_us: 0,
        request: String::new(),
        target,
        text: text.to_owned(),
        redacted: false,
        level: 4,
        recovered: false,
        origin: None,
    }
}

fn save(text: &str, replaces: u64, seq: Option<u64>) -> Save {
    Save { thread: 0, text: text.to_owned(), replaces, seq }
}

/// Returns the invariants that a correct run violates after `change`.
fn violated(change: impl FnOnce(&mut World)) -> Vec<String> {
    let (prefix, link) = (LINK.trim_end_matches('0').to_owned(), Some(LINK.to_owned()));
    let message = Message { seq: 2, prefix, thread: 1, also_in_room: true, link, ..Message::default() };
    let link_previews = vec![LinkPreview { url: LINK.to_owned(), title: title_of(LINK), ..LinkPreview::default() }];
    let event = Event { seq: 2, thread_seq: 1, also_in_room: true, link_previews, ..Event::default() };
    let notes = RoomNotes {
        messages: vec![message.clone()],
        views: vec![(message, vec![event])],
        saves: vec![save("a", 0, Some(5)), save("b", 5, Some(6)), save("c", 5, None), save("", 6, Some(6))],
        listings: vec![
            Listing { thread: 0, known_saves: 2, shown: Some((6, "b".to_owned())) },
            Listing { thread: 0, known_saves: 4, shown: None },
        ],
        unread: vec![(0, 0), (2, 0)],
        statuses: vec!["away".to_owned()],
        shown_statuses: vec!["away".to_owned()],
        ..RoomNotes::default()
    };
    let entries = vec![
        entry(2, Kind::Reply, Some(1), LINK),
        entry(4, Kind::LinkPreview, Some(2), LINK),
        entry(5, Kind::Draft, None, "a"),
        entry(6, Kind::Draft, None, "b"),
    ];
    let profile = vec![entry(2, Kind::Message, None, &format!("Status: {EMOJI} away"))];
    let mut world = World { notes, entries, profile, fetched: vec![LINK.to_owned()] };
    change(&mut world);
    let World { notes, entries, profile, fetched } = &world;
    let violations = Case { notes, entries, profile, fetched }.violations();
    let name = |violation: &String| violation.split(':').next().unwrap().to_owned();
    violations.iter().map(name).collect::<BTreeSet<_>>().into_iter().collect()
}

#[test]
fn correct_run_passes() {
    assert_eq!(violated(|_| {}), [""; 0]);
}

#[test]
fn copied_misplaced_and_miscounted_replies_are_detected() {
    assert_eq!(violated(|it| it.entries.push(entry(7, Kind::Message, None, LINK))), ["reply_once"]);
    assert_eq!(violated(|it| it.notes.views[0].1[0].also_in_room = false), ["reply_once"]);
    assert_eq!(violated(|it| it.notes.views[0].1.clear()), ["reply_once"]);
    assert_eq!(violated(|it| it.notes.unread[1] = (2, 1)), ["unread_counted"]);
}

#[test]
fn repeated_late_and_outdated_previews_are_detected() {
    assert_eq!(violated(|it| it.entries.push(entry(7, Kind::LinkPreview, Some(2), LINK))), ["previewed_once"]);
    assert_eq!(violated(|it| it.entries.insert(1, entry(3, Kind::Redaction, Some(2), ""))), ["previewed_once"]);
    assert_eq!(violated(|it| it.notes.views[0].0.link = None), ["preview_current"]);
    assert_eq!(violated(|it| it.notes.views[0].0.is_deleted = true), ["preview_current"]);
    let erase_only_the_message = |it: &mut World| {
        it.notes.messages[0].is_erased = true;
        it.entries[0].text.clear();
        it.notes.unread[1] = (1, 0);
    };
    assert_eq!(violated(erase_only_the_message), ["preview_erased"]);
}

#[test]
fn overwritten_outdated_and_leaked_drafts_are_detected() {
    assert_eq!(violated(|it| it.notes.saves[1].replaces = 0), ["draft_replaces"]);
    assert_eq!(violated(|it| it.entries.push(entry(7, Kind::Draft, None, "c"))), ["draft_replaces"]);
    assert_eq!(violated(|it| it.notes.listings[0].shown = Some((5, "a".to_owned()))), ["draft_current"]);
    assert_eq!(violated(|it| it.notes.listings[0].known_saves = 4), ["draft_current"]);
    assert_eq!(violated(|it| it.notes.saves[3].seq = None), ["draft_current"]);
    let draft = Event { seq: 5, kind: Kind::Draft.name().to_owned(), ..Event::default() };
    assert_eq!(violated(|it| it.notes.received.push(draft)), ["draft_private"]);
    assert_eq!(violated(|it| it.fetched.push(DRAFT_MARKER.to_owned())), ["draft_private"]);
}

#[test]
fn lost_and_unrecorded_statuses_are_detected() {
    assert_eq!(violated(|it| it.profile.clear()), ["status_recorded"]);
    assert_eq!(violated(|it| it.notes.shown_statuses.push("busy".to_owned())), ["status_recorded"]);
}
