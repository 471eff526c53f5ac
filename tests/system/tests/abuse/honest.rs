//! Two well-behaved users: one sends messages continuously, and the other receives them all.

use std::{
    future::poll_fn,
    pin::pin,
    sync::{
        Arc, LazyLock, Mutex,
        atomic::{AtomicBool, Ordering},
    },
    time::{Duration, Instant},
};

use hansard_proto::v1::{Ping, Role, Visibility, connect_request::Frame as Up};
use tokio::{
    runtime::{Builder, Runtime},
    sync::Notify,
    task::JoinHandle,
};

use crate::harness::{Cluster, Over, Person, TEST_TIMEOUT};

const PAUSE: Duration = Duration::from_millis(10);
/// The interval between the listener's pings. A router closes a session that is silent for a minute.
const PING_INTERVAL: Duration = Duration::from_secs(10);

pub(crate) struct Honest {
    shared: Arc<Shared>,
    room: String,
    /// The task that runs the conversation. Its result is the seq of the last message.
    speaker: JoinHandle<u64>,
}

#[derive(Default)]
struct Shared {
    latencies: Mutex<Vec<Duration>>,
    acked: Notify,
    stop: AtomicBool,
}

/// The honest users' ack count and latency over a period.
pub(crate) struct Window {
    pub(crate) acks: usize,
    pub(crate) p99: Duration,
    pub(crate) worst: Duration,
}

impl Honest {
    /// Connects Alice and Bob to the router under attack, and starts their conversation in a private room.
    ///
    /// Their tasks run on a thread of their own, so that the latencies do not include the abusive clients' work.
    pub(crate) async fn start(cluster: &Cluster) -> Honest {
        static RUNTIME: LazyLock<Runtime> =
            LazyLock::new(|| Builder::new_multi_thread().worker_threads(1).enable_all().build().unwrap());
        let mut connect = pin!(Self::connect(cluster));
        poll_fn(|context| {
            let _entered = RUNTIME.enter();
            connect.as_mut().poll(context)
        })
        .await
    }

    async fn connect(cluster: &Cluster) -> Honest {
        let mut alice = Person::connect(cluster, Over::Grpc, 0, "alice").await;
        let mut listener = Person::connect(cluster, Over::WebSocketJson, 0, "bob").await;
        let room = alice.create_room("honest", Visibility::Private).await.id;
        alice.invite(&room, &listener.id, Role::Member).await;
        listener.follow(&room, 1).await;
        let shared = Arc::new(Shared::default());
        let speaker = tokio::spawn(converse(alice, listener, room.clone(), shared.clone()));
        Honest { shared, room, speaker }
    }

    pub(crate) fn room(&self) -> String {
        self.room.clone()
    }

    /// Returns the number of acks in the current window.
    pub(crate) fn acks(&self) -> usize {
        self.shared.latencies.lock().unwrap().len()
    }

    /// Waits until the current window has `acks` acks.
    pub(crate) async fn wait_for_acks(&self, acks: usize) {
        while self.acks() < acks {
            tokio::time::timeout(TEST_TIMEOUT, self.shared.acked.notified()).await.expect("an ack within a minute");
        }
    }

    pub(crate) async fn wait_for_more_acks(&self, acks: usize) {
        self.wait_for_acks(self.acks() + acks).await;
    }

    /// Returns the statistics of the current window, and starts a new window.
    pub(crate) fn take_window(&self) -> Window {
        let mut latencies = std::mem::take(&mut *self.shared.latencies.lock().unwrap());
        latencies.sort_unstable();
        let worst = latencies.last().copied().unwrap_or_default();
        let p99 = latencies.get(latencies.len() * 99 / 100).copied().unwrap_or(worst);
        Window { acks: latencies.len(), p99, worst }
    }

    /// Stops the conversation and returns the number of messages. The listener has received each once, in order.
    pub(crate) async fn stop(self) -> u64 {
        self.shared.stop.store(true, Ordering::Relaxed);
        let last = self.speaker.await.expect("the speaker was served to the end");
        // Seq 1 is the room's creation, which the listener cannot see. Seq 2 is the invitation.
        last - 2
    }
}

async fn converse(mut alice: Person, mut listener: Person, room: String, shared: Arc<Shared>) -> u64 {
    let (mut last, mut received, mut pinged_at) = (0, 1, Instant::now());
    while !shared.stop.load(Ordering::Relaxed) {
        let start = Instant::now();
        last = alice.say(&room, "honest words").await.seq;
        shared.latencies.lock().unwrap().push(start.elapsed());
        shared.acked.notify_one();
        if pinged_at.elapsed() >= PING_INTERVAL {
            listener.events(&room, received + 1, last).await;
            listener.conn.send(Up::Ping(Ping { nonce: last })).await;
            (received, pinged_at) = (last, Instant::now());
        }
        tokio::time::sleep(PAUSE).await;
    }
    listener.events(&room, received + 1, last).await;
    last
}
