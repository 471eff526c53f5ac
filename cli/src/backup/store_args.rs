//! The options that name backup stores and restore points.

use anyhow::Result;
use clap::Args;
use hansard_domain::part::Part;
use hansard_objects::Location;
use hansard_runtime::{Entropy, OsEntropy};

use super::manifest::moment;
use super::repository::Repository;

/// The location to which a process writes backups.
#[derive(Debug, Args)]
pub(crate) struct StoreArgs {
    /// The backup store: a directory, or s3://BUCKET/PREFIX?region=REGION&endpoint=URL. S3 credentials are read from
    /// AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or from AWS_SHARED_CREDENTIALS_FILE.
    #[arg(long, value_name = "PLACE")]
    pub(super) store: String,
    /// Back up only part I of N, counted from 0. Run one process for each part, all with the same store. Requires
    /// feature level 4.
    #[arg(long, value_name = "I/N", default_value = "0/1")]
    part: Part,
}

impl StoreArgs {
    pub(super) async fn open(&self) -> Result<Repository> {
        let repository = Repository::open(&self.store)?.of_part(self.part)?;
        // Some file systems cannot create a file atomically.
        if matches!(repository.store, Location::Directory(_)) {
            let name = format!("test-{:032x}", u128::from_be_bytes(OsEntropy.id()));
            // A schedule must outlast a store that is temporarily full or read-only.
            if let Err(error) = repository.objects.check_conditions(&name).await {
                tracing::warn!(%error, "cannot write to the backup store; check its permissions and free space");
            }
        }
        Ok(repository)
    }
}

/// The locations from which backups are read.
#[derive(Debug, Args)]
pub(crate) struct StoresArgs {
    /// The backup store: a directory, or s3://BUCKET/PREFIX?region=REGION&endpoint=URL. S3 credentials are read from
    /// AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or from AWS_SHARED_CREDENTIALS_FILE. Repeat it for the stores of
    /// sites with confined shards.
    #[arg(long, value_name = "PLACE", required = true)]
    pub(super) store: Vec<String>,
}

/// The choice of a restore point.
#[derive(Debug, Args)]
pub(crate) struct PointArgs {
    #[command(flatten)]
    pub(super) places: StoresArgs,
    /// The backup's id [default: the latest complete backup].
    #[arg(long, value_name = "ID", conflicts_with = "moment")]
    pub(super) id: Option<String>,
    /// Restore to this point in time, according to the nodes' clocks, such as 2026-12-20T14:02:00Z.
    #[arg(long, value_name = "TIME", value_parser = moment)]
    pub(super) moment: Option<i64>,
    /// Use an incomplete backup, by default the latest, and take each shard that it lacks from its newest earlier copy.
    #[arg(long)]
    pub(super) allow_older_shards: bool,
}
