//! `load append`: many publishers send to many rooms, and every acked message is then read back.

use std::{
    sync::{Arc, Mutex},
    time::Duration,
};

use anyhow::{Context, Result, ensure};
use hansard_client::{Client, ClientError, v1::Visibility};
use tokio::{
    sync::Semaphore,
    task::JoinSet,
    time::{Instant, sleep, sleep_until},
};

use crate::{
    args::AppendArgs,
    latency::Latencies,
    ledger::{Findings, Ledger},
    lock,
    payload::{Stamp, TextGenerator},
    preload,
    readback::read_room,
    readers::Readers,
    report::Report,
    target::{Target, with_target},
};

/// The number of rooms that are created or read back concurrently.
pub(crate) const ROOMS_AT_ONCE: usize = 8;
/// How long the servers get to flush buffered writes before their costs are sampled.
const SETTLE: Duration = Duration::from_secs(1);

#[derive(Default)]
pub(crate) struct Tally {
    pub(crate) acked: u64,
    refused: u64,
    pub(crate) unknown: u64,
    retried: u64,
    first_error: Option<String>,
    pub(crate) foreign: u64,
}

impl Tally {
    pub(crate) fn count_ack(&mut self, was_retried: bool) {
        self.acked += 1;
        self.retried += u64::from(was_retried);
    }

    pub(crate) fn count_error(&mut self, error: &ClientError) {
        match error {
            ClientError::Unknown { .. } => self.unknown += 1,
            _ => self.refused += 1,
        }
        self.first_error.get_or_insert_with(|| error.to_string());
    }
}

struct Load {
    started: Instant,
    measure_from: Instant,
    until: Instant,
    /// The interval between a publisher's messages. `None` means a closed loop: each ack triggers the next send.
    interval: Option<Duration>,
    bytes: usize,
    latencies: Mutex<Latencies>,
    tally: Mutex<Tally>,
}

struct Publisher {
    number: u32,
    client: Client,
    rooms: Vec<String>,
    /// The offset of the publisher's first message, so that publishers do not send in lockstep.
    phase: Duration,
    state: Mutex<State>,
}

struct State {
    ledger: Ledger,
    writer: TextGenerator,
    due: u64,
}

/// Runs the test; returns whether it passed.
pub(crate) async fn run(mut args: AppendArgs) -> Result<bool> {
    args.common.for_load_tests = preload::exceeds_quota(&args);
    let knows_processes = args.common.dev || args.common.ready_file.is_some();
    ensure!(args.idle.is_none() || knows_processes, "--idle measures the nodes' processes; add --dev or --ready-file");
    let report = with_target(&args.common, async |target| measure(&args, target).await).await?;
    report.print(args.common.output)
}

async fn measure(args: &AppendArgs, target: &Target) -> Result<Report> {
    let clients = target.connect_many(args.publishers).await.context("cannot connect the publishers")?;
    let rooms = create_rooms(&clients, args.rooms).await.context("cannot create the rooms")?;
    let preloaded = preload::store(args, target, &clients).await?;
    let interval = args.rate.map(|rate| Duration::from_secs_f64(f64::from(args.publishers) / f64::from(rate)));
    let readers = Readers::start(target, &clients[0], args.readers, &rooms).await?;
    let publishers = publishers(args, clients, &rooms, interval);

    let started = Instant::now();
    let measure_from = started + Duration::from_secs(args.common.warmup);
    let until = measure_from + Duration::from_secs(args.common.seconds);
    let bytes = args.bytes as usize;
    let (latencies, tally) = (Mutex::new(Latencies::new()), Mutex::default());
    let load = Arc::new(Load { started, measure_from, until, interval, bytes, latencies, tally });
    let mut workers = JoinSet::new();
    for publisher in &publishers {
        for _ in 0..args.inflight {
            workers.spawn(publish(publisher.clone(), load.clone()));
        }
    }
    sleep_until(measure_from).await;
    let before = target.meter.sample().await;
    let work_before = if args.idle.is_some() { Some(target.work.sample().await?) } else { None };
    let marks_before = readers.marks();
    let (acked_before, counted_from) = (lock(&load.tally).acked, Instant::now());
    while let Some(worker) = workers.join_next().await {
        worker?;
    }
    let drained = Instant::now();
    let acked = lock(&load.tally).acked - acked_before;
    sleep(SETTLE).await;
    let costs = target.meter.sample().await.since(&before);
    let (mut work, marks) = (None, readers.marks() - marks_before);
    if let Some((before, idle_seconds)) = work_before.zip(args.idle) {
        let after = target.work.sample().await?;
        sleep(Duration::from_secs(idle_seconds)).await;
        work = Some((after.since(&before), target.work.sample().await?.since(&after)));
    }

    let reading = Instant::now();
    let findings = read_back(&publishers, &rooms, &load).await.context("cannot read the rooms back")?;
    let mut report = Report::new("append", &args.common);
    report.add("rooms", args.rooms);
    report.add("publishers", args.publishers);
    report.add("inflight", args.inflight);
    report.add("bytes", args.bytes);
    report.add("open_loop_rate", args.rate);
    preloaded.report(&mut report);
    readers.report(&mut report);
    report.add("messages", acked);
    report.add_rounded("rate", acked as f64 / (drained - counted_from).as_secs_f64());
    report.add_rounded("drain_seconds", drained.saturating_duration_since(until).as_secs_f64());
    report.add_latencies("ack", lock(&load.latencies).percentiles());
    report.add_costs("message", acked, costs);
    if let Some((loaded, idle)) = work {
        loaded.report(&idle, acked, marks, &mut report);
    }
    report.add_rounded("read_back_seconds", reading.elapsed().as_secs_f64());
    report_findings(&mut report, &lock(&load.tally), findings);
    report.check(&args.common, "rate", "ack_p99_ms", "server_cpu_us_per_message");
    Ok(report)
}

