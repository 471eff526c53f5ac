//! The calls with which the backup worker archives old history, and brings it back (ADR 67).

use std::time::Duration;

use bytes::Bytes;
use hansard_domain::archive::{self, ArchiveChange, ObjectId, PageId};
use hansard_domain::{Action, ShardId};
use hansard_proto::cluster::v1 as wire;
use tonic::Status;

use crate::rpc::{params::shard_id, redirect::CallError};
use crate::{shard::ShardHandle, state::Node};

/// The number of objects in one response.
const OBJECTS_PER_CALL: usize = 1_000;

pub(super) async fn plan(
    node: &Node,
    params: &wire::PlanArchiveRequest,
) -> Result<wire::PlanArchiveResponse, CallError> {
    let shard = archivable_shard(node, shard_id(&params.shard)?)?;
    let from = (!params.from.is_empty()).then(|| PageId::decode(&params.from)).transpose();
    let from = from.map_err(|_| Status::invalid_argument("the cursor is malformed"))?;
    let plan = shard.plan_archive(Duration::from_secs(params.age_s), from).await?;
    let pages = plan.pages.iter().map(|rows| rows.bytes().clone()).collect();
    let next = plan.next.map_or_else(Bytes::new, |next| Bytes::copy_from_slice(&next.encode()));
    Ok(wire::PlanArchiveResponse { done: true, leader: 0, pages, next })
}

pub(super) async fn change(
    node: &Node,
    params: &wire::ChangeArchiveRequest,
) -> Result<wire::ChangeArchiveResponse, CallError> {
    let shard = archivable_shard(node, shard_id(&params.shard)?)?;
    let change = ArchiveChange::decode(&params.change).map_err(|error| Status::invalid_argument(error.to_string()))?;
    // Only the leader needs to read the pages back.
    shard.read(|_| Ok(())).await?;
    match &change {
        ArchiveChange::Register { name, .. } if *name == params.object => {}
        ArchiveChange::Archive { object, pages } if *object == ObjectId::of(&params.object) => {
            shard.read_back(&params.object, pages).await.map_err(|error| {
                let what = "the shard's leader cannot read the uploaded history, so it keeps its own copy";
                Status::failed_precondition(format!("{what}: {error}"))
            })?;
        }
        _ => return Err(Status::invalid_argument("a worker can only register the named object, or fill it").into()),
    }
    Ok(wire::ChangeArchiveResponse { done: true, leader: 0, count: shard.change_archive(&change).await? })
}

pub(super) async fn recall(
    node: &Node,
    params: &wire::RecallArchiveRequest,
) -> Result<wire::RecallArchiveResponse, CallError> {
    let shard = node.member.host.get(shard_id(&params.shard)?).ok_or(CallError::NoReplica)?;
    Ok(wire::RecallArchiveResponse { done: true, leader: 0, pages: shard.recall_some().await? })
}

pub(super) async fn list(
    node: &Node,
    params: &wire::ListArchiveRequest,
) -> Result<wire::ListArchiveResponse, CallError> {
    let shard = node.member.host.get(shard_id(&params.shard)?).ok_or(CallError::NoReplica)?;
    let after = (!params.after.is_empty()).then(|| ObjectId::of(&params.after));
    let objects = shard.read(move |rows| archive::objects(rows, after, OBJECTS_PER_CALL)).await?;
    let objects =
        objects.into_iter().map(|object| wire::ArchivedObject { name: object.name, pages: object.live_pages });
    Ok(wire::ListArchiveResponse { done: true, leader: 0, objects: objects.collect() })
}

/// Returns the local replica of a shard whose history may be archived.
fn archivable_shard(node: &Node, shard: ShardId) -> Result<ShardHandle, CallError> {
    let handle = node.member.host.get(shard).ok_or(CallError::NoReplica)?;
    let why = if node.member.store.level() < (Action::ChangeArchive {}).level() {
        "archiving needs a later feature level: upgrade all nodes, then run `hansard cluster upgrade`"
    } else if !node.member.host.pages().has_store() {
        "this node could not read archived history: set `history_stores` on every node"
    } else if node.member.view().is_none_or(|view| view.place(shard).is_none_or(|place| !place.confined.is_empty())) {
        "a confined shard is not archived"
    } else {
        return Ok(handle);
    };
    Err(Status::failed_precondition(why).into())
}
