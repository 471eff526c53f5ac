//! A history store in memory.

use std::sync::atomic::{AtomicBool, Ordering};

use bytes::Bytes;
use futures_util::future::BoxFuture;

use crate::archive::{FetchError, HistoryStore, PageAddress};

/// The size of a test node's cache of pages.
pub(super) const CACHE_BYTES: usize = 512 << 10;

/// A page's offset is its position in `pages`.
#[derive(Debug, Default)]
pub(super) struct MemoryStore {
    pub(super) pages: std::sync::Mutex<Vec<Bytes>>,
    pub(super) is_down: AtomicBool,
}

impl HistoryStore for MemoryStore {
    fn check<'a>(&'a self, _: &'a str, _: &'a str) -> BoxFuture<'a, Result<(), FetchError>> {
        unreachable!("shards only fetch")
    }

    fn fetch<'a>(&'a self, page: &'a PageAddress) -> BoxFuture<'a, Result<Bytes, FetchError>> {
        Box::pin(async {
            match self.is_down.load(Ordering::Relaxed) {
                true => Err(FetchError("down".to_owned())),
                false => Ok(self.pages.lock().unwrap()[page.offset as usize].clone()),
            }
        })
    }
}
