//! Erases room content and profiles on a legal ground, at the request of a records officer.

use std::sync::Arc;

use bytes::Bytes;
use futures_util::future::join_all;
use hansard_domain::level::TWO_PERSON_RULE;
use hansard_domain::limits::ENTRY_BASE;
use hansard_domain::meta::compliance::audit;
use hansard_domain::meta::compliance::imports::handed_to;
use hansard_domain::meta::compliance::profile_erasure::may_have_entries;
use hansard_domain::meta::identity::owned_bots;
use hansard_domain::meta::{MetaCommand, MetaOutcome};
use hansard_domain::read::retention::Erasable;
use hansard_domain::{PersonId, Refusal, RequestId, RoomId, RuleId, read};
use hansard_proto::{
    cluster::v1 as wire,
    convert::{bytes, id_of_bytes, optional_id_of_bytes},
    rpc::Status,
    status,
};
use hansard_storage::ShardRows;

use super::audit::check_officer;
use crate::{
    error::invalid,
    meta,
    rpc::{caller::Principal, refusals, replicas::replica, reply, scopes},
    shard::{ErasureTarget, ShardHandle},
    state::Node,
};

/// Returns the next room in a shard that must be visited to erase a user's content.
pub(crate) async fn next_room(
    node: &Arc<Node>,
    shard: &ShardHandle,
    principal: Principal,
    params: &wire::FindNextRoom,
) -> Result<wire::NextRoom, Status> {
    check_officer(node, principal).await?;
    let (person, after) = (id_of_bytes("person", &params.person)?, optional_id_of_bytes("after", &params.after)?);
    let mut room = shard.read(move |rows| read::sent::next_room(rows, person, after)).await.map_err(reply::reading)?;
    let (view, id) = (node.member.view().ok_or_else(|| reply::not_leader(None))?, shard.id());
    let is_here = |room: &RoomId| view.shard_of(*room).is_some_and(|place| place.shard == id);
    let is_next = |other: RoomId, room: Option<RoomId>| after < Some(other) && room.is_none_or(|room| other < room);
    let imported = move |rows: &ShardRows| read::imported::next_room(rows, person, after);
    room = shard.read_applied(imported).await.map_err(reply::reading)?.filter(|other| is_next(*other, room)).or(room);
    let withheld = move |rows: &ShardRows| read::reviews::next_withheld_room(rows, person, after);
    room = shard.read_applied(withheld).await.map_err(reply::reading)?.filter(|other| is_next(*other, room)).or(room);
    // A profile that was imported, or last changed before feature level 4, has entries in `meta` but no history room.
    let profile = RoomId::of_profile(person);
    if is_here(&profile)
        && is_next(profile, room)
        && replica(node)?.read_applied(move |rows| may_have_entries(rows, person)).await.map_err(reply::reading)?
    {
        room = Some(profile);
    }
    if shard.read_applied(move |rows| read::first_level::is_present(rows, id)).await.map_err(reply::reading)? {
        let address = (0..).take(view.slots.len()).map(|slot| RoomId::of_first_level(person, slot)).find(is_here);
        room = address.filter(|address| is_next(*address, room)).or(room);
    }
    let bots = replica(node)?.read_applied(move |rows| owned_bots(rows, person)).await.map_err(reply::reading)?;
    let histories = bots.iter().map(|bot| RoomId::of_profile(*bot));
    room = histories.filter(|history| is_here(history) && is_next(*history, room)).min().or(room);
    let bot = bots.into_iter().find(|bot| room == Some(RoomId::of_profile(*bot)));
    let (mut transferred_bots, mut imported_accounts) = (Vec::new(), Vec::new());
    if room.is_none() {
        let query = move |rows: &ShardRows| audit::transferred_bots(rows, person);
        transferred_bots
            .extend(replica(node)?.read_applied(query).await.map_err(reply::reading)?.into_iter().map(bytes));
        let query = move |rows: &ShardRows| handed_to(rows, person);
        imported_accounts
            .extend(replica(node)?.read_applied(query).await.map_err(reply::reading)?.into_iter().map(bytes));
    }
    Ok(wire::NextRoom {
        imported_accounts,
        transferred_bots,
        room: room.map_or_else(Bytes::new, bytes),
        bot: bot.map_or_else(Bytes::new, bytes),
    })
}

