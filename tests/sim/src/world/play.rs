//! Drives a world through its rounds. Each round has operator commands under faults, a loss, and the repair.

use std::{
    collections::{BTreeMap, BTreeSet},
    ops::Range,
    time::Duration,
};

use anyhow::{Context, Result, ensure};
use hansard_domain::{
    NodeId, ShardId,
    meta::{MetaView, SiteName},
    placement::{
        next_step,
        survival::{self, Cost},
    },
};
use rand::{Rng, rngs::StdRng, seq::IteratorRandom};

use super::{
    commands::Command,
    hosts::{Shared, Task},
    invariants, repairs,
};
use crate::{
    layout::{Size, site},
    run::{LIVENESS, Run, START},
    seed::Plan,
    trace::note,
};

/// The most rounds of a run. The second one starts from whatever the first one's repair has left.
const ROUNDS: usize = 2;
/// For how long `meta` must be unchanged before the layout counts as settled. It exceeds the longest restart.
const QUIET: Duration = Duration::from_secs(10);
/// The time in which a shard that survives a loss must ack again. A home office pauses for 10 s of it.
const RESUME: Duration = Duration::from_secs(30);
/// How often to create a room, in the hope that it lands in a shard that has none.
const ROOM_ATTEMPTS: usize = 4;

pub(super) struct Play<'a> {
    pub(super) run: Run<'a>,
    pub(super) shared: Shared,
    pub(super) size: Size,
    pub(super) rng: StdRng,
    /// The routers that have not been destroyed.
    pub(super) routers: Vec<usize>,
    /// The nodes that have been destroyed.
    pub(super) dead: BTreeSet<NodeId>,
    /// Each shard's room.
    pub(super) rooms: BTreeMap<ShardId, String>,
    /// Whether `meta` has lost its quorum, which only `hansard recover` or a restore can repair.
    pub(super) needs_rebuild: bool,
    pub(super) broken_links: Vec<(String, String)>,
    pub(super) faults: BTreeMap<&'static str, usize>,
    pub(super) pairs: BTreeSet<String>,
}

impl<'a> Play<'a> {
    pub(super) fn new(mut run: Run<'a>, plan: &Plan, shared: Shared) -> Self {
        let (size, rng) = (plan.size, plan.rng("play", 0));
        run.supervisor.reuses_retired = false;
        let (dead, rooms, needs_rebuild, broken_links, faults, pairs) = Default::default();
        let routers = (0..size.routers).collect();
        Self { run, shared, size, rng, routers, dead, rooms, needs_rebuild, broken_links, faults, pairs }
    }

    pub(super) fn play(&mut self) -> Result<()> {
        self.run.until("the cluster exists", START, |run| Ok(run.supervisor.view().is_some()))?;
        (self.size.initial_nodes..self.size.nodes).for_each(|node| self.run.supervisor.start_at(node, Duration::ZERO));
        self.wait(2_000..4_000)?;
        for _ in 0..self.rng.random_range(1..=ROUNDS) {
            self.create_rooms()?;
            for _ in 0..self.rng.random_range(2..=5) {
                self.operate()?;
            }
            self.settle()?;
            self.create_rooms()?;
            self.wait(1_000..3_000)?;
            self.lose()?;
            if self.needs_rebuild {
                break;
            }
            self.repair()?;
        }
        Ok(())
    }

    /// Runs a few commands, perhaps during a fault.
    fn operate(&mut self) -> Result<()> {
        let fault = self.disturb()?;
        for _ in 0..self.rng.random_range(2..=5) {
            let Some(command) = Command::draw(&self.view()?, &mut self.rng) else { continue };
            self.command(command, fault)?;
        }
        self.wait(0..4_000)?;
        self.heal();
        Ok(())
    }

    /// Waits until the replicas are where they will stay.
    fn settle(&mut self) -> Result<()> {
        let mut last_change = (0, Duration::ZERO);
        self.run.until("placement has settled", LIVENESS, |run| {
            let (view, now) = (run.supervisor.view().context("no node knows the cluster")?, run.sim.elapsed());
            if view.revision != last_change.0 {
                last_change = (view.revision, now);
            }
            Ok(now >= last_change.1 + QUIET && next_step(view, |_| true).is_none())
        })
    }

