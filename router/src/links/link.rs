//! Keeps one link to one node open: reads its batches, and reconnects whenever it breaks.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use hansard_proto::cluster::v1::{LinkRequest, LinkResponse};
use hansard_router_base::limits::LINK_PAUSE;
use hansard_router_base::upstream::{Conn, LinkError, OpenLink};
use hansard_runtime::net::is_wrong_reach;
use prost::Message;
use tonic::Streaming;

use super::dispatch;
use super::revocations::RevocationRequests;
use crate::edge::Edge;

/// Delay before retrying an address whose node is already linked under another address. A broken link ends it early.
const ALIAS_PAUSE: Duration = Duration::from_secs(30);

/// The pause after sending declarations, so that a busy router sends them in batches.
const DECLARATION_PAUSE: Duration = Duration::from_millis(5);

/// Maintains a link to the node at `address`, reconnecting for ever.
pub(super) async fn maintain(edge: Arc<Edge>, revocations: Arc<RevocationRequests>, address: String) {
    let upstream = &edge.upstream;
    let mut pause = LINK_PAUSE.0;
    loop {
        let error = match run_link(&edge, &revocations, &address).await {
            Ok(reason) => {
                pause = LINK_PAUSE.0;
                reason
            }
            Err(error) => error,
        };
        edge.metrics.link_breaks.inc();
        let wait = match error {
            LinkError::Alias => ALIAS_PAUSE,
            LinkError::OtherCluster => {
                tracing::error!(%address, %error, "cannot connect to node");
                ALIAS_PAUSE
            }
            LinkError::Status(status) if is_wrong_reach(&status) => {
                tracing::error!(%address, error = status.message(), "cannot connect to node");
                ALIAS_PAUSE
            }
            error => {
                tracing::debug!(%address, %error, "failed to open node link");
                upstream.jittered(pause)
            }
        };
        let changed = async {
            match wait {
                ALIAS_PAUSE => upstream.link_removed().await,
                _ => std::future::pending().await,
            }
        };
        // Retry early if a link is removed: the node may have been linked under its previous address.
        let _ = tokio::time::timeout(wait, changed).await;
        pause = (pause * 2).min(LINK_PAUSE.1);
    }
}

/// Runs one link. `Ok` means that it was established and later broke, and holds the reason.
async fn run_link(edge: &Edge, revocations: &RevocationRequests, address: &str) -> Result<LinkError, LinkError> {
    let OpenLink { stream, name, site, conn } = edge.upstream.connect(address).await?;
    let _registered = Registered::new(edge, revocations, conn.clone()).ok_or(LinkError::Alias)?;
    tracing::info!(%address, node = conn.id.node, name, site, "connected to node");
    let error = tokio::select! {
        biased;
        () = revocations.rollback() => LinkError::Status(tonic::Status::unavailable("the cluster was rolled back")),
        error = read(&conn, stream, edge, revocations) => error,
        () = write(&conn, edge, revocations) => unreachable!("it never returns"),
        () = conn.measure_round_trips() => unreachable!("it never returns"),
        () = conn.regulate_reads() => unreachable!("it never returns"),
    };
    tracing::info!(%address, node = conn.id.node, %error, "disconnected from node");
    Ok(error)
}

/// Sends the node what it needs to know about this router. Never returns.
async fn write(conn: &Conn, edge: &Edge, revocations: &RevocationRequests) {
    let request = |revision| LinkRequest { revocations_after: Some(revision), ..LinkRequest::default() };
    tokio::join!(revocations.request(|revision| conn.send_reliably(request(revision))), declare(conn, edge));
}

/// Declares which signals this router needs: first all topics, then each change. Never returns.
async fn declare(conn: &Conn, edge: &Edge) {
    let mut declarations = edge.sessions.interest.declarations();
    loop {
        conn.send_reliably(declarations.next_request().await).await;
        tokio::time::sleep(DECLARATION_PAUSE).await;
    }
}

async fn read(conn: &Conn, mut stream: Streaming<Bytes>, edge: &Edge, revocations: &RevocationRequests) -> LinkError {
    loop {
        let message = match stream.message().await {
            Ok(Some(message)) => message,
            Ok(None) => return LinkError::Status(tonic::Status::unavailable("the node closed the link")),
            Err(status) => return LinkError::Status(status),
        };
        let batch = match LinkResponse::decode(message) {
            Ok(batch) => batch,
            Err(error) => return LinkError::Unreadable(error),
        };
        if let Some(directory) = batch.directory {
            let revision = directory.revision;
            dispatch::directory(edge, conn.id, directory, revocations);
            revocations.merged(conn.id, revision);
        }
        conn.deliver_responses(batch.committed.unwrap_or_default(), batch.replies);
        for feed in batch.feeds {
            dispatch::feed(edge, conn.id, feed);
        }
        for changes in &batch.changes {
            edge.room_sync.receive(&edge.sessions, conn.id, changes);
        }
        for signal in batch.signals {
            dispatch::signal(edge, signal);
        }
    }
}

/// Keeps a connection registered as usable until this guard is dropped.
struct Registered<'a> {
    conn: Arc<Conn>,
    edge: &'a Edge,
    revocations: &'a RevocationRequests,
}

impl<'a> Registered<'a> {
    fn new(edge: &'a Edge, revocations: &'a RevocationRequests, conn: Arc<Conn>) -> Option<Self> {
        if !edge.upstream.register(&conn) {
            return None;
        }
        edge.presence.renew();
        Some(Self { conn, edge, revocations })
    }
}

impl Drop for Registered<'_> {
    fn drop(&mut self) {
        self.edge.upstream.unregister(self.conn.id);
        self.conn.close();
        self.revocations.link_down(self.conn.id);
        dispatch::link_down(self.edge, self.conn.id);
    }
}
