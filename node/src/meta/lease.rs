//! Keeps this node's replica of `meta` usable for decisions. With offices, it renews the lease, and keeps the state on
//! disk for use during a network partition. It also catches up when a shard asks for that.

use std::time::Duration;

use hansard_domain::read;
use tokio::time::{Instant, sleep, sleep_until, timeout};

use crate::{
    member::{ClusterMember, leader_contact::confirmed_index},
    raft::blocking::blocking,
    shard::{MetaShard, silence},
};

/// The interval between lease renewals. A very short lease is renewed more often.
pub(crate) const PERIOD: Duration = Duration::from_secs(1);
/// The timeout for one renewal, which covers the call to the leader, its quorum check, and applying the outstanding
/// entries.
const RENEWAL_TIMEOUT: Duration = Duration::from_secs(3);
/// The pause between two attempts to catch up for a shard.
const RETRY_DELAY: Duration = Duration::from_millis(50);

/// Renews the lease periodically by contacting the leader of `meta`. Runs until the task is aborted.
pub(crate) async fn renew(node: &ClusterMember) {
    let (lease, mut was_silent) = (node.host.lease(), false);
    loop {
        let (Some(silence), Some(meta)) = (lease.shortest_silence(), node.host.meta()) else {
            node.host.tick(PERIOD).await;
            continue;
        };
        let next = Instant::now() + PERIOD.min(silence / 4);
        lease.renew(async { timeout(RENEWAL_TIMEOUT.min(silence), catch_up(node, &meta)).await == Ok(Some(())) }).await;
        match (std::mem::replace(&mut was_silent, lease.is_silent()), was_silent) {
            (false, true) => tracing::warn!("meta is unreachable; office shards continue until their lease expires"),
            (true, false) => tracing::info!("meta is reachable again"),
            _ => {}
        }
        sleep_until(next).await;
    }
}

/// Waits until this node has applied everything that `meta` had committed before the call.
async fn catch_up(node: &ClusterMember, meta: &MetaShard) -> Option<()> {
    let index = confirmed_index(node, meta, RENEWAL_TIMEOUT).await?;
    let mut applied = meta.progress().applied();
    applied.wait_for(|(_, applied)| *applied >= index).await.map(drop).ok()
}

/// Catches up with `meta` and its policy whenever a shard asks for that. Runs until the task is aborted.
pub(crate) async fn catch_up_on_request(node: &ClusterMember) {
    let rules = node.host.rules();
    let attempt = async || {
        let meta = node.host.meta()?;
        catch_up(node, &meta).await?;
        let (size, version) = (read::record_size(&meta.rows()).ok()?, meta.view().borrow().policy_version);
        while rules.processed() < size || rules.version() < version {
            sleep(Duration::from_millis(1)).await;
        }
        Some(())
    };
    loop {
        let requests = rules.catch_up.requests().await;
        let until_current = async {
            while attempt().await.is_none() {
                sleep(RETRY_DELAY).await;
            }
        };
        let is_current = !node.host.lease().is_silent() && timeout(RENEWAL_TIMEOUT, until_current).await.is_ok();
        for request in requests {
            // The shard may have stopped waiting.
            let _ = request.send(is_current);
        }
    }
}

/// Flushes the state to disk soon after `meta` has changed, if this node is in an office. Runs until the task is
/// aborted.
///
/// A killed node restarts from its last flush, and needs a leader to learn which later log entries are committed.
/// During a network partition it would otherwise lose recent users, revocations and policy changes.
pub(crate) async fn keep_durable(node: &ClusterMember) {
    let mut flushed = 0;
    loop {
        let mut pause = node.host.tick(PERIOD);
        let lease_s = node.view().and_then(|view| view.offices.get(&node.local.site).map(|office| office.lease_s));
        let applied = node.host.meta().map_or(0, |meta| meta.progress().applied().borrow().1);
        // A failed flush stops the node, and the store reports the error.
        if let Some(lease_s) = lease_s
            && applied > flushed
            && blocking(|| node.store.flush()).is_ok()
        {
            (flushed, pause) = (applied, sleep(silence(lease_s)));
        }
        pause.await;
    }
}
