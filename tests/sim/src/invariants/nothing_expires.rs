//! What was said stays for the hour that it is kept, whatever the clocks say: no run takes so long. In one room it
//! is due after a second, and a hold keeps it.

use hansard_domain::Kind;

use super::{Evidence, History};

pub(super) fn check(_: &History, evidence: &Evidence) -> Vec<String> {
    let expired = |(room, held): (&String, &crate::evidence::Room)| {
        let found = held.entries.iter().find(|entry| entry.kind == Kind::Expired)?;
        Some(format!("room {room}: entry {} tells that the time of others is over", found.seq))
    };
    evidence.rooms.iter().filter_map(expired).collect()
}
