//! Fetches the parts of a backup: the shards' rows, their logs, and a consistent point across all shards.

use std::collections::BTreeMap;
use std::hash::{BuildHasher, Hasher, RandomState};
use std::time::Duration;

use bytes::Bytes;
use futures_util::StreamExt;
use futures_util::future::join_all;
use futures_util::stream::FuturesUnordered;
use hansard_domain::ShardId;
use hansard_proto::cluster::v1 as wire;
use hansard_proto::cluster::v1::backup_service_client::BackupServiceClient;
use hansard_proto::convert::bytes;
use tokio::time::Instant;
use tonic::transport::Channel;
use tonic::{Code, Streaming};

use crate::error::RecordError;
use crate::link::{ANSWER, MESSAGE, PAUSE, Record, is_for_now, refused};
use crate::locations::ShardLocations;

/// Shards pause for at most this long, so waiting longer for a node's response is pointless.
const HOLD: Duration = Duration::from_secs(1);

/// How long to wait for the remaining nodes' keys after a response, so that a failed node barely delays a backup.
const KEY_GRACE: Duration = Duration::from_secs(1);

/// A stream that is silent for this long is abandoned, so that another replica can be read.
const SILENCE: Duration = Duration::from_secs(20);

/// The position of a shard's Raft log and audit log at a consistent point.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ShardPosition {
    /// The term of the newest Raft log entry.
    pub term: u64,
    /// The index of the newest Raft log entry.
    pub index: u64,
    /// The number of entries in the audit log.
    pub size: u64,
    /// The Merkle root of those entries.
    pub root: Bytes,
}

/// The positions of all shards at the same moment.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Cut {
    /// An upper bound on the timestamps of all included entries, in Unix microseconds.
    pub at_us: i64,
    /// The active feature level.
    pub level: u64,
    pub shards: BTreeMap<ShardId, ShardPosition>,
}

type Client = BackupServiceClient<Channel>;

impl Record {
    fn backup_client(&self, address: &str) -> Result<Client, RecordError> {
        Ok(BackupServiceClient::new(self.shared.channel(address)?).max_decoding_message_size(MESSAGE))
    }

    /// Returns a new backup key from each reachable node that has a cluster key. All nodes are queried, because their
    /// keys differ while a cluster key is being rolled out.
    ///
    /// # Errors
    /// Fails if no node responds, or if the certificate is refused.
    pub async fn backup_keys(&self) -> Result<Vec<wire::CreateBackupKeyResponse>, RecordError> {
        let until = Instant::now() + self.shared.config.patience;
        loop {
            let places = self.shared.look().await?;
            let mut asked: FuturesUnordered<_> = places.addresses().map(|address| self.backup_key(address)).collect();
            let (mut keys, mut deadline) = (Vec::new(), Instant::now() + ANSWER);
            while let Ok(Some(response)) = tokio::time::timeout_at(deadline, asked.next()).await {
                if let Some(key) = response? {
                    keys.push(key);
                    deadline = deadline.min(Instant::now() + KEY_GRACE);
                }
            }
            if !keys.is_empty() {
                keys.retain(|key| !key.wrapped.is_empty());
                return Ok(keys);
            }
            self.shared.pause(until, PAUSE, "no node responded to the request for a backup key").await?;
        }
    }

    /// Returns `None` if the node is unavailable.
    async fn backup_key(&self, address: &str) -> Result<Option<wire::CreateBackupKeyResponse>, RecordError> {
        let mut client = self.backup_client(address)?;
        match client.create_backup_key(wire::CreateBackupKeyRequest {}).await {
            Ok(response) => Ok(Some(response.into_inner())),
            // Releases before 0.4 do not encrypt backups.
            Err(status) if status.code() == Code::Unimplemented => Ok(Some(wire::CreateBackupKeyResponse::default())),
            Err(status) if is_for_now(&status) => Ok(None),
            Err(status) => Err(refused(address, &status)),
        }
    }

