//! The reply count that a user gets for a thread equals the number of replies that the user may see.

use hansard_domain::Kind;

use super::{Evidence, History};

pub(super) fn check(_: &History, evidence: &Evidence) -> Vec<String> {
    let mut violations = Vec::new();
    for (id, room) in &evidence.rooms {
        for ((person, root), reported) in &room.replies {
            let replies = room.entries.iter().filter(|entry| entry.kind == Kind::Reply && entry.target == Some(*root));
            let seen = replies.filter(|entry| !entry.redacted && room.sees(person, entry.seq)).count() as u64;
            if *reported != seen {
                violations
                    .push(format!("{person} gets a count of {reported} replies to {root} in {id}, and sees {seen}"));
            }
        }
    }
    violations
}
