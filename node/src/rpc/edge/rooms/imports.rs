//! Handles the calls that write imported history. Each is checked against the current state of `meta`.

use std::{sync::Arc, time::Duration};

use bytes::Bytes;
use hansard_domain::{
    Outcome, Refusal, RequestId, RoomId, file,
    level::IMPORTS,
    meta::compliance::imports::{self, Manifest},
};
use hansard_proto::{
    cluster::v1 as wire,
    convert::{self, bytes, id_of_bytes},
    fields, import_fields,
    rpc::Status,
    status, v1,
};
use hansard_storage::ShardRows;
use prost::Message;

use super::hooks::catch_up_with_policy;
use crate::{
    error::invalid,
    meta,
    rpc::{caller::Principal, refusals, replicas::replica, reply},
    shard::{ApprovedImport, ImportedItems, RoomPreview, ShardHandle},
    state::Node,
};

/// How long a call waits for this node to catch up with `meta`. The router then tries again.
const META_WAIT: Duration = Duration::from_secs(2);

pub(crate) async fn claim(
    node: &Arc<Node>,
    shard: &ShardHandle,
    principal: Principal,
    params: &wire::ClaimConversation,
) -> Result<wire::ClaimedConversation, Status> {
    let is_lookup = !params.source.is_empty();
    let (source, workspace) = match is_lookup {
        true => principal.require_operator(node).await.map(|()| (params.source.clone(), params.workspace.clone()))?,
        false => authorise(node, principal, params.import_number).await.map(|it| (it.source, it.workspace))?,
    };
    let parts = ["imported conversation", source.as_str(), workspace.as_str(), params.conversation.as_str()];
    let request = RequestId::from_parts(&parts.map(str::as_bytes));
    let slot = params.slot.map(u16::try_from).transpose().map_err(|_| invalid("invalid slot"))?;
    let may_be_new = !is_lookup && node.member.view().is_none_or(|view| view.allows_new_room(&params.site, slot));
    let claimed: Option<Outcome> =
        shard.claim_conversation(request, slot, may_be_new).await.map_err(reply::proposing)?;
    if is_lookup && claimed.is_none() {
        return Ok(wire::ClaimedConversation { request_id: bytes(request), slot: None });
    }
    let claimed = convert::proposed(claimed.ok_or_else(|| reply::shards_forming(&params.site))?)?;
    let slot = claimed.seq.checked_sub(1).and_then(|slot| u32::try_from(slot).ok());
    Ok(wire::ClaimedConversation { request_id: bytes(request), slot })
}

pub(crate) async fn find_rooms(
    node: &Arc<Node>,
    shard: &ShardHandle,
    principal: Principal,
    params: &wire::FindImportedRooms,
) -> Result<wire::ImportedRooms, Status> {
    principal.require_operator(node).await?;
    let derived: Vec<RoomId> =
        params.derived_ids.iter().map(|id| id_of_bytes("derived_ids", id)).collect::<Result<_, _>>()?;
    let rooms = shard.find_imported_rooms(derived).await.map_err(reply::reading)?;
    Ok(wire::ImportedRooms { rooms: rooms.into_iter().map(bytes).collect() })
}

pub(crate) async fn room(
    node: &Arc<Node>,
    shard: &ShardHandle,
    principal: Principal,
    params: &wire::ImportRoom,
) -> Result<Bytes, Status> {
    let request = v1::ImportRoomRequest::decode(params.request.clone()).map_err(|_| invalid("invalid request"))?;
    let (room, conversation) = (id_of_bytes("room", &params.room)?, import_fields::conversation(&request)?);
    let import = approved_for(node, shard, principal, request.import_number, room).await?;
    let refused = shard.import_room(import, room, conversation, params.must_exist).await.map_err(reply::proposing)?;
    Ok(v1::ImportRoomResponse { room: room.to_string(), refused: to_wire(refused) }.encode_to_vec().into())
}

pub(crate) async fn items(
    node: &Arc<Node>,
    shard: &ShardHandle,
    principal: Principal,
    params: &wire::ImportItems,
) -> Result<Bytes, Status> {
    let request = v1::ImportItemsRequest::decode(params.request.clone()).map_err(|_| invalid("invalid request"))?;
    let (room, mut items) = (fields::room(&request.room)?, import_fields::items(&request)?);
    for claimed in &params.files {
        let found = items.get_mut(claimed.index as usize).zip(file::files(&claimed.files));
        let (item, files) = found.ok_or_else(|| invalid("invalid files"))?;
        item.files = files;
    }
    let import = approved_for(node, shard, principal, request.import_number, room).await?;
    let ImportedItems { added, edited, refused, barred_files } =
        shard.import_items(import, room, items, request.dry_run).await.map_err(reply::proposing)?;
    let response = v1::ImportItemsResponse {
        added: added.into_iter().map(index).collect(),
        edited: edited.into_iter().map(index).collect(),
        refused: to_wire(refused),
        refused_files: to_wire(barred_files.into_iter().map(|position| (position, Refusal::FileBarred))),
    };
    Ok(response.encode_to_vec().into())
}

