//! `hansard router`: starts a router, and drains it on a stop signal.

use std::path::PathBuf;
use std::sync::Arc;

use anyhow::{Context, Result};
use clap::Args;
use hansard_command::{descriptors, parent};
use hansard_router::Seams;
use hansard_runtime::net::Role;
use hansard_runtime::telemetry::{self, TelemetryConfig};
use hansard_runtime::{OsEntropy, SystemClock, panics, stop_signal};

use crate::exit::Exit;
use crate::settings;
use crate::settings::router::{RouterSettings, config};
use crate::settings::table::Flags;

#[derive(Debug, Args)]
pub(crate) struct RouterArgs {
    /// A TOML settings file. Its keys are the flag names with underscores, such as grpc_listen.
    #[arg(long, env = "HANSARD_CONFIG", value_name = "FILE")]
    config: Option<PathBuf>,
    /// Validate the settings, print their effective values, and exit.
    #[arg(long)]
    check_config: bool,
    /// Exit when standard input closes.
    #[arg(long, hide = true, help = "Exit when standard input closes")]
    exit_with_parent: bool,
    #[command(flatten)]
    flags: Flags<RouterSettings>,
}

/// Runs a router until it receives a stop signal.
pub(crate) async fn run(args: RouterArgs) -> Result<Exit> {
    let mut settings = settings::load(args.config.as_deref(), &args.flags)?;
    let (otlp_endpoint, otlp_signals) = (settings.otlp_endpoint.clone(), settings.otlp_signals.clone());
    let telemetry = TelemetryConfig { log: settings.log.clone(), otlp_endpoint, otlp_signals };
    let config = config(&mut settings)?;
    config.check().context("bad configuration")?;
    let transport = settings::transport(&settings.reach)?;
    if args.check_config {
        for tls in config.tls.iter().chain(&config.client_tls) {
            tls.check(Role::Router).context("bad configuration")?;
        }
        config.tls.as_ref().map(|tls| tls.check_site(&config.site)).transpose().context("bad configuration")?;
        hansard_router::check_keys(&config).context("bad configuration")?;
        hansard_router::check_files(&config).context("bad configuration: files")?;
        settings::show(&settings)?;
        return Ok(Exit::Ok);
    }
    if args.exit_with_parent {
        parent::exit_with_parent();
    }
    let _telemetry = telemetry::init(&telemetry, "hansard-router", &config.name)?;
    panics::abort_on_panic();
    let name = config.name.clone();
    let (version, descriptors) = (env!("CARGO_PKG_VERSION"), descriptors::raise());
    let settings = settings::log_line(&settings)?;
    tracing::info!(router = %name, version, descriptors, settings, "router starting");
    let seams = Seams { transport, clock: Arc::new(SystemClock), entropy: Arc::new(OsEntropy) };
    #[cfg(feature = "failpoints")]
    hansard_failpoint::listen();
    let handle = hansard_router::run(config, seams).await.with_context(|| format!("{name} failed to start"))?;
    let (grpc, ws, metrics) = (&handle.grpc_addr, &handle.ws_addr, &handle.metrics_addr);
    tracing::info!(router = %name, grpc, ws, metrics, "router runs");
    let signal = stop_signal().await?;
    tracing::info!(router = %name, signal, "router draining");
    handle.shutdown().await;
    tracing::info!(router = %name, "router stopped");
    Ok(Exit::Ok)
}
