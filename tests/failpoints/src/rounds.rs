//! Fires the triggers that a server reaches under normal load.

use std::os::unix::process::ExitStatusExt;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail, ensure};
use hansard_client::ClientError;
use hansard_failpoint::{Kind, Point};
use rand::Rng;
use rand::seq::IndexedRandom;

use crate::PATIENCE;
use crate::cluster::{Cluster, FOUNDERS, NODES, Place, ROUTERS, router};
use crate::plan::{self, Scene};
use crate::process::{GLANCE, Order};
use crate::run::Run;

/// The interval between two prods. The effect of a prod takes about as long.
const PROD: Duration = Duration::from_millis(300);
/// The upper bound on the passes that are skipped at a frequently passed point.
const AFTER: u32 = 4;
/// `SIGABRT`, with which a process aborts.
const ABORT: i32 = 6;

impl Run {
    /// Fires a trigger on a random server, and checks that the server restarts and that messages are acked again.
    pub(crate) fn round(&mut self, scene: Scene, order: Order) -> Result<()> {
        let server = match scene {
            Scene::Router => router(self.rng.random_range(0..ROUTERS)),
            _ => self.rng.random_range(0..FOUNDERS),
        };
        if scene == Scene::Full {
            self.cluster.servers[server].kill()?;
            self.obeys_at_start(server, &order)?;
            return self.back(server);
        }
        let after = if scene == Scene::Talk { self.rng.random_range(0..AFTER) } else { 0 };
        let order = Order { after, ..order };
        self.cluster.servers[server].tell(&[order])?;
        self.obeys(server, &order, scene)?;
        self.aftermath(server, &order)?;
        self.enrolled_once()
    }

    /// Waits until a trigger fires, and prods the server towards its fail point meanwhile.
    pub(crate) fn obeys(&mut self, server: usize, order: &Order, scene: Scene) -> Result<()> {
        let until = Instant::now() + PATIENCE;
        let mut prodded = Instant::now();
        for count in 0_u64.. {
            if self.cluster.servers[server].has_obeyed(order)? {
                break;
            }
            ensure!(Instant::now() < until, "{} does not reach {order}", self.cluster.servers[server].name);
            if count == 0 || prodded.elapsed() > PROD {
                match self.prod(server, scene) {
                    // The trigger may have fired and broken a quorum. The server is restarted once that is noticed.
                    Err(error) if error.downcast_ref::<ClientError>().is_some() => {}
                    done => done?,
                }
                prodded = Instant::now();
            }
            std::thread::sleep(GLANCE);
        }
        self.note(server, order);
        Ok(())
    }

    fn prod(&mut self, server: usize, scene: Scene) -> Result<()> {
        match scene {
            Scene::Lead => self.have_lead(server, |name| name != "meta"),
            Scene::Enroll => {
                self.have_lead(server, |name| name == "meta")?;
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
                let places = self.cluster.places()?;
                let place = places.choose(&mut self.rng).context("there are shards")?;
                let others: Vec<usize> =
                    place.voters.iter().copied().filter(|to| *to != server && Some(*to) != place.leader).collect();
                match others.choose(&mut self.rng) {
                    Some(to) => self.cluster.hand_over(&place.id, *to),
                    None => Ok(()),
                }
            }
            _ => Ok(()),
        }
    }

    /// Checks that each user who enrolled while the trigger fired has a single id. The other router has no cached id,
    /// and must get the same one.
    fn enrolled_once(&mut self) -> Result<()> {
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
    fn have_lead(&mut self, node: usize, kind: impl Fn(&str) -> bool) -> Result<()> {
        let places = self.cluster.places()?;
        let may_lead = |place: &&Place| kind(&place.name) && place.voters.contains(&node) && place.leader != Some(node);
        let others: Vec<&Place> = places.iter().filter(may_lead).collect();
        match others.choose(&mut self.rng) {
            Some(place) => self.cluster.hand_over(&place.id, node),
            None => Ok(()),
        }
    }

    /// Checks the expected consequences of a fired trigger, and restarts the server.
    fn aftermath(&mut self, server: usize, order: &Order) -> Result<()> {
        match (order.action, order.point.kind()) {
            ("crash", _) => self.aborts(server)?,
            ("error", Kind::Step) => self.aborts(server)?,
            ("error", Kind::Reserve) => {
                self.goes_on()?;
                // The server continues without the reserve, or exits if it has no alternative.
                if self.cluster.servers[server].status()?.is_none() {
                    return Ok(());
                }
                self.aborts(server)?;
            }
            ("delay", Kind::Ack) => return self.goes_on(),
            _ => bail!("{order} makes no sense"),
        }
        let scene = match order.point {
            Point::SegmentRotated => Some(Scene::Rotated),
            Point::SegmentReleased => Some(Scene::Leftover),
            _ => None,
        };
        for next in scene.map(|scene| plan::of(&self.orders, scene)).into_iter().flatten() {
            self.obeys_at_start(server, &next)?;
        }
        if server < NODES {
            self.stumble(server)?;
        }
        self.back(server)
    }

    /// Fires one of the remaining startup triggers, if any, on a stopped node.
    fn stumble(&mut self, node: usize) -> Result<()> {
        match self.starts.pop() {
            Some(order) => self.obeys_at_start(node, &order),
            None => Ok(()),
        }
    }

    /// Fires the startup triggers that remain because there were too few crashes.
    pub(crate) fn starts(&mut self) -> Result<()> {
        while !self.starts.is_empty() {
            let node = self.rng.random_range(0..FOUNDERS);
            self.cluster.servers[node].kill()?;
            self.stumble(node)?;
            self.back(node)?;
        }
        Ok(())
    }

    /// Waits for a server to abort.
    pub(crate) fn aborts(&mut self, server: usize) -> Result<()> {
        let status = self.cluster.servers[server].wait()?;
        let server = &self.cluster.servers[server];
        ensure!(status.signal() == Some(ABORT), "{} ended with {status}:\n{}", server.name, server.last_words());
        Ok(())
    }

    /// Starts a stopped server, and waits until the trigger has fired and the process has crashed or refused to start.
    pub(crate) fn obeys_at_start(&mut self, server: usize, order: &Order) -> Result<()> {
        let full = plan::scene(order.point) == Scene::Full;
        self.cluster.servers[server].tell(&[*order])?;
        self.cluster.servers[server].start(if full { &[("FAILPOINTS_FULL_DISK", "1")] } else { &[] })?;
        self.obeys(server, order, Scene::Start)?;
        let status = self.cluster.servers[server].wait()?;
        ensure!(!status.success(), "{} exited successfully after {order}", self.cluster.servers[server].name);
        Ok(())
    }

    /// Starts a server without triggers, and waits until it is ready and all senders make progress.
    pub(crate) fn back(&mut self, server: usize) -> Result<()> {
        self.cluster.servers[server].tell(&[])?;
        self.cluster.start(server)?;
        self.cluster.serves(server)?;
        self.goes_on()
    }
}
