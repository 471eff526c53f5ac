//! One open consensus stream: its outgoing requests, and the callers that await their responses.
//!
//! The stream has two queues. Short, urgent requests (votes, heartbeats) are sent first. Appends keep their order, and
//! their senders wait when too many bytes are queued. A request whose caller has given up is never sent, because on a
//! slow link it would delay its own retry.

use std::collections::{BTreeSet, HashMap, VecDeque};
use std::pin::Pin;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard};
use std::task::{Context, Poll, Waker};
use std::time::Duration;

use bytes::Bytes;
use futures_util::future::Shared;
use futures_util::{FutureExt, Stream};
use hansard_domain::ShardId;
use hansard_proto::cluster::v1 as wire;
use hansard_proto::cluster::v1::consensus_request::Call;
use tokio::sync::{AcquireError, OwnedSemaphorePermit, Semaphore, oneshot};
use tokio::time::Instant;

use super::term_checks;

/// The maximum total size of queued appends. Above it, the link is not keeping up with its shards, and senders wait.
const MAX_QUEUED_BYTES: usize = 8 << 20;
/// The minimum size that an append is charged against `MAX_QUEUED_BYTES`, which limits the queue to 1,024 appends.
const MIN_APPEND_COST: usize = 8 << 10;
/// The maximum number of queued urgent requests, enough for a few per shard.
const MAX_QUEUED_URGENT: usize = 1_024;
/// Bytes per second of the slowest link on which followers are expected to keep up: 4 Mbit/s. It is used to estimate
/// how long unanswered requests may still be in transit.
const MIN_BYTES_PER_SECOND: u64 = 512 << 10;
const MAX_TRANSIT_TIME: Duration = Duration::from_secs(8);
/// After this long, an abandoned request is assumed to have been dropped by the peer.
const ABANDONED_TIMEOUT: Duration = Duration::from_secs(30);

/// An open stream to a peer.
pub(super) struct Link {
    capacity: Arc<Semaphore>,
    urgent_capacity: Arc<Semaphore>,
    next_id: AtomicU64,
    /// The peer's verified site on this stream's connection, if it has one.
    pub(super) site: Mutex<Option<String>>,
    /// Whether the peer runs a release that cannot check terms.
    pub(super) lacks_term_checks: AtomicBool,
    /// `None` once the stream has closed.
    open: Mutex<Option<Open>>,
}

struct Queued {
    request: wire::ConsensusRequest,
    response: oneshot::Sender<wire::ConsensusResponse>,
    /// Receives the latest expected arrival time when the request is sent.
    arrival: Option<oneshot::Sender<Instant>>,
    bytes: usize,
    /// The request's share of the queue's capacity.
    _permit: OwnedSemaphorePermit,
}

pub(super) type SharedResponse = Shared<oneshot::Receiver<wire::ConsensusResponse>>;

/// The next check of terms. Callers add to it until it is sent, and share its response.
struct TermCheck {
    id: u64,
    terms: BTreeSet<(ShardId, u64)>,
    response: oneshot::Sender<wire::ConsensusResponse>,
    shared: SharedResponse,
}

struct Sent {
    response: oneshot::Sender<wire::ConsensusResponse>,
    sent_at: Instant,
    bytes: usize,
}

#[derive(Default)]
struct Open {
    heartbeat_due: bool,
    term_check: Option<TermCheck>,
    has_just_checked: bool,
    urgent: VecDeque<Queued>,
    /// Appends with entries, and requests that must not overtake them.
    ordered: VecDeque<Queued>,
    waiting: HashMap<u64, Sent>,
    /// The total bytes of the requests in `waiting`.
    in_flight_bytes: usize,
    reader: Option<Waker>,
}

/// The channels on which the sender of a request waits.
pub(super) struct Receipt {
    /// Yields, once the request is sent, the time by which it arrives even on the slowest link. `None` for an urgent
    /// request, which is useless if it is late.
    pub(super) arrival: Option<oneshot::Receiver<Instant>>,
    pub(super) response: oneshot::Receiver<wire::ConsensusResponse>,
}

