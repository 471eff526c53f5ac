//! The failure detector, which decides which other nodes are lost.
//!
//! A node is lost when its process has exited (it has no open stream to this node, and its address refuses
//! connections), or when it has been silent for [`MISSED_HEARTBEATS`] heartbeats. A live node is never silent, because
//! it sends heartbeats over its stream (see [`super::peers`]). Only the scheduled length of each sleep counts as
//! silence, so a process that was itself paused does not blame its peers.

use std::collections::HashMap;
use std::error::Error;
use std::io;
use std::sync::{Arc, Mutex, Weak};
use std::time::Duration;

use tokio::sync::watch;
use tokio::time::Instant;

use crate::ticks::Ticks;

pub(super) const MISSED_HEARTBEATS: u32 = 3;
/// The number of checks per heartbeat while a node is about to be lost.
const FINE_CHECKS_PER_HEARTBEAT: u32 = 5;

/// Returns the normal interval between checks, given that a node is lost after `silence`.
pub(crate) fn period(silence: Duration) -> Duration {
    silence / MISSED_HEARTBEATS
}

pub struct Detector {
    nodes: Mutex<HashMap<u64, Arc<Liveness>>>,
    changed: watch::Sender<()>,
    silence: Duration,
}

impl Detector {
    /// Starts the detector with no node lost. A node becomes lost after it has been silent for `silence`.
    #[expect(clippy::disallowed_methods, reason = "the job `failure-detector`")]
    pub(super) fn start(silence: Duration, ticks: Ticks) -> Arc<Detector> {
        let detector = Arc::new(Detector::new(silence));
        tokio::spawn(run(Arc::downgrade(&detector), ticks, period(silence)));
        detector
    }

    fn new(silence: Duration) -> Detector {
        Detector { nodes: Mutex::default(), changed: watch::Sender::new(()), silence }
    }

    pub fn lost(&self, node: u64) -> bool {
        self.liveness(node).seen(|seen| (seen.refused && seen.streams == 0) || seen.silent >= self.silence)
    }

    pub async fn until_lost(&self, node: u64) {
        let mut changed = self.changed();
        while !self.lost(node) {
            // This cannot fail, because `self` owns the sender.
            let _ = changed.changed().await;
        }
    }

    /// Returns a receiver that is notified whenever a node may have become lost.
    pub fn changed(&self) -> watch::Receiver<()> {
        self.changed.subscribe()
    }

    /// Registers an open stream from the node, until the returned guard is dropped.
    pub fn opened(self: &Arc<Self>, node: u64) -> InboundStream {
        let liveness = self.liveness(node);
        liveness.seen(|seen| seen.streams += 1);
        liveness.record_message();
        InboundStream { detector: self.clone(), liveness }
    }

    /// Records a failed attempt to connect to the node. Only a refused connection counts towards the node being lost.
    pub(super) fn not_connected(&self, node: u64, error: &(dyn Error + 'static)) {
        if is_refused(error) {
            self.liveness(node).seen(|seen| seen.refused = true);
            self.changed.send_replace(());
        }
    }

    /// Records that the stream to the node was opened.
    pub(super) fn connected(&self, node: u64) {
        self.liveness(node).seen(|seen| (seen.refused, seen.is_connected) = (false, true));
    }

    /// Records that the stream to the node was closed.
    pub(super) fn disconnected(&self, node: u64) {
        self.liveness(node).seen(|seen| seen.is_connected = false);
    }

    /// Whether requests can reach the node. A node at a new address can call others before they can call it.
    pub(crate) fn can_reach(&self, node: u64) -> bool {
        self.liveness(node).seen(|seen| seen.is_connected) && !self.lost(node)
    }

    pub(super) fn liveness(&self, node: u64) -> Arc<Liveness> {
        self.nodes.lock().expect("lock not poisoned").entry(node).or_default().clone()
    }

    /// Adds `slept` to each node's silence. Returns whether any node could become lost within the next heartbeat
    /// interval.
    fn check(&self, slept: Duration) -> bool {
        let nodes: Vec<_> = self.nodes.lock().expect("lock not poisoned").values().cloned().collect();
        let mut is_nearly_lost = false;
        for node in nodes {
            let (before, after) = node.seen(|seen| {
                let before = seen.silent;
                seen.silent += seen.last_message_at.take().map_or(slept, |at| at.elapsed().min(slept));
                (before, seen.silent)
            });
            if before < self.silence && after >= self.silence {
                self.changed.send_replace(());
            }
            is_nearly_lost |= after < self.silence && after + period(self.silence) >= self.silence;
        }
        is_nearly_lost
    }
}

async fn run(detector: Weak<Detector>, ticks: Ticks, heartbeat: Duration) {
    let mut period = heartbeat;
    loop {
        let now = Instant::now();
        let until = ticks.after(now, period);
        tokio::time::sleep_until(until).await;
        let Some(detector) = detector.upgrade() else { return };
        period = if detector.check(until - now) { heartbeat / FINE_CHECKS_PER_HEARTBEAT } else { heartbeat };
    }
}

#[derive(Default)]
pub(super) struct Liveness {
    seen: Mutex<LivenessState>,
}

#[derive(Default)]
struct LivenessState {
    /// The number of open streams from the node.
    streams: usize,
    /// Whether the node's address refused the last connection attempt.
    refused: bool,
    /// Whether a stream to the node is open.
    is_connected: bool,
    /// When the node's latest message arrived, if that was after the last check.
    last_message_at: Option<Instant>,
    /// How long the node had been silent at the last check.
    silent: Duration,
}

impl Liveness {
    pub(super) fn record_message(&self) {
        self.seen(|seen| (seen.last_message_at, seen.silent) = (Some(Instant::now()), Duration::ZERO));
    }

