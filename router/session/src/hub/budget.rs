//! The memory budget shared by the rings of all rooms. When it is exceeded, the least recently active rooms lose their
//! oldest entries. Followers that still need those entries read them from storage.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use hansard_domain::RoomId;

use super::ring::Ring;

/// Total bytes of the ring entries that are still in memory, JSON copies included.
#[derive(Debug, Default)]
pub(super) struct RingBytes(AtomicUsize);

impl RingBytes {
    pub(super) fn add(&self, bytes: usize) {
        self.0.fetch_add(bytes, Ordering::Relaxed);
    }

    pub(super) fn sub(&self, bytes: usize) {
        self.0.fetch_sub(bytes, Ordering::Relaxed);
    }
}

/// Limits the total size of all rings, in bytes.
#[derive(Debug)]
pub(super) struct Budget {
    max_bytes: usize,
    used: Arc<RingBytes>,
    order: Mutex<Order>,
}

/// The eviction order: rooms sorted by their last push. Each ring stores its own key in this map.
#[derive(Debug, Default)]
struct Order {
    rooms: BTreeMap<u64, RoomId>,
    next: u64,
}

impl Budget {
    pub(super) fn new(max_bytes: usize) -> Self {
        Self { max_bytes, used: Arc::default(), order: Mutex::default() }
    }

    /// Creates a ring whose entries count towards this budget.
    pub(super) fn ring(&self) -> Ring {
        Ring::counted_by(self.used.clone())
    }

    pub(super) fn bytes(&self) -> usize {
        self.used.0.load(Ordering::Relaxed)
    }

    pub(super) fn excess(&self) -> usize {
        self.bytes().saturating_sub(self.max_bytes)
    }

    /// Records that a room's ring received entries, which moves it to the end of the eviction order.
    pub(super) fn touch(&self, id: RoomId, ring: &mut Ring) {
        let mut order = self.order();
        if ring.place.is_some() && order.rooms.last_key_value().map(|(place, _)| *place) == ring.place {
            return;
        }
        if let Some(place) = ring.place {
            order.rooms.remove(&place);
        }
        order.next += 1;
        let place = order.next;
        order.rooms.insert(place, id);
        ring.place = Some(place);
    }

    /// Returns the least recently active room and its position in the eviction order.
    pub(super) fn least_recently_active(&self) -> Option<(u64, RoomId)> {
        self.order().rooms.first_key_value().map(|(place, id)| (*place, *id))
    }

    /// Removes a ring that was dropped or emptied from the eviction order.
    pub(super) fn forget(&self, place: u64) {
        self.order().rooms.remove(&place);
    }

    fn order(&self) -> MutexGuard<'_, Order> {
        self.order.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
