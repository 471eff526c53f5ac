//! Tracks the search workers that are connected to this node, and forwards routers' searches to them. A worker may
//! index only some shards, so a search assigns each shard to one worker and merges their results (ADR 44).

mod merge;
#[cfg(test)]
mod tests;

use std::{
    collections::{BTreeMap, BTreeSet, HashMap},
    sync::{
        Arc,
        atomic::{AtomicI64, AtomicU64, Ordering},
    },
    time::Duration,
};

use bytes::Bytes;
use futures_util::future::join_all;
use hansard_domain::{
    RoomId, ShardId,
    bug::{self, Bug},
    meta::MetaView,
    part::{MAX_PARTS, Part},
};
use hansard_proto::{
    cluster::v1::{
        AnswerSearchesRequest, AnswerSearchesResponse, Found, IndexedShards, Looking, Search,
        answer_searches_request::Answer as WorkerAnswer,
    },
    convert::bytes,
    reason,
    rpc::Status,
    status,
};
use tokio::{
    sync::{mpsc, oneshot},
    time::Instant,
};
use tonic::Code;

use crate::sync::Mutex;

/// The maximum number of connected workers. It allows the largest number of parts at each of four sites.
const MAX_WORKERS: usize = 4 * MAX_PARTS as usize;

/// The maximum number of searches in flight from this node to one worker. A worker handles a few at a time, each within
/// milliseconds.
const MAX_IN_FLIGHT: usize = 64;

/// The maximum number of workers whose progress is remembered. Disconnected workers are kept, so that their indexing
/// lag stays visible.
const MAX_REMEMBERED: usize = 2 * MAX_WORKERS;

const NO_INDEX: &str = "search is unavailable because no search index is reachable; messages are not affected";

type SearchResult = Result<Found, Status>;

/// The connected search workers, and how far each has indexed.
#[derive(Default)]
pub(crate) struct SearchWorkers {
    last: AtomicU64,
    state: Mutex<State>,
}

#[derive(Default)]
struct State {
    present: BTreeMap<u64, Arc<SearchWorker>>,
    /// The time up to which each worker has indexed, by name, in microseconds UTC. Includes disconnected workers.
    searched_us: BTreeMap<String, i64>,
}

pub(crate) struct SearchWorker {
    id: u64,
    name: String,
    site: String,
    /// The shards in the worker's index, or `None` if its release does not report them.
    shards: Mutex<Option<Vec<ShardId>>>,
    searched_us: AtomicI64,
    queries: mpsc::Sender<AnswerSearchesResponse>,
    last_query_id: AtomicU64,
    waiting: Mutex<HashMap<u64, oneshot::Sender<SearchResult>>>,
}

impl SearchWorkers {
    /// Registers a worker from its first message and returns the channel of its queries, or `None` if there are too
    /// many workers.
    pub(crate) fn open(
        &self,
        hello: &AnswerSearchesRequest,
    ) -> Option<(Arc<SearchWorker>, mpsc::Receiver<AnswerSearchesResponse>)> {
        let (queries, receiver) = mpsc::channel(MAX_IN_FLIGHT);
        let searcher = Arc::new(SearchWorker {
            id: self.last.fetch_add(1, Ordering::Relaxed),
            name: hello.worker.clone(),
            site: hello.site.clone(),
            shards: Mutex::new(hello.indexed.as_ref().map(shard_ids)),
            searched_us: AtomicI64::new(0),
            queries,
            last_query_id: AtomicU64::new(0),
            waiting: Mutex::default(),
        });
        {
            let mut state = self.state.lock();
            if state.present.len() >= MAX_WORKERS {
                return None;
            }
            state.present.insert(searcher.id, searcher.clone());
            state.forget_replaced();
        }
        Some((searcher, receiver))
    }

    /// Removes a worker, and fails the searches that are waiting for it.
    pub(crate) fn close(&self, searcher: &SearchWorker) {
        {
            let mut state = self.state.lock();
            state.present.remove(&searcher.id);
            state.forget_replaced();
        }
        searcher.waiting.lock().clear();
    }

