//! Wakes sessions when their liveness check is due. One shared sweep replaces a timer per session.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError, Weak};

use tokio::time::Instant;

use super::Inbox;

/// The width of a time slot, in milliseconds. Sessions that are due in the same slot are woken together.
const SLOT_MS: u128 = 250;

/// The schedule of wake-ups. Each session is listed once, and a closed session stays listed until it is due.
#[derive(Debug)]
pub struct Sweep {
    began: Instant,
    slots: Mutex<BTreeMap<u128, Vec<Weak<Inbox>>>>,
}

impl Default for Sweep {
    fn default() -> Self {
        Self { began: Instant::now(), slots: Mutex::default() }
    }
}

impl Sweep {
    /// Schedules a session to be woken soon after `at`, and never before.
    pub fn wake_at(&self, at: Instant, inbox: &Arc<Inbox>) {
        let mut slots = self.slots.lock().unwrap_or_else(PoisonError::into_inner);
        slots.entry(self.slot(at)).or_default().push(Arc::downgrade(inbox));
    }

    /// Wakes the sessions of all slots that have passed.
    pub fn run(&self, now: Instant) {
        let due = {
            let mut slots = self.slots.lock().unwrap_or_else(PoisonError::into_inner);
            let later = slots.split_off(&self.slot(now));
            std::mem::replace(&mut *slots, later)
        };
        due.into_values().flatten().filter_map(|inbox| inbox.upgrade()).for_each(|inbox| inbox.wake());
    }

    fn slot(&self, at: Instant) -> u128 {
        at.saturating_duration_since(self.began).as_millis() / SLOT_MS
    }
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicUsize, Ordering};
    use std::task::{Wake, Waker};
    use std::time::Duration;

    use super::*;

    #[derive(Default)]
    struct Wakes(AtomicUsize);

    impl Wake for Wakes {
        fn wake(self: Arc<Self>) {
            self.0.fetch_add(1, Ordering::Relaxed);
        }
    }

    #[test]
    fn session_is_woken_once_and_never_early() {
        let (sweep, inbox, wakes) = (Sweep::default(), Arc::new(Inbox::new(1)), Arc::<Wakes>::default());
        let due = Instant::now() + Duration::from_secs(20);
        sweep.wake_at(due, &inbox);
        sweep.wake_at(due, &Arc::new(Inbox::new(2)));
        let wakes_by = |now| {
            inbox.poll(&Waker::from(wakes.clone()), true);
            sweep.run(now);
            wakes.0.load(Ordering::Relaxed)
        };
        assert_eq!(wakes_by(due - Duration::from_nanos(1)), 0);
        assert_eq!(wakes_by(due + Duration::from_millis(250)), 1);
        assert_eq!(wakes_by(due + Duration::from_secs(60)), 1);
    }
}
