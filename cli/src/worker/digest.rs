//! `hansard worker digest`: e-mails to people who are away. `hansard node` hosts the same.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result};
use clap::Args;
use hansard_digest::{Counters, Digest, DigestConfig};
use hansard_record::{Record, RecordConfig};
use hansard_router::Hidden;
use hansard_runtime::drain::drain;
use hansard_runtime::net::{Role, TcpTransport};
use hansard_runtime::telemetry::{self, TelemetryConfig};
use hansard_runtime::{Health, Metrics, SystemClock, config, serve_health, stop_signal};

use crate::exit::Exit;
use crate::settings;
use crate::settings::table::{Flags, Table, settings};

/// `hansard worker digest`
#[derive(Debug, Args)]
pub(crate) struct DigestArgs {
    /// A TOML file with settings, whose keys are the flags' names with underscores: nodes, smtp_url.
    #[arg(long, env = "HANSARD_CONFIG", value_name = "FILE")]
    config: Option<PathBuf>,
    #[command(flatten)]
    flags: Flags<DigestSettings>,
}

settings! {
    /// What the writer of digests can be told.
    pub(crate) DigestSettings {
        smtp_url: String, "URL", "", "The company's mail server: smtps://mail.example.com, or smtp://mail.example.com, where STARTTLS encrypts";
        smtp_user: String, "NAME", "", "As whom the mail server is used, if it asks for that";
        smtp_password: Hidden, "PASSWORD", "", "That account's password";
        smtp_ca: Option<PathBuf>, "FILE", "", "The authorities that the mail server's certificate must come from, PEM [default: the machine's]";
        smtp_plaintext: bool, "BOOL", "false", "Speak smtp:// in plaintext, as with a relay on this machine";
        mail_from: String, "ADDRESS", "", "Who the e-mails are from, such as \"Hansard <chat@example.com>\"";
        public_url: String, "URL", "", "Where people find a router with their browser, such as https://chat.example.com";
        away_minutes: u64, "MINUTES", "1440", "For how long somebody must have read and said nothing, and something must have waited, if they have set nothing themselves";
        look_seconds: u64, "SECONDS", "300", "How often it is looked who is away";
        name: String, "NAME", "digest", "The name under which the cluster keeps how far it is; those that run at the same time need different ones";
        nodes: Vec<String>, "HOST:PORT,...", "127.0.0.1:7400", "Some of the cluster's nodes, where they listen for nodes and routers, separated by commas";
        site: String, "SITE", "default", "The site where it stands; replicas there are read first";
        tls_cert: Option<PathBuf>, "FILE", "", "The worker's certificate, a PEM chain with the DNS name worker.hansard.internal";
        tls_key: Option<PathBuf>, "FILE", "", "The certificate's private key, PEM";
        tls_ca: Option<PathBuf>, "FILE", "", "The authorities that the nodes' certificates come from, PEM";
        metrics_listen: Option<String>, "HOST:PORT", "", "Where to listen for probes and scrapes, in plaintext [default: nowhere]";
        patience_seconds: u64, "SECONDS", "60", "How long nodes may be out of reach before it says so";
        log: String, "FILTER", "warn", "What to log, such as info or info,hansard_digest=debug";
    }
}

impl DigestSettings {
    fn digest(&self, name: String) -> DigestConfig {
        DigestConfig {
            name,
            server: self.smtp_url.clone(),
            plaintext: self.smtp_plaintext,
            ca: self.smtp_ca.clone(),
            user: self.smtp_user.clone(),
            password: self.smtp_password.0.clone(),
            from: self.mail_from.clone(),
            link: self.public_url.clone(),
            away: Duration::from_secs(60 * self.away_minutes),
            every: Duration::from_secs(self.look_seconds.max(1)),
        }
    }
}

/// Writes to people until it is told to stop.
pub(crate) async fn run(args: DigestArgs) -> Result<Exit> {
    let settings = settings::load(args.config.as_deref(), &args.flags)?;
    let tls = settings::mutual_tls(&settings.tls_cert, &settings.tls_key, &settings.tls_ca)?;
    if let Some(tls) = &tls {
        tls.check(Role::Worker).context("bad configuration")?;
    }
    let (nodes, site, patience) = (settings.nodes.clone(), settings.site.clone(), settings.patience_seconds);
    let record = RecordConfig { nodes, site, tls, patience: Duration::from_secs(patience) };
    let record = Record::new(record, Arc::new(TcpTransport))?;
    let telemetry = TelemetryConfig { log: Some(settings.log.clone()), otlp_endpoint: None };
    let _telemetry = telemetry::init(&telemetry, "hansard-worker", &settings.name)?;
    let (metrics, health) = (Metrics::new(), Health::new());
    metrics.introduce("worker", &settings.name, &settings.site);
    let counters = Counters::default();
    counters.register(&metrics);
    let digest = Digest::new(settings.digest(settings.name.clone()), record, Arc::new(SystemClock), counters);
    let digest = digest.context("bad configuration")?;
    let (_serving, ended) = drain();
    let _probes = match &settings.metrics_listen {
        Some(address) => {
            health.set_started();
            health.set_ready(Ok(()));
            Some(serve_health(&TcpTransport, address, health, metrics, ended).await?)
        }
        None => None,
    };
    tokio::select! {
        ended = digest.run() => match ended? {},
        signal = stop_signal() => signal.map(|_| Exit::Ok).map_err(Into::into),
    }
}

/// What writes beside a node, by a file with the settings of `hansard worker digest`; how to reach the cluster the node itself knows.
pub(crate) fn beside(file: &Path, name: &str, record: Record, counters: Counters) -> Result<Digest> {
    // The environment and the flags are the node's.
    let (keys, nothing) = (DigestSettings::keys(), BTreeMap::<String, String>::new());
    let settings: DigestSettings =
        config::load(&keys, Some(file), std::iter::empty(), &[], &nothing).context("bad configuration")?;
    let name = format!("{}@{name}", settings.name);
    Digest::new(settings.digest(name), record, Arc::new(SystemClock), counters)
        .with_context(|| format!("bad configuration: {}", file.display()))
}

/// Has it write until the node ends. What goes wrong is told, and tried again: the node goes on.
pub(crate) async fn host(digest: Digest) {
    loop {
        match digest.run().await {
            Ok(never) => match never {},
            Err(error) => tracing::error!(%error, "nobody is written to; it begins again"),
        }
        tokio::time::sleep(AGAIN).await;
    }
}

/// Between two tries beside a node.
const AGAIN: Duration = Duration::from_secs(10);
