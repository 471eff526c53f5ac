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
/// take about 100 MiB without TLS. Clients that reconnect from behind one NAT are admitted much too fast to reach the
/// limit.
pub const MAX_UNADMITTED_PER_ADDRESS: usize = 8_192;
/// How long a connection may stay unadmitted. This is three times the timeout for a hello, and longer than the interval
/// between health probes.
pub const ADMISSION_TIMEOUT: Duration = Duration::from_secs(30);

/// Counts one listener's unadmitted connections by address.
#[derive(Debug, Clone)]
pub(super) struct UnadmittedConnections(Arc<Shares<String>>);

/// Whether a client was admitted on a connection. Clones refer to the same connection, or to the same
/// request of a reverse proxy.
#[derive(Debug, Clone, Default)]
pub struct Admittance(Arc<AdmittanceState>);

#[derive(Debug, Default)]
struct AdmittanceState {
    is_admitted: AtomicBool,
    /// Whether the connection may stay open although no client was admitted.
    may_stay_open: AtomicBool,
    share: Mutex<Option<Arc<Share>>>,
    /// The counts of the listener, if it is a public one.
    listener: Option<UnadmittedConnections>,
    /// The connection on which a reverse proxy sent this request.
    connection: Option<Admittance>,
}

/// The time by which a client must be admitted on a connection.
pub(super) struct AdmissionDeadline {
    admittance: Admittance,
    timer: Pin<Box<Sleep>>,
}

impl Default for UnadmittedConnections {
    fn default() -> Self {
        Self(Arc::new(Shares::new(MAX_UNADMITTED_PER_ADDRESS)))
    }
}

impl UnadmittedConnections {
    /// Registers a new connection. Returns `None` if the address has reached its limit of unadmitted connections.
    pub(super) fn take(&self, address: &str) -> Option<Admittance> {
        let (share, listener) = (Mutex::new(Some(self.share(address)?)), Some(self.clone()));
        Some(Admittance(Arc::new(AdmittanceState { share, listener, ..AdmittanceState::default() })))
    }

    fn share(&self, address: &str) -> Option<Arc<Share>> {
        self.0.take(host_of(address)).map(Arc::new)
    }
}

impl Admittance {
    /// Marks the client as admitted. The connection may stay open, and no longer counts towards its address's limit.
    pub fn admit(&self) {
        if !self.0.is_admitted.swap(true, Ordering::Relaxed) {
            self.0.share.lock().unwrap_or_else(PoisonError::into_inner).take();
        }
        if let Some(connection) = &self.0.connection {
            connection.admit();
        }
    }

    /// Registers a request that a reverse proxy sent on this connection. It counts like a connection from `client`.
    /// Returns `None` if that address has reached its limit.
    pub(super) fn forwarded_for(&self, client: &str) -> Option<Self> {
        let Some(listener) = &self.0.listener else { return Some(self.clone()) };
        let share = listener.share(client);
        // The connection can outlast the request. Until it is admitted, it counts for its latest client, and never
        // again for the proxy, whose limit that client could otherwise use up.
        let mut held = self.0.share.lock().unwrap_or_else(PoisonError::into_inner);
        *held = share.clone().filter(|_| !self.0.is_admitted.load(Ordering::Relaxed));
        let (share, connection) = (Mutex::new(Some(share?)), Some(self.clone()));
        Some(Self(Arc::new(AdmittanceState { share, connection, ..AdmittanceState::default() })))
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
