//! Streams one shard's audit log from a given index, from any node that has a replica.

use std::ops::Range;
use std::time::Duration;

use hansard_domain::Selector;
use hansard_domain::read::{OpaqueEntry, RecordEntry};
use hansard_domain::{CodecError, ShardId};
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
    /// The entries that are needed, or none for all.
    selectors: Vec<Selector>,
    select_from_size: u64,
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
    batch: std::vec::IntoIter<OpaqueEntry>,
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
            selectors: Vec::new(),
            select_from_size: 0,
            feed: None,
            failures: 0,
            failover_term: self.shared.failover_term(shard),
        }
    }
}

impl Entries {
    /// See [`Follow::select`].
    #[must_use]
    pub fn select(self, selectors: Vec<Selector>) -> Self {
        Self { follow: self.follow.select(selectors, self.remaining.end), ..self }
    }

    /// Waits for the next entry. Returns `None` at the end of the range.
    pub async fn next(&mut self) -> Result<Option<RecordEntry>, RecordError> {
        while let Some(entry) = self.next_opaque().await? {
            let (shard, index) = (entry.shard, entry.index);
            let entry =
                if self.follow.record.shared.any_kind { entry.interpret_known() } else { entry.interpret().map(Some) };
            if let Some(entry) = entry.map_err(|error| RecordError::Broken { shard, index, why: error.to_string() })? {
                return Ok(Some(entry));
            }
        }
        Ok(None)
    }

    /// Like [`Entries::next`], but also returns the entry kinds of later releases.
    pub async fn next_opaque(&mut self) -> Result<Option<OpaqueEntry>, RecordError> {
        while !self.remaining.is_empty() {
            if let Some(entry) = self.batch.next() {
                self.remaining.start = entry.index + 1;
                return Ok(Some(entry).filter(|entry| entry.index < self.remaining.end));
            }
            self.batch = self.follow.next_opaque().await?.into_iter();
        }
        Ok(None)
    }
}

impl Follow {
    /// Lets the nodes omit the entries that no selector covers, so the indexes can have holes. Some of those entries
    /// still arrive. Without selectors, all entries are needed. [`Selector::User`] is complete only below `size`.
    #[must_use]
    pub fn select(self, selectors: Vec<Selector>, size: u64) -> Self {
        /// Keeps the request small.
        const MAX_SELECTORS: usize = 10_000;
        if selectors.len() > MAX_SELECTORS { self } else { Self { selectors, select_from_size: size, ..self } }
    }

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
        self.receive(OpaqueEntry::interpret).await
    }

    /// Like [`Follow::next_or_heartbeat`], but also accepts the entry kinds of later releases.
    pub async fn next_opaque(&mut self) -> Result<Vec<OpaqueEntry>, RecordError> {
        self.receive(Ok).await
    }

    async fn receive<T>(&mut self, convert: fn(OpaqueEntry) -> Result<T, CodecError>) -> Result<Vec<T>, RecordError> {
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
            let mut index = self.next;
            for bytes in &response.entries {
                let entry = OpaqueEntry::decode(bytes).map_err(|error| broken(index, error.to_string()))?;
                if !self.selectors.is_empty() {
                    index = index.max(entry.index);
                }
                if (entry.shard, entry.index) != (self.shard, index) {
                    return Err(broken(index, format!("received entry {} instead", entry.index)));
                }
                entries.push(convert(entry).map_err(|error| broken(index, error.to_string()))?);
                index += 1;
            }
            self.next = index;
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
            selectors: self.selectors.iter().map(|selector| selector.encode().into()).collect(),
            select_from_size: self.select_from_size,
        };
        let mut client = shared.connect(&address)?;
        match tokio::time::timeout(IDLE_TIMEOUT, client.follow_record(request)).await {
            Ok(Ok(feed)) => self.feed = Some((address, feed.into_inner())),
            Ok(Err(status)) if !shared.may_retry(self.shard, &status) => return Err(refused(&address, &status)),
            _ => self.failures += 1,
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use futures_util::FutureExt;
    use hansard_domain::level::NEWEST;
    use hansard_domain::tree::leaf_hash;
    use hansard_domain::{Header, Kind, PersonId, RequestId};
    use hansard_runtime::net::TcpTransport;

    use super::*;
    use crate::RecordConfig;

    const UNKNOWN_KIND: u16 = u16::MAX;
    const COMMITMENT: [u8; 32] = [7; 32];

    fn header(index: u64, kind: u16, level: u64) -> Vec<u8> {
        let header =
            Header::new(ShardId::META, index, 1, Kind::Erased, PersonId::SYSTEM, RequestId::from_bytes([1; 16]));
        let mut bytes = Header { level, ..header }.encode();
        bytes[1..3].copy_from_slice(&kind.to_be_bytes());
        bytes
    }

    /// Decodes an entry without content, as a node sends it.
    fn received(header: &[u8]) -> OpaqueEntry {
        OpaqueEntry::decode(&[&[1, 0, 0, header.len() as u8], header, &[1], &COMMITMENT].concat().into()).unwrap()
    }

    /// Reads an erasure between two entries of an unknown kind, and returns the indexes that the reader gets.
    fn read(prepare: fn(Record) -> Record, level: u64) -> Result<Vec<u64>, RecordError> {
        let config = RecordConfig { nodes: Vec::new(), site: String::new(), tls: None, retry_timeout: Duration::ZERO };
        let mut entries = prepare(Record::new(config, Arc::new(TcpTransport))?).entries(ShardId::META, 0..3);
        let kinds = (0..).zip([UNKNOWN_KIND, Kind::Erased.number(), UNKNOWN_KIND]);
        entries.batch =
            kinds.map(|(index, kind)| received(&header(index, kind, level))).collect::<Vec<_>>().into_iter();
        let mut indexes = Vec::new();
        while let Some(entry) = entries.next().now_or_never().expect("the batch covers the range")? {
            indexes.push(entry.header.index);
        }
        Ok(indexes)
    }

    #[test]
    fn kind_of_a_later_level_is_skipped_only_on_request() {
        assert_eq!(read(Record::for_any_kind, NEWEST + 1).unwrap(), [1]);
        let error = read(|record| record, NEWEST + 1).unwrap_err().to_string();
        assert!(error.contains("start a newer release"), "{error}");
    }

    #[test]
    fn unknown_kind_of_a_known_level_is_malformed() {
        let error = read(Record::for_any_kind, NEWEST).unwrap_err().to_string();
        assert!(error.contains("malformed"), "{error}");
    }

    #[test]
    fn entry_of_an_unknown_kind_keeps_its_position_and_hash() {
        let header = header(9, UNKNOWN_KIND, NEWEST + 1);
        let entry = received(&header);
        assert_eq!(
            (entry.shard, entry.index, entry.leaf_hash()),
            (ShardId::META, 9, leaf_hash(&[&header, &COMMITMENT]))
        );
    }
}