pub(crate) fn report_findings(report: &mut Report, tally: &Tally, findings: Findings) {
    report.add("acked", tally.acked);
    report.add("lost", findings.lost);
    report.add("duplicated", findings.duplicated);
    report.add("reordered", findings.reordered);
    report.add("misplaced", findings.misplaced);
    report.add("unknown", tally.unknown);
    report.add("unknown_committed", findings.unknown_committed);
    report.add("refused", tally.refused);
    report.add("retried", tally.retried);
    report.add("overtaken", findings.overtaken);
    report.add("foreign", tally.foreign);
    report.add("first_error", &tally.first_error);
    if findings.has_violations() {
        report.fail(format!("acked messages are missing or out of place: {findings:?}"));
    }
    if tally.refused > 0 {
        report.fail(format!(
            "{} messages were refused: {}",
            tally.refused,
            tally.first_error.as_deref().unwrap_or("?")
        ));
    }
    if tally.foreign > 0 {
        report.fail(format!("{} stored messages were never sent", tally.foreign));
    }
    if tally.acked == 0 {
        report.fail("no message was acked");
    }
}

/// Returns the indices of the rooms that a publisher sends to. Rooms are distributed evenly.
fn rooms_of(publisher: u32, publishers: u32, rooms: u32) -> Vec<u32> {
    if rooms <= publishers {
        return vec![publisher % rooms];
    }
    (publisher..rooms).step_by(publishers as usize).collect()
}

fn publishers(
    args: &AppendArgs,
    clients: Vec<Client>,
    rooms: &[String],
    interval: Option<Duration>,
) -> Vec<Arc<Publisher>> {
    let publishers = clients.into_iter().zip(0..).map(|(client, number)| {
        let own = rooms_of(number, args.publishers, args.rooms);
        let rooms: Vec<_> = own.iter().map(|room| rooms[*room as usize].clone()).collect();
        let phase = interval.unwrap_or_default().mul_f64(f64::from(number) / f64::from(args.publishers));
        let state = State {
            ledger: Ledger::new(rooms.len()),
            writer: TextGenerator::new(args.common.seed, number.into()),
            due: 0,
        };
        Arc::new(Publisher { number, client, rooms, phase, state: Mutex::new(state) })
    });
    publishers.collect()
}

async fn create_rooms(clients: &[Client], count: u32) -> Result<Vec<String>> {
    let mut rooms = Vec::new();
    while rooms.len() < count as usize {
        let batch_size = ROOMS_AT_ONCE.min(count as usize - rooms.len());
        let first = rooms.len();
        let mut numbers = first..first + batch_size;
        let created = crate::connect::try_join_n(batch_size, || {
            let number = numbers.next().unwrap_or_default();
            let client = clients[number % clients.len()].clone();
            async move {
                let name = format!("load {number}");
                Ok(client.create_room(&name, "", Visibility::Public).await?.id)
            }
        });
        rooms.extend(created.await?);
    }
    Ok(rooms)
}

