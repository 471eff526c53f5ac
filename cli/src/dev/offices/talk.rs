//! People who talk on both sides of a cut, and the check of their acks once the line is back.

use std::time::Duration;

use anyhow::{Context, Result, anyhow, bail};
use futures_util::future::try_join_all;
use hansard_client::v1::Event;
use hansard_client::{Client, RequestId};
use tokio::sync::watch;
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep, timeout};

use super::setup::{COMPANY_ROOM, DemoSetup, other_than, people_of};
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

const PHRASES: [&str; 5] =
    ["Is the line down?", "We can still talk here.", "The build is green.", "Lunch, anybody?", "I'll review it now."];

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

/// Connects those who will talk while `office` is cut off: on each side two people in their office's room, and one of
/// them also in the company's, which stands still where it has no quorum.
pub(super) async fn gather(setup: &DemoSetup, office: &'static str) -> Result<Vec<Speaker>> {
    let rooms = setup.rooms().context("the cluster does not serve yet")?;
    let other = other_than(office);
    let parts = [(office, other), (other, office)].into_iter().flat_map(|(office, other)| {
        let [first, second] = people_of(office);
        [(first, office), (second, office), (first, COMPANY_ROOM)].map(|(person, room)| (person, office, other, room))
    });
    try_join_all(parts.map(async |(person, office, other, room)| {
        let room_id = rooms.get(room).with_context(|| format!("there is no room {room}"))?.clone();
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
}

impl Speaker {
    async fn speak(self, turn: usize, mut ended: watch::Receiver<bool>) -> Transcript {
        let (mut acked, mut during_cut) = (Vec::new(), 0);
        let who = format!("{:<9}  {:<5} in #{:<9}", self.office, self.person, self.room);
        for number in 1..=MOST {
            // Number and time set it apart from all others, also from those of earlier cuts.
            let now = chrono::DateTime::<chrono::Utc>::from(std::time::SystemTime::now()).format("%H:%M:%S");
            let text = format!("{} ({number}, {now})", PHRASES[(number + turn) % PHRASES.len()]);
            let began = Instant::now();
            match self.client.send_with(&self.room_id, &text, RequestId::fresh(), began + REPEAT_FOR).await {
                Ok(receipt) => {
                    screen::quote(&format!("{who}  ack after {:>6} ms  {text}", began.elapsed().as_millis()));
                    acked.push(AckedMessage { text, seq: receipt.seq });
                    during_cut += usize::from(!*ended.borrow());
                }
                Err(error) => screen::news(&format!("{who}  {error}")),
            }
            if timeout(PAUSE, ended.wait_for(|ended| *ended)).await.is_ok() {
                break;
            }
        }
        Transcript { speaker: self, acked, during_cut }
    }
}

/// The talk during one cut. Dropping it silences everybody.
pub(super) struct Talk {
    /// The office that is cut off.
    pub(super) office: &'static str,
    began: Instant,
    ended: watch::Sender<bool>,
    speaking: JoinSet<Transcript>,
}

impl Talk {
    pub(super) fn start(office: &'static str, speakers: Vec<Speaker>) -> Self {
        let ended = watch::Sender::new(false);
        let speaking = speakers.into_iter().enumerate().map(|(turn, speaker)| speaker.speak(turn, ended.subscribe()));
        Self { office, began: Instant::now(), speaking: speaking.collect(), ended }
    }

    /// Nobody begins another message; those under way go on.
    pub(super) fn end(self) -> Self {
        self.ended.send_replace(true);
        self
    }

    /// Waits for the last acks, and looks for every acked message from the other side; returns what to tell the person.
    pub(super) async fn check(self, setup: &DemoSetup) -> Result<String> {
        let (office, lasted) = (self.office, self.began.elapsed().as_secs());
        let checking = async {
            let transcripts = self.speaking.join_all().await;
            let rooms = try_join_all(transcripts.iter().map(|one| read_from_afar(setup, &one.speaker))).await?;
            anyhow::Ok((transcripts, rooms))
        };
        let late = |_| anyhow!("the rooms do not answer within {} s", CHECK_BOUND.as_secs());
        let checked = timeout(CHECK_BOUND, checking).await.map_err(late).flatten();
        let (transcripts, rooms) = checked.with_context(|| format!("{office} is back, but nothing was checked"))?;
        let (mut tally, mut other, [mut here, mut there, mut waited]) = (Tally::default(), "", [0; 3]);
        for (Transcript { speaker, acked, during_cut }, room) in transcripts.iter().zip(&rooms) {
            tally.add(&speaker.client.person(), acked, room);
            waited += acked.len() - during_cut;
            if speaker.office == office {
                (here, other) = (here + during_cut, speaker.other);
            } else {
                there += during_cut;
            }
        }
        let told = format!(
            "{office} is back after {lasted} s. Said meanwhile: {here} messages in {office}, {there} in {other}; \
             {waited} acked since. {tally}."
        );
        if !tally.is_clean() {
            bail!("{told}");
        }
        Ok(told)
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
