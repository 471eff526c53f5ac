//! The settings of every command that reads the audit log from the nodes with a worker certificate.

use std::path::PathBuf;
use std::time::Duration;

use anyhow::{Context, Result};
use clap::Args;
use hansard_files::Files;
use hansard_objects::Location;
use hansard_record::{Record, RecordConfig};
use hansard_runtime::net::Role;
use hansard_runtime::telemetry::TelemetryConfig;

use super::table::{Flags, settings};
use crate::exit::Failure;
use crate::settings;

/// The options with which a worker connects to the nodes.
#[derive(Debug, Args)]
pub(crate) struct WorkerArgs {
    /// A TOML settings file. Its keys are the flag names with underscores, such as tls_cert.
    #[arg(long, env = "HANSARD_CONFIG", value_name = "FILE")]
    config: Option<PathBuf>,
    #[command(flatten)]
    flags: Flags<WorkerSettings>,
}

settings! {
    /// The connection and logging settings of a worker.
    pub(crate) WorkerSettings {
        nodes: Vec<String>, "HOST:PORT,...", "127.0.0.1:7400", "Comma-separated addresses of one or more nodes (their `listen` port)";
        reach: Vec<String>, "ADVERTISED=HOST:PORT,...", "", "Comma-separated address overrides for nodes that this process cannot reach at their advertised address, such as node3.example.com:7400=10.1.0.7:7400";
        site: String, "SITE", "default", "The worker's site. It prefers replicas at this site";
        tls_cert: Option<PathBuf>, "FILE", "", "The worker's certificate, a PEM chain with the DNS name worker.hansard.internal";
        tls_key: Option<PathBuf>, "FILE", "", "The private key (PEM) for `tls_cert`";
        tls_ca: Option<PathBuf>, "FILE", "", "CA certificates (PEM) for verifying nodes";
        patience_seconds: u64, "SECONDS", "60", "How long the nodes can be unreachable before the command fails";
        log: String, "FILTER", "warn", "The log filter, such as info or info,hansard_record=debug";
    }
}

impl WorkerArgs {
    pub(crate) fn connect(&self) -> Result<(Record, TelemetryConfig)> {
        let settings = settings::load(self.config.as_deref(), &self.flags)?;
        let WorkerSettings { nodes, reach, site, tls_cert, tls_key, tls_ca, patience_seconds, log } = settings;
        let tls = settings::mutual_tls(&tls_cert, &tls_key, &tls_ca)?;
        if let Some(tls) = &tls {
            tls.check(Role::Worker).context("bad configuration")?;
        }
        let config = RecordConfig { nodes, site, tls, retry_timeout: Duration::from_secs(patience_seconds) };
        let telemetry = TelemetryConfig { log: Some(log), otlp_endpoint: None };
        Ok((Record::new(config, settings::transport(&reach)?)?, telemetry))
    }
}

/// Opens the routers' file store. A directory must already exist, because a newly created directory would contain none
/// of the routers' files.
pub(crate) fn open_file_store(location: &str) -> Result<Files> {
    if let Ok(Location::Directory(path)) = location.parse()
        && !path.is_dir()
    {
        let message = format!("{} is not a directory; use the routers' `files` setting", path.display());
        return Err(Failure::usage(message).into());
    }
    Files::open(location).context("bad configuration: files")
}