    /// Briefly pauses all shards at the same time, and returns their positions. The pause lasts a few milliseconds,
    /// plus the latency between offices.
    ///
    /// # Errors
    /// Fails if no attempt succeeds within the retry timeout, or if the certificate is refused.
    pub async fn cut(&self) -> Result<Cut, RecordError> {
        let until = Instant::now() + self.shared.config.patience;
        loop {
            let places = self.shared.look().await?;
            let why = match self.cut_once(&places).await? {
                Ok(cut) => return Ok(cut),
                Err(why) => why,
            };
            self.shared.pause(until, PAUSE, &why).await?;
        }
    }

    async fn cut_once(&self, places: &ShardLocations) -> Result<Result<Cut, String>, RecordError> {
        let hold = RandomState::new().build_hasher().finish();
        let until = Instant::now() + HOLD;
        let mut asked: FuturesUnordered<_> = places.addresses().map(|address| self.hold(address, hold)).collect();
        let (shards, mut held) = (places.shards(), Vec::new());
        let (mut cut, mut why) = (Cut { at_us: 0, level: 0, shards: BTreeMap::new() }, Vec::new());
        let mut refused = Ok(());
        // Stop once all shards are covered. Nodes that lead no shard need not respond.
        while !shards.iter().all(|shard| cut.shards.contains_key(shard)) {
            let (address, told) = match tokio::time::timeout_at(until, asked.next()).await {
                Ok(Some(Ok(Ok(told)))) => told,
                Ok(Some(Ok(Err(not_now)))) => {
                    why.push(not_now);
                    continue;
                }
                Ok(Some(Err(error))) => {
                    refused = Err(error);
                    break;
                }
                Ok(None) | Err(_) => break,
            };
            held.push(address);
            cut.level = cut.level.max(told.level);
            // Ignore the time of a node that leads no shard, because a wrong clock may be the reason for that.
            if !told.shards.is_empty() {
                cut.at_us = cut.at_us.max(told.now_us);
            }
            cut.shards.extend(told.shards.into_iter().filter_map(|held| {
                let stand = ShardPosition {
                    term: held.term,
                    index: held.index,
                    size: held.record_size,
                    root: held.record_root,
                };
                Some((ShardId::from_slice(&held.shard).ok()?, stand))
            }));
        }
        // Each node confirms that it led its shards throughout the pause, so no shard had two leaders.
        let released = join_all(held.iter().map(|address| self.release(address, hold))).await;
        refused?;
        let lacking = shards.iter().filter(|shard| !cut.shards.contains_key(shard)).count();
        if lacking > 0 {
            why.push(format!("{lacking} of {} shards have no leader that could pause writes", shards.len()));
            return Ok(Err(why.join("; ")));
        }
        if cut.at_us == 0 {
            return Ok(Err("no shard leader has a reliable clock".to_owned()));
        }
        if !released.into_iter().all(|held| held) {
            return Ok(Err("some shards resumed before all were paused".to_owned()));
        }
        Ok(Ok(cut))
    }

