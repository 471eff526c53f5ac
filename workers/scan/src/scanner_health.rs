//! Tracks whether the scanner is reachable and passes its self-test, and which signatures it uses.

use std::sync::Arc;
use std::time::Duration;

use hansard_antivirus::{ScanError, Scanner, SelfTestError, Signatures};
use hansard_runtime::Clock;
use tokio::sync::{Notify, watch};
use tokio::time::{Instant, sleep, timeout};

use crate::counters::Counters;

/// How often the scanner is polled for new signatures.
const POLL_INTERVAL: Duration = Duration::from_secs(10);

/// How often the self-test is repeated, since the scanner's configuration may have changed.
const SELF_TEST_INTERVAL: Duration = Duration::from_secs(3_600);

/// The retry delay while the scanner is unreachable. After a failed self-test, the longer delay below applies.
const RETRY_DELAY: Duration = Duration::from_secs(1);
const FAILED_TEST_DELAY: Duration = Duration::from_secs(30);

/// The signatures that a scanner uses, and their date or else the time when they were first seen.
#[derive(Clone, Debug)]
pub(crate) struct SignatureState {
    pub(crate) signatures: Signatures,
    pub(crate) since_us: i64,
}

/// A scanner, and whether it is currently usable.
pub(crate) struct ScannerHealth {
    pub(crate) scanner: Scanner,
    clock: Arc<dyn Clock>,
    counters: Counters,
    /// `None` while the scanner must not be used.
    state: watch::Sender<Option<SignatureState>>,
    scan_failed: Notify,
}

impl ScannerHealth {
    pub(crate) fn new(scanner: Scanner, clock: Arc<dyn Clock>, counters: Counters) -> Self {
        Self { scanner, clock, counters, state: watch::Sender::new(None), scan_failed: Notify::new() }
    }

    pub(crate) async fn wait_until_usable(&self) -> SignatureState {
        self.wait_for_other_version(None).await
    }

    /// Waits until the scanner is usable with a signature version other than `version`, and returns its signatures.
    pub(crate) async fn wait_for_other_version(&self, version: Option<&str>) -> SignatureState {
        let mut state = self.state.subscribe();
        loop {
            if let Some(state) = &*state.borrow_and_update()
                && version != Some(&*state.signatures.version)
            {
                return state.clone();
            }
            // This cannot fail, because `self` owns the sender.
            let _ = state.changed().await;
        }
    }

    /// Reports a failed scan. The scanner must pass the self-test again before the next scan.
    pub(crate) fn report_failure(&self) {
        self.set(None);
        self.scan_failed.notify_one();
    }

    /// Polls the scanner, and repeats the self-test when needed. Never returns.
    pub(crate) async fn monitor(&self) -> ! {
        let (mut tested_at, mut last_error): (Option<Instant>, _) = (None, String::new());
        loop {
            let pause = match self.poll(&mut tested_at).await {
                Ok(()) => {
                    if !std::mem::take(&mut last_error).is_empty() {
                        tracing::info!(scanner = %self.scanner.address(), "file scanning resumed");
                    }
                    POLL_INTERVAL
                }
                Err(error) => {
                    tested_at = None;
                    self.set(None);
                    let message = error.to_string();
                    // Log each distinct error once, instead of on every attempt.
                    if message != last_error {
                        tracing::error!(error = message, "file scanning is unavailable; new files stay blocked");
                        last_error = message;
                    }
                    if matches!(error, SelfTestError::Unfit { .. }) { FAILED_TEST_DELAY } else { RETRY_DELAY }
                }
            };
            if timeout(pause, self.scan_failed.notified()).await.is_ok() {
                tested_at = None;
                // Pause, so that a scanner that fails on every file is not self-tested in a tight loop.
                sleep(RETRY_DELAY).await;
            }
        }
    }

    async fn poll(&self, tested_at: &mut Option<Instant>) -> Result<(), SelfTestError> {
        let signatures = self.scanner.signatures().await?;
        let known = self.state.borrow().clone();
        let same = known.filter(|known| known.signatures == signatures);
        if same.is_some() && tested_at.is_some_and(|tested_at| tested_at.elapsed() < SELF_TEST_INTERVAL) {
            return Ok(());
        }
        if let Some(why) = self.scanner.self_test().await? {
            let (scanner, bytes) = (self.scanner.address(), self.scanner.max_file_bytes());
            tracing::warn!(%scanner, why, bytes, "files of the maximum size cannot be scanned; a records officer will have to release them");
        }
        *tested_at = Some(Instant::now());
        let since_us = signatures.date_s.map(|seconds| seconds.saturating_mul(1_000_000));
        let since_us = since_us.or(same.map(|same| same.since_us)).unwrap_or_else(|| self.clock.now_us());
        self.set(Some(SignatureState { signatures, since_us }));
        Ok(())
    }

    fn set(&self, state: Option<SignatureState>) {
        self.counters.set_scanner_state(state.as_ref().map(|state| state.since_us), self.clock.now_us());
        self.state.send_replace(state);
    }
}

/// Returns whether the error comes from the scanner, and not from reading the file.
pub(crate) fn is_scanner_error(error: &ScanError) -> bool {
    matches!(error, ScanError::Unavailable { .. })
}
