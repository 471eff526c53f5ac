//! `hansard worker`: what works on the record, alone in a process; `hansard node` hosts the same.

pub(crate) mod digest;
mod figures;
pub(crate) mod files;
pub(crate) mod scan;
pub(crate) mod search;
mod unsent;
mod witness;

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use anyhow::{Context, Result, bail};
use aws_lc_rs::rand;
use clap::{Args, Subcommand};
use hansard_domain::{PersonId, RequestId, RoomId, ShardId};
use hansard_export::attached::Present;
use hansard_export::people::{self, People};
use hansard_export::{Manifest, file_of, formats};
use hansard_files::Files;
use hansard_objects::Location;
use hansard_record::{ExportNote, Record, RecordConfig, RecordError, Until};
use hansard_runtime::net::{Role, TcpTransport};
use hansard_runtime::stop_signal;
use hansard_runtime::telemetry::{self, TelemetryConfig};
use tokio::task::block_in_place;

use self::digest::DigestArgs;
use self::figures::FiguresArgs;
use self::scan::ScanArgs;
use self::witness::WitnessArgs;
use crate::backup::{self, ScheduleArgs};
use crate::exit::{Exit, Failure};
use crate::export::format::{self, FormatName};
use crate::export::proofs::{self, End};
use crate::export::{Export, attachments, changes, directory, held_texts, members};
use crate::output::progress::telling;
use crate::output::{print, render};
use crate::settings;
use crate::settings::table::{Flags, settings};

/// Rooms of an export that are named where it is listed.
const NAMED: usize = 10;

/// How often an export reads on to the record's end, where texts are erased meanwhile.
const TIMES: usize = 5;

/// What workers can be asked for.
#[derive(Debug, Subcommand)]
pub(crate) enum WorkerCommand {
    /// Write the record of all rooms, or of chosen ones, as JSON Lines into a folder.
    ///
    /// What was said up to now is there when it ends with 0, and manifest.json says what that is; else it says what is missing. Run it again
    /// with the same folder to go on, or to add what was said since.
    Export(Box<ExportArgs>),
    /// Keep the records' hashes and checkpoints in a place that the cluster's administrators can't change, in the public formats of C2SP.
    ///
    /// It has no texts. What it once had signed can't be written anew later without that somebody finds out: `hansard audit verify --known`.
    Witness(Box<WitnessArgs>),
    /// Take backups on a schedule, and delete old ones, until it is stopped.
    Backup(Box<ScheduleArgs>),
    /// Write e-mails to people who are away for long: how much waits for them, and where, never what.
    ///
    /// Once for each absence, until it is stopped; see docs/digest.md.
    Digest(Box<DigestArgs>),
    /// Keep an index of what was said, and answer what people search for, until it is stopped.
    ///
    /// `hansard node --search-folder` runs the same beside a node.
    Search(Box<SearchArgs>),
    /// Keep the store of files as the record has it: delete what was erased, and what was never sent.
    ///
    /// `hansard node --files` runs the same beside a node.
    Files(Box<FilesArgs>),
    /// Have a virus scanner look into files, which nobody can open before, until it is stopped.
    ///
    /// `hansard node --scan` runs the same beside a node; see docs/files.md.
    Scan(Box<ScanArgs>),
    /// Tell how much was said in a month, by office, department, where and hour: without names, and never of fewer than ten people.
    ///
    /// It is off until two people let it be counted, by `hansard audit scope give --figures-alone`; see docs/works-council.md.
    Figures(Box<FiguresArgs>),
    /// Show how far all workers have come.
    Cursors(Box<Common>),
    /// Forget a worker that is to come no more, so that nobody waits for it.
    Forget {
        /// The worker's name.
        name: String,
        #[command(flatten)]
        common: Box<Common>,
    },
}

#[derive(Debug, Args)]
pub(crate) struct ExportArgs {
    /// Where it is written; one folder for each export.
    #[arg(long, value_name = "DIR")]
    folder: PathBuf,
    /// Only these rooms, by their ids, separated by commas [default: the whole record].
    #[arg(long, value_delimiter = ',', value_name = "ROOM,...")]
    rooms: Vec<RoomId>,
    /// Only what this person did, what was done to them, and their direct talks, by the person's id: all that is kept of somebody, to be handed to
    /// them.
    #[arg(long, value_name = "PERSON", conflicts_with = "live")]
    person: Option<PersonId>,
    /// Formats to write besides the lines, separated by commas, each into a folder of its own.
    #[arg(long, value_enum, value_delimiter = ',', default_value = "jsonl", conflicts_with = "live")]
    format: Vec<FormatName>,
    /// Write the files of messages, too, from where they are kept, as routers have it: a directory, or s3://BUCKET/PREFIX.
    #[arg(long, value_name = "PLACE", conflicts_with = "live")]
    files: Option<String>,
    /// Go on with what is said from now on, until it is stopped.
    #[arg(long)]
    live: bool,
    /// The name under which the cluster keeps how far it is; exports that run at the same time need different ones.
    #[arg(long, default_value = "export")]
    name: String,
    /// The number of the case that it is for: `hansard audit log --case` shows it.
    #[arg(long, default_value = "", value_name = "CASE")]
    case: String,
    /// Why it is exported, for records officers, who see each export in `hansard audit log`.
    #[arg(long, default_value = "", value_name = "WHY")]
    reason: String,
    #[command(flatten)]
    common: Common,
}

