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
use openraft::errors::{NetworkError, RPCError, ReplicationClosed, StreamingError, Unreachable};
use openraft::network::{RPCOption, RaftNetworkFactory, RaftNetworkV2};
use openraft::raft::{
    AppendEntriesRequest, AppendResult, SnapshotResponse, TransferLeaderRequest, TransferLeaderResponse, VoteRequest,
    VoteResponse,
};

use super::{
    admission::Admission,
    entry::Entry,
    node_info::Member,
    peers::{Peer, PeerError, Peers, Pending},
    pipeline::Pipeline,
    send_snapshot::Sending,
    snapshot::SnapshotHandle,
    snapshot_cache::Delivered,
    transfers::Transfers,
    tuning::CLOSE,
    types::{LogId, Snapshot, Types, Vote},
    wire,
};
use crate::ticks::Ticks;

type AppendAnswers<'s> = BoxStream<'s, Result<AppendResult<Types>, RPCError<Types>>>;

/// Creates one shard's clients for other nodes.
pub struct Network {
    shard: ShardId,
    peers: Arc<Peers>,
    transfers: Arc<Transfers>,
    window: usize,
    within: Duration,
    admission: Admission,
    delivered: Arc<Delivered>,
}

impl Network {
    /// Creates the factory. Up to `window` appends may be in flight to each node, and a request fails after `timeout`
    /// without a response.
    pub fn new(
        shard: ShardId,
        peers: Arc<Peers>,
        transfers: Arc<Transfers>,
        window: usize,
        within: Duration,
        admission: Admission,
    ) -> Network {
        Network { shard, peers, transfers, window, within, admission, delivered: Arc::default() }
    }
}

impl RaftNetworkFactory<Types> for Network {
    type Network = Client;

    async fn new_client(&mut self, target: u64, member: &Member) -> Client {
        Client {
            shard: self.shard,
            peer: self.peers.peer(&member.node(target)),
            ticks: self.peers.ticks,
            transfers: self.transfers.clone(),
            window: self.window,
            within: self.within,
            admission: self.admission.clone(),
            delivered: self.delivered.clone(),
        }
    }
}

/// One shard's client for one other node.
pub struct Client {
    pub(super) shard: ShardId,
    peer: Arc<Peer>,
    pub(super) ticks: Ticks,
    pub(super) transfers: Arc<Transfers>,
    pub(super) window: usize,
    within: Duration,
    admission: Admission,
    delivered: Arc<Delivered>,
}

/// An append that awaits its response.
pub(super) struct InFlight {
    pub(super) pending: Pending,
    sent: Option<LogId>,
    /// The commit index at the time the append was sent.
    committed: u64,
    /// The total size of the append's entries.
    pub(super) bytes: usize,
}

impl Client {
    /// Sends an append that announces `commit` as the last committed entry.
    pub(super) async fn send(
        &self,
        request: &AppendEntriesRequest<Types>,
        tells: Option<LogId>,
    ) -> Result<InFlight, RPCError<Types>> {
        if !self.admission.is_admitted() {
            return Err(rpc_error(PeerError::NotAdmitted));
        }
        let sent = request.entries.last().map(Entry::position).or(request.prev_log_id);
        let append = wire::from_append(request, tells);
        let bytes = append.entries.iter().map(Bytes::len).sum();
        let pending = self.peer.send(self.shard, Call::Append(append), self.within).await.map_err(rpc_error)?;
        let committed = request.leader_commit.as_ref().map_or(0, |committed| committed.index);
        Ok(InFlight { pending, sent, committed, bytes })
    }

    /// Waits for the response to an append.
    pub(super) async fn appended(&self, in_flight: InFlight) -> Result<AppendResult<Types>, RPCError<Types>> {
        let InFlight { pending, sent, committed, .. } = in_flight;
        let Answer::Append(answer) = pending.answer().await.map_err(rpc_error)? else { return Err(foreign()) };
        let answer = wire::to_appended(answer, sent).map_err(|e| network_error(&e))?;
        match &answer {
            Ok(Some(matched)) if matched.index + CLOSE >= committed => self.delivered.caught_up(self.peer.id()),
            Ok(Some(_)) => self.delivered.gets_on(self.peer.id()),
            _ => {}
        }
        Ok(answer)
    }

