//! A shared queue that no single user can monopolise. A holder with many waiting items is served after holders with
//! few, and gives up its space when the queue is full.

use std::collections::{HashMap, VecDeque};
use std::hash::Hash;

/// A queue that serves its holders round-robin, and keeps each holder's items in order. Its capacity is a total weight,
/// in any unit.
#[derive(Debug)]
pub struct FairQueue<K, T> {
    capacity: usize,
    /// The weight that the consumer takes in one batch. Up to this weight, fairness does not matter, so items wait in
    /// the cheaper `shared` queue.
    batch_weight: usize,
    shared: Lane<T>,
    /// The items that arrived after `shared` had filled up, by holder.
    lanes: HashMap<K, Lane<T>>,
    /// The holders that have a lane, in the order in which they are served.
    turns: VecDeque<K>,
    /// The total weight in `lanes`, which excludes `shared`.
    weight: usize,
    len: usize,
}

#[derive(Debug)]
struct Lane<T> {
    items: VecDeque<(usize, T)>,
    weight: usize,
}

impl<T> Default for Lane<T> {
    fn default() -> Self {
        Self { items: VecDeque::new(), weight: 0 }
    }
}

impl<T> Lane<T> {
    fn push(&mut self, weight: usize, item: T) {
        self.weight += weight;
        self.items.push_back((weight, item));
    }

    fn pop(&mut self) -> Option<(usize, T)> {
        let (weight, item) = self.items.pop_front()?;
        self.weight -= weight;
        Some((weight, item))
    }

    fn pop_newest(&mut self) -> Option<(usize, T)> {
        let (weight, item) = self.items.pop_back()?;
        self.weight -= weight;
        Some((weight, item))
    }
}

impl<K: Clone + Eq + Hash, T> FairQueue<K, T> {
    /// Creates a queue for a total weight of `capacity`. The consumer takes `batch_weight` at a time.
    pub fn new(capacity: usize, batch_weight: usize) -> Self {
        let (lanes, turns) = (HashMap::new(), VecDeque::new());
        Self {
            capacity,
            batch_weight: batch_weight.min(capacity / 2),
            shared: Lane::default(),
            lanes,
            turns,
            weight: 0,
            len: 0,
        }
    }

    /// Adds an item, and returns the items that were evicted to make room. These are the newest items of holders that
    /// exceed their fair share, and may include the new item.
    #[must_use = "the dropped item's sender must be notified"]
    pub fn push(&mut self, holder: K, weight: usize, item: T) -> Vec<T> {
        self.len += 1;
        if self.turns.is_empty() && self.shared.weight + weight <= self.batch_weight {
            self.shared.push(weight, item);
            return Vec::new();
        }
        let lane = self.lanes.entry(holder.clone()).or_insert_with(|| {
            self.turns.push_back(holder.clone());
            Lane::default()
        });
        lane.push(weight, item);
        self.weight += weight;
        let mut evicted = Vec::new();
        while self.shared.weight + self.weight > self.capacity {
            evicted.extend(self.evict(&holder));
        }
        evicted
    }

    /// Removes the next item: from the shared queue first, and then from each holder in turn.
    pub fn pop(&mut self) -> Option<T> {
        if let Some((_, item)) = self.shared.pop() {
            self.len -= 1;
            return Some(item);
        }
        let holder = self.turns.pop_front()?;
        let lane = self.lanes.get_mut(&holder)?;
        let (weight, item) = lane.pop()?;
        self.weight -= weight;
        self.len -= 1;
        if lane.items.is_empty() {
            self.lanes.remove(&holder);
        } else {
            self.turns.push_back(holder);
        }
        Some(item)
    }

    /// Like [`Self::pop`], but passes over the holders that `may_go` rejects. They keep their items, and wait for their
    /// next turn. Items in the first batch are never passed over.
    pub fn pop_where(&mut self, may_go: impl Fn(&K) -> bool) -> Option<T> {
        if self.shared.items.is_empty() {
            let skipped = self.turns.iter().position(may_go)?;
            self.turns.rotate_left(skipped);
        }
        self.pop()
    }

