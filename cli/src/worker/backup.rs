//! `hansard worker backup`: takes backups at an interval.

use std::time::Duration;

use anyhow::Result;
use clap::Args;
use hansard_backup::archive::{Archiver, Mode, ScheduledBackups};
use hansard_backup::schedule::{self, Schedule, schedule_name, worker_name};
use hansard_runtime::{Metrics, telemetry};

use super::process;
use crate::backups::args::{FileStoreArgs, StoreArgs};
use crate::exit::Exit;
use crate::parse::{archive, duration};
use crate::settings::worker::{Monitoring, WorkerArgs};

/// The arguments of `hansard worker backup`.
#[derive(Debug, Args)]
pub(crate) struct ScheduleArgs {
    #[command(flatten)]
    place: StoreArgs,
    #[command(flatten)]
    files: FileStoreArgs,
    /// A name that distinguishes this schedule from others on the same cluster. Its parts share the name. Metrics and
    /// alerts show it as `backup-NAME` [default: the bucket name, or none for a directory].
    #[arg(long, value_name = "NAME", value_parser = schedule_name)]
    name: Option<String>,
    /// The interval between backups. A disaster can lose all changes since the last backup.
    #[arg(long, value_name = "DURATION", default_value = "1m", value_parser = duration::parse)]
    every: Duration,
    /// The interval between full backups.
    #[arg(long, value_name = "DURATION", default_value = "1d", value_parser = duration::parse)]
    full_every: Duration,
    /// Permanently delete backups older than this. The latest full backup is always kept.
    #[arg(long, value_name = "DURATION", default_value = "30d", value_parser = duration::parse)]
    keep: Duration,
    /// Limit the read rate, in MiB per second [default: unlimited].
    #[arg(long, value_name = "MIB")]
    pace: Option<u64>,
    /// Move history that is older than this from the nodes to --history-stores. Without a value, the age is 90d. The
    /// request ids of archived messages are then remembered for only 90 days. `off` brings all history back to the
    /// nodes [default: nothing is moved].
    #[arg(long, value_name = "AGE|off", num_args = 0..=1, default_missing_value = "on", value_parser = archive::parse)]
    archive: Option<Mode>,
    /// The directories or buckets that each get a copy of the archived history. The nodes need them too. Shards that
    /// are confined to a site use only the stores that are given as SITE=PLACE.
    #[arg(long, env = "HANSARD_HISTORY_STORES", value_name = "PLACE,...", value_delimiter = ',')]
    history_stores: Vec<String>,
    /// Allow archiving to a single store, because it keeps several copies itself.
    #[arg(long, requires = "archive")]
    history_store_is_redundant: bool,
    /// Delete archived objects this long after their last use, unless a backup in --store needs them. Set it to the
    /// greatest age of any backup, in any store [default: nothing is deleted].
    #[arg(long, value_name = "DURATION", requires = "archive", value_parser = duration::parse)]
    keep_unused_history: Option<Duration>,
    /// Resume deleting unused archived objects after a restore or a forced failover. This confirms that the earlier
    /// nodes are gone, and that no backup from before is needed. The worker logs the code.
    #[arg(long, value_name = "CODE", requires = "archive")]
    predecessor_gone: Option<String>,
    /// The plaintext listen address for metrics and health probes [default: disabled].
    #[arg(long, value_name = "HOST:PORT")]
    metrics_listen: Option<String>,
    #[command(flatten)]
    common: WorkerArgs,
}

pub(crate) async fn run(args: ScheduleArgs) -> Result<Exit> {
    let (record, telemetry) = args.common.connect()?;
    let (target, files) = (args.place.target(), args.files.stores());
    let worker = &worker_name(args.name.as_deref(), target.store);
    let _telemetry = telemetry::init(&telemetry, "hansard-worker", worker)?;
    let ScheduleArgs { every, full_every, keep, pace, .. } = args;
    let record = record.for_any_kind();
    let (store, keep_unused) = (target.store.to_owned(), args.keep_unused_history);
    let kept = ScheduledBackups { record: record.clone(), store, keep_unused };
    let archiver = |mode| Archiver::new(mode, &args.history_stores, args.history_store_is_redundant, target.part);
    let archiver = args.archive.map(archiver).transpose()?;
    let archiver = archiver.map(|archiver| archiver.collecting(kept, args.predecessor_gone.unwrap_or_default()));
    let counters = archiver.as_ref().map(Archiver::counters);
    let schedule = Schedule { target, files, worker, every, full_every, keep, pace };
    let work = async {
        let backups = schedule::run(&record, schedule);
        let Some(archiver) = archiver else { return backups.await };
        tokio::select! {
            exit = backups => exit,
            never = archiver.run(record.clone()) => match never {},
        }
    };
    let monitoring = Monitoring { name: worker, site: record.site(), listen: args.metrics_listen.as_deref() };
    let register = |metrics: &Metrics| counters.iter().for_each(|counters| counters.register(metrics));
    process::serve(monitoring, register, Box::pin(work)).await
}
