//! Registers with every node as the handler of the searches that come from its routers.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use hansard_domain::{PersonId, ShardId};
use hansard_proto::cluster::v1::{self as wire, answer_searches_request::Answer};
use hansard_proto::convert::{bytes, id_of_bytes};
use hansard_proto::rpc::Status;
use tokio::sync::mpsc;
use tokio::task::{AbortHandle, JoinSet};
use tokio::time::{Instant, interval, timeout, timeout_at};
use tokio_stream::wrappers::ReceiverStream;

use crate::error::RecordError;
use crate::link::{RETRY_DELAY, Record};

/// How often the index's progress is reported to each node.
const PROGRESS_INTERVAL: Duration = Duration::from_secs(1);

/// A node sends a heartbeat every second. If it is silent for this long, the stream is reopened.
const IDLE_TIMEOUT: Duration = Duration::from_secs(5);

const NODE_POLL_INTERVAL: Duration = Duration::from_secs(5);

const RESPONSE_QUEUE_LEN: usize = 64;

/// Handles the searches that nodes forward.
pub trait SearchHandler: Send + Sync + 'static {
    /// Returns the time up to which all entries are searchable, in Unix microseconds, or 0 if it is unknown.
    fn searched_us(&self) -> i64;

    /// Returns the shards in the index. The list may only grow.
    fn shards(&self) -> Vec<ShardId>;

    /// Runs a search over the messages that the user may see, or with `audit_access` over an auditor's scopes. It
    /// covers only `shards`. If that list is empty, the node expects results from all shards.
    fn answer(
        &self,
        person: PersonId,
        search: wire::Search,
        shards: Vec<ShardId>,
        audit_access: Option<wire::Looking>,
    ) -> impl Future<Output = Result<wire::Found, Status>> + Send;
}

/// Handles searches from all nodes under the name `worker`, until the future is dropped.
///
/// # Errors
/// Fails if the certificate is refused.
pub async fn answer_searches(
    record: &Record,
    worker: &str,
    handler: Arc<impl SearchHandler>,
) -> Result<(), RecordError> {
    let (mut tasks, mut offers) = (JoinSet::new(), BTreeMap::<String, AbortHandle>::new());
    loop {
        match record.shared.refresh_locations().await {
            Ok(locations) => {
                let nodes: BTreeSet<&str> = locations.addresses().collect();
                offers.retain(|address, offer| {
                    let still_exists = nodes.contains(&**address);
                    if !still_exists {
                        offer.abort();
                    }
                    still_exists
                });
                for address in nodes {
                    if !offers.contains_key(address) {
                        let offer = offer(record.clone(), address.to_owned(), worker.to_owned(), handler.clone());
                        offers.insert(address.to_owned(), tasks.spawn(offer));
                    }
                }
            }
            Err(RecordError::Unreachable { why, .. }) => tracing::warn!(why, "no node is reachable; retrying"),
            Err(error) => return Err(error),
        }
        tokio::time::sleep(NODE_POLL_INTERVAL).await;
        // Reap the aborted tasks.
        while tasks.try_join_next().is_some() {}
    }
}

/// Serves one node's searches, and reconnects after each failure.
async fn offer(record: Record, address: String, worker: String, handler: Arc<impl SearchHandler>) {
    loop {
        if let Err(why) = serve_stream(&record, &address, &worker, &handler).await {
            tracing::debug!(address, why, "search stream to node failed; retrying");
        }
        tokio::time::sleep(RETRY_DELAY).await;
    }
}

async fn serve_stream(
    record: &Record,
    address: &str,
    worker: &str,
    handler: &Arc<impl SearchHandler>,
) -> Result<(), String> {
    let (responses, sent) = mpsc::channel(RESPONSE_QUEUE_LEN);
    let site = record.shared.config.site.clone();
    let mut reported_shards = None;
    let mut progress = || {
        let shards = handler.shards();
        let has_changed = reported_shards.replace(shards.len()) != Some(shards.len());
        wire::AnswerSearchesRequest {
            worker: worker.to_owned(),
            site: site.clone(),
            searched_us: handler.searched_us(),
            indexed: has_changed.then(|| wire::IndexedShards { shards: shards.into_iter().map(bytes).collect() }),
            ..wire::AnswerSearchesRequest::default()
        }
    };
    responses.send(progress()).await.map_err(|error| error.to_string())?;
    let mut client = record.shared.connect(address).map_err(|error| error.to_string())?;
    let opened = timeout(IDLE_TIMEOUT, client.answer_searches(ReceiverStream::new(sent))).await;
    let opened = opened.map_err(|_| "timed out".to_owned())?;
    let mut requests = opened.map_err(|status| status.message().to_owned())?.into_inner();
    let (mut tick, mut in_flight, mut last_received) = (interval(PROGRESS_INTERVAL), JoinSet::new(), Instant::now());
    loop {
        tokio::select! {
            request = timeout_at(last_received + IDLE_TIMEOUT, requests.message()) => {
                last_received = Instant::now();
                let request = request.map_err(|_| "the node stopped responding".to_owned())?;
                let request = request.map_err(|status| status.message().to_owned())?;
                let Some(request) = request else { return Ok(()) };
                if request.id != 0 {
                    in_flight.spawn(answer(handler.clone(), request, responses.clone()));
                }
            }
            _ = tick.tick() => {
                responses.send(progress()).await.map_err(|error| error.to_string())?;
            }
            Some(_) = in_flight.join_next() => {}
        }
    }
}

async fn answer(
    handler: Arc<impl SearchHandler>,
    request: wire::AnswerSearchesResponse,
    responses: mpsc::Sender<wire::AnswerSearchesRequest>,
) {
    let Ok(person) = id_of_bytes("person", &request.person) else { return };
    let Ok(shards) =
        request.shards.iter().map(|shard| id_of_bytes("shards", shard)).collect::<Result<Vec<ShardId>, _>>()
    else {
        return;
    };
    let time_limit = Duration::from_millis(request.deadline_ms.into());
    let search = request.search.unwrap_or_default();
    let found = timeout(time_limit, handler.answer(person, search, shards, request.looking)).await;
    // The search timed out, so its caller is no longer waiting.
    let Ok(found) = found else { return };
    let answer = Some(found.map_or_else(Answer::Refused, Answer::Found));
    let answer = wire::AnswerSearchesRequest { id: request.id, answer, ..wire::AnswerSearchesRequest::default() };
    let _ = responses.send(answer).await;
}
