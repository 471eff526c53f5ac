//! Handles SIGINT and SIGTERM. The first signal ends the faults early, and a second aborts the run.

use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::Duration;

use anyhow::{Result, bail};
use tokio::signal::unix::{SignalKind, signal};

/// The interval at which waiting futures check for an abort.
const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// The number of signals received, shared between clones.
#[derive(Debug, Clone, Default)]
pub(crate) struct Signals(Arc<AtomicU32>);

impl Signals {
    /// Starts counting SIGINT and SIGTERM, which then no longer terminate the process.
    pub(crate) fn listen() -> Result<Self> {
        let signals = Self::default();
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
        let (mut interrupts, mut terminations) = {
            let _entered = runtime.enter();
            (signal(SignalKind::interrupt())?, signal(SignalKind::terminate())?)
        };
        let count = signals.clone();
        std::thread::spawn(move || -> ! {
            runtime.block_on(async {
                loop {
                    tokio::select! {
                        _ = interrupts.recv() => {}
                        _ = terminations.recv() => {}
                    }
                    count.0.fetch_add(1, Ordering::SeqCst);
                }
            })
        });
        Ok(signals)
    }

    /// Whether one signal has arrived. The run then injects no more faults, but still repairs, checks and gives a
    /// verdict.
    pub(crate) fn is_ending(&self) -> bool {
        self.0.load(Ordering::SeqCst) > 0
    }

    /// Whether a second signal has arrived, which aborts the run.
    pub(crate) fn is_aborted(&self) -> bool {
        self.0.load(Ordering::SeqCst) > 1
    }

    /// Runs a future to completion, unless the run is aborted first.
    pub(crate) async fn unless_aborted<T>(&self, future: impl Future<Output = Result<T>>) -> Result<T> {
        let aborted = async {
            while !self.is_aborted() {
                tokio::time::sleep(POLL_INTERVAL).await;
            }
        };
        tokio::select! {
            done = future => done,
            () = aborted => bail!("interrupted"),
        }
    }
}
