//! Opens a data directory: checks its identity and integrity, and repairs what a crash left half done.

use std::collections::BTreeMap;
use std::io;
use std::sync::atomic::Ordering;
use std::sync::{Arc, Mutex};

use hansard_domain::ShardId;
use hansard_failpoint::{self as failpoint, Point};

use crate::disk::{Disk, DiskLock};
use crate::encryption::{self, Encryptor};
use crate::engine::{View, WriteOp};
use crate::error::{OpenError, StoreError};
use crate::identity::{Identity, IdentityFile};
use crate::incarnations::Incarnations;
use crate::log::{self, Front, Ledger, LogConfig, NodeLog};
use crate::mark::{AppliedMark, LogPosition};
use crate::options::{Options, Seams};
use crate::pressure::SpaceMonitor;
use crate::shard::{Durable, ShardStore};
use crate::state::ShardRows;
use crate::state::directory::{self, ListedShard};
use crate::state::former_replica::FormerReplica;
use crate::state::row_cache::RowCache;
use crate::state::tables::Tables;
use crate::stats::Stats;
use crate::store::Inner;

/// The repair that a shard needs before it can be used.
enum Repair {
    None,
    /// Reset the log to the applied position. The rows are ahead of the log, but the log has lost no entries.
    Reset(LogPosition),
    /// Finish an interrupted removal.
    Remove,
    /// Drop the rows and rebuild them from the log. The rows belong to a removed replica, but the log belongs to its
    /// successor and is complete.
    Replay,
}

pub(crate) fn open(options: &Options, seams: Seams) -> Result<Inner, OpenError> {
    check(options)?;
    let disk = seams.disk;
    let lock = Arc::from(take_lock(disk.as_ref(), options)?);
    let stored = Identity::read(disk.as_ref())?;
    if let (Some(Identity { cluster: Some(found), .. }), Some(expected)) = (stored, options.cluster)
        && found != expected
    {
        return Err(OpenError::ForeignCluster { found, expected });
    }
    let fresh = Identity::new(options.fresh.store, options.fresh.node);
    let identity = stored.unwrap_or(fresh);
    let stats = Arc::new(Stats::default());
    let space = Arc::new(SpaceMonitor::new(Arc::clone(&disk), options, Arc::clone(&stats)));
    space.check()?;

    crate::engine::library::check_version().map_err(OpenError::Library)?;
    let encryptor = Encryptor::open(&disk, options.keys.as_deref())?;
    if let Some(encryptor) = encryptor.as_ref().filter(|_| identity.level >= encryption::LEVEL) {
        encryptor.activate().map_err(OpenError::io("writing `SEALED`"))?;
    }
    let monitor = Arc::clone(&space);
    let scanned = log::scan(LogConfig {
        disk: Arc::clone(&disk),
        store: identity.store,
        fresh: stored.is_none(),
        options,
        mode: seams.writer,
        fatal: Arc::clone(&seams.fatal),
        stats: Arc::clone(&stats),
        free_space: Box::new(move || monitor.free_ballast()),
        encryptor: encryptor.clone(),
    })?;
    let incarnations = if stored.is_some() { Incarnations::read(disk.as_ref())? } else { Incarnations::default() };
    let (mut listed, mut former_replicas, mut repairs) = (Vec::new(), BTreeMap::new(), BTreeMap::new());
    let engine = (seams.engine)(&mut |state| {
        listed = match stored {
            Some(identity) => read_directory(state, &identity)?,
            None => expect_unused(state)?,
        };
        former_replicas = directory::former_replicas(state).map_err(unreadable)?;
        repairs = compare(scanned.ledger(), &listed, &former_replicas)?;
        Ok(())
    })?;
    let log = Arc::new(scanned.start()?);
    let last_lsn = log.synced();
    let next = directory::next_keyspace(engine.as_ref()).map_err(unreadable)?;
    let pending_erasures = directory::pending_erasures(engine.as_ref()).map_err(unreadable)?;
    let tables = Arc::new(Tables::new(
        (engine, RowCache::new(options.row_cache_bytes)),
        next,
        pending_erasures,
        encryptor.clone(),
        Arc::clone(&seams.fatal),
        Arc::clone(&stats),
        Arc::clone(&lock),
    ));
    let row = directory::store_row(identity.store, identity.cluster);
    tables.write(vec![WriteOp::Put(directory::store_key().into(), row.into())]).map_err(unreadable)?;
    let file = Arc::new(IdentityFile::new(Arc::clone(&disk), Arc::clone(&seams.fatal), identity, encryptor.clone()));
    let shards = assemble(&log, &tables, &file, listed, &former_replicas, &repairs).map_err(unreadable)?;
    tables.sweep().map_err(unreadable)?;
    if stored.is_none() {
        tables.flush().map_err(unreadable)?;
        // Write `IDENTITY` last: once it exists, a missing log counts as damage.
        identity.write(disk.as_ref()).map_err(OpenError::io("writing IDENTITY"))?;
        failpoint::pass(Point::IdentityWritten);
    }
    Ok(Inner {
        identity: file,
        incarnations,
        last_lsn_at_open: last_lsn,
        disk,
        log,
        tables,
        shards: Mutex::new(shards),
        space,
        stats,
        fatal: seams.fatal,
        flush_after_bytes: options.flush_after_bytes,
        flush_after_log_bytes: options.flush_after_log_bytes,
        flushed_at: Mutex::new(0),
        encryptor,
        reencryptor: Mutex::new(None),
        background: Mutex::new(None),
        lock,
    })
}

