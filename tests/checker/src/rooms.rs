//! The rooms according to the audit log, annotated with what the clients observed.

use std::collections::HashMap;
use std::ops::Range;

use crate::placement::Clock;

/// The checker's memory use per audit log entry in the part being checked: 48 bytes in its room, and 8 in its shard.
pub const BYTES_PER_ENTRY: usize = 56;

/// The `client` of an entry that is not matched with a send.
pub(crate) const UNCLAIMED: u32 = u32::MAX;
/// An unknown time, such as the ack time of a send whose outcome never arrived.
pub(crate) const NEVER: u64 = u64::MAX;

#[derive(Debug, Clone)]
pub(crate) struct Entry {
    pub(crate) request: u128,
    /// The digest of the text.
    pub(crate) digest: u64,
    /// When its send began. Until a send is matched, this is the entry's own time, or [`NEVER`] if the clock is
    /// unknown.
    pub(crate) invoked: u64,
    /// When its sender received the ack.
    pub(crate) returned: u64,
    /// The index of its sender's history.
    pub(crate) client: u32,
    pub(crate) message: bool,
    /// Whether the audit log marks the home office as isolated at this entry.
    pub(crate) isolated: bool,
}

/// A room. An entry's seq is its position, counted from 1, plus the number of seqs skipped before it.
#[derive(Debug, Default)]
pub(crate) struct Room {
    pub(crate) shard: u128,
    pub(crate) entries: Vec<Entry>,
    /// The ranges of seqs that forced failovers skipped, in ascending order.
    pub(crate) skips: Vec<Range<u64>>,
}

impl Room {
    /// Returns the seq of the entry at an index.
    pub(crate) fn seq(&self, place: usize) -> u64 {
        let pass = |seq: u64, skip: &Range<u64>| {
            if seq >= skip.start { seq.saturating_add(skip.end - skip.start) } else { seq }
        };
        self.skips.iter().fold(place as u64 + 1, pass)
    }

    fn place(&self, seq: u64) -> Option<usize> {
        if self.skips.iter().any(|skip| skip.contains(&seq)) {
            return None;
        }
        let before = self.skips.iter().filter(|skip| skip.end <= seq);
        usize::try_from(before.fold(seq, |seq, skip| seq.saturating_sub(skip.end - skip.start)).checked_sub(1)?).ok()
    }

    /// Returns the entry of the forced failover that skipped a seq.
    pub(crate) fn failover_that_skipped(&self, seq: u64) -> Option<&Entry> {
        self.entries.get(self.place(self.skips.iter().find(|skip| skip.contains(&seq))?.end)?)
    }

    /// Returns the last seq, or 0 if the room is empty.
    pub(crate) fn head(&self) -> u64 {
        self.entries.len().checked_sub(1).map_or(0, |last| self.seq(last))
    }
}

/// The rooms that one part of a check covers.
#[derive(Debug, Default)]
pub(crate) struct Rooms {
    pub(crate) rooms: HashMap<u128, Room>,
    /// Converts the times of entries to the clients' clock.
    pub(crate) clock: Option<Clock>,
    part: u128,
    parts: u128,
}

impl Rooms {
    pub(crate) fn new(clock: Option<Clock>, part: u32, parts: u32) -> Self {
        Self { rooms: HashMap::new(), clock, part: part.into(), parts: parts.into() }
    }

    /// Whether this part covers a room. Room ids are hashes, so their remainders are evenly distributed.
    pub(crate) fn covers(&self, room: u128) -> bool {
        room % self.parts == self.part
    }

    pub(crate) fn at(&mut self, room: u128, seq: u64) -> Option<&mut Entry> {
        let room = self.rooms.get_mut(&room)?;
        let place = room.place(seq)?;
        room.entries.get_mut(place)
    }

    /// Returns the last seq of a room, or 0 if it has none.
    pub(crate) fn head(&self, room: u128) -> u64 {
        self.rooms.get(&room).map_or(0, Room::head)
    }

    /// Whether a single forced failover skipped all of these seqs of a room.
    pub(crate) fn is_skipped(&self, room: u128, from: u64, to: u64) -> bool {
        let mut skips = self.rooms.get(&room).into_iter().flat_map(|room| &room.skips);
        skips.any(|skip| skip.contains(&from) && skip.contains(&to))
    }

    /// Returns the room, seq and request id of each message that is not matched with a send.
    pub(crate) fn unclaimed(&self) -> impl Iterator<Item = (u128, u64, u128)> {
        self.rooms.iter().flat_map(|(id, room)| {
            let entries = room.entries.iter().enumerate();
            let unclaimed = entries.filter(|(_, entry)| entry.message && entry.client == UNCLAIMED);
            unclaimed.map(|(place, entry)| (*id, room.seq(place), entry.request))
        })
    }
}
