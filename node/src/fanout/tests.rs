//! Stress tests that run apply, the pump, a router and leader changes concurrently.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};

use futures_util::{FutureExt, future::BoxFuture};
use hansard_domain::{RoomId, ShardId};
use hansard_proto::cluster::v1::{Entry, RoomFeed};

use super::{Fanout, LinkFeed, Page, RoomSource, pump};
use crate::{
    error::SourceError,
    outbox::{MAX_SUBSCRIPTIONS, Outbox},
    sync::Mutex,
};

const SHARD: ShardId = ShardId::from_bytes([1; 16]);
const ROOMS: u8 = 3;
const PAGE: usize = 100;

/// Fake storage that holds only each room's newest seq.
#[derive(Default)]
struct Rows(Mutex<BTreeMap<RoomId, u64>>);

fn entries(seqs: impl Iterator<Item = u64>) -> Vec<Entry> {
    seqs.map(|seq| Entry { seq, content: vec![0; 1_000].into(), ..Entry::default() }).collect()
}

impl RoomSource for Rows {
    fn page(&self, _: ShardId, room: RoomId, after: Option<u64>) -> BoxFuture<'_, Result<Option<Page>, SourceError>> {
        Box::pin(async move {
            let Some(head) = self.0.lock().get(&room).copied() else { return Ok(None) };
            let entries = entries((after.unwrap_or(head) + 1..=head).take(PAGE));
            // Give apply time to commit entries that this page does not include.
            std::thread::sleep(Duration::from_micros(20));
            Ok(Some(Page { head, entries }))
        })
    }
}

/// Commits messages and passes them to the feed, as apply does.
fn apply(fanout: &Fanout, rows: &Rows, messages: u64) {
    let feed = fanout.feed(SHARD);
    for head in 1..=messages {
        for room in (0..ROOMS).map(|room| RoomId::from_bytes([room; 16])) {
            rows.0.lock().insert(room, head);
            feed.applied(room, &entries(head..=head));
        }
    }
}

/// A fake router that tracks what it has received for each room.
#[derive(Default)]
struct Router {
    /// The last seq received in each room.
    seen: BTreeMap<RoomId, u64>,
    ended: BTreeSet<RoomId>,
}

impl Router {
    fn take(&mut self, feed: &RoomFeed) {
        let room = RoomId::from_slice(&feed.room).unwrap();
        if let Some(from) = &feed.subscribed {
            self.seen.insert(room, from.after_seq);
            self.ended.remove(&room);
        }
        let seen = self.seen.entry(room).or_default();
        for entry in &feed.entries {
            assert!(!self.ended.contains(&room), "an entry after the end of its subscription");
            assert_eq!(entry.seq, *seen + 1, "a gap or a duplicate");
            *seen = entry.seq;
        }
        if feed.ended.is_some() {
            self.ended.insert(room);
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn feed_has_no_gaps_or_duplicates_under_races() {
    // This is a hundred times the link's capacity.
    feed(200_000).await;
    // Run many short feeds, because an entry that is lost at the end is not repaired by a later entry.
    for _ in 0..500 {
        feed(200).await;
    }
}

/// Applies `messages` messages in each room, and checks that all of them reach the router.
async fn feed(messages: u64) {
    let (fanout, rows, outbox) = (Arc::new(Fanout::default()), Arc::new(Rows::default()), Arc::new(Outbox::default()));
    let link = LinkFeed::new(7, outbox.clone());
    fanout.set_serving(SHARD, true, Some(1));
    let pump = tokio::spawn(pump(fanout.clone(), link.clone(), rows.clone()));
    let done = Arc::new(AtomicBool::new(false));
    let applying = std::thread::spawn({
        let (fanout, rows, done) = (fanout.clone(), rows.clone(), done.clone());
        move || {
            apply(&fanout, &rows, messages);
            done.store(true, Ordering::SeqCst);
        }
    });
    let leading = std::thread::spawn({
        let (fanout, done) = (fanout.clone(), done.clone());
        move || {
            while !done.load(Ordering::SeqCst) {
                std::thread::sleep(Duration::from_micros(500));
                fanout.set_serving(SHARD, false, Some(2));
                fanout.set_serving(SHARD, true, Some(1));
            }
        }
    });
    let mut router = Router::default();
    let rooms: Vec<RoomId> = (0..ROOMS).map(|room| RoomId::from_bytes([room; 16])).collect();
    rooms.iter().for_each(|room| fanout.subscribe(&link, SHARD, *room, Some(0)));
    let mut turns = 0;
    while !rooms.iter().all(|room| router.seen.get(room) == Some(&messages)) {
        let response = tokio::time::timeout(Duration::from_secs(60), outbox.next()).await.expect("entries arrive");
        response.expect("the link is open").feeds.iter().for_each(|feed| router.take(feed));
        turns += 1;
        for room in &rooms {
            // Subscribe again after a subscription has ended, and occasionally while it is still active.
            if router.ended.contains(room) || turns % 7 == 0 {
                fanout.subscribe(&link, SHARD, *room, Some(router.seen.get(room).copied().unwrap_or_default()));
            }
        }
    }
    fanout.drop_link(&link);
    pump.await.unwrap();
    applying.join().unwrap();
    leading.join().unwrap();
    assert_eq!(fanout.gauges().subscriptions.load(Ordering::SeqCst), 0);
    assert_eq!(fanout.gauges().lagging.load(Ordering::SeqCst), 0);
}

#[tokio::test]
async fn router_that_resubscribes_without_reading_gets_backpressure() {
    let (fanout, outbox) = (Fanout::default(), Arc::new(Outbox::default()));
    let link = LinkFeed::new(7, outbox.clone());
    fanout.set_serving(SHARD, true, Some(1));
    for _ in 0..MAX_SUBSCRIPTIONS {
        link.wait_for_capacity().now_or_never().expect("the queue has capacity");
        fanout.subscribe(&link, SHARD, RoomId::from_bytes([1; 16]), Some(0));
    }
    let mut capacity = Box::pin(link.wait_for_capacity());
    assert!(futures_util::poll!(&mut capacity).is_pending());
    link.next_lag().expect("a subscription");
    capacity.await;
    fanout.subscribe(&link, SHARD, RoomId::from_bytes([1; 16]), Some(0));
    let mut capacity = Box::pin(link.wait_for_capacity());
    assert!(futures_util::poll!(&mut capacity).is_pending());
    outbox.close();
    capacity.await;
}
