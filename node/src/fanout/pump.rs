//! The pump: a task for each link that feeds its lagging subscriptions from storage, round-robin and one page at a
//! time.

use std::{collections::VecDeque, sync::Arc, time::Duration};

use tokio::time::{Instant, timeout_at};

use super::{Fanout, LinkFeed, RoomSource, shard::Progress};
use crate::error::SourceError;

/// The delay before a failed read is retried. Reads fail while the shard is stopping or changing its leader.
const RETRY_DELAY: Duration = Duration::from_millis(50);

/// How long a subscription steps aside while its archived entries are fetched.
const ARCHIVE_DELAY: Duration = Duration::from_millis(200);

/// Feeds a link's lagging subscriptions until the link closes.
pub(crate) async fn pump(fanout: Arc<Fanout>, link: Arc<LinkFeed>, source: Arc<dyn RoomSource>) {
    let mut postponed = VecDeque::new();
    while link.outbox.space().await {
        while let Some((_, lag)) = postponed.pop_front_if(|(due, _)| *due <= Instant::now()) {
            link.lag(lag);
        }
        let Some(lag) = link.next_lag() else {
            match postponed.front() {
                Some((due, _)) => drop(timeout_at(*due, link.wake.notified()).await),
                None => link.wake.notified().await,
            }
            continue;
        };
        let feed = fanout.feed(lag.shard);
        let Some(turn) = feed.turn(&lag) else { continue };
        match source.page(lag.shard, lag.room, turn.after).await {
            Ok(page) => {
                if feed.page(&lag, &turn, page) != Progress::Settled {
                    link.lag(lag);
                }
            }
            Err(SourceError::Archived) => postponed.push_back((Instant::now() + ARCHIVE_DELAY, lag)),
            Err(error) => {
                tracing::debug!(shard = %lag.shard, %error, "failed to read a feed page; retrying");
                tokio::time::sleep(RETRY_DELAY).await;
                link.lag(lag);
            }
        }
    }
}
