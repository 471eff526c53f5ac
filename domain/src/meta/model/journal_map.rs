//! An ordered map whose copies share their memory, and which can list its recent changes (ADR 43).

use std::borrow::Borrow;
use std::fmt;
use std::ops::Bound::{self, Excluded, Unbounded};

use rpds::RedBlackTreeMapSync;

use crate::base::bug::{self, Bug};

/// The number of changes that a map remembers. A reader that is further behind gets all entries.
const JOURNAL_CHANGES: usize = 16_384;

/// The revision of a change, and a serial number that orders the changes within a revision.
type Position = (u64, u64);

/// A map that is copied in constant time. Two maps are equal if their entries are: the journal is not replicated state.
#[derive(Clone)]
pub struct JournalMap<K: Ord, V> {
    entries: RedBlackTreeMapSync<K, V>,
    /// The keys that were inserted recently, oldest first.
    journal: RedBlackTreeMapSync<Position, K>,
    /// The journal has every change after this revision.
    complete_after: u64,
    serial: u64,
}

impl<K: Ord + Clone, V: Copy> JournalMap<K, V> {
    pub fn len(&self) -> usize {
        self.entries.size()
    }

    pub fn is_empty(&self) -> bool {
        self.entries.is_empty()
    }

    pub fn get<Q: Ord + ?Sized>(&self, key: &Q) -> Option<&V>
    where
        K: Borrow<Q>,
    {
        self.entries.get(key)
    }

    pub fn iter(&self) -> impl Iterator<Item = (&K, &V)> {
        self.entries.iter()
    }

    /// Sets an entry. `revision` is the first revision of the view that contains the change.
    pub fn insert(&mut self, key: K, value: V, revision: u64) {
        self.serial += 1;
        self.journal.insert_mut((revision, self.serial), key.clone());
        self.entries.insert_mut(key, value);
        if self.journal.size() > JOURNAL_CHANGES
            && let Some((&oldest, _)) = self.journal.first()
        {
            self.journal.remove_mut(&oldest);
            self.complete_after = oldest.0;
        }
    }

    /// Adds a stored entry, which was last changed in `revision` or at some time before.
    pub fn load(&mut self, key: K, value: V, revision: u64) {
        self.entries.insert_mut(key, value);
        self.complete_after = revision;
    }

    /// Removes an entry. Removals are not listed as changes.
    pub(super) fn remove(&mut self, key: &K) {
        self.entries.remove_mut(key);
    }

    /// Lists at least the entries that were set after `revision`. The iterator reads from its own copy of the map.
    pub fn changed_after(&self, revision: u64) -> ChangedEntries<K, V> {
        let is_in_journal =
            revision >= self.complete_after || (revision > 0 && bug::is(Bug::SnapshotInstallSendsNoDifference));
        let cursor = if is_in_journal { Cursor::Journal((revision, u64::MAX)) } else { Cursor::Entries(Unbounded) };
        ChangedEntries { map: self.clone(), cursor }
    }
}

impl<K: Ord, V> Default for JournalMap<K, V> {
    fn default() -> Self {
        let (entries, journal) = (RedBlackTreeMapSync::new_sync(), RedBlackTreeMapSync::new_sync());
        Self { entries, journal, complete_after: 0, serial: 0 }
    }
}

impl<K: Ord, V: PartialEq> PartialEq for JournalMap<K, V> {
    fn eq(&self, other: &Self) -> bool {
        self.entries.ptr_eq(&other.entries) || self.entries.iter().eq(other.entries.iter())
    }
}

impl<K: Ord, V: Eq> Eq for JournalMap<K, V> {}

impl<K: Ord + fmt::Debug, V: fmt::Debug> fmt::Debug for JournalMap<K, V> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_map().entries(self.entries.iter()).finish()
    }
}

/// See [`JournalMap::changed_after`].
pub struct ChangedEntries<K: Ord, V> {
    map: JournalMap<K, V>,
    cursor: Cursor<K>,
}

/// The point after which the next entry is found.
enum Cursor<K> {
    Journal(Position),
    Entries(Bound<K>),
}

