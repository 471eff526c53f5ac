//! A test cluster whose nodes host one shard, with helpers to drive it.

use std::path::Path;
use std::pin::Pin;
use std::sync::{Arc, Weak};
use std::time::Duration;

use bytes::Bytes;
use futures_util::Stream;
use hansard_domain::{Action, ClusterId, Content, Outcome, PersonId, RequestId, RoomId, ShardId, Visibility};
use hansard_proto::cluster::v1 as wire;
use hansard_proto::cluster::v1::peer_service_server::{PeerService, PeerServiceServer};
use hansard_runtime::OsEntropy;
use hansard_runtime::net::incoming;
use hansard_storage::{ShardStore, Store};
use tonic::{Request, Response, Status, Streaming};

use super::history_store::{CACHE_BYTES, MemoryStore};
use super::net::MemNet;
use crate::clocks::Clocks;
use crate::raft::handshake::{self, Handshake};
use crate::raft::service::{self, Groups, Stores};
use crate::raft::test_store::{Kind, TestStore};
use crate::raft::types::{Group, LogId};
use crate::raft::{Detector, Dial, MAX_MESSAGE_BYTES, NoSink, NodeInfo, Peers, Transfers, Tuning};
use crate::shard::{HostSeams, Leadership, ProposeRequest, ReplicaStatus, ShardHandle, ShardHost};

pub(super) const SHARD: ShardId = ShardId::from_bytes([0x5a; 16]);
pub(super) const ROOM: RoomId = RoomId::from_bytes([0x70; 16]);
pub(super) const ANN: PersonId = PersonId::from_bytes([0xa0; 16]);
pub(super) const BEN: PersonId = PersonId::from_bytes([0xb0; 16]);
/// The timeout of all waits: longer than any election or catch-up takes on a busy machine.
pub(super) const TIMEOUT: Duration = Duration::from_secs(30);

pub(super) struct TestNode {
    pub(super) info: NodeInfo,
    backing: TestStore,
    /// The node's clock, and the times that its peers report.
    pub(super) clocks: Arc<Clocks>,
    peers: Option<Arc<Peers>>,
    host: Option<Arc<ShardHost>>,
    store: Option<Store>,
    server: Option<tokio::task::JoinHandle<()>>,
}

impl TestNode {
    pub(super) fn host(&self) -> &Arc<ShardHost> {
        self.host.as_ref().expect("the node runs")
    }

    /// Creates empty rows for `meta`, without a replica.
    pub(super) fn add_meta_rows(&self) {
        self.store.as_ref().expect("the node runs").shard(ShardId::META).expect("created");
    }

    pub(super) fn shard(&self) -> ShardHandle {
        self.host().get(SHARD).expect("the node hosts the shard")
    }

    pub(super) fn lost(&self, other: &NodeInfo) -> bool {
        self.peers.as_ref().expect("the node runs").detector().lost(other.id)
    }

    /// Waits until this node's failure detector reports `other` as `lost` (or as not lost).
    pub(super) async fn wait_lost(&self, other: &NodeInfo, lost: bool) {
        let until = tokio::time::Instant::now() + TIMEOUT;
        while self.lost(other) != lost {
            assert!(tokio::time::Instant::now() < until, "node {} is not seen to be lost: {lost}", other.id);
            tokio::time::sleep(Duration::from_millis(5)).await;
        }
    }

    pub(super) fn folder(&self) -> &Path {
        self.backing.folder()
    }

    fn is_up(&self) -> bool {
        self.host.is_some()
    }
}

pub(super) struct Cluster {
    pub(super) net: MemNet,
    pub(super) nodes: Vec<TestNode>,
    pub(super) history: Arc<MemoryStore>,
    tuning: Tuning,
}

pub(super) fn tuning() -> Tuning {
    Tuning::from_millis(100, 600)
}

