//! `hansard worker export`, and the live export that a node hosts.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use anyhow::{Context, Result, bail};
use aws_lc_rs::rand;
use clap::Args;
use hansard_domain::{PersonId, RequestId, RoomId, ShardId};
use hansard_export::attached::Present;
use hansard_export::people::{self, People};
use hansard_export::{Manifest, formats, shard_file_path};
use hansard_exporter::confined::ExportScope;
use hansard_exporter::proofs::{self, Readable, ShardEnd};
use hansard_exporter::{Export, attachments, changes, directory, held_texts, members, profiles};
use hansard_files::Stores;
use hansard_record::{ExportNote, Record, RecordError, Until, Worker};
use hansard_runtime::stop_signal;
use tokio::task::block_in_place;

use super::process;
use crate::exit::Exit;
use crate::output::print;
use crate::output::progress::with_progress;
use crate::parse::format::{self, FormatName};
use crate::settings::worker::{WorkerArgs, open_file_store};

/// The export's audit event lists its rooms if there are at most this many. Otherwise it gives only their number.
const MAX_ROOMS_NAMED: usize = 10;

/// The maximum number of passes over the audit log. Another pass is needed if texts are erased during the export.
const MAX_PASSES: usize = 5;

#[derive(Debug, Args)]
pub(crate) struct ExportArgs {
    /// The output directory. Use a separate one for each export.
    #[arg(long, value_name = "DIR")]
    folder: PathBuf,
    /// Export only the rooms with these comma-separated ids [default: the entire audit log].
    #[arg(long, value_delimiter = ',', value_name = "ROOM,...")]
    rooms: Vec<RoomId>,
    /// Export the data of the user with this id, for a data subject access request: their actions, actions affecting
    /// them, and their direct messages and group DMs. Includes the same data for their bots.
    #[arg(long, value_name = "PERSON", conflicts_with = "live")]
    person: Option<PersonId>,
    /// Comma-separated formats to write in addition to JSON Lines. Each gets its own subdirectory.
    #[arg(long, value_enum, value_delimiter = ',', default_value = "jsonl", conflicts_with = "live")]
    format: Vec<FormatName>,
    /// Also export attached files from the routers' file store: a directory, or s3://BUCKET/PREFIX.
    #[arg(long, value_name = "PLACE", conflicts_with = "live")]
    files: Option<String>,
    /// With --files: the stores for the files of confined shards, as in the routers' setting `site_files`.
    #[arg(long, value_delimiter = ',', value_name = "SITE=PLACE,...", requires = "files")]
    site_files: Vec<String>,
    /// Omit the shards that are confined to other sites, instead of failing. The result is a partial export.
    #[arg(long)]
    skip_confined: bool,
    /// Keep exporting new entries until stopped.
    #[arg(long)]
    live: bool,
    /// The name under which the cluster stores this export's progress. Concurrent exports need different names.
    #[arg(long, default_value = "export")]
    name: String,
    /// The case number, under which `hansard audit log --case` lists this export.
    #[arg(long, default_value = "", value_name = "CASE")]
    case: String,
    /// The reason for the export, shown to records officers in `hansard audit log`.
    #[arg(long, default_value = "", value_name = "WHY")]
    reason: String,
    #[command(flatten)]
    common: WorkerArgs,
}

