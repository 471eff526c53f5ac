//! `hansard worker`: the processes that follow the whole record. A node can host several of them in its own process.

pub(crate) mod digest;
pub(crate) mod export;
mod figures;
pub(crate) mod files;
mod process;
pub(crate) mod push;
pub(crate) mod scan;
pub(crate) mod search;
mod unsent;
mod witness;

use std::path::PathBuf;
use std::time::Duration;

use anyhow::Result;
use clap::{Args, Subcommand};
use hansard_record::Record;

use self::digest::DigestArgs;
use self::export::ExportArgs;
use self::figures::FiguresArgs;
use self::push::PushArgs;
use self::scan::ScanArgs;
use self::witness::WitnessArgs;
use crate::backup::schedule::{self, ScheduleArgs};
use crate::exit::{Exit, Failure};
use crate::output::render;
use crate::settings::worker::WorkerArgs;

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
    /// Notify phones and desktops that have no page open, by Web Push, until it is stopped.
    ///
    /// Push services learn neither names nor rooms nor texts; see docs/push.md.
    Push(Box<PushArgs>),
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
    Cursors(Box<WorkerArgs>),
    /// Forget a worker that is to come no more, so that nobody waits for it.
    Forget {
        /// The worker's name.
        name: String,
        #[command(flatten)]
        common: Box<WorkerArgs>,
    },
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
    common: WorkerArgs,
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
    common: WorkerArgs,
}

/// Runs what was asked for.
pub(crate) async fn run(command: WorkerCommand) -> Result<Exit> {
    match command {
        WorkerCommand::Export(args) => export::run(*args).await,
        WorkerCommand::Witness(args) => witness::run(*args).await,
        WorkerCommand::Backup(args) => schedule::run(*args).await,
        WorkerCommand::Digest(args) => digest::run(*args).await,
        WorkerCommand::Push(args) => Box::pin(push::run(*args)).await,
        WorkerCommand::Search(args) => {
            let (record, telemetry) = args.common.connect()?;
            search::run(record, &telemetry, &args.name, &args.folder).await
        }
        WorkerCommand::Files(args) => {
            let (record, telemetry) = args.common.connect()?;
            let keeper = files::FileKeeper::new(args.name.clone(), &args.files, args.scan.as_deref())?;
            files::run(record, &telemetry, keeper).await
        }
        WorkerCommand::Scan(args) => scan::run(*args).await,
        WorkerCommand::Figures(args) => figures::run(*args).await,
        WorkerCommand::Cursors(common) => cursors(&common.connect()?.0).await,
        WorkerCommand::Forget { name, common } => forget(&common.connect()?.0, &name).await,
    }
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

/// How long a hosted worker waits after a failure before it starts again.
const RESTART_DELAY: Duration = Duration::from_secs(10);
