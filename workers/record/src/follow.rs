//! Streams one shard's audit log from a given index, from any node that has a replica.

use std::ops::Range;
use std::time::Duration;

use hansard_domain::ShardId;
use hansard_domain::read::RecordEntry;
use hansard_proto::cluster::v1 as wire;
use tonic::Streaming;

use crate::error::RecordError;
use crate::link::{RETRY_DELAY, Record, is_retryable, refused};

/// A feed sends a heartbeat every second. If it is silent for this long, another replica is used.
const IDLE_TIMEOUT: Duration = Duration::from_secs(5);

/// A subscription to one shard's audit log.
pub struct Follow {
    record: Record,
    shard: ShardId,
    next: u64,
    feed: Option<(String, Streaming<wire::FollowRecordResponse>)>,
    /// The number of consecutive failures. Each failure selects the next replica.
    failures: usize,
    /// The term of the last forced failover before this subscription began. A later failover may discard entries that
    /// were already returned.
    failover_term: Option<u64>,
}

/// The entries in an index range of one shard's audit log.
pub struct Entries {
    follow: Follow,
    remaining: Range<u64>,
    batch: std::vec::IntoIter<RecordEntry>,
}

impl Record {
    /// Reads the entries of a shard's audit log whose indexes are in `range`.
    pub fn entries(&self, shard: ShardId, range: Range<u64>) -> Entries {
        Entries { follow: self.follow(shard, range.start), remaining: range, batch: Vec::new().into_iter() }
    }

    pub fn follow(&self, shard: ShardId, from: u64) -> Follow {
        Follow {
            record: self.clone(),
            shard,
            next: from,
            feed: None,
            failures: 0,
            failover_term: self.shared.failover_term(shard),
        }
    }
}

impl Entries {
    /// Waits for the next entry. Returns `None` at the end of the range.
    pub async fn next(&mut self) -> Result<Option<RecordEntry>, RecordError> {
        if self.remaining.is_empty() {
            return Ok(None);
        }
        if self.batch.as_slice().is_empty() {
            self.batch = self.follow.next().await?.into_iter();
        }
        self.remaining.start += 1;
        Ok(self.batch.next())
    }
}

impl Follow {
    /// Waits for the next entries, and returns them in order and without holes. Cancel safe.
    ///
    /// # Errors
    /// Fails if the certificate is refused, the shard has had a forced failover, or an entry is invalid. Unreachable
    /// nodes are retried indefinitely.
    pub async fn next(&mut self) -> Result<Vec<RecordEntry>, RecordError> {
        loop {
            let entries = self.next_or_heartbeat().await?;
            if !entries.is_empty() {
                return Ok(entries);
            }
        }
    }

    /// Like [`Follow::next`], but also returns an empty list for each second without new entries.
    pub async fn next_or_heartbeat(&mut self) -> Result<Vec<RecordEntry>, RecordError> {
        loop {
            if let Some(term) = self.record.shared.failover_term(self.shard)
                && *self.failover_term.get_or_insert(term) != term
            {
                return Err(RecordError::FailedOver { shard: self.shard });
            }
            if self.feed.is_none() {
                self.open().await?;
                continue;
            }
            let (address, feed) = self.feed.as_mut().expect("it was opened");
            let response = match tokio::time::timeout(IDLE_TIMEOUT, feed.message()).await {
                Ok(Ok(Some(response))) => response,
                Ok(Err(status)) if !is_retryable(&status) => return Err(refused(address, &status)),
                ended => {
                    tracing::debug!(shard = %self.shard, address, ?ended, "feed ended; trying another node");
                    (self.feed, self.failures) = (None, self.failures + 1);
                    continue;
                }
            };
            self.failures = 0;
            let broken = |index, why: String| RecordError::Broken { shard: self.shard, index, why };
            let mut entries = Vec::with_capacity(response.entries.len());
            for (bytes, index) in response.entries.iter().zip(self.next..) {
                let entry = RecordEntry::decode(bytes).map_err(|error| broken(index, error.to_string()))?;
                if (entry.header.shard, entry.header.index) != (self.shard, index) {
                    return Err(broken(index, format!("received entry {} instead", entry.header.index)));
                }
                entries.push(entry);
            }
            self.next += entries.len() as u64;
            return Ok(entries);
        }
    }

    /// Connects to the best replica that has not failed recently.
    async fn open(&mut self) -> Result<(), RecordError> {
        let shared = &self.record.shared;
        if self.failures > 0 {
            tokio::time::sleep(RETRY_DELAY).await;
        }
        let mut locations = shared.locations();
        if self.failures > 0 || locations.readers(self.shard, "").is_empty() {
            locations = match shared.refresh_locations().await {
                Ok(locations) => locations,
                Err(RecordError::Unreachable { why, .. }) => {
                    tracing::warn!(shard = %self.shard, why, "no node is reachable; retrying");
                    return Ok(());
                }
                Err(error) => return Err(error),
            };
        }
        let readers = locations.readers(self.shard, &shared.config.site);
        let Some(address) = readers.get(self.failures % readers.len().max(1)).cloned() else {
            self.failures += 1;
            return Ok(());
        };
        let request = wire::FollowRecordRequest {
            shard: hansard_proto::convert::bytes(self.shard),
            from: self.next,
            without_content: self.record.without_content,
        };
        let mut client = shared.connect(&address)?;
        match tokio::time::timeout(IDLE_TIMEOUT, client.follow_record(request)).await {
            Ok(Ok(feed)) => self.feed = Some((address, feed.into_inner())),
            Ok(Err(status)) if !is_retryable(&status) => return Err(refused(&address, &status)),
            _ => self.failures += 1,
        }
        Ok(())
    }
}
