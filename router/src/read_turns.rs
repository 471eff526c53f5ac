//! The queue in which new sessions wait before their first read (ADR 60).
//!
//! Sessions start reading only as fast as the nodes serve their reads. Each then syncs quickly, and the reads of
//! established sessions wait behind few others. A waiting session can already send.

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
/// How long a call may wait for its session's turn. Its client may give up later, and the call would then be wasted.
const WAIT_TIMEOUT: Duration = Duration::from_secs(5);
/// The retry delay for a call that has waited too long. It is short, because the session keeps its place.
const RETRY_AFTER: Duration = Duration::from_secs(1);

pub(crate) struct ReadTurns(Turnstile);

/// A session's place in the queue. Dropping it leaves the queue.
pub(crate) struct QueuePosition(BoxFuture<'static, ()>);

impl ReadTurns {
    pub(crate) fn new(has_backlog: impl Fn() -> bool + Send + Sync + 'static) -> Self {
        let (has_backlog, mut earliest) = (Arc::new(has_backlog), Instant::now());
        Self(Turnstile::gated(MAX_WAITING, move || {
            let (has_backlog, now) = (has_backlog.clone(), Instant::now());
            let start = earliest.max(now);
            earliest = start + MIN_ROUND_INTERVAL;
            async move {
                if now < start {
                    sleep_until(start).await;
                }
                while has_backlog() && start.elapsed() < MAX_ROUND_DELAY {
                    sleep(BACKLOG_CHECK_INTERVAL).await;
                }
            }
        }))
    }

    pub(crate) fn join(&self) -> QueuePosition {
        let turnstile = self.0.clone();
        QueuePosition(Box::pin(async move {
            turnstile.pass().await;
        }))
    }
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
        assert_eq!(wait_for_turn(turns.join()).await, (Duration::ZERO, 0));
        HAS_BACKLOG.store(true, Ordering::SeqCst);
        let drain = async {
            sleep(MAX_ROUND_DELAY / 2).await;
            HAS_BACKLOG.store(false, Ordering::SeqCst);
        };
        let ((waited, _), ()) = tokio::join!(wait_for_turn(turns.join()), drain);
        assert!((MAX_ROUND_DELAY / 2..=MAX_ROUND_DELAY / 2 + BACKLOG_CHECK_INTERVAL).contains(&waited), "{waited:?}");
    }

    #[tokio::test(start_paused = true)]
    async fn backlog_of_a_connection_holds_back_only_its_own_sessions() {
        let (of_router, of_trunk) = (ReadTurns::new(|| false), ReadTurns::new(|| true));
        let on_trunk = wait_for_turn(of_trunk.join().followed_by(of_router.join()));
        let ((on_trunk, _), (elsewhere, _)) = tokio::join!(on_trunk, wait_for_turn(of_router.join()));
        assert!(on_trunk >= MAX_ROUND_DELAY && elsewhere.is_zero(), "{on_trunk:?}, {elsewhere:?}");
    }

    #[tokio::test(start_paused = true)]
    async fn lasting_backlog_admits_sessions_slowly_and_in_order() {
        let turns = ReadTurns::new(|| true);
        let waits = join_all((0..3 * PER_ROUND).map(|_| wait_for_turn(turns.join()))).await;
        let rounds: Vec<_> = waits.iter().map(|(waited, _)| waited.as_millis() / MAX_ROUND_DELAY.as_millis()).collect();
        assert_eq!(rounds, [[1; PER_ROUND], [2; PER_ROUND], [3; PER_ROUND]].concat());
    }

    #[tokio::test(start_paused = true)]
    async fn session_keeps_its_place_when_its_wait_times_out() {
        let turns = ReadTurns::new(|| true);
        let crowd = || join_all((0..30 * PER_ROUND).map(|_| wait_for_turn(turns.join())));
        let later = async {
            sleep(MAX_ROUND_DELAY).await;
            crowd().await
        };
        let (first, _) = tokio::join!(crowd(), later);
        assert!(first.iter().all(|(waited, _)| *waited < 32 * MAX_ROUND_DELAY));
        assert_eq!(first.iter().map(|(_, timeouts)| *timeouts).max(), Some(1));
    }
}
