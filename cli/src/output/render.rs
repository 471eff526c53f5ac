//! Formats results as ProtoJSON lines, as tables, and as one line per event.

use std::io::{self, IsTerminal};

use comfy_table::{Table, presets};
use hansard_client::{
    Message, Name,
    v1::{Event, File, FileState, HookKind, ReactionCount, Visibility},
};
pub(crate) use hansard_command::print::note_incomplete;
pub(crate) use hansard_command::text::{local_time, may_be_lost, printable, utc_time, zoned_time};
use hansard_proto::json;
use prost_types::Timestamp;
use serde_json::{Map, Value};

use super::print::line;

/// Prints a protobuf message as one line of JSON, including fields that have their default value.
pub(crate) fn message<M: Message + Name>(message: &M) -> anyhow::Result<()> {
    line(&json::encode_all_fields(message)?)
}

/// Converts a protobuf message to a JSON object, omitting fields that have their default value.
pub(crate) fn object<M: Message + Name>(message: &M) -> anyhow::Result<Map<String, Value>> {
    match serde_json::from_str(&json::encode(message)?)? {
        Value::Object(map) => Ok(map),
        other => anyhow::bail!("{} is not a JSON object: {other}", M::full_name()),
    }
}

/// The widths of the seq and time columns of an event line.
const SEQ_WIDTH: usize = 5;
const TIME_WIDTH: usize = 19;

/// The maximum number of characters of a message that a table shows.
const EXCERPT_CHARS: usize = 100;

pub(crate) fn table(headers: &[&str], rows: impl IntoIterator<Item = Vec<String>>) -> anyhow::Result<()> {
    let printable = |row: Vec<String>| row.iter().map(|cell| printable(cell)).collect();
    let mut rows: Vec<Vec<String>> = rows.into_iter().map(printable).collect();
    // Drop trailing columns that are empty in every row, because they only make the lines longer.
    let ends = rows.iter().filter_map(|row| row.iter().rposition(|cell| !cell.is_empty()));
    let columns = ends.max().map_or(headers.len(), |last| last + 1);
    rows.iter_mut().for_each(|row| row.truncate(columns));
    let mut table = Table::new();
    table.load_style(presets::NOTHING).set_header(headers[..columns].iter().map(|header| header.to_uppercase()));
    table.add_rows(rows);
    let text = table.to_string();
    let lines: Vec<_> = text.lines().map(str::trim_end).collect();
    line(&lines.join("\n"))
}

/// Formats a timestamp as local time for a table cell. Returns an empty string for `None`.
pub(crate) fn time_cell(time: Option<Timestamp>) -> String {
    time.map_or_else(String::new, |time| local_time(time.seconds))
}

/// Returns the note that a room's data is only current as of the given time, in seconds since the Unix epoch.
pub(crate) fn as_of(seconds: i64) -> String {
    format!("as of {}: the room's home office is unreachable", local_time(seconds))
}

/// Formats an event as one line: `  17 2026-03-01 12:03:04 alice  hello`. `person` is the name of the user whom the
/// event affects.
pub(crate) fn event(event: &Event, sender: &str, person: &str) -> String {
    event_at(event, local_time, sender, person)
}

