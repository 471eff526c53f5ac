//! Converts consensus messages between openraft's types and the protobuf types. The `from_*` functions encode, and the
//! `to_*` functions decode.

use std::collections::BTreeMap;

use bytes::Bytes;
use hansard_proto::cluster::v1 as wire;
use hansard_storage::LogEntry;
use openraft::raft::{
    AppendEntriesRequest, AppendError, AppendResult, TransferLeaderError, TransferLeaderRequest,
    TransferLeaderResponse, VoteRequest, VoteResponse,
};

use super::entry::Entry;
use super::membership;
use super::node_info::{Member, NodeInfo};
use super::types::{LogId, Membership, StoredMembership, Types, Vote, log_id, parts};

/// A peer's message violates the protocol, so it was not processed. The peer is newer, older or faulty.
#[derive(Debug, thiserror::Error)]
#[error("consensus message is malformed: {0}")]
pub struct WireError(pub String);

fn missing(field: &str) -> WireError {
    WireError(format!("{field} is missing"))
}

pub(super) fn from_vote(vote: &Vote) -> wire::Vote {
    wire::Vote { term: vote.leader_id.term, node: vote.leader_id.voted_for, committed: vote.committed }
}

pub(super) fn to_vote(vote: Option<wire::Vote>) -> Result<Vote, WireError> {
    let vote = vote.ok_or_else(|| missing("vote"))?;
    Ok(if vote.committed { Vote::new_committed(vote.term, vote.node) } else { Vote::new(vote.term, vote.node) })
}

pub(super) fn from_log_id(id: &LogId) -> wire::LogId {
    let (term, index) = parts(id);
    wire::LogId { term, index }
}

pub(super) fn to_log_id(id: wire::LogId) -> LogId {
    log_id(id.term, id.index)
}

/// Encodes an append with `committed` as its commit position. Entries are sent as the log's own frames.
pub(super) fn from_append(request: &AppendEntriesRequest<Types>, committed: Option<LogId>) -> wire::Append {
    wire::Append {
        vote: Some(from_vote(&request.vote)),
        previous: request.prev_log_id.as_ref().map(from_log_id),
        committed: committed.as_ref().map(from_log_id),
        entries: request.entries.iter().map(|entry| entry.to_stored().encoded()).collect(),
        timed: false,
    }
}

/// Decodes an append. Verifies the entries' checksums and that they are consecutive, because a gap must never reach the
/// log.
pub(super) fn to_append(append: wire::Append) -> Result<AppendEntriesRequest<Types>, WireError> {
    let previous = append.previous.map(to_log_id);
    let mut entries: Vec<Entry> = Vec::with_capacity(append.entries.len());
    for frame in append.entries {
        // Copied, because a slice would keep gRPC's larger receive buffer alive for as long as the log caches the
        // entry, and the cache accounts only for the entry's own length.
        let stored = LogEntry::decode(Bytes::copy_from_slice(&frame)).map_err(|error| WireError(error.to_string()))?;
        let entry = Entry::from_stored(stored).map_err(|error| WireError(error.to_string()))?;
        let before = entries.last().map(Entry::position).or(previous);
        // A log starts at 0 or 1. A leader that purges while it reads can send a later entry without a predecessor.
        let index = entry.position().index;
        let follows = before.map_or(index <= 1, |before| before.index.checked_add(1) == Some(index));
        if !follows {
            return Err(WireError("entries are not in sequence".to_owned()));
        }
        entries.push(entry);
    }
    Ok(AppendEntriesRequest {
        vote: to_vote(append.vote)?,
        prev_log_id: previous,
        leader_commit: append.committed.map(to_log_id),
        entries,
    })
}

pub(super) fn from_appended(result: &AppendResult<Types>) -> wire::Appended {
    use wire::appended::Outcome;
    let outcome = match result {
        Ok(Some(upto)) => Outcome::Upto(from_log_id(upto)),
        Ok(None) => Outcome::Done(wire::Done::default()),
        Err(AppendError::Conflict { log_id, hint: _ }) => Outcome::Conflict(from_log_id(log_id)),
        Err(AppendError::HigherVote(vote)) => Outcome::Higher(from_vote(vote)),
    };
    wire::Appended { outcome: Some(outcome), held_us: 0 }
}

/// Decodes the response to an append whose last log id was `sent`.
pub(super) fn to_appended(response: wire::Appended, sent: Option<LogId>) -> Result<AppendResult<Types>, WireError> {
    use wire::appended::Outcome;
    Ok(match response.outcome.ok_or_else(|| missing("outcome"))? {
        Outcome::Upto(upto) => Ok(Some(to_log_id(upto))),
        Outcome::Done(_) => Ok(sent),
        Outcome::Conflict(at) => Err(AppendError::Conflict { log_id: to_log_id(at), hint: None }),
        Outcome::Higher(vote) => Err(AppendError::HigherVote(to_vote(Some(vote))?)),
    })
}

