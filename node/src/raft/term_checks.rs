//! Confirms a node's leadership of any number of shards with one request to each peer, without waking their Raft groups.
//!
//! A successor needs a majority's votes in a later term. So if a majority is still in the leader's term at some time
//! after a read has arrived, no successor had been elected when it arrived.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use bytes::Bytes;
use futures_util::stream::FuturesUnordered;
use futures_util::{FutureExt, StreamExt};
use hansard_domain::ShardId;
use hansard_proto::cluster::v1 as wire;
use hansard_proto::convert::bytes;

use super::peers::Peers;

/// This node's claim to lead a shard in a term.
pub(crate) struct Claim {
    pub(crate) shard: ShardId,
    pub(crate) term: u64,
    /// The shard's voters apart from this node, which votes too.
    pub(crate) other_voters: Vec<u64>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Verdict {
    Confirmed,
    /// Too few voters responded in time.
    NoQuorum,
    /// A voter has denied the claim or runs an older release, or too many are disconnected. The Raft group must decide.
    Undecided,
}

/// A peer's response to a check.
pub(super) enum Checked {
    /// The peer has confirmed all shards except these.
    Except(Vec<Bytes>),
    /// The peer runs a release that cannot check terms.
    Unsupported,
    Disconnected,
}

/// Counts the responses to one claim.
struct Tally {
    /// The number of confirmations that the majority still lacks.
    missing: usize,
    /// The number of voters that have not responded yet.
    awaited: usize,
    is_disputed: bool,
}

impl Tally {
    fn new(other_voters: usize) -> Tally {
        Tally { missing: other_voters.div_ceil(2), awaited: other_voters, is_disputed: false }
    }

    fn count(&mut self, shard: ShardId, response: &Checked) {
        self.awaited -= 1;
        match response {
            Checked::Except(denied) if !denied.iter().any(|id| id[..] == shard.as_bytes()[..]) => {
                self.missing = self.missing.saturating_sub(1);
            }
            Checked::Except(_) | Checked::Unsupported => self.is_disputed = true,
            Checked::Disconnected => {}
        }
    }

    fn verdict(&self) -> Option<Verdict> {
        match self.missing {
            0 => Some(Verdict::Confirmed),
            missing => (self.is_disputed || missing > self.awaited).then_some(Verdict::Undecided),
        }
    }
}

/// Returns a verdict for each claim, within `timeout`. Only requests that are sent after this call count.
pub(crate) async fn check_claims(peers: &Peers, claims: &[Claim], timeout: Duration) -> Vec<Verdict> {
    let mut by_voter: BTreeMap<u64, Vec<usize>> = BTreeMap::new();
    for (index, claim) in claims.iter().enumerate() {
        claim.other_voters.iter().for_each(|voter| by_voter.entry(*voter).or_default().push(index));
    }
    let ask = |(voter, indices): (u64, Vec<usize>)| {
        let mut terms = indices.iter().map(|index| (claims[*index].shard, claims[*index].term));
        peers.check_terms(voter, &mut terms).map(move |response| (indices, response))
    };
    let mut responses: FuturesUnordered<_> = by_voter.into_iter().map(ask).collect();
    let mut tallies: Vec<Tally> = claims.iter().map(|claim| Tally::new(claim.other_voters.len())).collect();
    let count = async {
        while tallies.iter().any(|tally| tally.verdict().is_none())
            && let Some((indices, response)) = responses.next().await
        {
            for index in indices {
                tallies[index].count(claims[index].shard, &response);
            }
        }
    };
    // The claims that are still open at the timeout have no quorum.
    let _ = tokio::time::timeout(timeout, count).await;
    tallies.iter().map(|tally| tally.verdict().unwrap_or(Verdict::NoQuorum)).collect()
}

pub(super) fn request(terms: BTreeSet<(ShardId, u64)>) -> wire::CheckTerms {
    let shards = terms.into_iter().map(|(shard, term)| wire::ShardTerm { shard: bytes(shard), term });
    wire::CheckTerms { shards: shards.collect() }
}

/// Responds to a peer's check. `term_of` returns the term of this node's replica.
pub(super) fn answer(check: wire::CheckTerms, term_of: impl Fn(ShardId) -> Option<u64>) -> wire::TermsChecked {
    let differs =
        |asked: &wire::ShardTerm| ShardId::from_slice(&asked.shard).ok().and_then(&term_of) != Some(asked.term);
    wire::TermsChecked { denied: check.shards.into_iter().filter(differs).map(|asked| asked.shard).collect() }
}

#[cfg(test)]
mod tests {
    use super::*;

    const SHARD: ShardId = ShardId::from_bytes([7; 16]);
    const OTHER: ShardId = ShardId::from_bytes([8; 16]);

    fn verdict(other_voters: usize, responses: &[Checked]) -> Option<Verdict> {
        let mut tally = Tally::new(other_voters);
        responses.iter().for_each(|response| tally.count(SHARD, response));
        tally.verdict()
    }

    // Promise reads-are-fresh.
    #[test]
    fn claim_needs_a_majority_of_the_voters() {
        for (voters, needed) in [(1, 0), (2, 1), (3, 1), (4, 2), (5, 2), (7, 3)] {
            for given in 0..voters {
                let responses: Vec<_> = (0..given).map(|_| Checked::Except(vec![bytes(OTHER)])).collect();
                let expected = (given >= needed).then_some(Verdict::Confirmed);
                assert_eq!(verdict(voters - 1, &responses), expected, "{given} responses of {voters} voters");
            }
        }
    }

    #[test]
    fn denied_or_unreachable_majority_leaves_the_decision_to_raft() {
        assert_eq!(verdict(2, &[Checked::Except(vec![bytes(SHARD)])]), Some(Verdict::Undecided));
        assert_eq!(verdict(2, &[Checked::Unsupported]), Some(Verdict::Undecided));
        assert_eq!(verdict(2, &[Checked::Disconnected]), None);
        assert_eq!(verdict(2, &[Checked::Disconnected, Checked::Disconnected]), Some(Verdict::Undecided));
    }

    // Promise reads-are-fresh.
    #[test]
    fn only_a_replica_in_the_same_term_confirms() {
        for (own_term, is_denied) in [(Some(5), false), (Some(6), true), (Some(4), true), (None, true)] {
            let response = answer(request(BTreeSet::from([(SHARD, 5)])), |_| own_term);
            assert_eq!(response.denied == [bytes(SHARD)], is_denied, "{own_term:?}");
        }
    }
}
