//! The failure detector: which other nodes are lost.
//!
//! A node is lost when it has ended (no stream from it is open, and its address refuses connections), or when nothing
//! has come from it for [`SILENT_BEATS`] heartbeats. A live node is never silent, as it sends heartbeats over its stream
//! (see [`super::peers`]). Only planned sleeps count as silence, so a process that was itself paused does not blame its
//! peers.

use std::collections::HashMap;
use std::error::Error;
use std::io;
use std::sync::{Arc, Mutex, Weak};
use std::time::Duration;

use tokio::sync::watch;
use tokio::time::Instant;

use crate::ticks::Ticks;

/// The number of missed heartbeats after which a node is lost.
pub(super) const SILENT_BEATS: u32 = 3;
/// The number of checks per heartbeat while a node is about to be lost.
const CLOSE_CHECKS: u32 = 5;

/// The usual time between two checks, if a node is lost after `silence`.
pub(crate) fn period(silence: Duration) -> Duration {
    silence / SILENT_BEATS
}

/// The liveness of all other nodes.
pub struct Detector {
    nodes: Mutex<HashMap<u64, Arc<Liveness>>>,
    changed: watch::Sender<()>,
    silence: Duration,
}

impl Detector {
    /// Starts with no node lost. A node that is silent for `silence` will be.
    #[expect(clippy::disallowed_methods, reason = "the job `failure-detector`")]
    pub(super) fn start(silence: Duration, ticks: Ticks) -> Arc<Detector> {
        let detector = Arc::new(Detector::new(silence));
        tokio::spawn(run(Arc::downgrade(&detector), ticks, period(silence)));
        detector
    }

    fn new(silence: Duration) -> Detector {
        Detector { nodes: Mutex::default(), changed: watch::Sender::new(()), silence }
    }

    /// Whether the node is lost.
    pub fn lost(&self, node: u64) -> bool {
        self.signs(node).seen(|seen| (seen.refused && seen.streams == 0) || seen.silent >= self.silence)
    }

    /// Waits until the node is lost.
    pub async fn until_lost(&self, node: u64) {
        let mut changed = self.changed();
        while !self.lost(node) {
            // This cannot fail, because `self` owns the sender.
            let _ = changed.changed().await;
        }
    }

    /// Signals whenever a node may have become lost.
    pub fn changed(&self) -> watch::Receiver<()> {
        self.changed.subscribe()
    }

    /// Registers an open stream from the node, until the returned guard is dropped.
    pub fn opened(self: &Arc<Self>, node: u64) -> InboundStream {
        let signs = self.signs(node);
        signs.seen(|seen| seen.streams += 1);
        signs.heard();
        InboundStream { detector: self.clone(), signs }
    }

    /// The node did not take a connection.
    pub(super) fn not_connected(&self, node: u64, error: &(dyn Error + 'static)) {
        if is_refused(error) {
            self.signs(node).seen(|seen| seen.refused = true);
            self.changed.send_replace(());
        }
    }

    /// The node took a connection.
    pub(super) fn connected(&self, node: u64) {
        self.signs(node).seen(|seen| (seen.refused, seen.is_connected) = (false, true));
    }

    /// The stream to the node has ended.
    pub(super) fn disconnected(&self, node: u64) {
        self.signs(node).seen(|seen| seen.is_connected = false);
    }

    /// Whether requests can reach the node. A node at a new address can call others before they can call it.
    pub(crate) fn can_reach(&self, node: u64) -> bool {
        self.signs(node).seen(|seen| seen.is_connected) && !self.lost(node)
    }

    pub(super) fn signs(&self, node: u64) -> Arc<Liveness> {
        self.nodes.lock().expect("lock not poisoned").entry(node).or_default().clone()
    }

    /// Adds a sleep to the silence of each node. Returns whether one could be lost within the next heartbeat.
    fn check(&self, slept: Duration) -> bool {
        let nodes: Vec<_> = self.nodes.lock().expect("lock not poisoned").values().cloned().collect();
        let mut is_close = false;
        for node in nodes {
            let (before, after) = node.seen(|seen| {
                let before = seen.silent;
                seen.silent += seen.heard.take().map_or(slept, |at| at.elapsed().min(slept));
                (before, seen.silent)
            });
            if before < self.silence && after >= self.silence {
                self.changed.send_replace(());
            }
            is_close |= after < self.silence && after + period(self.silence) >= self.silence;
        }
        is_close
    }
}

async fn run(detector: Weak<Detector>, ticks: Ticks, heartbeat: Duration) {
    let mut period = heartbeat;
    loop {
        let now = Instant::now();
        let until = ticks.after(now, period);
        tokio::time::sleep_until(until).await;
        let Some(detector) = detector.upgrade() else { return };
        period = if detector.check(until - now) { heartbeat / CLOSE_CHECKS } else { heartbeat };
    }
}

/// The liveness of one other node.
#[derive(Default)]
pub(super) struct Liveness {
    seen: Mutex<LivenessState>,
}

#[derive(Default)]
struct LivenessState {
    /// The number of open streams from the node.
    streams: usize,
    /// Its address refused the last connection.
    refused: bool,
    /// A stream to the node is open.
    is_connected: bool,
    /// When its latest message arrived, if that was after the last check.
    heard: Option<Instant>,
    /// For how long it had been silent at the last check.
    silent: Duration,
}

impl Liveness {
    /// A message came from the node.
    pub(super) fn heard(&self) {
        self.seen(|seen| (seen.heard, seen.silent) = (Some(Instant::now()), Duration::ZERO));
    }

