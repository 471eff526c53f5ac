//! Brings the branches of the shards that this node leads in line with their origins, as soon as those can be reached:
//! members, roles and closing first, and then the link. Every step may be repeated, also by the next leader.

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

/// The pause between two rounds.
pub(crate) const PERIOD: Duration = Duration::from_secs(1);
/// How many branches of a shard that wait for their link are looked at in a round.
const WAITING: usize = 64;
/// The same of those that have it. They are compared in turn for good, as people go on leaving their origins.
const REJOINED: usize = 2;
/// Branches that are compared at once.
const AT_ONCE: usize = 8;

/// Runs until the node stops.
pub(crate) async fn run(member: &ClusterMember) {
    let mut resume_after: HashMap<(ShardId, bool), Option<RoomId>> = HashMap::new();
    loop {
        member.host.tick(PERIOD).await;
        // A restore forgets the offices, and keeps their branches.
        let Some(view) = member.view().filter(|view| !view.offices.is_empty() || !view.before.is_empty()) else {
            continue;
        };
        for place in &view.shards {
            let Some(shard) = member.host.get(place.shard).filter(|shard| shard.is_leader()) else { continue };
            for (rejoined, limit) in [(false, WAITING), (true, REJOINED)] {
                let cursor = resume_after.entry((place.shard, rejoined)).or_default();
                let after = *cursor;
                let page = shard.read_applied(move |rows| branches::list(rows, rejoined, after, limit)).await;
                let Ok(page) = page else { continue };
                *cursor = page.items.last().copied().filter(|_| page.more);
                let (view, shard) = (&*view, &shard);
                let compare = |branch| async move {
                    if follow(member, view, shard, branch).await.is_none() {
                        tracing::debug!(%branch, "failed to compare branch with its origin");
                    }
                };
                stream::iter(page.items).for_each_concurrent(AT_ONCE, compare).await;
            }
        }
    }
}

/// `None` if it is to be done again.
async fn follow(member: &ClusterMember, view: &MetaView, shard: &ShardHandle, room: RoomId) -> Option<()> {
    // The members are read before the origin is, so that none is removed who has only just come into both.
    let look = move |rows: &ShardRows| {
        Ok((read::room_state(rows, room)?, read::present(rows, room)?, branches::name(rows, room)?))
    };
    let (state, members, name) = shard.read_applied(look).await.ok()?;
    let (origin, closed) = state.and_then(|state| Some((state.origin?, state.closed)))?;
    let members = if closed { &[][..] } else { &members[..] };
    let copied_name = branches::name_parts(&name).map(|(copy, _)| copy.to_owned());
    if origin.rejoined && members.is_empty() && copied_name.is_none() {
        return Some(());
    }
    let (mut has_ended, mut is_name_erased) = (false, false);
    for members in members.chunks(MAX_PAGE).chain(members.is_empty().then_some(members)) {
        let people: Vec<_> = members.iter().map(|member| member.person).collect();
        let told = origins::read(member, view, (origin.room, origin.since), &people).await.ok();
        let told = told.filter(|told| !told.is_out_of_reach)?;
        for action in told.origin.differences(room, members) {
            shard.follow_origin(action).await.ok()?;
        }
        has_ended = told.origin.has_ended();
        // Retention repeats a name that is still in use before its first entry expires.
        is_name_erased = told.is_name_erased && copied_name.as_ref().is_some_and(|copy| *copy != told.origin.name);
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
