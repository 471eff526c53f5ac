//! A bounded cache with two generations, each of half the capacity. Reading an entry moves it to the young generation.

use std::borrow::Borrow;
use std::collections::HashMap;
use std::hash::Hash;

#[derive(Debug)]
pub struct Generations<K, V> {
    capacity: usize,
    young: HashMap<K, V>,
    old: HashMap<K, V>,
}

impl<K: Eq + Hash, V: Clone> Generations<K, V> {
    pub fn new(capacity: usize) -> Self {
        Self { capacity, young: HashMap::new(), old: HashMap::new() }
    }

    pub fn get<Q: Eq + Hash + ?Sized>(&mut self, key: &Q) -> Option<V>
    where
        K: Borrow<Q>,
    {
        if let Some(value) = self.young.get(key) {
            return Some(value.clone());
        }
        let (key, value) = self.old.remove_entry(key)?;
        self.put(key, value.clone());
        Some(value)
    }

    pub fn put(&mut self, key: K, value: V) {
        if self.young.len() >= self.capacity / 2 {
            self.old = std::mem::take(&mut self.young);
        }
        self.young.insert(key, value);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn cache_is_bounded_and_keeps_recently_read_entries() {
        let mut memory = Generations::new(1_000);
        memory.put(usize::MAX, "asked for");
        for number in 0..10_000 {
            memory.put(number, "once");
            if number % 100 == 0 {
                assert_eq!(memory.get(&usize::MAX), Some("asked for"), "{number}");
            }
        }
        assert_eq!(memory.get(&0), None);
        assert!(memory.young.len() + memory.old.len() <= 1_000);
    }
}
