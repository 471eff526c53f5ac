//! Writes the record as JSON Lines into a folder: a file for each shard, and `manifest.json` once all is there. This
//! module reads the record from the nodes, as a worker; `hansard_export` has the formats.
//!
//! The files are their own cursor: an export resumes after the last whole line.

pub(crate) mod attachments;
pub(crate) mod changes;
pub(crate) mod directory;
pub(crate) mod format;
pub(crate) mod held_texts;
mod lines_file;
pub(crate) mod members;
#[cfg(test)]
mod numbers;
pub(crate) mod profiles;
pub(crate) mod proofs;

use std::collections::{BTreeMap, BTreeSet};
use std::fs::File;
use std::io::{self, BufRead, BufReader};
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Mutex, PoisonError};

use hansard_domain::read::RecordEntry;
use hansard_domain::{Header, Kind, PersonId, RoomId, ShardId, Visibility};
use hansard_export::{file_of, line};
use hansard_record::{RecordError, Worker};
use serde::Deserialize;
use tokio::task::block_in_place;

use self::lines_file::LinesFile;

/// The worker that appends each shard's selected entries to that shard's file.
pub(crate) struct Export {
    name: String,
    folder: PathBuf,
    /// Only these rooms; all that is on the record if there are none.
    rooms: BTreeSet<RoomId>,
    /// Only what this person did, what was done to them, and their direct talks, by all ids that the record has for them; what everybody did if
    /// there are none.
    person: BTreeSet<PersonId>,
    /// The person's direct talks found so far. Each begins with an entry that names both people.
    talks: Mutex<BTreeSet<RoomId>>,
    files: Mutex<BTreeMap<ShardId, LinesFile>>,
    read: AtomicU64,
}

impl Export {
    /// An export of this name, into a folder that was made for it.
    pub(crate) fn new(name: String, folder: &Path, rooms: BTreeSet<RoomId>, person: BTreeSet<PersonId>) -> Self {
        Self {
            name,
            folder: folder.to_owned(),
            rooms,
            person,
            talks: Mutex::default(),
            files: Mutex::default(),
            read: AtomicU64::new(0),
        }
    }

    /// How many entries were read, selected or not, including those of earlier runs.
    pub(crate) fn read(&self) -> u64 {
        self.read.load(Ordering::Relaxed)
    }

    fn wants(&self, entry: &RecordEntry) -> bool {
        let header = &entry.header;
        // They name nobody, and tell which of the chosen entries were made while an office was cut off.
        if matches!(header.kind, Kind::OfficeAlone | Kind::OfficeBack) {
            return true;
        }
        let in_room = self.rooms.is_empty() || header.room.is_some_and(|room| self.rooms.contains(&room));
        let is_one = |person: PersonId| self.person.contains(&person);
        let is_theirs = is_one(header.actor) || header.person.is_some_and(is_one);
        in_room && (self.person.is_empty() || self.is_of_talk(header, is_theirs) || is_theirs)
    }

    /// Whether an entry is of a direct talk of theirs: what the other one wrote was written to them, unless it was
    /// only scheduled.
    fn is_of_talk(&self, header: &Header, is_theirs: bool) -> bool {
        let Some(room) = header.room else { return false };
        let mut talks = self.talks.lock().unwrap_or_else(PoisonError::into_inner);
        if is_theirs && header.kind == Kind::RoomCreated && header.visibility == Some(Visibility::Direct) {
            talks.insert(room);
        }
        talks.contains(&room) && !header.kind.is_concealed()
    }
}

/// The direct talks of which an export's lines have the first entry.
fn direct_talks(path: &Path) -> io::Result<Vec<RoomId>> {
    #[derive(Deserialize)]
    struct Line {
        room: String,
    }
    let mut found = Vec::new();
    for line in BufReader::new(File::open(path)?).lines() {
        let line = line?;
        // Only an entry that makes a room says who may see it.
        if line.contains("\"visibility\":\"direct\"") {
            let room: Option<RoomId> = serde_json::from_str(&line).ok().and_then(|Line { room }| room.parse().ok());
            found.extend(room);
        }
    }
    Ok(found)
}

impl Worker for Export {
    fn name(&self) -> &str {
        &self.name
    }

    async fn begin(&self, shard: ShardId) -> Result<Option<u64>, RecordError> {
        let path = file_of(&self.folder, shard);
        let lines =
            block_in_place(|| LinesFile::open(&path)).map_err(|error| RecordError::Work(format!("{error:#}")))?;
        let next = lines.next;
        if !self.person.is_empty() {
            // An earlier run may have found direct talks already.
            let met = block_in_place(|| direct_talks(&path)).map_err(|error| RecordError::Work(error.to_string()))?;
            self.talks.lock().unwrap_or_else(PoisonError::into_inner).extend(met);
        }
        self.read.fetch_add(next, Ordering::Relaxed);
        self.files.lock().unwrap_or_else(PoisonError::into_inner).insert(shard, lines);
        Ok(Some(next))
    }

    async fn take(&self, shard: ShardId, entries: Vec<RecordEntry>) -> Result<(), RecordError> {
        let mut text = Vec::new();
        line::write_all(&entries, |entry| self.wants(entry), &mut text).map_err(RecordError::Work)?;
        self.read.fetch_add(entries.len() as u64, Ordering::Relaxed);
        if text.is_empty() {
            return Ok(());
        }
        // A shard's batches arrive one after the other, so no other task needs its file meanwhile.
        let taken = self.files.lock().unwrap_or_else(PoisonError::into_inner).remove(&shard);
        let mut lines = taken.expect("the file was opened in `begin`");
        let written = block_in_place(|| lines.append(&text));
        self.files.lock().unwrap_or_else(PoisonError::into_inner).insert(shard, lines);
        written.map_err(|error| {
            RecordError::Work(format!(
                "cannot write to {}: {error}; check the free disk space and retry",
                self.folder.display()
            ))
        })
    }
}
