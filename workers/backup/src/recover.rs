//! Builds a new cluster from the surviving data directories after a quorum is permanently lost.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::File;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result};
use chrono::Utc;
use hansard_command::descriptors;
use hansard_command::exit::Failure;
use hansard_domain::{ClusterId, ShardId};
use hansard_node::NodeConfig;
use hansard_node::rebuild::{GivenUp, Rebuild, RebuildError, RestoreOptions, RestorePlan, SurvivingData};
use hansard_runtime::OsEntropy;
use tokio::task::block_in_place;

use super::archive::warn_if_unreadable;
use super::gaps::warn_of_loss;
use super::plan::{PlanFile, PlannedNode};
pub use super::recovery_share::{BackupCopy, Share};
use super::restore::{discard, refusal, warn_if_in_future};

pub struct Request<'a> {
    /// The backup stores for the shards that have no surviving replica.
    pub stores: &'a [String],
    /// The shards that are left to other new nodes, by ordinal.
    pub assign: &'a [(usize, PlannedNode)],
    /// With assignments, the plan file to create. Otherwise, the plan file to follow.
    pub plan: Option<&'a Path>,
    pub given_up: GivenUp,
}

/// Opens the surviving data directories, if there are any.
pub fn open(directories: &[PathBuf], config: &NodeConfig) -> Result<Option<SurvivingData>> {
    let distinct: BTreeSet<PathBuf> =
        directories.iter().map(|dir| dir.canonicalize().unwrap_or_else(|_| dir.clone())).collect();
    if distinct.len() < directories.len() {
        return Err(Failure::usage("a data directory is listed twice; list each only once").into());
    }
    // Each open data directory can use half of the default file descriptor limit of many systems.
    descriptors::raise();
    let open = || block_in_place(|| SurvivingData::open(directories, config.keys.as_ref()));
    Ok((!directories.is_empty()).then(open).transpose()?)
}

/// One node's recovery, which has not changed anything yet.
pub struct Recovery<'a> {
    pub plan: RestorePlan,
    pub share: Share<'a>,
    /// Whether this node is the first of the plan, which keeps `meta`.
    pub is_first: bool,
    config: &'a NodeConfig,
    file: PlanFile,
    plan_path: Option<&'a Path>,
}

impl<'a> Recovery<'a> {
    /// Finds the best copy of each shard that the node with `config` rebuilds.
    pub async fn prepare(
        request: Request<'a>,
        config: &'a NodeConfig,
        remains: Option<&'a SurvivingData>,
    ) -> Result<Self> {
        let (file, own) = match request.plan.filter(|_| request.assign.is_empty()) {
            Some(path) => follow_plan(path, &request, config, remains)?,
            None => make_plan(
                &request,
                config,
                remains.ok_or_else(|| Failure::usage("name the surviving data directories"))?,
            )?,
        };
        let plan = file.plan()?;
        let is_first = plan.own_id(config).map_err(refusal)? == plan.nodes[0].id;
        let shards = kept_shards(&own, &plan, remains)?;
        let share = Share::find(shards, remains, request.stores, file.recovers.as_deref().unwrap_or_default()).await?;
        Ok(Self { plan, share, is_first, config, file, plan_path: request.plan })
    }

    /// Refuses a recovery that lacks a shard or breaks a confinement, and warns of the shards that are given up.
    pub fn check(&self) -> Result<()> {
        check_share(&self.share, &self.plan, self.is_first)?;
        warn_of_loss(&self.plan.given_up);
        warn_if_in_future(self.share.surviving().filter_map(|(_, left)| left.newest_us).max().unwrap_or_default());
        Ok(())
    }

    /// Returns the disk space that the new data directory needs.
    pub fn bytes(&self) -> Result<u64> {
        Ok(self.share.remains.map_or(Ok(0), SurvivingData::bytes)?)
    }

    /// Returns a checksum of the surviving data, so that an operator confirms exactly the state that they were shown.
    pub fn confirmation_code(&self) -> String {
        let (share, given_up) = (&self.share, &self.plan.given_up);
        let mut seen = format!("{:?}", share.remains.and_then(|remains| remains.view.cluster));
        for (shard, left) in share.surviving() {
            seen.push_str(&format!("{shard}{:?}{}", left.newest, left.has_quorum));
        }
        seen.extend(share.backups.iter().map(|(shard, copy)| format!("{shard}{}", copy.until_us)));
        seen.extend(given_up.ordinals.iter().map(|ordinal| format!("{ordinal}{}", given_up.unconfine)));
        format!("{:08x}", crc32c::crc32c(seen.as_bytes()))
    }

