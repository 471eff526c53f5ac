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

/// Connections of strangers from one address; further ones are closed at once. Some 100 MiB where nothing is encrypted:
/// a crowd that comes back through one proxy is admitted far faster than that.
pub const MAX_STRANGERS_PER_ADDRESS: usize = 8_192;
/// How long a connection may be a stranger's: three times as long as a hello may take, and longer than probes leave
/// between them.
pub const STRANGER_TIMEOUT: Duration = Duration::from_secs(30);

/// Counts one listener's unadmitted connections by address.
#[derive(Debug)]
pub(super) struct UnadmittedConnections(Shares<String>);

/// Whether a client was admitted on a connection. Clones refer to the same connection.
#[derive(Debug, Clone, Default)]
pub struct Admittance(Arc<AdmittanceState>);

#[derive(Debug, Default)]
struct AdmittanceState {
    is: AtomicBool,
    /// It may stay, though nobody was admitted.
    stays: AtomicBool,
    share: Mutex<Option<Share>>,
}

/// The time by which a client must be admitted on a connection.
pub(super) struct AdmissionDeadline {
    admittance: Admittance,
    timer: Pin<Box<Sleep>>,
}

impl Default for UnadmittedConnections {
    fn default() -> Self {
        Self(Shares::new(MAX_STRANGERS_PER_ADDRESS))
    }
}

impl UnadmittedConnections {
    /// Takes a connection in; `None` if the address has as many strangers as may be.
    pub(super) fn take(&self, address: &str) -> Option<Admittance> {
        let share = Mutex::new(Some(self.0.take(host_of(address))?));
        Some(Admittance(Arc::new(AdmittanceState { share, ..AdmittanceState::default() })))
    }
}

impl Admittance {
    /// Somebody was admitted: the connection may stay, and is nobody's share any more.
    pub fn admit(&self) {
        if !self.0.is.swap(true, Ordering::Relaxed) {
            self.0.share.lock().unwrap_or_else(PoisonError::into_inner).take();
        }
    }

    /// A request was answered on it: the connection may wait for the next one, as those of load balancers do. It goes on counting as a stranger's.
    pub fn keep(&self) {
        self.0.stays.store(true, Ordering::Relaxed);
    }

    pub(super) fn patience(&self) -> AdmissionDeadline {
        AdmissionDeadline { admittance: self.clone(), timer: Box::pin(sleep(STRANGER_TIMEOUT)) }
    }
}

impl AdmissionDeadline {
    /// Ready once there is nothing more to wait for. True: it was in vain.
    pub(super) fn poll(&mut self, cx: &mut Context<'_>) -> Poll<bool> {
        let admitted = &self.admittance.0;
        if admitted.is.load(Ordering::Relaxed) || admitted.stays.load(Ordering::Relaxed) {
            return Poll::Ready(false);
        }
        self.timer.as_mut().poll(cx).map(|()| true)
    }
}
