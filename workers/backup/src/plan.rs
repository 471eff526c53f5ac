//! Fixes the restore point and the nodes for a restore on several nodes at once.
//!
//! The new cluster id and the node ids are hashes of the whole plan. Nodes that were restored from different plans thus
//! belong to different clusters, and refuse each other.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use anyhow::{Context, Result, bail};
use aws_lc_rs::digest::{self, SHA256};
use data_encoding::HEXLOWER;
use hansard_command::exit::Failure;
use hansard_domain::limits::MAX_NODE_TEXT_BYTES;
use hansard_domain::meta::{MetaView, NodeInfo};
use hansard_domain::part::MAX_PARTS;
use hansard_domain::{ClusterId, ShardId};
use hansard_node::rebuild::{GivenUp, RebuildError, RestorePlan};
use hansard_runtime::{Entropy, OsEntropy};
use serde::{Deserialize, Serialize};

use super::catalog::Catalog;
use super::gaps::{PointChoice, warn_of_loss};
use super::manifest::Manifest;
use super::restore::refusal;

const VERSION: u32 = 1;

/// A new plan, with the facts that an operator should check.
pub struct Planned {
    pub file: PlanFile,
    pub cluster: ClusterId,
    /// The time of the restore point, in microseconds UTC.
    pub until_us: i64,
    /// The name of each node, with the number of room shards that it restores.
    pub shares: Vec<(String, usize)>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct PlanFile {
    version: u32,
    /// A random value, so that two restores of one backup create different clusters.
    nonce: String,
    /// The id of the restore point.
    pub backup: String,
    /// An earlier time at which the restore stops, in microseconds UTC.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) moment_us: Option<i64>,
    nodes: Vec<PlannedNode>,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(super) allow_older_shards: bool,
    /// The ordinals of the shards that restart empty.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    given_up: BTreeSet<usize>,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    unconfine: bool,
    /// The id of the old cluster, if this is the plan of a recovery.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) recovers: Option<String>,
    /// The shards that a recovery leaves to other nodes. For each ordinal, this has the shard's id and the node's name.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    assigned: BTreeMap<usize, (String, String)>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct PlannedNode {
    pub name: String,
    site: String,
    address: String,
}

/// Parses `NAME,SITE,HOST:PORT`.
pub fn planned_node(text: &str) -> Result<PlannedNode, String> {
    let has_port = |address: &str| address.rsplit_once(':').is_some_and(|(_, port)| port.parse::<u16>().is_ok());
    match text.split(',').map(str::trim).collect::<Vec<_>>()[..] {
        [name, site, address] if has_port(address) => {
            Ok(PlannedNode { name: name.to_owned(), site: site.to_owned(), address: address.to_owned() })
        }
        _ => Err("expected NAME,SITE,HOST:PORT, such as node1,boston,node1.example.com:7400".to_owned()),
    }
}

/// Parses `SHARD=NAME,SITE,HOST:PORT`.
pub fn assignment(text: &str) -> Result<(usize, PlannedNode), String> {
    let parts = text.split_once('=').and_then(|(shard, node)| Some((shard.trim().parse().ok()?, node)));
    let (ordinal, node) = parts.ok_or("expected SHARD=NAME,SITE,HOST:PORT, such as 4=node2,denver,node2:7400")?;
    Ok((ordinal, planned_node(node)?))
}

/// Plans a restore on `nodes`, of which the first restores `meta`.
pub async fn make(choice: &PointChoice<'_>, nodes: Vec<PlannedNode>, given_up: GivenUp) -> Result<Planned> {
    check_nodes(&nodes)?;
    let GivenUp { ordinals: given_up, unconfine } = given_up;
    let point = Catalog::open(choice.stores).await?.choose(choice, &given_up).await?;
    // One of the positions is that of `meta`.
    if let Some(unknown) = given_up.range(point.manifest.positions().count().saturating_sub(1)..).next() {
        return Err(refusal(RebuildError::UnknownShard(*unknown)).into());
    }
    let (nonce, backup) = (HEXLOWER.encode(&OsEntropy.id()), point.manifest.id.clone());
    let file = PlanFile {
        version: VERSION,
        nonce,
        backup,
        moment_us: point.moment_us,
        nodes,
        allow_older_shards: choice.allow_older_shards,
        given_up,
        unconfine,
        ..PlanFile::default()
    };
    let plan = file.plan()?;
    warn_of_loss(&plan.given_up);
    let shares = shares(&plan, &point.manifest).map_err(refusal)?;
    let shares = plan.nodes.into_iter().map(|node| node.name).zip(shares).collect();
    Ok(Planned { file, cluster: plan.cluster, until_us: point.until_us(), shares })
}

/// Returns the number of room shards that each node restores.
fn shares(plan: &RestorePlan, backup: &Manifest) -> Result<Vec<usize>, RebuildError> {
    let mut chosen = Vec::new();
    // Manifests of earlier releases have no ordinals, and any order gives the same numbers. `meta` sorts first.
    for (at, shard) in backup.shards.values().skip(1).chain(backup.others.values()).enumerate() {
        let ordinal = shard.ordinal.unwrap_or(at);
        let node = plan.node_for(ordinal, |site| shard.allows_site(site));
        chosen.push(node.ok_or_else(|| RebuildError::Confined { ordinal, sites: shard.confined.clone() })?.id);
    }
    Ok(plan.nodes.iter().map(|node| chosen.iter().filter(|id| **id == node.id).count()).collect())
}

fn check_nodes(nodes: &[PlannedNode]) -> Result<(), Failure> {
    let is_unique =
        |field: fn(&PlannedNode) -> &String| nodes.iter().map(field).collect::<BTreeSet<_>>().len() == nodes.len();
    let fits = |text: &String| (1..=MAX_NODE_TEXT_BYTES).contains(&text.len());
    if !(1..=MAX_PARTS as usize).contains(&nodes.len()) {
        Err(Failure::usage(format!("a plan needs 1 to {MAX_PARTS} nodes; further nodes can join after the restore")))
    } else if !nodes.iter().all(|node| [&node.name, &node.site, &node.address].into_iter().all(fits)) {
        Err(Failure::usage(format!(
            "each node needs a name, a site and an address of 1 to {MAX_NODE_TEXT_BYTES} bytes"
        )))
    } else if !is_unique(|node| &node.name) || !is_unique(|node| &node.address) {
        Err(Failure::usage("two nodes have the same name or address; list each node only once"))
    } else {
        Ok(())
    }
}

impl PlanFile {
    /// Plans a recovery in which `first` rebuilds all shards but the assigned ones.
    pub(super) fn of_recovery(
        view: &MetaView,
        first: NodeInfo,
        assignments: &[(usize, PlannedNode)],
        given_up: GivenUp,
    ) -> Result<Self, Failure> {
        let NodeInfo { name, site, address, .. } = first;
        let (mut nodes, mut assigned) = (vec![PlannedNode { name, site, address }], BTreeMap::new());
        for (ordinal, node) in assignments {
            let unknown = || Failure::usage(format!("the cluster has no shard {ordinal}: check the value of --assign"));
            let shard = view.shards.get(*ordinal).ok_or_else(unknown)?.shard;
            if assigned.insert(*ordinal, (shard.to_string(), node.name.clone())).is_some() {
                return Err(Failure::usage(format!("shard {ordinal} is assigned twice; choose one node")));
            }
            if !nodes[1..].contains(node) {
                nodes.push(node.clone());
            }
        }
        check_nodes(&nodes)?;
        let (nonce, recovers) = (HEXLOWER.encode(&OsEntropy.id()), view.cluster.map(|id| id.to_string()));
        let GivenUp { ordinals: given_up, unconfine } = given_up;
        Ok(Self { version: VERSION, nonce, nodes, given_up, unconfine, recovers, assigned, ..Self::default() })
    }

