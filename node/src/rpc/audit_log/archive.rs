//! The calls with which the backup worker archives old history, brings it back, and deletes unused objects (ADR 67).

use std::time::Duration;

use bytes::Bytes;
use hansard_domain::archive::{self, ArchiveChange, ObjectId, PageId, StoredPage};
use hansard_domain::bug::{self, Bug};
use hansard_domain::meta::{MetaView, ShardPlace};
use hansard_domain::{Action, ShardId};
use hansard_proto::cluster::v1 as wire;
use tonic::{Extensions, Status};

use crate::member::history_stores::{Check, check_replicas};
use crate::rpc::{params::shard_id, redirect::CallError, residency};
use crate::{shard::ShardHandle, state::Node};

/// The number of objects in one response.
const OBJECTS_PER_CALL: usize = 1_000;

pub(super) async fn plan(
    node: &Node,
    params: &wire::PlanArchiveRequest,
) -> Result<wire::PlanArchiveResponse, CallError> {
    let (shard, place) = archivable_shard(node, shard_id(&params.shard)?)?;
    let from = decode_cursor(&params.from)?;
    let plan = shard.plan_archive(Duration::from_secs(params.age_s), from).await?;
    if from.is_none() {
        // This reports a node that has joined without stores, even while there is nothing to archive.
        check_replicas(&node.member, &place, Check::SettingsIfReachable).await?;
    }
    let pages = plan.pages.iter().map(|rows| rows.bytes().clone()).collect();
    Ok(wire::PlanArchiveResponse { done: true, leader: 0, pages, next: encode_cursor(plan.next) })
}

pub(super) async fn change(
    node: &Node,
    caller: &Extensions,
    params: &wire::ChangeArchiveRequest,
) -> Result<wire::ChangeArchiveResponse, CallError> {
    let (shard, place) = archivable_shard(node, shard_id(&params.shard)?)?;
    let change = ArchiveChange::decode(&params.change).map_err(|error| Status::invalid_argument(error.to_string()))?;
    let folder = archive::object_folder(place.shard, &archive::store_site(&place.confined));
    let is_in_place = params.object.strip_prefix(&folder).is_some_and(|rest| !rest.contains('/'));
    // A site that has lost the shard must still be able to delete its objects.
    if is_in_place {
        residency::admit_reader(caller, node, place.shard)?;
    }
    // Only the leader needs to make the checks.
    let id = ObjectId::of(&params.object);
    let is_empty = shard.read(move |rows| archive::object(rows, id)).await?.is_none_or(|it| it.live_pages == 0);
    match &change {
        ArchiveChange::Register { .. } | ArchiveChange::Archive { .. } if !is_in_place => {
            return Err(Status::failed_precondition(format!("the shard's history belongs in {folder}")).into());
        }
        ArchiveChange::Register { name, .. } if *name == params.object => {
            check_replicas(&node.member, &place, Check::Settings).await?;
        }
        ArchiveChange::Archive { object, pages, .. } if *object == id => {
            read_back(node, &shard, is_empty.then_some(&place), &params.object, pages).await?;
        }
        ArchiveChange::Retire { object, .. } if *object == id => {
            let lineage = current_lineage(node, place.shard)?;
            if !lineage.is_empty() && lineage != params.confirmed_lineage {
                let why = "the shard was restored or failed over, and no operator has confirmed deletions since";
                return Err(Status::failed_precondition(why).into());
            }
        }
        ArchiveChange::Forget { object } if *object == id => {}
        _ => return Err(Status::invalid_argument("the change does not concern the named object").into()),
    }
    let count = shard.change_archive(&change).await?;
    // A failover may return to a replica that has missed everything since the acks became provisional.
    let must_wait = matches!(change, ArchiveChange::Retire { .. }) && shard.provisional_index().is_provisional();
    Ok(wire::ChangeArchiveResponse { done: true, leader: 0, count: if must_wait { 0 } else { count } })
}

/// Checks that this node can read every page, and that the nodes of `replicas` can read the object.
async fn read_back(
    node: &Node,
    shard: &ShardHandle,
    replicas: Option<&ShardPlace>,
    object: &str,
    pages: &[StoredPage],
) -> Result<(), Status> {
    if bug::is(Bug::ArchiveBeforeReadBack) {
        return Ok(());
    }
    shard.read_back(object, pages).await.map_err(|error| {
        let what = "the shard's leader cannot read the uploaded history, so it keeps its own copy";
        Status::failed_precondition(format!("{what}: {error}"))
    })?;
    match replicas {
        Some(place) => check_replicas(&node.member, place, Check::Object(object)).await,
        None => Ok(()),
    }
}

