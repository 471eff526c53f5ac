//! The leader lease, during which a follower votes for no other node. The lease ends early if the leader is lost.

use std::time::Duration;

use hansard_domain::ShardId;
use openraft::Instant;
use openraft::async_runtime::watch::WatchReceiver;
use openraft::errors::{Fatal, RaftError};
use openraft::raft::{TransferLeaderRequest, VoteRequest, VoteResponse};

use super::{
    candidate_order,
    detector::Detector,
    types::{Group, Types, Vote},
};

/// For how many lease periods after the last leader contact or vote a replica denies candidates that it precedes. An
/// election over the slowest link takes less than one.
const PRECEDENCE_LEASES: u32 = 2;

/// Ends this replica's lease for the leader of `vote`, for the rest of that term. Does nothing if the term is over.
///
/// openraft ends a lease on a leadership transfer, so a lost leader is treated as if it had transferred its leadership.
///
/// # Errors
/// Fails if the Raft group has stopped.
pub(crate) async fn end(group: &Group, vote: Vote) -> Result<(), Fatal<Types>> {
    let request = TransferLeaderRequest::new(vote, vote.leader_id.voted_for, None);
    group.handle_transfer_leader(request).await.map(drop)
}

/// Responds to a pre-vote request.
///
/// The request is denied while the leader is still in contact, even if this replica ended the lease earlier by mistake.
/// If the leader is lost, the lease ends immediately. A candidate with an older log, or with an equal log and a later
/// place in the candidate order, is also denied. This replica then stands instead, because two candidates would split
/// the vote.
///
/// # Errors
/// Fails if the Raft group has stopped.
pub(super) async fn pre_vote(
    group: &Group,
    detector: &Detector,
    shard: ShardId,
    request: VoteRequest<Types>,
) -> Result<VoteResponse<Types>, RaftError<Types>> {
    let (vote, last_contact) = group
        .with_raft_state(|state| (*state.vote_ref(), state.vote_last_modified()))
        .await
        .map_err(RaftError::Fatal)?;
    let (me, leader) = (*group.node_id(), vote.leader_id.voted_for);
    let lease = Duration::from_millis(group.config().election_timeout_max);
    let within = |time| last_contact.is_some_and(|at| at.elapsed() < time);
    let lost = vote.committed && leader != me && detector.lost(leader);
    if lost {
        end(group, vote).await.map_err(RaftError::Fatal)?;
    } else if vote.committed && leader != me && within(lease) {
        return Ok(VoteResponse::new(vote, None, false));
    }
    let (candidate, candidate_log) = (request.vote.leader_id, request.last_log_id);
    let mut response = group.pre_vote(request).await?;
    // The election is open if the leader is lost or no node has won this term. The second case has a time limit,
    // because this replica's messages may not be reaching the other nodes.
    let open = lost || (!vote.committed && within(lease * PRECEDENCE_LEASES));
    if open && candidate.term > vote.leader_id.term && is_voter(group) {
        let first = candidate_order::precedes(shard, me, candidate.voted_for) && within(lease * PRECEDENCE_LEASES);
        if response.last_log_id > candidate_log || (response.last_log_id == candidate_log && first) {
            response.vote_granted = false;
            group.trigger().elect(true).await.map_err(RaftError::Fatal)?;
        }
    }
    Ok(response)
}

fn is_voter(group: &Group) -> bool {
    let server = group.server_metrics();
    server.borrow_watched().membership_config.voter_ids().any(|voter| voter == *group.node_id())
}
