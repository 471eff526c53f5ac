//! Answers searches: the index supplies candidates, and the audit log decides which of them are shown.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::try_join_all;
use hansard_domain::limits::{MAX_SEARCH_PAGE, MAX_SEARCH_PAGE_BYTES};
use hansard_domain::part::Part;
use hansard_domain::{Content, PersonId, RoomId, ShardId};
use hansard_proto::cluster::v1 as wire;
use hansard_proto::convert::{bytes, id_of_bytes};
use hansard_proto::rpc::Status;
use hansard_proto::{reason, status};
use hansard_record::{Record, RecordError, SearchHandler};
use hansard_runtime::{Clock, panics};
use tokio::sync::{Notify, Semaphore};
use tokio::task::block_in_place;
use tonic::Code;

use crate::error::SearchError;
use crate::excerpt::excerpt;
use crate::find::{Audience, Hit};
use crate::index::Index;
use crate::query::SearchQuery;
use crate::tokenizer::match_ranges;

/// The number of extra candidates to fetch, because some may no longer be visible.
const EXTRA_CANDIDATES: usize = 10;

/// The maximum number of index queries for one page. If the page is still not full, the next page continues from there.
const MAX_ROUNDS: usize = 10;

/// The maximum number of concurrent index queries, each of which is limited by memory bandwidth.
const MAX_CONCURRENT_QUERIES: usize = 2;

/// How long a user's search waits for a shard. This is longer than an election takes.
const SHARD_TIMEOUT: Duration = Duration::from_millis(2_500);
/// The shorter timeout after one shard has timed out, because a router waits only 5 seconds for the whole search.
const LATER_TIMEOUT: Duration = Duration::from_millis(700);

/// What one search could not read.
struct Unreachable {
    shards: BTreeSet<ShardId>,
    /// Whether a hit is in archived history that is unavailable.
    has_archived_hits: bool,
    /// Whether partial results are allowed. An auditor's search fails instead, because its results count as complete.
    is_allowed: bool,
}

impl Unreachable {
    /// Runs one read for each shard, and joins the responses that arrive in time.
    async fn gather<T>(
        &mut self,
        reads: Vec<(ShardId, impl Future<Output = Result<Vec<T>, RecordError>>)>,
    ) -> Result<Vec<T>, Status> {
        let limit = match (self.is_allowed, self.shards.is_empty()) {
            (false, _) => Duration::MAX,
            (true, true) => SHARD_TIMEOUT,
            (true, false) => LATER_TIMEOUT,
        };
        let mut timed = Vec::new();
        for (shard, read) in reads {
            timed.push(async move { tokio::time::timeout(limit, read).await.ok().transpose().map(|it| (shard, it)) });
        }
        let responses = try_join_all(timed).await.map_err(failed)?;
        self.shards.extend(responses.iter().filter(|(_, response)| response.is_none()).map(|(shard, _)| *shard));
        Ok(responses.into_iter().filter_map(|(_, response)| response).flatten().collect())
    }
}

pub(crate) struct SearchService {
    pub(crate) record: Record,
    part: Part,
    pub(crate) index: Arc<Index>,
    clock: Arc<dyn Clock>,
    permits: Arc<Semaphore>,
    /// Notified when a query fails. The index must then be reopened, which checks it for damage.
    pub(crate) index_failed: Notify,
}

impl SearchService {
    pub(crate) fn new(record: Record, part: Part, index: Arc<Index>, clock: Arc<dyn Clock>) -> Self {
        Self {
            record,
            part,
            index,
            clock,
            permits: Arc::new(Semaphore::new(MAX_CONCURRENT_QUERIES)),
            index_failed: Notify::new(),
        }
    }

    /// Returns the shards to search for a node that names none. Such a node is too old to merge results, and would
    /// present those of one part as complete.
    async fn all_shards(&self) -> Result<Vec<ShardId>, Status> {
        if self.part != Part::ONLY {
            let why = "search is unavailable because the index is split into parts; upgrade all nodes";
            return Err(status::retryable(Code::Unavailable, reason::SEARCH_UNAVAILABLE, why, status::DEFAULT_RETRY));
        }
        self.record.room_shards().await.map_err(failed)
    }

    async fn find(&self, query: &Arc<SearchQuery>, audience: &Audience, limit: usize) -> Result<Vec<Hit>, Status> {
        let permit = self.permits.clone().acquire_owned().await.expect("it is never closed");
        let (index, query, audience) = (self.index.clone(), query.clone(), audience.clone());
        let search = move || {
            // The blocking task continues if the caller is cancelled, so it must own the permit.
            let _permit = permit;
            panics::contain(|| index.find(&query, &audience, limit)).unwrap_or(Err(SearchError::Damaged))
        };
        let found = tokio::task::spawn_blocking(search).await.map_err(failed).and_then(|found| found.map_err(failed));
        found.inspect_err(|_| self.index_failed.notify_one())
    }

