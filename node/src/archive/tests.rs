use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use bytes::Bytes;
use futures_util::FutureExt;
use futures_util::future::{BoxFuture, join_all};
use hansard_domain::archive::{Location, Object, ObjectId, Page, PageId, PageKey, PageKind, PageRows};
use hansard_domain::{PersonId, ShardId, Table};

use super::*;

const SHARD: ShardId = ShardId::from_bytes([7; 16]);
const LATENCY: Duration = Duration::from_millis(20);

/// Has the page with each number at that offset.
#[derive(Debug, Default)]
struct SlowStore {
    is_down: AtomicBool,
    hangs: AtomicBool,
}

impl HistoryStore for SlowStore {
    fn check<'a>(&'a self, _: &'a str, _: &'a str) -> BoxFuture<'a, Result<(), FetchError>> {
        unreachable!("the cache only fetches")
    }

    fn fetch<'a>(&'a self, page: &'a PageAddress) -> BoxFuture<'a, Result<Bytes, FetchError>> {
        Box::pin(async {
            tokio::time::sleep(LATENCY).await;
            while self.hangs.load(Ordering::Relaxed) {
                tokio::time::sleep(LATENCY).await;
            }
            match self.is_down.load(Ordering::Relaxed) {
                true => Err(FetchError("down".to_owned())),
                false => Ok(rows(page.offset).bytes().clone()),
            }
        })
    }
}

/// Returns a page with one row.
fn rows(last: u64) -> PageRows {
    let id = PageId { kind: PageKind::Record, last }.encode();
    let parts: [&[u8]; 5] = [&[1], &id, &[0, Table::Record as u8], &last.to_be_bytes(), &[1, b'x']];
    PageRows::decode(parts.concat().into()).unwrap()
}

fn located(number: u64) -> (Page, Object) {
    let (rows, id) = (rows(number), ObjectId::of("object"));
    let location = Location { offset: number, len: 1, key: PageKey([0; 32]) };
    let (first, first_us, last_us, written_us, messages_before, messages) = Default::default();
    let (size, live_pages, live_bytes, unused_since_us, is_retired) = Default::default();
    let hash = rows.hash();
    (
        Page {
            id: rows.id(),
            first,
            hash,
            object: id,
            location,
            first_us,
            last_us,
            written_us,
            messages_before,
            messages,
        },
        Object { id, name: "object".to_owned(), size, live_pages, live_bytes, unused_since_us, is_retired },
    )
}

async fn get(cache: &Arc<PageCache>, number: u64) -> Option<PageRows> {
    let (page, object) = located(number);
    cache.get(SHARD, Consumer::User, &page, &object).await
}

fn cache(capacity_bytes: usize) -> (Arc<PageCache>, Arc<SlowStore>) {
    let store = Arc::new(SlowStore::default());
    (PageCache::new(Some(store.clone()), capacity_bytes), store)
}

// Promise resources-are-bounded.
#[tokio::test(start_paused = true)]
async fn readers_share_one_fetch_and_the_number_of_fetches_is_limited() {
    let (cache, _) = cache(1 << 20);
    assert_eq!(join_all((0..100).map(|_| get(&cache, 0))).await, vec![Some(rows(0)); 100]);
    assert_eq!(cache.fetch_counts(), (1, 0));
    let found = join_all((1..=100).map(|number| get(&cache, number))).await;
    assert_eq!(found.iter().flatten().count(), cache::MAX_FETCHES);
    assert_eq!(get(&cache, 100).await, Some(rows(100)));
}

// Promise resources-are-bounded.
#[tokio::test(start_paused = true)]
async fn full_cache_drops_the_least_recently_used_page() {
    let (measured, _) = cache(usize::MAX);
    get(&measured, 0).await;
    let (cache, _) = cache(2 * measured.bytes());
    for (number, fetches) in [(1, 1), (2, 2), (1, 2), (3, 3), (1, 3), (2, 4)] {
        assert_eq!((get(&cache, number).await, cache.fetch_counts().0), (Some(rows(number)), fetches), "{number}");
    }
    assert_eq!(cache.bytes(), 2 * measured.bytes());
}

// Promise resources-are-bounded.
#[test]
fn page_counts_as_the_block_that_it_occupies() {
    let id = PageId { kind: PageKind::Record, last: 0 }.encode();
    // The length of the value is 65,536, as a varint.
    let parts: [&[u8]; 6] = [&[1], &id, &[0, Table::Record as u8], &[0; 8], &[0x80, 0x80, 4], &[b'x'; 64 << 10]];
    let large = PageRows::decode(parts.concat().into()).unwrap();
    assert_eq!(cache::memory(&large) >> 10, 80);
}

