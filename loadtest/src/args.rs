//! The command-line arguments of the load tests.

use std::path::PathBuf;

use clap::{Args, Subcommand, ValueEnum, value_parser};

/// How the report is printed.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
pub enum Output {
    /// Human-readable tables.
    #[default]
    Table,
    /// One JSON object.
    Json,
}

/// The load tests.
#[derive(Debug, Subcommand)]
pub enum LoadCommand {
    /// Measure write throughput and latency, then verify every acked message.
    Append(AppendArgs),
    /// Measure delivery latency in one room with many followers.
    Fanout(FanoutArgs),
    /// Measure the CPU and memory cost of idle sessions.
    Connect(ConnectArgs),
    /// Kill nodes one at a time under load, and measure how long rooms are unavailable. Requires --dev.
    #[command(mut_args(hide_existing_cluster_option))]
    Failover(FailoverArgs),
    /// Add nodes and shards under load, and verify every acked message. Requires --dev.
    #[command(mut_args(hide_existing_cluster_option))]
    Grow(GrowArgs),
    /// Measure history reads in both directions, and verify every page.
    History(HistoryArgs),
    /// Wipe a node under load, and measure catch-up time and its effect on latency. Requires --dev.
    #[command(mut_args(hide_existing_cluster_option))]
    Recovery(RecoveryArgs),
    /// Measure search latency and index size.
    Search(SearchArgs),
    /// Store messages of prose, to measure storage. Each run adds to the same rooms. Requires a load-test cluster.
    Fill(FillArgs),
    /// Simulate up to millions of users from a scenario, and verify every delivery.
    Users(Box<crate::users::UsersArgs>),
    /// List the built-in scenarios for `load users`, or print one to use as a template.
    Scenario(crate::users::ScenarioArgs),
    /// Run a load generator for a `load users --listen` controller on another machine.
    Worker(crate::users::WorkerArgs),
    /// Generate an HTML report from the JSON results of `load users`.
    Report(crate::results::ReportArgs),
    /// Compare the JSON results of two `load users` runs, and fail if the second is worse.
    Compare(crate::results::CompareArgs),
}

/// Hides the options that select an existing cluster, for tests that require `--dev`.
fn hide_existing_cluster_option(arg: clap::Arg) -> clap::Arg {
    if matches!(arg.get_id().as_str(), "ready_file" | "router" | "token" | "ca") { arg.hide(true) } else { arg }
}

/// The options that all load tests share.
#[derive(Clone, Debug, Args)]
pub struct Common {
    /// Start a temporary local cluster for this test, and stop it afterwards.
    #[arg(long)]
    pub dev: bool,
    /// With --dev: number of nodes.
    #[arg(long, default_value_t = 3, value_parser = value_parser!(u16).range(1..=64))]
    pub nodes: u16,
    /// With --dev: number of routers.
    #[arg(long, default_value_t = 1, value_parser = value_parser!(u16).range(1..=8))]
    pub routers: u16,
    /// With --dev: number of shards.
    #[arg(long, default_value_t = 12, value_parser = value_parser!(u16).range(1..=256))]
    pub shards: u16,
    /// With --dev: parent of the temporary data directory. Must be on a disk, not in memory.
    #[arg(long, default_value = "./data/load", value_name = "DIR")]
    pub data: PathBuf,
    /// With --dev: keep the data directory after the test.
    #[arg(long)]
    pub keep: bool,
    /// With --dev: do not run the file, push and webhook workers. The first node hosts them, and they read every
    /// message.
    #[arg(long)]
    pub no_workers: bool,
    /// With --dev: number of additional nodes that the test starts later.
    #[arg(skip)]
    pub spare_nodes: u16,
    /// Without --dev: ready file of a running `hansard dev`. The test also measures that cluster's processes.
    #[arg(long, value_name = "FILE")]
    pub ready_file: Option<PathBuf>,
    /// Without --dev: comma-separated router addresses. Test messages stay in that cluster's audit log.
    #[arg(long, env = "HANSARD_ROUTER", value_delimiter = ',', value_name = "URL")]
    pub router: Vec<String>,
    /// Without --dev: access token of the user who sends the messages.
    #[arg(long, env = "HANSARD_TOKEN", hide_env_values = true)]
    pub token: Option<String>,
    /// Without --dev: PEM file with the CA certificates to trust for https:// routers.
    #[arg(long, env = "HANSARD_CA", value_name = "FILE")]
    pub ca: Option<PathBuf>,
    /// With --dev: enable the search index, which costs some CPU time per message.
    #[arg(skip)]
    pub search: bool,
    /// With --dev: start a load-test cluster, in which the test can create users.
    #[arg(skip)]
    pub for_load_tests: bool,
    /// Measurement time, in seconds.
    #[arg(long, default_value_t = 10, value_parser = value_parser!(u64).range(1..=3_600))]
    pub seconds: u64,
    /// Warm-up time before the measurement, in seconds.
    #[arg(long, default_value_t = 3, value_parser = value_parser!(u64).range(0..=600))]
    pub warmup: u64,
    /// Random seed for the message payloads.
    #[arg(long, default_value_t = 1)]
    pub seed: u64,
    /// Output format.
    #[arg(long, value_enum, default_value_t)]
    pub output: Output,
    /// Exit with status 99 if the p99 latency exceeds this many milliseconds.
    #[arg(long, value_name = "MS")]
    pub max_p99_ms: Option<f64>,
    /// Exit with status 99 if server CPU time per message, delivery or connection exceeds this many microseconds.
    #[arg(long, value_name = "US")]
    pub max_server_cpu_us: Option<f64>,
    /// Exit with status 99 if the rate of messages, deliveries or connections per second is below this value.
    #[arg(long, value_name = "N")]
    pub min_rate: Option<f64>,
}

