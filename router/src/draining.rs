//! Moves sessions to other routers gradually, so that a rollout does not cause a reconnect storm.

use std::time::Duration;

use hansard_proto::status;
use hansard_router_base::inbox::CloseOrder;
use hansard_router_base::reason;
use tokio::time::Instant;
use tonic::Code;

use crate::edge::Edge;

/// Time between two bursts of reconnect orders.
const BURST_INTERVAL: Duration = Duration::from_millis(50);
/// The minimum number of reconnect orders in a burst.
const MIN_BURST: usize = 50;
/// The maximum reconnect delay given to a client, in addition to its wait for the order. The clients of a burst
/// reconnect at about one per millisecond. They cannot send while they wait, so small bursts get a short delay.
const JITTER_MS: usize = 1_000;
/// How long connections have to send their final frame after the last reconnect order.
const CLOSE_TIMEOUT: Duration = Duration::from_secs(3);

/// Tells all sessions to reconnect elsewhere, then waits until they have closed and all calls are answered, or until
/// `time` has passed.
pub(crate) async fn drain(edge: &Edge, time: Duration) {
    let inboxes = edge.sessions.inboxes();
    // Use half of the time to send the orders, and leave the rest for clients to disconnect.
    let bursts = usize::try_from((time / 2).as_millis() / BURST_INTERVAL.as_millis()).unwrap_or(1).max(1);
    let burst = inboxes.len().div_ceil(bursts).max(MIN_BURST);
    for (number, batch) in inboxes.chunks(burst).enumerate() {
        if number > 0 {
            tokio::time::sleep(BURST_INTERVAL).await;
        }
        let jitter_ms = batch.len().min(JITTER_MS) as u64;
        for inbox in batch {
            let after = Duration::from_millis(edge.entropy().below(jitter_ms));
            let status = status::retryable(
                Code::Unavailable,
                reason::DRAINING,
                "this router is shutting down; connect to another router",
                after,
            );
            inbox.order(CloseOrder { status, after: Some(after) });
        }
    }
    let until = Instant::now() + CLOSE_TIMEOUT.min(time);
    while !(edge.sessions.is_empty() && edge.admission.is_idle()) && Instant::now() < until {
        tokio::time::sleep(BURST_INTERVAL).await;
    }
}
