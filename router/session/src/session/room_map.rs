//! A map by room for a session's follows. Most sessions have a few, for which a hash table is mostly empty space.

use hansard_domain::RoomId;

/// Below so many rooms the map grows by one at a time.
const EXACT: usize = 8;

/// Values in the order of their rooms.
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
                if self.0.len() < EXACT {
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
