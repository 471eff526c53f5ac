//! Compares the members of a room with the group that it follows (ADR 63).

use crate::base::ids::{PersonId, RoomId};
use crate::base::kind::Kind;
use crate::base::refusal::Refusal;
use crate::limits::MAX_PAGE;
use crate::lookup::record::RecordEntry;
use crate::meta::compliance::policy;
use crate::meta::identity::{self, Attribute, delegation};
use crate::model::group_link::{Audience, GroupLink, KEY};
use crate::model::room::{Role, Visibility};
use crate::model::row::Row;
use crate::rules::rule_id::RuleId;
use crate::store::keys;
use crate::store::rows::{Rows, Table};

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum MemberChange {
    Add,
    Remove,
}

/// Returns the links of all rooms in a shard.
pub fn group_links<R: Rows>(rows: &R) -> Result<Vec<GroupLink>, R::Error> {
    Ok(Row::stored(Table::Keeping, rows.get(Table::Keeping, &KEY)?).unwrap_or_default())
}

/// Returns the audience that a room follows, for one of its members.
pub fn audience_of<R: Rows>(
    rows: &R,
    person: PersonId,
    room: RoomId,
) -> Result<Result<Option<Audience>, Refusal>, R::Error> {
    if let Err(refusal) = super::require_member(rows, room, person)? {
        return Ok(Err(refusal));
    }
    Ok(Ok(group_links(rows)?.into_iter().find(|link| link.room == room).map(|link| link.audience)))
}

/// Returns the users whose place in a group's rooms an entry of `meta` may have changed.
pub fn affected_users<R: Rows>(meta: &R, entry: &RecordEntry) -> Result<Vec<PersonId>, R::Error> {
    let mut users = policy::affected_users(meta, entry)?;
    let kinds = [Kind::AccountCreated, Kind::AccountChanged, Kind::InvitationAccepted, Kind::CredentialCreated];
    users.extend(entry.header.person.filter(|_| kinds.contains(&entry.header.kind)));
    Ok(users)
}

/// Returns a page of the users that an audience may include. An empty page is the last.
pub fn candidates<R: Rows>(meta: &R, audience: Audience, after: Option<PersonId>) -> Result<Vec<PersonId>, R::Error> {
    let (table, prefix) = match &audience {
        Audience::Everyone => (Table::Person, &[][..]),
        Audience::Group(group) => (Table::GroupMember, &group.as_bytes()[..]),
    };
    let ids = super::ids_after(meta, table, prefix, after.as_ref().map(PersonId::as_bytes), MAX_PAGE)?;
    Ok(ids.items.into_iter().map(PersonId::from_bytes).collect())
}

/// Returns the change that makes a user's membership follow the room's group. A user who left the room, or whom an
/// owner or the policy removed, is not added again. Any employee can join a public room, so none is removed from one.
pub fn member_change<R: Rows>(
    rows: &R,
    meta: &R,
    link: &GroupLink,
    person: PersonId,
) -> Result<Option<MemberChange>, R::Error> {
    let Some(room) = super::room(rows, link.room)?.filter(|room| !room.closed) else { return Ok(None) };
    let member = super::member(rows, link.room, person)?.filter(|member| member.was_admitted());
    let is_in_audience = match link.audience {
        Audience::Everyone => true,
        Audience::Group(id) => meta.get(Table::GroupMember, &keys::pair(id.as_bytes(), person.as_bytes()))?.is_some(),
    };
    let Some(member) = member else {
        return Ok((is_in_audience && is_employee(meta, link.audience, person)?).then_some(MemberChange::Add));
    };
    if !member.is_current() {
        let end = super::event(rows, link.room, member.visible_head(room.head))?;
        let was_following = end.is_some_and(|end| end.rule == RuleId::GroupsRemove.number());
        return Ok(
            (was_following && is_in_audience && is_employee(meta, link.audience, person)?).then_some(MemberChange::Add)
        );
    }
    let is_last_owner = member.role == Role::Owner && room.owners == 1;
    let Audience::Group(group) = link.audience else { return Ok(None) };
    if is_in_audience || is_last_owner || room.visibility == Visibility::Public {
        return Ok(None);
    }
    let Some(joined) = super::event(rows, link.room, member.since)? else { return Ok(None) };
    let was_added = member.since > link.seq && joined.actor == PersonId::SYSTEM;
    let since_us = link.linked_us.max(joined.time_us);
    let has_left_group = identity::left_group_us(meta, person, group)?.is_some_and(|left_us| left_us > since_us);
    Ok((was_added || has_left_group).then_some(MemberChange::Remove))
}

/// Whether a user is an active employee. Any user can enrol a subject, so one without an account must have signed in,
/// unless the directory lists them.
fn is_employee<R: Rows>(meta: &R, audience: Audience, person: PersonId) -> Result<bool, R::Error> {
    let Some(user) = crate::meta::person(meta, person)? else { return Ok(false) };
    let own = &user.account.attributes;
    let exists = audience != Audience::Everyone
        || user.account.revision > 0
        || meta.get(Table::Keyring, person.as_bytes())?.is_some();
    Ok(exists && !own.has(Attribute::Inactive) && !own.has(Attribute::Bot) && !delegation::is_guest(own))
}
