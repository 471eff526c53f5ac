//! Fires the triggers that a server reaches under normal load.

use std::os::unix::process::ExitStatusExt;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail, ensure};
use hansard_client::ClientError;
use hansard_failpoint::{Kind, Point};
use rand::RngExt;
use rand::seq::IndexedRandom;

use crate::TIMEOUT;
use crate::cluster::{Cluster, INITIAL_NODES, NODES, ROUTERS, ShardPlacement, router};
use crate::plan::{self, Scene};
use crate::process::{POLL_INTERVAL, Trigger};
use crate::run::Run;

/// The interval between two prods. The effect of a prod takes about as long.
const PROD_INTERVAL: Duration = Duration::from_millis(300);
/// The upper bound on the passes that are skipped at a frequently passed point.
const MAX_SKIPPED_PASSES: u32 = 4;
/// `SIGABRT`, with which a process aborts.
const ABORT: i32 = 6;

impl Run {
    /// Fires a trigger on a random server, and checks that the server restarts and that messages are acked again.
    pub(crate) fn round(&mut self, scene: Scene, trigger: Trigger) -> Result<()> {
        let server = match scene {
            Scene::Router => router(self.rng.random_range(0..ROUTERS)),
            _ => self.rng.random_range(0..INITIAL_NODES),
        };
        if scene == Scene::Full {
            self.cluster.servers[server].kill()?;
            self.fire_at_start(server, &trigger)?;
            return self.restart(server);
        }
        let after = if scene == Scene::Send { self.rng.random_range(0..MAX_SKIPPED_PASSES) } else { 0 };
        let trigger = Trigger { after, ..trigger };
        self.cluster.servers[server].arm(&[trigger])?;
        self.await_trigger(server, &trigger, scene)?;
        self.aftermath(server, &trigger)?;
        self.check_enrolled_once()
    }

    /// Waits until a trigger fires, and prods the server towards its fail point meanwhile.
    pub(crate) fn await_trigger(&mut self, server: usize, trigger: &Trigger, scene: Scene) -> Result<()> {
        let until = Instant::now() + TIMEOUT;
        let mut prodded = Instant::now();
        for count in 0_u64.. {
            if self.cluster.servers[server].check_fired(trigger)? {
                break;
            }
            ensure!(Instant::now() < until, "{} does not reach {trigger}", self.cluster.servers[server].name);
            if count == 0 || prodded.elapsed() > PROD_INTERVAL {
                match self.prod(server, scene) {
                    // The trigger may have fired and broken a quorum. The server is restarted once that is noticed.
                    Err(error) if error.downcast_ref::<ClientError>().is_some() => {}
                    done => done?,
                }
                prodded = Instant::now();
            }
            std::thread::sleep(POLL_INTERVAL);
        }
        self.note(server, trigger);
        Ok(())
    }

    fn prod(&mut self, server: usize, scene: Scene) -> Result<()> {
        match scene {
            Scene::Lead => self.make_leader(server, |name| name != "meta"),
            Scene::Enroll => {
                self.make_leader(server, |name| name == "meta")?;
                let stranger = self.cluster.token(&format!("stranger{}", self.rng.random::<u64>()))?;
                let enrolled = self.cluster.runtime.spawn(Cluster::connect(stranger.clone(), 0));
                self.strangers.push((stranger, enrolled));
                Ok(())
            }
            // After a crash, all clients may have moved to the other router and stay there.
            Scene::Router => {
                let stranger = self.cluster.token(&format!("stranger{}", self.rng.random::<u64>()))?;
                if let Some(load) = &self.load {
                    load.visit(&self.cluster, stranger, server - router(0));
                }
                Ok(())
            }
            Scene::HandOver => {
                let places = self.cluster.placements()?;
                let place = places.choose(&mut self.rng).context("there are shards")?;
                let others: Vec<usize> =
                    place.voters.iter().copied().filter(|to| *to != server && Some(*to) != place.leader).collect();
                match others.choose(&mut self.rng) {
                    Some(to) => self.cluster.transfer_leader(&place.id, *to),
                    None => Ok(()),
                }
            }
            _ => Ok(()),
        }
    }

