//! Keeps machines running, as an orchestrator would: restarts processes that exited, and replaces lost nodes.

use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

use hansard_domain::{
    level::FIRST,
    meta::{MetaView, NodeState},
    placement::REPLICAS,
};
use hansard_storage::Store;
use rand::{RngExt, rngs::StdRng};
use turmoil::Sim;

use crate::{
    evidence,
    findings::{Findings, take_panics},
    layout::{INITIAL_NODES, node_name},
    machine::{Copied, Machine, Outdated},
    operator::Orders,
    seed::Plan,
    trace::note,
    votes::Votes,
};

const POLL_INTERVAL: Duration = Duration::from_millis(500);
/// How long a node with an outdated disk may keep running after all faults are repaired, before its peers must reject
/// it.
const REJECTION_TIMEOUT: Duration = Duration::from_secs(15);

/// Owns the machines, and tracks which are down.
pub(crate) struct Supervisor {
    pub(crate) machines: Vec<Machine>,
    /// The tasks for the simulated operator.
    pub(crate) orders: Orders,
    /// Whether the machine of a decommissioned node starts again, with its old disk or an empty one.
    pub(crate) reuses_retired: bool,
    findings: Findings,
    rng: StdRng,
    /// The machines that are down, and when each starts again.
    down: BTreeMap<usize, Duration>,
    /// The machine and data directory generation of each node id, to check that no id is reused.
    ids: BTreeMap<u64, (usize, u64)>,
    votes: Votes,
    /// The machines whose decommissioning all running nodes know of. A node that has just started may not know until
    /// `meta` has a leader.
    known_retired: BTreeSet<usize>,
    /// When all faults were repaired.
    healed: Option<Duration>,
    /// When each machine last started.
    started: BTreeMap<usize, Duration>,
    last_poll: Duration,
    view: Option<MetaView>,
}

impl Supervisor {
    /// Machines that are not switched on yet must be registered with [`Self::start_at`].
    pub(crate) fn new(plan: &Plan, machines: Vec<Machine>, orders: Orders, findings: Findings) -> Self {
        Self {
            machines,
            orders,
            reuses_retired: true,
            findings: findings.clone(),
            rng: plan.rng("keeper", 0),
            down: BTreeMap::new(),
            ids: BTreeMap::new(),
            votes: Votes::new(findings),
            known_retired: BTreeSet::new(),
            healed: None,
            started: BTreeMap::new(),
            last_poll: Duration::ZERO,
            view: None,
        }
    }

    /// Keeps a machine down until the time `at`.
    pub(crate) fn start_at(&mut self, node: usize, at: Duration) {
        self.down.insert(node, at);
    }

    /// Returns the machines whose process is running.
    pub(crate) fn up(&self) -> Vec<usize> {
        (0..self.machines.len()).filter(|node| !self.down.contains_key(node)).collect()
    }

    /// Returns the newest view of the cluster, as of the last poll.
    pub(crate) fn view(&self) -> Option<&MetaView> {
        self.view.as_ref()
    }

    pub(crate) fn stores(&self) -> Vec<(usize, Store)> {
        self.machines.iter().filter_map(|machine| Some((machine.index, machine.store()?))).collect()
    }

    /// Kills a process, with a power failure if `power` is set. It starts again at `back`.
    pub(crate) fn kill(&mut self, sim: &mut Sim<'_>, node: usize, power: bool, back: Duration) {
        let random = self.rng.random();
        self.machines[node].kill(sim, power, random);
        self.down.insert(node, back);
    }

    /// Permanently destroys a machine's data, and notifies the operator.
    pub(crate) fn lose(&mut self, sim: &mut Sim<'_>, node: usize, back: Duration) {
        if !self.down.contains_key(&node) {
            self.kill(sim, node, false, back);
        }
        self.down.insert(node, back);
        let id = self.machines[node].state().id;
        self.orders.borrow_mut().gone.extend(id);
        self.machines[node].wipe();
    }

