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
use super::tuning::CLOSE;
use super::types::{LogId, Types};
use crate::ticks::{TICK, Ticks};

/// The maximum delay of a commit notice to a follower. The notices of all shards are sent together.
///
/// Nothing waits for the notice: followers do not expose what they apply, and a new leader learns the commit index at
/// its election. Applying several entries at once also costs a follower little more than applying one.
const RIDE: Duration = TICK;

/// After this many bytes of entries, the next append carries the commit notice. This keeps a follower's applies short.
const NOTICE_BYTES: usize = 64 << 10;

/// The shorter notice delay for `meta`, because each node reads leaders, placement and revoked tokens from its own
/// replica.
const META_RIDE: Duration = Duration::from_millis(40);

/// If entries are pending and nothing commits for this long, the quorum is assumed to need a follower that is catching
/// up. It exceeds the round trip to a distant quorum, and is far below any caller's timeout.
const STALL: Duration = Duration::from_millis(300);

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
    rests_until: Option<Instant>,
    commits: Commits,
    /// The one append that is being queued on the link. Responses to earlier ones are handled meanwhile.
    sending: Option<Sending<'s>>,
    in_flight: VecDeque<InFlight>,
}

impl<'s, S: Stream<Item = AppendEntriesRequest<Types>> + Unpin> Pipeline<'s, S> {
    pub(super) fn new(client: &'s Client, requests: S) -> Self {
        let notices = CommitNotices::new(client.ticks, if client.shard == ShardId::META { META_RIDE } else { RIDE });
        Pipeline {
            client,
            requests,
            drained: false,
            failed: false,
            notices,
            rests_until: None,
            commits: Commits::default(),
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
            let rests_until = self.rests_until.filter(|until| *until > Instant::now());
            let may_send = self.sending.is_none();
            let may_take =
                may_send && !self.drained && self.in_flight.len() < self.client.window && rests_until.is_none();
            let leaves_at = self.notices.leaves_at().filter(|_| may_send);
            tokio::select! {
                biased;
                (request, sent) = done(&mut self.sending) => {
                    self.sending = None;
                    self.sent(&request, sent?);
                }
                request = self.requests.next(), if may_take => {
                    self.drained = request.is_none();
                    let leaves = match request {
                        None => self.notices.leave(),
                        Some(request) => self.notices.take(request, Instant::now()),
                    };
                    self.send(leaves);
                }
                () = answered(&mut self.in_flight) => {
                    let Some(oldest) = self.in_flight.pop_front() else { continue };
                    return self.client.appended(oldest).await.map(Some);
                }
                () = tokio::time::sleep_until(leaves_at.unwrap_or_else(Instant::now)), if leaves_at.is_some() => {
                    let leaves = self.notices.leave();
                    self.send(leaves);
                }
                () = tokio::time::sleep_until(rests_until.unwrap_or_else(Instant::now)), if rests_until.is_some() => {}
            }
        }
        Ok(None)
    }

    /// Starts sending an append. No other send may be in progress.
    fn send(&mut self, leaves: Option<Leaves<AppendEntriesRequest<Types>>>) {
        let client = self.client;
        self.sending = leaves.map(|Leaves { request, tells }| {
            let sending: Sending<'s> = Box::pin(async move {
                let sent = client.send(&request, tells).await;
                (request, sent)
            });
            sending
        });
    }

    fn sent(&mut self, request: &AppendEntriesRequest<Types>, sent: InFlight) {
        let (transfers, now) = (&self.client.transfers, Instant::now());
        self.notices.bytes += sent.bytes;
        if !is_history(request) {
            transfers.live(sent.bytes);
        } else if self.commits.stall(index(&request.leader_commit), transfers.last_index(), now) {
            transfers.awaited_history(sent.bytes);
        } else {
            self.rests_until = Some(transfers.history(now, sent.bytes));
        }
        self.in_flight.push_back(sent);
    }
}

/// Whether an append carries catch-up entries, meaning entries that were committed long ago.
fn is_history(request: &AppendEntriesRequest<Types>) -> bool {
    let (Some(last), Some(committed)) = (request.entries.last(), &request.leader_commit) else { return false };
    last.position().index + CLOSE < committed.index
}

fn index(at: &Option<LogId>) -> u64 {
    at.as_ref().map_or(0, |at| at.index)
}

/// Detects whether commits stall while a follower catches up. They do if the quorum needs that follower. New entries
/// then wait for the old ones, and the rate limit that should protect live traffic would delay it instead.
#[derive(Default)]
struct Commits {
    /// The commit index when entries were first seen waiting, and the time of that observation.
    stands: Option<(u64, Instant)>,
}

impl Commits {
    /// Whether entries up to `last` are waiting and the commit index has stayed at `committed` for `STALL_TIMEOUT`.
    fn stall(&mut self, committed: u64, last: u64, now: Instant) -> bool {
        if last <= committed {
            self.stands = None;
            return false;
        }
        match self.stands {
            Some((at, since)) if at == committed => now >= since + STALL,
            _ => {
                self.stands = Some((committed, now));
                false
            }
        }
    }
}

/// Waits until the append being sent is queued or has failed. Never completes if there is no such append.
async fn done<T>(sending: &mut Option<BoxFuture<'_, T>>) -> T {
    match sending {
        Some(sending) => sending.await,
        None => std::future::pending().await,
    }
}

/// Waits until the oldest append has its response. Never completes if none is in flight.
async fn answered(in_flight: &mut VecDeque<InFlight>) {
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
    ride: Duration,
    /// Whether any entries have been sent yet.
    streams: bool,
    /// The commit position last sent to the follower.
    told: Option<LogId>,
    /// When the newer commit position must be sent.
    due: Option<Instant>,
    /// The empty append that is being held back.
    waits: Option<R>,
}