pub(super) async fn recall(
    node: &Node,
    params: &wire::RecallArchiveRequest,
) -> Result<wire::RecallArchiveResponse, CallError> {
    let shard = node.member.host.get(shard_id(&params.shard)?).ok_or(CallError::NoReplica)?;
    let objects = params.objects.iter().map(|name| ObjectId::of(name)).collect();
    let (pages, next) = shard.recall_some(&objects, decode_cursor(&params.from)?).await?;
    Ok(wire::RecallArchiveResponse { done: true, leader: 0, pages, next: encode_cursor(next) })
}

pub(super) async fn list(
    node: &Node,
    params: &wire::ListArchiveRequest,
) -> Result<wire::ListArchiveResponse, CallError> {
    let shard = node.member.host.get(shard_id(&params.shard)?).ok_or(CallError::NoReplica)?;
    let after = (!params.after.is_empty()).then(|| ObjectId::of(&params.after));
    let objects = shard.read(move |rows| archive::objects(rows, after, OBJECTS_PER_CALL)).await?;
    let objects = objects.into_iter().map(|object| wire::ArchivedObject {
        name: object.name,
        pages: object.live_pages,
        live_bytes: object.live_bytes,
        size: object.size,
        unused_since_us: object.unused_since_us,
    });
    let lineage = current_lineage(node, shard.id())?;
    Ok(wire::ListArchiveResponse { done: true, leader: 0, objects: objects.collect(), lineage })
}

fn current_lineage(node: &Node, shard: ShardId) -> Result<String, CallError> {
    node.member.view().map(|view| lineage(&view, shard)).ok_or(CallError::NoReplica)
}

/// Returns a code that changes with each restore, recovery and forced failover, or an empty one if the shard has had
/// none. Restoring a single shard ends with a failover. All shards share the code, so that one confirmation covers them.
fn lineage(view: &MetaView, shard: ShardId) -> String {
    let is_original = view.previous_ids.is_empty() && !view.failover_counts.contains_key(&shard);
    if is_original || bug::is(Bug::RestoredClusterCollects) {
        return String::new();
    }
    let failovers: u64 = view.failover_counts.values().map(|count| count.failovers).sum();
    format!("{}.{failovers}", view.cluster.unwrap_or_default())
}

/// Returns the local replica and the placement of a shard whose history may be archived.
fn archivable_shard(node: &Node, shard: ShardId) -> Result<(ShardHandle, ShardPlace), CallError> {
    let handle = node.member.host.get(shard).ok_or(CallError::NoReplica)?;
    if node.member.store.level() < (Action::ChangeArchive {}).level() {
        let why = "archiving needs a later feature level: upgrade all nodes, then run `hansard cluster upgrade`";
        return Err(Status::failed_precondition(why).into());
    }
    let place = node.member.view().and_then(|view| view.place(shard).cloned());
    Ok((handle, place.ok_or(CallError::NoReplica)?))
}

fn decode_cursor(bytes: &[u8]) -> Result<Option<PageId>, Status> {
    let cursor = (!bytes.is_empty()).then(|| PageId::decode(bytes)).transpose();
    cursor.map_err(|_| Status::invalid_argument("the cursor is malformed"))
}

fn encode_cursor(page: Option<PageId>) -> Bytes {
    page.map_or_else(Bytes::new, |page| Bytes::copy_from_slice(&page.encode()))
}

#[cfg(test)]
mod tests {
    use hansard_domain::ClusterId;

    use super::*;

    #[test]
    fn lineage_changes_with_each_failover_and_restore() {
        let [failed_over, other] = [1, 2].map(|byte| ShardId::from_bytes([byte; 16]));
        let mut view = MetaView { cluster: Some(ClusterId::from_bytes([3; 16])), ..MetaView::default() };
        let mut seen = vec![lineage(&view, failed_over)];
        for _ in 0..2 {
            view.failover_counts.entry(failed_over).or_default().failovers += 1;
            seen.push(lineage(&view, failed_over));
        }
        assert_eq!((&*seen[0], &*lineage(&view, other)), ("", ""));
        view.previous_ids.extend(view.cluster.replace(ClusterId::from_bytes([4; 16])));
        seen.push(lineage(&view, failed_over));
        assert_eq!(lineage(&view, other), seen[3]);
        assert_eq!(std::collections::BTreeSet::from_iter(&seen).len(), 4, "{seen:?}");
    }
}
