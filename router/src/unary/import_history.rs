//! The methods of `ImportService` that preview, write and withdraw history. They do not count towards the
//! caller's rate limits, because a shard serves one of these calls at a time.

use hansard_domain::file::files_text;
use hansard_domain::meta::compliance::imports::MAX_EXPORT_ID_BYTES;
use hansard_domain::{ClusterId, PersonId, Refusal, RequestId, RoomId};
use hansard_proto::cluster::v1::node_call::Call;
use hansard_proto::cluster::v1::node_reply::Outcome;
use hansard_proto::cluster::v1::{
    ClaimConversation, FindImportedRooms, ImportItems, ImportRoom, ImportedFiles, PreviewImportRoom, WithdrawImport,
};
use hansard_proto::convert::bytes;
use hansard_proto::convert::import_request::required_line;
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
    let claim = ClaimConversation {
        import_number: request.import_number,
        conversation: request.conversation.clone(),
        site: rooms::site_of(cx, &request.home).to_owned(),
        slot: rooms::wanted_slot(cx, &request.home, claim_address(&request.conversation))?.map(u32::from),
        ..ClaimConversation::default()
    };
    let channel = Channel::claim(cx, claim).await?;
    match channel.find_room(cx).await? {
        Some(room) => import_room(cx, request, room, true).await,
        None => find_or_create(cx, request, |cluster| channel.room_id(cluster)).await,
    }
}

/// Only nodes know an import's workspace, so the conversation's id decides which shard keeps the claim.
fn claim_address(conversation: &str) -> RoomId {
    RoomId::derive_room(ClusterId::default(), PersonId::SYSTEM, RequestId::from_parts(&[conversation.as_bytes()]))
}

/// What decides the id of a channel's room.
struct Channel {
    address: RoomId,
    request: RequestId,
    slot: Option<u16>,
}

impl Channel {
    async fn claim(cx: &Cx<'_>, claim: ClaimConversation) -> Result<Self, Fault> {
        let address = claim_address(&claim.conversation);
        let Outcome::ClaimedConversation(claimed) = call(cx, address, Call::ClaimConversation(claim)).await? else {
            return Err(unexpected_response());
        };
        let slot = claimed.slot.map(u16::try_from).transpose().map_err(|_| unexpected_response())?;
        let request = RequestId::from_slice(&claimed.request_id).map_err(|_| unexpected_response())?;
        Ok(Self { address, request, slot })
    }

    fn room_id(&self, cluster: ClusterId) -> RoomId {
        let room = RoomId::derive_room(cluster, PersonId::SYSTEM, self.request);
        self.slot.map_or(room, |slot| room.in_slot(slot))
    }

    /// Searches all shards for the room, if a restore or a failover may have lost the claim that chose its slot.
    async fn find_room(&self, cx: &Cx<'_>) -> Result<Option<RoomId>, Fault> {
        let (current, mut clusters) = cx.edge.directory().cluster().map_err(Fault::Node)?;
        if clusters.is_empty() && cx.edge.directory().failover_count(Target::Room(self.address)) == 0 {
            return Ok(None);
        }
        clusters.push(current);
        let derive = |cluster| bytes(RoomId::derive_room(cluster, PersonId::SYSTEM, self.request));
        let find = FindImportedRooms { derived_ids: clusters.into_iter().map(derive).collect() };
        let mut rooms = Vec::new();
        for shard in 0..cx.confirmed_shards().await? {
            match cx.call_node(Target::Ordinal(shard), Call::FindImportedRooms(find.clone())).await {
                Ok(Outcome::ImportedRooms(found)) => rooms.extend(found.rooms),
                Ok(_) => return Err(unexpected_response()),
                // A node of release 0.4.0 cannot search.
                Err(fault) if fault.has_reason(reason::INVALID_ARGUMENT) => {}
                Err(fault) => return Err(fault),
            }
        }
        let rooms = rooms.iter().filter_map(|room| RoomId::from_slice(room).ok());
        // Release 0.4.0 may have created a second room, in which the later imports have continued.
        Ok(rooms.min_by_key(|room| Some(room.slot()) != self.slot))
    }
}

