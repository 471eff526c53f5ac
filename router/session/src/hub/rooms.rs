//! The map from room id to hub. It uses lock striping, so that deliveries do not all contend for one lock.

use std::sync::{Arc, Mutex, PoisonError, RwLock, RwLockReadGuard, RwLockWriteGuard};

use hansard_domain::RoomId;

use super::quick_map::{QuickMap, quick_map};
use super::room::Room;

/// The number of lock stripes, which is higher than a router's number of threads.
const STRIPES: usize = 64;

pub(super) type Hub = Arc<Mutex<Room>>;

/// One stripe of the map. It is aligned to its own cache lines, because readers also write to its lock.
#[derive(Debug)]
#[repr(align(128))]
struct Stripe(RwLock<QuickMap<RoomId, Hub>>);

impl Stripe {
    fn read(&self) -> RwLockReadGuard<'_, QuickMap<RoomId, Hub>> {
        self.0.read().unwrap_or_else(PoisonError::into_inner)
    }
}

#[derive(Debug)]
pub(super) struct Rooms(Vec<Stripe>);

impl Rooms {
    pub(super) fn new() -> Self {
        Self((0..STRIPES).map(|_| Stripe(RwLock::new(quick_map()))).collect())
    }

    /// Read-locks a room's stripe. While the lock is held, the room's hub cannot be added or removed.
    pub(super) fn read(&self, id: RoomId) -> RwLockReadGuard<'_, QuickMap<RoomId, Hub>> {
        self.stripe(id).read()
    }

    pub(super) fn write(&self, id: RoomId) -> RwLockWriteGuard<'_, QuickMap<RoomId, Hub>> {
        self.stripe(id).0.write().unwrap_or_else(PoisonError::into_inner)
    }

    pub(super) fn get(&self, id: RoomId) -> Option<Hub> {
        self.read(id).get(&id).cloned()
    }

    pub(super) fn count(&self) -> usize {
        self.0.iter().map(|stripe| stripe.read().len()).sum()
    }

    pub(super) fn all(&self) -> Vec<(RoomId, Hub)> {
        let mut all = Vec::new();
        for stripe in &self.0 {
            all.extend(stripe.read().iter().map(|(id, hub)| (*id, hub.clone())));
        }
        all
    }

    fn stripe(&self, id: RoomId) -> &Stripe {
        &self.0[usize::from(id.as_bytes()[15]) % STRIPES]
    }
}
