//! The faults of a world: temporary ones while operators work, and the destruction of a node or site.

use std::time::Duration;

use anyhow::Result;
use rand::RngExt;

use super::{coverage, play::Play};
use crate::{
    layout::{client_name, node_name, router_name, site},
    trace::note,
};

impl Play<'_> {
    /// Starts a fault that lasts until [`Self::heal`], or starts none. Returns its name.
    pub(super) fn disturb(&mut self) -> Result<&'static str> {
        let (node, other) = (self.rng.random_range(0..self.size.nodes), self.rng.random_range(0..self.size.nodes));
        let back = self.run.sim.elapsed() + self.duration(100..8_000);
        let up = self.run.supervisor.up();
        let fault = match self.rng.random_range(0..10) {
            0 if up.contains(&node) => {
                self.run.supervisor.kill(&mut self.run.sim, node, false, back);
                "crash"
            }
            1 => {
                for other in up.into_iter().filter(|other| site(*other) == site(node)) {
                    self.run.supervisor.kill(&mut self.run.sim, other, true, back);
                }
                "site power cut"
            }
            2 if self.size.routers > 1 => {
                self.partition(site(node), None);
                "partition"
            }
            3 if site(node) != site(other) => {
                self.partition(site(node), Some(site(other)));
                "link down"
            }
            4 => {
                self.run.supervisor.machines[node].state().slow = true;
                "slow disk"
            }
            _ => return Ok("no fault"),
        };
        self.record(fault, node)?;
        Ok(fault)
    }

    pub(super) fn heal(&mut self) {
        for (a, b) in std::mem::take(&mut self.broken_links) {
            self.run.sim.repair(a, b);
        }
        self.run.supervisor.machines.iter().for_each(|machine| machine.state().slow = false);
    }

    /// Destroys a machine, or all machines of its site. A site often loses its links first, and keeps running.
    pub(super) fn destroy(&mut self, machine: usize, whole_site: bool) -> Result<()> {
        let is_isolated = whole_site && self.rng.random_ratio(2, 3);
        let fault = match (whole_site, is_isolated) {
            (false, _) => "node lost",
            (true, false) => "site lost",
            (true, true) => "isolated site lost",
        };
        self.record(fault, machine)?;
        if is_isolated {
            self.partition(site(machine), None);
            self.wait(1_000..25_000)?;
        }
        for node in (0..self.size.nodes).filter(|node| *node == machine || (whole_site && site(*node) == site(machine)))
        {
            self.dead.extend(self.run.supervisor.machines[node].state().id);
            self.run.supervisor.lose(&mut self.run.sim, node, Duration::MAX);
        }
        for router in self.routers.extract_if(.., |router| whole_site && site(*router) == site(machine)) {
            self.run.sim.crash(router_name(router));
        }
        self.heal();
        Ok(())
    }

    /// Breaks the links between a site and one other site, or all others.
    fn partition(&mut self, here: &str, there: Option<&str>) {
        let edges = (0..self.size.routers).flat_map(|at| [(router_name(at), site(at)), (client_name(at), site(at))]);
        let hosts: Vec<_> = (0..self.size.nodes).map(|at| (node_name(at), site(at))).chain(edges).collect();
        for (a, _) in hosts.iter().filter(|(_, at)| *at == here) {
            for (b, _) in hosts.iter().filter(|(_, at)| *at != here && there.is_none_or(|there| *at == there)) {
                self.run.sim.partition(a.as_str(), b.as_str());
                self.broken_links.push((a.clone(), b.clone()));
            }
        }
    }

    fn record(&mut self, fault: &'static str, node: usize) -> Result<()> {
        note(&format!("FAULT {fault}: node{node} in {}", site(node)));
        *self.faults.entry(fault).or_default() += 1;
        let features = coverage::features(&self.view()?).chain(self.has_features.then_some("webhooks and content"));
        self.pairs.extend(features.map(|feature| format!("{feature} + {fault}")));
        Ok(())
    }
}
