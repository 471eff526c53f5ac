//! Searches a user's rooms shard by shard, so that a shard without a quorum hides only its own rooms.

use std::time::Duration;

use futures_util::stream::{self, StreamExt};
use hansard_domain::limits::MAX_PAGE;
use hansard_proto::methods::Unary;
use hansard_proto::rpc::Status;
use hansard_proto::v1;
use hansard_router_base::directory::Target;
use hansard_router_base::principal::Principal;

use super::{Cx, as_of::Oldest, authorize};
use crate::edge::Edge;

/// How long the search waits for the shards. An election takes less.
const TIMEOUT: Duration = Duration::from_secs(3);
/// The number of shards that are read at once. It is high because an unreachable shard keeps its slot until the end.
const CONCURRENT_SHARDS: usize = 256;

pub(crate) type Filter<'a> = &'a (dyn Fn(&v1::Room) -> bool + Sync);

/// Returns the caller's `wanted` rooms, and whether all shards were searched. An office's stale copy of an unreachable
/// shard counts as that shard.
pub(crate) async fn find(edge: &Edge, who: &Principal, wanted: Filter<'_>) -> Result<(Vec<v1::Room>, bool), Status> {
    let oldest = Oldest::none();
    let cx = &Cx { as_of: Some(&oldest), ..Cx::new(edge, who, 0) };
    authorize(cx, v1::ListRoomsRequest::PATH).await.inspect_err(|refused| edge.refusals().add(who, refused))?;
    let list = &v1::ListRoomsRequest { page_size: MAX_PAGE as i32, ..Default::default() };
    let shards = edge.directory().shards();
    let reads = stream::iter(0..shards).map(move |shard| cx.read(Target::Ordinal(shard), list));
    let mut pages = reads.buffer_unordered(CONCURRENT_SHARDS).take_until(tokio::time::sleep(TIMEOUT)).boxed();
    let (mut found, mut searched) = (Vec::new(), 0);
    while let Some(page) = pages.next().await {
        let Ok(page) = page else { continue };
        searched += usize::from(page.next_page_token.is_empty());
        found.extend(page.rooms.into_iter().filter(wanted));
    }
    Ok((found, searched == shards))
}
