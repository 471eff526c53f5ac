//! Limits the connections on which no client has been admitted yet, per address and in time, so that merely opening
//! connections cannot lock others out.

use std::pin::Pin;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use std::task::{Context, Poll};
use std::time::Duration;

use tokio::time::{Sleep, sleep};

use super::handshakes::host_of;
use crate::shares::{Share, Shares};

/// The maximum number of unadmitted connections from one address. Further connections are closed at once. This many
/// take about 100 MiB without TLS. Clients that reconnect through one proxy are admitted much too fast to reach the
/// limit.
pub const MAX_UNADMITTED_PER_ADDRESS: usize = 8_192;
/// How long a connection may stay unadmitted. This is three times the timeout for a hello, and longer than the interval
/// between health probes.
pub const ADMISSION_TIMEOUT: Duration = Duration::from_secs(30);

/// Counts one listener's unadmitted connections by address.
#[derive(Debug)]
pub(super) struct UnadmittedConnections(Shares<String>);

/// Whether a client was admitted on a connection. Clones refer to the same connection.
#[derive(Debug, Clone, Default)]
pub struct Admittance(Arc<AdmittanceState>);

#[derive(Debug, Default)]
struct AdmittanceState {
    is_admitted: AtomicBool,
    /// Whether the connection may stay open although no client was admitted.
    may_stay_open: AtomicBool,
    share: Mutex<Option<Share>>,
}

/// The time by which a client must be admitted on a connection.
pub(super) struct AdmissionDeadline {
    admittance: Admittance,
    timer: Pin<Box<Sleep>>,
}

impl Default for UnadmittedConnections {
    fn default() -> Self {
        Self(Shares::new(MAX_UNADMITTED_PER_ADDRESS))
    }
}

impl UnadmittedConnections {
    /// Registers a new connection. Returns `None` if the address has reached its limit of unadmitted connections.
    pub(super) fn take(&self, address: &str) -> Option<Admittance> {
        let share = Mutex::new(Some(self.0.take(host_of(address))?));
        Some(Admittance(Arc::new(AdmittanceState { share, ..AdmittanceState::default() })))
    }
}

impl Admittance {
    /// Marks the client as admitted. The connection may stay open, and no longer counts towards its address's limit.
    pub fn admit(&self) {
        if !self.0.is_admitted.swap(true, Ordering::Relaxed) {
            self.0.share.lock().unwrap_or_else(PoisonError::into_inner).take();
        }
    }

    /// Lets the connection stay open for further requests after one was answered, as load balancers expect. It still
    /// counts as unadmitted.
    pub fn keep_open(&self) {
        self.0.may_stay_open.store(true, Ordering::Relaxed);
    }

    pub(super) fn deadline(&self) -> AdmissionDeadline {
        AdmissionDeadline { admittance: self.clone(), timer: Box::pin(sleep(ADMISSION_TIMEOUT)) }
    }
}

impl AdmissionDeadline {
    /// Returns `true` once the deadline has passed, or `false` if the connection was admitted or may stay open.
    pub(super) fn poll(&mut self, cx: &mut Context<'_>) -> Poll<bool> {
        let admitted = &self.admittance.0;
        if admitted.is_admitted.load(Ordering::Relaxed) || admitted.may_stay_open.load(Ordering::Relaxed) {
            return Poll::Ready(false);
        }
        self.timer.as_mut().poll(cx).map(|()| true)
    }
}
