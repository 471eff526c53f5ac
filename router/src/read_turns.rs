//! The queues in which new sessions wait before their first reads (ADR 60).
//!
//! Sessions start reading only as fast as the nodes serve their reads. Each then syncs quickly, and the reads of
//! established sessions wait behind few others. A waiting session can already send. Follows go before calls, so that
//! users who have reconnected receive messages before all of them have synced.

use std::sync::Arc;
use std::time::Duration;

use futures_util::future::BoxFuture;
use hansard_proto::rpc::Status;
use hansard_proto::status;
use hansard_router_base::reason;
use hansard_runtime::turnstile::Turnstile;
use tokio::time::{Instant, sleep, sleep_until, timeout};
use tonic::Code;

/// The maximum number of waiting sessions, which exceeds the default limit on sessions. Further sessions do not wait.
const MAX_WAITING: usize = 262_144;
/// The minimum interval between two rounds of sessions, in which the reads of the first round reach the links.
const MIN_ROUND_INTERVAL: Duration = Duration::from_millis(1);
/// The longest that a round waits for a backlog to drain, so that one slow shard does not shut out all new sessions.
const MAX_ROUND_DELAY: Duration = Duration::from_millis(250);
/// How often a waiting round checks the backlog.
const BACKLOG_CHECK_INTERVAL: Duration = Duration::from_millis(2);
/// How long a call may wait for its session's turn. The SDKs give up after twice as long, and the call would then be
/// wasted. A shorter wait would make the sessions of a storm retry in waves, which delay the sends of others.
const WAIT_TIMEOUT: Duration = Duration::from_secs(15);
/// The number of places in the queues from which they count as crowded.
const CROWD: usize = 256;
/// The retry delay for a call that has waited too long. It is short, because the session keeps its place.
const RETRY_AFTER: Duration = Duration::from_secs(1);

/// What a session waits to read.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ReadKind {
    /// The history pages of its follows.
    Pages,
    /// Its read calls. This turn admits its pages too.
    Calls,
}

pub(crate) struct ReadTurns {
    pages: Turnstile,
    calls: Turnstile,
    /// Each place in the queues holds a reference.
    places: Arc<()>,
}