    /// Rolls a machine's disk back to an older copy.
    pub(crate) fn roll_back(&mut self, sim: &mut Sim<'_>, node: usize, copied: Copied, back: Duration) {
        self.kill(sim, node, false, back);
        self.machines[node].roll_back(copied);
    }

    /// Whether one node's data may be lost now: all shards have all their voters, and no other data is lost or damaged.
    pub(crate) fn may_lose(&self) -> bool {
        let Some(view) = &self.view else { return false };
        let lost = self
            .orders
            .borrow()
            .gone
            .iter()
            .any(|id| view.nodes.get(id).is_some_and(|node| node.state != NodeState::Decommissioned));
        let leaving = view.nodes.values().any(|node| node.state == NodeState::Decommissioning);
        let is_damaged = |machine: &Machine| {
            let state = machine.state();
            state.damaged || state.outdated == Some(Outdated::Copied)
        };
        let damaged = self.machines.iter().any(is_damaged);
        let active = view.nodes.values().filter(|node| node.state == NodeState::Active).count();
        let is_replicated = view.places().all(|place| place.voters.len() >= REPLICAS);
        !lost && !leaving && !damaged && active >= INITIAL_NODES && is_replicated
    }

    /// Handles panics and failed processes, and starts the machines that are due.
    pub(crate) fn step(&mut self, sim: &mut Sim<'_>, now: Duration) {
        self.handle_panics(sim, now);
        for node in self.up() {
            self.check_machine(sim, node, now);
        }
        let due: Vec<usize> = self.down.iter().filter(|(_, at)| **at <= now).map(|(node, _)| *node).collect();
        for node in due {
            self.down.remove(&node);
            self.started.insert(node, now);
            self.known_retired.retain(|retired| *retired == node);
            note(&format!("node{node} starts"));
            sim.bounce(node_name(node));
        }
        if now >= self.last_poll + POLL_INTERVAL {
            self.last_poll = now;
            self.poll(sim, now);
        }
    }

    /// Repairs all disks, and schedules every machine to start now.
    pub(crate) fn heal(&mut self, sim: &mut Sim<'_>, now: Duration) {
        for node in 0..self.machines.len() {
            self.machines[node].repair_disk();
            let mut state = self.machines[node].state();
            state.slow = false;
            let (damaged, earlier) = (state.damaged, state.earlier);
            drop(state);
            if earlier {
                self.machines[node].upgrade("it is upgraded".to_owned());
            }
            if damaged {
                note(&format!("node{node} is replaced, as its data is damaged"));
                self.lose(sim, node, now);
            }
        }
        self.down.values_mut().for_each(|at| *at = (*at).min(now));
        self.orders.borrow_mut().faults_ended = true;
        self.healed = Some(now);
    }

    fn check_machine(&mut self, sim: &mut Sim<'_>, node: usize, now: Duration) {
        let machine = &self.machines[node];
        if machine.state().earlier && machine.level().is_some_and(|level| level > FIRST) {
            // An earlier release exits at the first entry that it cannot read.
            machine.upgrade("it cannot serve the feature level in force".to_owned());
        }
        let (doomed, refused, damaged, outdated) = {
            let state = machine.state();
            let refused = state.refused.clone().or_else(|| state.rejected.clone());
            (state.doomed.is_some(), refused, state.damaged, state.outdated)
        };
        if !doomed && machine.disk().injected_errors() + machine.engine().injected_errors() > 0 {
            self.findings.add("ends_on_errors", &format!("node{node} keeps running after its disk has failed"));
            let back = now + self.pause();
            self.kill(sim, node, false, back);
        } else if let Some(why) = refused {
            if !damaged && outdated.is_none() && !self.is_retired(node) {
                self.findings.add("refuses_damage_only", &format!("node{node} does not start: {why}"));
            }
            note(&format!("node{node} is replaced: {why}"));
            let back = now + self.pause();
            self.lose(sim, node, back);
        } else if outdated.is_some() && self.is_overdue(node, now) {
            let what = format!("node{node} keeps running with the disk of a node that is {outdated:?}");
            self.findings.add("outdated_turned_away", &what);
            let back = now + self.pause();
            self.lose(sim, node, back);
        } else if doomed {
            let back = now + self.pause();
            self.kill(sim, node, false, back);
        }
    }

