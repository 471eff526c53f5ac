//! Reads an export's verified lines, one room at a time.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{BufRead, BufReader, Seek, SeekFrom};
use std::path::{Path, PathBuf};

use anyhow::Result;
use data_encoding::HEXLOWER;
use hansard_domain::meta::MetaAction;
use hansard_domain::{Content, Kind, ShardId};
use hansard_export::attached::attachment_path;
use hansard_export::members::MembershipPeriod;
use hansard_export::people::People;
use hansard_export::production::Remark;
use hansard_export::{Manifest, line, shard_file_path};
use serde::Deserialize;

/// The maximum total size of the attachments that releases 0.2.0 and 0.3.0 embedded in one file.
pub(super) const MAX_EMBEDDED_BYTES: u64 = 70_000_000;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Release {
    V0_2,
    V0_3,
}

#[derive(Deserialize)]
pub(super) struct Entry {
    pub(super) shard: String,
    pub(super) index: u64,
    pub(super) room: String,
    pub(super) seq: u64,
    pub(super) time: String,
    pub(super) kind: String,
    pub(super) actor: String,
    pub(super) request_id: String,
    pub(super) person: Option<String>,
    pub(super) target_seq: Option<u64>,
    pub(super) role: Option<String>,
    pub(super) visibility: Option<String>,
    pub(super) state: String,
    pub(super) changed_by_seq: Option<u64>,
    #[serde(default)]
    pub(super) blackened: Vec<String>,
    #[serde(default)]
    pub(super) content: BTreeMap<String, String>,
    pub(super) leaf: String,
    #[serde(skip)]
    pub(super) embedded: Vec<Attachment>,
    /// The positions and paths of the exported attachments that were too large to embed.
    #[serde(skip)]
    pub(super) oversized: Vec<(usize, String)>,
}

pub(super) struct Attachment {
    pub(super) file: hansard_domain::File,
    pub(super) path: String,
}

impl Attachment {
    pub(super) fn id(&self) -> &str {
        self.path.rsplit('/').next().unwrap_or_default()
    }

    pub(super) fn name(&self) -> String {
        let is_control = |c: char| c.is_control() || matches!(c, '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}');
        let name = self.file.name.replace(is_control, " ").replace(['/', '\\', ':', '\u{2028}', '\u{2029}'], "_");
        let name = name.trim();
        if name.trim_matches('.').is_empty() { self.id().to_owned() } else { name.to_owned() }
    }
}

impl Entry {
    pub(super) fn text(&self, name: &str) -> &str {
        self.content.get(name).map_or("", String::as_str)
    }

    pub(super) fn date(&self) -> &str {
        self.time.get(..10).unwrap_or_default()
    }

    /// When a message that was held for review was written.
    pub(super) fn written(&self) -> Option<String> {
        self.text("written").parse().ok().map(line::time)
    }

    pub(super) fn is_concealed(&self) -> bool {
        matches!(self.kind.as_str(), "scheduled" | "schedule_cancelled" | "schedule_failed")
    }

    pub(super) fn files(&self) -> Vec<hansard_domain::File> {
        Content { files: self.content.get("files").cloned(), ..Content::default() }.attached()
    }

    pub(super) fn embedded_bytes(&self) -> u64 {
        self.embedded.iter().map(|attachment| attachment.file.bytes).sum()
    }

    fn find_attachments(&mut self, folder: &Path) {
        for (file, position) in self.files().into_iter().zip(1..) {
            let path = attachment_path(&self.room, self.seq, position, &file.name);
            if !folder.join(&path).is_file() {
                continue;
            }
            if self.embedded_bytes().saturating_add(file.bytes) <= MAX_EMBEDDED_BYTES {
                self.embedded.push(Attachment { file, path });
            } else {
                self.oversized.push((position, path));
            }
        }
    }
}

/// The location of a room's lines in the export. A room has at least one line.
pub(super) struct Location {
    pub(super) id: String,
    first_time: String,
    path: PathBuf,
    offsets: Vec<u64>,
}