    /// Checks that each user who enrolled while the trigger fired has a single id. The other router has no cached id,
    /// and must get the same one.
    fn check_enrolled_once(&mut self) -> Result<()> {
        for (token, enrolled) in self.strangers.drain(..) {
            let (first, again) = self.cluster.runtime.block_on(async {
                let first = enrolled.await??.person();
                Ok::<_, anyhow::Error>((first, Cluster::connect(token, 1).await?.person()))
            })?;
            ensure!(first == again, "a stranger is {first}, and {again} when it is asked again");
        }
        Ok(())
    }

    /// Makes a node the leader of one more shard that matches `kind`, if it votes in any that another node leads. The
    /// shards that it already leads may have no rooms.
    fn make_leader(&mut self, node: usize, kind: impl Fn(&str) -> bool) -> Result<()> {
        let places = self.cluster.placements()?;
        let may_lead =
            |place: &&ShardPlacement| kind(&place.name) && place.voters.contains(&node) && place.leader != Some(node);
        let others: Vec<&ShardPlacement> = places.iter().filter(may_lead).collect();
        match others.choose(&mut self.rng) {
            Some(place) => self.cluster.transfer_leader(&place.id, node),
            None => Ok(()),
        }
    }

    /// Checks the expected consequences of a fired trigger, and restarts the server.
    fn aftermath(&mut self, server: usize, trigger: &Trigger) -> Result<()> {
        match (trigger.action, trigger.point.kind()) {
            ("crash", _) | ("error", Kind::Step) => self.await_abort(server)?,
            ("delay", Kind::Ack) => return self.await_progress(),
            _ => bail!("{trigger} makes no sense"),
        }
        let scene = match trigger.point {
            Point::SegmentRotated => Some(Scene::Rotated),
            Point::SegmentReleased => Some(Scene::Leftover),
            _ => None,
        };
        for next in scene.map(|scene| plan::of_scene(&self.triggers, scene)).into_iter().flatten() {
            self.fire_at_start(server, &next)?;
        }
        if server < NODES {
            self.fire_startup_trigger(server)?;
        }
        self.restart(server)
    }

    /// Fires one of the remaining startup triggers, if any, on a stopped node.
    fn fire_startup_trigger(&mut self, node: usize) -> Result<()> {
        match self.startup_triggers.pop() {
            Some(trigger) => self.fire_at_start(node, &trigger),
            None => Ok(()),
        }
    }

    /// Fires the startup triggers that remain because there were too few crashes.
    pub(crate) fn fire_remaining_startup_triggers(&mut self) -> Result<()> {
        while !self.startup_triggers.is_empty() {
            let node = self.rng.random_range(0..INITIAL_NODES);
            self.cluster.servers[node].kill()?;
            self.fire_startup_trigger(node)?;
            self.restart(node)?;
        }
        Ok(())
    }

    /// Waits for a server to abort.
    pub(crate) fn await_abort(&mut self, server: usize) -> Result<()> {
        let status = self.cluster.servers[server].wait()?;
        let server = &self.cluster.servers[server];
        ensure!(status.signal() == Some(ABORT), "{} ended with {status}:\n{}", server.name, server.log_tail());
        Ok(())
    }

    /// Starts a stopped server, and waits until the trigger has fired and the process has crashed or refused to start.
    pub(crate) fn fire_at_start(&mut self, server: usize, trigger: &Trigger) -> Result<()> {
        let full = plan::scene(trigger.point) == Scene::Full;
        self.cluster.servers[server].arm(&[*trigger])?;
        self.cluster.servers[server].start(if full { &[("FAILPOINTS_FULL_DISK", "1")] } else { &[] })?;
        self.await_trigger(server, trigger, Scene::Start)?;
        let status = self.cluster.servers[server].wait()?;
        ensure!(!status.success(), "{} exited successfully after {trigger}", self.cluster.servers[server].name);
        Ok(())
    }

    /// Starts a server without triggers, and waits until it is ready and all senders make progress.
    pub(crate) fn restart(&mut self, server: usize) -> Result<()> {
        self.cluster.servers[server].arm(&[])?;
        self.cluster.start(server)?;
        self.cluster.await_ready(server)?;
        self.await_progress()
    }
}
