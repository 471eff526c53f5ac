//! The HTTP server: pages, calls and WebSocket sessions on one listener. [`routes`] maps paths to handlers.

mod archive;
mod call;
mod files;
mod heads;
mod permit_body;
mod policy;
mod routes;
mod scim;
mod stall;

use std::convert::Infallible;
use std::pin::pin;
use std::sync::Arc;

use axum::response::Response;
use axum::{Extension, Router};
use futures_util::StreamExt;
use hansard_router_base::limits::{HEADER_BYTES, KEEP_ALIVE};
use hansard_runtime::Drain;
use hansard_runtime::net::{Incoming, PeerIo};
use http::{Request, StatusCode};
use hyper::server::conn::http1;
use hyper_util::rt::{TokioIo, TokioTimer};
use hyper_util::service::TowerToHyperService;
use tower::{Layer, ServiceExt};

use crate::edge::Edge;
use heads::{Answering, Heads};
use stall::Stall;

/// Serves until the drain has begun; sessions are ended by the router's own drain.
pub(crate) async fn serve(edge: Arc<Edge>, mut incoming: Incoming, mut drain: Drain) {
    let routes = routes::table(edge);
    loop {
        let io = tokio::select! {
            next = incoming.next() => match next {
                Some(Ok(io)) => io,
                Some(Err(_)) => continue,
                None => return,
            },
            () = drain.wait() => return,
        };
        #[expect(clippy::disallowed_methods, reason = "serves one connection")]
        tokio::spawn(serve_one(io, routes.clone(), drain.clone()));
    }
}

async fn serve_one(io: PeerIo, routes: Router, mut drain: Drain) {
    let (info, answering) = (io.info().clone(), Answering::default());
    let (admittance, answered) = (info.admittance.clone(), answering.clone());
    let routes = Extension(info).layer(routes);
    let routes = tower::service_fn(move |request: Request<hyper::body::Incoming>| {
        let (routes, admittance, answering) = (routes.clone(), admittance.clone(), answered.clone());
        async move {
            answering.begin();
            let answer: Result<Response, Infallible> = routes.oneshot(request).await;
            if answer.as_ref().is_ok_and(|answer| answer.status() != StatusCode::SWITCHING_PROTOCOLS) {
                answering.end();
                admittance.keep();
            }
            answer
        }
    });
    let connection = http1::Builder::new()
        .timer(TokioTimer::new())
        // Holds between two requests, too. Heads that have begun are timed by `Heads`.
        .header_read_timeout(KEEP_ALIVE)
        .max_buf_size(HEADER_BYTES as usize)
        .serve_connection(TokioIo::new(Heads::new(Stall::new(io), answering)), TowerToHyperService::new(routes))
        .with_upgrades();
    let mut connection = pin!(connection);
    let ended = tokio::select! {
        ended = &mut connection => ended,
        () = drain.wait() => {
            // Let the request in progress finish.
            connection.as_mut().graceful_shutdown();
            connection.await
        }
    };
    // Clients disconnect in all kinds of ways, so these errors are logged only at debug level.
    if let Err(error) = ended {
        tracing::debug!(%error, "an HTTP connection broke");
    }
}
