//! Maintains the trusted cluster time. Every node evaluates the clocks, and the leader of `meta` stores the result.

use std::{collections::BTreeSet, time::Duration};

use hansard_domain::level::TRUSTED_TIME;
use hansard_domain::meta::compliance::audit::{TrustedTime, trusted_time};
use hansard_domain::meta::{MetaAction, MetaOutcome};
use hansard_domain::{NodeId, read};
use hansard_storage::StoreError;

use super::commands::by_system;
use crate::{clocks::TrustedTimeTracker, member::ClusterMember, shard::MetaShard};

pub(crate) const PERIOD: Duration = Duration::from_secs(1);

pub(crate) async fn run(node: &ClusterMember) {
    let mut was_trusted = true;
    loop {
        if let Some(meta) = node.host.meta()
            && meta.view().borrow().cluster.is_some()
        {
            match stored_time(node, &meta).await {
                Ok(Some(stored)) => update(node, &meta, stored).await,
                Ok(None) => {}
                Err(error) => tracing::error!(%error, "failed to read the trusted cluster time"),
            }
            log_trust_change(node, &mut was_trusted);
        }
        node.host.tick(PERIOD).await;
    }
}

/// Returns the trusted time that the cluster last stored. If there is none, uses the time of the newest entry from
/// before this node's start. Later entries cannot be used, because their timestamps come from the clocks being
/// evaluated.
async fn stored_time(node: &ClusterMember, meta: &MetaShard) -> Result<Option<TrustedTime>, StoreError> {
    if let Some(stored_time) = trusted_time(&meta.rows())?.or_else(|| node.clocks.stored()) {
        return Ok(Some(stored_time));
    }
    let replicas = node.replicas();
    let newest_us = replicas
        .map(|replica| read::last_us(&replica.rows()))
        .try_fold(0, |newest_us, last_us| Ok::<_, StoreError>(last_us?.max(newest_us)))?;
    Ok((newest_us > 0).then(|| TrustedTimeTracker::since_entry(newest_us)))
}

async fn update(node: &ClusterMember, meta: &MetaShard, stored: TrustedTime) {
    let view = meta.view().borrow().clone();
    let holders = view.nodes.keys().copied().filter(|id| node.holds_shards(*id)).chain([node.local.id]);
    let Some(to_store) = node.clocks.update_trusted_time(&holders.collect::<BTreeSet<NodeId>>(), stored) else {
        return;
    };
    if !meta.leadership().borrow().serving || view.level() < TRUSTED_TIME {
        return;
    }
    match meta.propose(by_system(node, MetaAction::RecordTime(to_store))).await {
        Ok(MetaOutcome::Refused(refusal)) => tracing::debug!(%refusal, "trusted cluster time was updated concurrently"),
        Ok(_) => {}
        Err(error) => tracing::debug!(%error, "failed to record the trusted cluster time; retrying"),
    }
}

/// Logs when the clocks stop being trusted, and when they are trusted again.
fn log_trust_change(node: &ClusterMember, was_trusted: &mut bool) {
    let untrusted = node.clocks.untrusted_time();
    match untrusted {
        Some(found) if *was_trusted => tracing::error!(
            leapt_s = (found.reported_us - found.trusted_us) / 1_000_000,
            "{found}: retention and delayed approval requests ignore the clock jump until it is trusted"
        ),
        None if !*was_trusted => tracing::info!("node clocks are trusted again"),
        _ => {}
    }
    *was_trusted = untrusted.is_none();
}
