//! A user who sends to all rooms, and retries each message with the same request id. One kind of sender waits for each
//! ack. The other sends concurrent bursts, with a limit per room, so that an unavailable shard does not block the other
//! rooms.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use anyhow::Result;
use futures_util::stream::FuturesUnordered;
use futures_util::{FutureExt, StreamExt};
use hansard_checker::Writer;
use hansard_checker::format::Client as Line;
use hansard_client::{Client, ClientError, Receipt, RequestId, Settled, Settlement};
use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};
use tokio::sync::broadcast::{Receiver, error::TryRecvError};
use tokio::time::{Instant, sleep_until};

use super::Seat;
use super::tally::Tally;
use crate::journal::RunClock;
use crate::ledger::{AckedMessage, Ledger};

/// The maximum number of sends in flight for a bursting sender. It equals a router's limit per session.
const WINDOW: usize = 256;
/// The maximum number of sends in flight per room.
const ROOM_WINDOW: usize = 24;
/// The number of sends in a burst.
const BURST: u32 = 8;
/// One in this many sends gets a very short deadline, so that its outcome may stay unknown.
const IMPATIENT: u32 = 24;
/// How long a send is retried, unless it has the short deadline.
const SEND_TIMEOUT: Duration = Duration::from_secs(60);

pub(super) struct Sender {
    pub(super) number: usize,
    pub(super) seat: Seat,
    pub(super) token: String,
    pub(super) rooms: Arc<Vec<String>>,
    pub(super) tally: Arc<Tally>,
    pub(super) ledger: Arc<Ledger>,
    pub(super) stopping: Arc<AtomicBool>,
    /// Set while its client keeps no provisional message.
    pub(super) is_settled: Arc<AtomicBool>,
    pub(super) clock: RunClock,
    /// The maximum number of messages per second.
    pub(super) rate: f64,
    /// Whether it waits for each ack.
    pub(super) waits: bool,
    /// The number of sends in flight, by room.
    pub(super) busy: Vec<usize>,
    pub(super) history: Writer,
}

struct Sent {
    op: String,
    room: usize,
    text: String,
    invoked: u64,
    outcome: Result<Receipt, ClientError>,
    is_provisional: bool,
}

impl Sender {
    /// Sends until asked to stop, and then waits until every send has an outcome or has timed out.
    pub(super) async fn run(mut self) -> Result<()> {
        let mut rng = StdRng::seed_from_u64(self.number as u64);
        let mut client = self.seat.connect(&self.token, self.number).await?;
        let mut settlements = client.settlements();
        let (window, burst) = if self.waits { (1, 1) } else { (WINDOW, BURST) };
        let pause = Duration::from_secs_f64(f64::from(burst) / self.rate);
        let mut in_flight = FuturesUnordered::new();
        let mut due = Instant::now();
        let mut count = 0;
        while !self.stopping.load(Ordering::SeqCst) {
            // Do not catch up after a delay, or each fault would be followed by a burst of load.
            due = Instant::now().max(due + pause);
            loop {
                tokio::select! {
                    Some(sent) = in_flight.next(), if !in_flight.is_empty() => self.note(&sent)?,
                    () = sleep_until(due) => break,
                }
            }
            self.note_resends(&mut settlements)?;
            self.is_settled.store(matches!(client.settled().now_or_never(), Some(Ok(()))), Ordering::SeqCst);
            if client.ended().is_some() {
                client = self.seat.connect(&self.token, count as usize).await?;
                settlements = client.settlements();
            }
            for _ in 0..burst {
                let room = rng.random_range(0..self.rooms.len());
                if in_flight.len() < window && self.busy[room] < ROOM_WINDOW {
                    in_flight.push(self.begin(&client, room, count, &mut rng)?);
                    count += 1;
                }
            }
        }
        while let Some(sent) = in_flight.next().await {
            self.note(&sent)?;
        }
        self.note_resends(&mut settlements)?;
        self.history.finish()
    }

    /// Records the resends that the SDK has reported. All other provisional messages must stay at their seqs, so a
    /// dropped report cannot hide a loss.
    fn note_resends(&mut self, settlements: &mut Receiver<Settlement>) -> Result<()> {
        loop {
            match settlements.try_recv() {
                Ok(Settlement { request_id, outcome: Settled::Resent(commit), .. }) => {
                    let (seq, provisional) = (commit.seq, commit.provisional);
                    self.history.line(&Line::Resent { op: &request_id, seq, at: self.clock.now(), provisional })?;
                }
                Ok(Settlement { outcome: Settled::Final, .. }) | Err(TryRecvError::Lagged(_)) => {}
                Ok(other) => println!("sender{} dropped a provisional message: {other:?}", self.number),
                Err(TryRecvError::Empty | TryRecvError::Closed) => return Ok(()),
            }
        }
    }

    fn begin(
        &mut self,
        client: &Client,
        room: usize,
        count: u64,
        rng: &mut StdRng,
    ) -> Result<impl Future<Output = Sent> + use<>> {
        self.busy[room] += 1;
        let id = RequestId::fresh();
        let op = id.to_string();
        let text = format!("{}.{count} {}", self.number, "x".repeat(rng.random_range(0..160)));
        let impatient = rng.random_ratio(1, IMPATIENT);
        let timeout = if impatient { Duration::from_millis(rng.random_range(2..200)) } else { SEND_TIMEOUT };
        let room_id = self.rooms[room].clone();
        let invoked = self.clock.now();
        self.history.line(&Line::Invoke { op: &op, room: &room_id, text: (&*text).into(), at: invoked })?;
        let client = client.clone();
        Ok(async move {
            let outcome = client.send_with(&room_id, text.clone(), id, Instant::now() + timeout).await;
            let is_provisional = outcome.as_ref().is_ok_and(|receipt| client.is_provisional(receipt));
            Sent { op, room, text, invoked, outcome, is_provisional }
        })
    }

    fn note(&mut self, sent: &Sent) -> Result<()> {
        self.busy[sent.room] -= 1;
        let (op, now) = (&*sent.op, self.clock.now());
        match &sent.outcome {
            Ok(receipt) => {
                self.tally.ack(sent.room, sent.invoked, now);
                self.ledger
                    .record_message(&self.rooms[sent.room], AckedMessage { seq: receipt.seq, text: sent.text.clone() });
                self.history.line(&match sent.is_provisional {
                    true => Line::Provisional { op, seq: receipt.seq, at: now },
                    false => Line::Ack { op, seq: receipt.seq, at: now },
                })
            }
            Err(ClientError::Refused(detail)) => self.history.line(&Line::Refused { op, why: &detail.reason }),
            Err(_) => self.history.line(&Line::Unknown { op }),
        }
    }
}
