//! Tracks the search workers that are connected to this node, and forwards routers' searches to them.

use std::{
    collections::{BTreeMap, HashMap},
    sync::{
        Arc,
        atomic::{AtomicI64, AtomicU64, Ordering},
    },
    time::Duration,
};

use bytes::Bytes;
use hansard_proto::{
    cluster::v1::{
        AnswerSearchesRequest, AnswerSearchesResponse, Found, Looking, Search,
        answer_searches_request::Answer as WorkerAnswer,
    },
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

/// The maximum number of connected workers. One per site is enough.
const MAX_WORKERS: usize = 32;

/// The maximum number of searches in flight from this node to one worker. A worker handles a few at a time, each within
/// milliseconds.
const MAX_IN_FLIGHT: usize = 64;

/// The maximum number of workers whose progress is remembered. Disconnected workers are kept, so that their indexing
/// lag stays visible.
const MAX_REMEMBERED: usize = 64;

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
        }
        Some((searcher, receiver))
    }

    /// Removes a worker, and fails the searches that are waiting for it.
    pub(crate) fn close(&self, searcher: &SearchWorker) {
        self.state.lock().present.remove(&searcher.id);
        searcher.waiting.lock().clear();
    }

    /// Handles a message from a worker: a progress report, a search result, or both.
    pub(crate) fn handle_message(&self, searcher: &SearchWorker, message: AnswerSearchesRequest) {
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
            None => Err(unavailable()),
        };
        // The caller may have stopped waiting.
        let _ = waiting.send(response);
    }

    /// Returns the time up to which each worker has indexed, in microseconds UTC.
    pub(crate) fn searched_us(&self) -> BTreeMap<String, i64> {
        self.state.lock().searched_us.clone()
    }

    /// Runs a search on the first worker that responds. Workers at this site are tried first, starting with the most up
    /// to date. `looking` is set for an auditor's search within their scopes.
    pub(crate) async fn search(
        &self,
        site: &str,
        person: &Bytes,
        search: &Search,
        looking: Option<Looking>,
        timeout: Duration,
    ) -> SearchResult {
        let until = Instant::now() + timeout;
        let mut present: Vec<_> = self.state.lock().present.values().cloned().collect();
        present.sort_by_key(|one| (one.site != site, -one.searched_us.load(Ordering::Relaxed)));
        let mut refused = unavailable();
        for searcher in present {
            match searcher.search(person, search, &looking, until).await {
                // This worker does not support scopes and has searched the auditor's own rooms, so discard its result.
                Some(Ok(found)) if looking.is_some() && !found.in_scope => {}
                Some(Err(why)) if status::code_of(&why) == Code::Unavailable => refused = why,
                Some(response) => return response,
                None => {}
            }
        }
        Err(refused)
    }
}

impl SearchWorker {
    /// Sends a search to this worker. Returns `None` if the worker is disconnected, overloaded or too slow.
    async fn search(
        &self,
        person: &Bytes,
        search: &Search,
        looking: &Option<Looking>,
        until: Instant,
    ) -> Option<SearchResult> {
        let id = self.last_query_id.fetch_add(1, Ordering::Relaxed) + 1;
        let left = until.saturating_duration_since(Instant::now());
        let query = AnswerSearchesResponse {
            id,
            person: person.clone(),
            search: Some(search.clone()),
            deadline_ms: u32::try_from(left.as_millis()).unwrap_or(u32::MAX),
            looking: looking.clone(),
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

fn unavailable() -> Status {
    let why = "search is unavailable because no search index is reachable; messages are not affected";
    status::retryable(Code::Unavailable, reason::SEARCH_UNAVAILABLE, why, status::DEFAULT_RETRY)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn hello(worker: &str, site: &str) -> AnswerSearchesRequest {
        AnswerSearchesRequest { worker: worker.to_owned(), site: site.to_owned(), ..AnswerSearchesRequest::default() }
    }

    #[tokio::test]
    async fn search_tries_local_site_first_then_falls_back() {
        let searchers = SearchWorkers::default();
        let (person, search) = (Bytes::from_static(&[7; 16]), Search::default());
        let run_search = || searchers.search("denver", &person, &search, None, Duration::from_secs(60));
        assert!(status::has_reason(&run_search().await.unwrap_err(), reason::SEARCH_UNAVAILABLE));
        let (far, mut of_far) = searchers.open(&hello("a", "boston")).unwrap();
        let (near, mut of_near) = searchers.open(&hello("b", "denver")).unwrap();
        let respond = async {
            // The nearby worker disconnects without responding.
            let query = of_near.recv().await.unwrap();
            assert_eq!(query.person, person);
            searchers.close(&near);
            let id = of_far.recv().await.unwrap().id;
            let found = Found { searched_us: 9, ..Found::default() };
            let message = AnswerSearchesRequest { id, answer: Some(WorkerAnswer::Found(found)), ..hello("", "") };
            searchers.handle_message(&far, message);
        };
        let (found, ()) = tokio::join!(run_search(), respond);
        assert_eq!(found.unwrap().searched_us, 9);
        assert!(far.waiting.lock().is_empty() && near.waiting.lock().is_empty());
    }
}
