//! The newest backup is restored beside the cluster, while backups and other faults go on. It must have all that was
//! acked before it was begun.

use std::collections::BTreeSet;
use std::time::Duration;

use anyhow::{Result, ensure};
use rand::Rng;

use super::{Fault, Kind, Lane, Outcome};
use crate::beside::Beside;
use crate::claims::Needs;
use crate::host::shell::{attempt, sh};
use crate::ledger::Acked;
use crate::rig::Rig;

pub(super) const KIND: Kind = Kind {
    name: "restore",
    lane: Lane::Displace,
    needs: Needs::Nothing,
    seconds: 0..=0,
    draw: |dice, _| Box::new(Restore { ahead: dice.random(), taken: None }),
};

/// Of so many new backups the last was begun after the first was waited for: a full one that was under way ends the
/// chain before it at the same moment.
const BACKUPS: usize = 3;
/// How long they may take, faults included.
const TAKEN: Duration = Duration::from_secs(900);
/// Between two looks for them.
const LOOK: Duration = Duration::from_secs(2);

struct Restore {
    /// The clock of the restored node is years ahead.
    ahead: bool,
    /// Where a copy of the backups is, and what they must have.
    taken: Option<(Beside, Acked)>,
}

impl Fault for Restore {
    fn install(&mut self, rig: &Rig, _: &[usize]) -> Result<Outcome> {
        let acked = rig.ledger.now();
        let mut before = None;
        let mut are_taken = || {
            // A list fails where an old backup is deleted meanwhile.
            let Ok(now) = backups(rig) else { return false };
            now.difference(before.get_or_insert_with(|| now.clone())).count() >= BACKUPS
        };
        let is_over = rig.wait(TAKEN, || {
            rig.linger(LOOK);
            rig.ending() || are_taken()
        });
        ensure!(is_over, "no {BACKUPS} backups were taken within {TAKEN:?}");
        if rig.ending() {
            return Ok(Outcome::Indeterminate("the run was ended before".to_owned()));
        }
        // The schedule deletes them within minutes, some while they are linked.
        let beside = Beside::new(rig)?;
        attempt(&format!("cp -al {} {}", rig.paths.backups.display(), beside.path("backups").display()));
        self.taken = Some((beside, acked));
        Ok(Outcome::Installed(format!("the newest backup, clock ahead: {}", self.ahead)))
    }

    fn undo(&mut self, rig: &Rig, _: &[usize]) -> Result<()> {
        let Some((beside, acked)) = self.taken.take() else { return Ok(()) };
        let store = beside.path("backups").display().to_string();
        let (code, said) = beside.make(rig, &["backup", "restore", "--store", &store])?;
        ensure!(code == Some(0), "the restore ended with {code:?}: {said}");
        beside.show(rig, &acked, self.ahead)
    }
}

/// The ids of the backups that are there.
fn backups(rig: &Rig) -> Result<BTreeSet<String>> {
    let listed = sh(&format!("{} backup list --output json --store {}", rig.hansard, rig.paths.backups.display()))?;
    let id = |line| Some(serde_json::from_str::<serde_json::Value>(line).ok()?["id"].as_str()?.to_owned());
    Ok(listed.lines().filter_map(id).collect())
}