/// Drives one of a publisher's in-flight slots: sends messages sequentially until the time is up.
async fn publish(publisher: Arc<Publisher>, load: Arc<Load>) {
    loop {
        let intended = match load.interval {
            None => Instant::now(),
            Some(interval) => {
                let mut state = lock(&publisher.state);
                let due = state.due;
                state.due += 1;
                load.started + publisher.phase + interval.mul_f64(due as f64)
            }
        };
        if intended >= load.until {
            return;
        }
        if load.interval.is_some() {
            sleep_until(intended).await;
        }
        if !publish_one(&publisher, &load, intended).await {
            return;
        }
    }
}

/// Sends one message, and returns whether to keep sending.
async fn publish_one(publisher: &Publisher, load: &Load, intended: Instant) -> bool {
    let (ticket, text) = {
        let mut state = lock(&publisher.state);
        let ticket = state.ledger.send();
        let intended_us = intended.duration_since(load.started).as_micros() as u64;
        let stamp = Stamp { publisher: publisher.number, counter: ticket.counter, intended_us };
        (ticket, state.writer.text(stamp, load.bytes))
    };
    let outcome = publisher.client.send(&publisher.rooms[ticket.room], text).await;
    match outcome {
        Ok(receipt) => {
            lock(&load.tally).count_ack(receipt.attempts > 1);
            lock(&publisher.state).ledger.acked(ticket, receipt.seq);
            if intended >= load.measure_from {
                lock(&load.latencies).record(intended.elapsed());
            }
            true
        }
        Err(error) => {
            lock(&load.tally).count_error(&error);
            // Stop after a refusal, because further messages would be refused too.
            matches!(error, ClientError::Unknown { .. }) && publisher.client.ended().is_none()
        }
    }
}

async fn read_back(publishers: &[Arc<Publisher>], rooms: &[String], load: &Arc<Load>) -> Result<Findings> {
    let semaphore = Arc::new(Semaphore::new(ROOMS_AT_ONCE));
    let publishers: Arc<[_]> = publishers.into();
    let count = rooms.len();
    let mut readers = JoinSet::new();
    for (number, room) in rooms.iter().cloned().enumerate() {
        let (semaphore, publishers, load) = (semaphore.clone(), publishers.clone(), load.clone());
        readers.spawn(async move {
            let _permit = semaphore.acquire().await?;
            let client = publishers[number % publishers.len()].client.clone();
            // The room's index in its publishers' own room lists.
            let local_index = if count <= publishers.len() { 0 } else { number / publishers.len() };
            read_room(&client, &room, |event| {
                if event.kind != "message" {
                    return;
                }
                let stamp = Stamp::read(&event.text);
                let publisher = stamp.and_then(|stamp| publishers.get(stamp.publisher as usize));
                let known = publisher.zip(stamp).is_some_and(|(publisher, stamp)| {
                    let is_here = publisher.rooms.get(local_index).is_some_and(|expected| *expected == room);
                    is_here && lock(&publisher.state).ledger.seen(local_index, stamp.counter, event.seq)
                });
                lock(&load.tally).foreign += u64::from(!known);
            })
            .await
        });
    }
    while let Some(reader) = readers.join_next().await {
        reader??;
    }
    let mut findings = Findings::default();
    for publisher in publishers.iter() {
        findings.add(&lock(&publisher.state).ledger.findings());
    }
    Ok(findings)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rooms_are_distributed_evenly_among_publishers() {
        assert_eq!(rooms_of(3, 64, 64), [3]);
        assert_eq!(rooms_of(66, 100, 64), [2]);
        assert_eq!(rooms_of(1, 2, 5), [1, 3]);
        let mut all: Vec<_> = (0..7).flat_map(|publisher| rooms_of(publisher, 7, 100)).collect();
        all.sort_unstable();
        assert_eq!(all, (0..100).collect::<Vec<_>>());
        for publisher in 0..7 {
            for (own, room) in rooms_of(publisher, 7, 100).into_iter().enumerate() {
                assert_eq!((room / 7) as usize, own, "read-back uses the same room index as sending");
            }
        }
    }
}
