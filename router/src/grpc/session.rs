//! `SessionService.Connect`.

use std::future::poll_fn;
use std::sync::Arc;

use bytes::Bytes;
use hansard_domain::limits::MAX_FRAME_BYTES;
use hansard_proto::status::to_tonic;
use hansard_router_base::metrics::Carrier;
use hansard_router_session::codec::{ClientFrame, Codec, FrameFault};
use hansard_router_session::session::End;
use hansard_runtime::net::PeerInfo;
use tonic::{Code, Request, Response, Status, Streaming};

use super::queue::{QueueReceiver, QueueSender, queue};
use crate::connection::{self, Disconnected, FrameSink, FrameSource};
use crate::edge::Edge;

/// Starts a session over a pair of streams.
///
/// # Errors
/// When nobody knows whose connection it is: a fault of the router's.
pub(super) fn connect(edge: Arc<Edge>, request: Request<Streaming<Bytes>>) -> Result<Response<QueueReceiver>, Status> {
    let peer = request.extensions().get::<PeerInfo>().cloned();
    let peer = peer.ok_or_else(|| Status::internal("a session came without a connection"))?;
    let (giver, taker) = queue();
    let (source, sink) = (Source(request.into_inner()), Sink(giver));
    #[expect(clippy::disallowed_methods, reason = "serves one session")]
    tokio::spawn(connection::serve(edge, peer, source, sink, Codec::Proto, Carrier { transport: "grpc" }));
    Ok(Response::new(taker))
}

struct Source(Streaming<Bytes>);

impl FrameSource for Source {
    async fn next(&mut self) -> Option<Result<ClientFrame, FrameFault>> {
        match self.0.message().await {
            Ok(Some(frame)) if frame.len() > MAX_FRAME_BYTES => Some(Err(FrameFault::TooLarge)),
            Ok(Some(frame)) => Some(Codec::Proto.decode(&frame)),
            Err(status) if status.code() == Code::OutOfRange => Some(Err(FrameFault::TooLarge)),
            Ok(None) | Err(_) => None,
        }
    }
}

struct Sink(QueueSender);

impl FrameSink for Sink {
    async fn ready(&mut self) -> Result<(), Disconnected> {
        poll_fn(|cx| self.0.poll_ready(cx)).await
    }

    fn push(&mut self, frame: Bytes) -> Result<(), Disconnected> {
        self.0.push(Ok(frame))
    }

    /// Does nothing: the server pings whole connections (see `KEEPALIVE_INTERVAL`), and a client behind a proxy answers
    /// the protocol's own `ping` frames.
    fn probe(&mut self) -> Result<(), Disconnected> {
        Ok(())
    }

    async fn flush(&mut self) -> Result<(), Disconnected> {
        self.0.flush()
    }

    async fn close(&mut self, end: &End) {
        // A client that is gone needs no farewell.
        if let Some(frame) = end.farewell().filter(|_| end.welcomed)
            && self.ready().await.is_ok()
        {
            let _ = self.0.push(Ok(Codec::Proto.encode(frame)));
        }
        if let Some(status) = end.status.as_ref().filter(|_| !(end.welcomed && end.invites_back()))
            && self.ready().await.is_ok()
        {
            let _ = self.0.push(Err(to_tonic(status)));
        }
    }
}
