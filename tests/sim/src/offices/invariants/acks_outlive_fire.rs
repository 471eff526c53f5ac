//! What was acked is there in the end, though its office burnt; unless the record said by then that it was alone.

use super::Case;

pub(super) fn check(case: &Case<'_>) -> Vec<String> {
    let mut wrong = Vec::new();
    for done in &case.history.done {
        if case.lost_ack(done).is_some_and(|at| !case.may_give_up(&done.room, at)) {
            wrong.push(format!("{done:?} is gone; the office was alone from {:?} on", case.notes.alone_at));
        }
    }
    for (at, room) in case.notes.creations.iter().flat_map(|creation| &creation.rooms) {
        if !case.evidence.rooms.contains_key(room) && !case.may_give_up(room, *at) {
            wrong.push(format!("room {room} is gone, whose creation was acked at {at:?}"));
        }
    }
    wrong
}
