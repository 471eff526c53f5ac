//! The HTTP server: pages, calls and WebSocket sessions on one listener. [`routes`] maps paths to handlers.

mod archive;
mod call;
mod files;
mod heads;
mod hooks;
mod openapi;
mod permit_body;
mod policy;
mod routes;
mod scim;
mod slack_api;
mod slack_channels;
mod slack_errors;
mod stall;

use std::sync::{Arc, OnceLock};

use axum::Router;
use axum::response::{IntoResponse, Response};
use futures_util::StreamExt;
use hansard_router_base::http_util::response;
use hansard_router_base::limits::{HEADER_BYTES, KEEP_ALIVE};
use hansard_runtime::Drain;
use hansard_runtime::net::{Incoming, PeerIo};
use http::Request;
use http::header::CONNECTION;
use hyper::server::conn::http1;
use hyper_util::rt::{TokioIo, TokioTimer};
use hyper_util::service::TowerToHyperService;
use tower::ServiceExt;

use crate::edge::Edge;
use crate::websocket::Accepted;
use heads::{Heads, RequestState};
use stall::Stall;

/// Serves until the drain has begun; sessions are ended by the router's own drain.
pub(crate) async fn serve(edge: Arc<Edge>, mut incoming: Incoming, mut drain: Drain) {
    let routes = routes::table(edge.clone());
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
        tokio::spawn(serve_one(edge.clone(), io, routes.clone(), drain.clone()));
    }
}

async fn serve_one(edge: Arc<Edge>, io: PeerIo, routes: Router, mut drain: Drain) {
    let (info, request_state) = (io.info().clone(), RequestState::default());
    let (admittance, handler_state) = (info.admittance.clone(), request_state.clone());
    let websocket = Arc::new(OnceLock::new());
    let (accepted, handler_edge) = (websocket.clone(), edge.clone());
    let routes = tower::service_fn(move |mut request: Request<hyper::body::Incoming>| {
        // A proxy sends the requests of many clients over one connection.
        let client = handler_edge.proxies.client(&info, request.headers());
        let (routes, admittance, request_state) = (routes.clone(), admittance.clone(), handler_state.clone());
        let accepted = accepted.clone();
        async move {
            request_state.begin();
            let client = match client {
                Ok(client) => client,
                // No limit covers this connection any more, so it must not stay open.
                Err(refusal) => return Ok(([(CONNECTION, "close")], response::refused(&refusal)).into_response()),
            };
            request.extensions_mut().insert(client.clone());
            let response: Response = routes.oneshot(request).await?;
            if let Some(websocket) = response.extensions().get::<Accepted>() {
                accepted.get_or_init(|| (*websocket, client));
            } else {
                request_state.end();
                admittance.keep_open();
            }
            Ok::<_, !>(response)
        }
    });
    let mut connection = http1::Builder::new()
        .timer(TokioTimer::new())
        // This timeout also covers the idle time between requests. `Heads` times heads that have started to arrive.
        .header_read_timeout(KEEP_ALIVE)
        .max_buf_size(HEADER_BYTES as usize)
        .serve_connection(TokioIo::new(Heads::new(Stall::new(io), request_state)), TowerToHyperService::new(routes));
    let ended = tokio::select! {
        ended = &mut connection => ended,
        () = drain.wait() => {
            // Let the request in progress finish.
            std::pin::Pin::new(&mut connection).graceful_shutdown();
            (&mut connection).await
        }
    };
    match (ended, websocket.get()) {
        // Clients disconnect in all kinds of ways, so these errors are logged only at debug level.
        (Err(error), _) => tracing::debug!(%error, "HTTP connection failed"),
        (Ok(()), Some((websocket, client))) => {
            // A session has deadlines of its own, and needs none of the wrappers.
            let http1::Parts { io, read_buf, .. } = connection.into_parts();
            websocket.begin(edge, io.into_inner().into_inner().into_inner(), client.clone(), &read_buf);
        }
        (Ok(()), None) => {}
    }
}
