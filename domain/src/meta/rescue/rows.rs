//! The rows of forced failovers.

use super::{FailoverCount, OfficeFailover, ShardFailover, Successor};
use crate::base::ids::ShardId;
use crate::base::wire::{CodecError, Reader, Write};
use crate::limits::{MAX_KNOWN_NODES, MAX_SHARDS};
use crate::meta::command::{decode_voters, encode_voters};
use crate::meta::view::MetaView;
use crate::model::field::Field;
use crate::store::keys;
use crate::store::rows::{Rows, Table, expect_intact};

const VERSION: u8 = 1;

impl OfficeFailover {
    pub(super) fn encode(&self) -> Vec<u8> {
        let mut out = vec![VERSION];
        self.by.iter().for_each(|person| person.put(&mut out));
        self.destroyed.put(&mut out);
        self.fenced_us.put(&mut out);
        self.wait_ms.put(&mut out);
        self.begun.put(&mut out);
        encode_voters(&self.nodes, &mut out);
        self.shards.put(&mut out);
        out
    }

    fn decode(bytes: &[u8]) -> Result<Self, CodecError> {
        let r = &mut Reader::new(bytes, "failover row");
        r.version(VERSION)?;
        let failover = Self {
            by: [Field::read(r)?, Field::read(r)?],
            destroyed: Field::read(r)?,
            fenced_us: Field::read(r)?,
            wait_ms: Field::read(r)?,
            begun: Field::read(r)?,
            nodes: (0..r.count(MAX_KNOWN_NODES)?).map(|_| r.u64()).collect::<Result<_, _>>()?,
            shards: (0..r.count(MAX_SHARDS)?).map(|_| Field::read(r)).collect::<Result<_, _>>()?,
        };
        r.end()?;
        Ok(failover)
    }
}

impl Successor {
    pub(super) fn put(&self, out: &mut Vec<u8>) {
        out.put_u64(self.node);
        [self.last.0, self.last.1, self.term].iter().for_each(|number| number.put(out));
        encode_voters(&self.lost, out);
    }

    pub(super) fn read(r: &mut Reader<'_>) -> Result<Self, CodecError> {
        Ok(Self { node: r.u64()?, last: (r.varint()?, r.varint()?), term: r.varint()?, lost: decode_voters(r)? })
    }
}

impl ShardFailover {
    pub(super) fn encode(&self) -> Vec<u8> {
        let mut out = vec![VERSION];
        self.site.put(&mut out);
        self.by.iter().for_each(|person| person.put(&mut out));
        self.destroyed.put(&mut out);
        self.successor.put(&mut out);
        out
    }

    fn decode(bytes: &[u8]) -> Result<Self, CodecError> {
        let r = &mut Reader::new(bytes, "failed-over shard row");
        r.version(VERSION)?;
        let (site, by) = (Field::read(r)?, [Field::read(r)?, Field::read(r)?]);
        let failover = Self { site, by, destroyed: Field::read(r)?, successor: Successor::read(r)? };
        r.end()?;
        Ok(failover)
    }
}

impl FailoverCount {
    pub(super) fn encode(self) -> Vec<u8> {
        let mut out = vec![VERSION];
        self.failovers.put(&mut out);
        self.lacks_voters.put(&mut out);
        out
    }

    fn decode(bytes: &[u8]) -> Result<Self, CodecError> {
        let r = &mut Reader::new(bytes, "failover count row");
        r.version(VERSION)?;
        let count = Self { failovers: Field::read(r)?, lacks_voters: Field::read(r)? };
        r.end()?;
        Ok(count)
    }
}

/// Loads the failover rows into the view.
pub(in crate::meta) fn load<R: Rows>(rows: &R, view: &mut MetaView) -> Result<(), R::Error> {
    rows.scan(Table::Rescue, &[], &keys::end_of(&[]), false, &mut |site, row| {
        let failover = expect_intact(OfficeFailover::decode(row), Table::Rescue);
        view.failovers.insert(String::from_utf8_lossy(site).into_owned(), failover);
        true
    })?;
    rows.scan(Table::RescueCount, &[], &keys::end_of(&[]), false, &mut |shard, row| {
        let shard = ShardId::from_slice(shard).expect("keys of this table are ids");
        view.failover_counts.insert(shard, expect_intact(FailoverCount::decode(row), Table::RescueCount));
        true
    })?;
    rows.scan(Table::RescuedShard, &[], &keys::end_of(&[]), false, &mut |shard, row| {
        let shard = ShardId::from_slice(shard).expect("keys of this table are ids");
        view.shard_failovers.insert(shard, expect_intact(ShardFailover::decode(row), Table::RescuedShard));
        true
    })
}

/// Decodes and re-encodes a failover row for [`crate::fuzzing`].
pub(crate) fn row(table: Table, bytes: &[u8]) -> Result<Vec<u8>, CodecError> {
    match table {
        Table::Rescue => OfficeFailover::decode(bytes).map(|row| row.encode()),
        Table::RescueCount => FailoverCount::decode(bytes).map(FailoverCount::encode),
        _ => ShardFailover::decode(bytes).map(|row| row.encode()),
    }
}
