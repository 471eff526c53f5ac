//! Branches: an isolated office continues an unreachable room's conversation in a local room, which is later linked to
//! that origin room.

use super::{Allowed, Done, Draft, add_entry, join};
use crate::base::ids::RoomId;
use crate::base::kind::Kind;
use crate::base::refusal::Refusal;
use crate::level::GOVERNED_CONTENT;
use crate::model::room::{Origin, Role, Room, RoomSettings, Visibility};
use crate::proposal::outcome::Outcome;
use crate::rules::rule_id::RuleId;
use crate::stage::{MemberAt, RoomAt, Stage};
use crate::store::dyn_rows::ReadFailed;
use crate::store::keys;
use crate::store::rows::Table;

/// Creates a branch. It is always private, so that users can find and join it only through its origin.
pub(super) fn create(
    stage: &mut Stage<'_>,
    allowed: &Allowed<'_>,
    (at, actor): (RoomAt, MemberAt),
    (origin, since): (RoomId, u64),
    role: Role,
) -> Result<Done, ReadFailed> {
    if let Some(newest) = stage.get(Table::NewestBranch, origin.as_bytes())?
        && let Ok(newest) = RoomId::from_slice(&newest)
        && stage.get(Table::Branch, &keys::branch(false, newest))?.is_some()
    {
        // Another user already created a branch, from a replica of the origin at a different position. A retry of this
        // request joins that branch.
        return Ok(Done::Refused(Refusal::PolicyChanged));
    }
    let room = Room {
        visibility: Visibility::Private,
        open: true,
        closed: false,
        head: 0,
        created_us: stage.warm.head.next_time(allowed.command.stamp_us),
        members: 0,
        owners: 0,
        messages: 0,
        topic_seq: 1,
        settings: RoomSettings::default(),
        pair: None,
        origin: Some(Origin { room: origin, since, rejoined: false }),
    };
    stage.put_room(at, room);
    stage.put(Table::NewestBranch, origin.as_bytes(), Some(at.id().as_bytes().to_vec()));
    stage.put(Table::Branch, &keys::branch(false, at.id()), Some(vec![1]));
    let draft = Draft { role: Some(role), visibility: Some(Visibility::Private), ..Draft::default() };
    let done = add_entry(stage, allowed, Kind::RoomCreated, at, draft);
    join::add_member(stage, at, actor, role, Some(1));
    Ok(done)
}

pub(super) fn join(
    stage: &mut Stage<'_>,
    allowed: &Allowed<'_>,
    (at, actor): (RoomAt, MemberAt),
    role: Role,
    from_start: bool,
) -> Done {
    if let Some(member) = stage.member(actor).filter(|member| member.is_current()) {
        let time_us = stage.warm.head.last_us;
        return Done::Already(Outcome::Committed { seq: member.since, time_us, repeated: true });
    }
    // Exports infer from the recorded rule whether the new member can read the history.
    let from_now =
        !from_start && allowed.rule == RuleId::MembersBranch.number() && allowed.command.level >= GOVERNED_CONTENT;
    let allowed = &Allowed { rule: if from_now { RuleId::SeenFromNow.number() } else { allowed.rule }, ..*allowed };
    let done = add_entry(stage, allowed, Kind::Joined, at, Draft { role: Some(role), ..Draft::default() });
    join::add_member(
        stage,
        at,
        actor,
        role,
        (from_start && allowed.rule == RuleId::MembersBranch.number()).then_some(1),
    );
    done
}

pub(super) fn link(stage: &mut Stage<'_>, allowed: &Allowed<'_>, origin: RoomAt) -> Done {
    add_entry(stage, allowed, Kind::BranchLinked, origin, Draft::default())
}

pub(super) fn rejoin(stage: &mut Stage<'_>, allowed: &Allowed<'_>, at: RoomAt) -> Done {
    let room = stage.room_mut(at);
    room.origin = room.origin.map(|origin| Origin { rejoined: true, ..origin });
    stage.put(Table::Branch, &keys::branch(false, at.id()), None);
    stage.put(Table::Branch, &keys::branch(true, at.id()), Some(vec![1]));
    add_entry(stage, allowed, Kind::BranchRejoined, at, Draft::default())
}
