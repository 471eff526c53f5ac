//! Relativity's Short Message Format 2.0: one e-mail for each room and day. Its attachment `rsmf.zip` contains
//! `rsmf_manifest.json` and the messages' files.

mod events;

use std::collections::{BTreeMap, BTreeSet};
use std::io::Write;

use hansard_zip::{Archive, Format};
use serde_json::{Value, json};

use self::events::events;
use super::mail::{Base64Body, TEXT, date, encode_header, text_body};
use super::parts::Parts;
use super::quoting::indent;
use super::{Entry, OutputContext, Room, Writer};
use crate::error::Result;

/// The maximum number of events and files per e-mail. Relativity recommends splitting above this many events, and a ZIP
/// archive holds at most 65,535 files.
const MAX_ITEMS: usize = 10_000;
const BOUNDARY: &str = "hansard-rsmf";

pub(super) struct RsmfWriter<'a> {
    context: OutputContext<'a>,
    /// The current, unwritten day of each room.
    rooms: BTreeMap<String, Day>,
}

struct Day {
    room: Room,
    entries: Vec<(Entry, Parts)>,
    /// The number of attached files, and their total size.
    files: (usize, u64),
}

impl<'a> RsmfWriter<'a> {
    pub(super) fn new(context: OutputContext<'a>) -> Self {
        Self { context, rooms: BTreeMap::new() }
    }

    fn write(&self, room: &str, day: &Day) -> Result<()> {
        let (Some((first, _)), Some((last, _))) = (day.entries.first(), day.entries.last()) else { return Ok(()) };
        let OutputContext { people, manifest, export, .. } = self.context;
        let events = events(&self.context, day);
        let present = self.conversation_members(room, day, first);
        let mut named: BTreeSet<&str> = present.iter().copied().collect();
        for (entry, _) in &day.entries {
            named.extend([Some(entry.actor.as_str()), entry.person.as_deref()].into_iter().flatten());
        }
        let participants = named.iter().map(|id| {
            let mut participant = json!({ "id": id, "display": people.name(id, &last.time), "account_id": id });
            if let Some(email) = people.email(id, &last.time) {
                participant["email"] = email.into();
            }
            participant
        });
        // The custodian is the exported user, or else the earliest member who is a participant.
        let chosen = manifest.person.as_deref().filter(|person| present.contains(person));
        let custodian = chosen.or_else(|| {
            let opened = self.context.members(room).iter().map(|period| period.person.as_str());
            opened.chain(present.iter().copied()).find(|person| present.contains(person))
        });
        let mut conversation = json!({
            "id": room, "display": day.room.name, "platform": "Hansard", "participants": present,
            "type": if day.room.is_direct { "direct" } else { "channel" },
        });
        if let Some(custodian) = custodian {
            conversation["custodian"] = custodian.into();
        }
        let count = events.len();
        let archived = serde_json::to_vec(&json!({
            "version": "2.0.0",
            "participants": participants.collect::<Vec<Value>>(),
            "conversations": [conversation],
            "events": events,
        }))?;
        let transcript_line = |(entry, parts): &(Entry, Parts)| {
            let (author, what) = (people.name(&entry.actor, &entry.time), self.context.describe_entry(entry));
            indent(&format!("{author}: {what}{}", parts.oversize_notes())) + "\n"
        };
        let text: String = day.entries.iter().map(transcript_line).collect();
        // Imported entries are not always in the order of their original times.
        let times = || day.entries.iter().map(|(entry, _)| entry.shown_time());
        let (begin, end) = (times().min().unwrap_or_default(), times().max().unwrap_or_default());
        let date_of_first = begin.get(..10).unwrap_or_default();
        let mut out = self.context.open(&format!("{room}/{date_of_first}-{:09}.rsmf", first.seq), true)?;
        write!(
            out,
            "X-RSMF-Version: 2.0.0\r\nX-RSMF-Generator: Hansard {release}\r\nX-RSMF-BeginDate: {begin}\r\nX-RSMF-EndDate: {end}\r\n\
             X-RSMF-EventCount: {count}\r\nX-RSMF-EventCollectionID: {room}\r\nFrom: {name} <{room}@{cluster}.hansard.invalid>\r\n\
             Subject: {name}\r\nDate: {date}\r\nMIME-Version: 1.0\r\nContent-Type: multipart/mixed; boundary=\"{BOUNDARY}\"\r\n\r\n\
             --{BOUNDARY}\r\n{TEXT}{text}\
             --{BOUNDARY}\r\nContent-Type: application/zip; name=\"rsmf.zip\"\r\nContent-Disposition: attachment; filename=\"rsmf.zip\"\r\n\
             Content-Transfer-Encoding: base64\r\n\r\n",
            name = encode_header(&day.room.name),
            cluster = manifest.cluster,
            date = date(begin),
            release = manifest.release,
            text = text_body(&text),
        )?;
        let mut archive = Archive::new(Base64Body::new(&mut out), Format::STORED);
        archive.add("rsmf_manifest.json", &archived)?;
        for part in day.entries.iter().flat_map(|(_, parts)| &parts.attached) {
            // The ZIP header contains the checksum, so the file is read twice.
            let mut crc = crc32fast::Hasher::new();
            part.read(export, |piece| {
                crc.update(piece);
                Ok(())
            })?;
            let writer = archive.start_file(&part.id(), crc.finalize(), part.file.bytes, part.file.bytes)?;
            part.read(export, |piece| writer.write_all(piece))?;
        }
        archive.finish()?.finish()?;
        write!(out, "--{BOUNDARY}--\r\n")?;
        Ok(out.flush()?)
    }

