//! Caches a shard's snapshot while it is being sent, or while an interrupted transfer may still resume.
//!
//! All followers that need a snapshot get the same one while it is still usable. After an interruption it is kept for a
//! while, so that the next attempt resumes where the last one stopped. The log after the snapshot is not purged while
//! the transfer makes progress, nor until the receiver has that log. Otherwise the snapshot would be useless on
//! arrival. Only disk space limits how long the log is kept this way.

use std::collections::HashMap;
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError, Weak};
use std::time::Duration;

use hansard_domain::bug::{self, Bug};
use hansard_storage::{ShardStore, SnapshotError, SnapshotSource};
use tokio::sync::watch;
use tokio::time::Instant;

/// How often to check whether the log must still be kept. At 100 MB/s the log grows by 100 MB in between.
const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// One shard's cached snapshot, if any. The cache is dropped with the shard's state machine, even if tasks still wait
/// on it.
pub(super) struct SnapshotCache {
    /// The newest snapshot. It stays alive while a sender or `kept` holds it.
    current: Mutex<Weak<Outgoing>>,
    kept: Mutex<Interrupted>,
    held: watch::Sender<usize>,
    /// When a follower last made progress with a snapshot, or with the log that follows it.
    last_progress: Mutex<Instant>,
    /// How long the log is kept for a follower that makes no progress.
    keep: Duration,
    chunk_bytes: usize,
}

/// The snapshot of an interrupted transfer. The counter ensures that a timer clears only the interruption that set it.
#[derive(Default)]
struct Interrupted {
    outgoing: Option<Arc<Outgoing>>,
    interruptions: u64,
}

/// A snapshot that is being sent or is ready to be sent.
pub struct Outgoing {
    pub(super) source: Arc<SnapshotSource>,
    /// The feature level of the snapshot's rows.
    pub(super) level: u64,
    cache: Weak<SnapshotCache>,
    /// The hold on the log, taken when the first follower starts to receive the snapshot.
    hold: OnceLock<Arc<Hold>>,
}

/// A guard that prevents the log after a snapshot from being purged.
pub(super) struct Hold(Weak<SnapshotCache>);

impl Hold {
    /// Returns the time since any follower last made progress.
    fn idle_time(&self) -> Duration {
        self.0.upgrade().map_or(Duration::MAX, |cache| cache.idle_time())
    }
}

impl Drop for Hold {
    fn drop(&mut self) {
        if let Some(cache) = self.0.upgrade() {
            cache.held.send_modify(|held| *held -= 1);
        }
    }
}

/// The log holds of nodes that have installed a shard's snapshot, but have not yet received the log that follows it.
#[derive(Default)]
pub(super) struct Delivered(Mutex<HashMap<u64, Arc<Hold>>>);

impl Delivered {
    /// Keeps the log for a node that has installed a snapshot, until it catches up or makes no progress for `keep`.
    #[expect(clippy::disallowed_methods, reason = "ends with the hold on the log")]
    pub(super) fn hold_for(self: &Arc<Self>, node: u64, outgoing: &Outgoing, keep: Duration) {
        let hold = outgoing.hold();
        let (delivered, this) = (Arc::downgrade(self), Arc::downgrade(&hold));
        tokio::spawn(async move {
            while let Some(idle) = this.upgrade().map(|hold| hold.idle_time()).filter(|idle| *idle < keep) {
                tokio::time::sleep(keep - idle).await;
            }
            if let Some(delivered) = delivered.upgrade() {
                delivered.forget(node, |hold| Weak::as_ptr(&this) == Arc::as_ptr(hold));
            }
        });
        let before = lock(&self.0).insert(node, hold);
        drop(before);
    }

    /// Records that `node` has made progress with the log that follows its snapshot.
    pub(super) fn record_progress(&self, node: u64) {
        let cache = lock(&self.0).get(&node).and_then(|hold| hold.0.upgrade());
        if let Some(cache) = cache {
            cache.record_progress();
        }
    }

    /// Releases the hold of a node that has caught up.
    pub(super) fn caught_up(&self, node: u64) {
        self.forget(node, |_| true);
    }

    fn forget(&self, node: u64, which: impl Fn(&Arc<Hold>) -> bool) {
        let mut all = lock(&self.0);
        let removed = if all.get(&node).is_some_and(which) { all.remove(&node) } else { None };
        drop(all);
        drop(removed);
    }
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

impl SnapshotCache {
    pub(super) fn new(keep: Duration, chunk_bytes: usize) -> Arc<SnapshotCache> {
        let (held, last_progress) = (watch::Sender::new(0), Mutex::new(Instant::now()));
        Arc::new(SnapshotCache {
            current: Mutex::default(),
            kept: Mutex::default(),
            held,
            last_progress,
            keep,
            chunk_bytes,
        })
    }

