//! An operator closes a room permanently: its members can still read it, but nothing can be added.

use super::{Allowed, Done, Draft, add_entry};
use crate::base::kind::Kind;
use crate::stage::{RoomAt, Stage};
use crate::store::rows::Table;

pub(super) fn apply(stage: &mut Stage<'_>, allowed: &Allowed<'_>, room: RoomAt) -> Done {
    let done = add_entry(stage, allowed, Kind::Closed, room, Draft::default());
    stage.room_mut(room).closed = true;
    // A closed room cannot be joined, so it leaves the list of public rooms.
    stage.put(Table::PublicRoom, room.id().as_bytes(), None);
    done
}

#[cfg(test)]
mod tests {
    use crate::base::refusal::Refusal;
    use crate::model::content::Content;
    use crate::model::room::{Role, Visibility};
    use crate::proposal::command::{Action, Command};
    use crate::proposal::outcome::Outcome;
    use crate::read::{RoomFilter, list_rooms};
    use crate::testkit::{ANN, BOB, CID, ROOM, World, command};

    const CLOSE: Action = Action::Close { room: ROOM };

    // Promise roles-are-enforced: A room that an operator closed stays readable for its members, and accepts no new
    // entries.
    #[test]
    fn closed_room_is_read_only() {
        let mut world = World::with_room(Visibility::Public);
        assert_eq!(world.act(BOB, Action::Join { room: ROOM }), Ok(2));
        let reason = Content { reason: Some("spam".into()), ..Content::default() };
        let refused = Command { level: 2, rule: 0, ..command(900, ANN, CLOSE, &reason) };
        assert_eq!(
            world.apply(vec![refused]),
            [Outcome::Refused(Refusal::NotOperator)],
            "without an operator's permit"
        );
        assert_eq!(world.run_at(2, CID, CLOSE, &reason), Ok(3), "operators need not be members");
        world.reload();
        for action in [
            Action::SendMessage { room: ROOM },
            Action::SetTopic { room: ROOM },
            Action::Invite { room: ROOM, person: CID, role: Role::Guest },
            CLOSE,
        ] {
            assert_eq!(world.act(ANN, action), Err(Refusal::ClosedForGood), "{action:?}");
        }
        assert_eq!(world.act(CID, Action::Join { room: ROOM }), Err(Refusal::ClosedForGood));
        let Ok(public) = list_rooms(&world.rows, CID, RoomFilter::Public, None, 10);
        assert_eq!((public.items.len(), world.seqs(BOB)), (0, vec![1, 2, 3]));
        assert_eq!(world.act(BOB, Action::MarkRead { room: ROOM, seq: 3 }), Ok(3));
        assert_eq!(world.act(ANN, Action::Leave { room: ROOM }), Ok(3), "even the last owner");
        let Ok(joined) = list_rooms(&world.rows, ANN, RoomFilter::Joined, None, 10);
        assert_eq!((joined.items.len(), world.seqs(ANN)), (0, vec![1, 2, 3]));
    }
}
