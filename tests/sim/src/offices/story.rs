//! The scenario of an office seed. The seed's number determines how the partition ends and which fault occurs during
//! it, so that any twenty consecutive seeds cover every combination.

use std::time::Duration;

use rand::RngExt;

use super::FIRST_SEED;
use crate::{
    hooks,
    layout::{SITES, Size},
    seed::Plan,
};

/// The offices' lease. It is longer than routers otherwise keep serving without updates from `meta`.
pub(super) const LEASE: Duration = Duration::from_secs(20);
/// An office becomes isolated after this long without contact: a quarter of the lease.
pub(super) const SILENCE: Duration = Duration::from_secs(5);
/// The time from the start of the partition to the fault in the office.
pub(super) const FAULT_DELAY: Duration = Duration::from_secs(10);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Ending {
    /// The WAN link is repaired.
    Rejoin,
    /// The office is destroyed, and two operators declare it gone.
    Fire,
    /// The office is failed over while it still runs, without being declared gone, and is destroyed afterwards.
    LiveFailover,
}

impl Ending {
    pub(super) fn name(self) -> &'static str {
        match self {
            Self::Rejoin => "partition and repair",
            Self::Fire => "failover after destruction",
            Self::LiveFailover => "failover while running",
        }
    }
}

/// The fault that occurs in the office during the partition.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum OfficeFault {
    AllRestart,
    ClocksBack,
    OneRestarts,
    ClocksAhead,
    Nothing,
}

impl OfficeFault {
    const ALL: [Self; 5] = [Self::AllRestart, Self::ClocksBack, Self::OneRestarts, Self::ClocksAhead, Self::Nothing];

    pub(super) fn name(self) -> &'static str {
        match self {
            Self::AllRestart => "office restarted",
            Self::ClocksBack => "clocks set back",
            Self::OneRestarts => "node restarted",
            Self::ClocksAhead => "clocks set ahead",
            Self::Nothing => "no trouble",
        }
    }
}

/// What happens to the links before the office is isolated.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum LinkFault {
    Nothing,
    Flapping,
    OneLink,
    OneWay,
}

impl LinkFault {
    pub(super) fn name(self) -> &'static str {
        match self {
            Self::Nothing => "steady links",
            Self::Flapping => "flapping link",
            Self::OneLink => "one link down",
            Self::OneWay => "one link down one way",
        }
    }
}

/// The data sources that survive the loss of an office.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Survivors {
    DevicesAndDisks,
    Devices,
    Disks,
}

/// The parameters of one office seed.
#[derive(Clone, Copy, Debug)]
pub(super) struct Story {
    pub(super) seed: u64,
    /// Whether the office has a third node, and so all voters of its shard.
    pub(super) is_inside: bool,
    /// Whether traffic sent during the partition is delivered afterwards, instead of being dropped.
    pub(super) delivers_late: bool,
    /// The duration of the partition.
    pub(super) length: Duration,
    pub(super) ending: Ending,
    pub(super) trouble: OfficeFault,
    pub(super) link_fault: LinkFault,
    pub(super) survivors: Survivors,
    pub(super) is_strict: bool,
}

impl Story {
    pub(super) fn new(seed: u64) -> Self {
        let (number, mut rng) = (hooks::scenario_seed(seed) - FIRST_SEED, Plan::new(seed).rng("story", 0));
        let (ending, millis) = match number % 4 {
            0 => (Ending::Rejoin, 14_000..18_000),
            1 => (Ending::Rejoin, 26_000..30_000),
            // Every second destruction happens before the office has noticed its isolation.
            2 if number % 8 == 2 => (Ending::Fire, 2_500..4_000),
            2 => (Ending::Fire, 14_000..18_000),
            _ => (Ending::LiveFailover, 30_000..34_000),
        };
        let length = Duration::from_millis(rng.random_range(millis));
        let trouble =
            if length > FAULT_DELAY { OfficeFault::ALL[(number / 2 % 5) as usize] } else { OfficeFault::Nothing };
        let link_fault = match number % 7 {
            0 => LinkFault::OneLink,
            2 => LinkFault::Flapping,
            4 => LinkFault::OneWay,
            _ => LinkFault::Nothing,
        };
        let survivors = [Survivors::DevicesAndDisks, Survivors::Devices, Survivors::Disks][(number / 5 % 3) as usize];
        // The invariants of webhooks allow no acknowledged change to be lost.
        let needs_strict = hooks::is_enabled(seed) && ending != Ending::Rejoin;
        let (is_inside, is_strict) = (number % 3 == 1, number % 11 == 7 || needs_strict);
        Self { seed, is_inside, delivers_late: rng.random(), length, ending, trouble, link_fault, survivors, is_strict }
    }

    pub(super) fn size(self) -> Size {
        let nodes = 2 * SITES.len() + usize::from(self.is_inside);
        Size { nodes, initial_nodes: nodes, routers: SITES.len(), shards: 3 }
    }

    /// Returns a plan whose clocks are as close as a time server keeps them, because a starting node relies on a time
    /// that another node recorded.
    pub(super) fn plan(self) -> Plan {
        let (usual, size) = (Plan::new(self.seed), self.size());
        let mut rng = usual.rng("clocks", 0);
        let error = |_| (rng.random_range(-100_000..100_000), rng.random_range(-1_000..1_000));
        let clocks = (0..size.nodes + size.routers).map(error).collect();
        Plan { size, clocks, latency_ms: 4, upgraded: false, leap: None, ..usual }
    }
}
