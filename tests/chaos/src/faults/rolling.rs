//! Restarts all nodes gracefully, one at a time, as for an upgrade.

use std::time::Duration;

use anyhow::Result;

use super::{Fault, Kind, Lane, Outcome};
use crate::claims::Needs;
use crate::rig::Rig;
use crate::slot::STOP_TIMEOUT;

pub(super) const KIND: Kind = Kind {
    name: "rolling",
    lane: Lane::Disturb,
    needs: Needs::Nothing,
    seconds: 0..=0,
    draw: |_, _| Box::new(Rolling),
};

/// How long to wait for another fault to release a node before skipping the node.
const CLAIM_TIMEOUT: Duration = Duration::from_secs(20);
/// The time that a node gets to start before the next one stops.
const PAUSE: Duration = Duration::from_millis(1_500);

struct Rolling;

impl Fault for Rolling {
    fn install(&mut self, rig: &Rig, _: &[usize]) -> Result<Outcome> {
        let mut restarted = 0;
        for slot in rig.slots.iter().filter(|slot| rig.claims.serves(slot.number)) {
            let Some(_claim) = rig.claims.take_node(slot.number, CLAIM_TIMEOUT) else { continue };
            let stopped = slot.process.stop(STOP_TIMEOUT);
            slot.process.start()?;
            stopped?;
            restarted += 1;
            rig.sleep(PAUSE);
        }
        Ok(match restarted {
            0 => Outcome::Indeterminate("all nodes were claimed by other faults".to_owned()),
            _ => Outcome::Installed(format!("{restarted} nodes")),
        })
    }

    fn undo(&mut self, _: &Rig, _: &[usize]) -> Result<()> {
        Ok(())
    }
}
