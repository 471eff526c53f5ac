//! A client connection and the drivers of its sessions. A connection has one session, unless it is a trunk.

mod calls;
mod driver;
mod flights;
mod io;
mod pages;
mod perform;
mod read_deadline;

use std::future::poll_fn;
use std::sync::Arc;

use hansard_router_base::metrics::Carrier;
use hansard_router_session::codec::Codec;
use hansard_runtime::net::PeerInfo;
use prometheus_client::metrics::counter::Counter;
use prometheus_client::metrics::gauge::Gauge;

pub(crate) use driver::Driver;
pub(crate) use io::{Disconnected, Outbound, Transport};

use crate::edge::Edge;
use crate::read_turns::{QueuePosition, ReadKind, ReadTurns};

/// The state shared by all sessions of one connection.
pub(crate) struct Connection {
    edge: Arc<Edge>,
    peer: PeerInfo,
    codec: Codec,
    carrier: Carrier,
    sessions: Gauge,
    frames_in: Counter,
    frames_out: Counter,
    /// A queue that sessions pass before that of the router.
    read_turns: Option<ReadTurns>,
}

impl Connection {
    pub(crate) fn new(edge: Arc<Edge>, peer: PeerInfo, codec: Codec, carrier: Carrier) -> Arc<Self> {
        Self::with_read_turns(edge, peer, codec, carrier, None)
    }

    /// Like [`Connection::new`], for a connection that can have a backlog of its own.
    pub(crate) fn with_read_turns(
        edge: Arc<Edge>,
        peer: PeerInfo,
        codec: Codec,
        carrier: Carrier,
        read_turns: Option<ReadTurns>,
    ) -> Arc<Self> {
        let sessions = edge.metrics.sessions.get_or_create_owned(&carrier);
        let frames_in = edge.metrics.frames_in.get_or_create_owned(&carrier);
        let frames_out = edge.metrics.frames_out.get_or_create_owned(&carrier);
        Arc::new(Self { edge, peer, codec, carrier, sessions, frames_in, frames_out, read_turns })
    }

    fn queue_for_reads(&self, kind: ReadKind) -> QueuePosition {
        let of_router = self.edge.admission.read_turns.join(kind);
        match &self.read_turns {
            Some(own) => own.join(kind).followed_by(of_router),
            None => of_router,
        }
    }
}

/// Drives the only session of a connection until it ends.
///
/// This is not an `async fn`, because that future would store the transport twice.
pub(crate) fn serve(connection: Arc<Connection>, mut transport: impl Transport) -> impl Future<Output = ()> {
    let mut driver = Driver::new(connection);
    poll_fn(move |cx| driver.poll(cx, &mut transport))
}
