//! Network faults: links that drop, hold or delay messages in one or both directions, and partitioned sites.

use std::time::Duration;

use rand::RngExt;
use turmoil::Sim;

use super::{Broken, Faults};
use crate::layout::SITES;

impl Faults {
    /// Partitions a whole site, including its users, from the others.
    pub(super) fn partition_site(&mut self, sim: &mut Sim<'_>, now: Duration) {
        let (here, there) = self.size.split(SITES[self.rng.random_range(0..SITES.len())]);
        let until = now + self.length();
        for a in &here {
            for b in &there {
                self.link(sim, Broken::Partition(a.clone(), b.clone()), until, "site link cut");
            }
        }
    }

    /// Breaks one link of a node or router.
    pub(super) fn break_link(&mut self, sim: &mut Sim<'_>, now: Duration) {
        let (a, b) = self.pair();
        let until = now + self.length();
        match self.rng.random_range(0..26) {
            0..9 => self.link(sim, Broken::Partition(a, b), until, "link cut"),
            9..15 => self.link(sim, Broken::OneWay(a, b), until, "link cut one way"),
            15..20 => self.link(sim, Broken::Held(a, b), until, "link held"),
            _ => self.link(sim, Broken::Slow(a, b), until, "link slow"),
        }
    }

    fn pair(&mut self) -> (String, String) {
        let (from, to) = (self.size.servers(), self.size.all_hosts());
        let a = self.rng.random_range(0..from.len());
        let b = (a + self.rng.random_range(1..to.len())) % to.len();
        (from[a].clone(), to[b].clone())
    }

    /// Breaks a link, unless it already has a fault.
    fn link(&mut self, sim: &mut Sim<'_>, broken: Broken, until: Duration, kind: &'static str) {
        let ends = ends(&broken).expect("a fault of a link");
        let taken = |(_, other): &(Duration, Broken)| {
            self::ends(other).is_some_and(|other| other == ends || other == (ends.1, ends.0))
        };
        if self.broken.iter().any(taken) {
            return;
        }
        match &broken {
            Broken::Partition(a, b) => sim.partition(a.as_str(), b.as_str()),
            Broken::OneWay(a, b) => sim.partition_oneway(a.as_str(), b.as_str()),
            Broken::Held(a, b) => sim.hold(a.as_str(), b.as_str()),
            Broken::Slow(a, b) => {
                sim.set_link_max_message_latency(a.as_str(), b.as_str(), Duration::from_millis(800));
            }
            _ => unreachable!("not of a link"),
        }
        self.break_until(until, broken, kind);
    }
}

fn ends(broken: &Broken) -> Option<(&String, &String)> {
    match broken {
        Broken::Partition(a, b) | Broken::OneWay(a, b) | Broken::Held(a, b) | Broken::Slow(a, b) => Some((a, b)),
        _ => None,
    }
}