pub(crate) async fn preview(
    node: &Arc<Node>,
    shard: &ShardHandle,
    principal: Principal,
    params: &wire::PreviewImportRoom,
) -> Result<Bytes, Status> {
    let request =
        v1::PreviewImportRoomRequest::decode(params.request.clone()).map_err(|_| invalid("invalid request"))?;
    let (wanted, room) = (request.conversation.unwrap_or_default(), id_of_bytes("room", &params.room)?);
    let (conversation, after) = (import_fields::conversation(&wanted)?, fields::page_token(&request.page_token)?);
    principal.require_operator(node).await?;
    let is_approved = wanted.import_number != 0 && {
        let manifest = authorise(node, principal, wanted.import_number).await?;
        (manifest.source, manifest.workspace) == (request.source, request.workspace)
    };
    require_shard(node, shard, room)?;
    let preview = shard.preview_import(principal.person, room, conversation, after).await.map_err(reply::reading)?;
    let RoomPreview { state, members, next, prediction } = preview;
    let (listed, unlisted): (Vec<_>, Vec<_>) = members.into_iter().partition(|it| is_approved || it.import.is_some());
    let response = v1::PreviewImportRoomResponse {
        room: state.as_ref().map(|_| room.to_string()).unwrap_or_default(),
        visibility: state.as_ref().map_or(0, |state| state.visibility.for_clients().number().into()),
        in_use: state.as_ref().is_some_and(|state| state.messages > 0),
        closed: state.is_some_and(|state| state.closed),
        members: Vec::from_iter(listed.into_iter().map(|member| v1::ImportedRoomMember {
            person: member.person.to_string(),
            imported: member.import.is_some(),
            imported_role: member.imported_role.map_or(0, |role| role.number().into()),
        })),
        unlisted_members: index(unlisted.len()),
        next_page_token: next.map(|person| person.to_string()).unwrap_or_default(),
        refused: to_wire(prediction.refused_members),
        refused_authors: to_wire(prediction.refused_authors),
        representatives: prediction.representatives.into_iter().map(index).collect(),
    };
    Ok(response.encode_to_vec().into())
}

pub(crate) async fn withdraw(
    node: &Arc<Node>,
    shard: &ShardHandle,
    principal: Principal,
    params: &wire::WithdrawImport,
) -> Result<Bytes, Status> {
    let position = params.position.split_once('.').map(|(room, seq)| room.parse().ok().zip(seq.parse().ok()));
    let position = position.unwrap_or(Some((RoomId::default(), 0))).ok_or_else(fields::bad_page_token)?;
    let (number, operator) = (params.import_number, principal.person);
    require_current_meta(node, principal).await?;
    let query = move |rows: &ShardRows| Ok(imports::withdrawn_us(rows, number)?.and(imports::import(rows, number)?));
    let Some(import) = replica(node)?.read_applied(query).await.map_err(reply::reading)? else {
        return Err(refusals::refuse(node, operator, Refusal::SecondPerson).await);
    };
    let Manifest { source, sha256, .. } = import.manifest;
    let import = ApprovedImport { number, operator, source, sha256: sha256.to_string() };
    let Some(step) = shard.withdraw_import(import, position).await.map_err(reply::proposing)? else {
        return Ok(Bytes::new());
    };
    let response = v1::WithdrawImportResponse {
        room: step.room.to_string(),
        erased: step.erased,
        held: step.held,
        retained: step.retained,
        removed_members: step.removed_members,
        in_use: step.keeps_members,
        next_page_token: step.next.map(|(room, seq)| format!("{room}.{seq}")).unwrap_or_default(),
    };
    Ok(response.encode_to_vec().into())
}

fn require_shard(node: &Node, shard: &ShardHandle, room: RoomId) -> Result<(), Status> {
    match node.member.view().and_then(|view| view.shard_of(room).map(|place| place.shard)) == Some(shard.id()) {
        true => Ok(()),
        false => Err(reply::stale_epoch(0)),
    }
}

/// Authorises a call that writes to `room`, which must belong to `shard`.
async fn approved_for(
    node: &Arc<Node>,
    shard: &ShardHandle,
    principal: Principal,
    number: u64,
    room: RoomId,
) -> Result<ApprovedImport, Status> {
    let Manifest { source, sha256, .. } = authorise(node, principal, number).await?;
    require_shard(node, shard, room)?;
    Ok(ApprovedImport { number, operator: principal.person, source, sha256: sha256.to_string() })
}

/// Checks that the caller is an operator, and that this node has caught up with `meta`.
async fn require_current_meta(node: &Arc<Node>, principal: Principal) -> Result<(), Status> {
    principal.require_operator(node).await?;
    if meta::is_isolated(&node.member) {
        return Err(status::office_isolated(&node.member.local.site));
    }
    // The node must know of a cancellation, of new accounts and of new barriers.
    tokio::time::timeout(META_WAIT, catch_up_with_policy(node)).await.map_err(|_| reply::not_leader(None))??;
    if !node.member.has_level(IMPORTS) {
        return Err(status::from_refusal(Refusal::LevelTooLow));
    }
    Ok(())
}

/// Returns the manifest of an import that the caller may use now. Refusals are recorded.
pub(crate) async fn authorise(node: &Arc<Node>, principal: Principal, number: u64) -> Result<Manifest, Status> {
    require_current_meta(node, principal).await?;
    let (operator, now_us) = (principal.person, node.member.seams.clock.now_us());
    let query = move |rows: &ShardRows| imports::authorise(rows, number, operator, now_us);
    let authorised = replica(node)?.read_applied(query).await.map_err(reply::reading)?;
    match authorised {
        Ok(manifest) => Ok(manifest),
        Err(refusal) => Err(refusals::refuse(node, operator, refusal).await),
    }
}

fn to_wire(refused: impl IntoIterator<Item = (usize, Refusal)>) -> Vec<v1::ImportRefusal> {
    let convert = |(position, refusal): (usize, Refusal)| v1::ImportRefusal {
        index: index(position),
        reason: refusal.reason().to_owned(),
    };
    refused.into_iter().map(convert).collect()
}

fn index(position: usize) -> u32 {
    u32::try_from(position).expect("a request has a bounded number of items")
}
