//! `ImportRoom` and `ImportItems`: the methods of `ImportService` that write history. They do not count towards the
//! caller's rate limits, because a shard serves one of these calls at a time.

use hansard_domain::file::files_text;
use hansard_domain::{ClusterId, PersonId, Refusal, RequestId, RoomId};
use hansard_proto::cluster::v1::node_call::Call;
use hansard_proto::cluster::v1::node_reply::Outcome;
use hansard_proto::cluster::v1::{ClaimConversation, ImportItems, ImportRoom, ImportedFiles};
use hansard_proto::convert::bytes;
use hansard_proto::import_fields::{self, without_tokens};
use hansard_proto::{fields, status, v1};
use hansard_router_base::directory::Target;
use hansard_router_base::reason;
use hansard_router_base::refuse::{self, Fault, unexpected_response};
use prost::Message;

use super::hooks::level_too_low_if_unknown;
use super::{Cx, Serve, rooms};
use crate::files;

impl Serve for v1::ImportRoomRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        require_operator(cx)?;
        match import_fields::conversation(&self)?.pair() {
            Some([one, other]) => find_or_create(cx, &self, |cluster| RoomId::derive_direct(cluster, one, other)).await,
            None => import_channel(cx, &self).await,
        }
    }
}

/// Imports a conversation whose room has an id of its own, which is the same for every operator and import.
async fn import_channel(cx: &Cx<'_>, request: &v1::ImportRoomRequest) -> Result<v1::ImportRoomResponse, Fault> {
    let derive = |cluster, request| RoomId::derive_room(cluster, PersonId::SYSTEM, request);
    // Only nodes know the import's workspace, so the conversation's id decides which shard keeps the claim.
    let address = derive(ClusterId::default(), RequestId::from_parts(&[request.conversation.as_bytes()]));
    let claim = ClaimConversation {
        import_number: request.import_number,
        conversation: request.conversation.clone(),
        site: rooms::site_of(cx, &request.home).to_owned(),
        slot: rooms::wanted_slot(cx, &request.home, address)?.map(u32::from),
    };
    let Outcome::ClaimedConversation(claimed) = call(cx, address, Call::ClaimConversation(claim)).await? else {
        return Err(unexpected_response());
    };
    let id = RequestId::from_slice(&claimed.request_id).map_err(|_| unexpected_response())?;
    let slot = claimed.slot.map(u16::try_from).transpose().map_err(|_| unexpected_response())?;
    let in_slot = |cluster| slot.map_or_else(|| derive(cluster, id), |slot| derive(cluster, id).in_slot(slot));
    find_or_create(cx, request, in_slot).await
}

/// Tries the ids that the room had before each restore and forced failover, and then creates it: see `room_ids`.
async fn find_or_create(
    cx: &Cx<'_>,
    request: &v1::ImportRoomRequest,
    derive: impl Fn(ClusterId) -> RoomId,
) -> Result<v1::ImportRoomResponse, Fault> {
    let (current, mut clusters) = cx.edge.directory().cluster().map_err(Fault::Node)?;
    clusters.push(current);
    for cluster in clusters {
        let (first, must_exist) = (derive(cluster), cluster != current);
        for failovers in 0..=cx.edge.directory().failover_count(Target::Room(first)) {
            let room = first.after_failovers(failovers);
            let import = ImportRoom { request: request.encode_to_vec().into(), room: bytes(room), must_exist };
            match call(cx, room, Call::ImportRoom(import)).await {
                Err(fault) if fault.has_reason(reason::ROOM_ID_RETIRED) => {}
                Err(fault) if must_exist && fault.has_reason(Refusal::RoomUnknown.reason()) => {}
                outcome => return decode(outcome?),
            }
        }
    }
    let text = "this router has not learned of the shard's failover yet";
    Err(Fault::Node(refuse::unavailable(reason::DIRECTORY_STALE, text)))
}

impl Serve for v1::ImportItemsRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        require_operator(cx)?;
        let (room, mut claimed) = (fields::room(&self.room)?, Vec::new());
        let items = import_fields::items(&self)?;
        for (index, (item, sent)) in (0..).zip(items.iter().zip(&self.items)) {
            if self.dry_run || sent.files.is_empty() {
                continue;
            }
            // The files worker deletes the uploads of items that are refused or already present.
            let mut found = files::claim_uploads(cx.edge, cx.who, room, item.id, &sent.files).await?;
            found.iter_mut().for_each(|file| file.name = without_tokens(&file.name));
            claimed.push(ImportedFiles { index, files: files_text(&found) });
        }
        let import = ImportItems { request: self.encode_to_vec().into(), files: claimed };
        decode(call(cx, room, Call::ImportItems(import)).await?)
    }
}

fn require_operator(cx: &Cx<'_>) -> Result<(), Fault> {
    if cx.who.operator { Ok(()) } else { Err(Fault::Router(status::from_refusal(Refusal::NotOperator))) }
}

async fn call(cx: &Cx<'_>, room: RoomId, call: Call) -> Result<Outcome, Fault> {
    cx.call_node(Target::Room(room), call).await.map_err(level_too_low_if_unknown)
}

fn decode<M: Message + Default>(outcome: Outcome) -> Result<M, Fault> {
    match outcome {
        Outcome::Response(response) => M::decode(response).map_err(|_| unexpected_response()),
        _ => Err(unexpected_response()),
    }
}
