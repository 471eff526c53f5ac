//! A common interface to the two kinds of state machine: room shards and `meta`.

use std::sync::Arc;
use std::time::{SystemTime, UNIX_EPOCH};

use bytes::Bytes;
use hansard_domain::archive::PageId;
use hansard_domain::bug::{self, Bug};
use hansard_domain::meta::{Meta, MetaBatch, MetaView};
use hansard_domain::tree::Frontier;
use hansard_domain::{Batch, Change, Key, RequestId, Shard, ShardId, Table};
use hansard_storage::{ShardRows, StoreError};
use tokio::sync::watch;

use super::entry::batch_of;
use super::proposal::{Decoded, Outcomes};
use super::sink::Applied;

/// A shard's state machine and its in-memory state.
pub enum Machine {
    Rooms(Box<Shard>),
    /// The `meta` shard (nodes, placement, users), and the channel on which its view is published after each commit.
    Meta(Box<Meta>, watch::Sender<Arc<MetaView>>),
}

/// The effects of applying the commands of several entries.
pub struct Effects {
    pub changes: Vec<Change>,
    /// The events for the rooms' subscribers.
    pub applied: Applied,
    /// Outcomes of each batch, in order.
    pub outcomes: Vec<Outcomes>,
    /// The rows from which data was erased.
    pub erased: Vec<(Table, Key)>,
    /// The commands that had no effect because they need an archived page, each with that page.
    pub archived: Vec<(RequestId, PageId)>,
}

/// Why a batch was not applied. Either error stops the replica, since skipping an entry would make it diverge.
#[derive(Debug, thiserror::Error)]
pub enum MachineError {
    #[error(transparent)]
    Store(#[from] StoreError),
    /// An entry is not a valid batch for this kind of shard.
    #[error("cannot decode a committed entry: {0}; keep the data directory, and upgrade or report a bug")]
    Batch(String),
}

/// The size and root of a shard's audit log, which must be equal on all replicas at the same applied index.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct RecordHead {
    pub size: u64,
    pub root: [u8; 32],
}

impl Machine {
    /// Loads the state machine from `rows`, with a row cache of `cache_bytes`. For `meta`, also publishes the loaded
    /// state to `view`, which room shards do not use.
    pub fn load(
        id: ShardId,
        rows: &ShardRows,
        view: &watch::Sender<Arc<MetaView>>,
        cache_bytes: usize,
    ) -> Result<Machine, MachineError> {
        if id == ShardId::META {
            let meta = Meta::load(rows)?;
            view.send_replace(Arc::new(meta.view().clone()));
            Ok(Machine::Meta(Box::new(meta), view.clone()))
        } else {
            let (rooms, members) = cached_rows(cache_bytes);
            Ok(Machine::Rooms(Box::new(Shard::load_with_caches(id, rows, rooms, members)?)))
        }
    }

    pub fn decode(&self, payload: &Bytes) -> Result<Decoded, MachineError> {
        decode(matches!(self, Machine::Meta(..)), payload)
    }

    /// Applies the batches in order, as one step. The rows depend only on the batches, so replicas stay equal even if
    /// they group them differently.
    pub fn apply(&mut self, rows: &ShardRows, batches: Vec<Decoded>) -> Result<Effects, MachineError> {
        match self {
            Machine::Rooms(shard) => {
                let mut parts = batches.into_iter().map(room_batch).collect::<Result<Vec<_>, _>>()?;
                if bug::is(Bug::ApplyReadsClock) {
                    parts.iter_mut().for_each(stamp_with_local_clock);
                }
                let counts: Vec<usize> = parts.iter().map(|batch| batch.commands.len()).collect();
                let mut applied = shard.apply(rows, &parts.iter().map(Arc::as_ref).collect::<Vec<_>>())?;
                let outcomes = split(std::mem::take(&mut applied.outcomes), &counts);
                let outcomes = outcomes.into_iter().map(Outcomes::Room).collect();
                let hansard_domain::Applied { changes, updates, erased, archived, .. } = applied;
                let command = |at| parts.iter().flat_map(|batch| &batch.commands).nth(at);
                let archived =
                    archived.into_iter().filter_map(|(at, page)| Some((command(at)?.request, page))).collect();
                Ok(Effects { changes, applied: Applied { batches: parts, updates }, outcomes, erased, archived })
            }
            Machine::Meta(meta, _) => {
                let parts = batches.into_iter().map(meta_batch).collect::<Result<Vec<_>, _>>()?;
                let counts: Vec<usize> = parts.iter().map(|batch| batch.commands.len()).collect();
                let applied = meta.apply(rows, &parts.iter().map(Arc::as_ref).collect::<Vec<_>>())?;
                let outcomes = split(applied.outcomes, &counts).into_iter().map(Outcomes::Meta).collect();
                let (changes, erased) = (applied.changes, applied.erased);
                Ok(Effects { changes, applied: Applied::default(), outcomes, erased, archived: Vec::new() })
            }
        }
    }

