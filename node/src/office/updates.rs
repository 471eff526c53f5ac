//! Notifies the routers of this node's office of its isolation, its remaining lease time, and its local revocations.

use std::time::Duration;

use hansard_proto::{cluster::v1::OfficeNews, convert::bytes};

use super::{Deferrals, acting_for_meta, first_shard};
use crate::{
    links::{DirectoryHub, directory::HEARTBEAT},
    member::ClusterMember,
};

/// The timeout for the quorum, which is inside the office, to confirm its leader.
const CONFIRM_TIMEOUT: Duration = Duration::from_secs(1);

/// Keeps `deferrals` up to date, and notifies the routers while this node leads the first shard. Runs until the task is
/// aborted.
pub(crate) async fn run(node: &ClusterMember, deferrals: &Deferrals, directory: &DirectoryHub) {
    loop {
        let _ = tokio::time::timeout_at(node.host.tick(HEARTBEAT).deadline(), deferrals.changed.notified()).await;
        notify_routers(node, deferrals, directory).await;
    }
}

async fn notify_routers(node: &ClusterMember, deferrals: &Deferrals, directory: &DirectoryHub) -> Option<()> {
    let Some(first) = first_shard(node).and_then(|shard| node.host.get(shard)) else {
        deferrals.clear();
        return None;
    };
    let mut waiting = deferrals.refresh(&first).ok()?;
    if !first.leadership().borrow().serving {
        return None;
    }
    let mut update = None;
    if acting_for_meta(node).is_some() || !waiting.is_empty() {
        // Confirm leadership first, because a deposed leader could send a list that lacks the newest revocations.
        tokio::time::timeout(CONFIRM_TIMEOUT, first.read_index()).await.ok()?.ok()?;
        waiting = deferrals.refresh(&first).ok()?;
        let shard = bytes(first.id());
        update = Some(match acting_for_meta(node) {
            Some((_, lease)) => OfficeNews {
                shard,
                since_us: lease.since_us,
                left_ms: u64::try_from(lease.left.as_millis()).ok()?,
                sign_in_until_us: lease.sign_in_until_us,
            },
            None => OfficeNews { shard, ..OfficeNews::default() },
        });
    }
    directory.send_office_status(node, update, first.id(), &waiting);
    Some(())
}