#[derive(Debug, Args)]
pub(crate) struct SearchArgs {
    /// Where the index is kept; a folder of its own, on a fast disk. It is made anew whenever it is lost.
    #[arg(long, value_name = "DIR")]
    folder: PathBuf,
    /// The name under which the cluster keeps how far it is; indexes that run at the same time need different ones.
    #[arg(long, default_value = "search")]
    name: String,
    #[command(flatten)]
    common: Common,
}

#[derive(Debug, Args)]
pub(crate) struct FilesArgs {
    /// Where files are kept, as routers have it: a directory, or s3://BUCKET/PREFIX.
    #[arg(long, env = "HANSARD_FILES", value_name = "PLACE")]
    files: String,
    /// `none`: no virus scanner looks into files, and each can be opened at once. Else they wait for a scanner's verdict.
    #[arg(long, value_name = "SCANNER")]
    scan: Option<String>,
    /// The name under which the cluster keeps how far it is; those that run at the same time need different ones.
    #[arg(long, default_value = "files")]
    name: String,
    #[command(flatten)]
    common: Common,
}

/// How a worker reaches the cluster.
#[derive(Debug, Args)]
pub(crate) struct Common {
    /// A TOML file with settings, whose keys are the flags' names with underscores: nodes, tls_cert.
    #[arg(long, env = "HANSARD_CONFIG", value_name = "FILE")]
    config: Option<PathBuf>,
    #[command(flatten)]
    flags: Flags<WorkerSettings>,
}

settings! {
    /// What a worker can be told.
    pub(crate) WorkerSettings {
        nodes: Vec<String>, "HOST:PORT,...", "127.0.0.1:7400", "Some of the cluster's nodes, where they listen for nodes and routers, separated by commas";
        site: String, "SITE", "default", "The site where the worker stands; replicas there are read first";
        tls_cert: Option<PathBuf>, "FILE", "", "The worker's certificate, a PEM chain with the DNS name worker.hansard.internal";
        tls_key: Option<PathBuf>, "FILE", "", "The certificate's private key, PEM";
        tls_ca: Option<PathBuf>, "FILE", "", "The authorities that the nodes' certificates come from, PEM";
        patience_seconds: u64, "SECONDS", "60", "How long nodes may be out of reach before it gives up";
        log: String, "FILTER", "warn", "What to log, such as info or info,hansard_record=debug";
    }
}

impl Common {
    pub(crate) fn connect(&self) -> Result<(Record, TelemetryConfig)> {
        let settings = settings::load(self.config.as_deref(), &self.flags)?;
        let WorkerSettings { nodes, site, tls_cert, tls_key, tls_ca, patience_seconds, log } = settings;
        let tls = settings::mutual_tls(&tls_cert, &tls_key, &tls_ca)?;
        if let Some(tls) = &tls {
            tls.check(Role::Worker).context("bad configuration")?;
        }
        let config = RecordConfig { nodes, site, tls, patience: Duration::from_secs(patience_seconds) };
        let telemetry = TelemetryConfig { log: Some(log), otlp_endpoint: None };
        Ok((Record::new(config, Arc::new(TcpTransport))?, telemetry))
    }
}

/// Runs what was asked for.
pub(crate) async fn run(command: WorkerCommand) -> Result<Exit> {
    match command {
        WorkerCommand::Export(args) => export(*args).await,
        WorkerCommand::Witness(args) => witness::run(*args).await,
        WorkerCommand::Backup(args) => backup::schedule(*args).await,
        WorkerCommand::Digest(args) => digest::run(*args).await,
        WorkerCommand::Search(args) => {
            let (record, telemetry) = args.common.connect()?;
            search::run(record, &telemetry, &args.name, &args.folder).await
        }
        WorkerCommand::Files(args) => {
            let (record, telemetry) = args.common.connect()?;
            let keeper = files::Keeper::new(args.name.clone(), &args.files, args.scan.as_deref())?;
            files::run(record, &telemetry, keeper).await
        }
        WorkerCommand::Scan(args) => scan::run(*args).await,
        WorkerCommand::Figures(args) => figures::run(*args).await,
        WorkerCommand::Cursors(common) => cursors(&common.connect()?.0).await,
        WorkerCommand::Forget { name, common } => forget(&common.connect()?.0, &name).await,
    }
}

