//! `hansard load`: runs load tests, which use only the SDK.

use anyhow::Result;
use hansard_command::descriptors;
use hansard_loadtest::LoadCommand;

use crate::exit::Exit;

/// Runs a load test on its own thread and runtime. Returns [`Exit::Threshold`] if the test violates a guarantee or
/// misses a threshold.
pub(crate) fn run(command: LoadCommand) -> Result<Exit> {
    descriptors::raise();
    Ok(if hansard_loadtest::run(command)? { Exit::Ok } else { Exit::Threshold })
}
