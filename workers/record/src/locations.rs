//! Tracks which nodes hold each shard.

use std::collections::BTreeMap;
use std::hash::{DefaultHasher, Hash, Hasher};

use hansard_domain::{ClusterId, ShardId};
use hansard_proto::cluster::v1 as wire;

use crate::error::RecordError;

/// The site and address of a node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct NodeLocation {
    pub(crate) site: String,
    pub(crate) address: String,
}

/// The nodes that hold each shard, as last reported by a node.
#[derive(Clone, Debug, Default)]
pub(crate) struct ShardLocations {
    /// The cluster's id, as text.
    pub(crate) cluster: String,
    /// The shards that had a forced failover, each with the term in which it resumed.
    pub(crate) rescued: BTreeMap<ShardId, u64>,
    nodes: BTreeMap<u64, NodeLocation>,
    shards: BTreeMap<ShardId, (Vec<u64>, u64)>,
    /// The voters and observers of each shard, if the cluster has offices.
    near_readers: BTreeMap<ShardId, Vec<u64>>,
}

impl From<wire::ListReplicasResponse> for ShardLocations {
    fn from(told: wire::ListReplicasResponse) -> Self {
        let nodes =
            told.nodes.into_iter().map(|node| (node.id, NodeLocation { site: node.site, address: node.address }));
        let rescued = told.shards.iter().filter(|shard| shard.rescued_term > 0);
        let rescued =
            rescued.filter_map(|told| Some((ShardId::from_slice(&told.shard).ok()?, told.rescued_term))).collect();
        let near_readers = told.shards.iter().filter(|_| told.near_reads).filter_map(|shard| {
            Some((ShardId::from_slice(&shard.shard).ok()?, [&shard.nodes[..], &shard.observers].concat()))
        });
        let near_readers = near_readers.collect();
        let shards = told.shards.into_iter().filter_map(|shard| {
            let id = ShardId::from_slice(&shard.shard).ok()?;
            Some((id, (shard.nodes, shard.leader)))
        });
        let cluster = ClusterId::from_slice(&told.cluster).map_or_else(|_| String::new(), |id| id.to_string());
        Self { cluster, rescued, nodes: nodes.collect(), shards: shards.collect(), near_readers }
    }
}

impl ShardLocations {
    /// Replaces the locations with a newer report.
    ///
    /// # Errors
    /// Fails if the report is from another cluster, whose audit log may be shorter or lack the entries read so far.
    pub(crate) fn renew(&mut self, mut told: Self) -> Result<(), RecordError> {
        if !self.cluster.is_empty() && told.cluster != self.cluster {
            return Err(RecordError::Restored { known: self.cluster.clone(), found: told.cluster });
        }
        // A lagging node may not know about a forced failover yet, so keep the highest term.
        for (shard, term) in std::mem::take(&mut self.rescued) {
            told.rescued.entry(shard).and_modify(|told| *told = term.max(*told)).or_insert(term);
        }
        *self = told;
        Ok(())
    }

    /// Returns all shards, including `meta`.
    pub(crate) fn shards(&self) -> Vec<ShardId> {
        self.shards.keys().copied().collect()
    }

    /// Returns the first room shard, which stores the cursors for `meta`.
    pub(crate) fn first(&self) -> Option<ShardId> {
        self.shards.keys().copied().find(|shard| *shard != ShardId::META)
    }

    pub(crate) fn address(&self, node: u64) -> Option<&str> {
        self.nodes.get(&node).map(|place| &*place.address)
    }

    pub(crate) fn addresses(&self) -> impl Iterator<Item = &str> {
        self.nodes.values().map(|place| &*place.address)
    }

    /// Returns the address to try for a leader request. Even attempts use the known leader. Odd attempts, and all
    /// attempts if no leader is known, rotate through the replicas, which have newer information about the leader.
    pub(crate) fn whom(&self, shard: ShardId, tries: usize) -> Option<String> {
        let (nodes, leader) = self.shards.get(&shard)?;
        let leader = self.address(*leader).filter(|_| tries.is_multiple_of(2));
        let other = || self.address(*nodes.get(tries / 2 % nodes.len().max(1))?);
        leader.or_else(other).map(str::to_owned)
    }

