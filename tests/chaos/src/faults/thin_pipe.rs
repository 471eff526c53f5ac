//! Limits the bandwidth of a site's WAN link.

use std::time::Duration;

use anyhow::Result;
use rand::RngExt;

use super::{Fault, Kind, Lane, Outcome, claimed_number};
use crate::claims::Needs;
use crate::host::network::{SITES, delayed_packets, limit_bandwidth, unlimit_bandwidth};
use crate::rig::Rig;

pub(super) const KIND: Kind = Kind {
    name: "thin_pipe",
    lane: Lane::Disturb,
    needs: Needs::WanLink,
    seconds: 5..=15,
    draw: |rng, _| Box::new(ThinPipe { kilobits: rng.random_range(200..=2_000) }),
};

/// How long to wait for a delayed packet. Nodes communicate constantly, so after this time the fault counts as
/// indeterminate.
const EFFECT_TIMEOUT: Duration = Duration::from_secs(5);

struct ThinPipe {
    kilobits: u64,
}

impl Fault for ThinPipe {
    fn install(&mut self, rig: &Rig, sites: &[usize]) -> Result<Outcome> {
        let site = claimed_number(sites)?;
        limit_bandwidth(site, self.kilobits)?;
        let held = rig.wait(EFFECT_TIMEOUT, || delayed_packets(site).is_ok_and(|packets| packets > 0));
        let what = format!("{}: {} kbit/s", SITES[site], self.kilobits);
        Ok(if held { Outcome::Installed(what) } else { Outcome::Indeterminate(format!("{what}: nothing had to wait")) })
    }

    fn undo(&mut self, _: &Rig, sites: &[usize]) -> Result<()> {
        unlimit_bandwidth(claimed_number(sites)?);
        Ok(())
    }
}
