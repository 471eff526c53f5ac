//! Reads the part of the audit log that a user may see. The nodes apply the same visibility rules as in rooms.

use bytes::Bytes;
use hansard_domain::{Interval, PersonId, RoomId, ShardId, VisibleRanges};
use hansard_proto::cluster::v1 as wire;
use hansard_proto::convert::{bytes, id_of_bytes};

use crate::error::RecordError;
use crate::link::{Client, Record, call_leader};

/// The maximum staleness of the local replica from which a user's search hits are read, in a cluster with offices.
const MAX_STALENESS_MS: u32 = 5_000;

/// A room that a user may read.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct VisibleRoom {
    pub room: RoomId,
    pub shard: ShardId,
    /// The seqs that the user may see.
    pub sight: VisibleRanges,
}

impl Record {
    /// Returns the shards that hold rooms, from the cache if possible.
    pub async fn room_shards(&self) -> Result<Vec<ShardId>, RecordError> {
        let known = self.shared.locations().shards();
        let shards = if known.is_empty() { self.shards().await? } else { known };
        Ok(shards.into_iter().filter(|shard| *shard != ShardId::META).collect())
    }

    /// Returns the rooms of a shard that a user may read, according to a nearby replica. If `rooms` is empty, checks
    /// all rooms on the user's list. With `audit_access`, returns the rooms that an auditor's scopes cover instead.
    pub async fn visible_rooms(
        &self,
        shard: ShardId,
        person: PersonId,
        rooms: &[RoomId],
        audit_access: Option<&wire::Looking>,
    ) -> Result<Vec<VisibleRoom>, RecordError> {
        let (mut found, mut after) = (Vec::new(), Bytes::new());
        loop {
            let request = wire::ReadSightsRequest {
                shard: bytes(shard),
                person: bytes(person),
                after: after.clone(),
                rooms: rooms.iter().copied().map(bytes).collect(),
                looking: audit_access.cloned(),
            };
            let read = |mut client: Client| {
                let request = request.clone();
                async move { client.read_sights(request).await }
            };
            let response = match self.shared.at_near(shard, read).await {
                Some(response) => response,
                None => self.shared.at_reader(shard, read).await?.into_inner(),
            };
            found.extend(response.rooms.iter().filter_map(|entry| {
                let interval = |range: &wire::SeqRange| Interval {
                    from: range.from_seq,
                    to: (range.to_seq > 0).then_some(range.to_seq),
                };
                let sight = VisibleRanges::new(entry.visible.iter().map(interval).collect());
                Some(VisibleRoom { room: id_of_bytes("room", &entry.room).ok()?, shard, sight })
            }));
            // An auditor's page may be empty even though more pages follow.
            let last = response.rooms.last().map(|last| last.room.clone());
            match if response.next.is_empty() { last } else { Some(response.next) } {
                Some(last) if response.more => after = last,
                _ => return Ok(found),
            }
        }
    }

    /// Returns these messages as the user sees them now, omitting any that the user may not see. With `audit_access`,
    /// returns them as originally written, for an auditor.
    pub async fn messages(
        &self,
        shard: ShardId,
        person: PersonId,
        positions: &[(RoomId, u64)],
        audit_access: Option<&wire::Looking>,
    ) -> Result<Vec<wire::ShownMessage>, RecordError> {
        let messages = positions.iter().map(|(room, seq)| wire::MessagePlace { room: bytes(*room), seq: *seq });
        let request = wire::ReadMessagesRequest {
            shard: bytes(shard),
            person: bytes(person),
            messages: messages.collect(),
            max_staleness_ms: 0,
            looking: audit_access.cloned(),
        };
        if audit_access.is_none() {
            let request = wire::ReadMessagesRequest { max_staleness_ms: MAX_STALENESS_MS, ..request.clone() };
            let near = self.shared.at_near(shard, |mut client| async move { client.read_messages(request).await });
            if let Some(response) = near.await.filter(|response| response.done) {
                return Ok(response.messages);
            }
        }
        Ok(call_leader!(self, shard, read_messages, request).await?.messages)
    }
}
