//! What nodes have promised to their shards: a vote never goes back, from one life of a node to the next, nor if its
//! replica was removed in between. An older copy of a disk gives no vote, nor does a decommissioned node once all know
//! of that. Until then it is a member that was removed and keeps its promises, which consensus allows for.

use std::collections::BTreeMap;

use hansard_domain::ShardId;
use hansard_storage::Vote;

use crate::{
    findings::Findings,
    machine::{Machine, Outdated},
};

/// What was seen last of each node's promise to each shard.
pub(crate) struct Votes {
    findings: Findings,
    seen: BTreeMap<(u64, ShardId), Promise>,
}

/// A vote that is durable, and whether the disk that has it may be used.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
struct Promise {
    vote: Option<Vote>,
    outdated: bool,
}

impl Promise {
    /// What is wrong with it after another one.
    fn after(&self, before: &Self) -> Option<&'static str> {
        let term = |promise: &Self| promise.vote.map(|vote| vote.term);
        let for_others = self.vote.is_some_and(|vote| {
            // Whoever stood, and hears that another one has won, is for that one.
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
    /// Nothing was seen yet.
    pub(crate) fn new(findings: Findings) -> Self {
        Self { findings, seen: BTreeMap::new() }
    }

    /// Looks at a machine. `is_known_retired`: if it is decommissioned, all running nodes know.
    pub(crate) fn see(&mut self, machine: &Machine, is_known_retired: bool) {
        // What is on its way to the disk was not promised to anybody yet.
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
    fn a_vote_is_never_forgotten_and_given_once_in_a_term() {
        let mine = promise(3, 1, false);
        assert_eq!(mine.after(&Promise::default()), None);
        assert_eq!(promise(4, 2, false).after(&mine), None);
        assert_eq!(promise(3, 2, true).after(&mine), None);
        assert!(promise(3, 2, false).after(&mine).is_some());
        assert!(promise(2, 1, false).after(&mine).is_some());
        assert!(Promise::default().after(&mine).is_some());
    }

    #[test]
    fn an_old_disk_has_old_votes_and_gives_no_new_ones() {
        let old = Promise { outdated: true, ..promise(2, 1, false) };
        assert_eq!(old.after(&promise(3, 1, false)), None);
        assert_eq!(old.after(&old), None);
        assert!(Promise { outdated: true, ..promise(4, 1, false) }.after(&old).is_some());
    }
}
