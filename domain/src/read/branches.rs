//! Reads branches, and the data that a branch's shard needs about its origin, which is in another shard.

use super::members::MemberView;
use super::rooms::name_at;
use crate::base::ids::{PersonId, RequestId, RoomId};
use crate::base::refusal::Refusal;
use crate::dedup::requests;
use crate::limits::MAX_NAME_BYTES;
use crate::lookup::listing::{Listing, ids_after};
use crate::meta::compliance::audit::ResolvedExtent;
use crate::model::content::Content;
use crate::model::room::{Origin, Role, Visibility};
use crate::proposal::command::Action;
use crate::store::keys;
use crate::store::rows::{Rows, Table};

/// The state of an origin room that its branch's shard needs. The default value stands for a missing room.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct OriginView {
    pub name: String,
    /// The origin's newest seq.
    pub head: u64,
    /// The reason why the room cannot have a branch, if any.
    pub refusal: Option<Refusal>,
    /// The current members among the requested users.
    pub members: Vec<OriginMember>,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct OriginMember {
    pub person: PersonId,
    pub role: Role,
    /// The seq from which the member sees all entries.
    pub from: u64,
}

/// Returns the state of an origin room, and which of `people` are its members. Does not check access.
pub fn origin_view<R: Rows>(rows: &R, id: RoomId, people: &[PersonId]) -> Result<OriginView, R::Error> {
    let Some(room) = super::room(rows, id)? else { return Ok(OriginView::default()) };
    let mut members = Vec::new();
    for person in people {
        let Some(member) = super::member(rows, id, *person)? else { continue };
        let open = member.intervals.last().filter(|interval| interval.to.is_none());
        members.extend(open.map(|interval| OriginMember { person: *person, role: member.role, from: interval.from }));
    }
    let refusal = match room {
        // Exports and scopes can exclude DMs, and would not recognise a branch of a DM as one.
        _ if matches!(room.visibility, Visibility::Direct | Visibility::Group) => Some(Refusal::DirectRoom),
        _ if room.origin.is_some() => Some(Refusal::BranchRoom),
        _ if room.closed => Some(Refusal::ClosedForGood),
        _ if room.settings.archived => Some(Refusal::RoomArchived),
        // Any member could post in the branch, and the room would then link to it.
        _ if room.settings.posting_restricted => Some(Refusal::OnlyOwnersPost),
        _ => None,
    };
    Ok(OriginView { name: name(rows, id)?, head: room.head, refusal, members })
}

impl OriginView {
    /// Returns whether the origin is closed or was lost in a restore. Either ends the conversation in its branches.
    pub fn has_ended(&self) -> bool {
        self.head == 0 || self.refusal == Some(Refusal::ClosedForGood)
    }

    /// Returns the command with which a user creates or joins `branch`, the branch of `origin` in `office`. `existing`
    /// is the branch's `Origin` if the branch already exists.
    ///
    /// # Errors
    /// Fails if the room cannot have a branch, or if the user is not a member of it. A non-member learns nothing else.
    pub fn join_command(
        &self,
        person: PersonId,
        (origin, office): (RoomId, &str),
        (branch, existing): (RoomId, Option<Origin>),
    ) -> Result<(Action, Content), Refusal> {
        let OriginMember { role, from, .. } =
            *self.members.iter().find(|origin_member| origin_member.person == person).ok_or(Refusal::NotMember)?;
        self.refusal.map_or(Ok(()), Err)?;
        if let Some(Origin { since, .. }) = existing {
            return Ok((Action::JoinBranch { room: branch, role, from_start: from <= since }, Content::default()));
        }
        let name = Some(branch_name(&self.name, office));
        let content = Content { name, origin: Some(origin.to_string()), ..Content::default() };
        Ok((Action::CreateBranch { room: branch, origin, since: self.head, role }, content))
    }

    /// Returns the actions that bring the `members` of `branch` in line with the origin. This view must have been read
    /// for the same users.
    pub fn differences(&self, branch: RoomId, members: &[MemberView]) -> Vec<Action> {
        let differs = |&MemberView { person, role, .. }: &MemberView| match self
            .members
            .iter()
            .find(|origin_member| origin_member.person == person)
        {
            None => Some(Action::Remove { room: branch, person }),
            Some(origin_member) => (origin_member.role != role).then_some(Action::SetRole {
                room: branch,
                person,
                role: origin_member.role,
            }),
        };
        // If the origin was lost in a restore, its members keep their access to the branch.
        members.iter().filter(|_| self.head > 0).filter_map(differs).collect()
    }
}

/// Returns a name such as "general (bangalore)", truncated to `MAX_NAME_BYTES`.
fn branch_name(origin: &str, office: &str) -> String {
    let office: String = office.chars().filter(|c| !c.is_control()).collect();
    let office = truncate(&office, MAX_NAME_BYTES / 2);
    format!("{} ({office})", truncate(origin, MAX_NAME_BYTES - office.len() - " ()".len()))
}

/// Splits a branch's name into the copy of its origin's name and its office.
pub fn name_parts(name: &str) -> Option<(&str, &str)> {
    name.strip_suffix(')')?.rsplit_once(" (")
}

fn truncate(text: &str, max_bytes: usize) -> &str {
    let end = (0..=max_bytes.min(text.len())).rfind(|at| text.is_char_boundary(*at));
    &text[..end.unwrap_or(0)]
}

/// Returns a room's name, without checking access.
pub fn name<R: Rows>(rows: &R, room: RoomId) -> Result<String, R::Error> {
    super::room(rows, room)?.map_or(Ok(String::new()), |state| name_at(rows, room, &state, state.head))
}

pub fn origin<R: Rows>(rows: &R, room: RoomId) -> Result<Option<Origin>, R::Error> {
    Ok(super::room(rows, room)?.and_then(|room| room.origin))
}

/// Returns the room id under which the policy, holds, scopes and retention apply to a room: its origin's, or else its
/// own.
pub fn governed_as<R: Rows>(rows: &R, room: RoomId) -> Result<RoomId, R::Error> {
    Ok(origin(rows, room)?.map_or(room, |origin| origin.room))
}

/// Like [`governed_as`], but skips the read if all extents already cover the room.
pub(super) fn origin_for<R: Rows>(rows: &R, room: RoomId, extents: &[ResolvedExtent]) -> Result<RoomId, R::Error> {
    if extents.iter().all(|extent| extent.has_room(room)) { Ok(room) } else { governed_as(rows, room) }
}

/// Returns the newest branch of `origin` in this shard.
pub fn newest<R: Rows>(rows: &R, origin: RoomId) -> Result<Option<RoomId>, R::Error> {
    Ok(rows.get(Table::NewestBranch, origin.as_bytes())?.and_then(|id| RoomId::from_slice(&id).ok()))
}

/// Returns whether a user has already made this request in a branch.
pub fn has_request<R: Rows>(rows: &R, branch: RoomId, person: PersonId, request: RequestId) -> Result<bool, R::Error> {
    Ok(requests::find(rows, &keys::person_room(person, branch), request)?.is_some())
}

/// Lists the branches of this shard above `after` that have rejoined their origins or, if `rejoined` is false, have
/// not.
pub fn list<R: Rows>(
    rows: &R,
    rejoined: bool,
    after: Option<RoomId>,
    limit: usize,
) -> Result<Listing<RoomId>, R::Error> {
    let found = ids_after(rows, Table::Branch, &[u8::from(rejoined)], after.as_ref().map(RoomId::as_bytes), limit)?;
    Ok(Listing { items: found.items.into_iter().map(RoomId::from_bytes).collect(), more: found.more })
}
