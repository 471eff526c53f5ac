//! A subscriber that follows all rooms from their first entry, and resumes from its cursors after each reconnect.

use std::sync::Arc;
use std::time::Duration;

use anyhow::Result;
use futures_util::future::try_join_all;
use hansard_checker::Writer;
use hansard_checker::format::Follower as Line;
use hansard_client::{Client, ClientError, Item, Start};
use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};
use tokio::sync::{Mutex, watch};
use tokio::time::{Instant, timeout_at};

/// The maximum number of items received at a time.
const BATCH: usize = 256;
/// How often the stop conditions are checked in an idle room.
const POLL_INTERVAL: Duration = Duration::from_millis(500);
/// The session length of a subscriber that keeps reconnecting, in seconds.
const SESSION_SECONDS: std::ops::Range<u64> = 3..20;

/// Follows until it has received every room completely. `heads` provides their last seqs once sending has stopped.
pub(super) async fn run<F: Future<Output = Result<Client, ClientError>>>(
    number: usize,
    connect: impl Fn(usize) -> F,
    rooms: Arc<Vec<String>>,
    heads: watch::Receiver<Option<Vec<u64>>>,
    history: Writer,
) -> Result<()> {
    let mut rng = StdRng::seed_from_u64(number as u64);
    let mut cursors = vec![0; rooms.len()];
    let history = Mutex::new(history);
    for visit in 0.. {
        let client = connect(number + visit).await?;
        let stays = number.is_multiple_of(2);
        let stay = Duration::from_secs(if stays { 3_600 } else { rng.random_range(SESSION_SECONDS) });
        let until = Instant::now() + stay;
        let visits = cursors.iter_mut().enumerate().map(|(room, cursor)| {
            let visit = Visit { room: &rooms[room], number: room, until, heads: &heads, history: &history };
            visit.follow(&client, cursor)
        });
        let ends = try_join_all(visits).await?;
        if ends.into_iter().all(|seen_all| seen_all) {
            break;
        }
        client.close();
    }
    let mut history = history.into_inner();
    for (room, seq) in rooms.iter().zip(cursors) {
        history.line(&Line::End { room, seq })?;
    }
    history.finish()
}

/// The subscription to one room during one session.
struct Visit<'a> {
    room: &'a str,
    number: usize,
    until: Instant,
    heads: &'a watch::Receiver<Option<Vec<u64>>>,
    history: &'a Mutex<Writer>,
}

impl Visit<'_> {
    /// Records the room's events, and returns whether it has reached the room's end.
    async fn follow(self, client: &Client, cursor: &mut u64) -> Result<bool> {
        let room = self.room;
        self.history.lock().await.line(&Line::Start { room, after: *cursor })?;
        let mut follow = client.follow(room, Start::After(*cursor))?;
        let mut items = vec![];
        loop {
            if self.heads.borrow().as_ref().is_some_and(|heads| *cursor >= heads[self.number]) {
                return Ok(true);
            }
            let now = Instant::now();
            if now >= self.until {
                return Ok(false);
            }
            let received = timeout_at(self.until.min(now + POLL_INTERVAL), follow.next_many(&mut items, BATCH)).await;
            if received.is_ok_and(|count| count == 0) {
                return Ok(false);
            }
            let mut history = self.history.lock().await;
            for item in items.drain(..) {
                match item {
                    Item::Event(event) => {
                        history.line(&Line::Event { room, seq: event.seq, text: event.text.into() })?;
                        *cursor = event.seq;
                    }
                    Item::Gap(gap) => {
                        history.line(&Line::Missing { room, from: gap.from_seq, to: gap.to_seq })?;
                        *cursor = gap.to_seq;
                    }
                    Item::Hole { from_seq, to_seq, .. } => {
                        history.line(&Line::Missing { room, from: from_seq, to: to_seq })?;
                        *cursor = to_seq;
                    }
                    Item::Ended(_) => return Ok(false),
                    _ => {}
                }
            }
        }
    }
}
