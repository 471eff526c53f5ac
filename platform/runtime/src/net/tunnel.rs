//! Carries a connection inside an HTTP/2 stream to a relay node. TLS runs end to end, so the relay cannot read it.

use std::io;

use axum::body::Body as StreamBody;
use futures_util::{StreamExt, TryStreamExt, future::ready, stream};
use tokio::io::AsyncWriteExt;
use tokio_util::io::{ReaderStream, StreamReader};
use tonic::body::Body;
use tonic::codegen::http::{HeaderMap, Request, Response};
use tonic::transport::Channel;
use tower::ServiceExt;

use super::BoxIo;

/// The service name under which nodes accept tunnels. Its streams are raw bytes, not gRPC messages.
pub const SERVICE: &str = "hansard.cluster.v1.Relay";
/// The header with the advertised address of the node to connect to.
const TARGET: &str = "hansard-relay-to";
/// The buffer of each direction, in bytes.
const BUFFER: usize = 64 << 10;

/// Connects to `target` through the node behind `relay`. The connection ends when `closed` completes.
pub(super) async fn open(
    relay: Channel,
    target: &str,
    closed: impl Future<Output = ()> + Send + 'static,
) -> io::Result<BoxIo> {
    let (writer, written) = tokio::io::duplex(BUFFER);
    let body = Body::new(StreamBody::from_stream(ReaderStream::with_capacity(written, BUFFER)));
    let request = Request::post(format!("/{SERVICE}/Open")).header(TARGET, target).body(body);
    let response = relay.oneshot(request.map_err(io::Error::other)?).await.map_err(io::Error::other)?;
    if let Some(refusal) = tonic::Status::from_header_map(response.headers()) {
        return Err(io::Error::other(format!("the relay refused a connection to {target}: {}", refusal.message())));
    }
    let received = StreamBody::new(response.into_body()).into_data_stream().map_err(io::Error::other);
    Ok(Box::new(tokio::io::join(StreamReader::new(Box::pin(received.take_until(closed))), writer)))
}

/// The address that a request for a tunnel names.
pub fn target(headers: &HeaderMap) -> Option<&str> {
    headers.get(TARGET)?.to_str().ok()
}

/// Joins a request's body to the connection with its target. The response holds `permit`
/// until either side closes.
pub fn serve(request: Body, target: BoxIo, permit: impl Send + 'static) -> Response<Body> {
    let (reader, mut writer) = tokio::io::split(target);
    let (stop, stopped) = tokio::sync::oneshot::channel::<()>();
    // HTTP/2 does not poll a response while its window is full, so the other direction needs its own task.
    tokio::spawn(async move {
        let mut received = StreamReader::new(StreamBody::new(request).into_data_stream().map_err(io::Error::other));
        tokio::select! {
            biased;
            _ = stopped => {}
            _ = tokio::io::copy_buf(&mut received, &mut writer) => drop(writer.shutdown().await),
        }
    });
    let held = stream::once(ready((permit, stop))).filter_map(|_| ready(None));
    Response::new(Body::new(StreamBody::from_stream(ReaderStream::with_capacity(reader, BUFFER).chain(held))))
}
