//! Checks the invariants of rooms against a simple model.

use std::collections::HashMap;

use proptest::prelude::*;

use super::{PEOPLE, ROOMS, any_commands, some_room, someone};
use crate::base::ids::{PersonId, RoomId};
use crate::base::kind::Kind;
use crate::crypto::tree::Frontier;
use crate::level::REJOIN_CONSENT;
use crate::lookup::leaf::leaf;
use crate::model::entry::{Entry, GapReason};
use crate::model::room::{Role, Visibility};
use crate::proposal::batch::Batch;
use crate::proposal::command::Command;
use crate::proposal::outcome::Outcome;
use crate::read::{HistoryRequest, history, members, membership, mentions, pins, room, unread};
use crate::shard::Shard;
use crate::store::rows::MemRows;
use crate::testkit::SHARD;

fn page(rows: &MemRows, person: PersonId, room: RoomId, request: HistoryRequest) -> Option<crate::read::Page> {
    let Ok(page) = history(rows, person, room, &request);
    page.ok()
}

const ALL: HistoryRequest = HistoryRequest { after: 0, before: 0, limit: 1_000, limit_bytes: 1 << 20, from_now: false };

/// The reference model: returns the seqs that `person` may see. From the seq `consent_from` onwards, an invitation does
/// not re-add a user who left.
fn may_see(entries: &[Entry], consent_from: u64, person: PersonId) -> Vec<u64> {
    let public = entries[0].visibility == Some(Visibility::Public);
    let (mut seen, mut inside, mut left) = (Vec::new(), false, false);
    for entry in entries {
        let concerns_person = match entry.kind {
            Kind::RoomCreated => entry.actor == person || entry.person == Some(person),
            Kind::Joined | Kind::Left => entry.actor == person,
            Kind::Invited | Kind::Removed => entry.person == Some(person),
            _ => false,
        };
        let ends = matches!(entry.kind, Kind::Left | Kind::Removed);
        let only_invited = entry.kind == Kind::Invited && left && entry.seq >= consent_from;
        if concerns_person && inside == ends {
            left = entry.kind == Kind::Left || only_invited;
        }
        if concerns_person && !ends && !only_invited {
            inside = true;
            if public {
                seen = (1..entry.seq).collect();
            }
        }
        // An edit, pin or reaction must not reveal a message that the user cannot see.
        let refers_to_message =
            matches!(entry.kind, Kind::Edit | Kind::Pinned | Kind::Unpinned | Kind::Reaction | Kind::ReactionEnded);
        let of_unseen = refers_to_message && entry.target.is_none_or(|target| !seen.contains(&target));
        if inside && !of_unseen {
            seen.push(entry.seq);
        }
        if concerns_person && ends {
            inside = false;
        }
    }
    seen
}

fn check_room(rows: &MemRows, id: RoomId, entries: &[Entry], consent_from: u64) -> Result<(), TestCaseError> {
    let Ok(Some(state)) = room(rows, id) else { panic!("a room with entries is there") };
    prop_assert_eq!(state.head, entries.len() as u64);
    let mut current = 0;
    for person in (0..PEOPLE).map(someone) {
        let expected = may_see(entries, consent_from, person);
        let found = page(rows, person, id, ALL);
        let seqs: Vec<u64> = found.iter().flat_map(|p| &p.entries).map(|e| e.seq).collect();
        prop_assert_eq!(&seqs, &expected, "person {:?}", person);
        let Ok(listing) = members(rows, person, id, None, 1_000);
        let Ok(listing) = listing else { continue };
        current = listing.items.len() as u64;
        prop_assert_eq!(current, state.members);
        let owners = listing.items.iter().filter(|m| m.role == Role::Owner).count() as u64;
        prop_assert_eq!(owners, state.owners);
        prop_assert!(owners > 0 || state.visibility == Visibility::Direct, "a room has an owner");
        let Ok(counts) = unread(rows, person, &[id]);
        let Ok(Some(member)) = membership(rows, id, person) else { panic!("only members can list members") };
        if member.hidden {
            prop_assert!(counts.is_empty(), "a hidden room has no unread counts");
            continue;
        }
        let from = listing.items.iter().find(|m| m.person == person).expect("a member").since;
        let from = if state.visibility == Visibility::Public { 1 } else { from };
        let low = counts[0].read.max(from - 1);
        let redacted = |seq| entries.iter().any(|e| e.kind == Kind::Redaction && e.target == Some(seq));
        let to_read = |e: &&Entry| e.kind.is_message() && e.seq > low && e.actor != person && !redacted(e.seq);
        let messages = entries.iter().filter(to_read).count() as u64;
        prop_assert_eq!(counts[0].messages, messages);
        let replies = entries.iter().filter(to_read).filter(|e| e.kind == Kind::Reply).count() as u64;
        prop_assert_eq!(counts[0].thread_messages, replies);
    }
    prop_assert!(current == state.members, "a member can list the members, unless there are none");
    Ok(())
}

