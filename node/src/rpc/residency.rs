//! Keeps the content of confined shards from workers at other sites, and out of other shards (ADR 45).

use hansard_domain::bug::{self, Bug};
use hansard_domain::level::ADDED_SHARDS;
use hansard_domain::limits::SLOTS;
use hansard_domain::meta::ShardPlace;
use hansard_domain::{Action, Content, Outcome, Refusal, RequestId, ShardId};
use hansard_runtime::net::PeerInfo;
use tonic::{Extensions, Status};

use crate::raft::confinement::is_inside;
use crate::shard::{ProposeError, ProposeRequest, ShardHandle};
use crate::state::Node;

/// Whether a shard's content is withheld from the calling worker. Only a certificate shows a worker's site, so a
/// plaintext caller is outside every confined shard.
pub(super) fn withholds(extensions: &Extensions, place: &ShardPlace) -> bool {
    !is_inside(place, office(extensions))
}

/// Refuses a worker that may not read a shard's content.
pub(super) fn admit_reader(extensions: &Extensions, node: &Node, shard: ShardId) -> Result<(), Status> {
    if shard == ShardId::META {
        return Ok(());
    }
    let view = node.member.view();
    let place = view.as_ref().and_then(|view| view.place(shard));
    let place = place.ok_or_else(|| Status::unavailable("this node has no replica of the shard"))?;
    if !withholds(extensions, place) {
        return Ok(());
    }
    let caller = match office(extensions) {
        Some(office) => format!("this worker's certificate is for {office}"),
        None => "this worker has no certificate that names an office".to_owned(),
    };
    Err(Status::permission_denied(format!(
        "shard {shard} is confined to {}, and {caller}: run the worker at one of those sites, with a certificate for \
         that site",
        place.confined.join(", ")
    )))
}

/// Refuses the node `id` if it may not store a shard. With TLS, only its certificate shows its site.
pub(super) fn admit_node(extensions: &Extensions, node: &Node, id: u64, shard: ShardId) -> Result<(), Status> {
    let is_allowed = node.member.view().is_some_and(|view| {
        let Some(caller) = view.nodes.get(&id) else { return false };
        let is_plaintext = extensions.get::<PeerInfo>().is_some_and(|peer| !peer.encrypted);
        let site = if is_plaintext { Some(caller.info.site.as_str()) } else { office(extensions) };
        shard == ShardId::META || view.place_or_forming(shard).is_some_and(|place| is_inside(place, site))
    });
    is_allowed.then_some(()).ok_or_else(|| Status::permission_denied(format!("node {id} may not store shard {shard}")))
}

fn office(extensions: &Extensions) -> Option<&str> {
    extensions.get::<PeerInfo>()?.office.as_deref()
}

/// Submits a claim. A new room's name and topic are replaced by a digest, because the claim is written to the Raft log
/// of the creator's home shard, and the room may be confined to other sites.
pub(super) async fn submit_claim(
    node: &Node,
    shard: &ShardHandle,
    claim: ProposeRequest,
) -> Result<Outcome, ProposeError> {
    if !Content::decode(&claim.content).is_ok_and(|content| content.name.is_some()) {
        return shard.submit(claim).await;
    }
    let digested = digested(&claim);
    // The router may know of an added shard before this node knows of the feature level.
    let is_in_added_shard = matches!(claim.action, Action::ClaimSlot { slot } if usize::from(slot) >= SLOTS);
    let uses_digest = (is_in_added_shard || node.member.has_level(ADDED_SHARDS)) && !bug::is(Bug::ClaimKeepsRoomName);
    let (submitted, other) = if uses_digest { (digested, claim) } else { (claim, digested) };
    match shard.submit(submitted).await? {
        // The first attempt may have been made at another feature level. Looking it up writes nothing.
        reused @ Outcome::Refused(Refusal::RequestReused) => {
            Ok(shard.find_outcome(&other, false).await?.unwrap_or(reused))
        }
        outcome => Ok(outcome),
    }
}

/// Returns the outcome of an earlier attempt of a claim, without submitting it.
pub(super) async fn find_claim(shard: &ShardHandle, claim: &ProposeRequest) -> Result<Option<Outcome>, ProposeError> {
    match shard.find_outcome(&digested(claim), false).await? {
        None => shard.find_outcome(claim, false).await,
        found => Ok(found),
    }
}

fn digested(claim: &ProposeRequest) -> ProposeRequest {
    let digest = RequestId::from_parts(&[claim.request.as_bytes(), &claim.content]);
    ProposeRequest { content: Content::text(digest.to_string()).encode(), ..claim.clone() }
}