    /// Handles a message from a worker: a progress report, a search result, or both.
    pub(crate) fn handle_message(&self, searcher: &SearchWorker, message: AnswerSearchesRequest) {
        if let Some(indexed) = &message.indexed {
            *searcher.shards.lock() = Some(shard_ids(indexed));
        }
        if message.searched_us > 0 {
            searcher.searched_us.store(message.searched_us, Ordering::Relaxed);
            let mut state = self.state.lock();
            if state.searched_us.len() < MAX_REMEMBERED || state.searched_us.contains_key(&searcher.name) {
                state.searched_us.insert(searcher.name.clone(), message.searched_us);
            }
        }
        let Some(waiting) = searcher.waiting.lock().remove(&message.id) else { return };
        let response = match message.answer {
            Some(WorkerAnswer::Found(found)) => Ok(found),
            Some(WorkerAnswer::Refused(why)) => Err(why),
            None => Err(unavailable(NO_INDEX)),
        };
        // The caller may have stopped waiting.
        let _ = waiting.send(response);
    }

    /// Returns the time up to which each worker has indexed, in microseconds UTC.
    pub(crate) fn searched_us(&self) -> BTreeMap<String, i64> {
        self.state.lock().searched_us.clone()
    }

    /// Returns the number of shards that no connected worker indexes, or `None` if no worker is connected.
    pub(crate) fn uncovered_shards(&self, view: &MetaView) -> Option<usize> {
        let (mut workers, mut shards) = (self.candidates(view, ""), all_shards(view));
        let is_in_use = !workers.is_empty();
        assign(&mut workers, &mut shards);
        is_in_use.then_some(shards.len())
    }

    /// Returns the usable workers in order of preference: those at `site` first, starting with the most up to date.
    fn candidates(&self, view: &MetaView, site: &str) -> Vec<Arc<SearchWorker>> {
        let mut present: Vec<_> = self.state.lock().present.values().cloned().collect();
        // An older worker may not have noticed yet that it is refused.
        present.retain(|worker| !(worker.is_older() && view.has_added_shards()));
        present.sort_by_cached_key(|one| (one.site != site, -one.searched_us.load(Ordering::Relaxed)));
        present
    }

    /// Searches each shard of `view` on the first worker that has it and responds. If some shards have no such worker,
    /// the result is incomplete. `looking` is set for an auditor's search within their scopes, which then fails
    /// instead.
    pub(crate) async fn search(
        &self,
        view: &MetaView,
        site: &str,
        person: &Bytes,
        search: &Search,
        looking: Option<Looking>,
        timeout: Duration,
    ) -> SearchResult {
        let (started, is_audit) = (Instant::now(), looking.is_some());
        let query = AnswerSearchesResponse {
            person: person.clone(),
            search: Some(search.clone()),
            looking,
            ..Default::default()
        };
        let (mut workers, mut missing) = (self.candidates(view, site), shards_to_search(view, search));
        let (mut pages, mut refused) = (Vec::new(), unavailable(NO_INDEX));
        loop {
            let assigned = assign(&mut workers, &mut missing);
            if assigned.is_empty() {
                break;
            }
            // If one of several workers hangs, the results of the others must still reach the caller in time.
            let until =
                started + if assigned.len() == 1 && pages.is_empty() { timeout } else { timeout - timeout / 10 };
            let results = join_all(assigned.iter().map(|(worker, shards)| worker.search(&query, shards, until))).await;
            for ((worker, shards), result) in assigned.into_iter().zip(results) {
                match result {
                    // This worker does not support scopes and has searched the auditor's own rooms, so discard its
                    // result.
                    Some(Ok(found)) if is_audit && !found.in_scope => missing.extend(shards),
                    Some(Ok(found)) if worker.is_older() => return Ok(found),
                    Some(Ok(found)) => pages.push(found),
                    Some(Err(why)) if status::code_of(&why) != Code::Unavailable => return Err(why),
                    Some(Err(why)) => {
                        refused = why;
                        missing.extend(shards);
                    }
                    None => missing.extend(shards),
                }
            }
        }
        if pages.is_empty() {
            return Err(refused);
        }
        let is_partial = !missing.is_empty() && !bug::is(Bug::PartMissingLooksComplete);
        if is_partial && is_audit {
            return Err(unavailable(&format!(
                "search is unavailable because no search index is reachable for {} of {} shards; an operator must \
                 start the missing parts of the search worker",
                missing.len(),
                view.shards.len()
            )));
        }
        let merged = merge::merge(pages, search.limit);
        Ok(Found { incomplete: merged.incomplete || is_partial, ..merged })
    }
}

