//! Caches the page boundaries of SCIM's user list. Directories request consecutive pages by index, but users are stored
//! by id.

use std::collections::BTreeMap;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use bytes::Bytes;
use tokio::time::Instant;

/// How many page boundaries are cached: enough for a large company.
const MAX_ENTRIES: usize = 4_096;
/// How long a cached boundary is valid. Positions shift as users join and leave.
const TTL: Duration = Duration::from_secs(600);

/// Maps a 1-based position in the list to the id of the preceding user, and the time when it was cached.
#[derive(Debug, Default)]
pub struct PageStarts(Mutex<BTreeMap<usize, (Bytes, Instant)>>);

impl PageStarts {
    /// The nearest cached position at or before `start`, and the id after which it begins.
    pub fn before(&self, start: usize) -> (usize, Bytes) {
        let starts = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let mut known = starts.range(..=start).rev().filter(|(_, (_, since))| since.elapsed() < TTL);
        known.next().map_or((1, Bytes::new()), |(at, (after, _))| (*at, after.clone()))
    }

    /// Caches that the page at position `next` begins after the id `after`.
    pub fn insert(&self, next: usize, after: Bytes) {
        let mut starts = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        starts.retain(|_, (_, since)| since.elapsed() < TTL);
        if starts.len() >= MAX_ENTRIES {
            starts.clear();
        }
        starts.insert(next, (after, Instant::now()));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn scim_list_resumes_from_cached_page_boundary_until_it_expires() {
        let starts = PageStarts::default();
        assert_eq!(starts.before(1), (1, Bytes::new()));
        starts.insert(101, Bytes::from_static(b"x"));
        assert_eq!((starts.before(101).0, starts.before(250).0, starts.before(100).0), (101, 101, 1));
        tokio::time::advance(TTL).await;
        assert_eq!(starts.before(101).0, 1);
    }
}
