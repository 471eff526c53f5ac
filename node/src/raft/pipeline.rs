//! Pipelines one shard's appends to one follower. Several appends may be in flight, up to the window size, and their
//! responses are returned in order.

use std::collections::VecDeque;
use std::time::Duration;

use futures_util::future::BoxFuture;
use futures_util::{Stream, StreamExt};
use hansard_domain::ShardId;
use openraft::errors::RPCError;
use openraft::raft::{AppendEntriesRequest, AppendResult};
use tokio::time::Instant;

use super::network::{Client, InFlight};
use super::tuning::CATCH_UP_LAG;
use super::types::{LogId, Types};
use crate::ticks::{TICK, Ticks};

/// The maximum delay of a commit notice to a follower. The notices of all shards are sent together.
///
/// Nothing waits for the notice: followers do not expose what they apply, and a new leader learns the commit index at
/// its election. Applying several entries at once also costs a follower little more than applying one.
const NOTICE_DELAY: Duration = TICK;

/// After this many bytes of entries, the next append carries the commit notice. This keeps a follower's applies short.
const NOTICE_BYTES: usize = 64 << 10;

/// The shorter notice delay for `meta`, because each node reads leaders, placement and revoked tokens from its own
/// replica.
const META_NOTICE_DELAY: Duration = Duration::from_millis(40);

/// If entries are pending and nothing commits for this long, the quorum is assumed to need a follower that is catching
/// up. It exceeds the round trip to a distant quorum, and is far below any caller's timeout.
const STALL_TIMEOUT: Duration = Duration::from_millis(300);

/// A future that queues an append on the link, and returns the request with the result.
type Sending<'s> = BoxFuture<'s, (AppendEntriesRequest<Types>, Result<InFlight, RPCError<Types>>)>;

/// The appends in flight to one follower.
pub(super) struct Pipeline<'s, S> {
    client: &'s Client,
    requests: S,
    /// Whether the request stream has ended.
    drained: bool,
    failed: bool,
    notices: CommitNotices<AppendEntriesRequest<Types>>,
    /// The catch-up rate limit: after long-committed entries were sent, the next append waits until this time.
    throttled_until: Option<Instant>,
    stall_detector: StallDetector,
    /// The one append that is being queued on the link. Responses to earlier ones are handled meanwhile.
    sending: Option<Sending<'s>>,
    in_flight: VecDeque<InFlight>,
}

impl<'s, S: Stream<Item = AppendEntriesRequest<Types>> + Unpin> Pipeline<'s, S> {
    pub(super) fn new(client: &'s Client, requests: S) -> Self {
        let notices = CommitNotices::new(
            client.ticks,
            if client.shard == ShardId::META { META_NOTICE_DELAY } else { NOTICE_DELAY },
        );
        Pipeline {
            client,
            requests,
            drained: false,
            failed: false,
            notices,
            throttled_until: None,
            stall_detector: StallDetector::default(),
            sending: None,
            in_flight: VecDeque::new(),
        }
    }

    /// Returns the next response. The first failure ends the pipeline, and openraft then starts a new stream.
    pub(super) async fn next(&mut self) -> Option<Result<AppendResult<Types>, RPCError<Types>>> {
        if self.failed {
            return None;
        }
        let result = self.advance().await.transpose()?;
        self.failed = !matches!(result, Ok(Ok(_)));
        Some(result)
    }