impl Serve for v1::PreviewImportRoomRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        require_operator(cx)?;
        let wanted = self.conversation.clone().unwrap_or_default();
        let (current, mut clusters) = cx.edge.directory().cluster().map_err(Fault::Node)?;
        clusters.push(current);
        let preview = async |room: RoomId| -> Result<Self::Response, Fault> {
            let preview = PreviewImportRoom { request: self.encode_to_vec().into(), room: bytes(room) };
            decode(call(cx, room, Call::PreviewImportRoom(preview)).await?)
        };
        let firsts: Vec<RoomId> = match import_fields::conversation(&wanted)?.pair() {
            Some([one, other]) => {
                clusters.into_iter().map(|cluster| RoomId::derive_direct(cluster, one, other)).collect()
            }
            None => {
                let source = required_line("source", &self.source, MAX_EXPORT_ID_BYTES)?;
                let (workspace, conversation) = (self.workspace.clone(), wanted.conversation.clone());
                let lookup = ClaimConversation { source, workspace, conversation, ..ClaimConversation::default() };
                // A node of release 0.4.0 takes the lookup for a claim of the import 0.
                let is_older = |fault: &Fault| fault.has_reason(Refusal::ImportUnknown.reason());
                let too_low = || Fault::Node(status::from_refusal(Refusal::LevelTooLow));
                let channel =
                    Channel::claim(cx, lookup).await.map_err(|it| if is_older(&it) { too_low() } else { it })?;
                if let Some(room) = channel.find_room(cx).await? {
                    return preview(room).await;
                }
                clusters.into_iter().map(|cluster| channel.room_id(cluster)).collect()
            }
        };
        let mut response = Self::Response::default();
        for first in firsts {
            for failovers in 0..=cx.edge.directory().failover_count(Target::Room(first)) {
                response = preview(first.after_failovers(failovers)).await?;
                if !response.room.is_empty() {
                    return Ok(response);
                }
            }
        }
        Ok(response)
    }
}

/// Runs one step in one shard. The page token has the shard's ordinal, and the shard's own token.
impl Serve for v1::WithdrawImportRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        require_operator(cx)?;
        let (shard, position) = self.page_token.split_once('/').unwrap_or(("0", ""));
        let shards = cx.confirmed_shards().await?;
        let is_valid = |shard: &usize| *shard < shards && self.page_token.is_empty() != self.page_token.contains('/');
        let shard: usize = shard.parse().ok().filter(is_valid).ok_or_else(fields::bad_page_token)?;
        let step = WithdrawImport { import_number: self.import_number, position: position.to_owned() };
        let outcome = cx.call_node(Target::Ordinal(shard), Call::WithdrawImport(step)).await;
        let done: Self::Response = decode(outcome.map_err(level_too_low_if_unknown)?)?;
        let next_page_token = match done.next_page_token.as_str() {
            "" if shard + 1 == shards => String::new(),
            "" => format!("{}/", shard + 1),
            position => format!("{shard}/{position}"),
        };
        Ok(v1::WithdrawImportResponse { next_page_token, ..done })
    }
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
            match import_room(cx, request, first.after_failovers(failovers), must_exist).await {
                Err(fault) if fault.has_reason(reason::ROOM_ID_RETIRED) => {}
                Err(fault) if must_exist && fault.has_reason(Refusal::RoomUnknown.reason()) => {}
                outcome => return outcome,
            }
        }
    }
    let text = "this router has not learned of the shard's failover yet";
    Err(Fault::Node(refuse::unavailable(reason::DIRECTORY_STALE, text)))
}

async fn import_room(
    cx: &Cx<'_>,
    request: &v1::ImportRoomRequest,
    room: RoomId,
    must_exist: bool,
) -> Result<v1::ImportRoomResponse, Fault> {
    let import = ImportRoom { request: request.encode_to_vec().into(), room: bytes(room), must_exist };
    decode(call(cx, room, Call::ImportRoom(import)).await?)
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