fn check_pages(rows: &MemRows, id: RoomId, person: PersonId, limit: usize) -> Result<(), TestCaseError> {
    let Some(full_page) = page(rows, person, id, ALL) else {
        return Ok(());
    };
    for backwards in [false, true] {
        let mut found = Vec::new();
        let mut request = HistoryRequest { limit, limit_bytes: 20, ..ALL };
        request.before = if backwards { full_page.head + 1 } else { 0 };
        loop {
            let part = page(rows, person, id, request).expect("the room is still there");
            prop_assert_eq!(part.head, full_page.head);
            if part.from == 0 {
                break;
            }
            let mut covered: Vec<u64> = part.entries.iter().map(|e| e.seq).collect();
            for gap in &part.gaps {
                prop_assert!(matches!(gap.reason, GapReason::BeforeMembership | GapReason::Withheld));
                covered.extend(gap.from..=gap.to);
            }
            covered.sort_unstable();
            prop_assert_eq!(covered, (part.from..=part.to).collect::<Vec<_>>());
            match backwards {
                true => {
                    prop_assert_eq!(part.to, request.before - 1);
                    request.before = part.from;
                    found.splice(0..0, part.entries);
                }
                false => {
                    prop_assert_eq!(part.from, request.after + 1);
                    request.after = part.to;
                    found.extend(part.entries);
                }
            }
            if request.before == 1 {
                break;
            }
        }
        prop_assert_eq!(&found, &full_page.entries);
    }
    Ok(())
}

fn check_hidden(rows: &MemRows, id: RoomId, entries: &[Entry]) -> Result<(), TestCaseError> {
    let redacted: Vec<u64> = entries.iter().filter(|e| e.kind == Kind::Redaction).filter_map(|e| e.target).collect();
    for person in (0..PEOPLE).map(someone) {
        for shown in page(rows, person, id, ALL).iter().flat_map(|p| &p.entries) {
            let message = shown.kind.is_message() && redacted.contains(&shown.seq);
            let edit = shown.kind == Kind::Edit && redacted.contains(&shown.target.unwrap_or_default());
            prop_assert_eq!(shown.content.is_empty(), message || edit, "{:?}", shown);
        }
    }
    Ok(())
}

/// Checks that threads, pins and mentions refer only to entries that the user can see.
fn check_threads_pins_and_mentions(rows: &MemRows, id: RoomId, entries: &[Entry]) -> Result<(), TestCaseError> {
    let redacted = |seq| entries.iter().any(|e| e.kind == Kind::Redaction && e.target == Some(seq));
    for person in (0..PEOPLE).map(someone) {
        let Some(full_page) = page(rows, person, id, ALL) else { continue };
        let seen = |seq: u64| full_page.entries.iter().any(|e| e.seq == seq);
        let replies = |root| {
            let of = full_page.entries.iter().filter(move |e| e.kind == Kind::Reply && e.target == Some(root));
            of.map(|e| e.seq).filter(|seq| !redacted(*seq)).collect::<Vec<_>>()
        };
        let expected = full_page.entries.iter().filter(|e| e.kind.is_message()).map(|e| (e.seq, replies(e.seq)));
        let expected: Vec<_> = expected.filter(|(_, replies)| !replies.is_empty()).collect();
        let found = full_page.threads.iter().map(|of| (of.seq, of.replies, of.last)).collect::<Vec<_>>();
        let counted = expected.iter().map(|(seq, replies)| (*seq, replies.len() as u64, replies[replies.len() - 1]));
        prop_assert_eq!(found, counted.collect::<Vec<_>>());
        let Ok(pins) = pins(rows, person, id);
        for pin in pins.into_iter().flatten() {
            prop_assert!(seen(pin.seq) && !redacted(pin.seq) && pin.kind.is_message());
        }
        let Ok(mentions) = mentions(rows, person, None, 1_000);
        for mention in mentions.items.iter().filter(|mention| mention.room == id) {
            let entry = &mention.entry;
            prop_assert!(seen(entry.seq) && !redacted(entry.seq) && entry.actor != person);
        }
    }
    Ok(())
}