/// `hansard load append`
#[derive(Debug, Args)]
pub struct AppendArgs {
    /// The target cluster and the duration.
    #[command(flatten)]
    pub common: Common,
    /// Number of rooms.
    #[arg(long, default_value_t = 64, value_parser = value_parser!(u32).range(1..=100_000))]
    pub rooms: u32,
    /// Number of sending sessions.
    #[arg(long, default_value_t = 64, value_parser = value_parser!(u32).range(1..=10_000))]
    pub publishers: u32,
    /// Number of messages in flight per publisher.
    #[arg(long, default_value_t = 32, value_parser = value_parser!(u32).range(1..=256))]
    pub inflight: u32,
    /// Message size, in bytes.
    #[arg(long, default_value_t = 200, value_parser = value_parser!(u32).range(32..=16_384))]
    pub bytes: u32,
    /// Total messages per second (open loop). By default, publishers send as fast as acks arrive (closed loop).
    #[arg(long, value_parser = value_parser!(u32).range(1..=10_000_000))]
    pub rate: Option<u32>,
    /// Percentage of ten additional users per room who mark messages as read. Supports at most 4,096 rooms.
    #[arg(long, default_value_t = 0, value_parser = value_parser!(u32).range(0..=100), value_name = "PERCENT")]
    pub readers: u32,
    /// Number of idle rooms to create before the test.
    #[arg(long, default_value_t = 0, value_parser = value_parser!(u32).range(0..=10_000_000), value_name = "N")]
    pub preload_rooms: u32,
    /// Number of messages to store before the test, spread over the preloaded rooms or else over 64 extra rooms.
    #[arg(long, default_value_t = 0, value_parser = value_parser!(u64).range(0..=1_000_000_000), value_name = "N")]
    pub preload_messages: u64,
    /// After the load, measure the idle cluster for this many seconds. The report then adds the work per message without
    /// the idle work, and compares the busiest node with the mean. Requires --dev or --ready-file.
    #[arg(long, value_parser = value_parser!(u64).range(1..=3_600), value_name = "SECONDS")]
    pub idle: Option<u64>,
}

/// `hansard load fanout`
#[derive(Debug, Args)]
pub struct FanoutArgs {
    /// The target cluster and the duration.
    #[command(flatten)]
    pub common: Common,
    /// Number of sessions that follow the room.
    #[arg(long, default_value_t = 1_000, value_parser = value_parser!(u32).range(1..=100_000))]
    pub followers: u32,
    /// Messages per second.
    #[arg(long, default_value_t = 10, value_parser = value_parser!(u32).range(1..=100_000))]
    pub rate: u32,
    /// Message size, in bytes.
    #[arg(long, default_value_t = 200, value_parser = value_parser!(u32).range(32..=16_384))]
    pub bytes: u32,
    /// Connect the followers over WebSocket instead of gRPC. With --router, specify the router's ws:// or wss:// URL.
    #[arg(long, value_name = "URL")]
    pub websocket: Option<Option<String>>,
}

