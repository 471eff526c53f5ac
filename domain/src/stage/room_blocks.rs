//! The blocks of entries that uncommitted batches add to rooms or change.

use crate::audit_log::event::EventRow;
use crate::audit_log::event_block::EventBlock;
use crate::base::ids::RoomId;
use crate::lookup::events;
use crate::store::cache::CacheIndex;
use crate::store::changes::{Changes, RETAINED_CAPACITY, put_block};
use crate::store::keys;
use crate::store::rows::{Rows, Table, expect_intact};

/// The uncommitted blocks of all rooms that the batches have touched.
#[derive(Default)]
pub(crate) struct RoomBlocks {
    rooms: Vec<PendingRoom>,
    /// The numbers of the rooms with new entries in the current batch.
    in_batch: Vec<u32>,
    /// The buffers of finished blocks, for reuse.
    spare: Vec<Vec<u8>>,
}

/// The maximum number of spare buffers: enough for the rooms of a large batch.
const MAX_SPARE_BUFFERS: usize = 32;
/// The maximum capacity of a spare buffer: a full block plus the entry that exceeds its size limit.
const MAX_SPARE_BYTES: usize = 64 * 1_024;

struct PendingRoom {
    room: RoomId,
    /// The room's index in the cache of rooms.
    index: CacheIndex,
    /// The room's position in the current audit log block's room list, once it is listed.
    listed: Option<u64>,
    /// The open block, to which the current batch adds entries.
    open: Option<EventBlock>,
    /// The closed blocks that were added or changed, in ascending order.
    closed: Vec<EventBlock>,
}

impl PendingRoom {
    fn add(&mut self, block: EventBlock) {
        put_block(&mut self.closed, block, EventBlock::last);
    }

    fn end_batch(&mut self) {
        self.listed = None;
        if let Some(block) = self.open.take() {
            self.add(block);
        }
    }

    fn block_at(&self, seq: u64) -> Option<&EventBlock> {
        let closed = self.closed.get(self.closed.partition_point(|block| block.last() < seq));
        self.open.iter().chain(closed).find(|block| block.contains(seq))
    }
}

impl RoomBlocks {
    /// Registers a room, and returns the number that identifies it in later calls.
    pub(crate) fn begin(&mut self, room: RoomId, index: CacheIndex) -> u32 {
        self.rooms.push(PendingRoom { room, index, listed: None, open: None, closed: Vec::new() });
        self.rooms.len() as u32 - 1
    }

    /// Appends a room's next entry. Returns the room's position in the audit log block's room list, calling `list` to
    /// add the room if needed.
    pub(crate) fn push(&mut self, number: u32, seq: u64, row: &EventRow, list: impl FnOnce(RoomId) -> u64) -> u64 {
        let room = &mut self.rooms[number as usize];
        let listed = *room.listed.get_or_insert_with(|| {
            self.in_batch.push(number);
            list(room.room)
        });
        // A room skips seqs after a restore. A block must have no holes, so start a new one.
        if let Some(before) = room.open.take_if(|open| open.last() + 1 != seq) {
            room.add(before);
        }
        let spare = &mut self.spare;
        let open = room.open.get_or_insert_with(|| EventBlock::new_in(spare.pop().unwrap_or_default(), seq));
        open.push(row);
        if open.is_full()
            && let Some(full) = room.open.take()
        {
            room.add(full);
        }
        listed
    }

    /// Returns a room's entry, if an uncommitted batch has added or changed its block.
    pub(crate) fn pending_entry(&self, number: u32, seq: u64) -> Option<EventRow> {
        self.rooms[number as usize].block_at(seq).map(|block| expect_intact(block.get(seq), Table::Event))
    }

    /// Returns the entries of the block that contains `seq`, if an uncommitted batch has added or changed it.
    pub(crate) fn pending_entries(&self, number: u32, seq: u64) -> Option<Vec<(u64, EventRow)>> {
        self.rooms[number as usize].block_at(seq).map(|block| expect_intact(block.entries(), Table::Event))
    }

    /// Replaces an existing entry, and returns the current last seq of its block.
    pub(crate) fn replace<R: Rows>(
        &mut self,
        rows: &R,
        number: u32,
        seq: u64,
        row: &EventRow,
    ) -> Result<u64, R::Error> {
        let room = &mut self.rooms[number as usize];
        if let Some(block) = room.open.as_mut().filter(|block| block.contains(seq)) {
            expect_intact(block.replace(seq, row), Table::Event);
            return Ok(block.last());
        }
        let mut block = match room.block_at(seq) {
            Some(block) => block.clone(),
            None => events::block(rows, room.room, seq)?.expect("the entry exists"),
        };
        expect_intact(block.replace(seq, row), Table::Event);
        let last = block.last();
        room.add(block);
        Ok(last)
    }

    /// Ends the current batch and closes its blocks.
    pub(crate) fn end_batch(&mut self) {
        for number in self.in_batch.drain(..) {
            self.rooms[number as usize].end_batch();
        }
    }

    /// Ends the last batch, and adds the blocks to `changes`. `done` is called with the cache index of each room.
    pub(crate) fn finish(&mut self, changes: &mut Changes, mut done: impl FnMut(CacheIndex)) {
        self.in_batch.clear();
        for PendingRoom { room, index, open, closed, .. } in self.rooms.drain(..) {
            done(index);
            for block in closed.into_iter().chain(open) {
                let last = block.last();
                let bytes = block.into_bytes();
                changes.put_new(Table::Event, &keys::event(room, last), |out| out.extend_from_slice(&bytes));
                if self.spare.len() < MAX_SPARE_BUFFERS && bytes.capacity() <= MAX_SPARE_BYTES {
                    self.spare.push(bytes);
                }
            }
        }
        self.rooms.shrink_to(RETAINED_CAPACITY);
        self.in_batch.shrink_to(RETAINED_CAPACITY);
    }
}
