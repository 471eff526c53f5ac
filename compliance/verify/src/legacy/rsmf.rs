//! Renders RSMF files as releases 0.2.0 and 0.3.0 did.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;

use anyhow::Result;
use serde_json::{Value, json};

use super::room::{Attachment, Entry, MAX_EMBEDDED_BYTES, Release, Room, find};
use super::{mime, wording};

/// The number of entries and attachments after which a new file began.
const MAX_ITEMS: usize = 10_000;
/// The length to which reactions were shortened.
const REACTION_CHARS: usize = 30;

pub(super) const MANIFEST_NAME: &str = "rsmf_manifest.json";

/// Splits a room's entries into one slice per RSMF file. No slice is empty.
pub(super) fn days<'a>(room: &'a Room<'_>) -> Vec<&'a [Entry]> {
    let (mut days, mut start, mut items, mut bytes) = (Vec::new(), 0_usize, 0_usize, 0_u64);
    for (position, entry) in room.entries.iter().enumerate() {
        let first = &room.entries[start];
        if items >= MAX_ITEMS
            || bytes + entry.embedded_bytes() > MAX_EMBEDDED_BYTES
            || first.date() != entry.date()
            || room.title(first.seq) != room.title(entry.seq)
        {
            days.push(&room.entries[start..position]);
            (start, items, bytes) = (position, 0, 0);
        }
        items += 1 + entry.embedded.len();
        bytes += entry.embedded_bytes();
    }
    days.push(&room.entries[start..]);
    days
}

pub(super) fn render(room: &Room<'_>, day: &[Entry]) -> Result<String> {
    let (events, version): (Vec<Value>, &str) = match room.release {
        Release::V0_2 => (day.iter().map(|entry| event_0_2(room, entry)).collect(), "0.2.0"),
        Release::V0_3 => (events_0_3(room, day), "0.3.0"),
    };
    let (id, begin, end, count) = (room.id, &day[0].time, &day[day.len() - 1].time, events.len());
    let (name, cluster, date) = (mime::header(room.title(day[0].seq)), &room.manifest.cluster, mime::date(begin));
    let mut headers = [
        format!("From: {name} <{id}@{cluster}.hansard.invalid>\r\nSubject: {name}\r\nDate: {date}\r\n"),
        format!(
            "X-RSMF-Version: 2.0.0\r\nX-RSMF-Generator: Hansard {version}\r\nX-RSMF-BeginDate: {begin}\r\n\
             X-RSMF-EndDate: {end}\r\nX-RSMF-EventCount: {count}\r\nX-RSMF-EventCollectionID: {id}\r\n"
        ),
    ];
    if room.release == Release::V0_3 {
        headers.reverse();
    }
    let mut files = vec![(MANIFEST_NAME, serde_json::to_vec(&manifest(room, day, &events))?)];
    let mut text = String::new();
    for entry in day {
        text += &format!("{}: {}\n", room.author(entry), wording::mail_text(room, entry));
        for attachment in &entry.embedded {
            files.push((attachment.id(), fs::read(room.folder.join(&attachment.path))?));
        }
    }
    let archive = format!(
        "Content-Type: application/zip; name=\"rsmf.zip\"\r\n\
         Content-Disposition: attachment; filename=\"rsmf.zip\"\r\n{}",
        mime::body(&mime::zip(&files))
    );
    let body = mime::multipart("hansard-rsmf", &[mime::text_part(room.release, &text), archive]);
    Ok(format!("{}MIME-Version: 1.0\r\n{body}", headers.concat()))
}

fn manifest(room: &Room<'_>, day: &[Entry], events: &[Value]) -> Value {
    let (first, last, is_direct) = (&day[0], &day[day.len() - 1], room.titles.is_direct);
    let mut named: BTreeSet<&str> = day.iter().map(|entry| entry.actor.as_str()).collect();
    let members = room.members().iter().filter(|member| is_direct || member.contains(first.seq));
    let mut present: BTreeSet<&str> = members.map(|member| member.person.as_str()).collect();
    if room.release == Release::V0_2 || present.is_empty() {
        present.clone_from(&named);
    }
    let mut conversation = json!({
        "id": room.id, "display": room.title(first.seq), "platform": "Hansard", "participants": present,
        "type": if is_direct { "direct" } else { "channel" },
    });
    if room.release == Release::V0_3 {
        named.extend(present.iter().copied().chain(day.iter().filter_map(|entry| entry.person.as_deref())));
        let candidates = room.manifest.person.iter().chain(room.members().iter().map(|member| &member.person));
        let custodian = candidates.map(String::as_str).find(|user| present.contains(user));
        conversation["custodian"] = json!(custodian.or(present.first().copied()));
    }
    let participant = |id: &str| {
        let mut participant = json!({ "id": id, "display": room.people.name(id, &last.time) });
        if room.release == Release::V0_3 {
            participant["account_id"] = id.into();
        }
        if let Some(email) = room.people.email(id, &last.time) {
            participant["email"] = email.into();
        }
        participant
    };
    let participants: Vec<Value> = named.into_iter().map(participant).collect();
    json!({ "version": "2.0.0", "participants": participants, "conversations": [conversation], "events": events })
}

