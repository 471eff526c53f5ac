//! The table of HTTP routes.

use std::sync::Arc;

use ::http::StatusCode;
use axum::Router;
use axum::middleware::map_response;
use axum::response::Response;
use axum::routing::{any, post};
use hansard_router_base::http_util::response;
use hansard_router_identity::sign_in;

use super::{archive, call, files, policy, scim};
use crate::edge::Edge;
use crate::websocket;

pub(super) fn table(edge: Arc<Edge>) -> Router {
    Router::new()
        .route(websocket::PATH, any(websocket::connect))
        .route(call::PATH, post(call::answer).fallback(response::only_post))
        .route(archive::PATH, post(archive::answer).fallback(response::only_post))
        .route(scim::PATH, any(scim::answer))
        .merge(sign_in::routes().with_state(edge.sign_in.clone()))
        .merge(crate::files::routes())
        .fallback(files::answer)
        .layer(map_response(guard))
        .with_state(edge)
}

async fn guard(mut answer: Response) -> Response {
    if answer.status() != StatusCode::SWITCHING_PROTOCOLS {
        policy::add_to(answer.headers_mut());
    }
    answer
}
