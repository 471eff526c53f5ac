//! The receiving side of consensus, called by the peer service.
//!
//! One task reads a peer's stream and dispatches each request to its shard. A shard's appends are processed in order,
//! a bounded number at a time. Every request gets its response as soon as it finishes. No shard waits for another.

use std::collections::HashMap;
use std::sync::Arc;

use bytes::Bytes;
use futures_util::stream::FuturesUnordered;
use futures_util::{FutureExt, Stream, StreamExt};
use hansard_domain::ShardId;
use hansard_failpoint::{self as failpoint, Point};
use hansard_proto::cluster::v1 as wire;
use hansard_proto::cluster::v1::consensus_request::Call;
use hansard_proto::cluster::v1::consensus_response::Answer;
use hansard_runtime::net::Coalesced;
use openraft::raft::VoteResponse;
use tokio::sync::{Semaphore, mpsc};
use tokio::time::Instant;
use tokio_stream::wrappers::ReceiverStream;
use tonic::Status;

use super::detector::{Detector, InboundStream};
use super::lease;
pub use super::receive_snapshot::{Stores, install_snapshot, offer_snapshot};
use super::term_checks;
use super::types::{Group, LogId};
use super::wire as convert;

const MAX_QUEUED_RESPONSES: usize = 1_024;
/// The maximum number of appends in flight for one shard from one peer. Senders use a smaller window.
const SHARD_WINDOW: usize = 64;
/// The maximum number of votes and leadership transfers in flight from one peer.
const MAX_OTHER_REQUESTS: usize = 256;

/// Finds the group of a shard that this node serves.
pub trait Groups: Send + Sync + 'static {
    /// Returns the shard's Raft group, or `None` if the shard is not on this node, is stopping, or is not admitted yet.
    fn group(&self, shard: ShardId) -> Option<Group>;

    /// Returns the log id that a candidate's log must reach to get this node's vote.
    fn min_candidate_log_id(&self, shard: ShardId) -> Option<LogId>;

    /// Returns the replica's newest term, or `None` if it may not take part in consensus.
    fn term(&self, shard: ShardId) -> Option<u64>;
}

/// Serves one peer's consensus stream, which the failure detector counts as open until it ends.
#[expect(clippy::disallowed_methods, reason = "ends with the peer's stream")]
pub fn consensus<G: Groups>(
    groups: Arc<G>,
    inbound: InboundStream,
    requests: impl Stream<Item = Result<wire::ConsensusRequest, Status>> + Send + Unpin + 'static,
) -> impl Stream<Item = Result<wire::ConsensusResponse, Status>> + Send + 'static {
    let (responses, outgoing) = mpsc::channel(MAX_QUEUED_RESPONSES);
    tokio::spawn(async move {
        let others = Arc::new(Semaphore::new(MAX_OTHER_REQUESTS));
        let mut dispatcher = Dispatcher { groups, inbound, responses, appends: HashMap::new(), others };
        let mut requests = requests;
        while let Some(Ok(request)) = requests.next().await {
            dispatcher.inbound.record_message();
            if request == wire::ConsensusRequest::default() {
                // An empty request is only a heartbeat.
                continue;
            }
            if dispatcher.dispatch(request).await.is_err() {
                return;
            }
        }
    });
    Coalesced::new(ReceiverStream::new(outgoing)).map(Ok)
}

/// The stream to the peer has ended.
struct StreamClosed;

type ResponseSender = mpsc::Sender<wire::ConsensusResponse>;

struct Dispatcher<G> {
    groups: Arc<G>,
    inbound: InboundStream,
    responses: ResponseSender,
    appends: HashMap<ShardId, mpsc::Sender<(u64, wire::Append)>>,
    others: Arc<Semaphore>,
}

impl<G: Groups> Dispatcher<G> {
    #[expect(clippy::disallowed_methods, reason = "ends with the request")]
    async fn dispatch(&mut self, request: wire::ConsensusRequest) -> Result<(), StreamClosed> {
        let id = request.id;
        let Some(shard) = shard_id(&request.shard) else { return self.refuse(id, "invalid shard id").await };
        let Some(call) = request.call else { return self.refuse(id, "empty request").await };
        if let Call::CheckTerms(check) = call {
            let answer = term_checks::answer(check, |shard| self.groups.term(shard));
            return self.respond(id, Answer::CheckTerms(answer)).await;
        }
        let Some(group) = self.groups.group(shard) else {
            self.appends.remove(&shard);
            return self.refuse(id, "the shard is not running on this node").await;
        };
        match call {
            Call::Append(append) => self.append(shard, group, id, append).await,
            other => {
                let Ok(permit) = self.others.clone().try_acquire_owned() else {
                    return self.refuse(id, "too many requests in flight").await;
                };
                let (responses, detector) = (self.responses.clone(), self.inbound.detector().clone());
                let min_candidate_log_id = self.groups.min_candidate_log_id(shard);
                tokio::spawn(async move {
                    let answer = serve(&group, &detector, shard, min_candidate_log_id, other)
                        .await
                        .unwrap_or_else(Answer::Unavailable);
                    let _ = responses.send(wire::ConsensusResponse { id, answer: Some(answer) }).await;
                    drop(permit);
                });
                Ok(())
            }
        }
    }

