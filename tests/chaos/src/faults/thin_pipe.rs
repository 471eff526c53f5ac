//! Limits the bandwidth of a site's WAN link.

use std::time::Duration;

use anyhow::Result;
use rand::Rng;

use super::{Fault, Kind, Lane, Outcome, sole};
use crate::claims::Needs;
use crate::host::network::{SITES, held_up, thicken, thin};
use crate::rig::Rig;

pub(super) const KIND: Kind = Kind {
    name: "thin_pipe",
    lane: Lane::Disturb,
    needs: Needs::Line,
    seconds: 5..=15,
    draw: |rng, _| Box::new(ThinPipe { kilobits: rng.random_range(200..=2_000) }),
};

/// Nodes communicate constantly. If no packet is queued in this time, the limit has no effect.
const FELT: Duration = Duration::from_secs(5);

struct ThinPipe {
    kilobits: u64,
}

impl Fault for ThinPipe {
    fn install(&mut self, rig: &Rig, sites: &[usize]) -> Result<Outcome> {
        let site = sole(sites)?;
        thin(site, self.kilobits)?;
        let held = rig.wait(FELT, || held_up(site).is_ok_and(|packets| packets > 0));
        let what = format!("{}: {} kbit/s", SITES[site], self.kilobits);
        Ok(if held { Outcome::Installed(what) } else { Outcome::Indeterminate(format!("{what}: nothing had to wait")) })
    }

    fn undo(&mut self, _: &Rig, sites: &[usize]) -> Result<()> {
        thicken(sole(sites)?);
        Ok(())
    }
}
