//! Tracks which nodes hold each shard.

use std::collections::BTreeMap;
use std::hash::{DefaultHasher, Hash, Hasher};

use hansard_domain::bug::{self, Bug};
use hansard_domain::part::Part;
use hansard_domain::{ClusterId, ShardId};
use hansard_proto::cluster::v1 as wire;

use crate::error::RecordError;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct NodeLocation {
    pub(crate) site: String,
    pub(crate) address: String,
}

/// A shard that holds rooms.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ShardInfo {
    pub id: ShardId,
    /// The shard's position among the room shards, which never changes.
    pub ordinal: usize,
    /// Whether the shard was added after the cluster was created.
    pub is_added: bool,
    /// The sites to which the shard is confined. Empty if it is not confined.
    pub confined: Vec<String>,
    /// Whether the nodes refuse this worker the shard's content, because its certificate names none of those sites.
    pub is_withheld: bool,
}

impl ShardInfo {
    /// Whether a worker with this part takes the shard: the shard is in the part, and the worker may read it.
    pub fn is_in(&self, part: Part) -> bool {
        part.has_shard(self.ordinal) && !self.is_withheld
    }
}

/// The nodes that hold each shard, as last reported by a node.
#[derive(Clone, Debug, Default)]
pub(crate) struct ShardLocations {
    /// The cluster's id, as text.
    pub(crate) cluster: String,
    /// The shards that had a forced failover, each with the term in which it resumed.
    pub(crate) failovers: BTreeMap<ShardId, u64>,
    nodes: BTreeMap<u64, NodeLocation>,
    shards: BTreeMap<ShardId, (Vec<u64>, u64)>,
    room_shards: BTreeMap<ShardId, ShardInfo>,
    /// The voters and observers of each shard, if the cluster has offices.
    near_readers: BTreeMap<ShardId, Vec<u64>>,
}

impl From<wire::ListReplicasResponse> for ShardLocations {
    fn from(response: wire::ListReplicasResponse) -> Self {
        let nodes =
            response.nodes.into_iter().map(|node| (node.id, NodeLocation { site: node.site, address: node.address }));
        let failovers = response.shards.iter().filter(|shard| shard.rescued_term > 0);
        let failovers = failovers
            .filter_map(|response| Some((ShardId::from_slice(&response.shard).ok()?, response.rescued_term)))
            .collect();
        let near_readers = response.shards.iter().filter(|_| response.near_reads).filter_map(|shard| {
            Some((ShardId::from_slice(&shard.shard).ok()?, [&shard.nodes[..], &shard.observers].concat()))
        });
        let near_readers = near_readers.collect();
        let ids = response.shards.iter().filter_map(|shard| Some((ShardId::from_slice(&shard.shard).ok()?, shard)));
        let room_shards = ids.filter(|(id, _)| *id != ShardId::META).enumerate().map(|(ordinal, (id, shard))| {
            let (is_added, confined, is_withheld) = (shard.added, shard.confined.clone(), shard.withheld);
            (id, ShardInfo { id, ordinal, is_added, confined, is_withheld })
        });
        let room_shards = room_shards.collect();
        let shards = response.shards.into_iter().filter_map(|shard| {
            let id = ShardId::from_slice(&shard.shard).ok()?;
            Some((id, (shard.nodes, shard.leader)))
        });
        let cluster = ClusterId::from_slice(&response.cluster).map_or_else(|_| String::new(), |id| id.to_string());
        Self { cluster, failovers, nodes: nodes.collect(), shards: shards.collect(), room_shards, near_readers }
    }
}

impl ShardLocations {
    /// Replaces the locations with a newer report.
    ///
    /// # Errors
    /// Fails if the report is from another cluster, whose audit log may be shorter or lack the entries read so far.
    pub(crate) fn renew(&mut self, mut report: Self) -> Result<(), RecordError> {
        if !self.cluster.is_empty() && report.cluster != self.cluster {
            return Err(RecordError::Restored { known: self.cluster.clone(), found: report.cluster });
        }
        // A lagging node may not know about a forced failover yet, so keep the highest term.
        for (shard, term) in std::mem::take(&mut self.failovers) {
            report.failovers.entry(shard).and_modify(|report| *report = term.max(*report)).or_insert(term);
        }
        if bug::is(Bug::WorkerKeepsOldShardList) && !self.room_shards.is_empty() {
            report.room_shards.clone_from(&self.room_shards);
        }
        // Nor may it know about an added shard.
        for (id, shard) in std::mem::take(&mut self.room_shards) {
            report.room_shards.entry(id).or_insert(shard);
        }
        for (id, replicas) in std::mem::take(&mut self.shards) {
            report.shards.entry(id).or_insert(replicas);
        }
        *self = report;
        Ok(())
    }

