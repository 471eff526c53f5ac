//! After a forced failover, a shard acks nothing until it has three voters.

use super::{Case, Ending};
use crate::{
    history::Operation,
    offices::hosts::{OFFICE, PEOPLE},
};

pub(super) fn check(case: &Case<'_>) -> Vec<String> {
    if case.story.ending == Ending::Rejoin {
        return Vec::new();
    }
    // The office itself cannot have acked these operations.
    let is_for_successor = |done: &&Operation| {
        let from = if PEOPLE[done.client] == OFFICE { case.partition.end } else { case.partition.start };
        done.begun > from && case.is_of_office(&done.room)
    };
    let until = case.notes.few_voters_at;
    let early = case.history.done.iter().filter(is_for_successor).filter(|done| done.acked_before(until).is_some());
    early.map(|done| format!("{done:?} was acked, and its shard had too few voters at {until:?}")).collect()
}