impl Link {
    /// Creates a link and the stream of its outgoing requests. The stream yields all queued requests without pausing.
    pub(super) fn new() -> (Arc<Link>, Outgoing) {
        let link = Arc::new(Link {
            capacity: Arc::new(Semaphore::new(MAX_QUEUED_BYTES)),
            urgent_capacity: Arc::new(Semaphore::new(MAX_QUEUED_URGENT)),
            next_id: AtomicU64::new(1),
            site: Mutex::default(),
            lacks_term_checks: AtomicBool::new(false),
            open: Mutex::new(Some(Open::default())),
        });
        (link.clone(), Outgoing(link))
    }

    fn open(&self) -> MutexGuard<'_, Option<Open>> {
        self.open.lock().expect("lock not poisoned")
    }

    /// Whether a request may overtake queued appends. All may, except appends with entries and empty appends that refer
    /// to entries still in the queue.
    pub(super) fn is_urgent(&self, shard: ShardId, call: &Call) -> bool {
        let Call::Append(append) = call else { return true };
        let previous = |append: &wire::Append| append.previous.as_ref().map(|id| id.index);
        let depends_on = |queued: &Queued| match &queued.request.call {
            Some(Call::Append(before)) if queued.request.shard[..] == shard.as_bytes()[..] => {
                previous(before) < previous(append) && !queued.response.is_closed()
            }
            _ => false,
        };
        append.entries.is_empty() && !self.open().as_ref().is_some_and(|open| open.ordered.iter().any(depends_on))
    }

    /// Queues a request. One caller's appends are sent in the order of its calls. Returns `None` if the stream has
    /// closed.
    pub(super) async fn send(&self, shard: ShardId, call: Call, urgent: bool) -> Option<Receipt> {
        let bytes = bytes_of(&call);
        let capacity =
            if urgent { self.urgent_capacity.clone().acquire_owned().await } else { self.capacity(bytes).await };
        let capacity = capacity.ok()?;
        let (response, awaited) = oneshot::channel();
        let (arrival_sender, arrival) = (!urgent).then(oneshot::channel).unzip();
        let id = self.next_id.fetch_add(1, Ordering::Relaxed);
        let shard = Bytes::copy_from_slice(shard.as_bytes());
        let request = wire::ConsensusRequest { id, shard, call: Some(call) };
        let queued = Queued { request, response, arrival: arrival_sender, bytes, _permit: capacity };
        let reader = {
            let mut open = self.open();
            let open = open.as_mut()?;
            if urgent {
                open.urgent.push_back(queued)
            } else {
                open.ordered.push_back(queued)
            }
            open.reader.take()
        };
        wake(reader);
        Some(Receipt { arrival, response: awaited })
    }

    /// Adds terms to the next check, and returns its response and whether the check is new. Returns `None` if the stream
    /// has closed.
    pub(super) fn check_terms(
        &self,
        terms: &mut dyn Iterator<Item = (ShardId, u64)>,
    ) -> Option<(SharedResponse, bool)> {
        let (checking, reader) = {
            let mut open = self.open();
            let open = open.as_mut()?;
            let is_new = open.term_check.is_none();
            let check = open.term_check.get_or_insert_with(|| {
                let (id, (response, awaited)) = (self.next_id.fetch_add(1, Ordering::Relaxed), oneshot::channel());
                TermCheck { id, terms: BTreeSet::new(), response, shared: awaited.shared() }
            });
            check.terms.extend(terms);
            ((check.shared.clone(), is_new), open.reader.take())
        };
        wake(reader);
        Some(checking)
    }

    /// Acquires queue capacity for an append, in the order of the calls.
    async fn capacity(&self, bytes: usize) -> Result<OwnedSemaphorePermit, AcquireError> {
        let bytes = u32::try_from(bytes.clamp(MIN_APPEND_COST, MAX_QUEUED_BYTES)).expect("the value is in range");
        if let Ok(capacity) = self.capacity.clone().try_acquire_many_owned(bytes) {
            return Ok(capacity);
        }
        if let Some(open) = self.open().as_mut() {
            open.ordered.retain(|queued| !queued.response.is_closed());
        }
        self.capacity.clone().acquire_many_owned(bytes).await
    }

    /// Schedules a heartbeat as the next message. It gets no response.
    pub(super) fn send_heartbeat(&self) {
        let reader = {
            let mut open = self.open();
            let Some(open) = open.as_mut() else { return };
            open.expire_abandoned(Instant::now());
            open.heartbeat_due = true;
            open.reader.take()
        };
        wake(reader);
    }

    pub(super) fn on_response(&self, response: wire::ConsensusResponse) {
        let mut open = self.open();
        let Some(open) = open.as_mut() else { return };
        if let Some(sent) = open.waiting.remove(&response.id) {
            open.in_flight_bytes -= sent.bytes;
            // The caller may have given up.
            let _ = sent.response.send(response);
        }
    }

    /// Closes the link after its stream has ended, which fails all pending requests.
    pub(super) fn abandon(&self) {
        let open = self.open().take();
        self.capacity.close();
        self.urgent_capacity.close();
        wake(open.and_then(|mut open| open.reader.take()));
    }
}

