//! Re-encrypts, in the background, the rows that are in the clear or sealed with an older key. It runs after the first
//! key is added and after each rotation. The previous data is then removed from the disk, and the old key is no longer
//! needed.

use std::sync::{Arc, Condvar, Mutex, PoisonError, Weak};
use std::thread::JoinHandle;
use std::time::Duration;

use super::Sealer;
use crate::engine::WriteOp;
use crate::error::StoreError;
use crate::pressure::SpaceMonitor;
use crate::state::directory::{self, Keyspace, PREFIX};
use crate::state::tables::{ShardTables, Tables};

/// Bytes of rows that are looked at in one go: commits of their shard wait meanwhile, for some milliseconds.
const PIECE_BYTES: usize = 1 << 20;
/// After each piece. So it goes on at some 20 MB a second.
const REST: Duration = Duration::from_millis(50);
/// Between two looks whether there is something to do.
const LOOK: Duration = Duration::from_secs(1);

/// The thread that re-encrypts rows.
pub(crate) struct Resealer {
    stop: Arc<(Mutex<bool>, Condvar)>,
    thread: Option<JoinHandle<()>>,
}

impl Resealer {
    pub(crate) fn start(tables: &Arc<Tables>, sealer: Arc<Sealer>, space: Arc<SpaceMonitor>) -> std::io::Result<Self> {
        let stop: Arc<(Mutex<bool>, Condvar)> = Arc::default();
        let (theirs, tables) = (Arc::clone(&stop), Arc::downgrade(tables));
        let work = move || {
            while !waits(&theirs, LOOK) {
                if sealer.is_behind() && work(&theirs, &tables, &sealer, &space).is_err() {
                    // The fatal hook was called.
                    return;
                }
            }
        };
        let thread = std::thread::Builder::new().name("state-seal".into()).spawn(work)?;
        Ok(Self { stop, thread: Some(thread) })
    }
}

impl Drop for Resealer {
    fn drop(&mut self) {
        *self.stop.0.lock().unwrap_or_else(PoisonError::into_inner) = true;
        self.stop.1.notify_all();
        if let Some(thread) = self.thread.take().filter(|thread| thread.thread().id() != std::thread::current().id()) {
            // A panic there was reported by the thread itself.
            let _ = thread.join();
        }
    }
}

/// Waits; whether it is to stop.
fn waits(stop: &(Mutex<bool>, Condvar), time: Duration) -> bool {
    let stopped = stop.0.lock().unwrap_or_else(PoisonError::into_inner);
    *stop.1.wait_timeout_while(stopped, time, |stopped| !*stopped).unwrap_or_else(PoisonError::into_inner).0
}

fn work(
    stop: &(Mutex<bool>, Condvar),
    tables: &Weak<Tables>,
    sealer: &Sealer,
    space: &SpaceMonitor,
) -> Result<(), StoreError> {
    let Some(all) = tables.upgrade() else { return Ok(()) };
    if all.to_forget().is_some_and(|forgetting| forgetting.sealed_again == Some(sealer.newest)) {
        // Done: only the disk has not forgotten yet what was there before.
        return Ok(());
    }
    let (shards, mut rows, mut told) = (all.all_shards(), 0, false);
    drop(all);
    if shards.iter().any(|shard| shard.unfinished.all().next().is_some()) {
        // What has come of a snapshot may be from before the newest key: it is sealed anew once it has its shard's place, or is gone.
        return Ok(());
    }
    for shard in shards {
        let mut from = Some(Vec::new());
        while let Some(start) = from {
            while !space.is_ample() {
                if !std::mem::replace(&mut told, true) {
                    tracing::warn!("disk space is low; postponing re-encryption with the newest cluster key");
                }
                if waits(stop, LOOK) {
                    return Ok(());
                }
            }
            let Some(tables) = tables.upgrade() else { return Ok(()) };
            let piece = tables.seal_again(&shard, sealer, start)?;
            (from, rows) = (piece.0, rows + piece.1);
            drop(tables);
            if waits(stop, REST) {
                return Ok(());
            }
        }
    }
    tracing::info!(rows, key = %sealer.newest, "state re-encrypted with the newest cluster key; old copies on disk will be removed later");
    tables.upgrade().map_or(Ok(()), |tables| tables.forget_all())
}

impl Tables {
    /// Seals a piece of a shard's rows, from a key on; where the next one begins, if there is one, and how many rows were sealed.
    fn seal_again(
        &self,
        shard: &ShardTables,
        sealer: &Sealer,
        from: Vec<u8>,
    ) -> Result<(Option<Vec<u8>>, usize), StoreError> {
        let _one = shard.writing();
        let keyspace: Keyspace = {
            let current = shard.current();
            if current.gone {
                return Ok((None, 0));
            }
            current.row.keyspace
        };
        let (start, end) = (directory::keyspace_start(keyspace), directory::keyspace_start(keyspace + 1));
        // Another generation took the place of this one: it was sealed when it came.
        let from = if from.starts_with(&start) || from.is_empty() { from.max(start) } else { return Ok((None, 0)) };
        let (mut ops, mut left, mut next, mut failed) = (Vec::new(), PIECE_BYTES, None, None);
        let scanned = self.engine.scan(&from, &end, false, &mut |key, row| {
            if left == 0 {
                next = Some(key.to_vec());
                return false;
            }
            left = left.saturating_sub(key.len() + row.len());
            let put = &mut |table: u8, key: &[u8], value: Vec<u8>| {
                ops.push(WriteOp::Put(directory::row_key(keyspace, table, key).into(), value.into()));
            };
            failed = sealer.seal_again(key[PREFIX - 1], &key[PREFIX..], row, put).err();
            failed.is_none()
        });
        scanned.and(failed.map_or(Ok(()), Err)).map_err(|error| self.failed(error))?;
        let rows = ops.len();
        if rows > 0 {
            self.write(ops)?;
        }
        Ok((next, rows))
    }
}
