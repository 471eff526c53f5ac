//! Finds a room in a shard, by its id or by a member.

use bytes::Bytes;
use hansard_domain::{
    PersonId,
    limits::MAX_PAGE,
    read::{self, room_ids, sights},
};
use hansard_proto::{
    cluster::v1 as wire,
    convert::{bytes, id_of_bytes},
    rpc::Status,
};
use hansard_storage::ShardRows;

use crate::{rpc::reply, shard::ShardHandle};

pub(crate) async fn find_room(shard: &ShardHandle, params: &wire::ReadRoom) -> Result<wire::NextRoom, Status> {
    let id = id_of_bytes("room", &params.room)?;
    let found = shard.read(move |rows: &ShardRows| read::is_approvable(rows, id)).await.map_err(reply::reading)?;
    Ok(wire::NextRoom { room: if found { params.room.clone() } else { Bytes::new() }, ..Default::default() })
}

/// Finds a room of which a user is or was a member. Former memberships have no index, so this checks every room.
pub(crate) async fn find_membership(shard: &ShardHandle, person: PersonId) -> Result<wire::NextRoom, Status> {
    let mut after = None;
    loop {
        let find = move |rows: &ShardRows| {
            let page = room_ids(rows, None, after, MAX_PAGE)?;
            let found = sights(rows, person, Some(page.items.as_slice()), None, MAX_PAGE)?;
            Ok((found.items.first().map(|found| found.room), page.items.last().copied().filter(|_| page.more)))
        };
        let (room, next) = shard.read(find).await.map_err(reply::reading)?;
        if room.is_some() || next.is_none() {
            return Ok(wire::NextRoom { room: room.map_or_else(Bytes::new, bytes), ..Default::default() });
        }
        after = next;
    }
}
