//! A refused request never takes effect, neither in the office nor after the WAN link is repaired. The exception is a
//! message that the lost office had committed: a retry is refused if its room was lost, and a recovery brings it back.

use super::Case;
use crate::history::Outcome;

pub(super) fn check(case: &Case<'_>) -> Vec<String> {
    let ops = case.history.done.iter().filter(|done| matches!(done.ended, Some((_, Outcome::Refused(_)))));
    let creations = case.notes.creations.iter().filter(|creation| creation.is_refused);
    let refused = ops.map(|done| &done.request).chain(creations.map(|creation| &creation.request));
    let violation = |request: &String| {
        let (room, entry) = case.evidence.entries_of_request(request).pop().filter(|(_, entry)| !entry.recovered)?;
        Some(format!("request {request} was refused, and is seq {} of {room}", entry.seq))
    };
    refused.filter_map(violation).collect()
}
