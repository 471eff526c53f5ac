//! Serves reads that span shards. Each node gets one call for all shards that it leads, and a shard gets its own call
//! only if that fails.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::{AtomicBool, Ordering};

use bytes::Bytes;
use futures_util::future::BoxFuture;
use futures_util::stream::{self, BoxStream, StreamExt};
use hansard_domain::limits::MAX_PAGE;
use hansard_domain::{NodeId, Refusal};
use hansard_proto::lists::{List, Order, Page, merge};
use hansard_proto::methods::Unary;
use hansard_proto::{fields, reason};
use hansard_router_base::directory::Target;
use hansard_router_base::refuse::{Fault, unexpected_response};
use hansard_router_base::upstream::{BatchedRead, ShardReply};
use prost::Message;

use super::Cx;

const CONCURRENT_SHARDS: usize = 16;

/// A node's smallest share of a page, in items. Pages of the default size never need a second call.
const MIN_SHARE: usize = 128;

/// Target shards, each with its encoded request.
type Requests = Vec<(Target, Bytes)>;

/// The cluster access that list reads need. Tests replace it with a fake.
trait Source: Sync {
    /// The leader of each shard, by ordinal.
    fn leaders(&self) -> Vec<Option<NodeId>>;
    /// Makes one call per node, for at most `limit` items each. Returns one reply per request.
    fn by_node(&self, requests: Requests, limit: usize) -> BoxFuture<'_, Result<Vec<ShardReply>, Fault>>;
    /// Makes one call per shard, with retries. Yields the responses in request order.
    fn by_shard(&self, requests: Requests) -> BoxStream<'_, Result<Bytes, Fault>>;
    /// Records that a shard has left out items.
    fn note_incomplete(&self) {}
}

struct Nodes<'a> {
    cx: &'a Cx<'a>,
    method: &'static str,
    /// If present, shards behind a network partition count as empty, and set this flag.
    incomplete: Option<&'a AtomicBool>,
}

impl Nodes<'_> {
    async fn read(&self, target: Target, request: Bytes) -> Result<Bytes, Fault> {
        let read = self.cx.read_encoded(target, self.method, request.to_vec());
        let Some(incomplete) = self.incomplete else { return read.await };
        if self.cx.as_of.is_some() || !self.cx.edge.upstream.is_home_unreachable(target) {
            match read.await {
                Err(fault) if fault.has_reason(reason::OFFICE_ALONE) => {}
                Err(fault) if fault.has_reason(Refusal::OutOfReach.reason()) => {}
                page => return page,
            }
        }
        incomplete.store(true, Ordering::Relaxed);
        Ok(Bytes::new())
    }
}

impl Source for Nodes<'_> {
    fn leaders(&self) -> Vec<Option<NodeId>> {
        let directory = &self.cx.edge.directory();
        (0..directory.shards()).map(|shard| directory.route(Target::Ordinal(shard))?.leader).collect()
    }

    fn by_node(&self, requests: Requests, limit: usize) -> BoxFuture<'_, Result<Vec<ShardReply>, Fault>> {
        let read = BatchedRead { method: self.method, requests, limit, as_of: self.cx.as_of.is_some() };
        Box::pin(async move { self.cx.edge.upstream.read_shards(self.cx.who, read).await.map_err(Fault::Node) })
    }

    fn by_shard(&self, requests: Requests) -> BoxStream<'_, Result<Bytes, Fault>> {
        let reads = stream::iter(requests).map(move |(target, request)| self.read(target, request));
        reads.buffered(CONCURRENT_SHARDS).boxed()
    }

    fn note_incomplete(&self) {
        if let Some(incomplete) = self.incomplete {
            incomplete.store(true, Ordering::Relaxed);
        }
    }
}

