//! A request creates one room, however often and wherever it is repeated. Two users have one DM.

use std::collections::BTreeSet;

use super::Case;

pub(super) fn check(case: &Case<'_>) -> Vec<String> {
    let mut violations = Vec::new();
    for creation in &case.notes.creations {
        // A room that a forced failover lost is created again.
        let responses = creation.rooms.iter().filter(|(at, room)| !case.may_be_lost(room, *at));
        let made = case.evidence.entries_of_request(&creation.request).into_iter().map(|(room, _)| room);
        let rooms: BTreeSet<&str> = responses.map(|(_, room)| room.as_str()).chain(made).collect();
        if rooms.len() > 1 {
            violations.push(format!("request {} has made {rooms:?}", creation.request));
        }
    }
    for (peer, responses) in &case.notes.direct_rooms {
        let responses = responses.iter().filter(|(at, room)| !case.may_be_lost(room, *at));
        let rooms: BTreeSet<&str> = responses.map(|(_, room)| room.as_str()).collect();
        if rooms.len() > 1 {
            violations.push(format!("person0 and person{peer} have {rooms:?}"));
        }
    }
    violations
}
