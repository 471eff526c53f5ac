//! Relays connections of nodes, routers and workers whose direct link to another node has failed (ADR 38).

use std::{
    sync::Arc,
    task::{Context, Poll},
    time::Duration,
};

use hansard_runtime::net::{Role, tunnel};
use tokio::sync::Semaphore;
use tonic::{
    Status,
    body::Body,
    codegen::{BoxFuture, Service, http},
    server::NamedService,
};

use super::handshake;
use crate::state::Node;

/// The maximum number of connections that a node relays at once. A pair of nodes needs about four, and a router needs
/// one per node.
const MAX_TUNNELS: usize = 512;
/// The same for workers, which need up to one per shard. They have their own limit, so that they cannot crowd out Raft.
const MAX_WORKER_TUNNELS: usize = 512;
const CONNECT_TIMEOUT: Duration = Duration::from_secs(2);

#[derive(Clone)]
pub(super) struct Relay {
    node: Arc<Node>,
    tunnels: Arc<Semaphore>,
    worker_tunnels: Arc<Semaphore>,
}

impl Relay {
    pub(super) fn new(node: Arc<Node>) -> Self {
        Self {
            node,
            tunnels: Arc::new(Semaphore::new(MAX_TUNNELS)),
            worker_tunnels: Arc::new(Semaphore::new(MAX_WORKER_TUNNELS)),
        }
    }

    async fn open(self, request: http::Request<Body>) -> Result<http::Response<Body>, Status> {
        let (head, body) = request.into_parts();
        let admit = |role| handshake::role(&head.extensions, role);
        let tunnels = match admit(Role::Router).or_else(|_| admit(Role::Node)) {
            Ok(()) => self.tunnels,
            Err(_) => admit(Role::Worker).map(|()| self.worker_tunnels)?,
        };
        // A relay is not a general proxy: it connects only to this cluster's nodes.
        let mut nodes = self.node.member.other_nodes().into_iter();
        let target = nodes.find(|node| Some(node.address.as_str()) == tunnel::target(&head.headers));
        let target =
            target.ok_or_else(|| Status::permission_denied("the address does not belong to a node of this cluster"))?;
        let full = |_| Status::resource_exhausted("this node is relaying too many connections");
        let permit = tunnels.try_acquire_owned().map_err(full)?;
        match tokio::time::timeout(CONNECT_TIMEOUT, self.node.member.relays.direct().connect(&target.address)).await {
            Ok(Ok(connection)) => Ok(tunnel::serve(body, connection, permit)),
            _ => Err(Status::unavailable("the relay node cannot reach the target either")),
        }
    }
}

impl NamedService for Relay {
    const NAME: &'static str = tunnel::SERVICE;
}

impl Service<http::Request<Body>> for Relay {
    type Response = http::Response<Body>;
    type Error = !;
    type Future = BoxFuture<http::Response<Body>, !>;

    fn poll_ready(&mut self, _cx: &mut Context<'_>) -> Poll<Result<(), !>> {
        Poll::Ready(Ok(()))
    }

    fn call(&mut self, request: http::Request<Body>) -> Self::Future {
        let opening = self.clone().open(request);
        Box::pin(async move { Ok(opening.await.unwrap_or_else(Status::into_http)) })
    }
}
