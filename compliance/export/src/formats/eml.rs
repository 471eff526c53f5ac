//! The EML format: one e-mail for each entry with user-written content, for each change to a message, and for each
//! change to a room's settings.

use std::io::Write;

use super::describe::written;
use super::mail::{Base64Body, TEXT, address, attachment, date, encode_header, text_body};
use super::parts::Parts;
use super::quoting::note;
use super::{Entry, OutputContext, Room, Writer};
use crate::error::Result;

/// The MIME boundary. It cannot occur in a part, since all parts are base64-encoded.
const BOUNDARY: &str = "hansard-eml";

/// The maximum number of recipients listed in a header. Few programs can open longer headers.
const MAX_RECIPIENTS: usize = 500;

/// The kinds of entries that become e-mails even without user-written text.
const KINDS: &[&str] = &[
    "message",
    "edit",
    "redaction",
    "scheduled",
    "schedule_cancelled",
    "schedule_failed",
    "acknowledgement_asked",
    "acknowledged",
    "acknowledgement_reminded",
    "topic",
    "renamed",
    "archived",
    "unarchived",
    "made_private",
    "history_shared",
    "history_unshared",
    "posting_restricted",
    "posting_opened",
    "group_linked",
    "group_unlinked",
    "call_joined",
    "link_preview",
    "link_preview_removed",
    "hook_added",
    "hook_rotated",
    "hook_resumed",
    "hook_removed",
    "imported",
];

pub(super) struct EmlWriter<'a>(pub(super) OutputContext<'a>);

/// Returns the headers that mark an imported entry. `X-Hansard-Imported` gives the time of the import.
fn import_headers(entry: &Entry) -> String {
    let Some(mark) = &entry.imported else { return String::new() };
    let number = mark.import_number.map(|number| number.to_string());
    let values = [
        ("Import-Number", &number),
        ("Source", &mark.source),
        ("Source-Id", &mark.source_id),
        ("Source-Author", &mark.source_author),
    ];
    let mut headers = format!("X-Hansard-Imported: {}\r\n", entry.time);
    for (name, value) in values {
        headers.extend(value.as_deref().map(|value| format!("X-Hansard-{name}: {}\r\n", encode_header(value))));
    }
    headers
}

impl Writer for EmlWriter<'_> {
    fn write_entry(&mut self, room: &Room, entry: &Entry) -> Result<()> {
        if !KINDS.contains(&entry.kind.as_str()) && !entry.has_user_text() {
            return Ok(());
        }
        let OutputContext { people, manifest, export, max_attachment_bytes, .. } = self.0;
        let Entry { room: id, seq, actor, leaf, time, .. } = entry;
        let host = format!("{}.hansard.invalid", manifest.cluster);
        let person = |person: &str| {
            let own = format!("{person}@{host}");
            address(&people.name(person, time), people.email(person, time).unwrap_or(&own))
        };
        let readers = self.0.readers(entry);
        let to = match readers.len() {
            1..=MAX_RECIPIENTS => readers.iter().map(|reader| person(reader)).collect::<Vec<_>>().join(",\r\n "),
            _ => address(&room.name, &format!("{id}@{host}")),
        };
        let more = match readers.len() {
            0..=MAX_RECIPIENTS => String::new(),
            count => format!("\n[{count} members could read it; see manifest.json]"),
        };
        let ids = if more.is_empty() { readers.join(",\r\n ") } else { String::new() };
        let later = self.0.later_readers(entry);
        let later_ids = match later.len() {
            1..=MAX_RECIPIENTS => {
                format!("X-Hansard-Later-Readers: {}\r\n", Vec::from_iter(later.iter().copied()).join(",\r\n "))
            }
            _ => String::new(),
        };
        let later = match later.len() {
            0 => String::new(),
            1..=MAX_RECIPIENTS => {
                let names: Vec<String> = later.iter().map(|reader| people.name(reader, time)).collect();
                format!("\n{}", note(&format!("[joined later and could read it] {}", names.join(", "))))
            }
            count => format!("\n[{count} members joined later and could read it; see manifest.json]"),
        };
        let parent = entry
            .target_seq
            .filter(|_| !matches!(entry.kind.as_str(), "history_shared" | "topic" | "renamed" | "hook_resumed"));
        let reply = parent.map_or_else(String::new, |target| format!("In-Reply-To: <{id}.{target}@{host}>\r\n"));
        // A held message is dated when it was written. A separate header gives the time of its release.
        let written = written(entry);
        let released = written.as_ref().map_or_else(String::new, |_| format!("X-Hansard-Released: {time}\r\n"));
        let parts = Parts::of(entry, max_attachment_bytes);
        let text = text_body(&(self.0.describe_entry(entry) + &parts.oversize_notes() + &more + &later));
        let number = self.0.numbered.of(id, *seq);
        let number = number.map_or_else(String::new, |number| format!("X-Hansard-Number: {number}\r\n"));
        // A mail archive lists a message by its subject, and would show a draft or a claim like a sent message.
        let label = match entry.kind.as_str() {
            "draft" => "[draft, never sent] ",
            _ if entry.imported.is_some() => "[imported] ",
            _ => "",
        };
        let (subject, imported) = (format!("{label}{}", room.name), import_headers(entry));
        let mut out = self.0.open(&format!("{id}/{seq:09}.eml"), true)?;
        write!(
            out,
            "From: {from}\r\nTo: {to}\r\nDate: {date}\r\nSubject: {subject}\r\nMessage-ID: <{id}.{seq}@{host}>\r\n{reply}\
             X-Hansard-Room: {id}\r\nX-Hansard-Seq: {seq}\r\nX-Hansard-Kind: {kind}\r\nX-Hansard-State: {state}\r\nX-Hansard-Leaf: {leaf}\r\n\
             X-Hansard-From: {actor}\r\nX-Hansard-To: {ids}\r\n{later_ids}{number}{released}{imported}MIME-Version: 1.0\r\n",
            from = person(actor),
            date = date(written.as_deref().unwrap_or(entry.shown_time())),
            subject = encode_header(&subject),
            kind = entry.kind,
            state = entry.state,
        )?;
        if parts.attached.is_empty() {
            write!(out, "{TEXT}{text}")?;
            return Ok(out.flush()?);
        }
        write!(out, "Content-Type: multipart/mixed; boundary=\"{BOUNDARY}\"\r\n\r\n--{BOUNDARY}\r\n{TEXT}{text}")?;
        for part in &parts.attached {
            write!(out, "--{BOUNDARY}\r\n{}", attachment(&part.file.media_type, &part.name()))?;
            let mut encoded = Base64Body::new(&mut out);
            part.read(export, |piece| encoded.write_all(piece))?;
            encoded.finish()?;
        }
        write!(out, "--{BOUNDARY}--\r\n")?;
        Ok(out.flush()?)
    }

    fn finish(&mut self) -> Result<bool> {
        Ok(false)
    }
}
