//! Exports the audit log as JSON Lines into a directory: a file for each shard, and `manifest.json` once the export is
//! complete. This crate reads the audit log from the nodes, as a worker; `hansard_export` implements the formats.
//!
//! The files serve as the cursor: an export resumes after the last complete line.

mod attachments;
mod audit_event;
pub mod changes;
mod confined;
pub mod directory;
pub mod emoji;
mod held_texts;
pub mod job;
mod lines_file;
mod members;
#[cfg(test)]
mod numbers;
pub mod profiles;
pub mod proofs;
mod subject;

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::{Mutex, PoisonError};

use hansard_domain::read::RecordEntry;
use hansard_domain::{Kind, PersonId, RoomId, Selector, ShardId};
use hansard_export::{line, shard_file_path};
use hansard_record::{RecordError, ShardInfo, Worker};
use tokio::task::block_in_place;

use self::confined::ExportScope;
use self::lines_file::LinesFile;
use self::subject::Subject;

/// The worker that appends each shard's selected entries to that shard's file.
struct Export {
    name: String,
    folder: PathBuf,
    /// Limits the export to these rooms. If empty, the entire audit log is exported.
    rooms: BTreeSet<RoomId>,
    /// Limits the export to the data of one user and their bots.
    subjects: Option<Mutex<Vec<Subject>>>,
    /// The entries to request from the nodes, or none for all.
    selectors: Vec<Selector>,
    /// Whether a live export continues without the shards that are confined to other sites. Otherwise it fails when the
    /// nodes refuse it such a shard.
    may_skip: bool,
    /// The shards whose omission has been logged.
    skipped: Mutex<BTreeSet<ShardId>>,
    files: Mutex<BTreeMap<ShardId, LinesFile>>,
    /// The index up to which each shard has been read.
    read: Mutex<BTreeMap<ShardId, u64>>,
}

impl Export {
    /// Creates an export that writes into `folder`, which must already be prepared.
    fn new(name: String, folder: &Path, scope: &ExportScope, accounts: Vec<BTreeSet<PersonId>>) -> Self {
        let mut selectors: Vec<_> = match scope.rooms.is_empty() {
            true => accounts.iter().flatten().copied().map(Selector::User).collect(),
            false => scope.rooms.iter().copied().map(Selector::Room).collect(),
        };
        if !selectors.is_empty() {
            selectors.extend([Kind::OfficeAlone, Kind::OfficeBack].map(Selector::Kind));
        }
        Self {
            name,
            selectors,
            folder: folder.to_owned(),
            rooms: scope.rooms.clone(),
            subjects: (!accounts.is_empty()).then(|| Mutex::new(accounts.into_iter().map(Subject::new).collect())),
            may_skip: scope.may_skip(),
            skipped: Mutex::default(),
            files: Mutex::default(),
            read: Mutex::default(),
        }
    }

    /// Returns the number of entries read, selected or not, including those of earlier runs.
    fn read(&self) -> u64 {
        self.read.lock().unwrap_or_else(PoisonError::into_inner).values().sum()
    }

    fn selects(&self, entry: &RecordEntry) -> bool {
        let header = &entry.header;
        // These entries identify no user, and show which of the selected entries were written while an office was
        // isolated.
        if matches!(header.kind, Kind::OfficeAlone | Kind::OfficeBack) {
            return true;
        }
        let in_room = self.rooms.is_empty() || header.room.is_some_and(|room| self.rooms.contains(&room));
        let selects = |subjects: &Mutex<Vec<Subject>>| {
            // Each account has its own memberships, so each must see every entry.
            let mut is_selected = false;
            for subject in subjects.lock().unwrap_or_else(PoisonError::into_inner).iter_mut() {
                is_selected |= subject.selects(header);
            }
            is_selected
        };
        in_room && self.subjects.as_ref().is_none_or(selects)
    }
}

impl Worker for Export {
    fn name(&self) -> &str {
        &self.name
    }

    fn selectors(&self) -> Vec<Selector> {
        self.selectors.clone()
    }

    fn follows(&self, shard: &ShardInfo) -> bool {
        let skips = self.may_skip && shard.is_withheld;
        if skips
            && self.rooms.is_empty()
            && self.skipped.lock().unwrap_or_else(PoisonError::into_inner).insert(shard.id)
        {
            tracing::warn!(worker = self.name, "the export omits {}", confined::describe(shard));
        }
        !skips
    }

    async fn start_index(&self, shard: ShardId) -> Result<Option<u64>, RecordError> {
        let path = shard_file_path(&self.folder, shard);
        let lines =
            block_in_place(|| LinesFile::open(&path)).map_err(|error| RecordError::Work(format!("{error:#}")))?;
        // A user's memberships depend on entries that the file may lack, so the shard is read from its start.
        let next = if self.subjects.is_some() { 0 } else { lines.next };
        self.read.lock().unwrap_or_else(PoisonError::into_inner).insert(shard, next);
        self.files.lock().unwrap_or_else(PoisonError::into_inner).insert(shard, lines);
        Ok(Some(next))
    }

    async fn process(&self, shard: ShardId, entries: Vec<RecordEntry>) -> Result<(), RecordError> {
        let mut text = Vec::new();
        let next = self.files.lock().unwrap_or_else(PoisonError::into_inner).get(&shard).map_or(0, |lines| lines.next);
        line::write_all(&entries, |entry| self.selects(entry) && entry.header.index >= next, &mut text)
            .map_err(RecordError::Work)?;
        let reached = entries.last().map(|last| (shard, last.header.index + 1));
        self.read.lock().unwrap_or_else(PoisonError::into_inner).extend(reached);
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
