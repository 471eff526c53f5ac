//! Fetches what a backup consists of: the shards' rows, their logs, and a consistent cut across all shards.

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

/// Shards stand still for a second at most, so nobody is waited for who says nothing for longer.
const HOLD: Duration = Duration::from_secs(1);

/// How long to wait for the remaining nodes' keys after a response, so that a failed node barely delays a backup.
const KEY_GRACE: Duration = Duration::from_secs(1);

/// A stream that is silent for so long is read elsewhere.
const SILENCE: Duration = Duration::from_secs(20);

/// The position of a shard's log and record at a cut.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ShardPosition {
    /// Term of the newest entry of its log.
    pub term: u64,
    /// Index of the same.
    pub index: u64,
    /// Entries of its record.
    pub size: u64,
    /// The root over them.
    pub root: Bytes,
}

/// All shards at one moment.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Cut {
    /// Nothing of it is dated later, microseconds UTC.
    pub at_us: i64,
    /// The feature level in force.
    pub level: u64,
    /// Where each shard stood.
    pub shards: BTreeMap<ShardId, ShardPosition>,
}

type Client = BackupServiceClient<Channel>;

impl Record {
    fn backup_client(&self, address: &str) -> Result<Client, RecordError> {
        Ok(BackupServiceClient::new(self.shared.channel(address)?).max_decoding_message_size(MESSAGE))
    }

    /// Returns a new backup key from each reachable node that has a cluster key. All nodes are asked, because they
    /// differ while a cluster key is being rolled out.
    ///
    /// # Errors
    /// No node responds, or the certificate is refused.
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

    /// Has all shards stand still together for a moment, some milliseconds beside the way between offices, and says where.
    ///
    /// # Errors
    /// They can't for as long as is to be waited, or the certificate is refused.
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
        // A node that leads nothing need not answer.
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
            // Who leads nothing may do so as its clock is wrong.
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
        // Each says whether it has led its shards all the time, so no two have led one.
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

    /// Whether the node's shards have stood still until now.
    async fn release(&self, address: &str, hold: u64) -> bool {
        let Ok(mut client) = self.backup_client(address) else { return false };
        let released = tokio::time::timeout(HOLD, client.release_shards(wire::ReleaseShardsRequest { hold })).await;
        released.is_ok_and(|told| told.is_ok_and(|told| told.into_inner().held))
    }

    /// Reads a shard's rows as a replica has them now, chunk by chunk. `tries`: how often it failed before; each time another one is
    /// asked.
    ///
    /// # Errors
    /// No replica is within reach, or the certificate is refused.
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

    /// Reads the entries of a shard's log after one, up to another; 0: up to the newest.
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

/// A shard's rows on their way.
pub struct ShardRows {
    address: String,
    chunks: Streaming<wire::ReadRowsResponse>,
}

impl ShardRows {
    /// The next chunk, in storage's format; none after the last.
    ///
    /// # Errors
    /// The replica is gone: begin anew, elsewhere.
    pub async fn next(&mut self) -> Result<Option<Bytes>, RecordError> {
        match tokio::time::timeout(SILENCE, self.chunks.message()).await {
            Ok(Ok(next)) => Ok(next.map(|next| next.chunk)),
            Ok(Err(status)) => Err(told(&self.address, &status)),
            Err(_) => Err(silent(&self.address)),
        }
    }
}

/// A part of a shard's log on its way, whichever replica sends it.
pub struct ShardLog {
    record: Record,
    shard: ShardId,
    after: u64,
    to: u64,
    pages: Option<(String, Streaming<wire::ReadLogResponse>)>,
    failed: usize,
}

/// How often a log is asked for elsewhere before it fails.
const TRIES: usize = 30;

impl ShardLog {
    /// The next entries, in storage's format; none after the last.
    ///
    /// # Errors
    /// [`RecordError::Purged`]: the log begins later by now. Or no replica is within reach.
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
