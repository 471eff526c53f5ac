//! The node's cache of archived pages. All readers of a page share one fetch.
//!
//! A page is looked up by the hash in its `Page` row, so a recalled or erased page can no longer be reached.
//!
//! Feeds of the audit log pass through all of history. Their pages and their read-ahead displace other pages only up to
//! half of the cache.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

use bytes::Bytes;
use hansard_domain::archive::{Object, Page, PageRows, PageSource};
use hansard_domain::{Key, ShardId, Table};
use tokio::runtime::Handle;
use tokio::sync::{Semaphore, watch};

use super::health::Health;
use super::store::{FetchError, HistoryStore, PageAddress};
use crate::sync::Mutex;

/// The maximum number of pages that are being fetched. A read that needs another one fails, and is retried.
pub(super) const MAX_FETCHES: usize = 96;
/// Feeds wait for a turn beyond this number of their own fetches.
const MAX_FEED_FETCHES: usize = 32;
/// No page is fetched in advance beyond this number of fetches, nor more than `MAX_PREFETCHED` for one read.
const PREFETCH_BELOW: usize = 64;
const MAX_PREFETCHED: usize = 16;

/// A fetch hangs after this time. It is shorter than a read's wait, so that the read knows why it has failed.
pub(super) const HANGS_AFTER: Duration = Duration::from_millis(2_500);

/// The read-ahead that a feed may have however full the cache is.
const MIN_READ_AHEAD_BYTES: usize = 256 << 10;

/// How long a failed fetch is remembered, so that retries flood neither the store nor the log.
pub(super) const FAILURE_MEMORY: Duration = Duration::from_secs(1);

/// The memory that a cached page needs for its place in the cache, and for each row's place in its index.
const PAGE_OVERHEAD_BYTES: usize = 512;
const ROW_OVERHEAD_BYTES: usize = size_of::<(Table, Key, Bytes)>();

type Hash = [u8; 32];

/// For whom a page is read.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Consumer {
    Feed,
    User,
}

pub(crate) struct PageCache {
    store: Option<(Arc<dyn HistoryStore>, Handle)>,
    capacity_bytes: usize,
    state: Mutex<State>,
    feed_turns: Semaphore,
    fetches: AtomicU64,
    failures: AtomicU64,
}

#[derive(Default)]
struct State {
    /// Each page with its key in `by_use`.
    pages: BTreeMap<Hash, ((Consumer, u64), PageRows)>,
    /// The pages that only feeds have read, and then the others, each least recently used first.
    by_use: BTreeMap<(Consumer, u64), Hash>,
    uses: u64,
    /// The memory of all pages, and of those that only feeds have read.
    bytes: usize,
    feed_bytes: usize,
    /// The number of feeds that read ahead, and the memory that they take.
    readers_ahead: usize,
    read_ahead_bytes: usize,
    fetching: BTreeMap<Hash, PendingFetch>,
    health: Health,
}

/// A feed's share of the cache, for the entries that it has read ahead.
pub(crate) struct Reservation {
    cache: Arc<PageCache>,
    bytes: usize,
}

impl Reservation {
    /// Reserves an equal share, or what the other feeds have left, and returns its size.
    pub(crate) fn renew(&mut self) -> usize {
        let (mut state, total) = (self.cache.state.lock(), read_ahead_share(self.cache.capacity_bytes));
        let of_others = state.read_ahead_bytes - self.bytes;
        self.bytes = (total / state.readers_ahead).min(total.saturating_sub(of_others)).max(MIN_READ_AHEAD_BYTES);
        state.read_ahead_bytes = of_others + self.bytes;
        state.evict(self.cache.capacity_bytes);
        self.bytes
    }
}

impl Drop for Reservation {
    fn drop(&mut self) {
        let mut state = self.cache.state.lock();
        state.readers_ahead -= 1;
        state.read_ahead_bytes -= self.bytes;
    }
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
        Arc::new(Self { store, capacity_bytes, state, feed_turns: Semaphore::new(MAX_FEED_FETCHES), fetches, failures })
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

    /// Whether the latest fetch has failed or hangs.
    pub(crate) fn is_failing(&self) -> bool {
        self.state.lock().health.is_failing()
    }

    /// Returns the source of pages for a shard's rows. It starts to fetch a missing page, and then calls `wait`.
    pub(crate) fn source(
        self: &Arc<Self>,
        shard: ShardId,
        consumer: Consumer,
        wait: fn(&PendingFetch),
    ) -> Arc<dyn PageSource> {
        Arc::new(Source { cache: self.clone(), shard, consumer, wait })
    }

    /// Returns a page's rows, or `None` if no store provides them.
    pub(crate) async fn get(
        self: &Arc<Self>,
        shard: ShardId,
        consumer: Consumer,
        page: &Page,
        object: &Object,
    ) -> Option<PageRows> {
        let _turn = if consumer == Consumer::Feed { self.feed_turns.acquire().await.ok() } else { None };
        match self.lookup(shard, consumer, page, object) {
            Lookup::Cached(rows) => Some(rows),
            Lookup::Fetching(mut fetch) => fetch.rows.wait_for(Option::is_some).await.ok()?.clone(),
            Lookup::Unavailable => None,
        }
    }

