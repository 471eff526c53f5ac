//! Reads and moves the cursors that record how far each worker has read an audit log.

use std::time::Duration;

use hansard_domain::{Action, Content, PersonId, read};
use hansard_proto::{cluster::v1 as wire, convert::bytes, status};
use tonic::Status;

use crate::{
    rpc::{params::shard_id, redirect::CallError},
    state::Node,
};

/// How long a node waits for the feature level before it refuses a worker. In a new cluster the level is applied
/// shortly after workers can connect.
const LEVEL_LAG: Duration = Duration::from_secs(2);

pub(super) async fn read(
    node: &Node,
    params: wire::ReadCursorsRequest,
) -> Result<wire::ReadCursorsResponse, CallError> {
    let shard = shard_id(&params.shard)?;
    let replica = node.member.host.replica(shard).ok_or(CallError::NoReplica)?;
    let (entries, cursors) = replica.read(|rows| Ok((read::record_size(rows)?, read::cursors(rows)?))).await?;
    let cursors = cursors.into_iter().map(|cursor| wire::WorkerCursor {
        worker: cursor.name,
        shard: bytes(cursor.of),
        index: cursor.index,
        moved_us: cursor.moved_us,
    });
    let (cursors, surely_us) = (cursors.collect(), node.member.clocks.lower_bound_us().unwrap_or_default());
    Ok(wire::ReadCursorsResponse { done: true, leader: 0, entries, cursors, surely_us })
}

pub(super) async fn move_cursor(
    node: &Node,
    params: wire::MoveCursorRequest,
) -> Result<wire::MoveCursorResponse, CallError> {
    let wire::MoveCursorRequest { keeper, cursor, end } = params;
    let cursor = cursor.ok_or_else(|| Status::invalid_argument("the cursor is missing"))?;
    let (keeper, of) = (shard_id(&keeper)?, shard_id(&cursor.shard)?);
    let action = if end { Action::EndCursor { of } } else { Action::MoveCursor { of, index: cursor.index } };
    let content = Content { name: Some(cursor.worker.clone()), ..Content::default() };
    if node.member.store.level() < action.level() {
        tokio::time::sleep(LEVEL_LAG).await;
    }
    let level = node.member.store.level();
    if level < action.level() {
        let message = "workers need a later feature level: upgrade all nodes, then run `hansard cluster upgrade`";
        return Err(Status::failed_precondition(message).into());
    }
    let validated = action.takes().check(&content, level);
    validated.map_err(status::from_refusal)?;
    let shard = node.member.host.get(keeper).ok_or(CallError::NoReplica)?;
    let index = shard.move_cursor(PersonId::of_worker(&cursor.worker), action, content.encode()).await?;
    Ok(wire::MoveCursorResponse { done: true, leader: 0, index })
}
