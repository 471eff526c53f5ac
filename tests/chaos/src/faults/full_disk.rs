//! A node's disk fills up, either completely or enough for the node to refuse messages.

use std::path::PathBuf;
use std::time::Duration;

use anyhow::Result;
use rand::RngExt;

use super::{Fault, Kind, Lane, Outcome, claimed_node};
use crate::claims::Needs;
use crate::host::shell::sh;
use crate::http::metric;
use crate::rig::Rig;
use crate::slot::Slot;

pub(super) const KIND: Kind = Kind {
    name: "full_disk",
    lane: Lane::Disturb,
    needs: Needs::Node,
    seconds: 4..=15,
    draw: |rng, _| Box::new(FullDisk { left: [300 << 20, 20 << 20, 0][rng.random_range(0..3)], filler: None }),
};

/// The time allowed for the node to refuse messages or exit.
const EFFECT_TIMEOUT: Duration = Duration::from_secs(5);

/// The extra bytes left free in successive attempts to fill the disk.
const SPARE: [u64; 4] = [1 << 20, 4 << 20, 16 << 20, 64 << 20];

struct FullDisk {
    /// Bytes that stay free.
    left: u64,
    filler: Option<PathBuf>,
}

impl Fault for FullDisk {
    fn install(&mut self, rig: &Rig, nodes: &[usize]) -> Result<Outcome> {
        let slot = claimed_node(rig, nodes)?;
        let filler = slot.volume.path().join("filler");
        self.filler = Some(filler.clone());
        // The node keeps writing, gigabytes during a snapshot, so the free space may shrink before it is allocated.
        let fill = |spare: u64| -> Result<()> {
            let take = slot.volume.free_bytes()?.saturating_sub(self.left + spare);
            let filled = sh(&format!("fallocate -l {take} {}", filler.display()));
            filled.map(drop).inspect_err(|_| drop(std::fs::remove_file(&filler)))
        };
        let (last, others) = SPARE.split_last().expect("there are some");
        if !others.iter().any(|spare| fill(*spare).is_ok()) {
            fill(*last)?;
        }
        let what = format!("{}: {} MiB left", slot.name, slot.volume.free_bytes()? >> 20);
        let took_effect =
            || slot.process.take_exit_status().is_some() || slot.process.pid().is_none() || refuses_messages(slot);
        Ok(if rig.wait(EFFECT_TIMEOUT, took_effect) {
            Outcome::Installed(what)
        } else {
            Outcome::Indeterminate(format!("{what}: it still accepts messages"))
        })
    }

    fn undo(&mut self, rig: &Rig, nodes: &[usize]) -> Result<()> {
        if let Some(filler) = self.filler.take().filter(|filler| filler.exists()) {
            std::fs::remove_file(filler)?;
            // Without the sync, a later power failure could bring the filler back permanently.
            std::fs::File::open(claimed_node(rig, nodes)?.volume.path())?.sync_all()?;
        }
        // The node may have exited for lack of space. The supervisor restarts it.
        claimed_node(rig, nodes).map(drop)
    }
}

fn refuses_messages(slot: &Slot) -> bool {
    metric(&slot.address, "node_accepting").is_ok_and(|accepting| accepting == 0.0)
}
