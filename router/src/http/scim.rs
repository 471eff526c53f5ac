//! `/scim/v2/…`: authenticates a request from the company's directory, and passes it to the SCIM handler.

use std::sync::Arc;

use ::http::Request;
use axum::Extension;
use axum::body::Body;
use axum::extract::State;
use axum::response::Response;
use hansard_proto::rpc::Status;
use hansard_router_base::http_util::body;
use hansard_router_base::limits::UNARY_TIMEOUT;
use hansard_router_base::principal::Principal;
use hansard_router_base::refuse;
use hansard_router_identity::scim;
use hansard_runtime::net::PeerInfo;
use hansard_runtime::shares::Share;
use tokio::time::timeout;

use crate::edge::Edge;

pub(super) const PATH: &str = "/scim/v2/{*rest}";

pub(super) async fn handle(
    State(edge): State<Arc<Edge>>,
    Extension(peer): Extension<PeerInfo>,
    request: Request<Body>,
) -> Response {
    let (head, body) = request.into_parts();
    let admitted = async {
        let (who, slots) = edge.admission.admit(&head.headers, Some(&peer), false).await?;
        Ok::<_, Status>((who, slots, body::read(body, scim::BODY_BYTES).await?))
    };
    let (who, _slots, body): (Result<Principal, Status>, Option<[Share; 2]>, _) = match admitted.await {
        Ok((who, slots, body)) => (Ok(who), Some(slots), body),
        Err(status) => (Err(status), None, Vec::new()),
    };
    let (method, uri) = (head.method.clone(), head.uri.clone());
    let request = Request::from_parts(head, body.into());
    let response = match timeout(UNARY_TIMEOUT, scim::handle(&edge.identity, who, request)).await {
        Ok(response) => response,
        Err(_) => {
            let request = Request::builder()
                .method(method)
                .uri(uri)
                .body(Vec::new().into())
                .expect("the method and URI come from a valid request");
            scim::handle(&edge.identity, Err(refuse::timed_out()), request).await
        }
    };
    response.map(Body::from)
}