impl<K: Ord + Clone, V: Copy> Iterator for ChangedEntries<K, V> {
    type Item = (K, V);

    fn next(&mut self) -> Option<(K, V)> {
        let JournalMap { entries, journal, .. } = &self.map;
        match &mut self.cursor {
            Cursor::Journal(after) => {
                journal.range::<Position, _>((Excluded(*after), Unbounded)).find_map(|(position, key)| {
                    *after = *position;
                    Some((key.clone(), *entries.get(key)?))
                })
            }
            Cursor::Entries(after) => {
                let (key, value) = entries.range::<K, _>((after.clone(), Unbounded)).next()?;
                *after = Excluded(key.clone());
                Some((key.clone(), *value))
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use std::cell::Cell;
    use std::cmp::Ordering;

    use super::*;

    fn changed(map: &JournalMap<u64, u64>, revision: u64) -> Vec<(u64, u64)> {
        map.changed_after(revision).collect()
    }

    #[test]
    fn changes_are_listed_by_revision_and_copies_stay_unchanged() {
        let mut map = JournalMap::default();
        map.insert(9, 1, 1);
        map.insert(5, 1, 2);
        map.insert(7, 1, 2);
        let copy = map.clone();
        map.insert(9, 2, 3);
        map.remove(&5);
        assert_eq!(changed(&map, 1), [(7, 1), (9, 2)]);
        assert_eq!(changed(&map, 2), [(9, 2)]);
        assert_eq!(changed(&map, 3), []);
        assert_eq!(changed(&copy, 0), [(9, 1), (5, 1), (7, 1)]);
    }

    // Promise revoked-within-a-second: A node that has restarted or installed a snapshot does not know when each entry
    // changed, so it sends all of them to a router that is behind.
    #[test]
    fn loaded_map_lists_all_entries_for_earlier_revisions() {
        let mut map = JournalMap::default();
        map.load(2, 1, 10);
        map.load(1, 1, 10);
        map.insert(3, 1, 11);
        assert_eq!(changed(&map, 9), [(1, 1), (2, 1), (3, 1)]);
        assert_eq!(changed(&map, 10), [(3, 1)]);
    }

    // Promise resources-are-bounded.
    #[test]
    fn reader_behind_the_journal_gets_all_entries() {
        let (mut map, last) = (JournalMap::default(), JOURNAL_CHANGES as u64 + 2);
        (1..=last).for_each(|revision| map.insert(revision, 0, revision));
        assert_eq!(map.journal.size(), JOURNAL_CHANGES);
        assert_eq!([1, 2].map(|revision| changed(&map, revision).len()), [JOURNAL_CHANGES + 2, JOURNAL_CHANGES]);
    }

    thread_local! {
        static KEY_OPERATIONS: Cell<u64> = const { Cell::new(0) };
    }

    /// A key that counts how often it is compared or copied.
    #[derive(PartialEq, Eq)]
    struct CountedKey(u64);

    impl Clone for CountedKey {
        fn clone(&self) -> Self {
            KEY_OPERATIONS.set(KEY_OPERATIONS.get() + 1);
            Self(self.0)
        }
    }

    impl Ord for CountedKey {
        fn cmp(&self, other: &Self) -> Ordering {
            KEY_OPERATIONS.set(KEY_OPERATIONS.get() + 1);
            self.0.cmp(&other.0)
        }
    }

    impl PartialOrd for CountedKey {
        fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
            Some(self.cmp(other))
        }
    }

    #[test]
    fn changing_copying_and_listing_visit_only_one_path_of_the_tree() {
        const DEPTH: u64 = 16;
        let mut map = JournalMap::default();
        (0..1 << DEPTH).for_each(|key| map.load(CountedKey(2 * key), 0, 1));
        let published = map.clone();
        KEY_OPERATIONS.set(0);
        map.insert(CountedKey(4_321), 1, 2);
        assert_eq!((map.clone().changed_after(1).count(), published.len()), (1, 1 << DEPTH));
        // One insertion and one lookup, in a tree that is at most twice as deep as a balanced one.
        assert!(KEY_OPERATIONS.get() <= 4 * DEPTH + 2, "{}", KEY_OPERATIONS.get());
    }
}
