//! Read confirmations: an author asks readers to confirm a message, and those who have not confirmed are reminded.

use super::save::SavedList;
use super::{Allowed, Done, Draft, add_entry, set_timer, time_index};
use crate::base::ids::PersonId;
use crate::base::kind::Kind;
use crate::base::refusal::Refusal;
use crate::dedup::Fingerprint;
use crate::limits::{MAX_ACK_REQUESTS_A_DAY, REMINDER_PAUSE_MINUTES};
use crate::model::acknowledgement::{AckQuota, AckRequest, Acknowledgement};
use crate::model::row::Row;
use crate::model::timer::{Task, Timer};
use crate::read::saved::Bookmark;
use crate::stage::{RoomAt, Stage};
use crate::store::dyn_rows::ReadFailed;
use crate::store::keys;
use crate::store::rows::Table;

const DAY_US: i64 = 86_400 * 1_000_000;

pub(super) fn request_confirmation(
    stage: &mut Stage<'_>,
    allowed: &Allowed<'_>,
    room: RoomAt,
    seq: u64,
) -> Result<Done, ReadFailed> {
    let (now_us, due_us) = (allowed.command.stamp_us, allowed.due_us());
    if !take_quota(stage, allowed)? {
        return Ok(Done::Refused(Refusal::TooManyAsked));
    }
    let done = add_entry(stage, allowed, Kind::AcknowledgementAsked, room, draft_for(seq));
    let first = AckRequest { requested_us: stage.warm.head.last_us, ..AckRequest::default() };
    let ack_request =
        AckRequest { requested_seq: stage.room_mut(room).head, due_us, ..request(stage, room, seq)?.unwrap_or(first) };
    time_index::set(stage, Table::AckRequest, PersonId::SYSTEM, (ack_request.requested_us, room.id()), true);
    store(stage, room, seq, ack_request, (due_us - DAY_US).max(now_us.midpoint(due_us)));
    Ok(done)
}

pub(super) fn remind_now(
    stage: &mut Stage<'_>,
    allowed: &Allowed<'_>,
    room: RoomAt,
    seq: u64,
) -> Result<Done, ReadFailed> {
    let Some(ack_request) = request(stage, room, seq)? else { return Ok(Done::Refused(Refusal::NotAsked)) };
    let now_us = allowed.command.stamp_us;
    if ack_request.reminded_us > 0 && now_us - ack_request.reminded_us < REMINDER_PAUSE_MINUTES * 60 * 1_000_000 {
        return Ok(Done::Refused(Refusal::RemindedLately));
    }
    if !take_quota(stage, allowed)? {
        return Ok(Done::Refused(Refusal::TooManyAsked));
    }
    store(stage, room, seq, AckRequest { reminded_us: now_us, ..ack_request }, now_us);
    Ok(Done::New(allowed.committed(seq, false), Fingerprint::Nothing))
}

/// Counts a confirmation request or reminder against the actor's daily quota. Returns `false` if it is used up.
fn take_quota(stage: &mut Stage<'_>, allowed: &Allowed<'_>) -> Result<bool, ReadFailed> {
    let (author, day) = (allowed.command.actor, allowed.command.stamp_us / DAY_US);
    let quota = AckQuota::stored(Table::AckQuota, stage.get(Table::AckQuota, author.as_bytes())?);
    let count = quota.filter(|quota| quota.day == day).map_or(0, |quota| quota.count) + 1;
    if count > MAX_ACK_REQUESTS_A_DAY {
        return Ok(false);
    }
    stage.put(Table::AckQuota, author.as_bytes(), Some(AckQuota { day, count }.encode()));
    Ok(true)
}