/// Like [`event`], with `time` formatting the timestamps.
pub(crate) fn event_at(event: &Event, time: fn(i64) -> String, sender: &str, person: &str) -> String {
    let delay_reason = if event.recovered { "recovered after a failover" } else { "held for review" };
    let note = match event.written {
        Some(at) if event.imported.is_none() => format!(" (written {}, and {delay_reason})", time(at.seconds)),
        _ => import_note(event),
    };
    let lost_since = event.lost_since.map_or_else(String::new, |at| time(at.seconds));
    let due = event.due.map_or_else(String::new, |at| time(at.seconds));
    let mut time = event.original_time().map_or_else(String::new, |at| time(at.seconds));
    if event.written.is_none() && event.imported.is_some() && event.kind != "imported" {
        // The time of the import would be mistaken for the original time.
        time = format!("{:1$}", "(time unknown)", time.len());
    }
    // These entries need an actor, but exports do not name one.
    let is_stand_in = match event.kind.as_str() {
        "pinned" => event.written.is_none(),
        kind => matches!(kind, "room_created" | "archived"),
    };
    let sender = bold(&printable(if is_stand_in && event.imported.is_some() { "(unknown)" } else { sender }));
    let reason_suffix = if event.reason.is_empty() { String::new() } else { format!(": {}", event.reason) };
    let files = event.files.iter().fold(String::new(), |all, attachment| all + " [" + &file(attachment) + "]");
    let description = match event.kind.as_str() {
        "message" if event.text.is_empty() => " (deleted)".to_owned(),
        "message" if event.call => format!("started a call: {}", event.text),
        "message" if event.also_in_room => {
            format!(" {}{files} (in reply to {}, also in the room)", event.text, event.thread_seq)
        }
        "message" if event.thread_seq > 0 => format!(" {}{files} (in reply to {})", event.text, event.thread_seq),
        "message" if event.changed_by_seq > 0 => format!(" {}{files} (edited in {})", event.text, event.changed_by_seq),
        // A message that has only attachments uses the file names as its text.
        "message" if event.text == names(&event.files) => files,
        "message" => format!(" {}{files}", event.text),
        "file_judged" | "file_released" => describe_verdict(event),
        "edit" => format!("edited {}: {}", event.target_seq, event.text),
        "redaction" => format!("deleted {}{reason_suffix}", event.target_seq),
        "reaction" => format!("reacted to {} with {}", event.target_seq, event.reaction),
        "reaction_ended" => format!("removed the reaction {} from {}", event.reaction, event.target_seq),
        "erased" => format!("erased {}{reason_suffix}", seqs(&event.gone_seqs)),
        "expired" => format!("the retention period of {} expired", seqs(&event.gone_seqs)),
        "link_preview" => {
            let titles = event.link_previews.iter().filter(|preview| !preview.title.is_empty());
            titles.fold(format!("fetched the links of {}", event.target_seq), |all, it| all + " [" + &it.title + "]")
        }
        "link_preview_removed" => format!("removed the link previews of {}", event.target_seq),
        "pinned" => format!("pinned {}", event.target_seq),
        "unpinned" => format!("unpinned {}", event.target_seq),
        "room_created" if !event.origin.is_empty() => format!("opened {}, a branch of {}", event.name, event.origin),
        "branch_linked" => {
            format!(
                "the conversation continued in {}: hansard room branch {} --join {}",
                event.name, event.room, event.branch
            )
        }
        "branch_rejoined" => "the original room is reachable again".to_owned(),
        "room_created" if event.name.is_empty() && event.visibility() == Visibility::Private => {
            "opened a group DM".to_owned()
        }
        "room_created" => format!("created the room {}", event.name),
        "room_restored" if !event.lost_office.is_empty() => format!(
            "failover: {}. Owners: check the members, and repeat removals and deletions from that period",
            may_be_lost(&event.lost_office, &lost_since, &time)
        ),
        "room_restored" => format!("the room was restored; any events after {} were lost", event.target_seq),
        "imported" => event.imported.as_ref().map_or_else(
            || "imported history".to_owned(),
            |claim| format!("imported history from {} (import {})", messenger(&claim.source), claim.import_number),
        ),
        "joined" if event.imported.is_some() => "was a member".to_owned(),
        "joined" => "joined".to_owned(),
        "left" if event.imported.is_some() => "took part".to_owned(),
        "left" => "left".to_owned(),
        "invited" => format!("invited {person}"),
        "removed" if event.imported.is_some() => "is no longer a member".to_owned(),
        "role" if event.imported.is_some() => format!("is now {}", role(event.role)),
        "removed" => format!("removed {person}{reason_suffix}"),
        "role" => format!("made {person} {}", role(event.role)),
        "closed" => format!("closed the room{reason_suffix}"),
        "owner_named" => format!("made {person} owner, as an operator{reason_suffix}"),
        "topic" => format!("set the topic: {}", event.topic),
        "renamed" => format!("renamed the room to {}", event.name),
        "archived" => "archived the room".to_owned(),
        "unarchived" => "unarchived the room".to_owned(),
        "made_private" => "made the room private".to_owned(),
        "history_shared" => "shared the history with new members".to_owned(),
        "history_unshared" => "stopped sharing the history with new members".to_owned(),
        "posting_restricted" => "restricted posting to owners".to_owned(),
        "posting_opened" => "allowed all members to post".to_owned(),
        "group_linked" if event.reason == "everyone" => "made this a default room".to_owned(),
        "group_linked" => format!("made the members follow the group {}", event.reason),
        "group_unlinked" => "stopped the members from following a group".to_owned(),
        "call_joined" => format!("joined the call {}", event.target_seq),
        "acknowledgement_asked" => format!("requested confirmation of {} by {due}", event.target_seq),
        "acknowledged" => format!("confirmed {}", event.target_seq),
        "acknowledgement_reminded" => format!("reminded members to confirm {}", event.target_seq),
        "hook_added" => describe_new_hook(event, person),
        "hook_rotated" => format!("replaced the secret of the webhook of {person}"),
        "hook_resumed" if event.target_seq > 0 => {
            format!("resumed the webhook of {person}, and skipped the messages after {}", event.target_seq)
        }
        "hook_resumed" => format!("resumed the webhook of {person}"),
        "hook_removed" => format!("revoked the webhook of {person}"),
        "scheduled" => format!("scheduled for {due}: {}", event.text),
        "draft" => format!("draft, never sent: {}", event.text),
        "schedule_cancelled" => format!("cancelled scheduled message {}", event.target_seq),
        "schedule_failed" => format!("scheduled message {} was not sent{reason_suffix}", event.target_seq),
        other => format!("{other} (entry {})", event.seq),
    };
    format!("{:>SEQ_WIDTH$} {time} {sender} {}{note}", event.seq, printable(&description))
}

