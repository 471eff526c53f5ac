//! Lets records officers list quarantined files, and release files that no scanner can inspect.

use std::sync::Arc;

use hansard_domain::meta::identity::principal_of;
use hansard_domain::read::{self, Quarantined};
use hansard_domain::stored_text::RELEASE_SCANNER;
use hansard_domain::{Action, Content, FileState, Outcome, PersonId, Refusal, RoomId, Target, Verdict};
use hansard_proto::{cluster::v1 as wire, convert::id_of_bytes, rpc::Status, status};
use hansard_storage::ShardRows;
use tonic::Code;

use super::audit;
use crate::{
    error::invalid,
    rpc::{
        caller::Principal,
        follower_reads, refusals,
        replicas::{self, replica},
        reply,
    },
    shard::ShardHandle,
    state::Node,
};

/// Lists a shard's quarantined files, and returns the key after which the next page begins.
pub(crate) async fn list(
    node: &Arc<Node>,
    shard: &ShardHandle,
    principal: Principal,
    after: Vec<u8>,
    limit: usize,
) -> Result<(Vec<Quarantined>, Vec<u8>), Status> {
    audit::check_officer(node, principal).await?;
    audit::record_access_by_role(node, principal, "", "the files in quarantine".to_owned()).await?;
    replicas::read(shard, move |rows| read::quarantine(rows, &after, limit).map(Ok)).await
}

/// Releases a quarantined file. The officer must not be the file's sender.
pub(crate) async fn release(
    node: &Arc<Node>,
    shard: &ShardHandle,
    principal: Principal,
    params: &wire::ReleaseFile,
) -> Result<wire::QuarantinePage, Status> {
    audit::check_officer(node, principal).await?;
    let request = id_of_bytes("request_id", &params.request_id)?;
    let room: RoomId = id_of_bytes("room", &params.room)?;
    let (file, found) = (params.place as usize, params.reason.clone());
    let verdict =
        Verdict { file, state: FileState::Clean, signatures_s: 0, scanner: RELEASE_SCANNER.to_owned(), found };
    let verdict = verdict.to_string();
    if Verdict::read(&verdict).is_none() {
        return Err(invalid(
            "`file` must be the file's position in its message, starting at 1, and `reason` must be a single line",
        ));
    }
    let (action, content) =
        (Action::ReleaseFile { room, target: params.seq }, Content { verdict: Some(verdict), ..Content::default() });
    let officer = principal.person;
    if has_sent(node, shard, officer, action).await? {
        refusals::record(node, officer, Refusal::OwnAct).await;
        let text = "you or one of your bots sent this file: another records officer or operator must release it";
        return Err(status::new(Code::FailedPrecondition, Refusal::OwnAct.reason(), text));
    }
    let description = format!("released file {file} of message {} in room {room}", params.seq);
    audit::record_access_by_role(node, principal, &params.reason, description).await?;
    match shard.record_file_verdict(officer, Some(request), action, &content).await.map_err(reply::proposing)? {
        Outcome::Committed { .. } => Ok(wire::QuarantinePage::default()),
        Outcome::Refused(refusal) => Err(refusals::recorded(refusal)),
    }
}

/// Returns whether `officer` or one of their bots sent the message whose file is being released.
async fn has_sent(node: &Arc<Node>, shard: &ShardHandle, officer: PersonId, release: Action) -> Result<bool, Status> {
    let query = move |rows: &ShardRows| Ok(Ok(read::facts(rows, officer, &release)?.target));
    // If the message does not exist, the shard refuses the release itself.
    let Some(Target { author, .. }) = replicas::read(shard, query).await? else { return Ok(false) };
    let meta = replica(node)?;
    // A lagging replica may not know the owner of a new bot yet.
    follower_reads::catch_up(node, &meta).await?;
    let compare = move |rows: &ShardRows| Ok(principal_of(rows, author)? == principal_of(rows, officer)?);
    meta.read_applied(compare).await.map_err(reply::reading)
}
