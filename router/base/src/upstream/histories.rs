//! Reads the history of many rooms with one call to each node that leads some of them.

use std::sync::Arc;

use hansard_domain::RoomId;
use hansard_proto::cluster::v1::node_call::Call;
use hansard_proto::cluster::v1::node_reply::Outcome;
use hansard_proto::cluster::v1::{HistoryPages, ReadHistories, ReadHistory, ShardHistory};
use hansard_proto::convert::bytes;
use hansard_proto::rpc::Status;
use hansard_proto::status;
use hansard_proto::weight::MAX_BATCHED_HISTORIES;
use tonic::Code;

use super::{Conn, Upstream};
use crate::directory::{Route, Target};
use crate::principal::Principal;

/// The reads that one node can serve in one call. `T` identifies a read to the caller.
pub struct HistoryBatch<T> {
    conn: Arc<Conn>,
    /// The call counts against the limits of the first room's shard.
    first: (RoomId, Route),
    /// The tags, in the order of the results.
    pub tags: Vec<T>,
    reads: Vec<ShardHistory>,
}

impl Upstream {
    /// Groups reads by the leader of their room. Also returns those that need a call of their own, because no other read
    /// has their leader, or because the leader is unknown or runs an older release.
    pub fn batch_histories<T>(
        &self,
        reads: impl IntoIterator<Item = (T, RoomId, ReadHistory)>,
    ) -> (Vec<HistoryBatch<T>>, Vec<T>) {
        let (mut batches, mut others) = (Vec::<HistoryBatch<T>>::new(), Vec::new());
        for (tag, room, read) in reads {
            let route = self.directory.route_now(Target::Room(room)).ok().flatten();
            let conn = route.and_then(|route| self.conn(route.leader?)).filter(|conn| conn.supports_batched_history());
            let Some((route, conn)) = route.zip(conn) else {
                others.push(tag);
                continue;
            };
            let read = ShardHistory { shard: bytes(route.shard), epoch: route.epoch, read: Some(read) };
            match batches.iter_mut().find(|it| it.conn.id == conn.id && it.reads.len() < MAX_BATCHED_HISTORIES) {
                Some(batch) => {
                    batch.tags.push(tag);
                    batch.reads.push(read);
                }
                None => batches.push(HistoryBatch { conn, first: (room, route), tags: vec![tag], reads: vec![read] }),
            }
        }
        others.extend(batches.extract_if(.., |batch| batch.reads.len() == 1).flat_map(|batch| batch.tags));
        (batches, others)
    }

    /// Makes a batch's call, without retries. A read that gets no page needs a call of its own.
    ///
    /// # Errors
    /// Fails if the node is overloaded or does not reply in time. Separate calls would only add to its load.
    pub async fn read_histories<T>(&self, who: &Principal, batch: &HistoryBatch<T>) -> Result<HistoryPages, Status> {
        let HistoryBatch { conn, first: (room, route), reads, .. } = batch;
        let (target, call) = (Target::Room(*room), Call::ReadHistories(ReadHistories { reads: reads.clone() }));
        match self.call_once(who, conn, (target, *route), call, None).await {
            Ok(Some(Outcome::Histories(pages))) => Ok(pages),
            Err(why) if status::code_of(&why) != Code::PermissionDenied => Err(why),
            _ => Ok(HistoryPages::default()),
        }
    }
}
