//! Links a room to a group, and adds and removes the group's members.

use super::{Allowed, Done, Draft, add_entry, join, remove};
use crate::base::kind::Kind;
use crate::base::refusal::Refusal;
use crate::limits::MAX_GROUP_ROOMS;
use crate::model::content::Content;
use crate::model::group_link::{Audience, GroupLink, KEY};
use crate::model::row::Row;
use crate::proposal::command::Action;
use crate::stage::{MemberAt, RoomAt, Stage};
use crate::store::dyn_rows::ReadFailed;
use crate::store::rows::Table;

/// Returns the shard's links apart from this room's, and this room's.
fn load(stage: &Stage<'_>, room: RoomAt) -> Result<(Vec<GroupLink>, Option<GroupLink>), ReadFailed> {
    let mut all: Vec<GroupLink> = Row::stored(Table::Keeping, stage.get(Table::Keeping, &KEY)?).unwrap_or_default();
    let own = all.iter().position(|link| link.room == room.id()).map(|at| all.remove(at));
    Ok((all, own))
}

fn store(stage: &mut Stage<'_>, mut others: Vec<GroupLink>, own: Option<GroupLink>) {
    others.extend(own);
    others.sort_by_key(|link| link.room);
    stage.put(Table::Keeping, &KEY, (!others.is_empty()).then(|| others.encode()));
}

pub(super) fn link(stage: &mut Stage<'_>, allowed: &Allowed<'_>, room: RoomAt) -> Result<Done, ReadFailed> {
    let text = Content::decode(&allowed.command.content.open()).unwrap_or_default().reason.unwrap_or_default();
    let Some(audience) = Audience::parse(&text) else { return Ok(Done::Refused(Refusal::InvalidContent)) };
    let (others, before) = load(stage, room)?;
    if before.is_some_and(|link| link.audience == audience) {
        return Ok(Done::Refused(Refusal::NothingToChange));
    }
    if others.len() >= MAX_GROUP_ROOMS {
        return Ok(Done::Refused(Refusal::TooMany));
    }
    let done = add_entry(stage, allowed, Kind::GroupLinked, room, Draft::default());
    let (seq, linked_us) = (stage.room_mut(room).head, stage.warm.head.last_us);
    store(stage, others, Some(GroupLink { room: room.id(), audience, seq, linked_us, synced_us: 0 }));
    Ok(done)
}

/// Ends a link. The members stay.
pub(super) fn unlink(stage: &mut Stage<'_>, allowed: &Allowed<'_>, room: RoomAt) -> Result<Done, ReadFailed> {
    let (others, Some(_)) = load(stage, room)? else { return Ok(Done::Refused(Refusal::NothingToChange)) };
    store(stage, others, None);
    Ok(add_entry(stage, allowed, Kind::GroupUnlinked, room, Draft::default()))
}

/// Adds or removes a user. The change is refused if the room was linked again since the leader decided it.
pub(super) fn follow(
    stage: &mut Stage<'_>,
    allowed: &Allowed<'_>,
    (room, subject): (RoomAt, MemberAt),
    (link_seq, synced_us): (u64, i64),
) -> Result<Done, ReadFailed> {
    let (others, link) = load(stage, room)?;
    let Some(link) = link.filter(|link| link.seq == link_seq) else {
        return Ok(Done::Refused(Refusal::PolicyChanged));
    };
    if synced_us > link.synced_us {
        store(stage, others, Some(GroupLink { synced_us, ..link }));
    }
    if matches!(allowed.command.action, Action::RemoveByGroup { .. }) {
        return Ok(remove::apply(stage, allowed, room, subject));
    }
    let role = join::role_on_entry(stage, room, subject)?;
    let draft = Draft { person: Some(subject.person()), role: Some(role), ..Draft::default() };
    let done = add_entry(stage, allowed, Kind::Invited, room, draft);
    join::admit(stage, allowed, room, subject, role);
    Ok(done)
}

#[cfg(test)]
mod tests;