    /// Whether a machine's node is decommissioned. It reads a fresh view, since the node that rejected it may just have
    /// learned that.
    fn is_retired(&self, node: usize) -> bool {
        let id = self.machines[node].state().id;
        let view = evidence::view(&self.stores());
        view.zip(id).is_some_and(|(view, id)| has_state(&view, id, NodeState::Decommissioned))
    }

    /// Whether every other running node has applied the decommissioning of a machine's node.
    fn all_know_retired(&self, node: usize) -> bool {
        let id = self.machines[node].state().id;
        self.stores().iter().filter(|(other, _)| *other != node).all(|other| {
            evidence::view([other]).zip(id).is_some_and(|(view, id)| has_state(&view, id, NodeState::Decommissioned))
        })
    }

    /// Whether a machine with outdated data has run for longer than detection may take without faults.
    fn is_overdue(&self, node: usize, now: Duration) -> bool {
        let state = self.machines[node].state();
        let harmless = state.outdated == Some(Outdated::Copied) && !state.lacking;
        let since = self.healed.max(self.started.get(&node).copied());
        self.healed.is_some() && !harmless && since.is_some_and(|since| now > since + REJECTION_TIMEOUT)
    }

    /// Kills the processes that panicked, as would happen in production. A panic is a violation unless the data is
    /// damaged.
    fn handle_panics(&mut self, sim: &mut Sim<'_>, now: Duration) {
        for (host, what) in take_panics() {
            let machine = self.machines.iter().find(|machine| node_name(machine.index) == host).cloned();
            let damaged = machine.as_ref().is_some_and(|machine| machine.state().damaged);
            if !damaged {
                self.findings.add("no_panics", &format!("{host}: {what}"));
            }
            note(&format!("PANIC on {host}: {what}"));
            if let Some(machine) = machine.filter(|machine| !self.down.contains_key(&machine.index)) {
                let back = now + self.pause();
                self.kill(sim, machine.index, false, back);
            }
        }
    }

    fn pause(&mut self) -> Duration {
        Duration::from_millis(self.rng.random_range(100..2_000))
    }

    fn poll(&mut self, sim: &mut Sim<'_>, now: Duration) {
        self.check_ids();
        for machine in &self.machines {
            self.votes.observe(machine, self.known_retired.contains(&machine.index));
        }
        self.view = evidence::view(&self.stores()).or_else(|| self.view.take());
        let Some(view) = self.view.as_ref().filter(|_| self.reuses_retired) else { return };
        let retired = |machine: &&Machine| {
            let state = machine.state();
            let is_gone = state.id.is_some_and(|id| has_state(view, id, NodeState::Decommissioned));
            is_gone && state.outdated != Some(Outdated::Decommissioned)
        };
        let retired: Vec<usize> = self.machines.iter().filter(retired).map(|machine| machine.index).collect();
        for node in retired {
            let old = self.rng.random();
            note(&format!(
                "node{node} is decommissioned; it comes back with {} disk",
                if old { "its old" } else { "an empty" }
            ));
            if self.all_know_retired(node) {
                self.known_retired.insert(node);
            } else {
                self.known_retired.remove(&node);
            }
            let back = now + self.pause();
            if !self.down.contains_key(&node) {
                self.kill(sim, node, false, back);
            }
            self.down.insert(node, back);
            match old {
                true => self.machines[node].state().outdated = Some(Outdated::Decommissioned),
                false => self.machines[node].wipe(),
            }
        }
    }

    fn check_ids(&mut self) {
        for machine in &self.machines {
            let state = machine.state();
            let Some(id) = state.id else { continue };
            let owner = (machine.index, state.generation);
            if *self.ids.entry(id).or_insert(owner) != owner {
                self.findings.add("ids_never_reused", &format!("node{} has id {id}, which was in use", machine.index));
            }
        }
    }
}

fn has_state(view: &MetaView, id: u64, state: NodeState) -> bool {
    view.nodes.get(&id).is_some_and(|node| node.state == state)
}
