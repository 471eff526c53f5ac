//! The settings of every command that reads the audit log from the nodes with a worker certificate.

use std::path::PathBuf;

use anyhow::{Context, Result};
use clap::Args;
use hansard_files::Files;
use hansard_objects::Location;
use hansard_record::{Record, RecordConfig};
use hansard_runtime::net::Role;
use hansard_runtime::telemetry::TelemetryConfig;
use serde::de::DeserializeOwned;

use super::table::{Flags, Table};
use crate::exit::Failure;
use crate::settings;

/// The options with which a worker connects to the nodes.
#[derive(Debug, Args)]
pub(crate) struct WorkerArgs<T: WorkerTable = WorkerSettings> {
    #[arg(long, env = "HANSARD_CONFIG", value_name = "FILE")]
    #[arg(help = format!("A TOML settings file. Its keys are the flag names with underscores, such as {}", T::EXAMPLE_KEY))]
    config: Option<PathBuf>,
    #[command(flatten)]
    flags: Flags<T>,
}

/// A settings table that includes the connection settings.
pub(crate) trait WorkerTable: Table + DeserializeOwned {
    /// The setting that the help of `--config` gives as an example.
    const EXAMPLE_KEY: &'static str;

    /// Creates the audit log client, after checking the worker certificate if one is configured.
    fn connect(&self) -> Result<Record>;

    /// Returns the logging configuration.
    fn telemetry(&self) -> TelemetryConfig;
}

/// The identity and the address with which a worker serves metrics and health probes.
pub(crate) struct Monitoring<'a> {
    pub(crate) name: &'a str,
    pub(crate) site: &'a str,
    pub(crate) listen: Option<&'a str>,
}

/// Defines a [`WorkerTable`]: the first block of settings, the connection settings, and then the second block, which
/// must have `patience_seconds` and `log`.
macro_rules! worker_settings {
    (
        $(#[$doc:meta])*
        $visible:vis $table:ident { $($first:tt)* } { $($last:tt)* }
        example_key = $example_key:literal;
        $($renamed:tt)*
    ) => {
        $crate::settings::table::settings! {
            $(#[$doc])*
            $visible $table {
                $($first)*
                nodes: Vec<String>, "HOST:PORT,...", "127.0.0.1:7400", "Comma-separated addresses of one or more nodes (their `listen` port)";
                reach: Vec<String>, "ADVERTISED=HOST:PORT,...", "", "Comma-separated address overrides for nodes that this process cannot reach at their advertised address, such as node3.example.com:7400=10.1.0.7:7400";
                site: String, "SITE", "default", "The worker's site. It prefers replicas at this site";
                tls_cert: Option<std::path::PathBuf>, "FILE", "", "The worker's certificate, a PEM chain with the DNS name worker.hansard.internal";
                tls_key: Option<std::path::PathBuf>, "FILE", "", "The private key (PEM) for `tls_cert`";
                tls_ca: Option<std::path::PathBuf>, "FILE", "", "CA certificates (PEM) for verifying nodes";
                $($last)*
            }
            $($renamed)*
        }

        impl $crate::settings::worker::WorkerTable for $table {
            const EXAMPLE_KEY: &'static str = $example_key;

            fn connect(&self) -> anyhow::Result<hansard_record::Record> {
                let config = hansard_record::RecordConfig {
                    nodes: self.nodes.clone(),
                    site: self.site.clone(),
                    tls: $crate::settings::mutual_tls(&self.tls_cert, &self.tls_key, &self.tls_ca)?,
                    retry_timeout: std::time::Duration::from_secs(self.patience_seconds),
                };
                $crate::settings::worker::connect(config, &self.reach)
            }

            fn telemetry(&self) -> hansard_runtime::telemetry::TelemetryConfig {
                hansard_runtime::telemetry::TelemetryConfig { log: Some(self.log.clone()), ..Default::default() }
            }
        }
    };
}
pub(super) use worker_settings;

/// Defines the [`WorkerTable`] of a worker that serves metrics: its own settings, which must include `name`, followed by
/// the common settings. `log_target` is the example in the help of `log`.
macro_rules! monitored_worker_settings {
    (
        $(#[$doc:meta])*
        $visible:vis $table:ident { $($own:tt)* }
        log_target = $log_target:literal;
        $($rest:tt)*
    ) => {
        $crate::settings::worker::worker_settings! {
            $(#[$doc])*
            $visible $table { $($own)* } {
                metrics_listen: Option<String>, "HOST:PORT", "", "The plaintext listen address for metrics and health probes [default: disabled]";
                patience_seconds: u64, "SECONDS", "60", "How long the nodes can be unreachable before the worker reports an error";
                log: String, "FILTER", "warn", concat!("The log filter, such as info or info,", $log_target, "=debug");
            }
            $($rest)*
        }

        impl $table {
            pub(crate) fn monitoring(&self) -> $crate::settings::worker::Monitoring<'_> {
                let (name, site, listen) = (&self.name, &self.site, self.metrics_listen.as_deref());
                $crate::settings::worker::Monitoring { name, site, listen }
            }
        }
    };
}
pub(super) use monitored_worker_settings;

worker_settings! {
    /// The connection and logging settings of a worker.
    pub(crate) WorkerSettings {} {
        patience_seconds: u64, "SECONDS", "60", "How long the nodes can be unreachable before the command fails";
        log: String, "FILTER", "warn", "The log filter, such as info or info,hansard_record=debug";
    }
    example_key = "tls_cert";
}

impl<T: WorkerTable> WorkerArgs<T> {
    pub(crate) fn load(&self) -> Result<T> {
        settings::load(self.config.as_deref(), &self.flags)
    }

    pub(crate) fn connect(&self) -> Result<(Record, TelemetryConfig)> {
        let settings = self.load()?;
        Ok((settings.connect()?, settings.telemetry()))
    }
}

pub(super) fn connect(config: RecordConfig, reach: &[String]) -> Result<Record> {
    if let Some(tls) = &config.tls {
        tls.check(Role::Worker).context("bad configuration")?;
    }
    Ok(Record::new(config, settings::transport(reach)?)?)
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
