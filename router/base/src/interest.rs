//! The topics whose signals this router needs, and the declarations that each link has yet to send (ADR 43).
//!
//! Every node is sent every topic, so a change of leaders needs no new declarations.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use hansard_domain::PersonId;
use hansard_domain::bug::{self, Bug};
use hansard_proto::cluster::v1::LinkRequest;
use hansard_proto::topic::Topic;
use tokio::sync::Notify;

/// The maximum number of declarations in one request, which is then about 100 KiB.
const BATCH_DECLARATIONS: usize = 4_096;

/// Its lock is taken last, so callers can hold theirs to keep the changes of a topic in order.
#[derive(Debug, Default)]
pub struct Interest(Mutex<State>);

#[derive(Debug, Default)]
struct State {
    declared: BTreeSet<Topic>,
    /// The declared topics that the next sweep withdraws.
    unused: BTreeSet<Topic>,
    links: BTreeMap<u64, Queue>,
    last_link: u64,
}

#[derive(Debug)]
struct Queue {
    /// The topics on which the node is out of date, each with whether it was withdrawn.
    pending: BTreeMap<Topic, bool>,
    wake: Arc<Notify>,
}

impl Interest {
    /// Declares a topic, unless it is declared already.
    pub fn add(&self, topic: Topic) {
        let mut state = self.lock();
        state.unused.remove(&topic);
        if state.declared.insert(topic) {
            state.enqueue(topic, false);
        }
    }

    /// Marks a topic as no longer needed, however often it was added.
    pub fn release(&self, topic: Topic) {
        let mut state = self.lock();
        if state.declared.contains(&topic) {
            state.unused.insert(topic);
        }
    }

    /// Withdraws the released topics. Returns the users whose presence nodes will no longer send.
    pub fn sweep(&self) -> Vec<PersonId> {
        let mut state = self.lock();
        let unused = std::mem::take(&mut state.unused);
        if bug::is(Bug::InterestNeverDropped) {
            return Vec::new();
        }
        for topic in &unused {
            state.declared.remove(topic);
            state.enqueue(*topic, true);
        }
        unused.into_iter().filter_map(Topic::person).filter(|person| !state.covers_presence_of(*person)).collect()
    }

    /// Whether nodes send this router every change of a user's presence.
    pub fn covers_presence_of(&self, person: PersonId) -> bool {
        self.lock().covers_presence_of(person)
    }

    /// Starts the declarations for a new link, with all current topics.
    pub fn declarations(&self) -> Declarations<'_> {
        let mut state = self.lock();
        let current = state.declared.iter().filter(|_| !bug::is(Bug::InterestLostOnNewLink));
        let (pending, wake) = (current.map(|topic| (*topic, false)).collect(), Arc::new(Notify::new()));
        state.last_link += 1;
        let link = state.last_link;
        state.links.insert(link, Queue { pending, wake: wake.clone() });
        Declarations { interest: self, link, wake, has_declared_all: false }
    }

    fn lock(&self) -> MutexGuard<'_, State> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl State {
    fn enqueue(&mut self, topic: Topic, withdrawn: bool) {
        for queue in self.links.values_mut() {
            // Changes of a topic alternate, so this one cancels any that is pending. That bounds the queue.
            if queue.pending.remove(&topic).is_none() {
                queue.pending.insert(topic, withdrawn);
                queue.wake.notify_one();
            }
        }
    }

    fn covers_presence_of(&self, person: PersonId) -> bool {
        self.declared.contains(&Topic::Sessions(person)) || self.declared.contains(&Topic::Member(person))
    }
}

/// The declarations for one link. Every request must be sent, in order.
pub struct Declarations<'a> {
    interest: &'a Interest,
    link: u64,
    wake: Arc<Notify>,
    has_declared_all: bool,
}

impl Declarations<'_> {
    /// Waits until there is something to declare.
    pub async fn next_request(&mut self) -> LinkRequest {
        loop {
            if let Some(request) = self.take() {
                return request;
            }
            self.wake.notified().await;
        }
    }

    fn take(&mut self) -> Option<LinkRequest> {
        let mut state = self.interest.lock();
        let pending = &mut state.links.get_mut(&self.link)?.pending;
        let batch = std::iter::from_fn(|| pending.pop_first()).take(BATCH_DECLARATIONS);
        let declarations: Vec<_> = batch.map(|(topic, withdrawn)| topic.declaration(withdrawn)).collect();
        let declared_all = pending.is_empty() && !self.has_declared_all;
        self.has_declared_all |= declared_all;
        (declared_all || !declarations.is_empty()).then(|| LinkRequest {
            declarations,
            declared_all,
            ..LinkRequest::default()
        })
    }
}

impl Drop for Declarations<'_> {
    fn drop(&mut self) {
        self.interest.lock().links.remove(&self.link);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const ANN: PersonId = PersonId::from_bytes([1; 16]);

    fn sent(link: &mut Declarations<'_>) -> Vec<(Topic, bool)> {
        let declarations = link.take().unwrap_or_default().declarations;
        declarations.iter().map(|declaration| (Topic::of(declaration).unwrap(), declaration.withdrawn)).collect()
    }

    // Promise counts-are-right.
    #[test]
    fn new_link_is_sent_every_topic_in_bounded_batches() {
        let interest = Interest::default();
        for number in 0..=BATCH_DECLARATIONS as u128 {
            interest.add(Topic::Sessions(PersonId::from_bytes(number.to_be_bytes())));
        }
        let mut link = interest.declarations();
        let requests = std::iter::from_fn(|| link.take()).map(|it| (it.declarations.len(), it.declared_all));
        assert_eq!(requests.collect::<Vec<_>>(), [(BATCH_DECLARATIONS, false), (1, true)]);
        drop(link);
        assert!(interest.lock().links.is_empty());
    }

    // Promise resources-are-bounded.
    #[test]
    fn unused_topic_is_withdrawn_at_the_next_sweep() {
        let (interest, topics) = (Interest::default(), [Topic::Sessions(ANN), Topic::Member(ANN)]);
        let mut link = interest.declarations();
        topics.into_iter().for_each(|topic| interest.add(topic));
        assert_eq!(sent(&mut link), topics.map(|topic| (topic, false)));
        topics.into_iter().for_each(|topic| interest.release(topic));
        interest.add(topics[1]);
        assert_eq!((interest.sweep(), sent(&mut link)), (vec![], vec![(topics[0], true)]));
        interest.release(topics[1]);
        assert_eq!((interest.sweep(), sent(&mut link)), (vec![ANN], vec![(topics[1], true)]));
    }

    // Promise resources-are-bounded.
    #[test]
    fn topic_that_ends_before_it_was_sent_is_not_queued() {
        let interest = Interest::default();
        let mut link = interest.declarations();
        interest.add(Topic::Sessions(ANN));
        interest.release(Topic::Sessions(ANN));
        assert_eq!((interest.sweep(), sent(&mut link)), (vec![ANN], vec![]));
    }
}
