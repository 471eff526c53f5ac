//! Tracks whether the scanner is reachable and passes its self-test, and which signatures it uses.

use std::convert::Infallible;
use std::sync::Arc;
use std::time::Duration;

use hansard_antivirus::{ProofError, ScanError, Scanner, Signatures};
use hansard_runtime::Clock;
use tokio::sync::{Notify, watch};
use tokio::time::{Instant, sleep, timeout};

use crate::counters::Counters;

/// How often the scanner is polled for new signatures.
const LOOKING: Duration = Duration::from_secs(10);

/// How often the self-test is repeated, since the scanner's configuration may have changed.
const PROVING: Duration = Duration::from_secs(3_600);

/// The retry delay while the scanner is unreachable. After a failed self-test, the longer delay below applies.
const AGAIN: Duration = Duration::from_secs(1);
const MENDING: Duration = Duration::from_secs(30);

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
    basis: watch::Sender<Option<SignatureState>>,
    doubted: Notify,
}

impl ScannerHealth {
    pub(crate) fn new(scanner: Scanner, clock: Arc<dyn Clock>, counters: Counters) -> Self {
        Self { scanner, clock, counters, basis: watch::Sender::new(None), doubted: Notify::new() }
    }

    /// Waits until the scanner is usable, and returns its current signatures.
    pub(crate) async fn basis(&self) -> SignatureState {
        self.other_than(None).await
    }

    /// Waits until the scanner is usable with a signature version other than `version`, and returns its signatures.
    pub(crate) async fn other_than(&self, version: Option<&str>) -> SignatureState {
        let mut basis = self.basis.subscribe();
        loop {
            if let Some(basis) = &*basis.borrow_and_update()
                && version != Some(&*basis.signatures.version)
            {
                return basis.clone();
            }
            // This cannot fail, because `self` owns the sender.
            let _ = basis.changed().await;
        }
    }

    /// Reports a failed scan. The scanner must pass the self-test again before the next scan.
    pub(crate) fn doubt(&self) {
        self.set(None);
        self.doubted.notify_one();
    }

    /// Polls the scanner, and repeats the self-test when needed. Never returns.
    pub(crate) async fn keep(&self) -> Infallible {
        let (mut proved, mut said): (Option<Instant>, _) = (None, String::new());
        loop {
            let pause = match self.look(&mut proved).await {
                Ok(()) => {
                    if !std::mem::take(&mut said).is_empty() {
                        tracing::info!(scanner = %self.scanner.address(), "file scanning resumed");
                    }
                    LOOKING
                }
                Err(error) => {
                    proved = None;
                    self.set(None);
                    let told = error.to_string();
                    // Log each distinct error once, instead of on every attempt.
                    if told != said {
                        tracing::error!(error = told, "file scanning is unavailable; new files stay blocked");
                        said = told;
                    }
                    if matches!(error, ProofError::Unfit { .. }) { MENDING } else { AGAIN }
                }
            };
            if timeout(pause, self.doubted.notified()).await.is_ok() {
                proved = None;
                // Pause, so that a scanner that fails on every file is not self-tested in a tight loop.
                sleep(AGAIN).await;
            }
        }
    }

    async fn look(&self, proved: &mut Option<Instant>) -> Result<(), ProofError> {
        let signatures = self.scanner.signatures().await?;
        let known = self.basis.borrow().clone();
        let same = known.filter(|known| known.signatures == signatures);
        if same.is_some() && proved.is_some_and(|proved| proved.elapsed() < PROVING) {
            return Ok(());
        }
        if let Some(why) = self.scanner.prove().await? {
            let (scanner, bytes) = (self.scanner.address(), self.scanner.largest());
            tracing::warn!(%scanner, why, bytes, "files of the maximum size cannot be scanned; a records officer will have to release them");
        }
        *proved = Some(Instant::now());
        let since_us = signatures.date_s.map(|seconds| seconds.saturating_mul(1_000_000));
        let since_us = since_us.or(same.map(|same| same.since_us)).unwrap_or_else(|| self.clock.now_us());
        self.set(Some(SignatureState { signatures, since_us }));
        Ok(())
    }

    fn set(&self, basis: Option<SignatureState>) {
        self.counters.scanner(basis.as_ref().map(|basis| basis.since_us), self.clock.now_us());
        self.basis.send_replace(basis);
    }
}

/// Returns whether the error comes from the scanner, and not from reading the file.
pub(crate) fn is_scanners(error: &ScanError) -> bool {
    matches!(error, ScanError::Unavailable { .. })
}
