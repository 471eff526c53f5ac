//! The command-line arguments.

use std::path::PathBuf;

use clap::{Args, Parser, Subcommand};

/// Runs a cluster of real processes under faults, and checks its guarantees against the recorded histories.
#[derive(Debug, Parser)]
pub(crate) struct Arguments {
    #[command(subcommand)]
    pub(crate) command: Command,
}

#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    /// Apply load, inject faults, repair them and check the result. The last line is the verdict. Needs root.
    Run(Run),
    /// Send messages to an existing cluster at a steady rate, and write the clients' histories.
    Load(Load),
    /// Write the audit log of a stopped node as a history.
    Dump(Dump),
    /// Open the data of a stopped node as the node would, and print a summary of its shards.
    Inspect(Inspect),
    /// Relay frames between two TAP interfaces with a delay.
    Carry(Carry),
    /// Remove everything that a killed run left on this machine.
    Clean(RunDirectory),
}

#[derive(Debug, Clone, Args)]
pub(crate) struct Load {
    /// The routers' URL.
    #[arg(long, env = "HANSARD_ROUTER")]
    pub(crate) router: String,
    /// The certificate to trust, as PEM.
    #[arg(long, env = "HANSARD_CA")]
    pub(crate) ca: PathBuf,
    /// The token of the user who creates the rooms, sends and subscribes.
    #[arg(long, env = "HANSARD_TOKEN")]
    pub(crate) token: String,
    /// Messages per second.
    #[arg(long)]
    pub(crate) rate: std::num::NonZeroU32,
    /// A prefix that makes the names of the rooms and histories unique.
    #[arg(long)]
    pub(crate) name: String,
    /// The directory for the histories.
    #[arg(long)]
    pub(crate) out: PathBuf,
}

/// The location of a run's volumes, logs and histories.
#[derive(Debug, Clone, Args)]
pub(crate) struct RunDirectory {
    /// A directory on a disk with about 30 GB free.
    #[arg(long, default_value = "/var/tmp/hansard-chaos", env = "CHAOS_DIR", value_name = "DIR")]
    pub(crate) directory: PathBuf,
}

#[derive(Debug, Clone, Args)]
pub(crate) struct Run {
    #[command(flatten)]
    pub(crate) place: RunDirectory,
    /// The program under test.
    #[arg(long, value_name = "FILE")]
    pub(crate) hansard: PathBuf,
    /// How long to inject faults for.
    #[arg(long, default_value_t = 3.0)]
    pub(crate) minutes: f64,
    /// The seed of the fault schedule [default: derived from the clock].
    #[arg(long, env = "SEED")]
    pub(crate) seed: Option<u64>,
    /// Seconds from one fault to the next.
    #[arg(long, default_value_t = 5.0)]
    pub(crate) every: f64,
    /// The total number of messages that the senders try to send per second.
    #[arg(long, default_value_t = 400, env = "RATE")]
    pub(crate) rate: u64,
    /// Repeat one kind of fault as fast as the cluster recovers, or run the `corruption` or `offices` campaign.
    #[arg(long, env = "CAMPAIGN", value_name = "KIND")]
    pub(crate) campaign: Option<String>,
    /// End a campaign after this many faults, unless its time runs out first.
    #[arg(long, default_value_t = u64::MAX, env = "COUNT", hide_default_value = true)]
    pub(crate) count: u64,
    /// The shortest isolation in the `offices` campaign, in seconds.
    #[arg(long, default_value_t = 60, env = "SHORTEST_CUT")]
    pub(crate) shortest_cut: u64,
    /// The longest isolation, in seconds. The offices' lease is halfway between the shortest and the longest.
    #[arg(long, default_value_t = 300, env = "LONGEST_CUT")]
    pub(crate) longest_cut: u64,
    /// Only these kinds of faults, separated by commas [default: all].
    #[arg(long, value_delimiter = ',', env = "ONLY")]
    pub(crate) only: Vec<String>,
    /// Kinds of faults that are allowed to have no effect, separated by commas.
    #[arg(long, value_delimiter = ',', env = "ALLOW_SKIP")]
    pub(crate) allow_skip: Vec<String>,
    /// How many times to kill the node that leads the most shards in a healthy cluster, to measure the failover time.
    #[arg(long, default_value_t = 5)]
    pub(crate) drills: u32,
}

#[derive(Debug, Args)]
pub(crate) struct Dump {
    /// The key file, if the data is encrypted.
    #[arg(long)]
    pub(crate) cluster_key: Option<PathBuf>,
    /// The node's data directory.
    #[arg(long, value_name = "DIR")]
    pub(crate) data: PathBuf,
    /// The name of the history.
    #[arg(long)]
    pub(crate) name: String,
    /// The directory for the history.
    #[arg(long, value_name = "DIR")]
    pub(crate) out: PathBuf,
}

#[derive(Debug, Args)]
pub(crate) struct Inspect {
    /// The node's data directory. It is modified in the same way as by starting the node.
    #[arg(long, value_name = "DIR")]
    pub(crate) data: PathBuf,
}

#[derive(Debug, Args)]
pub(crate) struct Carry {
    /// The delay in each direction.
    #[arg(long)]
    pub(crate) delay_ms: u64,
    /// The first interface.
    pub(crate) from: String,
    /// The second interface.
    pub(crate) to: String,
}
