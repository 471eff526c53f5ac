use super::*;
use crate::base::refusal::Refusal;
use crate::limits::MAX_TEXT_BYTES;
use crate::model::content::{Content, Value};
use crate::properties::golden::golden;

const ROOM: RoomId = RoomId::from_bytes([1; 16]);

fn named(name: &str) -> Content {
    Content { name: Some(name.to_owned()), ..Content::default() }
}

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

#[test]
fn message_text_must_be_present_and_within_limit() {
    let check = |content: &Content| Action::SendMessage { room: ROOM }.takes().check(content, 1);
    assert_eq!(check(&Content::text("x".repeat(MAX_TEXT_BYTES))), Ok(()));
    assert_eq!(check(&Content::text("x".repeat(MAX_TEXT_BYTES + 1))), Err(Refusal::TextTooLong));
    assert_eq!(check(&Content::text("")), Err(Refusal::InvalidContent));
    assert_eq!(check(&named("x")), Err(Refusal::InvalidContent));
}

#[test]
fn room_name_must_be_one_printable_line() {
    let takes = Action::CreateRoom { room: ROOM, visibility: Visibility::Public, peer: None }.takes();
    assert_eq!(takes.check(&named("Incident 7"), 1), Ok(()));
    for bad in ["", " ", "two\nlines", "bell\u{7}"] {
        assert_eq!(takes.check(&named(bad), 1), Err(Refusal::InvalidContent), "{bad:?}");
    }
}

#[test]
fn text_that_a_user_writes_in_a_room_is_screened() {
    let typed = [Value::Text, Value::Name, Value::Topic, Value::Reason, Value::Reaction, Value::Url];
    for action in Action::EXAMPLES.iter().filter(|action| action.place().is_some() && !action.checks().internal) {
        // Removing a reaction shows no new text, and only operators can request the others.
        let is_exempt = matches!(
            action,
            Action::Unreact { .. } | Action::Close { .. } | Action::NameOwner { .. } | Action::LinkGroup { .. }
        );
        if !is_exempt && typed.iter().any(|value| action.takes().allows(*value)) {
            assert!(action.checks().screening.is_some(), "{action:?}");
        }
    }
}

#[test]
fn users_cannot_request_import_actions() {
    for action in Action::EXAMPLES.iter().filter(|action| action.is_import()) {
        assert!(action.checks().internal, "{action:?}");
    }
}

// Promise rolling-upgrades.
#[test]
fn length_of_attachments_needs_level_5_and_matches_golden_file() {
    let content = Content { attachment_bytes: Some("4".into()), ..Content::text("build\nfail") };
    for action in [Action::SendMessage { room: ROOM }, Action::EditMessage { room: ROOM, target: 2 }] {
        assert_eq!([4, 5].map(|level| action.takes().check(&content, level)), [Err(Refusal::LevelTooLow), Ok(())]);
    }
    assert_eq!(Content::decode(&content.encode()).as_ref(), Ok(&content));
    golden("level5_attachments.hex", &[("content".to_owned(), content.encode().to_vec())]);
}
