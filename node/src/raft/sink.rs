//! The interface through which applied events leave the state machine.

use std::sync::Arc;

use hansard_domain::{Batch, RoomEvent, RoomUpdates, ShardId, read::room_list::ListChange};

/// The result of an apply, from which events are built on demand.
#[derive(Debug, Default)]
pub struct Applied {
    pub(super) batches: Vec<Arc<Batch>>,
    pub(super) updates: RoomUpdates,
}

impl Applied {
    /// Returns the resulting room events, in order.
    pub fn events(&self) -> impl Iterator<Item = RoomEvent> {
        self.updates.events(&self.batches)
    }
}

/// Receives the results of apply. The shard's apply task calls it in log order, after the rows are committed, even on a
/// replica that is not serving. Implementations must not block or call back into the shard.
pub trait ApplySink: Send + Sync + 'static {
    /// Called after entries were added to rooms.
    fn applied(&self, shard: ShardId, applied: &Applied);
    /// Called after a snapshot replaced the shard's rows. Subscribers must re-read the rows.
    fn replaced(&self, shard: ShardId);
    /// Called after the replica loaded its rows, at startup or from a snapshot. The rows include the log up to the
    /// given term and index.
    fn loaded(&self, _shard: ShardId, _position: (u64, u64)) {}
    /// Called after the log was applied up to the given term and index, with the resulting changes to each user's list
    /// of rooms.
    fn advanced(&self, _shard: ShardId, _position: (u64, u64), _changes: &[ListChange]) {}
}

/// A sink that discards everything, for shards without subscribers and for tests.
#[derive(Clone, Copy, Debug, Default)]
pub struct NoSink;

impl ApplySink for NoSink {
    fn applied(&self, _: ShardId, _: &Applied) {}
    fn replaced(&self, _: ShardId) {}
}
