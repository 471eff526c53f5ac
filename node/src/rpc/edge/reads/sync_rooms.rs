//! Handles `SyncRooms`: compares a client's room list with one shard, and counts unread messages only for rooms that
//! differ.

use std::collections::{BTreeMap, BTreeSet};

use hansard_domain::{
    PersonId, RoomId,
    limits::MAX_PAGE,
    meta::MetaView,
    read::{
        self, UnreadBudget, list_versions,
        room_list::{self, ListedRoom},
    },
};
use hansard_proto::{convert::timestamp, fields, reason, rpc::Status, v1};
use hansard_storage::{ShardRows, StoreError};
use prost::Message;

use super::{Read, ReadContext, messages::unread_counts, rooms, token_of};
use crate::shard::ShardHandle;

/// A room's newest seq, read mark and version.
type RoomState = [u64; 3];

fn parse_known(text: &str) -> Option<(RoomId, RoomState)> {
    let mut parts = text.splitn(4, '.');
    let room = parts.next()?.parse().ok()?;
    let mut number = || parts.next()?.parse::<u64>().ok();
    Some((room, [number()?, number()?, number()?]))
}

fn invalid_known() -> Status {
    let expected = "each item of `known` must have the form ID.HEAD_SEQ.READ_SEQ.VERSION";
    fields::field(reason::INVALID_ARGUMENT, "known", expected).into()
}

impl Read for v1::SyncRoomsRequest {
    fn split(mut self, view: &MetaView, shards: &[ShardHandle]) -> Result<Vec<Self>, Status> {
        fields::items("known", self.known.len())?;
        let known = std::mem::take(&mut self.known);
        let indices: BTreeMap<_, _> = shards.iter().enumerate().map(|(index, shard)| (shard.id(), index)).collect();
        let mut requests = vec![self; shards.len()];
        for text in known {
            let (room, _) = parse_known(&text).ok_or_else(invalid_known)?;
            if let Some(index) = view.shard_of(room).and_then(|place| indices.get(&place.shard)) {
                requests[*index].known.push(text);
            }
        }
        Ok(requests)
    }

    async fn read(self, cx: &ReadContext<'_>) -> Result<v1::SyncRoomsResponse, Status> {
        let size = fields::page_size(self.page_size)? as usize;
        let after: Option<RoomId> = fields::page_token(&self.page_token)?;
        fields::items("known", self.known.len())?;
        let (shard, mut known) = (cx.shard()?, BTreeMap::new());
        for text in &self.known {
            let (room, state) = parse_known(text).ok_or_else(invalid_known)?;
            if Some(room) > after && cx.view.shard_of(room).is_some_and(|place| place.shard == shard.id()) {
                known.insert(room, state);
            }
        }
        let place = cx.view.place(shard.id());
        let comparison = Comparison {
            home: place.and_then(|place| place.home.as_ref()).map(|home| home.site.clone()).unwrap_or_default(),
            confined: place.map(|place| place.confined.clone()).unwrap_or_default(),
            as_of_us: cx.as_of_us,
            person: cx.caller.person,
            is_restricted: cx.caller.is_restricted,
            shard,
            known,
        };
        cx.rows(move |rows| comparison.page(rows, after, size)).await
    }
}

struct Comparison {
    shard: ShardHandle,
    home: String,
    confined: Vec<String>,
    as_of_us: Option<i64>,
    person: PersonId,
    is_restricted: bool,
    /// The rooms in this shard that the client already has, with the client's state of each. Rooms of earlier pages are
    /// left out.
    known: BTreeMap<RoomId, RoomState>,
}

impl Comparison {
    fn page(&self, rows: &ShardRows, after: Option<RoomId>, size: usize) -> Result<v1::SyncRoomsResponse, StoreError> {
        let applied = self.shard.progress().last_applied();
        let listed = read::room_ids(rows, Some(self.person), after, MAX_PAGE.min(size + self.known.len()))?;
        let mut next = listed.items.last().copied().filter(|_| listed.more);
        let mut lists = if self.is_restricted { BTreeMap::new() } else { list_versions(rows, self.person)? };
        let others = self.known.keys().chain(lists.keys());
        let others = others.filter(|id| Some(**id) > after && next.is_none_or(|last| **id <= last));
        let ids: BTreeSet<RoomId> = others.chain(&listed.items).copied().collect();
        let mut changed: BTreeMap<RoomId, v1::SyncedRoom> = BTreeMap::new();
        let mut budget = UnreadBudget::default();
        for id in ids {
            if changed.len() == size {
                next = changed.keys().next_back().copied();
                break;
            }
            let versions = lists.remove(&id).unwrap_or_default();
            changed.extend(self.compare(rows, id, versions, &mut budget)?.map(|synced| (id, synced)));
        }
        // The client follows each room from its head, so the lists must be at least as new as the heads.
        if !self.is_restricted && !changed.is_empty() && self.shard.store().log().bounds().last != Some(applied) {
            let mut lists = list_versions(rows, self.person)?;
            for (id, synced) in &mut changed {
                synced.list_versions = lists.remove(id).unwrap_or_default();
            }
        }
        let rooms = changed.into_values().collect();
        Ok(v1::SyncRoomsResponse { rooms, next_page_token: token_of(next), incomplete: false })
    }

    /// Returns the room with its counts, or `None` if the client's copy is current.
    fn compare(
        &self,
        rows: &ShardRows,
        id: RoomId,
        list_versions: Vec<u64>,
        budget: &mut UnreadBudget,
    ) -> Result<Option<v1::SyncedRoom>, StoreError> {
        let Some(listed) = ListedRoom::read(rows, self.person, id)? else {
            return Ok(Some(v1::SyncedRoom { id: id.to_string(), list_versions, ..Default::default() }));
        };
        let room = rooms::room(&self.shard, rows, self.person, listed.view(rows)?, self.is_restricted)?;
        let (home, confined, head_seq) = (self.home.clone(), self.confined.clone(), room.head_seq);
        let room = v1::Room { home, confined, as_of: self.as_of_us.map(timestamp), head_seq: 0, ..room };
        let mut details = room.encode_to_vec();
        details.extend(list_versions.iter().flat_map(|version| version.to_be_bytes()));
        let version = room_list::version(rows, self.person, id, details)?;
        if self.known.get(&id) == Some(&[head_seq, listed.read_seq, version]) {
            return Ok(None);
        }
        let unread = if self.is_restricted { None } else { listed.unread(rows, budget)?.map(unread_counts) };
        let room = Some(v1::Room { head_seq, ..room });
        Ok(Some(v1::SyncedRoom { id: id.to_string(), room, unread, version, list_versions }))
    }
}