impl Open {
    /// Returns the next request to send, skipping requests whose caller has given up.
    fn next(&mut self, now: Instant) -> Option<wire::ConsensusRequest> {
        if std::mem::take(&mut self.heartbeat_due) {
            return Some(wire::ConsensusRequest::default());
        }
        // A check precedes one request at most, so that a stream of reads cannot hold back appends.
        if !std::mem::take(&mut self.has_just_checked)
            && let Some(check) = self.take_term_check(now)
        {
            return Some(check);
        }
        while let Some(queued) = self.urgent.pop_front().or_else(|| self.ordered.pop_front()) {
            if !queued.response.is_closed() {
                return Some(self.mark_sent(queued, now));
            }
        }
        self.take_term_check(now)
    }

    fn take_term_check(&mut self, now: Instant) -> Option<wire::ConsensusRequest> {
        let TermCheck { id, terms, response, .. } = self.term_check.take()?;
        self.has_just_checked = true;
        self.waiting.insert(id, Sent { response, sent_at: now, bytes: 0 });
        let (shard, call) =
            (hansard_proto::convert::bytes(ShardId::META), Call::CheckTerms(term_checks::request(terms)));
        Some(wire::ConsensusRequest { id, shard, call: Some(call) })
    }

    fn mark_sent(&mut self, queued: Queued, now: Instant) -> wire::ConsensusRequest {
        let Queued { request, response, arrival, bytes, .. } = queued;
        self.in_flight_bytes += bytes;
        if let Some(arrival) = arrival {
            // The caller may have just given up.
            let _ = arrival.send(now + transit_time(self.in_flight_bytes));
        }
        self.waiting.insert(request.id, Sent { response, sent_at: now, bytes });
        request
    }

    /// Drops abandoned requests that have had no response for `ABANDONED_TIMEOUT`. Until then their bytes count as in
    /// transit.
    fn expire_abandoned(&mut self, now: Instant) {
        let in_flight_bytes = &mut self.in_flight_bytes;
        self.waiting.retain(|_, sent| {
            let expired = sent.response.is_closed() && sent.sent_at + ABANDONED_TIMEOUT <= now;
            *in_flight_bytes -= if expired { sent.bytes } else { 0 };
            !expired
        });
    }
}

/// The stream of a link's outgoing requests. Dropping it closes the link.
pub(super) struct Outgoing(Arc<Link>);

impl Stream for Outgoing {
    type Item = wire::ConsensusRequest;

    fn poll_next(self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Option<wire::ConsensusRequest>> {
        let mut open = self.0.open();
        let Some(open) = open.as_mut() else { return Poll::Ready(None) };
        let next = open.next(Instant::now());
        if next.is_none() {
            open.reader = Some(context.waker().clone());
            return Poll::Pending;
        }
        Poll::Ready(next)
    }
}

impl Drop for Outgoing {
    fn drop(&mut self) {
        self.0.abandon();
    }
}

/// Returns the size of a request's entries, ignoring the few bytes of framing.
fn bytes_of(call: &Call) -> usize {
    match call {
        Call::Append(append) => append.entries.iter().map(Bytes::len).sum(),
        _ => 0,
    }
}

/// The longest expected transit time of `bytes` bytes.
fn transit_time(bytes: usize) -> Duration {
    Duration::from_millis(bytes as u64 * 1_000 / MIN_BYTES_PER_SECOND).min(MAX_TRANSIT_TIME)
}

fn wake(reader: Option<Waker>) {
    if let Some(reader) = reader {
        reader.wake();
    }
}

#[cfg(test)]
mod tests {
    use futures_util::StreamExt;

