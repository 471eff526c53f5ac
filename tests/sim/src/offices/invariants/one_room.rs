//! A request creates one room, however often and wherever it is repeated. Two users have one DM.

use std::collections::BTreeSet;

use super::Case;

pub(super) fn check(case: &Case<'_>) -> Vec<String> {
    let mut wrong = Vec::new();
    for creation in &case.notes.creations {
        // A room that a forced failover lost is created again.
        let told = creation.rooms.iter().filter(|(at, room)| !case.may_give_up(room, *at));
        let made = case.evidence.places(&creation.request).into_iter().map(|(room, _)| room);
        let rooms: BTreeSet<&str> = told.map(|(_, room)| room.as_str()).chain(made).collect();
        if rooms.len() > 1 {
            wrong.push(format!("request {} has made {rooms:?}", creation.request));
        }
    }
    for (peer, told) in &case.notes.direct_rooms {
        let told = told.iter().filter(|(at, room)| !case.may_give_up(room, *at));
        let rooms: BTreeSet<&str> = told.map(|(_, room)| room.as_str()).collect();
        if rooms.len() > 1 {
            wrong.push(format!("person0 and person{peer} have {rooms:?}"));
        }
    }
    wrong
}
