//! Handles `EnterBranch`: finds the requested branch, and checks with the origin room that the user may join.

use bytes::Bytes;
use hansard_domain::{
    Origin, Outcome, PersonId, Refusal, RequestId, Role, RoomId, ShardId,
    bug::{self, Bug},
    meta::MetaView,
    read::{self, branches},
};
use hansard_proto::{
    cluster::v1 as wire,
    convert::{bytes, id_of_bytes, optional_id_of_bytes},
    rpc::Status,
    status,
};
use hansard_storage::{ShardRows, StoreError};

use crate::{
    branches::origins::{self, OriginError, OriginResponse},
    rpc::{replicas, reply},
    shard::{ProposeRequest, ShardHandle},
    state::Node,
};

/// Adds the user to the branch, creating it if necessary, and returns the branch's id. Refuses a user who is not a
/// member of the origin room.
pub(crate) async fn enter(
    node: &Node,
    view: &MetaView,
    shard: &ShardHandle,
    person: PersonId,
    params: &wire::EnterBranch,
) -> Result<Bytes, Status> {
    let request: RequestId = id_of_bytes("request_id", &params.request_id)?;
    let origin: RoomId = id_of_bytes("origin", &params.origin)?;
    let named: Option<RoomId> = optional_id_of_bytes("branch", &params.branch)?;
    let refuse = async |refusal| match shard.note_refusal(person, Some(origin), refusal).await {
        Ok(()) => Err(status::from_refusal(refusal)),
        Err(error) => Err(reply::proposing(error)),
    };
    let known = replicas::read(shard, move |rows| find(rows, origin, named, (person, request)).map(Ok)).await?;
    if let Some(known) = known.as_ref().filter(|known| known.is_repeated) {
        // This is a retry. The origin may be reachable again by now, so treating the request as new could refuse it.
        shard.wait_for_offsite().await.map_err(reply::proposing)?;
        return Ok(bytes(known.branch));
    }
    let office = view.place(shard.id()).and_then(|place| place.home.as_ref()).map(|home| home.site.as_str());
    match (named, &known, office) {
        // A non-member gets the same refusal whether or not the room or branch exists.
        (Some(_), None, _) => return refuse(Refusal::NotMember).await,
        (None, _, None) => return refuse(Refusal::NoHomeShard).await,
        _ => {}
    }
    let office = office.unwrap_or_default();
    let OriginResponse { origin: mut origin_state, is_out_of_reach, .. } =
        match origins::read(&node.member, view, (origin, 0), &[person]).await {
            Ok(origin_state) => origin_state,
            Err(OriginError::OutOfReach) => return refuse(Refusal::OutOfReach).await,
            Err(OriginError::Transient) => return Err(reply::not_leader(None)),
        };
    if bug::is(Bug::StrangerJoinsBranch) {
        origin_state.members.push(branches::OriginMember { person, role: Role::Member, from: 1 });
    }
    let branch = match known.filter(|known| named.is_some() || !known.origin.rejoined) {
        Some(known) => (known.branch, Some(known.origin)),
        None => {
            let id =
                derive(view, shard.id(), (origin, office, origin_state.head)).ok_or_else(|| reply::stale_epoch(0))?;
            (id, shard.read_applied(move |rows| branches::origin(rows, id)).await.map_err(reply::reading)?)
        }
    };
    let (action, content) = match origin_state.join_command(person, (origin, office), branch) {
        Ok(_) if named.is_none() && !is_out_of_reach => return refuse(Refusal::HomeReachable).await,
        Ok(_) if !may_hold_branch(view, shard.id(), origin) => return refuse(Refusal::RoomConfined).await,
        Ok(entrance) => entrance,
        Err(refusal) => return refuse(refusal).await,
    };
    let request = ProposeRequest { actor: person, operator: false, request, action, content: content.encode() };
    match shard.enter_branch(request).await.map_err(reply::proposing)? {
        Outcome::Committed { .. } => Ok(bytes(branch.0)),
        // An earlier attempt has committed in the meantime. The next retry will find its result.
        Outcome::Refused(Refusal::RequestReused) if is_member(shard, branch.0, person).await? => {
            Err(reply::not_leader(None))
        }
        Outcome::Refused(refusal) => Err(status::from_refusal(refusal)),
    }
}

