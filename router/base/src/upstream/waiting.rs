//! The calls that await responses on a link.

use hansard_domain::ShardId;
use tokio::time::Instant;

use super::caller::Caller;
use super::window::WindowSlot;
use crate::limits::LINK_CALLS;

/// The number of low bits of a call's id that index its slot. The high bits count how often the slot has been used.
const SLOT_BITS: u32 = LINK_CALLS.trailing_zeros();
const _: () = assert!(LINK_CALLS.is_power_of_two(), "a slot's index is the low bits of an id");

#[derive(Debug)]
pub(super) struct Waiting {
    pub(super) shard: ShardId,
    pub(super) deadline: Instant,
    pub(super) caller: Caller,
    /// The call's place in the window, or `None` while it is held back.
    pub(super) place: Option<WindowSlot>,
}

/// The pending calls of one link, at most [`LINK_CALLS`]. A call's id gives its slot, so no search is needed.
#[derive(Debug, Default)]
pub(super) struct WaitingCalls {
    slots: Vec<Slot>,
    free: Vec<u32>,
    added: u64,
}

#[derive(Debug, Default)]
struct Slot {
    generation: u32,
    /// The call with its sequence number, which preserves the order of insertion.
    call: Option<(u64, Waiting)>,
}

impl WaitingCalls {
    /// Adds a call and returns its id; `None` when there are too many.
    pub(super) fn add(&mut self, call: Waiting) -> Option<u64> {
        let at = match self.free.pop() {
            Some(at) => at,
            None if self.slots.len() < LINK_CALLS => {
                self.slots.push(Slot::default());
                self.slots.len() as u32 - 1
            }
            None => return None,
        };
        let slot = &mut self.slots[at as usize];
        slot.generation = slot.generation.wrapping_add(1);
        slot.call = Some((self.added, call));
        self.added += 1;
        Some(u64::from(slot.generation) << SLOT_BITS | u64::from(at))
    }

    pub(super) fn remove(&mut self, id: u64) -> Option<Waiting> {
        let (_, call) = self.slot(id)?.call.take()?;
        self.free.push(at(id) as u32);
        Some(call)
    }

    pub(super) fn get_mut(&mut self, id: u64) -> Option<&mut Waiting> {
        self.slot(id)?.call.as_mut().map(|(_, call)| call)
    }

    fn slot(&mut self, id: u64) -> Option<&mut Slot> {
        self.slots.get_mut(at(id)).filter(|slot| u64::from(slot.generation) == id >> SLOT_BITS)
    }

    /// Removes the calls that match `which`, and returns them in the order in which they were added.
    pub(super) fn extract(&mut self, which: impl Fn(&Waiting) -> bool) -> Vec<Waiting> {
        let mut taken = Vec::new();
        for (at, slot) in (0..).zip(&mut self.slots) {
            if let Some(call) = slot.call.take_if(|(_, call)| which(call)) {
                taken.push(call);
                self.free.push(at);
            }
        }
        taken.sort_unstable_by_key(|(added, _)| *added);
        taken.into_iter().map(|(_, call)| call).collect()
    }

    pub(super) fn len(&self) -> usize {
        self.slots.len() - self.free.len()
    }
}

fn at(id: u64) -> usize {
    (id & (LINK_CALLS as u64 - 1)) as usize
}

#[cfg(test)]
mod tests {
    use tokio::sync::oneshot;

    use super::*;

    fn waiting(shard: u8) -> Waiting {
        let shard = ShardId::from_bytes([shard; 16]);
        Waiting { shard, deadline: Instant::now(), caller: Caller::Call(oneshot::channel().0), place: None }
    }

    #[test]
    fn call_ids_are_not_reused_and_capacity_is_bounded() {
        let mut calls = WaitingCalls::default();
        let first = calls.add(waiting(1)).unwrap();
        assert!(calls.remove(first).is_some() && calls.remove(first).is_none());
        let second = calls.add(waiting(1)).unwrap();
        assert_ne!(first, second);
        assert!(calls.remove(first).is_none(), "a duplicate response matches no other call");
        for _ in 1..LINK_CALLS {
            assert!(calls.add(waiting(1)).is_some());
        }
        assert!(calls.add(waiting(1)).is_none());
        assert_eq!(calls.len(), LINK_CALLS);
        assert!(calls.remove(second).is_some() && calls.add(waiting(1)).is_some());
    }

    #[test]
    fn calls_are_extracted_in_insertion_order() {
        let mut calls = WaitingCalls::default();
        let ids: Vec<u64> = (0..3).map(|_| calls.add(waiting(1)).unwrap()).collect();
        calls.remove(ids[0]);
        calls.remove(ids[1]);
        calls.add(waiting(2));
        calls.add(waiting(3));
        let shards = |taken: Vec<Waiting>| taken.iter().map(|call| call.shard.as_bytes()[0]).collect::<Vec<_>>();
        assert_eq!(shards(calls.extract(|call| call.shard != ShardId::from_bytes([2; 16]))), [1, 3]);
        assert_eq!(shards(calls.extract(|_| true)), [2]);
        assert_eq!(calls.len(), 0);
    }
}