    async fn advance(&mut self) -> Result<Option<AppendResult<Types>>, RPCError<Types>> {
        while !(self.drained && self.sending.is_none() && self.in_flight.is_empty()) {
            let throttled_until = self.throttled_until.filter(|until| *until > Instant::now());
            let may_send = self.sending.is_none();
            let may_take =
                may_send && !self.drained && self.in_flight.len() < self.client.window && throttled_until.is_none();
            let flush_at = self.notices.flush_at().filter(|_| may_send);
            tokio::select! {
                biased;
                (request, sent) = send_finished(&mut self.sending) => {
                    self.sending = None;
                    self.sent(&request, sent?);
                }
                request = self.requests.next(), if may_take => {
                    self.drained = request.is_none();
                    let ready = match request {
                        None => self.notices.flush(),
                        Some(request) => self.notices.take(request, Instant::now()),
                    };
                    self.send(ready);
                }
                () = oldest_response(&mut self.in_flight) => {
                    let Some(oldest) = self.in_flight.pop_front() else { continue };
                    return self.client.append_response(oldest).await.map(Some);
                }
                () = tokio::time::sleep_until(flush_at.unwrap_or_else(Instant::now)), if flush_at.is_some() => {
                    let ready = self.notices.flush();
                    self.send(ready);
                }
                () = tokio::time::sleep_until(throttled_until.unwrap_or_else(Instant::now)), if throttled_until.is_some() => {}
            }
        }
        Ok(None)
    }

    /// Starts sending an append. No other send may be in progress.
    fn send(&mut self, ready: Option<ReadyAppend<AppendEntriesRequest<Types>>>) {
        let client = self.client;
        self.sending = ready.map(|ReadyAppend { request, commit }| {
            let sending: Sending<'s> = Box::pin(async move {
                let sent = client.send(&request, commit).await;
                (request, sent)
            });
            sending
        });
    }

    fn sent(&mut self, request: &AppendEntriesRequest<Types>, sent: InFlight) {
        let (transfers, now) = (&self.client.transfers, Instant::now());
        self.notices.bytes += sent.bytes;
        if !is_catch_up(request) {
            transfers.live(sent.bytes);
        } else if self.stall_detector.check_stalled(index(&request.leader_commit), transfers.last_index(), now) {
            transfers.urgent_catch_up(sent.bytes);
        } else {
            self.throttled_until = Some(transfers.catch_up(now, sent.bytes));
        }
        self.in_flight.push_back(sent);
    }
}

/// Whether an append carries catch-up entries, meaning entries that were committed long ago.
fn is_catch_up(request: &AppendEntriesRequest<Types>) -> bool {
    let (Some(last), Some(committed)) = (request.entries.last(), &request.leader_commit) else { return false };
    last.position().index + CATCH_UP_LAG < committed.index
}

fn index(at: &Option<LogId>) -> u64 {
    at.as_ref().map_or(0, |at| at.index)
}

/// Detects whether commits stall while a follower catches up. They do if the quorum needs that follower. New entries
/// then wait for the old ones, and the rate limit that should protect live traffic would delay it instead.
#[derive(Default)]
struct StallDetector {
    /// The commit index when entries were first seen waiting, and the time of that observation.
    waiting_since: Option<(u64, Instant)>,
}

impl StallDetector {
    /// Whether entries up to `last` are waiting and the commit index has stayed at `committed` for `STALL_TIMEOUT`.
    fn check_stalled(&mut self, committed: u64, last: u64, now: Instant) -> bool {
        if last <= committed {
            self.waiting_since = None;
            return false;
        }
        match self.waiting_since {
            Some((at, since)) if at == committed => now >= since + STALL_TIMEOUT,
            _ => {
                self.waiting_since = Some((committed, now));
                false
            }
        }
    }
}

/// Waits until the append being sent is queued or has failed. Never completes if there is no such append.
async fn send_finished<T>(sending: &mut Option<BoxFuture<'_, T>>) -> T {
    match sending {
        Some(sending) => sending.await,
        None => std::future::pending().await,
    }
}

/// Waits until the oldest append has its response. Never completes if none is in flight.
async fn oldest_response(in_flight: &mut VecDeque<InFlight>) {
    match in_flight.front_mut() {
        Some(oldest) => oldest.pending.ready().await,
        None => std::future::pending().await,
    }
}

