//! Changes a room's topic.

use super::{Allowed, Done, Draft, add_entry};
use crate::base::ids::PersonId;
use crate::base::kind::Kind;
use crate::crypto::envelope::Body;
use crate::model::content::Content;
use crate::stage::{RoomAt, Stage};
use crate::store::dyn_rows::ReadFailed;

pub(super) fn apply(stage: &mut Stage<'_>, allowed: &Allowed<'_>, at: RoomAt) -> Done {
    let draft = allowed.replacing(stage.room_mut(at).topic_seq);
    let done = add_entry(stage, allowed, Kind::Topic, at, draft);
    let room = stage.room_mut(at);
    room.topic_seq = room.head;
    done
}

/// Copies the name or topic from the room's first entry into a new entry, unless it has been replaced or erased
/// meanwhile.
pub(super) fn restate(
    stage: &mut Stage<'_>,
    allowed: &Allowed<'_>,
    at: RoomAt,
    author: PersonId,
) -> Result<Done, ReadFailed> {
    if stage.event(at, 1)?.is_none_or(|row| matches!(row.body, Body::Erased(_))) {
        return Ok(Done::Already(allowed.committed(0, true)));
    }
    let is_name = Content::decode(&allowed.command.content.open()).is_ok_and(|content| content.name.is_some());
    let room = stage.room_mut(at);
    let kind = if is_name && room.settings.name_seq.is_none() {
        room.settings.name_seq = Some(room.head + 1);
        Kind::Renamed
    } else if !is_name && room.topic_seq == 1 {
        room.topic_seq = room.head + 1;
        Kind::Topic
    } else {
        return Ok(Done::Already(allowed.committed(0, true)));
    };
    Ok(add_entry(stage, allowed, kind, at, Draft { person: Some(author), ..allowed.replacing(1) }))
}

#[cfg(test)]
mod tests {
    use crate::base::ids::PersonId;
    use crate::base::refusal::Refusal;
    use crate::model::content::Content;
    use crate::model::room::{Role, Visibility};
    use crate::proposal::command::{Action, Command};
    use crate::read::{labels, retention, room_view};
    use crate::testkit::{ANN, BOB, ROOM, World, command, named};

    fn set(world: &mut World, actor: PersonId, topic: &str) -> Result<u64, Refusal> {
        let content = Content { topic: Some(topic.to_owned()), ..Content::default() };
        world.run(actor, Action::SetTopic { room: ROOM }, &content)
    }

    fn topic(world: &World, person: PersonId) -> String {
        let Ok(view) = room_view(&world.rows, person, ROOM);
        view.expect("a view").topic
    }

    #[test]
    fn only_owners_can_set_the_topic() {
        let mut world = World::with_bob(Role::Member);
        assert_eq!(set(&mut world, BOB, "mine"), Err(Refusal::NotAllowed));
        assert_eq!(set(&mut world, ANN, "ours"), Ok(3));
        assert_eq!(topic(&world, BOB), "ours");
    }

    #[test]
    fn removed_member_does_not_see_a_newer_topic() {
        let mut world = World::with_room(Visibility::Public);
        assert_eq!(world.act(BOB, Action::Join { room: ROOM }), Ok(2));
        assert_eq!(world.act(ANN, Action::Remove { room: ROOM, person: BOB }), Ok(3));
        assert_eq!(set(&mut world, ANN, "newer"), Ok(4));
        assert_eq!(topic(&world, BOB), "");
        let Ok(Ok(view)) = room_view(&world.rows, BOB, ROOM) else { panic!("public") };
        assert_eq!(view.head, 3);
    }

    // Promise erased-is-gone.
    #[test]
    fn a_replaced_first_topic_expires_and_the_name_stays() {
        let mut world = World::empty();
        let topic = |text: &str| Content { topic: Some(text.into()), ..Content::default() };
        let create = Action::CreateRoom { room: ROOM, visibility: Visibility::Public, peer: None };
        world.run_at(4, ANN, create, &Content { name: Some("plans".into()), ..topic("old") }).unwrap();
        let due = |world: &World| retention::due(&world.rows, ROOM, &[], (0, u64::MAX), i64::MAX, 1, |_, _| 1).unwrap();
        assert!(due(&world).seqs.is_empty() && due(&world).restate.is_none());
        world.run_at(4, ANN, Action::SetTopic { room: ROOM }, &topic("new")).unwrap();
        let (person, name) = due(&world).restate.unwrap();
        assert_eq!(world.run_at(4, crate::PersonId::SYSTEM, Action::Restate { room: ROOM, person }, &name), Ok(3));
        assert_eq!(due(&world).seqs, [1]);
        let (expire, gone) = (Action::Expire { room: ROOM, holds: 0, changed: 0 }, Some("1".into()));
        world.run_at(4, crate::PersonId::SYSTEM, expire, &Content { gone, ..Content::default() }).unwrap();
        let view = room_view(&world.rows, ANN, ROOM).unwrap().unwrap();
        assert_eq!((view.name.as_str(), view.topic.as_str()), ("plans", "new"));
    }

