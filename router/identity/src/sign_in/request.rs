//! Extracts a request that only the web client's own page can have made.

use std::sync::Arc;

use axum::body::Body;
use axum::extract::{FromRequest, Request};
use axum::response::{IntoResponse, Response};
use hansard_domain::limits::MAX_FRAME_BYTES;
use hansard_proto::rpc::Status;
use hansard_router_base::http_util::{body, response};
use hansard_router_base::limits::UNARY_TIMEOUT;
use hansard_router_base::{reason, refuse};
use hansard_runtime::net::PeerInfo;
use hansard_runtime::shares::Share;
use http::HeaderMap;
use serde::de::DeserializeOwned;
use tokio::time::Instant;

use super::site::Site;
use super::{MAX_UNAUTHENTICATED, SignIn};

/// A refusal that is sent as a JSON response.
#[derive(Debug)]
pub(crate) struct Refused(pub(super) Status);

impl From<Status> for Refused {
    fn from(status: Status) -> Self {
        Self(status)
    }
}

impl IntoResponse for Refused {
    fn into_response(self) -> Response {
        response::refused(&self.0)
    }
}

/// A request from the web client's own page. It counts towards the limit on concurrent unauthenticated requests per
/// client address.
pub(crate) struct OwnPageRequest {
    pub(super) site: Site,
    pub(super) headers: HeaderMap,
    pub(super) peer: PeerInfo,
    body: Vec<u8>,
    _permit: Share,
}

impl FromRequest<Arc<SignIn>> for OwnPageRequest {
    type Rejection = Refused;

    async fn from_request(request: Request<Body>, sign_in: &Arc<SignIn>) -> Result<Self, Refused> {
        let (head, body) = request.into_parts();
        let peer = peer(&head.extensions)?;
        let site = sign_in.site(&head.headers, &peer)?;
        site.check_own(&head.headers)?;
        let _permit = sign_in.acquire_slot(&peer).await?;
        let body = body::read(body, MAX_FRAME_BYTES).await?;
        Ok(Self { site, headers: head.headers, peer, body, _permit })
    }
}

impl OwnPageRequest {
    pub(super) fn read<T: DeserializeOwned>(&self) -> Result<T, Status> {
        let invalid = |error| refuse::frame(reason::INVALID_ARGUMENT, format!("invalid request body: {error}"));
        serde_json::from_slice(&self.body).map_err(invalid)
    }

    pub(super) fn is_empty(&self) -> bool {
        self.body.is_empty()
    }
}

pub(super) fn peer(extensions: &http::Extensions) -> Result<PeerInfo, Status> {
    let unknown = || refuse::unexpected_response().into_status();
    extensions.get::<PeerInfo>().cloned().ok_or_else(unknown)
}

impl SignIn {
    pub(super) fn site(&self, headers: &HeaderMap, peer: &PeerInfo) -> Result<Site, Status> {
        Site::of(self.config.public_url.as_deref(), headers, peer)
    }

    /// Waits until the client's address has fewer than [`MAX_UNAUTHENTICATED`] unauthenticated requests in flight.
    /// Refuses the request on timeout.
    pub(super) async fn acquire_slot(&self, peer: &PeerInfo) -> Result<Share, Status> {
        let permit = self.unauthenticated.wait(peer.host(), Instant::now() + UNARY_TIMEOUT).await;
        permit.ok_or_else(|| refuse::overloaded("unauthenticated requests from this address", MAX_UNAUTHENTICATED))
    }
}
