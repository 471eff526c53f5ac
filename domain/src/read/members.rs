//! The members of a room.

use std::collections::BTreeMap;

use crate::audit_log::event::EventRow;
use crate::base::ids::{PersonId, RoomId};
use crate::base::kind::Kind;
use crate::base::refusal::Refusal;
use crate::limits::MAX_PAGE;
use crate::lookup::{events, pages};
use crate::model::member::Member;
use crate::model::room::{Role, Room};
use crate::rules::authorize::non_member_refusal;
use crate::store::keys;
use crate::store::merged::Local;
use crate::store::pages::PageKind;
use crate::store::rows::{Rows, Table, expect_intact};

/// The maximum number of rows that one call visits, including those of former members, of whom there may be many.
const MAX_VISITED: usize = 2 * MAX_PAGE;

/// A current member of a room.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct MemberView {
    pub person: PersonId,
    pub role: Role,
    /// The seq of the entry that made the user a member.
    pub since: u64,
}

/// A page of a room's members, by ascending id.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Members {
    /// The members. If many have left, a page may be short or empty although more follow.
    pub items: Vec<MemberView>,
    /// The cursor for the next page, or `None` at the end. It may be a former member's id.
    pub next: Option<PersonId>,
}

/// Returns up to `limit` members of a room above `after`, visiting a bounded number of rows. Only members may list
/// them.
pub fn members<R: Rows>(
    rows: &R,
    person: PersonId,
    id: RoomId,
    after: Option<PersonId>,
    limit: usize,
) -> Result<Result<Members, Refusal>, R::Error> {
    let Some(room) = super::room(rows, id)? else {
        return Ok(Err(Refusal::RoomUnknown));
    };
    let member = super::member(rows, id, person)?;
    if !member.as_ref().is_some_and(Member::is_current) {
        return Ok(Err(non_member_refusal(&room, member.as_ref())));
    }
    let from = match after {
        Some(after) => keys::after(&keys::member(id, after)),
        None => id.as_bytes().to_vec(),
    };
    let limit = limit.clamp(1, MAX_PAGE);
    let mut page = Members { items: Vec::new(), next: None };
    let (mut last, mut visited) = (None, 0);
    rows.scan(Table::Member, &from, &keys::end_of(id.as_bytes()), false, &mut |key, value| {
        if page.items.len() == limit || visited == MAX_VISITED {
            page.next = last;
            return false;
        }
        visited += 1;
        let person = PersonId::from_bytes(*key.last_chunk().expect("member keys end with the person"));
        last = Some(person);
        let found = expect_intact(Member::decode(value), Table::Member);
        if found.is_current() {
            page.items.push(MemberView { person, role: found.role, since: found.since });
        }
        true
    })?;
    Ok(Ok(page))
}

/// Returns all current members of a room, without an access check. Used to enforce the policy's separation rules.
pub fn current_members<R: Rows>(rows: &R, id: RoomId) -> Result<Vec<MemberView>, R::Error> {
    let mut people = Vec::new();
    rows.scan(Table::Member, id.as_bytes(), &keys::end_of(id.as_bytes()), false, &mut |key, value| {
        let person = PersonId::from_bytes(*key.last_chunk().expect("member keys end with the person"));
        let found = expect_intact(Member::decode(value), Table::Member);
        people.extend(found.is_current().then_some(MemberView { person, role: found.role, since: found.since }));
        true
    })?;
    Ok(people)
}

/// Users who have been in a room, and whether each is still a member.
pub type Memberships = Vec<(PersonId, bool)>;

/// All current and former members of a room, without an access check.
pub fn all_memberships<R: Rows>(rows: &R, id: RoomId) -> Result<Memberships, R::Error> {
    let mut all = Vec::new();
    rows.scan(Table::Member, id.as_bytes(), &keys::end_of(id.as_bytes()), false, &mut |key, value| {
        let user = PersonId::from_bytes(*key.last_chunk().expect("member keys end with the person"));
        all.push((user, expect_intact(Member::decode(value), Table::Member).is_current()));
        true
    })?;
    Ok(all)
}

/// The maximum number of entries that [`was_any_present`] reads.
const MAX_SEARCHED_ENTRIES: usize = 100_000;