proptest! {
    // Promise members-only.
    #[test]
    fn room_invariants_hold_for_any_commands(commands in any_commands(), size in 1usize..20, limit in 1usize..5) {
        let mut rows = MemRows::default();
        let Ok(mut shard) = Shard::load(SHARD, &rows);
        let mut rooms: HashMap<RoomId, Vec<Entry>> = HashMap::new();
        let mut consent_from: HashMap<RoomId, u64> = HashMap::new();
        let mut outcomes = HashMap::new();
        let mut last_us = i64::MIN;
        let mut rest = &commands[..];
        while !rest.is_empty() {
            // A command that may raise the level gets its own batch, so that a batch's entries have one level.
            let raises = |command: &Command| command.level > shard.level();
            let together = rest.iter().take(size).position(raises).map_or(size.min(rest.len()), |at| at.max(1));
            let (batch, later) = rest.split_at(together);
            rest = later;
            let applied_batch = Batch { commands: batch.to_vec() };
            let Ok(applied) = shard.apply(&rows, &[&applied_batch]);
            rows.commit(&applied.changes);
            for (command, outcome) in batch.iter().zip(applied.outcomes) {
                let intent = (command.actor, command.action.scope(command.actor), command.request);
                // Opening an existing DM creates nothing, and does not use up the request id.
                let direct = matches!(command.action, crate::proposal::command::Action::CreateRoom { peer: Some(_), .. });
                match outcome {
                    Outcome::Committed { seq, repeated: true, .. } if direct => prop_assert_eq!(seq, 1),
                    Outcome::Committed { seq, time_us, .. } => {
                        let first = *outcomes.entry(intent).or_insert((seq, time_us));
                        prop_assert_eq!(first, (seq, time_us), "one outcome per request");
                    }
                    Outcome::Refused(_) => {}
                }
            }
            for event in applied.updates.events(&[applied_batch]) {
                let entries = rooms.entry(event.room).or_default();
                prop_assert_eq!(event.entry.seq, entries.len() as u64 + 1, "no holes");
                prop_assert!(event.entry.time_us > last_us, "time runs forwards");
                last_us = event.entry.time_us;
                if shard.level() >= REJOIN_CONSENT {
                    consent_from.entry(event.room).or_insert(event.entry.seq);
                }
                entries.push(event.entry);
            }
        }
        for id in (0..ROOMS).map(some_room) {
            let Some(entries) = rooms.get(&id) else { continue };
            check_room(&rows, id, entries, consent_from.get(&id).copied().unwrap_or(u64::MAX))?;
            check_hidden(&rows, id, entries)?;
            check_threads_pins_and_mentions(&rows, id, entries)?;
            for person in (0..PEOPLE).map(someone) {
                check_pages(&rows, id, person, limit)?;
            }
        }
        let mut tree = Frontier::default();
        for index in 0..shard.record_size() {
            let Ok(Some(leaf)) = leaf(&rows, SHARD, index) else { panic!("the audit log has no holes") };
            prop_assert_eq!(leaf.header.index, index);
            prop_assert!(leaf.header.encode().len() + 32 <= crate::limits::MAX_LEAF_BYTES);
            tree.push(leaf.hash());
        }
        prop_assert_eq!(tree.root(), shard.record_root());
    }
}
