//! Every refusal has a reason that is possible for its operation.

use super::{Evidence, History};
use crate::{
    history::{Deed, Outcome},
    layout::stays,
};

pub(super) fn check(history: &History, _: &Evidence) -> Vec<String> {
    let mut wrong = Vec::new();
    for done in history.done.iter().filter(|done| done.reuses.is_none()) {
        let Some((_, Outcome::Refused(reason))) = &done.ended else { continue };
        // Users who leave and rejoin may be refused for not being members.
        let outside = !stays(done.client) && ["NOT_MEMBER", "REMOVED", "ROOM_UNKNOWN"].contains(&reason.as_str());
        let fits = match done.deed {
            // Some users join after the message, and replies need a higher feature level.
            Deed::Reply(_) => ["TARGET_UNKNOWN", "LEVEL_TOO_LOW"].contains(&reason.as_str()),
            Deed::Edit(_) | Deed::Redact(_) => reason == "TARGET_REDACTED",
            Deed::Invite(_) => ["ALREADY_MEMBER", "ALREADY_INVITED"].contains(&reason.as_str()),
            Deed::Join => reason == "ALREADY_MEMBER",
            Deed::Remove(_) => reason == "PERSON_NOT_MEMBER",
            Deed::Send | Deed::Leave => false,
        };
        if !fits && !outside {
            wrong.push(format!("{done:?}"));
        }
    }
    wrong
}
