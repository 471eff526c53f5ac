//! The rows of forced failovers.

use super::{Heir, Rescue, RescueCount, RescuedShard};
use crate::base::ids::ShardId;
use crate::base::wire::{CodecError, Reader, Write};
use crate::limits::{MAX_KNOWN_NODES, MAX_SHARDS};
use crate::meta::command::{decode_voters, encode_voters};
use crate::meta::view::MetaView;
use crate::model::field::Field;
use crate::store::keys;
use crate::store::rows::{Rows, Table, expect_intact};

const VERSION: u8 = 1;

impl Rescue {
    pub(super) fn encode(&self) -> Vec<u8> {
        let mut out = vec![VERSION];
        self.by.iter().for_each(|person| person.put(&mut out));
        self.gone.put(&mut out);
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
        let rescue = Self {
            by: [Field::read(r)?, Field::read(r)?],
            gone: Field::read(r)?,
            fenced_us: Field::read(r)?,
            wait_ms: Field::read(r)?,
            begun: Field::read(r)?,
            nodes: (0..r.count(MAX_KNOWN_NODES)?).map(|_| r.u64()).collect::<Result<_, _>>()?,
            shards: (0..r.count(MAX_SHARDS)?).map(|_| Field::read(r)).collect::<Result<_, _>>()?,
        };
        r.end()?;
        Ok(rescue)
    }
}

impl Heir {
    pub(super) fn put(&self, out: &mut Vec<u8>) {
        out.put_u64(self.node);
        [self.last.0, self.last.1, self.term].iter().for_each(|number| number.put(out));
        encode_voters(&self.lost, out);
    }

    pub(super) fn read(r: &mut Reader<'_>) -> Result<Self, CodecError> {
        Ok(Self { node: r.u64()?, last: (r.varint()?, r.varint()?), term: r.varint()?, lost: decode_voters(r)? })
    }
}

impl RescuedShard {
    pub(super) fn encode(&self) -> Vec<u8> {
        let mut out = vec![VERSION];
        self.site.put(&mut out);
        self.by.iter().for_each(|person| person.put(&mut out));
        self.gone.put(&mut out);
        self.heir.put(&mut out);
        out
    }

    fn decode(bytes: &[u8]) -> Result<Self, CodecError> {
        let r = &mut Reader::new(bytes, "failed-over shard row");
        r.version(VERSION)?;
        let (site, by) = (Field::read(r)?, [Field::read(r)?, Field::read(r)?]);
        let rescued = Self { site, by, gone: Field::read(r)?, heir: Heir::read(r)? };
        r.end()?;
        Ok(rescued)
    }
}

impl RescueCount {
    pub(super) fn encode(self) -> Vec<u8> {
        let mut out = vec![VERSION];
        self.rescues.put(&mut out);
        self.lacks_voters.put(&mut out);
        out
    }

    fn decode(bytes: &[u8]) -> Result<Self, CodecError> {
        let r = &mut Reader::new(bytes, "failover count row");
        r.version(VERSION)?;
        let count = Self { rescues: Field::read(r)?, lacks_voters: Field::read(r)? };
        r.end()?;
        Ok(count)
    }
}

/// Loads the failover rows into the view.
pub(in crate::meta) fn load<R: Rows>(rows: &R, view: &mut MetaView) -> Result<(), R::Error> {
    rows.scan(Table::Rescue, &[], &keys::end_of(&[]), false, &mut |site, row| {
        let rescue = expect_intact(Rescue::decode(row), Table::Rescue);
        view.rescues.insert(String::from_utf8_lossy(site).into_owned(), rescue);
        true
    })?;
    rows.scan(Table::RescueCount, &[], &keys::end_of(&[]), false, &mut |shard, row| {
        let shard = ShardId::from_slice(shard).expect("keys of this table are ids");
        view.rescue_counts.insert(shard, expect_intact(RescueCount::decode(row), Table::RescueCount));
        true
    })?;
    rows.scan(Table::RescuedShard, &[], &keys::end_of(&[]), false, &mut |shard, row| {
        let shard = ShardId::from_slice(shard).expect("keys of this table are ids");
        view.rescued.insert(shard, expect_intact(RescuedShard::decode(row), Table::RescuedShard));
        true
    })
}

/// Decodes and re-encodes a failover row for [`crate::fuzzing`].
pub(crate) fn row(table: Table, bytes: &[u8]) -> Result<Vec<u8>, CodecError> {
    match table {
        Table::Rescue => Rescue::decode(bytes).map(|row| row.encode()),
        Table::RescueCount => RescueCount::decode(bytes).map(RescueCount::encode),
        _ => RescuedShard::decode(bytes).map(|row| row.encode()),
    }
}