#[tokio::test(start_paused = true)]
async fn failed_fetch_is_repeated_only_after_a_delay() {
    let (cache, store) = cache(1 << 20);
    store.is_down.store(true, Ordering::Relaxed);
    assert_eq!(get(&cache, 1).await, None);
    store.is_down.store(false, Ordering::Relaxed);
    assert_eq!((get(&cache, 1).await, cache.fetch_counts()), (None, (1, 1)));
    tokio::time::sleep(2 * cache::FAILURE_MEMORY).await;
    assert_eq!(get(&cache, 1).await, Some(rows(1)));
}

#[tokio::test(start_paused = true)]
async fn rows_of_another_page_are_refused() {
    let ((cache, _), (mut page, object)) = (cache(1 << 20), located(1));
    page.location.offset = 2;
    assert_eq!((cache.get(SHARD, Consumer::User, &page, &object).await, cache.bytes()), (None, 0));
}

#[tokio::test(start_paused = true)]
async fn read_that_cannot_wait_fails_and_its_retry_finds_the_page() {
    let ((cache, _), (page, object)) = (cache(1 << 20), located(1));
    let source = cache.source(SHARD, Consumer::User, |_| {});
    assert_eq!(source.page(&page, &object), None);
    tokio::time::sleep(2 * LATENCY).await;
    assert_eq!(source.page(&page, &object), Some(rows(1)));
}

#[tokio::test(start_paused = true)]
async fn no_read_waits_for_a_store_that_hangs_until_it_responds_again() {
    let (cache, store) = cache(1 << 20);
    store.hangs.store(true, Ordering::Relaxed);
    assert!(tokio::time::timeout(cache::HANGS_AFTER + LATENCY, get(&cache, 1)).await.is_err());
    for number in [1, 2] {
        assert_eq!(get(&cache, number).now_or_never(), Some(None));
    }
    assert!(cache.is_failing());
    store.hangs.store(false, Ordering::Relaxed);
    tokio::time::sleep(2 * LATENCY).await;
    assert_eq!((get(&cache, 3).await, cache.is_failing()), (Some(rows(3)), false));
}

#[tokio::test(start_paused = true)]
async fn first_read_ten_seconds_after_a_hang_waits_for_its_page() {
    let (cache, store) = cache(1 << 20);
    store.hangs.store(true, Ordering::Relaxed);
    store.is_down.store(true, Ordering::Relaxed);
    assert!(tokio::time::timeout(cache::HANGS_AFTER + LATENCY, get(&cache, 1)).await.is_err());
    store.hangs.store(false, Ordering::Relaxed);
    tokio::time::sleep(Duration::from_secs(10)).await;
    // The fetch has failed, so nothing tells the cache that the store is back.
    assert!(cache.is_failing());
    store.is_down.store(false, Ordering::Relaxed);
    assert_eq!(get(&cache, 2).await, Some(rows(2)));
}

// Promise resources-are-bounded.
#[tokio::test(start_paused = true)]
async fn feeds_take_at_most_half_of_a_full_cache_and_wait_for_their_fetches() {
    let (measured, _) = cache(usize::MAX);
    get(&measured, 0).await;
    let (cache, _) = cache(16 * measured.bytes());
    for number in 0..16 {
        get(&cache, number).await;
    }
    let mut reservation = cache.reserve();
    reservation.renew();
    let pages = Vec::from_iter((100..300).map(located));
    let read = join_all(pages.iter().map(|(page, object)| cache.get(SHARD, Consumer::Feed, page, object))).await;
    assert_eq!((read.iter().flatten().count(), cache.bytes()), (200, 10 * measured.bytes()));
    for number in 8..16 {
        assert_eq!(get(&cache, number).now_or_never(), Some(Some(rows(number))));
    }
}

#[tokio::test(start_paused = true)]
async fn prefetched_pages_arrive_together() {
    let ((cache, _), started) = (cache(1 << 20), tokio::time::Instant::now());
    cache.prefetch(SHARD, &Vec::from_iter((0..10).map(located)));
    for number in 0..10 {
        assert_eq!(get(&cache, number).await, Some(rows(number)));
    }
    assert_eq!((started.elapsed(), cache.fetch_counts()), (LATENCY, (10, 0)));
}

#[test]
fn recalls_are_limited_for_each_user() {
    let now = tokio::time::Instant::now();
    let (limit, [ann, ben]) = (recall_limit::RecallLimit::default(), [1, 2].map(|id| PersonId::from_bytes([id; 16])));
    assert!((0..recall_limit::BURST_PAGES).all(|_| limit.admits(ann, now)));
    assert_eq!((limit.admits(ben, now), limit.admits(ann, now)), (true, false));
    assert!(limit.admits(ann, now + Duration::from_secs(1)));
}
