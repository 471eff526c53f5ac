use super::*;

#[test]
fn actions_round_trip_and_have_unique_numbers() {
    for (at, action) in Action::EXAMPLES.iter().enumerate() {
        assert_eq!(Action::decode(&action.encode()), Ok(*action));
        assert!(Action::EXAMPLES[..at].iter().all(|other| other.number() != action.number()), "{action:?}");
        assert!((1..=crate::level::NEWEST).contains(&action.level()), "{action:?}");
    }
}

#[test]
fn accessors_return_room_person_and_target() {
    let (room, person) = (RoomId::from_bytes([7; 16]), PersonId::from_bytes([8; 16]));
    let about = |action: Action| (action.room(), action.place(), action.person(), action.target());
    assert_eq!(about(Action::Remove { room, person }), (Some(room), Some(room), Some(person), None));
    assert_eq!(about(Action::EditMessage { room, target: 3 }), (Some(room), Some(room), None, Some(3)));
    let direct = Action::CreateRoom { room, visibility: Visibility::Direct, peer: Some(person) };
    assert_eq!((about(direct).2, direct.visibility()), (Some(person), Some(Visibility::Direct)));
    let refused = Action::Refused { room: Some(room), reason: 1, count: 1, first_us: 0, last_us: 0 };
    assert_eq!(about(refused), (Some(room), None, None, None));
    assert_eq!(refused.scope(person), *person.as_bytes());
}
