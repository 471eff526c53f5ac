//! A target for each table whose rows have content. Rows come from disk, and from other nodes' snapshots.

use bytes::Bytes;
use hansard_domain::archive::{ArchiveChange, PageRows};
use hansard_domain::fuzzing::{EVENT_KEY_BYTES, dedup_row, row};
use hansard_domain::limits::SLOTS;
use hansard_domain::{CodecError, Table};

use crate::corpus::golden::{decode_hex, lines};
use crate::property::{canonical, reencodes_stably, round_trips_exactly};
use crate::target::{Target, Verdict};

macro_rules! target {
    ($name:literal, $table:ident) => {
        Target::new($name, || of(Table::$table), |input| canonical(input, |bytes| round_trip(Table::$table, bytes)))
    };
}

pub(super) const TARGETS: [Target; 29] = [
    target!("rows/head", Head),
    target!("rows/room", Room),
    target!("rows/member", Member),
    Target::new("rows/event", events, event).allowed(16 << 10, 96),
    // A position can take as little as two bytes, and each becomes an entry of several hundred bytes.
    Target::new("rows/record", records, record).allowed(16 << 10, 512),
    Target::new("rows/requests", || dedups(2), |input| canonical(input, |bytes| round_trip(Table::Dedup, bytes))),
    Target::new("rows/request", || dedups(1), request),
    target!("rows/read-mark", ReadMark),
    target!("rows/person", Person),
    target!("rows/subject", Subject),
    target!("rows/node", Node),
    target!("rows/shard", Shard),
    Target::new("rows/slots", slots, |input| canonical(input, |bytes| round_trip(Table::Slot, bytes))),
    target!("rows/revoked", Revoked),
    target!("rows/epoch", Epoch),
    target!("rows/cluster", Cluster),
    target!("rows/account", Account),
    target!("rows/unique", Unique),
    target!("rows/notes", Notes),
    target!("rows/credential", Credential),
    target!("rows/keyring", Keyring),
    target!("rows/group", Group),
    target!("rows/act", Act),
    target!("rows/board", Board),
    target!("rows/hook", Hook),
    Target::new("rows/page", || archived(Table::Page), |input| keyed_row(Table::Page, 25, input)),
    Target::new("rows/object", || archived(Table::Object), |input| keyed_row(Table::Object, 16, input)),
    // A row can take as little as ten bytes, and each becomes a key and a value of about a hundred bytes.
    Target::new("archive/page", || named("page"), page_rows).allowed(16 << 10, 64),
    Target::new("archive/change", || named("change"), archive_change).allowed(16 << 10, 64),
];

/// Returns this table's rows from the golden files.
fn of(table: Table) -> Vec<Vec<u8>> {
    keyed(table).into_iter().map(|(_, value)| value).collect()
}

fn keyed(table: Table) -> Vec<(Vec<u8>, Vec<u8>)> {
    let files = [
        include_str!("../../../../domain/tests/golden/rows.hex"),
        include_str!("../../../../domain/tests/golden/meta_rows.hex"),
        include_str!("../../../../domain/tests/golden/level2_account_rows.hex"),
    ];
    let hooks =
        lines(include_str!("../../../../domain/tests/golden/level4_hooks.hex")).filter(|_| table == Table::Hook);
    let rows = files.into_iter().flat_map(lines).chain(hooks).filter_map(|(name, value)| {
        let (found, key) = name.split_once(' ')?;
        (found == format!("{table:?}")).then(|| (decode_hex(key), value))
    });
    rows.collect()
}

fn round_trip(table: Table, bytes: &[u8]) -> Result<Vec<u8>, CodecError> {
    row(table, &[], &Bytes::copy_from_slice(bytes))
}

/// The version, and the shard of each slot.
fn slots() -> Vec<Vec<u8>> {
    vec![[vec![1], [0, 3].repeat(SLOTS)].concat()]
}

/// Each input is the key followed by the value, because the key's seq determines the block's seqs.
fn events() -> Vec<Vec<u8>> {
    keyed(Table::Event).into_iter().map(|(key, value)| [key, value].concat()).collect()
}

fn event(input: &[u8]) -> Verdict {
    keyed_row(Table::Event, EVENT_KEY_BYTES, input)
}

fn keyed_row(table: Table, key_bytes: usize, input: &[u8]) -> Verdict {
    canonical(input, |bytes| {
        let (key, value) = bytes.split_at_checked(key_bytes).ok_or(CodecError::Truncated("key"))?;
        let written = row(table, key, &Bytes::copy_from_slice(value))?;
        Ok::<_, CodecError>([key, &written].concat())
    })
}

const ARCHIVE: &str = include_str!("../../../../domain/tests/golden/level5_archive.hex");

/// Each input is the key followed by the value.
fn archived(table: Table) -> Vec<Vec<u8>> {
    let prefix = format!("{table:?} ");
    lines(ARCHIVE).filter_map(|(name, value)| Some([decode_hex(name.strip_prefix(&prefix)?), value].concat())).collect()
}

fn named(wanted: &str) -> Vec<Vec<u8>> {
    lines(ARCHIVE).filter_map(|(name, value)| (name == wanted).then_some(value)).collect()
}

fn page_rows(input: &[u8]) -> Verdict {
    canonical(input, |bytes| PageRows::decode(Bytes::copy_from_slice(bytes)).map(|page| page.bytes().to_vec()))
}

fn archive_change(input: &[u8]) -> Verdict {
    canonical(input, |bytes| {
        ArchiveChange::decode(&Bytes::copy_from_slice(bytes)).map(|change| change.encode().to_vec())
    })
}

fn records() -> Vec<Vec<u8>> {
    of(Table::Record)
}

/// A block may list its rooms in any order, but the encoder uses a fixed one.
fn record(input: &[u8]) -> Verdict {
    reencodes_stably(input, |bytes| round_trip(Table::Record, bytes))
}

fn request(input: &[u8]) -> Verdict {
    round_trips_exactly(input, |bytes| dedup_row(&Bytes::copy_from_slice(bytes)))
}

/// Version 2 rows are blocks, and version 1 rows are the single outcomes that `meta` stores.
fn dedups(version: u8) -> Vec<Vec<u8>> {
    of(Table::Dedup).into_iter().filter(|row| row[0] == version).collect()
}
