//! Drives an office scenario from bootstrap to the final checks: the partition, the faults during it, and its ending.

use std::time::Duration;

use anyhow::{Context, Result};
use hansard_domain::meta::compliance::audit::holds;
use hansard_domain::meta::{MetaView, ShardPlace};
use hansard_domain::placement::REPLICAS;
use hansard_domain::{ShardId, office};
use hansard_node::raft::voters_of;
use hansard_storage::Store;
use rand::{RngExt, rngs::StdRng, seq::IndexedRandom};

use super::{
    diary::{Diary, MAIN_ROOMS},
    hosts::{self, BOSTON, OFFICE, PATIENT, PEOPLE},
    invariants::{self, Case},
    story::{Ending, FAULT_DELAY, OfficeFault, Story, Survivors},
};
use crate::{
    content,
    evidence::{self, Evidence},
    features, hooks,
    layout::{SITES, router_name},
    run::{LIVENESS, Run, START},
    trace::note,
};

/// How long users write before the partition.
const BEFORE: Duration = Duration::from_secs(2);
/// The interval between checks of the replicas during the partition.
const POLL_INTERVAL: Duration = Duration::from_millis(50);
/// The minimum time for which users write after the partition. Revoked users try every router meanwhile.
const AFTER: Duration = Duration::from_secs(12);

pub(super) struct Play<'a> {
    pub(super) run: Run<'a>,
    pub(super) story: Story,
    pub(super) diary: Diary,
    rng: StdRng,
    /// The data of the office's nodes at the end of the partition.
    in_office: Option<Evidence>,
    /// How far the office's clocks have jumped, in microseconds.
    jump_us: i64,
}

impl<'a> Play<'a> {
    pub(super) fn new(mut run: Run<'a>, story: Story, diary: Diary) -> Self {
        // The machines of an office that is failed over while still running are out of the operators' reach.
        run.supervisor.reuses_retired = false;
        hosts::set_latencies(&run.sim, story);
        Self { run, story, diary, rng: story.plan().rng("trouble", 0), in_office: None, jump_us: 0 }
    }

    pub(super) fn play(&mut self) -> Result<()> {
        self.prepare()?;
        self.diary.with(|notes| notes.connected.push(Duration::ZERO..self.run.sim.elapsed()));
        self.break_links()?;
        let from = self.run.sim.elapsed();
        note("FAULT the office is partitioned");
        self.diary.with(|notes| (notes.partition_start, notes.isolated_at) = (Some(from), None));
        self.set_wan_link(&hosts::all(self.story), false);
        if self.story.length > FAULT_DELAY {
            self.watch_until(from + FAULT_DELAY)?;
            self.inject_office_fault();
        }
        self.watch_until(from + self.story.length)?;
        let people: Vec<String> = self.run.history.with(|inner| inner.people.values().cloned().collect());
        self.in_office = Some(Evidence::read(&self.stores(true), &people)?);
        self.end_partition();
        self.recover()
    }

    /// Runs until the shards are in their home offices and the users are writing.
    fn prepare(&mut self) -> Result<()> {
        let (story, diary) = (self.story, self.diary.clone());
        let mut shard = None;
        self.run.until("the shards are at home", START, |run| {
            shard = evidence::view(&run.supervisor.stores()).and_then(|view| settled_home(&view, story));
            Ok(shard.is_some())
        })?;
        note("the shards are at home");
        // The users wait meanwhile, because the expiry of their first messages is timed against the partition.
        self.run.start_hooks()?;
        diary.with(|notes| notes.shard = shard);
        self.run.until("everybody is ready", START, |_| Ok(diary.with(|notes| notes.ready == PEOPLE.len() + 2)))?;
        self.run.until("the group conversation exists", START, |run| {
            Ok(run.history.with(|inner| inner.features.room.is_some()))
        })?;
        self.watch_until(self.run.sim.elapsed() + BEFORE)
    }

    fn stores(&self, in_office: bool) -> Vec<(usize, Store)> {
        let nodes = hosts::nodes(self.story, in_office);
        self.run.supervisor.stores().into_iter().filter(|(node, _)| nodes.contains(node)).collect()
    }

