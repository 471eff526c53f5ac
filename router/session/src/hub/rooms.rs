//! The hubs by their rooms' ids, in stripes, so that no lock is common to all deliveries.

use std::sync::{Arc, Mutex, PoisonError, RwLock, RwLockReadGuard, RwLockWriteGuard};

use hansard_domain::RoomId;

use super::quick_map::{QuickMap, quick_map};
use super::room::Room;

/// More than a router has threads.
const STRIPES: usize = 64;

pub(super) type Hub = Arc<Mutex<Room>>;

/// It has cache lines of its own, since readers write to its lock.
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

    /// The stripe of a room. While it is held, the room's hub neither comes nor goes.
    pub(super) fn read(&self, id: RoomId) -> RwLockReadGuard<'_, QuickMap<RoomId, Hub>> {
        self.stripe(id).read()
    }

    /// The stripe of a room, to add or remove its hub.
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