impl Cluster {
    /// Starts `count` nodes that host no shards.
    pub(super) async fn idle(count: u64, kind: Kind, tuning: Tuning) -> Cluster {
        let net = MemNet::default();
        let mut nodes = Vec::new();
        for id in 1..=count {
            let info = NodeInfo { id, name: format!("n{id}"), site: format!("s{id}"), address: format!("n{id}:1") };
            // These nodes do not probe each other, and a leader needs one comparison of its clock.
            let clocks = Arc::new(Clocks::default());
            clocks.observe_request(id % count + 1, clocks.clock().now_us());
            assert_eq!(clocks.wrong(), None);
            nodes.push(TestNode {
                info,
                backing: TestStore::of_node(id, kind),
                clocks,
                peers: None,
                host: None,
                store: None,
                server: None,
            });
        }
        let mut cluster = Cluster { net, nodes, history: Arc::default(), tuning };
        for index in 0..cluster.nodes.len() {
            cluster.boot(index).await;
        }
        cluster.connect_all().await;
        cluster
    }

    /// Waits until all nodes are connected to each other, so that the first election succeeds without a retry.
    async fn connect_all(&self) {
        let until = tokio::time::Instant::now() + TIMEOUT;
        for here in self.nodes.iter().filter_map(|node| node.peers.as_ref()) {
            for there in &self.nodes {
                here.update(there.info.clone());
                while !here.reachable(there.info.id) {
                    assert!(tokio::time::Instant::now() < until, "node {} is not linked in time", there.info.id);
                    tokio::time::sleep(Duration::from_millis(5)).await;
                }
            }
        }
    }

    /// Starts three nodes that host the shard, elects a leader and creates a room.
    pub(super) async fn with_room(kind: Kind, tuning: Tuning) -> Cluster {
        let cluster = Cluster::idle(3, kind, tuning).await;
        for node in &cluster.nodes {
            node.host().start(SHARD).await.expect("the shard starts");
        }
        cluster.nodes[0].shard().initialize(cluster.infos(&[0, 1, 2])).await.expect("the shard is bootstrapped");
        let room = create(ROOM, ANN, 1);
        assert!(matches!(cluster.submit(&room).await, Outcome::Committed { seq: 1, .. }));
        cluster
    }

    pub(super) fn infos(&self, indexes: &[usize]) -> Vec<NodeInfo> {
        indexes.iter().map(|&index| self.nodes[index].info.clone()).collect()
    }

    /// Starts a node from the data on its disk.
    pub(super) async fn boot(&mut self, index: usize) {
        let node = &mut self.nodes[index];
        let store = node.backing.open();
        node.store = Some(store.clone());
        let handshake = Handshake::default();
        handshake.set(ClusterId::from_bytes([1; 16]));
        let transport = self.net.of(&node.info.address);
        let dial = Dial { transport: transport.clone(), tls: None, handshake };
        let peers = Peers::new(node.info.clone(), dial, self.tuning.silence);
        let host = ShardHost::new(HostSeams {
            local: node.info.clone(),
            store,
            peers: peers.clone(),
            clocks: node.clocks.clone(),
            entropy: Arc::new(OsEntropy),
            sink: Arc::new(NoSink),
            history: Some(self.history.clone()),
            history_cache_bytes: CACHE_BYTES,
            tuning: self.tuning.clone(),
        });
        let host = host.expect("a host");
        let listener = transport.listen(&node.info.address).await.expect("listens");
        let (transfers, detector) = (host.transfers(), peers.detector().clone());
        let weak_host = Arc::new(WeakHost { host: Arc::downgrade(&host), transfers, detector });
        let server = PeerServiceServer::new(ConsensusService(weak_host)).max_decoding_message_size(MAX_MESSAGE_BYTES);
        let serving =
            tonic::transport::Server::builder().add_service(server).serve_with_incoming(incoming(listener, None));
        node.server = Some(tokio::spawn(async move { drop(serving.await) }));
        host.start_stored().await.expect("stored shards start");
        (node.host, node.peers) = (Some(host), Some(peers));
    }