/// `hansard load connect`
#[derive(Debug, Args)]
pub struct ConnectArgs {
    /// The target cluster, and how long the sessions stay idle.
    #[command(flatten)]
    pub common: Common,
    /// Number of sessions.
    #[arg(long, default_value_t = 1_000, value_parser = value_parser!(u32).range(1..=200_000))]
    pub sessions: u32,
    /// Number of concurrent connection attempts.
    #[arg(long, default_value_t = 64, value_parser = value_parser!(u32).range(1..=4_096))]
    pub at_once: u32,
}

/// `hansard load failover`
#[derive(Debug, Args)]
pub struct FailoverArgs {
    /// The target cluster, which must be --dev.
    #[command(flatten)]
    pub common: Common,
    /// Number of rooms, each with one sender.
    #[arg(long, default_value_t = 48, value_parser = value_parser!(u32).range(1..=1_000))]
    pub rooms: u32,
    /// Total number of node kills. The test rotates through the nodes.
    #[arg(long, default_value_t = 12, value_parser = value_parser!(u32).range(1..=1_000))]
    pub kills: u32,
    /// Stop nodes gracefully with SIGTERM, as in an upgrade, instead of killing them.
    #[arg(long)]
    pub drain: bool,
    /// Pause between an ack and the sender's next message, in milliseconds.
    #[arg(long, default_value_t = 50, value_parser = value_parser!(u64).range(0..=10_000), value_name = "MS")]
    pub pause_ms: u64,
}

/// `hansard load grow`
#[derive(Debug, Args)]
pub struct GrowArgs {
    /// The initial cluster, which must be --dev, and how long the load runs before and after the growth.
    #[command(flatten)]
    pub common: Common,
    /// Number of nodes after the growth.
    #[arg(long, default_value_t = 12, value_parser = value_parser!(u16).range(1..=64), value_name = "N")]
    pub to_nodes: u16,
    /// Number of shards after the growth.
    #[arg(long, default_value_t = 48, value_parser = value_parser!(u16).range(2..=256), value_name = "N")]
    pub to_shards: u16,
    /// Number of rooms before the test. The test then creates four rooms per second, until there are 1,000.
    #[arg(long, default_value_t = 48, value_parser = value_parser!(u32).range(1..=200))]
    pub rooms: u32,
    /// Total messages per second. Half of them go to the new rooms.
    #[arg(long, default_value_t = 100, value_parser = value_parser!(u32).range(1..=10_000))]
    pub rate: u32,
    /// Fail if shards are still forming or moving this many seconds after they were added.
    #[arg(long, default_value_t = 150, value_parser = value_parser!(u64).range(5..=3_600), value_name = "SECONDS")]
    pub timeout: u64,
}

/// `hansard load history`
#[derive(Debug, Args)]
pub struct HistoryArgs {
    /// The target cluster and the duration.
    #[command(flatten)]
    pub common: Common,
    /// Number of rooms.
    #[arg(long, default_value_t = 64, value_parser = value_parser!(u32).range(1..=100_000))]
    pub rooms: u32,
    /// Number of messages to store in each room before the test.
    #[arg(long, default_value_t = 5_000, value_parser = value_parser!(u32).range(1..=10_000_000))]
    pub messages: u32,
    /// Message size, in bytes.
    #[arg(long, default_value_t = 200, value_parser = value_parser!(u32).range(32..=16_384))]
    pub bytes: u32,
    /// Number of reading sessions. Each reads one page at a time.
    #[arg(long, default_value_t = 32, value_parser = value_parser!(u32).range(1..=10_000))]
    pub readers: u32,
    /// Number of entries per page.
    #[arg(long, default_value_t = 100, value_parser = value_parser!(u32).range(1..=1_000))]
    pub page: u32,
}

