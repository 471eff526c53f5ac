//! `SessionService.Connect`.

use std::sync::Arc;
use std::task::{Context, Poll, ready};

use bytes::Bytes;
use futures_util::StreamExt;
use hansard_domain::limits::MAX_FRAME_BYTES;
use hansard_proto::status::to_tonic;
use hansard_router_base::metrics::Carrier;
use hansard_router_session::codec::{ClientFrame, Codec, FrameFault};
use hansard_router_session::session::End;
use hansard_runtime::net::PeerInfo;
use tonic::{Code, Request, Response, Status, Streaming};

use super::queue::{QueueReceiver, QueueSender, queue};
use crate::connection::{self, Connection, Disconnected, Transport};
use crate::edge::Edge;

/// Starts a session over a bidirectional stream.
///
/// # Errors
/// Fails if the request has no peer information, which would be a bug in the router.
pub(super) fn connect(edge: Arc<Edge>, request: Request<Streaming<Bytes>>) -> Result<Response<QueueReceiver>, Status> {
    let peer = request.extensions().get::<PeerInfo>().cloned();
    let peer = peer.ok_or_else(|| Status::internal("the session has no connection information"))?;
    let (outbound, response) = queue();
    let connection = Connection::new(edge, peer, Codec::Proto, Carrier { transport: "grpc" });
    #[expect(clippy::disallowed_methods, reason = "serves one session")]
    tokio::spawn(connection::serve(connection, Streams { inbound: request.into_inner(), outbound }));
    Ok(Response::new(response))
}

/// Decodes a complete frame, checking its size first.
pub(super) fn decode(frame: &Bytes) -> Result<ClientFrame, FrameFault> {
    if frame.len() > MAX_FRAME_BYTES { Err(FrameFault::TooLarge) } else { Codec::Proto.decode(frame) }
}

struct Streams {
    inbound: Streaming<Bytes>,
    outbound: QueueSender,
}

impl Transport for Streams {
    fn poll_frame(&mut self, cx: &mut Context<'_>) -> Poll<Option<Result<ClientFrame, FrameFault>>> {
        Poll::Ready(match ready!(self.inbound.poll_next_unpin(cx)) {
            Some(Ok(frame)) => Some(decode(&frame)),
            Some(Err(status)) if status.code() == Code::OutOfRange => Some(Err(FrameFault::TooLarge)),
            Some(Err(_)) | None => None,
        })
    }

    fn poll_ready(&mut self, cx: &mut Context<'_>) -> Poll<Result<(), Disconnected>> {
        self.outbound.poll_ready(cx)
    }

    fn push(&mut self, frame: Bytes) -> Result<(), Disconnected> {
        self.outbound.push(Ok(frame))
    }

    /// Does nothing: the server pings whole connections (see `KEEPALIVE_INTERVAL`), and a client behind a proxy answers
    /// the protocol's own `ping` frames.
    fn probe(&mut self) -> Result<(), Disconnected> {
        Ok(())
    }

    fn poll_flush(&mut self, _: &mut Context<'_>) -> Poll<Result<(), Disconnected>> {
        Poll::Ready(self.outbound.flush())
    }

    fn close(&mut self, end: &End) {
        // Errors are ignored: they only mean that the client has already disconnected.
        if let Some(frame) = end.reconnect_frame().filter(|_| end.welcomed) {
            let _ = self.outbound.push(Ok(Codec::Proto.encode(frame)));
        }
        if let Some(status) = end.status.as_ref().filter(|_| !(end.welcomed && end.should_reconnect())) {
            let _ = self.outbound.push(Err(to_tonic(status)));
        }
    }
}
