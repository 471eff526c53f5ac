//! The rooms as the record has them, and what the clients know of each entry.

use std::collections::HashMap;
use std::ops::Range;

use crate::placement::Clock;

/// Memory per entry of the record that a part looks at: 48 in its room, 8 in its shard.
pub const BYTES_PER_ENTRY: usize = 56;

/// No client has claimed the entry.
pub(crate) const NOBODY: u32 = u32::MAX;
/// The sender never learned the outcome, so nothing can follow from when it did.
pub(crate) const NEVER: u64 = u64::MAX;

/// An entry of a room.
#[derive(Debug, Clone)]
pub(crate) struct Entry {
    /// The request id.
    pub(crate) request: u128,
    /// Of the text.
    pub(crate) digest: u64,
    /// When its send began. Until a client claims it: when it was made, as the record says; [`NEVER`] if that means
    /// nothing.
    pub(crate) invoked: u64,
    /// When its sender learned of it.
    pub(crate) returned: u64,
    /// Whose it is.
    pub(crate) client: u32,
    /// Whether a client's send made it.
    pub(crate) message: bool,
    /// Whether the record says that its office was alone.
    pub(crate) alone: bool,
}

/// A room. An entry's seq is its place, counted from 1, and what was skipped before it.
#[derive(Debug, Default)]
pub(crate) struct Room {
    pub(crate) shard: u128,
    pub(crate) entries: Vec<Entry>,
    /// Seqs that rescues have skipped, ascending.
    pub(crate) skips: Vec<Range<u64>>,
}

impl Room {
    /// The seq of the entry at a place.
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

    /// The entry of the rescue that has skipped a seq.
    pub(crate) fn rescue_of(&self, seq: u64) -> Option<&Entry> {
        self.entries.get(self.place(self.skips.iter().find(|skip| skip.contains(&seq))?.end)?)
    }

    /// The last seq; 0 if there is none.
    pub(crate) fn head(&self) -> u64 {
        self.entries.len().checked_sub(1).map_or(0, |last| self.seq(last))
    }
}

/// All rooms of a part.
#[derive(Debug, Default)]
pub(crate) struct Rooms {
    pub(crate) rooms: HashMap<u128, Room>,
    /// What the record's times are on the clients' clock.
    pub(crate) clock: Option<Clock>,
    part: u128,
    parts: u128,
}

impl Rooms {
    pub(crate) fn new(clock: Option<Clock>, part: u32, parts: u32) -> Self {
        Self { rooms: HashMap::new(), clock, part: part.into(), parts: parts.into() }
    }

    /// Whether the part looks at a room. Room ids are hashes: their remainders are even.
    pub(crate) fn cover(&self, room: u128) -> bool {
        room % self.parts == self.part
    }

    /// The entry at a seq.
    pub(crate) fn at(&mut self, room: u128, seq: u64) -> Option<&mut Entry> {
        let room = self.rooms.get_mut(&room)?;
        let place = room.place(seq)?;
        room.entries.get_mut(place)
    }

    /// The last seq of a room; 0 if it has none.
    pub(crate) fn head(&self, room: u128) -> u64 {
        self.rooms.get(&room).map_or(0, Room::head)
    }

    /// Whether one rescue has skipped all these seqs of a room.
    pub(crate) fn is_skipped(&self, room: u128, from: u64, to: u64) -> bool {
        let mut skips = self.rooms.get(&room).into_iter().flat_map(|room| &room.skips);
        skips.any(|skip| skip.contains(&from) && skip.contains(&to))
    }

    /// Messages that no client has claimed: room, seq, request id.
    pub(crate) fn unclaimed(&self) -> impl Iterator<Item = (u128, u64, u128)> {
        self.rooms.iter().flat_map(|(id, room)| {
            let entries = room.entries.iter().enumerate();
            let unclaimed = entries.filter(|(_, entry)| entry.message && entry.client == NOBODY);
            unclaimed.map(|(place, entry)| (*id, room.seq(place), entry.request))
        })
    }
}