    /// Returns all shards, including `meta`.
    pub(crate) fn shards(&self) -> Vec<ShardId> {
        self.shards.keys().copied().collect()
    }

    /// Returns the shards that hold rooms, in the order of their ordinals.
    pub(crate) fn room_shards(&self) -> Vec<ShardInfo> {
        let mut shards: Vec<_> = self.room_shards.values().cloned().collect();
        shards.sort_by_key(|shard| shard.ordinal);
        shards
    }

    pub(crate) fn room_shard(&self, shard: ShardId) -> Option<&ShardInfo> {
        self.room_shards.get(&shard)
    }

    /// Returns the shard that stores the cursors for `meta`: the initial room shard with the lowest id. An added shard
    /// may have a lower id, but the cursors cannot move.
    pub(crate) fn first(&self) -> Option<ShardId> {
        self.room_shards.values().find(|shard| !shard.is_added).map(|shard| shard.id)
    }

    pub(crate) fn address(&self, node: u64) -> Option<&str> {
        self.nodes.get(&node).map(|location| &*location.address)
    }

    pub(crate) fn nodes_outside(&self, site: &str) -> impl Iterator<Item = &NodeLocation> {
        self.nodes.values().filter(move |location| location.site != site)
    }

    pub(crate) fn addresses(&self) -> impl Iterator<Item = &str> {
        self.nodes.values().map(|location| &*location.address)
    }

    /// Returns the address to try for a leader request. Even attempts use the known leader. Odd attempts, and all
    /// attempts if no leader is known, rotate through the replicas, which have newer information about the leader.
    pub(crate) fn leader_candidate(&self, shard: ShardId, tries: usize) -> Option<String> {
        let (nodes, leader) = self.shards.get(&shard)?;
        let leader = self.address(*leader).filter(|_| tries.is_multiple_of(2));
        let other = || self.address(*nodes.get(tries / 2 % nodes.len().max(1))?);
        leader.or_else(other).map(str::to_owned)
    }

    /// Returns a replica at `site` that serves reads with bounded staleness.
    pub(crate) fn near(&self, shard: ShardId, site: &str) -> Option<String> {
        let mut replicas = self.near_readers.get(&shard)?.iter().filter_map(|id| self.nodes.get(id));
        replicas.find(|location| location.site == site).map(|location| location.address.clone())
    }

