//! A node's data directory is rolled back to an older copy, as by a volume snapshot or file backup. The cluster must
//! reject the node. It then rejoins as the manual describes, while other faults continue, and must preserve the
//! directory's old content.

use std::collections::BTreeMap;
use std::fs;
use std::time::Duration;

use anyhow::{Context, Result, bail, ensure};
use rand::RngExt;
use rustix::process::Signal;

use super::{Fault, Kind, Lane, Outcome, claimed_node};
use crate::claims::Needs;
use crate::folder::{DataCopy, read_shards};
use crate::inspect::Shard;
use crate::members::{await_gone, await_replicas, ids, replace, take_over};
use crate::rig::Rig;
use crate::slot::{STOP_TIMEOUT, Slot};
use crate::supervisor::exits_after_start;

pub(super) const KIND: Kind = Kind {
    name: "restored_folder",
    lane: Lane::Displace,
    needs: Needs::Node,
    seconds: 0..=0,
    draw: |rng, _| {
        let (of_running, age) = (rng.random(), Duration::from_secs(rng.random_range(10..30)));
        Box::new(RestoredFolder { of_running, age, stage: Stage::Initial })
    },
};

/// The variable that makes the node with the given id rejoin as a new node, and keep its old data.
const REJOIN: &str = "HANSARD_REJOIN";
/// How long to wait for other faults to release the node.
const CLAIM_TIMEOUT: Duration = Duration::from_secs(600);

struct RestoredFolder {
    /// Whether the copy is a point-in-time snapshot of the running node. Otherwise the node is stopped for the copy.
    of_running: bool,
    /// The age of the copy when it is restored.
    age: Duration,
    stage: Stage,
}

enum Stage {
    Initial,
    /// The node was rejected and is rejoining. Holds its id and the content of its directory.
    Rejected(u64, BTreeMap<String, Shard>),
    /// The node was not rejected, so the nodes with these ids were replaced.
    Replaced(Vec<u64>),
}

impl Fault for RestoredFolder {
    fn install(&mut self, rig: &Rig, nodes: &[usize]) -> Result<Outcome> {
        let slot = claimed_node(rig, nodes)?;
        let [id] = ids(rig, slot)?[..] else { bail!("{} is not one node", slot.name) };
        let copied = self.copy(rig, slot)?;
        rig.sleep(self.age);
        slot.process.kill()?;
        copied.restore(slot)?;
        let shards = copied.shards()?;
        slot.process.start()?;
        let rejected = exits_after_start(rig, slot);
        let (last_line, of) = (slot.process.last_log_line(), if self.of_running { "running" } else { "stopped" });
        let what = format!("{}: a copy of the {of} node, {:?} old: {last_line}", slot.name, self.age);
        if rejected {
            slot.process.set_env(REJOIN, id.to_string());
            slot.process.start()?;
            self.stage = Stage::Rejected(id, shards);
        } else {
            rig.journal
                .fail(format!("{} runs on an older copy of its folder, and is replaced: {last_line}", slot.name));
            self.stage = Stage::Replaced(replace(rig, slot)?);
        }
        Ok(Outcome::Installed(what))
    }

    fn undo(&mut self, rig: &Rig, nodes: &[usize]) -> Result<()> {
        let slot = claimed_node(rig, nodes)?;
        let (id, shards) = match &self.stage {
            Stage::Initial => return slot.process.start(),
            Stage::Replaced(old) => return await_gone(rig, old),
            Stage::Rejected(id, shards) => (*id, shards),
        };
        let fresh = take_over(rig, slot, &[id])?;
        await_gone(rig, &[id])?;
        await_replicas(rig, fresh)?;
        // The node was released for the repair. Claim it again, so that no fault breaks its disk during the check.
        let _claim =
            rig.claims.take_node(slot.number, CLAIM_TIMEOUT).context("another fault does not release the node")?;
        let kept = slot.data().join(format!("kept-{id}"));
        ensure!(read_shards(&kept)? == *shards, "{} does not hold the rejected node's data", kept.display());
        Ok(fs::remove_dir_all(kept)?)
    }
}

impl RestoredFolder {
    fn copy(&self, rig: &Rig, slot: &Slot) -> Result<DataCopy> {
        if self.of_running {
            slot.process.signal(Signal::STOP)?;
            let copied = DataCopy::take(rig, slot);
            slot.process.signal(Signal::CONT)?;
            return copied;
        }
        slot.process.stop(STOP_TIMEOUT)?;
        let copied = DataCopy::take(rig, slot);
        slot.process.start()?;
        copied
    }
}