    /// Advances time, and notes when the replicas first show the isolation, the legal hold, and the voters of the
    /// failed-over shard.
    pub(super) fn watch_until(&mut self, until: Duration) -> Result<()> {
        let shard = self.diary.with(|notes| notes.shard).context("the office has no shard")?;
        let rows = |stores: Vec<(usize, Store)>, shard| {
            // Asking a store for a shard that it does not have would create the shard.
            let stores = stores.into_iter().filter(move |(_, store)| store.shards().contains(&shard));
            stores.filter_map(move |(_, store)| Some(store.shard(shard).ok()?.rows()))
        };
        while self.run.sim.elapsed() < until {
            let before = self.run.sim.elapsed();
            while self.run.sim.elapsed() < before + POLL_INTERVAL {
                self.run.step()?;
            }
            let now = self.run.sim.elapsed();
            let is_isolated =
                rows(self.stores(true), shard).any(|rows| office::state(&rows).is_ok_and(|is| is.is_isolated()));
            let is_held =
                rows(self.stores(false), ShardId::META).any(|rows| holds(&rows).is_ok_and(|(_, all)| !all.is_empty()));
            // A forced failover continues in a term that no election reaches.
            let marks = rows(self.stores(false), shard).filter_map(|rows| rows.applied());
            let has_voters = marks.filter(|mark| mark.position().0 > u64::from(u32::MAX)).any(|mark| {
                voters_of(&mark.membership).is_ok_and(|sets| sets.iter().all(|voters| voters.len() >= REPLICAS))
            });
            self.diary.with(|notes| {
                notes.has_voters |= has_voters;
                if !notes.has_voters {
                    notes.few_voters_at = now;
                }
                notes.isolated_at = notes.isolated_at.or(is_isolated.then_some(before));
                notes.held_at = notes.held_at.or(is_held.then_some(now));
            });
        }
        Ok(())
    }

    /// Breaks or repairs the links between the given hosts in the office and all hosts outside it.
    pub(super) fn set_wan_link(&self, hosts: &[(String, usize)], is_up: bool) {
        let sim = &self.run.sim;
        for (a, _) in hosts.iter().filter(|(_, site)| *site == OFFICE) {
            for (b, _) in hosts::all(self.story).iter().filter(|(_, site)| *site != OFFICE) {
                let (a, b) = (a.as_str(), b.as_str());
                match (is_up, self.story.delivers_late) {
                    (false, false) => sim.partition(a, b),
                    (false, true) => sim.hold(a, b),
                    (true, false) => sim.repair(a, b),
                    (true, true) => sim.release(a, b),
                }
            }
        }
    }

    /// Injects the story's fault in the office. Half of the time, it also kills a node outside.
    fn inject_office_fault(&mut self) {
        let office = hosts::nodes(self.story, true);
        let (mut ending, mut jump_us) = (Vec::new(), 0);
        match self.story.trouble {
            OfficeFault::AllRestart => ending.clone_from(&office),
            OfficeFault::OneRestarts => ending.extend(office.choose(&mut self.rng)),
            OfficeFault::ClocksBack => jump_us = self.rng.random_range(-25_000_000..-8_000_000),
            OfficeFault::ClocksAhead => jump_us = self.rng.random_range(2_000_000..25_000_000),
            OfficeFault::Nothing => {}
        }
        if self.rng.random() {
            ending.extend(hosts::nodes(self.story, false).choose(&mut self.rng));
        }
        note(&format!("FAULT nodes {ending:?} end, and the office's clocks jump by {jump_us} us"));
        office.iter().for_each(|node| self.run.supervisor.machines[*node].clock.jump(jump_us));
        self.jump_us = jump_us;
        for node in ending {
            let back = self.run.sim.elapsed() + Duration::from_millis(self.rng.random_range(100..1_500));
            self.run.supervisor.kill(&mut self.run.sim, node, self.rng.random(), back);
        }
    }

    fn end_partition(&mut self) {
        self.diary.with(|notes| notes.partition_end = Some(self.run.sim.elapsed()));
        if self.story.ending == Ending::Rejoin {
            note("REPAIR the WAN link is up");
            return self.set_wan_link(&hosts::all(self.story), true);
        }
        note("FAULT the office is destroyed; its users continue from home");
        for node in hosts::nodes(self.story, true) {
            if self.story.survivors != Survivors::Devices {
                let disk = self.run.supervisor.machines[node].remains(self.rng.random());
                self.diary.with(|notes| notes.disks.extend(disk));
            }
            self.run.supervisor.lose(&mut self.run.sim, node, Duration::MAX);
        }
        self.run.sim.crash(router_name(OFFICE));
        self.set_wan_link(&hosts::clients(), true);
    }

