//! Branches, and what their shard must know of their origins, which lie in other shards.

use super::members::MemberView;
use super::rooms::name_at;
use crate::base::ids::{PersonId, RequestId, RoomId};
use crate::base::refusal::Refusal;
use crate::dedup::requests;
use crate::limits::MAX_NAME_BYTES;
use crate::lookup::listing::{Listing, ids_after};
use crate::meta::accounts::audit::Reach;
use crate::model::content::Content;
use crate::model::room::{Origin, Role, Visibility};
use crate::proposal::command::Action;
use crate::store::keys;
use crate::store::rows::{Rows, Table};

/// A room as the shard of its branch needs to know it. The default is that of a room that is not there.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct OriginView {
    /// Its name.
    pub name: String,
    /// Its newest seq.
    pub head: u64,
    /// Why it gets no branch, if it does not.
    pub bars: Option<Refusal>,
    /// Its members, among those who were asked about.
    pub seats: Vec<Seat>,
}

/// A member of an origin.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Seat {
    /// Who.
    pub person: PersonId,
    /// The role.
    pub role: Role,
    /// The person sees all from this seq on.
    pub from: u64,
}

/// A room, and which of these people are in it, whoever asks.
pub fn origin_view<R: Rows>(rows: &R, id: RoomId, people: &[PersonId]) -> Result<OriginView, R::Error> {
    let Some(room) = super::room(rows, id)? else { return Ok(OriginView::default()) };
    let mut seats = Vec::new();
    for person in people {
        let Some(member) = super::member(rows, id, *person)? else { continue };
        let open = member.intervals.last().filter(|interval| interval.to.is_none());
        seats.extend(open.map(|interval| Seat { person: *person, role: member.role, from: interval.from }));
    }
    let bars = match room {
        // Exports and scopes spare direct talks, and would not know a branch for one.
        _ if matches!(room.visibility, Visibility::Direct | Visibility::Group) => Some(Refusal::DirectRoom),
        _ if room.origin.is_some() => Some(Refusal::BranchRoom),
        _ if room.closed => Some(Refusal::ClosedForGood),
        _ if room.settings.archived => Some(Refusal::RoomArchived),
        // Everybody would post in the branch, and the room would then link to it.
        _ if room.settings.posting_restricted => Some(Refusal::OnlyOwnersPost),
        _ => None,
    };
    Ok(OriginView { name: name(rows, id)?, head: room.head, bars, seats })
}

impl OriginView {
    /// Whether it is closed, or gone in a restore: then so is the talk in its branches.
    pub fn has_ended(&self) -> bool {
        self.head == 0 || self.bars == Some(Refusal::ClosedForGood)
    }

    /// The command by which a person comes into `branch`, the branch of `origin` in `office`. `begun` is the branch's
    /// origin if the branch is there already.
    ///
    /// # Errors
    /// The person is no member, which is all that a stranger learns; or the room gets no branch.
    pub fn entrance(
        &self,
        person: PersonId,
        (origin, office): (RoomId, &str),
        (branch, begun): (RoomId, Option<Origin>),
    ) -> Result<(Action, Content), Refusal> {
        let Seat { role, from, .. } =
            *self.seats.iter().find(|seat| seat.person == person).ok_or(Refusal::NotMember)?;
        self.bars.map_or(Ok(()), Err)?;
        if let Some(Origin { since, .. }) = begun {
            return Ok((Action::JoinBranch { room: branch, role, from_start: from <= since }, Content::default()));
        }
        let name = Some(branch_name(&self.name, office));
        let content = Content { name, origin: Some(origin.to_string()), ..Content::default() };
        Ok((Action::CreateBranch { room: branch, origin, since: self.head, role }, content))
    }

    /// What brings these members of `branch`, who were asked about, in line with the origin.
    pub fn differences(&self, branch: RoomId, members: &[MemberView]) -> Vec<Action> {
        let differs = |&MemberView { person, role, .. }: &MemberView| match self
            .seats
            .iter()
            .find(|seat| seat.person == person)
        {
            None => Some(Action::Remove { room: branch, person }),
            Some(seat) => (seat.role != role).then_some(Action::SetRole { room: branch, person, role: seat.role }),
        };
        // The members of a room that a restore has lost keep what they said in its branch.
        members.iter().filter(|_| self.head > 0).filter_map(differs).collect()
    }
}

/// Such as "general (bangalore)", cut to what a name may have.
fn branch_name(origin: &str, office: &str) -> String {
    let office: String = office.chars().filter(|letter| !letter.is_control()).collect();
    let office = cut(&office, MAX_NAME_BYTES / 2);
    format!("{} ({office})", cut(origin, MAX_NAME_BYTES - office.len() - " ()".len()))
}

/// Splits a branch's name into the copy of its origin's name and its office.
pub fn name_parts(name: &str) -> Option<(&str, &str)> {
    name.strip_suffix(')')?.rsplit_once(" (")
}

fn cut(text: &str, most: usize) -> &str {
    let end = (0..=most.min(text.len())).rfind(|at| text.is_char_boundary(*at));
    &text[..end.unwrap_or(0)]
}

/// A room's name, whoever asks.
pub fn name<R: Rows>(rows: &R, room: RoomId) -> Result<String, R::Error> {
    super::room(rows, room)?.map_or(Ok(String::new()), |state| name_at(rows, room, &state, state.head))
}

/// What a room branches from, if it is a branch.
pub fn origin<R: Rows>(rows: &R, room: RoomId) -> Result<Option<Origin>, R::Error> {
    Ok(super::room(rows, room)?.and_then(|room| room.origin))
}

/// The room by whose name the rule book, holds, scopes and retention speak of this one: its origin, or else itself.
pub fn governed_as<R: Rows>(rows: &R, room: RoomId) -> Result<RoomId, R::Error> {
    Ok(origin(rows, room)?.map_or(room, |origin| origin.room))
}

/// [`governed_as`], without a read where none of the reaches would tell the difference.
pub(super) fn origin_for<R: Rows>(rows: &R, room: RoomId, reaches: &[Reach]) -> Result<RoomId, R::Error> {
    if reaches.iter().all(|reach| reach.has_room(room)) { Ok(room) } else { governed_as(rows, room) }
}

/// The newest branch of a room in this shard.
pub fn newest<R: Rows>(rows: &R, origin: RoomId) -> Result<Option<RoomId>, R::Error> {
    Ok(rows.get(Table::NewestBranch, origin.as_bytes())?.and_then(|id| RoomId::from_slice(&id).ok()))
}

/// Whether a person has made this request in a branch before.
pub fn has_asked<R: Rows>(rows: &R, branch: RoomId, person: PersonId, request: RequestId) -> Result<bool, R::Error> {
    Ok(requests::find(rows, &keys::person_room(person, branch), request)?.is_some())
}

/// The branches of this shard above `after` that have `rejoined` their origins, or have not.
pub fn list<R: Rows>(
    rows: &R,
    rejoined: bool,
    after: Option<RoomId>,
    limit: usize,
) -> Result<Listing<RoomId>, R::Error> {
    let found = ids_after(rows, Table::Branch, &[u8::from(rejoined)], after.as_ref().map(RoomId::as_bytes), limit)?;
    Ok(Listing { items: found.items.into_iter().map(RoomId::from_bytes).collect(), more: found.more })
}
