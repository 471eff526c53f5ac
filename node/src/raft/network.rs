//! Implements openraft's network traits on the peers' consensus streams.

use std::future::Future;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures_util::future::BoxFuture;
use futures_util::stream::{self, BoxStream};
use futures_util::{Stream, StreamExt};
use hansard_domain::ShardId;
use hansard_proto::cluster::v1::consensus_request::Call;
use hansard_proto::cluster::v1::consensus_response::Answer;
use hansard_runtime::telemetry::Phase;
use openraft::errors::{NetworkError, RPCError, ReplicationClosed, StreamingError, Unreachable};
use openraft::network::{RPCOption, RaftNetworkFactory, RaftNetworkV2};
use openraft::raft::{
    AppendEntriesRequest, AppendResult, SnapshotResponse, TransferLeaderRequest, TransferLeaderResponse, VoteRequest,
    VoteResponse,
};

use super::{
    admission::Admission,
    entry::Entry,
    log::LogStore,
    node_info::Member,
    peers::{Peer, PeerError, Peers, Pending},
    pipeline::Pipeline,
    send_snapshot::SnapshotSender,
    snapshot::SnapshotHandle,
    snapshot_cache::Delivered,
    transfers::Transfers,
    tuning::CATCH_UP_LAG,
    types::{LogId, Snapshot, Types, Vote},
    wire,
};
use crate::ticks::Ticks;

type AppendResponses<'s> = BoxStream<'s, Result<AppendResult<Types>, RPCError<Types>>>;

/// Creates one shard's clients for other nodes.
pub struct Network {
    shard: ShardId,
    log: LogStore,
    peers: Arc<Peers>,
    transfers: Arc<Transfers>,
    window: usize,
    timeout: Duration,
    admission: Admission,
    delivered: Arc<Delivered>,
}

impl Network {
    /// Creates the factory. Up to `window` appends may be in flight to each node, and a request fails after `timeout`
    /// without a response.
    pub fn new(
        shard: ShardId,
        log: LogStore,
        peers: Arc<Peers>,
        transfers: Arc<Transfers>,
        window: usize,
        timeout: Duration,
        admission: Admission,
    ) -> Network {
        Network { shard, log, peers, transfers, window, timeout, admission, delivered: Arc::default() }
    }
}

impl RaftNetworkFactory<Types> for Network {
    type Network = Client;

    async fn new_client(&mut self, target: u64, member: &Member) -> Client {
        Client {
            shard: self.shard,
            log: self.log.clone(),
            peer: self.peers.peer(&member.node(target)),
            ticks: self.peers.ticks,
            transfers: self.transfers.clone(),
            window: self.window,
            timeout: self.timeout,
            admission: self.admission.clone(),
            delivered: self.delivered.clone(),
        }
    }
}

/// One shard's client for one other node.
pub struct Client {
    pub(super) shard: ShardId,
    log: LogStore,
    peer: Arc<Peer>,
    pub(super) ticks: Ticks,
    pub(super) transfers: Arc<Transfers>,
    pub(super) window: usize,
    timeout: Duration,
    admission: Admission,
    delivered: Arc<Delivered>,
}

pub(super) struct InFlight {
    pub(super) pending: Pending,
    sent: Option<LogId>,
    /// The commit index at the time the append was sent.
    committed: u64,
    /// The total size of the append's entries.
    pub(super) bytes: usize,
    replicate: Phase,
}

impl Client {
    /// Sends an append that announces `commit` as the last committed entry.
    pub(super) async fn send(
        &self,
        request: &AppendEntriesRequest<Types>,
        commit: Option<LogId>,
    ) -> Result<InFlight, RPCError<Types>> {
        if !self.admission.is_admitted() {
            return Err(rpc_error(PeerError::NotAdmitted));
        }
        let sent = request.entries.last().map(Entry::position).or(request.prev_log_id);
        let mut replicate = self.log.spans_of(&request.entries).start("replicate");
        replicate.set("replica", || self.peer.node().name);
        replicate.set("site", || self.peer.node().site);
        let mut append = wire::from_append(request, commit);
        append.timed = replicate.is_recording();
        let bytes = append.entries.iter().map(Bytes::len).sum();
        let pending = self.peer.send(self.shard, Call::Append(append), self.timeout).await;
        let pending = pending.inspect_err(|error| replicate.fail(error)).map_err(rpc_error)?;
        let committed = request.leader_commit.as_ref().map_or(0, |committed| committed.index);
        Ok(InFlight { pending, sent, committed, bytes, replicate })
    }

    pub(super) async fn append_response(&self, in_flight: InFlight) -> Result<AppendResult<Types>, RPCError<Types>> {
        let InFlight { pending, sent, committed, mut replicate, .. } = in_flight;
        let answer = pending.into_response().await.inspect_err(|error| replicate.fail(error));
        let Answer::Append(response) = answer.map_err(rpc_error)? else { return Err(unexpected_response()) };
        if response.held_us > 0 {
            replicate.end_round_trip("follower_fsync", Duration::from_micros(response.held_us.into()));
        }
        let response = wire::to_appended(response, sent).map_err(|e| network_error(&e))?;
        match &response {
            Ok(Some(matched)) if matched.index + CATCH_UP_LAG >= committed => self.delivered.caught_up(self.peer.id()),
            Ok(Some(_)) => self.delivered.record_progress(self.peer.id()),
            _ => {}
        }
        Ok(response)
    }

