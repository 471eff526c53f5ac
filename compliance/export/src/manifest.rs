//! The manifest of an export. Its counts are computed from the export's files, so that a recipient can recompute them.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, File};
use std::io::{ErrorKind, Write};
use std::path::Path;

use hansard_domain::{Kind, PersonId, RoomId, RuleId, ShardId};
use serde::{Deserialize, Serialize};

use crate::error::{ErrorContext, ExportError, Result};
use crate::folder::Folder;
use crate::members::{Members, MembershipPeriod, Step};
use crate::production::{Numbers, Remark, Title};
use crate::{shard_file_name, sums};

pub(crate) const NAME: &str = "manifest.json";

pub const RELEASE: &str = env!("CARGO_PKG_VERSION");

/// The version of the derived files and member lists that this program writes.
pub const LAYOUT: u32 = 1;

/// Identifies message lines. They are the majority, and never change a room's membership.
const MESSAGE_KIND: &str = "\"kind\":\"message\"";

/// The contents of an export, as counted from its files.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Manifest {
    pub cluster: String,
    /// The selected rooms. Empty if the export is not limited to rooms.
    pub rooms: BTreeSet<String>,
    /// If set, the export contains only actions by or affecting this user, and their direct messages.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub person: Option<String>,
    /// If set, the export contains only the messages of this collection, with all their versions.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub collection: Option<String>,
    /// The shards that the export omits, because they are confined to other sites. Their files are empty.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub skipped: BTreeSet<String>,
    /// Whether the export finished, and so covers the audit log as of the start of its last run.
    pub complete: bool,
    /// How far each shard's audit log was read.
    #[serde(default)]
    pub shards: BTreeMap<String, Part>,
    /// The newest seq of each room. In an export of complete rooms, all seqs from 1 are present.
    #[serde(default)]
    pub last_seqs: BTreeMap<String, u64>,
    /// The membership periods of each room.
    #[serde(default)]
    pub members: BTreeMap<String, Vec<MembershipPeriod>>,
    /// The titles of rooms whose first entries are not in the export.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub titles: BTreeMap<String, Title>,
    /// The production numbering, if entries are numbered.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub numbers: Option<Numbers>,
    /// The notes and tags of collected messages, by room and seq.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub remarks: BTreeMap<String, BTreeMap<u64, Remark>>,
    /// The shards whose checkpoints are in `proof`.
    #[serde(default)]
    pub proved: BTreeSet<String>,
    /// The latest name of each user in the export. `people.json` has their earlier names.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub people: BTreeMap<String, String>,
    /// The release that wrote the export. Empty for the first two releases.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub release: String,
    /// The [`LAYOUT`] of the program that wrote the export, or 0 if that program recorded none.
    #[serde(default)]
    pub layout: u32,
    /// The request id of the audit event that recorded the export before anything was read. The export covers all
    /// entries that existed then. Empty if no event was recorded.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub noted: String,
    /// The SHA-256 of `SHA256SUMS`.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub sums: String,
}

/// The exported part of a shard's audit log.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Part {
    /// All entries below this index were read, and the selected entries are in the file.
    pub read_to: u64,
    pub lines: u64,
}

/// The fields of a line that are needed for counting.
#[derive(Deserialize)]
struct Line {
    index: u64,
    room: Option<String>,
    seq: Option<u64>,
    #[serde(default)]
    kind: String,
    target_seq: Option<u64>,
}

#[derive(Default)]
struct RoomCounts {
    entries: u64,
    last: u64,
    members: Members,
}

impl Manifest {
    /// Prepares a folder for an export, or resumes the export in it. Refuses a folder that contains anything else,
    /// including an export of another cluster or selection.
    pub fn begin(folder: &Path, cluster: &str, rooms: &BTreeSet<RoomId>, person: Option<PersonId>) -> Result<Self> {
        let rooms = rooms.iter().map(ToString::to_string).collect();
        Self::begin_with(folder, cluster, (rooms, person.map(|person| person.to_string()), None))
    }