    use super::*;

    const SHARD: ShardId = ShardId::from_bytes([7; 16]);
    const OTHER: ShardId = ShardId::from_bytes([8; 16]);
    const APPEND: usize = 512 << 10;

    /// Builds an append with `bytes` bytes of entries that follow index `previous`.
    fn append(previous: u64, bytes: usize) -> Call {
        let entries = if bytes == 0 { Vec::new() } else { vec![Bytes::from(vec![0; bytes])] };
        let previous = Some(wire::LogId { index: previous, ..wire::LogId::default() });
        Call::Append(wire::Append { previous, entries, ..wire::Append::default() })
    }

    async fn send(link: &Link, shard: ShardId, call: Call) -> Receipt {
        let urgent = link.is_urgent(shard, &call);
        link.send(shard, call, urgent).await.expect("the stream is open")
    }

    /// Returns the ids of all requests that are ready to be sent.
    fn written(outgoing: &mut Outgoing) -> Vec<u64> {
        std::iter::from_fn(|| outgoing.next().now_or_never().flatten()).map(|request| request.id).collect()
    }

    fn response(link: &Link, id: u64) {
        link.on_response(wire::ConsensusResponse { id, answer: None });
    }

    // Promise resources-are-bounded: On a slow link, the queue is bounded by bytes, votes and heartbeats are sent
    // first, and abandoned requests are not sent.
    #[tokio::test(start_paused = true)]
    async fn full_queue_blocks_appends_but_not_votes_or_heartbeats() {
        let (link, mut outgoing) = Link::new();
        let mut receipts = Vec::new();
        for index in 0..(MAX_QUEUED_BYTES / APPEND) as u64 {
            receipts.push(send(&link, SHARD, append(index, APPEND)).await);
        }
        let sender = link.clone();
        let more = tokio::spawn(async move { send(&sender, OTHER, append(0, 1)).await });
        tokio::time::sleep(Duration::from_secs(9)).await;
        assert!(!more.is_finished(), "8 MiB are already queued");
        let vote = send(&link, OTHER, Call::Vote(wire::RequestVote::default())).await;
        link.send_heartbeat();
        link.send_heartbeat();
        let first: Vec<u64> = (0..3).filter_map(|_| outgoing.next().now_or_never().flatten()).map(|r| r.id).collect();
        assert_eq!(first, [0, 17, 1], "the heartbeat, the vote, and then appends in order");
        let more = more.await.expect("the queue has capacity");
        assert_eq!(written(&mut outgoing), (2..=16).chain([18]).collect::<Vec<_>>());
        response(&link, 17);
        response(&link, 18);
        assert_eq!((vote.response.await.map(|a| a.id), more.response.await.map(|a| a.id)), (Ok(17), Ok(18)));
    }

    #[tokio::test(start_paused = true)]
    async fn number_of_queued_small_appends_is_bounded() {
        let (link, mut outgoing) = Link::new();
        let mut receipts = Vec::new();
        for index in 0..(MAX_QUEUED_BYTES / MIN_APPEND_COST) as u64 {
            receipts.push(send(&link, SHARD, append(index, 1)).await);
        }
        assert!(link.send(SHARD, append(2_000, 1), false).now_or_never().is_none());
        assert_eq!(written(&mut outgoing).len(), receipts.len());
    }

    // Promise resources-are-bounded.
    #[tokio::test(start_paused = true)]
    async fn abandoned_requests_are_not_sent_and_free_capacity() {
        let (link, mut outgoing) = Link::new();
        let mut receipts = Vec::new();
        for index in 0..(MAX_QUEUED_BYTES / APPEND) as u64 {
            receipts.push(send(&link, SHARD, append(index, APPEND)).await);
        }
        let kept = receipts.pop().expect("appends were queued");
        drop(receipts);
        // The stream has not been polled yet, so the abandoned appends are still queued.
        let again = send(&link, SHARD, append(0, APPEND)).now_or_never().expect("abandoned appends free capacity");
        let given_up = send(&link, SHARD, append(1, APPEND)).await;
        drop(given_up);
        assert_eq!(written(&mut outgoing), [16, 17]);
        response(&link, 16);
        response(&link, 17);
        assert!(kept.response.await.is_ok() && again.response.await.is_ok());
    }

