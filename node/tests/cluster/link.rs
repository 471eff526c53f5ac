//! A test router's link to one node.

use std::{
    collections::HashMap,
    sync::{Arc, Mutex},
    time::Duration,
};

use hansard_domain::{RoomId, ShardId};
use hansard_proto::{
    cluster::v1::{
        self as wire, Directory, LinkHello, LinkRequest, NodeCall, RoomFeed, Signal, Subscribe,
        edge_service_client::EdgeServiceClient, node_call::Call, node_reply::Outcome,
    },
    convert::bytes,
    rpc::Status,
    status,
};
use hansard_runtime::net::{Role, TcpTransport, Tls, channel};
use tokio::sync::{mpsc, oneshot};
use tokio_stream::wrappers::ReceiverStream;

/// The name of a router that requests its revocations and declares its interests. The test must do both.
pub(crate) const SELECTIVE: &str = "selective";

type Waiting = Arc<Mutex<HashMap<u64, oneshot::Sender<Outcome>>>>;

pub(crate) struct Link {
    requests: mpsc::Sender<LinkRequest>,
    waiting: Waiting,
    next: std::sync::atomic::AtomicU64,
    pub(crate) directory: Arc<Mutex<Directory>>,
    pub(crate) fresh: Arc<std::sync::atomic::AtomicU64>,
    pub(crate) feeds: tokio::sync::Mutex<mpsc::Receiver<RoomFeed>>,
    pub(crate) signals: tokio::sync::Mutex<mpsc::Receiver<Signal>>,
    reader: tokio::task::JoinHandle<()>,
}

impl Drop for Link {
    fn drop(&mut self) {
        self.reader.abort();
    }
}

impl Link {
    pub(crate) async fn open(address: &str) -> Result<Self, Status> {
        Self::open_as(address, "r1").await
    }

    pub(crate) async fn open_as(address: &str, router: &str) -> Result<Self, Status> {
        Self::open_with(address, router, None).await
    }

    /// Opens a link. Like a real router, retries while the node does not know its cluster yet.
    pub(crate) async fn open_with(address: &str, router: &str, tls: Option<Arc<Tls>>) -> Result<Self, Status> {
        loop {
            if let Some(link) = Self::open_once(address, router, tls.clone()).await? {
                return Ok(link);
            }
            tokio::time::sleep(std::time::Duration::from_millis(50)).await;
        }
    }

    async fn open_once(address: &str, router: &str, tls: Option<Arc<Tls>>) -> Result<Option<Self>, Status> {
        let channel = channel(Arc::new(TcpTransport), address, tls, Role::Node).unwrap();
        let (requests, outgoing) = mpsc::channel(1_024);
        let hello = LinkHello {
            router: router.into(),
            site: "boston".into(),
            client_address: format!("http://{router}"),
            client_ws_address: "ws://x/v1/connect".to_owned(),
            protocol: 2,
            // Other routers behave like those of release 0.3.
            requests_revocations: router == SELECTIVE,
            declares_interest: router == SELECTIVE,
            accepts_office_changes: router == SELECTIVE,
            knows_added_shards: true,
            newest_level: hansard_domain::level::NEWEST,
            is_dmz: false,
        };
        requests.send(LinkRequest { hello: Some(hello), ..LinkRequest::default() }).await.unwrap();
        let mut client = EdgeServiceClient::new(channel).max_decoding_message_size(4 << 20);
        let mut responses = client.link(ReceiverStream::new(outgoing)).await.map_err(Status::from)?.into_inner();
        let first = responses.message().await.map_err(Status::from)?;
        let welcome = first.and_then(|first| first.welcome).ok_or_else(|| status::unknown_outcome("no welcome"))?;
        if welcome.cluster.is_empty() {
            return Ok(None);
        }
        assert_eq!((welcome.protocol, welcome.cluster.len()), (hansard_proto::methods::BATCHED_HISTORY, 16));
        let (waiting, directory) = (Waiting::default(), Arc::<Mutex<Directory>>::default());
        let fresh = Arc::<std::sync::atomic::AtomicU64>::default();
        let (feed, feeds) = mpsc::channel(1_024);
        let (signal, signals) = mpsc::channel(1_024);
        let (of_waiting, of_directory, of_fresh) = (waiting.clone(), directory.clone(), fresh.clone());
        let reader = tokio::spawn(async move {
            while let Ok(Some(response)) = responses.message().await {
                let wire::Committed { calls, seqs, times_us } = response.committed.unwrap_or_default();
                assert_eq!((calls.len(), calls.len()), (seqs.len(), times_us.len()), "lists of one length");
                let committed = calls.into_iter().zip(seqs).zip(times_us).map(|((id, seq), time_us)| {
                    let proposed = wire::Proposed { seq, time_us, ..Default::default() };
                    wire::NodeReply { id, outcome: Some(Outcome::Proposed(proposed)), ..Default::default() }
                });
                for reply in committed.chain(response.replies) {
                    if let Some(waiter) = of_waiting.lock().unwrap().remove(&reply.id) {
                        let _ = waiter.send(reply.outcome.unwrap());
                    }
                }
                if let Some(update) = response.directory {
                    of_fresh.fetch_add(u64::from(update.fresh), std::sync::atomic::Ordering::SeqCst);
                    merge_directory(&mut of_directory.lock().unwrap(), update);
                }
                for fed in response.feeds {
                    let _ = feed.send(fed).await;
                }
                for received in response.signals {
                    let _ = signal.send(received).await;
                }
            }
            of_waiting.lock().unwrap().clear();
        });
        Ok(Some(Self {
            requests,
            waiting,
            next: 1.into(),
            directory,
            fresh,
            feeds: feeds.into(),
            signals: signals.into(),
            reader,
        }))
    }