/// `hansard load recovery`
#[derive(Debug, Args)]
pub struct RecoveryArgs {
    /// The target cluster, which must be --dev, and how long acks are measured before and after the catch-up.
    #[command(flatten)]
    pub common: Common,
    /// Number of rooms, each with one sender.
    #[arg(long, default_value_t = 64, value_parser = value_parser!(u32).range(1..=10_000))]
    pub rooms: u32,
    /// Total number of messages to store before the test.
    #[arg(long, default_value_t = 500_000, value_parser = value_parser!(u32).range(1..=1_000_000_000))]
    pub messages: u32,
    /// Message size, in bytes.
    #[arg(long, default_value_t = 200, value_parser = value_parser!(u32).range(32..=16_384))]
    pub bytes: u32,
    /// Total messages per second before, during and after the catch-up.
    #[arg(long, default_value_t = 2_000, value_parser = value_parser!(u32).range(1..=1_000_000))]
    pub rate: u32,
}

/// `hansard load fill`
#[derive(Debug, Args)]
#[command(mut_args(hide_measurement_option))]
pub struct FillArgs {
    /// The target cluster.
    #[command(flatten)]
    pub common: Common,
    /// Number of rooms, which receive the messages in turn.
    #[arg(long, default_value_t = 2_000, value_parser = value_parser!(u32).range(1..=100_000))]
    pub rooms: u32,
    /// Total number of messages.
    #[arg(long, default_value_t = 100_000, value_parser = value_parser!(u32).range(1..=1_000_000_000))]
    pub messages: u32,
    /// Message size, in bytes.
    #[arg(long, default_value_t = 200, value_parser = value_parser!(u32).range(32..=16_384))]
    pub bytes: u32,
}

/// Hides the options that `load fill` ignores, because it has no measurement period or thresholds.
fn hide_measurement_option(arg: clap::Arg) -> clap::Arg {
    let is_ignored =
        matches!(arg.get_id().as_str(), "seconds" | "warmup" | "max_p99_ms" | "max_server_cpu_us" | "min_rate");
    if is_ignored { arg.hide(true) } else { arg }
}

/// `hansard load search`
#[derive(Debug, Args)]
pub struct SearchArgs {
    /// The target cluster and the duration.
    #[command(flatten)]
    pub common: Common,
    /// Number of messages to store before the test.
    #[arg(long, default_value_t = 1_000_000, value_parser = value_parser!(u32).range(1_000..=1_000_000_000))]
    pub messages: u32,
    /// Number of rooms to search. One user creates them all, and may create at most 1,000 per day.
    #[arg(long, default_value_t = 900, value_parser = value_parser!(u32).range(1..=1_000))]
    pub rooms: u32,
    /// Number of searching sessions. Each runs one search at a time.
    #[arg(long, default_value_t = 2, value_parser = value_parser!(u32).range(1..=1_000))]
    pub searchers: u32,
}

#[cfg(test)]
mod tests {
    use clap::Parser;

    use super::*;

    #[derive(Parser)]
    struct Cli {
        #[command(subcommand)]
        command: LoadCommand,
    }

    fn parse(line: &str) -> Result<LoadCommand, clap::Error> {
        Cli::try_parse_from(line.split_whitespace()).map(|cli| cli.command)
    }

    #[test]
    fn documented_append_command_parses() {
        let line = "load append --dev --nodes 3 --routers 1 --rooms 64 --publishers 64 --inflight 32 --bytes 200 \
                    --seconds 10 --output json";
        let Ok(LoadCommand::Append(append)) = parse(line) else { panic!() };
        assert!(append.common.dev && append.common.nodes == 3 && append.common.routers == 1);
        assert_eq!((append.rooms, append.publishers, append.inflight, append.bytes), (64, 64, 32, 200));
        assert_eq!((append.common.seconds, append.common.output), (10, Output::Json));
        assert!(append.rate.is_none() && append.readers == 0);
    }

    #[test]
    fn out_of_range_arguments_are_rejected() {
        for line in [
            "load append --readers 101",
            "load append --seconds 0",
            "load append --bytes 31",
            "load append --inflight 257",
            "load append --idle 0",
            "load fanout --rate 0",
            "load grow --rate 0",
            "load grow --rooms 0",
        ] {
            assert!(parse(line).is_err(), "{line}");
        }
        let Ok(LoadCommand::Connect(connect)) = parse("load connect --sessions 5 --max-p99-ms 1.5") else { panic!() };
        assert_eq!((connect.sessions, connect.common.max_p99_ms), (5, Some(1.5)));
    }
}
