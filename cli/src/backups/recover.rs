//! `hansard recover`: builds a new cluster from the surviving data directories after a quorum is permanently lost.

use std::path::PathBuf;

use anyhow::Result;
use clap::Args;
use hansard_backup::format_time;
use hansard_backup::plan::{PlannedNode, assignment};
use hansard_backup::recover::{self, Recovery, Request, Share};
use hansard_domain::ShardId;
use hansard_domain::meta::NodeState;
use hansard_node::rebuild::{Rebuild, SurvivingCopy};

use super::args::{GiveUpArgs, Operators};
use super::restore::print_next_steps;
use crate::exit::Exit;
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
    let remains = recover::open(&args.left, &config)?;
    let request = Request {
        stores: &args.store,
        assign: &args.assign,
        plan: args.plan.as_deref(),
        given_up: args.lost.given_up(),
    };
    let recovery = Recovery::prepare(request, &config, remains.as_ref()).await?;
    print_share(&recovery.share, &args.left, recovery.is_first)?;
    for (ordinal, node) in &args.assign {
        print::line(&format!("shard {ordinal} is left to {}, whose own report shows what it is missing", node.name))?;
    }
    recovery.check()?;
    let (bytes, confirmation_code) = (recovery.bytes()?, recovery.confirmation_code());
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
    let cluster = recovery.run(by, args.by.revokes_tokens()).await?;
    let others = recovery.plan.nodes[1..].iter().map(|node| &*node.name).filter(|name| *name != config.name);
    let next = match Vec::from_iter(others).join(", ") {
        others if !others.is_empty() => format!("Once `hansard recover --plan` has succeeded on {others}, start"),
        _ if recovery.is_first => return print_next_steps(&cluster.to_string(), &config).map(|()| Exit::Ok),
        _ => "Start".to_owned(),
    };
    print::line(&format!("{} has its share of cluster {cluster}. {next} all nodes and routers.", config.name))?;
    Ok(Exit::Ok)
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
    let rows = share.surviving().filter(|(shard, _)| is_kept(shard)).map(|(shard, left)| {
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
