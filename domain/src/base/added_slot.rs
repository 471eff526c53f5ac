//! How a room id or user id names the slot of an added shard (ADR 42).
//!
//! Bytes 7 and 8 of such an id hold a flag and the number of the added shard, and bytes 9 to 14 hold a fixed mark. The
//! other 69 bits stay random, including those at both ends, by which ids are sorted and striped.

use std::ops::Range;

use crate::limits::{MAX_SHARDS, SLOTS};

/// A random id has this mark with a probability of 2^-48.
const MARK: [u8; 6] = *b"\xad\xde\xd5\x4a\x2d\x96";
const MARK_AT: Range<usize> = 9..15;

const NUMBER_MASK: u16 = (1 << 10) - 1;
const FLAG: u16 = 1 << 10;
const _: () = assert!(MAX_SHARDS <= NUMBER_MASK as usize + 1, "every added shard has a number");

/// The slot and the flag in a marked id. The meaning of the flag depends on the type of the id.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) struct AddedSlot {
    pub(super) slot: u16,
    pub(super) flag: bool,
}

impl AddedSlot {
    /// Returns `None` if the id has no mark.
    #[inline]
    pub(super) fn of(id: &[u8; 16]) -> Option<Self> {
        let field = u16::from_be_bytes([id[7], id[8]]);
        (id[MARK_AT] == MARK).then(|| Self { slot: SLOTS as u16 + (field & NUMBER_MASK), flag: field & FLAG != 0 })
    }

    /// Returns `id` with the mark, this slot and this flag.
    pub(super) fn stamp(self, mut id: [u8; 16]) -> [u8; 16] {
        let random = u16::from_be_bytes([id[7], id[8]]) & !(FLAG | NUMBER_MASK);
        let number = self.slot.wrapping_sub(SLOTS as u16) & NUMBER_MASK;
        [id[7], id[8]] = (random | number | if self.flag { FLAG } else { 0 }).to_be_bytes();
        id[MARK_AT].copy_from_slice(&MARK);
        id
    }
}

/// Returns `id` without the mark. Derived ids pass through this, so that searching for a request id whose hash has the
/// mark does not let a user choose a shard.
pub(super) fn unmarked(mut id: [u8; 16]) -> [u8; 16] {
    id[MARK_AT.start] ^= u8::from(id[MARK_AT] == MARK);
    id
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn stamp_round_trips_and_keeps_the_random_bits(id: [u8; 16], number in 0..MAX_SHARDS, flag: bool) {
            let added = AddedSlot { slot: (SLOTS + number) as u16, flag };
            let stamped = added.stamp(id);
            prop_assert_eq!(AddedSlot::of(&stamped), Some(added));
            prop_assert_eq!((&stamped[..7], stamped[7] >> 3, stamped[15]), (&id[..7], id[7] >> 3, id[15]));
            prop_assert_eq!(AddedSlot::of(&unmarked(stamped)), None);
            prop_assert_eq!(unmarked(unmarked(stamped)), unmarked(stamped));
        }
    }
}
