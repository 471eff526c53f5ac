//! `hansard-chaos run` injects overlapping faults into real `hansard` processes. Each process has its own network
//! namespace, and each node its own filesystem. `hansard-checker` verifies the clients' histories. See
//! docs/contribute/chaos.md.

mod archive;
mod args;
mod campaign;
mod claims;
mod damage;
mod drill;
mod dump;
mod expiring;
mod fault_periods;
mod faults;
mod files;
mod folder;
mod host;
mod http;
mod inspect;
mod journal;
mod ledger;
mod load;
mod members;
mod operator;
mod plan;
mod progress;
mod retention;
mod rig;
mod rules;
mod run;
mod scheduler;
mod side_cluster;
mod signals;
mod slot;
mod supervisor;
mod verdict;

use std::process::ExitCode;
use std::time::Duration;

use anyhow::Result;
use args::{Arguments, Command};
use clap::Parser;

fn main() -> Result<ExitCode> {
    match Arguments::parse().command {
        Command::Run(args) => run::run(&args),
        Command::Load(args) => load::steady::run(&args).map(|()| ExitCode::SUCCESS),
        Command::Dump(args) => dump::dump(&args).map(|()| ExitCode::SUCCESS),
        Command::Inspect(args) => inspect::inspect(&args.data),
        Command::Carry(args) => {
            host::wan::relay(&[args.from, args.to], Duration::from_millis(args.delay_ms)).map(|()| ExitCode::SUCCESS)
        }
        Command::Clean(place) => {
            host::clean::clean(&place.directory);
            Ok(ExitCode::SUCCESS)
        }
    }
}
