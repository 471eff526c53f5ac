//! Demo traffic: users who send messages on both sides of a network partition, and the verification of their acks after
//! the link is repaired.

use std::time::Duration;

use anyhow::{Context, Result, anyhow, bail};
use futures_util::future::try_join_all;
use hansard_client::v1::Event;
use hansard_client::{Client, RequestId};
use tokio::sync::watch;
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep, timeout};

use super::setup::{COMPANY_ROOM, DemoSetup, people_of};
use super::tally::{AckedMessage, Tally};
use crate::dev::ready::POLL;
use crate::dev::screen;

/// The pause between an ack and the sender's next message.
const PAUSE: Duration = Duration::from_secs(3);
/// The maximum number of messages per sender. Sending them takes slightly longer than the lease.
const MOST: usize = 1_500;
/// How long a message is retried. This is longer than any demo is likely to run.
const REPEAT_FOR: Duration = Duration::from_secs(7 * 86_400);
/// The timeout for receiving the last acks and reading the rooms, after the link is repaired.
const CHECK_BOUND: Duration = Duration::from_secs(120);
/// The maximum staleness of a read from a replica on the other side.
const STALENESS: Duration = Duration::from_secs(5);
/// The number of events to request per page of history.
const PAGE: i32 = 1_000;

const PHRASES: [&str; 5] = [
    "Is the network down?",
    "We can still chat here.",
    "The build is green.",
    "Lunch, anybody?",
    "I'll review it now.",
];

/// A demo user who sends messages to one room.
pub(super) struct Speaker {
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
pub(super) async fn gather(setup: &DemoSetup, [office, other]: [&'static str; 2]) -> Result<Vec<Speaker>> {
    let rooms = setup.rooms().context("the cluster is not ready yet")?;
    let parts = [(office, other), (other, office)].into_iter().flat_map(|(office, other)| {
        let [first, second] = people_of(office);
        [(first, office), (second, office), (first, COMPANY_ROOM)].map(|(person, room)| (person, office, other, room))
    });
    try_join_all(parts.map(async |(person, office, other, room)| {
        let room_id = rooms.get(room).with_context(|| format!("room {room} not found"))?.clone();
        Ok(Speaker { person, office, other, room, room_id, client: setup.connect(person, office).await? })
    }))
    .await
}

/// The messages that one demo user sent.
struct Transcript {
    speaker: Speaker,
    acked: Vec<AckedMessage>,
    /// The number of messages that were acked during the partition. The next message was waiting for the link's repair.
    during_cut: usize,
    /// The number of acks that were provisional.
    provisional: usize,
}

impl Speaker {
    async fn speak(self, turn: usize, mut ended: watch::Receiver<bool>) -> Transcript {
        let (mut acked, mut during_cut, mut provisional) = (Vec::new(), 0, 0);
        let who = format!("{:<9}  {:<5} in #{:<9}", self.office, self.person, self.room);
        for number in 1..=MOST {
            // The number and time make each text unique, even across earlier partitions.
            let now = chrono::DateTime::<chrono::Utc>::from(std::time::SystemTime::now()).format("%H:%M:%S");
            let text = format!("{} ({number}, {now})", PHRASES[(number + turn) % PHRASES.len()]);
            let began = Instant::now();
            match self.client.send_with(&self.room_id, &text, RequestId::fresh(), began + REPEAT_FOR).await {
                Ok(receipt) => {
                    let (is_provisional, ms) = (self.client.is_provisional(&receipt), began.elapsed().as_millis());
                    let mark = if is_provisional { "  [provisional]" } else { "" };
                    screen::quote(&format!("{who}  ack after {ms:>6} ms  {text}{mark}"));
                    provisional += usize::from(is_provisional);
                    acked.push(AckedMessage { text, seq: receipt.seq });
                    during_cut += usize::from(!*ended.borrow());
                }
                Err(error) => screen::news(&format!("{who}  {error}")),
            }
            if timeout(PAUSE, ended.wait_for(|ended| *ended)).await.is_ok() {
                break;
            }
        }
        Transcript { speaker: self, acked, during_cut, provisional }
    }
}

/// The demo traffic during one partition. Dropping this value stops all senders.
pub(super) struct Talk {
    /// The office that the command named, and the office on the other side of the fault.
    pub(super) sides: [&'static str; 2],
    began: Instant,
    ended: watch::Sender<bool>,
    speaking: JoinSet<Transcript>,
}

impl Talk {
    pub(super) fn start(sides: [&'static str; 2], speakers: Vec<Speaker>) -> Self {
        let ended = watch::Sender::new(false);
        let speaking = speakers.into_iter().enumerate().map(|(turn, speaker)| speaker.speak(turn, ended.subscribe()));
        Self { sides, began: Instant::now(), speaking: speaking.collect(), ended }
    }

    /// Stops the senders from starting new messages. Messages in flight are still retried.
    pub(super) fn end(self) -> Self {
        self.ended.send_replace(true);
        self
    }

    /// Waits until all acks are final, and checks that each message can be read from the other side. The returned
    /// report starts with `repaired`.
    pub(super) async fn check(self, setup: &DemoSetup, repaired: &str) -> Result<String> {
        let ([office, other], lasted) = (self.sides, self.began.elapsed().as_secs());
        let checking = async {
            let transcripts = self.speaking.join_all().await;
            try_join_all(transcripts.iter().map(|one| one.speaker.client.settled())).await?;
            let rooms = try_join_all(transcripts.iter().map(|one| read_from_afar(setup, &one.speaker))).await?;
            anyhow::Ok((transcripts, rooms))
        };
        let late =
            |_| anyhow!("the rooms did not answer, or acks did not become final, within {} s", CHECK_BOUND.as_secs());
        let checked = timeout(CHECK_BOUND, checking).await.map_err(late).flatten();
        let (transcripts, rooms) = checked.with_context(|| format!("{repaired}, but nothing was checked"))?;
        let (mut tally, [mut here, mut there, mut waited]) = (Tally::default(), [0; 3]);
        for (Transcript { speaker, acked, during_cut, .. }, room) in transcripts.iter().zip(&rooms) {
            tally.add(&speaker.client.person(), acked, room);
            waited += acked.len() - during_cut;
            if speaker.office == office {
                here += during_cut;
            } else {
                there += during_cut;
            }
        }
        let provisional: usize = transcripts.iter().map(|one| one.provisional).sum();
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

/// Reads all events of the sender's room through the office on the other side, waiting for the nearest replica to catch
/// up.
async fn read_from_afar(setup: &DemoSetup, speaker: &Speaker) -> Result<Vec<Event>> {
    let (client, room) = (setup.connect(speaker.person, speaker.other).await?, &speaker.room_id);
    let head = client.history(room, 0, u64::MAX, 1).await?.head_seq;
    let (mut events, mut after) = (Vec::new(), 0);
    while after < head {
        let page = client.history_within(STALENESS, room, after, 0, PAGE).await?;
        events.extend(page.events);
        if page.to_seq <= after {
            sleep(POLL).await;
        }
        after = after.max(page.to_seq);
    }
    Ok(events)
}
