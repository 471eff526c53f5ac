//! Paged lists that span all shards. A node combines the pages of its shards, and a router combines the nodes' pages.

use std::cmp::Reverse;
use std::collections::BinaryHeap;

use hansard_domain::limits::{MAX_PAGE, MAX_PAGE_BYTES};
use prost::Message;
use prost_types::Timestamp;

use crate::convert::micros;
use crate::fields::TimePosition;
use crate::methods::Unary;
use crate::v1;

/// The maximum average number of follow-up reads per shard for a page in time order. After that, the page ends early.
const REFILLS_PER_SHARD: usize = 4;

/// A page's items and the token of the next page. The token is empty on the last page.
pub type Page<T> = (Vec<T>, String);

pub enum Order<T> {
    /// One shard after the other. The function returns the pagination token that resumes the shard's list after an
    /// item.
    ShardByShard(fn(&T) -> String),
    /// From the newest item to the oldest. The function returns an item's position.
    NewestFirst(fn(&T) -> TimePosition),
}

/// The request for a page of a list that spans all shards.
pub trait List: Unary {
    type Item: Message + 'static;
    const ORDER: Order<Self::Item>;

    fn paging(&self) -> (i32, &str);
    /// Returns a copy of the request for another page. `size` is capped at the maximum page size.
    fn with_paging(&self, size: usize, token: &str) -> Self;
    fn is_incomplete(response: &Self::Response) -> bool;
    fn page(response: Self::Response) -> Page<Self::Item>;
    fn response(page: Page<Self::Item>, incomplete: bool) -> Self::Response;
}

macro_rules! list {
    ($request:ident, $place:ident) => {};
    ($request:ident, ShardByShard($items:ident: $item:ident by $token:ident)) => {
        list!($request, $items, $item, Order::ShardByShard(|item: &v1::$item| item.$token.clone()));
    };
    ($request:ident, NewestFirst($items:ident: $item:ident by $time:ident)) => {
        list!($request, $items, $item, Order::NewestFirst(|item: &v1::$item| time_position(item.$time, &item.room)));
    };
    ($request:ident, $items:ident, $item:ident, $order:expr) => {
        impl List for v1::$request {
            type Item = v1::$item;
            const ORDER: Order<v1::$item> = $order;

            fn paging(&self) -> (i32, &str) {
                (self.page_size, &self.page_token)
            }

            fn with_paging(&self, size: usize, token: &str) -> Self {
                let mut request = self.clone();
                (request.page_size, request.page_token) = (size.min(MAX_PAGE) as i32, token.to_owned());
                request
            }

            fn is_incomplete(response: &Self::Response) -> bool {
                response.incomplete
            }

            fn page(response: Self::Response) -> Page<Self::Item> {
                (response.$items, response.next_page_token)
            }

            fn response(page: Page<Self::Item>, incomplete: bool) -> Self::Response {
                type Response = <v1::$request as Unary>::Response;
                Response { $items: page.0, next_page_token: page.1, incomplete }
            }
        }
    };
}

macro_rules! lists {
    ($($request:ident: $scope:ident, $weight:ident, $place:ident $(($($list:tt)*))? $(, $flag:ident)*;)*) => {
        $(list!($request, $place $(($($list)*))?);)*
    };
}

crate::with_methods!(lists);
// This method has its own router handler, because a request can also name rooms.
list!(ListUnreadRequest, ShardByShard(unread: Unread by room));

fn time_position(time: Option<Timestamp>, room: &str) -> TimePosition {
    let time_us = time.and_then(|time| micros("time", &time).ok()).unwrap_or_default();
    TimePosition { time_us, room: room.parse().unwrap_or_default() }
}