    /// Tries to give each shard a room. A shard gets none if its weight is 0, or if no site's new rooms go to it.
    fn create_rooms(&mut self) -> Result<()> {
        let view = self.view()?;
        for place in view.shards.iter().flat_map(|place| [place; ROOM_ATTEMPTS]) {
            let home = place.home.as_ref().map(|home| &home.site).or(place.confined.iter().choose(&mut self.rng));
            let home = home.map_or(SiteName::COMPANY, String::as_str).to_owned();
            if !self.rooms.contains_key(&place.shard)
                && let Ok(room) = self.attempt(Task::CreateRoom { home })?
                && let Some(place) = view.shard_of(room.parse()?)
            {
                let room = self.rooms.entry(place.shard).or_insert(room);
                self.shared.borrow_mut().rooms.entry(room.clone()).or_default();
            }
        }
        ensure!(!self.rooms.is_empty(), "no room can be created");
        Ok(())
    }

    /// Destroys any node or site, and checks that the shards which were said to survive that keep acking.
    fn lose(&mut self) -> Result<()> {
        let (view, whole_site) = (self.view()?, self.rng.random_ratio(3, 4));
        let claims = survival::assess(&view, |_| true);
        note(&format!("CLAIM {}", survival::summary(&claims)));
        invariants::kept_at_two_sites(&view, &claims).for_each(|what| self.run.findings.add("two_sites", &what));
        let machine = self.run.supervisor.up().into_iter().choose(&mut self.rng).context("no node runs")?;
        self.destroy(machine, whole_site)?;
        let has_meta = view.meta.iter().all(|meta| repairs::has_quorum(meta, &self.dead));
        self.needs_rebuild = !has_meta;
        let mut surviving = Vec::new();
        for (place, claim) in view.places().zip(&claims) {
            let room = self.rooms.get(&place.shard).cloned();
            match if whole_site { claim.sites.get(site(machine)).copied().unwrap_or_default() } else { claim.node } {
                Cost::Nothing if place.shard == ShardId::META => ensure!(has_meta, "meta was said to survive"),
                Cost::Nothing => surviving.extend(room.filter(|_| has_meta)),
                Cost::Data if place.voters.iter().all(|id| self.dead.contains(id)) => {
                    let room = self.rooms.remove(&place.shard).unwrap_or_default();
                    self.shared.borrow_mut().rooms.remove(&room);
                }
                Cost::Outage | Cost::Data => {}
            }
        }
        self.expect_acks("survives_as_claimed", &surviving)
    }

    /// Follows the manual until the destroyed nodes have left the cluster, and checks that every room acks again.
    fn repair(&mut self) -> Result<()> {
        let until = self.run.sim.elapsed() + LIVENESS;
        loop {
            let view = self.view()?;
            let next = repairs::next(&view, &self.dead);
            if next.is_none() && view.live_nodes().all(|node| !self.dead.contains(&node.info.id)) {
                self.create_rooms()?;
                return self.expect_acks("no_dead_end", &Vec::from_iter(self.rooms.values().cloned()));
            }
            if self.run.sim.elapsed() > until {
                self.run.findings.add("no_dead_end", &format!("the repair does not get past {next:?}"));
                anyhow::bail!("the cluster stays at {:?}", Vec::from_iter(view.places()));
            }
            next.map(|command| self.command(command, "repair")).transpose()?;
            self.wait(1_000..2_000)?;
        }
    }

    fn expect_acks(&mut self, invariant: &str, rooms: &[String]) -> Result<()> {
        let (since, shared) = (self.run.sim.elapsed(), self.shared.clone());
        let silent = || Vec::from_iter(rooms.iter().filter(|room| shared.borrow().rooms[*room] <= since));
        let acked = self.run.until("the rooms ack", RESUME, |_| Ok(silent().is_empty()));
        acked.inspect_err(|_| self.run.findings.add(invariant, &format!("the rooms {:?} give no ack", silent())))
    }

    fn command(&mut self, command: Command, during: &str) -> Result<()> {
        let pair = format!("{} + {during}", command.method());
        if self.attempt(Task::Run(command))?.is_ok() {
            self.pairs.insert(pair);
        }
        Ok(())
    }

    fn attempt(&mut self, task: Task) -> Result<Result<String, String>> {
        let router = *self.routers.iter().choose(&mut self.rng).context("no router is left")?;
        self.shared.borrow_mut().task = Some((task, router));
        loop {
            self.run.step()?;
            if let Some(result) = self.shared.borrow_mut().result.take() {
                return Ok(result);
            }
        }
    }

    pub(super) fn view(&self) -> Result<MetaView> {
        self.run.supervisor.view().cloned().context("no node knows the cluster")
    }

    pub(super) fn duration(&mut self, millis: Range<u64>) -> Duration {
        Duration::from_millis(self.rng.random_range(millis))
    }

    pub(super) fn wait(&mut self, millis: Range<u64>) -> Result<()> {
        let until = self.run.sim.elapsed() + self.duration(millis);
        while self.run.sim.elapsed() < until {
            self.run.step()?;
        }
        Ok(())
    }
}