    /// Publishes the view of `meta` after a commit. Does nothing for a room shard.
    pub fn committed(&self) {
        if let Machine::Meta(meta, view) = self {
            view.send_replace(Arc::new(meta.view().clone()));
        }
    }

    /// Estimates the memory that the cached rows use.
    pub fn cache_bytes(&self) -> usize {
        match self {
            Machine::Rooms(shard) => shard.cached_rows() * CACHED_ROW_BYTES,
            Machine::Meta(..) => 0,
        }
    }

    /// The feature level in force after the last apply.
    pub fn level(&self) -> u64 {
        match self {
            Machine::Rooms(shard) => shard.level(),
            Machine::Meta(meta, _) => meta.view().level(),
        }
    }

    /// Returns the audit log's Merkle tree as of the last apply.
    pub fn record(&self) -> &Frontier {
        match self {
            Machine::Rooms(shard) => shard.record(),
            Machine::Meta(meta, _) => meta.record(),
        }
    }
}

fn decode(meta: bool, payload: &Bytes) -> Result<Decoded, MachineError> {
    let bytes = batch_of(payload);
    let text = |error: &dyn std::error::Error| MachineError::Batch(error.to_string());
    Ok(match meta {
        false => Decoded::Room(Arc::new(Batch::decode(&bytes).map_err(|e| text(&e))?)),
        true => Decoded::Meta(Arc::new(MetaBatch::decode(&bytes).map_err(|e| text(&e))?)),
    })
}

impl Decoded {
    pub fn read(shard: ShardId, payload: &Bytes) -> Result<Self, MachineError> {
        decode(shard == ShardId::META, payload)
    }
}

/// The memory used by one cached room, member or user's newest request, including table overhead.
const CACHED_ROW_BYTES: usize = 200;

/// How many rooms and members fit into a cache of `bytes`. Each room is assumed to have four active members, each with
/// a member row and a newest request.
fn cached_rows(bytes: usize) -> (usize, usize) {
    let rooms = bytes / CACHED_ROW_BYTES / 9;
    (rooms, 4 * rooms)
}

/// Injects a deliberate bug for tests: see [`Bug::ApplyReadsClock`].
fn stamp_with_local_clock(batch: &mut Arc<Batch>) {
    let now = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
    Arc::make_mut(batch).commands.iter_mut().for_each(|command| command.stamp_us = now.as_micros() as i64);
}

fn room_batch(decoded: Decoded) -> Result<Arc<Batch>, MachineError> {
    match decoded {
        Decoded::Room(batch) => Ok(batch),
        Decoded::Meta(_) => Err(MachineError::Batch("meta batch in a room shard".to_owned())),
    }
}

fn meta_batch(decoded: Decoded) -> Result<Arc<MetaBatch>, MachineError> {
    match decoded {
        Decoded::Meta(batch) => Ok(batch),
        Decoded::Room(_) => Err(MachineError::Batch("room batch in meta".to_owned())),
    }
}

fn split<T>(outcomes: Vec<T>, counts: &[usize]) -> Vec<Vec<T>> {
    assert_eq!(outcomes.len(), counts.iter().sum::<usize>(), "each command has one outcome");
    let mut outcomes = outcomes.into_iter();
    counts.iter().map(|&count| outcomes.by_ref().take(count).collect()).collect()
}
