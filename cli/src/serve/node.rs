//! `hansard node`: starts a node and the workers that it hosts, and drains it on a stop signal.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result};
use clap::Args;
use hansard_cleanup::FileKeeper;
use hansard_command::restart::restart;
use hansard_command::{descriptors, parent};
use hansard_digest::Counters;
use hansard_domain::file::NO_SCANNER;
use hansard_node::{NodeConfig, Seams};
use hansard_record::{Record, RecordConfig};
use hansard_runtime::net::{Role, TlsPaths};
use hansard_runtime::telemetry::{self, TelemetryConfig};
use hansard_runtime::{OsEntropy, SystemClock, panics, stop_signal};
use tokio::task::JoinHandle;

use super::node_commands::{self, NodeCommand};
use crate::exit::Exit;
use crate::local_node::{requests, status};
use crate::settings;
use crate::settings::node::{NodeSettings, config};
use crate::settings::table::Flags;
use crate::worker::{digest, export, files, push, scan, search, webhooks};

#[derive(Debug, Args)]
#[command(args_conflicts_with_subcommands = true)]
pub(crate) struct NodeArgs {
    #[command(subcommand)]
    command: Option<NodeCommand>,
    /// A TOML settings file. Its keys are the flag names with underscores, such as bootstrap_expect.
    #[arg(long, env = "HANSARD_CONFIG", value_name = "FILE")]
    config: Option<PathBuf>,
    /// Validate the settings, print their effective values, and exit.
    #[arg(long)]
    check_config: bool,
    /// Exit when standard input closes.
    #[arg(long, hide = true, help = "Exit when standard input closes")]
    exit_with_parent: bool,
    #[command(flatten)]
    flags: Flags<NodeSettings>,
}

