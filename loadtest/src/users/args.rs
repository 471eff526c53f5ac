//! The command-line arguments of `load users`, `load scenario` and `load worker`.

use std::{
    net::{IpAddr, SocketAddr},
    path::PathBuf,
};

use clap::{ArgGroup, Args, value_parser};

use super::{link::Secret, scenario::Span};
use crate::{args::Output, results::parse_percent};

/// The environment variable for the secret that the controller and the workers share.
pub(super) const SECRET_VARIABLE: &str = "HANSARD_LOAD_SECRET";

const LIMIT: &str = "Finding the limit";
const DEV: &str = "Temporary cluster";
const RUNNING: &str = "Existing load-test cluster";
const WORKERS: &str = "Workers";

/// `hansard load users`
#[derive(Debug, Args)]
#[command(group(ArgGroup::new("cluster").required(true).args(["dev", "ready_file", "router"])))]
pub struct UsersArgs {
    /// Built-in scenario (see `hansard load scenario`) or TOML file. Default: office-day, or million-users if --count
    /// is above 50,000.
    #[arg(long, value_name = "NAME|FILE")]
    pub(super) scenario: Option<String>,
    /// Number of users on trunks (connections that carry many sessions). Overrides the scenario.
    #[arg(long, value_name = "N")]
    pub(super) count: Option<u32>,
    /// Number of additional users, each with a separate WebSocket. Default: a tenth of --count.
    #[arg(long, value_name = "N")]
    pub(super) sockets: Option<u32>,
    /// Duration of the scenario after all users have joined their rooms, such as 90s or 10m.
    #[arg(long, value_name = "SPAN")]
    pub(super) duration: Option<Span>,
    /// Random seed. The same seed produces the same users, actions and schedule.
    #[arg(long, default_value_t = 1)]
    pub(super) seed: u64,
    /// Output format.
    #[arg(long, value_enum, default_value_t)]
    pub(super) output: Output,
    /// Write an HTML report with charts to this file.
    #[arg(long, value_name = "FILE")]
    pub(super) report: Option<PathBuf>,
    /// Serve Prometheus metrics on /metrics at this address during the run.
    #[arg(long, value_name = "ADDR")]
    pub(super) prometheus: Option<SocketAddr>,
    /// Do not show progress.
    #[arg(long)]
    pub(super) quiet: bool,

    /// Repeat the scenario with more users until it fails. Report the largest size that held, and what was saturated.
    #[arg(long, help_heading = LIMIT)]
    pub(super) find_limit: bool,
    /// Largest number of users to try, on trunks and WebSockets together. Default: 100 times the first size.
    #[arg(long, value_name = "N", requires = "find_limit", help_heading = LIMIT)]
    pub(super) max_users: Option<u32>,
    /// Stop when a size failed that is at most this much above a size that held.
    #[arg(long, default_value = "10%", value_parser = parse_percent, value_name = "PERCENT")]
    #[arg(requires = "find_limit", help_heading = LIMIT)]
    pub(super) precision: f64,

    /// Start a temporary local cluster for this test, and stop it afterwards.
    #[arg(long, help_heading = DEV)]
    pub(super) dev: bool,
    /// Number of nodes.
    #[arg(long, default_value_t = 3, value_parser = value_parser!(u16).range(1..=9), value_name = "N")]
    #[arg(help_heading = DEV)]
    pub(super) nodes: u16,
    /// Number of routers. Default: enough to hold all sockets within the open file limit, and at least 2.
    #[arg(long, value_parser = value_parser!(u16).range(1..=64), value_name = "N", help_heading = DEV)]
    #[arg(conflicts_with_all = ["ready_file", "router"])]
    pub(super) routers: Option<u16>,
    /// Number of shards.
    #[arg(long, default_value_t = 12, value_parser = value_parser!(u16).range(1..=256), value_name = "N")]
    #[arg(help_heading = DEV)]
    pub(super) shards: u16,
    /// Parent of the temporary data directory. Must be on a disk, not in memory.
    #[arg(long, default_value = "./data/load", value_name = "DIR", help_heading = DEV)]
    pub(super) data: PathBuf,
    /// Keep the data directory after the test.
    #[arg(long, help_heading = DEV)]
    pub(super) keep: bool,

