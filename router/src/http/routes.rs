//! The table of HTTP routes.

use std::sync::Arc;

use ::http::{HeaderValue, StatusCode};
use axum::Router;
use axum::extract::{Request, State};
use axum::middleware::{Next, from_fn, map_response};
use axum::response::{IntoResponse, Response};
use axum::routing::{any, get, post};
use hansard_proto::methods::PROVISIONAL_HEADER;
use hansard_router_base::http_util::response;
use hansard_router_base::upstream::marks;
use hansard_router_identity::sign_in;

use super::{archive, call, files, hooks, openapi, policy, scim, slack_api};
use crate::edge::Edge;
use crate::websocket;

pub(super) fn table(edge: Arc<Edge>) -> Router {
    Router::new()
        .route(websocket::PATH, any(websocket::connect))
        .route(call::PATH, post(call::handle).fallback(response::only_post))
        .route(archive::PATH, post(archive::handle).fallback(response::only_post))
        .route(openapi::PATH, get(openapi::handle))
        .route(hooks::PATH, post(hooks::handle).fallback(response::only_post))
        .route(slack_api::PATH, get(slack_api::handle).post(slack_api::handle))
        .route("/v1/logo", get(logo))
        .route(scim::PATH, any(scim::handle))
        .merge(sign_in::routes().with_state(edge.sign_in.clone()))
        .merge(crate::files::routes())
        .fallback(files::handle)
        .layer(from_fn(mark_provisional))
        .layer(map_response(add_security_headers))
        .with_state(edge)
}

async fn logo(State(edge): State<Arc<Edge>>) -> Response {
    match &edge.logo {
        Some(logo) => logo.response(),
        None => (StatusCode::NOT_FOUND, "This router has no company_logo.\n").into_response(),
    }
}

async fn mark_provisional(request: Request, next: Next) -> Response {
    let (mut response, marks) = marks::collect(next.run(request)).await;
    if marks.provisional && response.status().is_success() {
        response.headers_mut().insert(PROVISIONAL_HEADER, HeaderValue::from_static("true"));
    }
    response
}

async fn add_security_headers(mut response: Response) -> Response {
    if response.status() != StatusCode::SWITCHING_PROTOCOLS {
        policy::add_to(response.headers_mut());
    }
    response
}