fn check(options: &Options) -> Result<(), OpenError> {
    let segment = options.segment_bytes;
    if !segment.is_multiple_of(4096) || !(32 << 10..=1 << 31).contains(&segment) {
        return Err(OpenError::BadOption(format!(
            "invalid segment_bytes {segment}: expected a multiple of 4096 from 32 KiB to 2 GiB"
        )));
    }
    if options.queue_operations == 0 || options.batch_bytes == 0 {
        return Err(OpenError::BadOption("queue_operations and batch_bytes must not be 0".into()));
    }
    Ok(())
}

fn take_lock(disk: &dyn Disk, options: &Options) -> Result<Box<dyn DiskLock>, OpenError> {
    disk.lock("LOCK")
        .map_err(OpenError::io("locking the data directory"))?
        .ok_or_else(|| OpenError::Locked(options.dir.clone()))
}

/// Converts an error at start-up. Only an undecodable row is damage: the log also fails if the disk is full.
fn unreadable(error: StoreError) -> OpenError {
    match error {
        StoreError::Engine(error) => OpenError::Engine(error),
        StoreError::Row(_) => OpenError::damaged(error.to_string(), "state/"),
        StoreError::Log(cause) => OpenError::io("writing the log")(io::Error::other(cause)),
        StoreError::ShardGone | StoreError::Installing | StoreError::NeedsPage(_) => {
            OpenError::io("opening a shard")(io::Error::other(error))
        }
    }
}

/// Checks that the state belongs to this store, and returns its shards.
fn read_directory(state: &dyn View, identity: &Identity) -> Result<Vec<(ShardId, ListedShard)>, OpenError> {
    let row = state.get(&directory::store_key())?;
    if let Some(row) = row {
        let (store, cluster) = directory::read_store_row(&row).map_err(|e| unreadable(e.into()))?;
        if store != identity.store {
            return Err(OpenError::damaged("the state's store id does not match IDENTITY", "state/"));
        }
        if cluster.is_some() && cluster != identity.cluster {
            return Err(OpenError::damaged("IDENTITY is older than the state, or was replaced", "IDENTITY"));
        }
    }
    directory::list(state).map_err(unreadable)
}

/// Checks that the state of a directory without `IDENTITY` has no cluster and no shards. An interrupted first start may
/// have left a store id there, which is overwritten.
fn expect_unused(state: &dyn View) -> Result<Vec<(ShardId, ListedShard)>, OpenError> {
    let row = state.get(&directory::store_key())?;
    let cluster = row.map(|row| directory::read_store_row(&row)).transpose().map_err(|e| unreadable(e.into()))?;
    let listed = directory::list(state).map_err(unreadable)?;
    if cluster.is_some_and(|(_, cluster)| cluster.is_some()) || !listed.is_empty() {
        return Err(OpenError::damaged("IDENTITY is missing, but the state is not empty", "IDENTITY"));
    }
    Ok(listed)
}

/// Compares the log with the state for each shard, and returns the repairs that are needed.
fn compare(
    ledger: &Ledger,
    listed: &[(ShardId, ListedShard)],
    former_replicas: &BTreeMap<ShardId, FormerReplica>,
) -> Result<BTreeMap<ShardId, Repair>, OpenError> {
    let mut repairs = BTreeMap::new();
    let state: BTreeMap<_, _> = listed.iter().map(|(id, listed)| (*id, listed)).collect();
    for shard in ledger.shards.values() {
        let id = shard.state.id;
        let listed = state.get(&id).copied();
        if listed.is_some_and(|l| l.row.removed) {
            // An older release did not flush after a removal, so the `removed` flag may be stale and the log may belong
            // to the next replica. That is impossible if the log was purged, because a purge follows a flush.
            let is_same_replica = former_replicas.get(&id).is_some_and(|former| former.number == shard.state.number);
            let gone = is_same_replica || shard.state.purged.is_some();
            repairs.insert(id, if gone { Repair::Remove } else { Repair::Replay });
            continue;
        }
        let applied = listed.and_then(|l| l.mark.as_ref()).map(AppliedMark::position);
        let purged = shard.state.purged.map(|(_, index)| index);
        if purged > applied.map(|(_, index)| index) {
            let what = format!(
                "shard {id} is applied up to {applied:?}, but its log was purged up to {purged:?}: rows are missing"
            );
            return Err(OpenError::damaged(what, "state/"));
        }
        let (Some(applied), Some(listed)) = (applied, listed) else {
            continue;
        };
        let last = shard.state.last;
        let installed = listed.row.installed.filter(|(_, index)| purged < Some(*index));
        let at = |index| shard.position(index).or(shard.state.purged.filter(|(_, i)| *i == index));
        let repair = if last.is_none_or(|(_, index)| index < applied.1) {
            if last.map_or(0, |(_, index)| index) < listed.logged {
                let what =
                    format!("the log of shard {id} ends at {last:?}, but previously contained entry {}", listed.logged);
                return Err(OpenError::damaged(what, "log/"));
            }
            Repair::Reset(applied)
        } else if installed.is_some_and(|position| at(position.1) != Some(position)) {
            Repair::Reset(applied)
        } else if purged < Some(applied.1) && at(applied.1) != Some(applied) {
            let what = format!("shard {id} has applied {applied:?}, but its log has a different entry at that index");
            return Err(OpenError::damaged(what, "log/ or state/"));
        } else {
            Repair::None
        };
        repairs.insert(id, repair);
    }
    let in_log: Vec<ShardId> = ledger.shards.values().map(|s| s.state.id).collect();
    for (id, listed) in listed.iter().filter(|(id, _)| !in_log.contains(id)) {
        if listed.row.removed {
            repairs.insert(*id, Repair::Remove);
        } else if listed.logged > 0 {
            return Err(OpenError::damaged(format!("the log has no entries for shard {id}"), "log/"));
        } else if let Some(mark) = &listed.mark {
            repairs.insert(*id, Repair::Reset(mark.position()));
        } else {
            // The shard's creation never reached the log, so it has no vote or acked entry to preserve.
            repairs.insert(*id, Repair::Remove);
        }
    }
    Ok(repairs)
}

