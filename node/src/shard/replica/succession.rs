//! Starts an election promptly when a leader is lost.
//!
//! openraft's followers wait for the leader's lease and then for their own election timeout, which remains the
//! fallback. Here the voters stand as soon as they detect that the leader's node is lost, one after the other, so that
//! they do not split the vote. A majority must consider the leader lost. Otherwise the pre-votes are denied and nothing
//! changes.

use std::sync::Arc;
use std::time::Duration;

use hansard_domain::ShardId;
use openraft::async_runtime::watch::WatchReceiver;
use openraft::errors::Fatal;
use tokio::sync::watch;

use super::leadership::Leadership;
use crate::raft::{
    Detector, candidate_order, lease,
    types::{Group, Types, Vote},
};

/// The pause before the second election attempt; it doubles up to `turn`. Other voters may notice the loss a little
/// later and deny the first attempt.
const FIRST_PAUSE: Duration = Duration::from_millis(20);

/// The task that makes one replica stand for election when its leader is lost.
pub(super) struct Succession {
    pub(super) shard: ShardId,
    pub(super) group: Group,
    pub(super) detector: Arc<Detector>,
    /// How long each voter waits after the previous one before it also stands. An election takes less time than this.
    pub(super) turn: Duration,
}

impl Succession {
    /// Stands for election whenever the leader is lost, until the group stops.
    pub(super) async fn run(self, mut leadership: watch::Receiver<Leadership>) {
        let mut nodes = self.detector.changed();
        loop {
            if let Some(lost_leader) = self.lost_leader()
                && self.campaign(lost_leader).await.is_err()
            {
                return;
            }
            tokio::select! {
                changed = leadership.changed() => if changed.is_err() { return },
                changed = nodes.changed() => if changed.is_err() { return },
            }
        }
    }

    /// Returns the leader's vote if the leader's node is lost.
    fn lost_leader(&self) -> Option<Vote> {
        let vote = self.group.server_metrics().borrow_watched().vote;
        let leader = vote.leader_id.voted_for;
        (vote.committed && leader != *self.group.node_id() && self.detector.lost(leader)).then_some(vote)
    }

    /// Stands for election repeatedly, until the term is over or the leader is reachable again.
    async fn campaign(&self, lost_leader: Vote) -> Result<(), Fatal<Types>> {
        let Some(position) = self.position(lost_leader) else { return Ok(()) };
        tokio::time::sleep(self.turn * position).await;
        if self.lost_leader() != Some(lost_leader) {
            return Ok(());
        }
        let (term, leader) = (lost_leader.leader_id.term, lost_leader.leader_id.voted_for);
        tracing::info!(shard = %self.shard, term, leader, "leader lost; starting an election");
        let mut pause = FIRST_PAUSE;
        while self.lost_leader() == Some(lost_leader) {
            lease::end(&self.group, lost_leader).await?;
            self.group.trigger().elect(true).await?;
            tokio::time::sleep(pause).await;
            pause = (pause * 2).min(self.turn);
        }
        Ok(())
    }

    /// This replica's position in the candidate order, or `None` if it is not a voter.
    fn position(&self, lost_leader: Vote) -> Option<u32> {
        let server = self.group.server_metrics();
        let voters: Vec<u64> = server.borrow_watched().membership_config.voter_ids().collect();
        position(self.shard, &voters, lost_leader.leader_id.voted_for, *self.group.node_id())
    }
}

/// Returns the position of `me` in the candidate order of `voters`, leaving out the `lost` leader.
fn position(shard: ShardId, voters: &[u64], lost: u64, me: u64) -> Option<u32> {
    let mut candidates: Vec<u64> = voters.iter().copied().filter(|voter| *voter != lost).collect();
    candidates.sort_unstable();
    candidates.dedup();
    candidates.contains(&me).then_some(())?;
    u32::try_from(candidates.iter().filter(|candidate| candidate_order::precedes(shard, **candidate, me)).count()).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_remaining_voter_has_a_distinct_position_in_candidate_order() {
        for shard in 0..=255 {
            let shard = ShardId::from_bytes([shard; 16]);
            let mut positions: Vec<u32> =
                [9, 3, 5, 7].iter().filter_map(|&me| position(shard, &[9, 3, 5, 7, 3], 5, me)).collect();
            positions.sort_unstable();
            assert_eq!(positions, [0, 1, 2]);
            assert_eq!(position(shard, &[9, 3, 5], 5, 1), None, "a learner");
        }
    }
}
