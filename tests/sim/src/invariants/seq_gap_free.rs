//! A room's seqs are consecutive from 1, without holes or duplicates.

use super::{Evidence, History};

pub(super) fn check(_: &History, evidence: &Evidence) -> Vec<String> {
    let mut violations = Vec::new();
    for (room, held) in &evidence.rooms {
        if !held.entries.iter().map(|entry| entry.seq).eq(1..=held.entries.len() as u64) {
            violations.push(format!("the seqs of {room} have holes or doubles"));
        }
    }
    violations
}
