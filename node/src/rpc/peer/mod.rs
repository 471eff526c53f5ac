//! Implements `PeerService`, which handles calls from other nodes.

mod replay;

use std::{pin::Pin, sync::Arc};

use bytes::Bytes;
use futures_util::{Stream, StreamExt};
use hansard_domain::{PersonId, ShardId, limits::MAX_SHARDS, meta::MetaCommand};
use hansard_proto::{
    cluster::v1::{self as wire, peer_service_server::PeerService},
    convert::bytes,
    status,
};
use hansard_runtime::net::Role;
use tonic::{Request, Response, Status, Streaming};

use super::{handshake, params::shard_id, profile_history, redirect, refusals, reply};
use crate::{
    branches::origins,
    checkpoints,
    discovery::{greeting, key_check},
    drain_turns, incarnations,
    member::{history_stores, leader_contact},
    meta::levels,
    placement::{failover, membership, replica_reports},
    raft::service,
    shard::{ProposeError, ReadError},
    state::Node,
    throttles::spam,
};

pub(crate) struct Peer(pub(crate) Arc<Node>);

type ConsensusResponses = Pin<Box<dyn Stream<Item = Result<wire::ConsensusResponse, Status>> + Send>>;

impl Peer {
    fn admit<T>(&self, request: &Request<T>) -> Result<(), Status> {
        Ok(handshake::role(request.extensions(), Role::Node)?)
    }

    fn admit_member<T>(&self, request: &Request<T>, cluster: &[u8]) -> Result<(), Status> {
        self.admit(request)?;
        Ok(self.0.member.binding.admit(cluster)?)
    }

    /// Refuses snapshots while the disk is nearly full. Until an incoming snapshot is complete, it is stored in
    /// addition to the rows that it replaces.
    fn check_disk_space(&self) -> Result<(), Status> {
        let full = || Status::unavailable("this node's disk is nearly full, so it cannot accept snapshots");
        self.0.member.store.accepting().then_some(()).ok_or_else(full)
    }
}

#[tonic::async_trait]
impl PeerService for Peer {
    type ConsensusStream = ConsensusResponses;

    async fn greet(&self, request: Request<wire::GreetRequest>) -> Result<Response<wire::GreetResponse>, Status> {
        self.admit(&request)?;
        if let Some(caller) = &request.get_ref().node {
            handshake::site(request.extensions().get(), &caller.site)?;
        }
        let node = &self.0;
        let greeting_request = request.into_inner();
        if let Some(caller) = greeting_request.node.filter(|_| !node.member.is_foreign(&greeting_request.cluster)) {
            let id = caller.id;
            if node.member.record_identity(caller.into()) && node.member.counts_clock_of(id) {
                node.member.clocks.observe_request(id, greeting_request.now_us);
            }
        }
        let mut known = node.member.registry.all();
        known.retain(|other| other.id != node.member.local.id);
        known.push(node.member.local.clone());
        let led =
            node.routers.directory.leaders().into_iter().filter(|(_, (_, leader))| *leader == node.member.local.id);
        let led = led.map(|(shard, (term, _))| wire::LedShard { shard: bytes(shard), term });
        let disk = node.member.disk().report;
        Ok(Response::new(wire::GreetResponse {
            node: Some(node.member.local.clone().into()),
            cluster: node.member.greeted_cluster(),
            protocol: greeting::PROTOCOL,
            release: levels::RELEASE.to_owned(),
            levels: Some(levels::to_wire(&node.member)),
            bootstrap_expect: node.member.config.bootstrap_expect,
            for_load_tests: node.member.config.for_load_tests,
            known: known.into_iter().map(Into::into).collect(),
            full: !node.member.may_lead(node.member.local.id),
            leads: led.collect(),
            disk_slow: disk.is_slow,
            longest_write_ms: u32::try_from(disk.longest_write.as_millis()).unwrap_or(u32::MAX),
            now_us: node.member.seams.clock.now_us(),
            cluster_key: key_check::newest_key_id(&node.member),
            before: node
                .member
                .view()
                .map(|view| view.previous_ids.iter().copied().map(bytes).collect())
                .unwrap_or_default(),
        }))
    }

    async fn consensus(
        &self,
        request: Request<Streaming<wire::ConsensusRequest>>,
    ) -> Result<Response<ConsensusResponses>, Status> {
        self.admit(&request)?;
        let from = handshake::stream(request.metadata(), &self.0)?;
        let standing = self.0.member.peers.detector().opened(from);
        let responses = service::consensus(self.0.member.host.clone(), standing, request.into_inner());
        Ok(Response::new(Box::pin(responses)))
    }

    async fn install_snapshot(
        &self,
        request: Request<Streaming<wire::InstallSnapshotRequest>>,
    ) -> Result<Response<wire::InstallSnapshotResponse>, Status> {
        self.admit(&request)?;
        handshake::stream(request.metadata(), &self.0)?;
        let chunks = request.into_inner().map(|chunk| self.check_disk_space().and(chunk));
        let installed = service::install_snapshot(self.0.member.host.clone(), chunks).await?;
        Ok(Response::new(installed))
    }

