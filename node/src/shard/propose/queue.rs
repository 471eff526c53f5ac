//! The queue of commands for a shard's next entry. It is bounded, and fair between users.

use std::sync::Arc;

use hansard_domain::PersonId;
use hansard_domain::limits::MAX_BATCH_BYTES;
use hansard_runtime::FairQueue;
use hansard_runtime::telemetry::{self, Parents, Phase};
use tokio::sync::Notify;
use tokio::time::{Instant, timeout_at};

use super::batch::Item;
use super::linger::Linger;
use super::responder::Responder;
use crate::shard::error::ProposeError;
use crate::sync::Mutex;
use crate::ticks::Ticks;

/// The maximum bytes of queued commands: eight full entries. Above it, users with more than an equal share are asked to
/// retry.
const MAX_QUEUED_BYTES: usize = 8 * MAX_BATCH_BYTES;
/// This many lingering commands are proposed at once. More would save little, occupy the routers' calls in flight, and
/// slow down the apply of a message that joins them.
const MAX_LINGERING: usize = 32;

pub(super) struct Waiting<T: Item> {
    pub(super) item: T,
    pub(super) responder: Responder<T::Outcome>,
    pub(super) trace: Option<Box<Trace>>,
    /// Whether the command was allowed to wait for a tick.
    pub(super) lingers: bool,
}

impl<T: Item> Waiting<T> {
    /// Responds to a command that will not be proposed.
    pub(super) fn fail(self, error: ProposeError) {
        if let Some(mut trace) = self.trace {
            trace.commit.fail(&error);
        }
        self.responder.send(Err(error));
    }
}

/// The spans of a queued command.
pub(super) struct Trace {
    /// Lasts until the command is taken for an entry.
    pub(super) queue: Phase,
    /// Lasts until the command has its outcome.
    pub(super) commit: Phase,
}

impl Trace {
    #[cold]
    fn start() -> Box<Trace> {
        let commit = Parents::current().start("commit");
        Box::new(Trace { queue: commit.parents().start("proposer_queue"), commit })
    }
}

struct Shared<T: Item> {
    state: Mutex<State<T>>,
    changed: Notify,
    linger: Arc<Linger>,
    ticks: Ticks,
}

struct State<T: Item> {
    waiting: FairQueue<PersonId, Waiting<T>>,
    /// The tick at which the commands are due, if all of them linger. It has no meaning while the queue is empty.
    linger_until: Option<Instant>,
    /// Whether either end of the queue has been dropped.
    closed: bool,
}

/// The sending end of the queue.
pub(super) struct Handle<T: Item>(Arc<Shared<T>>);

/// The receiving end of the queue, from which the proposer builds entries.
pub(super) struct Queue<T: Item>(Arc<Shared<T>>);

/// Creates an empty queue. Commands that fit into the next entry need no fair scheduling.
pub(super) fn queue<T: Item>(linger: Arc<Linger>, ticks: Ticks) -> (Handle<T>, Queue<T>) {
    let waiting = FairQueue::new(MAX_QUEUED_BYTES, MAX_BATCH_BYTES);
    let state = Mutex::new(State { waiting, linger_until: None, closed: false });
    let shared = Arc::new(Shared { state, changed: Notify::new(), linger, ticks });
    (Handle(shared.clone()), Queue(shared))
}

impl<T: Item> Handle<T> {
    /// Queues a command, and returns the commands that were rejected for lack of space. Fails if the proposer has
    /// stopped.
    pub(super) fn put(&self, item: T, responder: Responder<T::Outcome>) -> Result<Vec<Waiting<T>>, Waiting<T>> {
        let (actor, size) = (item.actor(), item.size());
        let until = if item.may_linger() { self.0.linger.until(actor, self.0.ticks, Instant::now()) } else { None };
        let trace = telemetry::is_tracing().then(Trace::start);
        let waiting = Waiting { item, responder, trace, lingers: until.is_some() };
        let mut state = self.0.state.lock();
        if state.closed {
            return Err(waiting);
        }
        let (was_empty, before) = (state.waiting.is_empty(), state.linger_until);
        let rejected = state.waiting.push(actor, size, waiting);
        state.linger_until = match (before, until) {
            _ if was_empty => until,
            (Some(before), Some(until)) if state.waiting.len() < MAX_LINGERING => Some(before.min(until)),
            _ => None,
        };
        let is_due_sooner = was_empty || state.linger_until != before;
        drop(state);
        if is_due_sooner {
            self.0.changed.notify_one();
        }
        Ok(rejected)
    }
}

impl<T: Item> Drop for Handle<T> {
    fn drop(&mut self) {
        self.0.state.lock().closed = true;
        self.0.changed.notify_one();
    }
}

impl<T: Item> Queue<T> {
    /// Waits until a command is queued. Returns false if the queue is closed and empty.
    pub(super) async fn wait_non_empty(&self) -> bool {
        loop {
            {
                let state = self.0.state.lock();
                if !state.waiting.is_empty() || state.closed {
                    return !state.waiting.is_empty();
                }
            }
            self.0.changed.notified().await;
        }
    }

    /// Waits while the queue holds only commands that may still linger.
    pub(super) async fn wait_until_due(&self) {
        while let Some(until) = self.linger_until()
            && timeout_at(until, self.0.changed.notified()).await.is_ok()
        {}
    }

    fn linger_until(&self) -> Option<Instant> {
        let state = self.0.state.lock();
        state.linger_until.filter(|_| !state.closed)
    }

