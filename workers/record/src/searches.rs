//! Registers with every node as the handler of the searches that come from its routers.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use hansard_domain::PersonId;
use hansard_proto::cluster::v1::{self as wire, answer_searches_request::Answer};
use hansard_proto::convert::id_of_bytes;
use hansard_proto::rpc::Status;
use tokio::sync::mpsc;
use tokio::task::{AbortHandle, JoinSet};
use tokio::time::{Instant, interval, timeout, timeout_at};
use tokio_stream::wrappers::ReceiverStream;

use crate::error::RecordError;
use crate::link::{PAUSE, Record};

/// How often the index's progress is reported to each node.
const TELLING: Duration = Duration::from_secs(1);

/// A node sends a heartbeat every second. If it is silent for this long, the stream is reopened.
const SILENCE: Duration = Duration::from_secs(5);

/// How often the list of nodes is refreshed.
const LOOKING: Duration = Duration::from_secs(5);

/// The maximum number of responses queued for one node.
const ANSWERS: usize = 64;

/// Handles the searches that nodes forward.
pub trait SearchHandler: Send + Sync + 'static {
    /// Returns the time up to which all entries are searchable, in Unix microseconds, or 0 if it is unknown.
    fn searched_us(&self) -> i64;

    /// Runs a search over the messages that the user may see, or with `audit_access` over an auditor's scopes.
    fn answer(
        &self,
        person: PersonId,
        search: wire::Search,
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
    answerer: Arc<impl SearchHandler>,
) -> Result<(), RecordError> {
    let (mut tasks, mut offers) = (JoinSet::new(), BTreeMap::<String, AbortHandle>::new());
    loop {
        match record.shared.look().await {
            Ok(places) => {
                let nodes: BTreeSet<&str> = places.addresses().collect();
                offers.retain(|address, offer| {
                    let is_there = nodes.contains(&**address);
                    if !is_there {
                        offer.abort();
                    }
                    is_there
                });
                for address in nodes {
                    if !offers.contains_key(address) {
                        let offer = offer(record.clone(), address.to_owned(), worker.to_owned(), answerer.clone());
                        offers.insert(address.to_owned(), tasks.spawn(offer));
                    }
                }
            }
            Err(RecordError::Unreachable { why, .. }) => tracing::warn!(why, "no node is reachable; retrying"),
            Err(error) => return Err(error),
        }
        tokio::time::sleep(LOOKING).await;
        // Reap the aborted tasks.
        while tasks.try_join_next().is_some() {}
    }
}

/// Serves one node's searches, and reconnects after each failure.
async fn offer(record: Record, address: String, worker: String, answerer: Arc<impl SearchHandler>) {
    loop {
        if let Err(why) = offer_once(&record, &address, &worker, &answerer).await {
            tracing::debug!(address, why, "search stream to node failed; retrying");
        }
        tokio::time::sleep(PAUSE).await;
    }
}

async fn offer_once(
    record: &Record,
    address: &str,
    worker: &str,
    answerer: &Arc<impl SearchHandler>,
) -> Result<(), String> {
    let (answers, sent) = mpsc::channel(ANSWERS);
    let site = record.shared.config.site.clone();
    let told = |answerer: &Arc<_>| wire::AnswerSearchesRequest {
        worker: worker.to_owned(),
        site: site.clone(),
        searched_us: SearchHandler::searched_us(&**answerer),
        ..wire::AnswerSearchesRequest::default()
    };
    answers.send(told(answerer)).await.map_err(|error| error.to_string())?;
    let mut client = record.shared.connect(address).map_err(|error| error.to_string())?;
    let opened = timeout(SILENCE, client.answer_searches(ReceiverStream::new(sent))).await;
    let opened = opened.map_err(|_| "timed out".to_owned())?;
    let mut questions = opened.map_err(|status| status.message().to_owned())?.into_inner();
    let (mut tick, mut under_way, mut heard) = (interval(TELLING), JoinSet::new(), Instant::now());
    loop {
        tokio::select! {
            question = timeout_at(heard + SILENCE, questions.message()) => {
                heard = Instant::now();
                let question = question.map_err(|_| "the node stopped responding".to_owned())?;
                let question = question.map_err(|status| status.message().to_owned())?;
                let Some(question) = question else { return Ok(()) };
                if question.id != 0 {
                    under_way.spawn(answer(answerer.clone(), question, answers.clone()));
                }
            }
            _ = tick.tick() => {
                answers.send(told(answerer)).await.map_err(|error| error.to_string())?;
            }
            Some(_) = under_way.join_next() => {}
        }
    }
}

async fn answer(
    answerer: Arc<impl SearchHandler>,
    question: wire::AnswerSearchesResponse,
    answers: mpsc::Sender<wire::AnswerSearchesRequest>,
) {
    let Ok(person) = id_of_bytes("person", &question.person) else { return };
    let within = Duration::from_millis(question.deadline_ms.into());
    let found = timeout(within, answerer.answer(person, question.search.unwrap_or_default(), question.looking)).await;
    // The search timed out, so its caller is no longer waiting.
    let Ok(found) = found else { return };
    let answer = Some(found.map_or_else(Answer::Refused, Answer::Found));
    let answer = wire::AnswerSearchesRequest { id: question.id, answer, ..wire::AnswerSearchesRequest::default() };
    let _ = answers.send(answer).await;
}