/// Runs a node until it receives a stop signal or hits a fatal error.
pub(crate) async fn run(args: NodeArgs) -> Result<Exit> {
    if let Some(command) = args.command {
        return node_commands::run(command).await;
    }
    let mut settings = settings::load(args.config.as_deref(), &args.flags)?;
    let (otlp_endpoint, otlp_signals) = (settings.otlp_endpoint.clone(), settings.otlp_signals.clone());
    let telemetry = TelemetryConfig { log: settings.log.clone(), otlp_endpoint, otlp_signals };
    let config = NodeConfig { restart: settings.auto_repair.then_some(restart), ..config(&mut settings)? };
    config.check()?;
    let transport = settings::transport(&settings.reach)?;
    let (record, counters) = (hosted_record(&settings, &config)?, Counters::default());
    let digest = match (&settings.digest_config, &record) {
        (Some(file), Some(record)) => Some(digest::for_node(file, &config.name, record.clone(), counters.clone())?),
        _ => None,
    };
    let pushes = hansard_push::Counters::default();
    let push = settings.push_config.as_deref().zip(record.clone());
    let push = push.map(|(file, record)| push::for_node(file, record, pushes.clone())).transpose()?;
    let deliveries = hansard_webhooks::Counters::default();
    let webhooks = settings.webhooks_config.as_deref().zip(record.clone());
    let webhooks = webhooks.map(|(file, record)| webhooks::for_node(file, record, deliveries.clone())).transpose()?;
    let (scanner, max_file_bytes) = (settings.scan.as_deref().unwrap_or_default(), settings.files_max_bytes);
    let unscanned = Some(scanner).filter(|scanner| *scanner == NO_SCANNER);
    let file_worker = settings
        .files
        .as_deref()
        .map(|place| FileKeeper::new(format!("files@{}", config.name), place, &settings.site_files, unscanned));
    let file_worker = file_worker.transpose()?;
    let scans = hansard_scan::Counters::default();
    let place = settings.files.as_deref().zip(record.as_ref());
    let scan = scan::for_node(&config.name, scanner, place, &settings.site_files, max_file_bytes, &scans)?;
    let archiver = settings::node::archiver(&settings)?;
    let (export, search) = (settings.export_folder.clone(), settings.search_folder.clone());
    if args.check_config {
        if let Some(tls) = &config.tls {
            tls.check(Role::Node).and_then(|()| tls.check_site(&config.site)).context("bad configuration")?;
        }
        settings.advertise.get_or_insert(settings.listen.clone());
        settings::show(&settings)?;
        return Ok(Exit::Ok);
    }
    if args.exit_with_parent {
        parent::exit_with_parent();
    }
    let _telemetry = telemetry::init(&telemetry, "hansard-node", &config.name)?;
    panics::abort_on_panic();
    #[cfg(target_env = "gnu")]
    hansard_allocator::trim_periodically(Duration::from_secs(10))
        .context("cannot start a thread. Raise the limit on processes (`ulimit -u`, or the container's PID limit)")?;
    let (name, data) = (config.name.clone(), config.data.clone());
    let (version, descriptors) = (env!("CARGO_PKG_VERSION"), descriptors::raise());
    let settings = settings::log_line(&settings)?;
    tracing::info!(node = %name, version, descriptors, settings, "node starting");
    let seams = Seams { transport, clock: Arc::new(SystemClock), entropy: Arc::new(OsEntropy), open: None };
    #[cfg(feature = "failpoints")]
    let (config, seams) = super::failpoints::prepare(config, seams);
    let handle = hansard_node::run(config, seams).await.with_context(|| format!("{name} failed to start"))?;
    if let Err(error) = status::serve(&data, handle.inspector(), settings) {
        tracing::warn!(%error, "cannot create the status socket; `hansard node status` will not work");
    }
    let (rpc, metrics) = (&handle.addr, &handle.metrics_addr);
    tracing::info!(node = %name, rpc, metrics, "node runs");
    counters.register(&handle.inspector().registry());
    scans.register(&handle.inspector().registry());
    pushes.register(&handle.inspector().registry());
    deliveries.register(&handle.inspector().registry());
    if let Some(archiver) = &archiver {
        archiver.counters().register(&handle.inspector().registry());
    }
    telemetry::export_metrics(&handle.inspector().registry());
    let export = record.clone().zip(export);
    let export = export.map(|(record, folder)| tokio::spawn(export::host(record, format!("export@{name}"), folder)));
    let file_worker =
        record.clone().zip(file_worker).map(|(record, file_worker)| tokio::spawn(files::host(record, file_worker)));
    let archiver = record.clone().zip(archiver);
    let archiver = archiver.map(|(record, archiver)| tokio::spawn(async { match archiver.run(record).await {} }));
    let search = record.zip(search);
    let search = search.map(|(record, folder)| tokio::spawn(search::host(record, format!("search@{name}"), folder)));
    let digest = digest.map(|digest| tokio::spawn(digest::host(digest)));
    let scan = scan.map(|scan| tokio::spawn(scan::host(scan)));
    let push = push.map(|push| tokio::spawn(push::host(push)));
    let webhooks = webhooks.map(webhooks::Hosted::start);
    let workers: Vec<_> = [export, search, digest, file_worker, scan, push, archiver].into_iter().flatten().collect();
    let stopped = tokio::select! {
        signal = stop_signal() => Ok(Some(signal?)),
        () = handle.await_repair() => Ok(None),
        reason = handle.fatal_error() => Err(reason),
        never = requests::serve(&handle, &data) => match never {},
    };
    if matches!(stopped, Ok(Some(_))) {
        tokio::select! {
            () = handle.await_turn() => {}
            _ = stop_signal() => {}
            _ = handle.fatal_error() => {}
        }
    }
    // A stop signal during the drain takes precedence over a restart.
    let signalled = tokio::spawn(stop_signal());
    tracing::info!(node = %name, signal = stopped.as_ref().ok().copied().flatten(), "node draining");
    workers.iter().for_each(JoinHandle::abort);
    if let Some(webhooks) = webhooks {
        webhooks.stop().await;
    }
    handle.shutdown().await;
    if stopped == Ok(None) && !signalled.is_finished() {
        return Err(restart()).context("cannot restart for the repair; start the node again");
    }
    if let Err(reason) = stopped {
        anyhow::bail!("{name} cannot continue: {reason}");
    }
    tracing::info!(node = %name, "node stopped");
    Ok(Exit::Ok)
}

/// How long the nodes can be unreachable before a hosted worker reports an error.
const WORKER_UNREACHABLE_TIMEOUT: Duration = Duration::from_secs(60);

/// Returns the audit log client for hosted workers, or `None` if the settings enable no worker.
fn hosted_record(settings: &NodeSettings, config: &NodeConfig) -> Result<Option<Record>> {
    let NodeSettings { export_folder, digest_config, push_config, webhooks_config, search_folder, files, .. } =
        settings;
    let paths = [export_folder, digest_config, push_config, webhooks_config, search_folder];
    if paths.into_iter().all(Option::is_none)
        && files.is_none()
        && settings.archive.as_deref().is_none_or(str::is_empty)
    {
        return Ok(None);
    }
    let tls = match (&config.tls, &settings.worker_tls_cert, &settings.worker_tls_key) {
        (None, ..) => None,
        (Some(own), Some(cert), Some(key)) => {
            let tls = TlsPaths { cert: cert.clone(), key: key.clone(), ca: own.ca.clone() };
            tls.check(Role::Worker).context("bad configuration")?;
            Some(tls)
        }
        _ => anyhow::bail!(
            "bad configuration: workers hosted by the node need their own certificate; set worker_tls_cert and \
             worker_tls_key"
        ),
    };
    let own = config.advertise.clone().unwrap_or_else(|| config.listen.clone());
    let nodes = std::iter::once(own).chain(config.seeds.iter().cloned()).collect();
    let record = RecordConfig { nodes, site: config.site.clone(), tls, retry_timeout: WORKER_UNREACHABLE_TIMEOUT };
    Ok(Some(Record::new(record, settings::transport(&settings.reach)?)?))
}
