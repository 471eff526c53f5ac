//! `hansard recover`: builds a new cluster from the surviving data directories after a quorum is permanently lost.

use std::collections::{BTreeMap, BTreeSet};
use std::io::IsTerminal;
use std::path::PathBuf;

use anyhow::Result;
use chrono::Utc;
use clap::Args;
use hansard_domain::meta::{MetaView, NodeState};
use hansard_domain::{ClusterId, ShardId};
use hansard_node::rebuild::{GivenUp, Rebuild, RestoreOptions, RestorePlan, SurvivingCopy, SurvivingData};
use hansard_runtime::OsEntropy;
use tokio::task::block_in_place;

use super::gaps::{GiveUpArgs, warn_of_loss};
use super::manifest::format_time;
use super::restore::{discard, refusal};
use super::{Operators, print_next_steps, warn_if_in_future};
use crate::exit::{Exit, Failure};
use crate::os::descriptors;
use crate::output::{print, render};
use crate::settings::node::OfflineNodeArgs;

/// The arguments of `hansard recover`.
#[derive(Debug, Args)]
pub(crate) struct RecoverArgs {
    /// The surviving data directories, one per node. These nodes must be stopped. Their data is not modified.
    #[arg(required = true, value_name = "DIR")]
    left: Vec<PathBuf>,
    /// Accept the reported data loss and proceed. To get the confirmation code, first run the command without this
    /// flag.
    #[arg(long, value_name = "CODE")]
    accept: Option<String>,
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
    let remains = block_in_place(|| SurvivingData::open(&args.left, config.keys.as_ref()))?;
    let given_up = args.lost.given_up();
    let empty = given_up.shards(&remains.view).map_err(refusal)?;
    let lost = lost(&remains, &empty);
    print_remains(&remains, &args.left)?;
    if let Some(shard) = empty.iter().find(|shard| remains.shards.contains_key(shard)) {
        let shard = shard_name(&remains.view, *shard);
        return Err(Failure::refused(format!("a replica of {shard} survives; omit its --give-up-shard")).into());
    }
    if !lost.is_empty() {
        let what = format!(
            "no replica of {} was found; add the data directory of another node, restore a backup, or accept the \
             loss with --give-up-shard",
            lost.join(", ")
        );
        return Err(Failure::refused(what).into());
    }
    // Only the node's site matters for this check, so the ids are arbitrary.
    let plan = RestorePlan { given_up: given_up.clone(), ..RestorePlan::single(&config, ClusterId::default(), 0) };
    plan.placement(&remains.view).map_err(refusal)?;
    warn_of_loss(&given_up);
    warn_if_in_future(remains.shards.values().filter_map(|left| left.newest_us).max().unwrap_or_default());
    let bytes = remains.bytes()?;
    let confirmation_code = confirmation_code(&remains, &given_up);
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
    let names: Vec<String> = remains
        .shards
        .values()
        .map(|left| left.at)
        .collect::<BTreeSet<_>>()
        .into_iter()
        .map(|at| node_name(&remains, at))
        .collect();
    let mut source = format!("nodes {}", names.join(", "));
    source.truncate(source.floor_char_boundary(hansard_domain::restored::MAX_STATEMENT_TEXT_BYTES));
    let cluster = block_in_place(|| {
        let rebuild = Rebuild::begin(&config, bytes, &OsEntropy)?.giving_up(given_up);
        let copy = |(at, shard): (usize, &ShardId)| {
            if std::io::stderr().is_terminal() {
                eprintln!("copying shard {} of {}", at + 1, remains.shards.len());
            }
            remains.copy(*shard, &rebuild)
        };
        if let Err(error) = remains.shards.keys().enumerate().try_for_each(copy) {
            discard(rebuild);
            return Err(error);
        }
        let now_us = Utc::now().timestamp_micros();
        let lacks_decisions = remains.shards.get(&ShardId::META).is_none_or(|left| !left.has_quorum);
        let end_tokens = args.by.revokes_tokens();
        let options = RestoreOptions {
            source,
            by,
            until_us: None,
            older_shards: BTreeMap::new(),
            now_us,
            revoke_tokens: end_tokens,
            erasures: Vec::new(),
            lacks_decisions,
        };
        rebuild.finish(&options, &OsEntropy)
    })?;
    print_next_steps(&cluster.to_string(), &config)?;
    Ok(Exit::Ok)
}

fn node_name(remains: &SurvivingData, at: usize) -> String {
    let node = remains.node(at);
    remains.view.nodes.get(&node).map_or_else(|| node.to_string(), |row| row.info.name.clone())
}

fn shard_name(view: &MetaView, shard: ShardId) -> String {
    match view.shards.iter().position(|place| place.shard == shard) {
        Some(ordinal) => format!("shard {ordinal}"),
        None => "the meta shard".to_owned(),
    }
}

/// Returns the names of the shards that have no surviving replica, and are not given up.
fn lost(remains: &SurvivingData, given_up: &[ShardId]) -> Vec<String> {
    let places = remains.view.places().map(|place| place.shard).filter(|shard| !given_up.contains(shard));
    places.filter(|shard| !remains.shards.contains_key(shard)).map(|shard| shard_name(&remains.view, shard)).collect()
}

fn print_remains(remains: &SurvivingData, folders: &[PathBuf]) -> Result<()> {
    let missing = |left: &SurvivingCopy| match left.has_quorum {
        true => "nothing".to_owned(),
        false => match left.newest_us {
            Some(newest_us) => format!("any changes acknowledged after {}", format_time(newest_us)),
            None => "possibly the latest entries".to_owned(),
        },
    };
    let rows = remains.shards.iter().map(|(shard, left)| {
        let here = format!("{} of {}", left.available_voters.len(), left.voters.len());
        vec![shard_name(&remains.view, *shard), here, folders[left.at].display().to_string(), missing(left)]
    });
    render::table(&["what", "replicas found", "latest copy", "missing"], rows)?;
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
fn confirmation_code(remains: &SurvivingData, given_up: &GivenUp) -> String {
    let mut seen = format!("{:?}", remains.view.cluster);
    for (shard, left) in &remains.shards {
        seen.push_str(&format!("{shard}{:?}{}", left.newest, left.has_quorum));
    }
    seen.extend(given_up.ordinals.iter().map(|ordinal| format!("{ordinal}{}", given_up.unconfine)));
    format!("{:08x}", crc32c::crc32c(seen.as_bytes()))
}