    /// Returns the addresses from which a shard's audit log can be read, best first. Replicas at `site` are preferred,
    /// and then followers, to spare the leader.
    pub(crate) fn readers(&self, shard: ShardId, site: &str) -> Vec<String> {
        let Some((nodes, leader)) = self.shards.get(&shard) else { return Vec::new() };
        // Break ties by a hash, so that different shards are read from different replicas.
        let tie_breaker = |node: &u64| {
            let mut hasher = DefaultHasher::new();
            (shard, node).hash(&mut hasher);
            hasher.finish()
        };
        let mut found: Vec<(bool, bool, u64, &str)> = nodes
            .iter()
            .filter_map(|id| {
                self.nodes
                    .get(id)
                    .map(|location| (location.site != site, id == leader, tie_breaker(id), &*location.address))
            })
            .collect();
        found.sort_unstable();
        found.into_iter().map(|(.., address)| address.to_owned()).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn report_from_another_cluster_is_rejected() {
        let report = |id| {
            let cluster = ClusterId::from_bytes([id; 16]).as_bytes().to_vec().into();
            ShardLocations::from(wire::ListReplicasResponse { cluster, ..wire::ListReplicasResponse::default() })
        };
        let mut locations = ShardLocations::default();
        locations.renew(report(1)).unwrap();
        locations.renew(report(1)).unwrap();
        let refused = locations.renew(report(2)).unwrap_err().to_string();
        assert!(refused.contains("it was restored from a backup") && refused.contains(&"02".repeat(16)), "{refused}");
        assert_eq!(locations.cluster, "01".repeat(16));
    }

    #[test]
    fn stale_report_does_not_lower_failover_term() {
        let report = |rescued_term| {
            let shards = vec![wire::ShardReplicas { shard: vec![7; 16].into(), rescued_term, ..Default::default() }];
            ShardLocations::from(wire::ListReplicasResponse {
                cluster: vec![1; 16].into(),
                shards,
                ..Default::default()
            })
        };
        let mut locations = ShardLocations::default();
        for (term, known) in [(5, 5), (0, 5), (9, 9), (5, 9)] {
            locations.renew(report(term)).unwrap();
            assert_eq!(locations.failovers[&ShardId::from_bytes([7; 16])], known);
        }
    }

    /// Returns a report of `meta` and the room shards whose ids repeat these bytes. All but the first two were added.
    fn report_of(ids: &[u8]) -> wire::ListReplicasResponse {
        let shard = |(position, byte): (usize, &u8)| wire::ShardReplicas {
            shard: vec![*byte; 16].into(),
            added: position > 2,
            ..Default::default()
        };
        let shards = [0].iter().chain(ids).enumerate().map(shard).collect();
        wire::ListReplicasResponse { cluster: vec![1; 16].into(), shards, ..Default::default() }
    }

    fn taken(locations: &ShardLocations, part: &str) -> Vec<u8> {
        let shards = locations.room_shards().into_iter().filter(|shard| shard.is_in(part.parse().unwrap()));
        shards.map(|shard| shard.id.as_bytes()[0]).collect()
    }

    #[test]
    fn shard_list_grows_and_a_stale_report_does_not_shrink_it() {
        let mut locations = ShardLocations::default();
        for (reported, known) in [(&[9, 5][..], &[9, 5][..]), (&[9, 5, 2], &[9, 5, 2]), (&[9, 5], &[9, 5, 2])] {
            locations.renew(report_of(reported).into()).unwrap();
            assert_eq!(taken(&locations, "0/1"), known);
            assert_eq!(locations.shards().len(), known.len() + 1);
            assert_eq!(locations.first(), Some(ShardId::from_bytes([5; 16])), "the cursors for meta stay in place");
        }
    }

    #[test]
    fn part_takes_shards_by_ordinal_unless_they_are_withheld() {
        let mut report = report_of(&[9, 5, 2, 7, 3]);
        report.shards[3].withheld = true;
        let locations = ShardLocations::from(report);
        assert_eq!((taken(&locations, "0/2"), taken(&locations, "1/2")), (vec![9, 3], vec![5, 7]));
    }

    #[test]
    fn reads_are_spread_over_equivalent_replicas() {
        let node = |id| wire::NodeInfo { id, address: format!("n{id}:1"), ..wire::NodeInfo::default() };
        let shard =
            |byte| wire::ShardReplicas { shard: vec![byte; 16].into(), nodes: vec![1, 2, 3], ..Default::default() };
        let locations = ShardLocations::from(wire::ListReplicasResponse {
            nodes: vec![node(1), node(2), node(3)],
            shards: (1..=48).map(shard).collect(),
            ..wire::ListReplicasResponse::default()
        });
        let mut read = BTreeMap::<String, u32>::new();
        for shard in locations.shards() {
            *read.entry(locations.readers(shard, "boston").swap_remove(0)).or_default() += 1;
        }
        assert!(read.len() == 3 && read.values().all(|shards| *shards >= 8), "{read:?}");
    }

    #[test]
    fn readers_prefer_local_site_and_followers() {
        let node = |id, site: &str| wire::NodeInfo {
            id,
            site: site.to_owned(),
            address: format!("n{id}:1"),
            ..wire::NodeInfo::default()
        };
        let shard = |byte, nodes: &[u64], leader| wire::ShardReplicas {
            shard: vec![byte; 16].into(),
            nodes: nodes.to_vec(),
            leader,
            ..Default::default()
        };
        let locations = ShardLocations::from(wire::ListReplicasResponse {
            nodes: vec![node(1, "boston"), node(2, "denver"), node(3, "boston"), node(4, "denver")],
            shards: vec![shard(0, &[1, 2, 3], 1), shard(7, &[1, 2, 3, 9], 1)],
            ..wire::ListReplicasResponse::default()
        });
        let seven = ShardId::from_bytes([7; 16]);
        assert_eq!(locations.readers(seven, "boston"), ["n3:1", "n1:1", "n2:1"]);
        assert_eq!(locations.readers(seven, "denver")[0], "n2:1");
        assert!(locations.readers(ShardId::from_bytes([8; 16]), "denver").is_empty());
        assert_eq!(locations.first(), Some(seven));
        let leader_candidate = |tries| locations.leader_candidate(seven, tries).unwrap_or_default();
        assert_eq!([0, 1, 2, 3, 4, 5].map(leader_candidate), ["n1:1", "n1:1", "n1:1", "n2:1", "n1:1", "n3:1"]);
    }
}
