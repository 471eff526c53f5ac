//! A shard's stored state of its home office: the lease, and the periods in which the office was isolated.

use crate::base::wire::{CodecError, Reader, Write};
use crate::lookup::listing::Listing;
use crate::store::keys;
use crate::store::rows::{Rows, Table, expect_intact};

const VERSION: u8 = 1;

/// The office state that a new leader needs, even if it has just started and cannot reach other offices.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct OfficeState {
    /// When a leader sent the last recorded request that `meta` responded to, in microseconds UTC by that leader's
    /// clock.
    pub last_contact_us: i64,
    /// The length of the lease from that time, in seconds, or 0 if the shard has no lease.
    pub lease_s: u64,
    /// The revision of `meta` that this state is based on.
    pub revision: u64,
    /// The time of the newest `office_back` entry in microseconds UTC, or 0 if there is none.
    pub last_reconnect_us: i64,
    /// The newest network partition, whether or not it has ended.
    pub partition: Option<Partition>,
}

/// A network partition: the part of an audit log from an `office_alone` entry to its `office_back` entry.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Partition {
    /// The audit log index of the `office_alone` entry.
    pub index: u64,
    /// The time of the `office_alone` entry, in microseconds UTC.
    pub noted_us: i64,
    /// The time since which other offices were unreachable, in microseconds UTC.
    pub since_us: i64,
    /// The revision of `meta` that the office used while isolated.
    pub revision: u64,
    /// The end of the partition, or `None` while it lasts.
    pub end: Option<PartitionEnd>,
}

/// The `office_back` entry that ends a partition.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct PartitionEnd {
    /// The entry's audit log index.
    pub index: u64,
    /// The entry's time, in microseconds UTC.
    pub time_us: i64,
}

impl OfficeState {
    pub fn open_partition(&self) -> Option<Partition> {
        self.partition.filter(|partition| partition.end.is_none())
    }

    /// Returns whether the office is recorded as isolated, so that acks need only its own quorum.
    pub fn is_isolated(&self) -> bool {
        self.open_partition().is_some()
    }

    pub(crate) fn encode(&self) -> Vec<u8> {
        let mut out = vec![VERSION];
        out.put_i64(self.last_contact_us);
        out.put_varint(self.lease_s);
        out.put_varint(self.revision);
        out.put_i64(self.last_reconnect_us);
        if let Some(partition) = &self.partition {
            out.extend(partition.encode());
        }
        out
    }

    pub(crate) fn decode(bytes: &[u8]) -> Result<Self, CodecError> {
        let r = &mut Reader::new(bytes, "office state row");
        r.version(VERSION)?;
        let (last_contact_us, lease_s, revision, last_reconnect_us) = (r.i64()?, r.varint()?, r.varint()?, r.i64()?);
        let partition = (!r.rest().is_empty()).then(|| Partition::decode(r.rest())).transpose()?;
        Ok(Self { last_contact_us, lease_s, revision, last_reconnect_us, partition })
    }

    pub(crate) fn of_row(row: Option<&[u8]>) -> Self {
        row.map_or_else(Self::default, |row| expect_intact(Self::decode(row), Table::OfficeState))
    }
}

impl Partition {
    /// Whether this is the period that a failover lost. One `restored` entry is both its start and its end.
    pub fn is_failover(&self) -> bool {
        self.end.is_some_and(|end| end.index == self.index)
    }

    pub(crate) fn encode(&self) -> Vec<u8> {
        let mut out = vec![VERSION];
        out.put_varint(self.index);
        out.put_i64(self.noted_us);
        out.put_i64(self.since_us);
        out.put_varint(self.revision);
        if let Some(end) = self.end {
            out.put_varint(end.index);
            out.put_i64(end.time_us);
        }
        out
    }

    pub(crate) fn decode(bytes: &[u8]) -> Result<Self, CodecError> {
        let r = &mut Reader::new(bytes, "network partition row");
        r.version(VERSION)?;
        let (index, noted_us, since_us, revision) = (r.varint()?, r.i64()?, r.i64()?, r.varint()?);
        let end = if r.rest().is_empty() { None } else { Some(PartitionEnd { index: r.varint()?, time_us: r.i64()? }) };
        r.end()?;
        Ok(Self { index, noted_us, since_us, revision, end })
    }
}

/// Returns the state of the shard's home office, or the default if the shard never had one.
pub fn state<R: Rows>(rows: &R) -> Result<OfficeState, R::Error> {
    Ok(OfficeState::of_row(rows.get(Table::OfficeState, keys::SINGLE)?.as_deref()))
}

/// Lists the partitions that began after the audit log index `after`, oldest first.
pub fn partitions<R: Rows>(rows: &R, after: Option<u64>, limit: usize) -> Result<Listing<Partition>, R::Error> {
    let from = after.map_or(0, |after| after.saturating_add(1));
    let mut listing = Listing { items: Vec::new(), more: false };
    rows.scan(Table::Cut, &from.to_be_bytes(), &u64::MAX.to_be_bytes(), false, &mut |_, row| {
        listing.more = listing.items.len() == limit;
        if !listing.more {
            listing.items.push(expect_intact(Partition::decode(row), Table::Cut));
        }
        !listing.more
    })?;
    Ok(listing)
}
