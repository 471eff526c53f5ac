//! An index of sessions by a key, such as their user. Most keys have one session, which then needs no allocation.

use std::borrow::Borrow;
use std::collections::hash_map::Entry;
use std::collections::{BTreeSet, HashMap};
use std::hash::Hash;

#[derive(Debug)]
enum Numbers {
    One(u64),
    #[expect(clippy::box_collection, reason = "keeps the common case at two words")]
    Several(Box<BTreeSet<u64>>),
}

/// A multimap from keys to session numbers.
#[derive(Debug)]
pub(super) struct Index<K>(HashMap<K, Numbers>);

impl<K> Default for Index<K> {
    fn default() -> Self {
        Self(HashMap::new())
    }
}

impl<K: Eq + Hash> Index<K> {
    pub(super) fn insert(&mut self, key: K, session: u64) {
        match self.0.entry(key) {
            Entry::Vacant(vacant) => {
                vacant.insert(Numbers::One(session));
            }
            Entry::Occupied(mut occupied) => match occupied.get_mut() {
                Numbers::One(first) => *occupied.get_mut() = Numbers::Several(Box::new([*first, session].into())),
                Numbers::Several(all) => {
                    all.insert(session);
                }
            },
        }
    }

    /// Removes a session that was inserted under this key. Returns whether it was the key's last.
    pub(super) fn remove(&mut self, key: &K, session: u64) -> bool {
        if let Some(Numbers::Several(all)) = self.0.get_mut(key) {
            all.remove(&session);
            if !all.is_empty() {
                return false;
            }
        }
        self.0.remove(key).is_some()
    }

    pub(super) fn count(&self, key: &K) -> usize {
        match self.0.get(key) {
            None => 0,
            Some(Numbers::One(_)) => 1,
            Some(Numbers::Several(all)) => all.len(),
        }
    }

    pub(super) fn get<Q: Eq + Hash + ?Sized>(&self, key: &Q) -> impl Iterator<Item = &u64> + use<'_, K, Q>
    where
        K: Borrow<Q>,
    {
        let (one, several) = match self.0.get(key) {
            None => (None, None),
            Some(Numbers::One(session)) => (Some(session), None),
            Some(Numbers::Several(all)) => (None, Some(all.iter())),
        };
        one.into_iter().chain(several.into_iter().flatten())
    }
}
