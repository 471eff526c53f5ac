//! Fetches the parts of a backup: the shards' rows, their logs, and a consistent point across all shards.

use std::collections::{BTreeMap, BTreeSet};
use std::hash::{BuildHasher, Hasher, RandomState};
use std::time::Duration;

use bytes::Bytes;
use futures_util::StreamExt;
use futures_util::future::join_all;
use futures_util::stream::FuturesUnordered;
use hansard_domain::ShardId;
use hansard_domain::limits::REPLICAS;
use hansard_proto::cluster::v1 as wire;
use hansard_proto::cluster::v1::backup_service_client::BackupServiceClient;
use hansard_proto::convert::bytes;
use tokio::time::Instant;
use tonic::{Code, Streaming};

use crate::error::RecordError;
use crate::levels::Channel;
use crate::link::{MAX_MESSAGE_BYTES, RESPONSE_TIMEOUT, RETRY_DELAY, Record, is_retryable, refused};
use crate::locations::ShardLocations;

/// Shards pause for at most this long, so waiting longer for a node's response is pointless.
const HOLD_TIMEOUT: Duration = Duration::from_secs(1);

/// After a pause, a node refuses another for this many times its length.
const COOLDOWN_FACTOR: u32 = 3;

/// How long to wait for the connections to the nodes before a pause. It allows for a TLS handshake with a distant site.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(2);

/// How long to wait for the remaining nodes' keys after a response, so that a failed node barely delays a backup.
const KEY_GRACE: Duration = Duration::from_secs(1);

/// How long to wait for a replica that has capacity for another copy of rows. The other parts of a backup may occupy
/// all replicas until their shards are copied.
const BUSY_TIMEOUT: Duration = Duration::from_secs(6 * 3_600);
const BUSY_RETRY_DELAY: Duration = Duration::from_secs(2);

/// A stream that is silent for this long is abandoned, so that another replica can be read.
const IDLE_TIMEOUT: Duration = Duration::from_secs(20);

/// The position of a shard's Raft log and audit log at a consistent point.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ShardPosition {
    /// The term of the newest Raft log entry.
    pub term: u64,
    /// The index of the newest Raft log entry.
    pub index: u64,
    /// The number of entries in the audit log.
    pub size: u64,
    /// The Merkle root of those entries. Empty if the shard was not paused.
    pub root: Bytes,
}

/// The positions of all shards at the same moment.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ConsistentPoint {
    /// An upper bound on the timestamps of all included entries, in Unix microseconds.
    pub at_us: i64,
    /// The active feature level.
    pub level: u64,
    pub shards: BTreeMap<ShardId, ShardPosition>,
}

type Client = BackupServiceClient<Channel>;

impl Record {
    fn backup_client(&self, address: &str) -> Result<Client, RecordError> {
        Ok(BackupServiceClient::new(self.shared.channel(address)?).max_decoding_message_size(MAX_MESSAGE_BYTES))
    }

    /// Returns a new backup key from each reachable node that has a cluster key. All nodes are queried, because their
    /// keys differ while a cluster key is being rolled out.
    ///
    /// # Errors
    /// Fails if no node responds, or if the certificate is refused.
    pub async fn backup_keys(&self) -> Result<Vec<wire::CreateBackupKeyResponse>, RecordError> {
        let until = Instant::now() + self.shared.config.retry_timeout;
        loop {
            let locations = self.shared.refresh_locations().await?;
            let mut requests: FuturesUnordered<_> =
                locations.addresses().map(|address| self.backup_key(address)).collect();
            let (mut keys, mut deadline) = (Vec::new(), Instant::now() + RESPONSE_TIMEOUT);
            while let Ok(Some(response)) = tokio::time::timeout_at(deadline, requests.next()).await {
                if let Some(key) = response? {
                    keys.push(key);
                    deadline = deadline.min(Instant::now() + KEY_GRACE);
                }
            }
            if !keys.is_empty() {
                keys.retain(|key| !key.wrapped.is_empty());
                return Ok(keys);
            }
            self.shared.pause(until, RETRY_DELAY, "no node responded to the request for a backup key").await?;
        }
    }

    /// Returns `None` if the node is unavailable.
    async fn backup_key(&self, address: &str) -> Result<Option<wire::CreateBackupKeyResponse>, RecordError> {
        let mut client = self.backup_client(address)?;
        match client.create_backup_key(wire::CreateBackupKeyRequest {}).await {
            Ok(response) => Ok(Some(response.into_inner())),
            // Releases before 0.4 do not encrypt backups.
            Err(status) if status.code() == Code::Unimplemented => Ok(Some(wire::CreateBackupKeyResponse::default())),
            Err(status) if is_retryable(&status) => Ok(None),
            Err(status) => Err(refused(address, &status)),
        }
    }