    /// Takes up to `max_commands` commands and `bytes` bytes. The first command is taken even if it is larger.
    pub(super) fn take(&self, max_commands: usize, bytes: usize) -> Vec<Waiting<T>> {
        let mut state = self.0.state.lock();
        let (mut taken, mut left) = (Vec::with_capacity(max_commands.min(state.waiting.len())), bytes);
        while taken.len() < max_commands
            && let Some(next) = state.waiting.next_weight().filter(|next| *next <= left || taken.is_empty())
        {
            left = left.saturating_sub(next);
            taken.extend(state.waiting.pop());
        }
        taken
    }
}

impl<T: Item> Drop for Queue<T> {
    fn drop(&mut self) {
        self.0.state.lock().closed = true;
        // Dropping the commands tells their callers that the shard stopped, which must happen outside the lock.
        drop(self.take(usize::MAX, usize::MAX));
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use futures_util::FutureExt;
    use hansard_domain::{Action, RequestId, RoomId};
    use tokio::sync::mpsc;
    use tokio::time::sleep;

    use super::super::batch::Permitted;
    use super::super::linger::MAX_LINGER;
    use super::super::linger::tests::{busy_node, user};
    use super::*;
    use crate::shard::request::ProposeRequest;

    /// When an entry was taken, and its actions.
    type Entry = (Instant, Vec<Action>);

    const ROOM: RoomId = RoomId::from_bytes([1; 16]);
    const MARK: Action = Action::MarkRead { room: ROOM, seq: 2 };
    const SEND: Action = Action::SendMessage { room: ROOM };

    fn put(handle: &Handle<Permitted>, actor: usize, action: Action) {
        let (actor, request) = (user(actor), RequestId::from_bytes([1; 16]));
        let request = ProposeRequest { actor, operator: false, request, action, content: bytes::Bytes::new() };
        let queued = handle.put(Permitted::new(request, 1, 0), Responder::new(drop));
        assert!(queued.is_ok_and(|rejected| rejected.is_empty()));
    }

    /// Empties the queue as a proposer does, and reports each entry.
    async fn drain(queue: Queue<Permitted>, entries: mpsc::Sender<Entry>) {
        while queue.wait_non_empty().await {
            queue.wait_until_due().await;
            let actions = queue.take(usize::MAX, usize::MAX).iter().map(|waiting| waiting.item.action).collect();
            entries.try_send((Instant::now(), actions)).unwrap();
        }
    }

    fn start(shards: usize) -> (Vec<Handle<Permitted>>, mpsc::Receiver<Entry>) {
        let (ticks, (sender, entries)) = (Ticks::starting_now(), mpsc::channel(1_000));
        let linger = Arc::new(busy_node(ticks));
        let start_shard = |_| {
            let (handle, queue) = queue(linger.clone(), ticks);
            tokio::spawn(drain(queue, sender.clone()));
            handle
        };
        ((0..shards).map(start_shard).collect(), entries)
    }

    #[tokio::test(start_paused = true)]
    async fn read_marks_of_all_shards_are_due_on_the_same_ticks() {
        let (shards, mut entries) = start(4);
        for actor in 0..500 {
            put(&shards[actor % 4], actor, MARK);
            sleep(MAX_LINGER / 25).await;
        }
        sleep(MAX_LINGER).await;
        let entries: Vec<_> = std::iter::from_fn(|| entries.try_recv().ok()).collect();
        assert_eq!(entries.iter().map(|(_, actions)| actions.len()).sum::<usize>(), 500);
        assert_eq!(entries.len(), 20 * 4, "one entry per tick and shard");
        assert_eq!(entries.chunk_by(|one, next| one.0 == next.0).count(), 20);
    }

    #[tokio::test(start_paused = true)]
    async fn send_is_due_at_once_and_keeps_its_place_among_read_marks() {
        let (shards, mut entries) = start(1);
        put(&shards[0], 1, MARK);
        sleep(Duration::from_millis(100)).await;
        put(&shards[0], 1, SEND);
        put(&shards[0], 2, MARK);
        let sent = Instant::now();
        assert_eq!(entries.recv().await, Some((sent, vec![MARK, SEND, MARK])));
    }

    #[tokio::test(start_paused = true)]
    async fn queue_is_due_at_the_earliest_tick_of_its_read_marks() {
        let ((shards, mut entries), started) = (start(1), Instant::now());
        put(&shards[0], 1, MARK);
        assert_eq!(entries.recv().await, Some((started + MAX_LINGER, vec![MARK])));
        sleep(MAX_LINGER).await;
        for actor in [2, 1, 3] {
            put(&shards[0], actor, MARK);
            sleep(Duration::from_millis(1)).await;
        }
        assert_eq!(entries.recv().await, Some((started + MAX_LINGER * 2 + MAX_LINGER / 4, vec![MARK; 3])));
    }

    #[tokio::test(start_paused = true)]
    async fn lingering_ends_at_the_limit_or_when_the_queue_closes() {
        let ticks = Ticks::starting_now();
        let (handle, queue) = queue(Arc::new(busy_node(ticks)), ticks);
        let is_due = || queue.wait_until_due().now_or_never().is_some();
        for count in 1..=MAX_LINGERING {
            put(&handle, count, MARK);
            assert_eq!(is_due(), count == MAX_LINGERING);
        }
        drop(queue.take(usize::MAX, usize::MAX));
        put(&handle, 0, MARK);
        assert!(!is_due());
        drop(handle);
        assert!(is_due());
    }
}
