//! Appends messages to a user's profile history, through the leader of the user's home shard (ADR 39).

use hansard_domain::level::GOVERNED_CONTENT;
use hansard_domain::meta::identity::social::history_request;
use hansard_domain::{Action, Content, Outcome, PersonId, Refusal, RequestId, RoomId};
use hansard_proto::{cluster::v1 as wire, convert::bytes, rpc::Status, status};

use crate::{
    member::shard_calls::{call_peer, nearest_first, shard_unavailable},
    shard::ProposeError,
    state::Node,
};

/// Asks the leader of the author's home shard to append a message to the profile history. A retry of `request` appends
/// it only once. Returns false if the message is automatic and `request` was already used for a different message.
pub(super) async fn log(
    node: &Node,
    author: PersonId,
    request: RequestId,
    content: &Content,
    screened: &str,
) -> Result<bool, Status> {
    let member = &node.member;
    let request = &wire::LogProfileRequest {
        cluster: member.binding.to_wire(),
        person: bytes(author),
        request_id: bytes(history_request(request, content)),
        content: content.encode(),
        screened: screened.to_owned(),
    };
    let voters = member.view().and_then(|view| Some(view.shard_of(RoomId::of_profile(author))?.voters.clone()));
    for voter in nearest_first(member, voters.into_iter().flatten()) {
        let response = match voter == member.local.id {
            true => log_here(node, request).await,
            false => call_peer(member, voter, |mut peer| async move { peer.log_profile(request.clone()).await }).await,
        };
        let Ok(wire::LogProfileResponse { refusal, note }) = response else { continue };
        match u16::try_from(refusal).ok().and_then(Refusal::from_number) {
            None if refusal == 0 => return Ok(true),
            Some(Refusal::RequestReused) if content.automatic.is_some() => return Ok(false),
            Some(refusal) if refusal.is_final() || refusal == Refusal::RequestReused => {
                return Err(status::from_refusal_with(refusal, &note));
            }
            _ => break,
        }
    }
    Err(status::unknown_outcome("the shard that records this user's profile changes is unavailable; try again"))
}

/// Handles a [`log`] request. Fails unless this node leads the shard.
pub(super) async fn log_here(
    node: &Node,
    params: &wire::LogProfileRequest,
) -> Result<wire::LogProfileResponse, tonic::Status> {
    let invalid = || tonic::Status::invalid_argument("invalid profile change");
    let author = PersonId::from_slice(&params.person).map_err(|_| invalid())?;
    let request = RequestId::from_slice(&params.request_id).map_err(|_| invalid())?;
    let (room, content) = (RoomId::of_profile(author), Content::decode(&params.content).map_err(|_| invalid())?);
    Action::LogProfile { room }.takes().check(&content, GOVERNED_CONTENT).map_err(|_| invalid())?;
    let shard = node.member.view().and_then(|view| node.member.host.get(view.shard_of(room)?.shard));
    let (refusal, note) =
        match shard.ok_or_else(shard_unavailable)?.log_profile(author, request, &content, &params.screened).await {
            Ok(Outcome::Committed { .. }) => (0, String::new()),
            Ok(Outcome::Refused(refusal)) => (refusal.number(), String::new()),
            Err(ProposeError::RefusedWithNote { refusal, note }) => (refusal.number(), note),
            Err(_) => return Err(shard_unavailable()),
        };
    Ok(wire::LogProfileResponse { refusal: refusal.into(), note })
}