    /// Builds the new data directory, on the authority of the operators `by`. Returns the id of the new cluster.
    pub async fn run(&self, by: [String; 2], revoke_tokens: bool) -> Result<ClusterId> {
        let (share, config, bytes) = (&self.share, self.config, self.bytes()?);
        let mut options = RestoreOptions {
            source: source(share),
            by,
            until_us: None,
            older_shards: BTreeMap::new(),
            now_us: 0,
            revoke_tokens,
            erasures: Vec::new(),
            lacks_decisions: !share.surviving().any(|(shard, left)| *shard == ShardId::META && left.has_quorum),
        };
        let rebuild = block_in_place(|| Rebuild::begin_planned(config, bytes, self.plan.clone(), &OsEntropy))?;
        let loaded = async {
            let plan_path = self.plan_path.filter(|_| self.is_first);
            plan_path.map_or(Ok(()), |path| write_plan(path, &self.file))?;
            let mut loaded = Box::pin(share.load(&rebuild, config, &mut options)).await;
            if loaded.is_ok() {
                loaded = warn_if_unreadable(&rebuild, &Vec::from_iter(share.shards.keys().copied())).await;
            }
            if let Some(path) = plan_path.filter(|_| loaded.is_err()) {
                // Another attempt makes a new plan, and reports this file if it is still there.
                let _ = std::fs::remove_file(path);
            }
            loaded
        };
        if let Err(error) = loaded.await {
            discard(rebuild);
            return Err(error);
        }
        options.now_us = Utc::now().timestamp_micros();
        Ok(block_in_place(|| rebuild.finish(&options, &OsEntropy))?)
    }
}

/// A node's room shards, by ordinal.
type OwnShards = BTreeMap<usize, ShardId>;

fn make_plan(request: &Request<'_>, config: &NodeConfig, remains: &SurvivingData) -> Result<(PlanFile, OwnShards)> {
    let (view, given_up) = (&remains.view, request.given_up.clone());
    given_up.shards(view).map_err(refusal)?;
    // The plan file determines the ids.
    let first = RestorePlan::single(config, ClusterId::default(), 0).nodes.remove(0);
    let mut own: OwnShards = view.shards.iter().map(|place| place.shard).enumerate().collect();
    own.retain(|ordinal, _| request.assign.iter().all(|(assigned, _)| assigned != ordinal));
    Ok((PlanFile::of_recovery(view, first, request.assign, given_up)?, own))
}

fn write_plan(path: &Path, plan: &PlanFile) -> Result<()> {
    let advice = || format!("cannot create {}; pass the name of a new file to --plan", path.display());
    let file = File::create_new(path).with_context(advice)?;
    serde_json::to_writer_pretty(&file, plan)?;
    Ok(file.sync_all()?)
}

fn follow_plan(
    path: &Path,
    request: &Request<'_>,
    config: &NodeConfig,
    remains: Option<&SurvivingData>,
) -> Result<(PlanFile, OwnShards)> {
    let file = PlanFile::read(path)?;
    let own = file.assigned_to(&config.name)?;
    let why = if own.is_empty() {
        format!("this plan assigns no shard to {}; use the name that was passed to --assign", config.name)
    } else if remains.is_some_and(|remains| remains.view.cluster.map(|id| id.to_string()) != file.recovers) {
        "these directories belong to another cluster than the plan".to_owned()
    } else if !request.given_up.ordinals.is_empty() {
        "only the first node can give a shard up; recover it again with --give-up-shard".to_owned()
    } else {
        return Ok((file, own));
    };
    Err(Failure::refused(why).into())
}

/// Returns the names of `meta` and of the shards that are not given up.
fn kept_shards(
    own: &OwnShards,
    plan: &RestorePlan,
    remains: Option<&SurvivingData>,
) -> Result<BTreeMap<ShardId, String>, Failure> {
    let mut kept = BTreeMap::from([(ShardId::META, "the meta shard".to_owned())]);
    for (ordinal, shard) in own {
        if !plan.given_up.ordinals.contains(ordinal) {
            kept.insert(*shard, format!("shard {ordinal}"));
        } else if remains.is_some_and(|remains| remains.shards.contains_key(shard)) {
            return Err(Failure::refused(format!("a replica of shard {ordinal} survives; omit its --give-up-shard")));
        }
    }
    Ok(kept)
}

fn check_share(share: &Share<'_>, plan: &RestorePlan, is_first: bool) -> Result<(), Failure> {
    let lost = Vec::from_iter(share.lost().iter().map(|shard| share.shards[shard].as_str()));
    if !lost.is_empty() {
        return Err(Failure::refused(format!(
            "no replica of {} was found; add the data directory of another node, add a backup with --store, leave \
             it to another site with --assign, or accept the loss with --give-up-shard",
            lost.join(", ")
        )));
    }
    match share.remains.filter(|_| is_first).map(|remains| plan.placement(&remains.view)).transpose() {
        Err(RebuildError::Confined { ordinal, sites }) if !plan.given_up.ordinals.contains(&ordinal) => {
            Err(Failure::refused(format!(
                "shard {ordinal} is confined to {}: leave it to a node at such a site with --assign",
                sites.join(", ")
            )))
        }
        placed => placed.map(drop).map_err(refusal),
    }
}

/// Describes the origin of the data for the audit log.
fn source(share: &Share<'_>) -> String {
    let used = BTreeSet::from_iter(share.surviving().map(|(_, left)| left.at));
    let names = share.remains.map(|remains| Vec::from_iter(used.iter().map(|at| node_name(remains, *at))));
    let nodes = names.map(|names| format!("nodes {}", names.join(", ")));
    let backups = BTreeSet::from_iter(share.backups.values().map(|copy| copy.point.manifest.id.clone()));
    let mut source = Vec::from_iter(nodes.into_iter().chain(backups)).join(" and ");
    source.truncate(source.floor_char_boundary(hansard_domain::restored::MAX_STATEMENT_TEXT_BYTES));
    source
}

fn node_name(remains: &SurvivingData, at: usize) -> String {
    let node = remains.node(at);
    remains.view.nodes.get(&node).map_or_else(|| node.to_string(), |row| row.info.name.clone())
}
