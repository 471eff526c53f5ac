//! The node's cache of archived pages. All readers of a page share one fetch.
//!
//! A page is looked up by the hash in its `Page` row, so a recalled or erased page can no longer be reached.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

use hansard_domain::ShardId;
use hansard_domain::archive::{Object, Page, PageRows, PageSource};
use tokio::runtime::Handle;
use tokio::sync::watch;

use super::store::{FetchError, HistoryStore, PageAddress};
use crate::sync::Mutex;

/// The maximum number of pages that are being fetched. A read that needs another one fails, and is retried.
pub(super) const MAX_FETCHES: usize = 64;

/// How long a failed fetch is remembered, so that retries flood neither the store nor the log.
pub(super) const FAILURE_MEMORY: Duration = Duration::from_secs(1);

/// The memory that a cached page needs for its place in the cache, and for each row's place in its index.
const PAGE_OVERHEAD_BYTES: usize = 512;
const ROW_OVERHEAD_BYTES: usize = 96;

type Hash = [u8; 32];

pub(crate) struct PageCache {
    store: Option<(Arc<dyn HistoryStore>, Handle)>,
    capacity_bytes: usize,
    state: Mutex<State>,
    fetches: AtomicU64,
    failures: AtomicU64,
}

#[derive(Default)]
struct State {
    /// Each page with its key in `by_use`.
    pages: BTreeMap<Hash, (u64, PageRows)>,
    /// The pages, least recently used first.
    by_use: BTreeMap<u64, Hash>,
    uses: u64,
    bytes: usize,
    fetching: BTreeMap<Hash, PendingFetch>,
}

/// A fetch that both tasks and threads can wait for.
#[derive(Clone)]
pub(crate) struct PendingFetch {
    /// Closed when the fetch has ended. It has no rows if the fetch failed.
    rows: watch::Receiver<Option<PageRows>>,
    /// Closed at the same time. Nothing is ever sent.
    ended: crossbeam_channel::Receiver<()>,
}

impl PendingFetch {
    /// Blocks the thread until the fetch has ended, or until `deadline`.
    pub(crate) fn block(&self, deadline: Option<Instant>) {
        let _ = deadline.map_or_else(|| self.ended.recv().ok(), |deadline| self.ended.recv_deadline(deadline).ok());
    }

    fn has_ended(&self) -> bool {
        self.rows.has_changed().is_err()
    }
}

enum Lookup {
    Cached(PageRows),
    Fetching(PendingFetch),
    Unavailable,
}

impl PageCache {
    /// Creates a cache. With a store, this must be called in a runtime, which then runs the fetches.
    pub(crate) fn new(store: Option<Arc<dyn HistoryStore>>, capacity_bytes: usize) -> Arc<Self> {
        let (state, fetches, failures) = Default::default();
        let store = store.map(|store| (store, Handle::current()));
        Arc::new(Self { store, capacity_bytes, state, fetches, failures })
    }

    pub(crate) fn has_store(&self) -> bool {
        self.store.is_some()
    }

    pub(crate) fn bytes(&self) -> usize {
        self.state.lock().bytes
    }

    /// Returns the number of fetches, and how many of them failed.
    pub(crate) fn fetch_counts(&self) -> (u64, u64) {
        (self.fetches.load(Ordering::Relaxed), self.failures.load(Ordering::Relaxed))
    }

    /// Returns the source of pages for a shard's rows. It starts to fetch a missing page, and then calls `wait`.
    pub(crate) fn source(self: &Arc<Self>, shard: ShardId, wait: fn(&PendingFetch)) -> Arc<dyn PageSource> {
        Arc::new(Source { cache: self.clone(), shard, wait })
    }

    /// Returns a page's rows, or `None` if no store provides them.
    pub(crate) async fn get(self: &Arc<Self>, shard: ShardId, page: &Page, object: &Object) -> Option<PageRows> {
        match self.lookup(shard, page, object) {
            Lookup::Cached(rows) => Some(rows),
            Lookup::Fetching(mut fetch) => fetch.rows.wait_for(Option::is_some).await.ok()?.clone(),
            Lookup::Unavailable => None,
        }
    }

