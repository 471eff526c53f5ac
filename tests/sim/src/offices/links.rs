//! Link failures that come before the office's isolation.

use std::time::Duration;

use anyhow::Result;

use super::{
    hosts::{self, BOSTON, OFFICE},
    play::Play,
    story::LinkFault,
};
use crate::trace::note;

/// How long a flapping link is down, and then up. Each outage is long enough to isolate the office.
const FLAP: Duration = Duration::from_secs(8);
/// How long nodes may take to reconnect once a link is back.
const RECONNECT: Duration = Duration::from_secs(5);
/// How long nodes and routers may take to route around a failed link.
const REROUTE: Duration = Duration::from_secs(14);
/// How long users work over the relay.
const RELAYED: Duration = Duration::from_secs(6);

impl Play<'_> {
    pub(super) fn break_links(&mut self) -> Result<()> {
        note(&format!("FAULT {}", self.story.link_fault.name()));
        match self.story.link_fault {
            LinkFault::Nothing => Ok(()),
            LinkFault::Flapping => (0..2).try_for_each(|_| self.flap()),
            fault => self.break_one_link(fault == LinkFault::OneWay),
        }
    }

    fn flap(&mut self) -> Result<()> {
        let (all, up_at) = (hosts::all(self.story), self.run.sim.elapsed() + FLAP);
        self.set_wan_link(&all, false);
        self.watch_until(up_at)?;
        self.set_wan_link(&all, true);
        self.diary.with(|notes| notes.connected.push(up_at + RECONNECT..up_at + FLAP));
        self.watch_until(up_at + FLAP)
    }

    /// Breaks the link between Boston and the office. Both still reach Denver.
    fn break_one_link(&mut self, is_one_way: bool) -> Result<()> {
        let all = hosts::all(self.story);
        let at = |wanted| all.iter().filter(move |(_, site)| *site == wanted).map(|(host, _)| host.as_str());
        let (from, to) = if self.story.delivers_late { (BOSTON, OFFICE) } else { (OFFICE, BOSTON) };
        let pairs: Vec<(&str, &str)> = at(from).flat_map(|a| at(to).map(move |b| (a, b))).collect();
        for &(a, b) in &pairs {
            if is_one_way { self.run.sim.partition_oneway(a, b) } else { self.run.sim.partition(a, b) }
        }
        let rerouted = self.run.sim.elapsed() + REROUTE;
        self.diary.with(|notes| notes.connected.push(rerouted..rerouted + RELAYED));
        self.watch_until(rerouted + RELAYED)?;
        pairs.into_iter().for_each(|(a, b)| self.run.sim.repair(a, b));
        Ok(())
    }
}