/// Erases content on a legal ground. The caller must be a records officer, and is refused if the erasure concerns their
/// own case.
pub(crate) async fn erase(
    node: &Arc<Node>,
    shard: &ShardHandle,
    principal: Principal,
    params: &wire::EraseContents,
) -> Result<wire::ErasedContents, Status> {
    let officer = principal.person;
    check_officer(node, principal).await?;
    let (request, room) = (id_of_bytes("request_id", &params.request_id)?, id_of_bytes("room", &params.room)?);
    let subject: Option<PersonId> = optional_id_of_bytes("person", &params.person)?;
    let now_us = node.member.seams.clock.now_us();
    // The room's leader may not lead `meta`. Catch up first, so that this node sees the approval, the audit events that
    // show who searched for whom, and all rules in force at that time.
    scopes::catch_up(&replica(node)?, params.time_us).await?;
    let query = move |rows: &ShardRows| audit::open_scope_extents(rows, officer, now_us);
    let (found, seqs) = (replica(node)?.read_applied(query).await.map_err(reply::reading)?, params.seqs.clone());
    let query = move |rows: &ShardRows| read::audit::is_own_case(rows, room, officer, &found, (&seqs, subject));
    let requires_other_officer = node.member.has_level(TWO_PERSON_RULE);
    if requires_other_officer && shard.read(query).await.map_err(reply::reading)? {
        return Err(refusals::refuse(node, officer, Refusal::AboutYou).await);
    }
    let (owner, ground) = (subject.filter(|person| room == RoomId::of_profile(*person)), params.ground.clone());
    let found = if let Some(profile) = owner.zip(params.after_seq.checked_sub(ENTRY_BASE)) {
        erase_profile(node, shard, officer, profile, ground).await?
    } else if let Some(person) = subject.filter(|person| room == RoomId::of_first_level(*person, room.slot())) {
        shard
            .erase_first_level(officer, room, (person, params.after_seq.saturating_sub(ENTRY_BASE)), ground)
            .await
            .map_err(reply::proposing)?
    } else {
        let target = match subject {
            Some(person) => ErasureTarget::Of(person, params.after_seq),
            None => refuse_profile_history(shard, room).await.map(|()| ErasureTarget::Messages(params.seqs.clone()))?,
        };
        let done = shard.erase(officer, request, room, target, ground).await.map_err(reply::proposing)?;
        let found = done.map_err(status::from_refusal)?;
        Erasable { next: found.next.or(owner.map(|_| ENTRY_BASE)), ..found }
    };
    Ok(wire::ErasedContents {
        erased: found.gone,
        held_seqs: found.held,
        next_seq: found.next.unwrap_or(0),
        early_seqs: found.early,
        locked_seqs: found.locked,
    })
}

/// Erases a user's profile entries in `meta`, starting at index `from`, and the values that those entries published.
async fn erase_profile(
    node: &Arc<Node>,
    shard: &ShardHandle,
    officer: PersonId,
    (person, from): (PersonId, u64),
    ground: String,
) -> Result<Erasable, Status> {
    let (erasures, kept) =
        shard.erasable_profile(&replica(node)?, person, from, ground).await.map_err(reply::proposing)?;
    let propose = |erasure| {
        let command = meta::command(&node.member, officer, RequestId::from_bytes(node.member.random_bytes()), erasure);
        meta::propose(&node.member, MetaCommand { rule: RuleId::OfficersErase.number(), ..command })
    };
    for outcome in join_all(erasures.into_iter().map(propose)).await {
        match outcome.map_err(|error| status::unknown_outcome(error.to_string()))? {
            // `TargetUnknown` means that an earlier attempt has already erased the entry.
            MetaOutcome::Refused(refusal) if refusal != Refusal::TargetUnknown => {
                return Err(status::from_refusal(refusal));
            }
            _ => {}
        }
    }
    Ok(kept)
}

/// Refuses to erase single messages of a profile history, because `meta` would keep their values.
async fn refuse_profile_history(shard: &ShardHandle, room: RoomId) -> Result<(), Status> {
    match shard.read(move |rows| read::labels::profile_owner(rows, room)).await.map_err(reply::reading)? {
        Some(owner) => Err(invalid(format!(
            "a profile history is erased together with the profile: run `hansard audit erase {room} --person {owner}`"
        ))),
        None => Ok(()),
    }
}
