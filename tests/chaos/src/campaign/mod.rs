//! Campaigns, which repeat one kind of fault as often as possible.

mod copies;
mod corruption;
mod office_links;
pub(crate) mod offices;
mod outcomes;
mod repeat;

use anyhow::Result;

use crate::args;
use crate::load::Load;
use crate::rig::Rig;
use crate::verdict::FaultCounts;

/// Runs a campaign until the number of faults or the time limit is reached.
pub(crate) fn run(rig: &Rig, load: &Load, args: &args::Run, seed: u64, name: &str) -> Result<FaultCounts> {
    match name {
        "corruption" => corruption::run(rig, load, args, seed),
        name => repeat::run(rig, load, args, seed, name),
    }
}
