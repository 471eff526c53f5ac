//! A shared queue that no single user can monopolise. A holder with many waiting items is served after holders with
//! few, and gives up its space when the queue is full.

use std::collections::{HashMap, VecDeque};
use std::hash::Hash;

/// A queue that serves its holders fairly, and keeps each holder's items in order. It is bounded by the items' weight,
/// in any unit.
#[derive(Debug)]
pub struct FairQueue<K, T> {
    most: usize,
    /// What is taken together needs no turns: up to this weight all wait in one line, which costs the least.
    together: usize,
    first: Line<T>,
    /// What came while the first line was long, by holder.
    lines: HashMap<K, Line<T>>,
    /// Who has a line, next one first.
    turns: VecDeque<K>,
    /// Of all lines but the first.
    weight: usize,
    len: usize,
}

#[derive(Debug)]
struct Line<T> {
    items: VecDeque<(usize, T)>,
    weight: usize,
}

impl<T> Default for Line<T> {
    fn default() -> Self {
        Self { items: VecDeque::new(), weight: 0 }
    }
}

impl<T> Line<T> {
    fn push(&mut self, weight: usize, item: T) {
        self.weight += weight;
        self.items.push_back((weight, item));
    }

    fn pop(&mut self) -> Option<(usize, T)> {
        let (weight, item) = self.items.pop_front()?;
        self.weight -= weight;
        Some((weight, item))
    }

    /// Takes back what came last.
    fn unpush(&mut self) -> Option<(usize, T)> {
        let (weight, item) = self.items.pop_back()?;
        self.weight -= weight;
        Some((weight, item))
    }
}

impl<K: Clone + Eq + Hash, T> FairQueue<K, T> {
    /// Has room for items of `most` in all, of which so much leaves `together`.
    pub fn new(most: usize, together: usize) -> Self {
        let (lines, turns) = (HashMap::new(), VecDeque::new());
        Self { most, together: together.min(most / 2), first: Line::default(), lines, turns, weight: 0, len: 0 }
    }

    /// Adds a holder's item. What there is no room for is returned: the newest of whoever has more than their part,
    /// which may be this one.
    #[must_use = "the dropped item's sender must be notified"]
    pub fn push(&mut self, holder: K, weight: usize, item: T) -> Vec<T> {
        self.len += 1;
        if self.turns.is_empty() && self.first.weight + weight <= self.together {
            self.first.push(weight, item);
            return Vec::new();
        }
        let line = self.lines.entry(holder.clone()).or_insert_with(|| {
            self.turns.push_back(holder.clone());
            Line::default()
        });
        line.push(weight, item);
        self.weight += weight;
        let mut out = Vec::new();
        while self.first.weight + self.weight > self.most {
            out.extend(self.give_way(&holder));
        }
        out
    }

    /// The next item: the first line's, then each holder's in turn.
    pub fn pop(&mut self) -> Option<T> {
        if let Some((_, item)) = self.first.pop() {
            self.len -= 1;
            return Some(item);
        }
        let holder = self.turns.pop_front()?;
        let line = self.lines.get_mut(&holder)?;
        let (weight, item) = line.pop()?;
        self.weight -= weight;
        self.len -= 1;
        if line.items.is_empty() {
            self.lines.remove(&holder);
        } else {
            self.turns.push_back(holder);
        }
        Some(item)
    }

    /// The weight of the next item.
    pub fn next_weight(&self) -> Option<usize> {
        let next = self.first.items.front().or_else(|| self.lines.get(self.turns.front()?)?.items.front());
        next.map(|(weight, _)| *weight)
    }

    /// How many items wait.
    pub fn len(&self) -> usize {
        self.len
    }

    /// Whether none does.
    pub fn is_empty(&self) -> bool {
        self.len == 0
    }

    /// Takes out the newest item of a holder who has more than an equal part of the room; of this one, if so.
    fn give_way(&mut self, newest: &K) -> Option<T> {
        let part = (self.most - self.first.weight) / self.turns.len().max(1);
        let has_more = |holder: &&K| self.lines.get(*holder).is_some_and(|line| line.weight > part);
        // All of them together have more than there is room for, so one of them has.
        let holder = Some(newest).filter(has_more).or_else(|| self.turns.iter().find(has_more))?.clone();
        let line = self.lines.get_mut(&holder)?;
        let (weight, item) = line.unpush()?;
        self.weight -= weight;
        self.len -= 1;
        if line.items.is_empty() {
            self.lines.remove(&holder);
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
    fn what_leaves_together_keeps_its_order() {
        let mut queue = FairQueue::new(100, 4);
        for (n, holder) in ["a", "a", "b", "a"].into_iter().enumerate() {
            assert!(queue.push(holder, 1, n as u32).is_empty());
        }
        assert_eq!((queue.len(), queue.next_weight()), (4, Some(1)));
        assert_eq!(drain(&mut queue), [0, 1, 2, 3]);
        assert!(queue.is_empty() && queue.next_weight().is_none());
    }

    #[test]
    fn beyond_that_each_has_a_turn_and_keeps_the_own_order() {
        let mut queue = FairQueue::new(100, 2);
        for n in 0..6 {
            assert!(queue.push("a", 1, n).is_empty());
        }
        assert!(
            queue.push("b", 1, 10).is_empty() && queue.push("c", 1, 20).is_empty() && queue.push("b", 1, 11).is_empty()
        );
        assert_eq!(drain(&mut queue), [0, 1, 2, 10, 20, 3, 11, 4, 5]);
        assert!(queue.push("a", 1, 7).is_empty(), "and again as at first");
        assert_eq!(queue.first.items.len(), 1);
    }

    // Promise clients-are-isolated: Whoever sends all that is permitted keeps nobody from speaking: people take turns,
    // and nobody is refused while there is room.
    #[test]
    fn nobody_gives_way_while_there_is_room_and_then_whoever_has_most() {
        let mut queue = FairQueue::new(10, 2);
        for n in 0..10 {
            assert!(queue.push("a", 1, n).is_empty());
        }
        assert_eq!(queue.push("a", 1, 10), [10], "no other holder is over its share");
        assert_eq!(queue.push("b", 1, 100), [9], "the newest, so that the order stays");
        assert_eq!(queue.push("b", 3, 101), [8, 7, 6]);
        assert_eq!(queue.push("b", 1, 102), [102], "now both have their part");
        assert_eq!(queue.push("c", 20, 200), [200], "it would not fit into an empty one");
        assert_eq!(drain(&mut queue), [0, 1, 2, 100, 3, 101, 4, 5]);
        assert_eq!((queue.weight, queue.first.weight, queue.lines.len()), (0, 0, 0));
    }
}