/// Returns a page of a list that spans all shards.
pub(super) async fn serve<M: List>(cx: &Cx<'_>, request: &M) -> Result<M::Response, Fault> {
    let incomplete = AtomicBool::new(false);
    let nodes = Nodes { cx, method: M::PATH, incomplete: Some(&incomplete) };
    // The token may come from a router that has learned of a new shard earlier.
    if matches!(M::ORDER, Order::ShardByShard(_))
        && parse_token(request.paging().1).is_some_and(|(shard, _)| shard >= cx.edge.directory().shards())
    {
        cx.require_all_shards().await?;
    }
    let page = read_page(&nodes, request).await?;
    Ok(M::response(page, incomplete.load(Ordering::Relaxed)))
}

/// Serves list requests that together select at most one page. Also returns whether a shard was unreachable.
pub(super) async fn read_reachable<M: List>(
    cx: &Cx<'_>,
    requests: Vec<(Target, M)>,
) -> Result<(Vec<M::Response>, bool), Fault> {
    let incomplete = AtomicBool::new(false);
    let nodes = Nodes { cx, method: M::PATH, incomplete: Some(&incomplete) };
    let requests = requests.into_iter().map(|(target, request)| (target, encode(&request))).collect();
    let responses = gather(&nodes, requests, MAX_PAGE + 1).await?;
    Ok((decode_all(responses)?, incomplete.load(Ordering::Relaxed)))
}

/// Returns the response of each target to a request that is not a paged list.
pub(super) async fn read_all<M: Unary>(
    cx: &Cx<'_>,
    targets: Vec<Target>,
    request: &M,
) -> Result<Vec<M::Response>, Fault> {
    let (nodes, request) = (Nodes { cx, method: M::PATH, incomplete: None }, encode(request));
    let requests = targets.into_iter().map(|target| (target, request.clone())).collect();
    decode_all(gather(&nodes, requests, 0).await?)
}

fn encode(message: &impl Message) -> Bytes {
    message.encode_to_vec().into()
}

fn decode<T: Message + Default>(response: Bytes) -> Result<T, Fault> {
    T::decode(response).map_err(|_| unexpected_response())
}

fn decode_all<T: Message + Default>(responses: Vec<Bytes>) -> Result<Vec<T>, Fault> {
    responses.into_iter().map(decode).collect()
}

fn select(requests: Requests, replies: &[ShardReply], wanted: fn(&ShardReply) -> bool) -> Requests {
    requests.into_iter().zip(replies).filter_map(|(request, reply)| wanted(reply).then_some(request)).collect()
}

/// Returns one response per request. A shard that its node's batched call did not answer gets its own call.
async fn gather(source: &dyn Source, requests: Requests, limit: usize) -> Result<Vec<Bytes>, Fault> {
    let replies = source.by_node(requests.clone(), limit).await?;
    let mut retries = source.by_shard(select(requests, &replies, |reply| !matches!(reply, ShardReply::Response(_))));
    let mut responses = Vec::new();
    for reply in replies {
        responses.push(match reply {
            ShardReply::Response(response) => response,
            ShardReply::Skipped | ShardReply::Failed => retries.next().await.ok_or_else(unexpected_response)??,
        });
    }
    Ok(responses)
}

async fn read_page<M: List>(source: &dyn Source, request: &M) -> Result<Page<M::Item>, Fault> {
    let size = fields::page_size(request.paging().0)? as usize;
    match M::ORDER {
        Order::ShardByShard(token_after) => shard_by_shard(source, request, size, token_after).await,
        Order::NewestFirst(position) => {
            let encoded = encode(request);
            let requests = (0..source.leaders().len()).map(|shard| (Target::Ordinal(shard), encoded.clone())).collect();
            let responses: Vec<M::Response> = decode_all(gather(source, requests, size).await?)?;
            if responses.iter().any(M::is_incomplete) {
                source.note_incomplete();
            }
            Ok(merge(responses.into_iter().map(M::page).collect(), size, position))
        }
    }
}

/// The requests for these shards. Only the first one continues from a token.
fn requests_from<M: List>(request: &M, size: usize, shards: &[usize], token: &str) -> Requests {
    let [first, others] = [token, ""].map(|token| encode(&request.with_paging(size, token)));
    let encoded = std::iter::once(first).chain(std::iter::repeat(others));
    shards.iter().copied().map(Target::Ordinal).zip(encoded).collect()
}

