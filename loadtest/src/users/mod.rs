//! `hansard load users`: simulated people, by a scenario.
//!
//! A [`scenario`] and a seed give a [`plan`], from which every process computes what it needs to know of any person.
//! The [`controller`] makes the rooms and leads the [`worker`] processes through the steps of the [`protocol`], over a
//! [`link`] each. Workers hold the sessions. Both use the [`checker`], and [`crate::results`] keeps the figures.

mod args;
mod capacity;
mod checker;
mod clock;
mod controller;
mod dice;
mod link;
mod plan;
mod protocol;
mod scenario;
mod text;
mod worker;

use std::io::Write;

use anyhow::Result;
pub(crate) use args::{ScenarioArgs, UsersArgs, WorkerArgs};
pub(crate) use controller::run;
pub(crate) use worker::run as work;

/// Prints a ready scenario, or the list of them.
pub(crate) fn print_scenario(args: &ScenarioArgs) -> Result<()> {
    let mut out = std::io::stdout().lock();
    match &args.name {
        Some(name) => write!(out, "{}", scenario::ready(name)?)?,
        None => {
            for (name, _) in scenario::READY {
                writeln!(out, "{name:16} {}", scenario::Source::find(name)?.read()?.description)?;
            }
        }
    }
    Ok(())
}