async fn export(args: ExportArgs) -> Result<Exit> {
    let (record, telemetry) = args.common.connect()?;
    let _telemetry = telemetry::init(&telemetry, "hansard-worker", &args.name)?;
    let store = args.files.as_deref().map(store_of).transpose()?;
    let rooms: BTreeSet<RoomId> = args.rooms.into_iter().collect();
    let mut manifest = Manifest::begin(&args.folder, &record.cluster().await?, &rooms, args.person)?;
    let partly = !manifest.is_whole();
    let person = match args.person {
        Some(person) => directory::read(&record, record.size(ShardId::META).await?).await?.ids_of(person),
        None => BTreeSet::new(),
    };
    let what = match (args.person, rooms.len()) {
        (Some(person), _) => format!("export of what {person} did"),
        (None, 0) => "export of everything".to_owned(),
        (None, 1..=NAMED) => format!("export of the rooms {}", Vec::from_iter(manifest.rooms.clone()).join(", ")),
        (None, count) => format!("export of {count} rooms"),
    };
    // The entry has the worker by an id, which says nothing to people.
    let what = format!("{what}, by the worker {}", args.name);
    manifest.noted = note(&record, &args.name, (args.case, args.reason, what)).await?;
    let worker = Arc::new(Export::new(args.name, &args.folder, rooms, person.clone()));
    let work = async {
        if args.live {
            // It ends with an error, or with the process.
            hansard_record::run(&record, worker.clone(), Until::Stopped).await?;
        }
        let ends = read(&record, &worker, &args.folder, manifest.has_whole_rooms()).await?;
        let read_to: BTreeMap<ShardId, u64> = ends.iter().map(|(shard, end)| (*shard, end.size)).collect();
        let proved = proofs::write(&record, &args.folder, &ends, partly).await?;
        // Files come before the formats, some of which hold them.
        let (present, files) = match &store {
            Some(store) => {
                let (present, counted) = attach(&record, store, &args.folder, &read_to).await?;
                (present, Some(counted))
            }
            None => (BTreeMap::new(), None),
        };
        let mut manifest = block_in_place(|| manifest.counted(&args.folder, &read_to))?;
        if !manifest.has_whole_rooms() {
            let rooms = manifest.last_seqs.keys().cloned().collect();
            (manifest.members, manifest.titles) = members::read(&record, &read_to, &rooms).await?;
        }
        let people = name(&record, &args.folder, &mut manifest, &read_to).await?;
        if !person.is_empty() {
            held_texts::write(&record, &args.folder, &person).await?;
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
            bail!("stopped by {signal} before all was there: run it again with the same folder to go on");
        }
    };
    let manifest = block_in_place(|| manifest.finish(&args.folder, &proved))?;
    let lines: u64 = manifest.shards.values().map(|part| part.lines).sum();
    print::line(&format!("{lines} entries of {} rooms are in {}", manifest.last_seqs.len(), args.folder.display()))?;
    if let Some((written, left_out)) = files {
        print::line(&format!("{written} files are there, {left_out} are left out"))?;
    }
    Ok(Exit::Ok)
}

/// Lists an export for records officers; the request by which it did. Clusters that have no such list yet go on without.
async fn note(record: &Record, worker: &str, (case, reason, what): (String, String, String)) -> Result<String> {
    let mut request = [0; 16];
    rand::fill(&mut request)?;
    match record.note_export(&ExportNote { request, worker: worker.to_owned(), case, reason, what }).await {
        Err(RecordError::Refused { why, .. }) => {
            eprintln!(
                "note: `hansard audit log` will not show this export, as the nodes are of an earlier release: {why}"
            );
            Ok(String::new())
        }
        noted => Ok(noted.map(|()| RequestId::from_bytes(request).to_string())?),
    }
}

