//! Checks that a node's vote in a shard never goes back, neither across restarts nor after its replica was removed. An
//! older copy of a disk never votes, and neither does a decommissioned node once all nodes know of that. Until then it
//! is a removed member that keeps its promises, which Raft tolerates.

use std::collections::BTreeMap;

use hansard_domain::ShardId;
use hansard_storage::Vote;

use crate::{
    findings::Findings,
    machine::{Machine, Outdated},
};

/// The last observed vote of each node in each shard.
pub(crate) struct Votes {
    findings: Findings,
    seen: BTreeMap<(u64, ShardId), Promise>,
}

/// A durable vote, and whether its disk is outdated.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
struct Promise {
    vote: Option<Vote>,
    outdated: bool,
}

impl Promise {
    /// Describes the violation, if this vote may not follow `before`.
    fn after(&self, before: &Self) -> Option<&'static str> {
        let term = |promise: &Self| promise.vote.map(|vote| vote.term);
        let for_others = self.vote.is_some_and(|vote| {
            // A candidate that learns of the winner adopts the winner's committed vote, which is allowed.
            !vote.committed && before.vote.is_some_and(|before| before.term == vote.term && before.node != vote.node)
        });
        match () {
            () if self.outdated => (before.outdated && self.vote != before.vote).then_some("votes with an old disk"),
            () if before.outdated => None,
            () if term(self) < term(before) => Some("has forgotten its vote"),
            () if for_others => Some("votes twice in a term"),
            () => None,
        }
    }
}

impl Votes {
    pub(crate) fn new(findings: Findings) -> Self {
        Self { findings, seen: BTreeMap::new() }
    }

    /// Checks a machine's votes. `is_known_retired` means that all running nodes know of its decommissioning.
    pub(crate) fn observe(&mut self, machine: &Machine, is_known_retired: bool) {
        // A vote that is not on disk yet has not been promised.
        let Some(store) = machine.store().filter(|store| store.stats().view().queue_depth == 0) else { return };
        let node = store.identity().node;
        let outdated = machine.state().outdated.is_some_and(|why| why == Outdated::Copied || is_known_retired);
        for shard in store.shards() {
            let Ok(held) = store.shard(shard) else { continue };
            let now = Promise { vote: held.log().vote(), outdated };
            let before = self.seen.insert((node, shard), now).unwrap_or_default();
            if let Some(what) = now.after(&before) {
                let what = format!("node{} {what}, of shard {shard}: {now:?} after {before:?}", machine.index);
                self.findings.add("votes_kept", &what);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn promise(term: u64, node: u64, committed: bool) -> Promise {
        Promise { vote: Some(Vote { term, node, committed }), outdated: false }
    }

    #[test]
    fn forgotten_or_double_vote_is_a_violation() {
        let mine = promise(3, 1, false);
        assert_eq!(mine.after(&Promise::default()), None);
        assert_eq!(promise(4, 2, false).after(&mine), None);
        assert_eq!(promise(3, 2, true).after(&mine), None);
        assert!(promise(3, 2, false).after(&mine).is_some());
        assert!(promise(2, 1, false).after(&mine).is_some());
        assert!(Promise::default().after(&mine).is_some());
    }

    #[test]
    fn outdated_disk_may_keep_but_not_change_its_vote() {
        let old = Promise { outdated: true, ..promise(2, 1, false) };
        assert_eq!(old.after(&promise(3, 1, false)), None);
        assert_eq!(old.after(&old), None);
        assert!(Promise { outdated: true, ..promise(4, 1, false) }.after(&old).is_some());
    }
}
