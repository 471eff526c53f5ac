//! Describes any entry as readable text, for the formats that can only represent messages.

use std::collections::HashMap;

use data_encoding::HEXLOWER;
use hansard_domain::{File, RequestId, Verdict};
use serde::Deserialize;

use super::Entry;
use crate::blackened::is_black;
use crate::line;
use crate::people::People;

/// What other entries tell of messages, by the rooms and seqs of these entries.
#[derive(Default)]
pub(super) struct Changes {
    /// Who has edited, hidden or erased them.
    later: HashMap<(String, u64), Change>,
    scheduled: HashMap<(String, u64), Entry>,
}

#[derive(Deserialize)]
struct Change {
    room: String,
    seq: u64,
    kind: String,
    time: String,
    actor: String,
    #[serde(default)]
    content: Reason,
}

#[derive(Default, Deserialize)]
struct Reason {
    reason: Option<String>,
}

impl Changes {
    /// Takes in a line that may tell of one.
    pub(super) fn take(&mut self, line: &str) {
        if line.contains("\"kind\":\"scheduled\"")
            && let Ok(entry) = serde_json::from_str::<Entry>(line)
        {
            self.scheduled.insert((entry.room.clone(), entry.seq), entry);
        }
        // Most lines tell of none, and are not read twice.
        let may = ["\"edit\"", "\"redaction\"", "\"erased\"", "\"expired\""].iter().any(|kind| line.contains(kind));
        let Some(change) = may.then(|| serde_json::from_str::<Change>(line).ok()).flatten() else { return };
        if matches!(change.kind.as_str(), "edit" | "redaction" | "erased" | "expired") {
            self.later.insert((change.room.clone(), change.seq), change);
        }
    }

    /// The entry that scheduled a message. Clients choose request ids, so author and text have to fit as well.
    fn scheduled(&self, message: &Entry) -> Option<&Entry> {
        let seq = message.request_id.parse::<RequestId>().ok()?.scheduled_seq()?;
        let fits = |entry: &&Entry| entry.actor == message.actor && entry.text("text") == message.text("text");
        self.scheduled.get(&(message.room.clone(), seq)).filter(fits)
    }

    /// What has become of an entry, by whom and when.
    fn told(&self, entry: &Entry, people: &People) -> String {
        let done = match entry.state.as_str() {
            "edited" => "edited",
            "redacted" => "deleted",
            "erased" => "erased for good",
            _ => return String::new(),
        };
        let by = entry.changed_by_seq;
        let Some(change) = self.later.get(&(entry.room.clone(), by)) else {
            return if by > 0 { format!("[{done} in {by}]") } else { format!("[{done}]") };
        };
        let Change { time, actor, content, .. } = change;
        let why = content.reason.as_deref().filter(|why| !why.is_empty());
        let why = why.map_or_else(String::new, |why| format!(": {why}"));
        format!("[{done} by {} at {}, in {by}{why}]", people.name(actor, time), utc(time))
    }
}

/// A time as people read it, with its zone.
pub(super) fn utc(time: &str) -> String {
    match time.strip_suffix('Z').and_then(|time| time.get(..19)) {
        Some(time) => format!("{} UTC", time.replace('T', " ")),
        None => time.to_owned(),
    }
}

/// When a message was written that was held, and said only later.
pub(super) fn written(entry: &Entry) -> Option<String> {
    entry.text("written").parse().ok().map(line::time)
}