    /// Whether the holder waits for a turn. Items in the first batch do not count.
    pub fn is_waiting(&self, holder: &K) -> bool {
        !self.turns.is_empty() && self.lanes.contains_key(holder)
    }

    /// Returns the weight of the item that [`Self::pop`] would return.
    pub fn next_weight(&self) -> Option<usize> {
        let next = self.shared.items.front().or_else(|| self.lanes.get(self.turns.front()?)?.items.front());
        next.map(|(weight, _)| *weight)
    }

    pub fn len(&self) -> usize {
        self.len
    }

    pub fn is_empty(&self) -> bool {
        self.len == 0
    }

    /// Returns the number of holders that wait for a turn. Items in the first batch do not count.
    pub fn holders(&self) -> usize {
        self.turns.len()
    }

    /// Evicts the newest item of a holder that has more than an equal share of the capacity. The holder `newest` is
    /// preferred, if it qualifies.
    fn evict(&mut self, newest: &K) -> Option<T> {
        let share = (self.capacity - self.shared.weight) / self.turns.len().max(1);
        let has_more = |holder: &&K| self.lanes.get(*holder).is_some_and(|lane| lane.weight > share);
        // The total exceeds the capacity, so at least one holder exceeds its share.
        let holder = Some(newest).filter(has_more).or_else(|| self.turns.iter().find(has_more))?.clone();
        let lane = self.lanes.get_mut(&holder)?;
        let (weight, item) = lane.pop_newest()?;
        self.weight -= weight;
        self.len -= 1;
        if lane.items.is_empty() {
            self.lanes.remove(&holder);
            self.turns.retain(|other| *other != holder);
        }
        Some(item)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn drain(queue: &mut FairQueue<&'static str, u32>) -> Vec<u32> {
        std::iter::from_fn(|| queue.pop()).collect()
    }

    #[test]
    fn items_within_one_batch_keep_arrival_order() {
        let mut queue = FairQueue::new(100, 4);
        for (n, holder) in ["a", "a", "b", "a"].into_iter().enumerate() {
            assert!(queue.push(holder, 1, n as u32).is_empty());
        }
        assert_eq!((queue.len(), queue.next_weight()), (4, Some(1)));
        assert_eq!(drain(&mut queue), [0, 1, 2, 3]);
        assert!(queue.is_empty() && queue.next_weight().is_none());
    }

    #[test]
    fn holders_take_turns_after_first_batch() {
        let mut queue = FairQueue::new(100, 2);
        for n in 0..6 {
            assert!(queue.push("a", 1, n).is_empty());
        }
        assert!(
            queue.push("b", 1, 10).is_empty() && queue.push("c", 1, 20).is_empty() && queue.push("b", 1, 11).is_empty()
        );
        assert_eq!(drain(&mut queue), [0, 1, 2, 10, 20, 3, 11, 4, 5]);
        assert!(queue.push("a", 1, 7).is_empty(), "the shared queue is used again");
        assert_eq!(queue.shared.items.len(), 1);
    }

    // Promise clients-are-isolated: A user who sends at the maximum rate does not block others. Users take turns, and
    // no item is refused while there is room.
    #[test]
    fn full_queue_evicts_from_holder_over_its_share() {
        let mut queue = FairQueue::new(10, 2);
        for n in 0..10 {
            assert!(queue.push("a", 1, n).is_empty());
        }
        assert_eq!(queue.push("a", 1, 10), [10], "no other holder is over its share");
        assert_eq!(queue.push("b", 1, 100), [9], "the newest item is evicted");
        assert_eq!(queue.push("b", 3, 101), [8, 7, 6]);
        assert_eq!(queue.push("b", 1, 102), [102], "both holders are at their share");
        assert_eq!(queue.push("c", 20, 200), [200], "the item exceeds the capacity");
        assert_eq!(drain(&mut queue), [0, 1, 2, 100, 3, 101, 4, 5]);
        assert_eq!((queue.weight, queue.shared.weight, queue.lanes.len()), (0, 0, 0));
    }
}
