//! Answers searches: the index supplies candidates, and the audit log decides which of them are shown.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::try_join_all;
use hansard_domain::limits::{MAX_FOUND, MAX_FOUND_BYTES};
use hansard_domain::{Content, PersonId, RoomId, ShardId};
use hansard_proto::cluster::v1 as wire;
use hansard_proto::convert::{bytes, id_of_bytes};
use hansard_proto::rpc::Status;
use hansard_proto::{reason, status};
use hansard_record::{Record, RecordError, SearchHandler};
use tokio::sync::{Notify, Semaphore};
use tokio::task::block_in_place;
use tonic::Code;

use crate::excerpt::excerpt;
use crate::find::{Audience, Hit};
use crate::index::Index;
use crate::query::SearchQuery;
use crate::tokenizer::places;

/// The number of extra candidates to fetch, because some may no longer be visible.
const SPARE: usize = 10;

/// The maximum number of index queries for one page. If the page is still not full, the next page continues from there.
const ROUNDS: usize = 10;

/// The maximum number of concurrent index queries, each of which is limited by memory bandwidth.
const AT_ONCE: usize = 2;

/// How long a user's search waits for a shard. This is longer than an election takes.
const SHARD_TIMEOUT: Duration = Duration::from_millis(2_500);
/// The shorter timeout after one shard has timed out, because a router waits only 5 seconds for the whole search.
const LATER_TIMEOUT: Duration = Duration::from_millis(700);

/// The shards that one search could not read.
struct Unreachable {
    shards: BTreeSet<ShardId>,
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
        let answers = try_join_all(timed).await.map_err(failed)?;
        self.shards.extend(answers.iter().filter(|(_, answer)| answer.is_none()).map(|(shard, _)| *shard));
        Ok(answers.into_iter().filter_map(|(_, answer)| answer).flatten().collect())
    }
}

/// Answers searches from the index and the audit log.
pub(crate) struct SearchService {
    pub(crate) record: Record,
    pub(crate) index: Arc<Index>,
    turns: Arc<Semaphore>,
    /// Notified when a query fails. The index must then be reopened, which checks it for damage.
    pub(crate) fails: Notify,
}

impl SearchService {
    pub(crate) fn new(record: Record, index: Arc<Index>) -> Self {
        Self { record, index, turns: Arc::new(Semaphore::new(AT_ONCE)), fails: Notify::new() }
    }

    async fn find(&self, wanted: &Arc<SearchQuery>, audience: &Audience, limit: usize) -> Result<Vec<Hit>, Status> {
        let turn = self.turns.clone().acquire_owned().await.expect("it is never closed");
        let (index, wanted, audience) = (self.index.clone(), wanted.clone(), audience.clone());
        let search = move || {
            // The blocking task continues if the caller is cancelled, so it must own the permit.
            let _turn = turn;
            index.find(&wanted, &audience, limit)
        };
        let found = tokio::task::spawn_blocking(search).await.map_err(failed).and_then(|found| found.map_err(failed));
        found.inspect_err(|_| self.fails.notify_one())
    }

    /// Reads the hits that the user may see, keyed by room and seq. For an auditor, reads the exact versions that
    /// matched.
    async fn shown(
        &self,
        person: PersonId,
        shards: &HashMap<RoomId, ShardId>,
        found: &[Hit],
        looking: Option<&wire::Looking>,
        unreachable: &mut Unreachable,
    ) -> Result<HashMap<(RoomId, u64), (wire::Entry, u32)>, Status> {
        let mut by_shard: BTreeMap<ShardId, Vec<(RoomId, u64)>> = BTreeMap::new();
        for one in found {
            if let Some(shard) = shards.get(&one.room) {
                by_shard.entry(*shard).or_default().push((one.room, place(one, looking)));
            }
        }
        let asked =
            by_shard.iter().map(|(shard, places)| (*shard, self.record.messages(*shard, person, places, looking)));
        let asked = asked.collect();
        let shown = unreachable.gather(asked).await?.into_iter().filter_map(|message| {
            let (room, entry) = (id_of_bytes("room", &message.room).ok()?, message.entry?);
            Some(((room, entry.seq), (entry, message.state)))
        });
        Ok(shown.collect())
    }
}

