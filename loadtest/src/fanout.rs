//! `load fanout`: measures how long a message takes to reach the many followers of one room.
//!
//! The followers run on their own thread. On a shared thread, each step of a send would queue behind all the followers,
//! and the test would report that wait as delivery latency.

use std::{
    future::poll_fn,
    pin::pin,
    sync::{
        Arc, Mutex,
        atomic::{AtomicU64, Ordering},
    },
    time::Duration,
};

use anyhow::{Context, Result, bail};
use hansard_client::{
    Client, ClientError, Follow, Item, Start,
    v1::{Cursor, Hello, Visibility, connect_response::Frame},
    wire::{Event, Events, View},
};
use tokio::{
    runtime::{Builder, Handle},
    task::JoinSet,
    time::{Instant, sleep, sleep_until, timeout},
};

use crate::{
    args::FanoutArgs,
    latency::Latencies,
    lock,
    payload::{Stamp, TextGenerator},
    process,
    report::Report,
    target::{Target, with_target},
};

/// How long the last messages may take to reach all followers.
const DRAIN: Duration = Duration::from_secs(30);
/// The maximum number of messages in flight. A message delayed by this limit is still timed from when it was due.
const IN_FLIGHT: u32 = 64;
/// The number of items that a follower reads at once.
const BATCH: usize = 256;
/// The maximum number of WebSockets that connect concurrently.
const CONNECTING: u32 = 32;

struct Room {
    started: Instant,
    measure_from: Instant,
    latencies: Mutex<Latencies>,
    ack_latencies: Mutex<Latencies>,
    deliveries: AtomicU64,
    /// Sequence gaps on WebSockets. Over gRPC, the SDK counts them.
    holes: AtomicU64,
    errors: Mutex<Vec<String>>,
}

impl Room {
    /// Checks the order of a follower's event, and counts and times it if it is a test message.
    fn receive(&self, last_seq: &mut u64, seq: u64, text: &str, now: Instant) {
        if seq <= *last_seq {
            lock(&self.errors).push(format!("seq {seq} after {last_seq}"));
        }
        *last_seq = seq;
        let Some(stamp) = Stamp::read(text) else { return };
        let intended = self.started + Duration::from_micros(stamp.intended_us);
        if intended >= self.measure_from {
            lock(&self.latencies).record(now.saturating_duration_since(intended));
        }
        self.deliveries.fetch_add(1, Ordering::Relaxed);
    }
}

/// Runs the test; returns whether it passed.
pub(crate) async fn run(args: FanoutArgs) -> Result<bool> {
    process::require_open_files(args.followers, "followers")?;
    // Unlike the current-thread scheduler, this one runs a newly woken task next. A message therefore passes through
    // the tasks of its follower without queueing behind the other followers at each step.
    let runtime = Builder::new_multi_thread().worker_threads(1).thread_name("followers").enable_all().build()?;
    let report = with_target(&args.common, async |target| measure(&args, target, runtime.handle()).await).await;
    runtime.shutdown_background();
    report?.print(args.common.output)
}

/// Awaits `future` so that the tasks and sockets that it creates belong to `runtime`.
async fn within<T>(runtime: &Handle, future: impl Future<Output = T>) -> T {
    let mut future = pin!(future);
    poll_fn(|cx| {
        let _entered = runtime.enter();
        future.as_mut().poll(cx)
    })
    .await
}

