//! `hansard worker export`, and the live export that a node hosts.

use std::path::PathBuf;

use anyhow::{Context, Result};
use clap::Args;
use hansard_domain::{PersonId, RoomId};
use hansard_exporter::job::{self, Exported, Job};
use hansard_files::Stores;
use hansard_record::Record;

use super::process;
use crate::exit::Exit;
use crate::output::print;
use crate::parse::format::{self, FormatName};
use crate::settings::worker::{WorkerArgs, open_file_store};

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
    let job = Job {
        name: args.name,
        folder: args.folder.clone(),
        rooms: args.rooms.into_iter().collect(),
        person: args.person,
        formats: format::formats(&args.format),
        stores,
        skip_confined: args.skip_confined,
        live: args.live,
        case: args.case,
        reason: args.reason,
    };
    let Some(Exported { manifest, files }) = job::run(&record, job).await? else { return Ok(Exit::Ok) };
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

/// Runs a live export inside a node, and restarts it after a failure.
pub(crate) async fn host(record: Record, name: String, folder: PathBuf) {
    process::restart_forever(|| async {
        if let Err(error) = job::run_unattended(&record, &name, &folder).await {
            tracing::error!(worker = name, error = format!("{error:#}"), "export worker failed; restarting");
        }
    })
    .await
}
