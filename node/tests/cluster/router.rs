//! A minimal router for tests: it has links to all nodes, and routes each call to its shard's leader.

use std::{collections::BTreeMap, time::Duration};

use hansard_domain::{Action, Content, PersonId, RequestId, RoomId, ShardId, Visibility};
use hansard_proto::{
    cluster::v1::{self as wire, NodeInfo, node_call::Call, node_reply::Outcome},
    convert,
    rpc::Status,
    status,
};
use hansard_runtime::{Entropy, OsEntropy};
use tokio::{sync::Mutex, time::Instant};

use crate::{harness::Cluster, link::Link};

/// How long a call is retried.
pub(crate) const RETRY_TIMEOUT: Duration = Duration::from_secs(40);

pub(crate) struct Router {
    addresses: Vec<String>,
    links: Mutex<BTreeMap<String, std::sync::Arc<Link>>>,
}

pub(crate) fn random_bytes() -> [u8; 16] {
    let mut bytes = [0; 16];
    OsEntropy.fill(&mut bytes);
    bytes
}

pub(crate) fn principal(person: PersonId) -> Option<wire::Principal> {
    Some(wire::Principal { person: convert::bytes(person), ..wire::Principal::default() })
}

pub(crate) fn operator(person: PersonId) -> Option<wire::Principal> {
    Some(wire::Principal { person: convert::bytes(person), operator: true, ..wire::Principal::default() })
}

pub(crate) fn text(text: &str) -> bytes::Bytes {
    Content { text: Some(text.to_owned()), ..Content::default() }.encode()
}

impl Router {
    pub(crate) fn new(cluster: &Cluster) -> Self {
        let addresses = cluster.configs.iter().map(|config| config.listen.clone()).collect();
        Self { addresses, links: Mutex::default() }
    }

    /// Returns the link to an address, and reconnects if the link has broken.
    pub(crate) async fn link(&self, address: &str) -> Option<std::sync::Arc<Link>> {
        let mut links = self.links.lock().await;
        if let Some(link) = links.get(address).filter(|link| link.is_open()) {
            return Some(link.clone());
        }
        let opened = tokio::time::timeout(Duration::from_secs(2), Link::open(address)).await;
        let link = std::sync::Arc::new(opened.ok()?.ok()?);
        links.insert(address.to_owned(), link.clone());
        Some(link)
    }

    async fn all(&self) -> Vec<std::sync::Arc<Link>> {
        let mut links = Vec::new();
        for address in &self.addresses {
            links.extend(self.link(address).await);
        }
        links
    }

