//! Process faults: kills, power failures, release changes and loss of data.

use std::time::Duration;

use hansard_domain::level::FIRST;
use rand::RngExt;
use turmoil::Sim;

use super::{Broken, Faults};
use crate::{layout, supervisor::Supervisor, trace::note};

impl Faults {
    /// Kills one node, with or without a power failure.
    pub(super) fn crash(&mut self, sim: &mut Sim<'_>, supervisor: &mut Supervisor, now: Duration) {
        let (power, back) = (self.rng.random_bool(0.5), now + self.length());
        let Some(node) = self.some_node(supervisor) else { return };
        note(&format!("FAULT node{node} stops {}", if power { "by a power cut" } else { "by a kill" }));
        supervisor.kill(sim, node, power, back);
        self.count(if power { "power cut" } else { "kill" });
    }

    /// Restarts one node with the newer release or, while the feature level allows it, the earlier one.
    pub(super) fn switch_release(&mut self, sim: &mut Sim<'_>, supervisor: &mut Supervisor, now: Duration) {
        let (back_again, back) = (self.rng.random_ratio(1, 3), now + self.length());
        let Some(node) = self.some_node(supervisor) else { return };
        let machine = &supervisor.machines[node];
        let earlier = !machine.state().earlier;
        if earlier && (!back_again || machine.level().is_none_or(|level| level > FIRST)) {
            return;
        }
        note(&format!(
            "FAULT node{node} stops, and comes back with {} release",
            if earlier { "the earlier" } else { "the newer" }
        ));
        machine.state().earlier = earlier;
        supervisor.kill(sim, node, false, back);
        self.count(if earlier { "downgraded" } else { "upgraded" });
    }

    /// All nodes lose power at once, sometimes while their disks are slow.
    pub(super) fn black_out(&mut self, sim: &mut Sim<'_>, supervisor: &mut Supervisor, now: Duration) {
        if !self.broken.iter().any(|(_, broken)| matches!(broken, Broken::SlowDisk(_))) && self.rng.random() {
            let until = now + Duration::from_secs(2);
            for node in supervisor.up() {
                supervisor.machines[node].state().slow = true;
                self.break_until(until, Broken::SlowDisk(node), "slow disk");
            }
            // New messages are then still being written to every disk when the power fails.
            self.next = now + Duration::from_millis(self.rng.random_range(200..1_500));
            self.blackout_due = true;
            return;
        }
        note("FAULT all nodes end by a power cut");
        for node in supervisor.up() {
            let back = now + self.length();
            supervisor.kill(sim, node, true, back);
        }
        self.count("power cut of all");
    }

    /// Restarts all nodes with different addresses, and updates the configuration of nodes and routers.
    pub(super) fn change_addresses(&mut self, sim: &mut Sim<'_>, supervisor: &mut Supervisor, now: Duration) {
        note("FAULT all nodes change their addresses");
        for node in supervisor.up() {
            let back = now + self.length();
            supervisor.kill(sim, node, false, back);
        }
        layout::change_addresses();
        for router in (0..self.size.routers).filter(|router| !self.is_broken(&Broken::Router(*router))) {
            sim.crash(layout::router_name(router));
            sim.bounce(layout::router_name(router));
        }
        self.count("addresses changed");
    }

    /// Rolls one machine's disk back to an older copy.
    pub(super) fn roll_back(&mut self, sim: &mut Sim<'_>, supervisor: &mut Supervisor, now: Duration) {
        let back = now + self.length();
        let Some(node) = self.some_node(supervisor).filter(|_| now >= self.old_at && supervisor.may_lose()) else {
            return;
        };
        let Some(copied) = self.copies.remove(&node).filter(|copied| supervisor.machines[node].is_own(copied)) else {
            return;
        };
        note(&format!("FAULT the disk of node{node} is put back to an older copy"));
        supervisor.roll_back(sim, node, copied, back);
        self.count(crate::limits::OLD_COPY);
    }

    /// One machine loses its data, and restarts with an empty disk.
    pub(super) fn lose(&mut self, sim: &mut Sim<'_>, supervisor: &mut Supervisor, now: Duration) {
        let back = now + self.length();
        let Some(node) = self.some_node(supervisor).filter(|_| supervisor.may_lose()) else { return };
        note(&format!("FAULT node{node} loses its data"));
        supervisor.lose(sim, node, back);
        self.count("data lost");
    }
}