    /// Simulates a power failure: the node neither transfers its leaderships nor flushes.
    pub(super) async fn kill(&mut self, index: usize) {
        self.net.partition(&self.nodes[index].info.address);
        self.take_down(index).await;
    }

    /// Simulates a process exit on a machine that stays up, and so refuses connections.
    pub(super) async fn exit_process(&mut self, index: usize) {
        self.net.exit_process(&self.nodes[index].info.address);
        self.take_down(index).await;
    }

    async fn take_down(&mut self, index: usize) {
        let node = &mut self.nodes[index];
        node.server.take().expect("the node runs").abort();
        node.peers.take().expect("the node runs").close();
        let host = node.host.take().expect("the node runs");
        node.backing.crash();
        for shard in host.shards() {
            host.stop(shard).await.expect("stops");
        }
        drop((host, node.store.take()));
        node.backing.wait_closed().await;
    }

    /// Stops all nodes. A real store aborts the process if its directory is deleted while it is open.
    pub(super) async fn close(mut self) {
        for index in 0..self.nodes.len() {
            if self.nodes[index].host.is_some() {
                self.kill(index).await;
            }
        }
    }

    pub(super) async fn revive(&mut self, index: usize) {
        self.net.heal(&self.nodes[index].info.address);
        self.boot(index).await;
    }

    /// Waits for a serving leader, and returns its index.
    pub(super) async fn leader(&self) -> usize {
        self.leader_except(usize::MAX).await
    }

