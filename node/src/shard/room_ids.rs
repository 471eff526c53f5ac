//! Prevents the creation of rooms with ids from before their shard's forced failover. The lost office may have created
//! a room with such an id, and issued seqs in it.

use hansard_domain::{Action, read};

use super::error::ProposeError;
use super::handle::{ShardHandle, unreadable, unstamped};
use super::request::ProposeRequest;

impl ShardHandle {
    /// Fails if the request would create a room with a retired id. The request passes if the room survived the
    /// failover, or if the request already has an outcome.
    ///
    /// The rows need no quorum confirmation, because everything with such an id was applied before the successor
    /// accepted its first command.
    pub(super) fn refuse_retired_id(&self, request: &ProposeRequest) -> Result<(), ProposeError> {
        let Action::CreateRoom { room, .. } = request.action else { return Ok(()) };
        if room.is_after_failovers(self.guard.lease.view().failovers_in_ids(self.id())) {
            return Ok(());
        }
        let rows = self.rows();
        let exists = read::room_head(&rows, room).map_err(unreadable)?.is_some()
            || read::first_outcome(&rows, &unstamped(request)).map_err(unreadable)?.is_some();
        if exists { Ok(()) } else { Err(ProposeError::RoomIdRetired) }
    }
}
