//! How releases 0.2.0 and 0.3.0 described entries, rooms and accounts.

use std::collections::{BTreeMap, BTreeSet};

use data_encoding::HEXLOWER;
use hansard_domain::meta::MetaAction;
use hansard_domain::meta::identity::social::SocialAction;
use hansard_domain::meta::identity::{AccountAction, Attribute, Attributes};
use hansard_domain::{File, FileKey, RequestId, Verdict};
use hansard_export::people::People;
use hansard_export::production::Remark;
use hansard_export::{Manifest, line};

use super::room::{Entry, Release, Room, Titles, find};

pub(super) fn utc(time: &str) -> String {
    match time.strip_suffix('Z').and_then(|time| time.get(..19)) {
        Some(time) => format!("{} UTC", time.replace('T', " ")),
        None => time.to_owned(),
    }
}

/// The names of the room that has these entries.
pub(super) fn titles(release: Release, manifest: &Manifest, people: &People, entries: &[Entry]) -> Titles {
    let entry = &entries[0];
    let (is_created, unknown) = (entry.kind == "room_created", format!("Room {}", entry.room));
    if release == Release::V0_2 {
        let name = if is_created { entry.text("name") } else { unknown.as_str() };
        let first = if name.is_empty() { "Direct talk" } else { name };
        return Titles { first: first.to_owned(), renamed: BTreeMap::new(), is_direct: name.is_empty() };
    }
    let title = manifest.titles.get(&entry.room);
    let mut renamed = title.map(|title| title.renamed.clone()).unwrap_or_default();
    let renames = entries.iter().filter(|entry| entry.kind == "renamed");
    renamed.extend(renames.filter_map(|entry| Some((entry.seq, entry.content.get("name")?.clone()))));
    let visibility = entry.visibility.as_deref();
    let (name, is_direct, is_group) = match title {
        _ if is_created => (entry.text("name"), visibility == Some("direct"), visibility == Some("group")),
        Some(title) => (title.name.as_str(), title.is_direct, title.is_group),
        None => (unknown.as_str(), false, false),
    };
    if !name.is_empty() {
        return Titles { first: name.to_owned(), renamed, is_direct };
    }
    let named_at = renamed.keys().next().copied().unwrap_or(u64::MAX);
    let members = manifest.members.get(&entry.room).into_iter().flatten().filter(|member| member.from_seq < named_at);
    let users: BTreeSet<&String> =
        members.map(|member| &member.person).chain([&entry.actor]).chain(&entry.person).collect();
    let mut names: Vec<String> = users.into_iter().map(|user| people.name(user, &entry.time)).collect();
    if is_group {
        names.sort_unstable();
        return Titles { first: format!("Group talk of {}", names.join(", ")), renamed, is_direct: false };
    }
    Titles { first: format!("Direct talk of {}", names.join(" and ")), renamed, is_direct }
}

/// An entry's text in an e-mail or an RSMF file.
pub(super) fn mail_text(room: &Room<'_>, entry: &Entry) -> String {
    let mut text = page_text(room, entry);
    for (position, path) in &entry.oversized {
        text += &format!("\n[file {position} is too large to be in here: see {path} in the export's folder]");
    }
    text
}

/// An entry's text on its room's page.
pub(super) fn page_text(room: &Room<'_>, entry: &Entry) -> String {
    let mut text = describe(room, entry);
    if room.release == Release::V0_2 {
        return text;
    }
    if matches!(entry.kind.as_str(), "joined" | "invited")
        && let Some(member) = room.members().iter().find(|member| member.from_seq == entry.seq)
        && let Some(seq) = member.reads_from_seq
    {
        text += &format!("\n[the new member can read back to entry {seq}]");
    }
    text.extend(room.number(entry).map(|number| format!("\n[number] {number}")));
    let Remark { note, tags } = room.remark(entry);
    text.extend((!note.is_empty()).then(|| format!("\n[note] {note}")));
    text.extend((!tags.is_empty()).then(|| format!("\n[tags] {}", tags.join(", "))));
    text
}

pub(super) fn describe(room: &Room<'_>, entry: &Entry) -> String {
    let affected = entry.person.as_deref().map_or_else(String::new, |user| room.people.name(user, &entry.time));
    match room.release {
        Release::V0_2 => describe_0_2(entry, &affected),
        Release::V0_3 => describe_0_3(room, entry, &affected),
    }
}

fn with_reason(entry: &Entry, text: String) -> String {
    match entry.text("reason") {
        "" => text,
        reason => format!("{text}: {reason}"),
    }
}

fn file_note(file: &File) -> String {
    format!("[file of {} bytes, SHA-256 {}] {}", file.bytes, HEXLOWER.encode(&file.sha256), file.name)
}

/// `affected` is the name of the user whom the entry is about.
pub(super) fn describe_0_2(entry: &Entry, affected: &str) -> String {
    let (text, target) = (entry.text("text"), entry.target_seq.unwrap_or_default());
    match entry.kind.as_str() {
        _ if matches!(entry.state.as_str(), "erased" | "withheld") => "[erased]".to_owned(),
        "message" => entry.files().iter().fold(text.to_owned(), |text, file| format!("{text}\n{}", file_note(file))),
        "edit" => format!("[message {target} now reads] {text}"),
        "redaction" => format!("[message {target} was hidden]"),
        "reaction" => format!("[reacted to message {target}] {}", entry.text("reaction")),
        "reaction_ended" => format!("[took a reaction to message {target} away] {}", entry.text("reaction")),
        "room_created" => format!("[created the room] {}", entry.text("name")),
        "topic" => format!("[set the topic] {}", entry.text("topic")),
        "joined" => "[came in]".to_owned(),
        "left" => "[left]".to_owned(),
        "invited" => format!("[invited {affected}]"),
        "removed" => with_reason(entry, format!("[removed {affected}]")),
        "role" => format!("[made {affected} {}]", entry.role.as_deref().unwrap_or("a member")),
        other => with_reason(entry, format!("[{}]", other.replace('_', " "))),
    }
}

