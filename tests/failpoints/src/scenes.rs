//! The scenes that need more than normal load: bootstrap, a join, a lagging node, and a leader whose entries are
//! overwritten.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use hansard_client::ClientError;
use hansard_failpoint::Point;
use rand::RngExt;
use rand::seq::IteratorRandom;

use crate::TIMEOUT;
use crate::cluster::{INITIAL_NODES, JOINER, NODES, ShardPlacement, applied, is_ready};
use crate::plan::{self, Scene};
use crate::process::{POLL_INTERVAL, Trigger};
use crate::run::Run;

/// The number of entries after which the log no longer has those that a stopped node lacks. Snapshots are taken every
/// 100 entries.
const BEHIND: u64 = 230;
/// A shard has senders if its audit log grows by this many entries. A join or a refusal adds one or two to an idle
/// shard.
const MIN_ACTIVE_ENTRIES: u64 = 10;
/// How long a leader that has lost its followers keeps accepting messages that no other node will have.
const ISOLATION_TIME: Duration = Duration::from_millis(300);
/// More than the time that a leadership transfer takes.
const TRANSFER_TIME: Duration = Duration::from_secs(1);
/// The wait before another replica is moved, in case the first was moved back. It exceeds the time for which a moved
/// replica is kept, because there may be only one movable replica, which an earlier move would bring back.
const MOVE_RETRY_DELAY: Duration = Duration::from_secs(90);
/// Long enough for a second replica to be moved and removed.
const REMOVAL_TIMEOUT: Duration = Duration::from_secs(240);

impl Run {
    /// Bootstraps a cluster from three empty disks, while the nodes crash at every fail point on the way.
    pub(crate) fn bootstrap(&mut self) -> Result<()> {
        let mut left = plan::of_scene(&self.triggers, Scene::Bootstrap);
        let mut armed: [Vec<Trigger>; INITIAL_NODES] = Default::default();
        for (node, armed) in armed.iter_mut().enumerate() {
            *armed = self.start_armed(node, &left)?;
        }
        let until = Instant::now() + TIMEOUT;
        while !left.is_empty() || !(0..INITIAL_NODES).all(is_ready) {
            ensure!(Instant::now() < until, "the cluster is not bootstrapped; not fired: {left:?}");
            for (node, armed) in armed.iter_mut().enumerate() {
                let ended = self.cluster.servers[node].status()?.is_some();
                for trigger in armed.iter() {
                    let open = left.iter().position(|open| open == trigger);
                    if let Some(open) = open.filter(|_| self.cluster.servers[node].fired(trigger).unwrap_or(false)) {
                        left.remove(open);
                        self.note(node, trigger);
                    }
                }
                if ended {
                    self.cluster.servers[node].wait()?;
                    *armed = self.start_armed(node, &left)?;
                }
            }
            std::thread::sleep(POLL_INTERVAL);
        }
        // Incarnations are recorded every few seconds, and a trigger can still fire shortly after it is withdrawn.
        let is_due = |trigger: &Trigger| trigger.point == Point::LifeNoted && trigger.action == "crash";
        for (node, armed) in armed.iter().enumerate() {
            self.cluster.servers[node].arm(&[])?;
            if armed.iter().any(is_due) {
                self.cluster.servers[node].kill()?;
                self.cluster.start(node)?;
            }
        }
        (0..INITIAL_NODES).try_for_each(|node| self.cluster.await_ready(node))
    }

    /// Starts a node with the first remaining trigger of each point.
    fn start_armed(&mut self, node: usize, left: &[Trigger]) -> Result<Vec<Trigger>> {
        let mut triggers: Vec<Trigger> = left.to_vec();
        triggers.dedup_by_key(|trigger| trigger.point);
        self.cluster.servers[node].arm(&triggers)?;
        self.cluster.start(node)?;
        Ok(triggers)
    }

