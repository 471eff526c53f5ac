//! The staging area of apply: the rows that batches have read, and their changes until these are committed together.
//!
//! A block of entries always ends with its batch, so that replicas write the same rows however they group batches into
//! commits.

mod entry_index;
mod leaves;
mod record_erasure;
mod room_blocks;
pub(crate) mod updates;

use std::collections::HashSet;

use bytes::Bytes;

use crate::audit_log::event::EventRow;
use crate::audit_log::head::Head;
use crate::audit_log::record::Header;
use crate::audit_log::record_block::RecordBlock;
use crate::base::ids::{PersonId, RequestId, RoomId, ShardId};
use crate::crypto::envelope::{Body, Commitment, Envelope, Salt, commit_all};
use crate::crypto::tree::Hash;
use crate::dedup::DedupRow;
use crate::dedup::requests::{Owner, OwnerCache, Requests};
use crate::level::PROOFS;
use crate::lookup::events;
use crate::model::member::Member;
use crate::model::policy_head::{HEAD, PolicyHead};
use crate::model::room::Room;
use crate::proposal::command::Command;
use crate::stage::leaves::Leaves;
use crate::stage::room_blocks::RoomBlocks;
use crate::stage::updates::RoomUpdates;
use crate::store::cache::{Cache, CacheIndex};
use crate::store::changes::Changes;
use crate::store::dyn_rows::{DynRows, ReadFailed};
use crate::store::keys;
use crate::store::rows::{Change, Key, Rows, Table, expect_intact};

/// A cached row, or the cached fact that there is none.
pub(crate) struct CachedRow<T> {
    value: Option<T>,
    /// Whether an uncommitted batch has changed the row.
    dirty: bool,
}

/// A cached room, and its number in [`RoomBlocks`] while uncommitted batches add or change its entries.
pub(crate) struct CachedRoom {
    row: CachedRow<Room>,
    blocks: Option<u32>,
}

/// A handle to a loaded room, which may not exist. It is valid until the stage is finished, and only
/// [`Stage::load_room`] makes one.
#[derive(Clone, Copy)]
pub(crate) struct RoomAt {
    id: RoomId,
    index: CacheIndex,
}

impl RoomAt {
    pub(crate) fn id(self) -> RoomId {
        self.id
    }
}

/// A handle to a loaded membership, like [`RoomAt`]. Only [`Stage::load_member`] makes one.
#[derive(Clone, Copy)]
pub(crate) struct MemberAt {
    person: PersonId,
    index: CacheIndex,
}

impl MemberAt {
    pub(crate) fn person(self) -> PersonId {
        self.person
    }
}

/// The state that stays in memory from one commit to the next.
pub(crate) struct WarmState {
    pub(crate) head: Head,
    /// The policy version that the shard enforces, or 0 without a policy.
    pub(crate) policy: u64,
    /// Whether commands maintain the time index, which may still be incomplete.
    pub(crate) has_time_index: bool,
    /// Whether some rows are archived. If not, reads need not check for pages.
    pub(crate) has_pages: bool,
    leaves: Leaves,
    rooms: Cache<RoomId, CachedRoom>,
    members: Cache<(RoomId, PersonId), CachedRow<Member>>,
    owner_cache: OwnerCache,
    /// The span that was last written to the entry index for each room and user.
    spans: Cache<(RoomId, PersonId), u64>,
    /// Empty between commits, and kept so that its memory is reused.
    blocks: RoomBlocks,
    requests: Requests,
    record: RecordBlock,
    /// The content commitments of the current batch's commands that add an entry.
    commitments: Vec<Commitment>,
    /// A buffer in which deduplication rows are encoded.
    scratch: Vec<u8>,
}

impl WarmState {
    /// Starts with empty caches, whose capacities are `rooms` and `members`.
    pub(crate) fn new(head: Head, tail: Vec<Hash>, rooms: usize, members: usize) -> Self {
        let spans = Cache::new(members / 4);
        let (rooms, owner_cache, members) = (Cache::new(rooms), Cache::new(members), Cache::new(members));
        Self {
            head,
            policy: 0,
            has_time_index: false,
            has_pages: false,
            leaves: Leaves::new(tail),
            rooms,
            members,
            owner_cache,
            spans,
            blocks: RoomBlocks::default(),
            requests: Requests::default(),
            record: RecordBlock::default(),
            commitments: Vec::new(),
            scratch: Vec::new(),
        }
    }

    pub(crate) fn cached_rows(&self) -> usize {
        self.rooms.len() + self.members.len() + self.owner_cache.len()
    }
}