pub(super) fn confirm(
    stage: &mut Stage<'_>,
    allowed: &Allowed<'_>,
    room: RoomAt,
    seq: u64,
) -> Result<Done, ReadFailed> {
    let Some(ack_request) = request(stage, room, seq)? else { return Ok(Done::Refused(Refusal::NotAsked)) };
    let person = allowed.command.actor;
    let key = keys::acknowledgement(room.id(), seq, person);
    if let Some(before) = acknowledgement(stage, &key)? {
        if before.is_given() {
            return Ok(Done::Refused(Refusal::HasAcknowledged));
        }
        let saved = SavedList::load(stage, person, room)?;
        if saved.get(seq).is_some_and(|bookmark| bookmark.remind_us == before.time_us) {
            saved.set(stage, seq, None);
        }
    }
    let done = add_entry(stage, allowed, Kind::Acknowledged, room, draft_for(seq));
    let given = Acknowledgement { seq: stage.room_mut(room).head, time_us: stage.warm.head.last_us };
    stage.put(Table::Acknowledgement, &key, Some(given.encode()));
    store(stage, room, seq, AckRequest { count: ack_request.count + 1, ..ack_request }, ack_request.remind_us);
    Ok(done)
}

/// Adds the message to each listed user's saved messages with a due reminder, which the web client and e-mails show.
pub(super) fn remind(stage: &mut Stage<'_>, allowed: &Allowed<'_>, room: RoomAt, seq: u64) -> Result<Done, ReadFailed> {
    let done = Done::Already(allowed.committed(seq, false));
    let Some(AckRequest { remind_us, .. }) = due_request(stage, allowed, room, seq)? else { return Ok(done) };
    for &person in &allowed.command.mentioned {
        let key = keys::acknowledgement(room.id(), seq, person);
        let before = acknowledgement(stage, &key)?;
        if before.is_some_and(|before| before.is_given() || before.time_us == remind_us) {
            continue;
        }
        let saved = SavedList::load(stage, person, room)?;
        match saved.get(seq) {
            // The user saved the message themselves. That bookmark outlasts the confirmation and keeps a later
            // reminder.
            Some(own) if before.is_none_or(|before| before.time_us != own.remind_us) => {
                if own.remind_us < remind_us {
                    saved.set(stage, seq, Some(Bookmark { remind_us, send_us: remind_us, ..own }));
                }
            }
            None if !saved.takes_reminders() => {}
            _ => {
                let bookmark = saved.new_bookmark(seq, allowed.command.stamp_us, remind_us);
                saved.set(stage, seq, Some(bookmark));
                stage.put(Table::Acknowledgement, &key, Some(Acknowledgement { seq: 0, time_us: remind_us }.encode()));
            }
        }
    }
    Ok(done)
}

pub(super) fn end_reminding(
    stage: &mut Stage<'_>,
    allowed: &Allowed<'_>,
    room: RoomAt,
    seq: u64,
    any_reminded: bool,
) -> Result<Done, ReadFailed> {
    let no_entry = Done::Already(allowed.committed(seq, false));
    let Some(ack_request) = due_request(stage, allowed, room, seq)? else { return Ok(no_entry) };
    let now_us = allowed.command.stamp_us;
    let next_us = [ack_request.due_us - DAY_US, ack_request.due_us].into_iter().find(|time_us| *time_us > now_us);
    store(stage, room, seq, AckRequest { reminded_us: now_us, ..ack_request }, next_us.unwrap_or(0));
    let is_announced = any_reminded && stage.room(room).is_some_and(|room| !room.closed);
    Ok(if is_announced {
        add_entry(stage, allowed, Kind::AcknowledgementReminded, room, draft_for(seq))
    } else {
        no_entry
    })
}

pub(super) fn request(stage: &Stage<'_>, room: RoomAt, seq: u64) -> Result<Option<AckRequest>, ReadFailed> {
    Ok(AckRequest::stored(Table::AckRequest, stage.get(Table::AckRequest, &keys::event(room.id(), seq))?))
}

/// Returns the confirmation request if its reminder is still due. Another leader may have sent the reminder meanwhile,
/// or the author may have extended the deadline.
fn due_request(
    stage: &Stage<'_>,
    allowed: &Allowed<'_>,
    room: RoomAt,
    seq: u64,
) -> Result<Option<AckRequest>, ReadFailed> {
    Ok(request(stage, room, seq)?.filter(|ack_request| (1..=allowed.command.stamp_us).contains(&ack_request.remind_us)))
}

