//! Disk faults: I/O errors, full disks, slow disks and corruption.

use std::time::Duration;

use hansard_storage::{Disk, SimDisk, disk::SimDiskFaults};
use rand::{RngExt, seq::IndexedRandom};
use turmoil::Sim;

use super::{Broken, Faults};
use crate::{machine::Machine, supervisor::Supervisor, trace::note};

/// The number of state blocks that are corrupted at once.
const BAD_BLOCKS: u32 = 4;
/// Shorter payloads are not corrupted, because a search of the log could match bytes outside the entry.
const MIN_UNIQUE_BYTES: usize = 16;

impl Faults {
    /// Makes an upcoming write, sync or flush fail. The process must then exit.
    pub(super) fn fail_disk(&mut self, supervisor: &Supervisor, now: Duration) {
        let (after, until) = (self.rng.random_range(0..8), now + self.length());
        let Some(node) = self.some_node(supervisor).filter(|node| !self.is_broken(&Broken::BadDisk(*node))) else {
            return;
        };
        let machine = &supervisor.machines[node];
        let (kind, faults) = match self.rng.random_range(0..4) {
            0 => ("write fails", SimDiskFaults { write_error_after: Some(after), ..SimDiskFaults::default() }),
            1 => ("sync fails", SimDiskFaults { sync_error_after: Some(after), ..SimDiskFaults::default() }),
            2 => {
                machine.engine().fail_write_after(after);
                ("state write fails", SimDiskFaults::default())
            }
            _ => {
                machine.engine().fail_flush_after(0);
                ("state flush fails", SimDiskFaults::default())
            }
        };
        note(&format!("FAULT on node{node} a {kind} after {after}"));
        machine.disk().set_faults(faults);
        self.break_until(until, Broken::BadDisk(node), kind);
    }

    /// Leaves a disk with little or no free space.
    pub(super) fn fill_disk(&mut self, supervisor: &Supervisor, now: Duration) {
        let (room, until) = (self.rng.random_range(0..800 << 10), now + self.length());
        let Some(node) = self.some_node(supervisor).filter(|node| !self.is_broken(&Broken::BadDisk(*node))) else {
            return;
        };
        let disk = supervisor.machines[node].disk();
        let capacity = Some(disk.used_bytes() + room);
        disk.set_faults(SimDiskFaults { capacity, ..SimDiskFaults::default() });
        note(&format!("FAULT the disk of node{node} has room for {room} bytes"));
        self.break_until(until, Broken::BadDisk(node), "full disk");
    }

    pub(super) fn slow_disk(&mut self, supervisor: &Supervisor, now: Duration) {
        let until = now + self.length();
        let Some(node) = self.some_node(supervisor).filter(|node| !self.is_broken(&Broken::SlowDisk(*node))) else {
            return;
        };
        supervisor.machines[node].state().slow = true;
        self.break_until(until, Broken::SlowDisk(node), "slow disk");
    }

    /// Corrupts a bit of the log, or blocks of the state. This is done only while no other data is lost, because the
    /// cluster guarantees to survive the loss of one node.
    pub(super) fn damage(&mut self, sim: &mut Sim<'_>, supervisor: &mut Supervisor, now: Duration) {
        let (random, back) = (self.rng.random::<u64>(), now + self.length());
        let Some(node) = self.some_node(supervisor).filter(|_| supervisor.may_lose()) else { return };
        if self.rng.random() {
            self.flip(sim, supervisor, node, random, back);
        } else if (0..BAD_BLOCKS)
            .filter(|at| supervisor.machines[node].engine().damage(random.rotate_left(*at)))
            .count()
            > 0
        {
            note(&format!("FAULT blocks of the state of node{node} turn bad"));
            supervisor.machines[node].state().damaged = true;
            self.count("state damaged");
        }
    }

    /// Flips a bit of the log, and restarts the node, because it reads its entire log only at startup.
    fn flip(&mut self, sim: &mut Sim<'_>, supervisor: &mut Supervisor, node: usize, random: u64, back: Duration) {
        let machine = &supervisor.machines[node];
        let place = if self.rng.random() { newest_entry(machine, random) } else { self.old_byte(machine, random) };
        let Some((segment, at)) = place else { return };
        let bit = (random % 8) as u8;
        note(&format!("FAULT a bit of {segment} of node{node} flips at {at}, and its process exits"));
        machine.disk().flip_bit(&segment, at, bit);
        supervisor.machines[node].state().damaged = true;
        supervisor.kill(sim, node, false, back);
        self.count("log damaged");
    }

    /// Chooses a random byte of a closed segment.
    fn old_byte(&mut self, machine: &Machine, random: u64) -> Option<(String, usize)> {
        let disk = machine.disk();
        let mut segments = segments(&disk);
        segments.pop();
        let newest = segments.last().filter(|_| random.is_multiple_of(2));
        let segment = newest.or(segments.choose(&mut self.rng))?;
        let len = disk.len(segment).ok()??;
        Some((segment.clone(), self.rng.random_range(0..len as usize)))
    }
}

/// Chooses a byte of a shard's latest log entry, which is not yet in the flushed state.
fn newest_entry(machine: &Machine, random: u64) -> Option<(String, usize)> {
    let (store, disk) = (machine.store()?, machine.disk());
    let shards = store.shards();
    let log = store.shard(*shards.get(random as usize % shards.len().max(1))?).ok()?.log();
    let (_, last) = log.bounds().last?;
    let entry = log.read(last, last + 1, usize::MAX).ok()?.pop()?;
    let payload = Some(&entry.payload).filter(|payload| payload.len() >= MIN_UNIQUE_BYTES)?;
    let find = |segment: String| {
        let bytes = disk.read(&segment).ok()??;
        let at = bytes.windows(payload.len()).position(|window| window == &payload[..])?;
        Some((segment, at + (random >> 8) as usize % payload.len()))
    };
    segments(&disk).into_iter().rev().find_map(find)
}

fn segments(disk: &SimDisk) -> Vec<String> {
    disk.names().into_iter().filter(|name| name.ends_with(".seg")).collect()
}
