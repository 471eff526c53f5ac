//! The invariants of webhooks.

#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};

use anyhow::{Context, Result};
use hansard_domain::{Content, Kind, content::seqs, read};
use hansard_storage::Store;

use super::notes::{Notes, Outgoing, PostOutcome, Request, UrlState};
use crate::evidence::{Evidence, Stored};

/// A `hook_sent` entry of the audit log.
#[derive(Clone, Debug)]
struct Sent {
    hook: String,
    seqs: Vec<u64>,
    /// The room's last seq before the entry.
    head: u64,
}

struct Case<'a> {
    notes: &'a Notes,
    /// The entries of the rooms with webhooks.
    rooms: BTreeMap<String, Vec<Stored>>,
    sent: Vec<Sent>,
}

type Check = fn(&Case<'_>) -> Vec<String>;

const ALL: [(&str, Check); 6] = [
    ("posted_once", posted_once),
    ("revoked_posts_nothing", revoked_posts_nothing),
    ("delivered_in_order", delivered_in_order),
    ("delivered_unchanged", delivered_unchanged),
    ("delivered_all", delivered_all),
    ("delivery_recorded", delivery_recorded),
];

/// Returns the violations, and takes the owners' rooms out of the evidence, because other invariants do not know them.
pub(crate) fn check(notes: &Notes, stores: &[(usize, Store)], evidence: &mut Evidence) -> Result<Vec<String>> {
    let mut case = Case { notes, rooms: BTreeMap::new(), sent: Vec::new() };
    for id in notes.rooms.values() {
        case.sent.extend(read_sent(id, stores, evidence)?);
        case.rooms.extend(evidence.rooms.remove_entry(id).map(|(id, room)| (id, room.entries)));
    }
    // Each owner also has a profile history, which records the names of their bots.
    let owners: BTreeSet<&String> =
        case.rooms.values().filter_map(|entries| Some(&entries.first()?.actor)).chain(&notes.departing).collect();
    evidence.rooms.retain(|_, room| room.entries.first().is_none_or(|first| !owners.contains(&first.actor)));
    Ok(case.violations())
}

/// Reads a room's `hook_sent` entries from its shard's most advanced replica.
fn read_sent(room: &str, stores: &[(usize, Store)], evidence: &Evidence) -> Result<Vec<Sent>> {
    let shard = evidence.rooms.get(room).and_then(|room| room.shard).context("a room with webhooks is missing")?;
    let replica = evidence.replicas.get(&shard).into_iter().flatten().max_by_key(|replica| replica.head.applied);
    let store = replica.and_then(|replica| stores.iter().find(|(node, _)| *node == replica.node));
    let rows = crate::archive::rows(&store.context("a room with webhooks has no replica")?.1, shard)?;
    let (mut found, mut next, mut head) = (Vec::new(), 0, 0);
    loop {
        let page = read::record(&rows, shard, next, 100, 1 << 20)?;
        let Some(last) = page.last() else { return Ok(found) };
        next = last.header.index + 1;
        for entry in page.iter().filter(|entry| entry.header.room.is_some_and(|id| id.to_string() == room)) {
            head = entry.header.seq.unwrap_or(head);
            if entry.header.kind == Kind::HookSent {
                let content = Content::decode(&entry.content().context("a hook_sent entry has no content")?)?;
                let hook = entry.header.person.context("a hook_sent entry names no webhook")?.to_string();
                found.push(Sent { hook, seqs: content.sent.as_deref().and_then(seqs).unwrap_or_default(), head });
            }
        }
    }
}

impl Case<'_> {
    fn violations(&self) -> Vec<String> {
        let named = |(name, check): (&str, Check)| Vec::from_iter(check(self).iter().map(|it| format!("{name}: {it}")));
        ALL.into_iter().flat_map(named).collect()
    }

    fn entries(&self, room: &str) -> &[Stored] {
        self.rooms.get(room).map(Vec::as_slice).unwrap_or_default()
    }

    /// Returns the seq of the first entry of one of these kinds that is about a webhook.
    fn first(&self, room: &str, hook: &str, kinds: &[Kind]) -> Option<u64> {
        let is_wanted = |entry: &&Stored| kinds.contains(&entry.kind) && entry.person.as_deref() == Some(hook);
        self.entries(room).iter().find(is_wanted).map(|entry| entry.seq)
    }

    /// Returns the seq at which a webhook was revoked, or its bot was removed.
    fn end(&self, room: &str, hook: &str) -> Option<u64> {
        self.first(room, hook, &[Kind::HookRemoved, Kind::Removed])
    }

    /// Returns the owner's messages after an outgoing webhook was added. Posts are automatic, and are never delivered.
    fn due(&self, Outgoing { room, hook, .. }: &Outgoing) -> Vec<&Stored> {
        let (entries, added) = (self.entries(room), self.first(room, hook, &[Kind::HookAdded]).unwrap_or(u64::MAX));
        let is_due = |entry: &&Stored| entry.kind == Kind::Message && entry.actor == entries[0].actor;
        entries.iter().filter(|entry| entry.seq > added).filter(is_due).collect()
    }

    /// Returns the requests with their webhooks. In a run that is stuck, a webhook's id may be unknown.
    fn requests(&self) -> impl Iterator<Item = (&Request, &Outgoing)> {
        let all = self.notes.requests.iter().map(|request| (request, &self.notes.outgoing[request.outgoing]));
        all.filter(|(_, outgoing)| !outgoing.hook.is_empty())
    }
}