    /// Returns the cached snapshot if the log still continues from it, or else a new one of the current rows.
    pub(super) fn current(self: &Arc<Self>, store: &ShardStore) -> Result<Arc<Outgoing>, SnapshotError> {
        let mut current = lock(&self.current);
        let purged = store.log().bounds().purged.map(|(_, index)| index);
        if let Some(outgoing) = current.upgrade().filter(|outgoing| Some(outgoing.source.mark().index) >= purged) {
            return Ok(outgoing);
        }
        let source = store.snapshot_with_chunk_size(self.chunk_bytes)?;
        let outgoing =
            Arc::new(Outgoing { source, level: store.level(), cache: Arc::downgrade(self), hold: OnceLock::new() });
        *current = Arc::downgrade(&outgoing);
        Ok(outgoing)
    }

    fn record_progress(&self) {
        *lock(&self.last_progress) = Instant::now();
    }

    fn idle_time(&self) -> Duration {
        lock(&self.last_progress).elapsed()
    }
}

/// Waits until the log no longer has to be kept for a snapshot.
///
/// That is when no follower needs the log, when no follower has made progress for `keep`, or when the disk is short of
/// space. A follower that loses the log this way needs a later snapshot.
pub(super) async fn wait_until_released(cache: &Weak<SnapshotCache>, store: &ShardStore) {
    let started = Instant::now();
    loop {
        // The cache is dropped with the shard's state machine.
        let Some((mut held, idle, keep)) =
            cache.upgrade().map(|cache| (cache.held.subscribe(), cache.idle_time(), cache.keep))
        else {
            return;
        };
        let waited = if bug::is(Bug::LogPurgedDuringTransfer) { started.elapsed() } else { idle };
        if *held.borrow() == 0 || waited >= keep {
            return;
        }
        if !store.has_room_for_log() {
            tracing::warn!(shard = %store.id(), "not enough disk space to retain the log for a lagging replica");
            return;
        }
        if let Ok(Err(_)) =
            tokio::time::timeout(POLL_INTERVAL.min(keep - waited), held.wait_for(|held| *held == 0)).await
        {
            return;
        }
    }
}

impl Outgoing {
    /// Keeps the log that follows this snapshot. Called only once a follower responds, because unreachable nodes are
    /// retried indefinitely.
    pub(super) fn hold(&self) -> Arc<Hold> {
        let hold = || {
            if let Some(cache) = self.cache.upgrade() {
                cache.record_progress();
                cache.held.send_modify(|held| *held += 1);
            }
            Arc::new(Hold(self.cache.clone()))
        };
        self.hold.get_or_init(hold).clone()
    }

    /// Records that a follower has accepted a chunk of this snapshot.
    pub(super) fn record_progress(&self) {
        if let Some(cache) = self.cache.upgrade() {
            cache.record_progress();
        }
    }

    /// Records that the transfer succeeded, so the snapshot is no longer kept for a retry.
    pub(super) fn sent(self: &Arc<Self>) {
        let Some(cache) = self.cache.upgrade() else { return };
        let mut kept = lock(&cache.kept);
        if kept.outgoing.as_ref().is_some_and(|kept| Arc::ptr_eq(kept, self)) {
            let removed = kept.outgoing.take();
            drop(kept);
            drop(removed);
        }
    }

    /// Keeps the snapshot for `keep` after an interrupted transfer, so that the next attempt can resume.
    #[expect(clippy::disallowed_methods, reason = "a timer")]
    pub(super) fn interrupted(self: Arc<Self>, keep: Duration) {
        let Some(cache) = self.cache.upgrade() else { return };
        let before = {
            let mut kept = lock(&cache.kept);
            kept.interruptions += 1;
            let (weak, interruption) = (Arc::downgrade(&cache), kept.interruptions);
            tokio::spawn(async move {
                tokio::time::sleep(keep).await;
                if let Some(cache) = weak.upgrade() {
                    let mut kept = lock(&cache.kept);
                    let removed = if kept.interruptions == interruption { kept.outgoing.take() } else { None };
                    drop(kept);
                    drop(removed);
                }
            });
            kept.outgoing.replace(self)
        };
        drop(before);
    }
}