    fn seen<T>(&self, f: impl FnOnce(&mut LivenessState) -> T) -> T {
        f(&mut self.seen.lock().expect("lock not poisoned"))
    }
}

/// An open stream from another node.
pub struct InboundStream {
    detector: Arc<Detector>,
    liveness: Arc<Liveness>,
}

impl InboundStream {
    pub(super) fn record_message(&self) {
        self.liveness.record_message();
    }

    pub(super) fn detector(&self) -> &Arc<Detector> {
        &self.detector
    }
}

impl Drop for InboundStream {
    fn drop(&mut self) {
        self.liveness.seen(|seen| seen.streams -= 1);
        self.detector.changed.send_replace(());
    }
}

/// Whether `error` is a refused connection, which means that the process has exited but its machine is still up.
fn is_refused(error: &(dyn Error + 'static)) -> bool {
    let mut cause = Some(error);
    while let Some(error) = cause {
        if error.downcast_ref::<io::Error>().is_some_and(|error| error.kind() == io::ErrorKind::ConnectionRefused) {
            return true;
        }
        cause = error.source();
    }
    false
}

#[cfg(test)]
mod tests {
    use super::*;

    const SILENCE: Duration = Duration::from_millis(750);

    fn refusal() -> io::Error {
        io::ErrorKind::ConnectionRefused.into()
    }

    // Promise fast-failover.
    #[tokio::test]
    async fn node_is_lost_when_streams_close_and_connections_are_refused() {
        let detector = Arc::new(Detector::new(SILENCE));
        let mut changed = detector.changed();
        let (first, second) = (detector.opened(7), detector.opened(7));
        assert!(!detector.lost(7));
        detector.not_connected(7, &refusal());
        assert!(!detector.lost(7), "the node still has open streams, so another process refused the connection");
        drop(first);
        assert!(!detector.lost(7));
        changed.mark_unchanged();
        drop(second);
        assert!(detector.lost(7) && changed.has_changed().unwrap());
        assert!(!detector.lost(8), "other nodes are unaffected");
        let back = detector.opened(7);
        assert!(!detector.lost(7), "the node has reconnected");
        detector.connected(7);
        drop(back);
        assert!(!detector.lost(7), "a closed stream is not enough while the address accepts connections");
    }

    #[test]
    fn only_connection_refused_errors_count_as_refused() {
        let wrapped = tonic::Status::from_error(Box::new(refusal()));
        assert!(is_refused(&refusal()) && is_refused(&wrapped));
        for kind in [io::ErrorKind::TimedOut, io::ErrorKind::ConnectionReset, io::ErrorKind::NetworkUnreachable] {
            assert!(!is_refused(&io::Error::from(kind)));
        }
        assert!(!is_refused(&tonic::Status::unavailable("connection refused, it says")));
    }

    #[test]
    fn silent_node_is_lost_until_its_next_message() {
        let detector = Detector::new(SILENCE);
        let (changed, liveness, step) = (detector.changed(), detector.liveness(7), SILENCE / 15);
        assert!(!detector.check(step));
        assert!(detector.check(step * 13));
        assert!(!detector.lost(7) && !changed.has_changed().unwrap());
        assert!(!detector.check(step));
        assert!(detector.lost(7) && changed.has_changed().unwrap());
        liveness.record_message();
        assert!(!detector.lost(7), "a message counts before the next check");
        detector.check(step);
        assert!(!detector.lost(7));
        detector.check(SILENCE);
        assert!(detector.lost(7));
    }

    #[tokio::test(start_paused = true)]
    async fn silence_is_detected_on_time_whenever_it_starts() {
        for offset in [0, 1, 120, 249] {
            let detector = Detector::start(SILENCE, Ticks::starting_now());
            tokio::time::sleep(Duration::from_millis(offset)).await;
            let from = Instant::now();
            detector.liveness(7).record_message();
            detector.until_lost(7).await;
            assert!((SILENCE..=SILENCE * 16 / 15).contains(&from.elapsed()), "{:?}", from.elapsed());
        }
    }

    #[tokio::test(start_paused = true)]
    async fn a_paused_process_does_not_blame_its_peers() {
        let detector = Detector::start(SILENCE, Ticks::starting_now());
        detector.liveness(7).record_message();
        tokio::time::sleep(SILENCE / 2).await;
        tokio::time::advance(SILENCE * 100).await;
        tokio::time::sleep(SILENCE / 15).await;
        assert!(!detector.lost(7));
    }
}
