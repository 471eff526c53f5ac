//! A compact map keyed by room, for a session's follows. Most sessions have few, so a hash table would be mostly empty.

use hansard_domain::RoomId;

/// Below this number of rooms, the map grows its capacity by only one element at a time.
const EXACT_GROWTH_LIMIT: usize = 8;

/// Values sorted by room id.
#[derive(Debug)]
pub(super) struct RoomMap<T>(Vec<(RoomId, T)>);

impl<T> Default for RoomMap<T> {
    fn default() -> Self {
        Self(Vec::new())
    }
}

impl<T> RoomMap<T> {
    pub(super) fn len(&self) -> usize {
        self.0.len()
    }

    pub(super) fn rooms(&self) -> impl Iterator<Item = RoomId> + '_ {
        self.0.iter().map(|(room, _)| *room)
    }

    pub(super) fn get(&self, room: RoomId) -> Option<&T> {
        self.find(room).ok().map(|at| &self.0[at].1)
    }

    pub(super) fn get_mut(&mut self, room: RoomId) -> Option<&mut T> {
        self.find(room).ok().map(|at| &mut self.0[at].1)
    }

    pub(super) fn insert(&mut self, room: RoomId, value: T) {
        match self.find(room) {
            Ok(at) => self.0[at].1 = value,
            Err(at) => {
                if self.0.len() < EXACT_GROWTH_LIMIT {
                    self.0.reserve_exact(1);
                }
                self.0.insert(at, (room, value));
            }
        }
    }

    pub(super) fn remove(&mut self, room: RoomId) -> Option<T> {
        self.find(room).ok().map(|at| self.0.remove(at).1)
    }

    fn find(&self, room: RoomId) -> Result<usize, usize> {
        self.0.binary_search_by_key(&room, |(room, _)| *room)
    }
}