    /// Returns the conversation's participants as RSMF defines them: everyone who was ever in a direct message, or a
    /// room's members at the day's first entry. If the membership is unknown, as in some partial exports, returns the
    /// day's authors.
    fn conversation_members<'b>(&'b self, room: &str, day: &'b Day, first: &Entry) -> Vec<&'b str> {
        let periods = self.context.members(room).iter();
        let conversation_members = periods
            .filter(|period| day.room.is_direct || period.contains(first.seq))
            .map(|period| period.person.as_str());
        let mut conversation_members: BTreeSet<&str> = conversation_members.collect();
        if conversation_members.is_empty() {
            conversation_members.extend(day.entries.iter().map(|(entry, _)| entry.actor.as_str()));
        }
        conversation_members.into_iter().collect()
    }
}

impl Writer for RsmfWriter<'_> {
    fn write_entry(&mut self, room: &Room, entry: &Entry) -> Result<()> {
        let parts = Parts::of(entry, self.context.max_attachment_bytes);
        let (count, bytes) = (parts.attached.len(), parts.bytes());
        let ends = |day: &Day| {
            let date = |entry: &Entry| entry.shown_time().get(..10).map(str::to_owned);
            day.entries.len() + day.files.0 >= MAX_ITEMS
                || day.room.name != room.name
                || day.files.1 + bytes > self.context.max_attachment_bytes
                || day.entries.last().is_some_and(|(last, _)| date(last) != date(entry))
        };
        if self.rooms.get(&entry.room).is_some_and(ends)
            && let Some(day) = self.rooms.remove(&entry.room)
        {
            self.write(&entry.room, &day)?;
        }
        let day = self.rooms.entry(entry.room.clone());
        let day = day.or_insert_with(|| Day { room: room.clone(), entries: Vec::new(), files: (0, 0) });
        day.files = (day.files.0 + count, day.files.1 + bytes);
        day.entries.push((entry.clone(), parts));
        Ok(())
    }

    fn finish(&mut self) -> Result<bool> {
        let Some((room, day)) = self.rooms.pop_first() else { return Ok(false) };
        self.write(&room, &day)?;
        Ok(true)
    }
}
