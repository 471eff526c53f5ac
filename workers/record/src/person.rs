//! Reads the part of the audit log that a user may see. The nodes apply the same visibility rules as in rooms.

use bytes::Bytes;
use hansard_domain::{Interval, PersonId, RoomId, ShardId, Sight};
use hansard_proto::cluster::v1 as wire;
use hansard_proto::convert::{bytes, id_of_bytes};

use crate::error::RecordError;
use crate::link::{Client, Record};

/// The maximum staleness of the local replica from which a user's search hits are read, in a cluster with offices.
const NEAR_MS: u32 = 5_000;

/// A room that a user may read.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct VisibleRoom {
    pub room: RoomId,
    pub shard: ShardId,
    /// The seqs that the user may see.
    pub sight: Sight,
}

impl Record {
    /// Returns the shards that hold rooms, from the cache if possible.
    ///
    /// # Errors
    /// See [`Record::shards`].
    pub async fn room_shards(&self) -> Result<Vec<ShardId>, RecordError> {
        let known = self.shared.places().shards();
        let shards = if known.is_empty() { self.shards().await? } else { known };
        Ok(shards.into_iter().filter(|shard| *shard != ShardId::META).collect())
    }

    /// Returns the rooms of a shard that a user may read, according to a nearby replica. If `rooms` is empty, checks
    /// all rooms on the user's list. With `audit_access`, returns the rooms that an auditor's scopes cover instead.
    ///
    /// # Errors
    /// See [`Record::shards`].
    pub async fn sights(
        &self,
        shard: ShardId,
        person: PersonId,
        rooms: &[RoomId],
        looking: Option<&wire::Looking>,
    ) -> Result<Vec<VisibleRoom>, RecordError> {
        let (mut found, mut after) = (Vec::new(), Bytes::new());
        loop {
            let request = wire::ReadSightsRequest {
                shard: bytes(shard),
                person: bytes(person),
                after: after.clone(),
                rooms: rooms.iter().copied().map(bytes).collect(),
                looking: looking.cloned(),
            };
            let read = |mut client: Client| {
                let request = request.clone();
                async move { client.read_sights(request).await }
            };
            let told = match self.shared.at_near(shard, read).await {
                Some(told) => told,
                None => self.shared.at_reader(shard, read).await?.into_inner(),
            };
            found.extend(told.rooms.iter().filter_map(|of| {
                let interval = |range: &wire::SeqRange| Interval {
                    from: range.from_seq,
                    to: (range.to_seq > 0).then_some(range.to_seq),
                };
                let sight = Sight::new(of.visible.iter().map(interval).collect());
                Some(VisibleRoom { room: id_of_bytes("room", &of.room).ok()?, shard, sight })
            }));
            // An auditor's page may be empty even though more pages follow.
            let last = told.rooms.last().map(|last| last.room.clone());
            match if told.next.is_empty() { last } else { Some(told.next) } {
                Some(last) if told.more => after = last,
                _ => return Ok(found),
            }
        }
    }

    /// Returns these messages as the user sees them now, omitting any that the user may not see. With `audit_access`,
    /// returns them as originally written, for an auditor.
    ///
    /// # Errors
    /// See [`Record::shards`].
    pub async fn messages(
        &self,
        shard: ShardId,
        person: PersonId,
        places: &[(RoomId, u64)],
        looking: Option<&wire::Looking>,
    ) -> Result<Vec<wire::ShownMessage>, RecordError> {
        let messages = places.iter().map(|(room, seq)| wire::MessagePlace { room: bytes(*room), seq: *seq });
        let request = wire::ReadMessagesRequest {
            shard: bytes(shard),
            person: bytes(person),
            messages: messages.collect(),
            max_staleness_ms: 0,
            looking: looking.cloned(),
        };
        if looking.is_none() {
            let request = wire::ReadMessagesRequest { max_staleness_ms: NEAR_MS, ..request.clone() };
            let near = self.shared.at_near(shard, |mut client| async move { client.read_messages(request).await });
            if let Some(told) = near.await.filter(|told| told.done) {
                return Ok(told.messages);
            }
        }
        let told = self.shared.at_leader(shard, |mut client| {
            let request = request.clone();
            async move {
                let told = client.read_messages(request).await?.into_inner();
                Ok(if told.done { Ok(told.messages) } else { Err(told.leader) })
            }
        });
        told.await
    }
}
