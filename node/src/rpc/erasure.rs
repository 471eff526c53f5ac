//! Finds the rooms in which a person has acted, for a records officer who erases all that the person has said.

use std::sync::Arc;

use bytes::Bytes;
use hansard_domain::read;
use hansard_proto::{
    cluster::v1 as wire,
    convert::{bytes, id_of_bytes, optional_id_of_bytes},
    rpc::Status,
};

use super::{audit, calls::Principal, reply};
use crate::{shard::ShardHandle, state::Node};

/// The next such room of a shard.
pub(super) async fn next_room(
    node: &Arc<Node>,
    shard: &ShardHandle,
    principal: Principal,
    wanted: &wire::FindNextRoom,
) -> Result<wire::NextRoom, Status> {
    audit::check_officer(node, principal).await?;
    let (person, after) = (id_of_bytes("person", &wanted.person)?, optional_id_of_bytes("after", &wanted.after)?);
    let room = shard.read(move |rows| read::sent::next_room(rows, person, after)).await.map_err(reply::reading)?;
    Ok(wire::NextRoom { room: room.map_or_else(Bytes::new, bytes) })
}