    /// Returns the shards that a recovery leaves to the node `name`, by ordinal.
    pub(super) fn assigned_to(&self, name: &str) -> Result<BTreeMap<usize, ShardId>> {
        let own = self.assigned.iter().filter(|(_, (_, node))| node == name);
        own.map(|(ordinal, (shard, _))| Ok((*ordinal, shard.parse()?))).collect()
    }

    pub(super) fn read(path: &Path) -> Result<Self> {
        let bytes = std::fs::read(path).with_context(|| format!("cannot read the plan {}", path.display()))?;
        let file: Self = serde_json::from_slice(&bytes)
            .with_context(|| format!("{} is not a plan of this release; use `hansard backup plan`", path.display()))?;
        if file.version != VERSION {
            bail!("{} was written by another release; use the same release on all nodes", path.display());
        }
        check_nodes(&file.nodes)?;
        Ok(file)
    }

    pub(super) fn plan(&self) -> Result<RestorePlan> {
        let canonical = serde_json::to_vec(self)?;
        let hash = |label: &str| digest::digest(&SHA256, &[&canonical[..], label.as_bytes()].concat());
        let (mut nodes, mut assigned) = (Vec::new(), BTreeMap::new());
        for PlannedNode { name, site, address } in self.nodes.iter().cloned() {
            let id = u64::from_be_bytes(hash(&format!("node {name}")).as_ref()[..8].try_into()?).max(1);
            assigned.extend(self.assigned_to(&name)?.into_values().map(|shard| (shard, id)));
            nodes.push(NodeInfo { id, name, site, address });
        }
        let given_up = GivenUp { ordinals: self.given_up.clone(), unconfine: self.unconfine };
        Ok(RestorePlan {
            cluster: ClusterId::from_bytes(hash("cluster").as_ref()[..16].try_into()?),
            nodes,
            given_up,
            assigned,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn nodes(texts: &[&str]) -> Vec<PlannedNode> {
        texts.iter().map(|text| planned_node(text).unwrap()).collect()
    }

    #[test]
    fn any_change_to_a_plan_gives_another_cluster() {
        let nodes = nodes(&["a,boston,a:1", "b,paris,b:1"]);
        let file = PlanFile { version: VERSION, nonce: "1".into(), backup: "x".into(), nodes, ..PlanFile::default() };
        let path = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(&path, serde_json::to_vec_pretty(&file).unwrap()).unwrap();
        let plan = file.plan().unwrap();
        assert_eq!(PlanFile::read(path.path()).unwrap().plan().unwrap(), plan);
        assert_ne!(plan.nodes[0].id, plan.nodes[1].id);
        let edits: [fn(&mut PlanFile); 5] = [
            |file| file.given_up = [1].into(),
            |file| file.nonce.push('2'),
            |file| file.backup.push('y'),
            |file| file.moment_us = Some(1),
            |file| file.nodes.reverse(),
        ];
        for edit in edits {
            let mut other = file.clone();
            edit(&mut other);
            assert_ne!(other.plan().unwrap().cluster, plan.cluster);
        }
    }

    #[test]
    fn malformed_and_duplicate_nodes_are_refused() {
        for text in ["a", "a,boston", "a,boston,host", "a,boston,host:1,more"] {
            assert!(planned_node(text).unwrap_err().contains("NAME,SITE,HOST:PORT"), "{text}");
        }
        for texts in [&[][..], &[",x,a:1"], &["a,x,a:1", "a,y,b:1"], &["a,x,a:1", "b,y,a:1"]] {
            assert!(check_nodes(&nodes(texts)).is_err(), "{texts:?}");
        }
    }
}
