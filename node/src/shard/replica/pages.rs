//! A replica's access to its archived pages.

use std::sync::Arc;

use hansard_domain::ShardId;
use hansard_domain::archive::PageSource;

use super::readers;
use crate::archive::recall_limit::RecallLimit;
use crate::archive::{Consumer, PageCache};

pub(in crate::shard) struct Pages {
    pub(in crate::shard) cache: Arc<PageCache>,
    /// Waits for a missing page on a reader thread, and nowhere else.
    pub(super) waiting: Arc<dyn PageSource>,
    /// Like `waiting`, for feeds of the audit log.
    pub(super) for_feeds: Arc<dyn PageSource>,
    pub(super) immediate: Arc<dyn PageSource>,
    pub(in crate::shard) recall_limit: RecallLimit,
    /// Held while a recall is proposed.
    pub(in crate::shard) recall_turn: tokio::sync::Mutex<()>,
}

impl Pages {
    pub(super) fn new(cache: Arc<PageCache>, shard: ShardId) -> Self {
        let [waiting, for_feeds] = [Consumer::User, Consumer::Feed].map(|consumer| {
            cache.source(shard, consumer, |fetch| readers::wait_outside_pool(|deadline| fetch.block(Some(deadline))))
        });
        let immediate = cache.source(shard, Consumer::User, |_| {});
        Self {
            waiting,
            for_feeds,
            immediate,
            recall_limit: RecallLimit::default(),
            recall_turn: Default::default(),
            cache,
        }
    }
}