    /// Waits for a serving leader other than `except`, and returns its index.
    pub(super) async fn leader_except(&self, except: usize) -> usize {
        let until = tokio::time::Instant::now() + TIMEOUT;
        while tokio::time::Instant::now() < until {
            for (index, node) in self.nodes.iter().enumerate().filter(|(index, node)| *index != except && node.is_up())
            {
                if node.host().get(SHARD).is_some_and(|shard| shard.leadership().borrow().serving) {
                    return index;
                }
            }
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
        panic!("no leader in time: {:?}", self.leaderships());
    }

    fn leaderships(&self) -> Vec<Option<Leadership>> {
        let of = |node: &TestNode| node.host.as_ref()?.get(SHARD).map(|shard| *shard.leadership().borrow());
        self.nodes.iter().map(of).collect()
    }

    /// Submits a request to the current leader, retrying with the same id until there is an outcome.
    pub(super) async fn submit(&self, request: &ProposeRequest) -> Outcome {
        let until = tokio::time::Instant::now() + TIMEOUT;
        loop {
            let leader = self.leader().await;
            match self.nodes[leader].shard().submit(request.clone()).await {
                Ok(outcome) => return outcome,
                Err(_) => {
                    assert!(tokio::time::Instant::now() < until, "no outcome in time");
                    tokio::time::sleep(Duration::from_millis(20)).await;
                }
            }
        }
    }

    pub(super) async fn until(&self, what: &str, mut condition: impl FnMut() -> bool) {
        let until = tokio::time::Instant::now() + TIMEOUT;
        while !condition() {
            assert!(tokio::time::Instant::now() < until, "timed out waiting until {what}");
            tokio::time::sleep(Duration::from_millis(5)).await;
        }
    }

    /// Waits until all running replicas have applied the same entries, asserts that their audit logs are equal, and
    /// returns their status.
    pub(super) async fn settled(&self) -> ReplicaStatus {
        let until = tokio::time::Instant::now() + TIMEOUT;
        loop {
            let up = self.nodes.iter().filter(|node| node.is_up());
            let all: Vec<ReplicaStatus> =
                up.filter_map(|node| node.host().get(SHARD)).map(|shard| shard.status()).collect();
            let (first, rest) = all.split_first().expect("a node hosts the shard");
            if rest
                .iter()
                .all(|other| other.applied_index == first.applied_index && other.last_index == first.last_index)
                && first.applied_index == first.last_index
            {
                for other in rest {
                    assert_eq!(other.record, first.record, "replicas at the same index have the same audit log");
                }
                return first.clone();
            }
            assert!(tokio::time::Instant::now() < until, "replicas do not settle: {all:?}");
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
    }
}

pub(super) fn request(actor: PersonId, id: u64, action: Action, content: &Content) -> ProposeRequest {
    let request = RequestId::from_bytes((u128::from(id) + 1).to_be_bytes());
    ProposeRequest { actor, operator: false, request, action, content: content.encode() }
}

pub(super) fn create(room: RoomId, actor: PersonId, id: u64) -> ProposeRequest {
    let content = Content { name: Some("room".to_owned()), ..Content::default() };
    request(actor, id, Action::CreateRoom { room, visibility: Visibility::Private, peer: None }, &content)
}

pub(super) fn message(id: u64, text: &str) -> ProposeRequest {
    request(ANN, id, Action::SendMessage { room: ROOM }, &Content::text(text))
}

pub(super) fn seq(outcome: Outcome) -> u64 {
    match outcome {
        Outcome::Committed { seq, .. } => seq,
        Outcome::Refused(refusal) => panic!("refused: {refusal}"),
    }
}

/// A weak reference to a host, for connections. A real process takes its connections with it when killed, so open
/// connections must not keep a test's host alive.
struct WeakHost {
    host: Weak<ShardHost>,
    transfers: Arc<Transfers>,
    detector: Arc<Detector>,
}

impl Groups for WeakHost {
    fn group(&self, shard: ShardId) -> Option<Group> {
        self.host.upgrade()?.group(shard)
    }

    fn min_candidate_log_id(&self, shard: ShardId) -> Option<LogId> {
        self.host.upgrade()?.min_candidate_log_id(shard)
    }

    fn term(&self, shard: ShardId) -> Option<u64> {
        self.host.upgrade()?.term(shard)
    }
}

impl Stores for WeakHost {
    fn store(&self, shard: ShardId) -> Option<ShardStore> {
        self.host.upgrade()?.store(shard)
    }

    fn transfers(&self) -> Arc<Transfers> {
        self.transfers.clone()
    }
}

/// Implements only the consensus methods of the peer service.
struct ConsensusService(Arc<WeakHost>);

type ResponseStream = Pin<Box<dyn Stream<Item = Result<wire::ConsensusResponse, Status>> + Send>>;

#[tonic::async_trait]
impl PeerService for ConsensusService {
    type ConsensusStream = ResponseStream;

    async fn consensus(
        &self,
        request: Request<Streaming<wire::ConsensusRequest>>,
    ) -> Result<Response<ResponseStream>, Status> {
        let from = handshake::node(request.metadata(), handshake::FROM).expect("peers name themselves");
        let inbound = self.0.detector.opened(from);
        Ok(Response::new(Box::pin(service::consensus(self.0.clone(), inbound, request.into_inner()))))
    }

    async fn install_snapshot(
        &self,
        request: Request<Streaming<wire::InstallSnapshotRequest>>,
    ) -> Result<Response<wire::InstallSnapshotResponse>, Status> {
        service::install_snapshot(self.0.clone(), request.into_inner()).await.map(Response::new)
    }

    async fn offer_snapshot(
        &self,
        request: Request<wire::OfferSnapshotRequest>,
    ) -> Result<Response<wire::OfferSnapshotResponse>, Status> {
        service::offer_snapshot(&*self.0, request.into_inner()).map(Response::new)
    }

    async fn greet(&self, _: Request<wire::GreetRequest>) -> Result<Response<wire::GreetResponse>, Status> {
        Err(Status::unavailable("tests do not greet"))
    }

    async fn host_shard(
        &self,
        _: Request<wire::HostShardRequest>,
    ) -> Result<Response<wire::HostShardResponse>, Status> {
        Err(Status::unavailable("tests host by hand"))
    }

    async fn propose_meta(
        &self,
        _: Request<wire::ProposeMetaRequest>,
    ) -> Result<Response<wire::ProposeMetaResponse>, Status> {
        Err(Status::unavailable("tests propose by hand"))
    }

    async fn adjust_shard(
        &self,
        _: Request<wire::AdjustShardRequest>,
    ) -> Result<Response<wire::AdjustShardResponse>, Status> {
        Err(Status::unavailable("tests adjust by hand"))
    }

    async fn shard_members(
        &self,
        _: Request<wire::ShardMembersRequest>,
    ) -> Result<Response<wire::ShardMembersResponse>, Status> {
        Err(Status::unavailable("tests ask replicas themselves"))
    }

    async fn read_index(
        &self,
        _: Request<wire::ReadIndexRequest>,
    ) -> Result<Response<wire::ReadIndexResponse>, Status> {
        Err(Status::unavailable("tests ask by hand"))
    }

    async fn note_refusal(
        &self,
        _: Request<wire::NoteRefusalRequest>,
    ) -> Result<Response<wire::NoteRefusalResponse>, Status> {
        Err(Status::unavailable("tests refuse where the shard is led"))
    }

    async fn replicas(&self, _: Request<wire::ReplicasRequest>) -> Result<Response<wire::ReplicasResponse>, Status> {
        Err(Status::unavailable("tests look at the replicas"))
    }

    async fn count_sending(
        &self,
        _: Request<wire::CountSendingRequest>,
    ) -> Result<Response<wire::CountSendingResponse>, Status> {
        Err(Status::unavailable("tests send nothing to many"))
    }

    async fn ask_turn(&self, _: Request<wire::AskTurnRequest>) -> Result<Response<wire::AskTurnResponse>, Status> {
        Err(Status::unavailable("tests stop nodes by hand"))
    }

    async fn read_origin(
        &self,
        _: Request<wire::ReadOriginRequest>,
    ) -> Result<Response<wire::ReadOriginResponse>, Status> {
        Err(Status::unavailable("tests branch no rooms"))
    }

    async fn log_profile(
        &self,
        _: Request<wire::LogProfileRequest>,
    ) -> Result<Response<wire::LogProfileResponse>, Status> {
        Err(Status::unavailable("tests change no profiles"))
    }

    async fn link_branch(
        &self,
        _: Request<wire::LinkBranchRequest>,
    ) -> Result<Response<wire::LinkBranchResponse>, Status> {
        Err(Status::unavailable("tests branch no rooms"))
    }

    async fn fence_shards(
        &self,
        _: Request<wire::FenceShardsRequest>,
    ) -> Result<Response<wire::FenceShardsResponse>, Status> {
        Err(Status::unavailable("no failover in these tests"))
    }

    async fn replay_lost(
        &self,
        _: Request<wire::ReplayLostRequest>,
    ) -> Result<Response<wire::ReplayLostResponse>, Status> {
        Err(Status::unavailable("these tests have no failover"))
    }

    async fn note_life(&self, _: Request<wire::NoteLifeRequest>) -> Result<Response<wire::NoteLifeResponse>, Status> {
        Err(Status::unavailable("tests restart by hand"))
    }

    async fn sign_records(
        &self,
        _: Request<wire::SignRecordsRequest>,
    ) -> Result<Response<wire::SignRecordsResponse>, Status> {
        Err(Status::unavailable("these shards have no cluster around them"))
    }

    async fn check_history_stores(
        &self,
        _: Request<wire::CheckHistoryStoresRequest>,
    ) -> Result<Response<wire::CheckHistoryStoresResponse>, Status> {
        Err(Status::unavailable("these tests archive nothing"))
    }
}

pub(super) fn text(text: &str) -> Bytes {
    Content::text(text).encode()
}
