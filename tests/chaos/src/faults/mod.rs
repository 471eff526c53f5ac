//! The kinds of faults, one per file.

mod addresses;
mod blackout;
mod clock;
pub(crate) mod corrupt;
mod cpu;
mod decommission;
mod descriptors;
mod freeze;
mod full_disk;
mod io_error;
mod join;
mod kill;
pub(crate) mod links;
mod memory;
mod old_machine;
mod pause;
mod power_cut;
mod recovery;
mod restore;
mod restored_folder;
mod returned_replica;
mod rolling;
mod router_kill;
mod slow_disk;
mod thin_pipe;
pub(crate) mod wan_delay;
mod wipe;

use std::ops::RangeInclusive;

use anyhow::{Context, Result};
use rand::rngs::StdRng;

use crate::claims::Needs;
use crate::rig::Rig;
use crate::slot::Slot;

/// A fault that is injected, and repaired after a while. Its parameters are drawn when it is planned. Its target is
/// whichever claimed resource was free, given as the numbers of nodes, a router or a site.
pub(crate) trait Fault: Send {
    /// Injects the fault, and checks that it took effect.
    ///
    /// # Errors
    /// Fails if the injection mechanism does not work on this machine.
    fn install(&mut self, rig: &Rig, numbers: &[usize]) -> Result<Outcome>;

    /// Repairs the fault. It is also called after a partly failed installation.
    ///
    /// # Errors
    /// Fails if the fault cannot be repaired, which fails the run.
    fn undo(&mut self, rig: &Rig, numbers: &[usize]) -> Result<()>;
}

/// The result of injecting a fault.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Outcome {
    /// The fault took effect on the described target.
    Installed(String),
    /// The fault could not be injected.
    Skipped(String),
    /// The fault was injected, but there is no evidence of an effect.
    Indeterminate(String),
}

/// Determines which faults may overlap.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Lane {
    /// Faults that lose no synced data. Several can be active at once.
    Disturb,
    /// Faults that permanently remove a replica of some shards, or need all replicas. Only one is active at a time,
    /// although faults of the other lane continue.
    Displace,
}

pub(crate) struct Kind {
    pub(crate) name: &'static str,
    pub(crate) lane: Lane,
    /// The resources that the fault claims until it is repaired or, in [`Lane::Displace`], until it is installed.
    pub(crate) needs: Needs,
    /// The range of its duration, in seconds.
    pub(crate) seconds: RangeInclusive<u64>,
    /// Creates a random fault of this kind with the given duration in seconds.
    pub(crate) draw: fn(&mut StdRng, u64) -> Box<dyn Fault>,
}

pub(crate) const KINDS: [Kind; 31] = [
    addresses::KIND,
    blackout::KIND,
    clock::KIND,
    clock::AHEAD,
    corrupt::KIND,
    cpu::KIND,
    decommission::KIND,
    descriptors::KIND,
    freeze::KIND,
    full_disk::KIND,
    io_error::KIND,
    join::KIND,
    kill::KIND,
    links::LOSS,
    memory::KIND,
    old_machine::KIND,
    links::ONE_WAY,
    links::PARTITION,
    pause::KIND,
    power_cut::KIND,
    recovery::KIND,
    restore::KIND,
    restored_folder::KIND,
    returned_replica::KIND,
    rolling::KIND,
    router_kill::KIND,
    links::SITE_PARTITION,
    slow_disk::KIND,
    thin_pipe::KIND,
    wan_delay::KIND,
    wipe::KIND,
];

/// Returns the single node that a fault claimed.
fn claimed_node<'a>(rig: &'a Rig, nodes: &[usize]) -> Result<&'a Slot> {
    rig.slots.get(claimed_number(nodes)?).context("there is no such node")
}

/// Returns the number of the single node, router or site that a fault claimed.
fn claimed_number(numbers: &[usize]) -> Result<usize> {
    numbers.first().copied().context("nothing was given")
}