impl SearchHandler for SearchService {
    fn searched_us(&self) -> i64 {
        self.index.searched_us()
    }

    async fn answer(
        &self,
        person: PersonId,
        search: wire::Search,
        looking: Option<wire::Looking>,
    ) -> Result<wire::Found, Status> {
        let looking = looking.as_ref();
        let mut wanted = SearchQuery::read(&search)?;
        wanted.is_audit = looking.is_some();
        let rooms: Vec<RoomId> =
            search.rooms.iter().map(|room| id_of_bytes("rooms", room)).collect::<Result<_, _>>()?;
        // Read this before querying, so that the query covers at least the entries up to this time.
        let searched_us = self.index.searched_us();
        let mut unreachable = Unreachable { shards: BTreeSet::new(), is_allowed: looking.is_none() };
        let all = self.record.room_shards().await.map_err(failed)?.into_iter();
        let asked = all.map(|shard| (shard, self.record.sights(shard, person, &rooms, looking))).collect();
        let sighted = unreachable.gather(asked).await?;
        let shards: HashMap<RoomId, ShardId> = sighted.iter().map(|of| (of.room, of.shard)).collect();
        let (mut messages, mut weight, mut last) = (Vec::new(), 0, None);
        'rounds: for _ in 0..ROUNDS {
            let reachable = sighted.iter().filter(|of| !unreachable.shards.contains(&of.shard));
            let audience = Audience::of(reachable.map(|of| (of.room, of.sight.clone())).collect());
            let left = wanted.limit - messages.len();
            let limit = (left + SPARE).min(MAX_FOUND);
            let found = self.find(&Arc::new(wanted.clone()), &audience, limit).await?;
            let shown = self.shown(person, &shards, &found, looking, &mut unreachable).await?;
            for one in &found {
                wanted.after = Some(one.place);
                // The version that matched must be the one that the user sees now. Auditors see all versions.
                let entry = shown.get(&(one.room, place(one, looking)));
                let entry = entry.filter(|(entry, _)| looking.is_some() || entry.changed_by_seq == one.edit);
                let Some((entry, state)) = entry else { continue };
                if messages.len() == wanted.limit || weight >= MAX_FOUND_BYTES {
                    // Offer another page only if there is a further visible hit, so that hidden hits are not revealed.
                    wanted.after = last;
                    break 'rounds;
                }
                (weight, last) = (weight + entry.content.len(), Some(one.place));
                messages.push(block_in_place(|| message(one.room, entry, *state, &wanted)));
            }
            if found.len() < limit {
                wanted.after = None;
                break 'rounds;
            }
        }
        let next = wanted.after.map(|place| place.write().into()).unwrap_or_default();
        let (in_scope, incomplete) = (looking.is_some(), !unreachable.shards.is_empty());
        Ok(wire::Found { messages, next, searched_us, in_scope, incomplete })
    }
}

/// Returns the seq by which a hit is read: the message's, or for an auditor that of the entry with the matching text.
fn place(found: &Hit, looking: Option<&wire::Looking>) -> u64 {
    if looking.is_some() && found.edit > 0 { found.edit } else { found.seq }
}

fn message(room: RoomId, entry: &wire::Entry, state: u32, wanted: &SearchQuery) -> wire::FoundMessage {
    let content = Content::decode(&entry.content).unwrap_or_default();
    let text = content.typed().filter(|text| !text.is_empty()).collect::<Vec<_>>().join(" · ");
    let excerpt = excerpt(&text, &places(&text, &wanted.phrases));
    wire::FoundMessage { room: bytes(room), entry: Some(entry.clone()), excerpt, state }
}

/// Logs the error and returns a retryable status, since another search worker may succeed.
fn failed(error: impl std::fmt::Display) -> Status {
    tracing::warn!(%error, "a search failed");
    let why = "the search failed; try again";
    status::retryable(Code::Unavailable, reason::SEARCH_UNAVAILABLE, why, status::DEFAULT_RETRY)
}
