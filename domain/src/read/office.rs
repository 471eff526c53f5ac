//! What a shard's rows say of its home office: its lease, and the times in which it went on alone.

use crate::base::wire::{CodecError, Reader, Write};
use crate::lookup::listing::Listing;
use crate::store::keys;
use crate::store::rows::{Rows, Table, expect_intact};

const VERSION: u8 = 1;

/// What the next leader must know, though it may have just started and hear nobody outside.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct OfficeState {
    /// When a leader asked `meta` for the last time that was noted and answered, microseconds UTC by that leader's clock.
    pub heard_us: i64,
    /// For how long the lease runs from then on, in seconds; 0 if the shard has none.
    pub alone_s: u64,
    /// The revision of `meta` by which that is so.
    pub revision: u64,
    /// The time of the newest `office_back`, microseconds UTC; 0 if there is none.
    pub last_back_us: i64,
    /// The newest cut, be it over or not.
    pub cut: Option<Cut>,
}

/// The part of a record from an `office_alone` to its `office_back`.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Cut {
    /// The index of `office_alone` in the record.
    pub index: u64,
    /// The time of that entry, microseconds UTC.
    pub noted_us: i64,
    /// Since when there was no answer from outside, microseconds UTC.
    pub since_us: i64,
    /// The revision of `meta` that the office went by.
    pub revision: u64,
    /// Its end, once it has one.
    pub back: Option<CutEnd>,
}

/// An `office_back`.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct CutEnd {
    /// Its index in the record.
    pub index: u64,
    /// Its time, microseconds UTC.
    pub time_us: i64,
}

impl OfficeState {
    /// The cut that lasts, if there is one.
    pub fn open_cut(&self) -> Option<Cut> {
        self.cut.filter(|cut| cut.back.is_none())
    }

    /// Whether the record says that the office is alone, so that acks count its own quorum.
    pub fn is_alone(&self) -> bool {
        self.open_cut().is_some()
    }

    pub(crate) fn encode(&self) -> Vec<u8> {
        let mut out = vec![VERSION];
        out.put_i64(self.heard_us);
        out.put_varint(self.alone_s);
        out.put_varint(self.revision);
        out.put_i64(self.last_back_us);
        if let Some(cut) = &self.cut {
            out.extend(cut.encode());
        }
        out
    }

    pub(crate) fn decode(bytes: &[u8]) -> Result<Self, CodecError> {
        let r = &mut Reader::new(bytes, "office state row");
        r.version(VERSION)?;
        let (heard_us, alone_s, revision, last_back_us) = (r.i64()?, r.varint()?, r.varint()?, r.i64()?);
        let cut = (!r.rest().is_empty()).then(|| Cut::decode(r.rest())).transpose()?;
        Ok(Self { heard_us, alone_s, revision, last_back_us, cut })
    }

    pub(crate) fn of_row(row: Option<&[u8]>) -> Self {
        row.map_or_else(Self::default, |row| expect_intact(Self::decode(row), Table::OfficeState))
    }
}

impl Cut {
    /// Whether this is the period that a failover lost. One `restored` entry is both its start and its end.
    pub fn is_failover(&self) -> bool {
        self.back.is_some_and(|back| back.index == self.index)
    }

    pub(crate) fn encode(&self) -> Vec<u8> {
        let mut out = vec![VERSION];
        out.put_varint(self.index);
        out.put_i64(self.noted_us);
        out.put_i64(self.since_us);
        out.put_varint(self.revision);
        if let Some(back) = self.back {
            out.put_varint(back.index);
            out.put_i64(back.time_us);
        }
        out
    }

    pub(crate) fn decode(bytes: &[u8]) -> Result<Self, CodecError> {
        let r = &mut Reader::new(bytes, "network partition row");
        r.version(VERSION)?;
        let (index, noted_us, since_us, revision) = (r.varint()?, r.i64()?, r.i64()?, r.varint()?);
        let back = if r.rest().is_empty() { None } else { Some(CutEnd { index: r.varint()?, time_us: r.i64()? }) };
        r.end()?;
        Ok(Self { index, noted_us, since_us, revision, back })
    }
}

/// How the shard's office stands; the default in a shard that never had a home.
pub fn state<R: Rows>(rows: &R) -> Result<OfficeState, R::Error> {
    Ok(OfficeState::of_row(rows.get(Table::OfficeState, keys::SINGLE)?.as_deref()))
}

/// The cuts that began after an index of the record, oldest first.
pub fn cuts<R: Rows>(rows: &R, after: Option<u64>, limit: usize) -> Result<Listing<Cut>, R::Error> {
    let from = after.map_or(0, |after| after.saturating_add(1));
    let mut listing = Listing { items: Vec::new(), more: false };
    rows.scan(Table::Cut, &from.to_be_bytes(), &u64::MAX.to_be_bytes(), false, &mut |_, row| {
        listing.more = listing.items.len() == limit;
        if !listing.more {
            listing.items.push(expect_intact(Cut::decode(row), Table::Cut));
        }
        !listing.more
    })?;
    Ok(listing)
}
