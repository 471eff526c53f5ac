//! No message expires, whatever the clocks say: the retention is an hour, which is longer than any run. One room has a
//! retention of a second, but is under a legal hold.

use hansard_domain::Kind;

use super::{Evidence, History};

pub(super) fn check(_: &History, evidence: &Evidence) -> Vec<String> {
    let expired = |(room, held): (&String, &crate::evidence::Room)| {
        let found = held.entries.iter().find(|entry| entry.kind == Kind::Expired)?;
        Some(format!("room {room}: entry {} tells that the time of others is over", found.seq))
    };
    evidence.rooms.iter().filter_map(expired).collect()
}