    /// Returns a replica at `site` that serves reads with bounded staleness.
    pub(crate) fn near(&self, shard: ShardId, site: &str) -> Option<String> {
        let mut replicas = self.near_readers.get(&shard)?.iter().filter_map(|id| self.nodes.get(id));
        replicas.find(|place| place.site == site).map(|place| place.address.clone())
    }

    /// Returns the addresses from which a shard's audit log can be read, best first. Replicas at `site` are preferred,
    /// and then followers, to spare the leader.
    pub(crate) fn readers(&self, shard: ShardId, site: &str) -> Vec<String> {
        let Some((nodes, leader)) = self.shards.get(&shard) else { return Vec::new() };
        // Break ties by a hash, so that different shards are read from different replicas.
        let turn = |node: &u64| {
            let mut hasher = DefaultHasher::new();
            (shard, node).hash(&mut hasher);
            hasher.finish()
        };
        let mut found: Vec<(bool, bool, u64, &str)> = nodes
            .iter()
            .filter_map(|id| {
                self.nodes.get(id).map(|place| (place.site != site, id == leader, turn(id), &*place.address))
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
        let told = |id| {
            let cluster = ClusterId::from_bytes([id; 16]).as_bytes().to_vec().into();
            ShardLocations::from(wire::ListReplicasResponse { cluster, ..wire::ListReplicasResponse::default() })
        };
        let mut places = ShardLocations::default();
        places.renew(told(1)).unwrap();
        places.renew(told(1)).unwrap();
        let refused = places.renew(told(2)).unwrap_err().to_string();
        assert!(refused.contains("it was restored from a backup") && refused.contains(&"02".repeat(16)), "{refused}");
        assert_eq!(places.cluster, "01".repeat(16));
    }

    #[test]
    fn stale_report_does_not_lower_failover_term() {
        let told = |rescued_term| {
            let shards = vec![wire::ShardReplicas { shard: vec![7; 16].into(), rescued_term, ..Default::default() }];
            ShardLocations::from(wire::ListReplicasResponse {
                cluster: vec![1; 16].into(),
                shards,
                ..Default::default()
            })
        };
        let mut places = ShardLocations::default();
        for (term, known) in [(5, 5), (0, 5), (9, 9), (5, 9)] {
            places.renew(told(term)).unwrap();
            assert_eq!(places.rescued[&ShardId::from_bytes([7; 16])], known);
        }
    }

    #[test]
    fn reads_are_spread_over_equivalent_replicas() {
        let node = |id| wire::NodeInfo { id, address: format!("n{id}:1"), ..wire::NodeInfo::default() };
        let shard =
            |byte| wire::ShardReplicas { shard: vec![byte; 16].into(), nodes: vec![1, 2, 3], ..Default::default() };
        let places = ShardLocations::from(wire::ListReplicasResponse {
            nodes: vec![node(1), node(2), node(3)],
            shards: (1..=48).map(shard).collect(),
            ..wire::ListReplicasResponse::default()
        });
        let mut read = BTreeMap::<String, u32>::new();
        for shard in places.shards() {
            *read.entry(places.readers(shard, "boston").swap_remove(0)).or_default() += 1;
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
        let places = ShardLocations::from(wire::ListReplicasResponse {
            nodes: vec![node(1, "boston"), node(2, "denver"), node(3, "boston"), node(4, "denver")],
            shards: vec![shard(0, &[1, 2, 3], 1), shard(7, &[1, 2, 3, 9], 1)],
            ..wire::ListReplicasResponse::default()
        });
        let seven = ShardId::from_bytes([7; 16]);
        assert_eq!(places.readers(seven, "boston"), ["n3:1", "n1:1", "n2:1"]);
        assert_eq!(places.readers(seven, "denver")[0], "n2:1");
        assert!(places.readers(ShardId::from_bytes([8; 16]), "denver").is_empty());
        assert_eq!(places.first(), Some(seven));
        let whom = |tries| places.whom(seven, tries).unwrap_or_default();
        assert_eq!([0, 1, 2, 3, 4, 5].map(whom), ["n1:1", "n1:1", "n1:1", "n2:1", "n1:1", "n3:1"]);
    }
}
