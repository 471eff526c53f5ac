//! Describes any entry as readable text, for the formats that can only represent messages.

use std::collections::HashMap;

use data_encoding::HEXLOWER;
use hansard_domain::import::Claim;
use hansard_domain::{PersonId, RequestId, Verdict};
use serde::Deserialize;

use super::Entry;
use super::deliveries::{Deliveries, Delivery};
use super::quoting::{note, quote};
use crate::imported::ImportMark;
use crate::line;
use crate::masking::is_masked;
use crate::people::People;

/// The entries that changed or scheduled messages, keyed by their own room and seq, and the deliveries to webhooks.
#[derive(Default)]
pub(super) struct Changes {
    /// Edits, deletions, erasures and expiries.
    later: HashMap<(String, u64), Change>,
    scheduled: HashMap<(String, u64), Entry>,
    deliveries: Deliveries,
}

#[derive(Deserialize)]
struct Change {
    room: String,
    seq: u64,
    kind: String,
    time: String,
    actor: String,
    imported: Option<ImportMark>,
    #[serde(default)]
    content: Reason,
}

#[derive(Default, Deserialize)]
struct Reason {
    reason: Option<String>,
}

impl Changes {
    /// Records the line if it changes, schedules or delivers a message.
    pub(super) fn add_line(&mut self, line: &str) {
        self.deliveries.add_line(line);
        if line.contains("\"kind\":\"scheduled\"")
            && let Ok(entry) = serde_json::from_str::<Entry>(line)
        {
            self.scheduled.insert((entry.room.clone(), entry.seq), entry);
        }
        // Most lines are not changes, so avoid parsing them twice.
        let may_be_change =
            ["\"edit\"", "\"redaction\"", "\"erased\"", "\"expired\""].iter().any(|kind| line.contains(kind));
        let Some(change) = may_be_change.then(|| serde_json::from_str::<Change>(line).ok()).flatten() else { return };
        if matches!(change.kind.as_str(), "edit" | "redaction" | "erased" | "expired") {
            self.later.insert((change.room.clone(), change.seq), change);
        }
    }

    /// Returns the entry that scheduled a message. Clients choose request ids, so the author and text must match as
    /// well.
    fn scheduled(&self, message: &Entry) -> Option<&Entry> {
        let seq = message.request_id.parse::<RequestId>().ok()?.scheduled_seq()?;
        let fits = |entry: &&Entry| entry.actor == message.actor && entry.text("text") == message.text("text");
        self.scheduled.get(&(message.room.clone(), seq)).filter(fits)
    }

    /// Returns a note for each webhook that an entry was released to or withheld from.
    pub(super) fn delivery_notes(&self, entry: &Entry, people: &People) -> Vec<String> {
        let describe = |Delivery { hook, host, time, is_withheld }: &Delivery| {
            let verb = if *is_withheld { "withheld from" } else { "released for delivery to" };
            format!("[{verb} {host} at {}, by the webhook {}]", utc(time), people.name(hook, time))
        };
        self.deliveries.of(entry).iter().map(|delivery| describe(delivery)).collect()
    }

    /// Describes an entry's latest change, with its author and time.
    fn describe_change(&self, entry: &Entry, people: &People) -> String {
        let verb = match entry.state.as_str() {
            "edited" => "edited",
            "redacted" => "deleted",
            "erased" => "permanently erased",
            _ => return String::new(),
        };
        let by = entry.changed_by_seq;
        let Some(change) = self.later.get(&(entry.room.clone(), by)) else {
            return if by > 0 { format!("[{verb} in entry {by}]") } else { format!("[{verb}]") };
        };
        let Change { time, actor, imported, content, .. } = change;
        let why = content.reason.as_deref().filter(|why| !why.is_empty());
        let why = why.map_or_else(String::new, |why| format!(": {why}"));
        let at = utc(imported.as_ref().and_then(|mark| mark.original_time.as_deref()).unwrap_or(time));
        let mark = if imported.is_some() { "imported " } else { "" };
        format!("[{verb} by {} at {at}, in {mark}entry {by}{why}]", people.name(actor, time))
    }
}

/// Formats a timestamp for display, with its time zone.
pub(super) fn utc(time: &str) -> String {
    match time.strip_suffix('Z').and_then(|time| time.get(..19)) {
        Some(time) => format!("{} UTC", time.replace('T', " ")),
        None => time.to_owned(),
    }
}

/// Returns when a message was written, if it was held for review and released later.
pub(super) fn written(entry: &Entry) -> Option<String> {
    entry.text("written").parse().ok().filter(|_| entry.imported.is_none()).map(line::time)
}

/// Formats an entry's time for display, and says if it is the claimed time of an imported entry.
pub(super) fn time_label(entry: &Entry) -> String {
    let mark = if entry.imported.is_some() { " (imported)" } else { "" };
    utc(entry.shown_time()) + mark
}