    /// A fourth node joins, crashes on the way, and receives replicas. One of them is then moved away again.
    pub(crate) fn join(&mut self) -> Result<()> {
        self.cluster.servers[JOINER].arm(&[])?;
        for trigger in plan::of_scene(&self.triggers, Scene::Joining) {
            self.fire_at_start(JOINER, &trigger)?;
            self.cluster.servers[JOINER].arm(&[])?;
        }
        self.cluster.start(JOINER)?;
        self.cluster.await_ready(JOINER)?;
        let joiner = self.cluster.id(JOINER)?;
        self.cluster.operate(async |client| client.join_node(joiner).await)?;
        let leaving = plan::of_scene(&self.triggers, Scene::Leaving);
        let Some(first) = leaving.first() else { return self.await_progress() };
        let until = Instant::now() + TIMEOUT;
        while !self.move_one_away()? {
            ensure!(Instant::now() < until, "no replica moves to the joiner and away again");
            std::thread::sleep(POLL_INTERVAL * 20);
        }
        self.cluster.servers[JOINER].arm(&[*first])?;
        self.await_progress()
    }

    /// Moves a replica from the joiner to a node that has fewer, so that placement leaves it there. If no node has
    /// fewer, moves one to the joiner from a node that has more. Returns whether a replica was moved away.
    fn move_one_away(&mut self) -> Result<bool> {
        // `meta` manages its own voters, and placement balances the other shards.
        let mut places = self.cluster.placements()?;
        places.retain(|place| place.name != "meta");
        let has = |node| places.iter().filter(|place| place.voters.contains(&node)).count();
        let counts: Vec<usize> = (0..NODES).map(has).collect();
        if counts.iter().max() > counts.iter().min().map(|min| min + 1).as_ref() {
            // Placement has not filled the joiner yet.
            return Ok(false);
        }
        let movable = |from: usize, to: usize| {
            let only = |place: &&ShardPlacement| place.voters.contains(&from) && !place.voters.contains(&to);
            places.iter().find(only)
        };
        let away = (0..INITIAL_NODES).filter(|node| counts[*node] < counts[JOINER]).map(|node| (JOINER, node));
        let here = (0..INITIAL_NODES).filter(|node| counts[*node] > counts[JOINER]).map(|node| (node, JOINER));
        let mut moves = away.chain(here).filter_map(|(from, to)| Some((movable(from, to)?, from, to)));
        let Some((place, from, to)) = moves.next() else { return Ok(false) };
        self.move_replica(&place.id, from, to).map(|taken| taken && from == JOINER)
    }

    /// Requests a move, and returns whether it was accepted.
    fn move_replica(&mut self, shard: &str, from: usize, to: usize) -> Result<bool> {
        let (from, to) = (self.cluster.id(from)?, self.cluster.id(to)?);
        match self.cluster.operate(async |client| client.move_replica(shard, from, to).await) {
            Ok(_) => Ok(true),
            // Another move is in progress, or this one is slow.
            Err(error)
                if matches!(error.downcast_ref(), Some(ClientError::Refused(_) | ClientError::Unknown { .. })) =>
            {
                Ok(false)
            }
            Err(error) => Err(error),
        }
    }

    /// Waits for the joiner to remove the replica that moved away, with a crash at every fail point. A second call does
    /// nothing.
    pub(crate) fn leave(&mut self) -> Result<()> {
        let leaving = plan::of_scene(&self.triggers, Scene::Leaving);
        let Some(first) = leaving.first().filter(|_| !self.left) else { return Ok(()) };
        self.left = true;
        let (until, mut moved) = (Instant::now() + REMOVAL_TIMEOUT, Instant::now());
        while !self.cluster.servers[JOINER].check_fired(first)? {
            ensure!(Instant::now() < until, "the joiner keeps a replica that has moved away");
            if moved.elapsed() > MOVE_RETRY_DELAY {
                self.move_one_away()?;
                moved = Instant::now();
            }
            std::thread::sleep(POLL_INTERVAL);
        }
        self.note(JOINER, first);
        self.await_abort(JOINER)?;
        for trigger in &leaving[1..] {
            self.fire_at_start(JOINER, trigger)?;
        }
        self.restart(JOINER)
    }

    /// A lagging node installs snapshots, with a crash at every fail point. Then its leader crashes while sending one.
    pub(crate) fn behind(&mut self) -> Result<()> {
        let node = self.rng.random_range(0..INITIAL_NODES);
        let mut down = false;
        for trigger in plan::of_scene(&self.triggers, Scene::Behind) {
            // A node that crashed is still as far behind in all shards but one.
            self.on_return(node, down, trigger, |_| Ok(node))?;
            self.note(node, &trigger);
            down = trigger.action == "crash";
            if down {
                self.await_abort(node)?;
                if trigger.point == Point::SnapshotSwitch {
                    self.resumed(node, trigger)?;
                }
            }
        }
        if down {
            self.restart(node)?;
        }
        for trigger in plan::of_scene(&self.triggers, Scene::Ahead) {
            let leader = self.on_return(node, false, trigger, |run| run.leader_over(node))?;
            self.note(leader, &trigger);
            self.await_abort(leader)?;
            self.restart(leader)?;
        }
        self.await_progress()
    }

