//! Implements `EdgeService`, which has one stream per router.

mod calls;
mod cluster;
mod compliance;
mod confirmation;
mod handler;
mod identity;
mod legacy;
mod link;
mod reads;
mod rooms;

pub(crate) use cluster::status_view::known_status;

use std::{
    future::ready,
    pin::Pin,
    sync::Arc,
    task::{Context, Poll},
    time::Duration,
};

use bytes::Bytes;
use futures_util::{Stream, stream};
use hansard_proto::{cluster::v1 as wire, hot::BytesIn};
use hansard_runtime::net::{Coalesced, Role};
use prost::Message;
use tonic::{
    Request, Response, Status, Streaming,
    body::Body,
    codegen::{BoxFuture, Service, http},
    server::{Grpc, NamedService},
};
use tower::service_fn;

use super::{caller_levels, handshake};
use crate::{error::HandshakeError, outbox::Outbox, state::Node};

const HELLO_TIMEOUT: Duration = Duration::from_secs(5);

/// The path of the service's only method.
const LINK_PATH: &str = "/hansard.cluster.v1.EdgeService/Link";

/// Serves `EdgeService`. Requests arrive as raw bytes, because most of them use a hand-written decoder.
#[derive(Clone)]
pub(crate) struct Edge {
    pub(crate) node: Arc<Node>,
    pub(crate) max_request_bytes: usize,
    pub(crate) max_response_bytes: usize,
}

type Responses = Pin<Box<dyn Stream<Item = Result<wire::LinkResponse, Status>> + Send>>;

impl NamedService for Edge {
    const NAME: &'static str = "hansard.cluster.v1.EdgeService";
}

impl Service<http::Request<Body>> for Edge {
    type Response = http::Response<Body>;
    type Error = !;
    type Future = BoxFuture<http::Response<Body>, !>;

    fn poll_ready(&mut self, _cx: &mut Context<'_>) -> Poll<Result<(), !>> {
        Poll::Ready(Ok(()))
    }

    fn call(&mut self, request: http::Request<Body>) -> Self::Future {
        if request.uri().path() != LINK_PATH {
            return Box::pin(ready(Ok(Status::unimplemented("routers can only call Link").into_http())));
        }
        let mut grpc = Grpc::new(BytesIn::<wire::LinkResponse>::default())
            .max_decoding_message_size(self.max_request_bytes)
            .max_encoding_message_size(self.max_response_bytes);
        let node = self.node.clone();
        let link = service_fn(move |request| ready(link(&node, request)));
        Box::pin(async move { Ok(grpc.streaming(link, request).await) })
    }
}

#[expect(clippy::disallowed_methods, reason = "ends with the link")]
fn link(node: &Arc<Node>, request: Request<Streaming<Bytes>>) -> Result<Response<Responses>, Status> {
    handshake::role(request.extensions(), Role::Router)?;
    if node.member.binding.cluster().is_none() {
        return Err(HandshakeError::NotJoined.into());
    }
    let peer = request.extensions().get().cloned();
    let mut requests = request.into_inner();
    let outbox = Arc::new(Outbox::default());
    let (node, sending) = (node.clone(), outbox.clone());
    // Await the hello in a task, because a router may wait for the response headers before it sends the hello.
    tokio::spawn(async move {
        if let Some(hello) = hello(&mut requests).await {
            match handshake::site(peer.as_ref(), &hello.site) {
                Ok(()) => {
                    caller_levels::note_router(&node, &hello, peer.as_ref());
                    link::serve(&node, hello, requests, &outbox).await;
                }
                Err(error) => tracing::warn!(%error, "refused a router link"),
            }
        }
        outbox.close();
    });
    let responses = stream::unfold(Some(OutboxGuard(sending)), |sending| async move {
        let sending = sending?;
        let response = sending.0.next().await?;
        Some((Ok(response), Some(sending)))
    });
    Ok(Response::new(Box::pin(Coalesced::new(Box::pin(responses)))))
}

/// The sending half of a link. gRPC drops it when the router disconnects, which abandons the outbox.
struct OutboxGuard(Arc<Outbox>);

impl Drop for OutboxGuard {
    fn drop(&mut self) {
        self.0.abandon();
    }
}

async fn hello(requests: &mut Streaming<Bytes>) -> Option<wire::LinkHello> {
    let first = match tokio::time::timeout(HELLO_TIMEOUT, requests.message()).await {
        Ok(Ok(first)) => first,
        Ok(Err(error)) => {
            tracing::debug!(%error, "router link closed before its hello");
            return None;
        }
        Err(_) => None,
    };
    let hello = first.and_then(|first| wire::LinkRequest::decode(first).ok()?.hello);
    if hello.is_none() {
        tracing::warn!("router link sent no hello");
    }
    hello
}