    /// Reads the hits that the user may see, keyed by room and seq. For an auditor, reads the exact versions that
    /// matched.
    async fn read_visible(
        &self,
        person: PersonId,
        shards: &HashMap<RoomId, ShardId>,
        found: &[Hit],
        audit_access: Option<&wire::Looking>,
        unreachable: &mut Unreachable,
    ) -> Result<HashMap<(RoomId, u64), (wire::Entry, u32)>, Status> {
        let mut by_shard: BTreeMap<ShardId, Vec<(RoomId, u64)>> = BTreeMap::new();
        for hit in found {
            if let Some(shard) = shards.get(&hit.room) {
                by_shard.entry(*shard).or_default().push((hit.room, seq_to_read(hit, audit_access)));
            }
        }
        let reads =
            by_shard.iter().map(|(shard, places)| (*shard, self.record.messages(*shard, person, places, audit_access)));
        let reads = reads.collect();
        let messages = unreachable.gather(reads).await?;
        unreachable.has_archived_hits |= messages.iter().any(|message| message.entry.is_none());
        let read_visible = messages.into_iter().filter_map(|message| {
            let (room, entry) = (id_of_bytes("room", &message.room).ok()?, message.entry?);
            Some(((room, entry.seq), (entry, message.state)))
        });
        Ok(read_visible.collect())
    }
}

impl SearchHandler for SearchService {
    fn searched_us(&self) -> i64 {
        self.index.searched_us()
    }

    fn shards(&self) -> Vec<ShardId> {
        self.index.room_shards()
    }

    async fn answer(
        &self,
        person: PersonId,
        search: wire::Search,
        shards: Vec<ShardId>,
        audit_access: Option<wire::Looking>,
    ) -> Result<wire::Found, Status> {
        let audit_access = audit_access.as_ref();
        let mut query = SearchQuery::read(&search)?;
        query.is_audit = audit_access.is_some();
        let rooms: Vec<RoomId> =
            search.rooms.iter().map(|room| id_of_bytes("rooms", room)).collect::<Result<_, _>>()?;
        // Read this before querying, so that the query covers at least the entries up to this time.
        let searched_us = self.index.searched_us();
        let mut unreachable =
            Unreachable { shards: BTreeSet::new(), has_archived_hits: false, is_allowed: audit_access.is_none() };
        let shards = if shards.is_empty() { self.all_shards().await? } else { shards };
        let now_us = self.clock.now_us();
        let lagging: BTreeSet<_> = shards.iter().copied().filter(|id| self.index.is_far_behind(*id, now_us)).collect();
        // The web client sends such a query at each sign-in, to learn whether search is available.
        if !query.is_audit && self.index.is_before_all_texts(&query) {
            return Ok(wire::Found { searched_us, incomplete: !lagging.is_empty(), ..Default::default() });
        }
        let reads = shards
            .into_iter()
            .map(|shard| (shard, self.record.visible_rooms(shard, person, &rooms, audit_access)))
            .collect();
        let visible_rooms = unreachable.gather(reads).await?;
        let shards: HashMap<RoomId, ShardId> =
            visible_rooms.iter().map(|visible| (visible.room, visible.shard)).collect();
        let (mut messages, mut weight, mut last) = (Vec::new(), 0, None);
        'rounds: for _ in 0..MAX_ROUNDS {
            let reachable = visible_rooms.iter().filter(|visible| !unreachable.shards.contains(&visible.shard));
            let audience = Audience::of(reachable.map(|visible| (visible.room, visible.sight.clone())).collect());
            let left = query.limit - messages.len();
            let limit = (left + EXTRA_CANDIDATES).min(MAX_SEARCH_PAGE);
            let found = self.find(&Arc::new(query.clone()), &audience, limit).await?;
            let shown = self.read_visible(person, &shards, &found, audit_access, &mut unreachable).await?;
            for hit in &found {
                query.after = Some(hit.key);
                // The version that matched must be the one that the user sees now. Auditors see all versions.
                let entry = shown.get(&(hit.room, seq_to_read(hit, audit_access)));
                let entry = entry.filter(|(entry, _)| audit_access.is_some() || entry.changed_by_seq == hit.edit);
                let Some((entry, state)) = entry else { continue };
                if messages.len() == query.limit || weight >= MAX_SEARCH_PAGE_BYTES {
                    // Offer another page only if there is a further visible hit, so that hidden hits are not revealed.
                    query.after = last;
                    break 'rounds;
                }
                (weight, last) = (weight + entry.content.len(), Some(hit.key));
                messages.push(block_in_place(|| message(hit, entry, *state, &query)));
            }
            if found.len() < limit {
                query.after = None;
                break 'rounds;
            }
        }
        let next = query.after.map(|place| place.encode().into()).unwrap_or_default();
        let incomplete = unreachable.has_archived_hits
            || !unreachable.shards.is_empty()
            || shards.values().any(|shard| lagging.contains(shard));
        Ok(wire::Found { messages, next, searched_us, in_scope: audit_access.is_some(), incomplete })
    }
}

/// Returns the seq by which a hit is read: the message's, or for an auditor that of the entry with the matching text.
fn seq_to_read(found: &Hit, audit_access: Option<&wire::Looking>) -> u64 {
    if audit_access.is_some() && found.edit > 0 { found.edit } else { found.seq }
}

fn message(hit: &Hit, entry: &wire::Entry, state: u32, query: &SearchQuery) -> wire::FoundMessage {
    let content = Content::decode(&entry.content).unwrap_or_default();
    let text = content.typed().filter(|text| !text.is_empty()).collect::<Vec<_>>().join(" · ");
    let excerpt = excerpt(&text, &match_ranges(&text, &query.phrases));
    wire::FoundMessage {
        room: bytes(hit.room),
        entry: Some(entry.clone()),
        excerpt,
        key: hit.key.encode().into(),
        state,
    }
}

/// Logs the error and returns a retryable status, since another search worker may succeed.
fn failed(error: impl std::fmt::Display) -> Status {
    tracing::warn!(%error, "a search failed");
    let why = "the search failed; try again";
    status::retryable(Code::Unavailable, reason::SEARCH_UNAVAILABLE, why, status::DEFAULT_RETRY)
}
