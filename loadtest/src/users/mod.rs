//! `hansard load users`: simulates users according to a scenario.
//!
//! A [`scenario`] and a seed determine a [`plan`], from which every process can compute the properties of any user. The
//! [`controller`] creates the rooms and drives the [`worker`] processes through the steps of the [`protocol`], over one
//! [`link`] each. Workers hold the sessions. Both sides use the [`checker`], and [`crate::results`] collects the
//! figures.

mod args;
mod capacity;
mod checker;
mod clock;
mod controller;
mod fill;
mod link;
mod plan;
mod protocol;
mod rng;
mod scenario;
mod text;
mod worker;

use std::io::Write;

use anyhow::Result;
pub(crate) use args::{ScenarioArgs, UsersArgs, WorkerArgs};
pub(crate) use controller::run;
pub(crate) use fill::run as fill;
pub(crate) use worker::run as work;

/// Prints a built-in scenario, or lists all of them.
pub(crate) fn print_scenario(args: &ScenarioArgs) -> Result<()> {
    let mut out = std::io::stdout().lock();
    match &args.name {
        Some(name) => write!(out, "{}", scenario::built_in(name)?)?,
        None => {
            for (name, _) in scenario::BUILT_IN {
                writeln!(out, "{name:16} {}", scenario::Source::find(name)?.read()?.description)?;
            }
        }
    }
    Ok(())
}