fn parse_token(token: &str) -> Option<(usize, String)> {
    token.split_once('.').and_then(|(shard, after)| Some((shard.parse().ok()?, after.to_owned())))
}

/// Lists one shard after the other. A pagination token is a shard's ordinal and that shard's token.
///
/// If every node returned a full page, most items would be discarded. So each node is asked for a quarter more than an
/// even share, and a node that has more items is asked once more for the rest.
async fn shard_by_shard<M: List>(
    source: &dyn Source,
    request: &M,
    size: usize,
    token_after: fn(&M::Item) -> String,
) -> Result<Page<M::Item>, Fault> {
    let (leaders, token) = (source.leaders(), request.paging().1);
    let (mut shard, mut after) =
        if token.is_empty() { (0, String::new()) } else { parse_token(token).ok_or_else(fields::bad_page_token)? };
    let nodes = leaders.iter().skip(shard).collect::<BTreeSet<_>>().len().max(1);
    // Request one item more than the page size, to detect whether there is another page.
    let share = (size + 1).min(MIN_SHARE.max(5 * size / (4 * nodes)));
    let shards: Vec<usize> = (shard..leaders.len()).collect();
    let requests = requests_from(request, size, &shards, &after);
    let replies = source.by_node(requests.clone(), share).await?;
    let mut retries = source.by_shard(select(requests, &replies, |reply| *reply == ShardReply::Failed));
    let mut replies: BTreeMap<usize, ShardReply> = shards.into_iter().zip(replies).collect();
    let (mut joined, mut requested_again) = (Vec::new(), BTreeSet::<Option<NodeId>>::new());
    while shard < leaders.len() {
        let (leader, left) = (leaders[shard], size - joined.len());
        let (response, was_rationed) = match replies.remove(&shard) {
            Some(ShardReply::Response(response)) => (response, share < size && !requested_again.contains(&leader)),
            Some(ShardReply::Failed) => (retries.next().await.ok_or_else(unexpected_response)??, false),
            Some(ShardReply::Skipped) | None => {
                requested_again.insert(leader);
                let rest: Vec<usize> = (shard..leaders.len())
                    .filter(|other| leaders[*other] == leader)
                    .filter(|other| matches!(replies.get(other), Some(ShardReply::Skipped) | None))
                    .collect();
                let mut requests = requests_from(request, left + 1, &rest, &after);
                let more = source.by_node(requests.clone(), left + 1).await?;
                // `retries` covers only the failures of the first round.
                replies.extend(rest.into_iter().zip(more).filter(|(_, reply)| *reply != ShardReply::Failed));
                if let Some(ShardReply::Response(response)) = replies.remove(&shard) {
                    (response, false)
                } else {
                    requests.truncate(1);
                    (source.by_shard(requests).next().await.ok_or_else(unexpected_response)??, false)
                }
            }
        };
        let (mut items, mut next) = M::page(decode(response)?);
        let overflows = items.len() > left;
        if overflows {
            items.truncate(left);
            next = items.last().map(token_after).unwrap_or_default();
        }
        joined.extend(items);
        if !overflows && next.is_empty() {
            shard += 1;
        } else if joined.len() == size || !was_rationed {
            return Ok((joined, format!("{shard}.{next}")));
        }
        after = next;
    }
    Ok((joined, String::new()))
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::AtomicUsize;

    use hansard_proto::convert::{micros, timestamp};
    use hansard_proto::fields::TimePosition;
    use hansard_proto::lists::read_shards;
    use hansard_proto::v1;

    use super::*;

    const NODES: usize = 3;

    /// A list of numbers. Each shard holds its numbers in descending order.
    trait Numbers: List {
        fn item(number: i64) -> Self::Item;
        fn number(item: Self::Item) -> i64;
        fn token(number: i64) -> String;
    }

    impl Numbers for v1::ListRoomsRequest {
        fn item(number: i64) -> v1::Room {
            v1::Room { id: number.to_string(), ..Default::default() }
        }
        fn number(item: v1::Room) -> i64 {
            item.id.parse().unwrap()
        }
        fn token(number: i64) -> String {
            number.to_string()
        }
    }

    impl Numbers for v1::ListInboxRequest {
        fn item(number: i64) -> v1::Mention {
            v1::Mention { time: Some(timestamp(number)), ..Default::default() }
        }
        fn number(item: v1::Mention) -> i64 {
            micros("time", &item.time.unwrap()).unwrap()
        }
        fn token(time_us: i64) -> String {
            TimePosition { time_us, room: Default::default() }.to_string()
        }
    }

    /// Nodes that run the real merge code, and count their calls and the items that they read.
    #[derive(Default)]
    struct Fake<M> {
        request: M,
        shards: Vec<Vec<i64>>,
        /// Shards that fail in a batch, as after a change of leader or on an older node.
        failing: Vec<usize>,
        /// A shard's page ends early after this many items.
        max_items: Option<usize>,
        calls: AtomicUsize,
        items: AtomicUsize,
    }

    fn ordinal(target: Target) -> usize {
        let Target::Ordinal(shard) = target else { unreachable!() };
        shard
    }

    impl<M: Numbers> Fake<M> {
        fn even(shards: usize, items: i64) -> Self {
            let of_shard = |shard| (1..=items).rev().skip(shard).step_by(shards).collect::<Vec<_>>();
            Self { shards: (0..shards).map(of_shard).collect(), ..Self::default() }
        }

        fn read(&self, target: Target, request: &M) -> M::Response {
            let (size, token) = request.paging();
            let size = (size as usize).min(self.max_items.unwrap_or(MAX_PAGE));
            let before = token.split('.').next().unwrap().parse().unwrap_or(i64::MAX);
            let rest: Vec<i64> = self.shards[ordinal(target)].iter().copied().filter(|item| *item < before).collect();
            let next = if rest.len() > size { M::token(rest[size - 1]) } else { String::new() };
            self.items.fetch_add(rest.len().min(size), Ordering::Relaxed);
            M::response((rest.into_iter().take(size).map(M::item).collect(), next), false)
        }

        /// Reads all pages. Returns all items, and the number of pages.
        async fn list(&self, size: usize) -> (Vec<i64>, usize) {
            let (mut all, mut pages, mut token) = (Vec::new(), 0, String::new());
            loop {
                let (items, next) = read_page(self, &self.request.with_paging(size, &token)).await.unwrap();
                assert!(items.len() <= size);
                assert!(items.len() == size || next.is_empty() || self.max_items.is_some(), "pages are full");
                all.extend(items.into_iter().map(M::number));
                pages += 1;
                if next.is_empty() {
                    return (all, pages);
                }
                token = next;
            }
        }

        fn counts(&self) -> (usize, usize) {
            (self.calls.load(Ordering::Relaxed), self.items.load(Ordering::Relaxed))
        }
    }

    impl<M: Numbers> Source for Fake<M> {
        fn leaders(&self) -> Vec<Option<NodeId>> {
            (0..self.shards.len()).map(|shard| Some((shard % NODES) as NodeId)).collect()
        }

        fn by_node(&self, requests: Requests, limit: usize) -> BoxFuture<'_, Result<Vec<ShardReply>, Fault>> {
            let mut replies = vec![ShardReply::Failed; requests.len()];
            for node in 0..NODES {
                let leads = |shard: usize| shard % NODES == node && !self.failing.contains(&shard);
                let own: Vec<usize> = (0..requests.len()).filter(|index| leads(ordinal(requests[*index].0))).collect();
                let decoded: Vec<M> = own.iter().map(|index| decode(requests[*index].1.clone()).unwrap()).collect();
                self.calls.fetch_add(usize::from(!own.is_empty()), Ordering::Relaxed);
                let read = |index: usize, request: M| Ok::<_, ()>(self.read(requests[own[index]].0, &request));
                let mut responses = read_shards(&decoded, limit, read).unwrap().into_iter();
                for index in own {
                    replies[index] =
                        responses.next().map_or(ShardReply::Skipped, |page| ShardReply::Response(encode(&page)));
                }
            }
            Box::pin(std::future::ready(Ok(replies)))
        }

        fn by_shard(&self, requests: Requests) -> BoxStream<'_, Result<Bytes, Fault>> {
            let read = move |(target, request): (Target, Bytes)| {
                self.calls.fetch_add(1, Ordering::Relaxed);
                decode::<M>(request).map(|request| encode(&self.read(target, &request)))
            };
            stream::iter(requests).map(read).boxed()
        }
    }

    type Rooms = Fake<v1::ListRoomsRequest>;
    type Inbox = Fake<v1::ListInboxRequest>;

    #[tokio::test]
    async fn lists_return_each_item_once_despite_failed_shards_and_short_pages() {
        let shards = vec![vec![11, 6, 5, 4, 1], vec![], vec![8, 7], vec![10, 9, 2], vec![], vec![3], vec![]];
        for failing in [vec![], vec![3], vec![0, 3, 6], (0..7).collect()] {
            for (size, max_items) in (1..=12).flat_map(|size| [None, Some(1), Some(2)].map(|max| (size, max))) {
                let rooms = Rooms { shards: shards.clone(), failing: failing.clone(), max_items, ..Rooms::default() };
                assert_eq!(rooms.list(size).await.0, shards.concat());
                let inbox = Inbox { shards: shards.clone(), failing: failing.clone(), max_items, ..Inbox::default() };
                assert_eq!(inbox.list(size).await.0, (1..=11).rev().collect::<Vec<i64>>());
            }
        }
    }

    #[tokio::test]
    async fn list_pagination_tokens_keep_their_released_format() {
        let rooms = Rooms::even(2, 8);
        let (items, next) = read_page(&rooms, &rooms.request.with_paging(2, "0.4")).await.unwrap();
        assert_eq!((items[0].id.as_str(), next.as_str()), ("2", "1.7"));
        assert!(read_page(&rooms, &rooms.request.with_paging(2, "x")).await.is_err());
    }

    #[tokio::test]
    async fn list_continues_into_a_shard_that_was_added_between_pages() {
        let mut rooms = Rooms::even(2, 4);
        let (_, next) = read_page(&rooms, &rooms.request.with_paging(3, "")).await.unwrap();
        rooms.shards.push(vec![9]);
        let (rest, next) = read_page(&rooms, &rooms.request.with_paging(3, &next)).await.unwrap();
        assert_eq!(
            (rest.into_iter().map(|room| room.id).collect::<Vec<_>>().join(" "), next),
            ("1 9".into(), "".into())
        );
    }

    #[tokio::test]
    async fn a_short_list_calls_each_node_once_at_any_number_of_shards() {
        for shards in [12, 120] {
            let (rooms, inbox) = (Rooms::even(shards, 20), Inbox::even(shards, 20));
            assert_eq!((rooms.list(MAX_PAGE).await.1, inbox.list(50).await.1), (1, 1));
            assert_eq!((rooms.counts(), inbox.counts()), ((NODES, 20), (NODES, 20)));
        }
    }

    #[tokio::test]
    async fn a_room_list_reads_at_most_twice_what_it_returns() {
        for (shards, items) in [(12, 200), (12, 2_000), (12, 20_000), (120, 2_000), (120, 20_000)] {
            let rooms = Rooms::even(shards, items);
            let ((listed, pages), (calls, read)) = (rooms.list(MAX_PAGE).await, rooms.counts());
            assert_eq!(listed, rooms.shards.concat());
            assert!(read <= 2 * listed.len(), "read {read} of {items} items in {shards} shards");
            assert!(calls <= 2 * NODES * pages, "{calls} calls for {pages} pages");
        }
    }

    #[tokio::test]
    async fn an_inbox_page_reads_at_most_two_pages_per_node() {
        for (shards, items) in [(12, 2_000), (12, 20_000), (120, 20_000)] {
            let inbox = Inbox::even(shards, items);
            let (page, _) = read_page(&inbox, &inbox.request.with_paging(100, "")).await.unwrap();
            let (calls, read) = inbox.counts();
            assert_eq!((page.len(), calls), (100, NODES));
            assert!(read <= 2 * NODES * 100, "read {read} of {items} items in {shards} shards");
        }
    }
}