    // Promise erased-is-gone.
    #[test]
    fn retention_does_not_repeat_a_name_that_was_erased_meanwhile() {
        let mut world = World::with_room(Visibility::Public);
        let gone = Content { gone: Some("1".into()), reason: Some("GDPR 17".into()), ..Content::default() };
        world.run_at(4, BOB, Action::Erase { room: ROOM, holds: 0, changed: 0 }, &gone).unwrap();
        let restate = command(90, PersonId::SYSTEM, Action::Restate { room: ROOM, person: ANN }, &named("room"));
        world.apply(vec![Command { level: 4, ..restate }]);
        assert_eq!(room_view(&world.rows, ANN, ROOM).unwrap().unwrap().name, labels::placeholder(ROOM));
    }

    // Promise erased-is-gone.
    #[test]
    fn retention_returns_to_topics_that_it_skipped_before_level_4() {
        let mut world = World::with_room(Visibility::Public);
        assert_eq!(["old", "new"].map(|topic| set(&mut world, ANN, topic)), [Ok(2), Ok(3)]);
        assert_eq!(world.say(ANN, "hello"), Ok(4));
        let expire = Action::Expire { room: ROOM, holds: 0, changed: u64::MAX };
        let gone = |seq: &str| Content { gone: Some(seq.into()), through: Some("4".into()), ..Content::default() };
        let due =
            |world: &World, now_us| retention::due(&world.rows, ROOM, &[], (0, u64::MAX), now_us, 1, |_, _| 1).unwrap();
        world.run_at(3, PersonId::SYSTEM, expire, &gone("4")).unwrap();
        world.run_at(4, PersonId::SYSTEM, Action::RaiseLevel { level: 4 }, &Content::default()).unwrap();
        assert_eq!(due(&world, i64::MAX).seqs, [2]);
        world.run_at(4, PersonId::SYSTEM, expire, &gone("2")).unwrap();
        assert_eq!(due(&world, 0).done, 4, "the next scan starts after the new mark");
    }

    fn erasable(world: &World, seq: u64) -> Vec<u64> {
        retention::erasable(&world.rows, ROOM, &[], |_, _| retention::MinRetentionState::Ended, &[seq]).unwrap().seqs
    }

    fn erase(world: &mut World, seqs: &str) -> Result<u64, Refusal> {
        let gone = Content { gone: Some(seqs.into()), reason: Some("GDPR 17".into()), ..Content::default() };
        world.run_at(4, BOB, Action::Erase { room: ROOM, holds: 0, changed: u64::MAX }, &gone)
    }

    fn with_copied_name() -> World {
        let mut world = World::with_room(Visibility::Public);
        assert_eq!(
            world.run_at(4, PersonId::SYSTEM, Action::Restate { room: ROOM, person: ANN }, &named("room")),
            Ok(2)
        );
        world
    }

    // Promise erased-is-gone.
    #[test]
    fn an_erasure_that_misses_the_copy_of_a_name_must_be_retried() {
        let mut world = with_copied_name();
        assert_eq!(world.run_at(4, ANN, Action::Rename { room: ROOM }, &named("newer")), Ok(3));
        assert_eq!(erase(&mut world, "1"), Err(Refusal::PolicyChanged));
        assert_eq!(erasable(&world, 1), [1, 2]);
        assert_eq!(retention::contents(&world.rows, ROOM, &[1]).unwrap(), [1, 2]);
        assert_eq!(erase(&mut world, "1-2"), Ok(4));
        assert_eq!(retention::contents(&world.rows, ROOM, &[1, 2, 3]).unwrap(), [3]);
    }

    // Promise erased-is-gone.
    #[test]
    fn erasing_a_copied_name_also_erases_its_expired_original_in_a_restore() {
        let (restored, mut world) = (World::with_room(Visibility::Public), with_copied_name());
        let (expire, gone) = (Action::Expire { room: ROOM, holds: 0, changed: 0 }, Some("1".into()));
        world.run_at(4, PersonId::SYSTEM, expire, &Content { gone, ..Content::default() }).unwrap();
        assert_eq!(retention::contents(&restored.rows, ROOM, &erasable(&world, 2)).unwrap(), [1]);
        assert_eq!(erase(&mut world, "1-2"), Ok(4));
        assert!(erasable(&world, 2).is_empty());
    }
}
