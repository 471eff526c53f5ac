//! Reconciles the branches in the shards that this node leads with their origin rooms, once those are reachable.
//! Members, roles and the closed state are synced first, and then the link. Every step is idempotent, also across
//! leader changes.

use std::{collections::HashMap, time::Duration};

use futures_util::{StreamExt, stream};
use hansard_domain::{
    Action, RoomId, ShardId,
    limits::MAX_PAGE,
    meta::MetaView,
    read::{self, branches},
};
use hansard_storage::ShardRows;

use super::origins;
use crate::{member::ClusterMember, shard::ShardHandle};

pub(crate) const PERIOD: Duration = Duration::from_secs(1);
/// The maximum number of branches that have not rejoined their origin yet to check per shard and round.
const MAX_PENDING_PER_ROUND: usize = 64;
/// The maximum number of rejoined branches to check per shard and round. They are checked in rotation indefinitely,
/// because users keep leaving the origin rooms.
const MAX_REJOINED_PER_ROUND: usize = 2;
const CONCURRENCY: usize = 8;

pub(crate) async fn run(member: &ClusterMember) {
    let mut resume_after: HashMap<(ShardId, bool), Option<RoomId>> = HashMap::new();
    loop {
        member.host.tick(PERIOD).await;
        // A restored cluster has no offices, but still has their branches.
        let Some(view) = member.view().filter(|view| !view.offices.is_empty() || !view.previous_ids.is_empty()) else {
            continue;
        };
        for place in &view.shards {
            let Some(shard) = member.host.get(place.shard).filter(|shard| shard.is_leader()) else { continue };
            for (rejoined, limit) in [(false, MAX_PENDING_PER_ROUND), (true, MAX_REJOINED_PER_ROUND)] {
                let cursor = resume_after.entry((place.shard, rejoined)).or_default();
                let after = *cursor;
                let page = shard.read_applied(move |rows| branches::list(rows, rejoined, after, limit)).await;
                let Ok(page) = page else { continue };
                *cursor = page.items.last().copied().filter(|_| page.more);
                let (view, shard) = (&*view, &shard);
                let compare = |branch| async move {
                    if reconcile(member, view, shard, branch).await.is_none() {
                        tracing::debug!(%branch, "failed to compare branch with its origin");
                    }
                };
                stream::iter(page.items).for_each_concurrent(CONCURRENCY, compare).await;
            }
        }
    }
}

/// Reconciles one branch with its origin room. Returns `None` if it must be retried.
async fn reconcile(member: &ClusterMember, view: &MetaView, shard: &ShardHandle, room: RoomId) -> Option<()> {
    // Read the branch's members before the origin's, so that a user who has just joined both is not removed.
    let query = move |rows: &ShardRows| {
        Ok((read::room_state(rows, room)?, read::current_members(rows, room)?, branches::name(rows, room)?))
    };
    let (state, members, name) = shard.read_applied(query).await.ok()?;
    let (origin, closed) = state.and_then(|state| Some((state.origin?, state.closed)))?;
    let members = if closed { &[][..] } else { &members[..] };
    let copied_name = branches::name_parts(&name).map(|(copy, _)| copy.to_owned());
    if origin.rejoined && members.is_empty() && copied_name.is_none() {
        return Some(());
    }
    let (mut has_ended, mut is_name_erased) = (false, false);
    for members in members.chunks(MAX_PAGE).chain(members.is_empty().then_some(members)) {
        let people: Vec<_> = members.iter().map(|member| member.person).collect();
        let response = origins::read(member, view, (origin.room, origin.since), &people).await.ok();
        let response = response.filter(|response| !response.is_out_of_reach)?;
        for action in response.origin.differences(room, members) {
            shard.follow_origin(action).await.ok()?;
        }
        has_ended = response.origin.has_ended();
        // Retention rewrites a name that is still in use before the entry that first set the name expires.
        is_name_erased =
            response.is_name_erased && copied_name.as_ref().is_some_and(|copy| *copy != response.origin.name);
    }
    if !origin.rejoined {
        (has_ended || origins::link(member, view, origin.room, room, name).await).then_some(())?;
        shard.follow_origin(Action::RejoinBranch { room }).await.ok()?;
        tracing::info!(branch = %room, origin = %origin.room, "branch rejoined its origin");
    }
    if has_ended && !closed {
        shard.follow_origin(Action::Close { room }).await.ok()?;
    }
    if is_name_erased {
        shard.erase_branch_name(room).await.ok()?;
    }
    Some(())
}
