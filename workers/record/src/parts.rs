//! Deletes the cursors that a worker's parts leave behind when their number changes.

use std::time::Duration;

use hansard_domain::part::Part;

use crate::error::RecordError;
use crate::link::Record;

/// The interval between checks. One check is not enough, because a former part that is still running re-creates its
/// cursors. It is shorter than the time after which a cursor is reported as stalled.
const CHECK_INTERVAL: Duration = Duration::from_secs(120);

impl Record {
    /// Periodically deletes the cursors of the worker `name` that belong to another number of parts, so that they are
    /// not reported as stalled. Only the first part does this. Never returns.
    ///
    /// Use this only for a worker that loses no work with its cursors.
    pub async fn forget_former_parts(&self, name: &str, part: Part) -> ! {
        if part.index() != 0 {
            std::future::pending::<!>().await;
        }
        loop {
            if let Err(error) = self.end_former_cursors(name, part).await {
                tracing::debug!(%error, "failed to delete the cursors of former parts; retrying");
            }
            tokio::time::sleep(CHECK_INTERVAL).await;
        }
    }

    async fn end_former_cursors(&self, name: &str, part: Part) -> Result<(), RecordError> {
        for cursor in self.cursors().await? {
            if part.replaces(name, &cursor.worker) {
                self.end_cursor(&cursor.worker, cursor.shard).await?;
            }
        }
        Ok(())
    }
}