fn field(name: &str, value: &str) -> Value {
    json!({ "name": name, "value": value })
}

fn base_event(room: &Room<'_>, entry: &Entry, parent: Option<u64>) -> Value {
    let kind = match entry.kind.as_str() {
        "message" => "message",
        "joined" => "join",
        "left" | "removed" => "leave",
        _ => "unknown",
    };
    let mut event = json!({
        "id": entry.seq.to_string(), "type": kind, "participant": entry.actor, "conversation": entry.room,
        "timestamp": entry.time, "body": wording::mail_text(room, entry),
    });
    if let Some(parent) = parent {
        event["parent"] = parent.to_string().into();
    }
    if !entry.embedded.is_empty() {
        let describe = |part: &Attachment| json!({ "id": part.id(), "display": part.name(), "size": part.file.bytes });
        event["attachments"] = entry.embedded.iter().map(describe).collect();
    }
    event
}

fn event_0_2(room: &Room<'_>, entry: &Entry) -> Value {
    let mut event = base_event(room, entry, entry.target_seq);
    event["deleted"] = (entry.state == "redacted").into();
    event["custom"] = vec![field("leaf", &entry.leaf)].into();
    event
}

/// Builds the events of one file. A change to a message in the same file becomes part of that message's event.
fn events_0_3(room: &Room<'_>, day: &[Entry]) -> Vec<Value> {
    let mut changes: BTreeMap<u64, Vec<&Entry>> = BTreeMap::new();
    let mut separate: Vec<(&Entry, Option<u64>)> = Vec::new();
    for entry in day {
        let message = entry.target_seq.filter(|seq| find(day, *seq).is_some_and(|target| target.kind == "message"));
        match (entry.kind.as_str(), message) {
            ("edit" | "redaction" | "reaction" | "reaction_ended", Some(seq)) => {
                changes.entry(seq).or_default().push(entry);
            }
            ("message", parent) => separate.push((entry, parent)),
            _ => separate.push((entry, None)),
        }
    }
    separate
        .into_iter()
        .map(|(entry, parent)| event_0_3(room, entry, parent, &changes.remove(&entry.seq).unwrap_or_default()))
        .collect()
}

fn event_0_3(room: &Room<'_>, entry: &Entry, parent: Option<u64>, changes: &[&Entry]) -> Value {
    let mut event = base_event(room, entry, parent);
    event["deleted"] = matches!(entry.state.as_str(), "redacted" | "erased").into();
    let joins = |user: &str| room.members().iter().any(|member| member.person == user && member.from_seq == entry.seq);
    match (entry.kind.as_str(), entry.person.as_deref()) {
        ("invited", Some(user)) if joins(user) => {
            event["type"] = "join".into();
            event["participant"] = user.into();
        }
        ("removed", Some(user)) => event["participant"] = user.into(),
        _ => {}
    }
    let mut custom = vec![field("leaf", &entry.leaf)];
    custom.extend(room.number(entry).map(|number| field("number", &number)));
    if let Some(written) = entry.written() {
        custom.push(field("written", &written));
        custom.push(field("released by", &room.people.name(entry.text("reviewer"), &entry.time)));
    }
    let (mut text, mut edits) = (entry.text("text"), Vec::new());
    let mut reactions: BTreeMap<String, Vec<&str>> = BTreeMap::new();
    for change in changes {
        let Entry { kind, seq, actor, time, leaf, .. } = change;
        let value: String = change.text("reaction").chars().take(REACTION_CHARS).collect();
        match kind.as_str() {
            "edit" => {
                let previous = std::mem::replace(&mut text, change.text("text"));
                edits.push(json!({ "participant": actor, "timestamp": time, "previous": previous, "new": text }));
            }
            "reaction" if !value.is_empty() => reactions.entry(value).or_default().push(actor),
            "reaction_ended" => reactions.entry(value).or_default().retain(|user| *user != actor.as_str()),
            _ => {}
        }
        custom.push(field(&format!("leaf of {kind} {seq}"), leaf));
        custom.extend(room.number(change).map(|number| field(&format!("number of {kind} {seq}"), &number)));
    }
    let reactions = reactions.into_iter().filter(|(_, users)| !users.is_empty());
    let reactions: Vec<Value> = reactions
        .map(|(value, users)| json!({ "value": value, "count": users.len(), "participants": users }))
        .collect();
    for (name, values) in [("custom", custom), ("edits", edits), ("reactions", reactions)] {
        if !values.is_empty() {
            event[name] = values.into();
        }
    }
    event
}
