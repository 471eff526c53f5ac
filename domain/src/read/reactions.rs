//! The reactions to the messages of a page.

use std::collections::{BTreeMap, BTreeSet};

use super::since;
use crate::base::ids::{PersonId, RoomId};
use crate::base::kind::Kind;
use crate::model::content::Content;
use crate::model::entry::Entry;
use crate::model::reactions::{decode_kinds, decode_own};
use crate::model::visible_ranges::VisibleRanges;
use crate::store::keys;
use crate::store::rows::{Rows, Table, expect_intact};

#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Reactions {
    pub seq: u64,
    /// The distinct reactions, in order of first use, at most 20.
    pub kinds: Vec<Reaction>,
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Reaction {
    /// An emoji, or a word.
    pub reaction: String,
    /// The number of users with this reaction.
    pub count: u64,
    /// Whether the reader is one of those users.
    pub own: bool,
}

/// Returns the reactions to a page's messages, by ascending seq. A reader who sees everything after a message gets the
/// stored totals. Otherwise, the totals are computed from the reactions that the reader may see.
pub(super) fn of_page<R: Rows>(
    rows: &R,
    (person, sight): (PersonId, &VisibleRanges),
    room: RoomId,
    entries: &[Entry],
) -> Result<Vec<Reactions>, R::Error> {
    let (before, since) = split_by_visibility(sight, entries);
    let mut found = replay_visible(rows, (person, sight), room, before)?;
    found.extend(stored_totals(rows, person, room, since)?);
    Ok(found)
}

/// Like [`of_page`], for messages whose seqs may be far apart.
pub(super) fn of_thread<R: Rows>(
    rows: &R,
    (person, sight): (PersonId, &VisibleRanges),
    room: RoomId,
    entries: &[Entry],
) -> Result<Vec<Reactions>, R::Error> {
    let (before, since) = split_by_visibility(sight, entries);
    let mut found = replay_visible(rows, (person, sight), room, before)?;
    for entry in since {
        found.extend(stored_totals(rows, person, room, std::slice::from_ref(entry))?);
    }
    Ok(found)
}

/// Splits entries into those that are followed by something the reader may not see, and the rest.
fn split_by_visibility<'a>(sight: &VisibleRanges, entries: &'a [Entry]) -> (&'a [Entry], &'a [Entry]) {
    entries.split_at(entries.partition_point(|entry| !sight.covers_all(entry.seq, u64::MAX)))
}

/// Returns whether `seq` is a message in `entries` with content. Redacting or erasing a message also hides its
/// reactions.
fn is_shown(entries: &[Entry], seq: u64) -> bool {
    let found = entries.binary_search_by_key(&seq, |entry| entry.seq);
    found.is_ok_and(|at| entries[at].kind.is_message() && !entries[at].content.is_empty())
}

/// Computes the totals by replaying the reaction entries that the reader may see.
fn replay_visible<R: Rows>(
    rows: &R,
    (person, sight): (PersonId, &VisibleRanges),
    room: RoomId,
    entries: &[Entry],
) -> Result<Vec<Reactions>, R::Error> {
    let Some(first) = entries.first() else { return Ok(Vec::new()) };
    let mut found: BTreeMap<u64, Vec<(String, BTreeSet<PersonId>)>> = BTreeMap::new();
    since::visit(rows, room, sight, first.seq, &mut |seq, row| {
        let target = row.target.filter(|target| is_shown(entries, *target));
        let reaction_text =
            || Content::decode(&row.entry(seq, false).content).ok().and_then(|content| content.reaction);
        match (row.kind, target) {
            (Kind::Reaction, Some(target)) => {
                if let Some(reaction) = reaction_text() {
                    let kinds = found.entry(target).or_default();
                    match kinds.iter_mut().find(|(kind, _)| *kind == reaction) {
                        Some((_, people)) => {
                            people.insert(row.actor);
                        }
                        None => kinds.push((reaction, BTreeSet::from([row.actor]))),
                    }
                }
            }
            (Kind::ReactionEnded, Some(target)) => {
                let kinds = found.entry(target).or_default();
                if let Some((_, people)) =
                    reaction_text().and_then(|ended| kinds.iter_mut().find(|(kind, _)| *kind == ended))
                {
                    people.remove(&row.actor);
                }
                kinds.retain(|(_, people)| !people.is_empty());
            }
            _ => {}
        }
        true
    })?;
    let to_reaction = |(reaction, people): (String, BTreeSet<PersonId>)| Reaction {
        reaction,
        count: people.len() as u64,
        own: people.contains(&person),
    };
    let found = found.into_iter().filter(|(_, kinds)| !kinds.is_empty());
    Ok(found.map(|(seq, kinds)| Reactions { seq, kinds: kinds.into_iter().map(to_reaction).collect() }).collect())
}

fn stored_totals<R: Rows>(
    rows: &R,
    person: PersonId,
    room: RoomId,
    entries: &[Entry],
) -> Result<Vec<Reactions>, R::Error> {
    let (Some(first), Some(last)) = (entries.first(), entries.last()) else { return Ok(Vec::new()) };
    let (from, to) = (keys::event(room, first.seq), keys::after(&keys::event(room, last.seq)));
    let mut found = Vec::new();
    rows.scan(Table::Reaction, &from, &to, false, &mut |key, value| {
        let seq = keys::last_seq(key);
        if is_shown(entries, seq) {
            found.push((seq, expect_intact(decode_kinds(value), Table::Reaction)));
        }
        true
    })?;
    if found.is_empty() {
        return Ok(Vec::new());
    }
    let mut own = Vec::new();
    let reacted = |seq| keys::reacted(room, person, seq);
    let (from, to) = (reacted(first.seq), keys::after(&reacted(last.seq)));
    rows.scan(Table::Reacted, &from, &to, false, &mut |key, value| {
        let kinds = expect_intact(decode_own(value), Table::Reacted);
        own.extend(kinds.into_iter().map(|first| (keys::last_seq(key), first)));
        true
    })?;
    let seen = found.into_iter().map(|(seq, kinds)| {
        let kinds = kinds.into_iter().map(|kind| Reaction {
            // A reaction that cannot be decrypted is still counted.
            reaction: Content::decode(&kind.content.open())
                .ok()
                .and_then(|content| content.reaction)
                .unwrap_or_default(),
            count: kind.count,
            own: own.contains(&(seq, kind.first)),
        });
        Reactions { seq, kinds: kinds.collect() }
    });
    Ok(seen.collect())
}