/// Combines the log and the state into shard handles, and performs the repairs.
fn assemble(
    log: &Arc<NodeLog>,
    tables: &Arc<Tables>,
    identity: &Arc<IdentityFile>,
    listed: Vec<(ShardId, ListedShard)>,
    former_replicas: &BTreeMap<ShardId, FormerReplica>,
    repairs: &BTreeMap<ShardId, Repair>,
) -> Result<BTreeMap<ShardId, ShardStore>, StoreError> {
    let fronts: BTreeMap<ShardId, Arc<Front>> = log.fronts().into_iter().map(|f| (f.id, f)).collect();
    for front in fronts.values() {
        let former = former_replicas.get(&front.id).filter(|former| former.number != front.number);
        if let Some(vote) = former.and_then(|former| front.inherit_from(former)) {
            // The shard's creation reached the log, but the inherited vote that follows it did not.
            let (done, saved) = Durable::new(log);
            log.save_vote(front, vote, done);
            saved.wait().map_err(|e| StoreError::Log(e.to_string()))?;
        }
    }
    let mut removed_any = false;
    for (id, listed) in listed {
        match repairs.get(&id) {
            Some(Repair::Remove) => {
                if let Some(front) = fronts.get(&id) {
                    if former_replicas.get(&id).is_none_or(|former| former.number != front.number) {
                        tables.save_former(id, &FormerReplica::of(front))?;
                    }
                    let (done, removed) = Durable::new(log);
                    log.remove(front, done);
                    removed.wait().map_err(|e| StoreError::Log(e.to_string()))?;
                }
                // `sweep` drops the shard's partial snapshots later.
                tables.finish_remove(id, listed.row.keyspace, None)?;
                removed_any = true;
            }
            Some(Repair::Replay) => {
                tracing::warn!(shard = %id, "replica was removed from this node and added again; rebuilding its state from the log");
                tables.finish_remove(id, listed.row.keyspace, None)?;
                removed_any = true;
            }
            _ => tables.adopt(id, listed),
        }
    }
    if removed_any {
        tables.flush()?;
    }
    let mut shards = BTreeMap::new();
    let ids: Vec<ShardId> = fronts.keys().chain(repairs.keys()).copied().collect();
    for id in ids {
        if matches!(repairs.get(&id), Some(Repair::Remove)) || shards.contains_key(&id) {
            continue;
        }
        let shard = match tables.shard(id) {
            Some(shard) => shard,
            None => tables.create(id)?,
        };
        let front = fronts.get(&id).map_or_else(|| log.create(id, former_replicas.get(&id)), Arc::clone);
        shard.has_former.store(former_replicas.contains_key(&id), Ordering::Relaxed);
        let rows = ShardRows { tables: Arc::clone(tables), shard, front, is_reader: false, source: None };
        let store = ShardStore { log: Arc::clone(log), rows, identity: Arc::clone(identity) };
        if let Some(Repair::Reset(position)) = repairs.get(&id) {
            store.log().purge(*position).wait().map_err(|e| StoreError::Log(e.to_string()))?;
        }
        shards.insert(id, store);
    }
    Ok(shards)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn failed_log_write_is_not_reported_as_damage() {
        let error = unreadable(StoreError::Log("no storage space".to_owned()));
        assert!(matches!(error, OpenError::Io { .. }), "{error}");
        assert!(error.to_string().contains("free space"), "{error}");
    }

    #[test]
    fn undecodable_row_is_reported_as_damage() {
        let undecodable = directory::read_store_row(&[]).expect_err("the row is empty");
        assert!(matches!(unreadable(undecodable.into()), OpenError::Damaged { .. }));
    }
}
