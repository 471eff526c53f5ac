//! Targets for the on-disk formats: the log, the state directory and snapshots. Checksums catch random corruption, so
//! most inputs get valid checksums in order to test the validation behind them.

use hansard_storage::{LogEntry, fuzzing as storage};

use crate::corpus::golden::decode_hex;
use crate::property::{canonical, round_trips_exactly};
use crate::target::{Handled, Target, Verdict};

pub(super) const TARGETS: [Target; 13] = [
    Target::new("storage/identity", identities, |input| canonical(input, storage::identity))
        .with_checksums(fix_trailing_crc),
    Target::new("storage/lives", incarnations, |input| canonical(input, storage::lives))
        .with_checksums(fix_trailing_crc),
    Target::new("storage/segment-header", segment_headers, |input| round_trips_exactly(input, segment_header))
        .with_checksums(fix_trailing_crc),
    Target::new("storage/log-record", records, log_record).with_checksums(fix_record_crc),
    Target::new("storage/log-after-a-break", breaks, log_after_a_break),
    Target::new("storage/log-entry", entries, log_entry).with_checksums(fix_trailing_crc),
    Target::new("storage/applied-mark", marks, |input| canonical(input, storage::applied_mark)),
    Target::new("storage/applied-mark-row", mark_rows, |input| canonical(input, storage::applied_mark_row)),
    Target::new("storage/store-row", store_rows, |input| canonical(input, storage::directory_store_row)),
    Target::new("storage/shard-row", shard_rows, |input| canonical(input, storage::directory_shard_row)),
    Target::new("storage/partial-row", partial_rows, |input| canonical(input, storage::directory_partial_row)),
    Target::new("storage/former-row", former_rows, |input| canonical(input, storage::directory_former_row)),
    Target::new("storage/snapshot-chunk", chunks, |input| canonical(input, storage::snapshot_chunk))
        .with_checksums(fix_trailing_crc),
];

/// Sets the last four bytes to the big-endian CRC32C of all preceding bytes.
fn fix_trailing_crc(input: &mut [u8]) {
    if let Some(body) = input.len().checked_sub(4) {
        let crc = crc32c::crc32c(&input[..body]);
        input[body..].copy_from_slice(&crc.to_be_bytes());
    }
}

/// Sets the checksum of the first record, using the body length in its header.
fn fix_record_crc(input: &mut [u8]) {
    const HEAD: usize = 32;
    let Some(len) = input.get(4..8).map(|len| u32::from_be_bytes(len.try_into().expect("four bytes"))) else { return };
    let Some(body) = input.get(HEAD..HEAD.saturating_add(len as usize)) else { return };
    let crc = crc32c::crc32c_append(crc32c::crc32c_append(storage::RECORD_SEED, &input[..HEAD - 4]), body);
    input[HEAD - 4..HEAD].copy_from_slice(&crc.to_be_bytes());
}

fn identities() -> Vec<Vec<u8>> {
    vec![decode_hex(include_str!("../../../../storage/tests/golden/identity.hex"))]
}

fn incarnations() -> Vec<Vec<u8>> {
    vec![decode_hex(include_str!("../../../../storage/tests/golden/lives.hex"))]
}

fn former_rows() -> Vec<Vec<u8>> {
    vec![decode_hex(include_str!("../../../../storage/tests/golden/former_row.hex"))]
}

fn segment_headers() -> Vec<Vec<u8>> {
    let golden = decode_hex(include_str!("../../../../storage/tests/golden/segment_header.hex"));
    let header = storage::segment_header(&golden).expect("golden");
    vec![header]
}

/// A header slot extends to the end of its block, and the bytes after the header are ignored.
fn segment_header(input: &[u8]) -> Result<Vec<u8>, hansard_storage::CodecError> {
    let mut written = storage::segment_header(input)?;
    written.extend_from_slice(&input[written.len()..]);
    Ok(written)
}

fn log() -> Vec<u8> {
    decode_hex(include_str!("../../../../storage/tests/golden/records.hex"))
}

fn records() -> Vec<Vec<u8>> {
    let (log, mut at) = (log(), 0);
    let mut records = vec![];
    while at < log.len() {
        let record = storage::log_record(&log[at..]).expect("golden");
        at += record.len();
        records.push(record);
    }
    records
}

/// Checks the first record. The remaining bytes belong to later records.
fn log_record(input: &[u8]) -> Verdict {
    round_trips_exactly(input, |bytes| {
        let mut written = storage::log_record(bytes)?;
        written.extend_from_slice(&bytes[written.len().min(bytes.len())..]);
        Ok::<_, hansard_storage::CodecError>(written)
    })
}

fn breaks() -> Vec<Vec<u8>> {
    vec![log(), [vec![0; 100], log(), vec![0; 4_096], log()].concat()]
}

/// The scan after a break in the log finds each remaining record only once.
fn log_after_a_break(input: &[u8]) -> Verdict {
    const SMALLEST: usize = 32;
    match storage::records_after_a_break(input) {
        0 => Ok(Handled::Refused),
        found if found <= input.len() / SMALLEST => Ok(Handled::Accepted),
        found => Err(format!("{found} records in {} bytes", input.len())),
    }
}

fn entries() -> Vec<Vec<u8>> {
    [&b"payload"[..], b"", &[7; 300]].map(|payload| LogEntry::new(3, 7, payload).encoded().to_vec()).to_vec()
}

fn log_entry(input: &[u8]) -> Verdict {
    canonical(input, |bytes| {
        let entry = LogEntry::decode(bytes.to_vec().into())?;
        Ok::<_, hansard_storage::EntryError>(LogEntry::new(entry.term, entry.index, &entry.payload).encoded().to_vec())
    })
}

fn marks() -> Vec<Vec<u8>> {
    vec![decode_hex(include_str!("../../../../storage/tests/golden/applied_mark.hex"))]
}

fn partial_rows() -> Vec<Vec<u8>> {
    vec![decode_hex(include_str!("../../../../storage/tests/golden/partial_row.hex"))]
}

fn mark_rows() -> Vec<Vec<u8>> {
    marks().into_iter().map(|mark| [7_u64.to_be_bytes().to_vec(), mark].concat()).collect()
}

/// A version, the store's id and, once known, the cluster's id.
fn store_rows() -> Vec<Vec<u8>> {
    vec![[&[1][..], &[7; 16]].concat(), [&[1][..], &[7; 16], &[9; 16]].concat()]
}

fn shard_rows() -> Vec<Vec<u8>> {
    vec![decode_hex(include_str!("../../../../storage/tests/golden/shard_row.hex"))]
}

fn chunks() -> Vec<Vec<u8>> {
    vec![decode_hex(include_str!("../../../../storage/tests/golden/snapshot_chunk.hex"))]
}