fn acknowledgement(stage: &Stage<'_>, key: &[u8]) -> Result<Option<Acknowledgement>, ReadFailed> {
    Ok(Acknowledgement::stored(Table::Acknowledgement, stage.get(Table::Acknowledgement, key)?))
}

/// Stores a confirmation request with the time of its next reminder, and moves its timer to that time.
fn store(stage: &mut Stage<'_>, room: RoomAt, seq: u64, ack_request: AckRequest, remind_us: i64) {
    if ack_request.remind_us != remind_us {
        let timer = |due_us| Timer { due_us, task: Task::Remind, room: room.id(), seq };
        set_timer(stage, timer(ack_request.remind_us), false);
        set_timer(stage, timer(remind_us), remind_us > 0);
    }
    stage.put(Table::AckRequest, &keys::event(room.id(), seq), Some(AckRequest { remind_us, ..ack_request }.encode()));
}

fn draft_for(seq: u64) -> Draft {
    Draft { target: Some(seq), ..Draft::default() }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::meta::compliance::audit::ResolvedExtent;
    use crate::read::acknowledgements::{audited, recipients, to_remind, unacknowledged};
    use crate::read::{saved::saved, scheduled::due_timers};
    use crate::testkit::{ANN, BOB, CID, ROOM, World, command};
    use crate::{Action, Command, Content, PersonId, Role};

    const ASK: Action = Action::AskAcknowledgement { room: ROOM, target: 4 };
    const CONFIRM: Action = Action::Acknowledge { room: ROOM, target: 4 };

    /// Ann has asked Bob and Cid to confirm message 4 within three days.
    fn world() -> World {
        let mut world = World::with_bob(Role::Member);
        world.act(ANN, Action::Invite { room: ROOM, person: CID, role: Role::Member }).unwrap();
        world.say(ANN, "the new policy").unwrap();
        let due = Content { due: Some((world.pass_hours(0) + 3 * DAY_US).to_string()), ..Content::default() };
        assert_eq!(world.run_at(3, ANN, ASK, &due), Ok(5));
        world
    }

    /// Advances the clock by `hours`, sends due reminders as a leader would, and returns the reminded users.
    fn remind_after(world: &mut World, hours: u64) -> Vec<PersonId> {
        let stamp_us = world.pass_hours(hours);
        if due_timers(&world.rows, stamp_us, 9).unwrap().is_empty() {
            return Vec::new();
        }
        let people: Vec<_> =
            to_remind(&world.rows, (ROOM, 4), None, 9).unwrap().items.iter().map(|it| it.person).collect();
        let remind = command(90, PersonId::SYSTEM, Action::Remind { room: ROOM, target: 4 }, &Content::default());
        world.apply(vec![Command { stamp_us, mentioned: people.clone(), ..remind }]);
        world
            .act_at_level_3(PersonId::SYSTEM, Action::EndReminding { room: ROOM, target: 4, any_reminded: true })
            .unwrap();
        people
    }

    #[test]
    fn unconfirmed_users_are_reminded_a_day_before_and_at_deadline() {
        let mut world = world();
        world.act_at_level_3(CID, Action::Save { room: ROOM, target: 4, remind_us: 0 }).unwrap();
        let kept = |world: &World| [BOB, CID].map(|person| saved(&world.rows, person, None, 9).unwrap().items.len());
        assert_eq!(remind_after(&mut world, 47), []);
        assert_eq!(remind_after(&mut world, 1), [BOB, CID]);
        assert_eq!(kept(&world), [1, 1]);
        world.act_at_level_3(CID, CONFIRM).unwrap();
        assert_eq!(remind_after(&mut world, 24), [BOB]);
        assert_eq!(remind_after(&mut world, 999), []);
        world.act_at_level_3(BOB, CONFIRM).unwrap();
        assert_eq!(kept(&world), [0, 1], "the reminder is removed, and the saved message stays");
    }

    #[test]
    fn manual_reminders_are_limited_to_one_per_hour() {
        let (mut world, remind) = (world(), Action::RemindNow { room: ROOM, target: 4 });
        assert_eq!(
            [BOB, ANN, ANN].map(|person| world.act_at_level_3(person, remind)),
            [Err(Refusal::NotAllowed), Ok(4), Err(Refusal::RemindedLately)]
        );
        assert_eq!([1, 46, 1, 24, 2].map(|hours| remind_after(&mut world, hours).len()), [2, 0, 2, 2, 0]);
        world.act_at_level_3(ANN, remind).unwrap();
        assert_eq!(remind_after(&mut world, 1), [BOB, CID]);
    }

    #[test]
    fn confirmation_request_freezes_text_and_accepts_one_confirmation_per_user() {
        let mut world = world();
        let edit = Action::EditMessage { room: ROOM, target: 4 };
        assert_eq!(world.run(ANN, edit, &Content::text("another")), Err(Refusal::TextFixed));
        assert_eq!(
            [BOB, BOB, ANN].map(|person| world.act_at_level_3(person, CONFIRM)),
            [Ok(6), Err(Refusal::HasAcknowledged), Err(Refusal::NotAsked)]
        );
        assert_eq!([ANN, BOB, CID].map(|it| unacknowledged(&world.rows, it, None, 9).unwrap().items.len()), [0, 0, 1]);
        for _ in 1..MAX_ACK_REQUESTS_A_DAY {
            world.act_at_level_3(ANN, ASK).unwrap();
        }
        assert_eq!(world.act_at_level_3(ANN, ASK), Err(Refusal::TooManyAsked));
        assert_eq!(due_timers(&world.rows, i64::MAX, 9).unwrap().len(), 1);
    }

    #[test]
    fn auditor_sees_confirmations_in_scope_including_former_members() {
        let mut world = world();
        world.act_at_level_3(BOB, CONFIRM).unwrap();
        world.act_at_level_3(BOB, Action::Leave { room: ROOM }).unwrap();
        let end_us = world.pass_hours(1);
        world.act_at_level_3(CID, CONFIRM).unwrap();
        for (until_us, expected) in [(end_us, vec![BOB]), (i64::MAX, vec![BOB, CID])] {
            let reach = ResolvedExtent { until_us, ..ResolvedExtent::default() };
            let (page, _) = audited(&world.rows, &[reach], (ROOM, 4), None, 9).unwrap().unwrap();
            assert_eq!(page.items.iter().map(|it| it.person).collect::<Vec<_>>(), expected);
        }
    }

    // Promise confirmations-are-provable.
    #[test]
    fn a_member_who_leaves_after_the_request_stays_listed_without_reminders() {
        let mut world = world();
        assert_eq!(world.say(ANN, "another policy"), Ok(6));
        assert_eq!(world.act_at_level_3(BOB, Action::Leave { room: ROOM }), Ok(7));
        let due = Content { due: Some("9".into()), ..Content::default() };
        world.run_at(3, ANN, Action::AskAcknowledgement { room: ROOM, target: 6 }, &due).unwrap();
        let until_us = world.pass_hours(1);
        assert_eq!(world.act_at_level_3(ANN, Action::Remove { room: ROOM, person: CID }), Ok(9));
        for (seq, expected) in [(4, vec![(BOB, 7), (CID, 9)]), (6, vec![(CID, 9)])] {
            let page = recipients(&world.rows, ANN, (ROOM, seq), None, 9).unwrap().unwrap();
            assert_eq!(page.items.iter().map(|it| (it.person, it.left.unwrap().0)).collect::<Vec<_>>(), expected);
            assert_eq!(to_remind(&world.rows, (ROOM, seq), None, 9).unwrap().items, []);
        }
        let reach = ResolvedExtent { until_us, ..ResolvedExtent::default() };
        let (page, _) = audited(&world.rows, &[reach], (ROOM, 4), None, 9).unwrap().unwrap();
        assert_eq!(page.items.iter().map(|it| it.person).collect::<Vec<_>>(), [BOB]);
    }
}