/// Whether any of these users was in the room before the time that is given for them. The answer is also yes if the
/// room is too large to rule that out.
pub fn was_any_present<R: Rows>(rows: &R, id: RoomId, users: &BTreeMap<PersonId, i64>) -> Result<bool, R::Error> {
    for (user, until_us) in users {
        let Some(member) = super::member(rows, id, *user)? else { continue };
        let is_early = |joined: EventRow| joined.time_us < *until_us || joined.is_imported();
        if !member.was_admitted() || events::event(rows, id, member.since)?.is_none_or(is_early) {
            return Ok(true);
        }
    }
    // A membership shows only when the user last joined. The entries that change memberships are never archived.
    let Some(latest_us) = users.values().max() else { return Ok(false) };
    let (mut found, mut visited) = (false, 0);
    events::visit(&Local(rows), id, (1, u64::MAX), false, &mut |_, row| {
        visited += 1;
        let is_early = |user: PersonId| users.get(&user).is_some_and(|until_us| row.time_us < *until_us);
        found = visited > MAX_SEARCHED_ENTRIES || is_early(row.actor) || row.person.is_some_and(is_early);
        !found && row.time_us < *latest_us
    })?;
    Ok(found)
}

/// A position in a room's history, for [`changed_memberships`].
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct MemberCursor {
    head: u64,
    /// How many seqs up to `head` are imported or are not messages. Only those can change a membership.
    others: u64,
}

impl MemberCursor {
    pub fn at_head(room: &Room) -> Self {
        Self { head: room.head, others: room.head.saturating_sub(room.messages) }
    }
}

/// The memberships that may have changed between two positions, without an access check. Returns `None` if finding
/// them takes more than `limit` entries, or if the history between the positions is archived or not continuous.
///
/// This relies on every change of membership adding an entry that names the user as its actor or subject.
pub fn changed_memberships<R: Rows>(
    rows: &R,
    id: RoomId,
    (from, to): (MemberCursor, MemberCursor),
    limit: usize,
) -> Result<Option<Memberships>, R::Error> {
    let others = to.others.checked_sub(from.others).filter(|others| from.head <= to.head && *others <= limit as u64);
    let Some(mut remaining) = others else { return Ok(None) };
    let (mut users, mut visited) = (Vec::new(), 0);
    if remaining > 0 {
        if pages::next(rows, PageKind::Room(id), from.head + 1)?.is_some() {
            return Ok(None);
        }
        events::visit(rows, id, (from.head + 1, to.head), false, &mut |_, row| {
            visited += 1;
            if (!row.kind.is_message() || row.is_imported()) && row.kind != Kind::RoomRestored {
                remaining -= 1;
                users.push(row.actor);
                users.extend(row.person);
            }
            remaining > 0 && visited < limit
        })?;
    }
    if remaining > 0 {
        return Ok(None);
    }
    users.sort_unstable();
    users.dedup();
    let mut changed = Vec::new();
    for user in users {
        changed.extend(super::member(rows, id, user)?.map(|member| (user, member.is_current())));
    }
    Ok(Some(changed))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::room::Visibility;
    use crate::store::rows::{Change, Key};
    use crate::testkit::{ANN, ROOM, World};

    fn numbered(number: u64) -> PersonId {
        let mut id = [0; 16];
        id[..8].copy_from_slice(&number.to_be_bytes());
        PersonId::from_bytes(id)
    }

    /// Reads all pages of members.
    fn pages(world: &World, limit: usize) -> Vec<Vec<PersonId>> {
        let (mut pages, mut after) = (Vec::new(), None);
        loop {
            let Ok(page) = members(&world.rows, ANN, ROOM, after, limit);
            let page = page.expect("she is a member");
            assert!(page.next.is_none_or(|next| after < Some(next)), "the cursor advances");
            pages.push(page.items.iter().map(|member| member.person).collect());
            after = page.next;
            if after.is_none() {
                return pages;
            }
        }
    }

    #[test]
    fn page_visits_bounded_rows_despite_many_former_members() {
        let mut world = World::with_room(Visibility::Private);
        let former = |number: u64| {
            let mut member = Member::new(Role::Member, 1, 1);
            if number > 0 {
                member.end(1, true);
            }
            let mut value = Vec::new();
            member.encode_to(&mut value);
            let key = Key::new(&keys::member(ROOM, numbered(number)));
            Change { table: Table::Member, key, value: Some(value.into()) }
        };
        // Only user 0 is still a member, and Ann's id sorts after all of these users.
        let changes: Vec<Change> = (0..3 * MAX_VISITED as u64).map(former).collect();
        world.rows.commit(&changes);
        let expected = [vec![numbered(0)], vec![], vec![], vec![ANN]];
        assert_eq!(pages(&world, 100), expected);
        assert_eq!(pages(&world, 1), expected, "a full page ends at its last member");
    }

    #[test]
    fn last_page_has_no_next_cursor() {
        let world = World::with_bob(Role::Member);
        assert_eq!(pages(&world, 1).len(), 2);
        assert_eq!(pages(&world, 2).len(), 1);
    }
}
