//! The requests that the leader of a branch's shard sends to the replicas of the origin room, and their handlers.

use std::time::Duration;

use hansard_domain::{
    Outcome, PersonId, Refusal, Role, RoomId,
    limits::MAX_PAGE,
    meta::MetaView,
    read::branches::{OriginMember, OriginView, origin_view},
    read::labels,
};
use hansard_proto::{
    cluster::v1::{self as wire},
    convert::bytes,
};
use hansard_storage::ShardRows;
use tonic::{Code, Status};

use crate::member::{
    ClusterMember, leader_contact,
    shard_calls::{call_peer, nearest_first, shard_unavailable},
};

/// How long a replica waits for its leader's read index, and then again to apply up to that index.
const CATCH_UP_TIMEOUT: Duration = Duration::from_secs(2);
/// How long a replica waits for a leader that it already considers unreachable: two intercontinental round trips.
const LOST_LEADER_TIMEOUT: Duration = Duration::from_millis(750);

pub(crate) struct OriginResponse {
    pub(crate) origin: OriginView,
    /// The replica cannot reach its leader, so `origin` may be stale.
    pub(crate) is_out_of_reach: bool,
    /// Whether the origin room's name, which the branch copied, has been erased.
    pub(crate) is_name_erased: bool,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum OriginError {
    /// No replica is reachable, or their state is older than the lease.
    OutOfReach,
    /// A retry may succeed soon, for example because a replica has only just lost its leader.
    Transient,
}

/// Reads a room from the nearest replica that responds, including which of `people` (at most [`MAX_PAGE`]) are members.
/// `branched_seq` is the room's newest seq at the time a branch copied its name, or 0 to get the name for a new branch.
pub(crate) async fn read(
    member: &ClusterMember,
    view: &MetaView,
    (room, branched_seq): (RoomId, u64),
    people: &[PersonId],
) -> Result<OriginResponse, OriginError> {
    let (cluster, people) = (member.binding.to_wire(), people.iter().copied().map(bytes).collect());
    let request = &wire::ReadOriginRequest { cluster, room: bytes(room), people, branched_seq };
    let mut error = OriginError::OutOfReach;
    for node in nearest_first(member, view.shard_of(room).into_iter().flat_map(|place| place.replicas())) {
        let response = match node == member.local.id {
            true => read_here(member, request).await,
            false => call_peer(member, node, |mut peer| async move { peer.read_origin(request.clone()).await }).await,
        };
        match response {
            Ok(response) => return parse_response(response).ok_or(OriginError::Transient),
            Err(status) if status.code() == Code::FailedPrecondition => {}
            Err(_) => error = OriginError::Transient,
        }
    }
    Err(error)
}

/// Links a room to its branch. Returns `false` if the request must be retried.
pub(super) async fn link(member: &ClusterMember, view: &MetaView, room: RoomId, branch: RoomId, name: String) -> bool {
    let cluster = member.binding.to_wire();
    let request = &wire::LinkBranchRequest { cluster, room: bytes(room), branch: bytes(branch), name };
    for node in nearest_first(member, view.shard_of(room).into_iter().flat_map(|place| place.voters.clone())) {
        let response = match node == member.local.id {
            true => link_here(member, request).await,
            false => call_peer(member, node, |mut peer| async move { peer.link_branch(request.clone()).await }).await,
        };
        if response.is_ok() {
            return true;
        }
    }
    false
}

/// Handles a [`read`] request using this node's replica.
pub(crate) async fn read_here(
    member: &ClusterMember,
    request: &wire::ReadOriginRequest,
) -> Result<wire::ReadOriginResponse, Status> {
    let room = RoomId::from_slice(&request.room).map_err(invalid)?;
    if request.people.len() > MAX_PAGE {
        return Err(invalid(format!("a request can name at most {MAX_PAGE} users")));
    }
    let people: Result<Vec<_>, _> = request.people.iter().map(|person| PersonId::from_slice(person)).collect();
    let (people, view) = (people.map_err(invalid)?, member.view().ok_or_else(shard_unavailable)?);
    let replica =
        view.shard_of(room).and_then(|place| member.host.replica(place.shard)).ok_or_else(shard_unavailable)?;
    // Try the leader even if it is considered unreachable: a stall of a few seconds should not cause a branch.
    let was_lost = leader_contact::is_out_of_reach(&view, &replica);
    let timeout = if was_lost { LOST_LEADER_TIMEOUT } else { CATCH_UP_TIMEOUT };
    let index = tokio::time::timeout(timeout, leader_contact::confirmed_index(member, &replica, timeout)).await;
    let index = index.ok().flatten();
    if let Some(index) = index {
        let mut applied = replica.progress().applied();
        let reached = tokio::time::timeout(CATCH_UP_TIMEOUT, applied.wait_for(|(_, applied)| *applied >= index)).await;
        reached.ok().and_then(Result::ok).map(drop).ok_or_else(shard_unavailable)?;
    } else if !was_lost {
        return Err(shard_unavailable());
    } else if leader_contact::as_of_us(member, &view, &replica).is_none() {
        return Err(Status::failed_precondition("this node's replica of the room is older than the lease"));
    }
    let (rules, branched_seq) = (member.host.rules().clone(), request.branched_seq);
    let term = replica.leadership().borrow().term;
    let query = move |rows: &ShardRows| {
        let mut origin = origin_view(rows, room, &people)?;
        if branched_seq == 0 && rules.is_name_barred(rows, term, room)? {
            origin.name = labels::placeholder(room);
        }
        Ok((origin, branched_seq > 0 && labels::is_name_erased(rows, room, branched_seq)?))
    };
    let (origin, name_erased) = replica.read_applied(query).await.map_err(|_| shard_unavailable())?;
    let seat = |seat: &OriginMember| wire::OriginSeat {
        person: bytes(seat.person),
        role: seat.role.number().into(),
        from_seq: seat.from,
    };
    Ok(wire::ReadOriginResponse {
        out_of_reach: index.is_none(),
        head_seq: origin.head,
        bars: origin.refusal.map_or(0, |refusal| refusal.number().into()),
        seats: origin.members.iter().map(seat).collect(),
        name: origin.name,
        name_erased,
    })
}

/// Handles a [`link`] request. Fails unless this node leads the room's shard.
pub(crate) async fn link_here(
    member: &ClusterMember,
    request: &wire::LinkBranchRequest,
) -> Result<wire::LinkBranchResponse, Status> {
    let room = RoomId::from_slice(&request.room).map_err(invalid)?;
    let branch = RoomId::from_slice(&request.branch).map_err(invalid)?;
    let shard =
        member.view().and_then(|view| member.host.get(view.shard_of(room)?.shard)).ok_or_else(shard_unavailable)?;
    match shard.link_branch(room, branch, request.name.clone()).await {
        // An earlier attempt may have linked the branch under another name.
        Ok(Outcome::Committed { .. } | Outcome::Refused(Refusal::RequestReused)) => Ok(wire::LinkBranchResponse {}),
        Ok(Outcome::Refused(refusal)) if refusal.is_final() => Ok(wire::LinkBranchResponse {}),
        Ok(Outcome::Refused(_)) | Err(_) => Err(shard_unavailable()),
    }
}

/// Returns `None` if any part of the response is invalid, because a skipped member would be removed from the branch.
fn parse_response(response: wire::ReadOriginResponse) -> Option<OriginResponse> {
    let seat = |seat: &wire::OriginSeat| {
        let (person, role) = (PersonId::from_slice(&seat.person).ok()?, u8::try_from(seat.role).ok()?);
        Some(OriginMember { person, role: Role::from_number(role)?, from: seat.from_seq })
    };
    let bars = match response.bars {
        0 => None,
        number => Some(Refusal::from_number(u16::try_from(number).ok()?)?),
    };
    let seats = response.seats.iter().map(seat).collect::<Option<_>>()?;
    let origin = OriginView { name: response.name, head: response.head_seq, refusal: bars, members: seats };
    Some(OriginResponse { origin, is_out_of_reach: response.out_of_reach, is_name_erased: response.name_erased })
}

fn invalid(why: impl ToString) -> Status {
    Status::invalid_argument(why.to_string())
}