async fn measure(args: &FanoutArgs, target: &Target, runtime: &Handle) -> Result<Report> {
    let publisher = target.connect().await?;
    let room = publisher.create_room("load fanout", "", Visibility::Public).await?.id;
    let connecting = async {
        anyhow::Ok(match &args.websocket {
            Some(url) => {
                (Vec::new(), Some(follow_over_websockets(target, url.as_deref(), &room, args.followers).await?))
            }
            None => (target.connect_many(args.followers).await?, None),
        })
    };
    let (clients, websockets) = within(runtime, connecting).await.context("cannot connect the followers")?;
    let follows = follow_all(&clients, &room).await?;

    let started = Instant::now();
    let measure_from = started + Duration::from_secs(args.common.warmup);
    let until = measure_from + Duration::from_secs(args.common.seconds);
    let shared = Arc::new(Room {
        started,
        measure_from,
        latencies: Mutex::new(Latencies::new()),
        ack_latencies: Mutex::new(Latencies::new()),
        deliveries: AtomicU64::new(0),
        holes: AtomicU64::new(0),
        errors: Mutex::default(),
    });
    let mut readers = JoinSet::new();
    for follow in follows {
        readers.spawn_on(read(follow, shared.clone()), runtime);
    }
    if let Some(events) = websockets {
        readers.spawn_on(read_websockets(events, args.followers, shared.clone()), runtime);
    }
    let publishing = tokio::spawn(publish_all(
        publisher,
        room,
        Arc::new(Schedule { started, until, rate: args.rate }),
        args.bytes,
        args.common.seed,
        shared.clone(),
    ));
    sleep_until(measure_from).await;
    let before = target.meter.sample().await;
    let (delivered_before, counted_from) = (shared.deliveries.load(Ordering::Relaxed), Instant::now());
    let sent = publishing.await??;
    let expected = sent * u64::from(args.followers);
    while shared.deliveries.load(Ordering::Relaxed) < expected && until.elapsed() < DRAIN {
        sleep(Duration::from_millis(5)).await;
    }
    let elapsed = counted_from.elapsed();
    let all = shared.deliveries.load(Ordering::Relaxed);
    let costs = target.meter.sample().await.since(&before);
    readers.abort_all();

    let deliveries = all - delivered_before;
    let mut report = Report::new("fanout", &args.common);
    report.add("transport", if args.websocket.is_some() { "websocket" } else { "grpc" });
    report.add("followers", args.followers);
    report.add("messages", sent);
    report.add("deliveries", deliveries);
    report.add_rounded("rate", deliveries as f64 / elapsed.as_secs_f64());
    report.add_latencies("delivery", lock(&shared.latencies).percentiles());
    report.add_latencies("ack", lock(&shared.ack_latencies).percentiles());
    report.add_costs("delivery", deliveries, costs);
    let duplicates: u64 = clients.iter().map(|client| client.stats().doubles).sum();
    let holes = shared.holes.load(Ordering::Relaxed) + clients.iter().map(|client| client.stats().holes).sum::<u64>();
    report.add("lost", expected.saturating_sub(all));
    report.add("duplicated", all.saturating_sub(expected));
    report.add("reordered", lock(&shared.errors).len());
    report.add("doubles_dropped", duplicates);
    report.add("holes", holes);
    report.add("pauses", clients.iter().map(|client| client.stats().pauses).sum::<u64>());
    if all != expected || holes > 0 {
        report.fail(format!("received {all} of {expected} deliveries, with {holes} sequence gaps"));
    }
    if let Some(first) = lock(&shared.errors).first() {
        report.fail(format!("a follower failed: {first}"));
    }
    report.check(&args.common, "rate", "delivery_p99_ms", "server_cpu_us_per_delivery");
    Ok(report)
}

/// Follows the room in every session, and waits until all follows are established.
async fn follow_all(clients: &[Client], room: &str) -> Result<Vec<Follow>> {
    let mut follows = clients.iter().map(|client| client.follow(room, Start::Now)).collect::<Result<Vec<_>, _>>()?;
    for follow in &mut follows {
        match timeout(DRAIN, follow.next()).await.context("timed out while subscribing to the room")? {
            Some(Item::Followed { .. }) => {}
            other => bail!("unexpected first update of a subscription: {other:?}"),
        }
    }
    Ok(follows)
}

/// Reads a follow until the task is aborted, and checks that messages arrive once each and in order.
async fn read(mut follow: Follow, room: Arc<Room>) {
    let mut items = Vec::with_capacity(BATCH);
    let mut last_seq = 0;
    while follow.next_many(&mut items, BATCH).await > 0 {
        let now = Instant::now();
        for item in items.drain(..) {
            match item {
                Item::Event(event) => room.receive(&mut last_seq, event.seq, &event.text, now),
                Item::Followed { .. } => {}
                other => lock(&room.errors).push(format!("{other:?}")),
            }
        }
    }
}

