//! A node's wall clock jumps forward or back, or is hours ahead for several minutes. The monotonic clock is unaffected.
//! Other faults continue, so a process may start with a wrong clock.

use std::ops::RangeInclusive;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use anyhow::Result;
use rand::RngExt;

use super::{Fault, Kind, Lane, Outcome, claimed_node};
use crate::claims::Needs;
use crate::host::network::inside;
use crate::http::metric;
use crate::rig::Rig;
use crate::slot::Slot;

pub(super) const KIND: Kind = Kind {
    name: "clock",
    lane: Lane::Disturb,
    needs: Needs::Clock,
    seconds: 4..=15,
    draw: |rng, _| Box::new(Clock { shift_s: [-86_400, -60, -2, 2, 60, 3_600][rng.random_range(0..6)] }),
};

/// Lasts long enough for all of a node's periodic tasks to run with the wrong time.
pub(super) const AHEAD: Kind = Kind {
    name: "clock_ahead",
    lane: Lane::Disturb,
    needs: Needs::Clock,
    seconds: 60..=150,
    draw: |rng, _| Box::new(Clock { shift_s: 3_600 * rng.random_range(2..=48) }),
};

/// The time allowed for the shift to take effect. libfaketime reads its file once a second, but another fault may pause
/// or restart the process.
const EFFECT_TIMEOUT: Duration = Duration::from_secs(40);
/// The tolerance of the observed shift, in seconds. It is less than half of the smallest shift.
const TOLERANCE: f64 = 0.9;

struct Clock {
    shift_s: i64,
}

impl Fault for Clock {
    fn install(&mut self, rig: &Rig, nodes: &[usize]) -> Result<Outcome> {
        let slot = claimed_node(rig, nodes)?;
        slot.shift_clock(self.shift_s)?;
        let what = format!("{}: {:+} s", slot.name, self.shift_s);
        let wanted = self.shift_s as f64;
        let is_shifted =
            |ahead: RangeInclusive<f64>| wanted - TOLERANCE < *ahead.start() && *ahead.end() < wanted + TOLERANCE;
        Ok(if rig.wait(EFFECT_TIMEOUT, || ahead(slot).is_ok_and(is_shifted)) {
            Outcome::Installed(what)
        } else {
            let seen = ahead(slot).map_or_else(|error| error.to_string(), |ahead| format!("{ahead:.1?} s ahead"));
            Outcome::Indeterminate(format!("{what}: {seen}; is libfaketime there?"))
        })
    }

    fn undo(&mut self, rig: &Rig, nodes: &[usize]) -> Result<()> {
        let slot = claimed_node(rig, nodes)?;
        slot.shift_clock(0)?;
        // Wait until the process sees the correct time, or the next clock fault could leave too many clocks wrong.
        rig.wait(EFFECT_TIMEOUT, || {
            slot.process.pid().is_none() || ahead(slot).is_ok_and(|ahead| ahead.start().abs() < TOLERANCE)
        });
        Ok(())
    }
}

/// Returns bounds on how far a node's clock is ahead of the harness's clock, in seconds.
fn ahead(slot: &Slot) -> Result<RangeInclusive<f64>> {
    let ours = || Ok::<f64, anyhow::Error>(SystemTime::now().duration_since(UNIX_EPOCH)?.as_secs_f64());
    let before = ours()?;
    let theirs = inside(&slot.process.namespace, || metric(&slot.address, "node_clock_seconds"))?;
    Ok(theirs - ours()?..=theirs - before)
}