pub(super) fn from_vote_request(request: &VoteRequest<Types>) -> wire::RequestVote {
    wire::RequestVote {
        vote: Some(from_vote(&request.vote)),
        last: request.last_log_id.as_ref().map(from_log_id),
        hand_over: request.leadership_transfer_from.is_some(),
    }
}

/// Decodes a vote request for a replica whose current vote is `own`.
///
/// The message says that a leader asked the candidate to take over, but not which leader. The target of a transfer
/// stands for election in the next term, and a term has only one leader. So the transfer is from this replica's leader
/// if the terms match.
pub(super) fn to_vote_request(request: wire::RequestVote, own: Vote) -> Result<VoteRequest<Types>, WireError> {
    let vote = to_vote(request.vote)?;
    let is_next_term = own.leader_id.term.checked_add(1) == Some(vote.leader_id.term);
    Ok(VoteRequest {
        vote,
        last_log_id: request.last.map(to_log_id),
        leadership_transfer_from: (request.hand_over && own.committed && is_next_term).then_some(own),
    })
}

pub(super) fn from_vote_response(response: &VoteResponse<Types>) -> wire::Voted {
    wire::Voted {
        vote: Some(from_vote(&response.vote)),
        granted: response.vote_granted,
        last: response.last_log_id.as_ref().map(from_log_id),
    }
}

pub(super) fn to_vote_response(response: wire::Voted) -> Result<VoteResponse<Types>, WireError> {
    Ok(VoteResponse::new(to_vote(response.vote)?, response.last.map(to_log_id), response.granted))
}

pub(super) fn from_hand_over(request: &TransferLeaderRequest<Types>) -> wire::HandOver {
    wire::HandOver {
        from: Some(from_vote(request.from_leader())),
        to: *request.to_node_id(),
        last: request.last_log_id().map(from_log_id),
    }
}

pub(super) fn to_hand_over(request: wire::HandOver) -> Result<TransferLeaderRequest<Types>, WireError> {
    Ok(TransferLeaderRequest::new(to_vote(request.from)?, request.to, request.last.map(to_log_id)))
}

/// Encodes the response to a leadership transfer. It carries the vote `own`, unless the transfer failed because the
/// vote has changed.
pub(super) fn from_handed_over(response: &TransferLeaderResponse<Types>, own: &Vote) -> wire::HandedOver {
    let vote = match response {
        Err(TransferLeaderError::VoteChanged { actual, .. }) => actual,
        _ => own,
    };
    wire::HandedOver { vote: Some(from_vote(vote)), accepted: response.is_ok() }
}

pub(super) fn to_handed_over(
    response: wire::HandedOver,
    request: &TransferLeaderRequest<Types>,
) -> Result<TransferLeaderResponse<Types>, WireError> {
    let actual = to_vote(response.vote)?;
    let expected = *request.from_leader();
    Ok(if response.accepted {
        Ok(())
    } else if actual != expected {
        Err(TransferLeaderError::VoteChanged { expected, actual })
    } else {
        Err(TransferLeaderError::LogNotFlushed { expected: request.last_log_id().copied(), actual: None })
    })
}

pub(super) fn from_membership(stored: &StoredMembership) -> wire::Membership {
    let members = stored.membership();
    let voters = members.get_joint_config().iter();
    wire::Membership {
        voters: voters.map(|ids| wire::VoterSet { nodes: ids.iter().copied().collect() }).collect(),
        nodes: members.nodes().map(|(id, member)| member.node(*id).into()).collect(),
        log_id: stored.log_id().as_ref().map(from_log_id),
    }
}

pub(super) fn to_membership(membership: wire::Membership) -> Result<StoredMembership, WireError> {
    let log_id = membership.log_id.map(to_log_id);
    let voters = membership.voters.into_iter().map(|set| set.nodes.into_iter().collect()).collect();
    let nodes: BTreeMap<u64, Member> =
        membership.nodes.into_iter().map(|node| (node.id, NodeInfo::from(node).into())).collect();
    let members = Membership::new(voters, nodes).map_err(|error| WireError(error.to_string()))?;
    if !membership::fits(&members) {
        return Err(WireError("the membership is too large to store".to_owned()));
    }
    Ok(StoredMembership::new(log_id, members))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn leadership_transfer_overrides_only_the_initiating_leaders_lease() {
        let transfer_from = |hand_over, own| {
            let request = wire::RequestVote { vote: Some(from_vote(&Vote::new(8, 2))), last: None, hand_over };
            to_vote_request(request, own).unwrap().leadership_transfer_from
        };
        let leader = Vote::new_committed(7, 1);
        assert_eq!(transfer_from(true, leader), Some(leader));
        assert_eq!(transfer_from(false, leader), None);
        for other in [Vote::new_committed(6, 3), Vote::new_committed(8, 3), Vote::new(7, 3)] {
            assert_eq!(transfer_from(true, other), None, "{other}");
        }
    }
}
