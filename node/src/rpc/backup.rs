//! Implements `BackupService`, which streams the data for backups.

use std::sync::atomic::Ordering;
use std::{pin::Pin, sync::Arc, time::Duration};

use futures_util::{Stream, stream};
use hansard_domain::ShardId;
use hansard_domain::level::ENCRYPTED_BACKUPS;
use hansard_proto::{
    cluster::v1::{self as wire, backup_service_server::BackupService},
    convert::bytes,
};
use hansard_runtime::net::Role;
use hansard_storage::{BackupKey, KEY_BYTES};
use tokio::{
    sync::{Semaphore, mpsc},
    time::{Instant, timeout_at},
};
use tokio_stream::wrappers::ReceiverStream;
use tonic::{Request, Response, Status};

use super::{caller_levels, handshake, params::shard_id, replicas, residency};
use crate::error::HandshakeError;
use crate::raft::service::Stores;
use crate::{backup_barrier, member::older_programs::ProgramRole, raft::blocking::blocking, state::Node};

const READ_AHEAD_CHUNKS: usize = 4;

/// The size limit for the log entries in one message, in bytes. The entry that crosses the limit is still included.
const LOG_PAGE_BYTES: usize = 1 << 20;

/// How long to wait for the local replica to apply the requested index.
const CATCH_UP_TIMEOUT: Duration = Duration::from_secs(10);

/// The lowest average rate at which a client must read, in bytes per second. A reader pins a snapshot, and with it the
/// space of everything deleted meanwhile. Even the slowest backups read faster.
const MIN_READ_RATE: u64 = 256 << 10;

/// How far a reader may fall behind `MIN_READ_RATE`.
const MAX_READER_LAG: Duration = Duration::from_secs(60);

/// The maximum number of shards whose rows are read concurrently, which is enough for two backups.
const MAX_READERS: usize = 8;

pub(crate) struct Backup {
    node: Arc<Node>,
    readers: Arc<Semaphore>,
}

type ResponseStream<T> = Pin<Box<dyn Stream<Item = Result<T, Status>> + Send>>;

impl Backup {
    pub(crate) fn new(node: Arc<Node>) -> Self {
        Self { node, readers: Arc::new(Semaphore::new(MAX_READERS)) }
    }

    /// Admits only callers with a worker certificate, which may read everything.
    fn admit<T>(&self, request: &Request<T>) -> Result<(), Status> {
        handshake::worker(request.extensions(), &self.node)?;
        caller_levels::note_worker(&self.node, request, ProgramRole::Backup);
        Ok(())
    }

    /// Admits a node of this cluster that may store the shard.
    fn admit_repair(&self, request: &Request<wire::ReadRowsRequest>, shard: ShardId) -> Result<(), Status> {
        let (member, wire::ReadRowsRequest { cluster, node, .. }) = (&self.node.member, request.get_ref());
        handshake::role(request.extensions(), Role::Node)?;
        member.binding.admit(cluster)?;
        if member.has_retired(*node) {
            return Err(HandshakeError::Retired { node: *node }.into());
        }
        residency::admit_node(request.extensions(), &self.node, *node, shard)
    }
}

#[tonic::async_trait]
impl BackupService for Backup {
    type ReadRowsStream = ResponseStream<wire::ReadRowsResponse>;
    type ReadLogStream = ResponseStream<wire::ReadLogResponse>;

    async fn create_backup_key(
        &self,
        request: Request<wire::CreateBackupKeyRequest>,
    ) -> Result<Response<wire::CreateBackupKeyResponse>, Status> {
        self.admit(&request)?;
        let member = &self.node.member;
        let Some(ring) = member.config.keys.as_deref().filter(|_| member.store.level() >= ENCRYPTED_BACKUPS) else {
            return Ok(Response::new(wire::CreateBackupKeyResponse::default()));
        };
        let mut secret = [0; KEY_BYTES];
        member.seams.entropy.fill(&mut secret);
        let wrapped = BackupKey::wrap(ring, &secret).into();
        Ok(Response::new(wire::CreateBackupKeyResponse { secret: secret.to_vec().into(), wrapped }))
    }

    async fn hold_shards(
        &self,
        request: Request<wire::HoldShardsRequest>,
    ) -> Result<Response<wire::HoldShardsResponse>, Status> {
        self.admit(&request)?;
        let node = &self.node;
        let wire::HoldShardsRequest { hold, skipped, checked } = request.into_inner();
        if !checked {
            backup_barrier::check_offices(&node.member).map_err(Status::unavailable)?;
        }
        let skipped = skipped.iter().map(|shard| shard_id(shard)).collect::<Result<_, _>>()?;
        let positions = node.backup_barrier.hold(&node.member, hold, &skipped).await.map_err(Status::unavailable)?;
        let shards = positions.into_iter().map(|position| wire::HeldShard {
            shard: bytes(position.shard),
            term: position.term,
            index: position.index,
            record_size: position.record.size,
            record_root: position.record.root.to_vec().into(),
        });
        Ok(Response::new(wire::HoldShardsResponse {
            shards: shards.collect(),
            now_us: node.member.clocks.stamp().unwrap_or_default(),
            level: node.member.store.level(),
        }))
    }

