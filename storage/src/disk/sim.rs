//! An in-memory disk that loses, tears and corrupts writes like a real disk, deterministically from a seed.

use std::collections::BTreeMap;
use std::io;
use std::sync::{Arc, Condvar, Mutex, MutexGuard};
use std::time::Duration;

use bytes::Bytes;

use super::{Disk, DiskFile, DiskLock};
use crate::locked;

/// The unit that a crash keeps or loses. Devices write single sectors atomically, but not whole batches.
const SECTOR: usize = 512;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct SimDiskFaults {
    /// After this many successful writes, the next write fails with EIO, having written only some of its sectors.
    pub write_error_after: Option<u64>,
    /// After this many successful syncs, the next sync fails with EIO and makes a random subset of the writes durable.
    /// Later syncs succeed.
    pub sync_error_after: Option<u64>,
    /// The disk's capacity in bytes. Exceeding it fails with ENOSPC.
    pub capacity: Option<u64>,
}

#[derive(Clone, Default)]
struct File {
    live: Vec<u8>,
    durable: Vec<u8>,
    /// Sectors written since the last sync.
    dirty: std::collections::BTreeSet<usize>,
}

struct Inner {
    files: BTreeMap<u64, File>,
    names: BTreeMap<String, u64>,
    durable_names: BTreeMap<String, u64>,
    next_file: u64,
    locked: bool,
    /// Incremented by every crash or kill, which invalidates the handles opened before.
    incarnation: u64,
    rng_state: u64,
    faults: SimDiskFaults,
    /// The number of injected EIOs returned since the last crash or kill.
    injected_errors: u64,
}

/// A deterministic in-memory disk. Clones share its files, as two processes would.
#[derive(Clone)]
pub struct SimDisk {
    inner: Arc<Mutex<Inner>>,
    /// See [`SimDisk::delay_syncs`]. The condition variable signals a change.
    sync_delay: Arc<(Mutex<Duration>, Condvar)>,
}

fn eio() -> io::Error {
    rustix::io::Errno::IO.into()
}

