//! The invariants of replies, link previews, drafts and statuses.

#[cfg(test)]
mod tests;

use std::{collections::BTreeSet, sync::PoisonError};

use anyhow::Result;
use hansard_client::v1::Event;
use hansard_domain::{Kind, RoomId};

use super::{
    admissions, imports,
    notes::{DRAFT_MARKER, Listing, Notes, RoomNotes, Save},
    pages::title_of,
    statuses::EMOJI,
};
use crate::evidence::{Evidence, Stored};

struct Case<'a> {
    notes: &'a RoomNotes,
    entries: &'a [Stored],
    /// The entries of the second member's profile history.
    profile: &'a [Stored],
    fetched: &'a [String],
}

type Check = fn(&Case<'_>) -> Vec<String>;

const ALL: [(&str, Check); 9] = [
    ("reply_once", reply_once),
    ("unread_counted", unread_counted),
    ("previewed_once", previewed_once),
    ("preview_current", preview_current),
    ("preview_erased", preview_erased),
    ("draft_replaces", draft_replaces),
    ("draft_current", draft_current),
    ("draft_private", draft_private),
    ("status_recorded", status_recorded),
];

/// Returns the violations, and takes the users' rooms out of the evidence, because other invariants do not know them.
pub(crate) fn check(notes: &Notes, evidence: &mut Evidence) -> Result<Vec<String>> {
    let fetched = notes.fetched.lock().unwrap_or_else(PoisonError::into_inner);
    let mut violations = imports::check(&notes.imports, &fetched, evidence);
    violations.extend(admissions::check(&notes.admissions, evidence)?);
    for room in notes.rooms.values() {
        let mut take = |id: &str| evidence.rooms.remove(id).map(|room| room.entries).unwrap_or_default();
        let (entries, profile) = (take(&room.id), take(&RoomId::of_profile(room.users[1].parse()?).to_string()));
        violations.extend(Case { notes: room, entries: &entries, profile: &profile, fetched: &fetched }.violations());
    }
    Ok(violations)
}

impl Case<'_> {
    fn violations(&self) -> Vec<String> {
        let named = |(name, check): (&str, Check)| Vec::from_iter(check(self).iter().map(|it| format!("{name}: {it}")));
        ALL.into_iter().flat_map(named).collect()
    }

    /// Returns all events that the author was sent.
    fn events(&self) -> impl Iterator<Item = &Event> {
        self.notes.views.iter().flat_map(|(_, events)| events).chain(&self.notes.received)
    }
}

/// Returns the seqs of a draft's versions that these saves wrote, or that they cleared.
fn acked(saves: &[Save], thread: u64, clears: bool) -> BTreeSet<u64> {
    let chosen = saves.iter().filter(|save| save.thread == thread && save.text.is_empty() == clears);
    chosen.filter_map(|save| save.seq).collect()
}

/// A message is one entry, even if it is shown in two places. The history, the thread and the subscription agree on
/// where it is shown, also after edits.
fn reply_once(case: &Case<'_>) -> Vec<String> {
    let mut violations = Vec::new();
    for message in case.notes.messages.iter().filter(|message| !message.is_hidden()) {
        let copies = case.entries.iter().filter(|it| it.kind.is_message() && it.text.contains(&message.prefix));
        let stored: Vec<_> = copies.map(|entry| (entry.seq, entry.target.unwrap_or_default())).collect();
        if stored != [(message.seq, message.thread)] {
            violations.push(format!("{message:?} is stored with the seqs and threads {stored:?}"));
        }
        let misplaced =
            |event: &&Event| (event.thread_seq, event.also_in_room) != (message.thread, message.also_in_room);
        let wrong = case.events().filter(|event| event.seq == message.seq).find(misplaced);
        violations.extend(wrong.map(|event| format!("{message:?} was shown as {event:?}")));
    }
    for (message, events) in case.notes.views.iter().filter(|(message, _)| !message.is_hidden()) {
        if events.iter().filter(|event| event.seq == message.seq).count() != 1 {
            violations.push(format!("a page that starts at {message:?} does not have it once"));
        }
    }
    violations
}

/// The second member has each remaining message unread once. Drafts and previews never count.
fn unread_counted(case: &Case<'_>) -> Vec<String> {
    let shown = || case.notes.messages.iter().filter(|message| !message.is_hidden());
    let only_in_thread = shown().filter(|message| message.thread > 0 && !message.also_in_room).count() as u64;
    // The thread's root is unread too.
    let expected = [(0, 0), (shown().count() as u64 + 1, only_in_thread)];
    let wrong = case.notes.unread.iter().zip(expected).filter(|(found, expected)| *found != expected);
    wrong.map(|(found, expected)| format!("the counts are {found:?} instead of {expected:?}")).collect()
}