    /// A node that crashed with a complete but uninstalled snapshot resumes it, and crashes again. The other nodes then
    /// restart, and send a different snapshot. `switch` is the trigger of the first crash.
    fn resumed(&mut self, node: usize, switch: Trigger) -> Result<()> {
        for trigger in plan::of_scene(&self.triggers, Scene::Resumed) {
            let until = Instant::now() + TIMEOUT;
            // Only the leader that began a snapshot resumes it, and leadership may have moved meanwhile.
            while !self.start_until_fired(node, node, &trigger)? {
                ensure!(Instant::now() < until, "node{node} resumes no snapshot");
                self.on_return(node, false, switch, |_| Ok(node))?;
                self.await_abort(node)?;
            }
            self.note(node, &trigger);
            self.await_abort(node)?;
        }
        let replaced = plan::of_scene(&self.triggers, Scene::Replaced);
        if replaced.is_empty() {
            return Ok(());
        }
        for other in (0..NODES).filter(|other| *other != node) {
            self.cluster.servers[other].kill()?;
            self.cluster.servers[other].arm(&[])?;
            self.cluster.start(other)?;
            self.cluster.await_ready(other)?;
        }
        replaced.iter().try_for_each(|trigger| self.fire_at_start(node, trigger))
    }

    /// Repeatedly restarts a node that lags behind the others' logs, until the trigger fires on the node that `target`
    /// chooses. Returns that node. `lacks` means that the node is already stopped and lagging.
    fn on_return(
        &mut self,
        node: usize,
        mut lacks: bool,
        trigger: Trigger,
        target: impl Fn(&mut Self) -> Result<usize>,
    ) -> Result<usize> {
        loop {
            if !std::mem::take(&mut lacks) {
                self.fall_behind(node)?;
            }
            let target = target(self)?;
            if self.start_until_fired(node, target, &trigger)? {
                return Ok(target);
            }
            // The next attempt may choose another node, and this one could then crash late, before it reads that its
            // trigger is withdrawn.
            if target != node {
                self.cluster.servers[target].kill()?;
                self.restart(target)?;
            }
        }
    }

    /// Kills a node, and waits until the others have purged entries that it lacks in every shard with senders. Some
    /// shards may have no rooms.
    fn fall_behind(&mut self, node: usize) -> Result<()> {
        self.cluster.servers[node].kill()?;
        let before = newest(node)?;
        let until = Instant::now() + TIMEOUT;
        let meta = "0".repeat(32);
        loop {
            let now = newest(node)?;
            let grown = before.iter().filter(|(shard, _)| **shard != meta).filter_map(|(shard, (index, entries))| {
                let (now_index, now_entries) = now.get(shard)?;
                (*now_entries >= entries + MIN_ACTIVE_ENTRIES).then(|| now_index - index)
            });
            if grown.min().is_some_and(|min| min >= BEHIND) {
                return Ok(());
            }
            ensure!(Instant::now() < until, "the others do not get ahead: {before:?} became {now:?}");
            std::thread::sleep(POLL_INTERVAL * 10);
        }
    }

    /// Arms `target` with a trigger, and starts `node`. Returns `true` when the trigger fires, or `false` if `node`
    /// catches up first.
    fn start_until_fired(&mut self, node: usize, target: usize, trigger: &Trigger) -> Result<bool> {
        // Read this before arming, because a node that has crashed cannot be queried.
        let wanted = newest(node)?;
        self.cluster.servers[node].arm(&[])?;
        self.cluster.servers[target].arm(&[*trigger])?;
        self.cluster.start(node)?;
        let until = Instant::now() + TIMEOUT;
        loop {
            // A node that has just started reports no replicas yet.
            let caught_up = is_ready(node)
                && applied(node).is_ok_and(|replicas| {
                    replicas
                        .iter()
                        .all(|(shard, (index, _))| wanted.get(shard).is_none_or(|(wanted, _)| index >= wanted))
                });
            if self.cluster.servers[target].check_fired(trigger)? {
                return Ok(true);
            }
            if caught_up {
                return Ok(false);
            }
            ensure!(Instant::now() < until, "{} does not reach {trigger}", self.cluster.servers[target].name);
            std::thread::sleep(POLL_INTERVAL);
        }
    }

