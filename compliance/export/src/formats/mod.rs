//! Renders an export in formats other than JSON Lines. Each format is derived from the lines, which the proofs cover,
//! and includes the leaf hashes of its entries.

mod account;
mod deliveries;
mod describe;
mod eml;
mod html;
mod index;
mod mail;
mod out;
mod parts;
pub(crate) mod quoting;
mod room;
mod rsmf;

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::pin::pin;
use std::task;

use data_encoding::HEXLOWER;
use hansard_domain::meta::identity::social::Picture;
use hansard_domain::{Content, File as Attached, FileStates, Kind, ShardId};
use serde::Deserialize;
use tokio::task::yield_now;

use self::describe::Changes;
use self::out::{Comparison, OutputFile};
pub use self::quoting::quote;
use self::room::{Room, Rooms};
use crate::attached::Present;
use crate::error::Result;
use crate::folder::Folder;
use crate::imported::ImportMark;
use crate::members::MembershipPeriod;
use crate::people::People;
use crate::production::{EntryNumbers, Remark};
use crate::{Manifest, shard_file_name};

/// The content fields that users type.
const USER_TEXT_FIELDS: [&str; 5] = ["text", "name", "topic", "reason", "reaction"];

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Format {
    /// A line of JSON for each entry. Always written.
    Jsonl,
    /// An e-mail for each entry with user-written content.
    Eml,
    /// A printable page for each room.
    Html,
    /// Relativity's Short Message Format 2.0: a file for each room and day.
    Rsmf,
}

impl Format {
    const ALL: [Self; 4] = [Self::Jsonl, Self::Eml, Self::Html, Self::Rsmf];

    /// Returns the format's subdirectory. JSON Lines files are at the top level of the export.
    fn folder(self) -> Option<&'static str> {
        match self {
            Self::Jsonl => None,
            Self::Eml => Some("eml"),
            Self::Html => Some("html"),
            Self::Rsmf => Some("rsmf"),
        }
    }
}

/// A room's entry, as parsed from its line.
#[derive(Debug, Clone, Deserialize)]
struct Entry {
    index: u64,
    room: String,
    seq: u64,
    time: String,
    kind: String,
    actor: String,
    #[serde(default)]
    request_id: String,
    person: Option<String>,
    target_seq: Option<u64>,
    role: Option<String>,
    visibility: Option<String>,
    state: String,
    #[serde(default)]
    changed_by_seq: u64,
    imported: Option<ImportMark>,
    /// The grounds on which parts of the entry are masked.
    #[serde(default)]
    blackened: Vec<String>,
    #[serde(default)]
    content: BTreeMap<String, String>,
    leaf: String,
    /// The entry's attachments that are present in the export.
    #[serde(skip)]
    present: FileStates,
}

impl Entry {
    fn text(&self, name: &str) -> &str {
        self.content.get(name).map_or("", |text| text)
    }

    /// Returns the time under which readers see the entry: the original time of an imported entry, if it is known.
    fn shown_time(&self) -> &str {
        self.imported.as_ref().and_then(|mark| mark.original_time.as_deref()).unwrap_or(&self.time)
    }

    /// Whether the entry concerns a scheduled message or a draft, and is therefore hidden from other members.
    fn is_concealed(&self) -> bool {
        Kind::ALL.iter().any(|kind| kind.is_concealed() && kind.name() == self.kind)
    }

    /// Whether the entry has user-written text, or had some before it was erased.
    fn has_user_text(&self) -> bool {
        self.state == "erased" || USER_TEXT_FIELDS.iter().any(|field| !self.text(field).is_empty())
    }

    /// Returns the avatar or custom emoji in a message of a profile history.
    fn picture(&self) -> Option<Picture> {
        HEXLOWER.decode(self.content.get("picture")?.as_bytes()).ok().map(Picture::new)
    }

    fn files(&self) -> Vec<Attached> {
        Content { files: self.content.get("files").cloned(), ..Content::default() }.attached()
    }
}

/// Writes one format.
trait Writer {
    /// Writes or buffers the next entry. The entries of each room arrive in order.
    fn write_entry(&mut self, room: &Room, entry: &Entry) -> Result<()>;

    /// Writes part of the buffered output. The caller repeats this until it returns false.
    fn finish(&mut self) -> Result<bool>;
}

/// The state that all format writers share: the output folder, and the export's metadata.
struct OutputContext<'a> {
    /// The format's subdirectory in the export.
    folder: &'static str,
    /// The export's folder, which contains the attachments.
    export: Folder<'a>,
    /// The maximum total size of the attachments in one e-mail.
    max_attachment_bytes: u64,
    people: &'a People,
    manifest: &'a Manifest,
    changes: &'a Changes,
    numbered: &'a EntryNumbers,
    /// If set, the output is compared with the existing files instead of being written.
    comparison: Option<&'a Comparison>,
}

/// Writes the requested formats next to the lines, replacing the output of any earlier run. `files` lists the
/// attachments that are present, by shard.
pub async fn write<'a>(
    folder: impl Into<Folder<'a>>,
    manifest: &Manifest,
    formats: &[Format],
    people: &People,
    files: &BTreeMap<ShardId, Present>,
) -> Result<()> {
    let folder = folder.into();
    formats.iter().filter_map(|format| format.folder()).try_for_each(|name| folder.make_empty(name))?;
    write_to(folder, manifest, formats, people, files, None).await
}

