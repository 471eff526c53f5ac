//! The command-line arguments.

use std::path::PathBuf;

use clap::Parser;

/// Crashes, fails and delays real processes at every durable step and every ack, and checks the recorded histories.
#[derive(Debug, Parser)]
pub(crate) struct Args {
    /// The program under test, built with the feature `failpoints`.
    #[arg(long, value_name = "FILE")]
    pub(crate) hansard: PathBuf,
    /// The program that writes a node's audit log as a history: `hansard-chaos`.
    #[arg(long, value_name = "FILE")]
    pub(crate) chaos: PathBuf,
    /// The seed that selects the nodes, the order of the fail points, and the pass on which each fires.
    #[arg(long, default_value_t = 1, env = "SEED")]
    pub(crate) seed: u64,
    /// Only these fail points or scenes (such as `send` or `behind`), separated by commas [default: all].
    #[arg(long, value_delimiter = ',', env = "ONLY")]
    pub(crate) only: Vec<String>,
}
