//! Caches the members of large rooms by segment, so that policy checks do not read the member list.
//!
//! A roster catches up with the room's entries before each use, so it is as recent as the rows, on a follower too.

use std::collections::HashMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use hansard_domain::read::members::{MemberCursor, all_memberships, changed_memberships};
use hansard_domain::{RoomId, read};
use hansard_storage::{ShardRows, StoreError};

use super::segment_index::SegmentIndex;

/// Rooms with fewer current and former members are not cached, because they are cheap to read.
const MIN_USERS: usize = 64;
/// The maximum number of memberships cached per node: five rooms of the maximum size. On overflow the cache is cleared.
const MAX_USERS: usize = 524_288;

#[derive(Default)]
pub(in crate::shard) struct Roster {
    /// The Raft term and the position in the room at the last update. A roster is reloaded in each term, because a
    /// forced failover can replace a room's history.
    position: Option<(u64, MemberCursor)>,
    pub(in crate::shard) current: SegmentIndex,
    pub(in crate::shard) former: SegmentIndex,
}

impl Roster {
    fn size(&self) -> usize {
        self.current.size() + self.former.size()
    }

    fn update(&mut self, rows: &ShardRows, term: u64, room: RoomId) -> Result<(), StoreError> {
        // The cursor is read first, so that the next update repeats any change that is applied during this one.
        let cursor = read::room_state(rows, room)?.filter(|state| state.open).as_ref().map(MemberCursor::at_head);
        let changes = match (self.position, cursor) {
            (Some((cached_term, from)), Some(to)) if cached_term == term => {
                // An entry costs more to read than a membership, so a roster that is far behind is reloaded.
                changed_memberships(rows, room, (from, to), MIN_USERS.max(self.size() / 4))?
            }
            _ => None,
        };
        let memberships = match changes {
            Some(changes) => changes,
            None => {
                *self = Self::default();
                all_memberships(rows, room)?
            }
        };
        for (user, is_current) in memberships {
            let (from, to) = match is_current {
                true => (&mut self.former, &mut self.current),
                false => (&mut self.current, &mut self.former),
            };
            from.remove(user);
            to.insert(user);
        }
        self.position = cursor.map(|cursor| (term, cursor));
        Ok(())
    }
}

/// The rosters of all shards on a node.
#[derive(Default)]
pub(in crate::shard) struct Rosters(Mutex<RosterCache>);

#[derive(Default)]
struct RosterCache {
    /// Each room's roster and its size. A roster has its own lock, so that loading it does not delay other rooms.
    rooms: HashMap<RoomId, (Arc<Mutex<Roster>>, usize)>,
    /// The total size of all cached rosters.
    users: usize,
}

impl Rosters {
    /// Runs `query` on the up-to-date roster of a room. `query` must not call this method.
    pub(in crate::shard) fn with<T>(
        &self,
        rows: &ShardRows,
        (term, room): (u64, RoomId),
        query: impl FnOnce(&mut Roster) -> Result<T, StoreError>,
    ) -> Result<T, StoreError> {
        let shared = self.lock().rooms.get(&room).map(|(roster, _)| roster.clone()).unwrap_or_default();
        let mut roster = shared.lock().expect("lock not poisoned");
        roster.update(rows, term, room)?;
        self.store(room, &shared, roster.size());
        query(&mut roster)
    }

    fn store(&self, room: RoomId, roster: &Arc<Mutex<Roster>>, size: usize) {
        let mut cache = self.lock();
        let previous = cache.rooms.remove(&room).map_or(0, |(_, size)| size);
        cache.users -= previous;
        if !(MIN_USERS..=MAX_USERS).contains(&size) {
            return;
        }
        if cache.users + size > MAX_USERS {
            *cache = RosterCache::default();
        }
        cache.users += size;
        cache.rooms.insert(room, (roster.clone(), size));
    }

    fn lock(&self) -> MutexGuard<'_, RosterCache> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn roster_cache_is_bounded() {
        let rosters = Rosters::default();
        let store = |room, size| {
            rosters.store(RoomId::from_bytes([room; 16]), &Arc::default(), size);
            let cache = rosters.lock();
            (cache.rooms.len(), cache.users)
        };
        assert_eq!(store(1, MIN_USERS - 1), (0, 0));
        assert_eq!(store(1, MIN_USERS), (1, MIN_USERS));
        assert_eq!(store(1, MAX_USERS), (1, MAX_USERS));
        assert_eq!(store(2, MIN_USERS), (1, MIN_USERS));
        assert_eq!(store(2, MAX_USERS + 1), (0, 0));
    }
}