fn describe_0_3(room: &Room<'_>, entry: &Entry, affected: &str) -> String {
    let (text, target) = (entry.text("text"), entry.target_seq.unwrap_or_default());
    let why = |text: String| with_reason(entry, text);
    let due = || entry.text("due").parse().map_or_else(|_| "a time".to_owned(), |due_us| utc(&line::time(due_us)));
    match entry.kind.as_str() {
        "message" => message_0_3(room, entry),
        "scheduled" if entry.state == "erased" => {
            format!("[scheduled a message]\n{}", state_note(room, entry).unwrap_or_default())
        }
        _ if matches!(entry.state.as_str(), "erased" | "withheld") => "[erased]".to_owned(),
        "redaction" => why(format!("[deleted message {target}]")),
        "room_created" if !entry.text("origin").is_empty() => {
            format!("[opened a branch of room {}] {}", entry.text("origin"), entry.text("name"))
        }
        "branch_linked" => format!("[the talk went on in branch {}] {}", entry.text("branch"), entry.text("name")),
        "room_created" if entry.visibility.as_deref() == Some("group") => "[opened a group talk]".to_owned(),
        "room_created" if entry.text("name").is_empty() => format!("[opened a direct talk with {affected}]"),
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
        _ => describe_0_2(entry, affected),
    }
}

fn message_0_3(room: &Room<'_>, entry: &Entry) -> String {
    let mut lines: Vec<String> = Vec::new();
    lines.extend((entry.state != "erased").then(|| entry.text("text").to_owned()));
    lines.extend(entry.content.get("call").map(|_| "[started a call, whose words are not on the record]".to_owned()));
    for file in entry.files() {
        let is_masked = file.key == FileKey::default();
        lines.push(if is_masked { format!("[file] {}", file.name) } else { file_note(&file) });
    }
    lines.extend(entry.target_seq.map(|target| format!("[in answer to {target}]")));
    if let Ok(request) = entry.request_id.parse::<RequestId>()
        && let Some(draft) = request.scheduled_seq().and_then(|seq| find(&room.entries, seq))
        && draft.kind == "scheduled"
        && draft.actor == entry.actor
        && draft.text("text") == entry.text("text")
    {
        lines.push(format!("[scheduled at {}, in {}]", utc(&draft.time), draft.seq));
    }
    if let Some(written) = entry.written() {
        let reviewer = room.people.name(entry.text("reviewer"), &entry.time);
        let (written, released) = (utc(&written), utc(&entry.time));
        lines.push(format!("[written at {written}, held for review, and released by {reviewer} at {released}]"));
    }
    lines.extend(state_note(room, entry));
    lines.join("\n")
}

fn state_note(room: &Room<'_>, entry: &Entry) -> Option<String> {
    let verb = match entry.state.as_str() {
        "edited" => "edited",
        "redacted" => "deleted",
        "erased" => "erased for good",
        _ => return None,
    };
    let seq = entry.changed_by_seq.unwrap_or_default();
    Some(match find(&room.entries, seq) {
        Some(change) if matches!(change.kind.as_str(), "edit" | "redaction" | "erased" | "expired") => {
            with_reason(change, format!("[{verb} by {} at {}, in {seq}", room.author(change), utc(&change.time))) + "]"
        }
        _ if seq > 0 => format!("[{verb} in {seq}]"),
        _ => format!("[{verb}]"),
    })
}

pub(super) fn account_details(action: &MetaAction) -> String {
    match action {
        MetaAction::EnrollPerson { issuer, subject, .. }
        | MetaAction::Account(AccountAction::LinkSubject { issuer, subject, .. }) => format!("{subject} at {issuer}"),
        MetaAction::Account(
            AccountAction::MakeAccount { attributes, .. }
            | AccountAction::ChangeAccount { changes: attributes, .. }
            | AccountAction::AcceptInvitation { attributes, .. }
            | AccountAction::MakeCredential { attributes, .. },
        ) => attribute_list(attributes),
        MetaAction::Account(AccountAction::SaveNotes { text, .. }) => text.clone(),
        MetaAction::Account(AccountAction::Social(action)) => social_details(action),
        _ => String::new(),
    }
}

fn social_details(action: &SocialAction) -> String {
    match action {
        SocialAction::SetAvatar { picture, .. } => format!("SHA-256 {}", picture.digest),
        SocialAction::EraseAvatar { ground, .. } => ground.clone(),
        SocialAction::CreateGroup { group, name, .. } | SocialAction::RenameGroup { group, name } => {
            format!("{name} ({group})")
        }
        SocialAction::ChangeMembers { group, add, remove } => {
            format!("{} added to and {} removed from {group}", add.len(), remove.len())
        }
        SocialAction::EndGroup { group } => group.to_string(),
        SocialAction::AddEmoji { name, .. } | SocialAction::RemoveEmoji { name } => name.clone(),
        _ => String::new(),
    }
}

fn attribute_list(attributes: &Attributes) -> String {
    let values = Attribute::ALL.iter().filter(|attribute| attributes.mentions(**attribute)).filter_map(|attribute| {
        let name: String = format!("{attribute:?}").chars().fold(String::new(), |mut name, c| {
            if c.is_uppercase() && !name.is_empty() {
                name.push(' ');
            }
            name.push(c.to_ascii_lowercase());
            name
        });
        Some(format!("{name} {}", attribute.display_value(attributes.get(*attribute))?))
    });
    values.collect::<Vec<_>>().join("; ")
}