/// Delays commit notices, so that they can travel with later entries.
///
/// Once entries have been sent, an empty append only advances the commit index. It is held back, and an append sent in
/// the meantime can carry the same index: this costs one round trip per entry instead of two. The replaced append gets
/// no response, as openraft lets one response cover all earlier requests.
///
/// Entries sent soon after a commit do not carry its index yet. That needs no extra append either: their own commit
/// brings another notice, and a heartbeat always carries the current index.
struct CommitNotices<R> {
    ticks: Ticks,
    /// The bytes of entries sent since the last notice.
    bytes: usize,
    /// The maximum delay of a notice.
    max_delay: Duration,
    /// Whether any entries have been sent yet.
    is_streaming: bool,
    /// The commit position last sent to the follower.
    last_sent: Option<LogId>,
    /// When the newer commit position must be sent.
    due: Option<Instant>,
    /// The empty append that is being held back.
    held: Option<R>,
}

/// An append that is ready to send, and the commit position that it carries.
#[derive(Debug, PartialEq)]
struct ReadyAppend<R> {
    request: R,
    commit: Option<LogId>,
}

trait Append {
    fn has_entries(&self) -> bool;
    fn committed(&self) -> Option<LogId>;
}

impl Append for AppendEntriesRequest<Types> {
    fn has_entries(&self) -> bool {
        !self.entries.is_empty()
    }

    fn committed(&self) -> Option<LogId> {
        self.leader_commit
    }
}

impl<R: Append> CommitNotices<R> {
    fn new(ticks: Ticks, max_delay: Duration) -> Self {
        CommitNotices { ticks, bytes: 0, max_delay, is_streaming: false, last_sent: None, due: None, held: None }
    }

    /// Accepts the next request, and returns the append to send now, if any.
    fn take(&mut self, request: R, now: Instant) -> Option<ReadyAppend<R>> {
        if !self.is_streaming {
            self.is_streaming = request.has_entries();
            return Some(self.announce(request));
        }
        let next_tick = self.ticks.after(now, self.max_delay);
        if !request.has_entries() {
            self.due.get_or_insert(next_tick);
            self.held = Some(request);
            return None;
        }
        self.held = None;
        if request.committed() > self.last_sent
            && (now >= *self.due.get_or_insert(next_tick) || self.bytes >= NOTICE_BYTES)
        {
            return Some(self.announce(request));
        }
        Some(ReadyAppend { request, commit: self.last_sent })
    }

    fn announce(&mut self, request: R) -> ReadyAppend<R> {
        (self.last_sent, self.due, self.bytes) = (request.committed(), None, 0);
        ReadyAppend { request, commit: self.last_sent }
    }

    /// The deadline for sending the held append.
    fn flush_at(&self) -> Option<Instant> {
        self.held.as_ref().and(self.due)
    }

    /// Releases the held append.
    fn flush(&mut self) -> Option<ReadyAppend<R>> {
        self.held.take().map(|request| self.announce(request))
    }
}

#[cfg(test)]
mod tests {
    use openraft::EntryPayload;
    use openraft::entry::RaftEntry;

    use super::super::entry::Entry;
    use super::super::types::{Vote, log_id};
    use super::*;

    #[test]
    fn entries_far_behind_the_commit_index_are_catch_up() {
        let append = |last: Option<u64>, committed: Option<u64>| AppendEntriesRequest::<Types> {
            vote: Vote::new_committed(1, 7),
            prev_log_id: None,
            leader_commit: committed.map(|index| log_id(1, index)),
            entries: last.map(|index| Entry::new(log_id(1, index), EntryPayload::Blank)).into_iter().collect(),
        };
        assert!(is_catch_up(&append(Some(100), Some(101 + CATCH_UP_LAG))));
        assert!(
            !is_catch_up(&append(Some(100), Some(100 + CATCH_UP_LAG))),
            "a follower within the limit is keeping up"
        );
        assert!(!is_catch_up(&append(Some(100), None)), "a new leader has committed nothing yet");
        assert!(!is_catch_up(&append(None, Some(1_000))), "a heartbeat is not catch-up traffic");
    }

