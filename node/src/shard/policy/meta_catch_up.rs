//! Lets a shard wait until this node's replica of `meta` is current. A job of the node does the work, because shards
//! cannot call the leader of `meta`.

use std::time::Duration;

use tokio::sync::{Notify, oneshot};
use tokio::time::timeout;

use crate::sync::Mutex;

/// The longest wait. It also ends the wait when the node has stopped its jobs.
const MAX_WAIT: Duration = Duration::from_secs(3);

#[derive(Default)]
pub(crate) struct MetaCatchUp {
    /// One sender for each request in flight. The job takes all of them at once.
    waiting: Mutex<Vec<oneshot::Sender<bool>>>,
    requested: Notify,
}

impl MetaCatchUp {
    /// Returns whether this node has applied everything that `meta` had committed before the call.
    pub(in crate::shard) async fn wait(&self) -> bool {
        let (sender, result) = oneshot::channel();
        self.waiting.lock().push(sender);
        self.requested.notify_one();
        timeout(MAX_WAIT, result).await == Ok(Ok(true))
    }

    /// Waits for requests, and returns them. Each needs the result of an attempt that begins after this call.
    pub(crate) async fn requests(&self) -> Vec<oneshot::Sender<bool>> {
        self.requested.notified().await;
        std::mem::take(&mut *self.waiting.lock())
    }
}
