//! A replica's access to its archived pages.

use std::sync::Arc;

use hansard_domain::ShardId;
use hansard_domain::archive::PageSource;

use super::readers;
use crate::archive::PageCache;

pub(in crate::shard) struct Pages {
    pub(in crate::shard) cache: Arc<PageCache>,
    /// Waits for a missing page on a reader thread, and nowhere else.
    pub(super) waiting: Arc<dyn PageSource>,
    pub(super) immediate: Arc<dyn PageSource>,
}

impl Pages {
    pub(super) fn new(cache: Arc<PageCache>, shard: ShardId) -> Self {
        let waiting = cache.source(shard, |fetch| readers::wait_outside_pool(|deadline| fetch.block(Some(deadline))));
        Self { waiting, immediate: cache.source(shard, |_| {}), cache }
    }
}
