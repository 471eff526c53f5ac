//! Each invariant of webhooks detects the defect that it is meant for.

use super::*;
use crate::hooks::notes::{Post, Url};

const ROOM: &str = "room";

fn entry(seq: u64, kind: Kind, actor: &str, about: &str) -> Stored {
    Stored {
        seq,
        kind,
        actor: actor.to_owned(),
        person: (kind != Kind::Message).then(|| about.to_owned()),
        time_us: 0,
        request: String::new(),
        target: None,
        text: if kind == Kind::Message { about.to_owned() } else { String::new() },
        redacted: false,
        level: 4,
        recovered: false,
        origin: None,
    }
}

fn request(seq: u64, text: &str) -> Request {
    Request { outgoing: 0, id: format!("id{seq}"), seq, text: text.to_owned(), is_signed: true, is_accepted: true }
}

/// Returns the invariants that a correct run violates after `change`.
fn violated(change: impl FnOnce(&mut Notes, &mut Vec<Stored>, &mut Sent)) -> Vec<String> {
    let url = Url { room: ROOM.to_owned(), hook: "in".to_owned(), path: String::new(), state: UrlState::Valid };
    let mut notes = Notes {
        posts: vec![Post { url, text: "alert".to_owned(), outcome: PostOutcome::Acked }],
        outgoing: vec![Outgoing { room: ROOM.to_owned(), hook: "out".to_owned(), secrets: Vec::new() }],
        requests: vec![request(3, "first"), request(5, "second"), request(3, "first")],
        ..Notes::default()
    };
    let mut entries = vec![
        entry(1, Kind::RoomCreated, "owner", "owner"),
        entry(2, Kind::HookAdded, "owner", "out"),
        entry(3, Kind::Message, "owner", "first"),
        entry(4, Kind::Message, "in", "alert"),
        entry(5, Kind::Message, "owner", "second"),
    ];
    let mut sent = Sent { hook: "out".to_owned(), seqs: vec![3, 5], head: 6 };
    change(&mut notes, &mut entries, &mut sent);
    let case = Case { notes: &notes, rooms: BTreeMap::from([(ROOM.to_owned(), entries)]), sent: vec![sent] };
    let name = |violation: &String| violation.split(':').next().unwrap().to_owned();
    case.violations().iter().map(name).collect::<BTreeSet<_>>().into_iter().collect()
}

#[test]
fn correct_run_with_a_repeated_delivery_passes() {
    assert_eq!(violated(|_, _, _| {}), [""; 0]);
}

#[test]
fn lost_duplicated_and_late_posts_are_detected() {
    assert_eq!(violated(|_, entries, _| entries.retain(|entry| entry.seq != 4)), ["posted_once"]);
    assert_eq!(violated(|_, entries, _| entries.push(entry(6, Kind::Message, "in", "alert"))), ["posted_once"]);
    assert_eq!(violated(|notes, _, _| notes.posts[0].outcome = PostOutcome::Refused), ["posted_once"]);
    assert_eq!(violated(|notes, _, _| notes.posts[0].url.state = UrlState::Ended), ["revoked_posts_nothing"]);
    let revocation = entry(3, Kind::HookRemoved, "owner", "in");
    assert_eq!(violated(|_, entries, _| entries.push(revocation)), ["revoked_posts_nothing"]);
}

#[test]
fn skipped_changed_and_unrecorded_deliveries_are_detected() {
    assert_eq!(violated(|notes, _, _| notes.requests[0].is_accepted = false), ["delivered_in_order"]);
    assert_eq!(violated(|notes, _, _| notes.requests[2].id.push('x')), ["delivered_unchanged"]);
    assert_eq!(violated(|notes, _, _| notes.requests[1].text.clear()), ["delivered_unchanged"]);
    assert_eq!(violated(|notes, _, _| notes.requests[1].is_signed = false), ["delivered_unchanged"]);
    assert_eq!(violated(|notes, _, _| notes.requests.truncate(1)), ["delivered_all"]);
    assert_eq!(violated(|_, _, sent| sent.seqs.truncate(1)), ["delivery_recorded"]);
    assert_eq!(violated(|_, entries, _| entries.push(entry(6, Kind::Removed, "owner", "out"))), ["delivery_recorded"]);
}
