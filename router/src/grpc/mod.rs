//! The gRPC adapter: sessions, trunks, unary calls and health on one port.

mod body_deadline;
mod layers;
mod queue;
mod reflection;
mod session;
#[cfg(test)]
mod tests;
mod trunk;

use std::future::ready;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::Duration;

use bytes::Bytes;
use hansard_proto::hot::BytesCodec;
use hansard_proto::methods::PROVISIONAL_HEADER;
use hansard_proto::status;
use hansard_router_base::limits::{
    CONNECTION_AGE, HEADER_BYTES, PENDING_RESETS, STREAMS, TRUNK_MESSAGE_BYTES, UNARY_BODY_TIMEOUT,
};
use hansard_router_base::principal::Principal;
use hansard_router_base::reason;
use hansard_runtime::Drain;
use hansard_runtime::net::Incoming;
use tonic::body::Body;
use tonic::metadata::MetadataValue;
use tonic::server::Grpc;
use tonic::service::Routes;
use tonic::transport::Server;
use tonic::{Code, Request, Response, Status};
use tower::{Service, service_fn};

use crate::edge::Edge;
use crate::{files, unary};
use body_deadline::DeadlineBody;

const KEEPALIVE_INTERVAL: Duration = Duration::from_secs(20);
const KEEPALIVE_TIMEOUT: Duration = Duration::from_secs(20);
/// The HTTP/2 flow control window of one stream, in bytes.
const STREAM_WINDOW: u32 = 64 << 10;
/// The HTTP/2 flow control window of one connection, in bytes.
const CONNECTION_WINDOW: u32 = 1 << 20;
/// The number of streams that may be reset because of the peer's errors before the connection is closed.
const ERROR_RESETS: usize = 64;
const CONNECT: &str = "/hansard.v1.SessionService/Connect";
const OPEN_TRUNK: &str = "/hansard.v1.TrunkService/OpenTrunk";

/// Serves until the drain has begun and all streams have ended.
///
/// # Errors
/// Fails if the server itself fails, but not for errors on single connections.
pub(crate) async fn serve(
    edge: Arc<Edge>,
    incoming: Incoming,
    drain: Drain,
    enable_reflection: bool,
) -> Result<(), tonic::transport::Error> {
    let (reporter, health) = tonic_health::server::health_reporter();
    let follow_drain = {
        let mut drain = drain.clone();
        async move {
            drain.wait().await;
            reporter.set_service_status("", tonic_health::ServingStatus::NotServing).await;
        }
    };
    #[expect(clippy::disallowed_methods, reason = "waits once for the drain")]
    tokio::spawn(follow_drain);
    let client_address = axum::middleware::map_request_with_state(edge.clone(), layers::set_client_address);
    let files = files::routes().with_state(edge.clone());
    let calls = layers::stack(edge.clone(), Calls { edge });
    // File transfers are served here too, so that a client can reuse its gRPC connection.
    let mut routes = Routes::from(files.fallback_service(calls)).add_service(health);
    if enable_reflection {
        routes = reflection::add_to(routes);
    }
    let routes = Routes::from(routes.into_axum_router().layer(client_address));
    server(CONNECTION_AGE).add_routes(routes).serve_with_incoming_shutdown(incoming, drain.started_owned()).await
}

fn server(connection_age: Duration) -> Server {
    Server::builder()
        .max_connection_age(connection_age)
        .initial_stream_window_size(STREAM_WINDOW)
        .initial_connection_window_size(CONNECTION_WINDOW)
        .max_concurrent_streams(STREAMS)
        .http2_max_header_list_size(HEADER_BYTES)
        .http2_max_pending_accept_reset_streams(Some(PENDING_RESETS))
        .http2_max_local_error_reset_streams(Some(ERROR_RESETS))
        .http2_keepalive_interval(Some(KEEPALIVE_INTERVAL))
        .http2_keepalive_timeout(Some(KEEPALIVE_TIMEOUT))
}

/// Whether a path does its own authentication. Sessions send their token in `hello`, and trunks are checked on opening.
pub(crate) fn is_session(path: &str) -> bool {
    path == CONNECT || path == OPEN_TRUNK
}

/// The service that dispatches gRPC requests by path.
#[derive(Clone)]
struct Calls {
    edge: Arc<Edge>,
}

type ResponseFuture = Pin<Box<dyn Future<Output = Result<http::Response<Body>, !>> + Send>>;

impl<B> Service<http::Request<B>> for Calls
where
    B: hyper::body::Body + Send + 'static,
    B::Data: Send,
    B::Error: Into<tonic::codegen::StdError> + Send,
{
    type Response = http::Response<Body>;
    type Error = !;
    type Future = ResponseFuture;

    fn poll_ready(&mut self, _cx: &mut Context<'_>) -> Poll<Result<(), !>> {
        Poll::Ready(Ok(()))
    }

    fn call(&mut self, request: http::Request<B>) -> ResponseFuture {
        let edge = self.edge.clone();
        let max_bytes = unary::request_bytes(request.uri().path());
        let mut grpc = Grpc::new(BytesCodec).max_decoding_message_size(max_bytes);
        if request.uri().path() == OPEN_TRUNK {
            let open = service_fn(move |request| trunk::open(edge.clone(), request));
            let mut grpc = grpc.max_decoding_message_size(TRUNK_MESSAGE_BYTES);
            return Box::pin(async move { Ok(grpc.streaming(open, request).await) });
        }
        if request.uri().path() == CONNECT {
            let connect = service_fn(move |request| ready(session::connect(edge.clone(), request)));
            return Box::pin(async move { Ok(grpc.streaming(connect, request).await) });
        }
        let Some(method) = unary::method(request.uri().path()).map(str::to_owned) else {
            let text = "no such method; see docs/integrate/protocol-reference.md";
            let unknown = status::new(Code::Unimplemented, reason::METHOD_UNKNOWN, text);
            return Box::pin(ready(Ok(status::to_tonic(&unknown).into_http())));
        };
        let who = request.extensions().get::<Arc<Principal>>().cloned();
        let call = service_fn(move |request: Request<Bytes>| {
            let (edge, who, method) = (edge.clone(), who.clone(), method.clone());
            async move {
                let who = who.ok_or_else(|| Status::internal("the call bypassed the authentication layer"))?;
                let result = unary::call_grpc(&edge, &who, &method, request.into_inner()).await;
                let (body, provisional) = result.map_err(|status| status::to_tonic(&status))?;
                let mut response = Response::new(body);
                if provisional {
                    response.metadata_mut().insert(PROVISIONAL_HEADER, MetadataValue::from_static("true"));
                }
                Ok(response)
            }
        });
        let request = request.map(|body| DeadlineBody::new(body, UNARY_BODY_TIMEOUT));
        Box::pin(async move { Ok(grpc.unary(call, request).await) })
    }
}