/// An append that is ready to send, and the commit position that it carries.
#[derive(Debug, PartialEq)]
struct Leaves<R> {
    request: R,
    tells: Option<LogId>,
}

/// The parts of an append that `CommitNotices` needs.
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
    fn new(ticks: Ticks, ride: Duration) -> Self {
        CommitNotices { ticks, bytes: 0, ride, streams: false, told: None, due: None, waits: None }
    }

    /// Accepts the next request, and returns the append to send now, if any.
    fn take(&mut self, request: R, now: Instant) -> Option<Leaves<R>> {
        if !self.streams {
            self.streams = request.has_entries();
            return Some(self.tell(request));
        }
        let next_tick = self.ticks.after(now, self.ride);
        if !request.has_entries() {
            self.due.get_or_insert(next_tick);
            self.waits = Some(request);
            return None;
        }
        self.waits = None;
        if request.committed() > self.told && (now >= *self.due.get_or_insert(next_tick) || self.bytes >= NOTICE_BYTES)
        {
            return Some(self.tell(request));
        }
        Some(Leaves { request, tells: self.told })
    }

    fn tell(&mut self, request: R) -> Leaves<R> {
        (self.told, self.due, self.bytes) = (request.committed(), None, 0);
        Leaves { request, tells: self.told }
    }

    /// The deadline for sending the held append.
    fn leaves_at(&self) -> Option<Instant> {
        self.waits.as_ref().and(self.due)
    }

    /// Releases the held append.
    fn leave(&mut self) -> Option<Leaves<R>> {
        self.waits.take().map(|request| self.tell(request))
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
        assert!(is_history(&append(Some(100), Some(101 + CLOSE))));
        assert!(!is_history(&append(Some(100), Some(100 + CLOSE))), "a follower within the limit is keeping up");
        assert!(!is_history(&append(Some(100), None)), "a new leader has committed nothing yet");
        assert!(!is_history(&append(None, Some(1_000))), "a heartbeat is not catch-up traffic");
    }

    // Promise moves-are-online: Catch-up entries are not rate-limited while new entries wait for them, which happens
    // when the quorum needs the replica that is catching up.
    #[test]
    fn commits_stall_when_entries_wait_and_none_is_committed_for_long() {
        let (mut commits, now) = (Commits::default(), Instant::now());
        let after = |waits: u32| now + STALL * waits / 10;
        assert!(!commits.stall(1_000, 1_000, after(0)));
        assert!(!commits.stall(1_000, 1_000, after(50)), "an idle shard is not stalled");
        assert!(!commits.stall(1_000, 1_003, after(51)));
        assert!(!commits.stall(1_000, 1_003, after(60)), "the entries were only just sent");
        assert!(commits.stall(1_000, 1_003, after(61)));
        assert!(commits.stall(1_000, 1_003, after(99)), "the stall lasts while the follower is needed");
        assert!(!commits.stall(1_003, 1_005, after(100)), "the other voters commit again");
        assert!(!commits.stall(1_006, 1_008, after(120)), "commits keep advancing");
        assert!(commits.stall(1_006, 1_008, after(130)));
        assert!(!commits.stall(1_008, 1_008, after(131)));
        assert!(!commits.stall(1_008, 1_009, after(150)), "new entries restart the timer");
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
        (CommitNotices::new(ticks, RIDE), ticks.after(Instant::now(), RIDE))
    }

    fn leaves(request: (usize, u64), tells: u64) -> Option<Leaves<(usize, u64)>> {
        Some(Leaves { request, tells: Some(log_id(1, tells)) })
    }

    #[test]
    fn held_commit_notice_is_sent_by_its_deadline() {
        let (mut notices, now) = at_a_tick();
        assert_eq!(notices.take((0, 1), now), leaves((0, 1), 1), "probes before the first entries are not delayed");
        assert_eq!(notices.take((2, 1), now), leaves((2, 1), 1));
        assert_eq!((notices.take((0, 2), now), notices.leaves_at()), (None, Some(now + RIDE)));
        assert_eq!(notices.take((0, 3), now + RIDE / 2), None);
        assert_eq!(notices.leaves_at(), Some(now + RIDE), "a newer update is sent no later");
        assert_eq!(notices.leave(), leaves((0, 3), 3), "the newest commit index is sent");
        assert_eq!((notices.leave(), notices.leaves_at()), (None, None));
    }

    #[test]
    fn appends_with_entries_carry_overdue_commit_notices() {
        let (mut notices, now) = at_a_tick();
        assert_eq!(notices.take((1, 5), now), leaves((1, 5), 5));
        assert_eq!(notices.take((1, 6), now), leaves((1, 6), 5), "a follower applies several at once");
        assert_eq!(notices.take((0, 7), now + RIDE / 4), None);
        assert_eq!(notices.leaves_at(), Some(now + RIDE), "the delay runs from the first unsent commit");
        let half = now + RIDE / 2;
        notices.bytes = NOTICE_BYTES;
        assert_eq!(notices.take((1, 8), half), leaves((1, 8), 8));
        assert_eq!((notices.leave(), notices.leaves_at()), (None, None), "the pending update was included");
        assert_eq!(notices.take((1, 8), half + RIDE), leaves((1, 8), 8));
        assert_eq!(notices.take((1, 9), half + RIDE), leaves((1, 9), 8), "a newer update has its own deadline");
        assert_eq!(notices.take((1, 9), now + RIDE * 2), leaves((1, 9), 9), "the deadline is the next tick");
    }
}