    /// Returns those of `shards` whose leader cannot be reached within the retry timeout. This pauses nothing.
    ///
    /// # Errors
    /// Fails if `meta` is among the unreachable shards, or if the certificate is refused.
    pub async fn unreachable(&self, shards: &[ShardId]) -> Result<BTreeSet<ShardId>, RecordError> {
        let mut unreachable = BTreeSet::new();
        for (&shard, size) in shards.iter().zip(join_all(shards.iter().map(|shard| self.size(*shard))).await) {
            if shard != ShardId::META && matches!(size, Err(RecordError::Unreachable { .. })) {
                unreachable.insert(shard);
            } else {
                size?;
            }
        }
        Ok(unreachable)
    }

    /// Briefly pauses all shards except `skipped` at the same time, and returns their positions. The pause lasts a few
    /// milliseconds, plus the latency between offices. Skip the [unreachable](Self::unreachable) shards, or each
    /// attempt pauses the others in vain.
    ///
    /// # Errors
    /// Fails if no attempt succeeds within the retry timeout, or if the certificate is refused.
    pub async fn consistent_point(&self, skipped: &BTreeSet<ShardId>) -> Result<ConsistentPoint, RecordError> {
        let until = Instant::now() + self.shared.config.retry_timeout;
        loop {
            let locations = self.shared.refresh_locations().await?;
            let started = Instant::now();
            let why = match self.try_consistent_point(&locations, skipped).await? {
                Ok(consistent_point) => return Ok(consistent_point),
                Err(why) => why,
            };
            // An earlier retry would pause only some nodes, and renew their cooldowns just as the others' end.
            let cooldown = started.elapsed().min(HOLD_TIMEOUT) * COOLDOWN_FACTOR;
            self.shared.pause(until, cooldown + RETRY_DELAY, &why).await?;
        }
    }

    async fn try_consistent_point(
        &self,
        locations: &ShardLocations,
        skipped: &BTreeSet<ShardId>,
    ) -> Result<Result<ConsistentPoint, String>, RecordError> {
        let hold = RandomState::new().build_hasher().finish();
        let clients = locations.addresses().map(|address| Ok((address, self.backup_client(address)?)));
        let clients: BTreeMap<&str, Client> = clients.collect::<Result<_, RecordError>>()?;
        // Connect first, with a call that has no effect. Across a WAN, the handshakes would use up most of the pause.
        join_all(clients.values().map(|client| release(client.clone(), hold, CONNECT_TIMEOUT))).await;
        let until = Instant::now() + HOLD_TIMEOUT;
        let request =
            wire::HoldShardsRequest { hold, skipped: skipped.iter().copied().map(bytes).collect(), checked: true };
        let mut requests: FuturesUnordered<_> =
            clients.iter().map(|(address, client)| pause(client.clone(), address, request.clone())).collect();
        let (mut shards, mut held) = (locations.shards(), Vec::new());
        shards.retain(|shard| !skipped.contains(shard));
        let (mut point, mut why) = (ConsistentPoint { at_us: 0, level: 0, shards: BTreeMap::new() }, Vec::new());
        let mut refused = Ok(());
        // Stop once all shards are covered. Nodes that lead no shard need not respond.
        while !shards.iter().all(|shard| point.shards.contains_key(shard)) {
            let (address, response) = match tokio::time::timeout_at(until, requests.next()).await {
                Ok(Some(Ok(Ok(response)))) => response,
                Ok(Some(Ok(Err(reason)))) => {
                    why.push(reason);
                    continue;
                }
                Ok(Some(Err(error))) => {
                    refused = Err(error);
                    break;
                }
                Ok(None) | Err(_) => break,
            };
            held.push(address);
            point.level = point.level.max(response.level);
            // Ignore the time of a node that leads no shard, because a wrong clock may be the reason for that.
            if !response.shards.is_empty() {
                point.at_us = point.at_us.max(response.now_us);
            }
            point.shards.extend(response.shards.into_iter().filter_map(|held| {
                let position = ShardPosition {
                    term: held.term,
                    index: held.index,
                    size: held.record_size,
                    root: held.record_root,
                };
                Some((ShardId::from_slice(&held.shard).ok()?, position))
            }));
        }
        // Each node confirms that it led its shards throughout the pause, so no shard had two leaders.
        let released = join_all(held.iter().map(|address| release(clients[address].clone(), hold, HOLD_TIMEOUT))).await;
        refused?;
        let missing = shards.iter().filter(|shard| !point.shards.contains_key(shard)).count();
        if missing > 0 {
            why.push(format!("{missing} of {} shards have no leader that could pause writes", shards.len()));
            return Ok(Err(why.join("; ")));
        }
        if point.at_us == 0 {
            return Ok(Err("no shard leader has a reliable clock".to_owned()));
        }
        if !released.into_iter().all(|held| held) {
            return Ok(Err("some shards resumed before all were paused".to_owned()));
        }
        Ok(Ok(point))
    }

