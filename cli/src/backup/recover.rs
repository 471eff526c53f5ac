//! `hansard recover`: builds a new cluster from the surviving data directories after a quorum is permanently lost.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::File;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result};
use chrono::Utc;
use clap::Args;
use hansard_command::descriptors;
use hansard_domain::meta::NodeState;
use hansard_domain::{ClusterId, ShardId};
use hansard_node::NodeConfig;
use hansard_node::rebuild::{Rebuild, RebuildError, RestoreOptions, RestorePlan, SurvivingCopy, SurvivingData};
use hansard_runtime::OsEntropy;
use tokio::task::block_in_place;

use super::gaps::{GiveUpArgs, warn_of_loss};
use super::manifest::format_time;
use super::plan::{PlanFile, PlannedNode, assignment};
use super::recovery_share::Share;
use super::restore::{discard, refusal};
use super::{Operators, print_next_steps, warn_if_in_future};
use crate::exit::{Exit, Failure};
use crate::output::{print, render};
use crate::settings::node::OfflineNodeArgs;

/// The arguments of `hansard recover`.
#[derive(Debug, Args)]
pub(crate) struct RecoverArgs {
    /// The surviving data directories, one per node. These nodes must be stopped. Their data is not modified.
    #[arg(required_unless_present = "plan", value_name = "DIR")]
    left: Vec<PathBuf>,
    /// Accept the reported data loss and proceed. To get the confirmation code, first run the command without this
    /// flag.
    #[arg(long, value_name = "CODE")]
    accept: Option<String>,
    /// A backup store, from which to restore the shards that have no surviving replica. Can be repeated.
    #[arg(long, value_name = "PLACE")]
    store: Vec<String>,
    /// Leave a shard to another new node, for example because it is confined to that node's site. Can be repeated.
    #[arg(long, value_name = "SHARD=NAME,SITE,HOST:PORT", value_parser = assignment, requires = "plan")]
    assign: Vec<(usize, PlannedNode)>,
    /// With --assign, the file to create for the other nodes. On those nodes, the file to follow.
    #[arg(long, value_name = "FILE")]
    plan: Option<PathBuf>,
    #[command(flatten)]
    lost: GiveUpArgs,
    #[command(flatten)]
    by: Operators,
    #[command(flatten)]
    node: Box<OfflineNodeArgs>,
}

