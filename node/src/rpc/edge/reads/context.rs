//! The context of a public read: its caller, its shard, and access to the rows.

use std::sync::{
    Arc,
    atomic::{AtomicUsize, Ordering},
};

use hansard_domain::{
    Refusal, RoomId,
    meta::MetaView,
    read::{self, HistoryRequest, ThreadPage},
};
use hansard_proto::{cluster::v1 as wire, reason, rpc::Status, status};
use hansard_storage::{ShardRows, StoreError};
use tonic::Code;

use crate::{
    rpc::{caller::Principal, follower_reads, replicas, reply},
    shard::{ReadError, ShardHandle},
    state::Node,
};

pub(crate) struct ReadContext<'a> {
    pub(crate) node: &'a Arc<Node>,
    pub(crate) view: &'a MetaView,
    pub(crate) call: &'a wire::NodeCall,
    pub(crate) caller: Principal,

    /// Set if the shard's leader is unreachable and the caller accepts this replica's stale rows. The value is the time
    /// up to which the rows are complete, in microseconds UTC.
    pub(crate) as_of_us: Option<i64>,
    /// Set if the read is part of a batch that is already confirmed and runs on a reader thread.
    pub(crate) inline: Option<Inline<'a>>,
}

impl ReadContext<'_> {
    /// Returns the room shard that the call addresses.
    pub(crate) fn shard(&self) -> Result<ShardHandle, Status> {
        match self.inline {
            Some(inline) => Ok(inline.shard.clone()),
            None => replicas::addressed_shard(self.node, self.view, self.call),
        }
    }

    /// Reads the shard's rows. The read is linearizable, unless the caller accepts this replica's stale rows.
    pub(crate) async fn rows<T: Send + 'static>(
        &self,
        read: impl FnOnce(&ShardRows) -> Result<T, StoreError> + Send + 'static,
    ) -> Result<T, Status> {
        self.read(&self.shard()?, move |rows| read(rows).map(Ok)).await
    }

    /// Reads the rows of one room. A public room that the policy hides from the caller is reported as unknown.
    pub(crate) async fn room<T: Send + 'static>(
        &self,
        room: RoomId,
        read: impl FnOnce(&ShardRows) -> Result<Result<T, Refusal>, StoreError> + Send + 'static,
    ) -> Result<T, Status> {
        let (shard, person) = (self.shard()?, self.caller.person);
        let rules = shard.clone();
        let read_if_visible = move |rows: &ShardRows| {
            if rules.is_visible_to(rows, person, room, false)? { read(rows) } else { Ok(Err(Refusal::RoomUnknown)) }
        };
        self.read(&shard, read_if_visible).await
    }

    /// Reads a page of a thread, as the caller may see it.
    pub(crate) async fn thread(&self, room: RoomId, root: u64, request: HistoryRequest) -> Result<ThreadPage, Status> {
        let (shard, person) = (self.shard()?, self.caller.person);
        let query = move |rows: &ShardRows| {
            let mut result = read::thread(rows, person, room, root, &request)?;
            if let Ok(page) = &mut result {
                shard.hide_internal_previews(person, &mut page.entries)?;
            }
            Ok(result)
        };
        self.room(room, query).await
    }

    pub(super) async fn read<T: Send + 'static>(
        &self,
        shard: &ShardHandle,
        read: impl FnOnce(&ShardRows) -> Result<Result<T, Refusal>, StoreError> + Send + 'static,
    ) -> Result<T, Status> {
        if let Some(inline) = self.inline {
            return inline.read(read)?.map_err(status::from_refusal);
        }
        match self.as_of_us {
            Some(_) => follower_reads::read_as_of(shard, read).await,
            None => replicas::read(shard, read).await,
        }
    }
}

/// Direct access to the rows of a confirmed shard, on a reader thread.
#[derive(Clone, Copy)]
pub(crate) struct Inline<'a> {
    pub(super) shard: &'a ShardHandle,
    pub(super) reads_left: &'a AtomicUsize,
}

impl Inline<'_> {
    fn read<T>(self, read: impl FnOnce(&ShardRows) -> Result<T, StoreError>) -> Result<T, Status> {
        let remaining = self.reads_left.load(Ordering::Relaxed).checked_sub(1).ok_or_else(not_batchable)?;
        self.reads_left.store(remaining, Ordering::Relaxed);
        read(&self.shard.rows()).map_err(|error| reply::reading(ReadError::from(error)))
    }
}

pub(super) fn not_batchable() -> Status {
    status::new(Code::Aborted, reason::NOT_BATCHABLE, "this read is too long for a batch: ask each shard separately")
}
