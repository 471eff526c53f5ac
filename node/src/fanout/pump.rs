//! The pump: a task for each link that feeds its lagging subscriptions from storage, round-robin and one page at a
//! time.

use std::{sync::Arc, time::Duration};

use super::{Fanout, LinkFeed, RoomSource, shard::Progress};

/// The delay before a failed read is retried. Reads fail while the shard is stopping or changing its leader.
const RETRY_DELAY: Duration = Duration::from_millis(50);

/// Feeds a link's lagging subscriptions until the link closes.
pub(crate) async fn pump(fanout: Arc<Fanout>, link: Arc<LinkFeed>, source: Arc<dyn RoomSource>) {
    while link.outbox.space().await {
        let Some(lag) = link.next_lag() else {
            link.wake.notified().await;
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
            Err(error) => {
                tracing::debug!(shard = %lag.shard, %error, "failed to read a feed page; retrying");
                tokio::time::sleep(RETRY_DELAY).await;
                link.lag(lag);
            }
        }
    }
}
