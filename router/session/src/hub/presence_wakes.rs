//! Delays the wake-ups for presence while many users sign in or out, so that one write carries many changes.
//!
//! Each sign-in concerns hundreds of sessions, and waking all of them would cost more than the rest of the sign-in.

use std::collections::BTreeMap;
use std::sync::atomic::Ordering;
use std::sync::{Arc, Weak};

use hansard_router_base::inbox::{Inbox, SoftEvent};
use hansard_runtime::bucket::Bucket;
use tokio::time::Instant;

/// The sessions per second that presence wakes immediately. The same number may be woken at once.
const WAKES_PER_SECOND: u32 = 1_000;

#[derive(Debug)]
pub(super) struct PresenceWakes {
    budget: Bucket,
    /// The sessions with presence in their inbox that have not been woken for it.
    delayed: BTreeMap<u64, Weak<Inbox>>,
}

impl PresenceWakes {
    pub(super) fn new(now: Instant) -> Self {
        Self { budget: Bucket::new(WAKES_PER_SECOND, WAKES_PER_SECOND, now), delayed: BTreeMap::new() }
    }

    pub(super) fn send(&mut self, inbox: &Arc<Inbox>, presence: &SoftEvent, now: Instant) {
        if inbox.skips_presence.load(Ordering::SeqCst) {
            return;
        }
        if self.budget.take(1, now).is_ok() {
            inbox.soft(presence.clone());
        } else if inbox.soft_later(presence.clone()) {
            self.delayed.insert(inbox.session, Arc::downgrade(inbox));
        }
    }

    /// Returns the sessions that the caller must now wake.
    pub(super) fn take_delayed(&mut self) -> impl Iterator<Item = Arc<Inbox>> + use<> {
        std::mem::take(&mut self.delayed).into_values().filter_map(|inbox| inbox.upgrade())
    }
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::AtomicUsize;
    use std::task::{Wake, Waker};

    use hansard_domain::PersonId;

    use super::*;

    #[derive(Default)]
    struct Wakes(AtomicUsize);

    impl Wake for Wakes {
        fn wake(self: Arc<Self>) {
            self.0.fetch_add(1, Ordering::Relaxed);
        }
    }

    // Promise presence-is-current.
    #[test]
    fn burst_of_presence_changes_shares_wake_ups_and_loses_none() {
        const CHANGES: usize = 10_000;
        let (now, inbox, wakes) = (Instant::now(), Arc::new(Inbox::new(1)), Arc::<Wakes>::default());
        let (mut presence_wakes, waker) = (PresenceWakes::new(now), Waker::from(wakes.clone()));
        let (mut handled, mut received) = (0, inbox.poll(&waker, true).soft.len());
        let mut run_session = || {
            if std::mem::replace(&mut handled, wakes.0.load(Ordering::Relaxed)) < handled {
                received += inbox.poll(&waker, true).soft.len();
            }
        };
        for number in 0..CHANGES as u128 {
            let person = PersonId::from_bytes(number.to_be_bytes());
            presence_wakes.send(&inbox, &SoftEvent::Presence { person, availability: 1, answer_at_s: 0 }, now);
            run_session();
        }
        presence_wakes.take_delayed().for_each(|inbox| inbox.wake());
        run_session();
        assert_eq!(received, CHANGES);
        assert!(handled < WAKES_PER_SECOND as usize + CHANGES / 50, "{handled} wake-ups");
    }
}
