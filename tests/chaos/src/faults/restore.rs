//! Restores the newest backup into a side cluster, while backups and other faults continue. The backup must contain
//! everything that was acked before it started.

use std::collections::BTreeSet;
use std::time::Duration;

use anyhow::{Result, ensure};
use rand::RngExt;

use super::{Fault, Kind, Lane, Outcome};
use crate::claims::Needs;
use crate::host::shell::{attempt, sh};
use crate::ledger::Acked;
use crate::rig::Rig;
use crate::side_cluster::SideCluster;

pub(super) const KIND: Kind = Kind {
    name: "restore",
    lane: Lane::Displace,
    needs: Needs::Nothing,
    seconds: 0..=0,
    draw: |rng, _| Box::new(Restore { ahead: rng.random(), taken: None }),
};

/// The number of new backups to wait for, so that the last one started after the wait began. A full backup that was in
/// progress completes together with the previous chain, which accounts for two.
const BACKUPS: usize = 3;
/// The time allowed for these backups, including delays from faults.
const BACKUP_TIMEOUT: Duration = Duration::from_secs(900);
const POLL_INTERVAL: Duration = Duration::from_secs(2);

struct Restore {
    /// Whether the clock of the restored node is years ahead.
    ahead: bool,
    /// The side cluster with a copy of the backups, and the data that they must contain.
    taken: Option<(SideCluster, Acked)>,
}

impl Fault for Restore {
    fn install(&mut self, rig: &Rig, _: &[usize]) -> Result<Outcome> {
        let acked = rig.ledger.snapshot();
        let mut before = None;
        let mut are_taken = || {
            // Listing fails if an old backup is deleted at the same time.
            let Ok(now) = backups(rig) else { return false };
            now.difference(before.get_or_insert_with(|| now.clone())).count() >= BACKUPS
        };
        let is_over = rig.wait(BACKUP_TIMEOUT, || {
            rig.linger(POLL_INTERVAL);
            rig.is_ending() || are_taken()
        });
        ensure!(is_over, "no {BACKUPS} backups were taken within {BACKUP_TIMEOUT:?}");
        if rig.is_ending() {
            return Ok(Outcome::Indeterminate("the run was ended before".to_owned()));
        }
        // The schedule deletes backups within minutes, possibly while they are being hard-linked.
        let side_cluster = SideCluster::new(rig)?;
        attempt(&format!("cp -al {} {}", rig.paths.backups.display(), side_cluster.path("backups").display()));
        self.taken = Some((side_cluster, acked));
        Ok(Outcome::Installed(format!("the newest backup, clock ahead: {}", self.ahead)))
    }

    fn undo(&mut self, rig: &Rig, _: &[usize]) -> Result<()> {
        let Some((side_cluster, acked)) = self.taken.take() else { return Ok(()) };
        let store = side_cluster.path("backups").display().to_string();
        let (code, output) = side_cluster.run_command(rig, &["backup", "restore", "--store", &store])?;
        ensure!(code == Some(0), "the restore ended with {code:?}: {output}");
        side_cluster.start_and_verify(rig, &acked, self.ahead)
    }
}

/// Returns the ids of the existing backups.
fn backups(rig: &Rig) -> Result<BTreeSet<String>> {
    let listed = sh(&format!("{} backup list --output json --store {}", rig.hansard, rig.paths.backups.display()))?;
    let id = |line| Some(serde_json::from_str::<serde_json::Value>(line).ok()?["id"].as_str()?.to_owned());
    Ok(listed.lines().filter_map(id).collect())
}
