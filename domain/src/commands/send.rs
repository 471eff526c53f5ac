//! Sends a message.

use super::{Allowed, Done, Draft, add_entry, mention};
use crate::base::bug::{self, Bug};
use crate::base::kind::Kind;
use crate::stage::{RoomAt, Stage};
use crate::store::dyn_rows::ReadFailed;

pub(super) fn apply(stage: &mut Stage<'_>, allowed: &Allowed<'_>, room: RoomAt) -> Result<Done, ReadFailed> {
    if bug::is(Bug::ApplyFetchesPage) {
        stage.event(room, 2)?;
    }
    let done = add_entry(stage, allowed, Kind::Message, room, Draft::default());
    mention::index_new_message(stage, allowed.command, room)?;
    Ok(done)
}

#[cfg(test)]
mod tests {
    use crate::base::refusal::Refusal;
    use crate::model::content::Content;
    use crate::model::room::{Role, Visibility};
    use crate::proposal::command::Action;
    use crate::proposal::outcome::Outcome;
    use crate::testkit::{ANN, BOB, CID, ROOM, World, command};

    #[test]
    fn only_members_and_guests_can_send() {
        let mut world = World::with_bob(Role::Guest);
        assert_eq!(world.say(BOB, "hello"), Ok(3));
        assert_eq!(world.text(ANN, 3).as_deref(), Some("hello"));
        assert_eq!(world.say(CID, "hello"), Err(Refusal::RoomUnknown));
        let mut world = World::with_room(Visibility::Public);
        assert_eq!(world.say(CID, "hello"), Err(Refusal::NotMember));
    }

    #[test]
    fn retry_gets_the_same_outcome_and_has_no_effect() {
        let mut world = World::with_room(Visibility::Private);
        let send = command(77, ANN, Action::SendMessage { room: ROOM }, &Content::text("once"));
        let first = world.apply(vec![send.clone()])[0];
        let Outcome::Committed { seq: 2, time_us, repeated: false } = first else { panic!("{first:?}") };
        let size = world.shard.record_size();
        for _ in 0..2 {
            // The same request from another proposer has a different timestamp and salt.
            let mut again = command(78, ANN, send.action, &Content::text("once"));
            again.request = send.request;
            assert_eq!(
                world.apply(vec![again.clone(), again]),
                [Outcome::Committed { seq: 2, time_us, repeated: true }; 2]
            );
            world.reload();
        }
        assert_eq!((world.shard.record_size(), world.seqs(ANN)), (size, vec![1, 2]));
    }

    #[test]
    fn request_id_reused_with_other_content_or_action_is_refused() {
        let mut world = World::with_room(Visibility::Private);
        let send = command(77, ANN, Action::SendMessage { room: ROOM }, &Content::text("this"));
        let other = command(77, ANN, Action::SendMessage { room: ROOM }, &Content::text("that"));
        let topic = command(77, ANN, Action::SetTopic { room: ROOM }, &Content::text("this"));
        let outcomes = world.apply(vec![send.clone(), other, topic, send]);
        assert_eq!(outcomes[1..3], [Outcome::Refused(Refusal::RequestReused); 2]);
        assert!(matches!(outcomes[3], Outcome::Committed { seq: 2, repeated: true, .. }));
    }

    #[test]
    fn different_users_can_use_the_same_request_id() {
        let mut world = World::with_bob(Role::Member);
        let send = |actor| command(77, actor, Action::SendMessage { room: ROOM }, &Content::text("same"));
        let seqs: Vec<_> = world.apply(vec![send(ANN), send(BOB)]);
        assert!(matches!(
            seqs[..],
            [Outcome::Committed { seq: 3, .. }, Outcome::Committed { seq: 4, repeated: false, .. }]
        ));
    }

    #[test]
    fn entry_times_increase_despite_older_timestamps() {
        let mut world = World::with_room(Visibility::Private);
        let times: Vec<_> = [500, 400, 400, 600]
            .map(|n| command(n, ANN, Action::SendMessage { room: ROOM }, &Content::text("x")))
            .into_iter()
            .enumerate()
            .map(|(at, mut command)| {
                command.request = crate::base::ids::RequestId::from_bytes([at as u8 + 100; 16]);
                match world.apply(vec![command])[0] {
                    Outcome::Committed { time_us, .. } => time_us,
                    Outcome::Refused(refusal) => panic!("{refusal}"),
                }
            })
            .collect();
        assert_eq!(times.windows(2).map(|t| t[1] - t[0]).collect::<Vec<_>>(), [1, 1, 998]);
    }
}