    async fn offer_snapshot(
        &self,
        request: Request<wire::OfferSnapshotRequest>,
    ) -> Result<Response<wire::OfferSnapshotResponse>, Status> {
        self.admit(&request)?;
        handshake::stream(request.metadata(), &self.0)?;
        self.check_disk_space()?;
        Ok(Response::new(service::offer_snapshot(&*self.0.member.host, request.into_inner())?))
    }

    async fn host_shard(
        &self,
        request: Request<wire::HostShardRequest>,
    ) -> Result<Response<wire::HostShardResponse>, Status> {
        self.admit(&request)?;
        let request = request.into_inner();
        let shard = shard_id(&request.shard)?;
        let node = &self.0;
        if shard == ShardId::META && !node.member.is_bootstrapped() {
            let cluster = hansard_domain::ClusterId::from_slice(&request.cluster);
            node.member
                .binding
                .offer(cluster.map_err(|_| Status::invalid_argument("the cluster id must be 16 bytes"))?)?;
            node.member.start_meta().await.map_err(Status::unavailable)?;
            return Ok(Response::new(wire::HostShardResponse {}));
        }
        node.member.binding.admit(&request.cluster)?;
        node.placement.hosting.record_request(shard);
        if shard == ShardId::META {
            node.member.start_meta().await.map_err(Status::unavailable)?;
        } else {
            node.member.host.start(shard).await.map_err(|error| Status::unavailable(error.to_string()))?;
        }
        Ok(Response::new(wire::HostShardResponse {}))
    }

    async fn propose_meta(
        &self,
        request: Request<wire::ProposeMetaRequest>,
    ) -> Result<Response<wire::ProposeMetaResponse>, Status> {
        self.admit_member(&request, &request.get_ref().cluster)?;
        let request = request.into_inner();
        levels::admit(&self.0.member, request.newest_level).map_err(Status::failed_precondition)?;
        let mut command =
            MetaCommand::decode(&request.command).map_err(|error| Status::invalid_argument(error.to_string()))?;
        let Some(meta) = self.0.member.host.meta() else { return Ok(redirect::to(None)) };
        command.stamp_us = self.0.member.seams.clock.now_us();
        match meta.propose(command).await {
            Ok(outcome) => Ok(Response::new(wire::ProposeMetaResponse {
                leader: self.0.member.local.id,
                outcome: Bytes::from(outcome.encode()),
            })),
            Err(ProposeError::NotLeader { leader }) => Ok(redirect::to(leader)),
            Err(ProposeError::WrongClock(_)) => Ok(redirect::to(None)),
            Err(error) => Err(status::to_tonic(&status::unknown_outcome(error.to_string()))),
        }
    }

    async fn adjust_shard(
        &self,
        request: Request<wire::AdjustShardRequest>,
    ) -> Result<Response<wire::AdjustShardResponse>, Status> {
        self.admit_member(&request, &request.get_ref().cluster)?;
        let request = request.into_inner();
        let shard = shard_id(&request.shard)?;
        let change = request.change.ok_or_else(|| Status::invalid_argument("the request specifies no change"))?;
        let redirect = membership::adjust(&self.0.member, shard, change).await?;
        Ok(Response::new(wire::AdjustShardResponse { done: redirect.is_none(), leader: redirect.unwrap_or(0) }))
    }

    async fn shard_members(
        &self,
        request: Request<wire::ShardMembersRequest>,
    ) -> Result<Response<wire::ShardMembersResponse>, Status> {
        self.admit_member(&request, &request.get_ref().cluster)?;
        let request = request.into_inner();
        let found = membership::members(&self.0.member, shard_id(&request.shard)?).await?;
        Ok(Response::new(match found {
            Ok(nodes) => wire::ShardMembersResponse { done: true, leader: 0, nodes: nodes.into_iter().collect() },
            Err(leader) => wire::ShardMembersResponse { done: false, leader, nodes: Vec::new() },
        }))
    }

    async fn read_index(
        &self,
        request: Request<wire::ReadIndexRequest>,
    ) -> Result<Response<wire::ReadIndexResponse>, Status> {
        self.admit_member(&request, &request.get_ref().cluster)?;
        let request = request.into_inner();
        let Some(replica) = self.0.member.host.replica(shard_id(&request.shard)?) else {
            return Ok(redirect::to(None));
        };
        Ok(match leader_contact::own_index(&replica).await {
            Ok(index) => Response::new(wire::ReadIndexResponse { done: true, leader: 0, index }),
            Err(ReadError::NotLeader { leader }) => redirect::to(leader),
            Err(_) => redirect::to(None),
        })
    }

    async fn read_origin(
        &self,
        request: Request<wire::ReadOriginRequest>,
    ) -> Result<Response<wire::ReadOriginResponse>, Status> {
        self.admit_member(&request, &request.get_ref().cluster)?;
        origins::read_here(&self.0.member, request.get_ref()).await.map(Response::new)
    }

