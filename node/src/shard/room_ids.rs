//! Keeps rooms from beginning under ids of before their shard's rescue. The lost office may have made a room of such an
//! id, and given out its seqs.

use hansard_domain::{Action, read};

use super::error::ProposeError;
use super::handle::{ShardHandle, unreadable, unstamped};
use super::request::ProposeRequest;

impl ShardHandle {
    /// Fails if the request would make a room under such an id. A room that the rescue has kept is still met by it, and
    /// so is the first answer to the request.
    ///
    /// The rows need no confirmation: whatever has such an id was applied before the heir took its first command.
    pub(super) fn refuse_retired_id(&self, request: &ProposeRequest) -> Result<(), ProposeError> {
        let Action::CreateRoom { room, .. } = request.action else { return Ok(()) };
        if room.is_after_rescues(self.guard.lease.view().rescues_in_ids(self.id())) {
            return Ok(());
        }
        let rows = self.rows();
        let is_kept = read::room_head(&rows, room).map_err(unreadable)?.is_some()
            || read::first_answer(&rows, &unstamped(request)).map_err(unreadable)?.is_some();
        if is_kept { Ok(()) } else { Err(ProposeError::RoomIdRetired) }
    }
}