    /// Returns a position for each of `shards` that includes all changes acknowledged before the call. The shards are
    /// not paused, so the positions are not from the same moment.
    ///
    /// # Errors
    /// Fails if a shard has no leader within the retry timeout, if its leader runs a release before 0.4, or if the
    /// certificate is refused.
    pub async fn current_positions(&self, shards: &[ShardId]) -> Result<ConsistentPoint, RecordError> {
        let mut point = ConsistentPoint { at_us: 0, level: 0, shards: BTreeMap::new() };
        for &shard in shards {
            let wire::ReadPositionResponse { term, index, record_size, now_us, level } = self.position(shard).await?;
            (point.at_us, point.level) = (point.at_us.max(now_us), point.level.max(level));
            point.shards.insert(shard, ShardPosition { term, index, size: record_size, root: Bytes::new() });
        }
        Ok(point)
    }

    async fn position(&self, shard: ShardId) -> Result<wire::ReadPositionResponse, RecordError> {
        let until = Instant::now() + self.shared.config.retry_timeout;
        let (mut address, mut tries) = (self.shared.locations().leader_candidate(shard, 0), 0);
        loop {
            let mut why = format!("shard {shard} has no known leader");
            if let Some(address) = &address {
                let mut client = self.backup_client(address)?;
                let request = client.read_position(wire::ReadPositionRequest { shard: bytes(shard) });
                why = match tokio::time::timeout(RESPONSE_TIMEOUT, request).await {
                    Ok(Ok(response)) => return Ok(response.into_inner()),
                    Ok(Err(status)) if status.code() == Code::Unimplemented => {
                        let why = "the node runs a release without backups in parts; upgrade it".to_owned();
                        return Err(RecordError::Refused { node: address.clone(), why });
                    }
                    Ok(Err(status)) if !is_retryable(&status) => return Err(refused(address, &status)),
                    Ok(Err(status)) => format!("{address}: {}", status.message()),
                    Err(_) => format!("{address} did not respond"),
                };
            }
            self.shared.pause(until, RETRY_DELAY, &why).await?;
            tries += 1;
            address = self.shared.refresh_locations().await?.leader_candidate(shard, tries);
        }
    }

    /// Opens a stream of a replica's current rows for a shard. `tries` is the number of earlier failures, and selects a
    /// different replica each time. Waits while the replicas are busy with other backups.
    ///
    /// # Errors
    /// Fails if the replica is unreachable, or if the certificate is refused.
    pub async fn rows(&self, shard: ShardId, tries: usize) -> Result<ShardRows, RecordError> {
        let (until, mut tries) = (Instant::now() + BUSY_TIMEOUT, tries);
        let mut has_waited = false;
        loop {
            let address = self.reader(shard, tries).await?;
            let mut client = self.backup_client(&address)?;
            let request = client.read_rows(wire::ReadRowsRequest { shard: bytes(shard), ..Default::default() });
            let (is_busy, error) = match tokio::time::timeout(RESPONSE_TIMEOUT, request).await {
                Ok(Ok(chunks)) => return Ok(ShardRows { address, chunks: chunks.into_inner() }),
                Ok(Err(status)) => (status.code() == Code::ResourceExhausted, status_error(&address, &status)),
                Err(_) => (false, timeout_error(&address)),
            };
            // While waiting, a replica that is down must not use up the caller's attempts.
            has_waited |= is_busy;
            if !has_waited || !matches!(error, RecordError::Unreachable { .. }) || Instant::now() > until {
                return Err(error);
            }
            tracing::debug!(%shard, %error, "waiting for a replica to copy the rows from");
            tokio::time::sleep(BUSY_RETRY_DELAY).await;
            tries += 1;
        }
    }

    /// Reads the Raft log entries after index `after`, up to index `to`. A `to` of 0 means the newest entry.
    pub fn log(&self, shard: ShardId, after: u64, to: u64) -> ShardLog {
        ShardLog { record: self.clone(), shard, after, to, pages: None, failures: 0 }
    }

    async fn reader(&self, shard: ShardId, tries: usize) -> Result<String, RecordError> {
        let mut readers = self.shared.locations().readers(shard, &self.shared.config.site);
        if tries > 0 || readers.is_empty() {
            readers = self.shared.refresh_locations().await?.readers(shard, &self.shared.config.site);
        }
        let unknown =
            || RecordError::Unreachable { waited_s: 0, why: format!("no known node has a replica of shard {shard}") };
        readers.get(tries % readers.len().max(1)).cloned().ok_or_else(unknown)
    }
}