/// Reads the record up to its end; up to where it was read. Texts that are erased meanwhile were erased by entries beyond, which are read as well.
async fn read(
    record: &Record,
    worker: &Arc<Export>,
    folder: &Path,
    whole_rooms: bool,
) -> Result<BTreeMap<ShardId, End>> {
    for left in (0..TIMES).rev() {
        let ends = proofs::ends(record).await?;
        let read_to: BTreeMap<ShardId, u64> = ends.iter().map(|(shard, end)| (*shard, end.size)).collect();
        let entries: u64 = read_to.values().sum();
        let how_far = || format!("{} of {entries} entries are read", worker.read().min(entries));
        telling(hansard_record::run_to(record, worker.clone(), &read_to), how_far).await?;
        let settle = || {
            let shards = read_to.keys().filter(|shard| whole_rooms && **shard != ShardId::META);
            shards.map(|shard| changes::settle(&file_of(folder, *shard))).sum::<Result<u64>>()
        };
        let gone = block_in_place(settle)?;
        if gone == 0 {
            return Ok(ends);
        }
        if left == 0 {
            eprintln!(
                "note: {gone} texts are missing, and no entry says that they were erased: `hansard audit verify` names them"
            );
            return Ok(ends);
        }
    }
    unreachable!("the last time ends it")
}

/// Says whose the ids of an export are: of all, or of those whom a choice speaks of.
async fn name(
    record: &Record,
    folder: &Path,
    manifest: &mut Manifest,
    read_to: &BTreeMap<ShardId, u64>,
) -> Result<People> {
    let directory = directory::read(record, read_to[&ShardId::META]).await?;
    let mut named = block_in_place(|| people::named_in(folder, read_to.keys().copied()))?;
    named.extend(manifest.members.values().flatten().map(|spell| spell.person.clone()));
    let people = directory.people(Some(&named));
    people.write(folder)?;
    manifest.people = people.newest();
    Ok(people)
}

/// The store of files that routers have. A directory must be there: one that is made now would hold none of them.
pub(crate) fn store_of(place: &str) -> Result<Files> {
    if let Ok(Location::Directory(path)) = place.parse()
        && !path.is_dir()
    {
        let what = format!("{} is no directory: name the one that routers have as files", path.display());
        return Err(Failure::usage(what).into());
    }
    Files::open(place).context("bad configuration: files")
}

/// Writes the files of all that is in an export: which are there of each shard, how many these are, and how many are left out.
async fn attach(
    record: &Record,
    store: &Files,
    folder: &Path,
    read_to: &BTreeMap<ShardId, u64>,
) -> Result<(BTreeMap<ShardId, Present>, (u64, u64))> {
    let (written, mut left_out, mut present) = (AtomicU64::new(0), 0, BTreeMap::new());
    let how_far = || format!("{} files are written", written.load(Ordering::Relaxed));
    for (shard, end) in read_to.iter().filter(|(shard, _)| **shard != ShardId::META) {
        let (there, lacking) =
            telling(attachments::write(record, store, folder, (*shard, *end), &written), how_far).await?;
        present.insert(*shard, there);
        left_out += lacking;
    }
    Ok((present, (written.into_inner(), left_out)))
}

async fn cursors(record: &Record) -> Result<Exit> {
    let mut rows = Vec::new();
    for cursor in record.cursors().await? {
        let behind = record.size(cursor.shard).await?.saturating_sub(cursor.index);
        let moved = render::local_time(cursor.moved_us / 1_000_000);
        rows.push(vec![cursor.worker, cursor.shard.to_string(), cursor.index.to_string(), behind.to_string(), moved]);
    }
    render::table(&["worker", "shard", "done", "behind", "moved"], rows)?;
    Ok(Exit::Ok)
}

async fn forget(record: &Record, name: &str) -> Result<Exit> {
    let cursors = record.cursors().await?;
    let known: Vec<_> = cursors.into_iter().filter(|cursor| cursor.worker == name).collect();
    if known.is_empty() {
        return Err(
            Failure::not_found(format!("there is no worker {name:?}; `hansard worker cursors` lists them")).into()
        );
    }
    for cursor in known {
        record.end_cursor(name, cursor.shard).await?;
    }
    Ok(Exit::Ok)
}

/// Runs an export beside a node until the node ends. What goes wrong is told, and tried again: the node goes on.
pub(crate) async fn host(record: Record, name: String, folder: PathBuf) {
    loop {
        let once = async {
            Manifest::begin(&folder, &record.cluster().await?, &BTreeSet::new(), None)?;
            let worker = Arc::new(Export::new(name.clone(), &folder, BTreeSet::new(), BTreeSet::new()));
            anyhow::Ok(hansard_record::run(&record, worker, Until::Stopped).await?)
        };
        if let Err(error) = once.await {
            tracing::error!(worker = name, error = format!("{error:#}"), "a worker has ended, and begins again");
        }
        tokio::time::sleep(AGAIN).await;
    }
}

/// Between two tries of a hosted worker.
pub(crate) const AGAIN: Duration = Duration::from_secs(10);
