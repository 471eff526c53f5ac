//! The command-line arguments of `load users`, `load scenario` and `load worker`.

use std::{
    net::{IpAddr, SocketAddr},
    path::PathBuf,
};

use clap::{ArgGroup, Args, value_parser};

use super::{link::Secret, scenario::Span};
use crate::args::Output;

/// The variable that has the secret of controller and workers.
pub(super) const SECRET_VARIABLE: &str = "HANSARD_LOAD_SECRET";

const DEV: &str = "A cluster of its own";
const RUNNING: &str = "A running cluster, founded for load tests";
const WORKERS: &str = "Workers";

/// `hansard load users`
#[derive(Debug, Args)]
#[command(group(ArgGroup::new("cluster").required(true).args(["dev", "ready_file", "router"])))]
pub struct UsersArgs {
    /// A ready scenario (see `hansard load scenario`) or a TOML file. Not given: office-day, and million-users for a
    /// --count above 50,000.
    #[arg(long, value_name = "NAME|FILE")]
    pub(super) scenario: Option<String>,
    /// How many people share trunks, instead of the scenario's number.
    #[arg(long, value_name = "N")]
    pub(super) count: Option<u32>,
    /// How many more have a WebSocket of their own. Not given: a tenth of --count.
    #[arg(long, value_name = "N")]
    pub(super) sockets: Option<u32>,
    /// How long the scenario plays once everybody has joined their rooms, such as 90s or 10m.
    #[arg(long, value_name = "SPAN")]
    pub(super) duration: Option<Span>,
    /// The same seed gives the same people, who want the same things at the same times.
    #[arg(long, default_value_t = 1)]
    pub(super) seed: u64,
    /// How to print the results.
    #[arg(long, value_enum, default_value_t)]
    pub(super) output: Output,
    /// Write a report with plots, as one page of HTML.
    #[arg(long, value_name = "FILE")]
    pub(super) report: Option<PathBuf>,
    /// Serve the figures on /metrics at this address while the run lasts.
    #[arg(long, value_name = "ADDR")]
    pub(super) prometheus: Option<SocketAddr>,
    /// Show nothing while the run lasts.
    #[arg(long)]
    pub(super) quiet: bool,

    /// Start a cluster of processes for this test and stop it afterwards.
    #[arg(long, help_heading = DEV)]
    pub(super) dev: bool,
    /// How many nodes.
    #[arg(long, default_value_t = 3, value_parser = value_parser!(u16).range(1..=9), value_name = "N")]
    #[arg(help_heading = DEV)]
    pub(super) nodes: u16,
    /// How many routers. Not given: as many as the sockets need by the limit of open files, and at least 2.
    #[arg(long, value_parser = value_parser!(u16).range(1..=64), value_name = "N", help_heading = DEV)]
    #[arg(conflicts_with_all = ["ready_file", "router"])]
    pub(super) routers: Option<u16>,
    /// How many shards.
    #[arg(long, default_value_t = 12, value_parser = value_parser!(u16).range(1..=256), value_name = "N")]
    #[arg(help_heading = DEV)]
    pub(super) shards: u16,
    /// The directory under which a fresh data directory is made; on a real disk.
    #[arg(long, default_value = "./data/load", value_name = "DIR", help_heading = DEV)]
    pub(super) data: PathBuf,
    /// Keep the data directory.
    #[arg(long, help_heading = DEV)]
    pub(super) keep: bool,

    /// The ready file of a running `hansard dev --for-load-tests`, which has all else.
    #[arg(long, value_name = "FILE", help_heading = RUNNING)]
    pub(super) ready_file: Option<PathBuf>,
    /// Its routers' gRPC listeners, separated by commas.
    #[arg(long, value_delimiter = ',', value_name = "URL", help_heading = RUNNING)]
    #[arg(requires_all = ["issuer_key", "trunk_token"])]
    pub(super) router: Vec<String>,
    /// The same routers' WebSocket listeners, in the same order.
    #[arg(long, value_delimiter = ',', value_name = "URL", help_heading = RUNNING)]
    pub(super) websocket: Vec<String>,
    /// The private key with which the people's tokens are signed, as of `hansard token issue`.
    #[arg(long, value_name = "FILE", help_heading = RUNNING)]
    pub(super) issuer_key: Option<PathBuf>,
    /// The issuer that its routers expect in tokens.
    #[arg(long, default_value = "https://dev.hansard.internal", value_name = "URL", help_heading = RUNNING)]
    pub(super) issuer: String,
    /// The audience that they expect.
    #[arg(long, default_value = "hansard", value_name = "NAME", help_heading = RUNNING)]
    pub(super) audience: String,
    /// A token with the scope `trunk`.
    #[arg(long, env = "HANSARD_TRUNK_TOKEN", hide_env_values = true, value_name = "TOKEN", help_heading = RUNNING)]
    pub(super) trunk_token: Option<String>,
    /// A PEM file of the authorities to trust for https:// and wss://.
    #[arg(long, env = "HANSARD_CA", value_name = "FILE", help_heading = RUNNING)]
    pub(super) ca: Option<PathBuf>,
    /// Its routers' /metrics, to show their CPU and memory.
    #[arg(long, value_delimiter = ',', value_name = "URL", help_heading = RUNNING)]
    pub(super) router_metrics: Vec<String>,
    /// Its nodes' /metrics.
    #[arg(long, value_delimiter = ',', value_name = "URL", help_heading = RUNNING)]
    pub(super) node_metrics: Vec<String>,

    /// Worker processes on this machine. Not given: as many as the people need, and none beside --remote-workers.
    #[arg(long, value_parser = value_parser!(u32).range(0..=256), value_name = "N", help_heading = WORKERS)]
    pub(super) workers: Option<u32>,
    /// Wait for so many `hansard load worker`. Each worker gets an equal share of the people.
    #[arg(long, value_parser = value_parser!(u32).range(1..=1_024), value_name = "N", help_heading = WORKERS)]
    #[arg(requires_all = ["listen", "secret"])]
    pub(super) remote_workers: Option<u32>,
    /// Where they connect to, such as 10.0.0.5:7450.
    #[arg(long, value_name = "ADDR", requires = "remote_workers", help_heading = WORKERS)]
    pub(super) listen: Option<SocketAddr>,
    /// What they must know: 16 random characters or more.
    #[arg(long, env = SECRET_VARIABLE, hide_env_values = true, help_heading = WORKERS)]
    pub(super) secret: Option<Secret>,
}

/// `hansard load scenario`
#[derive(Debug, Args)]
pub struct ScenarioArgs {
    /// office-day, monday-morning, all-hands, reconnect-storm, partners or million-users.
    pub(super) name: Option<String>,
}

/// `hansard load worker`
#[derive(Debug, Args)]
pub struct WorkerArgs {
    /// Where `hansard load users` listens. It may begin to do so up to five minutes later.
    #[arg(long, value_name = "HOST:PORT")]
    pub(super) controller: String,
    /// The controller's secret.
    #[arg(long, env = SECRET_VARIABLE, hide_env_values = true)]
    pub(super) secret: Secret,
    /// Addresses of this machine for its sockets to come from: each has some 28,000 ports.
    #[arg(long, value_delimiter = ',', value_name = "IP")]
    pub(super) source: Vec<IpAddr>,
}
