//! Re-encrypts, in the background, the rows that are unencrypted or encrypted with an older key. It runs after the
//! first key is added and after each rotation. The previous data is then scrubbed from the disk, and the old key is no
//! longer needed.

use std::sync::{Arc, Condvar, Mutex, PoisonError, Weak};
use std::thread::JoinHandle;
use std::time::Duration;

use super::Encryptor;
use crate::engine::WriteOp;
use crate::error::StoreError;
use crate::pressure::SpaceMonitor;
use crate::state::directory::{self, Keyspace, PREFIX};
use crate::state::tables::{ShardTables, Tables};

/// The bytes of rows processed in one step. The shard's commits wait meanwhile, for a few milliseconds.
const PIECE_BYTES: usize = 1 << 20;
/// The pause after each step, which limits the rate to about 20 MB per second.
const PAUSE: Duration = Duration::from_millis(50);
/// How often to check whether re-encryption is needed.
const POLL_INTERVAL: Duration = Duration::from_secs(1);

pub(crate) struct Reencryptor {
    stop: Arc<(Mutex<bool>, Condvar)>,
    thread: Option<JoinHandle<()>>,
}

impl Reencryptor {
    pub(crate) fn start(
        tables: &Arc<Tables>,
        encryptor: Arc<Encryptor>,
        space: Arc<SpaceMonitor>,
    ) -> std::io::Result<Self> {
        let stop: Arc<(Mutex<bool>, Condvar)> = Arc::default();
        let (thread_stop, tables) = (Arc::clone(&stop), Arc::downgrade(tables));
        let work = move || {
            while !sleep_or_stop(&thread_stop, POLL_INTERVAL) {
                if encryptor.needs_reencryption() && work(&thread_stop, &tables, &encryptor, &space).is_err() {
                    // The fatal hook has already been called.
                    return;
                }
            }
        };
        let thread = std::thread::Builder::new().name("state-seal".into()).spawn(work)?;
        Ok(Self { stop, thread: Some(thread) })
    }
}

impl Drop for Reencryptor {
    fn drop(&mut self) {
        *self.stop.0.lock().unwrap_or_else(PoisonError::into_inner) = true;
        self.stop.1.notify_all();
        if let Some(thread) = self.thread.take().filter(|thread| thread.thread().id() != std::thread::current().id()) {
            // If the thread panicked, it has already reported the panic.
            let _ = thread.join();
        }
    }
}

/// Sleeps for `time` or until stopped, and returns whether the thread must stop.
fn sleep_or_stop(stop: &(Mutex<bool>, Condvar), time: Duration) -> bool {
    let stopped = stop.0.lock().unwrap_or_else(PoisonError::into_inner);
    *stop.1.wait_timeout_while(stopped, time, |stopped| !*stopped).unwrap_or_else(PoisonError::into_inner).0
}

fn work(
    stop: &(Mutex<bool>, Condvar),
    tables: &Weak<Tables>,
    encryptor: &Encryptor,
    space: &SpaceMonitor,
) -> Result<(), StoreError> {
    let Some(all) = tables.upgrade() else { return Ok(()) };
    if all.pending_erasures().is_some_and(|pending| pending.reencrypted_with == Some(encryptor.newest)) {
        // All rows are re-encrypted. Only the scrub of their old versions is pending.
        return Ok(());
    }
    let (shards, mut rows, mut warned) = (all.all_shards(), 0, false);
    drop(all);
    if shards.iter().any(|shard| shard.partial().is_some()) {
        // A partial snapshot may be encrypted with an older key. Wait until it has been installed or dropped.
        return Ok(());
    }
    for shard in shards {
        let mut from = Some(Vec::new());
        while let Some(start) = from {
            while !space.is_ample() {
                if !std::mem::replace(&mut warned, true) {
                    tracing::warn!("disk space is low; postponing re-encryption with the newest cluster key");
                }
                if sleep_or_stop(stop, POLL_INTERVAL) {
                    return Ok(());
                }
            }
            let Some(tables) = tables.upgrade() else { return Ok(()) };
            let piece = tables.reencrypt_piece(&shard, encryptor, start)?;
            (from, rows) = (piece.0, rows + piece.1);
            drop(tables);
            if sleep_or_stop(stop, PAUSE) {
                return Ok(());
            }
        }
    }
    tracing::info!(rows, key = %encryptor.newest, "state re-encrypted with the newest cluster key; old copies on disk will be removed later");
    tables.upgrade().map_or(Ok(()), |tables| tables.schedule_full_scrub())
}

impl Tables {
    /// Re-encrypts one piece of a shard's rows, starting at the key `from`. Returns the first key of the next piece, if
    /// any, and the number of rows written.
    fn reencrypt_piece(
        &self,
        shard: &ShardTables,
        encryptor: &Encryptor,
        from: Vec<u8>,
    ) -> Result<(Option<Vec<u8>>, usize), StoreError> {
        let _guard = shard.writing();
        let keyspace: Keyspace = {
            let current = shard.current();
            if current.removed {
                return Ok((None, 0));
            }
            current.row.keyspace
        };
        let (start, end) = (directory::keyspace_start(keyspace), directory::keyspace_start(keyspace + 1));
        // If `from` is in another keyspace, a snapshot has replaced the rows, and they were encrypted on arrival.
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
            failed = encryptor.reencrypt_row(key[PREFIX - 1], &key[PREFIX..], row, put).err();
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
