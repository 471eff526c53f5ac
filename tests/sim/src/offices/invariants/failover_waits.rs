//! Unless two operators declare the office destroyed, no outside user writes to its rooms while the office itself may
//! still do so.

use super::{Case, Ending};
use crate::offices::{
    hosts::{OFFICE, PEOPLE},
    story::LEASE,
};

pub(super) fn check(case: &Case<'_>) -> Vec<String> {
    if case.story.ending == Ending::Fire {
        return Vec::new();
    }
    let until = case.partition.end.min(case.partition.start + LEASE);
    let outside =
        case.history.done.iter().filter(|done| PEOPLE[done.client] != OFFICE && done.begun > case.partition.start);
    let early = outside.filter(|done| case.is_of_office(&done.room) && done.acked_before(until).is_some());
    early
        .map(|done| format!("{done:?} was acked outside, and the office was partitioned at {:?}", case.partition.start))
        .collect()
}