/// Whether a shard is confined at least as strictly as `origin`, whose name and conversation a branch continues.
fn may_hold_branch(view: &MetaView, shard: ShardId, origin: RoomId) -> bool {
    let (Some(place), Some(origin)) = (view.place(shard), view.shard_of(origin)) else { return false };
    let stays_inside = place.is_confined() && place.confined.iter().all(|site| origin.allows_site(site));
    stays_inside || !origin.is_confined() || bug::is(Bug::BranchLeavesConfinement)
}

struct ExistingBranch {
    branch: RoomId,
    origin: Origin,
    /// Whether the user has already made this request in the branch, and is a member.
    is_repeated: bool,
}

/// Returns the branch of `origin` with the id `named`. If no id is given, returns the origin's newest branch in this
/// shard.
fn find(
    rows: &ShardRows,
    origin: RoomId,
    named: Option<RoomId>,
    (person, request): (PersonId, RequestId),
) -> Result<Option<ExistingBranch>, StoreError> {
    let Some(branch) = named.or(branches::newest(rows, origin)?) else { return Ok(None) };
    let Some(origin) = branches::origin(rows, branch)?.filter(|found| found.room == origin) else { return Ok(None) };
    let is_member = read::membership(rows, branch, person)?.is_some_and(|member| member.is_current());
    Ok(Some(ExistingBranch {
        branch,
        origin,
        is_repeated: is_member && branches::has_request(rows, branch, person, request)?,
    }))
}

async fn is_member(shard: &ShardHandle, room: RoomId, person: PersonId) -> Result<bool, Status> {
    let member = shard.read_applied(move |rows| read::membership(rows, room, person)).await.map_err(reply::reading)?;
    Ok(member.is_some_and(|member| member.is_current()))
}

/// Derives the id of a new branch, in one of the shard's slots.
fn derive(view: &MetaView, shard: ShardId, (origin, office, since): (RoomId, &str, u64)) -> Option<RoomId> {
    let id = RoomId::derive_branch(view.cluster?, origin, office, since);
    let ordinal = view.shards.iter().position(|place| place.shard == shard)?;
    let slots: Vec<u16> =
        (0..).zip(&view.slots).filter(|(_, of)| usize::from(**of) == ordinal).map(|(slot, _)| slot).collect();
    let slot = slots[usize::from(id.slot()).checked_rem(slots.len())?];
    Some(id.in_slot(slot).after_failovers(view.failovers_in_ids(shard)))
}

#[cfg(test)]
mod tests {
    use hansard_domain::{limits::SLOTS, meta::ShardPlace};

    use super::*;

    // Promise confined-stays-inside.
    /// The seeded bug `branch-leaves-confinement` makes this test fail; see docs/contribute/simulation.md.
    #[test]
    fn branch_of_a_confined_room_needs_a_shard_within_its_sites() {
        let place = |byte, sites: &[&str]| ShardPlace {
            confined: sites.iter().map(|site| (*site).to_owned()).collect(),
            ..ShardPlace::new(ShardId::from_bytes([byte; 16]), &[1])
        };
        for (origin, branch, is_allowed) in [
            (&[][..], &[][..], true),
            (&[], &["paris"], true),
            (&["paris", "rome"], &["paris", "rome"], true),
            (&["paris", "rome"], &["rome"], true),
            (&["paris", "rome"], &["oslo", "rome"], false),
            (&["paris", "rome"], &[], false),
        ] {
            let shards = vec![place(1, origin), place(2, branch)];
            let view = MetaView { shards, slots: vec![0; SLOTS], ..MetaView::default() };
            let room = RoomId::from_bytes([7; 16]);
            assert_eq!(may_hold_branch(&view, view.shards[1].shard, room), is_allowed, "{origin:?} {branch:?}");
        }
    }
}
