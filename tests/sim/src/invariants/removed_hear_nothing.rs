//! A user who left or was removed from a room receives no later entry, unless they have been readmitted.

use std::{collections::BTreeMap, time::Duration};

use hansard_domain::{Kind, level::REJOIN_CONSENT};

use super::{Evidence, History};
use crate::{evidence::Stored, history::Seen};

/// A period without membership, from the seq `after` until the seq and start time of the operation in `back`.
struct Absence {
    after: u64,
    /// Whether the user left voluntarily, in which case an invitation does not end the absence.
    voluntary: bool,
    back: Option<(u64, Duration)>,
}

pub(super) fn check(history: &History, evidence: &Evidence) -> Vec<String> {
    let begun: BTreeMap<&str, Duration> = history.done.iter().map(|done| (&done.request[..], done.begun)).collect();
    let mut violations = Vec::new();
    for ((client, room), seen) in &history.seen {
        let (Some(person), Some(held)) = (history.people.get(client), evidence.rooms.get(room)) else { continue };
        let absences = absences(person, &held.entries, &begun);
        for (at, seen) in seen {
            let Seen::Event(shown) = seen else { continue };
            let violated = absences.iter().find(|absence| {
                let back = absence.back.is_some_and(|(seq, begun)| begun <= *at || seq <= shown.seq);
                shown.seq > absence.after && !back
            });
            if let Some(absence) = violated {
                violations
                    .push(format!("client{client} left {room} at {}, and saw {shown:?} at {at:?}", absence.after));
            }
        }
    }
    violations
}

fn absences(person: &str, entries: &[Stored], begun: &BTreeMap<&str, Duration>) -> Vec<Absence> {
    let mut absences: Vec<Absence> = Vec::new();
    for entry in entries {
        let subject = entry.person.as_deref().unwrap_or(&entry.actor);
        match entry.kind {
            Kind::Left | Kind::Removed if subject == person => {
                // Withdrawing an invitation does not start a new absence.
                let away = absences.last().is_some_and(|last| last.voluntary && last.back.is_none());
                if !away {
                    let voluntary = entry.kind == Kind::Left && entry.level >= REJOIN_CONSENT;
                    absences.push(Absence { after: entry.seq, voluntary, back: None });
                }
            }
            Kind::Joined | Kind::Invited if subject == person => {
                if let Some(last) = absences.last_mut().filter(|last| entry.kind == Kind::Joined || !last.voluntary) {
                    last.back = Some((entry.seq, begun.get(&entry.request[..]).copied().unwrap_or_default()));
                }
            }
            _ => {}
        }
    }
    absences
}