    pub(crate) async fn placement(&self) -> wire::Placement {
        let deadline = Instant::now() + RETRY_TIMEOUT;
        loop {
            let mut newest: Option<(u64, wire::Placement)> = None;
            for link in self.all().await {
                let directory = link.directory.lock().unwrap();
                if let Some(placement) = &directory.placement
                    && newest.as_ref().is_none_or(|(revision, _)| directory.revision > *revision)
                {
                    newest = Some((directory.revision, placement.clone()));
                }
            }
            match newest {
                Some((_, placement)) if !placement.shards.is_empty() => return placement,
                _ => assert!(Instant::now() < deadline, "no node reports the placement"),
            }
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
    }

    pub(crate) fn shard_in(placement: &wire::Placement, slot: u16) -> (ShardId, u64) {
        let place = &placement.shards[placement.slots[usize::from(slot)] as usize];
        (ShardId::from_slice(&place.shard).unwrap(), place.epoch)
    }

    pub(crate) async fn shard_of(&self, room: RoomId) -> ShardId {
        Self::shard_in(&self.placement().await, room.slot()).0
    }

    /// Returns a shard's leader, according to the highest term that any node reports.
    pub(crate) async fn leader(&self, shard: ShardId) -> Option<NodeInfo> {
        let shard_bytes = convert::bytes(shard);
        let mut newest: Option<(u64, u64)> = None;
        for link in self.all().await {
            let directory = link.directory.lock().unwrap();
            let reported = directory.leaders.iter().find(|leader| leader.shard == shard_bytes);
            newest = newest.max(reported.map(|leader| (leader.term, leader.node)));
        }
        let (_, id) = newest?;
        self.placement().await.nodes.into_iter().find(|node| node.id == id)
    }

    /// Makes a node the leader of a shard, and keeps the balancer from moving the leadership during the test.
    pub(crate) async fn pin_leader(&self, shard: ShardId, node: u64) {
        let deadline = Instant::now() + RETRY_TIMEOUT;
        loop {
            let transfer = wire::MoveShard { shard: shard.to_string(), from_node: 0, to_node: node };
            // The transfer is refused until the node has caught up.
            let outcome = self.operate(wire::operate::Command::TransferLeader(transfer)).await;
            if outcome.is_ok() && self.leader(shard).await.is_some_and(|leader| leader.id == node) {
                return;
            }
            assert!(Instant::now() < deadline, "node {node} did not become the leader of {shard}: {outcome:?}");
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
    }

    /// Calls a shard's leader, and retries while the outcome is unknown or the call is redirected.
    pub(crate) async fn call(
        &self,
        shard: ShardId,
        principal: Option<wire::Principal>,
        call: Call,
    ) -> Result<Outcome, Status> {
        let deadline = Instant::now() + RETRY_TIMEOUT;
        loop {
            let placement = self.placement().await;
            let place = placement.shards.iter().find(|place| place.shard == convert::bytes(shard));
            let epoch = place.map_or(0, |place| place.epoch);
            let mut last = status::unknown_outcome("no leader");
            if let Some(leader) = self.leader(shard).await
                && let Some(link) = self.link(&leader.address).await
            {
                match link.call(shard, epoch, principal.clone(), call.clone()).await {
                    Err(error) if status::is_unknown_outcome(&error) => last = error,
                    response => return response,
                }
            }
            if Instant::now() > deadline {
                return Err(last);
            }
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
    }

    pub(crate) async fn propose(
        &self,
        person: PersonId,
        request: RequestId,
        action: Action,
        content: bytes::Bytes,
    ) -> Result<wire::Proposed, Status> {
        let shard = self.shard_of(action.room().unwrap()).await;
        let call = convert::propose(request, &action, content).unwrap();
        match self.call(shard, principal(person), Call::Propose(call)).await? {
            Outcome::Proposed(proposed) => Ok(proposed),
            other => panic!("not a response to a proposal: {other:?}"),
        }
    }

    pub(crate) async fn create_room(&self, person: PersonId) -> RoomId {
        let room = RoomId::from_bytes(random_bytes());
        let content = Content { name: Some("a room".to_owned()), ..Content::default() }.encode();
        let action = Action::CreateRoom { room, visibility: Visibility::Public, peer: None };
        let created = self.propose(person, RequestId::from_bytes(random_bytes()), action, content).await.unwrap();
        assert_eq!(created.seq, 1);
        room
    }

    pub(crate) async fn send_message(&self, person: PersonId, room: RoomId, message: &str) -> u64 {
        let request = RequestId::from_bytes(random_bytes());
        self.propose(person, request, Action::SendMessage { room }, text(message)).await.unwrap().seq
    }

    /// Sends an operator command to the leader of `meta`.
    pub(crate) async fn operate(&self, command: wire::operate::Command) -> Result<Outcome, Status> {
        let command = wire::Operate { request_id: random_bytes().to_vec().into(), command: Some(command) };
        self.call(ShardId::META, operator(PersonId::from_bytes([9; 16])), Call::Operate(command)).await
    }

    /// Returns the cluster status as the node at `address` knows it, without confirming it with a quorum.
    pub(crate) async fn status(&self, address: &str) -> Option<wire::Status> {
        self.read_status(address, false).await?.ok()
    }

    /// Reads the cluster status from the node at `address`. Returns `None` if no link to that node can be opened.
    pub(crate) async fn read_status(&self, address: &str, confirmed: bool) -> Option<Result<wire::Status, Status>> {
        let link = self.link(address).await?;
        let person = operator(PersonId::from_bytes([9; 16]));
        let call = Call::ReadStatus(wire::ReadStatus { confirmed, ..Default::default() });
        Some(link.call(ShardId::META, 0, person, call).await.map(|response| match response {
            Outcome::StatusView(status) => status,
            other => panic!("no status: {other:?}"),
        }))
    }

    pub(crate) fn add_node(&mut self, address: String) {
        self.addresses.push(address);
    }
}
