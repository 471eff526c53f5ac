//! Runs an export from its audit event to its manifest.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use anyhow::{Context, Result, bail};
use hansard_command::progress::with_progress;
use hansard_domain::{PersonId, RoomId, ShardId};
use hansard_export::attached::Present;
use hansard_export::formats::{self, Format};
use hansard_export::people::{self, People};
use hansard_export::{Manifest, shard_file_path};
use hansard_files::Stores;
use hansard_record::{Record, Until, Worker};
use hansard_runtime::stop_signal;
use tokio::task::block_in_place;

use super::audit_event::record_export_event;
use super::confined::ExportScope;
use super::proofs::{self, Readable, ShardEnd};
use super::{Export, attachments, changes, directory, held_texts, members, profiles};

/// The export's audit event lists its rooms if there are at most this many. Otherwise it gives only their number.
const MAX_ROOMS_NAMED: usize = 10;

/// The maximum number of passes over the audit log. Another pass is needed if texts are erased during the export.
const MAX_PASSES: usize = 5;

/// What to export, and why.
pub struct Job {
    /// The name under which the cluster stores the export's progress.
    pub name: String,
    pub folder: PathBuf,
    /// The selected rooms, or none for all rooms.
    pub rooms: BTreeSet<RoomId>,
    /// Limits the export to the data of one user and their bots.
    pub person: Option<PersonId>,
    pub formats: Vec<Format>,
    /// The stores from which attached files are exported too.
    pub stores: Option<Stores>,
    /// Whether to omit the shards that are confined to other sites, instead of failing.
    pub skip_confined: bool,
    /// Whether to export new entries until the process receives a stop signal.
    pub live: bool,
    pub case: String,
    pub reason: String,
}

/// A complete export.
pub struct Exported {
    pub manifest: Manifest,
    /// The numbers of written and omitted files, if files were exported.
    pub files: Option<(u64, u64)>,
}

/// Runs an export. Returns `None` if it was live and has been stopped.
pub async fn run(record: &Record, job: Job) -> Result<Option<Exported>> {
    let rooms = job.rooms;
    let scope =
        ExportScope { rooms: rooms.clone(), is_personal: job.person.is_some(), skips_confined: job.skip_confined };
    // Check this first, so that a refusal leaves an earlier export in the folder complete.
    let skipped = scope.skipped(&record.room_shard_list().await?, &job.folder)?;
    let mut manifest = Manifest::begin(&job.folder, &record.cluster().await?, &rooms, job.person)?;
    let accounts = match job.person {
        Some(person) => directory::read(record, record.size(ShardId::META).await?).await?.accounts_of(person),
        None => Vec::new(),
    };
    let person: BTreeSet<PersonId> = accounts.iter().flatten().copied().collect();
    let description = match (job.person, rooms.len()) {
        (Some(person), _) => format!("export of the data of {person}"),
        (None, 0) => "export of the entire audit log".to_owned(),
        (None, 1..=MAX_ROOMS_NAMED) => {
            format!("export of the rooms {}", Vec::from_iter(manifest.rooms.clone()).join(", "))
        }
        (None, count) => format!("export of {count} rooms"),
    };
    // Add the worker's name, because the entry identifies the worker only by an id, which means nothing to a reader.
    let exception = if skipped.is_empty() { "" } else { ", without the shards confined to other sites," };
    let description = format!("{description}{exception} by the worker {}", job.name);
    manifest.noted = record_export_event(record, &job.name, (job.case, job.reason, description)).await?;
    let worker = Arc::new(Export::new(job.name, &job.folder, &scope, accounts));
    let work = async {
        if job.live {
            // A live export returns only with an error. Otherwise it runs until the process stops.
            hansard_record::run(record, worker.clone(), Until::Stopped).await?;
        }
        let ends = read_to_end(record, &worker, &job.folder, &scope, &mut manifest).await?;
        let read_to: BTreeMap<ShardId, u64> = ends.iter().map(|(shard, end)| (*shard, end.size)).collect();
        let partial = (!manifest.is_full_export()).then(|| worker.selectors());
        let proved = proofs::write(record, &job.folder, &ends, partial).await?;
        // Export the attached files first, because some formats embed them.
        let (present, files) = match &job.stores {
            Some(stores) => {
                let (present, counted) = export_attachments(record, stores, &job.folder, &read_to).await?;
                (present, Some(counted))
            }
            None => (BTreeMap::new(), None),
        };
        let mut manifest = block_in_place(|| manifest.counted(&job.folder, &read_to))?;
        if !manifest.has_whole_rooms() {
            (manifest.members, manifest.titles) = members::read(record, &read_to, &manifest.last_seqs).await?;
        }
        let people = write_people(record, &job.folder, &mut manifest, &read_to).await?;
        if !person.is_empty() {
            held_texts::write(record, &job.folder, &person, read_to.keys().copied()).await?;
        }
        formats::write(&job.folder, &manifest, &job.formats, &people, &present).await?;
        anyhow::Ok((manifest, proved, files))
    };
    let (manifest, proved, files) = tokio::select! {
        done = work => done?,
        signal = stop_signal() => {
            let signal = signal?;
            if job.live {
                return Ok(None);
            }
            bail!("the export was interrupted by {signal}; run it again with the same --folder to resume");
        }
    };
    let manifest = block_in_place(|| manifest.finish(&job.folder, &proved))?;
    Ok(Some(Exported { manifest, files }))
}

