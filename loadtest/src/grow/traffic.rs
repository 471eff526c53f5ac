//! The load during a growth: messages at a fixed rate, to rooms from before the growth and to rooms created during it.

use std::{
    pin::pin,
    sync::{Arc, Mutex},
    time::Duration,
};

use anyhow::{Result, ensure};
use hansard_client::{Client, v1::Visibility};
use tokio::{
    task::JoinSet,
    time::{Instant, interval},
};

use crate::{
    append::{ROOMS_AT_ONCE, Tally, report_findings},
    args::GrowArgs,
    connect::try_join_n,
    latency::Latencies,
    ledger::{Findings, Ledger},
    lock,
    payload::{Stamp, TextGenerator},
    readback::read_room,
    report::Report,
    target::Target,
};

const SESSIONS: u32 = 16;
const MESSAGE_BYTES: usize = 200;
/// The interval between new rooms.
const ROOM_INTERVAL: Duration = Duration::from_millis(250);
/// The maximum number of rooms. One user creates them all, and may create at most 1,000 per day.
const MAX_ROOMS: usize = 1_000;
/// The maximum number of unanswered calls. A cluster that is further behind cannot carry the rate.
const MAX_IN_FLIGHT: usize = 4_096;

struct Room {
    /// The room's position in [`Traffic::rooms`], with which its messages are stamped.
    number: u32,
    id: String,
    client: Client,
    ledger: Mutex<Ledger>,
}

pub(super) struct Traffic {
    clients: Vec<Client>,
    /// The rooms from before the growth, followed by the new rooms.
    rooms: Mutex<Vec<Arc<Room>>>,
    old_rooms: usize,
    rate: u32,
    seed: u64,
    /// How long messages were sent.
    duration: Mutex<Duration>,
    acks: Mutex<Latencies>,
    creations: Mutex<Latencies>,
    tally: Mutex<Tally>,
}

impl Traffic {
    /// Opens the sessions, and creates the rooms that exist before the growth.
    pub(super) async fn prepare(args: &GrowArgs, target: &Target) -> Result<Arc<Self>> {
        let traffic = Arc::new(Self {
            clients: target.connect_many(SESSIONS).await?,
            rooms: Mutex::default(),
            old_rooms: args.rooms as usize,
            rate: args.rate,
            seed: args.common.seed,
            duration: Mutex::default(),
            acks: Mutex::new(Latencies::new()),
            creations: Mutex::new(Latencies::new()),
            tally: Mutex::default(),
        });
        for number in 0..traffic.old_rooms {
            traffic.create_room(number).await?;
        }
        Ok(traffic)
    }

    /// Sends messages and creates rooms until `work` has finished, and then waits for the outstanding responses.
    pub(super) async fn run_during<T>(self: &Arc<Self>, work: impl Future<Output = Result<T>>) -> Result<T> {
        let (mut work, mut calls, started) = (pin!(work), JoinSet::<Result<()>>::new(), Instant::now());
        // Missed ticks are made up with their intended times, so a stall counts against every message that it delays.
        let (mut messages, mut rooms) = (interval(Duration::from_secs(1) / self.rate), interval(ROOM_INTERVAL));
        let (mut writer, mut sent, mut created) = (TextGenerator::new(self.seed, 0), 0, self.old_rooms);
        let done = loop {
            ensure!(calls.len() < MAX_IN_FLIGHT, "{MAX_IN_FLIGHT} calls are unanswered; lower --rate");
            tokio::select! {
                done = &mut work => break done?,
                Some(call) = calls.join_next() => call??,
                intended = messages.tick() => {
                    let room = {
                        let rooms = lock(&self.rooms);
                        rooms[destination(sent, self.old_rooms, rooms.len())].clone()
                    };
                    sent += 1;
                    calls.spawn(self.send(room, &mut writer, intended));
                }
                intended = rooms.tick(), if created < MAX_ROOMS => {
                    let (traffic, number) = (self.clone(), created);
                    created += 1;
                    calls.spawn(async move {
                        traffic.create_room(number).await?;
                        lock(&traffic.creations).record(intended.elapsed());
                        Ok(())
                    });
                }
            }
        };
        while let Some(call) = calls.join_next().await {
            call??;
        }
        *lock(&self.duration) = started.elapsed();
        Ok(done)
    }

