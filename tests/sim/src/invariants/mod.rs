//! The invariants of every run, one per file. Each check returns descriptions of its violations.
//!
//! Other invariants are checked during the run:
//!
//! - [`crate::machine`], [`crate::supervisor`] and [`crate::leaders`]: synced data survives a restart. A node refuses
//!   to start only with damaged or outdated data, and always with outdated data. A process exits after a disk error. No
//!   id is reused, nothing panics, and each term has one leader.
//! - [`crate::votes`]: no vote is forgotten.
//! - [`crate::bootstraps`]: one node bootstraps each shard.
//! - [`crate::remains`]: a recovery finds all surviving data, and reports where some may be missing.

mod acked_once;
mod client_order;
mod followers;
mod no_phantom;
mod nothing_expires;
mod pages;
mod real_time_order;
mod record_tree;
mod redacted_hidden;
mod refusals;
mod removed_hear_nothing;
mod replicas_equal;
mod request_reuse;
mod seq_gap_free;
#[cfg(test)]
mod tests;
mod threads_counted;
mod time_increasing;
mod time_true;
mod unknown_at_most_once;
mod voters_placed;

use hansard_domain::Kind;

use crate::{
    evidence::{Evidence, Stored},
    history::{Inner as History, Op, Operation, Shown},
};

/// Checks the clients' histories against the nodes' data.
type Check = fn(&History, &Evidence) -> Vec<String>;

const ALL: [(&str, Check); 19] = [
    ("acked_once", acked_once::check),
    ("unknown_at_most_once", unknown_at_most_once::check),
    ("no_phantom", no_phantom::check),
    ("seq_gap_free", seq_gap_free::check),
    ("real_time_order", real_time_order::check),
    ("client_order", client_order::check),
    ("request_reuse", request_reuse::check),
    ("refusals", refusals::check),
    ("followers", followers::check),
    ("removed_hear_nothing", removed_hear_nothing::check),
    ("pages", pages::check),
    ("redacted_hidden", redacted_hidden::check),
    ("threads_counted", threads_counted::check),
    ("replicas_equal", replicas_equal::check),
    ("voters_placed", voters_placed::check),
    ("record_tree", record_tree::check),
    ("time_increasing", time_increasing::check),
    ("time_true", time_true::check),
    ("nothing_expires", nothing_expires::check),
];

#[cfg(test)]
fn check(history: &History, evidence: &Evidence) -> Vec<String> {
    check_some(history, evidence, |_| true)
}

pub(crate) fn check_some(history: &History, evidence: &Evidence, is_chosen: impl Fn(&str) -> bool) -> Vec<String> {
    let named = |(name, check): &(&str, Check)| {
        let found = check(history, evidence);
        found.into_iter().map(|what| format!("{name}: {what}")).collect::<Vec<_>>()
    };
    ALL.iter().filter(|(name, _)| is_chosen(name)).flat_map(named).collect()
}

/// Whether an entry is the effect of an operation.
fn is_effect(done: &Operation, entry: &Stored, history: &History) -> bool {
    let person = |client: &usize| history.people.get(client);
    let (kind, about) = match &done.op {
        Op::Send => (Kind::Message, (None, None)),
        Op::Reply(target) => (Kind::Reply, (Some(*target), None)),
        Op::Edit(target) => (Kind::Edit, (Some(*target), None)),
        Op::Redact(target) => (Kind::Redaction, (Some(*target), None)),
        Op::Join => (Kind::Joined, (None, None)),
        Op::Leave => (Kind::Left, (None, None)),
        Op::Invite(guest) => (Kind::Invited, (None, person(guest))),
        Op::Remove(guest) => (Kind::Removed, (None, person(guest))),
    };
    (entry.kind, (entry.target, entry.person.as_ref())) == (kind, about)
        && entry.text == done.text
        && Some(&entry.actor) == person(&done.client)
}

/// Whether an event matches its entry. A text that is redacted by the end of the run may already have been hidden.
pub(crate) fn shows(shown: &Shown, entry: &Stored, room: &[Stored]) -> bool {
    let target = entry.target.filter(|_| entry.kind == Kind::Edit);
    let redacted = |seq| room.iter().any(|other| other.seq == seq && other.redacted);
    let may_hide = entry.redacted || target.is_some_and(redacted);
    shown.seq == entry.seq
        && shown.kind == entry.kind.name()
        && (shown.text == entry.text || may_hide && shown.text.is_empty())
}
