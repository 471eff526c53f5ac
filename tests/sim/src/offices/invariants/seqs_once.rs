//! No seq is assigned twice, and seqs are skipped only by a recorded forced failover. Every entry that was acked, shown
//! or stored in the office keeps its seq, or that seq is skipped. Followers miss nothing else.

use hansard_domain::Kind;

use super::{Case, Ending};
use crate::{evidence::Room, history::Seen, invariants::shows};

pub(super) fn check(case: &Case<'_>) -> Vec<String> {
    let mut violations = Vec::new();
    for (id, room) in &case.evidence.rooms {
        let mut head = 0;
        for entry in &room.entries {
            let is_failover = entry.kind == Kind::RoomRestored && case.story.ending != Ending::Rejoin;
            if entry.seq != head + 1 && !(is_failover && entry.target == Some(head)) {
                violations.push(format!("{id} has {entry:?} after seq {head}"));
            }
            head = entry.seq;
        }
        for was in case.in_office.rooms.get(id).into_iter().flat_map(|before| &before.entries) {
            let is = case.evidence.entry(id, was.seq);
            if is.is_none_or(|is| is.request != was.request) && !is_skipped(room, was.seq, was.seq) {
                violations.push(format!("{id} had {was:?} in the office, and has {is:?}"));
            }
        }
    }
    for ((client, id), seen) in &case.history.seen {
        let Some(room) = case.evidence.rooms.get(id) else { continue };
        let mut cursor = 0;
        for (_, item) in seen {
            let (from, to) = item.span();
            let fits = match item {
                Seen::Event(shown) => case.evidence.entry(id, from).is_some_and(|is| shows(shown, is, &room.entries)),
                Seen::Gap(..) => is_hidden(room, &case.history.people[client], to),
                Seen::Hole(..) => false,
            };
            if from != cursor + 1 || !(fits || is_skipped(room, from, to)) {
                violations.push(format!("client{client} saw {item:?} in {id} after seq {cursor}"));
            }
            cursor = to;
        }
    }
    violations
}

/// An edit is hidden from members who joined after the message that it changes.
fn is_hidden(room: &Room, person: &str, seq: u64) -> bool {
    let edit = room.entries.iter().find(|entry| entry.seq == seq && entry.kind == Kind::Edit);
    !room.sees(person, seq) || edit.and_then(|edit| edit.target).is_some_and(|target| !room.sees(person, target))
}

fn is_skipped(room: &Room, from: u64, to: u64) -> bool {
    let mut failovers = room.entries.iter().filter(|entry| entry.kind == Kind::RoomRestored);
    failovers.any(|entry| entry.target.is_some_and(|kept| kept < from) && to < entry.seq)
}