pub(super) async fn run(args: ExportArgs) -> Result<Exit> {
    let (record, telemetry) = args.common.connect()?;
    let _telemetry = process::init_telemetry(&telemetry, &args.name)?;
    let stores = args.files.as_deref().map(|files| open_stores(files, &args.site_files)).transpose()?;
    let rooms: BTreeSet<RoomId> = args.rooms.into_iter().collect();
    let scope =
        ExportScope { rooms: rooms.clone(), is_personal: args.person.is_some(), skips_confined: args.skip_confined };
    // Check this first, so that a refusal leaves an earlier export in the folder complete.
    let skipped = scope.skipped(&record.room_shard_list().await?, &args.folder)?;
    let mut manifest = Manifest::begin(&args.folder, &record.cluster().await?, &rooms, args.person)?;
    let accounts = match args.person {
        Some(person) => directory::read(&record, record.size(ShardId::META).await?).await?.accounts_of(person),
        None => Vec::new(),
    };
    let person: BTreeSet<PersonId> = accounts.iter().flatten().copied().collect();
    let description = match (args.person, rooms.len()) {
        (Some(person), _) => format!("export of the data of {person}"),
        (None, 0) => "export of the entire audit log".to_owned(),
        (None, 1..=MAX_ROOMS_NAMED) => {
            format!("export of the rooms {}", Vec::from_iter(manifest.rooms.clone()).join(", "))
        }
        (None, count) => format!("export of {count} rooms"),
    };
    // Add the worker's name, because the entry identifies the worker only by an id, which means nothing to a reader.
    let exception = if skipped.is_empty() { "" } else { ", without the shards confined to other sites," };
    let description = format!("{description}{exception} by the worker {}", args.name);
    manifest.noted = record_export_event(&record, &args.name, (args.case, args.reason, description)).await?;
    let worker = Arc::new(Export::new(args.name, &args.folder, &scope, accounts));
    let work = async {
        if args.live {
            // A live export returns only with an error. Otherwise it runs until the process stops.
            hansard_record::run(&record, worker.clone(), Until::Stopped).await?;
        }
        let ends = read_to_end(&record, &worker, &args.folder, &scope, &mut manifest).await?;
        let read_to: BTreeMap<ShardId, u64> = ends.iter().map(|(shard, end)| (*shard, end.size)).collect();
        let partial = (!manifest.is_full_export()).then(|| worker.selectors());
        let proved = proofs::write(&record, &args.folder, &ends, partial).await?;
        // Export the attached files first, because some formats embed them.
        let (present, files) = match &stores {
            Some(stores) => {
                let (present, counted) = export_attachments(&record, stores, &args.folder, &read_to).await?;
                (present, Some(counted))
            }
            None => (BTreeMap::new(), None),
        };
        let mut manifest = block_in_place(|| manifest.counted(&args.folder, &read_to))?;
        if !manifest.has_whole_rooms() {
            (manifest.members, manifest.titles) = members::read(&record, &read_to, &manifest.last_seqs).await?;
        }
        let people = write_people(&record, &args.folder, &mut manifest, &read_to).await?;
        if !person.is_empty() {
            held_texts::write(&record, &args.folder, &person, read_to.keys().copied()).await?;
        }
        formats::write(&args.folder, &manifest, &format::formats(&args.format), &people, &present).await?;
        anyhow::Ok((manifest, proved, files))
    };
    let (manifest, proved, files) = tokio::select! {
        done = work => done?,
        signal = stop_signal() => {
            let signal = signal?;
            if args.live {
                return Ok(Exit::Ok);
            }
            bail!("the export was interrupted by {signal}; run it again with the same --folder to resume");
        }
    };
    let manifest = block_in_place(|| manifest.finish(&args.folder, &proved))?;
    let lines: u64 = manifest.shards.values().map(|part| part.lines).sum();
    print::line(&format!(
        "exported {lines} entries from {} rooms to {}",
        manifest.last_seqs.len(),
        args.folder.display()
    ))?;
    if !manifest.skipped.is_empty() {
        let count = manifest.skipped.len();
        print::line(&format!("this is a partial export: it omits {count} shards that are confined to other sites"))?;
    }
    if let Some((written, left_out)) = files {
        print::line(&format!("exported {written} files, omitted {left_out}"))?;
    }
    Ok(Exit::Ok)
}

/// Opens the file stores. Each must exist, because a mistyped directory would look like a store without files.
fn open_stores(files: &str, site_files: &[String]) -> Result<Stores> {
    Stores::check(files, site_files).context("bad configuration: files")?;
    let site_places = site_files.iter().filter_map(|item| Some(item.split_once('=')?.1));
    site_places.chain([files]).try_for_each(|place| open_file_store(place).map(drop))?;
    Stores::open(files, site_files).context("bad configuration: files")
}

/// Records the export as an audit event for records officers, and returns the request id of that entry. If the cluster
/// runs an earlier release that refuses the event, prints a note and returns an empty id.
pub(super) async fn record_export_event(
    record: &Record,
    worker: &str,
    (case, reason, description): (String, String, String),
) -> Result<String> {
    let mut request = [0; 16];
    rand::fill(&mut request)?;
    match record.note_export(&ExportNote { request, worker: worker.to_owned(), case, reason, what: description }).await
    {
        Err(RecordError::Refused { why: reason_text, .. }) => {
            eprintln!(
                "note: `hansard audit log` will not show this export, because the nodes run an earlier release: {reason_text}"
            );
            Ok(String::new())
        }
        noted => Ok(noted.map(|()| RequestId::from_bytes(request).to_string())?),
    }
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

/// Runs a live export inside a node, and restarts it after a failure.
pub(crate) async fn host(record: Record, name: String, folder: PathBuf) {
    process::restart_forever(|| async {
        let attempt = async {
            Manifest::begin(&folder, &record.cluster().await?, &BTreeSet::new(), None)?;
            // A node has no operator to ask, and one confined shard must not stop the export of the others.
            let scope = ExportScope { rooms: BTreeSet::new(), is_personal: false, skips_confined: true };
            let worker = Arc::new(Export::new(name.clone(), &folder, &scope, Vec::new()));
            anyhow::Ok(hansard_record::run(&record, worker, Until::Stopped).await?)
        };
        if let Err(error) = attempt.await {
            tracing::error!(worker = name, error = format!("{error:#}"), "export worker failed; restarting");
        }
    })
    .await
}