/// The batches that are being applied and are not yet committed.
pub(crate) struct Stage<'a> {
    pub(crate) shard: ShardId,
    pub(crate) rows: DynRows<'a>,
    pub(crate) warm: &'a mut WarmState,
    /// Whether the current command has changed anything. Every method that changes the state sets it.
    pub(crate) has_changed: bool,
    dirty_rooms: Vec<CacheIndex>,
    dirty_members: Vec<CacheIndex>,
    changes: Changes,
    /// The numbers of the current batch and of the current command in it.
    at: (u32, u32),
    /// How many of the batch's commitments are used, including the current command's.
    committed: usize,
    updates: RoomUpdates,
    /// The rows from which content was erased.
    erased: Vec<(Table, Key)>,
    /// Blocks of requests to be replaced by smaller ones, or deleted.
    forgotten: Vec<(Key, Option<Vec<u8>>)>,
}

impl<'a> Stage<'a> {
    pub(crate) fn new(shard: ShardId, rows: DynRows<'a>, warm: &'a mut WarmState, commands: usize) -> Self {
        Self {
            shard,
            rows,
            warm,
            has_changed: false,
            dirty_rooms: Vec::new(),
            dirty_members: Vec::new(),
            changes: Changes::with_capacity(commands),
            at: (0, 0),
            committed: 0,
            updates: RoomUpdates::with_capacity(commands),
            erased: Vec::new(),
            forgotten: Vec::new(),
        }
    }

    /// Begins a batch, and computes its commitments in bulk, which is faster. The previous batch must have ended.
    pub(crate) fn begin_batch(&mut self, number: u32, commands: &[Command]) {
        let commitments = &mut self.warm.commitments;
        commitments.clear();
        let recorded = commands.iter().filter(|command| is_recorded(command));
        commit_all(recorded.map(|command| (&command.salt, &command.content.bytes[..])), commitments);
        (self.at, self.committed) = ((number, 0), 0);
    }

    /// Begins the command at position `at` of the current batch.
    pub(crate) fn begin(&mut self, at: u32, command: &Command) {
        (self.at.1, self.has_changed) = (at, false);
        self.committed += usize::from(is_recorded(command));
    }

    /// Returns the commitment to the current command's content.
    pub(crate) fn commitment(&self, command: &Command) -> Commitment {
        match is_recorded(command) {
            true => self.warm.commitments[self.committed - 1],
            false => command.salt.commit(&command.content.bytes),
        }
    }

    /// Loads a room. The returned handle is the only way to read or change it.
    pub(crate) fn load_room(&mut self, id: RoomId) -> Result<RoomAt, ReadFailed> {
        let rooms = &mut self.warm.rooms;
        let index = match rooms.find(&id) {
            Some(index) => index,
            None => {
                let row = self.rows.get(Table::Room, id.as_bytes())?;
                let value = row.map(|row| expect_intact(Room::decode(&row), Table::Room));
                rooms.put(id, CachedRoom { row: CachedRow { value, dirty: false }, blocks: None })
            }
        };
        Ok(RoomAt { id, index })
    }

    /// Loads a membership. The returned handle is the only way to read or change it.
    pub(crate) fn load_member(&mut self, room: RoomAt, person: PersonId) -> Result<MemberAt, ReadFailed> {
        let members = &mut self.warm.members;
        let index = match members.find(&(room.id, person)) {
            Some(index) => index,
            None => {
                let row = self.rows.get(Table::Member, &keys::member(room.id, person))?;
                let value = row.map(|row| expect_intact(Member::decode(&row), Table::Member));
                members.put((room.id, person), CachedRow { value, dirty: false })
            }
        };
        Ok(MemberAt { person, index })
    }

    pub(crate) fn room(&self, at: RoomAt) -> Option<&Room> {
        self.warm.rooms.at(at.index).row.value.as_ref()
    }

    /// Returns the room and marks it as changed. Panics if it does not exist, which authorisation must have ruled out.
    pub(crate) fn room_mut(&mut self, at: RoomAt) -> &mut Room {
        self.has_changed = true;
        let cached = mark_dirty(&mut self.warm.rooms.at_mut(at.index).row, at.index, &mut self.dirty_rooms);
        cached.as_mut().expect("authorisation found the room")
    }

    pub(crate) fn put_room(&mut self, at: RoomAt, room: Room) {
        self.has_changed = true;
        *mark_dirty(&mut self.warm.rooms.at_mut(at.index).row, at.index, &mut self.dirty_rooms) = Some(room);
    }

    /// Returns the current or former membership, if there is one.
    pub(crate) fn member(&self, at: MemberAt) -> Option<&Member> {
        self.warm.members.at(at.index).value.as_ref()
    }

    /// Returns the membership and marks it as changed. Panics if it does not exist, which authorisation must have ruled
    /// out.
    pub(crate) fn member_mut(&mut self, at: MemberAt) -> &mut Member {
        self.has_changed = true;
        let cached = mark_dirty(self.warm.members.at_mut(at.index), at.index, &mut self.dirty_members);
        cached.as_mut().expect("authorisation found the member")
    }