    pub(crate) fn is_open(&self) -> bool {
        !self.reader.is_finished()
    }

    pub(crate) async fn send(&self, request: LinkRequest) {
        let _ = self.requests.send(request).await;
    }

    pub(crate) async fn call(
        &self,
        shard: ShardId,
        epoch: u64,
        principal: Option<wire::Principal>,
        call: Call,
    ) -> Result<Outcome, Status> {
        self.call_with(NodeCall { shard: bytes(shard), epoch, principal, call: Some(call), ..NodeCall::default() })
            .await
    }

    /// Like `call`, but takes a prepared call and fills in only its id and deadline.
    pub(crate) async fn call_with(&self, call: NodeCall) -> Result<Outcome, Status> {
        let id = self.next.fetch_add(1, std::sync::atomic::Ordering::Relaxed);
        let (reply_sender, wait) = oneshot::channel();
        self.waiting.lock().unwrap().insert(id, reply_sender);
        let call = NodeCall { id, deadline_ms: 5_000, ..call };
        self.send(LinkRequest { calls: vec![call], ..LinkRequest::default() }).await;
        match tokio::time::timeout(Duration::from_secs(6), wait).await {
            Ok(Ok(Outcome::Status(status))) => Err(status),
            Ok(Ok(outcome)) => Ok(outcome),
            _ => Err(status::unknown_outcome("the link broke, or no response arrived")),
        }
    }

    pub(crate) async fn subscribe(&self, room: RoomId, shard: ShardId, after: Option<u64>) {
        let subscribe = Subscribe {
            room: bytes(room),
            shard: bytes(shard),
            after_seq: after.unwrap_or(0),
            from_now: after.is_none(),
        };
        self.send(LinkRequest { subscribe: vec![subscribe], ..LinkRequest::default() }).await;
    }

    /// Returns the next feed message, or `None` after `timeout`.
    pub(crate) async fn feed(&self, timeout: Duration) -> Option<RoomFeed> {
        tokio::time::timeout(timeout, self.feeds.lock().await.recv()).await.ok().flatten()
    }
}

fn merge_directory(known: &mut Directory, update: Directory) {
    known.revision = known.revision.max(update.revision);
    if update.placement.is_some() {
        known.placement = update.placement;
    }
    if !update.leaders.is_empty() {
        known.leaders = update.leaders;
    }
    if !update.routers.is_empty() {
        known.routers = update.routers;
    }
    known.revoked.extend(update.revoked);
}
