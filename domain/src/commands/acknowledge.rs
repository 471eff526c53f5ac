//! "Read and confirmed": a message asks its readers for a yes, and those who have not given it are reminded.

use super::save::SavedList;
use super::{Allowed, Done, Draft, add_entry, set_timer};
use crate::base::kind::Kind;
use crate::base::refusal::Refusal;
use crate::limits::MAX_ACK_REQUESTS_A_DAY;
use crate::model::acknowledgement::{AckQuota, AckRequest, Acknowledgement};
use crate::model::row::Row;
use crate::model::timer::{Task, Timer};
use crate::read::saved::Bookmark;
use crate::stage::{RoomAt, Stage};
use crate::store::dyn_rows::ReadFailed;
use crate::store::keys;
use crate::store::rows::Table;

const DAY_US: i64 = 86_400 * 1_000_000;

pub(super) fn ask(stage: &mut Stage<'_>, allowed: &Allowed<'_>, room: RoomAt, seq: u64) -> Result<Done, ReadFailed> {
    let (author, now_us, due_us) = (allowed.command.actor, allowed.command.stamp_us, allowed.due_us());
    let day = now_us / DAY_US;
    let quota = AckQuota::stored(Table::AckQuota, stage.get(Table::AckQuota, author.as_bytes())?);
    let count = quota.filter(|quota| quota.day == day).map_or(0, |quota| quota.count) + 1;
    if count > MAX_ACK_REQUESTS_A_DAY {
        return Ok(Done::Refused(Refusal::TooManyAsked));
    }
    stage.put(Table::AckQuota, author.as_bytes(), Some(AckQuota { day, count }.encode()));

    let done = add_entry(stage, allowed, Kind::AcknowledgementAsked, room, about(seq));
    let first = AckRequest { asked_us: stage.warm.head.last_us, ..AckRequest::default() };
    let asked =
        AckRequest { asked_seq: stage.room_mut(room).head, due_us, ..request(stage, room, seq)?.unwrap_or(first) };
    store(stage, room, seq, asked, (due_us - DAY_US).max(now_us.midpoint(due_us)));
    Ok(done)
}

pub(super) fn confirm(
    stage: &mut Stage<'_>,
    allowed: &Allowed<'_>,
    room: RoomAt,
    seq: u64,
) -> Result<Done, ReadFailed> {
    let Some(asked) = request(stage, room, seq)? else { return Ok(Done::Refused(Refusal::NotAsked)) };
    let person = allowed.command.actor;
    let key = keys::acknowledgement(room.id(), seq, person);
    if let Some(before) = answer(stage, &key)? {
        if before.is_given() {
            return Ok(Done::Refused(Refusal::HasAcknowledged));
        }
        let saved = SavedList::load(stage, person, room)?;
        if saved.get(seq).is_some_and(|bookmark| bookmark.remind_us == before.time_us) {
            saved.set(stage, seq, None);
        }
    }
    let done = add_entry(stage, allowed, Kind::Acknowledged, room, about(seq));
    let given = Acknowledgement { seq: stage.room_mut(room).head, time_us: stage.warm.head.last_us };
    stage.put(Table::Acknowledgement, &key, Some(given.encode()));
    store(stage, room, seq, AckRequest { count: asked.count + 1, ..asked }, asked.remind_us);
    Ok(done)
}

/// Puts the message among people's saved ones with a reminder that is due, of which pages and e-mails then tell.
pub(super) fn remind(stage: &mut Stage<'_>, allowed: &Allowed<'_>, room: RoomAt, seq: u64) -> Result<Done, ReadFailed> {
    let done = Done::Already(allowed.committed(seq, false));
    let Some(AckRequest { remind_us, .. }) = due_request(stage, allowed, room, seq)? else { return Ok(done) };
    for &person in &allowed.command.mentioned {
        let key = keys::acknowledgement(room.id(), seq, person);
        let before = answer(stage, &key)?;
        if before.is_some_and(|before| before.is_given() || before.time_us == remind_us) {
            continue;
        }
        let saved = SavedList::load(stage, person, room)?;
        match saved.get(seq) {
            // What the person has saved themselves stays when they confirm it, and keeps a reminder that is yet to come.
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
    anybody: bool,
) -> Result<Done, ReadFailed> {
    let no_entry = Done::Already(allowed.committed(seq, false));
    let Some(asked) = due_request(stage, allowed, room, seq)? else { return Ok(no_entry) };
    store(stage, room, seq, asked, if allowed.command.stamp_us < asked.due_us { asked.due_us } else { 0 });
    let is_told = anybody && stage.room(room).is_some_and(|room| !room.closed);
    Ok(if is_told { add_entry(stage, allowed, Kind::AcknowledgementReminded, room, about(seq)) } else { no_entry })
}

pub(super) fn request(stage: &Stage<'_>, room: RoomAt, seq: u64) -> Result<Option<AckRequest>, ReadFailed> {
    Ok(AckRequest::stored(Table::AckRequest, stage.get(Table::AckRequest, &keys::event(room.id(), seq))?))
}

/// The request, unless another leader has reminded people meanwhile, or its author has given them more time.
fn due_request(
    stage: &Stage<'_>,
    allowed: &Allowed<'_>,
    room: RoomAt,
    seq: u64,
) -> Result<Option<AckRequest>, ReadFailed> {
    Ok(request(stage, room, seq)?.filter(|asked| (1..=allowed.command.stamp_us).contains(&asked.remind_us)))
}

fn answer(stage: &Stage<'_>, key: &[u8]) -> Result<Option<Acknowledgement>, ReadFailed> {
    Ok(Acknowledgement::stored(Table::Acknowledgement, stage.get(Table::Acknowledgement, key)?))
}

/// Writes a request with the time of its next reminder, and keeps its timer in step.
fn store(stage: &mut Stage<'_>, room: RoomAt, seq: u64, asked: AckRequest, remind_us: i64) {
    if asked.remind_us != remind_us {
        let timer = |due_us| Timer { due_us, task: Task::Remind, room: room.id(), seq };
        set_timer(stage, timer(asked.remind_us), false);
        set_timer(stage, timer(remind_us), remind_us > 0);
    }
    stage.put(Table::AckRequest, &keys::event(room.id(), seq), Some(AckRequest { remind_us, ..asked }.encode()));
}

fn about(seq: u64) -> Draft {
    Draft { target: Some(seq), ..Draft::default() }
}