    pub(crate) fn put_member(&mut self, at: MemberAt, member: Member) {
        self.has_changed = true;
        *mark_dirty(self.warm.members.at_mut(at.index), at.index, &mut self.dirty_members) = Some(member);
    }

    /// Reads a row of a table without its own accessor, including these batches' changes.
    pub(crate) fn get(&self, table: Table, key: &[u8]) -> Result<Option<Bytes>, ReadFailed> {
        match self.changes.get(table, key) {
            Some(value) => Ok(value),
            None => self.rows.get(table, key),
        }
    }

    /// Returns the keys that these batches change in a table, unordered. A scan of the table must include them, since
    /// other replicas may already have committed the earlier batches.
    pub(crate) fn changed(&self, table: Table) -> impl Iterator<Item = &[u8]> {
        self.changes.keys(table)
    }

    /// Writes a row that [`Stage::get`] can read, or deletes it if `value` is `None`. The last write wins.
    pub(crate) fn put(&mut self, table: Table, key: &[u8], value: Option<Vec<u8>>) {
        self.has_changed = true;
        self.changes.put(table, key, value);
    }

    /// Switches to another policy version. The version never decreases.
    pub(crate) fn set_policy(&mut self, version: u64) {
        self.warm.policy = version;
        let row = PolicyHead { active: version, ..PolicyHead::default() };
        self.put(Table::Book, &HEAD, Some(row.encode()));
    }

    /// Returns the stored outcome of a request, if its id was used before.
    pub(crate) fn stored_outcome(&mut self, owner: &Owner, id: RequestId) -> Result<Option<DedupRow>, ReadFailed> {
        let WarmState { owner_cache, requests, .. } = &mut *self.warm;
        requests.find(&self.rows, owner_cache, owner, id)
    }

    /// Stores the outcome of a new request. `write` encodes the deduplication row.
    pub(crate) fn store_outcome(
        &mut self,
        owner: &Owner,
        id: RequestId,
        write: impl FnOnce(&mut Vec<u8>),
    ) -> Result<(), ReadFailed> {
        self.has_changed = true;
        let WarmState { scratch, owner_cache, requests, .. } = &mut *self.warm;
        scratch.clear();
        write(scratch);
        requests.insert(&self.rows, owner_cache, owner, id, scratch)
    }

    /// Returns the room's entry at `seq`, including these batches' changes.
    pub(crate) fn event(&self, room: RoomAt, seq: u64) -> Result<Option<EventRow>, ReadFailed> {
        let number = self.warm.rooms.at(room.index).blocks;
        match number.and_then(|number| self.warm.blocks.pending_entry(number, seq)) {
            Some(row) => Ok(Some(row)),
            None => events::event(&self.rows, room.id, seq),
        }
    }

    pub(crate) fn replace_event(&mut self, room: RoomAt, seq: u64, row: &EventRow) -> Result<(), ReadFailed> {
        let number = self.blocks_of(room);
        self.warm.blocks.replace(&self.rows, number, seq, row).map(drop)
    }

    /// Returns the room's entries from `seq` to the end of its block, including these batches' changes. Empty if the
    /// room has no such seq.
    pub(crate) fn events_from(&self, room: RoomAt, seq: u64) -> Result<Vec<(u64, EventRow)>, ReadFailed> {
        let number = self.warm.rooms.at(room.index).blocks;
        let block = match number.and_then(|number| self.warm.blocks.pending_entries(number, seq)) {
            Some(block) => block,
            None => events::block_entries(&self.rows, room.id, seq)?,
        };
        Ok(block.into_iter().skip_while(|(at, _)| *at < seq).collect())
    }

    /// Replaces an entry whose content was erased, and notes that the old bytes must be removed from disk.
    pub(crate) fn erase_event(&mut self, room: RoomAt, seq: u64, row: &EventRow) -> Result<(), ReadFailed> {
        let number = self.blocks_of(room);
        let last = self.warm.blocks.replace(&self.rows, number, seq, row)?;
        self.erased(Table::Event, &keys::event(room.id, last));
        Ok(())
    }

    /// Notes that a row was erased in part or entirely, so that its old bytes are removed from disk.
    pub(crate) fn erased(&mut self, table: Table, key: &[u8]) {
        self.has_changed = true;
        self.erased.push((table, Key::new(key)));
    }

    fn blocks_of(&mut self, room: RoomAt) -> u32 {
        self.has_changed = true;
        let WarmState { rooms, blocks, .. } = &mut *self.warm;
        *rooms.at_mut(room.index).blocks.get_or_insert_with(|| blocks.begin(room.id, room.index))
    }

