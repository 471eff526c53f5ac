//! Creates rooms with derived ids. A room that was lost in a restore or a forced failover is re-created with a
//! different id, because clients may still hold seqs of the old room. A room that survived keeps its id.

use hansard_domain::{ClusterId, Refusal, RoomId};
use hansard_proto::{reason, v1};
use hansard_router_base::directory::Target;
use hansard_router_base::refuse::{self, Fault};
use hansard_router_base::requests::proposal::Proposal;

use super::Cx;

/// Commits the `creation` proposal for the room whose id `derive` computes from the cluster id. Returns the room's
/// actual id.
pub(super) async fn create(
    cx: &Cx<'_>,
    derive: impl Fn(ClusterId) -> RoomId,
    creation: impl Fn(RoomId) -> Proposal,
) -> Result<RoomId, Fault> {
    let (cluster, before) = cx.edge.directory().cluster().map_err(Fault::Node)?;
    for first in before.into_iter().map(&derive) {
        if let Some(room) = find_restored(cx, first).await? {
            return cx.commit(creation(room)).await.map(|_| room);
        }
    }
    // The shard accepts an id from before its latest failover only if it has the room, or has already handled the
    // request.
    let (first, mut failovers) = (derive(cluster), 0);
    while failovers <= cx.edge.directory().failover_count(Target::Room(first)) {
        let room = first.after_failovers(failovers);
        match cx.commit(creation(room)).await {
            Err(fault) if fault.has_reason(reason::ROOM_ID_RETIRED) => failovers += 1,
            done => return done.map(|_| room),
        }
    }
    let text = "this router has not learned of the shard's failover yet";
    Err(Fault::Node(refuse::unavailable(reason::DIRECTORY_STALE, text)))
}

/// Finds a room that survived a restore, under the id `first` or under an id derived from it after a failover.
async fn find_restored(cx: &Cx<'_>, first: RoomId) -> Result<Option<RoomId>, Fault> {
    for failovers in 0..=cx.edge.directory().failover_count(Target::Room(first)) {
        let room = first.after_failovers(failovers);
        match cx.read(Target::Room(room), &v1::GetRoomRequest { room: room.to_string() }).await {
            Err(fault) if fault.has_reason(Refusal::RoomUnknown.reason()) => {}
            found => return found.map(|_| Some(room)),
        }
    }
    Ok(None)
}
