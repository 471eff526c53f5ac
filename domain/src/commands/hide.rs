//! Leaves a room whose membership cannot end (a DM or a closed room): the room is hidden and muted for that user until
//! they reopen it. The audit log gets an entry, but the room does not change, so its members get no event.

use super::{Allowed, Done, add_shard_entry, list};
use crate::base::kind::Kind;
use crate::dedup::Fingerprint;
use crate::proposal::outcome::Outcome;
use crate::stage::{MemberAt, RoomAt, Stage};

pub(super) fn apply(stage: &mut Stage<'_>, allowed: &Allowed<'_>, room: RoomAt, actor: MemberAt) -> Done {
    let (time_us, fingerprint) = mark(stage, allowed, room, actor, true);
    done(stage, room, time_us, fingerprint)
}

/// Unhides the room, for a request that does nothing else.
pub(super) fn undo(stage: &mut Stage<'_>, allowed: &Allowed<'_>, room: RoomAt, actor: MemberAt) -> Done {
    let (time_us, fingerprint) = show(stage, allowed, room, actor);
    done(stage, room, time_us, fingerprint)
}

/// Unhides the room. Returns the entry's time, and the fingerprint that identifies a retry of the request.
pub(super) fn show(stage: &mut Stage<'_>, allowed: &Allowed<'_>, room: RoomAt, actor: MemberAt) -> (i64, Fingerprint) {
    mark(stage, allowed, room, actor, false)
}

fn mark(
    stage: &mut Stage<'_>,
    allowed: &Allowed<'_>,
    room: RoomAt,
    actor: MemberAt,
    hidden: bool,
) -> (i64, Fingerprint) {
    stage.member_mut(actor).hidden = hidden;
    list(stage, actor, room, !hidden);
    let kind = if hidden { Kind::Left } else { Kind::Joined };
    let (time_us, commitment) = add_shard_entry(stage, allowed.command, kind, |header| {
        header.rule = allowed.rule;
        header.room = Some(room.id());
    });
    (time_us, Fingerprint::Salted(allowed.command.salt, commitment))
}

/// Builds the outcome, whose seq is the room's newest.
fn done(stage: &Stage<'_>, room: RoomAt, time_us: i64, fingerprint: Fingerprint) -> Done {
    let seq = stage.room(room).expect("authorisation found the room").head;
    Done::New(Outcome::Committed { seq, time_us, repeated: false }, fingerprint)
}

#[cfg(test)]
mod tests {
    use crate::base::ids::PersonId;
    use crate::base::refusal::Refusal;
    use crate::model::content::Content;
    use crate::model::room::Visibility;
    use crate::proposal::command::Action;
    use crate::read::{RoomFilter, list_rooms, room_view, unread, unread_all};
    use crate::testkit::{ANN, BOB, CID, ROOM, World};

    const JOIN: Action = Action::Join { room: ROOM };
    const LEAVE: Action = Action::Leave { room: ROOM };

    fn open(peer: PersonId) -> Action {
        Action::CreateRoom { room: ROOM, visibility: Visibility::Direct, peer: Some(peer) }
    }

    fn run_at_level_2(world: &mut World, actor: PersonId, action: Action) -> Result<u64, Refusal> {
        world.run_at(2, actor, action, &Content::default())
    }

    /// Counts the room's appearances in the user's room list, in all their unread counts, and in the unread counts
    /// requested for this room.
    fn listed(world: &World, person: PersonId) -> [usize; 3] {
        let Ok(rooms) = list_rooms(&world.rows, person, RoomFilter::Joined, None, 10);
        let (Ok(all), Ok(one)) = (unread_all(&world.rows, person, None, 10), unread(&world.rows, person, &[ROOM]));
        [rooms.items.len(), all.items.len(), one.len()]
    }

    // Promise roles-are-enforced: Leaving a DM hides and mutes it for that user only, and reopening it shows all
    // messages.
    #[test]
    fn leaving_a_dm_hides_it_only_for_that_user() {
        let mut world = World::empty();
        assert_eq!(world.act(ANN, open(BOB)), Ok(1));
        assert_eq!(world.act(BOB, LEAVE), Err(Refusal::DirectRoom), "at the first level");
        assert_eq!(run_at_level_2(&mut world, BOB, LEAVE), Ok(1));
        let event_count = world.events.len();
        assert_eq!(event_count, 1, "no event is sent");
        assert_eq!((listed(&world, BOB), listed(&world, ANN)), ([0; 3], [1; 3]));
        assert_eq!(world.say(ANN, "still there?"), Ok(2));
        world.reload();
        assert_eq!((listed(&world, BOB), world.seqs(BOB)), ([0; 3], vec![1, 2]), "a read by id shows all");
        let Ok(Ok(view)) = room_view(&world.rows, BOB, ROOM) else { panic!("Bob can still see the DM") };
        assert!(view.hidden);
        assert_eq!(run_at_level_2(&mut world, BOB, open(ANN)), Ok(1));
        assert_eq!((listed(&world, BOB), world.say(BOB, "yes")), ([1; 3], Ok(3)));
        assert_eq!(run_at_level_2(&mut world, BOB, LEAVE), Ok(3));
        assert_eq!(run_at_level_2(&mut world, BOB, JOIN), Ok(3));
        assert_eq!((listed(&world, BOB), run_at_level_2(&mut world, BOB, JOIN)), ([1; 3], Err(Refusal::AlreadyMember)));
        assert_eq!(run_at_level_2(&mut world, CID, LEAVE), Err(Refusal::RoomUnknown));
        world.reload();
    }
}
