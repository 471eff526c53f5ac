//! Demo traffic: users who send messages on both sides of a network partition, and the verification of their acks after
//! the link is repaired.

use std::time::Duration;

use anyhow::{Context, Result, anyhow, bail};
use futures_util::future::try_join_all;
use hansard_client::v1::Event;
use hansard_client::{Client, ClientError, RequestId};
use hansard_proto::reason::OFFICE_ALONE;
use tokio::sync::watch;
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep, timeout};

use super::setup::{COMPANY_ROOM, DemoSetup};
use super::tally::{AckedMessage, Tally};
use crate::demo::people_of;
use crate::ready::POLL_INTERVAL;
use crate::screen;

/// The pause between an ack and the sender's next message.
const PAUSE: Duration = Duration::from_secs(3);
/// The maximum number of messages per sender. Sending them takes slightly longer than the lease.
const MAX_MESSAGES: usize = 1_500;
/// How long a message is retried. This is longer than any demo is likely to run.
const RETRY_DEADLINE: Duration = Duration::from_secs(7 * 86_400);
/// The timeout for receiving the last acks and reading the rooms, after the link is repaired.
const CHECK_TIMEOUT: Duration = Duration::from_secs(120);
/// The maximum staleness of a read from a replica on the other side.
const STALENESS: Duration = Duration::from_secs(5);
const PAGE_SIZE: i32 = 1_000;

const PHRASES: [&str; 5] = [
    "Is the network down?",
    "We can still chat here.",
    "The build is green.",
    "Lunch, anybody?",
    "I'll review it now.",
];

/// A demo user who sends messages to one room.
pub(super) struct DemoSender {
    person: &'static str,
    office: &'static str,
    /// The office on the other side of the partition.
    other: &'static str,
    room: &'static str,
    room_id: String,
    client: Client,
}

