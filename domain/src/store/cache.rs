//! A bounded cache of recently used rows. Its contents affect only the speed of apply, never its result.

use std::collections::HashMap;
use std::hash::{BuildHasher, Hash, Hasher, RandomState};

/// The position of a value in its cache, valid until the next [`Cache::trim`].
pub(crate) type CacheIndex = u32;

/// A map whose values are addressed by index. It grows with each insertion; [`Cache::trim`] brings it back within its
/// capacity.
pub(crate) struct Cache<K, V> {
    indexes: HashMap<K, CacheIndex, KeyedHashing>,
    entries: Vec<CacheEntry<K, V>>,
    capacity: usize,
    /// A logical clock that advances with each use.
    now: u64,
    /// The most recent hit, since most keys are looked up several times in a row.
    last: Option<(K, CacheIndex)>,
}

struct CacheEntry<K, V> {
    key: K,
    value: V,
    /// The logical time of the last use.
    used: u64,
}

impl<K: Hash + Eq + Copy, V> Cache<K, V> {
    pub(crate) fn new(capacity: usize) -> Self {
        Self { indexes: HashMap::default(), entries: Vec::new(), capacity, now: 0, last: None }
    }

    pub(crate) fn len(&self) -> usize {
        self.entries.len()
    }

    /// Looks up a key, and marks it as recently used.
    pub(crate) fn find(&mut self, key: &K) -> Option<CacheIndex> {
        if let Some((last, index)) = &self.last
            && last == key
        {
            return Some(*index);
        }
        let index = *self.indexes.get(key)?;
        self.last = Some((*key, index));
        self.now += 1;
        self.entries[index as usize].used = self.now;
        Some(index)
    }

    pub(crate) fn at(&self, index: CacheIndex) -> &V {
        &self.entries[index as usize].value
    }

    pub(crate) fn at_mut(&mut self, index: CacheIndex) -> &mut V {
        &mut self.entries[index as usize].value
    }

    pub(crate) fn entry_mut(&mut self, index: CacheIndex) -> (&K, &mut V) {
        let CacheEntry { key, value, .. } = &mut self.entries[index as usize];
        (key, value)
    }

    /// Inserts a value. Panics if the key is already present.
    pub(crate) fn put(&mut self, key: K, value: V) -> CacheIndex {
        let index = CacheIndex::try_from(self.entries.len()).expect("cache size is bounded");
        self.now += 1;
        self.entries.push(CacheEntry { key, value, used: self.now });
        let before = self.indexes.insert(key, index);
        assert!(before.is_none(), "the key is new");
        self.last = Some((key, index));
        index
    }

    /// If the cache is over its capacity, evicts all but the most recently used half of the capacity.
    pub(crate) fn trim(&mut self) {
        if self.entries.len() <= self.capacity {
            return;
        }
        let mut uses: Vec<u64> = self.entries.iter().map(|entry| entry.used).collect();
        let evicted = self.entries.len() - self.capacity / 2;
        let newest_evicted = *uses.select_nth_unstable(evicted - 1).1;
        self.entries.retain(|entry| entry.used > newest_evicted);
        self.indexes.clear();
        self.indexes.extend(self.entries.iter().zip(0..).map(|(entry, index)| (entry.key, index)));
        self.last = None;
    }
}

/// A hasher for keys that consist of ids, with one multiplication per 16 bytes. Ids are random or hashes, but a client
/// could search for colliding room ids, so each map has a secret key.
#[derive(Clone)]
struct KeyedHashing([u64; 2]);

impl Default for KeyedHashing {
    fn default() -> Self {
        let random = RandomState::new();
        Self([random.hash_one(0), random.hash_one(1)])
    }
}

impl BuildHasher for KeyedHashing {
    type Hasher = IdHasher;

    fn build_hasher(&self) -> IdHasher {
        IdHasher { state: self.0[0], key: self.0[1] }
    }
}

struct IdHasher {
    state: u64,
    key: u64,
}

impl IdHasher {
    #[inline]
    fn mix(&mut self, low: u64, high: u64) {
        let product = u128::from(low ^ self.state) * u128::from(high ^ self.key);
        self.state = (product as u64) ^ ((product >> 64) as u64);
    }
}

impl Hasher for IdHasher {
    #[inline]
    fn write(&mut self, bytes: &[u8]) {
        let (whole, rest) = bytes.as_chunks::<16>();
        for id in whole {
            let id = u128::from_le_bytes(*id);
            self.mix(id as u64, (id >> 64) as u64);
        }
        for byte in rest {
            self.mix(u64::from(*byte), 0);
        }
    }

    /// Ignores array lengths, since they are the same for all keys of a map.
    #[inline]
    fn write_usize(&mut self, _: usize) {}

    #[inline]
    fn finish(&self) -> u64 {
        self.state
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn trim_keeps_recently_used_entries_within_capacity() {
        let mut cache = Cache::new(8);
        for n in 0..100u8 {
            cache.put([n; 16], n);
            assert!(cache.find(&[0; 16]).is_some(), "a key in constant use is never evicted");
            cache.trim();
            assert!(cache.entries.len() <= 8 && cache.indexes.len() == cache.entries.len());
            for recent in n.saturating_sub(2)..=n {
                let index = cache.find(&[recent; 16]).unwrap();
                assert_eq!((*cache.at(index), *cache.at_mut(index)), (recent, recent));
            }
        }
        assert_eq!(cache.find(&[1; 16]), None);
    }

    #[test]
    fn trim_empties_a_zero_capacity_cache() {
        let mut cache = Cache::new(0);
        cache.put([1; 16], 1);
        assert!(cache.find(&[1; 16]).is_some());
        cache.trim();
        assert!(cache.find(&[1; 16]).is_none());
    }

    #[test]
    fn id_hash_depends_on_every_byte_and_on_the_secret_key() {
        let (one, other) = (KeyedHashing::default(), KeyedHashing::default());
        let id = [0x5a_u8; 32];
        let hash = one.hash_one(id);
        assert_ne!(hash, other.hash_one(id));
        for at in 0..32 {
            let mut changed = id;
            changed[at] ^= 1;
            assert_ne!(hash, one.hash_one(changed), "{at}");
        }
    }
}