/// An acknowledged post is stored once, as a message of its webhook. A refused post is not stored, and any other at
/// most once.
fn posted_once(case: &Case<'_>) -> Vec<String> {
    let mut violations = Vec::new();
    for post in &case.notes.posts {
        let found: Vec<&Stored> = case.entries(&post.url.room).iter().filter(|entry| entry.text == post.text).collect();
        let is_right = match found[..] {
            [] => post.outcome != PostOutcome::Acked,
            [entry] => post.outcome != PostOutcome::Refused && entry.actor == post.url.hook,
            _ => false,
        };
        if !is_right {
            violations.push(format!("{} ended as {:?}, and is stored as {found:?}", post.text, post.outcome));
        }
    }
    violations
}

/// A URL posts nothing once its rotation or revocation is acknowledged. A post that was already in progress may commit
/// until the revocation has removed the bot.
fn revoked_posts_nothing(case: &Case<'_>) -> Vec<String> {
    let mut violations = Vec::new();
    for post in &case.notes.posts {
        let first = |kind| case.first(&post.url.room, &post.url.hook, &[kind]);
        let end = first(Kind::Removed).or(first(Kind::HookRemoved));
        let Some(entry) = case.entries(&post.url.room).iter().find(|entry| entry.text == post.text) else { continue };
        if post.url.state == UrlState::Ended || end.is_some_and(|end| entry.seq > end) {
            violations.push(format!("{} has seq {}, after its URL ended (revoked at {end:?})", post.text, entry.seq));
        }
    }
    violations
}

/// A message reaches the receiver only after the receiver has accepted all earlier ones.
fn delivered_in_order(case: &Case<'_>) -> Vec<String> {
    let (mut violations, mut accepted) = (Vec::new(), BTreeSet::new());
    for (request, outgoing) in case.requests() {
        let earlier = case.due(outgoing).into_iter().map(|entry| entry.seq).filter(|seq| *seq < request.seq);
        let skipped: Vec<u64> = earlier.filter(|seq| !accepted.contains(&(request.outgoing, *seq))).collect();
        if !skipped.is_empty() {
            violations.push(format!("{request:?} arrived before {skipped:?}"));
        }
        accepted.extend(request.is_accepted.then_some((request.outgoing, request.seq)));
    }
    violations
}

/// A request is signed and contains a message that is due. Two requests have the same id exactly if one is a repeat.
fn delivered_unchanged(case: &Case<'_>) -> Vec<String> {
    let (mut violations, mut ids, mut messages) = (Vec::new(), BTreeMap::new(), BTreeMap::new());
    for (request, outgoing) in case.requests() {
        if !case.due(outgoing).iter().any(|entry| entry.seq == request.seq && entry.text == request.text) {
            violations.push(format!("{request:?} is not a message that its webhook should receive"));
        }
        if !request.is_signed {
            violations.push(format!("{request:?} has no valid signature"));
        }
        let message = (request.outgoing, request.seq);
        let first_id = *ids.entry(message).or_insert(&request.id);
        if *first_id != request.id || *messages.entry(&request.id).or_insert(message) != message {
            violations.push(format!("{request:?} has another id than its first attempt, or another message's id"));
        }
    }
    violations
}

/// After the faults, the receiver has accepted every message of each webhook that still exists. From a confined room,
/// it has received none.
fn delivered_all(case: &Case<'_>) -> Vec<String> {
    let is_confined = |outgoing: &Outgoing| case.notes.confined.contains(&outgoing.room);
    let leaked = case.requests().filter(|(_, outgoing)| is_confined(outgoing));
    let mut violations: Vec<String> = leaked.map(|(request, _)| format!("{request:?} left a confined shard")).collect();
    let all = case.notes.outgoing.iter().enumerate().filter(|(_, outgoing)| !is_confined(outgoing));
    for (number, outgoing) in all.filter(|(_, outgoing)| case.end(&outgoing.room, &outgoing.hook).is_none()) {
        let due = case.due(outgoing).into_iter().map(|entry| entry.seq);
        let missing: Vec<u64> = due.filter(|seq| !case.notes.has_accepted(number, *seq)).collect();
        if !missing.is_empty() {
            violations.push(format!("webhook {number} never delivered {missing:?}"));
        }
    }
    violations
}

/// A `hook_sent` entry lists everything that reached the receiver, and precedes the end of the bot's access.
fn delivery_recorded(case: &Case<'_>) -> Vec<String> {
    let mut violations = Vec::new();
    for (request, Outgoing { room, hook, .. }) in case.requests() {
        let end = case.end(room, hook).unwrap_or(u64::MAX);
        if !case.sent.iter().any(|sent| sent.hook == *hook && sent.seqs.contains(&request.seq) && sent.head < end) {
            violations.push(format!("no hook_sent entry from the time of its bot's access lists {request:?}"));
        }
    }
    violations
}
