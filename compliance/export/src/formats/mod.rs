//! Renders an export in formats other than JSON Lines. Each is derived from the lines, which the proofs cover, and
//! names the leaves that it was derived from.

mod account;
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
use hansard_domain::meta::accounts::social::Picture;
use hansard_domain::{Content, File as Attached, FileStates, ShardId};
use serde::Deserialize;
use tokio::task::yield_now;

use self::describe::Changes;
use self::out::{Comparison, OutputFile};
pub use self::quoting::{quote, unquote};
use self::room::{Room, Rooms};
use crate::attached::Present;
use crate::error::Result;
use crate::folder::Folder;
use crate::members::Spell;
use crate::people::People;
use crate::production::{EntryNumbers, Remark};
use crate::{Manifest, lines_of};

/// The content fields that users type.
const TYPED: [&str; 5] = ["text", "name", "topic", "reason", "reaction"];

/// A format besides JSON Lines.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Format {
    /// A line of JSON for each entry. They are always there.
    Jsonl,
    /// An e-mail for each entry with user-written content.
    Eml,
    /// A page for each room, to be read and printed.
    Html,
    /// Relativity's Short Message Format 2.0: a file for each room and day.
    Rsmf,
}

impl Format {
    const ALL: [Self; 4] = [Self::Jsonl, Self::Eml, Self::Html, Self::Rsmf];

    /// Its folder in the export's; lines are in that one itself.
    fn folder(self) -> Option<&'static str> {
        match self {
            Self::Jsonl => None,
            Self::Eml => Some("eml"),
            Self::Html => Some("html"),
            Self::Rsmf => Some("rsmf"),
        }
    }
}

/// An entry of a room, as its line has it.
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
    /// On what grounds parts of it are kept back.
    #[serde(default)]
    blackened: Vec<String>,
    #[serde(default)]
    content: BTreeMap<String, String>,
    leaf: String,
    /// Its files that lie in the export's folder.
    #[serde(skip)]
    present: FileStates,
}

impl Entry {
    fn text(&self, name: &str) -> &str {
        self.content.get(name).map_or("", |text| text)
    }

    /// Whether it is about a message that was to be sent later, which the room's members are never shown.
    fn is_concealed(&self) -> bool {
        matches!(self.kind.as_str(), "scheduled" | "schedule_cancelled" | "schedule_failed")
    }

    /// Whether it has user-written text, or had some before it was erased.
    fn has_user_text(&self) -> bool {
        self.state == "erased" || TYPED.iter().any(|field| !self.text(field).is_empty())
    }

    /// The avatar or custom emoji in a message of a profile history.
    fn picture(&self) -> Option<Picture> {
        HEXLOWER.decode(self.content.get("picture")?.as_bytes()).ok().map(Picture::new)
    }

    /// The files that came with it.
    fn files(&self) -> Vec<Attached> {
        Content { files: self.content.get("files").cloned(), ..Content::default() }.attached()
    }
}

/// Writes one format.
trait Writer {
    /// Takes the next entry of a room; each room's come in their order.
    fn take(&mut self, room: &Room, entry: &Entry) -> Result<()>;

    /// Writes a part of what is left; false: nothing is.
    fn finish(&mut self) -> Result<bool>;
}

/// What the writers of all formats share: the output folder, and what is known of the export.
struct OutputContext<'a> {
    /// The format's folder in the export's.
    folder: &'static str,
    /// The folder of the export, where the files of messages lie.
    export: Folder<'a>,
    /// Bytes of them in one mail.
    most: u64,
    people: &'a People,
    manifest: &'a Manifest,
    changes: &'a Changes,
    numbered: &'a EntryNumbers,
    /// What is there is compared, and nothing is written.
    compared: Option<&'a Comparison>,
}

/// Writes the formats that were asked for beside the lines. What an earlier run left of them is written anew. `files`: those of messages that are
/// there, of each shard.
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

/// Compares the formats that are in an export's folder with what its lines make of them; which files differ, are missing or were put in.
pub fn compare(
    folder: &Path,
    manifest: &Manifest,
    people: &People,
    files: &BTreeMap<ShardId, Present>,
) -> Result<Vec<String>> {
    let is_there = |format: &Format| format.folder().is_some_and(|name| folder.join(name).is_dir());
    let formats: Vec<Format> = Format::ALL.into_iter().filter(is_there).collect();
    let compared = Comparison::default();
    {
        let mut work = pin!(write_to(folder.into(), manifest, &formats, people, files, Some(&compared)));
        // It waits for nothing, and only lets others have their turn.
        let mut context = task::Context::from_waker(task::Waker::noop());
        while work.as_mut().poll(&mut context)?.is_pending() {}
    }
    compared.wrong(folder, formats.iter().filter_map(|format| format.folder()))
}

