//! The failure detector: which other nodes are lost.
//!
//! A node is lost when it has ended (no stream from it is open, and its address refuses connections), or when nothing
//! has come from it for [`SILENT_TICKS`] of this node's ticks. A live node is never silent, as it sends heartbeats over
//! its stream (see [`super::peers`]). Ticks are counted rather than time, so that a process that was itself paused does
//! not blame its peers.

use std::collections::HashMap;
use std::error::Error;
use std::io;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, Weak};
use std::time::Duration;

use tokio::sync::watch;
use tokio::time::MissedTickBehavior;

/// The number of missed heartbeats after which a node is lost.
pub(super) const SILENT_BEATS: u32 = 3;
/// The number of silent ticks after which a node is lost.
pub(super) const SILENT_TICKS: u32 = 15;

/// The time between two ticks, if a node is lost after `silence`.
pub(crate) fn period(silence: Duration) -> Duration {
    silence / SILENT_TICKS
}

/// The liveness of all other nodes.
pub struct Detector {
    nodes: Mutex<HashMap<u64, Arc<Liveness>>>,
    changed: watch::Sender<()>,
}

impl Detector {
    /// Starts with no node lost. A node that is silent for `silence` will be.
    #[expect(clippy::disallowed_methods, reason = "the job `failure-detector`")]
    pub(super) fn start(silence: Duration) -> Arc<Detector> {
        let detector = Arc::new(Detector::new());
        tokio::spawn(tick(Arc::downgrade(&detector), period(silence)));
        detector
    }

    fn new() -> Detector {
        Detector { nodes: Mutex::default(), changed: watch::Sender::new(()) }
    }

    /// Whether the node is lost.
    pub fn lost(&self, node: u64) -> bool {
        self.signs(node).lost()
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
        self.signs(node).seen(|seen| seen.refused = false);
    }

    pub(super) fn signs(&self, node: u64) -> Arc<Liveness> {
        self.nodes.lock().expect("lock not poisoned").entry(node).or_default().clone()
    }

    fn tick(&self) {
        let nodes: Vec<_> = self.nodes.lock().expect("lock not poisoned").values().cloned().collect();
        let fell_silent = nodes.iter().filter(|signs| signs.tick()).count();
        if fell_silent > 0 {
            self.changed.send_replace(());
        }
    }
}

async fn tick(detector: Weak<Detector>, every: Duration) {
    let mut clock = tokio::time::interval(every);
    clock.set_missed_tick_behavior(MissedTickBehavior::Delay);
    loop {
        clock.tick().await;
        let Some(detector) = detector.upgrade() else { return };
        detector.tick();
    }
}

/// The liveness of one other node.
#[derive(Default)]
pub(super) struct Liveness {
    /// Messages that came from it.
    heard: AtomicU64,
    seen: Mutex<LivenessState>,
}

#[derive(Default)]
struct LivenessState {
    /// The number of open streams from the node.
    streams: usize,
    /// Its address refused the last connection.
    refused: bool,
    /// The message count at the last tick; `silent` counts the ticks for which it has not changed.
    heard: u64,
    silent: u32,
}

impl Liveness {
    /// A message came from the node.
    pub(super) fn heard(&self) {
        self.heard.fetch_add(1, Ordering::Relaxed);
    }

    fn lost(&self) -> bool {
        let heard = self.heard.load(Ordering::Relaxed);
        self.seen(|seen| (seen.refused && seen.streams == 0) || (seen.heard == heard && seen.silent >= SILENT_TICKS))
    }

    /// True if the node fell silent with this tick.
    fn tick(&self) -> bool {
        let heard = self.heard.load(Ordering::Relaxed);
        self.seen(|seen| {
            seen.silent = if seen.heard == heard { seen.silent.saturating_add(1) } else { 0 };
            seen.heard = heard;
            seen.silent == SILENT_TICKS
        })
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

    fn refusal() -> io::Error {
        io::ErrorKind::ConnectionRefused.into()
    }

    // Promise fast-failover.
    #[tokio::test]
    async fn a_node_has_ended_when_its_streams_are_gone_and_its_address_refuses() {
        let detector = Arc::new(Detector::new());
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
    fn a_node_falls_silent_once_and_one_word_ends_it() {
        let detector = Detector::new();
        let changed = detector.changed();
        let signs = detector.signs(7);
        for _ in 1..SILENT_TICKS {
            detector.tick();
        }
        assert!(!detector.lost(7) && !changed.has_changed().unwrap());
        detector.tick();
        assert!(detector.lost(7) && changed.has_changed().unwrap());
        signs.heard();
        assert!(!detector.lost(7), "at once, not with the next tick");
        detector.tick();
        assert!(!detector.lost(7));
        for _ in 0..SILENT_TICKS {
            detector.tick();
        }
        assert!(detector.lost(7));
    }

    #[tokio::test]
    async fn ticks_make_the_silence() {
        let silence = Duration::from_millis(75);
        let from = tokio::time::Instant::now();
        let detector = Detector::start(silence);
        let mut changed = detector.changed();
        detector.signs(7).heard();
        tokio::time::timeout(Duration::from_secs(30), changed.changed()).await.expect("in time").unwrap();
        assert!(detector.lost(7));
        // The first tick comes at once.
        assert!(from.elapsed() >= silence - silence / SILENT_TICKS, "{:?}", from.elapsed());
    }
}
