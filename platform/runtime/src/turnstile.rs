//! Paces work that arrives in bursts, such as handshakes and token checks.
//!
//! The runtime runs ready tasks in order, so ten thousand new connections would all run before a task that only has to
//! deliver a message. Tasks that wait at a turnstile are not ready, and are released a few at a time while other tasks
//! run in between. The pace therefore adapts to the machine, and needs no setting.

use tokio::sync::{mpsc, oneshot};

/// The number of tasks released before other tasks get to run. This is one or two milliseconds of signature checks.
pub const PER_ROUND: usize = 8;

/// Lets tasks pass a few at a time, in arrival order. A task that has passed holds no permit, so it cannot delay others
/// by being slow afterwards.
#[derive(Debug, Clone)]
pub struct Turnstile {
    queue: mpsc::Sender<oneshot::Sender<()>>,
}

impl Turnstile {
    /// Creates a turnstile at which up to `capacity` tasks can wait. It runs in its own task until the last clone is
    /// dropped.
    pub fn new(capacity: usize) -> Self {
        Self::gated(capacity, || async {})
    }

    /// Like [`Turnstile::new`], but each round first waits for the future that `gate` returns.
    pub fn gated<F>(capacity: usize, gate: impl FnMut() -> F + Send + 'static) -> Self
    where
        F: Future<Output = ()> + Send + 'static,
    {
        let (queue, waiting) = mpsc::channel(capacity);
        tokio::spawn(turn(waiting, gate));
        Self { queue }
    }

    /// Whether tasks wait beyond the current round.
    pub fn has_waiters(&self) -> bool {
        self.queue.capacity() < self.queue.max_capacity()
    }

    /// Waits for the caller's turn. Returns `false` at once if the queue is full.
    pub async fn pass(&self) -> bool {
        let (call, called) = oneshot::channel();
        self.queue.try_send(call).is_ok() && called.await.is_ok()
    }
}

async fn turn<F: Future<Output = ()>>(mut waiting: mpsc::Receiver<oneshot::Sender<()>>, mut gate: impl FnMut() -> F) {
    let mut round = Vec::with_capacity(PER_ROUND);
    while waiting.recv_many(&mut round, PER_ROUND).await > 0 {
        if !round.iter().all(oneshot::Sender::is_closed) {
            gate().await;
        }
        for call in round.drain(..) {
            // The caller may have stopped waiting.
            let _ = call.send(());
        }
        tokio::task::yield_now().await;
    }
}

#[cfg(test)]
mod tests {
    use futures_util::FutureExt;

    use super::*;

    #[tokio::test]
    async fn waiters_pass_in_order_a_few_per_round() {
        let turnstile = Turnstile::new(100 * PER_ROUND);
        let mut crowd: Vec<_> = (0..100 * PER_ROUND).map(|_| Box::pin(turnstile.pass())).collect();
        assert!(crowd.iter_mut().all(|one| tokio::task::unconstrained(one).now_or_never().is_none()));
        assert!(!turnstile.pass().await, "the queue is full");
        // A waiter that is never polled again must not block the others.
        let _stuck = crowd.remove(0);
        while !crowd.is_empty() {
            tokio::task::yield_now().await;
            let has_passed = |one| tokio::task::unconstrained(one).now_or_never() == Some(true);
            let passed: Vec<bool> = crowd.iter_mut().map(has_passed).collect();
            let count = passed.iter().filter(|passed| **passed).count();
            // Either task may run first after both have yielded.
            assert!(count <= 2 * PER_ROUND && passed[..count].iter().all(|passed| *passed), "{count}");
            crowd.drain(..count);
        }
    }
}