    /// Corrects the office's clocks if it has all voters of its shard, as an operator must: a node with a wrong clock
    /// refuses writes, and no other node can lead that shard. Any other shard has to recover with the wrong clocks.
    fn correct_clocks(&self) {
        if self.story.is_inside && self.story.ending == Ending::Rejoin && self.jump_us != 0 {
            note("an operator corrects the office's clocks");
            for node in hosts::nodes(self.story, true) {
                self.run.supervisor.machines[node].clock.jump(-self.jump_us);
            }
        }
    }

    /// Runs until all users can write in all rooms again, and all replicas are equal.
    fn recover(&mut self) -> Result<()> {
        let (diary, to) = (self.diary.clone(), self.run.sim.elapsed());
        self.watch_until(to + AFTER)?;
        self.correct_clocks();
        self.run.history.with(|inner| inner.features.must_stop = true);
        if self.story.ending != Ending::Rejoin {
            self.run.until("the office is failed over", LIVENESS, |_| Ok(diary.with(|notes| notes.is_failed_over)))?;
        }
        let rooms = diary.with(|notes| MAIN_ROOMS.map(|place| notes.rooms[&place].clone()));
        self.run.until("all users write in all rooms again", LIVENESS, |run| {
            let has_ack = |client, room: &String| {
                run.history.with(|inner| {
                    let mut since = inner.done.iter().rev().take_while(|done| done.begun > to);
                    since.any(|done| done.client == client && done.room == *room && done.acked().is_some())
                })
            };
            Ok((0..=PATIENT).all(|client| rooms.iter().all(|room| has_ack(client, room))))
        })?;
        note("all users write again");
        self.run
            .until("every provisional ack is settled", LIVENESS, |_| Ok(diary.with(|notes| notes.unsettled == 0)))?;
        diary.with(|notes| notes.is_over = true);
        self.run.until("no scheduled message is pending", LIVENESS, |run| {
            Ok(run.history.with(|inner| inner.features.has_stopped))
        })?;
        self.run.until("the cluster is healthy", LIVENESS, |run| evidence::is_settled(&run.supervisor.stores()))?;
        self.run.settle()
    }

    pub(super) fn verdict(&self) -> Result<Vec<String>> {
        let in_office = self.in_office.as_ref().context("the run stopped before the partition ended")?;
        let (mut evidence, stores) = (self.run.evidence()?, self.run.supervisor.stores());
        self.diary.with(|notes| {
            let partition = notes.partition_start.unwrap_or_default()..notes.partition_end.unwrap_or_default();
            self.run.history.with(|history| {
                let of_content = content::check(&history.content, &mut evidence)?;
                let case = Case { story: self.story, partition, notes, history, in_office, evidence: &evidence };
                let (mut violations, (usual, moved)) = (invariants::check(&case), case.usual_history());
                violations.extend(of_content);
                violations.extend(features::check(&history.features, &mut evidence));
                violations.extend(hooks::check(&history.hooks, &stores, &mut evidence)?);
                violations.extend(invariants::check_usual(notes, &usual, &moved, &mut evidence));
                Ok(violations)
            })
        })
    }
}

/// Returns the office's shard, once both offices have their voters and a replica of every shard, and that shard has an
/// off-site replica.
fn settled_home(view: &MetaView, story: Story) -> Option<ShardId> {
    let count = |nodes: &[u64], site: usize| nodes.iter().filter(|id| view.site_of(**id) == Some(SITES[site])).count();
    let home = |site: usize| view.places().find(|place| place.is_home(SITES[site]));
    let (office, boston) = (home(OFFICE)?, home(BOSTON)?);
    let has = |place: &ShardPlace, site| count(&place.voters, site) + count(&place.observers, site) > 0;
    let is_settled = count(&office.voters, OFFICE) == 2 + usize::from(story.is_inside)
        && count(&boston.voters, BOSTON) == 2
        && [office, boston].iter().all(|place| place.voters.len() == 3)
        && view.places().all(|place| has(place, OFFICE) && has(place, BOSTON));
    is_settled.then_some(office.shard)
}
