//! The invariants of imports.

#[cfg(test)]
mod tests;

use hansard_domain::Kind;

use super::notes::{Expected, LINK_MARKER, LIVE_MARKER, Notes, RoomNotes};
use crate::evidence::{Evidence, Stored};

struct Case<'a> {
    notes: &'a RoomNotes,
    entries: &'a [Stored],
}

type Check = fn(&Case<'_>) -> Vec<String>;

const ALL: [(&str, Check); 4] = [
    ("import_once", import_once),
    ("import_marked", import_marked),
    ("import_targets", import_targets),
    ("import_quiet", import_quiet),
];

/// Returns the violations, and takes the imported rooms out of the evidence. `fetched` has the workers' requests.
pub(in crate::content) fn check(notes: &Notes, fetched: &[String], evidence: &mut Evidence) -> Vec<String> {
    let mut violations =
        Vec::from_iter(import_approved(notes, evidence).iter().map(|it| format!("import_approved: {it}")));
    let fetched = fetched.iter().filter(|url| url.contains(LINK_MARKER));
    violations.extend(fetched.map(|url| format!("import_quiet: {url} was fetched")));
    for (expected, read) in &notes.repair_reads {
        // After a leap of all clocks, retention may have erased some of the texts.
        let is_right = expected == read || (notes.has_leapt && read.iter().all(|text| expected.contains(text)));
        violations
            .extend((!is_right).then(|| format!("import_repaired: a member reads {read:?} instead of {expected:?}")));
    }
    for room in notes.rooms.values() {
        let entries = evidence.rooms.remove(&room.id).map(|room| room.entries).unwrap_or_default();
        for (name, check) in ALL {
            violations.extend(check(&Case { notes: room, entries: &entries }).iter().map(|it| format!("{name}: {it}")));
        }
    }
    evidence.rooms.retain(|_, room| room.entries.iter().all(|entry| entry.origin.is_none()));
    violations
}

fn is_live(entry: &Stored) -> bool {
    entry.text.starts_with(LIVE_MARKER)
}

impl Case<'_> {
    /// Returns the entries that must come from items, whether or not they are marked as imported.
    fn items(&self) -> impl Iterator<Item = &Stored> {
        let is_item = |entry: &&Stored| matches!(entry.kind, Kind::Message | Kind::Reply | Kind::Reaction | Kind::Edit);
        self.entries.iter().filter(is_item).filter(|entry| !is_live(entry))
    }

    /// Pairs items with their entries, up to the first that is missing or out of place.
    fn matches(&self) -> impl Iterator<Item = (&Expected, &Stored)> {
        self.notes.expected.iter().zip(self.items()).take_while(|(expected, entry)| {
            (expected.kind, &expected.author, &expected.text) == (entry.kind, &entry.actor, &entry.text)
                && expected.request.as_ref().is_none_or(|request| entry.is_made_by(request))
        })
    }
}

/// A call succeeds only between its import's approval and its end, and no other call leaves a room or an entry.
/// [`import_once`] detects a message that an ended import added to one of its rooms.
fn import_approved(notes: &Notes, evidence: &Evidence) -> Vec<String> {
    let mut violations = notes.trespasses.clone();
    for (id, room) in &evidence.rooms {
        // An approval may expire before the importer learns a room's id.
        let is_repaired = notes.repaired_room.as_ref().is_some_and(|room| room == id || room.is_empty());
        let is_known = is_repaired || notes.rooms.values().any(|room| room.id == *id || room.id.is_empty());
        // A withdrawal erases an entry's content, which includes the number of its import.
        let is_withdrawn = |entry: &Stored, import: u64| is_repaired && import == 0 && entry.text.is_empty();
        let is_forbidden = |entry: &&Stored| {
            let is_approved = |import: u64| notes.approved.contains(&import) || is_withdrawn(entry, import);
            entry.origin.is_some_and(|it| !is_known || !is_approved(it.import))
        };
        violations.extend(room.entries.iter().find(is_forbidden).map(|entry| format!("room {id} has {entry:?}")));
    }
    violations
}

/// Each item and edit is one entry, in the export's order. So is each live message, at its acknowledged seq. Only the
/// last items of an unfinished import may be missing.
fn import_once(case: &Case<'_>) -> Vec<String> {
    let (mut violations, at) = (Vec::new(), case.matches().count());
    let (expected, found) = (case.notes.expected.get(at), case.items().nth(at));
    if at < case.notes.expected.len() - case.notes.unacknowledged || found.is_some() {
        violations.push(format!("item {at} of {} is {found:?} instead of {expected:?}", case.notes.id));
    }
    let live: Vec<_> = case.entries.iter().filter(|it| is_live(it)).map(|it| (it.seq, it.text.clone())).collect();
    if live != case.notes.live {
        violations.push(format!("{:?} were acknowledged, but {live:?} stored", case.notes.live));
    }
    violations
}

/// An item's entry has its import's number and its original time, and a live message has no such mark. Each import has
/// one `imported` entry, which precedes its items.
fn import_marked(case: &Case<'_>) -> Vec<String> {
    let marked_live = case.entries.iter().filter(|entry| is_live(entry) && entry.origin.is_some());
    let mut violations: Vec<_> = marked_live.map(|entry| format!("the live {entry:?} is marked")).collect();
    let mut imports = Vec::from_iter(case.notes.expected.iter().map(|expected| expected.origin.import));
    imports.dedup();
    let starts: Vec<u64> = case.entries.iter().filter(|it| it.kind == Kind::Imported).map(|it| it.seq).collect();
    let is_unstarted = case.notes.unacknowledged > 0 && starts.len() + 1 == imports.len();
    if starts.len() != imports.len() && !is_unstarted {
        violations.push(format!("the imports {imports:?} start at {starts:?} in {}", case.notes.id));
    }
    for (expected, entry) in case.matches() {
        let current = imports.iter().zip(&starts).rfind(|(_, start)| **start < entry.seq).map(|(import, _)| *import);
        if entry.origin != Some(expected.origin) || current != Some(expected.origin.import) {
            violations.push(format!("{entry:?} follows the start of import {current:?}, but is {expected:?}"));
        }
    }
    violations
}

/// A reply points to its root, and a reaction or an edit to its message.
fn import_targets(case: &Case<'_>) -> Vec<String> {
    let seq_of = |request: &String| case.items().find(|entry| entry.is_made_by(request)).map(|entry| entry.seq);
    let wrong = case.matches().filter(|(expected, entry)| entry.target != expected.target.as_ref().and_then(seq_of));
    wrong.map(|(expected, entry)| format!("{entry:?} does not point to the item {:?}", expected.target)).collect()
}

/// Only live messages are unread, and an import causes no mention and no reply in an inbox.
fn import_quiet(case: &Case<'_>) -> Vec<String> {
    let live = case.notes.live.len() as u64;
    let wrong = case.notes.unread.iter().filter(|unread| {
        (unread.messages, unread.thread_messages, unread.mentions, unread.reply_seqs.len()) != (live, 0, 0, 0)
    });
    wrong.map(|unread| format!("{live} live messages are counted as {unread:?}")).collect()
}