    #[tokio::test(start_paused = true)]
    async fn empty_appends_overtake_only_unrelated_entries() {
        let (link, mut outgoing) = Link::new();
        let _entries = [send(&link, SHARD, append(10, 1)).await, send(&link, OTHER, append(50, 1)).await];
        let _heartbeats = [send(&link, SHARD, append(10, 0)).await, send(&link, OTHER, append(10, 0)).await];
        let _commit_notice = send(&link, SHARD, append(11, 0)).await;
        assert_eq!(written(&mut outgoing), [3, 4, 1, 2, 5]);
        let _commit_notice = send(&link, SHARD, append(12, 0)).await;
        let _entries = send(&link, OTHER, append(51, 1)).await;
        assert_eq!(written(&mut outgoing), [6, 7], "entries already sent do not hold back an empty append");
    }

    // Promise resources-are-bounded.
    #[tokio::test(start_paused = true)]
    async fn append_deadline_starts_at_send_and_includes_transit_time() {
        let (link, mut outgoing) = Link::new();
        let mut first = send(&link, SHARD, append(0, APPEND)).await;
        let second = send(&link, SHARD, append(1, APPEND)).await;
        tokio::time::sleep(Duration::from_secs(9)).await;
        let mut arrival = first.arrival.take().expect("appends have an arrival time");
        assert!(arrival.try_recv().is_err(), "the append is still queued");
        assert_eq!(written(&mut outgoing), [1, 2]);
        let now = Instant::now();
        assert_eq!(arrival.await, Ok(now + Duration::from_secs(1)));
        assert_eq!(second.arrival.expect("appends have an arrival time").await, Ok(now + Duration::from_secs(2)));
        // The first append gets its response. The second is abandoned, but still counts as in transit.
        response(&link, 1);
        drop(second.response);
        let third = send(&link, SHARD, append(2, APPEND)).await;
        assert_eq!(written(&mut outgoing), [3]);
        assert_eq!(third.arrival.expect("appends have an arrival time").await, Ok(now + Duration::from_secs(2)));
        response(&link, 3);
        tokio::time::sleep(ABANDONED_TIMEOUT).await;
        link.send_heartbeat();
        let fourth = send(&link, SHARD, append(3, APPEND)).await;
        assert_eq!(written(&mut outgoing), [0, 4]);
        assert_eq!(
            fourth.arrival.expect("appends have an arrival time").await,
            Ok(Instant::now() + Duration::from_secs(1))
        );
    }

    // Promise reads-are-fresh.
    #[tokio::test]
    async fn readers_share_a_term_check_only_until_it_is_sent() {
        let (link, mut outgoing) = Link::new();
        let check = |shard| link.check_terms(&mut std::iter::once((shard, 3))).expect("the stream is open").0;
        let early = [check(SHARD), check(OTHER), check(SHARD)];
        let sent = outgoing.next().await.expect("a request");
        assert_eq!(sent.call, Some(Call::CheckTerms(term_checks::request([(SHARD, 3), (OTHER, 3)].into()))));
        let (late, _append) = (check(SHARD), send(&link, SHARD, append(0, 1)).await);
        response(&link, sent.id);
        assert!(early.into_iter().all(|response| response.now_or_never().is_some()));
        assert!(late.now_or_never().is_none());
        assert_eq!(written(&mut outgoing), [3, 2], "checks and appends take turns");
    }

    #[tokio::test(start_paused = true)]
    async fn closing_the_stream_fails_all_pending_requests() {
        let (link, mut outgoing) = Link::new();
        let sent = send(&link, SHARD, append(0, MAX_QUEUED_BYTES)).await;
        assert_eq!(written(&mut outgoing), [1]);
        let queued = send(&link, SHARD, append(1, MAX_QUEUED_BYTES)).await;
        let sender = link.clone();
        let waits = tokio::spawn(async move { sender.send(SHARD, append(2, 1), false).await.is_none() });
        tokio::task::yield_now().await;
        drop(outgoing);
        assert!(sent.response.await.is_err() && queued.response.await.is_err());
        assert!(waits.await.expect("the task does not panic"));
        assert!(link.send(SHARD, Call::Vote(wire::RequestVote::default()), true).await.is_none());
    }
}