/// Returns the suffix that marks an event as imported history, or an empty string if it is not.
pub(crate) fn import_note(event: &Event) -> String {
    let Some(claim) = event.imported.as_ref().filter(|_| event.kind != "imported") else { return String::new() };
    let edited = if claim.edited.is_some() && event.kind == "message" { ", edited there" } else { "" };
    format!(" (imported from {}{edited})", messenger(&claim.source))
}

/// Returns the name of the messenger that an import's `source` identifies, such as `Slack` for `slack`.
pub(crate) fn messenger(source: &str) -> String {
    let mut letters = source.chars();
    printable(&letters.next().map(|first| first.to_ascii_uppercase()).into_iter().chain(letters).collect::<String>())
}

/// Returns the start of a message's text, followed by the names of its files and its [`import_note`].
pub(crate) fn excerpt(event: &Event) -> String {
    let mut text: String = event.text.chars().take(EXCERPT_CHARS).collect();
    if text.len() < event.text.len() {
        text.push('…');
    }
    event.files.iter().for_each(|file| text += &format!(" [{}]", file.name));
    if text.is_empty() { "(deleted)".to_owned() } else { text.trim_start().to_owned() + &import_note(event) }
}

/// Joins the file names into the text of a message that has only attachments.
pub(crate) fn names(files: &[File]) -> String {
    files.iter().map(|file| file.name.as_str()).collect::<Vec<_>>().join("\n")
}

/// Formats a file's name and size, and the reason if it cannot be opened.
pub(crate) fn file(file: &File) -> String {
    let kib = file.bytes.div_ceil(1_024);
    let state = match file.state() {
        FileState::Clean => "",
        FileState::Infected => ", blocked: infected",
        FileState::Unscannable => ", blocked: cannot be scanned",
        FileState::Waiting | FileState::Unspecified => ", waiting for the virus scan",
    };
    format!("{}, {kib} KiB{state}", file.name)
}

fn describe_verdict(event: &Event) -> String {
    let verdict = event.file_verdict.clone().unwrap_or_default();
    let state = match verdict.state() {
        FileState::Clean => "can be opened",
        FileState::Infected => "is infected",
        _ => "cannot be scanned",
    };
    let found = if verdict.found.is_empty() { String::new() } else { format!(": {}", verdict.found) };
    format!("file {} of {} {state}{found}", verdict.file, event.target_seq)
}

fn describe_new_hook(event: &Event, bot: &str) -> String {
    let host = if event.hook_url.is_empty() { &event.hook_host } else { &event.hook_url };
    match event.hook_kind() {
        HookKind::Incoming => format!("added an incoming webhook, which posts as {bot}"),
        HookKind::Outgoing => format!("added an outgoing webhook: {bot} sends this room's messages to {host}"),
        HookKind::Command => format!("added the command /{}: {bot} sends its uses to {host}", event.hook_command),
        HookKind::Unspecified => format!("added a webhook for {bot}"),
    }
}

