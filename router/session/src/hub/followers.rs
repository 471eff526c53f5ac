//! The followers of one room, and which of them wait for its next entry.

use std::sync::Arc;

use hansard_domain::PersonId;
use hansard_router_base::inbox::Inbox;

use super::quick_map::{QuickMap, quick_map};

/// Whether a follower receives the entries that add members. Sending each to every follower makes filling a room cost
/// the square of its size.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Joins {
    Delivered,
    /// The follower is not woken for joins, and passes each run of them in one step.
    Skipped,
}

#[derive(Debug)]
struct Follower {
    person: PersonId,
    inbox: Arc<Inbox>,
    joins: Joins,
    /// The follower's last index in its list in `waiting`. It is waiting only if its inbox is still at that index.
    index: usize,
}

impl Follower {
    fn is_in(&self, waiting: &[Arc<Inbox>]) -> bool {
        waiting.get(self.index).is_some_and(|inbox| Arc::ptr_eq(inbox, &self.inbox))
    }
}

/// A room's followers, by session. Each change touches at most two followers, so the room's lock is held briefly.
#[derive(Debug)]
pub(super) struct Followers {
    all: QuickMap<u64, Follower>,
    /// The followers that have read since their last notification, indexed by [`Joins`].
    waiting: [Vec<Arc<Inbox>>; 2],
}

impl Followers {
    pub(super) fn new() -> Self {
        Self { all: quick_map(), waiting: Default::default() }
    }

    pub(super) fn len(&self) -> usize {
        self.all.len()
    }

    /// Adds a follower. It is notified of new entries only after its first read.
    pub(super) fn add(&mut self, person: PersonId, inbox: Arc<Inbox>, joins: Joins) {
        self.remove(inbox.session);
        self.all.insert(inbox.session, Follower { person, inbox, joins, index: usize::MAX });
    }

    pub(super) fn remove(&mut self, session: u64) {
        let Some(removed) = self.all.remove(&session) else { return };
        let waiting = &mut self.waiting[removed.joins as usize];
        if !removed.is_in(waiting) {
            return;
        }
        waiting.swap_remove(removed.index);
        if let Some(moved) = waiting.get(removed.index).and_then(|inbox| self.all.get_mut(&inbox.session)) {
            moved.index = removed.index;
        }
    }

    /// Marks the session as waiting, so that it is notified of the next entry. Returns how it reads joins.
    pub(super) fn wait(&mut self, session: u64) -> Joins {
        let followers = self.all.len();
        let Some(follower) = self.all.get_mut(&session) else { return Joins::Delivered };
        let waiting = &mut self.waiting[follower.joins as usize];
        if !follower.is_in(waiting) {
            if waiting.is_empty() {
                // Reserve space for all followers, since the others will also read and then wait.
                waiting.reserve_exact(followers);
            }
            follower.index = waiting.len();
            waiting.push(follower.inbox.clone());
        }
        follower.joins
    }

    /// Removes and returns the followers that wait for the new entries. The caller must notify each of them.
    pub(super) fn take_waiting(&mut self, only_joins: bool) -> Vec<Arc<Inbox>> {
        let mut woken = std::mem::take(&mut self.waiting[Joins::Delivered as usize]);
        if !only_joins {
            woken.extend(std::mem::take(&mut self.waiting[Joins::Skipped as usize]));
        }
        woken
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = (PersonId, &Arc<Inbox>)> {
        self.all.values().map(|follower| (follower.person, &follower.inbox))
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use proptest::prelude::*;

    use super::*;

    proptest! {
        // Promise delivered-once.
        #[test]
        fn only_current_followers_that_have_read_are_notified(
            steps in prop::collection::vec((0..8_u8, 0..5_usize), 0..80),
        ) {
            let inboxes: Vec<_> = (0..5).map(|session| Arc::new(Inbox::new(session))).collect();
            let (mut followers, mut following, mut waiting) = (Followers::new(), BTreeSet::new(), BTreeSet::new());
            for (step, who) in steps.into_iter().chain([(7, 0)]) {
                let session = inboxes[who].session;
                match step {
                    0 | 1 => {
                        followers.add(PersonId::SYSTEM, inboxes[who].clone(), [Joins::Delivered, Joins::Skipped][usize::from(step)]);
                        following.insert(session);
                        waiting.remove(&session);
                    }
                    2 => {
                        followers.remove(session);
                        following.remove(&session);
                        waiting.remove(&session);
                    }
                    3..=6 => {
                        followers.wait(session);
                        waiting.extend(following.get(&session).copied());
                    }
                    _ => {
                        let mut notified: Vec<_> = followers.take_waiting(false).iter().map(|inbox| inbox.session).collect();
                        notified.sort_unstable();
                        prop_assert_eq!(notified, Vec::from_iter(std::mem::take(&mut waiting)));
                    }
                }
            }
        }
    }
}