/// Each version of a message gets at most one result. None follows the message's deletion or the previews' removal.
fn previewed_once(case: &Case<'_>) -> Vec<String> {
    let mut violations = Vec::new();
    for message in &case.notes.messages {
        let (mut links, mut has_ended) = (BTreeSet::new(), false);
        for entry in case.entries.iter().filter(|entry| entry.target == Some(message.seq)) {
            has_ended |= matches!(entry.kind, Kind::Redaction | Kind::LinkPreviewRemoved);
            if entry.kind != Kind::LinkPreview {
                continue;
            }
            // An erased result has no link.
            let link = entry.text.lines().next();
            if has_ended || link.is_some_and(|link| !link.starts_with(&message.prefix) || !links.insert(link)) {
                violations.push(format!("{entry:?} is a late, repeated or foreign result for {message:?}"));
            }
        }
    }
    violations
}

/// A message is shown only with the preview of its current link, and with none after its deletion or their removal.
fn preview_current(case: &Case<'_>) -> Vec<String> {
    let mut violations = Vec::new();
    for (message, events) in &case.notes.views {
        let link = message.link.as_ref().filter(|_| !message.is_hidden() && !message.is_preview_removed);
        let is_checked =
            |event: &&Event| event.seq == message.seq || (message.is_hidden() && event.target_seq == message.seq);
        let previews = events.iter().filter(is_checked).flat_map(|event| &event.link_previews);
        let wrong = previews.filter(|preview| Some(&preview.url) != link || preview.title != title_of(&preview.url));
        violations.extend(wrong.map(|preview| format!("{message:?} was shown with {preview:?}")));
    }
    violations
}

/// No entry contains a link of an erased message.
fn preview_erased(case: &Case<'_>) -> Vec<String> {
    let is_erased = |text: &str| case.notes.messages.iter().any(|it| it.is_erased && text.contains(&it.prefix));
    let remaining = case.entries.iter().filter(|entry| is_erased(&entry.text));
    remaining.map(|entry| format!("{entry:?} remains of an erased message")).collect()
}

/// An acknowledged save is stored once, and a refused one never. Each replaces the previous version, or follows its
/// clearing, so that no device overwrites a text that it has not seen.
fn draft_replaces(case: &Case<'_>) -> Vec<String> {
    let mut violations = Vec::new();
    let drafts = || case.entries.iter().filter(|entry| entry.kind == Kind::Draft);
    for save in case.notes.saves.iter().filter(|save| !save.text.is_empty()) {
        let stored: Vec<u64> = drafts().filter(|entry| entry.text == save.text).map(|entry| entry.seq).collect();
        if stored != save.seq.as_slice() {
            violations.push(format!("{save:?} is stored at {stored:?}"));
        }
        let Some(seq) = save.seq else { continue };
        let earlier = drafts().filter(|entry| entry.seq < seq && entry.target.unwrap_or_default() == save.thread);
        let previous = earlier.map(|entry| entry.seq).max().unwrap_or_default();
        let follows_clearing = save.replaces == 0 && acked(&case.notes.saves, save.thread, true).contains(&previous);
        if save.replaces != previous && !follows_clearing {
            violations.push(format!("{save:?} has overwritten the version at {previous}"));
        }
    }
    violations
}

/// A list has the last acknowledged version of a draft or a later one, and never a version that was cleared.
fn draft_current(case: &Case<'_>) -> Vec<String> {
    let saves = &case.notes.saves;
    let is_current = |Listing { thread, known_saves, shown }: &Listing| {
        let known = &saves[..*known_saves];
        let newest = acked(known, *thread, false).last().copied().unwrap_or_default();
        let Some((seq, text)) = shown else {
            return newest <= acked(saves, *thread, true).last().copied().unwrap_or_default();
        };
        let is_stored = case.entries.iter().filter(|entry| entry.seq == *seq).all(|entry| entry.text == *text);
        *seq >= newest && is_stored && !acked(known, *thread, true).contains(seq)
    };
    let outdated = case.notes.listings.iter().filter(|listing| !is_current(listing));
    outdated.map(|listing| format!("{listing:?} is outdated or wrong")).collect()
}

/// No other member receives a draft, and no worker fetches its links.
fn draft_private(case: &Case<'_>) -> Vec<String> {
    let is_draft = |event: &&Event| event.kind == Kind::Draft.name() || event.text.contains(DRAFT_MARKER);
    let shown = case.events().filter(is_draft).map(|event| format!("another member received {event:?}"));
    let fetched = case.fetched.iter().filter(|url| url.contains(DRAFT_MARKER)).map(|url| format!("{url} was fetched"));
    let listed = (case.notes.drafts_of_author > 0).then(|| "another member's list has drafts".to_owned());
    shown.chain(fetched).chain(listed).collect()
}

/// The profile history has each acknowledged status once and in order, and each status that was shown.
fn status_recorded(case: &Case<'_>) -> Vec<String> {
    let (label, notes) = (format!("Status: {EMOJI} "), case.notes);
    let logged: Vec<String> =
        case.profile.iter().filter_map(|entry| entry.text.strip_prefix(&label)).map(str::to_owned).collect();
    if logged == notes.statuses && notes.shown_statuses.iter().all(|shown| logged.contains(shown)) {
        return Vec::new();
    }
    vec![format!("{:?} were acknowledged, {:?} shown, and {logged:?} recorded", notes.statuses, notes.shown_statuses)]
}
