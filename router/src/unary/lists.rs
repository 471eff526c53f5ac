//! Joins the pages of all shards into one. `read` asks one shard, by its ordinal, with that shard's own page token.

use std::cmp::Reverse;
use std::sync::atomic::{AtomicBool, Ordering};

use futures_util::{StreamExt, TryStreamExt, stream};
use hansard_domain::Refusal;
use hansard_domain::limits::MAX_PAGE_BYTES;
use hansard_proto::convert::micros;
use hansard_proto::fields::{self, TimePosition};
use hansard_proto::methods::Unary;
use hansard_proto::reason;
use hansard_router_base::directory::Target;
use hansard_router_base::refuse::Fault;
use prost::Message;
use prost_types::Timestamp;

use super::Cx;

/// Shards that are asked at once.
pub(super) const AT_ONCE: usize = 16;

/// Items, and the token of the next page, which is empty after the last.
pub(super) type Page<T> = (Vec<T>, String);

/// Whether a list lacks shards, as they are on the other side of a cut.
#[derive(Default)]
pub(super) struct Reach(AtomicBool);

impl Reach {
    /// A shard's page; an empty one if the shard is out of reach.
    pub(super) async fn read<M: Unary>(&self, cx: &Cx<'_>, target: Target, request: &M) -> Result<M::Response, Fault> {
        if cx.as_of.is_some() || !cx.edge.upstream.has_lost_home_of(target) {
            match cx.read(target, request).await {
                Err(fault) if fault.has_reason(reason::OFFICE_ALONE) => {}
                Err(fault) if fault.has_reason(Refusal::OutOfReach.reason()) => {}
                page => return page,
            }
        }
        self.0.store(true, Ordering::Relaxed);
        Ok(M::Response::default())
    }

    pub(super) fn is_incomplete(&self) -> bool {
        self.0.load(Ordering::Relaxed)
    }
}

/// Lists one shard after the other. A page token is a shard's ordinal and that shard's token; `token_after` gives the
/// latter for an item.
pub(super) async fn shard_by_shard<T, F: Future<Output = Result<Page<T>, Fault>>>(
    shards: usize,
    size: usize,
    token: &str,
    read: impl Fn(usize, String) -> F,
    token_after: fn(&T) -> String,
) -> Result<Page<T>, Fault> {
    let start = token.split_once('.').and_then(|(shard, after)| Some((shard.parse::<usize>().ok()?, after)));
    let (first, after) = if token.is_empty() { (0, "") } else { start.ok_or_else(fields::bad_page_token)? };
    let reads = (first..shards).map(|shard| {
        let page = read(shard, if shard == first { after.to_owned() } else { String::new() });
        async move { (shard, page.await) }
    });
    let (mut pages, mut joined) = (stream::iter(reads).buffered(AT_ONCE), Vec::new());
    while let Some((shard, page)) = pages.next().await {
        let (mut items, mut next) = page?;
        let left = size - joined.len();
        let is_cut = items.len() > left;
        if is_cut {
            items.truncate(left);
            next = items.last().map(token_after).unwrap_or_default();
        }
        joined.extend(items);
        if is_cut || !next.is_empty() {
            return Ok((joined, format!("{shard}.{next}")));
        }
    }
    Ok((joined, String::new()))
}

/// The position of an item with this time and room.
pub(super) fn position(time: Option<Timestamp>, room: &str) -> TimePosition {
    let time_us = time.and_then(|time| micros("time", &time).ok()).unwrap_or_default();
    TimePosition { time_us, room: room.parse().unwrap_or_default() }
}

/// Merges lists that run from the newest item to the oldest. All shards get the same page token.
pub(super) async fn newest_first<T: Message, F: Future<Output = Result<Page<T>, Fault>>>(
    shards: usize,
    size: usize,
    token: &str,
    read: impl Fn(usize, String) -> F,
    position: fn(&T) -> TimePosition,
) -> Result<Page<T>, Fault> {
    let reads = (0..shards).map(|shard| read(shard, token.to_owned()));
    let pages: Vec<Page<T>> = stream::iter(reads).buffered(AT_ONCE).try_collect().await?;
    // Where a shard has stopped early, it may have more that is newer than what the others gave.
    let complete_to = pages.iter().filter_map(|(_, next)| next.parse::<TimePosition>().ok()).max();
    let mut items: Vec<T> = pages.into_iter().flat_map(|(items, _)| items).collect();
    items.retain(|item| complete_to.is_none_or(|oldest| position(item) >= oldest));
    items.sort_by_cached_key(|item| Reverse(position(item)));
    let mut bytes = 0;
    let fits = |item: &&T| {
        bytes += item.encoded_len();
        bytes - item.encoded_len() < MAX_PAGE_BYTES
    };
    let fitting = items.iter().take(size).take_while(fits).count();
    let next = if fitting < items.len() { items[..fitting].last().map(position) } else { complete_to };
    items.truncate(fitting);
    Ok((items, next.map(|next| next.to_string()).unwrap_or_default()))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Reads all pages, of which none is larger than `size`.
    async fn all<T>(size: usize, page: impl AsyncFn(&str) -> Result<Page<T>, Fault>) -> Vec<T> {
        let (mut all, mut token) = (Vec::new(), String::new());
        loop {
            let (items, next) = page(&token).await.unwrap();
            assert!(items.len() <= size);
            all.extend(items);
            if next.is_empty() {
                return all;
            }
            token = next;
        }
    }

    fn first(mut rest: Vec<i64>, most: usize, token_after: fn(&i64) -> String) -> Page<i64> {
        let next = if rest.len() > most { token_after(&rest[most - 1]) } else { String::new() };
        rest.truncate(most);
        (rest, next)
    }

    #[tokio::test]
    async fn every_item_of_every_shard_is_on_one_page() {
        let shards: [&[i64]; 4] = [&[1, 3, 5], &[], &[2, 4], &[9]];
        for size in 1..=8 {
            let read = |shard: usize, token: String| async move {
                let after = token.parse().unwrap_or(0);
                Ok(first(shards[shard].iter().copied().filter(|id| *id > after).collect(), size, i64::to_string))
            };
            let listed = all(size, async |token| shard_by_shard(4, size, token, read, i64::to_string).await).await;
            assert_eq!(listed, [1, 3, 5, 2, 4, 9], "pages of {size}");
            assert!(shard_by_shard(4, size, "x", read, i64::to_string).await.is_err());
        }
    }

    #[tokio::test]
    async fn items_of_all_shards_come_by_time_and_each_once_though_a_shard_stops_early() {
        fn at(time_us: &i64) -> TimePosition {
            TimePosition { time_us: *time_us, room: Default::default() }
        }
        let shards: [&[i64]; 3] = [&[9, 6, 5, 4, 1], &[], &[8, 7, 2]];
        for (size, of_a_shard) in (1..=9).flat_map(|size| (1..=size).map(move |most| (size, most))) {
            let read = |shard: usize, token: String| async move {
                let before = token.parse().map_or(i64::MAX, |before: TimePosition| before.time_us);
                let rest = shards[shard].iter().copied().filter(|time| *time < before).collect();
                Ok(first(rest, of_a_shard, |time| at(time).to_string()))
            };
            let listed = all(size, async |token| newest_first(3, size, token, read, at).await).await;
            assert_eq!(listed, [9, 8, 7, 6, 5, 4, 2, 1], "pages of {size}, of a shard {of_a_shard}");
        }
    }
}
