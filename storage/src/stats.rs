//! Counters of the store, plain atomics that a metrics registry reads.

use std::sync::atomic::{AtomicU64, Ordering};

use crate::durations::DurationHistogram;

macro_rules! stats {
    ($($(#[$doc:meta])* $name:ident),* $(,)?) => {
        #[derive(Debug, Default)]
        pub struct Stats {
            $($(#[$doc])* pub $name: AtomicU64,)*
            /// The durations of log file syncs.
            pub sync_durations: DurationHistogram,
            pub(crate) writer: WriterActivity,
        }

        /// A copy of the counters and gauges.
        #[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
        pub struct StatsView { $($(#[$doc])* pub $name: u64,)* }

        impl Stats {
            /// Reads all values. They are not read atomically as a group.
            pub fn view(&self) -> StatsView {
                StatsView { $($name: self.$name.load(Ordering::Relaxed),)* }
            }
        }
    };
}

stats! {
    /// Syncs of log files, including those for tail marks.
    fsyncs,
    /// Bytes written to log files, including tail marks and padding.
    log_bytes_written,
    /// Synced batches.
    batches,
    /// Records in synced batches.
    records,
    /// Operations currently queued for the writer.
    queue_depth,
    /// Bytes currently queued for the writer.
    queue_bytes,
    /// The current size of all log segments.
    log_bytes,
    /// The current size of the cached recent entries.
    tail_cache_bytes,
    /// Entries read from disk because they were no longer in memory.
    log_disk_reads,
    /// Entries copied to the end of the log because they pinned an old segment.
    relocated_entries,
    /// Bytes written to the state engine, before its write amplification.
    state_bytes_written,
    /// Flushes of the state.
    flushes,
    /// Free bytes of the disk at the last probe.
    free_bytes,
    /// How long the oldest erased data has been waiting to leave the disk, in seconds. The node sets it.
    erasure_age_s,
    /// Bytes of rows whose checksums were verified in the background.
    verified_bytes,
    /// Reads of the state that have failed without ending the process.
    failed_reads,
    /// Reads of the log that have found a damaged entry without ending the process.
    damaged_log_reads,
    /// Log reads of a backup that no replica could serve. The node counts them.
    backup_gaps,
    /// Bytes of keys and values read from the state, except by the verification.
    state_bytes_read,
    /// Range scans of a shard's current rows that reached the engine.
    state_scans,
}

impl Stats {
    pub(crate) fn add(counter: &AtomicU64, n: u64) {
        counter.fetch_add(n, Ordering::Relaxed);
    }

    pub(crate) fn set(gauge: &AtomicU64, n: u64) {
        gauge.store(n, Ordering::Relaxed);
    }
}

/// Counts the starts and ends of the writer thread's writes, so it is odd during a write.
#[derive(Debug, Default)]
pub(crate) struct WriterActivity(AtomicU64);

impl WriterActivity {
    pub(crate) fn begin(&self) {
        self.0.fetch_or(1, Ordering::Relaxed);
    }

    pub(crate) fn end(&self) {
        self.0.fetch_add(1, Ordering::Relaxed);
    }

    pub(crate) fn current(&self) -> Option<u64> {
        Some(self.0.load(Ordering::Relaxed)).filter(|count| count % 2 == 1)
    }
}
