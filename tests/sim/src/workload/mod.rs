//! The simulated users. They enter rooms, send, edit, redact, leave and rejoin, read history, follow, and reconnect to
//! any router.

mod entering;
pub(crate) mod following;
pub(crate) mod ops;
mod reading;
mod room_list;

use std::time::Duration;

use futures_util::future::try_join_all;
use hansard_client::{Client, ClientError, Config};
use rand::{RngExt, rngs::StdRng, seq::IndexedRandom};
use tokio::time::{Instant, sleep};

use crate::{
    features,
    history::{History, Op, Operation, Outcome},
    layout::{ROOMS, ROUTERS, router_url, stays},
    net::connector,
    seed::Plan,
    tokens::token,
    trace::note,
};

pub(crate) struct Person {
    pub(crate) index: usize,
    client: Client,
    rng: StdRng,
    rooms: Vec<String>,
    history: History,
}

/// Runs one user, from the first connection to the last event.
pub(crate) async fn run(index: usize, seed: u64, history: History) -> turmoil::Result {
    let plan = Plan::new(seed);
    let mut rng = plan.rng("client", index);
    let client = connect(index, &mut rng).await?;
    let mut person = Person::new(index, client, rng, history.clone());
    person.enter().await?;
    let follow = |room: &String| following::follow(index, room.clone(), plan.rng(room, index), history.clone());
    let follows: Vec<_> = person.rooms.iter().map(follow).collect();
    let operations = async {
        for number in 0..plan.ops_per_user {
            sleep(Duration::from_millis(person.rng.random_range(20..700))).await;
            if person.rng.random_ratio(1, 15) {
                person.reconnect().await?;
            }
            person.random_action(number).await?;
        }
        history.with(|inner| inner.clients_done.insert(index));
        note("has done all");
        Ok(())
    };
    let features = async {
        let routers = (0..ROUTERS).map(router_url).collect();
        match index {
            0 => features::run(routers, history.clone(), plan.rng("features", 0)).await,
            1 => features::erasure::run(history.clone(), plan.rng("erasure", 0)).await,
            _ if !stays(index) => room_list::watch(index, plan.rng("room list", index), history.clone()).await,
            _ => Ok(()),
        }
    };
    tokio::try_join!(operations, try_join_all(follows), Box::pin(features)).map(drop)
}

/// Connects as the user with this index, starting at a random router, and retries indefinitely.
pub(crate) async fn connect(index: usize, rng: &mut StdRng) -> Result<Client, ClientError> {
    connect_as(token(&format!("person{index}"), false), rng).await
}

pub(crate) async fn connect_as(token: String, rng: &mut StdRng) -> Result<Client, ClientError> {
    let mut routers: Vec<String> = (0..ROUTERS).map(router_url).collect();
    routers.rotate_left(rng.random_range(0..ROUTERS));
    let deadline = Duration::from_secs(8);
    let config = Config { connector: Some(connector()), deadline, ..Config::new(routers, token) };
    loop {
        match Client::connect(config.clone()).await {
            Err(ClientError::Unreachable(why)) => note(&format!("cannot connect: {why}")),
            other => return other,
        }
    }
}

impl Person {
    pub(crate) fn new(index: usize, client: Client, rng: StdRng, history: History) -> Self {
        Self { index, client, rng, rooms: Vec::new(), history }
    }

    async fn reconnect(&mut self) -> Result<(), ClientError> {
        self.client = connect(self.index, &mut self.rng).await?;
        Ok(())
    }

    async fn random_action(&mut self, number: usize) -> Result<(), ClientError> {
        let at = self.rng.random_range(0..self.rooms.len());
        let room = self.rooms[at].clone();
        let text = format!("{}.{number}", self.index);
        match self.rng.random_range(0..100) {
            0..12 => self.read(&room).await,
            12..22 => match self.any_message(|inner, mine| inner.client == mine, &room) {
                Some(seq) => self.perform(&room, Op::Edit(seq), text).await,
                None => self.perform(&room, Op::Send, text).await,
            },
            22..28 => match self.any_message(|inner, mine| inner.client == mine || at == mine, &room) {
                Some(seq) => self.perform(&room, Op::Redact(seq), format!("why {text}")).await,
                None => self.perform(&room, Op::Send, text).await,
            },
            28..36 => self.reuse_request_id(&room, text).await,
            36..42 => self.burst(&room, &text).await,
            42..50 if !stays(self.index) => {
                let op = if self.rng.random() { Op::Leave } else { Op::Join };
                self.perform(&room, op, String::new()).await
            }
            42..50 if at == self.index => {
                let guest = self.rng.random_range(ROOMS..crate::layout::CLIENTS);
                match self.rng.random() {
                    true => self.perform(&room, Op::Remove(guest), format!("why {text}")).await,
                    false => self.perform(&room, Op::Invite(guest), String::new()).await,
                }
            }
            50..60 => match self.any_message(|sent, _| sent.op == Op::Send, &room) {
                Some(seq) => self.perform(&room, Op::Reply(seq), text).await,
                None => self.perform(&room, Op::Send, text).await,
            },
            _ => self.perform(&room, Op::Send, text).await,
        }
    }

    /// Returns the seq of a random acked message in this room that satisfies `fits`.
    fn any_message(&mut self, fits: impl Fn(&Operation, usize) -> bool, room: &str) -> Option<u64> {
        let mine = self.index;
        let seqs: Vec<u64> = self.history.with(|inner| {
            let is_message = |done: &&Operation| matches!(done.op, Op::Send | Op::Reply(_));
            let sends = inner.done.iter().filter(is_message).filter(|done| done.room == room && fits(done, mine));
            sends.filter_map(|done| done.acked()).collect()
        });
        seqs.choose(&mut self.rng).copied()
    }

    /// Returns the deadline of an attempt. It is very short unless `patient` is set.
    fn attempt_deadline(&mut self, patient: bool) -> Instant {
        let millis = if patient { self.rng.random_range(500..8_000) } else { self.rng.random_range(5..300) };
        Instant::now() + Duration::from_millis(millis)
    }
}

/// Converts an attempt's result to an outcome, or to `None` if it must be retried.
pub(crate) fn judge(result: Result<u64, ClientError>) -> Result<Option<Outcome>, ClientError> {
    Ok(match result {
        Ok(seq) => Some(Outcome::Acked(seq)),
        Err(ClientError::Unknown { .. }) => None,
        Err(ClientError::Refused(detail)) => Some(Outcome::Refused(detail.reason)),
        Err(error) => return Err(error),
    })
}