async fn write_to(
    folder: Folder<'_>,
    manifest: &Manifest,
    formats: &[Format],
    people: &People,
    files: &BTreeMap<ShardId, Present>,
    compared: Option<&Comparison>,
) -> Result<()> {
    let mut shards = manifest.shards.keys().map(|shard| shard.parse()).collect::<Result<Vec<ShardId>, _>>()?;
    shards.retain(|shard| *shard != ShardId::META);
    let (mut changes, mut rooms) = (Changes::default(), Rooms::new(manifest, people));
    let formats = BTreeSet::from_iter(formats.iter().copied().filter(|format| format.folder().is_some()));
    if formats.is_empty() {
        return Ok(());
    }
    for shard in &shards {
        for line in folder.lines(&lines_of(*shard))? {
            let line = line?;
            changes.take(&line);
            rooms.take(&line);
        }
        yield_now().await;
    }
    let numbered = match &manifest.numbers {
        Some(numbers) => EntryNumbers::read(folder, &shards, numbers)?,
        None => EntryNumbers::default(),
    };
    let mut writers: Vec<Box<dyn Writer + '_>> = Vec::new();
    for format in formats {
        let place = OutputContext {
            folder: format.folder().unwrap_or_default(),
            export: folder,
            most: parts::MOST_BYTES,
            people,
            manifest,
            changes: &changes,
            numbered: &numbered,
            compared,
        };
        writers.push(match format {
            Format::Eml => Box::new(eml::EmlWriter(place)),
            Format::Html => Box::new(html::HtmlWriter::new(place)),
            _ => Box::new(rsmf::RsmfWriter::new(place)),
        });
    }
    for shard in &shards {
        for line in folder.lines(&lines_of(*shard))? {
            // Entries of no room are in the lines alone.
            let Ok(mut entry) = serde_json::from_str::<Entry>(&line?) else { continue };
            entry.present = files.get(shard).and_then(|of| of.get(&entry.index)).copied().unwrap_or_default();
            let room = rooms.at(&entry);
            writers.iter_mut().try_for_each(|writer| writer.take(room, &entry))?;
            // Files take their time: whoever stops the export is heard between two mails.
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
    /// Begins a file below the folder, or goes on with it.
    fn open(&self, name: &str, begins: bool) -> Result<OutputFile<'_>> {
        let name = format!("{}/{name}", self.folder);
        Ok(match (self.compared, self.export) {
            (Some(compared), Folder::Disk(export)) => OutputFile::compare(export.join(name), compared)?,
            _ if begins => OutputFile::File(self.export.create(&name)?),
            _ => OutputFile::File(self.export.append(&name)?),
        })
    }

    /// What an entry says, in words; then its number, and what was noted of it.
    fn in_words(&self, entry: &Entry) -> String {
        let mut said = describe::in_words(entry, self.people, self.changes);
        if matches!(entry.kind.as_str(), "joined" | "invited")
            && let Some(spell) = self.members(&entry.room).iter().find(|spell| spell.from_seq == entry.seq)
            && let Some(seq) = spell.reads_from_seq
        {
            said = format!("{said}\n[the new member can read the history from entry {seq}]");
        }
        let number = self.numbered.of(&entry.room, entry.seq).map_or_else(String::new, |at| format!("\n[number] {at}"));
        said + &number + &self.remark(entry).map_or_else(String::new, Remark::told)
    }

    fn remark(&self, entry: &Entry) -> Option<&Remark> {
        self.manifest.remarks.get(&entry.room)?.get(&entry.seq)
    }

    /// Who could read an entry, but for whoever made it.
    fn readers(&self, entry: &Entry) -> Vec<&str> {
        if entry.is_concealed() {
            return Vec::new();
        }
        let members = self.members(&entry.room).iter().filter(|spell| spell.has(entry.seq));
        members.map(|spell| spell.person.as_str()).filter(|person| *person != entry.actor).collect()
    }

    /// The members who joined after an entry and could read it.
    fn later_readers(&self, entry: &Entry) -> BTreeSet<&str> {
        if entry.is_concealed() {
            return BTreeSet::new();
        }
        let spells = self.members(&entry.room);
        let later = spells
            .iter()
            .filter(|spell| spell.reads_from_seq.is_some_and(|from| (from..spell.from_seq).contains(&entry.seq)));
        let mut later: BTreeSet<&str> = later.map(|spell| spell.person.as_str()).collect();
        for spell in spells.iter().filter(|spell| spell.has(entry.seq)) {
            later.remove(spell.person.as_str());
        }
        later
    }

    /// Who was in a room when.
    fn members(&self, room: &str) -> &[Spell] {
        self.manifest.members.get(room).map_or(&[], Vec::as_slice)
    }
}

#[cfg(test)]
mod tests;
