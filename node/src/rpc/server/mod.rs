//! The gRPC server for nodes, routers and workers.

mod drain_io;

use std::{sync::Arc, time::Duration};

use drain_io::break_on_drain;
use hansard_proto::cluster::v1::{
    backup_service_server::BackupServiceServer, peer_service_server::PeerServiceServer,
    record_service_server::RecordServiceServer,
};
use hansard_runtime::{
    Drain,
    net::{LINK_FRAME, Listener, Tls, check_reach, incoming},
};
use tokio::task::JoinHandle;
use tonic::{Request, service::InterceptorLayer, transport::Server};

use super::{audit_log::Record, backup::Backup, edge::Edge, peer::Peer, relay::Relay};
use crate::state::Node;

/// The maximum message size in either direction, in bytes. It fits a 1 MiB append or snapshot chunk with its envelope,
/// or a batch of calls.
const MAX_MESSAGE_BYTES: usize = 4 << 20;

/// The maximum size of a message to a router, in bytes, which matches the routers' own limit. The placement is sent in
/// one message.
pub(crate) const MAX_LINK_MESSAGE_BYTES: usize = 64 << 20;

const KEEPALIVE_INTERVAL: Duration = Duration::from_secs(2);

const KEEPALIVE_TIMEOUT: Duration = Duration::from_secs(4);

/// The maximum number of streams per connection. A peer uses one for Raft, one for snapshots and a few for calls. A
/// router uses one.
const MAX_STREAMS: u32 = 64;

const MAX_HEADER_BYTES: u32 = 16 << 10;

/// The maximum number of streams that a peer may reset before the server has accepted them.
const MAX_PENDING_RESETS: usize = 32;

/// The flow-control window of one stream, in bytes. It lets a Raft stream saturate a WAN link with a latency of 240 ms.
const STREAM_WINDOW: u32 = 4 << 20;

/// The flow-control window of a connection, in bytes.
const CONNECTION_WINDOW: u32 = 16 << 20;

/// Serves until the drain begins, which aborts every connection.
#[expect(clippy::disallowed_methods, reason = "the job `listener`")]
pub(crate) fn serve(
    node: &Arc<Node>,
    listener: Box<dyn Listener>,
    tls: Option<Arc<Tls>>,
    drain: Drain,
) -> JoinHandle<()> {
    let peer = PeerServiceServer::new(Peer(node.clone()))
        .max_decoding_message_size(MAX_MESSAGE_BYTES)
        .max_encoding_message_size(MAX_MESSAGE_BYTES);
    let record = RecordServiceServer::new(Record(node.clone())).max_encoding_message_size(MAX_MESSAGE_BYTES);
    let backup = BackupServiceServer::new(Backup::new(node.clone())).max_encoding_message_size(MAX_MESSAGE_BYTES);
    let edge =
        Edge { node: node.clone(), max_request_bytes: MAX_MESSAGE_BYTES, max_response_bytes: MAX_LINK_MESSAGE_BYTES };
    let local = Arc::new(node.member.local.clone());
    let check_recipient =
        move |call: Request<()>| check_reach(call.metadata(), &local.name, &local.address).map(|()| call);
    let server = Server::builder()
        .http2_keepalive_interval(Some(KEEPALIVE_INTERVAL))
        .http2_keepalive_timeout(Some(KEEPALIVE_TIMEOUT))
        .max_concurrent_streams(MAX_STREAMS)
        .initial_stream_window_size(STREAM_WINDOW)
        .initial_connection_window_size(CONNECTION_WINDOW)
        .max_frame_size(LINK_FRAME)
        .http2_max_header_list_size(Some(MAX_HEADER_BYTES))
        .http2_max_pending_accept_reset_streams(Some(MAX_PENDING_RESETS))
        .layer(InterceptorLayer::new(check_recipient))
        .add_service(peer)
        .add_service(record)
        .add_service(backup)
        .add_service(Relay::new(node.clone()))
        .add_service(edge);
    let connections = break_on_drain(incoming(listener, tls), drain.clone());
    tokio::spawn(async move {
        let served = server.serve_with_incoming_shutdown(connections, drain.started_owned()).await;
        if let Err(error) = served {
            tracing::error!(%error, "the listener for nodes and routers failed");
        }
    })
}
