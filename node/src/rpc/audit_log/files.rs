//! Handles calls about attached files: access checks, and the verdicts of virus scanners.

use std::collections::BTreeSet;
use std::sync::Arc;

use hansard_domain::file::{NO_SCANNER, files_text};
use hansard_domain::limits::MAX_PAGE;
use hansard_domain::{
    Action, Content, FileId, FileState, Outcome, PersonId, Refusal, ReviewItem, RoomId, ShardId, Verdict, read,
};
use hansard_proto::cluster::v1 as wire;
use hansard_proto::convert::{WireId, bytes, id_of_bytes};
use hansard_proto::rpc::Status;
use hansard_proto::status;
use hansard_storage::ShardRows;

use crate::rpc::edge::calls;
use crate::rpc::edge::calls::Principal;
use crate::rpc::reply;
use crate::shard::{ProposeError, ReadError, ShardHandle};
use crate::state::Node;

/// Returns a file's metadata and key, if the user may open the file.
pub(in crate::rpc) async fn read(
    shard: &ShardHandle,
    principal: Principal,
    params: &wire::ReadFile,
) -> Result<wire::FileView, Status> {
    let room: RoomId = id_of_bytes("room", &params.room)?;
    let (seq, place) = (params.seq, params.place as usize);
    let query = move |rows: &ShardRows| read::file(rows, principal.person, room, seq, place);
    let file = calls::read(shard, query).await?;
    Ok(wire::FileView { file: files_text(&[file]) })
}

/// Records a scanner's verdict on a file.
pub(in crate::rpc) async fn record_verdict(
    node: &Arc<Node>,
    params: &wire::JudgeFileRequest,
) -> Result<wire::JudgeFileResponse, tonic::Status> {
    let (shard, room): (ShardId, RoomId) = (id("shard", &params.shard)?, id("room", &params.room)?);
    let action = Action::JudgeFile { room, target: params.seq };
    let content = Content { verdict: Some(params.verdict.clone()), ..Content::default() };
    let validated = action.takes().check(&content, node.member.store.level());
    validated.map_err(|refusal| status::to_tonic(&status::from_refusal(refusal)))?;
    let redirect = |leader: Option<u64>| wire::JudgeFileResponse { leader: leader.unwrap_or(0), ..Default::default() };
    let Some(shard) = node.member.host.get(shard) else { return Ok(redirect(None)) };
    // After a restore, the `files` worker resubmits a "no scanner" verdict for every file, including scanned files.
    // That verdict applies only to files that are still waiting for a scan.
    if let Some(unscanned) = Verdict::read(&params.verdict).filter(|verdict| verdict.scanner == NO_SCANNER) {
        let (seq, place) = (params.seq, unscanned.file);
        match shard.read(move |rows| read::file_state(rows, room, seq, place)).await {
            Ok(FileState::Waiting) => {}
            Ok(_) => return Ok(wire::JudgeFileResponse { done: true, ..Default::default() }),
            Err(ReadError::NotLeader { leader }) => return Ok(redirect(leader)),
            Err(error) => return Err(status::to_tonic(&reply::reading(error))),
        }
    }
    match shard.record_file_verdict(PersonId::of_worker(&params.worker), None, action, &content).await {
        Ok(Outcome::Committed { .. }) => Ok(wire::JudgeFileResponse { done: true, ..Default::default() }),
        Ok(Outcome::Refused(Refusal::RoomUnknown | Refusal::TargetUnknown | Refusal::FileUnknown)) => {
            Ok(wire::JudgeFileResponse { done: true, gone: true, ..Default::default() })
        }
        Ok(Outcome::Refused(refusal)) => Err(status::to_tonic(&status::from_refusal(refusal))),
        Err(ProposeError::NotLeader { leader }) => Ok(redirect(leader)),
        Err(error) => Err(status::to_tonic(&reply::proposing(error))),
    }
}

/// Lists the files of messages that were held and never posted.
pub(in crate::rpc) async fn list_unposted(
    node: &Arc<Node>,
    params: &wire::ListUnsaidFilesRequest,
) -> Result<wire::ListUnsaidFilesResponse, tonic::Status> {
    let redirect =
        |leader: Option<u64>| wire::ListUnsaidFilesResponse { leader: leader.unwrap_or(0), ..Default::default() };
    let Some(shard) = node.member.host.get(id("shard", &params.shard)?) else { return Ok(redirect(None)) };
    let after = params.after.map_or((false, 0), |after| (after.decided, after.item));
    let attached = |item: &ReviewItem| Content::decode(&item.held).unwrap_or_default().attached();
    let query = move |rows: &ShardRows| read::unsent_texts(rows, after, MAX_PAGE, |item| !attached(item).is_empty());
    let (found, next) = match shard.read(query).await {
        Ok(found) => found,
        Err(ReadError::NotLeader { leader }) => return Ok(redirect(leader)),
        Err(error) => return Err(status::to_tonic(&reply::reading(error))),
    };
    let files =
        found.iter().flat_map(|(_, item)| attached(item)).map(|file| file.id.as_bytes().to_vec().into()).collect();
    let next = next.map(|(decided, item)| wire::UnsaidPlace { decided, item });
    Ok(wire::ListUnsaidFilesResponse { done: true, leader: 0, files, next })
}

/// Lists a user's messages that have any of the given files attached.
pub(in crate::rpc) async fn attached(
    node: &Arc<Node>,
    params: wire::ListAttachedRequest,
) -> Result<wire::ListAttachedResponse, tonic::Status> {
    let redirect =
        |leader: Option<u64>| wire::ListAttachedResponse { leader: leader.unwrap_or(0), ..Default::default() };
    let (shard, person): (_, PersonId) = (id("shard", &params.shard)?, id("person", &params.person)?);
    let files: BTreeSet<FileId> = params.files.iter().filter_map(|file| FileId::from_slice(file).ok()).collect();
    let Some(shard) = node.member.host.get(shard) else { return Ok(redirect(None)) };
    let query = move |rows: &ShardRows| {
        read::attached(rows, person, &files, Some(&*params.after).filter(|after| !after.is_empty()))
    };
    let (found, next) = match shard.read(query).await {
        Ok(found) => found,
        Err(ReadError::NotLeader { leader }) => return Ok(redirect(leader)),
        Err(error) => return Err(status::to_tonic(&reply::reading(error))),
    };
    let messages = found.into_iter().map(|message| wire::MessageWithFiles {
        room: bytes(message.room),
        seq: message.seq,
        files: message.files.iter().map(|file| file.as_bytes().to_vec().into()).collect(),
        was_held: message.was_held,
    });
    let (messages, next) = (messages.collect(), next.unwrap_or_default());
    Ok(wire::ListAttachedResponse { done: true, leader: 0, messages, next })
}

fn id<T: WireId>(name: &'static str, wire: &[u8]) -> Result<T, tonic::Status> {
    id_of_bytes(name, wire).map_err(|error| tonic::Status::invalid_argument(error.to_string()))
}
