//! Reads the `cluster` histories: which nodes must have each shard, and the true time.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::Result;

use crate::files::{History, of_kind, parse};
use crate::format::{Cluster, Kind};
use crate::ids::hex_id;
use crate::offices::{Home, Offices, Partition};
use crate::report::{Report, Violation};
use crate::rooms::NEVER;

/// Relates the clients' clock to the true wall-clock time.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Clock {
    at: u64,
    unix_us: i64,
}

impl Clock {
    /// Converts a Unix time to the clients' clock, clamped to that clock's range.
    pub(crate) fn moment(self, time_us: i64) -> u64 {
        let at = i128::from(self.at) + (i128::from(time_us) - i128::from(self.unix_us)) * 1_000;
        u64::try_from(at.clamp(0, i128::from(NEVER - 1))).unwrap_or_default()
    }
}

/// Shards, and the names of the nodes that vote in each.
#[derive(Debug, Default)]
pub(crate) struct Placement {
    shards: BTreeMap<u128, ShardPlacement>,
    pub(crate) offices: Offices,
    pub(crate) is_restored: bool,
    pub(crate) clock: Option<Clock>,
}

/// The nodes that must have a shard, and their minimum number of entries.
#[derive(Debug)]
struct ShardPlacement {
    voters: BTreeSet<String>,
    entries: u64,
}

impl Placement {
    pub(crate) fn read(histories: &[History]) -> Result<Self> {
        let mut placement = Self::default();
        for history in of_kind(histories, Kind::Cluster) {
            history.lines(|line| {
                match parse(line)? {
                    Cluster::Shard { id, voters, entries } => {
                        let voters = voters.into_iter().map(str::to_owned).collect();
                        placement.shards.insert(hex_id(id)?, ShardPlacement { voters, entries });
                    }
                    Cluster::Home { shard, site, alone_s: lease_s, beyond: offsite_ack } => {
                        placement
                            .offices
                            .homes
                            .insert(hex_id(shard)?, Home { site: site.to_owned(), lease_s, offsite_ack });
                    }
                    Cluster::Cut { site, from, to, burnt: destroyed } => {
                        placement.offices.partitions.push(Partition {
                            site: site.to_owned(),
                            during: from..to,
                            destroyed,
                        });
                    }
                    Cluster::Restored => placement.is_restored = true,
                    Cluster::Clock { at, unix_us } => placement.clock = Some(Clock { at, unix_us }),
                }
                Ok(())
            })?;
        }
        Ok(placement)
    }

    /// Whether a node's replica is checked: the node is a voter, or the placement is unknown. Other replicas may lag or
    /// be about to be removed.
    pub(crate) fn counts(&self, node: &str, shard: u128) -> bool {
        self.shards.is_empty() || self.shards.get(&shard).is_some_and(|place| place.voters.contains(node))
    }

    /// Returns the minimum number of entries in each voter's audit log, if known. Otherwise all voters must have the
    /// same number.
    pub(crate) fn entries(&self, shard: u128) -> Option<u64> {
        self.shards.get(&shard).map(|place| place.entries)
    }

    /// Reports voters without a replica.
    pub(crate) fn report_missing_replicas(&self, seen: &BTreeSet<(String, u128)>, report: &mut Report) {
        for (shard, place) in &self.shards {
            for node in place.voters.iter().filter(|node| !seen.contains(&((*node).clone(), *shard))) {
                report
                    .add(Violation::Replica, || format!("{node} votes in shard {shard:032x} and has no record of it"));
            }
        }
    }
}
