//! `hansard-failpoints` runs a cluster of real processes under load, and crashes, fails or delays them at each fail
//! point of `hansard-failpoint` in turn. See docs/contribute/fail-points.md.

mod args;
mod check;
mod cluster;
mod load;
mod plan;
mod process;
mod rounds;
mod run;
mod scenes;

use std::process::ExitCode;
use std::time::Duration;

use anyhow::Result;
use clap::Parser;

/// The timeout of every wait. It far exceeds the guaranteed times, so that a slow machine does not fail the run.
const TIMEOUT: Duration = Duration::from_secs(120);

fn main() -> Result<ExitCode> {
    run::run(&args::Args::parse())
}