    /// Requests a vote or a pre-vote. The wait is capped even if openraft would wait longer, since a response after the
    /// election timeout is useless.
    async fn ask(&self, call: Call, option: &RPCOption) -> Result<VoteResponse<Types>, RPCError<Types>> {
        if !self.admission.may_stand() {
            return Err(rpc_error(PeerError::NotAdmitted));
        }
        match self.peer.call(self.shard, call, option.soft_ttl().min(self.within)).await.map_err(rpc_error)? {
            Answer::Vote(answer) => wire::to_vote_response(answer).map_err(|e| network_error(&e)),
            _ => Err(foreign()),
        }
    }
}

fn rpc_error(error: PeerError) -> RPCError<Types> {
    match error {
        // `Unreachable` makes openraft back off from a node that is down or does not serve the shard.
        PeerError::Down { .. } | PeerError::NotAdmitted | PeerError::Unavailable { .. } => {
            RPCError::Unreachable(Unreachable::new(&error))
        }
        PeerError::Late { .. } => RPCError::Network(NetworkError::new(&error)),
    }
}

fn network_error(error: &(impl std::error::Error + 'static)) -> RPCError<Types> {
    RPCError::Network(NetworkError::new(error))
}

fn foreign() -> RPCError<Types> {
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
        self.appended(in_flight).await
    }

    fn stream_append<'s, S>(
        &'s mut self,
        input: S,
        _: RPCOption,
    ) -> BoxFuture<'s, Result<AppendAnswers<'s>, RPCError<Types>>>
    where
        S: Stream<Item = AppendEntriesRequest<Types>> + Send + Unpin + 'static,
    {
        let answers = stream::unfold(Pipeline::new(self, input), |mut pipeline| async move {
            let answer = pipeline.next().await?;
            Some((answer, pipeline))
        });
        Box::pin(async move { Ok(answers.boxed()) })
    }

    async fn vote(
        &mut self,
        request: VoteRequest<Types>,
        option: RPCOption,
    ) -> Result<VoteResponse<Types>, RPCError<Types>> {
        self.ask(Call::Vote(wire::from_vote_request(&request)), &option).await
    }

    async fn pre_vote(
        &mut self,
        request: VoteRequest<Types>,
        option: RPCOption,
    ) -> Result<VoteResponse<Types>, RPCError<Types>> {
        self.ask(Call::PreVote(wire::from_vote_request(&request)), &option).await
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
        let mut sending = Sending::new(self.shard, &self.peer, &meta)?;
        let mut cancel = std::pin::pin!(cancel);
        // Probe the peer first, so that an unreachable node neither blocks log purging nor takes a transfer slot.
        tokio::select! {
            closed = &mut cancel => return Err(StreamingError::Closed(closed)),
            offered = sending.offer(&[]) => drop(offered?),
        }
        outgoing.hold();
        let sending = async {
            // The timeout starts once a slot is acquired. While the transfer waits for one, the log is kept only for a
            // limited time.
            let _slot = self.transfers.slot(self.shard).await;
            outgoing.gets_on();
            let sending = sending.send(&self.transfers, vote, &outgoing);
            let late = |_| Err(StreamingError::Network(NetworkError::from_string("snapshot transfer timed out")));
            tokio::time::timeout(option.soft_ttl(), sending).await.unwrap_or_else(late)
        };
        let result = tokio::select! {
            closed = cancel => Err(StreamingError::Closed(closed)),
            sent = sending => sent,
        };
        match &result {
            Ok(_) => {
                self.delivered.to(self.peer.id(), &outgoing, self.transfers.keep);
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
        match self.peer.call(self.shard, call, self.within).await.map_err(rpc_error)? {
            Answer::HandOver(answer) => wire::to_handed_over(answer, &request).map_err(|e| network_error(&e)),
            _ => Err(foreign()),
        }
    }
}
