//! `hansard cluster failover` and `declare-lost`, and the formatting of forced failovers for other commands.

use anyhow::Context;
use clap::Args;
use hansard_client::Client;
use hansard_client::v1::{Act, ActState, GetClusterStatusResponse, LostShard, NodeState, Rescue, RescueStatus, Shard};

use super::{advice, offices};
use crate::output::render;

/// How long after approval a request is still shown with its data loss warning, in seconds.
const RECENTLY_APPROVED_S: i64 = 60;

#[derive(Debug, Args)]
pub(crate) struct FailoverArgs {
    /// The destroyed office: the `site` setting of its nodes.
    office: String,
    /// Do not wait for the office's lease to expire. Use this only if you know that its machines are destroyed or
    /// powered off. WARNING: if they are still running, every message that they acknowledge from now on is lost.
    #[arg(long)]
    gone: bool,
}

impl FailoverArgs {
    pub(super) fn failover(&self) -> Rescue {
        Rescue { office: self.office.clone(), gone: self.gone }
    }
}

#[derive(Debug, Args)]
pub(crate) struct DeclareLostArgs {
    /// The shard's number, as `hansard cluster status` shows it.
    pub(super) shard: u16,
    /// End the shard's confinement if its sites have no active node. Its new content can then be stored at any site.
    #[arg(long)]
    pub(super) unconfine: bool,
}

pub(super) async fn request(client: &Client, args: FailoverArgs) -> anyhow::Result<Act> {
    client.ask_to_rescue(&args.office, args.gone).await.context(advice::Failover)
}

/// Warns about the data that a forced failover or an office's ack mode can lose. Operators see the warning when they
/// create, list or approve such a request.
pub(super) async fn warn_of_loss(client: &Client, approvals: &[Act]) {
    let now_s = chrono::Utc::now().timestamp();
    let is_current = |approval: &&Act| match approval.state() {
        ActState::Open => true,
        ActState::Done => approval.ended.is_some_and(|ended| now_s - ended.seconds < RECENTLY_APPROVED_S),
        _ => false,
    };
    for approval in approvals.iter().filter(is_current) {
        if let Some(office) = approval.set_office.as_ref().filter(|office| office.shards > 0) {
            let strict = match approval.strict {
                Some(strict) => strict,
                None => client.cluster_status().await.is_ok_and(|status| status.strict_offices.contains(&office.site)),
            };
            eprintln!("Request {}: {}", approval.id, offices::risks(office, strict));
        }
        if let Some(LostShard { shard, .. }) = &approval.lost_shard {
            eprintln!(
                "warning: request {}: the lost nodes of shard {shard} can never rejoin, and changes that only they stored \
                 are lost. If no replica survives, the shard restarts empty, without its rooms and its audit log, \
                 unless you first run `hansard backup restore-shard`.",
                approval.id
            );
        }
        let Some(failover) = &approval.rescue else { continue };
        let status = client.cluster_status().await.unwrap_or_default();
        for shard in left_behind(&status, &failover.office) {
            eprintln!(
                "warning: request {}: shard {shard} has no replica outside the office, and stays unavailable. After the \
                 failover, run `hansard backup restore-shard` if you have a backup, and then \
                 `hansard cluster declare-lost {shard}`.",
                approval.id
            );
        }
        let last_contacts =
            status.nodes.iter().filter(|node| node.site == failover.office).filter_map(|node| node.last_heard);
        let since =
            last_contacts.map(|at| at.seconds).max().map_or("the failure of its link".to_owned(), render::zoned_time);
        let until = if failover.gone { render::zoned_time(now_s) } else { "the end of its lease".to_owned() };
        eprintln!(
            "warning: request {}: {}, and so may removals, deletions and revocations. Senders' devices resend what \
             they still have. If the office's disks survive, run `hansard recover-office` after the failover.",
            approval.id,
            render::may_be_lost(&failover.office, &since, &until)
        );
    }
}

/// Returns the names of the shards that have no replica outside an office.
fn left_behind<'a>(status: &'a GetClusterStatusResponse, office: &str) -> Vec<&'a str> {
    let offsite =
        || status.nodes.iter().filter(|node| node.site != office && node.state() != NodeState::Decommissioned);
    let has_copy =
        |shard: &Shard| offsite().any(|node| shard.voters.contains(&node.id) || shard.observers.contains(&node.id));
    status.shards.iter().filter(|shard| !has_copy(shard)).map(|shard| shard.name.as_str()).collect()
}

pub(super) fn describe_loss(LostShard { shard, unconfine }: &LostShard) -> String {
    let confinement = if *unconfine { ", and end its confinement if its sites have no node" } else { "" };
    format!("declare shard {shard} permanently lost{confinement}")
}

pub(super) fn describe_request(Rescue { office, gone }: &Rescue) -> String {
    let when = if *gone { "IMMEDIATELY (--gone)" } else { "after its lease expires" };
    format!("permanently remove office {office}, and fail over its shards {when}")
}

/// Formats the progress of a failover for `hansard cluster status`.
pub(super) fn status_line(status: &RescueStatus) -> String {
    let office = status.rescue.as_ref().map_or("", |failover| &failover.office);
    let remaining = match status.left.map_or(0, |remaining| remaining.seconds + i64::from(remaining.nanos > 0)) {
        0 => String::new(),
        seconds @ ..120 => format!(", in {seconds} s at most"),
        seconds => {
            let minutes = (seconds + 59) / 60;
            format!(", in {} h {} min at most", minutes / 60, minutes % 60)
        }
    };
    let shards = status.shards.join(", ");
    render::printable(&format!(
        "FAILOVER of {office}: waiting for {}{remaining} (shard ids: {shards})",
        status.waits_for
    ))
}
