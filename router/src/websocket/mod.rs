//! The WebSocket adapter: `/v1/connect`, one frame per message.
//!
//! Libraries validate the handshake, and parse and write frame headers. Their stream types are not used, because those
//! keep buffers for a connection's whole lifetime, and most connections are idle.

mod carrier;
pub(crate) mod reader;
mod writer;

use std::sync::Arc;

use axum::Extension;
use axum::extract::ws::{WebSocketUpgrade, rejection::WebSocketUpgradeRejection};
use axum::http::header::{
    CONNECTION, SEC_WEBSOCKET_ACCEPT, SEC_WEBSOCKET_KEY, SEC_WEBSOCKET_PROTOCOL, SEC_WEBSOCKET_VERSION, UPGRADE,
};
use axum::http::{HeaderMap, HeaderValue, StatusCode};
use axum::response::{IntoResponse, Response};
use hansard_router_base::metrics::Carrier;
use hansard_router_session::codec::Codec;
use hansard_runtime::net::{PeerInfo, PeerIo};
use tokio_tungstenite::tungstenite::handshake::derive_accept_key;

use crate::connection::{self, Connection};
use crate::edge::Edge;
use carrier::WebSocket;

pub(crate) const PATH: &str = "/v1/connect";
pub(crate) const JSON: &str = "hansard.v1.json";
pub(crate) const PROTO: &str = "hansard.v1.proto";

/// A response extension that marks an accepted handshake. After sending the response, the server calls
/// [`Accepted::begin`].
#[derive(Debug, Clone, Copy)]
pub(crate) struct Accepted(Codec);

/// Handles a WebSocket handshake.
pub(crate) async fn connect(
    headers: HeaderMap,
    upgrade: Result<WebSocketUpgrade, WebSocketUpgradeRejection>,
) -> Response {
    let upgrade = match upgrade {
        Ok(upgrade) => upgrade.protocols([JSON, PROTO]),
        Err(rejection) => {
            let text = format!(
                "{rejection}. This is a WebSocket endpoint: connect with ws(s):// and subprotocol {JSON} or {PROTO}.\n"
            );
            // RFC 6455, section 4.4: a client that asked for another version learns which one to use.
            return (rejection.status(), [(SEC_WEBSOCKET_VERSION, "13")], text).into_response();
        }
    };
    let (codec, protocol) = match upgrade.selected_protocol() {
        Some(protocol) if protocol == JSON => (Codec::Json, JSON),
        Some(_) => (Codec::Proto, PROTO),
        None => {
            let text =
                format!("Request the WebSocket subprotocol {JSON} (ProtoJSON text) or {PROTO} (binary protobuf).\n");
            return (StatusCode::BAD_REQUEST, text).into_response();
        }
    };
    // A request without a key was rejected above.
    let key = headers.get(SEC_WEBSOCKET_KEY).map(HeaderValue::as_bytes).unwrap_or_default();
    let agreed = [(CONNECTION, "upgrade"), (UPGRADE, "websocket"), (SEC_WEBSOCKET_PROTOCOL, protocol)];
    let proof = [(SEC_WEBSOCKET_ACCEPT, derive_accept_key(key))];
    (StatusCode::SWITCHING_PROTOCOLS, agreed, proof, Extension(Accepted(codec)), ()).into_response()
}

impl Accepted {
    /// Starts the session on the raw connection. `peer` is the request's client, and `early` holds the bytes already read
    /// after the HTTP request.
    ///
    /// The session gets its own task, so that the larger HTTP task is freed with all its buffers.
    pub(crate) fn begin(self, edge: Arc<Edge>, io: PeerIo, peer: PeerInfo, early: &[u8]) {
        let (Self(codec), (socket, _)) = (self, io.into_parts());
        let transport = match codec {
            Codec::Json => "websocket_json",
            Codec::Proto => "websocket_proto",
        };
        let connection = Connection::new(edge, peer, codec, Carrier { transport });
        #[expect(clippy::disallowed_methods, reason = "serves one session")]
        tokio::spawn(connection::serve(connection, WebSocket::new(socket, early, codec)));
    }
}
