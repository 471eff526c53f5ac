//! Background traffic for fault and operations tests. It verifies that no message is lost, duplicated or reordered, and
//! measures the longest delay.

use std::{
    collections::BTreeMap,
    sync::{
        Arc,
        atomic::{AtomicBool, AtomicU64, Ordering},
    },
    time::{Duration, Instant},
};

use hansard_client::{Client, Config, Item, Start, v1::Visibility};
use tokio::task::JoinHandle;

use crate::harness::Cluster;

/// Connects an SDK client that knows every router.
pub async fn client(cluster: &Cluster, subject: &str) -> Client {
    cluster.archiving.catch_up();
    let routers = cluster.ready.routers.iter().map(|router| router.grpc.clone());
    let mut config = Config::new(routers, cluster.token(subject));
    config.connect_deadline = Duration::from_secs(60);
    config.deadline = Duration::from_secs(60);
    Client::connect(config).await.expect("connected")
}

/// A set of rooms, each with one follower and one sender that sends messages sequentially.
pub struct Traffic {
    senders: Vec<JoinHandle<Sent>>,
    followers: Vec<JoinHandle<BTreeMap<u64, String>>>,
    stop: Arc<AtomicBool>,
    acked: Arc<AtomicU64>,
    reader: Client,
}

struct Sent {
    room: String,
    /// The acked seq of each text.
    acked: BTreeMap<String, u64>,
    /// The longest time that one message took.
    stall: Duration,
    started: Instant,
}

/// The total number of acks, and the longest wait for an ack.
pub struct Outcome {
    pub acked: u64,
    pub stall: Duration,
}

impl Traffic {
    /// Starts one sender in each of `rooms` rooms. They run until [`Traffic::finish`].
    pub async fn start(cluster: &Cluster, rooms: usize) -> Traffic {
        let create = async |alice: &Client, name: &str| {
            alice.create_room(name, "", Visibility::Private).await.expect("a room").id
        };
        Traffic::start_with(cluster, rooms, create).await
    }

    /// Like [`Traffic::start`]. `create` creates a room of Alice with the given name, and returns its id.
    pub async fn start_with(cluster: &Cluster, rooms: usize, create: impl AsyncFn(&Client, &str) -> String) -> Traffic {
        let reader = client(cluster, "bob").await;
        let bob = reader.person();
        let (stop, acked) = (Arc::new(AtomicBool::new(false)), Arc::new(AtomicU64::new(0)));
        let (mut senders, mut followers) = (Vec::new(), Vec::new());
        for n in 0..rooms {
            let alice = client(cluster, "alice").await;
            let room = create(&alice, &format!("load {n}")).await;
            alice.invite(&room, &bob, hansard_client::v1::Role::Member).await.expect("invited");
            let mut follow = reader.follow(&room, Start::After(2)).expect("followed");
            followers.push(tokio::spawn(async move {
                let mut received = BTreeMap::new();
                while let Some(item) = follow.next().await {
                    match item {
                        Item::Event(event) if event.text == END_MARKER => break,
                        Item::Event(event) => {
                            assert!(received.insert(event.seq, event.text).is_none(), "seq {} came twice", event.seq);
                        }
                        Item::Followed { .. } => {}
                        other => panic!("{other:?} in a follow"),
                    }
                }
                received
            }));
            senders.push(tokio::spawn(send(alice, room, Arc::clone(&stop), Arc::clone(&acked))));
        }
        Traffic { senders, followers, stop, acked, reader }
    }

    pub fn acked(&self) -> u64 {
        self.acked.load(Ordering::Relaxed)
    }

    /// Waits until `acked` messages have been acked in total.
    pub async fn wait_for_total(&self, acked: u64) {
        while self.acked() < acked {
            assert!(self.senders.iter().any(|sender| !sender.is_finished()), "the senders ended at {}", self.acked());
            tokio::time::sleep(Duration::from_millis(5)).await;
        }
    }

    /// Waits for an average of `more` further acks per sender, to show that the cluster is serving.
    pub async fn wait_for_more(&self, more: u64) {
        self.wait_for_total(self.acked() + more * self.senders.len() as u64).await;
    }

    /// Stops the senders, and asserts that the acks, the history and the followers' events all agree.
    pub async fn finish(self) -> Outcome {
        if self.stop.swap(true, Ordering::Relaxed) {
            panic!("finished twice");
        }
        let (mut acked, mut stall) = (0, Duration::ZERO);
        for (sender, follower) in self.senders.into_iter().zip(self.followers) {
            let sent = sender.await.expect("the sender did not panic");
            let received = follower.await.expect("the follower did not panic");
            let stored = stored(&self.reader, &sent.room).await;
            assert_eq!(received, stored, "the follower received each stored message once");
            let mut by_text = BTreeMap::new();
            for (seq, text) in &stored {
                assert!(by_text.insert(text.clone(), *seq).is_none(), "{text:?} is stored twice");
            }
            for (text, seq) in &sent.acked {
                assert_eq!(by_text.get(text), Some(seq), "{text:?} was acked at {seq}");
            }
            let mut order: Vec<(u64, u64)> = by_text.iter().map(|(t, seq)| (t.parse().unwrap(), *seq)).collect();
            order.sort_unstable();
            assert!(order.is_sorted_by_key(|(_, seq)| *seq), "a sender's messages are in the sender's order");
            assert!(by_text.len() as u64 == sent.acked.len() as u64, "every stored message was acked");
            acked += sent.acked.len() as u64;
            stall = stall.max(sent.stall);
            assert!(sent.started.elapsed() >= sent.stall);
        }
        println!("{acked} acked; the longest wait for one was {stall:?}");
        Outcome { acked, stall }
    }
}

const END_MARKER: &str = "that is all";

async fn send(alice: Client, room: String, stop: Arc<AtomicBool>, count: Arc<AtomicU64>) -> Sent {
    let started = Instant::now();
    let mut sent = Sent { room, acked: BTreeMap::new(), stall: Duration::ZERO, started };
    let mut n = 0;
    while !stop.load(Ordering::Relaxed) {
        let text = n.to_string();
        let from = Instant::now();
        let receipt = alice.send(&sent.room, text.clone()).await.expect("committed, if late");
        sent.stall = sent.stall.max(from.elapsed());
        assert!(sent.acked.insert(text, receipt.seq).is_none());
        count.fetch_add(1, Ordering::Relaxed);
        n += 1;
    }
    alice.send(&sent.room, END_MARKER).await.expect("the end marker is sent");
    sent
}

/// Returns the text of each of a room's messages by seq, except for the final marker message.
async fn stored(reader: &Client, room: &str) -> BTreeMap<u64, String> {
    let mut all = BTreeMap::new();
    let mut after = 0;
    loop {
        let request = hansard_client::v1::ListHistoryRequest {
            room: room.to_owned(),
            after_seq: after,
            page_size: 1_000,
            ..Default::default()
        };
        let page: hansard_client::v1::ListHistoryResponse =
            reader.call("hansard.v1.MessageService/ListHistory", &request, None).await.expect("a page");
        for event in page.events {
            if event.kind == "message" && event.text != END_MARKER {
                all.insert(event.seq, event.text);
            }
        }
        if page.to_seq >= page.head_seq {
            return all;
        }
        after = page.to_seq;
    }
}
