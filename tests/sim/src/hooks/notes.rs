//! Records what the owners, the senders and the receiver did and saw.

use std::{collections::BTreeMap, fmt, time::Duration};

use tokio::time::sleep;

use super::ROOMS;
use crate::history::History;

const POLL_INTERVAL: Duration = Duration::from_millis(50);

#[derive(Default)]
pub(crate) struct Notes {
    /// Set by the run once the cluster is ready for the rooms.
    pub(crate) may_start: bool,
    pub(crate) has_stopped: bool,
    /// The rooms' ids by their owner's number, once they have both webhooks.
    pub(super) rooms: BTreeMap<usize, String>,
    pub(super) urls: Vec<Url>,
    /// The rooms in confined shards. The workers have no certificate, so they must not get their messages.
    pub(super) confined: Vec<String>,
    /// The departing users, and the creator of their rooms.
    pub(super) departing: Vec<String>,
    pub(super) posts: Vec<Post>,
    /// The outgoing webhooks. Each has its index as the path of its URL.
    pub(super) outgoing: Vec<Outgoing>,
    /// The requests that reached the receiver, in order.
    pub(super) requests: Vec<Request>,
    pub(super) worker_crashes: usize,
}

/// One URL of an incoming webhook.
#[derive(Clone, Debug)]
pub(super) struct Url {
    pub(super) room: String,
    pub(super) hook: String,
    pub(super) path: String,
    pub(super) state: UrlState,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum UrlState {
    Valid,
    /// The owner is rotating or revoking it.
    Ending,
    /// The rotation or revocation was acknowledged.
    Ended,
}

/// A post with its own delivery id and text, which may have taken many attempts.
#[derive(Clone, Debug)]
pub(super) struct Post {
    /// The URL, with its state before the first attempt.
    pub(super) url: Url,
    pub(super) text: String,
    pub(super) outcome: PostOutcome,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum PostOutcome {
    Acked,
    /// The first attempt was refused.
    Refused,
    /// No attempt was acknowledged, but one may have been committed.
    Unknown,
}

#[derive(Clone, Debug, Default)]
pub(super) struct Outgoing {
    pub(super) room: String,
    /// Empty until the creation is acknowledged.
    pub(super) hook: String,
    /// The current signing secret and all earlier ones.
    pub(super) secrets: Vec<Vec<u8>>,
}

#[derive(Clone, Debug)]
pub(super) struct Request {
    /// The index in [`Notes::outgoing`].
    pub(super) outgoing: usize,
    /// The header `webhook-id`.
    pub(super) id: String,
    pub(super) seq: u64,
    pub(super) text: String,
    /// Whether one of the webhook's secrets signed it.
    pub(super) is_signed: bool,
    /// Whether the receiver processed it. Its response may still have been lost.
    pub(super) is_accepted: bool,
}

impl Notes {
    /// Whether every room has its webhooks, so that the faults can begin.
    pub(crate) fn is_ready(&self) -> bool {
        self.rooms.len() == ROOMS
    }

    pub(super) fn has_accepted(&self, outgoing: usize, seq: u64) -> bool {
        self.requests.iter().any(|request| (request.outgoing, request.seq) == (outgoing, seq) && request.is_accepted)
    }
}

/// Shows how often the run took each path.
impl fmt::Display for Notes {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let acked = self.posts.iter().filter(|post| post.outcome == PostOutcome::Acked).count();
        let stale = self.posts.iter().filter(|post| post.url.state == UrlState::Ended).count();
        let accepted = self.requests.iter().filter(|request| request.is_accepted).count();
        let (posts, requests, crashes) = (self.posts.len(), self.requests.len(), self.worker_crashes);
        write!(f, "posts={acked}/{posts} stale_posts={stale} deliveries={accepted}/{requests} worker_crashes={crashes}")
    }
}

pub(super) async fn until(history: &History, condition: impl Fn(&Notes) -> bool) {
    while !history.with(|inner| condition(&inner.hooks)) {
        sleep(POLL_INTERVAL).await;
    }
}
