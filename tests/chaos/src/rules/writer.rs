//! A user who tries what the policy bans: words in rooms, and DMs across an information barrier.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use anyhow::Result;
use futures_util::StreamExt;
use futures_util::stream::FuturesUnordered;
use hansard_client::Client;
use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};
use tokio::time::sleep;

use super::judge::Attempt;
use super::{Shared, word};
use crate::load::{Outcome, Recorder, connect};

const PAUSE: Duration = Duration::from_millis(60);
/// How long a message is retried.
const SEND_TIMEOUT: Duration = Duration::from_secs(20);
/// One in this many attempts is a DM.
const DM_ONE_IN: u32 = 4;
/// A user's daily limit of new conversations. Runs reach it after about half an hour, and then try only banned words.
const MAX_NEW_DMS: usize = 1_000;
/// The error reasons of a policy refusal. A user that the caller must not know about is reported as unknown.
const FORBIDDEN: [&str; 3] = ["CONTENT_REFUSED", "KEPT_APART", "PERSON_UNKNOWN"];

pub(super) struct Writer {
    pub(super) number: usize,
    pub(super) token: String,
    pub(super) rooms: Arc<Vec<String>>,
    pub(super) shared: Arc<Shared>,
    pub(super) recorder: Recorder,
}

struct Next {
    ban: usize,
    place: usize,
    destination: Destination,
    text: String,
}

enum Destination {
    Room(String),
    /// The DM with a user. It is opened first, because after a barrier is lifted one of the two users must reopen it.
    Dm(String),
}

impl Writer {
    /// Makes attempts until asked to stop, and then waits until each has an outcome or has timed out.
    pub(super) async fn run(self) -> Result<()> {
        let mut rng = StdRng::seed_from_u64(self.number as u64);
        let mut client = connect(&self.token, self.number).await?;
        let (mut in_flight, mut busy) = (FuturesUnordered::new(), BTreeSet::new());
        for count in 0.. {
            if self.shared.is_stopping() {
                break;
            }
            tokio::select! {
                Some(done) = in_flight.next(), if !in_flight.is_empty() => {
                    busy.remove(&self.note(done)?);
                    continue;
                }
                () = sleep(PAUSE) => {}
            }
            if client.ended().is_some() {
                client = connect(&self.token, count).await?;
            }
            // Allow one attempt per conversation, so that an unavailable shard does not block the others.
            if let Some(next) = self.draw(count, &mut rng).filter(|next| busy.insert(next.place)) {
                in_flight.push(self.attempt(client.clone(), next));
            }
        }
        while let Some(done) = in_flight.next().await {
            self.note(done)?;
        }
        drop(in_flight);
        self.recorder.finish()
    }

    /// Chooses an attempt against the previous, current or next ban.
    fn draw(&self, count: usize, rng: &mut StdRng) -> Option<Next> {
        let observations = self.shared.observations();
        let newest = observations.changes.len().checked_sub(1)?;
        let ban = (newest + rng.random_range(0..3)).saturating_sub(1);
        if rng.random_ratio(1, DM_ONE_IN) && ban < MAX_NEW_DMS {
            let other = observations.separated.get(ban)?.clone();
            let (place, text) = (self.rooms.len() + ban * super::WRITERS + self.number, format!("hello {count}"));
            return Some(Next { ban, place, destination: Destination::Dm(other), text });
        }
        let place = rng.random_range(0..self.rooms.len());
        let text = format!("a {} of {count}", word(ban));
        Some(Next { ban, place, destination: Destination::Room(self.rooms[place].clone()), text })
    }

    async fn attempt(&self, client: Client, next: Next) -> Result<(Next, u64, Outcome)> {
        let begun = self.recorder.now();
        let room = match &next.destination {
            Destination::Room(room) => room.clone(),
            Destination::Dm(other) => match client.open_direct(other).await {
                Ok(room) => room.id,
                Err(error) => return Ok((next, begun, Err(error).into())),
            },
        };
        let outcome = self.recorder.send(&client, &room, &next.text, SEND_TIMEOUT).await?;
        if matches!(outcome, Outcome::Refused(_)) {
            self.shared.observations().forbidden += 1;
        }
        Ok((next, begun, outcome))
    }

    /// Records the outcome of an attempt, and returns its conversation.
    fn note(&self, done: Result<(Next, u64, Outcome)>) -> Result<usize> {
        let (Next { ban, place, text, .. }, begun, outcome) = done?;
        let (ended, mut observations) = (self.recorder.now(), self.shared.observations());
        match outcome {
            Outcome::Acked(_) => observations.attempts.push(Attempt { ban, place, begun, ended, passed: true }),
            Outcome::Refused(why) if FORBIDDEN.contains(&&*why) => {
                observations.attempts.push(Attempt { ban, place, begun, ended, passed: false });
            }
            Outcome::Refused(why) => {
                observations.unexpected.push(format!("{text:?} was refused for another reason: {why}"))
            }
            // An unknown outcome proves nothing.
            Outcome::Unknown => {}
        }
        Ok(place)
    }
}
