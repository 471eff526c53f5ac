//! Adds latency to all traffic in and out of a site.

use std::net::TcpStream;
use std::time::{Duration, Instant};

use anyhow::{Context, Result};
use rand::RngExt;

use super::{Fault, Kind, Lane, Outcome, claimed_number};
use crate::claims::Needs;
use crate::host::network::{SITES, insert_taps, remove_taps, switch};
use crate::host::process::Process;
use crate::rig::Rig;

pub(super) const KIND: Kind = Kind {
    name: "wan_delay",
    lane: Lane::Disturb,
    needs: Needs::WanLink,
    seconds: 5..=15,
    draw: |rng, _| Box::new(WanDelay { delay_ms: rng.random_range(10..=120), relay: None }),
};

struct WanDelay {
    delay_ms: u64,
    relay: Option<Process>,
}

impl Fault for WanDelay {
    fn install(&mut self, rig: &Rig, sites: &[usize]) -> Result<Outcome> {
        let site = claimed_number(sites)?;
        self.relay = Some(delay(rig, site, self.delay_ms)?);
        let slot = rig.slots.iter().find(|slot| slot.site == site).context("a site has nodes")?;
        // The first attempt may be delayed while the bridges learn the new path.
        let tries = (0..3).map(|_| round_trip(&slot.address)).collect::<Result<Vec<Duration>>>()?;
        let took = tries.into_iter().min().unwrap_or_default();
        let what = format!("{}: {} ms each way; connecting took {took:?}", SITES[site], self.delay_ms);
        let took_effect = took >= Duration::from_millis(2 * self.delay_ms);
        Ok(if took_effect { Outcome::Installed(what) } else { Outcome::Indeterminate(what) })
    }

    fn undo(&mut self, _: &Rig, sites: &[usize]) -> Result<()> {
        let joined = remove_taps(claimed_number(sites)?);
        if let Some(relay) = self.relay.take() {
            relay.kill()?;
        }
        joined
    }
}

/// Delays all traffic in and out of a site. Returns the relay process.
pub(crate) fn delay(rig: &Rig, site: usize, delay_ms: u64) -> Result<Process> {
    let [far, near] = insert_taps(site)?;
    let program = std::env::current_exe()?.display().to_string();
    let delay = delay_ms.to_string();
    let relay = Process {
        namespace: switch(),
        command: [&*program, "carry", "--delay-ms", &delay, &far, &near].map(str::to_owned).to_vec(),
        environment: Default::default(),
        cgroups: vec![],
        log: rig.paths.logs.join("carrier.log"),
        child: None.into(),
    };
    relay.start()?;
    Ok(relay)
}

/// Measures the time until a connection is accepted or refused.
fn round_trip(address: &str) -> Result<Duration> {
    let before = Instant::now();
    // No listener is needed, since a refusal takes the same round trip.
    let _ = TcpStream::connect_timeout(&format!("{address}:7401").parse()?, Duration::from_secs(3));
    Ok(before.elapsed())
}