impl Inner {
    /// Returns the next random number (splitmix64).
    fn next_random(&mut self) -> u64 {
        self.rng_state = self.rng_state.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mut z = self.rng_state;
        z = (z ^ (z >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        z = (z ^ (z >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        z ^ (z >> 31)
    }

    fn end_incarnation(&mut self) {
        self.incarnation += 1;
        self.locked = false;
        self.injected_errors = 0;
    }

    fn used(&self) -> u64 {
        self.names.values().filter_map(|id| self.files.get(id)).map(|f| f.live.len() as u64).sum()
    }

    /// Decides randomly for each unsynced sector of a file whether it becomes durable or is lost.
    fn persist_random_sectors(&mut self, id: u64) {
        let dirty = std::mem::take(&mut self.files.get_mut(&id).expect("file exists").dirty);
        for sector in dirty {
            let keep = self.next_random().is_multiple_of(2);
            let file = self.files.get_mut(&id).expect("file exists");
            let (from, to) = (sector * SECTOR, ((sector + 1) * SECTOR).min(file.live.len()));
            if keep && to <= file.durable.len() {
                file.durable[from..to].copy_from_slice(&file.live[from..to]);
            }
        }
    }

    fn add(&mut self, name: &str, bytes: Vec<u8>) -> io::Result<u64> {
        let old = self.names.get(name).and_then(|id| self.files.get(id)).map_or(0, |f| f.live.len() as u64);
        if self.faults.capacity.is_some_and(|c| self.used() - old + bytes.len() as u64 > c) {
            return Err(io::ErrorKind::StorageFull.into());
        }
        let id = self.next_file;
        self.next_file += 1;
        self.files.insert(id, File { durable: bytes.clone(), live: bytes, ..File::default() });
        self.names.insert(name.to_owned(), id);
        Ok(id)
    }
}

/// Counts down to a planned fault, and returns whether it fires now.
fn fault_fires(plan: &mut Option<u64>) -> bool {
    match plan {
        Some(0) => {
            *plan = None;
            true
        }
        Some(left) => {
            *left -= 1;
            false
        }
        None => false,
    }
}

impl SimDisk {
    /// Creates an empty disk whose random faults are derived from `seed`.
    pub fn new(seed: u64) -> Self {
        let inner = Inner {
            files: BTreeMap::new(),
            names: BTreeMap::new(),
            durable_names: BTreeMap::new(),
            next_file: 0,
            locked: false,
            incarnation: 0,
            rng_state: seed,
            faults: SimDiskFaults::default(),
            injected_errors: 0,
        };
        Self { inner: Arc::new(Mutex::new(inner)), sync_delay: Arc::default() }
    }

    fn inner(&self) -> MutexGuard<'_, Inner> {
        locked(&self.inner)
    }

    pub fn set_faults(&self, faults: SimDiskFaults) {
        self.inner().faults = faults;
    }

    /// Makes each file sync block its thread for this much real time. A change releases the syncs that are waiting.
    pub fn delay_syncs(&self, delay: Duration) {
        *locked(&self.sync_delay.0) = delay;
        self.sync_delay.1.notify_all();
    }

    fn wait_for_sync(&self) {
        let current = locked(&self.sync_delay.0);
        let delay = *current;
        if !delay.is_zero() {
            drop(self.sync_delay.1.wait_timeout_while(current, delay, |current| *current == delay));
        }
    }

    /// Returns the number of injected EIOs since the last crash or kill.
    pub fn injected_errors(&self) -> u64 {
        self.inner().injected_errors
    }

    pub fn used_bytes(&self) -> u64 {
        self.inner().used()
    }

    /// Simulates a power failure. Unsynced sectors are kept or lost at random, unsynced names are lost, open handles
    /// become invalid, and the lock is released.
    pub fn crash(&self) {
        let mut inner = self.inner();
        let ids: Vec<u64> = inner.files.keys().copied().collect();
        for id in ids {
            inner.persist_random_sectors(id);
            let file = inner.files.get_mut(&id).expect("file exists");
            file.live = file.durable.clone();
        }
        inner.names = inner.durable_names.clone();
        let kept: std::collections::BTreeSet<u64> = inner.names.values().copied().collect();
        inner.files.retain(|id, _| kept.contains(id));
        inner.end_incarnation();
        inner.faults = SimDiskFaults { capacity: inner.faults.capacity, ..SimDiskFaults::default() };
    }

    /// Simulates killing the process. The page cache survives, open handles become invalid, and the lock is released.
    pub fn kill(&self) {
        self.inner().end_incarnation();
    }

    /// Copies the disk like a volume snapshot. The copy has the current content, but no open handles and no lock.
    pub fn copy(&self) -> Self {
        let inner = self.inner();
        let copied = Inner {
            files: inner.files.clone(),
            names: inner.names.clone(),
            durable_names: inner.durable_names.clone(),
            next_file: inner.next_file,
            locked: false,
            incarnation: 0,
            rng_state: inner.rng_state,
            faults: SimDiskFaults::default(),
            injected_errors: 0,
        };
        Self { inner: Arc::new(Mutex::new(copied)), sync_delay: Arc::default() }
    }

    /// Flips one bit of a file, durably.
    pub fn flip_bit(&self, name: &str, offset: usize, bit: u8) {
        self.edit(name, |bytes| bytes[offset] ^= 1 << bit);
    }

    /// Durably modifies a file, bypassing the store.
    pub fn edit(&self, name: &str, change: impl FnOnce(&mut Vec<u8>)) {
        let mut inner = self.inner();
        let id = inner.names[name];
        let file = inner.files.get_mut(&id).expect("file exists");
        change(&mut file.live);
        file.durable = file.live.clone();
        file.dirty.clear();
    }

    pub fn names(&self) -> Vec<String> {
        self.inner().names.keys().cloned().collect()
    }
}

struct SimFile {
    disk: SimDisk,
    id: u64,
    incarnation: u64,
    len: u64,
}

impl SimFile {
    fn alive(&self) -> io::Result<MutexGuard<'_, Inner>> {
        let inner = self.disk.inner();
        if inner.incarnation == self.incarnation && inner.files.contains_key(&self.id) { Ok(inner) } else { Err(eio()) }
    }
}

impl DiskFile for SimFile {
    fn len(&self) -> u64 {
        self.len
    }

    fn write_at(&self, offset: u64, bytes: &[u8]) -> io::Result<()> {
        let mut inner = self.alive()?;
        let fails = fault_fires(&mut inner.faults.write_error_after);
        let written = if fails { bytes.len() / 2 / SECTOR * SECTOR } else { bytes.len() };
        let file = inner.files.get_mut(&self.id).expect("alive");
        let from = offset as usize;
        file.live[from..from + written].copy_from_slice(&bytes[..written]);
        if written > 0 {
            file.dirty.extend(from / SECTOR..=(from + written - 1) / SECTOR);
        }
        inner.injected_errors += u64::from(fails);
        if fails { Err(eio()) } else { Ok(()) }
    }

    fn sync(&self) -> io::Result<()> {
        self.disk.wait_for_sync();
        let mut inner = self.alive()?;
        if fault_fires(&mut inner.faults.sync_error_after) {
            inner.persist_random_sectors(self.id);
            inner.injected_errors += 1;
            return Err(eio());
        }
        let file = inner.files.get_mut(&self.id).expect("alive");
        for sector in std::mem::take(&mut file.dirty) {
            let (from, to) = (sector * SECTOR, ((sector + 1) * SECTOR).min(file.live.len()));
            file.durable[from..to].copy_from_slice(&file.live[from..to]);
        }
        Ok(())
    }

    fn read_at(&self, offset: u64, len: usize) -> io::Result<Bytes> {
        let inner = self.alive()?;
        let from = offset as usize;
        match inner.files[&self.id].live.get(from..from + len) {
            Some(bytes) => Ok(Bytes::copy_from_slice(bytes)),
            None => Err(io::ErrorKind::UnexpectedEof.into()),
        }
    }
}

struct SimLock {
    disk: SimDisk,
    incarnation: u64,
}

impl DiskLock for SimLock {}

impl Drop for SimLock {
    fn drop(&mut self) {
        let mut inner = self.disk.inner();
        if inner.incarnation == self.incarnation {
            inner.locked = false;
        }
    }
}

fn parent(name: &str) -> &str {
    name.rsplit_once('/').map_or("", |(dir, _)| dir)
}

impl Disk for SimDisk {
    fn lock(&self, _name: &str) -> io::Result<Option<Box<dyn DiskLock>>> {
        let mut inner = self.inner();
        if inner.locked {
            return Ok(None);
        }
        inner.locked = true;
        let incarnation = inner.incarnation;
        drop(inner);
        Ok(Some(Box::new(SimLock { disk: self.clone(), incarnation })))
    }

    fn create_dir(&self, _name: &str) -> io::Result<()> {
        Ok(())
    }

    fn create(&self, name: &str, len: u64, _: &dyn Fn(Duration)) -> io::Result<Arc<dyn DiskFile>> {
        let mut inner = self.inner();
        let id = inner.add(name, vec![0; len as usize])?;
        let incarnation = inner.incarnation;
        drop(inner);
        Ok(Arc::new(SimFile { disk: self.clone(), id, incarnation, len }))
    }

    fn open(&self, name: &str) -> io::Result<Arc<dyn DiskFile>> {
        let inner = self.inner();
        let id = *inner.names.get(name).ok_or(io::ErrorKind::NotFound)?;
        let (incarnation, len) = (inner.incarnation, inner.files[&id].live.len() as u64);
        drop(inner);
        Ok(Arc::new(SimFile { disk: self.clone(), id, incarnation, len }))
    }

    fn read(&self, name: &str) -> io::Result<Option<Bytes>> {
        let inner = self.inner();
        Ok(inner.names.get(name).map(|id| Bytes::copy_from_slice(&inner.files[id].live)))
    }

    fn replace(&self, name: &str, bytes: &[u8]) -> io::Result<()> {
        let mut inner = self.inner();
        let id = inner.add(name, bytes.to_vec())?;
        inner.durable_names.insert(name.to_owned(), id);
        Ok(())
    }

    fn list(&self, dir: &str) -> io::Result<Vec<String>> {
        let inner = self.inner();
        let inside = inner.names.keys().filter(|name| parent(name) == dir);
        Ok(inside.map(|name| name.rsplit('/').next().unwrap_or(name).to_owned()).collect())
    }

    fn rename(&self, from: &str, to: &str) -> io::Result<()> {
        let mut inner = self.inner();
        let id = inner.names.remove(from).ok_or(io::ErrorKind::NotFound)?;
        inner.names.insert(to.to_owned(), id);
        Ok(())
    }

    fn remove(&self, name: &str) -> io::Result<()> {
        self.inner().names.remove(name);
        Ok(())
    }

    fn sync_dir(&self, dir: &str) -> io::Result<()> {
        let mut inner = self.inner();
        inner.durable_names.retain(|name, _| parent(name) != dir);
        let now: Vec<_> =
            inner.names.iter().filter(|(n, _)| parent(n) == dir).map(|(n, id)| (n.clone(), *id)).collect();
        inner.durable_names.extend(now);
        Ok(())
    }

    fn free_bytes(&self) -> io::Result<u64> {
        let inner = self.inner();
        Ok(inner.faults.capacity.map_or(u64::MAX, |c| c.saturating_sub(inner.used())))
    }
}