/// Runs a live export of the entire audit log for a node, until an error occurs.
pub async fn run_unattended(record: &Record, name: &str, folder: &Path) -> Result<()> {
    Manifest::begin(folder, &record.cluster().await?, &BTreeSet::new(), None)?;
    // A node has no operator to ask, and one confined shard must not stop the export of the others.
    let scope = ExportScope { rooms: BTreeSet::new(), is_personal: false, skips_confined: true };
    let worker = Arc::new(Export::new(name.to_owned(), folder, &scope, Vec::new()));
    hansard_record::run(record, worker, Until::Stopped).await?;
    Ok(())
}

/// Exports each shard's audit log up to its current end, and returns those ends. If a text is erased in the meantime,
/// the entry that explains the erasure lies after the end, so another pass reads up to the new end. Lists the
/// shards that it had to omit in the manifest.
async fn read_to_end(
    record: &Record,
    worker: &Arc<Export>,
    folder: &Path,
    scope: &ExportScope,
    manifest: &mut Manifest,
) -> Result<BTreeMap<ShardId, ShardEnd>> {
    for passes_left in (0..MAX_PASSES).rev() {
        let ends = proofs::ends(&Readable(record)).await?;
        let mut shards = record.room_shard_list().await?;
        shards.retain(|shard| ends.contains_key(&shard.id));
        manifest.skipped = scope.skipped(&shards, folder)?.iter().map(ToString::to_string).collect();
        let read_to: BTreeMap<ShardId, u64> = ends.iter().map(|(shard, end)| (*shard, end.size)).collect();
        let entries: u64 = read_to.values().sum();
        let progress = || format!("read {} of {entries} entries", worker.read().min(entries));
        with_progress(hansard_record::run_to(record, worker.clone(), &read_to), progress).await?;
        let settle = || {
            let shards = read_to.keys().filter(|shard| manifest.has_whole_rooms() && **shard != ShardId::META);
            shards.map(|shard| changes::update_states(&shard_file_path(folder, *shard))).sum::<Result<u64>>()
        };
        let mut unexplained = block_in_place(settle)?;
        for shard in read_to.keys().filter(|_| manifest.is_full_export()) {
            unexplained += block_in_place(|| profiles::unexplained(folder, *shard))?.len() as u64;
        }
        if unexplained == 0 {
            return Ok(ends);
        }
        if passes_left == 0 {
            eprintln!(
                "note: {unexplained} texts are missing without a recorded erasure; `hansard audit verify` lists them"
            );
            return Ok(ends);
        }
    }
    unreachable!("the last pass returns")
}

/// Writes the names of the users that the export's entries and member lists refer to.
async fn write_people(
    record: &Record,
    folder: &Path,
    manifest: &mut Manifest,
    read_to: &BTreeMap<ShardId, u64>,
) -> Result<People> {
    let directory = match manifest.is_full_export() {
        true => block_in_place(|| profiles::directory(folder))?,
        false => directory::read(record, read_to[&ShardId::META]).await?,
    };
    let mut named = block_in_place(|| people::named_in(folder, read_to.keys().copied()))?;
    named.extend(manifest.members.values().flatten().map(|membership| membership.person.clone()));
    let people = directory.people(Some(&named));
    people.write(folder)?;
    manifest.people = people.newest();
    Ok(people)
}

/// Exports the attached files of all exported messages. Returns the files that are present for each shard, and the
/// numbers of written and omitted files.
async fn export_attachments(
    record: &Record,
    stores: &Stores,
    folder: &Path,
    read_to: &BTreeMap<ShardId, u64>,
) -> Result<(BTreeMap<ShardId, Present>, (u64, u64))> {
    let (written, mut left_out, mut present) = (AtomicU64::new(0), 0, BTreeMap::new());
    let progress = || format!("wrote {} files", written.load(Ordering::Relaxed));
    for (shard, end) in read_to.iter().filter(|(shard, _)| **shard != ShardId::META) {
        // A shard without exported lines has no attachments, and its store need not be configured.
        if shard_file_path(folder, *shard).metadata()?.len() == 0 {
            continue;
        }
        let store = stores.of(&record.confinement(*shard));
        let store = store.with_context(|| format!("cannot export the files of shard {shard}; add --site-files"))?;
        let (present_files, omitted) =
            with_progress(attachments::write(record, store, folder, (*shard, *end), &written), progress).await?;
        present.insert(*shard, present_files);
        left_out += omitted;
    }
    Ok((present, (written.into_inner(), left_out)))
}
