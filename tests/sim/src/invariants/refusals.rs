//! Every refusal has a reason that is possible for its operation.

use super::{Evidence, History};
use crate::{
    history::{Op, Outcome},
    layout::stays,
};

pub(super) fn check(history: &History, _: &Evidence) -> Vec<String> {
    let mut violations = Vec::new();
    for done in history.done.iter().filter(|done| done.reuses.is_none()) {
        let Some((_, Outcome::Refused(reason))) = &done.ended else { continue };
        // Users who leave and rejoin may be refused for not being members.
        let outside = !stays(done.client) && ["NOT_MEMBER", "REMOVED", "ROOM_UNKNOWN"].contains(&reason.as_str());
        let fits = match done.op {
            // Some users join after the message, and replies need a higher feature level.
            Op::Reply(_) => ["TARGET_UNKNOWN", "LEVEL_TOO_LOW"].contains(&reason.as_str()),
            Op::Edit(_) | Op::Redact(_) => reason == "TARGET_REDACTED",
            Op::Invite(_) => ["ALREADY_MEMBER", "ALREADY_INVITED"].contains(&reason.as_str()),
            Op::Join => reason == "ALREADY_MEMBER",
            Op::Remove(_) => reason == "PERSON_NOT_MEMBER",
            Op::Send | Op::Leave => false,
        };
        if !fits && !outside {
            violations.push(format!("{done:?}"));
        }
    }
    violations
}