    async fn release_shards(
        &self,
        request: Request<wire::ReleaseShardsRequest>,
    ) -> Result<Response<wire::ReleaseShardsResponse>, Status> {
        self.admit(&request)?;
        let held = self.node.backup_barrier.release(request.into_inner().hold).await;
        Ok(Response::new(wire::ReleaseShardsResponse { held }))
    }

    async fn read_position(
        &self,
        request: Request<wire::ReadPositionRequest>,
    ) -> Result<Response<wire::ReadPositionResponse>, Status> {
        self.admit(&request)?;
        let replica = replicas::serving(&self.node, shard_id(&request.into_inner().shard)?)?;
        replica.read_index().await.map_err(|error| Status::unavailable(error.to_string()))?;
        let record_size = replica.progress().record().size;
        let (term, index) = *replica.progress().applied().borrow();
        let member = &self.node.member;
        let now_us = member.clocks.stamp().map_err(|wrong| Status::unavailable(wrong.to_string()))?;
        Ok(Response::new(wire::ReadPositionResponse { term, index, record_size, now_us, level: member.store.level() }))
    }

    #[expect(clippy::disallowed_methods, reason = "ends with the stream")]
    async fn read_rows(
        &self,
        request: Request<wire::ReadRowsRequest>,
    ) -> Result<Response<Self::ReadRowsStream>, Status> {
        let (shard, is_repair) = (shard_id(&request.get_ref().shard)?, !request.get_ref().cluster.is_empty());
        if is_repair {
            self.admit_repair(&request, shard)?;
        } else {
            self.admit(&request)?;
            residency::admit_reader(request.extensions(), &self.node, shard)?;
        }
        let replica = replicas::serving(&self.node, shard)?;
        let full = |_| {
            Status::resource_exhausted(format!(
                "this node is already serving {MAX_READERS} shard backups: try again later"
            ))
        };
        let reading = self.readers.clone().try_acquire_owned().map_err(full)?;
        let unreadable =
            |error: &dyn std::fmt::Display| Status::unavailable(format!("cannot read from storage: {error}"));
        let mut reader = blocking(|| replica.store().snapshot()).map_err(|error| unreadable(&error))?;
        let (level, transfers) = (replica.store().level(), self.node.member.host.transfers());
        let (sender, chunks) = mpsc::channel(READ_AHEAD_CHUNKS);
        tokio::spawn(async move {
            let (_reading, mut deadline) = (reading, Instant::now() + MAX_READER_LAG);
            loop {
                let next = match blocking(|| reader.next_chunk()) {
                    Ok(Some(chunk)) => Ok(wire::ReadRowsResponse { chunk, level }),
                    Ok(None) => return,
                    Err(error) => Err(unreadable(&error)),
                };
                let is_last = next.is_err();
                let bytes = next.as_ref().map_or(0, |sent: &wire::ReadRowsResponse| sent.chunk.len() as u64);
                if is_repair {
                    transfers.pace_sending(bytes as usize).await;
                    deadline = Instant::now() + MAX_READER_LAG;
                }
                match timeout_at(deadline, sender.send(next)).await {
                    Ok(Ok(())) if !is_last => {
                        // The credit is capped, so that a fast start does not let a reader pin the snapshot for long.
                        let earned = Duration::from_micros(bytes * 1_000_000 / MIN_READ_RATE);
                        deadline = (deadline + earned).min(Instant::now() + MAX_READER_LAG);
                    }
                    Ok(_) => return,
                    Err(_) => {
                        let shard = replica.id();
                        tracing::warn!(%shard, "backup client is reading too slowly; aborting the shard transfer");
                        return;
                    }
                }
            }
        });
        Ok(Response::new(Box::pin(ReceiverStream::new(chunks))))
    }

    async fn read_log(&self, request: Request<wire::ReadLogRequest>) -> Result<Response<Self::ReadLogStream>, Status> {
        self.admit(&request)?;
        let shard = shard_id(&request.get_ref().shard)?;
        residency::admit_reader(request.extensions(), &self.node, shard)?;
        let wire::ReadLogRequest { after, to, last_attempt, .. } = request.into_inner();
        let replica = replicas::serving(&self.node, shard)?;
        let mut applied = replica.progress().applied();
        let reached = tokio::time::timeout(CATCH_UP_TIMEOUT, applied.wait_for(|(_, index)| *index >= to)).await;
        let Ok(Ok(newest)) = reached.map(|reached| reached.map(|applied| applied.1)) else {
            return Err(Status::unavailable("this node's replica has not reached the requested index"));
        };
        let end = if to == 0 { newest } else { to };
        let node = self.node.clone();
        Ok(Response::new(Box::pin(stream::try_unfold(after + 1, move |next| {
            let (replica, node) = (replica.clone(), node.clone());
            async move {
                if next > end {
                    return Ok(None);
                }
                let page = blocking(|| replica.store().log().for_reader().read(next, end + 1, LOG_PAGE_BYTES));
                let page = page.map_err(|error| Status::unavailable(error.to_string()))?;
                if page.first().is_none_or(|first| first.index != next) {
                    node.member.store.stats().backup_gaps.fetch_add(last_attempt.into(), Ordering::Relaxed);
                    return Err(Status::out_of_range(format!("entry {next} has been purged from the log")));
                }
                let after = next + page.len() as u64;
                Ok(Some((wire::ReadLogResponse { entries: page.iter().map(|entry| entry.encoded()).collect() }, after)))
            }
        }))))
    }
}
