//! Limits the pages that one user's commands recall. Each recall writes a whole page to the Raft log of every replica,
//! so it costs as much as hundreds of messages.

use std::collections::BTreeMap;

use hansard_domain::PersonId;
use hansard_runtime::bucket::Bucket;
use tokio::time::Instant;

use crate::sync::Mutex;

/// The limit for each user in each shard. It is above what a person can do by hand.
const PAGES_PER_SECOND: u32 = 2;
pub(super) const BURST_PAGES: u32 = 100;

#[derive(Default)]
pub(crate) struct RecallLimit(Mutex<BTreeMap<PersonId, Bucket>>);

impl RecallLimit {
    /// Counts a recall, unless the user has reached the limit.
    pub(crate) fn admits(&self, user: PersonId, now: Instant) -> bool {
        let mut buckets = self.0.lock();
        // Only the users of the last minute remain.
        buckets.retain(|other, bucket| *other == user || bucket.used(now) > 0);
        buckets.entry(user).or_insert_with(|| Bucket::new(PAGES_PER_SECOND, BURST_PAGES, now)).take(1, now).is_ok()
    }
}