impl State {
    /// Forgets the disconnected workers that a different number of parts has replaced, whose lag would grow for ever.
    fn forget_replaced(&mut self) {
        let present = &self.present;
        self.searched_us.retain(|known, _| {
            let replaces = |worker: &Arc<SearchWorker>| {
                let (name, part) = Part::split_worker_name(&worker.name);
                part.replaces(name, known)
            };
            present.values().any(|worker| worker.name == *known) || !present.values().any(replaces)
        });
    }
}

fn shard_ids(indexed: &IndexedShards) -> Vec<ShardId> {
    indexed.shards.iter().filter_map(|shard| ShardId::from_slice(shard).ok()).collect()
}

fn all_shards(view: &MetaView) -> BTreeSet<ShardId> {
    view.shards.iter().map(|place| place.shard).collect()
}

/// Returns the shards of the rooms that a search names, or all shards if it names none.
fn shards_to_search(view: &MetaView, search: &Search) -> BTreeSet<ShardId> {
    let shard_of = |room: &Bytes| Some(view.shard_of(RoomId::from_slice(room).ok()?)?.shard);
    let named: Option<BTreeSet<ShardId>> = search.rooms.iter().map(shard_of).collect();
    named.filter(|shards| !shards.is_empty()).unwrap_or_else(|| all_shards(view))
}

/// Gives each of `shards` to the first of `workers` that indexes it. Removes the assigned shards and the chosen
/// workers, so that a second call assigns the shards of failed workers to others.
fn assign(
    workers: &mut Vec<Arc<SearchWorker>>,
    shards: &mut BTreeSet<ShardId>,
) -> Vec<(Arc<SearchWorker>, Vec<ShardId>)> {
    let mut assigned = Vec::new();
    workers.retain(|worker| {
        let own =
            if worker.is_older() { std::mem::take(shards).into_iter().collect() } else { worker.take_own(shards) };
        let is_unused = own.is_empty();
        if !is_unused {
            assigned.push((worker.clone(), own));
        }
        is_unused
    });
    assigned
}

impl SearchWorker {
    /// Whether the worker is of release 0.3 or earlier, and so always searches all shards that it knows.
    fn is_older(&self) -> bool {
        self.shards.lock().is_none()
    }

    /// Removes and returns those of `shards` that are in this worker's index.
    fn take_own(&self, shards: &mut BTreeSet<ShardId>) -> Vec<ShardId> {
        let own: Vec<ShardId> = self.shards.lock().iter().flatten().copied().collect();
        own.into_iter().filter(|shard| shards.remove(shard)).collect()
    }

    /// Has this worker search `shards`. Returns `None` if the worker is disconnected, overloaded or too slow.
    async fn search(&self, query: &AnswerSearchesResponse, shards: &[ShardId], until: Instant) -> Option<SearchResult> {
        let id = self.last_query_id.fetch_add(1, Ordering::Relaxed) + 1;
        let left = until.saturating_duration_since(Instant::now());
        let query = AnswerSearchesResponse {
            id,
            deadline_ms: u32::try_from(left.as_millis()).unwrap_or(u32::MAX),
            shards: shards.iter().copied().map(bytes).collect(),
            ..query.clone()
        };
        let (response, receiver) = oneshot::channel();
        {
            let mut waiting = self.waiting.lock();
            if waiting.len() >= MAX_IN_FLIGHT {
                return None;
            }
            waiting.insert(id, response);
        }
        let _guard = PendingGuard(self, id);
        self.queries.try_send(query).ok()?;
        tokio::time::timeout_at(until, receiver).await.ok()?.ok()
    }
}

/// Removes a pending search when dropped, in case its caller has stopped waiting.
struct PendingGuard<'a>(&'a SearchWorker, u64);

impl Drop for PendingGuard<'_> {
    fn drop(&mut self) {
        self.0.waiting.lock().remove(&self.1);
    }
}

fn unavailable(why: &str) -> Status {
    status::retryable(Code::Unavailable, reason::SEARCH_UNAVAILABLE, why, status::DEFAULT_RETRY)
}
