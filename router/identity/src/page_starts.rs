//! Remembers where the pages of SCIM's list of people begin: directories ask for pages by index, one after the other,
//! but people are stored by id.

use std::collections::BTreeMap;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use bytes::Bytes;
use tokio::time::Instant;

/// How many page boundaries are cached: enough for a large company.
const REMEMBERED: usize = 4_096;
/// How long a boundary is trusted; positions shift as people join and leave.
const LASTS: Duration = Duration::from_secs(600);

/// Maps a position in the list, from 1, to the id of the preceding person and the time when that was noted.
#[derive(Debug, Default)]
pub struct PageStarts(Mutex<BTreeMap<usize, (Bytes, Instant)>>);

impl PageStarts {
    /// The nearest cached position at or before `start`, and the id after which it begins.
    pub fn before(&self, start: usize) -> (usize, Bytes) {
        let places = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let mut known = places.range(..=start).rev().filter(|(_, (_, since))| since.elapsed() < LASTS);
        known.next().map_or((1, Bytes::new()), |(at, (after, _))| (*at, after.clone()))
    }

    /// Remembers where a page ended.
    pub fn note(&self, next: usize, after: Bytes) {
        let mut places = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        places.retain(|_, (_, since)| since.elapsed() < LASTS);
        if places.len() >= REMEMBERED {
            places.clear();
        }
        places.insert(next, (after, Instant::now()));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn a_page_begins_where_the_one_before_ended() {
        let places = PageStarts::default();
        assert_eq!(places.before(1), (1, Bytes::new()));
        places.note(101, Bytes::from_static(b"x"));
        assert_eq!((places.before(101).0, places.before(250).0, places.before(100).0), (101, 101, 1));
        tokio::time::advance(LASTS).await;
        assert_eq!(places.before(101).0, 1);
    }
}