    /// Requests a vote or a pre-vote. The wait is capped even if openraft would wait longer, since a response after the
    /// election timeout is useless.
    async fn request_vote(&self, call: Call, option: &RPCOption) -> Result<VoteResponse<Types>, RPCError<Types>> {
        if !self.admission.may_campaign() {
            return Err(rpc_error(PeerError::NotAdmitted));
        }
        match self.peer.call(self.shard, call, option.soft_ttl().min(self.timeout)).await.map_err(rpc_error)? {
            Answer::Vote(response) => wire::to_vote_response(response).map_err(|e| network_error(&e)),
            _ => Err(unexpected_response()),
        }
    }
}

fn rpc_error(error: PeerError) -> RPCError<Types> {
    match error {
        // `Unreachable` makes openraft back off from a node that is down or does not serve the shard.
        PeerError::Down { .. } | PeerError::NotAdmitted | PeerError::Unavailable { .. } | PeerError::Withheld(_) => {
            RPCError::Unreachable(Unreachable::new(&error))
        }
        PeerError::TimedOut { .. } => RPCError::Network(NetworkError::new(&error)),
    }
}

fn network_error(error: &(impl std::error::Error + 'static)) -> RPCError<Types> {
    RPCError::Network(NetworkError::new(error))
}

fn unexpected_response() -> RPCError<Types> {
    RPCError::Network(NetworkError::from_string("unexpected response type from the peer"))
}

impl RaftNetworkV2<Types> for Client {
    type SnapshotData = SnapshotHandle;

    async fn append_entries(
        &mut self,
        request: AppendEntriesRequest<Types>,
        _: RPCOption,
    ) -> Result<AppendResult<Types>, RPCError<Types>> {
        let in_flight = self.send(&request, request.leader_commit).await?;
        self.append_response(in_flight).await
    }

    fn stream_append<'s, S>(
        &'s mut self,
        input: S,
        _: RPCOption,
    ) -> BoxFuture<'s, Result<AppendResponses<'s>, RPCError<Types>>>
    where
        S: Stream<Item = AppendEntriesRequest<Types>> + Send + Unpin + 'static,
    {
        let responses = stream::unfold(Pipeline::new(self, input), |mut pipeline| async move {
            let response = pipeline.next().await?;
            Some((response, pipeline))
        });
        Box::pin(async move { Ok(responses.boxed()) })
    }

    async fn vote(
        &mut self,
        request: VoteRequest<Types>,
        option: RPCOption,
    ) -> Result<VoteResponse<Types>, RPCError<Types>> {
        self.request_vote(Call::Vote(wire::from_vote_request(&request)), &option).await
    }

    async fn pre_vote(
        &mut self,
        request: VoteRequest<Types>,
        option: RPCOption,
    ) -> Result<VoteResponse<Types>, RPCError<Types>> {
        self.request_vote(Call::PreVote(wire::from_vote_request(&request)), &option).await
    }

    async fn full_snapshot(
        &mut self,
        vote: Vote,
        snapshot: Snapshot,
        cancel: impl Future<Output = ReplicationClosed> + Send + 'static,
        option: RPCOption,
    ) -> Result<SnapshotResponse<Types>, StreamingError<Types>> {
        let Snapshot { meta, snapshot: SnapshotHandle::Outgoing(outgoing) } = snapshot else {
            return Err(StreamingError::Network(NetworkError::from_string("this snapshot has no rows to send")));
        };
        let mut sending = SnapshotSender::new(self.shard, &self.peer, &meta)?;
        let mut cancel = std::pin::pin!(cancel);
        // Probe the peer first, so that an unreachable node neither blocks log purging nor takes a transfer slot.
        tokio::select! {
            closed = &mut cancel => return Err(StreamingError::Closed(closed)),
            offered = sending.offer() => {
                offered?;
            }
        }
        outgoing.hold();
        let sending = async {
            // The timeout starts once a slot is acquired. While the transfer waits for one, the log is kept only for a
            // limited time.
            let _slot = self.transfers.slot(self.shard).await;
            outgoing.record_progress();
            let sending = sending.send(&self.transfers, vote, &outgoing);
            let timed_out = |_| Err(StreamingError::Network(NetworkError::from_string("snapshot transfer timed out")));
            tokio::time::timeout(option.soft_ttl(), sending).await.unwrap_or_else(timed_out)
        };
        let result = tokio::select! {
            closed = cancel => Err(StreamingError::Closed(closed)),
            sent = sending => sent,
        };
        match &result {
            Ok(_) => {
                self.delivered.hold_for(self.peer.id(), &outgoing, self.transfers.keep);
                outgoing.sent();
            }
            Err(_) => outgoing.interrupted(self.transfers.keep),
        }
        result
    }

    async fn transfer_leader(
        &mut self,
        request: TransferLeaderRequest<Types>,
        _: RPCOption,
    ) -> Result<TransferLeaderResponse<Types>, RPCError<Types>> {
        let call = Call::HandOver(wire::from_hand_over(&request));
        match self.peer.call(self.shard, call, self.timeout).await.map_err(rpc_error)? {
            Answer::HandOver(response) => wire::to_handed_over(response, &request).map_err(|e| network_error(&e)),
            _ => Err(unexpected_response()),
        }
    }
}
