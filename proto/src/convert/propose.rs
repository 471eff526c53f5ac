//! Converts room commands between routers and nodes.
//!
//! From link version [`ENCODED_ACTIONS`] on, both ends use the domain crate's action encoding. The legacy form has a
//! field for each part of an action, and covers only the actions of the first feature level. It can be removed once no
//! release that needs it can open a link.

use bytes::Bytes;
use hansard_domain::{Action, Kind, PersonId, RequestId, Role, RoomId, command::MARK_READ, level::FIRST};

use super::{ConvertError, bytes, id_of_bytes, optional_id_of_bytes, role_of_number, visibility_of_number};
use crate::cluster::v1::Propose;

/// The link protocol version that introduced [`Propose::encoded_action`].
pub const ENCODED_ACTIONS: u32 = 3;

/// Builds a proposal with an encoded action, which supports every room action.
pub fn propose_encoded(request: RequestId, action: &Action, content: Bytes) -> Propose {
    Propose { request_id: bytes(request), content, encoded_action: action.encode().into(), ..Propose::default() }
}

/// Converts a proposal to the legacy form, for peers that do not support encoded actions. Returns `None` if that form
/// cannot express the action.
pub fn to_legacy_form(proposal: &Propose) -> Option<Propose> {
    let action = action_of(proposal).ok()?;
    let request = RequestId::from_slice(&proposal.request_id).ok()?;
    propose(request, &action, proposal.content.clone())
}

/// An action's fields in the legacy form, except the room. Unused fields are `None` or 0.
struct Fields {
    person: Option<PersonId>,
    target_seq: u64,
    role: u32,
    visibility: u32,
}

/// Returns `None` for claims and refusals, which have their own message types.
fn fields(action: &Action) -> Option<Fields> {
    let (role, visibility) = match *action {
        Action::Claim { .. } | Action::ClaimSlot { .. } | Action::Refused { .. } => return None,
        Action::CreateRoom { visibility, .. } => (0, visibility.number()),
        Action::Invite { role, .. } | Action::SetRole { role, .. } => (role.number(), 0),
        _ => (0, 0),
    };
    let mark = match *action {
        Action::MarkRead { seq, .. } => Some(seq),
        _ => action.target(),
    };
    let target_seq = mark.unwrap_or_default();
    Some(Fields { person: action.person(), target_seq, role: role.into(), visibility: visibility.into() })
}

/// Builds a proposal in the legacy form. Returns `None` for claims and refusals, which have their own message types,
/// and for actions of later feature levels.
pub fn propose(request: RequestId, action: &Action, content: Bytes) -> Option<Propose> {
    if action.level() > FIRST {
        return None;
    }
    let Fields { person, target_seq, role, visibility } = fields(action)?;
    Some(Propose {
        room: bytes(action.room()?),
        request_id: bytes(request),
        action: action.number().into(),
        person: person.map(bytes).unwrap_or_default(),
        target_seq,
        role,
        visibility,
        content,
        encoded_action: Bytes::new(),
    })
}

/// Decodes the action of a proposal in either form. Fields that the action does not use must be empty.
pub fn action_of(propose: &Propose) -> Result<Action, ConvertError> {
    if !propose.encoded_action.is_empty() {
        let action = Action::decode(&propose.encoded_action);
        let action = action.map_err(|error| ConvertError::new("encoded_action", error.to_string()))?;
        let Propose { room, action: number, person, target_seq, role, visibility, .. } = propose;
        let legacy_fields_empty =
            room.is_empty() && person.is_empty() && [*number, *role, *visibility] == [0; 3] && *target_seq == 0;
        return match action.place() {
            Some(_) if legacy_fields_empty => Ok(action),
            Some(_) => {
                Err(ConvertError::new("encoded_action", "the action is set both encoded and as separate fields"))
            }
            None => Err(ConvertError::new("encoded_action", "not a room action")),
        };
    }
    let action = decode_legacy(propose)?;
    let canonical = fields(&action).expect("only room actions are decoded");
    let person: &[u8] = canonical.person.as_ref().map_or(&[], |person| person.as_bytes());
    let extra = [
        ("person", person != propose.person),
        ("target_seq", canonical.target_seq != propose.target_seq),
        ("role", canonical.role != propose.role),
        ("visibility", canonical.visibility != propose.visibility),
    ];
    match extra.into_iter().find(|(_, differs)| *differs) {
        Some((field, _)) => Err(ConvertError::new(field, "must not be set for this action")),
        None => Ok(action),
    }
}

