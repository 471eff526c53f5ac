//! Sends a shard's snapshot to another node in chunks, over a dedicated connection.

use std::time::Duration;

use bytes::Bytes;
use hansard_domain::ShardId;
use hansard_failpoint::{self as failpoint, Point};
use hansard_proto::cluster::v1 as wire;
use hansard_proto::cluster::v1::install_snapshot_request::Chunk;
use hansard_proto::cluster::v1::peer_service_client::PeerServiceClient;
use hansard_storage::{SnapshotProgress, SnapshotReader};
use openraft::errors::{NetworkError, StreamingError, Unreachable};
use openraft::raft::SnapshotResponse;
use tokio::sync::mpsc;
use tokio_stream::wrappers::ReceiverStream;
use tonic::Status;
use tonic::transport::Channel;

use super::{
    blocking::blocking,
    peers::{MAX_MESSAGE_BYTES, Peer},
    snapshot_cache::Outgoing,
    transfers::Transfers,
    types::{SnapshotMeta, Types, Vote},
    wire as convert,
};

/// The timeout for a snapshot offer. It allows for opening a connection over a link that other shards' entries
/// saturate.
const OFFER_TIMEOUT: Duration = Duration::from_secs(15);
/// The number of chunks read ahead of the network, at most 1 MiB each.
const READ_AHEAD_CHUNKS: usize = 2;

pub(super) struct SnapshotSender<'a> {
    shard: ShardId,
    peer: &'a Peer,
    meta: &'a SnapshotMeta,
    client: PeerServiceClient<Channel>,
}

impl<'a> SnapshotSender<'a> {
    /// Prepares the transfer. The connection is opened on first use.
    pub(super) fn new(shard: ShardId, peer: &'a Peer, meta: &'a SnapshotMeta) -> Result<Self, StreamingError<Types>> {
        let channel =
            peer.snapshot_channel(shard).map_err(|error| StreamingError::Unreachable(Unreachable::new(&error)))?;
        let client = PeerServiceClient::new(channel).max_encoding_message_size(MAX_MESSAGE_BYTES);
        Ok(SnapshotSender { shard, peer, meta, client })
    }

    /// Asks the peer how much of the snapshot it has received.
    pub(super) async fn offer(&mut self) -> Result<SnapshotProgress, StreamingError<Types>> {
        let offer = wire::OfferSnapshotRequest {
            shard: Bytes::copy_from_slice(self.shard.as_bytes()),
            last: self.meta.last_log_id.as_ref().map(convert::from_log_id),
            ..Default::default()
        };
        let offered = tokio::time::timeout(OFFER_TIMEOUT, self.client.offer_snapshot(self.peer.request(offer))).await;
        let offered = offered.map_err(|_| failed("snapshot offer timed out"))?;
        Ok(to_taken(offered.map_err(unreachable)?.into_inner().taken))
    }

    /// Sends the chunks that the peer lacks, and waits until the snapshot is installed.
    pub(super) async fn send(
        &mut self,
        transfers: &Transfers,
        vote: Vote,
        outgoing: &Outgoing,
    ) -> Result<SnapshotResponse<Types>, StreamingError<Types>> {
        if transfers.purged_index() > outgoing.source.mark().index {
            return Err(failed("the log after this snapshot has been purged; a newer snapshot is required"));
        }
        let taken = self.offer().await?;
        let (shard, peer) = (self.shard, self.peer);
        let (chunks, stream) = mpsc::channel(READ_AHEAD_CHUNKS);
        let reader = outgoing.source.reader_after(taken);
        if reader.progress() != SnapshotProgress::default() {
            tracing::info!(%shard, peer = peer.node().id, chunks = taken.chunks, "resuming snapshot transfer");
        }
        let head = head(shard, &vote, self.meta, reader.progress(), outgoing.level);
        let calling = self.client.install_snapshot(peer.request(ReceiverStream::new(stream)));
        let (read, response) = tokio::join!(feed(transfers, outgoing, reader, head, chunks), calling);
        read?;
        let response = response.map_err(unreachable)?.into_inner();
        let vote = convert::to_vote(response.vote).map_err(|error| failed(&error.to_string()))?;
        Ok(SnapshotResponse::new(vote))
    }
}

fn failed(reason: &str) -> StreamingError<Types> {
    StreamingError::Network(NetworkError::from_string(reason))
}

fn unreachable(status: Status) -> StreamingError<Types> {
    StreamingError::Unreachable(Unreachable::new(&status))
}

fn head(shard: ShardId, vote: &Vote, meta: &SnapshotMeta, after: SnapshotProgress, level: u64) -> wire::SnapshotHead {
    wire::SnapshotHead {
        shard: Bytes::copy_from_slice(shard.as_bytes()),
        vote: Some(convert::from_vote(vote)),
        last: meta.last_log_id.as_ref().map(convert::from_log_id),
        membership: Some(convert::from_membership(&meta.last_membership)),
        format: u32::try_from(level).expect("levels are small"),
        after: Some(from_taken(after)),
    }
}

pub(super) fn from_taken(taken: SnapshotProgress) -> wire::SnapshotTaken {
    wire::SnapshotTaken { chunks: taken.chunks, crc: taken.crc }
}

/// Converts progress from the wire; a missing value means that nothing was received.
pub(super) fn to_taken(taken: Option<wire::SnapshotTaken>) -> SnapshotProgress {
    taken.map(|taken| SnapshotProgress { chunks: taken.chunks, crc: taken.crc }).unwrap_or_default()
}

/// The message that ends a snapshot, with its chunk count and checksum.
pub(super) fn tail(taken: SnapshotProgress) -> wire::SnapshotTail {
    wire::SnapshotTail { chunks: taken.chunks.into(), crc: taken.crc }
}

/// Sends chunks as fast as the receiver and the rate limit allow. Returns `Ok` early if the receiver stops accepting
/// them.
async fn feed(
    transfers: &Transfers,
    outgoing: &Outgoing,
    mut reader: SnapshotReader,
    head: wire::SnapshotHead,
    chunks: mpsc::Sender<wire::InstallSnapshotRequest>,
) -> Result<(), StreamingError<Types>> {
    let message = |chunk| wire::InstallSnapshotRequest { chunk: Some(chunk) };
    let mut sent = chunks.send(message(Chunk::Head(head))).await;
    while sent.is_ok() {
        let next = blocking(|| reader.next_chunk());
        let Some(rows) = next.map_err(|error| failed(&format!("the snapshot could not be read: {error}")))? else {
            break;
        };
        failpoint::pass(Point::SnapshotSend);
        transfers.sending.pass(rows.len()).await;
        sent = chunks.send(message(Chunk::Rows(rows))).await;
        if sent.is_ok() {
            outgoing.record_progress();
        }
    }
    // If this send fails, the receiver has closed the stream, and its response gives the reason.
    let _ = chunks.send(message(Chunk::Tail(tail(reader.progress())))).await;
    Ok(())
}