    /// Appends an entry to a room and to the audit log.
    pub(crate) fn add_event(&mut self, room: RoomAt, seq: u64, row: &EventRow, commitment: &Commitment) {
        let number = self.blocks_of(room);
        let WarmState { blocks, record, .. } = &mut *self.warm;
        let position = blocks.push(number, seq, row, |room| record.add_room(room));
        record.push_in_room(position, seq);
        let content = match &row.body {
            Body::Kept { content, .. } => &content.bytes[..],
            Body::Erased(_) => &[],
        };
        self.push_leaf(&row.header(self.shard, room.id, seq), commitment, content);
        self.updates.push(self.at, seq, row);
    }

    /// Appends an audit log entry that belongs to no room.
    pub(crate) fn record(&mut self, header: &Header, commitment: &Commitment, salt: &Salt, content: &Envelope) {
        self.warm.record.push_inline(header, salt, content);
        self.push_leaf(header, commitment, &[]);
    }

    /// Like [`Stage::record`], but stores only the commitment instead of the content.
    pub(crate) fn record_withheld(&mut self, header: &Header, commitment: &Commitment) {
        self.warm.record.push_withheld(header, commitment);
        self.push_leaf(header, commitment, &[]);
    }

    fn push_leaf(&mut self, header: &Header, commitment: &Commitment, content: &[u8]) {
        self.has_changed = true;
        self.index_entry(header, content);
        let WarmState { head, leaves, .. } = &mut *self.warm;
        head.last_us = header.time_us;
        head.size += 1;
        leaves.push(header, commitment);
    }

    /// Replaces a committed request block with `lighter`, or deletes it. Skipped if these batches insert a request into
    /// the same block.
    pub(crate) fn forget_requests(&mut self, key: Key, lighter: Option<Vec<u8>>) {
        self.has_changed = true;
        self.forgotten.push((key, lighter));
    }

    /// Ends a batch and closes its blocks. The last batch is ended by [`Stage::finish`] instead.
    pub(crate) fn end_batch(&mut self) {
        self.warm.blocks.end_batch();
        self.warm.requests.end_batch();
        self.end_record();
    }

    fn end_record(&mut self) {
        let WarmState { head, leaves, record, .. } = &mut *self.warm;
        leaves.end_batch(&mut head.frontier, &mut self.changes, head.level >= PROOFS);
        assert_eq!(head.frontier.size(), head.size, "each entry is a leaf");
        if !record.is_empty() {
            let last = head.size - 1;
            self.changes.put_new(Table::Record, &last.to_be_bytes(), |out| record.take(out));
        }
    }

    /// Ends the last batch. Returns one change per row, the new entries for followers, and the rows from which content
    /// was erased.
    pub(crate) fn finish(mut self) -> (Vec<Change>, RoomUpdates, Vec<(Table, Key)>) {
        self.end_record();
        let Self { warm, mut changes, forgotten, .. } = self;
        warm.blocks.finish(&mut changes, |index| warm.rooms.at_mut(index).blocks = None);
        warm.requests.finish(&mut warm.owner_cache, &mut changes);
        if !forgotten.is_empty() {
            let added_to: HashSet<Vec<u8>> = changes.keys(Table::Dedup).map(<[u8]>::to_vec).collect();
            for (key, lighter) in forgotten.into_iter().filter(|(key, _)| !added_to.contains(&key[..])) {
                changes.put(Table::Dedup, &key, lighter);
            }
        }
        for index in self.dirty_rooms {
            let (id, CachedRoom { row, .. }) = warm.rooms.entry_mut(index);
            row.dirty = false;
            if let Some(room) = &row.value {
                changes.put_new(Table::Room, id.as_bytes(), |out| room.encode_to(out));
            }
        }
        for index in self.dirty_members {
            let ((room, person), cached) = warm.members.entry_mut(index);
            cached.dirty = false;
            if let Some(member) = &cached.value {
                changes.put_new(Table::Member, &keys::member(*room, *person), |out| member.encode_to(out));
            }
        }
        warm.rooms.trim();
        warm.members.trim();
        warm.spans.trim();
        changes.put_new(Table::Head, keys::SINGLE, |out| warm.head.encode_to(out));
        (changes.finish(), self.updates, self.erased)
    }
}

/// Whether a command's action has an entry kind, so that its commitment is computed in bulk with the batch.
fn is_recorded(command: &Command) -> bool {
    command.action.kind().is_some()
}

fn mark_dirty<'a, T>(
    cached: &'a mut CachedRow<T>,
    index: CacheIndex,
    dirty: &mut Vec<CacheIndex>,
) -> &'a mut Option<T> {
    if !std::mem::replace(&mut cached.dirty, true) {
        dirty.push(index);
    }
    &mut cached.value
}
