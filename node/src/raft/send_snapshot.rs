//! Sends a shard's snapshot to another node in chunks, over a dedicated connection. If the receiver already has a
//! chunk's rows, perhaps from an earlier leader, only the chunk's fingerprint is sent.

use std::time::Duration;

use bytes::Bytes;
use hansard_domain::ShardId;
use hansard_failpoint::{self as failpoint, Point};
use hansard_proto::cluster::v1 as wire;
use hansard_proto::cluster::v1::install_snapshot_request::Chunk;
use hansard_proto::cluster::v1::peer_service_client::PeerServiceClient;
use hansard_storage::{ChunkFingerprint, SnapshotProgress, SnapshotReader};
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
/// How many chunks the receiver compares with its rows per round trip: 4 MiB, which it reads in a few milliseconds.
const CHUNKS_PER_OFFER: usize = 32;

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

    /// Asks the peer how much of the snapshot it has received, and which of the fingerprinted chunks match its rows.
    pub(super) async fn offer(&mut self, fingerprints: &[ChunkFingerprint]) -> Result<Offered, StreamingError<Types>> {
        let offer = wire::OfferSnapshotRequest {
            shard: Bytes::copy_from_slice(self.shard.as_bytes()),
            last: self.meta.last_log_id.as_ref().map(convert::from_log_id),
            prints: fingerprints.iter().cloned().map(from_print).collect(),
        };
        let offered = tokio::time::timeout(OFFER_TIMEOUT, self.client.offer_snapshot(self.peer.request(offer))).await;
        let offered = offered.map_err(|_| failed("snapshot offer timed out"))?;
        let wire::OfferSnapshotResponse { taken, comparable, same } = offered.map_err(unreachable)?.into_inner();
        Ok(Offered { taken: to_taken(taken), comparable, same })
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
        let Offered { taken, comparable, .. } = self.offer(&[]).await?;
        let (shard, peer) = (self.shard, self.peer);
        let (chunks, stream) = mpsc::channel(READ_AHEAD_CHUNKS);
        let reader = outgoing.source.reader_after(taken);
        if reader.progress() != SnapshotProgress::default() {
            tracing::info!(%shard, peer = peer.node().id, chunks = taken.chunks, "resuming snapshot transfer");
        }
        let head = head(shard, &vote, self.meta, reader.progress(), outgoing.level);
        let mut client = self.client.clone();
        let calling = client.install_snapshot(peer.request(ReceiverStream::new(stream)));
        let feed = Feed { sending: self, transfers, outgoing, reader, comparable };
        let (read, response) = tokio::join!(feed.run(head, chunks), calling);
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

pub(super) struct Offered {
    taken: SnapshotProgress,
    /// The receiver has rows to compare with up to this key.
    comparable: Bytes,
    /// The positions in the offer of the chunks that the receiver already has.
    same: Vec<u32>,
}

pub(super) fn from_print(print: ChunkFingerprint) -> wire::SnapshotPrint {
    let ChunkFingerprint { number, first, last, hash } = print;
    wire::SnapshotPrint { number, first: first.into(), last: last.into(), sha256: Bytes::copy_from_slice(&hash) }
}

/// Reads a snapshot's chunks and feeds them to the stream.
struct Feed<'s, 'a> {
    sending: &'s mut SnapshotSender<'a>,
    transfers: &'s Transfers,
    outgoing: &'s Outgoing,
    reader: SnapshotReader,
    comparable: Bytes,
}

impl Feed<'_, '_> {
    /// Sends chunks as fast as the receiver and the rate limit allow. Returns `Ok` early if the receiver stops
    /// accepting them.
    async fn run(
        mut self,
        head: wire::SnapshotHead,
        chunks: mpsc::Sender<wire::InstallSnapshotRequest>,
    ) -> Result<(), StreamingError<Types>> {
        let message = |chunk| wire::InstallSnapshotRequest { chunk: Some(chunk) };
        let mut sent = chunks.send(message(Chunk::Head(head))).await;
        while sent.is_ok() {
            let next = self.next().await?;
            if next.is_empty() {
                break;
            }
            for (rows, same) in next {
                failpoint::pass(Point::SnapshotSend);
                let chunk = match same {
                    Some(print) => {
                        self.transfers.sending.pass_unchanged(rows.len()).await;
                        Chunk::Same(from_print(print))
                    }
                    None => {
                        self.transfers.sending.pass(rows.len()).await;
                        Chunk::Rows(rows)
                    }
                };
                sent = chunks.send(message(chunk)).await;
                if sent.is_err() {
                    break;
                }
                self.outgoing.record_progress();
            }
        }
        // If this send fails, the receiver has closed the stream, and its response gives the reason.
        let _ = chunks.send(message(Chunk::Tail(tail(self.reader.progress())))).await;
        Ok(())
    }

    /// Reads the next chunks, each with its fingerprint if the receiver already has its rows. Returns an empty list
    /// after the last chunk.
    async fn next(&mut self) -> Result<Vec<(Bytes, Option<ChunkFingerprint>)>, StreamingError<Types>> {
        let (mut chunks, mut fingerprints, mut positions) = (Vec::new(), Vec::new(), Vec::new());
        let max_chunks = if self.comparable.is_empty() { 1 } else { CHUNKS_PER_OFFER };
        while chunks.len() < max_chunks {
            let read_failed =
                |error: &dyn std::fmt::Display| failed(&format!("the snapshot could not be read: {error}"));
            let Some(rows) = blocking(|| self.reader.next_chunk()).map_err(|error| read_failed(&error))? else { break };
            if !self.comparable.is_empty()
                && let Some(print) = ChunkFingerprint::of(&rows).map_err(|error| read_failed(&error))?
            {
                if print.first > self.comparable {
                    // The receiver has no rows beyond this key, so comparing stops.
                    self.comparable.clear();
                }
                positions.push(chunks.len());
                fingerprints.push(print);
            }
            chunks.push((rows, None));
        }
        if !fingerprints.is_empty() {
            let same = self.sending.offer(&fingerprints).await?.same;
            for at in same.into_iter().filter_map(|at| usize::try_from(at).ok()).filter(|at| *at < fingerprints.len()) {
                chunks[positions[at]].1 = Some(fingerprints[at].clone());
            }
        }
        Ok(chunks)
    }
}
