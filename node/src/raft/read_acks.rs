//! Tracks which appends followers have acknowledged, to confirm linearizable reads.
//!
//! openraft 0.10 asks the followers when a read arrives, and waits for a quorum. But it takes the answer to one append
//! as an answer to all that end with the same entry, even those sent later. A long-delayed answer could then confirm a
//! read although its sender has since elected another leader. So each append is tagged here with the rounds of reads
//! that had been requested when it left.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::{AtomicU64, Ordering};

use tokio::sync::watch;

/// How many rounds of reads had been asked at a moment.
pub(super) type Round = u64;

/// The acknowledgements of one shard's followers.
#[derive(Debug, Default)]
pub struct ReadAcks {
    asked: AtomicU64,
    /// For each node the newest append that it has taken: the leader's term, and the round at which it left.
    taken: watch::Sender<BTreeMap<u64, (u64, Round)>>,
}

impl ReadAcks {
    /// Starts a read round. Only appends sent from now on can confirm this node's leadership for it.
    pub fn ask(&self) -> Round {
        self.asked.fetch_add(1, Ordering::SeqCst) + 1
    }

    /// The round at which an append leaves.
    pub(super) fn round(&self) -> Round {
        self.asked.load(Ordering::SeqCst)
    }

    /// Records that `node` accepted an append from the leader of `term` that was sent in round `left`.
    pub(super) fn taken(&self, node: u64, term: u64, left: Round) {
        self.taken.send_if_modified(|taken| {
            let newest = taken.entry(node).or_default();
            let newer = *newest < (term, left);
            if newer {
                *newest = (term, left);
            }
            newer
        });
    }

    /// Waits until a majority of each set of voters, of which `leader` is one, has taken an append of this term that
    /// left at that round or later. Maybe for ever: another term may have begun.
    pub async fn by_quorum(&self, leader: u64, term: u64, since: Round, voters: &[BTreeSet<u64>]) {
        let confirmed = |taken: &BTreeMap<u64, (u64, Round)>| {
            let follows = |node: &&u64| {
                **node == leader || taken.get(node).is_some_and(|&(of, left)| of == term && left >= since)
            };
            voters.iter().all(|voters| voters.iter().filter(follows).count() > voters.len() / 2)
        };
        // This cannot fail, because `self` owns the sender.
        let _ = self.taken.subscribe().wait_for(confirmed).await;
    }
}

#[cfg(test)]
mod tests {
    use futures_util::FutureExt;

    use super::*;

    fn confirmed(heard: &ReadAcks, term: u64, since: Round, voters: &[&[u64]]) -> bool {
        let voters: Vec<BTreeSet<u64>> = voters.iter().map(|voters| voters.iter().copied().collect()).collect();
        heard.by_quorum(1, term, since, &voters).now_or_never().is_some()
    }

    #[test]
    fn a_read_is_confirmed_by_a_majority_that_takes_what_left_after_it() {
        let (heard, voters) = (ReadAcks::default(), &[&[1, 2, 3, 4, 5][..]]);
        let before = heard.round();
        let asked = heard.ask();
        heard.taken(2, 7, before);
        heard.taken(3, 7, before);
        assert!(!confirmed(&heard, 7, asked, voters), "that they follow was true before");
        heard.taken(2, 7, heard.round());
        heard.taken(2, 7, before);
        assert!(!confirmed(&heard, 7, asked, voters), "two of five");
        heard.taken(9, 7, heard.round());
        assert!(!confirmed(&heard, 7, asked, voters), "a learner has no vote");
        heard.taken(3, 7, heard.round());
        assert!(confirmed(&heard, 7, asked, voters));
        assert!(!confirmed(&heard, 7, heard.ask(), voters), "the next asks again");
        assert!(!confirmed(&heard, 8, asked, voters), "another term's leader");
    }

    #[test]
    fn while_voters_change_both_majorities_are_asked() {
        let (heard, voters) = (ReadAcks::default(), &[&[1, 2, 3][..], &[3, 4, 5][..]]);
        let asked = heard.ask();
        heard.taken(2, 7, asked);
        heard.taken(4, 7, asked);
        assert!(!confirmed(&heard, 7, asked, voters), "one of the new three");
        heard.taken(5, 7, asked);
        assert!(confirmed(&heard, 7, asked, voters));
        assert!(confirmed(&heard, 7, asked, &[&[1]]), "no other node is asked");
    }
}
