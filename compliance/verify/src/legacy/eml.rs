//! Renders e-mails as releases 0.2.0 and 0.3.0 did.

use std::collections::BTreeSet;
use std::fs;

use anyhow::Result;

use super::room::{Entry, Release, Room};
use super::{mime, wording};

/// Above this number of readers, release 0.3.0 gave a count instead of a list.
const MAX_RECIPIENTS: usize = 500;

const KINDS_0_3: &[&str] = &[
    "message",
    "edit",
    "redaction",
    "scheduled",
    "schedule_cancelled",
    "schedule_failed",
    "acknowledgement_asked",
    "acknowledged",
    "acknowledgement_reminded",
    "renamed",
    "archived",
    "unarchived",
    "made_private",
    "history_shared",
    "history_unshared",
    "posting_restricted",
    "posting_opened",
    "call_joined",
];

pub(super) fn is_rendered(release: Release, entry: &Entry) -> bool {
    match release {
        Release::V0_2 => matches!(entry.kind.as_str(), "message" | "edit" | "redaction"),
        Release::V0_3 => KINDS_0_3.contains(&entry.kind.as_str()),
    }
}

pub(super) fn render(room: &Room<'_>, entry: &Entry) -> Result<String> {
    let Room { release, people, id, .. } = *room;
    let Entry { seq, actor, leaf, time, kind, state, .. } = entry;
    let host = format!("{}.hansard.invalid", room.manifest.cluster);
    let address = |user: &str| {
        let fallback = format!("{user}@{host}");
        mime::address(release, &people.name(user, time), people.email(user, time).unwrap_or(&fallback))
    };
    let mut to = mime::address(release, room.title(*seq), &format!("{id}@{host}"));
    let (mut text, mut date, mut extra) = (wording::mail_text(room, entry), mime::date(time), String::new());
    if release == Release::V0_3 {
        let mut recipients = room.recipients(entry);
        if recipients.len() > MAX_RECIPIENTS {
            let count = std::mem::take(&mut recipients).len();
            text += &format!("\n[{count} people could read it: manifest.json names the members of the room]");
        } else if !recipients.is_empty() {
            to = recipients.iter().copied().map(address).collect::<Vec<_>>().join(",\r\n ");
        }
        text += &later_readers(room, entry);
        extra += &format!("X-Hansard-From: {actor}\r\nX-Hansard-To: {}\r\n", recipients.join(",\r\n "));
        extra.extend(room.number(entry).map(|number| format!("X-Hansard-Number: {number}\r\n")));
        if let Some(written) = entry.written() {
            date = mime::date(&written);
            extra += &format!("X-Hansard-Released: {time}\r\n");
        }
    }
    let parent = entry.target_seq.filter(|_| kind != "history_shared");
    let reply = parent.map_or_else(String::new, |target| format!("In-Reply-To: <{id}.{target}@{host}>\r\n"));
    let mut parts = vec![mime::text_part(release, &text)];
    for attachment in &entry.embedded {
        parts.push(mime::file_part(attachment, &fs::read(room.folder.join(&attachment.path))?));
    }
    let body = if entry.embedded.is_empty() { parts.concat() } else { mime::multipart("hansard-eml", &parts) };
    let (from, subject) = (address(actor), mime::header(room.title(*seq)));
    Ok(format!(
        "From: {from}\r\nTo: {to}\r\nDate: {date}\r\nSubject: {subject}\r\nMessage-ID: <{id}.{seq}@{host}>\r\n{reply}\
         X-Hansard-Room: {id}\r\nX-Hansard-Seq: {seq}\r\nX-Hansard-Kind: {kind}\r\nX-Hansard-State: {state}\r\n\
         X-Hansard-Leaf: {leaf}\r\n{extra}MIME-Version: 1.0\r\n{body}"
    ))
}

fn later_readers(room: &Room<'_>, entry: &Entry) -> String {
    let members = room.members().iter().filter(|member| {
        !entry.is_concealed() && member.reads_from_seq.is_some_and(|from| (from..member.from_seq).contains(&entry.seq))
    });
    let mut later: BTreeSet<&str> = members.map(|member| member.person.as_str()).collect();
    for member in room.members().iter().filter(|member| member.contains(entry.seq)) {
        later.remove(member.person.as_str());
    }
    match later.len() {
        0 => String::new(),
        1..=MAX_RECIPIENTS => {
            let names: Vec<String> = later.iter().map(|reader| room.people.name(reader, &entry.time)).collect();
            format!("\n[came in later and could read it] {}", names.join(", "))
        }
        count => format!("\n[{count} people came in later and could read it: manifest.json names them]"),
    }
}