fn seqs(seqs: &[u64]) -> String {
    seqs.iter().map(u64::to_string).collect::<Vec<_>>().join(", ")
}

/// Formats the line of reactions below a message. `*` marks the caller's own reactions.
pub(crate) fn reactions(counts: &[ReactionCount]) -> String {
    let shown = |count: &ReactionCount| {
        let own = if count.own { "*" } else { "" };
        format!("{} {}{own}", printable(&count.reaction), count.people)
    };
    format!("{:1$}{2}", "", SEQ_WIDTH + TIME_WIDTH + 2, counts.iter().map(shown).collect::<Vec<_>>().join("  "))
}

/// Formats the line with the reply count below a message.
pub(crate) fn replies(count: u64) -> String {
    format!(
        "{:1$}{2}",
        "",
        SEQ_WIDTH + TIME_WIDTH + 2,
        if count == 1 { "1 reply".to_owned() } else { format!("{count} replies") }
    )
}

pub(crate) fn role(number: i32) -> &'static str {
    match number {
        1 => "owner",
        2 => "member",
        3 => "guest",
        _ => "-",
    }
}

pub(crate) fn visibility(number: i32) -> &'static str {
    match number {
        1 => "public",
        2 => "private",
        3 => "direct",
        _ => "-",
    }
}

fn bold(text: &str) -> String {
    if io::stdout().is_terminal() && std::env::var_os("NO_COLOR").is_none() {
        format!("\u{1b}[1m{text}\u{1b}[0m")
    } else {
        text.to_owned()
    }
}

/// Warns that an invitation or reset link to this URL cannot be opened on another machine.
pub(crate) fn warn_about_local_link(url: &str) {
    if url.starts_with("http://localhost:") {
        eprintln!("warning: this link points to localhost; set the web client's public address with --url");
    }
}

#[cfg(test)]
mod tests {
    use hansard_client::v1::Imported;

    use super::*;

    #[test]
    fn event_is_one_line_without_control_characters() {
        let hello = Event { kind: "message".into(), seq: 3, text: "hel\u{1b}lo\u{202e}".into(), ..Event::default() };
        assert_eq!(event(&hello, "alice", ""), "    3  alice  hel lo ");
        let removed = Event { kind: "removed".into(), reason: "spam".into(), ..Event::default() };
        assert_eq!(event(&removed, "alice", "bob"), "    0  alice removed bob: spam");
        let reaction =
            Event { kind: "reaction".into(), target_seq: 7, reaction: "\u{1f389}".into(), ..Event::default() };
        assert_eq!(event(&reaction, "alice", ""), "    0  alice reacted to 7 with \u{1f389}");
        let reply = Event { kind: "message".into(), thread_seq: 7, text: "yes".into(), ..Event::default() };
        assert_eq!(event(&reply, "alice", ""), "    0  alice  yes (in reply to 7)");
        let later = Event { kind: "file".into(), seq: 7, ..Event::default() };
        assert!(event(&later, "a", "").ends_with("file (entry 7)"));
    }

    #[test]
    fn imported_event_shows_original_time_and_source() {
        let at = |seconds| Some(Timestamp { seconds, nanos: 0 });
        let claim = Imported { source: "slack".into(), import_number: 4, ..Imported::default() };
        let line = |kind: &str, written, claim: &Imported| {
            let (kind, imported) = (kind.to_owned(), Some(claim.clone()));
            let event = Event { kind, text: "hi".into(), time: at(90), written, imported, ..Event::default() };
            event_at(&event, |seconds| seconds.to_string(), "ann", "")
        };
        assert_eq!(line("message", at(5), &claim), "    0 5 ann  hi (imported from Slack)");
        assert_eq!(line("imported", None, &claim), "    0 90 ann imported history from Slack (import 4)");
        assert_eq!(line("joined", None, &claim), "    0 (time unknown) ann was a member (imported from Slack)");
        assert_eq!(line("archived", at(5), &claim), "    0 5 (unknown) archived the room (imported from Slack)");
        assert_eq!(line("pinned", None, &claim), "    0 (time unknown) (unknown) pinned 0 (imported from Slack)");
        assert_eq!(line("pinned", at(5), &claim), "    0 5 ann pinned 0 (imported from Slack)");
        let edited = Imported { edited: at(6), ..claim };
        assert_eq!(line("message", at(5), &edited), "    0 5 ann  hi (imported from Slack, edited there)");
    }
}
