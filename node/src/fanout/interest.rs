//! The topics that one router has declared on its link (ADR 43).

use std::collections::HashSet;

use hansard_domain::PersonId;
use hansard_proto::topic::Topic;

/// The maximum number of topics per link, several times what a router with 50,000 sessions needs. A router that exceeds
/// it is sent everything until it links again.
const MAX_TOPICS: usize = 1 << 20;

#[derive(Default)]
pub(crate) struct LinkInterest {
    topics: HashSet<Topic>,
    phase: Phase,
}

#[derive(Default, PartialEq)]
enum Phase {
    /// The router has not declared all its topics yet. Releases up to 0.3 never do.
    #[default]
    Declaring,
    Filtering,
    Overflowed,
}

impl LinkInterest {
    /// Adds or removes a topic. Returns whether it is new.
    pub(crate) fn declare(&mut self, topic: Topic, withdrawn: bool) -> bool {
        if withdrawn {
            self.topics.remove(&topic);
            return false;
        }
        if self.topics.len() >= MAX_TOPICS {
            tracing::warn!(limit = MAX_TOPICS, "a router needs too many users and rooms, so it gets all signals");
            *self = Self { topics: HashSet::new(), phase: Phase::Overflowed };
        }
        self.phase != Phase::Overflowed && self.topics.insert(topic)
    }

    pub(crate) fn start_filtering(&mut self) {
        if self.phase == Phase::Declaring {
            self.phase = Phase::Filtering;
        }
    }

    pub(crate) fn is_filtering(&self) -> bool {
        self.phase == Phase::Filtering
    }

    pub(crate) fn needs(&self, topic: Topic) -> bool {
        !self.is_filtering() || self.topics.contains(&topic)
    }

    pub(crate) fn needs_presence_of(&self, person: PersonId) -> bool {
        self.needs(Topic::Sessions(person)) || self.needs(Topic::Member(person))
    }

    pub(crate) fn count(&self) -> usize {
        self.topics.len()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    // Promise resources-are-bounded.
    #[test]
    fn link_with_too_many_topics_needs_everything() {
        let topic = |number: usize| Topic::Sessions(PersonId::from_bytes((number as u128).to_be_bytes()));
        let mut interest = LinkInterest::default();
        interest.start_filtering();
        assert!((0..MAX_TOPICS).all(|number| interest.declare(topic(number), false)));
        assert!(!interest.needs(topic(usize::MAX)));
        interest.declare(topic(MAX_TOPICS), false);
        interest.start_filtering();
        assert!(interest.needs(topic(usize::MAX)) && interest.count() == 0);
    }
}
