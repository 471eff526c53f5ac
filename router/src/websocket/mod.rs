//! The WebSocket adapter: `/v1/connect`, one frame per message.

mod carrier;

use std::sync::Arc;

use axum::Extension;
use axum::extract::State;
use axum::extract::ws::{WebSocketUpgrade, rejection::WebSocketUpgradeRejection};
use axum::http::StatusCode;
use axum::response::{IntoResponse, Response};
use hansard_router_base::limits::REPLY_BYTES;
use hansard_router_base::metrics::Carrier;
use hansard_router_session::codec::Codec;
use hansard_runtime::net::PeerInfo;

use crate::connection::{self, Connection};
use crate::edge::Edge;

/// Where sessions are.
pub(crate) const PATH: &str = "/v1/connect";
/// The subprotocol of ProtoJSON text.
pub(crate) const JSON: &str = "hansard.v1.json";
/// The subprotocol of binary protobuf.
pub(crate) const PROTO: &str = "hansard.v1.proto";
/// Buffers of a WebSocket, bytes: small, as most connections are idle.
const BUFFER: usize = 4 << 10;
/// What may wait inside the WebSocket library, bytes: the largest frame, behind what it has not written yet. Beyond it the
/// library ends the connection.
const WRITE_BUFFER: usize = REPLY_BYTES + 4 * BUFFER;
/// Maximum message size that is read, in bytes. Smaller messages that exceed the frame limit get an error that states
/// that limit.
const READ_BOUND: usize = 1 << 20;

/// Begins a session.
pub(crate) async fn connect(
    State(edge): State<Arc<Edge>>,
    Extension(peer): Extension<PeerInfo>,
    upgrade: Result<WebSocketUpgrade, WebSocketUpgradeRejection>,
) -> Response {
    let upgrade = match upgrade {
        Ok(upgrade) => upgrade.protocols([JSON, PROTO]),
        Err(rejection) => {
            let text = format!(
                "{rejection}. This is a WebSocket endpoint: connect with ws(s):// and subprotocol {JSON} or {PROTO}.\n"
            );
            return (rejection.status(), text).into_response();
        }
    };
    let (codec, transport) = match upgrade.selected_protocol() {
        Some(protocol) if protocol == JSON => (Codec::Json, "websocket_json"),
        Some(_) => (Codec::Proto, "websocket_proto"),
        None => {
            let text =
                format!("Ask for the WebSocket subprotocol {JSON} (ProtoJSON text) or {PROTO} (binary protobuf).\n");
            return (StatusCode::BAD_REQUEST, text).into_response();
        }
    };
    upgrade
        .read_buffer_size(BUFFER)
        .write_buffer_size(BUFFER)
        .max_write_buffer_size(WRITE_BUFFER)
        .max_message_size(READ_BOUND)
        .max_frame_size(READ_BOUND)
        .on_upgrade(move |socket| {
            let connection = Connection::new(edge, peer, codec, Carrier { transport });
            connection::serve(connection, carrier::Socket::new(socket, codec))
        })
}