fn decode_legacy(propose: &Propose) -> Result<Action, ConvertError> {
    let room: RoomId = id_of_bytes("room", &propose.room)?;
    let target = propose.target_seq;
    let number = u16::try_from(propose.action).unwrap_or_default();
    if number == MARK_READ {
        return Ok(Action::MarkRead { room, seq: target });
    }
    Ok(match Kind::from_number(number) {
        Some(Kind::RoomCreated) => Action::CreateRoom {
            room,
            visibility: visibility_of_number("visibility", propose.visibility)?
                .ok_or_else(|| ConvertError::new("visibility", "is missing"))?,
            peer: optional_id_of_bytes("person", &propose.person)?,
        },
        Some(Kind::Message) => Action::SendMessage { room },
        // Sessions propose all sends in the legacy form, including replies if the node supports that action.
        Some(Kind::Reply) => Action::Reply { room, target },
        Some(Kind::Edit) => Action::EditMessage { room, target },
        Some(Kind::Redaction) => Action::RedactMessage { room, target },
        Some(Kind::Joined) => Action::Join { room },
        Some(Kind::Left) => Action::Leave { room },
        Some(Kind::Invited) => Action::Invite { room, person: person(propose)?, role: role(propose)? },
        Some(Kind::Removed) => Action::Remove { room, person: person(propose)? },
        Some(Kind::Role) => Action::SetRole { room, person: person(propose)?, role: role(propose)? },
        Some(Kind::Topic) => Action::SetTopic { room },
        _ => return Err(ConvertError::new("action", format!("{} is not a room action", propose.action))),
    })
}

fn person(propose: &Propose) -> Result<PersonId, ConvertError> {
    id_of_bytes("person", &propose.person)
}

fn role(propose: &Propose) -> Result<Role, ConvertError> {
    role_of_number("role", propose.role)?.ok_or_else(|| ConvertError::new("role", "is missing"))
}

#[cfg(test)]
mod tests {
    use hansard_domain::Visibility;
    use proptest::prelude::*;
    use prost::Message;

    use super::*;

    const ROOM: RoomId = RoomId::from_bytes([1; 16]);

    /// Returns an example of each room action.
    fn actions() -> impl Iterator<Item = Action> {
        let person = Some(PersonId::from_bytes([2; 16]));
        let direct = Action::CreateRoom { room: ROOM, visibility: Visibility::Direct, peer: person };
        Action::EXAMPLES.iter().copied().filter(|action| action.place().is_some()).chain([direct])
    }

    #[test]
    fn action_round_trips_in_encoded_and_legacy_form() {
        for action in actions() {
            let content = Bytes::from_static(b"\x01\x01x");
            let encoded = propose_encoded(RequestId::default(), &action, content.clone());
            assert_eq!(action_of(&encoded), Ok(action));
            let legacy = propose(RequestId::default(), &action, content);
            assert_eq!(legacy.is_some(), action.level() == FIRST, "{action:?}");
            assert_eq!(to_legacy_form(&encoded), legacy);
            assert!(legacy.is_none_or(|legacy| action_of(&legacy) == Ok(action)), "{action:?}");
        }
    }

    #[test]
    fn actions_outside_rooms_are_refused() {
        for action in Action::EXAMPLES.iter().filter(|action| action.place().is_none()) {
            let wire = propose_encoded(RequestId::default(), action, Bytes::new());
            assert_eq!(action_of(&wire).unwrap_err().field, "encoded_action", "{action:?}");
            assert_eq!(propose(RequestId::default(), action, Bytes::new()), None);
        }
    }

    #[test]
    fn fields_unused_by_the_action_are_rejected() {
        let wire = propose(RequestId::default(), &Action::SendMessage { room: ROOM }, Bytes::new()).unwrap();
        let refused = |wire: Propose| action_of(&wire).unwrap_err().field;
        assert_eq!(refused(Propose { target_seq: 1, ..wire.clone() }), "target_seq");
        assert_eq!(refused(Propose { role: 1, ..wire.clone() }), "role");
        assert_eq!(refused(Propose { visibility: 1, ..wire.clone() }), "visibility");
        assert_eq!(refused(Propose { person: wire.room.clone(), ..wire.clone() }), "person");
        assert_eq!(refused(Propose { room: Bytes::new(), ..wire.clone() }), "room");
        for action in [0, 33, 64, 65_537, u32::MAX] {
            assert_eq!(refused(Propose { action, ..wire.clone() }), "action");
        }
    }

    proptest! {
        #[test]
        fn decoding_arbitrary_proposals_never_panics(bytes: Vec<u8>, action in 0_u32..300, room: [u8; 16], target_seq: u64) {
            if let Ok(wire) = Propose::decode(bytes.as_slice()) {
                let _ = action_of(&wire);
            }
            let _ = action_of(&Propose { action, room: Bytes::copy_from_slice(&room), target_seq, ..Propose::default() });
        }
    }
}
