//! The options that several backup commands share.

use anyhow::Result;
use clap::Args;
use hansard_backup::{FileStores, PointChoice, Target, moment, two_names};
use hansard_domain::part::Part;
use hansard_node::rebuild::GivenUp;

/// The location to which a process writes backups.
#[derive(Debug, Args)]
pub(crate) struct StoreArgs {
    /// The backup store: a directory, or s3://BUCKET/PREFIX?region=REGION&endpoint=URL. S3 credentials are read from
    /// AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or from AWS_SHARED_CREDENTIALS_FILE.
    #[arg(long, value_name = "PLACE")]
    store: String,
    /// Back up only part I of N, counted from 0. Run one process for each part, all with the same store. Requires
    /// feature level 4.
    #[arg(long, value_name = "I/N", default_value = "0/1")]
    part: Part,
}

impl StoreArgs {
    pub(crate) fn target(&self) -> Target<'_> {
        Target { store: &self.store, part: self.part }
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
    places: StoresArgs,
    /// The backup's id [default: the latest complete backup].
    #[arg(long, value_name = "ID", conflicts_with = "moment")]
    id: Option<String>,
    /// Restore to this point in time, according to the nodes' clocks, such as 2026-12-20T14:02:00Z.
    #[arg(long, value_name = "TIME", value_parser = moment)]
    moment: Option<i64>,
    /// Use an incomplete backup, by default the latest, and take each shard that it lacks from its newest earlier copy.
    #[arg(long)]
    allow_older_shards: bool,
}

impl PointArgs {
    pub(super) fn choice(&self) -> PointChoice<'_> {
        PointChoice {
            stores: &self.places.store,
            id: self.id.as_deref(),
            moment: self.moment,
            allow_older_shards: self.allow_older_shards,
        }
    }
}

#[derive(Debug, Args)]
pub(crate) struct FileStoreArgs {
    /// Include attachments. This is the routers' file store: a directory, or s3://BUCKET/PREFIX.
    #[arg(long, value_name = "PLACE")]
    files: Option<String>,
    /// With --files: the stores for the files of confined shards, as in the routers' setting `site_files`.
    #[arg(long, value_delimiter = ',', value_name = "SITE=PLACE,...")]
    site_files: Vec<String>,
}

impl FileStoreArgs {
    pub(crate) fn stores(&self) -> FileStores<'_> {
        FileStores { files: self.files.as_deref(), site_files: &self.site_files }
    }
}

/// The options that give shards up.
#[derive(Debug, Args)]
pub(crate) struct GiveUpArgs {
    /// Replace the shard with this number by an empty one. WARNING: the new cluster has neither its rooms nor its audit
    /// log. The decision is recorded permanently. Can be repeated.
    #[arg(long, value_name = "SHARD")]
    give_up_shard: Vec<usize>,
    /// End the confinement of the shards that are given up. Their new content can then be stored at any site.
    #[arg(long, requires = "give_up_shard")]
    unconfine: bool,
}

impl GiveUpArgs {
    pub(super) fn given_up(&self) -> GivenUp {
        GivenUp { ordinals: self.give_up_shard.iter().copied().collect(), unconfine: self.unconfine }
    }
}

/// The operators who authorise a restore. They are named on the command line, since a cluster that is down cannot
/// collect approvals.
#[derive(Debug, Args)]
pub(crate) struct Operators {
    /// The name of an operator who authorised this. Pass it twice, with different names. Both are recorded permanently
    /// in the audit log.
    #[arg(long, value_name = "NAME", required = true)]
    by: Vec<String>,
    /// Keep existing tokens valid. By default all are revoked, because recent revocations may be missing from the data.
    #[arg(long)]
    keep_tokens: bool,
}

impl Operators {
    pub(super) fn names(&self) -> Result<[String; 2]> {
        two_names(&self.by)
    }

    pub(super) fn revokes_tokens(&self) -> bool {
        !self.keep_tokens
    }
}
