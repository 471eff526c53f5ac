//! The two mirrored history stores of a run, as nodes, workers and invariants use them.

use std::{
    collections::BTreeMap,
    sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError},
};

use bytes::Bytes;
use futures_util::future::BoxFuture;
use hansard_backup::archive::{HistoryStores, open_in};
use hansard_domain::{
    ShardId,
    archive::{Object, Page, PageRows, PageSource},
};
use hansard_node::{FetchError, HistoryStore, PageAddress};
use hansard_objects::{Location, Objects};

use super::bucket::Bucket;

/// The stores, if the seed archives. They can be global, because each simulation has its own process.
pub(super) static STORES: OnceLock<Stores> = OnceLock::new();

#[derive(Debug)]
pub(super) struct Stores {
    pub(super) buckets: [Bucket; 2],
    /// Each page that a node has read, by object and offset. A leader reads every page before it proposes its key.
    pages: Mutex<BTreeMap<(String, u64), (PageAddress, Bytes)>>,
}

impl Stores {
    pub(super) fn new(seed: u64) -> Self {
        Self { buckets: [Bucket::new(seed), Bucket::new(!seed)], pages: Mutex::default() }
    }

    /// Opens the stores for one process.
    pub(super) fn open(&self) -> HistoryStores {
        let open = |(number, bucket): (usize, &Bucket)| {
            let location: Location = format!("s3://store{number}?region=none").parse().expect("it is a location");
            let objects = Objects::with_store(&location, Arc::new(bucket.clone()));
            (location, objects)
        };
        HistoryStores::opened(self.buckets.iter().enumerate().map(open).collect())
    }

    pub(super) fn pages(&self) -> MutexGuard<'_, BTreeMap<(String, u64), (PageAddress, Bytes)>> {
        self.pages.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(super) fn intact_copies(&self, name: &str) -> usize {
        self.buckets.iter().filter(|bucket| bucket.intact(name).is_some()).count()
    }
}

/// A node's access to the stores. It records the pages that the node reads.
#[derive(Debug)]
pub(super) struct NodeStores(pub(super) &'static Stores, pub(super) HistoryStores);

impl HistoryStore for NodeStores {
    fn fetch<'a>(&'a self, page: &'a PageAddress) -> BoxFuture<'a, Result<Bytes, FetchError>> {
        Box::pin(async move {
            let rows = self.1.fetch(page).await?;
            self.0.pages().insert((page.object.clone(), page.offset), (page.clone(), rows.clone()));
            Ok(rows)
        })
    }

    fn check<'a>(&'a self, site: &'a str, object: &'a str) -> BoxFuture<'a, Result<(), FetchError>> {
        self.1.check(site, object)
    }
}

/// Gives invariants the pages of a shard from any intact copy, regardless of the stores' health.
///
/// It also reads collected objects, because a replica in an isolated office may not know that its page was recalled.
/// The invariant `pages_readable` checks that no needed object is collected.
pub(super) struct Inspector {
    stores: &'static Stores,
    shard: ShardId,
    opened: Mutex<BTreeMap<[u8; 32], PageRows>>,
}

impl Inspector {
    pub(super) fn new(stores: &'static Stores, shard: ShardId) -> Self {
        Self { stores, shard, opened: Mutex::default() }
    }
}

impl PageSource for Inspector {
    fn page(&self, page: &Page, object: &Object) -> Option<PageRows> {
        let mut opened = self.opened.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(rows) = opened.get(&page.hash) {
            return Some(rows.clone());
        }
        let collected = |bucket: &Bucket| bucket.state().collected.get(&object.name).cloned();
        let stored = self.stores.buckets.iter().find_map(|it| it.intact(&object.name).or_else(|| collected(it)))?;
        let rows = open_in(&stored, &PageAddress::new(self.shard, &object.name, &page.location)).ok()?;
        Some(opened.entry(page.hash).or_insert(PageRows::decode(rows).ok()?).clone())
    }
}