    /// Starts to fetch the first of the pages that a read is about to need, unless the stores are busy or failing.
    pub(crate) fn prefetch(self: &Arc<Self>, shard: ShardId, pages: &[(Page, Object)]) {
        for (page, object) in pages.iter().take(MAX_PREFETCHED) {
            let state = self.state.lock();
            if state.fetching.len() >= PREFETCH_BELOW || state.health.is_failing() {
                return;
            }
            drop(state);
            self.lookup(shard, Consumer::User, page, object);
        }
    }

    pub(crate) fn reserve(self: &Arc<Self>) -> Reservation {
        self.state.lock().readers_ahead += 1;
        Reservation { cache: self.clone(), bytes: 0 }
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

    /// While the stores hang, a missing page is fetched, but no read waits for it.
    fn lookup(self: &Arc<Self>, shard: ShardId, consumer: Consumer, page: &Page, object: &Object) -> Lookup {
        let (mut state, hash) = (self.state.lock(), page.hash);
        if let Some(rows) = state.touch(&hash, consumer) {
            return Lookup::Cached(rows);
        }
        let hangs = state.health.hangs();
        let pending = |fetch| if hangs { Lookup::Unavailable } else { Lookup::Fetching(fetch) };
        if let Some(fetch) = state.fetching.get(&hash) {
            return pending(fetch.clone());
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
            let fetched = cache.fetch_and_note_health(address, hash).await;
            if let Ok(rows) = &fetched {
                let mut state = cache.state.lock();
                state.insert(hash, consumer, rows.clone());
                state.evict(cache.capacity_bytes);
                sender.send_replace(Some(rows.clone()));
            }
            drop((sender, running));
            if let Err(error) = fetched {
                tracing::warn!(%shard, %error, "archived history is unavailable");
                tokio::time::sleep(FAILURE_MEMORY).await;
            }
            cache.state.lock().fetching.remove(&hash);
        });
        pending(fetch)
    }

    async fn fetch_and_note_health(&self, address: PageAddress, hash: Hash) -> Result<PageRows, FetchError> {
        let (started, mut fetch) = (tokio::time::Instant::now(), std::pin::pin!(self.fetch(address, hash)));
        let fetched = match tokio::time::timeout(HANGS_AFTER, &mut fetch).await {
            Ok(fetched) => fetched,
            Err(_) => {
                self.state.lock().health.note_hang(started);
                fetch.await
            }
        };
        self.state.lock().health.note_result(fetched.is_ok());
        fetched
    }
}

impl State {
    fn touch(&mut self, hash: &Hash, consumer: Consumer) -> Option<PageRows> {
        let (used, rows) = self.pages.get(hash)?.clone();
        let consumer = consumer.max(used.0);
        if used != (consumer, self.uses) {
            self.insert(*hash, consumer, rows.clone());
        }
        Some(rows)
    }

    fn insert(&mut self, hash: Hash, consumer: Consumer, rows: PageRows) {
        self.remove(&hash);
        self.uses += 1;
        self.bytes += memory(&rows);
        self.feed_bytes += if consumer == Consumer::Feed { memory(&rows) } else { 0 };
        self.by_use.insert((consumer, self.uses), hash);
        self.pages.insert(hash, ((consumer, self.uses), rows));
    }

    /// Drops pages until they fit beside the read-ahead. That counts only up to its share, although a very small cache
    /// grants more.
    fn evict(&mut self, capacity_bytes: usize) {
        let read_ahead_bytes = self.read_ahead_bytes.min(read_ahead_share(capacity_bytes));
        while self.bytes + read_ahead_bytes > capacity_bytes {
            let spares_feeds = self.feed_bytes + read_ahead_bytes <= capacity_bytes / 2;
            let first = if spares_feeds { Consumer::User } else { Consumer::Feed };
            let Some((_, &oldest)) = self.by_use.range((first, 0)..).next() else { break };
            self.remove(&oldest);
        }
    }

    fn remove(&mut self, hash: &Hash) {
        if let Some((used, rows)) = self.pages.remove(hash) {
            self.by_use.remove(&used);
            self.bytes -= memory(&rows);
            self.feed_bytes -= if used.0 == Consumer::Feed { memory(&rows) } else { 0 };
        }
    }
}

/// The part of the cache that all read-ahead may take. It leaves room for the pages that feeds read through the cache.
fn read_ahead_share(capacity_bytes: usize) -> usize {
    capacity_bytes / 8 * 3
}

pub(super) fn memory(rows: &PageRows) -> usize {
    PAGE_OVERHEAD_BYTES + block_bytes(rows.bytes().len()) + block_bytes(rows.row_count() * ROW_OVERHEAD_BYTES)
}

/// Returns the memory that an allocation takes. The allocator has four block sizes between two powers of two.
fn block_bytes(requested: usize) -> usize {
    requested.next_multiple_of((requested.next_power_of_two() / 8).max(16))
}

struct Source {
    cache: Arc<PageCache>,
    shard: ShardId,
    consumer: Consumer,
    wait: fn(&PendingFetch),
}

impl PageSource for Source {
    fn page(&self, page: &Page, object: &Object) -> Option<PageRows> {
        match self.cache.lookup(self.shard, self.consumer, page, object) {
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
