//! The pending pushes. Each user has one slot for each kind of push, so the number of users bounds the size.

use std::collections::HashMap;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use hansard_domain::PersonId;
use hansard_domain::part::Part;
use tokio::time::Instant;

/// The minimum interval between two pushes of one kind to a user. Pushes added in between are merged into one.
const SPACING: Duration = Duration::from_secs(3);

/// Why a browser is woken.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) enum PushKind {
    Messages,
    /// New messages, of which at least one is urgent.
    Urgent,
    Reminder,
    Test,
}

impl PushKind {
    /// Returns the entire payload of a push of this kind.
    pub(crate) fn text(self) -> &'static [u8] {
        match self {
            Self::Messages | Self::Urgent => b"messages",
            Self::Reminder => b"reminder",
            Self::Test => b"test",
        }
    }
}

struct Slot {
    is_wanted: bool,
    not_before: Instant,
}

pub(crate) struct Schedule {
    part: Part,
    slots: Mutex<HashMap<(PersonId, PushKind), Slot>>,
}

impl Schedule {
    pub(crate) fn new(part: Part) -> Self {
        Self { part, slots: Mutex::default() }
    }

    /// Schedules a push, unless the user belongs to another part.
    pub(crate) fn add(&self, person: PersonId, kind: PushKind, now: Instant) {
        if !self.part.has_person(person) {
            return;
        }
        let mut slots = self.slots.lock().unwrap_or_else(PoisonError::into_inner);
        slots.entry((person, kind)).or_insert(Slot { is_wanted: true, not_before: now }).is_wanted = true;
    }

    /// Removes and returns the pushes that are due at `now`.
    pub(crate) fn take(&self, now: Instant) -> HashMap<PersonId, Vec<PushKind>> {
        let mut slots = self.slots.lock().unwrap_or_else(PoisonError::into_inner);
        slots.retain(|_, slot| slot.is_wanted || slot.not_before > now);
        let mut due: HashMap<_, Vec<_>> = HashMap::new();
        for ((person, kind), slot) in slots.iter_mut().filter(|(_, slot)| slot.not_before <= now) {
            *slot = Slot { is_wanted: false, not_before: now + SPACING };
            due.entry(*person).or_default().push(*kind);
        }
        due
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn burst_gives_one_immediate_and_one_delayed_push() {
        let (schedule, now) = (Schedule::new(Part::ONLY), Instant::now());
        for expected in [1, 0, 0] {
            schedule.add(PersonId::default(), PushKind::Messages, now);
            assert_eq!(schedule.take(now).len(), expected);
        }
        assert_eq!(schedule.take(now + SPACING)[&PersonId::default()], [PushKind::Messages]);
        assert!(schedule.take(now + 2 * SPACING).is_empty());
    }

    #[test]
    fn each_user_is_woken_by_exactly_one_part() {
        let (people, now) = ((0..30).map(|byte| PersonId::from_bytes([byte; 16])), Instant::now());
        let mut woken = Vec::new();
        for part in Part::new(0, 3).unwrap().siblings() {
            let schedule = Schedule::new(part);
            people.clone().for_each(|person| schedule.add(person, PushKind::Messages, now));
            woken.extend(schedule.take(now).into_keys());
        }
        woken.sort();
        assert_eq!(woken, people.collect::<Vec<_>>());
    }
}
