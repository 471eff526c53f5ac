//! Renews this node's lease, and keeps on its disk what an office needs of `meta` when it is cut off. Neither does
//! anything in a cluster without offices.

use std::time::Duration;

use tokio::time::{Instant, sleep, sleep_until, timeout};

use crate::{
    member::{ClusterMember, leader_contact::confirmed_index},
    raft::blocking::blocking,
    shard::{MetaShard, silence},
};

/// The time between two questions, unless a lease is so short that it needs more.
pub(crate) const PERIOD: Duration = Duration::from_secs(1);
/// How long one question may take: to the leader, from there to its quorum, and back with what is to be applied.
const ANSWER: Duration = Duration::from_secs(3);

/// Asks `meta` again and again. Runs until it is aborted.
pub(crate) async fn renew(node: &ClusterMember) {
    let (lease, mut was_silent) = (node.host.lease(), false);
    loop {
        let (Some(silence), Some(meta)) = (lease.shortest_silence(), node.host.meta()) else {
            node.host.tick(PERIOD).await;
            continue;
        };
        let next = Instant::now() + PERIOD.min(silence / 4);
        lease.renew(async { timeout(ANSWER.min(silence), catch_up(node, &meta)).await == Ok(Some(())) }).await;
        match (std::mem::replace(&mut was_silent, lease.is_silent()), was_silent) {
            (false, true) => tracing::warn!("meta is unreachable; office shards continue until their lease expires"),
            (true, false) => tracing::info!("meta is reachable again"),
            _ => {}
        }
        sleep_until(next).await;
    }
}

/// Waits until all is applied here that `meta` had committed before the call.
async fn catch_up(node: &ClusterMember, meta: &MetaShard) -> Option<()> {
    let index = confirmed_index(node, meta, ANSWER).await?;
    let mut applied = meta.progress().applied();
    applied.wait_for(|(_, applied)| *applied >= index).await.map(drop).ok()
}

/// Flushes the rows of a node in an office soon after `meta` has changed. A node that was killed starts with the rows
/// of its last flush, and only a leader can tell it what else of its log is committed: in a cut it would have forgotten
/// people, revocations and the rule book. Runs until it is aborted.
pub(crate) async fn keep_durable(node: &ClusterMember) {
    let mut flushed = 0;
    loop {
        let mut pause = node.host.tick(PERIOD);
        let alone_s = node.view().and_then(|view| view.offices.get(&node.local.site).map(|office| office.alone_s));
        let applied = node.host.meta().map_or(0, |meta| meta.progress().applied().borrow().1);
        // A failure ends the node, and is told there.
        if let Some(alone_s) = alone_s
            && applied > flushed
            && blocking(|| node.store.flush()).is_ok()
        {
            (flushed, pause) = (applied, sleep(silence(alone_s)));
        }
        pause.await;
    }
}
