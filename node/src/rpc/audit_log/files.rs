//! Handles the `files` worker's calls: the verdicts of virus scanners, and the messages that have a file attached.

use std::{collections::BTreeSet, sync::Arc};

use hansard_domain::{
    Action, Content, FileId, FileState, Outcome, PersonId, Refusal, RoomId, ShardId, Verdict, file::NO_SCANNER, read,
};
use hansard_proto::{cluster::v1 as wire, convert::bytes, status};
use hansard_storage::ShardRows;

use crate::{
    rpc::{params::id, redirect::CallError},
    state::Node,
};

pub(super) async fn record_verdict(
    node: &Arc<Node>,
    params: &wire::JudgeFileRequest,
) -> Result<wire::JudgeFileResponse, CallError> {
    let (shard, room): (ShardId, RoomId) = (id("shard", &params.shard)?, id("room", &params.room)?);
    let action = Action::JudgeFile { room, target: params.seq };
    let content = Content { verdict: Some(params.verdict.clone()), ..Content::default() };
    let validated = action.takes().check(&content, node.member.store.level());
    validated.map_err(status::from_refusal)?;
    let shard = node.member.host.get(shard).ok_or(CallError::NoReplica)?;
    // After a restore, the `files` worker resubmits a "no scanner" verdict for every file, including scanned files.
    // That verdict applies only to files that are still waiting for a scan.
    if let Some(unscanned) = Verdict::read(&params.verdict).filter(|verdict| verdict.scanner == NO_SCANNER) {
        let (seq, place) = (params.seq, unscanned.file);
        if shard.read(move |rows| read::file_state(rows, room, seq, place)).await? != FileState::Waiting {
            return Ok(wire::JudgeFileResponse { done: true, ..Default::default() });
        }
    }
    match shard.record_file_verdict(PersonId::of_worker(&params.worker), None, action, &content).await? {
        Outcome::Committed { .. } => Ok(wire::JudgeFileResponse { done: true, ..Default::default() }),
        Outcome::Refused(Refusal::RoomUnknown | Refusal::TargetUnknown | Refusal::FileUnknown) => {
            Ok(wire::JudgeFileResponse { done: true, gone: true, ..Default::default() })
        }
        Outcome::Refused(refusal) => Err(status::from_refusal(refusal).into()),
    }
}

/// Lists a user's messages that have any of the given files attached.
pub(super) async fn attached(
    node: &Arc<Node>,
    params: wire::ListAttachedRequest,
) -> Result<wire::ListAttachedResponse, CallError> {
    let (shard, person): (_, PersonId) = (id("shard", &params.shard)?, id("person", &params.person)?);
    let files: BTreeSet<FileId> = params.files.iter().filter_map(|file| FileId::from_slice(file).ok()).collect();
    let shard = node.member.host.get(shard).ok_or(CallError::NoReplica)?;
    let query = move |rows: &ShardRows| {
        read::attached(rows, person, &files, Some(&*params.after).filter(|after| !after.is_empty()))
    };
    let (found, next) = shard.read(query).await?;
    let messages = found.into_iter().map(|message| wire::MessageWithFiles {
        room: bytes(message.room),
        seq: message.seq,
        files: message.files.iter().map(|file| file.as_bytes().to_vec().into()).collect(),
        was_held: message.was_held,
    });
    let (messages, next) = (messages.collect(), next.unwrap_or_default());
    Ok(wire::ListAttachedResponse { done: true, leader: 0, messages, next })
}
