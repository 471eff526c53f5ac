//! Sets a member's notification preference for a room. It is replicated, but adds no entry to the audit log.

use super::{Allowed, Done, time_index};
use crate::base::refusal::Refusal;
use crate::dedup::Fingerprint;
use crate::level::LIGHT_MARKS;
use crate::model::room::Notify;
use crate::proposal::outcome::Outcome;
use crate::stage::{MemberAt, RoomAt, Stage};

pub(super) fn apply(
    stage: &mut Stage<'_>,
    allowed: &Allowed<'_>,
    (room, actor): (RoomAt, MemberAt),
    notify: Option<Notify>,
) -> Done {
    let seq = stage.room(room).expect("authorisation found the room").head;
    // The setting adds no entry, so it does not advance the audit log's time.
    let time_us = allowed.command.stamp_us.max(stage.warm.head.last_us);
    let outcome = |repeated| Outcome::Committed { seq, time_us, repeated };
    let request = allowed.command.request;
    if allowed.command.level < LIGHT_MARKS {
        stage.member_mut(actor).set_notify(notify, None);
        time_index::update_membership(stage, actor, room, true);
        return Done::New(outcome(false), Fingerprint::Nothing);
    }
    let member = stage.member(actor).expect("authorisation found the member");
    match member.notified_by.iter().find(|(by, _)| *by == request) {
        Some((_, first)) if *first != notify => Done::Refused(Refusal::RequestReused),
        Some(_) => Done::Already(outcome(true)),
        None => {
            stage.member_mut(actor).set_notify(notify, Some(request));
            time_index::update_membership(stage, actor, room, true);
            Done::Already(outcome(false))
        }
    }
}

#[cfg(test)]
mod tests {
    use crate::base::refusal::Refusal;
    use crate::level::LIGHT_MARKS;
    use crate::model::content::Content;
    use crate::model::room::{Notify, Role};
    use crate::proposal::command::{Action, Command};
    use crate::proposal::outcome::Outcome;
    use crate::read::room_view;
    use crate::store::rows::Table;
    use crate::testkit::{ANN, BOB, CID, ROOM, World, command};

    #[test]
    fn each_member_sets_their_own_notification_preference() {
        let mut world = World::with_bob(Role::Guest);
        let size = world.shard.record_size();
        let mut set = |actor, notify| {
            let done = world.run_at(2, actor, Action::SetNotify { room: ROOM, notify }, &Content::default());
            world.reload();
            let notify = [ANN, BOB].map(|person| match room_view(&world.rows, person, ROOM) {
                Ok(Ok(view)) => view.notify,
                other => panic!("{other:?}"),
            });
            (done, notify)
        };
        assert_eq!(set(BOB, Some(Notify::Mentions)), (Ok(2), [None, Some(Notify::Mentions)]));
        assert_eq!(set(ANN, Some(Notify::Nothing)), (Ok(2), [Some(Notify::Nothing), Some(Notify::Mentions)]));
        assert_eq!(set(BOB, None), (Ok(2), [Some(Notify::Nothing), None]));
        assert_eq!(set(CID, None).0, Err(Refusal::RoomUnknown));
        // Only the refusal added an entry.
        assert_eq!(world.shard.record_size(), size + 1);
    }

    // Promise retries-are-safe.
    #[test]
    fn late_retry_does_not_undo_a_newer_preference() {
        let mut world = World::with_bob(Role::Member);
        let requests = |world: &World| world.rows.iter().filter(|(table, ..)| *table == Table::Dedup).count();
        let before = requests(&world);
        let mut set = |request_number, notify| {
            let action = Action::SetNotify { room: ROOM, notify };
            let command = Command { level: LIGHT_MARKS, ..command(request_number, BOB, action, &Content::default()) };
            let done = world.apply(vec![command])[0];
            world.reload();
            let Ok(Ok(view)) = room_view(&world.rows, BOB, ROOM) else { panic!("a member sees the room") };
            (done, view.notify, requests(&world))
        };
        let (nothing, mentions) = (Some(Notify::Nothing), Some(Notify::Mentions));
        assert_eq!(set(500, nothing).1, nothing);
        assert_eq!(set(501, mentions).1, mentions);
        let (again, now, after) = set(500, nothing);
        assert!(matches!(again, Outcome::Committed { seq: 2, repeated: true, .. }), "{again:?}");
        assert_eq!((now, after), (mentions, before));
        assert_eq!(set(500, None).0, Outcome::Refused(Refusal::RequestReused));
        for request_number in 502..520 {
            assert_eq!(set(request_number, None).2, before);
        }
    }
}
