//! The rules for imported history. The author need not be a member, and the room may be archived or restricted, because
//! the other messenger has already applied its own rules.

use crate::base::ids::PersonId;
use crate::base::refusal::Refusal;
use crate::model::import::Provenance;
use crate::model::member::Member;
use crate::model::room::{Room, Visibility};
use crate::proposal::command::Action;
use crate::rules::room_settings::has_space;

/// Checks an import action against its room and the actor's membership.
pub(super) fn check(
    actor: PersonId,
    action: &Action,
    room: Option<&Room>,
    member: Option<&Member>,
) -> Result<(), Refusal> {
    if actor == PersonId::SYSTEM {
        return Err(Refusal::InvalidAction);
    }
    if let Action::ImportRoom { room: id, visibility, peer, .. } = *action {
        let is_valid =
            |peer: PersonId| ![actor, PersonId::SYSTEM].contains(&peer) && id.suits_direct(actor, peer, true);
        if (visibility == Visibility::Direct) != peer.is_some() || !peer.is_none_or(is_valid) {
            return Err(Refusal::InvalidAction);
        }
        let is_other = |room: &Room| room.pair.is_some() != peer.is_some() || room.peer(actor) != peer;
        return if room.is_some_and(is_other) { Err(Refusal::RoomExists) } else { Ok(()) };
    }
    let room = room.ok_or(Refusal::RoomUnknown)?;
    let is_direct = room.visibility == Visibility::Direct;
    match action {
        _ if room.closed => Err(Refusal::ClosedForGood),
        _ if !room.open => Err(Refusal::RoomClosed),
        Action::BeginImport { .. } => Ok(()),
        Action::ImportMember { .. }
        | Action::ImportLateMember { .. }
        | Action::ImportRemoval { .. }
        | Action::ImportArchive { .. }
            if is_direct =>
        {
            Err(Refusal::DirectRoom)
        }
        Action::ImportLateMember { .. } if !member.is_some_and(Member::is_current) => has_space(room),
        Action::ImportPrivate { .. } if room.visibility == Visibility::Public && room.members > 0 => {
            Err(Refusal::RoomInUse)
        }
        Action::ImportPrivate { .. } => unused(room),
        Action::ImportTopic { .. } if is_direct || room.visibility == Visibility::Group => Err(Refusal::DirectRoom),
        // A group DM has no owner who could unarchive it.
        Action::ImportArchive { .. } if room.visibility == Visibility::Group => Err(Refusal::InvalidAction),
        Action::ImportArchive { .. } => unused(room),
        // A new member would see the whole room, including what its members wrote to each other in Hansard.
        Action::ImportMember { role: Some(_), .. } if !member.is_some_and(Member::was_admitted) => {
            unused(room).and(has_space(room))
        }
        _ => Ok(()),
    }
}

/// Checks that all messages of a room were imported.
fn unused(room: &Room) -> Result<(), Refusal> {
    if room.messages == 0 { Ok(()) } else { Err(Refusal::RoomInUse) }
}

/// Loads [`Facts::provenance`](crate::rules::facts::Facts::provenance). `get` reads a row of the imports' table.
#[inline]
pub(crate) fn provenance_for<T, E>(
    action: &Action,
    room: Option<&Room>,
    get: impl Fn(&[u8]) -> Result<Option<T>, E>,
) -> Result<Provenance, E> {
    match action {
        Action::Join { room: id } if room.is_some_and(|room| room.messages == 0) => Provenance::of(*id, get),
        _ => Ok(Provenance::Native),
    }
}
