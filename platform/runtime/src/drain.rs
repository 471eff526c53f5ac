//! Graceful shutdown: one signal that every task observes, and the operating system's signals that request it.

use tokio::signal::unix::{SignalKind, signal};
use tokio::sync::watch;

/// Starts the drain. Dropping the trigger also starts it, so that no task keeps running after its owner is gone.
#[derive(Debug)]
pub struct DrainTrigger(watch::Sender<bool>);

/// Observes the start of the drain. Clone it into every task.
#[derive(Debug, Clone)]
pub struct Drain(watch::Receiver<bool>);

pub fn drain() -> (DrainTrigger, Drain) {
    let (sender, receiver) = watch::channel(false);
    (DrainTrigger(sender), Drain(receiver))
}

impl DrainTrigger {
    /// Starts the drain. Further calls have no effect.
    pub fn start(&self) {
        self.0.send_replace(true);
    }

    pub fn subscribe(&self) -> Drain {
        Drain(self.0.subscribe())
    }
}

impl Drop for DrainTrigger {
    fn drop(&mut self) {
        self.start();
    }
}

impl Drain {
    pub fn started(&self) -> bool {
        *self.0.borrow()
    }

    /// Waits until the drain has started. Cancel safe.
    pub async fn wait(&mut self) {
        // An error means that the trigger was dropped, which also starts the drain.
        let _ = self.0.wait_for(|started| *started).await;
    }

    /// Like [`Drain::wait`], but owns the listener, as `serve_with_shutdown` and similar functions require.
    pub async fn started_owned(mut self) {
        self.wait().await;
    }
}

/// Waits for SIGTERM, SIGINT or SIGHUP, and returns the signal's name.
pub async fn stop_signal() -> std::io::Result<&'static str> {
    let mut terminate = signal(SignalKind::terminate())?;
    let mut interrupt = signal(SignalKind::interrupt())?;
    let mut hangup = signal(SignalKind::hangup())?;
    Ok(tokio::select! {
        _ = terminate.recv() => "SIGTERM",
        _ = interrupt.recv() => "SIGINT",
        _ = hangup.recv() => "SIGHUP",
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn early_and_late_listeners_observe_the_drain() {
        let (trigger, mut early) = drain();
        assert!(!early.started());
        trigger.start();
        early.wait().await;
        let late = trigger.subscribe();
        assert!(late.started());
        late.started_owned().await;
    }

    #[tokio::test]
    async fn dropping_the_trigger_starts_the_drain() {
        let (trigger, mut listener) = drain();
        drop(trigger);
        listener.wait().await;
        assert!(listener.started());
    }
}
