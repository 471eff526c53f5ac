//! Maintains the trusted cluster time. Every node evaluates the clocks, and the leader of `meta` stores the result.

use std::{collections::BTreeSet, time::Duration};

use hansard_domain::{
    NodeId,
    level::BELIEVED_TIME,
    meta::{
        MetaAction, MetaOutcome,
        accounts::audit::{BelievedTime, believed},
    },
    read,
};
use hansard_storage::StoreError;

use super::commands::by_system;
use crate::{clocks::TimeBelief, member::ClusterMember, shard::MetaShard};

/// The interval between checks of the clocks.
pub(crate) const PERIOD: Duration = Duration::from_secs(1);

/// Updates the trusted cluster time periodically, until the task is aborted.
pub(crate) async fn run(node: &ClusterMember) {
    let mut believes = true;
    loop {
        if let Some(meta) = node.host.meta()
            && meta.view().borrow().cluster.is_some()
        {
            match noted(node, &meta).await {
                Ok(Some(stored)) => judge(node, &meta, stored).await,
                Ok(None) => {}
                Err(error) => tracing::error!(%error, "failed to read the trusted cluster time"),
            }
            log_doubt(node, &mut believes);
        }
        node.host.tick(PERIOD).await;
    }
}

/// Returns the trusted time that the cluster last stored. If there is none, uses the time of the newest entry from
/// before this node's start. Later entries cannot be used, because their timestamps come from the clocks being
/// evaluated.
async fn noted(node: &ClusterMember, meta: &MetaShard) -> Result<Option<BelievedTime>, StoreError> {
    if let Some(noted) = believed(&meta.rows())?.or_else(|| node.clocks.noted()) {
        return Ok(Some(noted));
    }
    let replicas = node.host.shards().into_iter().filter_map(|shard| node.host.replica(shard));
    let newest_us = replicas
        .map(|replica| read::last_us(&replica.rows()))
        .try_fold(0, |newest_us, last_us| Ok::<_, StoreError>(last_us?.max(newest_us)))?;
    Ok((newest_us > 0).then(|| TimeBelief::since_entry(newest_us)))
}

async fn judge(node: &ClusterMember, meta: &MetaShard, noted: BelievedTime) {
    let view = meta.view().borrow().clone();
    let holders = view.nodes.keys().copied().filter(|id| node.holds_shards(*id)).chain([node.local.id]);
    let Some(to_note) = node.clocks.update_belief(&holders.collect::<BTreeSet<NodeId>>(), noted) else { return };
    if !meta.leadership().borrow().serving || view.level() < BELIEVED_TIME {
        return;
    }
    match meta.propose(by_system(node, MetaAction::NoteTime(to_note))).await {
        Ok(MetaOutcome::Refused(refusal)) => tracing::debug!(%refusal, "trusted cluster time was updated concurrently"),
        Ok(_) => {}
        Err(error) => tracing::debug!(%error, "failed to record the trusted cluster time; retrying"),
    }
}

/// Logs when the clocks stop being trusted, and when they are trusted again.
fn log_doubt(node: &ClusterMember, believes: &mut bool) {
    let disbelieved = node.clocks.disbelieved();
    match disbelieved {
        Some(found) if *believes => tracing::error!(
            leapt_s = (found.said_us - found.believed_us) / 1_000_000,
            "{found}: retention and delayed approval requests ignore the clock jump until it is trusted"
        ),
        None if !*believes => tracing::info!("node clocks are trusted again"),
        _ => {}
    }
    *believes = disbelieved.is_none();
}