    fn seen<T>(&self, look: impl FnOnce(&mut LivenessState) -> T) -> T {
        look(&mut self.seen.lock().expect("lock not poisoned"))
    }
}

/// An open stream from another node.
pub struct InboundStream {
    detector: Arc<Detector>,
    signs: Arc<Liveness>,
}

impl InboundStream {
    /// A message came over it.
    pub(super) fn heard(&self) {
        self.signs.heard();
    }

    pub(super) fn detector(&self) -> &Arc<Detector> {
        &self.detector
    }
}

impl Drop for InboundStream {
    fn drop(&mut self) {
        self.signs.seen(|seen| seen.streams -= 1);
        self.detector.changed.send_replace(());
    }
}

/// Whether nothing listens at the address: the process has ended, while its machine goes on.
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
    async fn a_node_has_ended_when_its_streams_are_gone_and_its_address_refuses() {
        let detector = Arc::new(Detector::new(SILENCE));
        let mut changed = detector.changed();
        let (first, second) = (detector.opened(7), detector.opened(7));
        assert!(!detector.lost(7));
        detector.not_connected(7, &refusal());
        assert!(!detector.lost(7), "it still sends to us, so another process refused the connection");
        drop(first);
        assert!(!detector.lost(7));
        changed.mark_unchanged();
        drop(second);
        assert!(detector.lost(7) && changed.has_changed().unwrap());
        assert!(!detector.lost(8), "others are judged by their own signs");
        let back = detector.opened(7);
        assert!(!detector.lost(7), "it is back");
        detector.connected(7);
        drop(back);
        assert!(!detector.lost(7), "a stream that breaks is no sign while the address answers");
    }

    #[test]
    fn only_a_refusal_says_that_nobody_listens() {
        let wrapped = tonic::Status::from_error(Box::new(refusal()));
        assert!(is_refused(&refusal()) && is_refused(&wrapped));
        for kind in [io::ErrorKind::TimedOut, io::ErrorKind::ConnectionReset, io::ErrorKind::NetworkUnreachable] {
            assert!(!is_refused(&io::Error::from(kind)));
        }
        assert!(!is_refused(&tonic::Status::unavailable("connection refused, it says")));
    }

    #[test]
    fn a_silent_node_is_lost_until_its_next_message() {
        let detector = Detector::new(SILENCE);
        let (changed, signs, step) = (detector.changed(), detector.signs(7), SILENCE / 15);
        assert!(!detector.check(step));
        assert!(detector.check(step * 13));
        assert!(!detector.lost(7) && !changed.has_changed().unwrap());
        assert!(!detector.check(step));
        assert!(detector.lost(7) && changed.has_changed().unwrap());
        signs.heard();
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
            detector.signs(7).heard();
            detector.until_lost(7).await;
            assert!((SILENCE..=SILENCE * 16 / 15).contains(&from.elapsed()), "{:?}", from.elapsed());
        }
    }

    #[tokio::test(start_paused = true)]
    async fn a_paused_process_does_not_blame_its_peers() {
        let detector = Detector::start(SILENCE, Ticks::starting_now());
        detector.signs(7).heard();
        tokio::time::sleep(SILENCE / 2).await;
        tokio::time::advance(SILENCE * 100).await;
        tokio::time::sleep(SILENCE / 15).await;
        assert!(!detector.lost(7));
    }
}
