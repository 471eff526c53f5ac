//! The cursors from a `hello` whose follows have not started yet. Each costs the same against the rate limit as a
//! follow. Cursors over the limit start as the buckets refill, so a client with many rooms is not refused when it
//! reconnects.

use std::collections::VecDeque;
use std::time::Duration;

use hansard_domain::RoomId;
use hansard_proto::fields;
use hansard_proto::v1::connect_request::Frame;
use tokio::time::Instant;

/// Minimum time between attempts to take from the rate limit, so that wakeups cost less than the follows they start.
const MIN_RETRY_INTERVAL: Duration = Duration::from_millis(10);

#[derive(Debug, Default)]
pub(super) struct PendingFollows {
    cursors: VecDeque<(RoomId, u64)>,
    due: Option<Instant>,
}

impl PendingFollows {
    pub(super) fn push(&mut self, room: RoomId, after_seq: u64) {
        self.cursors.push_back((room, after_seq));
    }

    /// Returns the next follow that the rate limit admits. If it admits none, `pay` returns how long to wait.
    pub(super) fn next(
        &mut self,
        now: Instant,
        mut pay: impl FnMut() -> Result<(), Duration>,
    ) -> Option<(RoomId, u64)> {
        if self.cursors.is_empty() || self.due.is_some_and(|due| now < due) {
            return None;
        }
        self.due = pay().err().map(|wait| now + wait.max(MIN_RETRY_INTERVAL));
        let next = if self.due.is_none() { self.cursors.pop_front() } else { None };
        if self.cursors.is_empty() {
            self.cursors.shrink_to_fit();
        }
        next
    }

    /// When the rate limit will admit the next follow.
    pub(super) fn due(&self) -> Option<Instant> {
        self.due.filter(|_| !self.cursors.is_empty())
    }

    /// Lets a client's later frame about a room override the pending follow from its hello.
    pub(super) fn cancel_if_superseded(&mut self, frame: &Frame) {
        let room = match frame {
            _ if self.cursors.is_empty() => return,
            Frame::Follow(follow) => &follow.room,
            Frame::Unfollow(unfollow) => &unfollow.room,
            _ => return,
        };
        if let Ok(room) = fields::room(room) {
            self.cursors.retain(|(pending, _)| *pending != room);
        }
    }
}
