//! The leader's part in archiving: it plans pages for the worker, and drops rows only if it can read them back.

use std::collections::BTreeSet;
use std::time::Duration;

use futures_util::{StreamExt, TryStreamExt, stream};
use hansard_domain::archive::{self, ArchiveChange, ObjectId, PageId, Plan, StoredPage};
use tokio::time::Instant;

use crate::archive::{FetchError, PageAddress};
use crate::shard::error::{ProposeError, ReadError};
use crate::shard::handle::ShardHandle;

/// The cutoff advances in steps of at most this length, so that a quiet room does not get a tiny page in every pass.
const MAX_CUTOFF_STEP: Duration = Duration::from_secs(7 * 86_400);

/// The number of pages that are read back at the same time.
const READ_BACK_CONCURRENCY: usize = 16;

/// The limits on one call that recalls pages for the worker.
const RECALL_PAGES: u64 = 64;
const RECALL_SCANNED_PAGES: usize = 2_000;
const RECALL_TIME: Duration = Duration::from_secs(2);

impl ShardHandle {
    /// Returns the next pages whose entries are all older than `age`.
    pub(crate) async fn plan_archive(&self, age: Duration, from: Option<PageId>) -> Result<Plan, ReadError> {
        let cutoff_us = cutoff_us(self.now_us(), age);
        self.read(move |rows| archive::plan(rows, cutoff_us, from)).await
    }

    /// Checks that this node can read every page from its own stores, which may differ from those of the worker.
    pub(crate) async fn read_back(&self, object: &str, pages: &[StoredPage]) -> Result<(), FetchError> {
        let wanted = pages.iter().map(|page| (PageAddress::new(self.id(), object, &page.location), page.hash));
        let fetches = stream::iter(Vec::from_iter(wanted))
            .map(|(address, hash)| async move { self.inner.pages.cache.fetch(address, hash).await.map(drop) });
        fetches.buffer_unordered(READ_BACK_CONCURRENCY).try_collect().await
    }

    /// Proposes a change for the worker. Returns the count that the change reports.
    pub(crate) async fn change_archive(&self, change: &ArchiveChange) -> Result<u64, ProposeError> {
        self.require_serving()?;
        // Until the trusted time is known, nothing expires.
        let (mut change, min_unused) = (change.clone(), self.inner.tuning.keep_unused_objects);
        change.limit_to(self.trusted_us().unwrap_or(i64::MIN), micros(min_unused));
        self.propose_archive_change(&change).await
    }

    /// Recalls some of the pages above `after` that are in `objects`, or in any object if that is empty. Returns their
    /// number, and where to continue.
    pub(crate) async fn recall_some(
        &self,
        objects: &BTreeSet<ObjectId>,
        after: Option<PageId>,
    ) -> Result<(u64, Option<PageId>), ProposeError> {
        let pages = self.read(move |rows| archive::pages(rows, after, RECALL_SCANNED_PAGES)).await?;
        let (until, mut count) = (Instant::now() + RECALL_TIME, 0);
        for page in pages.iter().filter(|page| objects.is_empty() || objects.contains(&page.object)) {
            // Recalls fill the disk, so they stop when messages would.
            self.ready()?;
            self.recall(page.id).await?;
            count += 1;
            if count == RECALL_PAGES || Instant::now() >= until {
                return Ok((count, Some(page.id)));
            }
        }
        Ok((count, pages.last().map(|page| page.id)))
    }
}

fn micros(span: Duration) -> i64 {
    i64::try_from(span.as_micros()).unwrap_or(i64::MAX)
}

fn cutoff_us(now_us: i64, age: Duration) -> i64 {
    let cutoff_us = now_us.saturating_sub(micros(age)).max(0);
    cutoff_us - cutoff_us % micros(age.min(MAX_CUTOFF_STEP)).max(1)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn cutoff_is_rounded_down_to_a_week_or_to_the_age() {
        const DAY_US: i64 = 86_400_000_000;
        let days = |count: u64| Duration::from_secs(count * 86_400);
        assert_eq!(cutoff_us(110 * DAY_US, days(90)), 14 * DAY_US);
        assert_eq!(cutoff_us(111 * DAY_US, days(90)), 21 * DAY_US);
        assert_eq!(cutoff_us(10 * DAY_US + 5, days(1)), 9 * DAY_US);
        assert_eq!(cutoff_us(12_345, Duration::ZERO), 12_345);
        assert_eq!(cutoff_us(12_345, Duration::MAX), 0);
    }
}
