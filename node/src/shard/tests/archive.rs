//! Counts the fetches that reads and changes of archived history need.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use futures_util::future::join_all;
use hansard_domain::archive::{ArchiveChange, Location, ObjectId, PageKey};
use hansard_domain::level::NEWEST;
use hansard_domain::limits::LEAVES_PER_ROW;
use hansard_domain::read::{HistoryRequest, RecordEntry};
use hansard_domain::{Action, Content, RoomId};
use hansard_storage::StoreError;

use super::cluster::{ANN, Cluster, ROOM, SHARD, TIMEOUT, create, message, request, seq, tuning};
use super::history_store::CACHE_BYTES;
use crate::raft::service::Stores;
use crate::raft::test_store::Kind;
use crate::shard::{LogReader, ProposeError, ReadError, ShardHandle};

const FILLER: RoomId = RoomId::from_bytes([0xf1; 16]);

struct Archiving {
    cluster: Cluster,
    shard: ShardHandle,
}

impl Archiving {
    /// Starts one node with a room.
    async fn start() -> Self {
        let cluster = Cluster::idle(1, Kind::Simulated, tuning()).await;
        cluster.nodes[0].host().start(SHARD).await.expect("the shard starts");
        cluster.nodes[0].host().store(SHARD).expect("it hosts the shard").raise_level(NEWEST).expect("noted");
        let shard = cluster.nodes[0].shard();
        shard.initialize(cluster.infos(&[0])).await.expect("the shard is bootstrapped");
        assert_eq!(seq(cluster.submit(&create(ROOM, ANN, 1)).await), 1);
        Self { cluster, shard }
    }

    /// Sends one message to each of the rooms, all at once.
    async fn send(&self, rooms: &[RoomId], text: &str) {
        let first_id = 1_000 + self.shard.progress().record_size();
        let send = async |(id, &room)| {
            seq(self.cluster.submit(&request(ANN, id, Action::SendMessage { room }, &Content::text(text))).await)
        };
        join_all((first_id..).zip(rooms).map(send)).await;
    }

    /// Archives all entries so far, and returns the number of pages.
    async fn archive(&self) -> u64 {
        seq(self.cluster.submit(&create(FILLER, ANN, 2)).await);
        let missing = LEAVES_PER_ROW - self.shard.progress().record_size() % LEAVES_PER_ROW;
        self.send(&vec![FILLER; missing as usize], "-").await;
        // An entry's time can be a little ahead of the clock.
        self.cluster.until("the entries are old", || self.shard.now_us() > last_us(&self.shard)).await;
        let (mut pages, mut from) = (Vec::new(), None);
        loop {
            let plan = self.shard.plan_archive(Duration::ZERO, from).await.expect("a plan");
            pages.extend(plan.pages);
            from = plan.next;
            if from.is_none() {
                break;
            }
        }
        *self.cluster.history.pages.lock().unwrap() = pages.iter().map(|page| page.bytes().clone()).collect();
        let locate = |(page, offset)| (page, Location { offset, len: 1, key: PageKey([0; 32]) });
        let located = Vec::from_iter(pages.into_iter().zip(0..).map(locate));
        let register = ArchiveChange::Register { name: "object".to_owned(), size: located.len() as u64 };
        self.shard.change_archive(&register).await.expect("registered");
        let mut archived = 0;
        for change in ArchiveChange::archive_all(ObjectId::of("object"), &located) {
            archived += self.shard.change_archive(&change).await.expect("archived");
        }
        assert_eq!(archived, located.len() as u64);
        archived
    }

    fn fetches(&self) -> u64 {
        self.cluster.nodes[0].host().pages().fetch_counts().0
    }

    /// Returns the seqs of the room's last 50 entries below `before`.
    async fn history(&self, before: u64) -> Result<Vec<u64>, ReadError> {
        let request = HistoryRequest { after: 0, before, limit: 50, limit_bytes: 1 << 20, from_now: false };
        let shard = self.shard.clone();
        let page = self.shard.read(move |rows| shard.history(rows, ANN, ROOM, request)).await?;
        Ok(page.expect("a member").entries.iter().map(|entry| entry.seq).collect())
    }

