//! `POST /v1/call/{service}/{method}`: every unary call as ProtoJSON, for clients that have no gRPC.

use std::borrow::Cow;
use std::sync::Arc;

use ::http::{Request, StatusCode};
use axum::Extension;
use axum::body::Body;
use axum::extract::State;
use axum::response::Response;
use hansard_proto::rpc::Status;
use hansard_router_base::http_util::{body, response};
use hansard_router_base::limits::UNARY_TIMEOUT;
use hansard_router_base::{refuse, trace};
use hansard_runtime::net::PeerInfo;
use tokio::time::timeout;
use tracing::Instrument;

use super::permit_body::PermitBody;
use crate::edge::Edge;
use crate::{admission, unary};

pub(super) const PATH: &str = "/v1/call/{service}/{method}";
const PREFIX: &str = "/v1/call/";
/// The package that may be left out of a service's name.
const PACKAGE: &str = "hansard.v1.";

pub(super) async fn handle(
    State(edge): State<Arc<Edge>>,
    Extension(peer): Extension<PeerInfo>,
    request: Request<Body>,
) -> Response {
    let method = method(request.uri().path()).into_owned();
    // Trace only known method names: any other name is arbitrary text from the caller.
    let span = tracing::info_span!("http", method = unary::method(&method).unwrap_or("unknown"));
    admission::link_trace(&span, request.headers());
    let result = timeout(UNARY_TIMEOUT, call_method(&edge, &peer, &method, request)).instrument(span.clone()).await;
    let result = result.unwrap_or_else(|_| Err(refuse::timed_out()));
    result.inspect_err(|status| trace::fail(&span, status)).unwrap_or_else(|status| response::refused(&status))
}

async fn call_method(edge: &Edge, peer: &PeerInfo, method: &str, request: Request<Body>) -> Result<Response, Status> {
    let (who, slots) = edge.admission.admit(request.headers(), Some(peer), method == unary::STATUS).await?;
    let body = body::read(request.into_body(), unary::request_bytes(method)).await?;
    let json = unary::call_json(edge, &who, method, body).await?;
    Ok(response::json(StatusCode::OK, Body::new(PermitBody::new(json, slots))))
}

/// Returns the fully qualified method name for a request path.
fn method(path: &str) -> Cow<'_, str> {
    let name = path.strip_prefix(PREFIX).unwrap_or(path);
    if name.starts_with(PACKAGE) { name.into() } else { format!("{PACKAGE}{name}").into() }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_service_may_be_named_without_its_package() {
        for path in ["/v1/call/RoomService/GetRoom", "/v1/call/hansard.v1.RoomService/GetRoom"] {
            assert_eq!(unary::method(&method(path)), Some("hansard.v1.RoomService/GetRoom"));
        }
        assert_eq!(unary::method(&method("/v1/call/SessionService/Connect")), None);
    }
}
