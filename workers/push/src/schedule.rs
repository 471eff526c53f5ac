//! What is to be pushed to whom. A person has one place for each kind, so the number of people bounds it.

use std::collections::HashMap;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use hansard_domain::PersonId;
use tokio::time::Instant;

/// Between two pushes of one kind to a person. What comes meanwhile goes as one.
const SPACING: Duration = Duration::from_secs(3);

/// Why a browser is woken.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) enum PushKind {
    Messages,
    /// Messages of which one is urgent.
    Urgent,
    Reminder,
    Test,
}

impl PushKind {
    /// All that a push says.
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

#[derive(Default)]
pub(crate) struct Schedule(Mutex<HashMap<(PersonId, PushKind), Slot>>);

impl Schedule {
    pub(crate) fn add(&self, person: PersonId, kind: PushKind, now: Instant) {
        let mut slots = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        slots.entry((person, kind)).or_insert(Slot { is_wanted: true, not_before: now }).is_wanted = true;
    }

    /// Takes what may go now.
    pub(crate) fn take(&self, now: Instant) -> HashMap<PersonId, Vec<PushKind>> {
        let mut slots = self.0.lock().unwrap_or_else(PoisonError::into_inner);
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
    fn a_burst_goes_as_one_push_at_once_and_one_afterwards() {
        let (schedule, now) = (Schedule::default(), Instant::now());
        for expected in [1, 0, 0] {
            schedule.add(PersonId::default(), PushKind::Messages, now);
            assert_eq!(schedule.take(now).len(), expected);
        }
        assert_eq!(schedule.take(now + SPACING)[&PersonId::default()], [PushKind::Messages]);
        assert!(schedule.take(now + 2 * SPACING).is_empty());
    }
}
