//! Which path does what.

use std::sync::Arc;

use ::http::StatusCode;
use axum::Router;
use axum::middleware::map_response;
use axum::response::Response;
use axum::routing::{any, get, post};

use super::{archive, call, files, policy, scim};
use crate::edge::Edge;
use crate::http_util::response;
use crate::sign_in::{self, oidc};
use crate::websocket;

/// All routes.
pub(super) fn table(edge: Arc<Edge>) -> Router {
    Router::new()
        .route(websocket::PATH, any(websocket::connect))
        .route(call::PATH, post(call::answer).fallback(response::only_post))
        .route(archive::PATH, post(archive::answer).fallback(response::only_post))
        .route(scim::PATH, any(scim::answer))
        .route("/v1/sign-in", get(sign_in::options))
        .route("/v1/sign-in/demo", post(sign_in::demo))
        .route("/v1/sign-in/password", post(sign_in::sign_in))
        .route("/v1/sign-in/passkey/begin", post(sign_in::begin_using))
        .route("/v1/sign-in/passkey/finish", post(sign_in::finish_using))
        .route("/v1/sign-in/oidc", get(oidc::go))
        .route(oidc::CALLBACK, get(oidc::come_back))
        .route("/v1/sign-in/oidc/logout", post(oidc::logout))
        .route("/v1/invitation", get(sign_in::invited).post(sign_in::accept))
        .route("/v1/session/token", post(sign_in::token))
        .route("/v1/session/end", post(sign_in::end))
        .route("/v1/account/password", post(sign_in::change_password))
        .route("/v1/account/passkey/begin", post(sign_in::begin_adding))
        .route("/v1/account/passkey/finish", post(sign_in::finish_adding))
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
