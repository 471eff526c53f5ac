//! Checks that an action has the content that the table of actions allows for it.

use hansard_domain::{Action, Content, Refusal};

/// `level` is the cluster's current feature level.
pub(crate) fn check(level: u64, action: &Action, content: &Content) -> Result<(), Refusal> {
    action.takes().check(content, level)
}

#[cfg(test)]
mod tests {
    use super::*;
    use hansard_domain::limits::MAX_TEXT_BYTES;
    use hansard_domain::{RoomId, Visibility};

    const ROOM: RoomId = RoomId::from_bytes([1; 16]);

    fn named(name: &str) -> Content {
        Content { name: Some(name.to_owned()), ..Content::default() }
    }

    #[test]
    fn message_text_must_be_present_and_within_limit() {
        let send = Action::SendMessage { room: ROOM };
        assert_eq!(check(1, &send, &Content::text("x".repeat(MAX_TEXT_BYTES))), Ok(()));
        assert_eq!(check(1, &send, &Content::text("x".repeat(MAX_TEXT_BYTES + 1))), Err(Refusal::TextTooLong));
        assert_eq!(check(1, &send, &Content::text("")), Err(Refusal::InvalidContent));
        assert_eq!(check(1, &send, &named("x")), Err(Refusal::InvalidContent));
    }

    #[test]
    fn room_name_must_be_one_printable_line() {
        let create = Action::CreateRoom { room: ROOM, visibility: Visibility::Public, peer: None };
        assert_eq!(check(1, &create, &named("Incident 7")), Ok(()));
        for bad in ["", " ", "two\nlines", "bell\u{7}"] {
            assert_eq!(check(1, &create, &named(bad)), Err(Refusal::InvalidContent), "{bad:?}");
        }
    }
}