    /// Ready file of a running `hansard dev --for-load-tests`. Supplies all addresses and credentials.
    #[arg(long, value_name = "FILE", help_heading = RUNNING)]
    pub(super) ready_file: Option<PathBuf>,
    /// Comma-separated gRPC addresses of the routers.
    #[arg(long, value_delimiter = ',', value_name = "URL", help_heading = RUNNING)]
    #[arg(requires_all = ["issuer_key", "trunk_token"])]
    pub(super) router: Vec<String>,
    /// WebSocket addresses of the routers, in the same order as --router.
    #[arg(long, value_delimiter = ',', value_name = "URL", help_heading = RUNNING)]
    pub(super) websocket: Vec<String>,
    /// Private key for signing the simulated users' tokens, as used by `hansard token issue`.
    #[arg(long, value_name = "FILE", help_heading = RUNNING)]
    pub(super) issuer_key: Option<PathBuf>,
    /// Token issuer that the routers expect.
    #[arg(long, default_value = "https://dev.hansard.internal", value_name = "URL", help_heading = RUNNING)]
    pub(super) issuer: String,
    /// Token audience that the routers expect.
    #[arg(long, default_value = "hansard", value_name = "NAME", help_heading = RUNNING)]
    pub(super) audience: String,
    /// Operator token with the scope `trunk`.
    #[arg(long, env = "HANSARD_TRUNK_TOKEN", hide_env_values = true, value_name = "TOKEN", help_heading = RUNNING)]
    pub(super) trunk_token: Option<String>,
    /// PEM file with the CA certificates to trust for https:// and wss://.
    #[arg(long, env = "HANSARD_CA", value_name = "FILE", help_heading = RUNNING)]
    pub(super) ca: Option<PathBuf>,
    /// Comma-separated /metrics URLs of the routers, for reporting CPU and memory usage.
    #[arg(long, value_delimiter = ',', value_name = "URL", help_heading = RUNNING)]
    pub(super) router_metrics: Vec<String>,
    /// Comma-separated /metrics URLs of the nodes, for reporting CPU and memory usage.
    #[arg(long, value_delimiter = ',', value_name = "URL", help_heading = RUNNING)]
    pub(super) node_metrics: Vec<String>,

    /// Number of local worker processes. Default: enough for all users, or 0 with --remote-workers.
    #[arg(long, value_parser = value_parser!(u32).range(0..=256), value_name = "N", help_heading = WORKERS)]
    pub(super) workers: Option<u32>,
    /// Number of `hansard load worker` processes to wait for. Users are divided equally among all workers.
    #[arg(long, value_parser = value_parser!(u32).range(1..=1_024), value_name = "N", help_heading = WORKERS)]
    #[arg(requires_all = ["listen", "secret"])]
    pub(super) remote_workers: Option<u32>,
    /// Address to listen on for remote workers, such as 10.0.0.5:7450.
    #[arg(long, value_name = "ADDR", requires = "remote_workers", help_heading = WORKERS)]
    pub(super) listen: Option<SocketAddr>,
    /// Secret shared with the remote workers: at least 16 random characters.
    #[arg(long, env = SECRET_VARIABLE, hide_env_values = true, help_heading = WORKERS)]
    pub(super) secret: Option<Secret>,
}

/// `hansard load scenario`
#[derive(Debug, Args)]
pub struct ScenarioArgs {
    /// Scenario to print: office-day, peak-hour, monday-morning, all-hands, reconnect-storm, partners, conversations or
    /// million-users.
    pub(super) name: Option<String>,
}

/// `hansard load worker`
#[derive(Debug, Args)]
pub struct WorkerArgs {
    /// Address that `hansard load users` listens on. The worker tries to connect for up to five minutes.
    #[arg(long, value_name = "HOST:PORT")]
    pub(super) controller: String,
    /// Secret shared with the controller.
    #[arg(long, env = SECRET_VARIABLE, hide_env_values = true)]
    pub(super) secret: Secret,
    /// Comma-separated local source addresses for sockets. Each address provides about 28,000 ports.
    #[arg(long, value_delimiter = ',', value_name = "IP")]
    pub(super) source: Vec<IpAddr>,
}