    async fn hold<'a>(
        &self,
        address: &'a str,
        hold: u64,
    ) -> Result<Result<(&'a str, wire::HoldShardsResponse), String>, RecordError> {
        let mut client = self.backup_client(address)?;
        match client.hold_shards(wire::HoldShardsRequest { hold }).await {
            Ok(told) => Ok(Ok((address, told.into_inner()))),
            Err(status) if is_for_now(&status) => Ok(Err(format!("{address}: {}", status.message()))),
            Err(status) => Err(refused(address, &status)),
        }
    }

    /// Resumes a node's shards, and returns whether they were still paused.
    async fn release(&self, address: &str, hold: u64) -> bool {
        let Ok(mut client) = self.backup_client(address) else { return false };
        let released = tokio::time::timeout(HOLD, client.release_shards(wire::ReleaseShardsRequest { hold })).await;
        released.is_ok_and(|told| told.is_ok_and(|told| told.into_inner().held))
    }

    /// Opens a stream of a replica's current rows for a shard. `tries` is the number of earlier failures, and selects a
    /// different replica each time.
    ///
    /// # Errors
    /// Fails if the replica is unreachable, or if the certificate is refused.
    pub async fn rows(&self, shard: ShardId, tries: usize) -> Result<ShardRows, RecordError> {
        let address = self.reader(shard, tries).await?;
        let mut client = self.backup_client(&address)?;
        let opened =
            tokio::time::timeout(ANSWER, client.read_rows(wire::ReadRowsRequest { shard: bytes(shard) })).await;
        match opened {
            Ok(Ok(chunks)) => Ok(ShardRows { address, chunks: chunks.into_inner() }),
            Ok(Err(status)) => Err(told(&address, &status)),
            Err(_) => Err(silent(&address)),
        }
    }

    /// Reads the Raft log entries after index `after`, up to index `to`. A `to` of 0 means the newest entry.
    pub fn log(&self, shard: ShardId, after: u64, to: u64) -> ShardLog {
        ShardLog { record: self.clone(), shard, after, to, pages: None, failed: 0 }
    }

    async fn reader(&self, shard: ShardId, tries: usize) -> Result<String, RecordError> {
        let mut readers = self.shared.places().readers(shard, &self.shared.config.site);
        if tries > 0 || readers.is_empty() {
            readers = self.shared.look().await?.readers(shard, &self.shared.config.site);
        }
        let unknown =
            || RecordError::Unreachable { waited_s: 0, why: format!("no known node has a replica of shard {shard}") };
        readers.get(tries % readers.len().max(1)).cloned().ok_or_else(unknown)
    }
}

fn told(address: &str, status: &tonic::Status) -> RecordError {
    match is_for_now(status) {
        true => RecordError::Unreachable { waited_s: 0, why: format!("{address}: {}", status.message()) },
        false => refused(address, status),
    }
}

fn silent(address: &str) -> RecordError {
    RecordError::Unreachable { waited_s: SILENCE.as_secs(), why: format!("{address} stopped responding") }
}

/// A stream of a shard's rows.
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
        match tokio::time::timeout(SILENCE, self.chunks.message()).await {
            Ok(Ok(next)) => Ok(next.map(|next| next.chunk)),
            Ok(Err(status)) => Err(told(&self.address, &status)),
            Err(_) => Err(silent(&self.address)),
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
    failed: usize,
}

/// The maximum number of times that a log read switches replicas before it fails.
const TRIES: usize = 30;

impl ShardLog {
    /// Returns the next entries in the storage format, or `None` at the end.
    ///
    /// # Errors
    /// Fails with [`RecordError::Purged`] if the log no longer has the entries, or if no replica is reachable.
    pub async fn next(&mut self) -> Result<Option<Vec<Bytes>>, RecordError> {
        loop {
            let error = match self.next_once().await {
                Err(error @ RecordError::Unreachable { .. }) if self.failed < TRIES => error,
                done => return done,
            };
            tracing::debug!(shard = %self.shard, %error, "log read failed; trying another node");
            (self.pages, self.failed) = (None, self.failed + 1);
            tokio::time::sleep(PAUSE).await;
        }
    }

    async fn next_once(&mut self) -> Result<Option<Vec<Bytes>>, RecordError> {
        let purged = |address: &str, status: tonic::Status| match status.code() {
            Code::OutOfRange => RecordError::Purged { shard: self.shard, after: self.after },
            _ => told(address, &status),
        };
        let (address, mut pages) = match self.pages.take() {
            Some(pages) => pages,
            None => {
                let address = self.record.reader(self.shard, self.failed).await?;
                let request = wire::ReadLogRequest { shard: bytes(self.shard), after: self.after, to: self.to };
                let mut client = self.record.backup_client(&address)?;
                let opened = tokio::time::timeout(SILENCE, client.read_log(request)).await;
                let opened = opened.map_err(|_| silent(&address))?.map_err(|status| purged(&address, status))?;
                (address, opened.into_inner())
            }
        };
        let page = tokio::time::timeout(SILENCE, pages.message()).await.map_err(|_| silent(&address))?;
        let Some(page) = page.map_err(|status| purged(&address, status))? else { return Ok(None) };
        self.after += page.entries.len() as u64;
        self.pages = Some((address, pages));
        Ok(Some(page.entries))
    }
}
