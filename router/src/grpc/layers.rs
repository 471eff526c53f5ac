//! The middleware that a gRPC request passes before it is dispatched.

use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};

use axum::extract::State;
use axum::response::IntoResponse;
use hansard_proto::status;
use hansard_router_base::http_util::response;
use hansard_router_base::limits::UNARY_TIMEOUT;
use hansard_router_base::{reason, refuse, trace};
use hansard_runtime::net::PeerInfo;
use hansard_runtime::telemetry;
use http::header::CONTENT_TYPE;
use http::{Request, Response};
use tonic::Code;
use tonic::body::Body;
use tower::{BoxError, Service, ServiceBuilder, timeout};
use tracing::Instrument;

use crate::edge::Edge;
use crate::{admission, grpc};

/// Replaces a trusted proxy with its client, or refuses the request if that client is at its limit.
#[allow(clippy::result_large_err, reason = "axum needs the response itself")]
pub(super) async fn set_client_address(
    State(edge): State<Arc<Edge>>,
    mut request: axum::extract::Request,
) -> Result<axum::extract::Request, axum::response::Response> {
    let Some(peer) = request.extensions().get::<PeerInfo>() else { return Ok(request) };
    let client = edge.proxies.client(peer, request.headers()).map_err(|refusal| {
        // File transfers on this port are plain HTTP.
        if request.headers().get(CONTENT_TYPE).is_some_and(|kind| kind.as_bytes().starts_with(b"application/grpc")) {
            status::to_tonic(&refusal).into_http::<Body>().into_response()
        } else {
            response::refused(&refusal)
        }
    })?;
    request.extensions_mut().insert(client);
    Ok(request)
}

/// Builds the middleware stack. The outermost layer comes first.
pub(crate) fn stack<S, B>(
    edge: Arc<Edge>,
    calls: S,
) -> impl Service<Request<B>, Response = Response<Body>, Error = !, Future: Send + 'static> + Clone + Send + Sync + 'static
where
    S: Service<Request<B>, Response = Response<Body>, Error = !> + Clone + Send + Sync + 'static,
    S::Future: Send + 'static,
    B: Send + 'static,
{
    ServiceBuilder::new()
        // Open a span, and convert timeouts to gRPC statuses.
        .layer_fn(ErrorToStatus)
        // For a session this limits only the time until its streams start. For a unary call it limits the whole call.
        .timeout(UNARY_TIMEOUT)
        // Admission: verify the token, take a slot, identify the caller, apply the rate limit and take a per-user
        // slot. Sessions have their own limits and authenticate in their hello.
        .layer_fn(move |inner| Admitted { inner, edge: edge.clone() })
        .service(calls)
}

#[derive(Clone)]
struct ErrorToStatus<S>(S);

impl<S, B> Service<Request<B>> for ErrorToStatus<S>
where
    S: Service<Request<B>, Response = Response<Body>, Error = BoxError>,
    S::Future: Send + 'static,
{
    type Response = Response<Body>;
    type Error = !;
    type Future = ResponseFuture;

    fn poll_ready(&mut self, cx: &mut Context<'_>) -> Poll<Result<(), !>> {
        // Ignore a readiness error, because `call` reports it again.
        self.0.poll_ready(cx).map(|_| Ok(()))
    }

    fn call(&mut self, request: Request<B>) -> ResponseFuture {
        let path = request.uri().path();
        // Trace only known paths: any other path is arbitrary text from the caller.
        let known = crate::unary::method(path).unwrap_or(if grpc::is_session(path) { "session" } else { "unknown" });
        let span = tracing::info_span!("grpc", method = known);
        admission::link_trace(&span, request.headers());
        let response = self.0.call(request);
        let traced = async move {
            let response = response.await.unwrap_or_else(|error| refused(&error));
            // A call that fails before its first message has its status in the headers.
            if telemetry::is_tracing()
                && let Some(error) = tonic::Status::from_header_map(response.headers())
                && error.code() != Code::Ok
            {
                trace::fail(&tracing::Span::current(), &status::from_tonic(&error));
            }
            Ok(response)
        };
        Box::pin(traced.instrument(span))
    }
}

fn refused(error: &BoxError) -> Response<Body> {
    let status = if error.is::<timeout::error::Elapsed>() {
        refuse::timed_out()
    } else {
        status::new(Code::Internal, reason::INTERNAL, "the call failed inside the router")
    };
    status::to_tonic(&status).into_http()
}

/// Gives every unary call a slot and a principal.
#[derive(Clone)]
struct Admitted<S> {
    inner: S,
    edge: Arc<Edge>,
}

type ResponseFuture = Pin<Box<dyn Future<Output = Result<Response<Body>, !>> + Send>>;

impl<S, B> Service<Request<B>> for Admitted<S>
where
    S: Service<Request<B>, Response = Response<Body>, Error = !> + Clone + Send + 'static,
    S::Future: Send + 'static,
    B: Send + 'static,
{
    type Response = Response<Body>;
    type Error = !;
    type Future = ResponseFuture;

    fn poll_ready(&mut self, cx: &mut Context<'_>) -> Poll<Result<(), !>> {
        self.inner.poll_ready(cx)
    }

    fn call(&mut self, mut request: Request<B>) -> ResponseFuture {
        let path = request.uri().path();
        let session = grpc::is_session(path);
        let shows_status = path.strip_prefix('/') == Some(crate::unary::STATUS);
        let ready = self.inner.clone();
        let mut inner = std::mem::replace(&mut self.inner, ready);
        let edge = self.edge.clone();
        let admitted = async move {
            if session {
                return inner.call(request).await;
            }
            let peer = request.extensions().get::<PeerInfo>().cloned();
            match edge.admission.admit(request.headers(), peer.as_ref(), shows_status).await {
                Ok((who, _held)) => {
                    request.extensions_mut().insert(Arc::new(who));
                    inner.call(request).await
                }
                Err(status) => Ok(status::to_tonic(&status).into_http()),
            }
        };
        Box::pin(admitted)
    }
}