    async fn log_profile(
        &self,
        request: Request<wire::LogProfileRequest>,
    ) -> Result<Response<wire::LogProfileResponse>, Status> {
        self.admit_member(&request, &request.get_ref().cluster)?;
        profile_history::log_here(&self.0, request.get_ref()).await.map(Response::new)
    }

    async fn link_branch(
        &self,
        request: Request<wire::LinkBranchRequest>,
    ) -> Result<Response<wire::LinkBranchResponse>, Status> {
        self.admit_member(&request, &request.get_ref().cluster)?;
        origins::link_here(&self.0.member, request.get_ref()).await.map(Response::new)
    }

    async fn replicas(
        &self,
        request: Request<wire::ReplicasRequest>,
    ) -> Result<Response<wire::ReplicasResponse>, Status> {
        self.admit_member(&request, &request.get_ref().cluster)?;
        Ok(Response::new(replica_reports::handle_poll(&self.0.member)))
    }

    async fn replay_lost(
        &self,
        request: Request<wire::ReplayLostRequest>,
    ) -> Result<Response<wire::ReplayLostResponse>, Status> {
        self.admit_member(&request, &request.get_ref().cluster)?;
        let request = request.into_inner();
        replay::replay(&self.0, shard_id(&request.shard)?, request).await.map(Response::new)
    }

    async fn note_refusal(
        &self,
        request: Request<wire::NoteRefusalRequest>,
    ) -> Result<Response<wire::NoteRefusalResponse>, Status> {
        self.admit_member(&request, &request.get_ref().cluster)?;
        let request = request.into_inner();
        let shard = shard_id(&request.shard)?;
        let person = PersonId::from_slice(&request.person);
        let person = person.map_err(|_| Status::invalid_argument("a user id must be 16 bytes"))?;
        let redirect = refusals::record_locally(&self.0, shard, person, refusals::of_reason(&request.reason)).await;
        let redirect = redirect.map_err(|error| status::to_tonic(&reply::proposing(error)))?;
        Ok(Response::new(wire::NoteRefusalResponse { done: redirect.is_none(), leader: redirect.unwrap_or(0) }))
    }

    async fn count_sending(
        &self,
        request: Request<wire::CountSendingRequest>,
    ) -> Result<Response<wire::CountSendingResponse>, Status> {
        self.admit_member(&request, &request.get_ref().cluster)?;
        let request = request.into_inner();
        let Some(meta) = self.0.member.host.meta() else { return Ok(redirect::to(None)) };
        let leadership = *meta.leadership().borrow();
        if !spam::counts_here(&self.0.member, &meta) {
            return Ok(redirect::to(leadership.leader.filter(|leader| *leader != self.0.member.local.id)));
        }
        let refusal = spam::count(&self.0.member, &self.0.throttles.spam, &meta, &request).await;
        let refusal = refusal.map_err(|()| Status::invalid_argument("the spam throttle cannot count this request"))?;
        let refusal = refusal.map_or(0, |refusal| refusal.number().into());
        Ok(Response::new(wire::CountSendingResponse { done: true, leader: 0, refusal }))
    }

    async fn ask_turn(
        &self,
        request: Request<wire::AskTurnRequest>,
    ) -> Result<Response<wire::AskTurnResponse>, Status> {
        self.admit_member(&request, &request.get_ref().cluster)?;
        let request = request.into_inner();
        Ok(Response::new(drain_turns::handle_request(&self.0.member, &self.0.drain_tickets, request.ticket)))
    }

    async fn note_life(
        &self,
        request: Request<wire::NoteLifeRequest>,
    ) -> Result<Response<wire::NoteLifeResponse>, Status> {
        self.admit_member(&request, &request.get_ref().cluster)?;
        let request = request.into_inner();
        Ok(Response::new(incarnations::handle_announcement(&self.0.member, &self.0.incarnations, request).await?))
    }

    async fn fence_shards(
        &self,
        request: Request<wire::FenceShardsRequest>,
    ) -> Result<Response<wire::FenceShardsResponse>, Status> {
        self.admit_member(&request, &request.get_ref().cluster)?;
        let request = request.into_inner();
        failover::fence(&self.0.member, request).await.map(Response::new)
    }

    async fn sign_records(
        &self,
        request: Request<wire::SignRecordsRequest>,
    ) -> Result<Response<wire::SignRecordsResponse>, Status> {
        self.admit_member(&request, &request.get_ref().cluster)?;
        let request = request.into_inner();
        if request.records.len() > MAX_SHARDS + 1 {
            return Err(Status::invalid_argument("too many audit logs in the request"));
        }
        Ok(Response::new(checkpoints::sign_records(&self.0.member, &self.0.checkpoints.keys, request).await))
    }

    async fn check_history_stores(
        &self,
        request: Request<wire::CheckHistoryStoresRequest>,
    ) -> Result<Response<wire::CheckHistoryStoresResponse>, Status> {
        self.admit_member(&request, &request.get_ref().cluster)?;
        Ok(Response::new(history_stores::check_own(&self.0.member, request.get_ref()).await))
    }
}