/// Prints the surviving data and the expected loss. Recovers only if `--accept` has the matching confirmation code.
pub(crate) async fn run(args: RecoverArgs) -> Result<Exit> {
    let by = args.by.names()?;
    let config = args.node.config()?;
    config.check()?;
    let left: BTreeSet<PathBuf> =
        args.left.iter().map(|dir| dir.canonicalize().unwrap_or_else(|_| dir.clone())).collect();
    if left.len() < args.left.len() {
        return Err(Failure::usage("a data directory is listed twice; list each only once").into());
    }
    // Each open data directory can use half of the default file descriptor limit of many systems.
    descriptors::raise();
    let open = || block_in_place(|| SurvivingData::open(&args.left, config.keys.as_ref()));
    let remains = (!left.is_empty()).then(open).transpose()?;
    let remains = remains.as_ref();
    let (file, own) = match args.plan.as_deref().filter(|_| args.assign.is_empty()) {
        Some(path) => follow_plan(path, &args, &config, remains)?,
        None => {
            make_plan(&args, &config, remains.ok_or_else(|| Failure::usage("name the surviving data directories"))?)?
        }
    };
    let plan = file.plan()?;
    let is_first = plan.own_id(&config).map_err(refusal)? == plan.nodes[0].id;
    let shards = kept_shards(&own, &plan, remains)?;
    let share = Share::find(shards, remains, &args.store, file.recovers.as_deref().unwrap_or_default()).await?;
    print_share(&share, &args.left, is_first)?;
    for (ordinal, node) in &args.assign {
        print::line(&format!("shard {ordinal} is left to {}, whose own report shows what it is missing", node.name))?;
    }
    check_share(&share, &plan, is_first)?;
    warn_of_loss(&plan.given_up);
    warn_if_in_future(surviving(&share).filter_map(|(_, left)| left.newest_us).max().unwrap_or_default());
    let bytes = remains.map_or(Ok(0), SurvivingData::bytes)?;
    let confirmation_code = confirmation_code(&share, &plan);
    if args.accept.as_deref() != Some(&confirmation_code) {
        if let Err(obstacle) = Rebuild::check(&config, bytes) {
            print::line(&format!("\nRecovery cannot start yet: {obstacle}"))?;
        }
        let how = match args.accept {
            Some(_) => "The confirmation code does not match the current data.",
            None => "Nothing was changed.",
        };
        print::line(&format!(
            "\n{how} If you can still start a majority of the old nodes, do that instead, and no data is lost.\n\
             Otherwise, shut them down permanently, and run this command again with --accept {confirmation_code}"
        ))?;
        return Ok(Exit::Refused);
    }
    let mut options = RestoreOptions {
        source: source(&share),
        by,
        until_us: None,
        older_shards: BTreeMap::new(),
        now_us: 0,
        revoke_tokens: args.by.revokes_tokens(),
        erasures: Vec::new(),
        lacks_decisions: !surviving(&share).any(|(shard, left)| *shard == ShardId::META && left.has_quorum),
    };
    let rebuild = block_in_place(|| Rebuild::begin_planned(&config, bytes, plan.clone(), &OsEntropy))?;
    let loaded = async {
        let plan_path = args.plan.as_deref().filter(|_| is_first);
        plan_path.map_or(Ok(()), |path| write_plan(path, &file))?;
        let loaded = Box::pin(share.load(&rebuild, &config, &mut options)).await;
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
    let cluster = block_in_place(|| rebuild.finish(&options, &OsEntropy))?;
    let others = plan.nodes[1..].iter().map(|node| &*node.name).filter(|name| *name != config.name);
    let next = match Vec::from_iter(others).join(", ") {
        others if !others.is_empty() => format!("Once `hansard recover --plan` has succeeded on {others}, start"),
        _ if is_first => return print_next_steps(&cluster.to_string(), &config).map(|()| Exit::Ok),
        _ => "Start".to_owned(),
    };
    print::line(&format!("{} has its share of cluster {cluster}. {next} all nodes and routers.", config.name))?;
    Ok(Exit::Ok)
}

/// A node's room shards, by ordinal.
type OwnShards = BTreeMap<usize, ShardId>;

fn make_plan(args: &RecoverArgs, config: &NodeConfig, remains: &SurvivingData) -> Result<(PlanFile, OwnShards)> {
    let (view, given_up) = (&remains.view, args.lost.given_up());
    given_up.shards(view).map_err(refusal)?;
    // The plan file determines the ids.
    let first = RestorePlan::single(config, ClusterId::default(), 0).nodes.remove(0);
    let mut own: OwnShards = view.shards.iter().map(|place| place.shard).enumerate().collect();
    own.retain(|ordinal, _| args.assign.iter().all(|(assigned, _)| assigned != ordinal));
    Ok((PlanFile::of_recovery(view, first, &args.assign, given_up)?, own))
}

fn write_plan(path: &Path, plan: &PlanFile) -> Result<()> {
    let advice = || format!("cannot create {}; pass the name of a new file to --plan", path.display());
    let file = File::create_new(path).with_context(advice)?;
    serde_json::to_writer_pretty(&file, plan)?;
    Ok(file.sync_all()?)
}

fn follow_plan(
    path: &Path,
    args: &RecoverArgs,
    config: &NodeConfig,
    remains: Option<&SurvivingData>,
) -> Result<(PlanFile, OwnShards)> {
    let file = PlanFile::read(path)?;
    let own = file.assigned_to(&config.name)?;
    let why = if own.is_empty() {
        format!("this plan assigns no shard to {}; use the name that was passed to --assign", config.name)
    } else if remains.is_some_and(|remains| remains.view.cluster.map(|id| id.to_string()) != file.recovers) {
        "these directories belong to another cluster than the plan".to_owned()
    } else if !args.lost.given_up().ordinals.is_empty() {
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

fn surviving<'a>(share: &'a Share<'_>) -> impl Iterator<Item = (&'a ShardId, &'a SurvivingCopy)> {
    share.remains.iter().flat_map(|remains| &remains.shards).filter(|(shard, _)| share.shards.contains_key(shard))
}

/// Describes the origin of the data for the audit log.
fn source(share: &Share<'_>) -> String {
    let used = BTreeSet::from_iter(surviving(share).map(|(_, left)| left.at));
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

fn print_share(share: &Share<'_>, folders: &[PathBuf], is_first: bool) -> Result<()> {
    let is_kept = |shard: &ShardId| is_first || *shard != ShardId::META;
    let after = |time_us| format!("any changes acknowledged after {}", format_time(time_us));
    let missing = |left: &SurvivingCopy| match left.has_quorum {
        true => "nothing".to_owned(),
        false => match left.newest_us {
            Some(newest_us) => after(newest_us),
            None => "possibly the latest entries".to_owned(),
        },
    };
    let rows = surviving(share).filter(|(shard, _)| is_kept(shard)).map(|(shard, left)| {
        let here = format!("{} of {}", left.available_voters.len(), left.voters.len());
        vec![share.shards[shard].clone(), here, folders[left.at].display().to_string(), missing(left)]
    });
    let restored = share.backups.iter().filter(|(shard, _)| is_kept(shard)).map(|(shard, copy)| {
        vec![share.shards[shard].clone(), "none".to_owned(), "backup".to_owned(), after(copy.until_us)]
    });
    render::table(&["what", "replicas found", "latest copy", "missing"], rows.chain(restored))?;
    let Some(remains) = share.remains.filter(|_| is_first) else { return Ok(()) };
    let missing_nodes = remains.view.nodes.values().filter(|row| row.state == NodeState::Active);
    let missing_nodes = missing_nodes.filter(|row| !(0..folders.len()).any(|at| remains.node(at) == row.info.id));
    let missing_nodes: Vec<&str> = missing_nodes.map(|row| row.info.name.as_str()).collect();
    if !missing_nodes.is_empty() {
        print::line(&format!("missing nodes: {}", missing_nodes.join(", ")))?;
    }
    if remains.unlisted > 0 && remains.shards.get(&ShardId::META).is_some_and(|meta| !meta.has_quorum) {
        print::line(&format!(
            "added shards that this copy of meta does not list as open: {}. They are left out, with any rooms",
            remains.unlisted
        ))?;
    }
    Ok(())
}

/// Returns a checksum of the surviving data, so that `--accept` confirms exactly the state that the operator was shown.
fn confirmation_code(share: &Share<'_>, RestorePlan { given_up, .. }: &RestorePlan) -> String {
    let mut seen = format!("{:?}", share.remains.and_then(|remains| remains.view.cluster));
    for (shard, left) in surviving(share) {
        seen.push_str(&format!("{shard}{:?}{}", left.newest, left.has_quorum));
    }
    seen.extend(share.backups.iter().map(|(shard, copy)| format!("{shard}{}", copy.until_us)));
    seen.extend(given_up.ordinals.iter().map(|ordinal| format!("{ordinal}{}", given_up.unconfine)));
    format!("{:08x}", crc32c::crc32c(seen.as_bytes()))
}