/// Renders the formats found in an export again from its lines, and returns a finding for each file that differs, is
/// missing or was added.
pub fn compare(
    folder: &Path,
    manifest: &Manifest,
    people: &People,
    files: &BTreeMap<ShardId, Present>,
) -> Result<Vec<String>> {
    let is_present = |format: &Format| format.folder().is_some_and(|name| folder.join(name).is_dir());
    let formats: Vec<Format> = Format::ALL.into_iter().filter(is_present).collect();
    let comparison = Comparison::default();
    {
        let mut work = pin!(write_to(folder.into(), manifest, &formats, people, files, Some(&comparison)));
        // The future only yields and never waits for I/O, so polling it in a loop completes it.
        let mut context = task::Context::from_waker(task::Waker::noop());
        while work.as_mut().poll(&mut context)?.is_pending() {}
    }
    comparison.findings(folder, formats.iter().filter_map(|format| format.folder()))
}

async fn write_to(
    folder: Folder<'_>,
    manifest: &Manifest,
    formats: &[Format],
    people: &People,
    files: &BTreeMap<ShardId, Present>,
    comparison: Option<&Comparison>,
) -> Result<()> {
    let mut shards = manifest.shards.keys().map(|shard| shard.parse()).collect::<Result<Vec<ShardId>, _>>()?;
    shards.retain(|shard| *shard != ShardId::META);
    let (mut changes, mut rooms) = (Changes::default(), Rooms::new(manifest, people));
    let formats = BTreeSet::from_iter(formats.iter().copied().filter(|format| format.folder().is_some()));
    if formats.is_empty() {
        return Ok(());
    }
    for shard in &shards {
        for line in folder.lines(&shard_file_name(*shard))? {
            let line = line?;
            changes.add_line(&line);
            rooms.add_line(&line);
        }
        yield_now().await;
    }
    let numbered = match &manifest.numbers {
        Some(numbers) => EntryNumbers::read(folder, &shards, numbers)?,
        None => EntryNumbers::default(),
    };
    let mut writers: Vec<Box<dyn Writer + '_>> = Vec::new();
    for format in formats {
        let context = OutputContext {
            folder: format.folder().unwrap_or_default(),
            export: folder,
            max_attachment_bytes: parts::MAX_ATTACHMENT_BYTES,
            people,
            manifest,
            changes: &changes,
            numbered: &numbered,
            comparison,
        };
        writers.push(match format {
            Format::Eml => Box::new(eml::EmlWriter(context)),
            Format::Html => Box::new(html::HtmlWriter::new(context)),
            _ => Box::new(rsmf::RsmfWriter::new(context)),
        });
    }
    for shard in &shards {
        for line in folder.lines(&shard_file_name(*shard))? {
            // Entries outside rooms appear only in the JSON Lines files.
            let Ok(mut entry) = serde_json::from_str::<Entry>(&line?) else { continue };
            entry.present = files.get(shard).and_then(|of| of.get(&entry.index)).copied().unwrap_or_default();
            let room = rooms.at(&entry);
            writers.iter_mut().try_for_each(|writer| writer.write_entry(room, &entry))?;
            // Attachments are slow to write, so let the export be cancelled between entries.
            yield_now().await;
        }
    }
    for writer in &mut writers {
        while writer.finish()? {
            yield_now().await;
        }
    }
    Ok(())
}

impl OutputContext<'_> {
    /// Opens a file in the format's directory. Truncates it if `truncate` is set, and otherwise appends.
    fn open(&self, name: &str, truncate: bool) -> Result<OutputFile<'_>> {
        let name = format!("{}/{name}", self.folder);
        Ok(match (self.comparison, self.export) {
            (Some(comparison), Folder::Disk(export)) => OutputFile::compare(export.join(name), comparison)?,
            _ if truncate => OutputFile::File(self.export.create(&name)?),
            _ => OutputFile::File(self.export.append(&name)?),
        })
    }

    /// Describes an entry, followed by its production number, note and tags.
    fn describe_entry(&self, entry: &Entry) -> String {
        let mut text = describe::describe_entry(entry, self.people, self.changes);
        if matches!(entry.kind.as_str(), "joined" | "invited")
            && let Some(period) = self.members(&entry.room).iter().find(|period| period.from_seq == entry.seq)
            && let Some(seq) = period.reads_from_seq
        {
            text = format!("{text}\n[the new member can read the history from entry {seq}]");
        }
        let number = self.numbered.of(&entry.room, entry.seq).map_or_else(String::new, |at| format!("\n[number] {at}"));
        text + &number + &self.remark(entry).map_or_else(String::new, Remark::to_lines)
    }

    fn remark(&self, entry: &Entry) -> Option<&Remark> {
        self.manifest.remarks.get(&entry.room)?.get(&entry.seq)
    }

    /// Returns the members who could read an entry, except its author.
    fn readers(&self, entry: &Entry) -> Vec<&str> {
        if entry.is_concealed() {
            return Vec::new();
        }
        let members = self.members(&entry.room).iter().filter(|period| period.contains(entry.seq));
        members.map(|period| period.person.as_str()).filter(|person| *person != entry.actor).collect()
    }

    /// Returns the members who joined after an entry and could read it.
    fn later_readers(&self, entry: &Entry) -> BTreeSet<&str> {
        if entry.is_concealed() {
            return BTreeSet::new();
        }
        let periods = self.members(&entry.room);
        let later = periods
            .iter()
            .filter(|period| period.reads_from_seq.is_some_and(|from| (from..period.from_seq).contains(&entry.seq)));
        let mut later: BTreeSet<&str> = later.map(|period| period.person.as_str()).collect();
        for period in periods.iter().filter(|period| period.contains(entry.seq)) {
            later.remove(period.person.as_str());
        }
        later
    }

    fn members(&self, room: &str) -> &[MembershipPeriod] {
        self.manifest.members.get(room).map_or(&[], Vec::as_slice)
    }
}

#[cfg(test)]
mod tests;