/// Describes an entry as readable text.
pub(super) fn in_words(entry: &Entry, people: &People, changes: &Changes) -> String {
    let (text, target) = (entry.text("text"), entry.target_seq.unwrap_or_default());
    let name = |person: &str| people.name(person, &entry.time);
    let whom = || entry.person.as_deref().map_or_else(String::new, name);
    let why = |said: String| match entry.text("reason") {
        "" => said,
        reason => format!("{said}: {reason}"),
    };
    let time_of = |value| entry.text(value).parse().ok().map(|time_us| utc(&line::time(time_us)));
    let due = || time_of("due").unwrap_or_else(|| "a time".to_owned());
    match entry.kind.as_str() {
        "message" => {
            let answers = entry.target_seq.map(|target| format!("[in answer to {target}]"));
            let said = (entry.state != "erased").then(|| text.to_owned());
            // Names come last: one that turns the direction of writing turns nothing else.
            let file = |file: File| {
                if is_black(&file) {
                    return format!("[file] {}", file.name);
                }
                format!("[file of {} bytes, SHA-256 {}] {}", file.bytes, HEXLOWER.encode(&file.sha256), file.name)
            };
            let released = written(entry).map(|written| {
                let reviewer = name(entry.text("reviewer"));
                format!(
                    "[written at {}, held for review, and released by {reviewer} at {}]",
                    utc(&written),
                    utc(&entry.time)
                )
            });
            let recovered =
                time_of("recovered").map(|written| format!("[written at {written}, and recovered after a failover]"));
            let scheduled =
                changes.scheduled(entry).map(|by| format!("[scheduled at {}, in {}]", utc(&by.time), by.seq));
            let told = Some(changes.told(entry, people)).filter(|told| !told.is_empty());
            let files = entry.files().into_iter().map(file);
            let call =
                entry.content.get("call").map(|_| "[started a call, whose words are not on the record]".to_owned());
            said.into_iter()
                .chain(call)
                .chain(files)
                .chain(answers)
                .chain(scheduled)
                .chain(released)
                .chain(recovered)
                .chain(told)
                .collect::<Vec<_>>()
                .join("\n")
        }
        "scheduled" if entry.state == "erased" => format!("[scheduled a message]\n{}", changes.told(entry, people)),
        _ if matches!(entry.state.as_str(), "erased" | "withheld") => "[erased]".to_owned(),
        "edit" => format!("[message {target} now reads] {text}"),
        "redaction" => why(format!("[deleted message {target}]")),
        "reaction" => format!("[reacted to message {target}] {}", entry.text("reaction")),
        "reaction_ended" => format!("[took a reaction to message {target} away] {}", entry.text("reaction")),
        "room_created" if !entry.text("origin").is_empty() => {
            format!("[opened a branch of room {}] {}", entry.text("origin"), entry.text("name"))
        }
        "branch_linked" => format!("[the talk went on in branch {}] {}", entry.text("branch"), entry.text("name")),
        "room_created" if entry.visibility.as_deref() == Some("group") => "[opened a group talk]".to_owned(),
        "room_created" => match entry.text("name") {
            "" => format!("[opened a direct talk with {}]", whom()),
            room => format!("[created the room] {room}"),
        },
        "topic" => format!("[set the topic] {}", entry.text("topic")),
        "renamed" => format!("[renamed the room] {}", entry.text("name")),
        "archived" => "[archived the room]".to_owned(),
        "unarchived" => "[brought the room back from the archive]".to_owned(),
        "made_private" => "[made the room private]".to_owned(),
        "history_shared" => format!("[let new members read what was said before, back to entry {target}]"),
        "history_unshared" => "[no longer lets new members read what was said before]".to_owned(),
        "posting_restricted" => "[lets only owners post]".to_owned(),
        "posting_opened" => "[lets everybody post again]".to_owned(),
        "call_joined" => format!("[went to the call of message {target}]"),
        "acknowledgement_asked" => format!("[asked to confirm message {target} until {}]", due()),
        "acknowledged" => format!("[confirmed having read message {target}]"),
        "acknowledgement_reminded" => format!("[reminded those who had not confirmed message {target}]"),
        "scheduled" => format!("[scheduled for {}; no other member sees this entry] {text}", due()),
        "schedule_cancelled" => format!("[took scheduled message {target} back]"),
        "schedule_failed" => why(format!("[scheduled message {target} was not sent]")),
        "room_restored" if !entry.text("lost_office").is_empty() => format!(
            "[messages written in the office {} between {} and {} may be lost]",
            entry.text("lost_office"),
            time_of("lost_since").unwrap_or_default(),
            utc(&entry.time)
        ),
        "joined" => "[came in]".to_owned(),
        "left" => "[left]".to_owned(),
        "invited" => format!("[invited {}]", whom()),
        "removed" => why(format!("[removed {}]", whom())),
        "role" => format!("[made {} {}]", whom(), entry.role.as_deref().unwrap_or("a member")),
        "file_judged" | "file_released" => match Verdict::read(entry.text("verdict")) {
            Some(Verdict { file, state, scanner, found, .. }) => {
                let what = if entry.kind == "file_released" { "released" } else { state.name() };
                let found = if found.is_empty() { found } else { format!(": {found}") };
                format!("[file {file} of message {target} is {what}, by {scanner}]{found}")
            }
            None => format!("[a file of message {target} was judged]"),
        },
        "pinned" | "unpinned" => format!("[{} message {target}]", entry.kind),
        "erased" => why(format!("[erased {} for good]", entry.text("gone"))),
        "expired" => format!("[the time of retention of {} is over]", entry.text("gone")),
        other => why(format!("[{}]", other.replace('_', " "))),
    }
}
