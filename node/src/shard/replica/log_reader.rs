//! Reads the audit log in order, for a worker's feed. It fetches archived pages together, and reads ahead in them.

use std::sync::Arc;

use futures_util::future::join_all;
use hansard_domain::Selector;
use hansard_domain::archive::{LogStep, PageRows, ReadAhead};
use hansard_domain::read::RecordEntry;
use hansard_storage::StoreError;
use tokio::time::timeout;

use super::Replica;
use super::readers::MAX_WAIT;
use crate::archive::{Consumer, Reservation};
use crate::shard::error::ReadError;

#[derive(Default)]
pub(crate) struct LogReader {
    ahead: ReadAhead,
    /// The memory for `ahead`, while the reader is in archived history.
    reservation: Option<Reservation>,
    /// The pages that the next read adds to `ahead`.
    fetched: Vec<PageRows>,
}

impl LogReader {
    /// Returns the next selected entries. `from` must continue after the last call's entries.
    pub(crate) async fn read(
        &mut self,
        replica: &Replica,
        selectors: Arc<[Selector]>,
        from: u64,
        limit_bytes: usize,
    ) -> Result<Vec<RecordEntry>, ReadError> {
        let cache = &replica.inner.pages.cache;
        loop {
            let LogStep { entries, missing } = self.step(replica, selectors.clone(), from, limit_bytes).await?;
            let Some((first, _)) = missing.first().filter(|_| entries.is_empty()) else {
                self.reservation.take_if(|_| self.ahead.bytes() == 0);
                return Ok(entries);
            };
            let get = |(page, object)| timeout(MAX_WAIT, cache.get(replica.id(), Consumer::Feed, page, object));
            let fetched = join_all(missing.iter().map(|(page, object)| (page, object)).map(get)).await;
            if !matches!(fetched[0], Ok(Some(_))) {
                return Err(StoreError::NeedsPage(first.id).into());
            }
            self.fetched = fetched.into_iter().flatten().flatten().collect();
            self.reservation.get_or_insert_with(|| cache.reserve());
        }
    }

    async fn step(
        &mut self,
        replica: &Replica,
        selectors: Arc<[Selector]>,
        from: u64,
        mut limit_bytes: usize,
    ) -> Result<LogStep, ReadError> {
        let (mut ahead, fetched) = (std::mem::take(&mut self.ahead), std::mem::take(&mut self.fetched));
        let capacity_bytes = self.reservation.as_mut().filter(|_| !fetched.is_empty()).map_or(0, Reservation::renew);
        let (shard, source) = (replica.id(), replica.inner.pages.for_feeds.clone());
        let read = replica.read_applied(move |rows| {
            let rows = rows.clone().with_pages(source);
            fetched.iter().for_each(|page| ahead.add(page, from, capacity_bytes));
            // Selected entries can be in more pages than one read can wait for. It then returns fewer of them.
            loop {
                match ahead.read(&rows, shard, &selectors, from, limit_bytes) {
                    Err(StoreError::NeedsPage(_)) if limit_bytes > 1 => limit_bytes /= 4,
                    step => return Ok((step?, ahead)),
                }
            }
        });
        let step;
        (step, self.ahead) = read.await?;
        Ok(step)
    }
}