/// Pauses a node's shards. The inner error is a reason to try again.
async fn pause(
    mut client: Client,
    address: &str,
    request: wire::HoldShardsRequest,
) -> Result<Result<(&str, wire::HoldShardsResponse), String>, RecordError> {
    match client.hold_shards(request).await {
        Ok(response) => Ok(Ok((address, response.into_inner()))),
        Err(status) if is_retryable(&status) => Ok(Err(format!("{address}: {}", status.message()))),
        Err(status) => Err(refused(address, &status)),
    }
}

/// Resumes a node's shards, and returns whether they were still paused.
async fn release(mut client: Client, hold: u64, timeout: Duration) -> bool {
    let released = tokio::time::timeout(timeout, client.release_shards(wire::ReleaseShardsRequest { hold })).await;
    released.is_ok_and(|response| response.is_ok_and(|response| response.into_inner().held))
}

fn status_error(address: &str, status: &tonic::Status) -> RecordError {
    match is_retryable(status) {
        true => RecordError::Unreachable { waited_s: 0, why: format!("{address}: {}", status.message()) },
        false => refused(address, status),
    }
}

fn timeout_error(address: &str) -> RecordError {
    RecordError::Unreachable { waited_s: IDLE_TIMEOUT.as_secs(), why: format!("{address} stopped responding") }
}

pub struct ShardRows {
    address: String,
    chunks: Streaming<wire::ReadRowsResponse>,
}

impl ShardRows {
    /// Returns the next chunk in the storage format, or `None` at the end.
    ///
    /// # Errors
    /// Fails if the replica becomes unavailable. The caller must then start again with another replica.
    pub async fn next(&mut self) -> Result<Option<Bytes>, RecordError> {
        match tokio::time::timeout(IDLE_TIMEOUT, self.chunks.message()).await {
            Ok(Ok(next)) => Ok(next.map(|next| next.chunk)),
            Ok(Err(status)) => Err(status_error(&self.address, &status)),
            Err(_) => Err(timeout_error(&self.address)),
        }
    }
}

/// A stream of a range of a shard's Raft log. It switches to another replica if one fails.
pub struct ShardLog {
    record: Record,
    shard: ShardId,
    after: u64,
    to: u64,
    pages: Option<(String, Streaming<wire::ReadLogResponse>)>,
    failures: usize,
}

/// The maximum number of times that a log read switches replicas before it fails.
const MAX_RETRIES: usize = 30;

impl ShardLog {
    /// Returns the next entries in the storage format, or `None` at the end.
    ///
    /// # Errors
    /// Fails with [`RecordError::Purged`] if the log no longer has the entries, or if no replica is reachable.
    pub async fn next(&mut self) -> Result<Option<Vec<Bytes>>, RecordError> {
        loop {
            let error = match self.next_once().await {
                // Each replica purges its own log, and a new one has no old entries.
                Err(error @ RecordError::Purged { .. }) if !self.is_last_attempt() => error,
                Err(error @ RecordError::Unreachable { .. }) if self.failures < MAX_RETRIES => error,
                done => return done,
            };
            tracing::debug!(shard = %self.shard, %error, "log read failed; trying another node");
            (self.pages, self.failures) = (None, self.failures + 1);
            tokio::time::sleep(RETRY_DELAY).await;
        }
    }

    fn is_last_attempt(&self) -> bool {
        self.failures + 1 >= REPLICAS
    }

    async fn next_once(&mut self) -> Result<Option<Vec<Bytes>>, RecordError> {
        let purged = |address: &str, status: tonic::Status| match status.code() {
            Code::OutOfRange => RecordError::Purged { shard: self.shard, after: self.after },
            _ => status_error(address, &status),
        };
        let (address, mut pages) = match self.pages.take() {
            Some(pages) => pages,
            None => {
                let address = self.record.reader(self.shard, self.failures).await?;
                let request = wire::ReadLogRequest {
                    shard: bytes(self.shard),
                    after: self.after,
                    to: self.to,
                    last_attempt: self.is_last_attempt(),
                };
                let mut client = self.record.backup_client(&address)?;
                let opened = tokio::time::timeout(IDLE_TIMEOUT, client.read_log(request)).await;
                let opened = opened.map_err(|_| timeout_error(&address))?.map_err(|status| purged(&address, status))?;
                (address, opened.into_inner())
            }
        };
        let page = tokio::time::timeout(IDLE_TIMEOUT, pages.message()).await.map_err(|_| timeout_error(&address))?;
        let Some(page) = page.map_err(|status| purged(&address, status))? else { return Ok(None) };
        self.after += page.entries.len() as u64;
        self.pages = Some((address, pages));
        Ok(Some(page.entries))
    }
}