    async fn create_room(&self, number: usize) -> Result<()> {
        let client = self.clients[number % self.clients.len()].clone();
        let id = client.create_room(&format!("grow {number}"), "", Visibility::Private).await?.id;
        let mut rooms = lock(&self.rooms);
        let room = Room { number: rooms.len() as u32, id, client, ledger: Mutex::new(Ledger::new(1)) };
        rooms.push(Arc::new(room));
        Ok(())
    }

    /// Registers a message with its room, and returns the future that sends it.
    fn send(
        self: &Arc<Self>,
        room: Arc<Room>,
        writer: &mut TextGenerator,
        intended: Instant,
    ) -> impl Future<Output = Result<()>> + use<> {
        let (traffic, ticket) = (self.clone(), lock(&room.ledger).send());
        let text =
            writer.text(Stamp { publisher: room.number, counter: ticket.counter, intended_us: 0 }, MESSAGE_BYTES);
        async move {
            match room.client.send(&room.id, text).await {
                Ok(receipt) => {
                    lock(&traffic.tally).count_ack(receipt.attempts > 1);
                    lock(&room.ledger).acked(ticket, receipt.seq);
                    lock(&traffic.acks).record(intended.elapsed());
                }
                Err(error) => lock(&traffic.tally).count_error(&error),
            }
            Ok(())
        }
    }

    /// Reads every room back, and adds the latencies and findings to the report.
    pub(super) async fn verify(&self, report: &mut Report) -> Result<()> {
        let (rooms, mut findings) = (lock(&self.rooms).clone(), Findings::default());
        for chunk in rooms.chunks(ROOMS_AT_ONCE) {
            let mut next = 0;
            let read = try_join_n(chunk.len(), || {
                next += 1;
                self.read_back(&chunk[next - 1])
            });
            read.await?.iter().for_each(|found| findings.add(found));
        }
        let tally = lock(&self.tally);
        report.add("rooms", rooms.len());
        report.add_rounded("rate", tally.acked as f64 / lock(&self.duration).as_secs_f64());
        report.add_latencies("ack", lock(&self.acks).percentiles());
        report.add_latencies("create_room", lock(&self.creations).percentiles());
        report_findings(report, &tally, findings);
        // Such a message has no latency, so it would be missing from the slowest ack.
        if tally.unknown > 0 {
            report.fail(format!("{} messages were not acked before the client's deadline", tally.unknown));
        }
        Ok(())
    }

    async fn read_back(&self, room: &Room) -> Result<Findings> {
        read_room(&room.client, &room.id, |event| {
            if event.kind == "message" {
                let stamp = Stamp::read(&event.text).filter(|stamp| stamp.publisher == room.number);
                let is_known = stamp.is_some_and(|stamp| lock(&room.ledger).seen(0, stamp.counter, event.seq));
                lock(&self.tally).foreign += u64::from(!is_known);
            }
        })
        .await?;
        Ok(lock(&room.ledger).findings())
    }
}

/// Returns the room of the message with this number. Messages alternate between the first `old` of `all` rooms and the
/// others, so that the old rooms stay busy while their replicas move.
fn destination(message: usize, old: usize, all: usize) -> usize {
    match all - old {
        0 => message % old,
        _ if message.is_multiple_of(2) => message / 2 % old,
        new => old + message / 2 % new,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn messages_alternate_between_old_and_new_rooms() {
        let rooms = |all| (0..8).map(|message| destination(message, 2, all)).collect::<Vec<_>>();
        assert_eq!(rooms(2), [0, 1, 0, 1, 0, 1, 0, 1]);
        assert_eq!(rooms(5), [0, 2, 1, 3, 0, 4, 1, 2]);
    }
}