    // Promise moves-are-online: Catch-up entries are not rate-limited while new entries wait for them, which happens
    // when the quorum needs the replica that is catching up.
    #[test]
    fn commits_stall_when_entries_wait_and_none_is_committed_for_long() {
        let (mut stall_detector, now) = (StallDetector::default(), Instant::now());
        let after = |tenths: u32| now + STALL_TIMEOUT * tenths / 10;
        assert!(!stall_detector.check_stalled(1_000, 1_000, after(0)));
        assert!(!stall_detector.check_stalled(1_000, 1_000, after(50)), "an idle shard is not stalled");
        assert!(!stall_detector.check_stalled(1_000, 1_003, after(51)));
        assert!(!stall_detector.check_stalled(1_000, 1_003, after(60)), "the entries were only just sent");
        assert!(stall_detector.check_stalled(1_000, 1_003, after(61)));
        assert!(stall_detector.check_stalled(1_000, 1_003, after(99)), "the stall lasts while the follower is needed");
        assert!(!stall_detector.check_stalled(1_003, 1_005, after(100)), "the other voters commit again");
        assert!(!stall_detector.check_stalled(1_006, 1_008, after(120)), "commits keep advancing");
        assert!(stall_detector.check_stalled(1_006, 1_008, after(130)));
        assert!(!stall_detector.check_stalled(1_008, 1_008, after(131)));
        assert!(!stall_detector.check_stalled(1_008, 1_009, after(150)), "new entries restart the timer");
    }

    /// A fake append: the number of entries, and the commit index.
    impl Append for (usize, u64) {
        fn has_entries(&self) -> bool {
            self.0 > 0
        }

        fn committed(&self) -> Option<LogId> {
            Some(log_id(1, self.1))
        }
    }

    fn at_a_tick() -> (CommitNotices<(usize, u64)>, Instant) {
        let ticks = Ticks::starting_now();
        (CommitNotices::new(ticks, NOTICE_DELAY), ticks.after(Instant::now(), NOTICE_DELAY))
    }

    fn ready(request: (usize, u64), commit: u64) -> Option<ReadyAppend<(usize, u64)>> {
        Some(ReadyAppend { request, commit: Some(log_id(1, commit)) })
    }

    #[test]
    fn held_commit_notice_is_sent_by_its_deadline() {
        let (mut notices, now) = at_a_tick();
        assert_eq!(notices.take((0, 1), now), ready((0, 1), 1), "probes before the first entries are not delayed");
        assert_eq!(notices.take((2, 1), now), ready((2, 1), 1));
        assert_eq!((notices.take((0, 2), now), notices.flush_at()), (None, Some(now + NOTICE_DELAY)));
        assert_eq!(notices.take((0, 3), now + NOTICE_DELAY / 2), None);
        assert_eq!(notices.flush_at(), Some(now + NOTICE_DELAY), "a newer update is sent no later");
        assert_eq!(notices.flush(), ready((0, 3), 3), "the newest commit index is sent");
        assert_eq!((notices.flush(), notices.flush_at()), (None, None));
    }

    #[test]
    fn appends_with_entries_carry_overdue_commit_notices() {
        let (mut notices, now) = at_a_tick();
        assert_eq!(notices.take((1, 5), now), ready((1, 5), 5));
        assert_eq!(notices.take((1, 6), now), ready((1, 6), 5), "a follower applies several at once");
        assert_eq!(notices.take((0, 7), now + NOTICE_DELAY / 4), None);
        assert_eq!(notices.flush_at(), Some(now + NOTICE_DELAY), "the delay runs from the first unsent commit");
        let half = now + NOTICE_DELAY / 2;
        notices.bytes = NOTICE_BYTES;
        assert_eq!(notices.take((1, 8), half), ready((1, 8), 8));
        assert_eq!((notices.flush(), notices.flush_at()), (None, None), "the pending update was included");
        assert_eq!(notices.take((1, 8), half + NOTICE_DELAY), ready((1, 8), 8));
        assert_eq!(notices.take((1, 9), half + NOTICE_DELAY), ready((1, 9), 8), "a newer update has its own deadline");
        assert_eq!(notices.take((1, 9), now + NOTICE_DELAY * 2), ready((1, 9), 9), "the deadline is the next tick");
    }
}
