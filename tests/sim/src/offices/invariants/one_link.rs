//! While only one link is down, every site writes in the rooms of every site.

use super::Case;
use crate::offices::{
    diary::MAIN_ROOMS,
    hosts::{BOSTON, DENVER, OFFICE, PEOPLE},
    story::LinkFault,
};

pub(super) fn check(case: &Case<'_>) -> Vec<String> {
    let (LinkFault::OneLink | LinkFault::OneWay, Some(relayed)) = (case.story.link_fault, case.notes.connected.last())
    else {
        return Vec::new();
    };
    let mut violations = Vec::new();
    for (site, place) in [BOSTON, DENVER, OFFICE].into_iter().flat_map(|site| MAIN_ROOMS.map(|place| (site, place))) {
        let is_there = |client: usize, room: &String| PEOPLE[client] == site && *room == case.notes.rooms[&place];
        let mut there = case.history.done.iter().filter(|done| is_there(done.client, &done.room));
        if !there.any(|done| done.acked_before(relayed.start).is_none() && done.acked_before(relayed.end).is_some()) {
            violations.push(format!("site {site} got no ack in {place:?} during {relayed:?}"));
        }
    }
    violations
}
