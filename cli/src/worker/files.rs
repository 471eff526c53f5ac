//! `hansard worker files`: keeps the file store consistent with the audit log. A node can also host this worker.

use anyhow::Result;
use clap::Args;
use hansard_cleanup::FileKeeper;
use hansard_record::Record;

use super::process;
use crate::exit::{Exit, until_stopped};
use crate::settings::worker::WorkerArgs;

#[derive(Debug, Args)]
pub(crate) struct FilesArgs {
    /// The routers' file store: a directory, or s3://BUCKET/PREFIX.
    #[arg(long, env = "HANSARD_FILES", value_name = "PLACE")]
    files: String,
    /// The routers' stores for the files of confined shards. The worker handles the shards that allow its site.
    #[arg(long, env = "HANSARD_SITE_FILES", value_name = "SITE=PLACE,...", value_delimiter = ',')]
    site_files: Vec<String>,
    /// Set to `none` to make files available without a virus scan. By default, files wait for `hansard worker scan`.
    #[arg(long, value_name = "SCANNER")]
    scan: Option<String>,
    /// The name under which the cluster stores this worker's progress. Concurrent workers need different names.
    #[arg(long, default_value = "files")]
    name: String,
    #[command(flatten)]
    common: WorkerArgs,
}

/// Runs the worker as a standalone process until it receives a stop signal.
pub(super) async fn run(args: FilesArgs) -> Result<Exit> {
    let (record, telemetry) = args.common.connect()?;
    let keeper = FileKeeper::new(args.name.clone(), &args.files, &args.site_files, args.scan.as_deref())?;
    let _telemetry = process::init_telemetry(&telemetry, &args.name)?;
    until_stopped(async {
        keeper.run(record).await?;
        Ok(Exit::Ok)
    })
    .await
}

/// Runs the worker inside a node, and restarts it after a failure.
pub(crate) async fn host(record: Record, keeper: FileKeeper) {
    process::restart_forever(|| async {
        if let Err(error) = keeper.clone().run(record.clone()).await {
            tracing::error!(worker = keeper.name(), error = format!("{error:#}"), "files worker failed; restarting");
        }
    })
    .await
}