/// Reads at most `limit` items from a node's shards, which have one request each. `read` serves a request on the shard
/// with the given index. `ShardResponses` in `edge.proto` describes the result.
pub fn read_shards<M: List, E>(
    requests: &[M],
    limit: usize,
    mut read: impl FnMut(usize, M) -> Result<M::Response, E>,
) -> Result<Vec<M::Response>, E> {
    let mut responses = Vec::new();
    match M::ORDER {
        Order::ShardByShard(_) => {
            // One item more than a page shows the router that there is another page.
            let mut left = limit.clamp(1, MAX_PAGE + 1);
            for (shard, request) in requests.iter().enumerate() {
                let (items, next) = M::page(read(shard, request.with_paging(left, request.paging().1))?);
                left = left.saturating_sub(items.len());
                let is_last = left == 0 || !next.is_empty();
                responses.push(M::response((items, next), false));
                if is_last {
                    break;
                }
            }
        }
        Order::NewestFirst(position) => {
            let mut incomplete = false;
            let read = |shard, request| read(shard, request).inspect(|found| incomplete |= M::is_incomplete(found));
            let page = read_newest(requests, limit.clamp(1, MAX_PAGE), position, read)?;
            responses.push(M::response(page, incomplete));
            responses.resize_with(requests.len(), Default::default);
        }
    }
    Ok(responses)
}

/// Reads slightly more than an even share from each shard. Then reads chunks of doubling size from the shards whose
/// remaining items can still belong on the page.
fn read_newest<M: List, E>(
    requests: &[M],
    size: usize,
    position: fn(&M::Item) -> TimePosition,
    mut read: impl FnMut(usize, M) -> Result<M::Response, E>,
) -> Result<Page<M::Item>, E> {
    let share = (3 * size / (2 * requests.len().max(1)) + 1).min(size);
    let mut page: Page<M::Item> = (Vec::new(), String::new());
    let mut unfinished: BinaryHeap<(TimePosition, usize, usize)> = BinaryHeap::new();
    let add = |page: Page<M::Item>, items: Vec<M::Item>| {
        if items.is_empty() { page } else { merge(vec![page, (items, String::new())], size, position) }
    };
    for (shard, request) in requests.iter().enumerate() {
        let (items, next) = M::page(read(shard, request.with_paging(share, request.paging().1))?);
        page = add(page, items);
        unfinished.extend(next.parse::<TimePosition>().ok().map(|next| (next, shard, share)));
    }
    let mut refills = REFILLS_PER_SHARD * requests.len();
    while let Some((reached, shard, chunk)) = unfinished.pop() {
        let missing = size - page.0.partition_point(|item| position(item) >= reached);
        if missing == 0 || refills == 0 || page.1.parse::<TimePosition>().is_ok_and(|end| reached <= end) {
            return Ok(merge(vec![page, (Vec::new(), reached.to_string())], size, position));
        }
        refills -= 1;
        let chunk = missing.min(2 * chunk);
        let (items, next) = M::page(read(shard, requests[shard].with_paging(chunk, &reached.to_string()))?);
        page = add(page, items);
        unfinished.extend(next.parse::<TimePosition>().ok().map(|next| (next, shard, chunk)));
    }
    Ok(page)
}

/// Merges newest-first pages into one page of at most `size` items, which is also limited in bytes.
pub fn merge<T: Message>(pages: Vec<Page<T>>, size: usize, position: fn(&T) -> TimePosition) -> Page<T> {
    // A page that ended early may be followed by items that are newer than those of the other pages.
    let complete_to = pages.iter().filter_map(|(_, next)| next.parse::<TimePosition>().ok()).max();
    let mut items: Vec<T> = pages.into_iter().flat_map(|(items, _)| items).collect();
    items.retain(|item| complete_to.is_none_or(|oldest| position(item) >= oldest));
    items.sort_by_cached_key(|item| Reverse(position(item)));
    let mut bytes = 0;
    let fits = |item: &&T| {
        let has_space = bytes < MAX_PAGE_BYTES;
        bytes += item.encoded_len();
        has_space
    };
    let fitting = items.iter().take(size).take_while(fits).count();
    let next = if fitting < items.len() { items[..fitting].last().map(position) } else { complete_to };
    items.truncate(fitting);
    (items, next.map(|next| next.to_string()).unwrap_or_default())
}