/// Connects the demo users. On each side, two users send to their office's room, and one of them also sends to the
/// company-wide room.
pub(super) async fn connect_senders(setup: &DemoSetup, [office, other]: [&'static str; 2]) -> Result<Vec<DemoSender>> {
    let rooms = setup.rooms().context("the cluster is not ready yet")?;
    let parts = [(office, other), (other, office)].into_iter().flat_map(|(office, other)| {
        let [first, second] = people_of(office);
        [(first, office), (second, office), (first, COMPANY_ROOM)].map(|(person, room)| (person, office, other, room))
    });
    try_join_all(parts.map(async |(person, office, other, room)| {
        let room_id = rooms.get(room).with_context(|| format!("room {room} not found"))?.clone();
        Ok(DemoSender { person, office, other, room, room_id, client: setup.connect(person, office).await? })
    }))
    .await
}

/// The messages that one demo user sent.
struct Transcript {
    sender: DemoSender,
    acked: Vec<AckedMessage>,
    /// The number of messages that were acked during the partition. The next message was waiting for the link's repair.
    during_partition: usize,
    provisional: usize,
}

impl DemoSender {
    async fn send_until_stopped(self, turn: usize, mut stopped: watch::Receiver<bool>) -> Transcript {
        let (mut acked, mut during_partition, mut provisional) = (Vec::new(), 0, 0);
        let label = format!("{:<9}  {:<5} in #{:<9}", self.office, self.person, self.room);
        for number in 1..=MAX_MESSAGES {
            // The number and time make each text unique, even across earlier partitions.
            let now = chrono::DateTime::<chrono::Utc>::from(std::time::SystemTime::now()).format("%H:%M:%S");
            let text = format!("{} ({number}, {now})", PHRASES[(number + turn) % PHRASES.len()]);
            let started = Instant::now();
            match self.client.send_with(&self.room_id, &text, RequestId::fresh(), started + RETRY_DEADLINE).await {
                Ok(receipt) => {
                    let (is_provisional, ms) = (self.client.is_provisional(&receipt), started.elapsed().as_millis());
                    let mark = if is_provisional { "  [provisional]" } else { "" };
                    screen::print_dim(&format!("{label}  ack after {ms:>6} ms  {text}{mark}"));
                    provisional += usize::from(is_provisional);
                    acked.push(AckedMessage { text, seq: receipt.seq });
                    during_partition += usize::from(!*stopped.borrow());
                }
                Err(error) => screen::announce(&format!("{label}  {error}")),
            }
            if timeout(PAUSE, stopped.wait_for(|stopped| *stopped)).await.is_ok() {
                break;
            }
        }
        Transcript { sender: self, acked, during_partition, provisional }
    }
}

/// The demo traffic during one partition. Dropping this value stops all senders.
pub(super) struct DemoTraffic {
    /// The office that the command named, and the office on the other side of the fault.
    pub(super) sides: [&'static str; 2],
    started: Instant,
    stopped: watch::Sender<bool>,
    tasks: JoinSet<Transcript>,
}

impl DemoTraffic {
    pub(super) fn start(sides: [&'static str; 2], senders: Vec<DemoSender>) -> Self {
        let stopped = watch::Sender::new(false);
        let tasks =
            senders.into_iter().enumerate().map(|(turn, sender)| sender.send_until_stopped(turn, stopped.subscribe()));
        Self { sides, started: Instant::now(), tasks: tasks.collect(), stopped }
    }

    /// Stops the senders from starting new messages. Messages in flight are still retried.
    pub(super) fn stop(self) -> Self {
        self.stopped.send_replace(true);
        self
    }

    /// Waits until all acks are final, and checks that each message can be read from the other side. The returned
    /// report starts with `repaired`.
    pub(super) async fn check(self, setup: &DemoSetup, repaired: &str) -> Result<String> {
        let ([office, other], lasted) = (self.sides, self.started.elapsed().as_secs());
        let checking = async {
            let transcripts = self.tasks.join_all().await;
            try_join_all(transcripts.iter().map(|transcript| transcript.sender.client.settled())).await?;
            let rooms =
                try_join_all(transcripts.iter().map(|transcript| read_once_reconnected(setup, &transcript.sender)))
                    .await?;
            anyhow::Ok((transcripts, rooms))
        };
        let timed_out =
            |_| anyhow!("the rooms did not answer, or acks did not become final, within {} s", CHECK_TIMEOUT.as_secs());
        let checked = timeout(CHECK_TIMEOUT, checking).await.map_err(timed_out).flatten();
        let (transcripts, rooms) = checked.with_context(|| format!("{repaired}, but nothing was checked"))?;
        let (mut tally, [mut here, mut there, mut waited]) = (Tally::default(), [0; 3]);
        for (Transcript { sender, acked, during_partition, .. }, room) in transcripts.iter().zip(&rooms) {
            tally.add(&sender.client.person(), acked, room);
            waited += acked.len() - during_partition;
            if sender.office == office {
                here += during_partition;
            } else {
                there += during_partition;
            }
        }
        let provisional: usize = transcripts.iter().map(|transcript| transcript.provisional).sum();
        let report = format!(
            "{repaired} after {lasted} s. Acked meanwhile: {here} messages in {office}, {there} in {other}; \
             {waited} acked since.\nAll acks are final; {provisional} were provisional. {tally}."
        );
        if !tally.is_clean() {
            bail!("{report}");
        }
        Ok(report)
    }
}

/// Acks can become final before the office's router has noticed that its isolation is over.
async fn read_once_reconnected(setup: &DemoSetup, sender: &DemoSender) -> Result<Vec<Event>> {
    loop {
        match read_from_other_side(setup, sender).await {
            Err(error) if error.downcast_ref().and_then(ClientError::reason) == Some(OFFICE_ALONE) => {
                sleep(POLL_INTERVAL).await
            }
            read => return read,
        }
    }
}

/// Reads all events of the sender's room through the office on the other side, waiting for the nearest replica to catch
/// up.
async fn read_from_other_side(setup: &DemoSetup, sender: &DemoSender) -> Result<Vec<Event>> {
    let (client, room) = (setup.connect(sender.person, sender.other).await?, &sender.room_id);
    let head = client.history(room, 0, u64::MAX, 1).await?.head_seq;
    let (mut events, mut after) = (Vec::new(), 0);
    while after < head {
        let page = client.history_within(STALENESS, room, after, 0, PAGE_SIZE).await?;
        events.extend(page.events);
        if page.to_seq <= after {
            sleep(POLL_INTERVAL).await;
        }
        after = after.max(page.to_seq);
    }
    Ok(events)
}
