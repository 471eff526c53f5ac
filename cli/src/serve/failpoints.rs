//! Shrinks the store of a node that a test has started, so that the node starts, or reaches the fail points, quickly.

use std::sync::Arc;

use hansard_node::{NodeConfig, Seams};
use hansard_storage::{Options, RocksOptions, Store};

/// The number of entries between two snapshots.
const SNAPSHOT_ENTRIES: u64 = 100;
/// The size of a log segment, in bytes. The test's entries are much smaller than a quarter of a segment.
const SEGMENT_BYTES: u64 = 512 << 10;
/// The environment variable that makes the disk appear full.
const FULL_DISK_VAR: &str = "FAILPOINTS_FULL_DISK";
/// The environment variable that makes a node preallocate less. System tests set it, because they start many nodes.
const SHORT_SEGMENTS_VAR: &str = "TEST_SHORT_SEGMENTS";
/// The segment size with [`SHORT_SEGMENTS_VAR`]. The largest entry still fills less than a quarter of a segment.
const SHORT_SEGMENT_BYTES: u64 = 8 << 20;

/// Adjusts the configuration of a node that a test has started. Any other node is left unchanged.
pub(super) fn prepare(config: NodeConfig, seams: Seams) -> (NodeConfig, Seams) {
    if hansard_failpoint::listen() {
        let open = |options: Options| Store::open_real(small(options), RocksOptions::default());
        (
            NodeConfig { snapshot_entries: Some(SNAPSHOT_ENTRIES), ..config },
            Seams { open: Some(Arc::new(open)), ..seams },
        )
    } else if std::env::var_os(SHORT_SEGMENTS_VAR).is_some() {
        let engine = config.engine_options();
        let open = move |options: Options| {
            let options = Options { segment_bytes: SHORT_SEGMENT_BYTES, ballast_bytes: SHORT_SEGMENT_BYTES, ..options };
            Store::open_real(options, engine)
        };
        (config, Seams { open: Some(Arc::new(open)), ..seams })
    } else {
        (config, seams)
    }
}

fn small(options: Options) -> Options {
    Options {
        segment_bytes: SEGMENT_BYTES,
        log_target_bytes: 3 * SEGMENT_BYTES,
        spare_segments: 1,
        ballast_bytes: SEGMENT_BYTES,
        stop_accepting_below: 0,
        free_ballast_below: if std::env::var_os(FULL_DISK_VAR).is_some() { u64::MAX } else { 0 },
        ..options
    }
}