/// A session's place in the queue. Dropping it leaves the queue.
pub(crate) struct QueuePosition(BoxFuture<'static, ()>);

impl ReadTurns {
    pub(crate) fn new(has_backlog: impl Fn() -> bool + Send + Sync + 'static) -> Self {
        let has_backlog = Arc::new(has_backlog);
        let pages = paced(has_backlog.clone());
        let earlier = pages.clone();
        Self { pages, calls: paced(Arc::new(move || earlier.has_waiters() || has_backlog())), places: Arc::default() }
    }

    pub(crate) fn join(&self, kind: ReadKind) -> QueuePosition {
        let turnstile = match kind {
            ReadKind::Pages => self.pages.clone(),
            ReadKind::Calls => self.calls.clone(),
        };
        let place = self.places.clone();
        QueuePosition(Box::pin(async move {
            turnstile.pass().await;
            drop(place);
        }))
    }

    /// Whether so many sessions wait that they must have arrived together.
    pub(crate) fn is_crowded(&self) -> bool {
        Arc::strong_count(&self.places) > CROWD
    }
}

/// Returns a turnstile whose rounds wait for a bounded time while `is_busy`.
fn paced(is_busy: Arc<dyn Fn() -> bool + Send + Sync>) -> Turnstile {
    let mut earliest = Instant::now();
    Turnstile::gated(MAX_WAITING, move || {
        let (is_busy, now) = (is_busy.clone(), Instant::now());
        let start = earliest.max(now);
        earliest = start + MIN_ROUND_INTERVAL;
        async move {
            if now < start {
                sleep_until(start).await;
            }
            while is_busy() && start.elapsed() < MAX_ROUND_DELAY {
                sleep(BACKLOG_CHECK_INTERVAL).await;
            }
        }
    })
}

impl QueuePosition {
    /// Joins the queue of `next` only after this turn has come.
    pub(crate) fn followed_by(self, next: Self) -> Self {
        Self(Box::pin(async move {
            self.0.await;
            next.0.await;
        }))
    }

    /// Waits for the session's turn. After [`WAIT_TIMEOUT`], returns the place instead: the caller then refuses its
    /// waiting calls with [`overloaded`], and waits again.
    pub(crate) async fn wait(mut self) -> Option<Self> {
        timeout(WAIT_TIMEOUT, &mut self.0).await.is_err().then_some(self)
    }
}

pub(crate) fn overloaded() -> Status {
    let text = "too many sessions are syncing through this router; nothing was done, try again shortly";
    status::retryable(Code::ResourceExhausted, reason::OVERLOADED, text, RETRY_AFTER)
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicBool, Ordering};

    use futures_util::future::join_all;
    use hansard_runtime::turnstile::PER_ROUND;

    use super::*;

    /// Returns how long a session waits in total, and how often its wait times out.
    async fn wait_for_turn(mut place: QueuePosition) -> (Duration, u32) {
        let (started, mut timeouts) = (Instant::now(), 0);
        while let Some(kept) = place.wait().await {
            (place, timeouts) = (kept, timeouts + 1);
        }
        (started.elapsed(), timeouts)
    }

    #[tokio::test(start_paused = true)]
    async fn session_waits_only_while_there_is_a_backlog() {
        static HAS_BACKLOG: AtomicBool = AtomicBool::new(false);
        let turns = ReadTurns::new(|| HAS_BACKLOG.load(Ordering::SeqCst));
        assert_eq!(wait_for_turn(turns.join(ReadKind::Calls)).await, (Duration::ZERO, 0));
        HAS_BACKLOG.store(true, Ordering::SeqCst);
        let drain = async {
            sleep(MAX_ROUND_DELAY / 2).await;
            HAS_BACKLOG.store(false, Ordering::SeqCst);
        };
        let ((waited, _), ()) = tokio::join!(wait_for_turn(turns.join(ReadKind::Calls)), drain);
        assert!((MAX_ROUND_DELAY / 2..=MAX_ROUND_DELAY / 2 + BACKLOG_CHECK_INTERVAL).contains(&waited), "{waited:?}");
    }

    #[tokio::test(start_paused = true)]
    async fn backlog_of_a_connection_holds_back_only_its_own_sessions() {
        let (of_router, of_trunk) = (ReadTurns::new(|| false), ReadTurns::new(|| true));
        let on_trunk = wait_for_turn(of_trunk.join(ReadKind::Calls).followed_by(of_router.join(ReadKind::Calls)));
        let ((on_trunk, _), (elsewhere, _)) = tokio::join!(on_trunk, wait_for_turn(of_router.join(ReadKind::Calls)));
        assert!(on_trunk >= MAX_ROUND_DELAY && elsewhere.is_zero(), "{on_trunk:?}, {elsewhere:?}");
    }

    #[tokio::test(start_paused = true)]
    async fn lasting_backlog_admits_sessions_slowly_and_in_order() {
        let turns = ReadTurns::new(|| true);
        let waits = join_all((0..3 * PER_ROUND).map(|_| wait_for_turn(turns.join(ReadKind::Calls)))).await;
        let rounds: Vec<_> = waits.iter().map(|(waited, _)| waited.as_millis() / MAX_ROUND_DELAY.as_millis()).collect();
        assert_eq!(rounds, [[1; PER_ROUND], [2; PER_ROUND], [3; PER_ROUND]].concat());
    }

    #[tokio::test(start_paused = true)]
    async fn follows_go_before_calls() {
        let turns = ReadTurns::new(|| false);
        let crowd = |kind| join_all((0..50 * PER_ROUND).map(|_| wait_for_turn(turns.join(kind))).collect::<Vec<_>>());
        let (mut calls, pages) = tokio::join!(crowd(ReadKind::Calls), crowd(ReadKind::Pages));
        calls.sort();
        // The first calls may pass before the first follow has arrived, and the last round of follows is not waited for.
        let (call, page) = (calls[PER_ROUND].0, pages[48 * PER_ROUND].0);
        assert!(call >= page, "calls after {call:?}, follows after {page:?}");
    }

    #[tokio::test(start_paused = true)]
    async fn session_keeps_its_place_when_its_wait_times_out() {
        let turns = ReadTurns::new(|| true);
        let crowd = || join_all((0..90 * PER_ROUND).map(|_| wait_for_turn(turns.join(ReadKind::Calls))));
        let later = async {
            sleep(MAX_ROUND_DELAY).await;
            crowd().await
        };
        let (first, _) = tokio::join!(crowd(), later);
        assert!(first.iter().all(|(waited, _)| *waited < 92 * MAX_ROUND_DELAY));
        assert_eq!(first.iter().map(|(_, timeouts)| *timeouts).max(), Some(1));
    }
}
