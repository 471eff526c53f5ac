//! People who talk on both sides of a cut, and the check of their acks once the line is back.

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

/// The pause between somebody's ack and their next message.
const PAUSE: Duration = Duration::from_secs(3);
/// After so many messages somebody falls silent: a little more than the lease has room for.
const MOST: usize = 1_500;
/// How long a message is repeated: longer than anybody leaves a demonstration running.
const REPEAT_FOR: Duration = Duration::from_secs(7 * 86_400);
/// How long the last acks and the reading of the rooms may take once the line is back.
const CHECK_BOUND: Duration = Duration::from_secs(120);
/// How old the view of a replica on the other side may be.
const STALENESS: Duration = Duration::from_secs(5);
/// How many events a page of history asks for.
const PAGE: i32 = 1_000;

const PHRASES: [&str; 5] = [
    "Is the network down?",
    "We can still chat here.",
    "The build is green.",
    "Lunch, anybody?",
    "I'll review it now.",
];

/// Somebody who writes into one room.
pub(super) struct Speaker {
    person: &'static str,
    office: &'static str,
    /// The office on the other side of the cut.
    other: &'static str,
    room: &'static str,
    room_id: String,
    client: Client,
}

/// Connects the demo users. On each side two write in their office's room, and one of them also in the company's room.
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

/// What somebody has said.
struct Transcript {
    speaker: Speaker,
    acked: Vec<AckedMessage>,
    /// How many of them were acked during the cut; the one after these waited for the line.
    during_cut: usize,
    /// How many of the acks were provisional.
    provisional: usize,
}

impl Speaker {
    async fn speak(self, turn: usize, mut ended: watch::Receiver<bool>) -> Transcript {
        let (mut acked, mut during_cut, mut provisional) = (Vec::new(), 0, 0);
        let who = format!("{:<9}  {:<5} in #{:<9}", self.office, self.person, self.room);
        for number in 1..=MOST {
            // Number and time set it apart from all others, also from those of earlier cuts.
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

/// The talk during one cut. Dropping it silences everybody.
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

    /// Nobody begins another message; those under way go on.
    pub(super) fn end(self) -> Self {
        self.ended.send_replace(true);
        self
    }

    /// Waits until all acks are final, and looks for each message from the other side. The report starts with `repaired`.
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

/// All events of the speaker's room, from the replica nearest to the other side once that has caught up.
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
