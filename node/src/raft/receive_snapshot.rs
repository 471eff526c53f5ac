//! Receives a shard's state from its leader and installs it. If the stream ends early, the part received is kept for
//! the next attempt.

use std::sync::Arc;

use bytes::Bytes;
use futures_util::{Stream, StreamExt};
use hansard_domain::ShardId;
use hansard_domain::level::{FIRST, NEWEST};
use hansard_failpoint::{self as failpoint, Point};
use hansard_proto::cluster::v1 as wire;
use hansard_proto::cluster::v1::install_snapshot_request::Chunk;
use hansard_storage::{PartialSnapshot, ShardStore, SnapshotProgress};
use tonic::Status;

use super::blocking::blocking;
use super::send_snapshot::{self, from_taken, to_taken};
use super::service::Groups;
use super::snapshot::SnapshotHandle;
use super::transfers::Transfers;
use super::types::{Group, Snapshot, SnapshotMeta, Vote, parts};
use super::wire as convert;

/// Finds the store of a shard that this node serves.
pub trait Stores: Groups {
    /// Returns the shard's store, or `None` if the shard is not on this node.
    fn store(&self, shard: ShardId) -> Option<ShardStore>;

    /// This node's limits on snapshot transfers.
    fn transfers(&self) -> Arc<Transfers>;
}

/// Reports how much of a snapshot was already received. The response names no comparable rows, so releases up to
/// 0.4 send every chunk in full.
///
/// # Errors
/// `UNAVAILABLE` if this node does not serve the shard. `INVALID_ARGUMENT` if the offer is malformed.
pub fn offer_snapshot<S: Stores>(
    shards: &S,
    offer: wire::OfferSnapshotRequest,
) -> Result<wire::OfferSnapshotResponse, Status> {
    let shard = read_shard(&offer.shard)?;
    let last = offer.last.ok_or_else(|| Status::invalid_argument("the snapshot has no last log id"))?;
    let (_, store) = find(shards, shard)?;
    let received = store.partial().filter(|partial| partial.last == (last.term, last.index));
    Ok(wire::OfferSnapshotResponse {
        taken: received.map(|partial| from_taken(partial.progress)),
        ..Default::default()
    })
}

/// Receives a complete snapshot, verifies it, and installs it.
///
/// # Errors
/// `UNAVAILABLE` if this node does not serve the shard, or lacks the partial snapshot to resume from.
/// `INVALID_ARGUMENT` if the stream is not a valid snapshot. `DATA_LOSS` if the snapshot arrived damaged and must be
/// sent again.
pub async fn install_snapshot<S: Stores>(
    shards: Arc<S>,
    mut chunks: impl Stream<Item = Result<wire::InstallSnapshotRequest, Status>> + Send + Unpin,
) -> Result<wire::InstallSnapshotResponse, Status> {
    let Head { shard, vote, meta, after, level } = match next(&mut chunks).await? {
        Some(Chunk::Head(head)) => read_head(head)?,
        _ => return Err(Status::invalid_argument("the snapshot does not start with a header")),
    };
    let (group, store) = find(&*shards, shard)?;
    let last = meta.last_log_id.as_ref().map(parts).unwrap_or_default();
    blocking(|| store.raise_level(level)).map_err(|error| Status::unavailable(error.to_string()))?;
    let mut writer = blocking(|| match after {
        SnapshotProgress { chunks: 0, .. } => store.install(),
        taken => store.resume(PartialSnapshot { last, progress: taken }),
    })
    .map_err(|error| Status::unavailable(error.to_string()))?;
    let transfers = shards.transfers();
    let tail = loop {
        match next(&mut chunks).await? {
            Some(Chunk::Rows(rows)) => {
                transfers.receiving.pass(rows.len()).await;
                blocking(|| writer.write(&rows)).map_err(|error| Status::data_loss(error.to_string()))?;
            }
            Some(Chunk::Tail(tail)) => break tail,
            _ => return Err(Status::data_loss("the snapshot has no trailer")),
        }
    };
    if tail != send_snapshot::tail(writer.progress()) {
        writer.discard();
        return Err(Status::data_loss("the snapshot's trailer does not match its chunks"));
    }
    if writer.complete_at() != Some(last) {
        writer.discard();
        return Err(Status::data_loss("the snapshot's rows are incomplete or do not match the log id in its header"));
    }
    failpoint::pass(Point::SnapshotReceived);
    let snapshot = Snapshot { meta, snapshot: SnapshotHandle::Incoming(Box::new(writer)) };
    let response = group.install_full_snapshot(vote, snapshot).await;
    let response = response.map_err(|error| Status::unavailable(error.to_string()))?;
    failpoint::pass(Point::SnapshotInstalled);
    Ok(wire::InstallSnapshotResponse { vote: Some(convert::from_vote(&response.vote)) })
}

async fn next(
    chunks: &mut (impl Stream<Item = Result<wire::InstallSnapshotRequest, Status>> + Unpin),
) -> Result<Option<Chunk>, Status> {
    Ok(chunks.next().await.transpose()?.and_then(|message| message.chunk))
}

pub(super) struct Head {
    pub(super) shard: ShardId,
    pub(super) vote: Vote,
    pub(super) meta: SnapshotMeta,
    /// The chunks received in an earlier attempt, after which this one resumes.
    pub(super) after: SnapshotProgress,
    /// The feature level of the rows.
    pub(super) level: u64,
}

/// Decodes a snapshot header.
///
/// # Errors
/// `FAILED_PRECONDITION` if this node does not support the rows' feature level. `INVALID_ARGUMENT` if the header is
/// malformed.
pub(super) fn read_head(head: wire::SnapshotHead) -> Result<Head, Status> {
    let level = u64::from(head.format);
    if !(FIRST..=NEWEST).contains(&level) {
        let why = format!("the snapshot requires feature level {level}, but this node supports levels up to {NEWEST}");
        return Err(Status::failed_precondition(why));
    }
    let bad = |error: convert::WireError| Status::invalid_argument(error.to_string());
    let shard = read_shard(&head.shard)?;
    let membership = head.membership.ok_or_else(|| Status::invalid_argument("the snapshot has no membership"))?;
    let last = head.last.ok_or_else(|| Status::invalid_argument("the snapshot has no last log id"))?;
    let meta = SnapshotMeta {
        last_log_id: Some(convert::to_log_id(last)),
        last_membership: convert::to_membership(membership).map_err(bad)?,
    };
    Ok(Head { shard, vote: convert::to_vote(head.vote).map_err(bad)?, meta, after: to_taken(head.after), level })
}

fn read_shard(bytes: &Bytes) -> Result<ShardId, Status> {
    let id: [u8; 16] = Bytes::as_ref(bytes).try_into().map_err(|_| Status::invalid_argument("invalid shard id"))?;
    Ok(ShardId::from_bytes(id))
}

fn find<S: Stores>(shards: &S, shard: ShardId) -> Result<(Group, ShardStore), Status> {
    let found = shards.group(shard).zip(shards.store(shard));
    found.ok_or_else(|| Status::unavailable("the shard is not running on this node"))
}