/// Opens a WebSocket for each follower, and waits until all subscriptions are confirmed.
async fn follow_over_websockets(target: &Target, url: Option<&str>, room: &str, followers: u32) -> Result<Events> {
    let (sessions, mut events) = target.websockets(url).await?;
    let hello = Hello { cursors: vec![Cursor { room: room.to_owned(), after_seq: 0 }], ..target.hello() };
    let (mut opened, mut confirmed, mut batch) = (0, 0, Vec::new());
    while confirmed < followers {
        while opened < followers.min(confirmed + CONNECTING) {
            sessions.open(opened, hello.clone())?;
            opened += 1;
        }
        let received =
            timeout(DRAIN, events.next(&mut batch)).await.context("timed out while subscribing to the room")?;
        received.map_err(|status| anyhow::Error::msg(status.message))?;
        for (_, event) in batch.drain(..) {
            match event {
                Event::Frame(frame) => match frame.decode()? {
                    Some(Frame::Followed(_)) => confirmed += 1,
                    Some(Frame::Refusal(refusal)) => bail!("{}", refusal.status.unwrap_or_default().message),
                    _ => {}
                },
                Event::Closed(status) => bail!("{}", status.unwrap_or_default().message),
            }
        }
    }
    Ok(events)
}

/// Reads all WebSockets until the task is aborted. They do not reconnect, so a closed one fails the test.
async fn read_websockets(mut events: Events, followers: u32, room: Arc<Room>) {
    let (mut last_seqs, mut batch) = (vec![0_u64; followers as usize], Vec::new());
    while events.next(&mut batch).await.is_ok() {
        let now = Instant::now();
        for (number, event) in batch.drain(..) {
            let Event::Frame(frame) = &event else {
                lock(&room.errors).push(format!("{event:?}"));
                continue;
            };
            let View::Event(event) = frame.view() else { continue };
            let last_seq = &mut last_seqs[number as usize];
            if *last_seq > 0 && event.seq > *last_seq + 1 {
                room.holes.fetch_add(1, Ordering::Relaxed);
            }
            room.receive(last_seq, event.seq, event.text, now);
        }
    }
}

struct Schedule {
    started: Instant,
    until: Instant,
    rate: u32,
}

impl Schedule {
    fn due(&self, number: u64) -> Instant {
        self.started + Duration::from_secs_f64(number as f64 / f64::from(self.rate))
    }
}

/// Sends messages when they are due, and returns how many were acked. Any failure ends the test.
async fn publish_all(
    client: Client,
    room: String,
    schedule: Arc<Schedule>,
    bytes: u32,
    seed: u64,
    shared: Arc<Room>,
) -> Result<u64> {
    let next = Arc::new(Mutex::new((0, TextGenerator::new(seed, 0))));
    let mut workers: JoinSet<Result<u64, ClientError>> = JoinSet::new();
    for _ in 0..IN_FLIGHT {
        let (client, room, schedule, next) = (client.clone(), room.clone(), schedule.clone(), next.clone());
        let shared = shared.clone();
        workers.spawn(async move {
            let mut acked = 0;
            loop {
                let (due, text) = {
                    let mut next = lock(&next);
                    let (counter, due) = (next.0, schedule.due(next.0));
                    if due >= schedule.until {
                        return Ok(acked);
                    }
                    next.0 += 1;
                    let intended_us = due.duration_since(schedule.started).as_micros() as u64;
                    (due, next.1.text(Stamp { publisher: 0, counter, intended_us }, bytes as usize))
                };
                sleep_until(due).await;
                client.send(&room, text).await?;
                if due >= shared.measure_from {
                    lock(&shared.ack_latencies).record(due.elapsed());
                }
                acked += 1;
            }
        });
    }
    let mut acked = 0;
    while let Some(worker) = workers.join_next().await {
        acked += worker?.context("the publisher failed to send")?;
    }
    Ok(acked)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn tasks_of_followers_do_not_run_on_the_publishing_thread() {
        let runtime = Builder::new_multi_thread().worker_threads(1).build().unwrap();
        let connect = async {
            tokio::task::yield_now().await;
            tokio::spawn(async { std::thread::current().id() }).await
        };
        let thread = within(runtime.handle(), connect).await;
        runtime.shutdown_background();
        assert_ne!(thread.unwrap(), std::thread::current().id());
    }
}