    async fn append(
        &mut self,
        shard: ShardId,
        group: Group,
        id: u64,
        append: wire::Append,
    ) -> Result<(), StreamClosed> {
        let queue = self.appends.entry(shard).or_insert_with(|| start_appends(group.clone(), self.responses.clone()));
        let append = match queue.try_send((id, append)) {
            Ok(()) => return Ok(()),
            Err(mpsc::error::TrySendError::Full(_)) => return self.refuse(id, "too many appends in flight").await,
            Err(mpsc::error::TrySendError::Closed((_, append))) => append,
        };
        // The queue belonged to a group that has stopped. Start a new queue for the current group.
        let queue = start_appends(group, self.responses.clone());
        let sent = queue.try_send((id, append));
        self.appends.insert(shard, queue);
        if sent.is_err() { self.refuse(id, "the shard is stopping").await } else { Ok(()) }
    }

    async fn refuse(&self, id: u64, reason: &str) -> Result<(), StreamClosed> {
        self.respond(id, Answer::Unavailable(reason.to_owned())).await
    }

    async fn respond(&self, id: u64, answer: Answer) -> Result<(), StreamClosed> {
        self.responses.send(wire::ConsensusResponse { id, answer: Some(answer) }).await.map_err(|_| StreamClosed)
    }
}

fn shard_id(bytes: &Bytes) -> Option<ShardId> {
    Some(ShardId::from_bytes(bytes.as_ref().try_into().ok()?))
}

#[expect(clippy::disallowed_methods, reason = "ends with the peer's stream")]
fn start_appends(group: Group, responses: ResponseSender) -> mpsc::Sender<(u64, wire::Append)> {
    let (queue, appends) = mpsc::channel(SHARD_WINDOW);
    tokio::spawn(run_appends(group, appends, responses));
    queue
}

/// Passes a shard's appends to its Raft group in order. A heartbeat's response overtakes those that wait for the disk,
/// or slow disks would cost the leader its lease.
async fn run_appends(group: Group, mut appends: mpsc::Receiver<(u64, wire::Append)>, responses: ResponseSender) {
    let mut in_flight = FuturesUnordered::new();
    loop {
        tokio::select! {
            biased;
            next = appends.recv(), if in_flight.len() < SHARD_WINDOW => {
                let Some((id, append)) = next else { break };
                let group = group.clone();
                // The first poll hands the append to the group; polling in order keeps the appends in order.
                let mut appended = Box::pin(append_one(group, id, append));
                if let Some(done) = (&mut appended).now_or_never() {
                    in_flight.push(futures_util::future::Either::Left(std::future::ready(done)));
                } else {
                    in_flight.push(futures_util::future::Either::Right(appended));
                }
            }
            Some((answer, stopped)) = in_flight.next() => {
                if responses.send(answer).await.is_err() || stopped {
                    return;
                }
            }
        }
    }
    while let Some((answer, _)) = in_flight.next().await {
        if responses.send(answer).await.is_err() {
            return;
        }
    }
}

/// Processes one append. Returns the response, and whether the group has stopped.
async fn append_one(group: Group, id: u64, append: wire::Append) -> (wire::ConsensusResponse, bool) {
    let arrived = append.timed.then(Instant::now);
    let request = match convert::to_append(append) {
        Ok(request) => request,
        Err(error) => return (unavailable(id, &error), false),
    };
    match group.append_entries(request).await {
        Ok(result) => {
            let held_us = arrived.map_or(0, |at| u32::try_from(at.elapsed().as_micros()).unwrap_or(u32::MAX));
            failpoint::pass(Point::AppendAnswer);
            let answer = Answer::Append(wire::Appended { held_us, ..convert::from_appended(&result) });
            (wire::ConsensusResponse { id, answer: Some(answer) }, false)
        }
        Err(error) => (unavailable(id, &error), true),
    }
}

fn unavailable(id: u64, error: &dyn std::error::Error) -> wire::ConsensusResponse {
    wire::ConsensusResponse { id, answer: Some(Answer::Unavailable(error.to_string())) }
}

/// Handles a vote, a pre-vote or a leadership transfer.
async fn serve(
    group: &Group,
    detector: &Detector,
    shard: ShardId,
    min_candidate_log_id: Option<LogId>,
    call: Call,
) -> Result<Answer, String> {
    let is_pre_vote = matches!(call, Call::PreVote(_));
    match call {
        Call::Vote(request) | Call::PreVote(request) => {
            let own_vote = group.with_raft_state(|state| *state.vote_ref()).await.map_err(text)?;
            let request = convert::to_vote_request(request, own_vote).map_err(text)?;
            let response = if request.last_log_id < min_candidate_log_id {
                // Deny the vote: the log of the previous replica on this node counts as this replica's own.
                VoteResponse::new(own_vote, min_candidate_log_id, false)
            } else if is_pre_vote {
                lease::pre_vote(group, detector, shard, request).await.map_err(text)?
            } else {
                let response = group.vote(request).await.map_err(text)?;
                failpoint::pass(Point::VoteAnswer);
                response
            };
            Ok(Answer::Vote(convert::from_vote_response(&response)))
        }
        Call::HandOver(request) => {
            let request = convert::to_hand_over(request).map_err(text)?;
            let from = *request.from_leader();
            let response = group.handle_transfer_leader(request).await.map_err(text)?;
            Ok(Answer::HandOver(convert::from_handed_over(&response, &from)))
        }
        Call::Append(_) | Call::CheckTerms(_) => Err("the dispatcher handles this request".to_owned()),
    }
}

fn text(error: impl std::fmt::Display) -> String {
    error.to_string()
}
