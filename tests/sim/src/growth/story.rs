//! The scenario of a growth seed. The seed's number determines it, so that four consecutive seeds cover all of them.

use std::time::Duration;

use anyhow::{Context, Result};
use rand::RngExt;

use super::FIRST_SEED;
use crate::{
    hooks,
    layout::{INITIAL_NODES, SHARDS, SITES, Size, site},
    seed::Plan,
};

/// The first seed of the large layout.
const FIRST_LARGE_SEED: u64 = 3_000_000_000;
/// The environment variable that sets the number of nodes of the large layout.
const LARGE_NODES: &str = "HANSARD_SIM_NODES";
const DEFAULT_LARGE_NODES: usize = 54;
/// The number of shards per node to which [`Scenario::SiteOutage`] grows.
pub(super) const SHARDS_PER_NODE: usize = 4;

/// The site that gets home shards, and the site that is lost.
pub(super) const OFFICE: &str = SITES[2];
/// An office that wants a copy of every shard, but is outside the confinement.
pub(super) const OUTSIDE: &str = SITES[0];
/// The sites to which shards are confined.
pub(super) const CONFINED: [&str; 2] = [SITES[1], SITES[2]];
/// A router inside the confinement that survives every scenario.
pub(super) const CONFINED_ROUTER: usize = 1;
/// How long the site is lost in [`Scenario::SiteOutage`].
pub(super) const OUTAGE: Duration = Duration::from_secs(20);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Scenario {
    /// The faults of the main simulation.
    RandomFaults,
    /// An office with home shards and confined shards is destroyed and failed over.
    Failover,
    /// A site is lost while nodes join the other sites, and then returns with new nodes of its own.
    SiteOutage,
}

/// The parameters of one growth seed.
#[derive(Clone, Copy, Debug)]
pub(super) struct Story {
    pub(super) seed: u64,
    pub(super) scenario: Scenario,
    pub(super) size: Size,
    /// Whether there are offices, and shards that are added for an office or confined.
    pub(super) has_offices: bool,
}

impl Story {
    pub(super) fn new(seed: u64) -> Result<Self> {
        let size = |nodes, initial_nodes| Size { nodes, initial_nodes, routers: SITES.len(), shards: SHARDS };
        let scenario_seed = hooks::scenario_seed(seed);
        let (scenario, size, has_offices) = match (scenario_seed - FIRST_SEED) % 4 {
            _ if scenario_seed >= FIRST_LARGE_SEED => (Scenario::SiteOutage, large_size()?, false),
            0 => (Scenario::RandomFaults, size(7, INITIAL_NODES), true),
            // Three nodes inside the confinement survive.
            1 => (Scenario::Failover, size(8, 8), true),
            2 => (Scenario::RandomFaults, size(5, INITIAL_NODES), false),
            _ => (Scenario::SiteOutage, size(6, INITIAL_NODES), false),
        };
        Ok(Self { seed, scenario, size, has_offices })
    }

    /// Returns the time step. It is coarse where there are many replicas.
    pub(super) fn tick(self) -> Duration {
        Duration::from_millis(if self.scenario == Scenario::RandomFaults { 2 } else { 5 })
    }

    pub(super) fn plan(self) -> Plan {
        let (usual, size) = (Plan::new(self.seed), self.size);
        let mut rng = usual.rng("story", 0);
        let clock = |_| (rng.random_range(-2_000_000..2_000_000), rng.random_range(-20_000..20_000));
        let clocks = (0..size.nodes + size.routers).map(clock).collect();
        let switch_on = |node| {
            let is_lost = self.scenario == Scenario::SiteOutage && site(node) == OFFICE;
            Duration::from_millis(rng.random_range(0..10_000)) + if is_lost { OUTAGE } else { Duration::ZERO }
        };
        let switched_on = (size.initial_nodes..size.nodes).map(switch_on).collect();
        let upgraded = usual.upgraded && self.scenario == Scenario::RandomFaults;
        // A leap of years would make revocations expire.
        Plan { size, clocks, switched_on, upgraded, leap: None, ..usual }
    }

    /// Returns the routers that are running at the end.
    pub(super) fn surviving_routers(self) -> Vec<usize> {
        (0..self.size.routers).filter(|router| self.scenario != Scenario::Failover || site(*router) != OFFICE).collect()
    }
}

fn large_size() -> Result<Size> {
    let nodes = match std::env::var(LARGE_NODES) {
        Ok(nodes) => nodes.parse().ok().filter(|nodes: &usize| *nodes >= 6 && nodes.is_multiple_of(SITES.len())),
        Err(_) => Some(DEFAULT_LARGE_NODES),
    };
    let nodes = nodes.with_context(|| format!("{LARGE_NODES} must be a multiple of 3, and at least 6"))?;
    let routers = (nodes * 2 / 9).max(SITES.len());
    Ok(Size { nodes, initial_nodes: INITIAL_NODES, routers, shards: INITIAL_NODES * SHARDS_PER_NODE })
}