    /// Like [`Self::begin`], for the export of a collection.
    pub fn begin_collection<'a>(folder: impl Into<Folder<'a>>, cluster: &str, name: &str) -> Result<Self> {
        let collection = Some(name.to_owned());
        match folder.into() {
            Folder::Disk(folder) => Self::begin_with(folder, cluster, (BTreeSet::new(), None, collection)),
            Folder::Memory(_) => Ok(Self {
                cluster: cluster.to_owned(),
                collection,
                release: RELEASE.to_owned(),
                layout: LAYOUT,
                ..Self::default()
            }),
        }
    }

    /// `selection` is the rooms, the user and the collection.
    fn begin_with(
        folder: &Path,
        cluster: &str,
        selection: (BTreeSet<String>, Option<String>, Option<String>),
    ) -> Result<Self> {
        fs::create_dir_all(folder).doing(|| format!("cannot create {}", folder.display()))?;
        let (rooms, person, collection) = selection;
        let wanted = Self {
            cluster: cluster.to_owned(),
            rooms,
            person,
            collection,
            release: RELEASE.to_owned(),
            layout: LAYOUT,
            ..Self::default()
        };
        match fs::read(folder.join(NAME)) {
            Ok(text) => {
                let path = folder.join(NAME);
                let found: Self =
                    serde_json::from_slice(&text).doing(|| format!("{} is not a valid manifest", path.display()))?;
                let selection =
                    |of: &Self| (of.cluster.clone(), of.rooms.clone(), of.person.clone(), of.collection.clone());
                if selection(&found) != selection(&wanted) {
                    let what = "contains an export of a different cluster or selection; choose another folder";
                    return Err(ExportError::Refused(format!("{} {what}", folder.display())));
                }
            }
            Err(error) if error.kind() == ErrorKind::NotFound => {
                if fs::read_dir(folder)?.next().is_some() {
                    let what = "is not empty and does not contain an export; choose another folder";
                    return Err(ExportError::Refused(format!("{} {what}", folder.display())));
                }
            }
            Err(error) => return Err(error).doing(|| format!("cannot read {}", folder.join(NAME).display())),
        }
        wanted.write(folder.into())?;
        Ok(wanted)
    }

    pub fn read(folder: &Path) -> Result<Self> {
        let path = folder.join(NAME);
        let text = fs::read(&path).doing(|| format!("cannot read {}", path.display()))?;
        serde_json::from_slice(&text).doing(|| format!("{} is not a valid manifest", path.display()))
    }

    /// Writes the checksums, and marks the export as complete. Call this after counting, once all other files are
    /// written.
    pub fn finish<'a>(self, folder: impl Into<Folder<'a>>, proved: &BTreeSet<ShardId>) -> Result<Self> {
        let folder = folder.into();
        let (proved, sums) = (proved.iter().map(ToString::to_string).collect(), sums::write(folder)?);
        let finished = Self { complete: true, proved, sums, ..self };
        finished.write(folder)?;
        Ok(finished)
    }

    /// Returns the manifest with its counts computed from the files.
    ///
    /// # Errors
    /// Fails if entries or rooms are missing, and says which.
    pub fn counted<'a>(mut self, folder: impl Into<Folder<'a>>, read_to: &BTreeMap<ShardId, u64>) -> Result<Self> {
        let folder = folder.into();
        let mut rooms: BTreeMap<String, RoomCounts> = BTreeMap::new();
        (self.shards, self.last_seqs) = Default::default();
        if self.has_whole_rooms() {
            self.members.clear();
        }
        for (shard, read_to) in read_to {
            let lines = self.count(folder, *shard, *read_to, &mut rooms)?;
            self.shards.insert(shard.to_string(), Part { read_to: *read_to, lines });
        }
        for (room, RoomCounts { entries, last, members }) in rooms {
            if self.has_whole_rooms() {
                if entries != last {
                    let missing = last.abs_diff(entries);
                    let what = format!("room {room}: {missing} of {last} entries are missing");
                    return Err(ExportError::Refused(what));
                }
                self.members.insert(room.clone(), members.into_periods());
            }
            self.last_seqs.insert(room, last);
        }
        let absent = |room: &&String| self.has_whole_rooms() && !self.last_seqs.contains_key(*room);
        if let Some(room) = self.rooms.iter().find(absent) {
            return Err(ExportError::NotFound(format!("room {room} is not in the audit log")));
        }
        Ok(self)
    }

    /// Counts a file's lines, and updates each room's entry count and newest seq.
    fn count(
        &self,
        folder: Folder<'_>,
        shard: ShardId,
        read_to: u64,
        rooms: &mut BTreeMap<String, RoomCounts>,
    ) -> Result<u64> {
        let name = shard_file_name(shard);
        let (path, mut lines, mut next) = (folder.display_path(&name), 0, 0);
        for line in folder.lines(&name)? {
            let line = line?;
            let number = lines + 1;
            let damaged = || format!("line {number} of {path} is damaged; move the file away and retry");
            let Line { index, room, seq, kind, target_seq } = serde_json::from_str(&line).doing(damaged)?;
            let fits = if self.is_full_export() { index == next } else { index >= next };
            if !fits {
                let what = format!("{path}: found entry {index}, but expected entry {next}");
                return Err(ExportError::Refused(format!("{what}; move the file away and retry")));
            }
            (lines, next) = (lines + 1, index + 1);
            if let Some((room, seq)) = room.zip(seq) {
                let counted = rooms.entry(room).or_default();
                // After a restore, a room resumes at a higher seq. The skipped seqs have no entries, and do not count
                // as missing.
                let kept = target_seq.filter(|_| kind == Kind::RoomRestored.name());
                let covered = kept.map_or(1, |kept| seq.saturating_sub(kept));
                (counted.entries, counted.last) = (counted.entries.saturating_add(covered), seq.max(counted.last));
                if !line.contains(MESSAGE_KIND) {
                    let mut step: Step = serde_json::from_str(&line).doing(damaged)?;
                    if self.layout == 0 {
                        // Layout 0 lists no later readers in public rooms or branches, and no peer of a reopened DM.
                        step.visibility = None;
                        step.person.take_if(|_| step.kind == "joined");
                        if step.rule == RuleId::MembersBranch.number() {
                            step.rule = 0;
                        }
                    }
                    counted.members.apply(&step);
                }
            }
        }
        if self.is_full_export() && next < read_to {
            let what = format!("{path} ends at entry {next} of {read_to}");
            return Err(ExportError::Refused(what));
        }
        Ok(lines)
    }

    /// Whether this is a full export, with all entries of all kinds.
    pub fn is_full_export(&self) -> bool {
        self.rooms.is_empty() && self.skipped.is_empty() && self.has_whole_rooms()
    }

    /// Whether the export has all entries of each room that it includes.
    pub fn has_whole_rooms(&self) -> bool {
        self.person.is_none() && self.collection.is_none()
    }

    fn write(&self, folder: Folder<'_>) -> Result<()> {
        let text = serde_json::to_vec_pretty(self)?;
        let Folder::Disk(folder) = folder else { return folder.put(NAME, &text) };
        let (path, temporary) = (folder.join(NAME), folder.join("manifest.new"));
        let mut file = File::create(&temporary).doing(|| format!("cannot create {}", temporary.display()))?;
        file.write_all(&text)?;
        file.sync_all()?;
        fs::rename(&temporary, &path)?;
        Ok(File::open(folder)?.sync_all()?)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::shard_file_path;

    const CLUSTER: &str = "00000000000000000000000000000009";

    // Promise exports-are-complete.
    #[test]
    fn counting_reports_missing_entries() {
        let folder = tempfile::tempdir().unwrap();
        let folder = folder.path();
        let shard = ShardId::from_bytes([7; 16]);
        let ends = BTreeMap::from([(shard, 3)]);
        let complete = |text: &str| {
            let begun = Manifest::begin(folder, CLUSTER, &BTreeSet::new(), None).unwrap();
            fs::write(shard_file_path(folder, shard), text).unwrap();
            let counted = begun.counted(folder, &ends);
            counted.and_then(|counted| counted.finish(folder, &BTreeSet::new())).map_err(|error| error.to_string())
        };
        let line = |index, seq| format!("{{\"index\":{index},\"room\":\"r\",\"seq\":{seq},\"kind\":\"message\"}}\n");
        let finished = complete(&(line(0, 1) + "{\"index\":1}\n" + &line(2, 2))).unwrap();
        assert!(finished.complete && finished.last_seqs == BTreeMap::from([("r".to_owned(), 2)]));
        assert_eq!(finished.shards[&shard.to_string()], Part { read_to: 3, lines: 3 });
        let why = |text: String| complete(&text).unwrap_err();
        assert!(why(line(0, 1) + &line(2, 2)).contains("found entry 2, but expected entry 1"));
        assert!(why(line(0, 1)).contains("ends at entry 1 of 3"));
        assert!(why(line(0, 1) + &line(1, 3) + &line(2, 4)).contains("1 of 4 entries are missing"));
        assert!(why("{\n".to_owned()).contains("line 1"));
    }

    #[test]
    fn folder_with_other_contents_is_refused() {
        let folder = tempfile::tempdir().unwrap();
        let room = BTreeSet::from([RoomId::from_bytes([5; 16])]);
        Manifest::begin(folder.path(), CLUSTER, &room, None).unwrap();
        Manifest::begin(folder.path(), CLUSTER, &room, None).unwrap();
        let other = Manifest::begin(folder.path(), CLUSTER, &BTreeSet::new(), None).unwrap_err();
        assert!(other.to_string().contains("choose another folder"));
        let full = tempfile::tempdir().unwrap();
        fs::write(full.path().join("letter.txt"), "dear").unwrap();
        assert!(Manifest::begin(full.path(), CLUSTER, &room, None).is_err());
    }
}
