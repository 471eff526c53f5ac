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
        next_step, settled,
        survival::{self, Cost},
    },
};
use rand::{RngExt, rngs::StdRng, seq::IteratorRandom};

use super::{
    commands::Command,
    hosts::{Shared, Task},
    invariants, repairs,
};
use crate::{
    content, evidence, hooks,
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
/// How many commands to draw, in the hope that one moves replicas.
const CHANGE_ATTEMPTS: usize = 12;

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
    /// Whether the users of webhooks and of the other features are active.
    pub(super) has_features: bool,
    loses_during_changes: bool,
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
        let (has_features, loses_during_changes) =
            (super::has_features(plan.seed), super::loses_during_changes(plan.seed));
        Self {
            run,
            shared,
            size,
            has_features,
            loses_during_changes,
            rng,
            routers,
            dead,
            rooms,
            needs_rebuild,
            broken_links,
            faults,
            pairs,
        }
    }

    pub(super) fn play(&mut self) -> Result<()> {
        self.run.until("the cluster exists", START, |run| Ok(run.supervisor.view().is_some()))?;
        (self.size.initial_nodes..self.size.nodes).for_each(|node| self.run.supervisor.start_at(node, Duration::ZERO));
        self.wait(2_000..4_000)?;
        self.run.start_hooks()?;
        for _ in 0..self.rng.random_range(1..=ROUNDS) {
            self.create_rooms()?;
            for _ in 0..self.rng.random_range(2..=5) {
                self.operate()?;
            }
            // The features revoke tokens, so `meta` would never be quiet.
            self.run.history.with(|inner| inner.features.must_stop = true);
            self.settle()?;
            self.check_features()?;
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

    /// Checks the features before any loss. Their invariants do not allow for the loss of provisional changes.
    fn check_features(&mut self) -> Result<()> {
        if !std::mem::take(&mut self.has_features) {
            return Ok(());
        }
        self.run.until("all webhooks are delivered", hooks::DELIVERY, |run| {
            Ok(run.history.with(|inner| inner.hooks.has_stopped))
        })?;
        self.wait(2_000..3_000)?;
        let (stores, mut evidence) = (self.run.supervisor.stores(), self.run.evidence()?);
        let of_hooks = self.run.history.with(|inner| hooks::check(&inner.hooks, &stores, &mut evidence))?;
        let of_content = self.run.history.with(|inner| content::check(&inner.content, &mut evidence))?;
        of_hooks.iter().chain(&of_content).for_each(|what| self.run.findings.add("features", what));
        Ok(())
    }

    /// Runs commands until the replicas have begun to move.
    fn start_change(&mut self) -> Result<()> {
        let before = self.view()?;
        for _ in 0..CHANGE_ATTEMPTS {
            let view = self.view()?;
            if view.places().zip(before.places()).any(|(now, was)| now.voters != was.voters)
                || next_step(&view, |_| true).is_some()
            {
                break;
            }
            Command::draw(&view, &mut self.rng).map(|command| self.command(command, "loss")).transpose()?;
        }
        self.wait(0..1_500)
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
        if self.loses_during_changes {
            self.start_change()?;
        }
        let previewed = settled(evidence::view(&self.run.supervisor.stores()).context("no node knows the cluster")?);
        let previewed = self.loses_during_changes.then_some(previewed);
        self.destroy(machine, whole_site)?;
        // During a change, the worse of the claims for the old and the new placement applies.
        let views = [Some(view), self.loses_during_changes.then(|| self.view()).transpose()?];
        let has_meta = |view: &MetaView| view.meta.iter().all(|meta| repairs::has_quorum(meta, &self.dead));
        self.needs_rebuild = !views.iter().flatten().chain(&previewed).all(has_meta);
        let mut surviving = if self.needs_rebuild { BTreeMap::new() } else { self.rooms.clone() };
        let costs = |view: &MetaView| {
            survival::assess(view, |_| true).into_iter().map(move |claim| match whole_site {
                true => claim.sites.get(site(machine)).copied().unwrap_or_default(),
                false => claim.node,
            })
        };
        // A move takes effect just before `meta` records it, so an outage that its preview predicts is allowed too.
        for (place, cost) in previewed.iter().flat_map(|view| view.places().zip(costs(view))) {
            if cost > Cost::Nothing {
                surviving.remove(&place.shard);
            }
        }
        for view in views.iter().flatten() {
            for (place, cost) in view.places().zip(costs(view)) {
                if cost == Cost::Nothing {
                    ensure!(place.shard != ShardId::META || has_meta(view), "meta was said to survive");
                    continue;
                }
                surviving.remove(&place.shard);
                if cost == Cost::Data && place.voters.iter().all(|id| self.dead.contains(id)) {
                    let room = self.rooms.remove(&place.shard).unwrap_or_default();
                    self.shared.borrow_mut().rooms.remove(&room);
                }
            }
        }
        self.expect_acks("survives_as_claimed", &Vec::from_iter(surviving.into_values()))
    }

    /// Follows the manual until the destroyed nodes have left the cluster, and checks that every room acks again.
    fn repair(&mut self) -> Result<()> {
        let since = self.run.sim.elapsed();
        loop {
            let view = self.view()?;
            let next = repairs::next(&view, &self.dead);
            let has_acked =
                |shard: &ShardId| self.rooms.get(shard).map(|room| self.shared.borrow().rooms[room] > since);
            let may_be_stuck =
                self.loses_during_changes && self.rooms.keys().any(|shard| has_acked(shard) == Some(false));
            if next.is_none() && !may_be_stuck && view.live_nodes().all(|node| !self.dead.contains(&node.info.id)) {
                self.create_rooms()?;
                return self.expect_acks("no_dead_end", &Vec::from_iter(self.rooms.values().cloned()));
            }
            if self.run.sim.elapsed() > since + LIVENESS {
                self.run.findings.add("no_dead_end", &format!("the repair does not get past {next:?}"));
                anyhow::bail!("the cluster stays at {:?}", Vec::from_iter(view.places()));
            }
            // An interrupted move can cost a shard its quorum without `meta` knowing. Operators then see no leader.
            let is_overdue = self.loses_during_changes && self.run.sim.elapsed() > since + RESUME;
            let silent = Vec::from_iter(
                (0..view.shards.len()).filter(|at| is_overdue && has_acked(&view.shards[*at].shard) != Some(true)),
            );
            let next = next.or_else(|| silent.into_iter().choose(&mut self.rng).map(Command::DeclareShardLost));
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