/// Describes what an import claims about an entry. The values from the other messenger come last, each on its own line,
/// so that they cannot affect the rest.
fn import_notes(entry: &Entry, mark: &ImportMark) -> Vec<String> {
    let mut text = "[imported".to_owned();
    if let (Some(source), Some(number)) = (&mark.source, mark.import_number) {
        text += &format!(" from {source} by import {number}");
    }
    text += &format!(" at {}; a claim that Hansard did not witness", utc(&entry.time));
    text.extend(mark.original_time.as_deref().map(|time| format!("; original time {}", utc(time))));
    text.extend(mark.edited.as_deref().map(|time| format!("; edited at {}", utc(time))));
    let id = mark.source_id.as_ref().map(|id| format!("[source id] {id}"));
    let author = mark.source_author.as_ref().map(|author| format!("[source author] {author}"));
    [Some(text + "]"), id, author].into_iter().flatten().collect()
}

/// Describes an entry as readable text: the text of a message, followed by one note per line.
pub(super) fn describe_entry(entry: &Entry, people: &People, changes: &Changes) -> String {
    let is_erased = entry.state == "erased";
    let mut notes = match entry.kind.as_str() {
        "message" => message_notes(entry, people, changes),
        "draft" if is_erased => vec!["[draft, never sent]".to_owned(), changes.describe_change(entry, people)],
        "scheduled" if is_erased => vec!["[scheduled a message]".to_owned(), changes.describe_change(entry, people)],
        kind => {
            let mut notes = vec![match entry.text("reason") {
                "" => event_note(entry, people),
                reason => format!("{}: {reason}", event_note(entry, people)),
            }];
            if kind != "topic" && !entry.text("topic").is_empty() {
                notes.push(format!("[topic] {}", entry.text("topic")));
            }
            notes
        }
    };
    notes.extend(entry.imported.iter().flat_map(|mark| import_notes(entry, mark)));
    notes.extend(changes.delivery_notes(entry, people));
    let text = (entry.kind == "message" && !is_erased).then(|| quote(entry.text("text")));
    text.into_iter().chain(notes.iter().map(|line| note(line))).collect::<Vec<_>>().join("\n")
}

fn time_field(entry: &Entry, field: &str) -> Option<String> {
    entry.text(field).parse().ok().map(|time_us| utc(&line::time(time_us)))
}

fn message_notes(entry: &Entry, people: &People, changes: &Changes) -> Vec<String> {
    let mut notes = Vec::new();
    if entry.content.contains_key("call") {
        notes.push("[started a call; its audio and video are not in the audit log]".to_owned());
    }
    // The file name comes last, so that bidirectional control characters in it cannot affect the rest.
    notes.extend(entry.files().into_iter().map(|file| match is_masked(&file) {
        true => format!("[file] {}", file.name),
        false => format!("[file of {} bytes, SHA-256 {}] {}", file.bytes, HEXLOWER.encode(&file.sha256), file.name),
    }));
    notes.extend(entry.target_seq.map(|target| format!("[in reply to message {target}]")));
    notes.extend(changes.scheduled(entry).map(|by| format!("[scheduled at {}, in entry {}]", utc(&by.time), by.seq)));
    if let Some(written) = written(entry).as_deref().map(utc) {
        let (reviewer, time) = (people.name(entry.text("reviewer"), &entry.time), utc(&entry.time));
        notes.push(format!("[written at {written}, held for review, and released by {reviewer} at {time}]"));
    }
    if let Some(written) = time_field(entry, "recovered") {
        notes.push(format!("[written at {written}, and recovered after a failover]"));
    }
    notes.extend(Some(changes.describe_change(entry, people)).filter(|change| !change.is_empty()));
    notes
}