    async fn read_log(&self, end: u64) -> Vec<RecordEntry> {
        let (mut reader, mut entries) = (LogReader::default(), Vec::new());
        while (entries.len() as u64) < end {
            let read = reader.read(&self.shard, Arc::default(), entries.len() as u64, 256 << 10);
            entries.extend(read.await.expect("readable"));
        }
        entries.truncate(end as usize);
        entries
    }
}

fn last_us(shard: &ShardHandle) -> i64 {
    hansard_domain::read::last_us(&shard.rows()).expect("readable")
}

fn rooms(count: u8) -> Vec<RoomId> {
    (1..=count).map(|number| RoomId::from_bytes([number; 16])).collect()
}

// Promise exports-are-complete.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn feed_of_more_rooms_than_the_cache_holds_fetches_each_page_a_few_times_and_spares_other_pages() {
    const MESSAGES_PER_ROOM: usize = 40;
    let (test, rooms, text) = (Archiving::start().await, rooms(30), "x".repeat(500));
    assert!(rooms.len() * MESSAGES_PER_ROOM * text.len() > CACHE_BYTES);
    join_all(rooms.iter().zip(10..).map(async |(room, id)| test.cluster.submit(&create(*room, ANN, id)).await)).await;
    for _ in 0..MESSAGES_PER_ROOM {
        test.send(&[&rooms[..], &[ROOM]].concat(), &text).await;
    }
    let size = test.shard.progress().record_size();
    let expected = test.read_log(size).await;
    let pages = test.archive().await;
    let history = test.history(20).await.expect("readable");
    assert_eq!(test.fetches(), 1);

    assert!(test.read_log(size).await == expected);
    let fetches = test.fetches();
    assert!(fetches <= 6 * pages, "{fetches} fetches for {pages} pages with {size} entries");
    assert_eq!((test.history(20).await.expect("readable"), test.fetches()), (history, fetches));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn edit_of_an_archived_message_needs_one_fetch() {
    let test = Archiving::start().await;
    for id in 10..15 {
        seq(test.cluster.submit(&message(id, "old")).await);
    }
    test.archive().await;
    let edit = request(ANN, 20, Action::EditMessage { room: ROOM, target: 3 }, &Content::text("new"));
    assert_eq!((test.shard.submit(edit).await.map(seq), test.fetches()), (Ok(7), 1));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn user_at_the_limit_recalls_no_page() {
    let test = Archiving::start().await;
    for id in 10..15 {
        seq(test.cluster.submit(&message(id, "old")).await);
    }
    test.archive().await;
    let edit = request(ANN, 20, Action::EditMessage { room: ROOM, target: 3 }, &Content::text("new"));
    // The limit is reached at a later time, so that it does not recover before the edit.
    let later = tokio::time::Instant::now() + TIMEOUT;
    while test.shard.inner.pages.recall_limit.admits(ANN, later) {}
    assert_eq!(test.shard.submit(edit.clone()).await, Err(ProposeError::HistoryUnavailable { fetching: None }));
    assert_eq!(seq(test.cluster.submit(&edit).await), 7);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn newest_history_ends_before_an_unavailable_page() {
    let test = Archiving::start().await;
    for id in 10..15 {
        seq(test.cluster.submit(&message(id, "old")).await);
    }
    test.archive().await;
    test.cluster.history.is_down.store(true, Ordering::Relaxed);
    assert_eq!(seq(test.cluster.submit(&message(20, "recent")).await), 7);
    assert_eq!(test.history(u64::MAX).await.expect("readable"), [6, 7]);
    assert!(matches!(test.history(6).await, Err(ReadError::Store(StoreError::NeedsPage(_)))));
}
