//! Entry points for `tests/fuzz`, not part of the library's interface. Each function runs a private consensus decoder
//! and encodes the result again.

use hansard_proto::cluster::v1 as wire;
use hansard_proto::cluster::v1::consensus_request::Call;
use hansard_proto::cluster::v1::consensus_response::Answer;
use hansard_proto::cluster::v1::install_snapshot_request::Chunk;
use prost::Message;

use super::entry::{PayloadError, decode_payload, encode_payload};
use super::types::{Vote, log_id};
use super::wire::{self as convert, WireError};
use super::{membership, receive_snapshot};

type RoundTripResult = Result<Vec<u8>, Box<dyn std::error::Error + Send + Sync>>;

/// Round-trips the payload of a log entry.
///
/// # Errors
/// Returns the decoder's error, as do the other functions of this module.
pub fn log_payload(bytes: &[u8]) -> Result<Vec<u8>, PayloadError> {
    decode_payload(bytes.to_vec().into()).map(|payload| encode_payload(&payload).to_vec())
}

/// Round-trips a membership in the form stored with the applied mark.
pub fn stored_membership(bytes: &[u8]) -> Result<Vec<u8>, PayloadError> {
    membership::decode_stored(bytes).map(|stored| membership::encode_stored(&stored))
}

/// Round-trips a peer's request, including its log entries.
pub fn consensus_request(bytes: &[u8]) -> RoundTripResult {
    let mut request = wire::ConsensusRequest::decode(bytes)?;
    request.call = match request.call.take() {
        call @ (None | Some(Call::CheckTerms(_))) => call,
        Some(Call::Append(append)) => Some(Call::Append({
            let append = convert::to_append(append)?;
            convert::from_append(&append, append.leader_commit)
        })),
        Some(Call::Vote(vote)) => Some(Call::Vote(round_trip_vote(vote)?)),
        Some(Call::PreVote(vote)) => Some(Call::PreVote(round_trip_vote(vote)?)),
        Some(Call::HandOver(order)) => Some(Call::HandOver(convert::from_hand_over(&convert::to_hand_over(order)?))),
    };
    Ok(request.encode_to_vec())
}

fn round_trip_vote(vote: wire::RequestVote) -> Result<wire::RequestVote, WireError> {
    convert::to_vote_request(vote, Vote::new_committed(2, 1)).map(|request| convert::from_vote_request(&request))
}

/// Round-trips a peer's response. Append responses are decoded against a fixed last log id, and leadership transfer
/// responses against a fixed leader.
pub fn consensus_response(bytes: &[u8]) -> RoundTripResult {
    let mut response = wire::ConsensusResponse::decode(bytes)?;
    let (leader, last) = (Vote::new_committed(2, 1), log_id(2, 9));
    response.answer = match response.answer.take() {
        Some(Answer::Append(appended)) => {
            Some(Answer::Append(convert::from_appended(&convert::to_appended(appended, Some(last))?)))
        }
        Some(Answer::Vote(voted)) => {
            Some(Answer::Vote(convert::from_vote_response(&convert::to_vote_response(voted)?)))
        }
        Some(Answer::HandOver(answer)) => {
            let request = openraft::raft::TransferLeaderRequest::new(leader, 3, Some(last));
            let read = convert::to_handed_over(answer, &request)?;
            Some(Answer::HandOver(convert::from_handed_over(&read, &leader)))
        }
        other => other,
    };
    Ok(response.encode_to_vec())
}

/// Round-trips a snapshot message: the head, a chunk of rows or the tail. The head's membership must also be storable
/// with an applied mark.
pub fn snapshot_message(bytes: &[u8]) -> RoundTripResult {
    let message = wire::InstallSnapshotRequest::decode(bytes)?;
    let Some(Chunk::Head(head)) = message.chunk else { return Ok(message.encode_to_vec()) };
    let shard = head.shard.clone();
    let read = receive_snapshot::read_head(head)?;
    let membership = &read.meta.last_membership;
    membership::decode_stored(&membership::encode_stored(membership))?;
    let head = wire::SnapshotHead {
        shard,
        vote: Some(convert::from_vote(&read.vote)),
        last: read.meta.last_log_id.as_ref().map(convert::from_log_id),
        membership: Some(convert::from_membership(membership)),
        format: u32::try_from(read.level).expect("levels are small"),
        after: Some(super::send_snapshot::from_taken(read.after)),
    };
    Ok(wire::InstallSnapshotRequest { chunk: Some(Chunk::Head(head)) }.encode_to_vec())
}