    /// Reads a page from a store, without the cache, and checks its rows against `hash`.
    pub(crate) async fn fetch(&self, address: PageAddress, hash: Hash) -> Result<PageRows, FetchError> {
        self.fetches.fetch_add(1, Ordering::Relaxed);
        let fetched = async {
            let unset = || FetchError("this node has no `history_stores` setting".to_owned());
            let (store, _) = self.store.as_ref().ok_or_else(unset)?;
            let rows = PageRows::decode(store.fetch(&address).await?).ok().filter(|rows| rows.hash() == hash);
            rows.ok_or_else(|| FetchError(format!("{address:?} are not the expected page")))
        };
        let fetched = fetched.await;
        self.failures.fetch_add(fetched.is_err().into(), Ordering::Relaxed);
        fetched
    }

    /// Drops a page that has been recalled.
    pub(crate) fn remove(&self, hash: &Hash) {
        self.state.lock().remove(hash);
    }

    fn lookup(self: &Arc<Self>, shard: ShardId, page: &Page, object: &Object) -> Lookup {
        let (mut state, hash) = (self.state.lock(), page.hash);
        if let Some(rows) = state.touch(&hash) {
            return Lookup::Cached(rows);
        }
        if let Some(fetch) = state.fetching.get(&hash) {
            return Lookup::Fetching(fetch.clone());
        }
        let runtime = self.store.as_ref().map(|(_, runtime)| runtime.clone()).or_else(|| Handle::try_current().ok());
        let Some(runtime) = runtime.filter(|_| state.fetching.len() < MAX_FETCHES) else {
            self.failures.fetch_add(1, Ordering::Relaxed);
            return Lookup::Unavailable;
        };
        let ((sender, rows), (running, ended)) = (watch::channel(None), crossbeam_channel::bounded(0));
        let fetch = PendingFetch { rows, ended };
        state.fetching.insert(hash, fetch.clone());
        drop(state);
        let (cache, address) = (self.clone(), PageAddress::new(shard, &object.name, &page.location));
        // The task ends with the fetch. It outlives a reader that gives up, so that the retry finds the page.
        runtime.spawn(async move {
            let fetched = cache.fetch(address, hash).await;
            if let Ok(rows) = &fetched {
                cache.state.lock().insert(hash, rows.clone(), cache.capacity_bytes);
                sender.send_replace(Some(rows.clone()));
            }
            drop((sender, running));
            if let Err(error) = fetched {
                tracing::warn!(%shard, %error, "archived history is unavailable");
                tokio::time::sleep(FAILURE_MEMORY).await;
            }
            cache.state.lock().fetching.remove(&hash);
        });
        Lookup::Fetching(fetch)
    }
}

impl State {
    fn touch(&mut self, hash: &Hash) -> Option<PageRows> {
        let (used, rows) = self.pages.get_mut(hash)?;
        if *used != self.uses {
            self.by_use.remove(used);
            self.uses += 1;
            *used = self.uses;
            self.by_use.insert(self.uses, *hash);
        }
        Some(rows.clone())
    }

    fn insert(&mut self, hash: Hash, rows: PageRows, capacity_bytes: usize) {
        self.remove(&hash);
        self.uses += 1;
        self.bytes += memory(&rows);
        self.by_use.insert(self.uses, hash);
        self.pages.insert(hash, (self.uses, rows));
        while self.bytes > capacity_bytes
            && let Some((_, oldest)) = self.by_use.pop_first()
        {
            self.remove(&oldest);
        }
    }

    fn remove(&mut self, hash: &Hash) {
        if let Some((used, rows)) = self.pages.remove(hash) {
            self.by_use.remove(&used);
            self.bytes -= memory(&rows);
        }
    }
}

fn memory(rows: &PageRows) -> usize {
    PAGE_OVERHEAD_BYTES + rows.bytes().len() + rows.row_count() * ROW_OVERHEAD_BYTES
}

struct Source {
    cache: Arc<PageCache>,
    shard: ShardId,
    wait: fn(&PendingFetch),
}

impl PageSource for Source {
    fn page(&self, page: &Page, object: &Object) -> Option<PageRows> {
        match self.cache.lookup(self.shard, page, object) {
            Lookup::Cached(rows) => Some(rows),
            Lookup::Fetching(fetch) => {
                if !fetch.has_ended() {
                    (self.wait)(&fetch);
                }
                fetch.rows.borrow().clone()
            }
            Lookup::Unavailable => None,
        }
    }
}
