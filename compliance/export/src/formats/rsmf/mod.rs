//! Relativity's Short Message Format 2.0: for each room and day a mail whose attachment `rsmf.zip` has `rsmf_manifest.json`, and files.

mod events;

use std::collections::{BTreeMap, BTreeSet};
use std::io::Write;

use serde_json::{Value, json};

use self::events::events;
use super::mail::{Base64Body, TEXT, date, head, text_body};
use super::parts::Parts;
use super::quoting::indent;
use super::{Entry, OutputContext, Room, Writer};
use crate::error::Result;
use crate::zip::{self, crc32};

/// Events and files of a mail: with more events Relativity asks for a part of its own, and an archive has room for 65,535 files.
const MOST: usize = 10_000;
const BOUNDARY: &str = "hansard-rsmf";

/// Writes the RSMF format, one e-mail for each room and day.
pub(super) struct RsmfWriter<'a> {
    place: OutputContext<'a>,
    /// Of each room the day that is not written yet.
    rooms: BTreeMap<String, Day>,
}

struct Day {
    room: Room,
    entries: Vec<(Entry, Parts)>,
    /// Files that it has, and their bytes.
    files: (usize, u64),
}

impl<'a> RsmfWriter<'a> {
    pub(super) fn new(place: OutputContext<'a>) -> Self {
        Self { place, rooms: BTreeMap::new() }
    }

    fn write(&self, room: &str, day: &Day) -> Result<()> {
        let (Some((first, _)), Some((last, _))) = (day.entries.first(), day.entries.last()) else { return Ok(()) };
        let OutputContext { people, manifest, export, .. } = self.place;
        let events = events(&self.place, day);
        let there = self.there(room, day, first);
        let mut named: BTreeSet<&str> = there.iter().copied().collect();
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
        // Who handed it over, or whose talk it is: whoever opened it, and is there.
        let chosen = manifest.person.as_deref().filter(|person| there.contains(person));
        let custodian = chosen.or_else(|| {
            let opened = self.place.members(room).iter().map(|spell| spell.person.as_str());
            opened.chain(there.iter().copied()).find(|person| there.contains(person))
        });
        let mut conversation = json!({
            "id": room, "display": day.room.name, "platform": "Hansard", "participants": there,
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
        let said = |(entry, parts): &(Entry, Parts)| {
            let (who, what) = (people.name(&entry.actor, &entry.time), self.place.in_words(entry));
            indent(&format!("{who}: {what}{}", parts.told())) + "\n"
        };
        let text: String = day.entries.iter().map(said).collect();
        let date_of_first = first.time.get(..10).unwrap_or_default();
        let mut out = self.place.open(&format!("{room}/{date_of_first}-{:09}.rsmf", first.seq), true)?;
        write!(
            out,
            "X-RSMF-Version: 2.0.0\r\nX-RSMF-Generator: Hansard {release}\r\nX-RSMF-BeginDate: {begin}\r\nX-RSMF-EndDate: {end}\r\n\
             X-RSMF-EventCount: {count}\r\nX-RSMF-EventCollectionID: {room}\r\nFrom: {name} <{room}@{cluster}.hansard.invalid>\r\n\
             Subject: {name}\r\nDate: {date}\r\nMIME-Version: 1.0\r\nContent-Type: multipart/mixed; boundary=\"{BOUNDARY}\"\r\n\r\n\
             --{BOUNDARY}\r\n{TEXT}{text}\
             --{BOUNDARY}\r\nContent-Type: application/zip; name=\"rsmf.zip\"\r\nContent-Disposition: attachment; filename=\"rsmf.zip\"\r\n\
             Content-Transfer-Encoding: base64\r\n\r\n",
            name = head(&day.room.name),
            cluster = manifest.cluster,
            date = date(&first.time),
            release = manifest.release,
            begin = first.time,
            end = last.time,
            text = text_body(&text),
        )?;
        let mut archive = zip::Archive::new(Base64Body::new(&mut out));
        archive.add("rsmf_manifest.json", archived.len() as u64, crc32(0, &archived))?.write_all(&archived)?;
        for part in day.entries.iter().flat_map(|(_, parts)| &parts.inside) {
            // The checksum comes before what it is of.
            let mut crc = 0;
            part.read(export, |piece| {
                crc = crc32(crc, piece);
                Ok(())
            })?;
            let held = archive.add(&part.id(), part.file.bytes, crc)?;
            part.read(export, |piece| held.write_all(piece))?;
        }
        archive.finish()?.finish()?;
        write!(out, "--{BOUNDARY}--\r\n")?;
        Ok(out.flush()?)
    }

    /// Of a direct talk all who were ever in it, of a room those who were there at the day's first entry: so the format has it. Where nobody
    /// knows, as where only some messages were chosen, those who did something.
    fn there<'b>(&'b self, room: &str, day: &'b Day, first: &Entry) -> Vec<&'b str> {
        let spells = self.place.members(room).iter();
        let there =
            spells.filter(|spell| day.room.is_direct || spell.has(first.seq)).map(|spell| spell.person.as_str());
        let mut there: BTreeSet<&str> = there.collect();
        if there.is_empty() {
            there.extend(day.entries.iter().map(|(entry, _)| entry.actor.as_str()));
        }
        there.into_iter().collect()
    }
}

impl Writer for RsmfWriter<'_> {
    fn take(&mut self, room: &Room, entry: &Entry) -> Result<()> {
        let parts = Parts::of(entry, self.place.most);
        let (count, bytes) = (parts.inside.len(), parts.bytes());
        let ends = |day: &Day| {
            let date = |entry: &Entry| entry.time.get(..10).map(str::to_owned);
            day.entries.len() + day.files.0 >= MOST
                || day.room.name != room.name
                || day.files.1 + bytes > self.place.most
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