/// Finds all rooms, in the order of their production numbers.
pub(super) fn locate(folder: &Path, manifest: &Manifest) -> Result<Vec<Location>> {
    let mut found: Vec<Location> = Vec::new();
    for shard in manifest.shards.keys() {
        let shard: ShardId = shard.parse()?;
        if shard == ShardId::META {
            continue;
        }
        let (path, mut offset) = (shard_file_path(folder, shard), 0);
        let mut rooms: BTreeMap<String, Location> = BTreeMap::new();
        for line in BufReader::new(File::open(&path)?).split(b'\n') {
            let line = line?;
            // Entries without a room or a seq are not rendered.
            if let Ok(Entry { room, time, .. }) = serde_json::from_slice::<Entry>(&line) {
                let slot = rooms.entry(room.clone());
                let new = || Location { id: room, first_time: time, path: path.clone(), offsets: Vec::new() };
                slot.or_insert_with(new).offsets.push(offset);
            }
            offset += line.len() as u64 + 1;
        }
        found.extend(rooms.into_values());
    }
    found.sort_by_cached_key(|room| (room.first_time.clone(), room.id.clone()));
    Ok(found)
}

impl Location {
    pub(super) fn read(&self, folder: &Path) -> Result<Vec<Entry>> {
        let (mut file, mut entries) = (BufReader::new(File::open(&self.path)?), Vec::new());
        for offset in &self.offsets {
            let mut line = String::new();
            file.seek(SeekFrom::Start(*offset))?;
            file.read_line(&mut line)?;
            let mut entry: Entry = serde_json::from_str(&line)?;
            entry.find_attachments(folder);
            entries.push(entry);
        }
        Ok(entries)
    }
}

/// A room's first name and its later names.
pub(super) struct Titles {
    pub(super) first: String,
    pub(super) renamed: BTreeMap<u64, String>,
    pub(super) is_direct: bool,
}

/// Everything that a room's files are rendered from.
pub(super) struct Room<'a> {
    pub(super) release: Release,
    pub(super) folder: &'a Path,
    pub(super) manifest: &'a Manifest,
    pub(super) people: &'a People,
    pub(super) id: &'a str,
    /// Sorted by seq, and never empty.
    pub(super) entries: Vec<Entry>,
    pub(super) titles: Titles,
    /// The number of entries in the preceding rooms, from which this room's production numbers continue.
    pub(super) preceding: u64,
}

pub(super) fn find(entries: &[Entry], seq: u64) -> Option<&Entry> {
    entries.get(entries.binary_search_by_key(&seq, |entry| entry.seq).ok()?)
}

impl Room<'_> {
    pub(super) fn title(&self, seq: u64) -> &str {
        self.titles.renamed.range(..=seq).next_back().map_or(self.titles.first.as_str(), |(_, name)| name.as_str())
    }

    pub(super) fn author(&self, entry: &Entry) -> String {
        self.people.name(&entry.actor, &entry.time)
    }

    pub(super) fn members(&self) -> &[MembershipPeriod] {
        self.manifest.members.get(self.id).map_or(&[], Vec::as_slice)
    }

    pub(super) fn recipients(&self, entry: &Entry) -> Vec<&str> {
        let members = self.members().iter().filter(|member| !entry.is_concealed() && member.contains(entry.seq));
        members.map(|member| member.person.as_str()).filter(|user| *user != entry.actor).collect()
    }

    pub(super) fn number(&self, entry: &Entry) -> Option<String> {
        let numbers = self.manifest.numbers.as_ref()?;
        let position = self.preceding + self.entries.partition_point(|other| other.seq < entry.seq) as u64;
        Some(format!("{}{:06}", numbers.prefix, numbers.first.saturating_add(position)))
    }

    pub(super) fn remark(&self, entry: &Entry) -> Remark {
        self.manifest.remarks.get(self.id).and_then(|remarks| remarks.get(&entry.seq)).cloned().unwrap_or_default()
    }
}

/// A line of the `meta` shard.
#[derive(Deserialize)]
pub(super) struct MetaLine {
    pub(super) time: String,
    pub(super) kind: String,
    pub(super) actor: String,
    kind_number: u16,
    content_hex: Option<String>,
}

impl MetaLine {
    pub(super) fn for_each(folder: &Path, mut visit: impl FnMut(Self)) -> Result<()> {
        for line in BufReader::new(File::open(shard_file_path(folder, ShardId::META))?).lines() {
            visit(serde_json::from_str(&line?)?);
        }
        Ok(())
    }

    pub(super) fn action(&self) -> Option<MetaAction> {
        let content = HEXLOWER.decode(self.content_hex.as_deref().unwrap_or_default().as_bytes()).ok()?;
        MetaAction::of_entry(Kind::from_number(self.kind_number)?, &content).ok()
    }
}