    /// Returns an initial node that leads a shard in which `node` votes. The choice is random, because a shard may have
    /// no rooms.
    fn leader_over(&mut self, node: usize) -> Result<usize> {
        let places = self.cluster.placements()?;
        let led = places.iter().filter(|place| place.name != "meta" && place.voters.contains(&node));
        let leaders = led.filter_map(|place| place.leader).filter(|leader| *leader != node && *leader < INITIAL_NODES);
        leaders.choose(&mut self.rng).context("no initial node leads a shard in which the node votes")
    }

    /// A leader appends entries that no other node receives, and returns after the others have continued without it.
    pub(crate) fn overruled(&mut self) -> Result<()> {
        let node = self.rng.random_range(0..INITIAL_NODES);
        for trigger in plan::of_scene(&self.triggers, Scene::Overruled) {
            let until = Instant::now() + TIMEOUT;
            loop {
                self.leads_many(node)?;
                self.diverge(node)?;
                let fired = self.start_until_fired(node, node, &trigger)?;
                self.slow(false);
                if fired {
                    break;
                }
                self.cluster.servers[node].arm(&[])?;
                ensure!(Instant::now() < until, "no unreplicated entry of node{node} is overwritten");
            }
            self.note(node, &trigger);
            self.await_abort(node)?;
            self.restart(node)?;
        }
        Ok(())
    }

    fn slow(&self, slow: bool) {
        if let Some(load) = &self.load {
            load.slow(slow);
        }
    }

    /// Makes a node the leader of at least half of the room shards in which it votes. A restarted node leads none for a
    /// while, and so would append nothing. It cannot wait for all shards, because a replica may be moving away.
    fn leads_many(&mut self, node: usize) -> Result<()> {
        let until = Instant::now() + TIMEOUT;
        loop {
            let places = self.cluster.placements()?;
            let voted = places.iter().filter(|place| place.name != "meta" && place.voters.contains(&node));
            let (led, others): (Vec<_>, Vec<_>) = voted.partition(|place| place.leader == Some(node));
            if led.len() >= others.len() {
                return Ok(());
            }
            ensure!(Instant::now() < until, "node{node} does not get to lead {others:?}");
            others.into_iter().try_for_each(|place| self.cluster.transfer_leader(&place.id, node))?;
            std::thread::sleep(TRANSFER_TIME);
        }
    }

    /// Kills all other nodes, then `node`, and lets the others continue without it.
    fn diverge(&mut self, node: usize) -> Result<()> {
        let others: Vec<usize> = (0..NODES).filter(|other| *other != node).collect();
        for other in &others {
            self.cluster.servers[*other].kill()?;
        }
        std::thread::sleep(ISOLATION_TIME);
        self.cluster.servers[node].kill()?;
        // Write few entries. If the others purged the point where the logs diverge, the node would get a snapshot
        // instead.
        self.slow(true);
        for other in &others {
            self.cluster.servers[*other].arm(&[])?;
            self.cluster.start(*other)?;
        }
        others.into_iter().try_for_each(|other| self.cluster.await_ready(other))?;
        self.await_progress()
    }
}

/// Returns the highest applied index and audit log size of each shard among all nodes other than `except`.
fn newest(except: usize) -> Result<BTreeMap<String, (u64, u64)>> {
    let mut newest = BTreeMap::new();
    for node in (0..NODES).filter(|node| *node != except) {
        for (shard, (index, entries)) in applied_with_retry(node)? {
            let known = newest.entry(shard).or_insert((index, entries));
            *known = (index.max(known.0), entries.max(known.1));
        }
    }
    Ok(newest)
}

/// Like [`applied`], but retries, because a node on a busy machine may respond late.
fn applied_with_retry(node: usize) -> Result<BTreeMap<String, (u64, u64)>> {
    let until = Instant::now() + TIMEOUT;
    loop {
        match applied(node) {
            Err(_) if Instant::now() < until => std::thread::sleep(POLL_INTERVAL * 10),
            result => return result.with_context(|| format!("node{node} does not report its applied indexes")),
        }
    }
}
