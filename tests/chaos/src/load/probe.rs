//! Measures how long a site waits for acks in company-wide rooms, independently of the load's rate and backlog.

use std::time::Duration;

use anyhow::{Result, ensure};
use futures_util::future::{join_all, try_join_all};
use hansard_client::{Client, RequestId};
use tokio::time::{Instant, sleep};

use super::{Outcome, Recorder, Seat};

/// The pause between two rounds of messages.
const PAUSE: Duration = Duration::from_secs(2);

/// A session at one site's router.
pub(crate) struct Probe {
    client: Client,
    rooms: Vec<String>,
}

impl Probe {
    /// Connects as a member of `rooms`, and selects those without a home office.
    pub(crate) async fn connect(seat: Seat, token: &str, rooms: &[String]) -> Result<Self> {
        let client = seat.connect(token, 0).await?;
        let rooms = try_join_all(rooms.iter().map(|room| client.room(room))).await?;
        let rooms: Vec<String> = rooms.into_iter().filter(|room| room.home.is_empty()).map(|room| room.id).collect();
        ensure!(!rooms.is_empty(), "there is no company-wide room");
        Ok(Self { client, rooms })
    }

    /// Sends to every room repeatedly for `duration`, and returns the longest wait for an ack.
    ///
    /// # Errors
    /// Fails if a message is not acked within `limit`.
    pub(crate) async fn longest_wait(
        &self,
        recorder: &Recorder,
        duration: Duration,
        limit: Duration,
    ) -> Result<Duration> {
        let (start, mut longest) = (Instant::now(), Duration::ZERO);
        while start.elapsed() < duration {
            let round = Instant::now();
            let sends = self.rooms.iter().map(async |room| {
                let outcome =
                    recorder.send(&self.client, room, &format!("probe {}", RequestId::fresh()), limit).await?;
                ensure!(matches!(outcome, Outcome::Acked(_)), "no ack in room {room} within {limit:?}: {outcome:?}");
                Ok(())
            });
            join_all(sends).await.into_iter().collect::<Result<()>>()?;
            longest = longest.max(round.elapsed());
            sleep(PAUSE).await;
        }
        Ok(longest)
    }
}