/// Describes an entry other than a message, without its reason.
fn event_note(entry: &Entry, people: &People) -> String {
    let (text, target) = (entry.text("text"), entry.target_seq.unwrap_or_default());
    let affected = || entry.person.as_deref().map_or_else(String::new, |person| people.name(person, &entry.time));
    let due = || time_field(entry, "due").unwrap_or_else(|| "an unknown time".to_owned());
    let is_repeated = || entry.actor == PersonId::SYSTEM.to_string();
    match entry.kind.as_str() {
        _ if matches!(entry.state.as_str(), "erased" | "withheld") => "[erased]".to_owned(),
        "edit" => format!("[edited message {target}] {text}"),
        "redaction" => format!("[deleted message {target}]"),
        "reaction" => format!("[reacted to message {target}] {}", entry.text("reaction")),
        "reaction_ended" => format!("[removed a reaction from message {target}] {}", entry.text("reaction")),
        "room_created" if !entry.text("origin").is_empty() => {
            format!("[opened a branch of room {}] {}", entry.text("origin"), entry.text("name"))
        }
        "branch_linked" => {
            format!("[the conversation continued in branch {}] {}", entry.text("branch"), entry.text("name"))
        }
        "room_created" if entry.visibility.as_deref() == Some("group") => "[started a group DM]".to_owned(),
        "room_created" => match entry.text("name") {
            "" => format!("[started a direct conversation with {}]", affected()),
            room => format!("[created the room] {room}"),
        },
        "topic" if is_repeated() => format!("[kept the topic that {} set] {}", affected(), entry.text("topic")),
        "renamed" if is_repeated() => format!("[kept the room name that {} set] {}", affected(), entry.text("name")),
        "topic" => format!("[set the topic] {}", entry.text("topic")),
        "renamed" => format!("[renamed the room] {}", entry.text("name")),
        "archived" => "[archived the room]".to_owned(),
        "unarchived" => "[unarchived the room]".to_owned(),
        "made_private" => "[made the room private]".to_owned(),
        "history_shared" => format!("[shared the history with new members, from entry {target}]"),
        "history_unshared" => "[stopped sharing the history with new members]".to_owned(),
        "posting_restricted" => "[restricted posting to owners]".to_owned(),
        "posting_opened" => "[allowed all members to post]".to_owned(),
        "group_linked" => format!("[made the members follow the group {}]", entry.text("reason")),
        "group_unlinked" => "[stopped the members from following a group]".to_owned(),
        "call_joined" => format!("[joined the call in message {target}]"),
        "hook_added" => match (entry.text("hook"), entry.content.get("url").map_or(entry.text("host"), String::as_str))
        {
            ("command", host) => {
                format!("[added the slash command /{}, which {} sends to {host}]", entry.text("name"), affected())
            }
            ("outgoing", host) => format!("[added the outgoing webhook {}, which sends to {host}]", affected()),
            (kind, _) => format!("[added the {kind} webhook {}]", affected()),
        },
        "link_preview" => {
            let parts: Vec<&str> = entry.text("previews").lines().filter(|part| !part.is_empty()).collect();
            format!("[fetched the links of message {target}] {}", parts.join(" · "))
        }
        "link_preview_removed" => format!("[removed the link previews of message {target}]"),
        "hook_rotated" => format!("[replaced the secret of the webhook {}]", affected()),
        "hook_resumed" if entry.target_seq.is_some() => {
            format!("[resumed the webhook {}, skipping the entries after {target}]", affected())
        }
        "hook_resumed" => format!("[resumed the webhook {}]", affected()),
        "hook_removed" => format!("[revoked the webhook {}]", affected()),
        "acknowledgement_asked" => format!("[requested confirmation of message {target} by {}]", due()),
        "acknowledged" => format!("[confirmed having read message {target}]"),
        "acknowledgement_reminded" => format!("[reminded the members who had not confirmed message {target}]"),
        "scheduled" => format!("[scheduled for {}; hidden from other members] {text}", due()),
        "draft" => format!("[draft, never sent; hidden from other members] {text}"),
        "schedule_cancelled" => format!("[cancelled scheduled message {target}]"),
        "schedule_failed" => format!("[scheduled message {target} was not sent]"),
        "room_restored" if !entry.text("lost_office").is_empty() => format!(
            "[messages written in the office {} between {} and {} may be lost]",
            entry.text("lost_office"),
            time_field(entry, "lost_since").unwrap_or_default(),
            utc(&entry.time)
        ),
        "imported" => match Claim::parse(entry.text("imported")) {
            Some(Claim { source, import, source_id, .. }) => {
                format!("[began import {import} from {source}, of the export with SHA-256 {source_id}]")
            }
            None => "[began an import]".to_owned(),
        },
        "left" if entry.imported.is_some() => "[a former author, without access to the room]".to_owned(),
        "joined" => "[joined]".to_owned(),
        "left" => "[left]".to_owned(),
        "invited" => format!("[invited {}]", affected()),
        "removed" => format!("[removed {}]", affected()),
        "role" => format!("[changed the role of {} to {}]", affected(), entry.role.as_deref().unwrap_or("member")),
        "file_judged" | "file_released" => match Verdict::read(entry.text("verdict")) {
            Some(Verdict { file, state, scanner, found, .. }) => {
                let what = if entry.kind == "file_released" { "released" } else { state.name() };
                let found = if found.is_empty() { found } else { format!(": {found}") };
                format!("[file {file} of message {target} was marked as {what} by {scanner}]{found}")
            }
            None => format!("[a file of message {target} was scanned]"),
        },
        "pinned" | "unpinned" => format!("[{} message {target}]", entry.kind),
        "erased" => format!("[permanently erased entries {}]", entry.text("gone")),
        "expired" => format!("[entries {} expired under the retention policy]", entry.text("gone")),
        other => format!("[{}]", other.replace('_', " ")),
    }
}
