//! Paces work that arrives in crowds, such as handshakes and checks of tokens.
//!
//! A runtime runs ready tasks in order, so ten thousand newcomers would all stand before a task that only has a message
//! to deliver. Behind a turnstile they wait without being ready, and other tasks run between each few of them. The pace
//! is thus the machine's own, and needs no setting.

use tokio::sync::{mpsc, oneshot};

/// How many pass before other tasks get their turn: a millisecond or two of signatures.
pub const PER_ROUND: usize = 8;

/// Lets tasks pass a few at a time, in the order of their coming. Whoever has passed holds nothing, so that nobody can
/// hold up others by being slow afterwards.
#[derive(Debug, Clone)]
pub struct Turnstile {
    queue: mpsc::Sender<oneshot::Sender<()>>,
}

impl Turnstile {
    /// One before which `places` may wait. It turns in a task of its own, until its last clone is dropped.
    pub fn new(places: usize) -> Self {
        let (queue, waiting) = mpsc::channel(places);
        tokio::spawn(turn(waiting));
        Self { queue }
    }

    /// Waits for the caller's turn. Returns false at once if all places are taken.
    pub async fn pass(&self) -> bool {
        let (call, called) = oneshot::channel();
        self.queue.try_send(call).is_ok() && called.await.is_ok()
    }
}

async fn turn(mut waiting: mpsc::Receiver<oneshot::Sender<()>>) {
    let mut round = Vec::with_capacity(PER_ROUND);
    while waiting.recv_many(&mut round, PER_ROUND).await > 0 {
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
    async fn a_crowd_passes_in_order_and_others_run_in_between() {
        let turnstile = Turnstile::new(100 * PER_ROUND);
        let mut crowd: Vec<_> = (0..100 * PER_ROUND).map(|_| Box::pin(turnstile.pass())).collect();
        assert!(crowd.iter_mut().all(|one| tokio::task::unconstrained(one).now_or_never().is_none()));
        assert!(!turnstile.pass().await, "all places are taken");
        // Somebody who is never polled again holds up nobody.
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
