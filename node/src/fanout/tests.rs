//! Apply, the pump, a router and changes of leadership, all at once.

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

/// A room's rows: its newest seq.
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
            // What is committed meanwhile is not in it.
            std::thread::sleep(Duration::from_micros(20));
            Ok(Some(Page { head, entries }))
        })
    }
}

/// Commits messages and hands them over, as apply does.
fn apply(fanout: &Fanout, rows: &Rows, messages: u64) {
    let feed = fanout.feed(SHARD);
    for head in 1..=messages {
        for room in (0..ROOMS).map(|room| RoomId::from_bytes([room; 16])) {
            rows.0.lock().insert(room, head);
            feed.applied(room, &entries(head..=head));
        }
    }
}

/// What a router was told of each room.
#[derive(Default)]
struct Router {
    /// The last seq.
    seen: BTreeMap<RoomId, u64>,
    /// Whose subscriptions have ended.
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
            assert_eq!(entry.seq, *seen + 1, "a hole or a double");
            *seen = entry.seq;
        }
        if feed.ended.is_some() {
            self.ended.insert(room);
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn a_room_is_fed_without_hole_or_double_whoever_comes_first() {
    // A hundred times what the link holds.
    feed(200_000).await;
    // What goes wrong at the end is mended by nothing that comes after it.
    for _ in 0..500 {
        feed(200).await;
    }
}

/// So many messages to each room reach a router.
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
        let response = tokio::time::timeout(Duration::from_secs(60), outbox.next()).await.expect("it is fed");
        response.expect("it is open").feeds.iter().for_each(|feed| router.take(feed));
        turns += 1;
        for room in &rooms {
            // Whoever was told of an end subscribes again; and now and then somebody does who was not.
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
async fn a_router_that_subscribes_to_one_room_again_and_again_and_never_reads_is_held_back() {
    let (fanout, outbox) = (Fanout::default(), Arc::new(Outbox::default()));
    let link = LinkFeed::new(7, outbox.clone());
    fanout.set_serving(SHARD, true, Some(1));
    for _ in 0..MAX_SUBSCRIPTIONS {
        link.listens().now_or_never().expect("there is room");
        fanout.subscribe(&link, SHARD, RoomId::from_bytes([1; 16]), Some(0));
    }
    let mut listens = Box::pin(link.listens());
    assert!(futures_util::poll!(&mut listens).is_pending());
    link.next_lag().expect("a subscription");
    listens.await;
    fanout.subscribe(&link, SHARD, RoomId::from_bytes([1; 16]), Some(0));
    let mut listens = Box::pin(link.listens());
    assert!(futures_util::poll!(&mut listens).is_pending());
    outbox.close();
    listens.await;
}
