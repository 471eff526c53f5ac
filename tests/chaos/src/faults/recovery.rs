//! All nodes lose power at once. `hansard recover` then builds a side cluster from copies of all disks but one, while
//! the main cluster resumes. If it reports that nothing is missing, all acked data must be present.

use std::thread;

use anyhow::{Context, Result, ensure};
use hansard_storage::{Preview, RealDisk};
use rand::RngExt;

use super::{Fault, Kind, Lane, Outcome};
use crate::claims::Needs;
use crate::host::shell::sh;
use crate::ledger::Acked;
use crate::rig::Rig;
use crate::side_cluster::SideCluster;
use crate::slot::{Slot, lose_power};

pub(super) const KIND: Kind = Kind {
    name: "recovery",
    lane: Lane::Displace,
    needs: Needs::Everything,
    seconds: 0..=0,
    draw: |rng, _| Box::new(Recovery { lost: rng.random_range(0..1_000), ahead: rng.random(), survivors: None }),
};

/// The exit code with which `hansard recover` asks for the confirmation word.
const NEEDS_CONFIRMATION: i32 = 3;

struct Recovery {
    /// Selects the disk that is lost.
    lost: usize,
    /// Whether the clock of the recovered node is years ahead.
    ahead: bool,
    survivors: Option<Survivors>,
}

/// The copied disks, and the data that was acked before the power failure.
struct Survivors {
    side_cluster: SideCluster,
    copies: Vec<String>,
    acked: Acked,
}

impl Fault for Recovery {
    fn install(&mut self, rig: &Rig, nodes: &[usize]) -> Result<Outcome> {
        let (side_cluster, mut slots) =
            (SideCluster::new(rig)?, nodes.iter().map(|node| &rig.slots[*node]).collect::<Vec<_>>());
        let power_loss = lose_power(&slots);
        let acked = rig.ledger.snapshot();
        let lost = slots.remove(self.lost % slots.len());
        let copies = power_loss.and_then(|()| copy(&slots, &side_cluster));
        slots.iter().chain([&lost]).try_for_each(|slot| slot.process.start())?;
        self.survivors = Some(Survivors { side_cluster, copies: copies?, acked });
        Ok(Outcome::Installed(format!("without {}, clock ahead: {}", lost.name, self.ahead)))
    }

    fn undo(&mut self, rig: &Rig, _: &[usize]) -> Result<()> {
        let Some(Survivors { side_cluster, copies, acked }) = self.survivors.take() else { return Ok(()) };
        let recover: Vec<&str> = ["recover"].into_iter().chain(copies.iter().map(String::as_str)).collect();
        let (code, report) = side_cluster.run_command(rig, &recover)?;
        let word = report.split_once("--accept ").and_then(|(_, word)| word.split_whitespace().next());
        let word = word
            .filter(|_| code == Some(NEEDS_CONFIRMATION))
            .with_context(|| format!("nothing can be recovered: {report}"))?;
        let (code, output) = side_cluster.run_command(rig, &[&recover[..], &["--accept", word]].concat())?;
        ensure!(code == Some(0), "the recovery ended with {code:?}: {output}");
        if is_complete(&report) {
            return side_cluster.start_and_verify(rig, &acked, self.ahead);
        }
        // This happens if a replica was moving to another node.
        rig.journal.log(format!("recovery: the newest may be missing, and is not looked for:\n{report}"));
        side_cluster.start_and_verify(rig, &acked.oldest(), self.ahead)
    }
}

/// Copies the data of the nodes that belong to the cluster, and returns the paths. The copies run in parallel, because
/// the cluster is down meanwhile.
fn copy(slots: &[&Slot], side_cluster: &SideCluster) -> Result<Vec<String>> {
    let one = |slot: &Slot| {
        let found = Preview::of(&RealDisk::new(slot.data()))?;
        if found.is_none_or(|found| found.identity.cluster.is_none()) {
            return Ok(None);
        }
        let to = side_cluster.path(&slot.name).display().to_string();
        sh(&format!("cp -a --sparse=always {} {to}", slot.data().display())).map(|_| Some(to))
    };
    thread::scope(|scope| {
        let copying: Vec<_> = slots.iter().map(|slot| scope.spawn(|| one(slot))).collect();
        copying.into_iter().filter_map(|copy| copy.join().expect("copies don't panic").transpose()).collect()
    })
}

/// Whether the output of `hansard recover` says that no shard is missing anything.
fn is_complete(report: &str) -> bool {
    let is_shard = |line: &&str| line.starts_with("shard ") || line.starts_with("the meta shard");
    report.lines().map(str::trim).filter(is_shard).all(|line| line.ends_with("nothing"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn report_is_incomplete_if_any_shard_may_lack_entries() {
        let complete = "the meta shard  4 of 5  /a  nothing\nshard 0  2 of 3  /b  nothing\nnot here: node1\n";
        assert!(is_complete(complete));
        assert!(!is_complete(&format!("{complete}shard 1  1 of 3  /a  perhaps the newest entries\n")));
    }
}
